import type { WalkedOrderedProduce } from '@seriatim/protocol';

/** The node forgets the oldest ones. An entry matters only for requests in transit. */
const PRODUCERS_MAX = 4_096;

type Sender = Pick<WalkedOrderedProduce, 'producerId' | 'producerEpoch'>;

/** The producers that have sent `stop_waiting`. That small request can overtake large ones. */
export class UrgentProducers {
  readonly #keys = new Set<string>();

  add(topic: number, sender: Sender): void {
    const [oldest] = this.#keys.add(keyOf(topic, sender));
    if (this.#keys.size > PRODUCERS_MAX) this.#keys.delete(oldest as string);
  }

  has(topic: number, sender: Sender): boolean {
    return this.#keys.has(keyOf(topic, sender));
  }
}

const keyOf = (topic: number, { producerId, producerEpoch }: Sender): string =>
  `${topic} ${producerId} ${producerEpoch}`;
