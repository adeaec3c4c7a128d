import { type OpenPartition, PartitionState } from '@seriatim/broker/internal';
import type { ShardId } from '@seriatim/multiraft';
import type { Entry } from '@seriatim/raft';
import type { SimulatedCluster } from './simulated-cluster.ts';

interface Copy {
  readonly state: PartitionState;
  /** By index. A replica may apply entries while it opens, so these come from another one later. */
  readonly waiting: Map<number, Entry>;
  /** Of the last applied entry. */
  term: number | null;
}

/**
 * Keeps one more state of each partition, which only applies the committed entries. It never leads,
 * restarts or loads an image, so it shows a mistake that all replicas share.
 */
export class Witness {
  /** Terms that committed an entry, besides the first one of each partition. */
  leaderChanges = 0;
  readonly #copies = new Map<ShardId, Copy>();
  readonly #watched = new WeakSet<OpenPartition>();

  constructor(world: SimulatedCluster) {
    world.scheduler.onEvent(() => {
      for (const { partitions } of world.nodes.values()) {
        for (const replica of partitions.all()) this.#watch(replica as OpenPartition);
      }
    });
  }

  stateOf(shard: ShardId): PartitionState {
    return this.#copyOf(shard).state;
  }

  /** The term of the last committed entry; null: there is none. */
  termOf(shard: ShardId): number | null {
    return this.#copyOf(shard).term;
  }

  #watch(replica: OpenPartition): void {
    if (this.#watched.has(replica)) return;
    this.#watched.add(replica);
    const { shard, state } = replica;
    const apply = state.apply.bind(state);
    state.apply = (entries) => {
      this.#take(this.#copyOf(shard.id), entries);
      apply(entries);
    };
  }

  #take(copy: Copy, entries: readonly Entry[]): void {
    const { state, waiting } = copy;
    for (const entry of entries) if (entry.index > state.appliedIndex) waiting.set(entry.index, entry);
    for (;;) {
      const next = waiting.get(state.appliedIndex + 1);
      if (next === undefined) return;
      waiting.delete(next.index);
      state.apply([next]);
      if (copy.term !== null && next.term > copy.term) this.leaderChanges += 1;
      copy.term = next.term;
    }
  }

  #copyOf(shard: ShardId): Copy {
    const copy = this.#copies.get(shard) ?? {
      state: new PartitionState({ tailBytesMax: 0, now: () => 0 }),
      waiting: new Map(),
      term: null,
    };
    this.#copies.set(shard, copy);
    return copy;
  }
}
