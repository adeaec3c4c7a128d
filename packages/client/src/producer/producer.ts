import type { Buffer } from 'node:buffer';
import type { EventEmitter } from 'node:events';
import type { MessageContent } from '@seriatim/protocol';
import type { AwaitedReceipt } from '../calls/call-error.ts';
import type { MessageCallOptions, ReplyOptions } from '../calls/call-options.ts';
import {
  ClusterConnection,
  type ClusterOptions,
  type ConnectOptions,
} from '../connection/cluster-connection.ts';
import type { OrderedMessage, Receipt, TimerReceipt } from '../contracts/message.ts';
import type { ScheduledMessage, TimerKey, WithTimers } from '../contracts/timer.ts';
import { GUARD_SENDS } from './guarded-sends.ts';
import type { GroupPosition } from './lane-opener.ts';
import { PIN_SEQUENCE } from './pinned-sequence.ts';
import { type ProducerSettings, producerOptionsOf } from './producer-config.ts';
import {
  type ProducerCloseOptions,
  ProducerCore,
  receiptOf,
  receiptsOf,
  type TimeLimit,
} from './producer-core.ts';
import type { ProducerEvents } from './producer-events.ts';
import type { SendResult } from './send-call.ts';
import type { GroupSendOptions, SendOptions } from './send-intake.ts';

export type { GroupSendOptions, SendOptions };

/** @inline */
type Sent = OrderedMessage | (OrderedMessage & WithTimers);

/** How to connect to a cluster, or a shared cluster, and the producer's settings. */
export type ProducerOptions = (ClusterOptions | { readonly cluster: ClusterConnection }) & ProducerSettings;

/**
 * Sends messages in order per message group. Calls may overlap: the messages of a group keep the
 * order of the calls, and a retry never stores a message twice. Any number of groups is sent in
 * parallel.
 *
 * Each send method copies its messages before it returns, so you may reuse objects and buffers. If
 * the producer refuses a call, the calls of its groups that were made before it reports the error
 * fail with EARLIER_FAILED.
 *
 * The errors of a group arrive in the order of your calls, but BUFFER_FULL, a timeout and an abort
 * come immediately. After the outcome `unknown`, the producer keeps asking the broker whether the
 * message is stored. Meanwhile, the later messages of that group wait. Some failures halt the
 * group: see {@link GroupHaltedError}. A send with {@link SendOptions.independent} fails alone.
 *
 * @example
 * ```ts
 * const producer = cluster.producer({ timeout: '10s' });
 * await producer.send('orders', [
 *   { group: 'order-17', value: 'created' },
 *   { group: 'order-17', value: 'paid' },
 * ]);
 * await producer.close();
 * ```
 */
export class OrderedProducer {
  readonly #core: ProducerCore;
  /** Events of this producer; see {@link ProducerEvents}. */
  readonly events: EventEmitter<ProducerEvents>;

