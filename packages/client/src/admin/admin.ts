import {
  type CreateTopicRequest,
  type DescribeClusterResponse,
  type DescribeTopicResponse,
  type DescribeTrafficResponse,
  type GetCapabilitiesResponse,
  type ListTimersResponse,
  MOVED_GROUPS_MAX,
  type OperationInfo,
  protoName,
  REQUEST_TYPES,
  type Route,
  type TopicInfo,
  type TopicSettings,
  topicSettingNamed,
  topicSettings,
} from '@seriatim/protocol';
import {
  beginNow,
  CALL_OPTIONS,
  ClusterClient,
  type CreateOptions,
  callOptions,
  createOptions,
  optionsReader,
  present,
  tellHint,
} from '../connection/cluster-client.ts';
import type { CallOptions } from '../connection/cluster-connection.ts';
import {
  type Checks,
  fields,
  flag,
  list,
  object,
  optional,
  text,
  withLongNames,
} from '../contracts/arguments.ts';
import { SeriatimError, toSeriatimError } from '../contracts/error.ts';
import type { LegacyRetentionOption } from '../contracts/legacy.ts';
import { nameText, partitionNumber, rounded, uint32, uint64 } from '../contracts/request-checks.ts';

/**
 * A topic to create. The broker uses its default for what is left out or 0: 8 partitions, and 3
 * replicas, or fewer if the cluster has fewer nodes.
 */
export type NewTopic = Partial<CreateTopicRequest> & Pick<CreateTopicRequest, 'name'> & LegacyRetentionOption;

/** What to change of a topic; 0 stands for the default of a setting. */
export interface TopicChanges extends Partial<TopicSettings> {
  /** A text with a unit, such as `'7d'`. 0 or -1: no limit. Milliseconds go in `retentionMs`. */
  readonly retention?: string | 0 | -1 | undefined;
  /** `groupTtlMs` as a text with a unit. */
  readonly groupTtl?: string | 0 | undefined;
  /** `cleanupIntervalMs` as a text with a unit. */
  readonly cleanupInterval?: string | 0 | undefined;
  /** How many partitions it shall have: not fewer than now. Groups stay in their partition. */
  readonly partitions?: number | undefined;
}

/** Which routes to list. */
export interface RouteFilter {
  readonly topic: string;
  readonly partition?: number | undefined;
  /** Only groups whose names begin with this text. */
  readonly prefix?: string | undefined;
  /** Leaves out sleeping groups. Default: false. */
  readonly awakeOnly?: boolean | undefined;
}

/** Which timers to list. */
export interface TimerListOptions extends CallOptions {
  /** Default: all groups. */
  readonly group?: string | undefined;
  /** Up to 1,000. Default: 256, the most that a group can have. */
  readonly limit?: number | undefined;
}

const amount = optional(rounded(uint64()));
/** Other brokers write "no limit" as -1. */
const retention: typeof amount = (value, field) => amount(value === -1 ? 0 : value, field);
const partitionCount = optional(uint32('INVALID_PARTITION_COUNT'));
const SETTINGS: Checks<Partial<TopicSettings>> = {
  retentionMs: retention,
  retentionBytes: retention,
  groupsMax: optional(uint64()),
  groupTtlMs: amount,
  cleanupIntervalMs: amount,
  autoBalance: optional(uint64()),
  holdTimers: optional(uint64()),
};
/** A described topic has an `id`, and may be passed back. */
const NEW_TOPIC = fields<Omit<NewTopic, keyof LegacyRetentionOption>>(
  {
    name: nameText,
    partitions: partitionCount,
    replicas: optional(uint32('INVALID_REPLICA_COUNT')),
    ...SETTINGS,
  },
  ['id'],
  { retentionMs: 'retentionMilliseconds' },
  { retention: Number.MAX_SAFE_INTEGER },
);
const ROUTE_FILTER = fields<RouteFilter>({
  topic: nameText,
  partition: optional(partitionNumber),
  prefix: optional(nameText),
  awakeOnly: optional(flag),
});
const timerListOptions = optionsReader<TimerListOptions>({
  ...CALL_OPTIONS,
  group: optional(nameText),
  limit: optional(uint32()),
});

/**
 * Describes and changes a cluster: its topics, routes and nodes. All calls retry until their
 * deadline and throw a {@link SeriatimError}.
 */
