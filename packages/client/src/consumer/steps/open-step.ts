import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import {
  DEFAULT_LIMITS,
  decodeStoredState,
  type Emit,
  encodeGroupField,
  encodeStoredState,
  GROUP_TIMER_BYTES_MAX,
  GROUP_TIMERS_MAX,
  type MessageContent,
  REPLY_BYTES_MAX,
  type Reply,
  STATE_BYTES_MAX,
  STEP_BYTES_MAX,
  STEP_SENDS_MAX,
  STEP_TIMER_BYTES_MAX,
  type StoredTimer,
  TIMER_AT_MIN,
  TIMER_HEADERS_MAX,
  type TimerChange,
} from '@seriatim/protocol';
import { invalidArgument } from '../../contracts/arguments.ts';
import { SeriatimError } from '../../contracts/error.ts';
import {
  contentReader,
  groupProblem,
  type MessageOverrides,
  readMessage,
  valueContent,
} from '../../contracts/message-input.ts';
import { checkLimit, readNamedTimer, type TimerInput, timerName } from '../../contracts/timer-input.ts';
import { plainName } from '../consumer-config.ts';
import type { DeliveredMessage } from '../delivery.ts';
import { listedTimerOf } from './earlier/listed-timers.ts';
import { type FinishedStep, type LeaseSteps, NO_STATE } from './lease-steps.ts';
import { readReplyOptions } from './reply-target.ts';
import type { Step } from './step.ts';
import { encoded, traced, withoutStepHeader } from './step-message.ts';
import { TracedMessages } from './traced-messages.ts';

/** More than an emit, a timer change or a reply needs in a request besides its content. */
const FRAMING_BYTES = 160;
const NO_FIELD = new Uint8Array(0);
const NO_REPLIES: readonly Reply[] = [];

export type StepStart = Pick<LeaseSteps, 'stored' | 'canRefuse'>;

/** Collects the effects of a handler that runs. */
export class OpenStep implements Step {
  readonly #first: DeliveredMessage;
  readonly #lastSequence: number;
  readonly #lastTimestamp: number;
  readonly #checksum: number;
  #state: Uint8Array;
  /** The handler's copy of the state. */
  #copy: Buffer | undefined;
  /** The timers that earlier releases listed beside the state. A step only removes them. */
  #listed: readonly StoredTimer[];
  #firstDue = Number.POSITIVE_INFINITY;
  /** True if the StoredState has changed. */
  #hasChanged = false;
  readonly #emits: Emit[] = [];
  #timers: readonly TimerChange[] = [];
  readonly #canRefuse: boolean;
  /** By the sequence that each one answers. */
  #replies: Map<number, Reply> | null = null;
  /** Of all replies, and of the messages of all emits and timers. */
  #bytes = 0;
  #traced: TracedMessages | null = null;
  #hasEnded = false;

  constructor({ stored, canRefuse }: StepStart, first: DeliveredMessage, last: DeliveredMessage) {
    const { state, timers } = decodeStoredState(stored);
    this.#first = first;
    this.#lastSequence = last.sequence;
    this.#lastTimestamp = last.timestamp;
    this.#checksum = stored.length === 0 ? 0 : crc32(stored);
    this.#state = state;
    this.#listed = timers;
    this.#canRefuse = canRefuse;
    const handled = listedTimerOf(first, timers);
    if (handled !== undefined) this.#unlist(handled.name);
  }

