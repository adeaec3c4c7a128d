/** Which nodes belong to the cluster, and which replicas each shard shall have. */
import { META_SHARD, type NodeId, type ShardId } from '@seriatim/multiraft';
import type { Configuration, ConfigurationChange, ReplicaId } from '@seriatim/raft';
import * as z from 'zod';
import type { ReplicaPlacement } from '../contracts/cluster.ts';
import type { PartitionRecord } from './model.ts';

/** Most nodes of a cluster. */
export const NODES_MAX = 64;
/** Most voters of the meta shard. The other nodes are its learners. */
export const META_VOTERS_MAX = 5;

/** A node that belongs to the cluster. It may not have started yet. */
export interface Member {
  readonly id: NodeId;
  /** Its peer address. */
  readonly address: string;
  /** A `draining` node gives its replicas away. A `leaving` one does too, and is then removed. */
  readonly state: 'active' | 'draining' | 'leaving';
  /** True if it shall be a voter of the meta shard. */
  readonly votes: boolean;
  /** Its first meta replica. A lower one belongs to a removed node that had the same id. */
  readonly since: ReplicaId;
}

/** The meta shard decides this. Each node also keeps the newest version that it knows on disk. */
export interface Membership {
  readonly clusterId: string;
  /** Rises with each change. */
  readonly version: number;
  /** The nodes that formed the cluster. The meta log begins with them as its members. */
  readonly founders: readonly NodeId[];
  readonly members: readonly Member[];
}

const count = z.int().min(0);
const MEMBERSHIP_SHAPE = z.object({
  clusterId: z.string(),
  version: count,
  founders: z.array(count),
  members: z.array(
    z.object({ id: count, address: z.string(), state: z.string(), votes: z.boolean(), since: count }),
  ),
});

/** Checks what a peer has sent. A node stores it, so a wrong one would break every later start. */
export const isMembership = (value: unknown): boolean => MEMBERSHIP_SHAPE.safeParse(value).success;

export const memberOf = (membership: Membership | null, node: NodeId): Member | undefined =>
  membership?.members.find(({ id }) => id === node);

/** The part of the meta state that says where replicas belong. */
interface Placements {
  readonly membership: Membership | null;
  readonly metaReplicas: readonly ReplicaPlacement[];
  shardOwner(shard: ShardId): { readonly partition: PartitionRecord } | undefined;
}

/** The voters and learners that a shard shall have; null: the shard is gone. */
export function wantedMembers(state: Placements, shard: ShardId): ConfigurationChange | null {
  const ids = (placed: readonly ReplicaPlacement[]): ReplicaId[] => placed.map(({ replica }) => replica);
  if (shard !== META_SHARD) {
    const owner = state.shardOwner(shard);
    return owner === undefined ? null : { voters: ids(owner.partition.replicas), learners: [] };
  }
  const { membership, metaReplicas } = state;
  const voters = ids(
    metaReplicas.filter(({ node }, at) => memberOf(membership, node)?.votes ?? at < META_VOTERS_MAX),
  );
  return { voters, learners: ids(metaReplicas).filter((replica) => !voters.includes(replica)) };
}

/** True if the same nodes vote in a partition and in the meta shard, and no replica of it moves. */
export function hasVotersOfMeta(state: Placements, shard: ShardId): boolean {
  const voters = wantedMembers(state, META_SHARD)?.voters ?? [];
  const nodes = state.metaReplicas.filter(({ replica }) => voters.includes(replica)).map(({ node }) => node);
  const { replicas = [], leaving } = state.shardOwner(shard)?.partition ?? {};
  return (
    leaving === undefined &&
    isSameSet(
      nodes,
      replicas.map(({ node }) => node),
    )
  );
}

/** True if `found` has exactly the wanted voters and learners. */
export function hasMembers(
  found: ConfigurationChange & Partial<Configuration>,
  wanted: ConfigurationChange | null,
): boolean {
  if (wanted === null || (found.outgoing ?? []).length > 0) return false;
  return isSameSet(found.voters, wanted.voters) && isSameSet(found.learners, wanted.learners);
}

export const isSameSet = <Item>(left: readonly Item[], right: readonly Item[]): boolean =>
  left.length === right.length && left.every((item) => right.includes(item));
