import type { Receipt } from '../contracts/message.ts';
import type { MessageInput } from '../contracts/message-input.ts';
import type { ClientClock } from '../contracts/ports.ts';
import { EncodedMessages, timerBytes } from './encoded-messages.ts';
import type { ProducerConfig } from './producer-config.ts';
import { SendCall, type Waiter } from './send-call.ts';
import type { SendQueue } from './send-queue.ts';

/** Messages of one topic that are sent together. */
interface Gathered {
  readonly messages: EncodedMessages;
  readonly waiters: Waiter<Receipt>[];
  /** See `SendOrder.neverHalts`. The messages of `call` and of `send` are never mixed. */
  readonly neverHalts: boolean;
  /** See `SendOrder.ids`. */
  ids: (string | undefined)[] | undefined;
  bytes: number;
  cancel: () => void;
}

/**
 * Combines many single messages into one {@link SendCall}, because a call for each would cost more
 * than sending them. If a group has a run in flight, its messages then wait in the group's lane.
 */
export class Gatherer {
  readonly #config: ProducerConfig;
  readonly #clock: ClientClock;
  readonly #calls: SendQueue;
  readonly #open = new Map<string, Gathered>();

  constructor(config: ProducerConfig, clock: ClientClock, calls: SendQueue) {
    this.#config = config;
    this.#clock = clock;
    this.#calls = calls;
  }

  get empty(): boolean {
    return this.#open.size === 0;
  }

  /** Copies a message of `size` bytes without its group. */
  add(
    topic: string,
    message: MessageInput,
    size: number,
    id: string | undefined,
    waiter: Waiter<Receipt>,
    neverHalts: boolean,
  ): void {
    const open = this.#open.get(topic);
    const bytes = size + timerBytes(message);
    if (open !== undefined && !this.#mayJoin(open, bytes, neverHalts)) this.flush(topic);
    const gathered = this.#open.get(topic) ?? this.#begin(topic, size, neverHalts);
    gathered.messages.add(message, size);
    if (id !== undefined) gathered.ids ??= gathered.waiters.map(() => undefined);
    gathered.ids?.push(id);
    gathered.waiters.push(waiter);
    gathered.bytes += bytes;
    const { lingerMessagesMax, lingerBytesMax } = this.#config;
    if (gathered.waiters.length >= lingerMessagesMax || gathered.bytes >= lingerBytesMax) this.flush(topic);
  }

  /**
   * Sends the collected messages of a topic. Other calls do this first, so that they do not
   * overtake these messages.
   */
  flush(topic: string): void {
    const gathered = this.#open.get(topic);
    if (gathered === undefined) return;
    this.#open.delete(topic);
    gathered.cancel();
    const { messages, waiters, ids, bytes, neverHalts } = gathered;
    const { timeoutMilliseconds } = this.#config;
    const deadline = this.#clock.now() + timeoutMilliseconds;
    const { groups } = messages;
    const order = { topic, groups, messages, bytes, deadline, timeoutMilliseconds, waiters, ids, neverHalts };
    this.#calls.enter(new SendCall(order, this.#calls));
  }

  flushAll(): void {
    for (const topic of [...this.#open.keys()]) this.flush(topic);
  }

  /** Gathered messages get their space together. When space is short, each `call` gets its own. */
  #mayJoin(open: Gathered, bytes: number, neverHalts: boolean): boolean {
    if (open.neverHalts !== neverHalts) return false;
    return !neverHalts || this.#calls.staysHalfEmpty(open.waiters.length + 1, open.bytes + bytes);
  }

  #begin(topic: string, size: number, neverHalts: boolean): Gathered {
    const gathered: Gathered = {
      messages: new EncodedMessages(1, size),
      waiters: [],
      neverHalts,
      ids: undefined,
      bytes: 0,
      cancel: () => {},
    };
    this.#open.set(topic, gathered);
    const flush = (): void => {
      if (this.#open.get(topic) === gathered) this.flush(topic);
    };
    const { lingerMilliseconds } = this.#config;
    // A `call` never lingers.
    if (lingerMilliseconds === 0 || neverHalts) this.#clock.soon(flush);
    else gathered.cancel = this.#clock.schedule(lingerMilliseconds, flush, 'pause');
    return gathered;
  }
}
