import type { Receipt } from '../contracts/message.ts';
import type { MessageInput } from '../contracts/message-input.ts';
import type { ClientClock } from '../contracts/ports.ts';
import { EncodedMessages, timerBytes } from './encoded-messages.ts';
import type { ProducerConfig } from './producer-config.ts';
import { SendCall, type Waiter } from './send-call.ts';
import type { SendQueue } from './send-queue.ts';

/** The kinds fail in different ways, so they are never mixed. See `SendOrder.neverHalts`. */
export type GatheredKind = 'send' | 'call' | 'independent call';

/** Messages of one topic that are sent together. */
interface Gathered {
  readonly messages: EncodedMessages;
  readonly waiters: Waiter<Receipt>[];
  readonly kind: GatheredKind;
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
    kind: GatheredKind,
  ): void {
    const open = this.#open.get(topic);
    const bytes = size + timerBytes(message);
    if (open !== undefined && !this.#mayJoin(open, bytes, kind)) this.flush(topic);
    const gathered = this.#open.get(topic) ?? this.#begin(topic, size, kind);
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
    const { messages, waiters, ids, bytes, kind } = gathered;
    const { timeout: timeoutMilliseconds } = this.#config;
    const deadline = this.#clock.now() + timeoutMilliseconds;
    const { groups } = messages;
    const order = {
      topic,
      groups,
      messages,
      bytes,
      deadline,
      timeoutMilliseconds,
      waiters,
      ids,
      neverHalts: kind !== 'send',
      independent: kind === 'independent call',
    };
    this.#calls.enter(new SendCall(order, this.#calls));
  }

  flushAll(): void {
    for (const topic of [...this.#open.keys()]) this.flush(topic);
  }

  /** Gathered messages get their space together. When space is short, each `call` gets its own. */
  #mayJoin(open: Gathered, bytes: number, kind: GatheredKind): boolean {
    if (open.kind !== kind) return false;
    return kind === 'send' || this.#calls.staysHalfEmpty(open.waiters.length + 1, open.bytes + bytes);
  }

  #begin(topic: string, size: number, kind: GatheredKind): Gathered {
    const gathered: Gathered = {
      messages: new EncodedMessages(1, size),
      waiters: [],
      kind,
      ids: undefined,
      bytes: 0,
      cancel: () => {},
    };
    this.#open.set(topic, gathered);
    const flush = (): void => {
      if (this.#open.get(topic) === gathered) this.flush(topic);
    };
    const { linger } = this.#config;
    // A `call` never lingers.
    if (linger === 0 || kind !== 'send') this.#clock.soon(flush);
    else gathered.cancel = this.#clock.schedule(linger, flush, 'pause');
    return gathered;
  }
}
