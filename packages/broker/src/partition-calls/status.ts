/** Asks leaders for the status of partitions and groups, for the RPCs that describe them. */
import type { ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { Index, ProgressStatus, ReplicaId } from '@seriatim/raft';
import type { GroupStatus, Partition } from '../contracts/partition.ts';
import { CALL_KINDS } from '../peer/call.ts';
import { binary, type Field, flag, list, nullable, oneOf, record, text, varint } from '../peer/codec.ts';
import { timeSlices } from '../runtime/time-slices.ts';
import { askLeader, type CallPorts, type LeaderCall, replicaOf, type ShardRequest } from './leader-call.ts';

/** If a leader takes longer than this to report a status, the caller continues without it. */
const STATUS_MILLISECONDS = 750;

/** How a leader sees one other member of its partition. */
export interface MemberStatus {
  readonly replica: ReplicaId;
  readonly state: ProgressStatus['state'];
  readonly match: Index;
  readonly active: boolean;
  readonly learner: boolean;
}
/** What a replica reports about itself. `members` is empty unless it leads. */
export interface PartitionStatus {
  readonly leads: boolean;
  readonly term: number;
  readonly highWatermark: number;
  readonly lowWatermark: number;
  /** Last index of its log. */
  readonly lastIndex: number;
  readonly groups: number;
  readonly members: readonly MemberStatus[];
  readonly sleepingGroups: number;
}

const memberProgress = record<Omit<MemberStatus, 'active' | 'learner'>>({
  replica: varint,
  state: oneOf(['probe', 'replicate', 'snapshot'], 'member state is not known here'),
  match: varint,
});
/** Bits of the byte that follows a member's progress. */
const ACTIVE = 1;
const LEARNER = 2;
const member: Field<MemberStatus> = {
  write(writer, status) {
    memberProgress.write(writer, status);
    writer.u8((status.active ? ACTIVE : 0) | (status.learner ? LEARNER : 0));
  },
  read(reader) {
    const progress = memberProgress.read(reader);
    const bits = reader.u8();
    return { ...progress, active: (bits & ACTIVE) > 0, learner: (bits & LEARNER) > 0 };
  },
};

/** A last field, which is left out if it is 0. */
const lastCount: Field<number> = {
  write: (writer, count) => void (count > 0 && writer.varint(count)),
  read: (reader) => (reader.done ? 0 : reader.varint()),
};

/** Calls {@link partitionStatus} at the partition's leader. */
export const PARTITION_STATUS: LeaderCall<ShardRequest, PartitionStatus> = {
  kind: CALL_KINDS.partitionStatus,
  request: binary(record({ shard: varint })),
  answer: binary(
    record({
      leads: flag,
      term: varint,
      highWatermark: varint,
      lowWatermark: varint,
      lastIndex: varint,
      groups: varint,
      members: list(member),
      sleepingGroups: lastCount,
    }),
  ),
  handle: async (ports, { shard }) => partitionStatus(replicaOf(ports, shard)),
};

/** An offset, or -1 for none. It is encoded plus 1, because a varint cannot be negative. */
const lastOffset: Field<number> = {
  write: (writer, offset) => writer.varint(offset + 1),
  read: (reader) => reader.varint() - 1,
};
export const GROUP_STATUS_FIELDS: Readonly<Record<keyof GroupStatus, Field<number>>> = {
  routeEpoch: varint,
  lastSequence: varint,
  lastOffset,
  lastTimestamp: varint,
};

/** Asks for the last append to each group. The answer has null for an unknown group. */
export const GROUP_STATUS: LeaderCall<
  ShardRequest & { readonly groups: readonly string[] },
  readonly (GroupStatus | null)[]
> = {
  kind: CALL_KINDS.groupStatus,
  request: binary(record({ shard: varint, groups: list(text) })),
  answer: binary(list(nullable(record<GroupStatus>(GROUP_STATUS_FIELDS)))),
  async handle(ports, { shard, groups }) {
    const partition = replicaOf(ports, shard);
    const statuses = groups.map((name) => partition.group(name));
    if (!statuses.includes(null)) return statuses;
    // A group that goes to sleep keeps its route for a moment.
    const found = await partition.findGroups(
      groups.map((name) => Buffer.from(name, 'utf8')),
      0,
    );
    for (const group of found.groups) statuses[group.at] = group;
    return statuses;
  },
};

/** Collects the status of a local partition. */
export function partitionStatus(partition: Partition): PartitionStatus {
  const raft = partition.shard.status();
  const leads = raft.role === 'leader';
  return {
    leads,
    term: raft.term,
    highWatermark: partition.highWatermark,
    lowWatermark: partition.lowWatermark,
    lastIndex: raft.last,
    groups: partition.groupCount(),
    sleepingGroups: partition.sleepingCount(),
    members: leads
      ? raft.progress.map(({ replica, state, match, active, learner }) => ({
          replica,
          state,
          match,
          active,
          learner,
        }))
      : [],
  };
}

/** Asks each shard's leader for its status. Without an answer, uses the local replica if any. */
export async function partitionStatuses(
  ports: CallPorts,
  shards: readonly ShardId[],
): Promise<Map<ShardId, PartitionStatus>> {
  const found = new Map<ShardId, PartitionStatus>();
  const slices = timeSlices(ports.clock);
  const asked: Promise<void>[] = [];
  const ask = async (shard: ShardId): Promise<void> => {
    const status = (await answerOf(ports, PARTITION_STATUS, { shard })) ?? ownStatus(ports, shard);
    if (status !== null) found.set(shard, status);
  };
  for (const shard of shards) {
    if (slices.over) await slices.next();
    asked.push(ask(shard));
  }
  await Promise.all(asked);
  return found;
}

/** Makes the call {@link GROUP_STATUS}. Resolves with null if the leader refuses or is silent. */
export const groupStatuses = (
  ports: CallPorts,
  shard: ShardId,
  groups: readonly string[],
): Promise<readonly (GroupStatus | null)[] | null> => answerOf(ports, GROUP_STATUS, { shard, groups });

function ownStatus(ports: CallPorts, shard: ShardId): PartitionStatus | null {
  const partition = ports.partitions.get(shard);
  return partition === undefined ? null : partitionStatus(partition);
}

async function answerOf<Request extends ShardRequest, Answer>(
  ports: CallPorts,
  call: LeaderCall<Request, Answer>,
  request: Request,
): Promise<Answer | null> {
  try {
    return await askLeader(ports, call, request, ports.clock.now() + STATUS_MILLISECONDS);
  } catch (error) {
    if (error instanceof RefusalError) return null;
    throw error;
  }
}
