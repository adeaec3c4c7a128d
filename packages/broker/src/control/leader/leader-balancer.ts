/**
 * Decides which leaders of partitions should move. Each belongs on the first node of its placement,
 * and {@link placeReplicas} has spread those nodes. The controller asks for the moves.
 *
 * Only a few leaders move at a time, and only to nodes that have been up for a while. A back-off
 * per shard keeps a leader that does not stay from moving again and again.
 */
import type { NodeId, ShardId } from '@seriatim/multiraft';
import type { ReplicaId } from '@seriatim/raft';
import type { LeaderDirectory, PartitionView } from '../../contracts/cluster.ts';

/** Times and limits, milliseconds and counts. */
export interface BalanceConfig {
  /** A node must have been up for this long before it is given leaders (3,000). */
  readonly settledMilliseconds: number;
  /** A leader must have led for this long before it is asked to hand over (2,000). */
  readonly leaderMilliseconds: number;
  /**
   * First pause after a hand-over of a shard was asked for; doubles with each further one (2,000).
   */
  readonly backOffMilliseconds: number;
  /** Longest pause (300,000). */
  readonly backOffMillisecondsMax: number;
  /** Time with its preferred leader after which a shard's pause is short again (60,000). */
  readonly calmMilliseconds: number;
  /** Hand-overs asked for in one round (2). */
  readonly transfersMax: number;
}

/** Default times and limits. */
export const DEFAULT_BALANCE: BalanceConfig = {
  settledMilliseconds: 3_000,
  leaderMilliseconds: 2_000,
  backOffMilliseconds: 2_000,
  backOffMillisecondsMax: 300_000,
  calmMilliseconds: 60_000,
  transfersMax: 2,
};

/** Ask `from`, which leads `shard`, to hand over to `replica` on node `to`. */
export interface LeaderTransfer {
  readonly shard: ShardId;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly replica: ReplicaId;
}

interface ShardMemory {
  leader: NodeId;
  term: number;
  /** When this leader was first seen. */
  since: number;
  pause: number;
  notBefore: number;
  /** The node of the last hand-over that was asked for. */
  target: NodeId | null;
}

/** Remembers since when nodes are up and who led, and says which leaders should move now. */
export class LeaderBalancer {
  readonly #config: BalanceConfig;
  /** Of each node that a round has met; null while it is down. */
  readonly #upSince = new Map<NodeId, number | null>();
  readonly #shards = new Map<ShardId, ShardMemory>();
  #spread = false;

  constructor(config: BalanceConfig = DEFAULT_BALANCE) {
    this.#config = config;
  }

  /**
   * True when the last round found each leader where it belongs, as far as those nodes are alive.
   */
  get spread(): boolean {
    return this.#spread;
  }

  /**
   * Returns the transfers to ask for in one round at `now` (monotonic milliseconds). Each of them
   * counts as asked, so its shard pauses whatever the outcome.
   */
  round(
    now: number,
    partitions: Iterable<PartitionView>,
    leaders: LeaderDirectory,
    alive: (node: NodeId) => boolean,
  ): LeaderTransfer[] {
    const transfers: LeaderTransfer[] = [];
    this.#spread = true;
    const up = new Map<NodeId, boolean>();
    const settled = (node: NodeId): boolean => {
      const known = up.get(node) ?? this.#isSettled(node, now, alive(node));
      up.set(node, known);
      return known;
    };
    for (const node of this.#upSince.keys()) settled(node);
    for (const { shard, replicas } of partitions) {
      for (const { node } of replicas) settled(node);
      const leader = leaders.leader(shard);
      const preferred = replicas[0];
      if (leader === undefined || preferred === undefined) continue;
      const memory = this.#remember(shard, leader.node, leader.term, now);
      if (leader.node === preferred.node) {
        if (now - memory.since >= this.#config.calmMilliseconds)
          memory.pause = this.#config.backOffMilliseconds;
        continue;
      }
      if (alive(preferred.node)) this.#spread = false;
      // The last hand-over has lasted, and now another node is wanted. That is no reason to pause.
      if (leader.node === memory.target) {
        memory.pause = this.#config.backOffMilliseconds;
        memory.notBefore = 0;
      }
      const due = now >= memory.notBefore && now - memory.since >= this.#config.leaderMilliseconds;
      if (!due || !settled(preferred.node) || transfers.length >= this.#config.transfersMax) continue;
      memory.target = preferred.node;
      memory.notBefore = now + memory.pause;
      memory.pause = Math.min(memory.pause * 2, this.#config.backOffMillisecondsMax);
      transfers.push({ shard, from: leader.node, to: preferred.node, replica: preferred.replica });
    }
    return transfers;
  }

  /**
   * True if the last round found the leader where it belongs, and has no back-off left to end.
   * Rounds can leave the partition out until its leader or its placement changes.
   */
  isAtRest({ shard, replicas }: PartitionView, leaders: LeaderDirectory): boolean {
    const isCalm = this.#shards.get(shard)?.pause === this.#config.backOffMilliseconds;
    return isCalm && leaders.leader(shard)?.node === replicas[0]?.node;
  }

  /** Call it for a shard that was removed, or whose leader may not move for now. */
  forget(shard: ShardId): void {
    this.#shards.delete(shard);
  }

  #isSettled(node: NodeId, now: number, alive: boolean): boolean {
    if (!alive) {
      this.#upSince.set(node, null);
      return false;
    }
    const since = this.#upSince.get(node) ?? now;
    this.#upSince.set(node, since);
    return now - since >= this.#config.settledMilliseconds;
  }

  #remember(shard: ShardId, leader: NodeId, term: number, now: number): ShardMemory {
    const known = this.#shards.get(shard);
    if (known === undefined) {
      const pause = this.#config.backOffMilliseconds;
      const memory = { leader, term, since: now, pause, notBefore: 0, target: null };
      this.#shards.set(shard, memory);
      return memory;
    }
    if (known.leader !== leader || known.term !== term) {
      known.leader = leader;
      known.term = term;
      known.since = now;
    }
    return known;
  }
}
