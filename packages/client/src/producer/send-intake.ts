import {
  DEFAULT_LIMITS,
  encodeGroupField,
  GRPC_MESSAGE_BYTES_MAX,
  messageSize,
  varintSize,
} from '@seriatim/protocol';
import {
  abortSignal,
  type Duration,
  durationIn,
  invalidArgument,
  milliseconds,
  object,
  optional,
  orDigits,
  wholeNumber,
} from '../contracts/arguments.ts';
import { SeriatimError, toSeriatimError } from '../contracts/error.ts';
import { groupOf } from '../contracts/legacy.ts';
import type { Receipt } from '../contracts/message.ts';
import {
  groupProblem,
  type MessageInput,
  type MessageOverrides,
  readMessages,
  unreadable,
} from '../contracts/message-input.ts';
import type { ClientClock } from '../contracts/ports.ts';
import { EncodedMessages, timerBytes } from './encoded-messages.ts';
import type { Gatherer } from './gatherer.ts';
import type { ProducerConfig } from './producer-config.ts';
import { SendCall, SendResult, type Waiter } from './send-call.ts';
import type { SendQueue } from './send-queue.ts';
import { type SendTrace, sendChannel, traceSend } from './traced-send.ts';

/** Limits of one send. */
export interface SendOptions {
  /** Default: the producer's. */
  readonly timeout?: Duration | undefined;
  /** {@link timeout} as a number. */
  readonly timeoutMilliseconds?: number | undefined;
  /**
   * Gives the call up. Messages that were already sent may be stored; the error's outcome is then
   * `unknown`. Default: none.
   */
  readonly signal?: AbortSignal | undefined;
}

/** Options of a send to one group. */
export interface GroupSendOptions extends SendOptions {
  /**
   * The group's last sequence, as the caller knows it; 0: nothing is stored in it. If it is right,
   * all messages are stored. Otherwise none is stored, and the call fails with SEQUENCE_CONFLICT.
   * The error's `details.currentSequence` is then the group's last sequence. Default: any sequence.
   *
   * Only 0 also works for messages of several groups. Each group then succeeds or fails alone.
   */
  readonly expectedSequence?: number | undefined;
}

/** What a send method was given. Only the topic is checked yet. */
export interface SendArguments extends MessageOverrides {
  readonly topic: string;
  readonly messages: unknown;
  readonly options: unknown;
  /** True for one message that may share a call with others. The result is its receipt. */
  readonly gathers?: boolean;
  /** Gives the reason to refuse the messages, or null. It neither throws nor rejects. */
  readonly validate?: (messages: readonly MessageInput[]) => Objection | Promise<Objection>;
}

/** Why a call must not be sent; null if it may. */
export type Objection = SeriatimError | null;

/** An objection because the caller's own validator threw. The caller gets the `cause` instead. */
export class ValidatorError extends SeriatimError {}

/** Maximum bytes of one call. Its copy lies in one buffer. */
const CALL_BYTES_MAX = 2 ** 31;
/** More than the bytes of a group's tag and length. */
const GROUP_FRAMING_BYTES = 8;
/** More than the bytes of a request with one run, without its messages and its topic's name. */
const ENVELOPE_BYTES = 48;
const NO_OPTIONS: GroupSendOptions = {};
const OPTION_NAMES: readonly string[] = ['timeout', 'timeoutMilliseconds', 'signal', 'expectedSequence'];
const optionalSignal = optional(abortSignal);
const sequence = wholeNumber();

/** Checks a timeout. One that is computed from a deadline may have passed already. */
export const optionalTimeout: (value: unknown, field: string) => number | undefined = optional(
  orDigits(milliseconds(Number.NEGATIVE_INFINITY)),
);

/** The exact size of each message without its group, and their sum with all timers. */
interface Sizes {
  readonly each: readonly number[];
  readonly total: number;
}

/**
 * Turns the arguments of a send method into a call. It checks and copies them before it returns.
 * A call that it refuses still takes its place among the calls of its groups.
 */
export class SendIntake {
  readonly #config: ProducerConfig;
  readonly #clock: ClientClock;
  readonly #calls: SendQueue;
  readonly #gatherer: Gatherer;

  constructor(config: ProducerConfig, clock: ClientClock, calls: SendQueue, gatherer: Gatherer) {
    this.#config = config;
    this.#clock = clock;
    this.#calls = calls;
    this.#gatherer = gatherer;
  }

