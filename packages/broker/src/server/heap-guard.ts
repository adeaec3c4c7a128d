import { type AlterTopicRequest, type MethodName, RefusalError } from '@seriatim/protocol';

/** From this part of the heap on, the rest is kept for what the node already serves. */
const USED_PART_MAX = 0.75;
/** A node always takes this many streams, so that it can work its backlog off. */
export const STREAMS_MIN = 1_024;

/**
 * Topics and streams have no fixed limit, but each takes memory. This guard refuses further ones
 * before they fill the heap. Its methods throw OVERLOADED.
 */
export class HeapGuard {
  readonly #heap: { readonly usedPart: number };

  constructor(heap: { readonly usedPart: number }) {
    this.#heap = heap;
  }

  /** Checks a call that has one answer. */
  admitCall(name: MethodName, request: unknown): void {
    const addsPartitions = name === 'AlterTopic' && (request as AlterTopicRequest).partitions > 0;
    if (name === 'CreateTopic' || addsPartitions) this.#requireSpace('partitions');
    else if (name === 'CreateSubscription') this.#requireSpace('subscriptions');
  }

  /** Checks a new stream of a reader or a consumer. `open` streams exist already. */
  admitStream(open: number): void {
    if (open >= STREAMS_MIN) this.#requireSpace('streams');
  }

  #requireSpace(what: string): void {
    const { usedPart } = this.#heap;
    if (usedPart < USED_PART_MAX) return;
    throw new RefusalError(
      'OVERLOADED',
      `this node uses ${Math.round(100 * usedPart)} % of its heap, and takes no further ${what} from ${100 * USED_PART_MAX} % on; remove some, add nodes, or raise --max-old-space-size`,
    );
  }
}
