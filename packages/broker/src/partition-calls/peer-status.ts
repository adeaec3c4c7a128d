/** Asks leaders for the status of partitions and groups, for the RPCs that describe them. */
import type { ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { FrontPorts } from '../api/ports.ts';
import { REQUEST_GROUP_STATUS, REQUEST_PARTITION_STATUS } from '../contracts/cluster.ts';
import type { GroupStatus } from '../contracts/partition.ts';
import { timeSlices } from '../runtime/time-slices.ts';
import { askLeader, type Question } from './leader-call.ts';
import {
  decodeGroupStatuses,
  decodeGroupStatusRequest,
  decodePartitionStatus,
  decodePartitionStatusRequest,
  encodeGroupStatuses,
  encodeGroupStatusRequest,
  encodePartitionStatus,
  encodePartitionStatusRequest,
  type PartitionStatus,
  partitionStatus,
} from './status-codec.ts';

/**
 * How long such a question may take, milliseconds. Without an answer, the status is shown as
 * unknown.
 */
const STATUS_MILLISECONDS = 750;

export const PARTITION_STATUS: Question<{ readonly shard: ShardId }, PartitionStatus> = {
  kind: REQUEST_PARTITION_STATUS,
  answer: async (partition) => partitionStatus(partition),
  encode: ({ shard }) => [encodePartitionStatusRequest(shard)],
  decode: (body) => ({ shard: decodePartitionStatusRequest(body) }),
  encodeAnswer: (status) => [encodePartitionStatus(status)],
  decodeAnswer: decodePartitionStatus,
};

/** The last appends to groups, in the order asked; null: the partition does not know the group. */
export const GROUP_STATUS: Question<
  { readonly shard: ShardId; readonly groups: readonly string[] },
  readonly (GroupStatus | null)[]
> = {
  kind: REQUEST_GROUP_STATUS,
  answer: async (partition, { groups }) => groups.map((name) => partition.group(name)),
  encode: ({ shard, groups }) => [encodeGroupStatusRequest(shard, groups)],
  decode: decodeGroupStatusRequest,
  encodeAnswer: (statuses) => [encodeGroupStatuses(statuses)],
  decodeAnswer: decodeGroupStatuses,
};

/**
 * Status of these shards as their leaders know it, or this node's replicas if a leader does not
 * answer.
 */
export async function partitionStatuses(
  ports: FrontPorts,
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

/** The last appends to groups of one shard, in the order asked; null: nobody could say. */
export const groupStatuses = (
  ports: FrontPorts,
  shard: ShardId,
  groups: readonly string[],
): Promise<readonly (GroupStatus | null)[] | null> => answerOf(ports, GROUP_STATUS, { shard, groups });

function ownStatus(ports: FrontPorts, shard: ShardId): PartitionStatus | null {
  const partition = ports.partitions.get(shard);
  return partition === undefined ? null : partitionStatus(partition);
}

async function answerOf<Asked extends { readonly shard: ShardId }, Answer>(
  ports: FrontPorts,
  question: Question<Asked, Answer>,
  asked: Asked,
): Promise<Answer | null> {
  try {
    return await askLeader(ports, question, asked, ports.clock.now() + STATUS_MILLISECONDS);
  } catch (error) {
    if (error instanceof RefusalError) return null;
    throw error;
  }
}
