import type { Cluster } from '@seriatim/client';
import { RecentMap } from '@seriatim/client/internal';

export const LOG_END_AGE_MILLISECONDS_MAX = 60_000;
/** After this time, an answer with gaps is renewed in the background. */
const INCOMPLETE_MILLISECONDS = 5_000;
const QUESTION_MILLISECONDS = 1_000;

/** By partition: an offset that its log has reached, if its leader has answered. */
type Ends = readonly (number | undefined)[];

/** Knows where the logs of topics ended a short time ago. */
export class LogEnds {
  readonly #cluster: Cluster;
  readonly #signal: AbortSignal;
  readonly #known = new RecentMap<{ readonly ends: Ends; readonly until: number; renewAt: number }>();

  constructor(cluster: Cluster, signal: AbortSignal) {
    this.#cluster = cluster;
    this.#signal = signal;
  }

  /** Never rejects: a send must not depend on the other partitions. */
  async of(topic: string): Promise<Ends> {
    const known = this.#known.get(topic);
    const now = performance.now();
    if (known === undefined || known.until <= now) return this.#ask(topic);
    if (known.renewAt <= now) {
      known.renewAt = known.until;
      void this.#ask(topic);
    }
    return known.ends;
  }

  async #ask(topic: string): Promise<Ends> {
    const began = performance.now();
    const ends: Ends = await this.#cluster.admin.topics
      .get(topic, { signal: this.#signal, timeoutMilliseconds: QUESTION_MILLISECONDS })
      .then(({ partitions }) =>
        partitions.map(({ silent, highWatermark }) => (silent ? undefined : highWatermark)),
      )
      .catch(() => []);
    // Where a partition has fallen silent, its earlier end holds until that is too old.
    const earlier = this.#known.get(topic);
    const hasLost = earlier?.ends.some((end, at) => end !== undefined && ends[at] === undefined);
    if (earlier !== undefined && hasLost && earlier.until > performance.now()) {
      const merged = earlier.ends.map((end, at) => ends[at] ?? end);
      this.#known.set(topic, { ...earlier, ends: merged, renewAt: began + INCOMPLETE_MILLISECONDS });
      return merged;
    }
    const until = began + LOG_END_AGE_MILLISECONDS_MAX;
    const isComplete = ends.length > 0 && !ends.includes(undefined);
    this.#known.set(topic, { ends, until, renewAt: isComplete ? until : began + INCOMPLETE_MILLISECONDS });
    return ends;
  }
}
