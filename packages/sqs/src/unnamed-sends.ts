import { setMaxListeners } from 'node:events';
import { type Cluster, type OrderedProducer, type Receipt, SeriatimError } from '@seriatim/client';
import { WINDOW_MILLISECONDS } from './deduplication-window.ts';
import type { OutgoingMessage } from './message-format.ts';
import { hasCode } from './sqs-error.ts';

/** An id that is used again and again costs a send and a read for each earlier use, up to this. */
const EARLIER_USES_MAX = 12;

type Message = OutgoingMessage['message'];

/** Where a message is stored. If it was there already, `storedAt` is its time in ms since 1970. */
export type Stored = Pick<Receipt, 'partition' | 'offset' | 'routeEpoch'> & { readonly storedAt?: number };

interface UnnamedSendsOptions {
  readonly cluster: Cluster;
  readonly topic: string;
  readonly producer: OrderedProducer;
  /** Throws `PRODUCER_FENCED` if another endpoint has taken the queue over. */
  readonly requireName: (group: string, signal: AbortSignal) => Promise<void>;
}

/**
 * Sends to groups that have forgotten the queue's producer name. Nobody can fence a producer
 * without a name. So each send first checks the name, and has an id for a takeover after the check.
 */
export class UnnamedSends {
  pendingBytes = 0;
  pendingMessages = 0;
  readonly #aborted = new AbortController();
  readonly #options: UnnamedSendsOptions;
  /** By group. A message can need several sends, so the next one waits for it, or fails with it. */
  readonly #lastPending = new Map<string, Promise<Stored>>();

  constructor(options: UnnamedSendsOptions) {
    this.#options = options;
    setMaxListeners(0, this.#aborted.signal);
  }

  /** Stores a message, unless its group got one with this id in the last five minutes. */
  send(message: Message, bytes: number, id: string): Promise<Stored> {
    const { group } = message;
    const since = Date.now() - WINDOW_MILLISECONDS;
    const sent = Promise.resolve(this.#lastPending.get(group)).then(() => this.#store(message, id, since));
    this.#lastPending.set(group, sent);
    this.pendingBytes += bytes;
    this.pendingMessages++;
    return sent.finally(() => {
      this.pendingBytes -= bytes;
      this.pendingMessages--;
      if (this.#lastPending.get(group) === sent) this.#lastPending.delete(group);
    });
  }

  abort(): void {
    this.#aborted.abort();
    this.#options.producer.abort();
  }

  async #store(message: Message, id: string, since: number): Promise<Stored> {
    const { signal } = this.#aborted;
    await this.#options.requireName(message.group, signal).catch((error: unknown) => {
      throw signal.aborted ? new SeriatimError('CLOSED', 'the sender was closed') : error;
    });
    let receipt = await this.#sendWithId(message, id);
    for (let uses = 1; receipt.duplicate; uses++) {
      const storedAt = await this.#timeOf(receipt);
      if (storedAt > since) return { ...receipt, storedAt };
      if (uses === EARLIER_USES_MAX) return this.#options.producer.send(this.#options.topic, message);
      // A topic remembers an id longer than SQS does. All endpoints derive the same next id.
      receipt = await this.#sendWithId(message, `${id} ${receipt.partition} ${receipt.offset}`);
    }
    return receipt;
  }

  async #sendWithId(message: Message, id: string): Promise<Stored & Pick<Receipt, 'duplicate'>> {
    const { producer, topic } = this.#options;
    try {
      return await producer.send(topic, message, { id });
    } catch (error) {
      if (!(error instanceof SeriatimError) || error.outcome !== 'not-applied') throw error;
      // In SQS, a repeat may have another body.
      const first = error.details['receipt'] as Stored | undefined;
      if (first !== undefined) return { ...first, duplicate: true };
      if (!hasCode(error, 'ID_REUSED', 'TOO_MANY_IDS', 'UNSUPPORTED')) throw error;
      // Released endpoints need no id, so the lack of one must not refuse the message.
      return { ...(await producer.send(topic, message)), duplicate: false };
    }
  }

  /** 0 if the message is no longer stored. */
  async #timeOf({ partition, offset }: Stored): Promise<number> {
    const { cluster, topic } = this.#options;
    const read = { topic, partition, from: offset, untilEnd: true, signal: this.#aborted.signal };
    try {
      for await (const message of cluster.reader().read(read))
        return message.offset === offset ? message.timestamp : 0;
    } catch (cause) {
      if (!hasCode(cause, 'OFFSET_OUT_OF_RANGE'))
        throw new SeriatimError('CLOSED', 'the stored message could not be read', {
          outcome: 'unknown',
          cause,
        });
    }
    return 0;
  }
}
