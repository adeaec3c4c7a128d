import { ERRORS, toRefusal, WireWriter, writeOrderedProduceRequest } from '@seriatim/protocol';
import type { ClientClock } from '../contracts/ports.ts';
import type { Run } from './lane.ts';
import type { BuiltRequest } from './request-builder.ts';

const RETRY_MILLISECONDS = 50;

/** The requests in flight that a node may hold back for a quiet topic. See decision 071. */
export class HeldRequests {
  readonly #clock: ClientClock;
  /** Not a Set: its discarded tables would keep ended requests alive until a full collection. */
  readonly #requests: BuiltRequest[] = [];

  constructor(clock: ClientClock) {
    this.#clock = clock;
  }

  began(request: BuiltRequest): void {
    if (request.allowsWait) this.#requests.push(request);
  }

  ended(request: BuiltRequest): void {
    if (request.allowsWait) this.#requests.splice(this.#requests.indexOf(request), 1);
  }

  /** Tells the nodes to start them all. It ignores the producer's limits, which they may fill. */
  release(): void {
    for (const request of this.#requests) void this.#release(request);
  }

  async #release(request: BuiltRequest): Promise<void> {
    if (!this.#requests.includes(request)) return;
    const { topic, link, runs, attemptMilliseconds } = request;
    const { producerId, epoch: producerEpoch } = (runs[0] as Run).identity;
    const writer = new WireWriter(64);
    writeOrderedProduceRequest(writer, { topic: topic.name, producerId, producerEpoch, stopWaiting: true });
    try {
      await link.connection.orderedProduce(writer.take(), attemptMilliseconds);
    } catch (error) {
      if (!ERRORS[toRefusal(error).code].retryable) return;
      this.#clock.schedule(RETRY_MILLISECONDS, () => void this.#release(request), 'check');
    }
  }
}
