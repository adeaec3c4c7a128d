import type { ClusterConnection } from '../connection/cluster-connection.ts';
import type { Duration } from '../contracts/arguments.ts';
import { cancelledBy } from '../contracts/error.ts';

/** A question for the partitions of a topic. */
export interface PartitionQuestion {
  readonly topic: string;
  readonly timeout?: Duration | undefined;
  readonly signal?: AbortSignal | undefined;
}

interface Lookup {
  readonly number: number;
  readonly answer: Promise<readonly number[]>;
  readonly controller: AbortController;
  callers: number;
}

const ofCluster = new WeakMap<ClusterConnection, PartitionLookups>();

/**
 * Finds the partitions of topics. The readers of a cluster share the calls that are under way, so
 * thousands of them do not crowd out other calls.
 */
export class PartitionLookups {
  readonly #cluster: ClusterConnection;
  /** The newest running call for each topic and timeout. */
  readonly #running = new Map<string, Lookup>();
  #begun = 0;

  static of(cluster: ClusterConnection): PartitionLookups {
    const lookups = ofCluster.get(cluster) ?? new PartitionLookups(cluster);
    ofCluster.set(cluster, lookups);
    return lookups;
  }

  private constructor(cluster: ClusterConnection) {
    this.#cluster = cluster;
  }

  /** How many calls have begun so far. */
  get begun(): number {
    return this.#begun;
  }

  /**
   * Resolves with the numbers of the partitions. `after` is an earlier value of {@link begun}: the
   * answer is newer than that moment. Rejects with a SeriatimError.
   */
  async find(question: PartitionQuestion, after = 0): Promise<readonly number[]> {
    const { topic, timeout, signal } = question;
    if (signal?.aborted === true) throw cancelledBy(signal);
    const key = `${timeout} ${topic}`;
    const running = this.#running.get(key);
    const lookup = running !== undefined && running.number > after ? running : this.#begin(question);
    this.#running.set(key, lookup);
    lookup.callers++;
    let abort = (): void => {};
    try {
      return await new Promise((resolve, reject) => {
        abort = () => reject(cancelledBy(signal));
        signal?.addEventListener('abort', abort, { once: true });
        lookup.answer.then(resolve, reject);
      });
    } finally {
      signal?.removeEventListener('abort', abort);
      if (--lookup.callers === 0) {
        if (this.#running.get(key) === lookup) this.#running.delete(key);
        lookup.controller.abort();
      }
    }
  }

  #begin({ topic, timeout }: PartitionQuestion): Lookup {
    const controller = new AbortController();
    const { signal } = controller;
    const answer = this.#cluster
      .retrying('DescribeTopic', { timeout, signal }, (attempt) =>
        attempt.connection.call('DescribeTopic', { name: topic }, attempt.timeoutMilliseconds, signal),
      )
      .then(({ partitions }) => partitions.map(({ partition }) => partition));
    return { number: ++this.#begun, answer, controller, callers: 0 };
  }
}
