import { META_SHARD } from '@seriatim/multiraft';
import {
  type ListRoutesRequest,
  type ListRoutesResponse,
  type PartitionInfo,
  RefusalError,
  type ReplicaInfo,
  ROUTES_PAGE_MAX,
  type Route,
  type TopicInfo,
  topicSettings,
} from '@seriatim/protocol';
import {
  gatheringNode,
  type PartitionView,
  pinOf,
  routeOf,
  type TopicView,
} from '../../contracts/cluster.ts';
import {
  groupStatuses,
  type MemberStatus,
  type PartitionStatus,
  partitionStatuses,
} from '../../partition-calls/status.ts';
import { timeSlices } from '../../runtime/time-slices.ts';
import type { ApiContext, Handlers } from '../context.ts';
import { AbsentError, requireGroupName, requirePartition, requireTopic } from '../look-up.ts';

/** A replica is in sync if it lacks at most this many entries: they may be on their way. */
const IN_FLIGHT_ENTRIES_MAX = 64;
/** Longest wait for the newest routes. After it, a node answers with the routes that it has. */
const ROUTES_MILLISECONDS = 250;

/**
 * The RPCs that describe the cluster, topics and routes. They answer from what this node knows and
 * ask the leaders for the rest.
 */
export const DESCRIBE_HANDLERS: Handlers<'DescribeCluster' | 'DescribeTopic' | 'GetRoute'> = {
  async DescribeCluster(context, { nodesOnly }, _deadline, caller) {
    const { state, leaders } = context;
    const topics = nodesOnly ? [] : state.topics();
    const shards = topics.flatMap((topic) => topic.partitions.map((partition) => partition.shard));
    const statuses = await partitionStatuses(context, shards);
    const meta = leaders.leader(META_SHARD);
    const partitions = topics.flatMap((topic) => {
      const loads = state.loads(topic.id);
      return topic.partitions.map((partition) =>
        partitionInfo(context, topic, partition, statuses.get(partition.shard), loads, false),
      );
    });
    return {
      clusterId: state.clusterId,
      metaIndex: state.appliedIndex,
      nodes: state.nodes().map((node) => ({
        id: node.id,
        address: node.clientAddress,
        alive: context.alive(node.id),
        pid: node.pid,
      })),
      meta: { leader: meta?.node ?? 0, term: meta?.term ?? 0 },
      partitions: partitions.filter(({ topic }) => caller.sees(topic)),
    };
  },

  /** The same facts as DescribeCluster, and how far each replica is behind. */
  async DescribeTopic(context, { name }) {
    const topic = requireTopic(context.state, name);
    await catchUpWithRoutes(context, topic);
    const loads = context.state.loads(topic.id);
    const statuses = await partitionStatuses(
      context,
      topic.partitions.map((partition) => partition.shard),
    );
    return {
      topic: topicInfo(topic),
      partitions: topic.partitions.map((partition) =>
        partitionInfo(context, topic, partition, statuses.get(partition.shard), loads, true),
      ),
    };
  },

  /** Refuses with UNKNOWN_GROUP when the group has no route. */
  async GetRoute(context, request) {
    const topic = requireTopic(context.state, request.topic);
    requireGroupName(context.limits, request.group);
    const found = routeOf(context.state, topic.id, request.group);
    if (found === undefined) {
      throw new AbsentError(
        'UNKNOWN_GROUP',
        `group ${JSON.stringify(request.group)} of topic "${topic.name}" has no route`,
      );
    }
    const [route] = await withLastAppends(context, topic, [{ group: request.group, ...found }]);
    return { route: route ?? null };
  },
};

/** A topic as the API shows it. */
export function topicInfo(topic: TopicView): TopicInfo {
  return {
    name: topic.name,
    id: topic.id,
    partitions: topic.partitions.length,
    replicas: topic.replicas,
    ...topicSettings((name) => topic[name]),
  };
}