  get state(): Buffer | undefined {
    this.checkOpen();
    if (this.#state.length > 0) this.#copy ??= Buffer.from(this.#state);
    return this.#copy;
  }

  /** The state without a copy; empty: none. */
  get sharedState(): Uint8Array {
    return this.#state;
  }

  set(state: string | Uint8Array): void {
    this.#checkGroup();
    const bytes = Buffer.from(valueContent(state, 'state'));
    if (bytes.length === 0) throw invalidArgument('state', 'it is empty; clear() removes the state');
    checkLimit('MESSAGE_TOO_LARGE', bytes.length, 'bytes of state', STATE_BYTES_MAX);
    this.#replace(bytes);
  }

  /** Replaces the state that the handler has set, also after its end. Not for applications. */
  amend(state: string): void {
    const bytes = Buffer.from(state);
    checkLimit('MESSAGE_TOO_LARGE', bytes.length, 'bytes of state', STATE_BYTES_MAX);
    this.#replace(bytes);
  }

  /** Not for applications, which have the message. */
  get group(): string {
    return this.#first.group;
  }

  clear(): void {
    this.checkOpen();
    if (this.#state.length > 0) this.#replace(NO_STATE);
  }

  /** `timestamp` is an encoded field. It carries a worker's time stamp, which may exceed 2^53. */
  emit(
    topic: string,
    message: unknown,
    overrides: MessageOverrides = {},
    timestamp: Uint8Array = NO_FIELD,
  ): void {
    this.checkOpen();
    const { groupBytesMax, messageBytesMax, headersMax } = DEFAULT_LIMITS;
    const input = readMessage(message, overrides);
    if (input.timers) throw invalidArgument('timers', "an emit can't change timers; use setTimer()");
    const problem = groupProblem(input.group, groupBytesMax);
    if (problem !== null) throw new SeriatimError('INVALID_GROUP', `the group of an emit ${problem}`);
    const group = encodeGroupField(input.group as string);
    const fields = timestamp.length === 0 ? group : Buffer.concat([group, timestamp]);
    const room = Math.min(messageBytesMax, STEP_BYTES_MAX - this.#bytes) - fields.length;
    this.emitEncoded(topic, this.#encode(withoutStepHeader(input), fields, room, headersMax));
  }

  /** Keeps `message` without a copy. The leader checks its content. */
  emitEncoded(topic: string, message: Buffer): void {
    plainName(topic, 'topic');
    this.#reserve(1, message.length);
    this.#emits.push({ topic, message });
  }

  /** `timestampField` is like the `timestamp` of {@link emit}. */
  setTimer(
    name: string,
    timer: unknown,
    { convert }: MessageOverrides = {},
    timestampField: Uint8Array = NO_FIELD,
  ): void {
    this.#checkGroup();
    const input = readNamedTimer(name, timer, contentReader(convert));
    const content = withoutStepHeader(input.content ?? { value: '' });
    const headers = content.headers ?? [];
    checkLimit('INVALID_MESSAGE', headers.length, 'headers in a timer', TIMER_HEADERS_MAX - 1);
    const room = STEP_TIMER_BYTES_MAX - timestampField.length;
    const message = this.#encode(content, timestampField, room, TIMER_HEADERS_MAX);
    checkLimit('MESSAGE_TOO_LARGE', message.length, "bytes in a step's timer", STEP_TIMER_BYTES_MAX);
    this.#checkRoom(name, message);
    this.#changeTimer(this.#withDueTime(input), message);
    // Any of the step's messages can be the one that has set the timer.
    this.#firstDue = Math.min(this.#firstDue, input.atMs ?? this.#first.timestamp + (input.afterMs ?? 0));
  }

  cancelTimer(name: string): void {
    this.#checkGroup();
    this.#changeTimer({ name: timerName(name, 'name') }, null);
  }

  /** `convert` turns a typed value into its JSON. */
  reply(value: unknown, options?: unknown, { convert }: MessageOverrides = {}): void {
    this.checkOpen();
    const { sequence, refused } = readReplyOptions(options, this.#first, this.#lastSequence);
    this.replyTo(sequence, Buffer.from(convert ? convert(value) : valueContent(value, 'value')), refused);
  }

  /** Keeps `value` without a copy. Sequence 0 is the last message. Not for applications. */
  replyTo(given: number, value: Buffer, refused = false): void {
    const sequence = given === 0 ? this.#lastSequence : given;
    if (this.#first.group === '')
      throw new SeriatimError('INVALID_GROUP', 'a message without a group has no caller, and takes no reply');
    if (sequence < this.#first.sequence || sequence > this.#lastSequence)
      throw invalidArgument('to', `message ${sequence} does not belong to this step`);
    if (this.#replies?.has(sequence)) throw invalidArgument('reply', `message ${sequence} has one already`);
    checkLimit('MESSAGE_TOO_LARGE', value.length, 'bytes in a reply', REPLY_BYTES_MAX);
    this.#reserve(0, value.length);
    this.#replies ??= new Map();
    this.#replies.set(sequence, { sequence, value, refused: refused && this.#canRefuse });
  }

  /** Call it before the first effect. Its result drops all effects. Not for applications. */
  savepoint(): () => void {
    const state = this.#state;
    const listed = this.#listed;
    const hadChanged = this.#hasChanged;
    return () => {
      if (this.#hasEnded) return;
      this.#replace(state);
      this.#listed = listed;
      this.#hasChanged = hadChanged;
      this.#firstDue = Number.POSITIVE_INFINITY;
      this.#emits.length = 0;
      this.#timers = [];
      this.#replies = null;
      this.#bytes = 0;
      this.#traced = null;
    };
  }

  checkOpen(): void {
    if (!this.#hasEnded) return;
    const { sequence, group } = this.#first;
    const problem = `the step of message ${sequence} of group "${group}" has ended with its handler`;
    throw new SeriatimError('CLOSED', `${problem}; await all work before the handler returns`);
  }

  /** Refuses all further use by the handler. */
  end(): void {
    this.#hasEnded = true;
  }

  finish(): FinishedStep {
    this.end();
    const stored = { state: this.#state, timers: this.#listed };
    const state = this.#hasChanged ? encodeStoredState(stored) : NO_STATE;
    const clearsState = this.#hasChanged && state.length === 0;
    const replies = this.#replies === null ? NO_REPLIES : [...this.#replies.values()];
    const plain = { emits: this.#emits, timers: this.#timers, bytes: this.#bytes };
    const { emits, timers, bytes } = this.#traced?.applyTo(plain) ?? plain;
    const parts = 1 + this.#emits.length + this.#timers.length + replies.length;
    return {
      firstSequence: this.#first.sequence,
      lastSequence: this.#lastSequence,
      attempt: this.#first.attempt,
      checksum: this.#checksum,
      listsNoTimers: true,
      firstDue: this.#firstDue,
      effects: { state, clearsState, emits, timers, replies },
      bytes: state.length + bytes + FRAMING_BYTES * parts,
    };
  }

  /** Gives the message without trace headers, and keeps one with them for {@link finish}. */
  #encode(content: MessageContent, fields: Uint8Array, bytesMax: number, headersMax: number): Buffer {
    const plain = encoded(content, fields);
    const longer = traced(content, bytesMax, headersMax);
    if (longer !== content) {
      this.#traced ??= new TracedMessages();
      this.#traced.add(plain, encoded(longer, fields));
    }
    return plain;
  }

  #checkGroup(): void {
    this.checkOpen();
    if (this.#first.group === '')
      throw new SeriatimError('INVALID_GROUP', 'a message without a group has no state and no timers');
  }

  #replace(state: Uint8Array): void {
    this.#state = state;
    this.#copy = undefined;
    this.#hasChanged = true;
  }

  #reserve(sends: number, bytes: number): void {
    const count = this.#emits.length + this.#timers.length + sends;
    checkLimit('INVALID_ARGUMENT', count, 'emits and timer changes in one step', STEP_SENDS_MAX);
    checkLimit('MESSAGE_TOO_LARGE', this.#bytes + bytes, 'bytes of messages in one step', STEP_BYTES_MAX);
    this.#bytes += bytes;
  }

  /** Refuses a timer if no group could take it together with the others of this step. */
  #checkRoom(name: string, message: Buffer): void {
    const others = this.#timers.filter((one) => !one.cancel && one.name !== name);
    const sizes = [...others, { name, message }].map(
      (one) => Buffer.byteLength(one.name) + (one.message?.length ?? 0),
    );
    checkLimit('TOO_MANY_TIMERS', sizes.length, 'new timers in one step', GROUP_TIMERS_MAX);
    const bytes = sizes.reduce((sum, size) => sum + size, 0);
    checkLimit('TOO_MANY_TIMERS', bytes, 'bytes of new timers in one step', GROUP_TIMER_BYTES_MAX);
  }

  /** Counts `after` from the last message, so that the timer is early for none of them. */
  #withDueTime(input: TimerInput): TimerInput {
    if (input.afterMs === undefined) return input;
    const atMs = this.#lastTimestamp + input.afterMs;
    // Only an unset clock gives a time that the broker would refuse. The broker then counts itself.
    return atMs < TIMER_AT_MIN ? input : { ...input, afterMs: 0, atMs };
  }

  /** Only the last change of each name is sent. */
  #changeTimer({ name, afterMs = 0, atMs = 0, shared = false }: TimerInput, message: Buffer | null): void {
    const earlier = this.#timers.find((one) => one.name === name);
    this.#reserve(earlier ? 0 : 1, (message?.length ?? 0) - (earlier?.message?.length ?? 0));
    const cancel = message === null;
    const change = { group: '', name, afterMs, atMs, cancel, timersOnly: false, shared, message };
    this.#timers = [...this.#timers.filter((one) => one !== earlier), change];
    this.#unlist(name);
  }

  #unlist(name: string): void {
    if (!this.#listed.some((one) => one.name === name)) return;
    this.#listed = this.#listed.filter((one) => one.name !== name);
    this.#hasChanged = true;
  }
}