  /**
   * Tells `waiter` the end of the call: what `resultOf` returns or throws, or the receipt of a
   * message that was gathered.
   */
  take(given: SendArguments, resultOf: (result: SendResult) => unknown, waiter: Waiter<unknown>): void {
    const { topic } = given;
    const { messageBytesMax } = this.#config;
    let options = NO_OPTIONS;
    let trace: SendTrace | null = null;
    try {
      options = readOptions(given.options);
      let messages: readonly MessageInput[] = readMessages(given.messages, given);
      if (sendChannel.hasSubscribers) {
        trace = traceSend(topic, messages, messageBytesMax, options.expectedSequence !== undefined);
        messages = trace.messages;
      }
      if (options.signal?.aborted === true)
        throw new SeriatimError('CANCELLED', 'cancelled before it was sent');
      const sizes = this.#measure(messages, given);
      if (options.expectedSequence !== undefined)
        this.#checkExpectation(topic, messages, sizes, options.expectedSequence);
      const objection = given.validate?.(messages) ?? null;
      if (objection instanceof SeriatimError) throw objection;
      if (given.gathers === true && objection === null) {
        const end = trace === null ? waiter : ending(waiter, trace, resultOf);
        this.#gatherer.add(topic, messages[0] as MessageInput, sizes.each[0] as number, end);
        return;
      }
      const encoded = new EncodedMessages(messages.length, sizes.total);
      for (let index = 0; index < messages.length; index++) {
        encoded.add(messages[index] as MessageInput, sizes.each[index] as number);
      }
      const end = ending(waiter, trace, resultOf);
      const call = this.#call(topic, encoded.groups, encoded, sizes.total, options, end);
      if (objection !== null) this.#calls.holdUntil(call, objection);
      if (messages.length > 0) this.#calls.enter(call);
    } catch (error) {
      const refusal = toSeriatimError(error);
      const groups = validGroups(given.shared ? [given.shared] : given.messages, this.#config.groupBytesMax);
      const end = ending(waiter, trace, resultOf);
      if (groups.length === 0) end.reject(refusal);
      else this.#calls.enterRefused(this.#call(topic, groups, null, 0, options, end), refusal);
    }
  }

  #call(
    topic: string,
    groups: string[],
    messages: EncodedMessages | null,
    bytes: number,
    options: GroupSendOptions,
    waiter: Waiter<SendResult>,
  ): SendCall {
    const { signal, expectedSequence, timeoutMilliseconds = this.#config.timeoutMilliseconds } = options;
    this.#gatherer.flush(topic);
    const deadline = this.#clock.now() + timeoutMilliseconds;
    const order = { topic, groups, messages, bytes, deadline, timeoutMilliseconds, expectedSequence, waiter };
    const call = new SendCall(order, this.#calls);
    if (signal === undefined) return call;
    const abort = (): void =>
      this.#calls.abandon(
        call,
        new SeriatimError('CANCELLED', 'cancelled by its signal', { cause: signal.reason }),
      );
    signal.addEventListener('abort', abort, { once: true });
    void call.result.then(() => signal.removeEventListener('abort', abort));
    return call;
  }

  /** Throws if no broker would accept a message. */
  #measure(messages: readonly MessageInput[], { shared }: SendArguments): Sizes {
    const { messageBytesMax: limit, groupBytesMax } = this.#config;
    if (shared !== undefined) checkGroup(shared.group, 0, groupBytesMax);
    const each = new Array<number>(messages.length);
    let total = 0;
    for (let index = 0; index < messages.length; index++) {
      const message = messages[index] as MessageInput;
      if (shared === undefined) checkGroup(message.group, index, groupBytesMax);
      const size = messageSize(message, 0);
      each[index] = size;
      total += size;
      if (message.timers !== undefined) total += timerBytes(message);
      if (size + groupBytesMax + GROUP_FRAMING_BYTES <= limit) continue;
      const value = size + encodeGroupField(message.group as string).length;
      if (value <= limit) continue;
      const text = `message ${index}: ${value} bytes (limit ${limit}); nothing was sent`;
      throw new SeriatimError('MESSAGE_TOO_LARGE', text, { details: { index, value, limit } });
    }
    if (total <= CALL_BYTES_MAX) return { each, total };
    const text = `${total} bytes in one call (limit ${CALL_BYTES_MAX}); nothing was sent`;
    throw new SeriatimError('BATCH_TOO_LARGE', text, { details: { value: total, limit: CALL_BYTES_MAX } });
  }

