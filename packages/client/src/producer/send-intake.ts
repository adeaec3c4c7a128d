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
  duration,
  invalidArgument,
  milliseconds,
  object,
  optional,
  wholeNumber,
} from '../contracts/arguments.ts';
import { SeriatimError, toSeriatimError } from '../contracts/error.ts';
import { asksForIndependence, readIndependent } from '../contracts/independent.ts';
import type { Receipt } from '../contracts/message.ts';
import {
  groupProblem,
  type MessageInput,
  type MessageOverrides,
  readMessages,
  unreadable,
} from '../contracts/message-input.ts';
import type { ClientClock } from '../contracts/ports.ts';
import { meansId, type SendId, sendId } from '../contracts/send-id.ts';
import { EncodedMessages, idBytes, timerBytes } from './encoded-messages.ts';
import type { GatheredKind, Gatherer } from './gatherer.ts';
import type { ProducerConfig } from './producer-config.ts';
import { SendCall, SendResult, type Waiter } from './send-call.ts';
import type { SendQueue } from './send-queue.ts';
import { type SendTrace, sendChannel, traceSend } from './traced-send.ts';

/** Options of one send. */
export interface SendOptions {
  /**
   * Makes it safe to repeat the call, from any process, for the topic's `idWindow`. A repeat stores
   * nothing, and gets the first receipts with `duplicate: true`. Other values under the same id in
   * the same group fail with ID_REUSED. All messages of the call must have one group, and fit into
   * one request.
   *
   * - ID_REUSED means that the first send is stored. The error's `details.receipt` names the last
   *   message of that send, unless it had only timers.
   * - A repeat changes no timer. Its timers may differ only in their due times.
   * - A repeat gets no SEQUENCE_CONFLICT. A send that fails with a conflict leaves its id unused.
   * - After TOO_MANY_IDS, repeat the send when older ids have expired.
   * - Pending sends to one group share a round trip, unless they have timers or expect a sequence.
   * @defaultValue none
   */
  readonly id?: SendId;
  /**
   * True: the send has no order with other pending sends. If it fails, it fails alone, and halts
   * nothing. It also works while its group is halted. Use it in a server that sends for many users.
   *
   * - The producer's retries still store it only once, with or without an id.
   * - The messages of one array keep their order within each group.
   * - A named producer's `positions` count the stored ones, but can't tell which those are.
   * @defaultValue false
   */
  readonly independent?: boolean | undefined;
  /** @defaultValue the producer's */
  readonly timeout?: Duration | undefined;
  /**
   * Gives the call up. Messages that were already sent may be stored; the error's outcome is then
   * `unknown`.
   * @defaultValue none
   */
  readonly signal?: AbortSignal | undefined;
}

/** Options of a send to one group. */
export interface GroupSendOptions extends SendOptions {
  /**
   * The group's last sequence, as the caller knows it; 0: nothing is stored in it. If it is right,
   * all messages are stored. Otherwise none is stored, and the call fails with SEQUENCE_CONFLICT.
   * The error's `details.currentSequence` is then the group's last sequence.
   *
   * Only 0 also works for messages of several groups. Each group then succeeds or fails alone.
   *
   * A batch with this option can have up to 16,384 messages and 4 MiB. When a timer fires, its
   * message increases the group's sequence. The sequence of a group that has ended is 0.
   * @defaultValue any sequence
   */
  readonly expectedSequence?: number | undefined;
}

/** The options of a send after their checks. */
interface CheckedOptions extends Omit<GroupSendOptions, 'id' | 'timeout'> {
  readonly id: string | undefined;
  readonly timeoutMilliseconds?: number | undefined;
  /** True if the caller gave no options, or an id and at most `independent`. */
  readonly isPlain: boolean;
}

/** What a send method was given. Only the topic is checked yet. */
export interface SendArguments extends MessageOverrides {
  readonly topic: string;
  readonly messages: unknown;
  readonly options: unknown;
  /**
   * True for one message that may share a call with others, if its options allow that. The result
   * is its receipt.
   */
  readonly gathers?: boolean;
  /** See `SendOrder.neverHalts`. It needs an id. */
  readonly neverHalts?: boolean;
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
const NO_OPTIONS: CheckedOptions = { id: undefined, isPlain: true };
const OPTION_NAMES: readonly string[] = ['id', 'timeout', 'signal', 'expectedSequence', 'independent'];
const optionalSignal = optional(abortSignal);
const sequence = wholeNumber();

/** Checks a timeout. One that is computed from a deadline may have passed already. */
export const optionalTimeout: (value: unknown, field: string) => number | undefined = optional(
  duration(milliseconds(Number.NEGATIVE_INFINITY)),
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
      const { id, expectedSequence } = options;
      let messages: readonly MessageInput[] = readMessages(given.messages, given, id);
      if (sendChannel.hasSubscribers) {
        trace = traceSend(topic, messages, messageBytesMax, (expectedSequence ?? id) !== undefined);
        messages = trace.messages;
      }
      if (options.signal?.aborted === true)
        throw new SeriatimError('CANCELLED', 'cancelled before it was sent');
      const sizes = this.#measure(messages, given);
      if (id !== undefined && messages.length > 1) this.#checkRun(topic, messages, sizes, id);
      if (expectedSequence !== undefined)
        this.#checkExpectation(topic, messages, sizes, expectedSequence, id);
      const objection = given.validate?.(messages) ?? null;
      if (objection instanceof SeriatimError) throw objection;
      const kind = objection === null ? gatheredKind(given, options) : null;
      if (kind !== null) {
        const end = trace === null ? waiter : ending(waiter, trace, resultOf);
        const size = sizes.each[0] as number;
        this.#gatherer.add(topic, messages[0] as MessageInput, size, id, end, kind);
        return;
      }
      const encoded = new EncodedMessages(messages.length, sizes.total);
      for (let index = 0; index < messages.length; index++) {
        encoded.add(messages[index] as MessageInput, sizes.each[index] as number);
      }
      const end = ending(waiter, trace, resultOf);
      const call = this.#call(given, encoded.groups, encoded, sizes.total, options, end);
      if (objection !== null) this.#calls.holdUntil(call, objection);
      if (messages.length > 0) this.#calls.enter(call);
    } catch (error) {
      const refusal = toSeriatimError(error);
      if (options === NO_OPTIONS) options = { ...options, independent: asksForIndependence(given.options) };
      const groups = validGroups(given.shared ? [given.shared] : given.messages, this.#config.groupBytesMax);
      const end = ending(waiter, trace, resultOf);
      if (groups.length === 0) end.reject(refusal);
      else this.#calls.enterRefused(this.#call(given, groups, null, 0, options, end), refusal);
    }
  }

