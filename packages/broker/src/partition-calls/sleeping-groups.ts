/** Asks the replicas of partitions for groups that have no route. No leader is needed. */
import type { NodeId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { type MetaView, type PartitionView, routeOf, type TopicId } from '../contracts/cluster.ts';
import type { NodeContext } from '../contracts/context.ts';
import type { GroupStay } from '../contracts/partition.ts';
import type { FoundGroup, FoundGroups, GroupPage, PlacedGroup } from '../contracts/sleep.ts';
import { CALL_KINDS, callPeer } from '../peer/call.ts';
import { binary, type Field, list, nullable, record, text, varint } from '../peer/codec.ts';
import { before, pause } from '../runtime/deadline.ts';
import { type CallPorts, type LeaderCall, replicaOf, type ShardRequest } from './leader-call.ts';
import { GROUP_STATUS_FIELDS } from './status.ts';

/** If a replica takes longer than this, the next one is asked too. */
const ANSWER_MILLISECONDS = 500;
/** If this many names pass a partition's screening, their groups are about to wake there. */
const MANY_NAMES = 16;
/** A replica gets this much more time for each of so many names. It reads a command for each. */
const NAME_MILLISECONDS = 4;
/** Pause after all replicas have refused. */
const RETRY_MILLISECONDS = 50;
/** Longest wait for the newest routes after a search in vain. A search needs no quorum. */
const ROUTES_MILLISECONDS = 250;
/** The time for a look-up whose caller has no deadline. */
export const LOOK_UP_MILLISECONDS = 2_000;

type Ports = CallPorts & Pick<NodeContext, 'alive' | 'fitness'> & { readonly state: MetaView };

type PlacePorts = Ports & {
  readonly state: { readonly routeEpochMax: number };
  catchUp(deadline: number): Promise<unknown>;
};

interface ReplicaRequest extends ShardRequest {
  /** A follower refuses unless it has applied this index. */
  readonly applied: number;
}

interface FindRequest extends ReplicaRequest {
  readonly names: readonly Uint8Array[];
}

/** The result of Partition.screenGroups. */
type Screening = readonly number[] | null;

interface ScreenRequest {
  readonly shards: readonly ReplicaRequest[];
  readonly names: readonly Uint8Array[];
}

/** A partition that the search must cover. */
interface Target extends ReplicaRequest {
  readonly partition: number;
}

const name: Field<Uint8Array> = {
  write: (writer, value) => writer.delimited(value),
  read: (reader) => reader.delimited(),
};

/** Calls Partition.screenGroups for each shard. */
export const SCREEN_GROUPS: LeaderCall<ScreenRequest, readonly Screening[]> = {
  kind: CALL_KINDS.screenGroups,
  request: binary(
    record({
      shards: list(record<ReplicaRequest>({ shard: varint, applied: varint })),
      names: list(name),
    }),
  ),
  answer: binary(list(nullable(list(varint)))),
  handle: async ({ partitions }, { shards, names }) =>
    shards.map(({ shard, applied }) => partitions.get(shard)?.screenGroups(names, applied) ?? null),
};

/** Calls Partition.findGroups. */
export const FIND_GROUPS: LeaderCall<FindRequest, FoundGroups> = {
  kind: CALL_KINDS.findGroups,
  request: binary(record({ shard: varint, applied: varint, names: list(name) })),
  answer: binary(
    record({
      applied: varint,
      groups: list(record<FoundGroup>({ ...GROUP_STATUS_FIELDS, at: varint, index: varint })),
    }),
  ),
  handle: async (ports, { shard, applied, names }) => replicaOf(ports, shard).findGroups(names, applied),
};

/** Calls Partition.listGroups. */
export const LIST_GROUPS: LeaderCall<
  ReplicaRequest & { readonly from: number; readonly prefix: string },
  GroupPage
> = {
  kind: CALL_KINDS.listGroups,
  request: binary(record({ shard: varint, applied: varint, from: varint, prefix: text })),
  answer: binary(
    record({
      next: varint,
      groups: list(record<GroupPage['groups'][number]>({ ...GROUP_STATUS_FIELDS, group: text })),
    }),
  ),
  handle: async (ports, { shard, applied, from, prefix }) =>
    replicaOf(ports, shard).listGroups(from, prefix, applied),
};

/**
 * Implements FindSleeping. Call it right after the routes were looked up. It first *screens* the
 * names: one replica of each partition rules out those that it does not have. That reads nothing,
 * and needs at most one call for each other node. Only the remaining names are looked up.
 */
export async function findSleeping(
  ports: Ports,
  topic: TopicId,
  names: readonly Uint8Array[],
  deadline: number,
): Promise<readonly PlacedGroup[]> {
  if (names.length === 0) return [];
  const { node, partitions, state } = ports;
  const search = new TopicSearch(ports, names, deadline);
  const steps: Promise<void>[] = [];
  const byNode = new Map<NodeId, Target[]>();
  for (const view of state.topicById(topic)?.partitions ?? []) {
    const { partition, shard } = view;
    const applied = sleepIndexOf(state, topic, view);
    if (applied === 0) continue;
    const positions = partitions.get(shard)?.screenGroups(names, applied) ?? null;
    if (positions?.length === 0) continue;
    const target = { partition, shard, applied };
    const other = positions === null ? replicaNodes(ports, target, null)[0] : undefined;
    if (other === undefined) steps.push(search.lookUp(target, positions, node));
    else byNode.set(other, [...(byNode.get(other) ?? []), target]);
  }
  for (const [other, targets] of byNode) steps.push(search.screenAt(other, targets));
  await Promise.all(steps);
  return [...search.placed.values()];
}

/** Collects what the partitions know about one list of names. */
class TopicSearch {
  /** The groups that were found, by their positions. */
  readonly placed = new Map<number, PlacedGroup>();
  readonly #ports: Ports;
  readonly #names: readonly Uint8Array[];
  readonly #deadline: number;

  constructor(ports: Ports, names: readonly Uint8Array[], deadline: number) {
    this.#ports = ports;
    this.#names = names;
    this.#deadline = deadline;
  }

  /** Screens at another node, and looks up the rest. If it fails, other replicas go first. */
  async screenAt(node: NodeId, targets: readonly Target[]): Promise<void> {
    const ports = this.#ports;
    const until = Math.min(this.#deadline, ports.clock.now() + ANSWER_MILLISECONDS);
    const late = (): Error => new RefusalError('DEADLINE', `node ${node} did not answer in time`);
    const call = callPeer(ports.calls, node, SCREEN_GROUPS, { shards: targets, names: this.#names }, until);
    const screenings = await before(ports.clock, until, call, late).catch((error: unknown) => {
      if (error instanceof RefusalError) return null;
      throw error;
    });
    const lookUp = async (target: Target, at: number): Promise<void> => {
      const positions = screenings?.[at] ?? null;
      if (positions?.length === 0) return;
      if (screenings !== null) return this.lookUp(target, positions, node);
      const next = replicaNodes(ports, target, ports.node).find((one) => one !== node);
      return this.lookUp(target, null, next ?? node);
    };
    await Promise.all(targets.map(lookUp));
  }

  /** Asks a partition's replicas for the names at these positions; null: for all names. */
  async lookUp({ partition, shard, applied }: Target, positions: Screening, first: NodeId): Promise<void> {
    const names = positions?.map((at) => this.#names[at] as Uint8Array) ?? this.#names;
    const request = { shard, applied, names };
    const ports = this.#ports;
    const areMany = positions !== null && positions.length >= MANY_NAMES;
    // The leader must find these records to wake the groups, and it keeps what it has found.
    const node = (areMany ? ports.leaders.leader(shard)?.node : undefined) ?? first;
    const patience = ANSWER_MILLISECONDS + (areMany ? NAME_MILLISECONDS * names.length : 0);
    const { groups } = await askAnyReplica(ports, FIND_GROUPS, request, node, this.#deadline, patience);
    for (const group of groups) {
      const at = positions?.[group.at] ?? group.at;
      // A replica that is behind may still have a group that has moved away.
      if (group.routeEpoch > (this.placed.get(at)?.routeEpoch ?? 0))
        this.placed.set(at, { ...group, at, partition });
    }
  }
}

/**
 * Where a group is, awake or asleep; undefined: it does not exist. Rejects like FindSleeping. With
 * `mustBeSure`, it also rejects if the meta shard can't confirm that the group has not moved.
 */
export async function placeOfGroup(
  ports: PlacePorts,
  topic: TopicId,
  group: string,
  deadline: number = ports.clock.now() + LOOK_UP_MILLISECONDS,
  { mustBeSure = false }: { readonly mustBeSure?: boolean } = {},
): Promise<GroupStay | undefined> {
  const { clock, state } = ports;
  for (;;) {
    const route = routeOf(state, topic, group);
    if (route !== undefined) return { partition: route.partition, routeEpoch: route.epoch };
    if (state.sleepProgress(topic) === undefined) return undefined;
    const since = state.routeEpochMax;
    const [found] = await findSleeping(ports, topic, [Buffer.from(group, 'utf8')], deadline);
    if (found !== undefined) return { partition: found.partition, routeEpoch: found.routeEpoch };
    // A move can take the group from a partition that answers late to one that has answered. The
    // group then has a route, or has given up a newer one.
    const until = mustBeSure ? deadline : Math.min(deadline, clock.now() + ROUTES_MILLISECONDS);
    await ports.catchUp(until).catch((error: unknown) => {
      if (mustBeSure || !(error instanceof RefusalError)) throw error;
    });
    const hasNewerSlept = (state.sleepProgress(topic)?.epoch ?? 0) > since;
    if (!hasNewerSlept && routeOf(state, topic, group) === undefined) return undefined;
  }
}

/** Calls {@link FIND_GROUPS} at any replica on another node. */
export function askOtherReplicas(ports: Ports, request: FindRequest): Promise<FoundGroups> {
  return askAnyReplica(ports, FIND_GROUPS, request, null, ports.clock.now() + ANSWER_MILLISECONDS);
}

/** A partition's index in SleepProgress. It is 0 too if a recovery has given the partition up. */
export function sleepIndexOf(
  state: MetaView,
  topic: TopicId,
  { partition, replicas }: PartitionView,
): number {
  return replicas.length === 0 ? 0 : (state.sleepProgress(topic)?.indexes[partition] ?? 0);
}

/**
 * Asks a shard's replicas in turn until one answers. It begins at the node `first`; with null it
 * leaves this node out. A living node has `patience` milliseconds, and then the next one is asked
 * too. Rejects with RECORDS_DAMAGED, or with NOT_READY: by `deadline`, or after one round if this
 * node has a trouble.
 */
export async function askAnyReplica<Request extends ReplicaRequest, Answer>(
  ports: Ports,
  call: LeaderCall<Request, Answer>,
  request: Request,
  first: NodeId | null,
  deadline: number,
  patience: number = ANSWER_MILLISECONDS,
): Promise<Answer> {
  const { calls, clock, state } = ports;
  const asked = new Map<NodeId, Promise<Answer>>();
  let reason = 'none of its nodes answers';
  const late = (): RefusalError => new RefusalError('DEADLINE', 'its replicas did not answer in time');
  const isAtWork = (node: NodeId): boolean => asked.has(node) && ports.alive(node);
  const ask = async (node: NodeId): Promise<Answer> => {
    try {
      return await (node === ports.node
        ? call.handle(ports, request, deadline)
        : callPeer(calls, node, call, request, deadline));
    } catch (error) {
      asked.delete(node);
      throw error;
    }
  };
  do {
    const nodes = replicaNodes(ports, request, first);
    if (nodes.length === 0) break;
    for (const node of nodes) {
      if (!asked.has(node)) asked.set(node, ask(node));
      const patientUntil = Math.min(deadline, clock.now() + patience);
      do {
        try {
          const until = Math.min(patientUntil, clock.now() + ANSWER_MILLISECONDS);
          return await before(clock, until, Promise.race(asked.values()), late);
        } catch (error) {
          if (!(error instanceof RefusalError) || error.code === 'RECORDS_DAMAGED') throw error;
          reason = error.message;
        }
      } while (patience > ANSWER_MILLISECONDS && clock.now() + 1 < patientUntil && isAtWork(node));
    }
    await pause(clock, Math.min(RETRY_MILLISECONDS, deadline - clock.now()));
  } while (clock.now() + 1 < deadline && ports.fitness.trouble === null);
  const partition = state.shardOwner(request.shard)?.partition.partition;
  throw new RefusalError('NOT_READY', `partition ${partition} can't say which groups sleep in it: ${reason}`);
}

/** The living nodes with a replica: `first`, then the leader, then the others. */
function replicaNodes(
  { alive, leaders, node, state }: Ports,
  { shard }: ShardRequest,
  first: NodeId | null,
): NodeId[] {
  const replicas = state.shardOwner(shard)?.partition.replicas;
  if (replicas === undefined) throw new RefusalError('UNKNOWN_TOPIC', 'the topic was deleted');
  const placed = replicas.map((replica) => replica.node);
  const leader = leaders.leader(shard)?.node;
  const nodes = new Set([
    ...placed.filter((one) => one === first),
    ...(leader === undefined ? [] : [leader]),
    ...placed,
  ]);
  return [...nodes].filter((one) => alive(one) && (first !== null || one !== node));
}