  /** @hidden Opens its own connection. The token can be a supplier. Throws INVALID_ARGUMENT. */
  constructor(options: ConnectOptions & ProducerSettings);
  /** @hidden `cluster.producer()` calls this. Throws INVALID_ARGUMENT. */
  constructor(options: ProducerOptions);
  constructor(options: ProducerOptions | (ConnectOptions & ProducerSettings)) {
    const { config, cluster, connection } = producerOptionsOf(options);
    this.#core = new ProducerCore(
      cluster ?? new ClusterConnection(connection),
      config,
      cluster === undefined,
    );
    this.events = this.#core.events;
    const { loop } = this.#core;
    Object.defineProperty(this, PIN_SEQUENCE, { value: loop.pinSequence.bind(loop) });
    Object.defineProperty(this, GUARD_SENDS, { value: loop.guardSends.bind(loop) });
  }

  /**
   * Sends one message, or an array of messages of any groups. Do not await each call before the
   * next: the producer combines overlapping calls into few requests (see
   * {@link ProducerConfig.linger}). The messages of a group keep the order of the
   * calls. If your own code may repeat the call, pass {@link SendOptions.id}. Throws a
   * {@link SeriatimError}; for an array as {@link sendOrderedMessages} does.
   */
  send(topic: string, messages: readonly Sent[], options?: SendOptions): Promise<readonly Receipt[]>;
  // The last one, because TypeScript's errors are about the last one.
  /**
   * Sends one message, and resolves when it is stored. Calls may overlap, and the messages of a
   * group keep the order of the calls. Throws a {@link SeriatimError}.
   *
   * @example
   * ```ts
   * const message = { group: 'order-17', value: 'paid' };
   * const { sequence, duplicate } = await producer.send('orders', message, { id: 'payment-4' });
   * ```
   */
  send(topic: string, message: Sent, options?: GroupSendOptions): Promise<Receipt>;
  send(
    topic: string,
    message: OrderedMessage | readonly OrderedMessage[],
    options?: GroupSendOptions,
  ): Promise<Receipt | readonly Receipt[]> {
    if (Array.isArray(message)) return this.sendOrderedMessages(topic, message, options);
    return this.#core.send({ topic, messages: [message], options, gathers: true }, receiptOf);
  }

  /**
   * Sends messages of any groups. When all are stored, it resolves with their receipts, in the
   * order of `messages`. Throws the first failed message's {@link SeriatimError}, whose
   * `details.result` is the whole {@link SendResult}.
   *
   * The call reports its error only when every message has a result. So a later message to a failed
   * group can be stored before you see the error. To prevent that, await the result before you send
   * more, or send one array for each group.
   */
  sendOrderedMessages(
    topic: string,
    messages: readonly Sent[],
    options?: SendOptions,
  ): Promise<readonly Receipt[]> {
    return this.#core.send({ topic, messages, options }, receiptsOf);
  }

  /** Sends one message. Throws a {@link SeriatimError}. */
  sendSingleOrderedMessage(
    topic: string,
    messageGroup: string,
    key: string | Uint8Array | undefined,
    value: string | Uint8Array,
    options: GroupSendOptions = {},
  ): Promise<Receipt> {
    return this.#core.send({ topic, messages: [{ group: messageGroup, key, value }], options }, receiptOf);
  }

  /** Sends messages of one group. Throws as {@link sendOrderedMessages} does. */
  sendMessageGroupBatch(
    topic: string,
    messageGroup: string,
    messages: readonly (MessageContent | (MessageContent & WithTimers))[],
    options: GroupSendOptions = {},
  ): Promise<readonly Receipt[]> {
    return this.#core.send({ topic, messages, options, shared: { group: messageGroup } }, receiptsOf);
  }

  /**
   * The fastest way to send many messages. It resolves when each message is stored or has failed,
   * and gives the results of all. It throws only if nothing was sent: for example because a message
   * is too large, or the producer is full or closed.
   */
  sendSettled(topic: string, messages: readonly Sent[], options?: SendOptions): Promise<SendResult> {
    return this.#core.send({ topic, messages, options }, (result) => result);
  }

  /**
   * Sends a message with an id, and resolves with the reply of its step in `subscription`. Calls
   * that overlap have no order, and each fails alone. Until its message is stored, a call fails as
   * a send does. After that, it fails with a {@link CallError}, also if the step refuses it.
   *
   * Inside a step, it fails with INVALID_ARGUMENT. Use `step.emit` there.
   *
   * The subscription must have steps. A caller needs the `produce` and `read` rights. While 100,000
   * calls of a `Cluster` wait for replies, further ones fail with BUFFER_FULL. Closing the producer
   * does not end the wait for a reply; closing the cluster does.
   *
   * @example
   * ```ts
   * const message = { group: 'order-17', value: 'pay' };
   * const reply = await producer.call('orders', 'checkout', message, { id: 'payment-4' });
   * console.log(reply.toString());
   * ```
   */
  call(topic: string, subscription: string, message: Sent, options?: MessageCallOptions): Promise<Buffer> {
    return this.#core.call({ topic, messages: [message], options }, subscription);
  }

  /**
   * Waits again for the reply to a stored message, and sends nothing. `receipt` comes from a
   * {@link CallError}, is `details.receipt` of ID_REUSED, or is a send's receipt with its `group`.
   *
   * Throws INVALID_REQUEST if the receipt does not refer to a stored message.
   */
  reply(
    topic: string,
    subscription: string,
    receipt: AwaitedReceipt,
    options?: ReplyOptions,
  ): Promise<Buffer> {
    return this.#core.reply({ topic, subscription, options }, receipt);
  }

  /**
   * Sets or replaces a timer, and stores no message now. The call keeps its order among this
   * producer's sends to the group, and fails as they do.
   *
   * Within one group, each call that sets timers takes one round trip.
   *
   * @example
   * ```ts
   * await producer.schedule('orders', { group: 'order-17', value: 'remind', after: '3d' });
   * ```
   */
  schedule(topic: string, timer: ScheduledMessage, options?: GroupSendOptions): Promise<TimerReceipt> {
    return this.#core.changeTimer({ topic, messages: [timer], options, timerMethod: 'schedule' });
  }

  /**
   * As {@link schedule}, but cancels a timer. If no such timer is pending, the receipt has
   * `cancelled: false`. A step that has not run yet can still set the timer afterwards, so cancel a
   * handler's timer with a message: `send(topic, { group, value, timers: { [name]: null } })`.
   */
  cancelTimer(topic: string, timer: TimerKey, options?: GroupSendOptions): Promise<TimerReceipt> {
    return this.#core.changeTimer({ topic, messages: [timer], options, timerMethod: 'cancelTimer' });
  }

  /**
   * Tells a named producer which of its messages are stored, for each group in `groups`. A process
   * that takes over continues after them. From then on, the broker refuses messages of older
   * processes with that name. Throws a {@link SeriatimError}.
   *
   * Those processes fail with PRODUCER_FENCED, even if `groups` is empty. `schedule` and
   * `cancelTimer` each add 1 to `lastProducerSequence`. A fired timer and a repeat with an id
   * don't. When a group ends, the broker forgets the number.
   */
  positions(
    topic: string,
    groups: readonly string[],
    options: TimeLimit = {},
  ): Promise<readonly GroupPosition[]> {
    return this.#core.positions(topic, groups, options);
  }

  /**
   * Lets a group take messages again after one failed for good. The caller decides which of the
   * refused messages to send again. Returns false if the group was not halted.
   *
   * After the outcome `unknown`, the failed message might still be on its way, and the broker could
   * store it after your next messages. To limit this risk, give your sends an `expectedSequence`.
   */
  resumeGroup(topic: string, group: string): boolean {
    return this.#core.resumeGroup(topic, group);
  }

  /** Number of messages that wait or are in flight. Messages that still linger are not counted. */
  get pendingMessages(): number {
    return this.#core.loop.calls.messages;
  }

  /** Approximate bytes of the pending messages. */
  get pendingBytes(): number {
    return this.#core.loop.calls.bytes;
  }

  /**
   * Resolves when the producer would accept another call at once. This is for callers that do not
   * await each send.
   */
  whenRoom(): Promise<void> {
    return this.#core.loop.calls.whenRoom();
  }

  /** Sends all messages without lingering. Resolves when each is stored or has failed. */
  flush(): Promise<void> {
    return this.#core.flush();
  }

  /**
   * Takes no more messages, waits until all pending ones are settled, and closes. After the time
   * limit, if there is one, the remaining messages fail with CLOSED. Throws if a pending message
   * fails: see {@link ProducerCloseOptions.throwIfLost}.
   */
  close(options: ProducerCloseOptions = {}): Promise<void> {
    return this.#core.close(options);
  }

  /** `await using`: as {@link close}. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /**
   * Closes at once. All pending messages fail with CLOSED, but those already sent may be stored.
   */
  abort(): void {
    this.#core.abort();
  }
}