/** ListRoutes in pages of at most {@link ROUTES_PAGE_MAX}. */
export async function* listRoutes(
  context: ApiContext,
  request: ListRoutesRequest,
  signal: AbortSignal,
): AsyncGenerator<ListRoutesResponse, void, undefined> {
  const topic = requireTopic(context.state, request.topic);
  if (!request.anyPartition) requirePartition(topic, request.partition);
  await catchUpWithRoutes(context, topic);
  const slices = timeSlices(context.clock);
  let page: KnownRoute[] = [];
  for (const route of context.state.routes(topic.id)) {
    if (slices.over) await slices.next();
    if (signal.aborted) return;
    if (!request.anyPartition && route.partition !== request.partition) continue;
    if (!route.group.startsWith(request.prefix)) continue;
    page.push(route);
    if (page.length < ROUTES_PAGE_MAX) continue;
    yield { routes: await withLastAppends(context, topic, page) };
    page = [];
  }
  if (page.length > 0) yield { routes: await withLastAppends(context, topic, page) };
}

/** The new routes of a gathered topic reach the other nodes late, unless these ask. */
async function catchUpWithRoutes(
  { catchUp, clock, leaders, node }: ApiContext,
  topic: TopicView,
): Promise<void> {
  if ((gatheringNode(leaders, topic) ?? node) === node) return;
  await catchUp(clock.now() + ROUTES_MILLISECONDS).catch((error: unknown) => {
    if (!(error instanceof RefusalError)) throw error;
  });
}

type KnownRoute = Pick<Route, 'group' | 'partition' | 'epoch'>;

async function withLastAppends(
  context: ApiContext,
  topic: TopicView,
  routes: readonly KnownRoute[],
): Promise<Route[]> {
  const groupsOf = new Map<number, string[]>();
  for (const { partition, group } of routes) {
    const groups = groupsOf.get(partition);
    if (groups === undefined) groupsOf.set(partition, [group]);
    else groups.push(group);
  }
  const states = new Map<string, { readonly lastSequence: number; readonly lastTimestamp: number }>();
  const silent = new Set<number>();
  await Promise.all(
    [...groupsOf].map(async ([partition, groups]) => {
      const shard = topic.partitions[partition]?.shard;
      const found = shard === undefined ? null : await groupStatuses(context, shard, groups);
      if (found === null) silent.add(partition);
      found?.forEach((state, index) => {
        if (state !== null) states.set(groups[index] ?? '', state);
      });
    }),
  );
  return routes.map(({ group, partition, epoch }) => {
    const shard = topic.partitions[partition]?.shard;
    return {
      topic: topic.name,
      group,
      partition,
      epoch,
      leader: shard === undefined ? 0 : (context.leaders.leader(shard)?.node ?? 0),
      lastSequence: states.get(group)?.lastSequence ?? 0,
      lastAccessMs: states.get(group)?.lastTimestamp ?? 0,
      pinned: pinOf(topic, group) !== undefined,
      silent: silent.has(partition),
    };
  });
}

function partitionInfo(
  context: ApiContext,
  topic: TopicView,
  partition: PartitionView,
  status: PartitionStatus | undefined,
  loads: readonly number[],
  withReplicas: boolean,
): PartitionInfo {
  const leader = context.leaders.leader(partition.shard);
  return {
    topic: topic.name,
    partition: partition.partition,
    leader: leader?.node ?? 0,
    term: leader?.term ?? status?.term ?? 0,
    replicas: partition.replicas.map((replica) => replica.node),
    highWatermark: status?.highWatermark ?? 0,
    lowWatermark: status?.lowWatermark ?? 0,
    replicaStates: withReplicas ? replicaInfos(partition, status, leader?.node ?? 0) : [],
    groups: loads[partition.partition] ?? 0,
    silent: leader === undefined || status?.leads !== true,
  };
}

/** What a leader says of each replica; "unknown" where no leader answered. */
export function replicaInfos(
  partition: PartitionView,
  status: PartitionStatus | undefined,
  leader: number,
): ReplicaInfo[] {
  return partition.replicas.map(({ node, replica }) => {
    const member = status?.members.find((one) => one.replica === replica);
    if (status?.leads === true && node === leader) return { node, behind: 0, reason: '' };
    if (status === undefined || member === undefined) return { node, behind: 0, reason: 'unknown' };
    const behind = Math.max(0, status.lastIndex - member.match);
    return { node, behind, reason: lagReason(member, behind) };
  });
}

/** Says why a replica is not in sync; empty if it is. */
export function lagReason(member: MemberStatus, behind: number): string {
  if (!member.active) return 'unreachable';
  if (member.state === 'snapshot') return 'snapshot';
  if (behind === 0) return '';
  if (member.state === 'probe') return 'probing';
  return behind > IN_FLIGHT_ENTRIES_MAX ? 'catching up' : '';
}
