import { Cluster, type OrderedProducer, SeriatimError } from '@seriatim/client';

/** Bounds the memory of this process during a flood of groups. */
const LANES_MAX = 100_000;

export interface Refusal {
  readonly code: string;
  readonly message: string;
}

/** The connection of one flood. It counts what the nodes accept, and keeps what they refuse. */
export class FloodClient {
  readonly cluster: Cluster;
  readonly topic: string;
  accepted = 0;
  refusals = 0;
  /** The newest refusal of each kind. */
  readonly kinds = new Map<string, Refusal>();
  /** The newest error that is no refusal, and that a retry can't end. */
  failure: string | undefined;
  isClosed = false;
  readonly #parts: { abort(): void }[] = [];

  constructor(endpoints: readonly string[], topic: string) {
    this.cluster = new Cluster({ endpoints, quiet: true });
    this.topic = topic;
  }

  /** The SDK retries OVERLOADED by itself, so only its events show that refusal at once. */
  producer(): OrderedProducer {
    const producer = this.own(this.cluster.producer({ lanesMax: LANES_MAX }));
    producer.events.on('retry', (event) => this.#noteIfRefusal(event));
    producer.events.on('halted', ({ topic, group }) => producer.resumeGroup(topic, group));
    return producer;
  }

  /** Aborts the part when this client closes. */
  own<Part extends { abort(): void }>(part: Part): Part {
    if (this.isClosed) part.abort();
    else this.#parts.push(part);
    return part;
  }

  /** Counts the requests that succeed. */
  async count(requests: readonly Promise<unknown>[]): Promise<void> {
    const accept = (): void => {
      this.accepted++;
    };
    await Promise.all(requests.map((request) => request.then(accept, this.noteError)));
  }

  readonly noteError = (error: unknown): void => {
    if (this.isClosed) return;
    if (error instanceof SeriatimError && (this.#noteIfRefusal(error) || error.retryable)) return;
    this.failure = `${error}`;
  };

  close(): void {
    this.isClosed = true;
    for (const part of this.#parts.splice(0)) part.abort();
    this.cluster.close();
  }

  #noteIfRefusal({ code, message }: Refusal): boolean {
    if (code !== 'OVERLOADED' && !code.startsWith('TOO_MANY_')) return false;
    this.refusals++;
    this.kinds.set(`${code} ${message.includes('memory')} ${message.includes('memoryBytesMax')}`, {
      code,
      message,
    });
    return true;
  }
}
