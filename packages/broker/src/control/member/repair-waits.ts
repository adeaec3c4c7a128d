import type { NodeId, Shard, ShardId } from '@seriatim/multiraft';
import type { ReplicaId } from '@seriatim/raft';
import type { NodeContext } from '../../contracts/context.ts';

/** Within this time, a repair that has nothing else to do asks each replica at least twice. */
const IDLE_MILLISECONDS_MAX = 150_000;

export interface RepairWaitsOptions extends Pick<NodeContext, 'alive' | 'clock'> {
  readonly diskHasRoom: () => boolean;
  /** True while the local replica lacks records that another replica might still have. */
  readonly awaitsRepair: (id: ShardId) => boolean;
  /** How many segments this node has repaired since its start. */
  readonly repairedSegments: () => number;
  /** The node of a partition's replica that moves away. A replica with a lost disk has none. */
  readonly leavingNode: (id: ShardId, replica: ReplicaId) => NodeId | undefined;
  /** True if an operator removes the node from the cluster. */
  readonly isRemoved: (node: NodeId) => boolean;
}

/**
 * Delays the removal of replicas while their leader repairs damaged records. A replica that has
 * caught up from a damaged leader lacks the same records, so a replica that leaves can have the
 * last sound copy.
 */
export class RepairWaits {
  readonly #options: RepairWaitsOptions;
  /** The wait starts again with a change of the term, the replicas, their nodes or the progress. */
  readonly #waits = new WeakMap<Shard, { readonly subject: string; readonly since: number }>();

  constructor(options: RepairWaitsOptions) {
    this.#options = options;
  }

  /** Starts, continues or ends the shard's wait. Says what to do with the `dropped` replicas. */
  review(shard: Shard, dropped: readonly ReplicaId[]): 'keep' | 'drop' {
    const { alive, awaitsRepair, clock, diskHasRoom, isRemoved, leavingNode, repairedSegments } =
      this.#options;
    const known = this.#waits.get(shard);
    this.#waits.delete(shard);
    const nodes = dropped.flatMap((replica) => leavingNode(shard.id, replica) ?? []);
    if (nodes.length === 0 || !awaitsRepair(shard.id)) return 'drop';
    if (!diskHasRoom() || nodes.some((node) => !alive(node) && !isRemoved(node))) return 'keep';
    // If the repair makes no progress now, it waits for another replica than these.
    const liveness = nodes.map((node) => alive(node));
    const subject = [shard.status().term, dropped, liveness, repairedSegments()].join(' ');
    const wait = known?.subject === subject ? known : { subject, since: clock.now() };
    this.#waits.set(shard, wait);
    return clock.now() - wait.since < IDLE_MILLISECONDS_MAX ? 'keep' : 'drop';
  }
}