  #call(
    { topic, neverHalts }: SendArguments,
    groups: string[],
    messages: EncodedMessages | null,
    bytes: number,
    options: CheckedOptions,
    waiter: Waiter<SendResult>,
  ): SendCall {
    const { id, signal, expectedSequence, timeoutMilliseconds = this.#config.timeout } = options;
    this.#gatherer.flush(topic);
    const deadline = this.#clock.now() + timeoutMilliseconds;
    const order = {
      topic,
      groups,
      messages,
      bytes,
      deadline,
      timeoutMilliseconds,
      hasSignal: signal !== undefined,
      expectedSequence,
      id,
      neverHalts,
      independent: options.independent,
      waiter,
    };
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

  /** An id names one run of one group. */
  #checkRun(topic: string, messages: readonly MessageInput[], sizes: Sizes, id: string): void {
    const other = messages.findIndex(({ group }) => group !== messages[0]?.group);
    if (other > 0) {
      const problem = `it needs messages of one group, but message ${other} has another group than message 0`;
      throw invalidArgument('id', `${problem}; make one call for each group; nothing was sent`);
    }
    this.#requireOneRequest('id', topic, messages, sizes, id);
  }

  /** With an expected sequence, each group forms one run. */
  #checkExpectation(
    topic: string,
    messages: readonly MessageInput[],
    sizes: Sizes,
    expected: number,
    id: string | undefined,
  ): void {
    const refuse = (what: string): SeriatimError =>
      invalidArgument('expectedSequence', `${what}; nothing was sent`);
    if (!this.#config.idempotent)
      throw refuse('it needs an idempotent producer, which can recognise its own messages in a retry');
    if (expected > 0 && messages.some(({ group }) => group !== messages[0]?.group))
      throw refuse('above 0, it needs messages of one group');
    this.#requireOneRequest('expectedSequence', topic, messages, sizes, id);
  }

  /** Throws if the call does not fit into one request, which its `option` demands. */
  #requireOneRequest(
    option: string,
    topic: string,
    messages: readonly MessageInput[],
    sizes: Sizes,
    id: string | undefined,
  ): void {
    const { requestBytesTarget, requestMessagesMax } = this.#config;
    const refuse = (what: string): SeriatimError => invalidArgument(option, `${what}; nothing was sent`);
    const groups = new Set(messages.map(({ group = '' }) => group));
    let groupBytes = 0;
    for (const group of groups) groupBytes = Math.max(groupBytes, encodeGroupField(group).length);
    let bytes = ENVELOPE_BYTES + topic.length + idBytes(id);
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

/** Null: the message needs a call of its own. */
function gatheredKind({ gathers, neverHalts }: SendArguments, options: CheckedOptions): GatheredKind | null {
  if (gathers !== true || !options.isPlain) return null;
  if (neverHalts === true) return options.independent ? 'independent call' : 'call';
  // Gathered sends get their space together, so they could not fail alone.
  return options.independent ? null : 'send';
}

function readOptions(given: unknown): CheckedOptions {
  if (given === undefined || given === null) return NO_OPTIONS;
  try {
    const options = object(given, 'options');
    const names = Object.keys(options);
    // Plain JavaScript may pass options of other brokers, such as a delay, and rely on them.
    const unknown = names.find((name) => !OPTION_NAMES.includes(name));
    if (unknown !== undefined) {
      const advice = meansId(unknown) ? 'name it "id"' : `there are ${OPTION_NAMES.join(', ')}`;
      throw invalidArgument(unknown, `no such option; ${advice}; nothing was sent`);
    }
    const id = sendId(options['id'], 'id');
    const hasLimit = 'timeout' in options || 'signal' in options;
    const independent = readIndependent(options);
    if ('id' in options && !hasLimit && !('expectedSequence' in options))
      return { id, isPlain: true, independent };
    const { signal, expectedSequence: expected } = options;
    return {
      id,
      isPlain: false,
      independent,
      timeoutMilliseconds: optionalTimeout(options['timeout'], 'timeout'),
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
    const group = attempt(() => Reflect.get(messages as object, index).group as string);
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