export class Admin extends ClusterClient {
  /**
   * Creates a topic; resolves when each partition has a leader. A program may do it at each start:
   * a topic that exists stays as it is, see {@link CreateOptions.onHint}. Throws TOPIC_EXISTS if it
   * has another number of replicas; INVALID_TOPIC_NAME, INVALID_PARTITION_COUNT,
   * INVALID_REPLICA_COUNT.
   */
  async createTopic(
    topic: NewTopic | (NewTopic & TopicChanges),
    options: CreateOptions = {},
  ): Promise<TopicInfo> {
    const given = NEW_TOPIC(topic, 'topic');
    const call = createOptions(options);
    const { name, partitions = 0, replicas = 0 } = given;
    const settings = topicSettings((setting) => given[setting] ?? 0);
    const answer = await this.call('CreateTopic', { name, partitions, replicas, ...settings }, call);
    tellHint(answer.hint, call);
    return present(answer.topic, name);
  }

  async listTopics(options: CallOptions = {}): Promise<readonly TopicInfo[]> {
    return (await this.majorityView('ListTopics', {}, callOptions(options))).topics;
  }

  /** Throws UNKNOWN_TOPIC. */
  async describeTopic(name: string, options: CallOptions = {}): Promise<DescribeTopicResponse> {
    return this.call('DescribeTopic', { name: nameText(name, 'name') }, callOptions(options));
  }

  /**
   * Changes some settings of a topic, or adds partitions. Resolves when new groups go to these.
   * `undefined` leaves a setting as it is. Throws UNKNOWN_TOPIC or INVALID_PARTITION_COUNT, and
   * INVALID_REQUEST for an unknown setting.
   */
  async alterTopic(name: string, changes: TopicChanges, options: CallOptions = {}): Promise<TopicInfo> {
    const { partitions, ...settings } = object(changes, 'changes');
    const request = {
      name: nameText(name, 'name'),
      partitions: partitionCount(partitions, 'partitions') ?? 0,
      settings: Object.entries(withLongNames(settings, SETTINGS))
        .filter(([, value]) => value !== undefined)
        .map(([key, value]) => ({
          name: protoName(key),
          value: SETTINGS[settingNamed(key)](value, key) ?? 0,
        })),
    };
    const { topic } = await this.call('AlterTopic', request, callOptions(options));
    return present(topic, name);
  }

  /** Throws UNKNOWN_TOPIC. */
  async deleteTopic(name: string, options: CallOptions = {}): Promise<void> {
    await this.remove('DeleteTopic', { name: nameText(name, 'name') }, callOptions(options), 'UNKNOWN_TOPIC');
  }

  /** Gives the route of a group, and does not wake it. Throws UNKNOWN_GROUP if it has none. */
  async getRoute(topic: string, group: string, options: CallOptions = {}): Promise<Route> {
    const { route } = await this.call('GetRoute', groupIn(topic, group), callOptions(options));
    return present(route, group);
  }

  /**
   * Gives the routes of a topic one by one. If the stream breaks, it throws and does not resume.
   * It includes sleeping groups, and does not wake them. A search through millions of them can take
   * tens of seconds: set `awakeOnly`, or use {@link getRoute} for an exact name.
   */
  listRoutes(filter: RouteFilter): AsyncGenerator<Route, void, void> {
    return beginNow(() => {
      const { topic, partition, prefix = '', awakeOnly = false } = ROUTE_FILTER(filter, 'filter');
      const request = {
        topic,
        partition: partition ?? 0,
        anyPartition: partition === undefined,
        prefix,
        awakeOnly,
      };
      return this.items(
        'ListRoutes',
        topic,
        {},
        (node) => node.listRoutes(request),
        (page) => page.routes,
      );
    });
  }

  /**
   * Moves groups to another partition of their topic, and returns how many are there at the end.
   * Producers and consumers go on, and each group keeps its order. Throws UNKNOWN_PARTITION, or
   * UNKNOWN_GROUP if a group has no route.
   */
  async moveGroups(
    topic: string,
    groups: readonly string[],
    toPartition: number,
    options: CallOptions = {},
  ): Promise<number> {
    const target = {
      topic: nameText(topic, 'topic'),
      toPartition: partitionNumber(toPartition, 'toPartition'),
    };
    const all = list(nameText)(groups, 'groups');
    const call = callOptions(options);
    let moved = 0;
    for (let from = 0; from < all.length; from += MOVED_GROUPS_MAX) {
      const some = all.slice(from, from + MOVED_GROUPS_MAX);
      const { movedGroups } = await this.call('MoveGroups', { ...target, groups: some }, call);
      moved += movedGroups;
    }
    return moved;
  }

