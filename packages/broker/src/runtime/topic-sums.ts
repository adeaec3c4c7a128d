import type { Time } from './time.ts';

const PERIOD_MILLISECONDS = 250;

/** Adds up amounts by topic, in short periods. It remembers only this period and the last one. */
export class TopicSums {
  readonly #clock: Pick<Time, 'now'>;
  #period = 0;
  #present = new Map<number, number>();
  #last = new Map<number, number>();

  constructor(clock: Pick<Time, 'now'>) {
    this.#clock = clock;
  }

  add(topic: number, amount: number): void {
    this.#advance();
    this.#present.set(topic, (this.#present.get(topic) ?? 0) + amount);
  }

  /** The sums of the last whole period. */
  get last(): ReadonlyMap<number, number> {
    this.#advance();
    return this.#last;
  }

  /** The sum of both periods. */
  recent(topic: number): number {
    return (this.last.get(topic) ?? 0) + (this.#present.get(topic) ?? 0);
  }

  #advance(): void {
    const period = Math.floor(this.#clock.now() / PERIOD_MILLISECONDS);
    if (period === this.#period) return;
    this.#last = period === this.#period + 1 ? this.#present : new Map();
    this.#present = new Map();
    this.#period = period;
  }
}
