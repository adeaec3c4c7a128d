import type { Cluster } from '@seriatim/client';
import type { Place } from './deduplication-window.ts';
import type { OutgoingMessage } from './message-format.ts';
import type { QueueDefinition } from './queue-catalog.ts';
import { Sender } from './sender.ts';
import { hasCode, SqsError } from './sqs-error.ts';

/** A send that finds its sender replaced so often gets `ServiceUnavailable`. */
const ATTEMPTS_MAX = 20;

interface SendOptions {
  /** Ends the retries. */
  readonly signal?: AbortSignal;
  /** Brings the queue's definition up to date. */
  readonly reload?: () => Promise<unknown>;
}

/** Sends to one queue, and opens a new {@link Sender} whenever the last one is spent. */
export class QueueWriter {
  readonly #current: () => Sender;
  #sender: Sender | undefined;
  #closed = false;
  #lastReload: Promise<unknown> = Promise.resolve();
  #nextReload: Promise<unknown> | null = null;

  constructor(cluster: Cluster, definition: () => QueueDefinition, idsMax: number) {
    this.#current = () => {
      if (this.#closed) throw new SqsError('ServiceUnavailable', 'the queue was closed; try again');
      if (this.#sender?.phase === 'active' && this.#sender.follows(definition())) return this.#sender;
      this.#sender?.close();
      this.#sender = new Sender(cluster, definition(), idsMax, this.#sender);
      return this.#sender;
    };
  }

  /**
   * Stores messages in their order. A retry recognises those that an earlier attempt stored. As in
   * SQS, calls that overlap have no order.
   */
  async send(
    messages: readonly OutgoingMessage[],
    options: SendOptions = {},
  ): Promise<PromiseSettledResult<Place>[]> {
    let { reload } = options;
    for (let attempt = 0; attempt < ATTEMPTS_MAX && !options.signal?.aborted; attempt++) {
      const sender = this.#current();
      await sender.opened;
      if (reload !== undefined && messages.some((message) => sender.knows(message))) {
        // After a purge through another endpoint, this message is no repeat.
        await this.#share(reload);
        reload = undefined;
      }
      if (options.signal?.aborted || sender !== this.#current()) continue;
      const results = await sender.send(messages);
      if (!results.some(needsAnotherProducer)) return results;
    }
    throw new SqsError('ServiceUnavailable', 'other endpoints keep taking the queue over (outcome: unknown)');
  }

  /** Says why these messages are not stored yet, if the cluster has no space for them. */
  delayOf(messages: readonly OutgoingMessage[]): string | undefined {
    const refusal = this.#sender?.refusalOf(messages);
    // The sender keeps trying, so it may store them later.
    return refusal && `${refusal.message} (${refusal.code}, outcome: unknown)`;
  }

  close(): void {
    this.#closed = true;
    this.#sender?.close();
  }

  /** All who wait share one reload, which begins after their calls. */
  #share(reload: () => Promise<unknown>): Promise<unknown> {
    this.#nextReload ??= this.#lastReload.then(() => {
      this.#nextReload = null;
      return reload();
    });
    this.#lastReload = this.#nextReload.catch(() => {});
    return this.#nextReload;
  }
}

function needsAnotherProducer(result: PromiseSettledResult<Place>): boolean {
  if (result.status === 'fulfilled') return false;
  // The message may have waited behind the refused one of another request.
  const cause: unknown = hasCode(result.reason, 'EARLIER_FAILED') ? result.reason.cause : result.reason;
  return hasCode(cause, 'PRODUCER_FENCED', 'CLOSED', 'WRITER_UNKNOWN');
}
