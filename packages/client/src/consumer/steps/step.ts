/** What applications see of steps. */
import type { Buffer } from 'node:buffer';
import type { ConsumedMessage } from '../../contracts/consumed-message.ts';
import type { OrderedMessage } from '../../contracts/message.ts';
import type { Timer, TimerSharing } from '../../contracts/timer.ts';
import type { MessageOptions, TaskOptions } from '../consumer-config.ts';

/**
 * The effects of one run of a handler. If the handler returns, the broker records them in one
 * commit with the acknowledgement. If it throws or loses its lease, none takes effect.
 *
 * Each method copies its arguments. It throws a {@link SeriatimError} and changes nothing if they
 * are invalid or exceed a limit, or if the handler has ended.
 *
 * @example
 * ```ts
 * const consumer = cluster.consumer({ topic: 'orders', subscription: 'checkout', steps: true });
 * await consumer.run(({ group }, step) => {
 *   if (step.state?.toString() === 'paid') return;
 *   step.set('paid');
 *   step.emit('mails', { group, value: 'Thank you' });
 *   step.cancelTimer('unpaid');
 * });
 * ```
 */
export interface Step {
  /** A copy of the group's state, with this step's changes. Undefined: the group has none. */
  readonly state: Buffer | undefined;
  /** Replaces the group's state with 1 byte to 64 KiB. */
  set(state: string | Uint8Array): void;
  /** Removes the group's state. Its timers stay. */
  clear(): void;
  /**
   * Sends a message to a topic that the subscription names in `emitsTo`. A step can have 1,024
   * emits and timer changes, with 2 MiB together.
   *
   * Only the broker checks `emitsTo` and the size of the message. If it refuses the step, the
   * step's message fails. The consumer needs the `produce` right on all topics in `emitsTo`. If a
   * message has no group, its step can emit messages, but can have no other effects.
   */
  emit(topic: string, message: OrderedMessage): void;
  /**
   * Sets or replaces a timer of this group and subscription, with up to 2 KiB. A group can have 256
   * pending timers. Beyond that, it waits until one has fired.
   *
   * `after` counts from the `timestamp` of the step's message, however late the handler runs. With
   * several messages, it counts from the last one; use `at` to count from another.
   *
   * The name can have 128 bytes, and the message 61 headers. One step can set 256 timers, with
   * 128 KiB together.
   */
  setTimer(name: string, timer: Timer | (Timer & TimerSharing)): void;
  /**
   * Cancels a timer. If this subscription has set it, the handler never gets it, even if it has
   * fired. A producer's timer, or another subscription's shared one, must still be pending.
   */
  cancelTimer(name: string): void;
  /**
   * Answers the caller of a message with up to 64 KiB, once. The caller gets the reply after the
   * commit. In a step of several messages, `to` names the message.
   *
   * It is safe to reply even if no caller is waiting. The consumer sends a step with a reply at
   * once, without its `linger`.
   */
  reply(value: string | Uint8Array, options?: ReplyTarget): void;
}

/** Which message a reply answers, and how. */
export interface ReplyTarget {
  /**
   * One of the messages that the handler got.
   * @defaultValue its only message
   */
  readonly to?: Pick<ConsumedMessage, 'group' | 'sequence'> | undefined;
  /**
   * True: the caller gets the error REFUSED, which carries the reply. The step's other effects are
   * still committed. Below feature level 11, the caller gets an ordinary reply.
   * @defaultValue false
   */
  readonly refused?: boolean | undefined;
}

/**
 * The `run` of a consumer with steps. See {@link Consumer.run}.
 *
 * If only one of the consumer and its subscription uses steps, `run` fails with
 * INVALID_SUBSCRIPTION. The consumer begins a group's next step without waiting for the commit of
 * the previous one. It starts no more handlers while 32 MiB of steps wait for their commit.
 */
export interface RunsSteps<Message = ConsumedMessage, Effects = Step> {
  /**
   * Each task is one step. The message of a timer that a step has set comes alone.
   *
   * If the step fails, its messages come again at once, one by one. With `timersInOrder`, they also
   * do if the step sets a timer that could be due between them: its `at` is not later than the last
   * `timestamp`, or they span its `after`. A {@link Postpone} lets all of them wait.
   */
  run<Handler extends (messages: [Message, ...Message[]], step: Effects) => unknown>(
    handler: Handler,
    options: TaskOptions,
  ): Promise<void>;
  /** Each message is one step. The handler acknowledges it by returning; `ack()` throws. */
  run<Handler extends (message: Message, step: Effects) => unknown>(
    handler: Handler,
    options?: MessageOptions,
  ): Promise<void>;
}