  /** With an expected sequence, each group forms one run. The call must fit into one request. */
  #checkExpectation(topic: string, messages: readonly MessageInput[], sizes: Sizes, expected: number): void {
    const { idempotent, requestBytesTarget, requestMessagesMax } = this.#config;
    const refuse = (what: string): SeriatimError =>
      invalidArgument('expectedSequence', `${what}; nothing was sent`);
    if (!idempotent)
      throw refuse('it needs an idempotent producer, which can recognise its own messages in a retry');
    const groups = new Set(messages.map(({ group = '' }) => group));
    if (groups.size > 1 && expected > 0) throw refuse('above 0, it needs messages of one group');
    let groupBytes = 0;
    for (const group of groups) groupBytes = Math.max(groupBytes, encodeGroupField(group).length);
    let bytes = ENVELOPE_BYTES + topic.length;
    for (const size of sizes.each) bytes += 1 + varintSize(size + groupBytes) + size + groupBytes;
    for (const message of messages) bytes += timerBytes(message);
    const changes = messages.reduce((sum, { timers }) => sum + (timers?.length ?? 0), 0);
    if (changes > requestMessagesMax)
      throw refuse(`${changes} changes of timers do not fit into one request of ${requestMessagesMax}`);
    // A target above the brokers' default limit shows that they have a higher one.
    const { requestBytesMax } = DEFAULT_LIMITS;
    const limit = requestBytesTarget > requestBytesMax ? GRPC_MESSAGE_BYTES_MAX : requestBytesMax;
    if (bytes > limit) throw refuse(`${bytes} bytes do not fit into one request of ${limit}`);
    if (messages.length > requestMessagesMax) {
      throw refuse(`${messages.length} messages do not fit into one request of ${requestMessagesMax}`);
    }
  }
}

function readOptions(given: unknown): GroupSendOptions {
  if (given === undefined || given === null) return NO_OPTIONS;
  try {
    const options = object(given, 'options');
    // Plain JavaScript may pass options of other brokers, such as a delay, and rely on them.
    const unknown = Object.keys(options).find((name) => !OPTION_NAMES.includes(name));
    if (unknown !== undefined) {
      throw invalidArgument(
        unknown,
        `no such option; there are ${OPTION_NAMES.join(', ')}; nothing was sent`,
      );
    }
    const { signal, expectedSequence: expected } = options;
    return {
      timeoutMilliseconds: durationIn(options, 'timeout', 'timeoutMilliseconds', optionalTimeout),
      signal: optionalSignal(signal, 'signal'),
      // Null is refused: a caller who lost the number must not write without the condition.
      expectedSequence: expected === undefined ? expected : sequence(expected, 'expectedSequence'),
    };
  } catch (error) {
    throw unreadable(error, 'options');
  }
}

/** Tells the subscribers of the trace, if there is one, and then the caller. */
function ending(
  waiter: Waiter<unknown>,
  trace: SendTrace | null,
  resultOf: (result: SendResult) => unknown,
): Waiter<SendResult | Receipt> {
  return {
    resolve(result) {
      trace?.end((index) => {
        const outcome = result instanceof SendResult ? result.at(index) : result;
        return outcome instanceof Error ? { error: outcome } : outcome;
      });
      try {
        waiter.resolve(result instanceof SendResult ? resultOf(result) : result);
      } catch (error) {
        waiter.reject(error);
      }
    },
    reject(error) {
      trace?.end(() => ({ error }));
      waiter.reject(error instanceof ValidatorError ? error.cause : error);
    },
  };
}

/** Throws INVALID_GROUP if no broker accepts the group of the `item` at `index`. */
export function checkGroup(group: string | undefined, index: number, limit: number, item = 'message'): void {
  const problem = groupProblem(group, limit);
  if (problem === null) return;
  const message = `${item} ${index}: the message group ${problem}; nothing was sent`;
  throw new SeriatimError('INVALID_GROUP', message, { details: { index, field: 'group', group, limit } });
}

/** Gives each valid group of a refused call once. `messages` may be anything. */
function validGroups(messages: unknown, limit: number): string[] {
  const groups = new Set<string>();
  for (const index of attempt(() => (Array.isArray(messages) ? Object.keys(messages) : [])) ?? []) {
    const group = attempt(() => groupOf(Reflect.get(messages as object, index)) as string);
    if (groupProblem(group, limit) === null) groups.add(group as string);
  }
  return [...groups];
}

function attempt<Value>(read: () => Value): Value | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