  /**
   * Says what the partitions of a topic receive, which groups send most (up to 1,000), and which
   * moves would balance the load. Throws UNKNOWN_TOPIC.
   */
  async describeTraffic(
    topic: string,
    topGroups: number,
    options: CallOptions = {},
  ): Promise<DescribeTrafficResponse> {
    const request = {
      topic: nameText(topic, 'topic'),
      topGroups: optional(uint32())(topGroups, 'topGroups') ?? 0,
    };
    return this.call('DescribeTraffic', request, callOptions(options));
  }

  /**
   * Keeps a group in a partition, and moves it there first. Null lets it move again. Balancing
   * leaves the group out, and if it ends and begins again, it begins there.
   */
  async pinGroup(
    topic: string,
    group: string,
    partition: number | null,
    options: CallOptions = {},
  ): Promise<void> {
    const unpin = partition === null;
    const place = { partition: unpin ? 0 : partitionNumber(partition, 'partition'), unpin };
    await this.call('PinGroup', { ...groupIn(topic, group), ...place }, callOptions(options));
  }

  /** Gives the pending timers, the earliest first. Throws UNKNOWN_TOPIC or UNSUPPORTED. */
  async listTimers(topic: string, options: TimerListOptions = {}): Promise<ListTimersResponse> {
    const { group = '', limit = 0, ...call } = timerListOptions(options);
    return this.call('ListTimers', { ...groupIn(topic, group), limit }, call);
  }

  /**
   * Cancels a timer, and says whether it was pending. It has no order with a producer's sends.
   * Throws NOT_COMMITTED, outcome unknown, if an answer was lost and the retry finds no timer. That
   * retry also cancels a timer that was set again meanwhile.
   */
  async cancelTimer(topic: string, group: string, name: string, options: CallOptions = {}): Promise<boolean> {
    const request = { ...groupIn(topic, group), name: nameText(name, 'name') };
    const call = callOptions(options);
    const { cancelled, earlierUnknown } = await this.cluster.retrying(
      'CancelTimer',
      call,
      async (attempt) => ({
        ...(await attempt.connection.call('CancelTimer', request, attempt.timeoutMilliseconds, call.signal)),
        earlierUnknown: attempt.earlierUnknown,
      }),
    );
    if (cancelled || !earlierUnknown) return cancelled;
    const message = `timer "${name}" is not pending now, but an answer was lost: this call may have cancelled it, or it may have fired`;
    throw new SeriatimError('NOT_COMMITTED', message, { outcome: 'unknown', details: { topic, group } });
  }

  /**
   * Operations that concern several partitions or nodes: running ones, and some that ended lately.
   */
  async listOperations(options: CallOptions = {}): Promise<readonly OperationInfo[]> {
    return (await this.majorityView('ListOperations', {}, callOptions(options))).operations;
  }

  async describeCluster(options: CallOptions = {}): Promise<DescribeClusterResponse> {
    const description = await this.majorityView(
      'DescribeCluster',
      { nodesOnly: false },
      callOptions(options),
      ({ nodes }) => nodes.map(({ alive }) => alive),
    );
    this.cluster.learn(description);
    return description;
  }

  async capabilities(options: CallOptions = {}): Promise<GetCapabilitiesResponse> {
    return this.call('GetCapabilities', {}, callOptions(options));
  }

  /**
   * Tells whether the server supports a request type. Brokers with ordered messages support
   * ORDERED_PRODUCE; older ones do not.
   */
  async supports(request: keyof typeof REQUEST_TYPES, options: CallOptions = {}): Promise<boolean> {
    text(request, 'request');
    try {
      return (await this.capabilities(options)).requestTypes.includes(REQUEST_TYPES[request]);
    } catch (error) {
      if (error instanceof SeriatimError && error.code === 'UNSUPPORTED') return false;
      throw error;
    }
  }
}

function groupIn(topic: string, group: string): { readonly topic: string; readonly group: string } {
  return { topic: nameText(topic, 'topic'), group: nameText(group, 'group') };
}

function settingNamed(field: string): keyof TopicSettings {
  try {
    return topicSettingNamed(protoName(field));
  } catch (error) {
    throw toSeriatimError(error, { field });
  }
}
