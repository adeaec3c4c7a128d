/** Looks up routes in the local replica of the table, and counts how often it finds one. */
import type { MetaView, TopicId } from '../contracts/cluster.ts';

/** Finds the routes of groups for produce requests. A look-up does not allocate. */
export class Router {
  readonly #state: MetaView;
  /** Groups found in the local table. */
  #hits = 0;
  /** Groups that had to be assigned. */
  #misses = 0;

  constructor(state: MetaView) {
    this.#state = state;
  }

  /**
   * Row of the group whose UTF-8 name is `bytes[start, end)`, or -1 if it needs a
   * {@link RouteAssigner}. Read the row at once with {@link MetaView.routePartition} and
   * {@link MetaView.routeEpoch}. It is not valid after an `await`.
   */
  routeOf(topic: TopicId, bytes: Uint8Array, start: number, end: number): number {
    const row = this.#state.findRoute(topic, bytes, start, end);
    if (row >= 0) this.#hits += 1;
    else this.#misses += 1;
    return row;
  }

  /**
   * Part of the look-ups that the local table answered, 0 to 1 (`routing_cache_hit_rate`); 1 when
   * there was none.
   */
  hitRate(): number {
    const total = this.#hits + this.#misses;
    return total === 0 ? 1 : this.#hits / total;
  }
}
