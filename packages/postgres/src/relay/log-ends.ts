import type { Cluster } from '@seriatim/client';
import { RecentMap } from '@seriatim/client/internal';

export const LOG_END_AGE_MILLISECONDS_MAX = 60_000;
/** An answer with gaps is kept only so long. */
const INCOMPLETE_MILLISECONDS = 5_000;
const QUESTION_MILLISECONDS = 1_000;

/** By partition: an offset that its log has reached, if its leader has answered. */
type Ends = readonly (number | undefined)[];

/** Knows where the logs of topics ended a short time ago. */
export class LogEnds {
  readonly #cluster: Cluster;
  readonly #signal: AbortSignal;
  readonly #known = new RecentMap<{ readonly ends: Promise<Ends>; until: number }>();

  constructor(cluster: Cluster, signal: AbortSignal) {
    this.#cluster = cluster;
    this.#signal = signal;
  }

  /** Never rejects: a send must not depend on the other partitions. */
  async of(topic: string): Promise<Ends> {
    const known = this.#known.get(topic);
    if (known !== undefined && known.until > performance.now()) return known.ends;
    const ends: Promise<Ends> = this.#cluster.admin.topics
      .get(topic, { signal: this.#signal, timeoutMilliseconds: QUESTION_MILLISECONDS })
      .then(({ partitions }) =>
        partitions.map(({ silent, highWatermark }) => (silent ? undefined : highWatermark)),
      )
      .catch(() => []);
    const began = performance.now();
    const entry = { ends, until: began + INCOMPLETE_MILLISECONDS };
    this.#known.set(topic, entry);
    const answer = await ends;
    if (answer.length > 0 && !answer.includes(undefined)) entry.until = began + LOG_END_AGE_MILLISECONDS_MAX;
    return answer;
  }
}
