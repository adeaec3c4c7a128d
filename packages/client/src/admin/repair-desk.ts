import type { Overview, PreviewRetentionResponse, RepairInfo } from '@seriatim/protocol';
import { ClusterClient, callOptions, present } from '../connection/cluster-client.ts';
import type { CallOptions } from '../connection/cluster-connection.ts';
import { choice, fields, flag, object, optional, options as optionsOf } from '../contracts/arguments.ts';
import { nameText, rounded, uint32, uint64, word } from '../contracts/request-checks.ts';
import { type GroupResolution, RESOLUTION, resolutionFields } from './group-resolution.ts';
import { type ActorOptions, actorOptions } from './subscription-admin.ts';

/** Which parked groups to resolve, and how. */
export interface NewRepair {
  readonly topic: string;
  readonly subscription: string;
  /** The id of a cause in the overview, or `all`. */
  readonly cause: string;
  readonly resolution: GroupResolution;
  /** Groups that must succeed before the others are resolved, 0 to 100. Default: 1. */
  readonly trial?: number | undefined;
  /** Up to 1,000. Default: 50. */
  readonly groupsPerSecond?: number | undefined;
  /** Default and limit: 10,000. */
  readonly groupsMax?: number | undefined;
}

/** A topic's retention after a change. */
export interface RetentionChange {
  readonly topic: string;
  /** Both limits as they would be; 0: none. */
  readonly retentionMs: number;
  readonly retentionBytes: number;
  /** A subscription that gives up `retainUnread` with the change. */
  readonly subscription?: string | undefined;
  /** The change deletes that subscription. */
  readonly deleted?: boolean | undefined;
}

const RETENTION_CHANGE = fields<RetentionChange>({
  topic: nameText,
  retentionMs: uint64(),
  retentionBytes: uint64(),
  subscription: optional(nameText),
  deleted: optional(flag),
});
const count = optional(uint32());
const NEW_REPAIR = fields<NewRepair>({
  topic: nameText,
  subscription: nameText,
  cause: nameText,
  resolution: RESOLUTION,
  trial: count,
  groupsPerSecond: optional(rounded(uint32())),
  groupsMax: (value, field) => count(value === Number.POSITIVE_INFINITY ? 0 : value, field),
});
const ONLY = optionsOf<Partial<Pick<NewRepair, 'topic' | 'subscription'>>>(
  { topic: optional(nameText), subscription: optional(nameText) },
  ['cause', 'resolution', 'trial', 'groupsPerSecond', 'groupsMax'],
);
const STATE = word(choice('running', 'paused', 'cancelled'));

/** Shows what is wrong with a cluster, and resolves many parked groups at once. */
export class RepairDesk extends ClusterClient {
  /** Findings, nodes, topics, subscriptions and causes, as they were up to a few seconds ago. */
  async overview(
    only?: Pick<NewRepair, 'topic' | 'subscription'>,
    options: CallOptions = {},
  ): Promise<Overview> {
    const { topic = '', subscription: name = '' } = ONLY(only, 'only');
    const answer = await this.majorityView(
      'GetOverview',
      { topic, name },
      callOptions(options),
      ({ overview }) => overview?.nodes.map(({ answers }) => answers) ?? [],
    );
    return present(answer.overview, 'the overview');
  }

  /**
   * Starts a repair, which the cluster then runs. After outcome unknown, look for it with
   * {@link repairs}. Throws GROUP_NOT_PARKED or REPAIR_CONFLICT.
   */
  async start(repair: NewRepair, options: ActorOptions = {}): Promise<RepairInfo> {
    const given = NEW_REPAIR(repair, 'repair');
    const { topic, subscription: name, cause, trial = 1, groupsPerSecond = 0, groupsMax = 0 } = given;
    const { who = '', why = '', ...call } = actorOptions(options);
    const request = {
      topic,
      name,
      cause,
      trial,
      groupsPerSecond,
      groupsMax,
      who,
      why,
      ...resolutionFields('', given.resolution),
    };
    return present((await this.once('StartRepair', request, call)).repair, 'the repair');
  }

  /** Pauses, continues or cancels a repair. Throws UNKNOWN_REPAIR or REPAIR_CONFLICT. */
  async control(
    repair: Pick<RepairInfo, 'topic' | 'id'>,
    state: 'running' | 'paused' | 'cancelled',
    options: ActorOptions = {},
  ): Promise<void> {
    const { who = '', why = '', ...call } = actorOptions(options);
    const { topic, id } = object(repair, 'repair');
    const which = { topic: nameText(topic, 'topic'), id: uint64('UNKNOWN_REPAIR')(id, 'id') };
    await this.call('ControlRepair', { ...which, state: STATE(state, 'state'), who, why }, call);
  }

  /**
   * Counts the messages that retention would remove at once after a change, and changes nothing.
   * Throws UNSUPPORTED below feature level 8.
   */
  async previewRetention(
    change: RetentionChange | (Omit<RetentionChange, 'retentionMs'> & { readonly retention: string | 0 }),
    options: CallOptions = {},
  ): Promise<PreviewRetentionResponse> {
    const { subscription = '', deleted = false, ...limits } = RETENTION_CHANGE(change, 'change');
    return this.call('PreviewRetention', { ...limits, subscription, deleted }, callOptions(options));
  }

  /** The open repairs and the last ones that ended, newest first. */
  async repairs(options: CallOptions = {}): Promise<readonly RepairInfo[]> {
    return (await this.majorityView('ListRepairs', {}, callOptions(options))).repairs;
  }
}
