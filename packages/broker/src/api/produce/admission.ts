import type { Clock } from '@seriatim/multiraft';
import type { QuietTopics } from '../../runtime/quiet-topics.ts';
import { Scope } from '../../runtime/tasks/scope.ts';
import { TopicSums } from '../../runtime/topic-sums.ts';

/** One step of a request. */
export interface Slice {
  /** Its work, as a multiple of that of a full slice. */
  readonly size: number;
  /** The `loadOf` its messages. */
  readonly load: number;
  /** Begins to store it. Resolves when the outcome is known. */
  readonly store: () => Promise<void>;
}

/** After a slice, the node admits none for this many times as long as the slice took. */
const REST_FACTOR = 1;
/**
 * A full slice and its rest delay the next slice at most this long. So slices overlap if commits
 * are slow, and a partition without a quorum blocks nobody.
 */
const TURN_MILLISECONDS_MAX = 15;
/** Each node keeps at least one of this many turns, whatever the others admit. */
const ADMITTING_NODES_MAX = 3;
/** Small slices share a turn, until they have this size together. */
const TURN_SIZE_MIN = 1 / 2;

/**
 * Lets the slices of large requests into the node one at a time, so that a quiet topic's send finds
 * little work ahead of it. Topics take turns, and so do the producers of a topic. The slices of one
 * producer start in the order of their arrival. See decision 071.
 */
export class Admission {
  readonly #clock: Clock;
  readonly #stored: Pick<QuietTopics, 'hasOther' | 'recentLoad'>;
  /** The part of the stored load that this node has admitted. */
  readonly #admitted: TopicSums;
  /** By topic, then by producer, each in the order of their turns. No map or queue is empty. */
  readonly #topics = new Map<number, Map<number, Slice[]>>();
  #isOccupied = false;
  /** The size of the slices that have started since the last turn. */
  #turnSize = 0;

  constructor(clock: Clock, stored: Pick<QuietTopics, 'hasOther' | 'recentLoad'>) {
    this.#clock = clock;
    this.#stored = stored;
    this.#admitted = new TopicSums(clock);
  }

  /** True if a producer's next request must be queued even if it is small, to keep its place. */
  hasWaiting(topic: number, producer: number): boolean {
    return this.#topics.get(topic)?.has(producer) ?? false;
  }

  /** Starts all slices of a producer now. */
  release(topic: number, producer: number): void {
    while (this.hasWaiting(topic, producer)) void this.#take(topic, producer).store();
  }

  /** Starts the slices in their turns, or after `waitMilliseconds`. Resolves when all are done. */
  async store(
    topic: number,
    producer: number,
    slices: readonly Slice[],
    waitMilliseconds: number,
  ): Promise<void> {
    const producers = this.#topics.get(topic) ?? new Map<number, Slice[]>();
    const queue = producers.get(producer) ?? [];
    this.#topics.set(topic, producers.set(producer, queue));
    const outcomes = slices.map(
      (slice) =>
        new Promise<void>((resolve, reject) =>
          queue.push({ ...slice, store: () => slice.store().then(resolve, reject) }),
        ),
    );
    const last = queue.at(-1) as Slice;
    const cancel = this.#clock.after(waitMilliseconds, () => {
      for (let left = queue.indexOf(last); left >= 0; left--) void this.#take(topic, producer).store();
    });
    this.#admit();
    await Promise.all(outcomes).finally(cancel);
  }

  #admit(): void {
    while (!this.#isOccupied) {
      const [next] = this.#topics;
      if (next === undefined) return;
      const [topic, producers] = next;
      const [producer] = producers.keys();
      const begunAt = this.#clock.now();
      const slice = this.#take(topic, producer as number);
      if (this.#stored.hasOther(topic)) this.#turnSize += slice.size;
      const stored = slice.store();
      if (this.#turnSize >= TURN_SIZE_MIN) void this.#occupy(stored, begunAt, this.#admittingNodes(topic));
    }
  }

  /** Takes a producer's first slice, and moves the producer and its topic behind the others. */
  #take(topic: number, producer: number): Slice {
    const producers = this.#topics.get(topic) as Map<number, Slice[]>;
    const queue = producers.get(producer) as Slice[];
    producers.delete(producer);
    this.#topics.delete(topic);
    if (queue.length > 1) producers.set(producer, queue);
    if (producers.size > 0) this.#topics.set(topic, producers);
    const slice = queue.shift() as Slice;
    this.#admitted.add(topic, slice.load);
    return slice;
  }

  /** A replica also stores the slices that other nodes admit, so it leaves time for their turns. */
  #admittingNodes(topic: number): number {
    const nodes = this.#stored.recentLoad(topic) / Math.max(1, this.#admitted.recent(topic));
    return Math.min(Math.max(1, nodes), ADMITTING_NODES_MAX);
  }

  /** Admits nothing until the slice is `stored` and the node has rested, or the turn is over. */
  async #occupy(stored: Promise<void>, begunAt: number, nodes: number): Promise<void> {
    const turn = new Scope(this.#clock);
    const end = (): void => {
      turn.end();
      this.#isOccupied = false;
      this.#admit();
    };
    turn.after(Math.round(nodes * this.#turnSize * TURN_MILLISECONDS_MAX), end);
    this.#isOccupied = true;
    this.#turnSize = 0;
    await stored;
    const took = this.#clock.now() - begunAt;
    turn.after(Math.round(nodes * (REST_FACTOR * took + took) - took), end);
  }
}
