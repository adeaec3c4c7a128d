import { Histogram, type HistogramConfiguration } from 'prom-client';

/** Most durations that wait to be counted. */
const WAITING_MAX = 64;

/**
 * A histogram of seconds that counts its durations in batches. A message waits while its durations
 * are counted, and the library needs many times longer for a single one than for one of a batch.
 */
export class Durations {
  readonly #histogram: Histogram;
  #waiting: number[] = [];

  constructor(configuration: HistogramConfiguration<string>) {
    this.#histogram = new Histogram({ ...configuration, collect: () => this.#count() });
  }

  add(milliseconds: number): void {
    if (this.#waiting.push(milliseconds) >= WAITING_MAX) this.#count();
  }

  #count(): void {
    for (const milliseconds of this.#waiting) this.#histogram.observe(milliseconds / 1_000);
    this.#waiting = [];
  }
}
