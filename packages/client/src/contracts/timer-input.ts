/** Checks a caller's timers. The broker would refuse a whole request for one wrong timer. */
import { Buffer } from 'node:buffer';
import { randomUUID } from 'node:crypto';
import { isDate } from 'node:util/types';
import {
  GROUP_TIMER_BYTES_MAX,
  GROUP_TIMERS_MAX,
  type MessageContent,
  messageSize,
  TIMER_AT_MIN,
  TIMER_HEADERS_MAX,
  TIMER_MESSAGE_BYTES_MAX,
  TIMER_MILLISECONDS_MAX,
  TIMER_NAME_BYTES_MAX,
} from '@seriatim/protocol';
import { accepting, type Check, flag, fromDuration, invalidArgument, object } from './arguments.ts';
import { SeriatimError, type SeriatimErrorCode } from './error.ts';
import { timerNameOf } from './send-id.ts';

/** The checked content of a message or a timer. */
export interface ContentInput extends MessageContent {
  /** The caller's value, if `value` was converted from it. */
  readonly original?: unknown;
}

/** A checked change of a timer. Without `content`, it cancels the timer. */
export interface TimerInput {
  readonly name: string;
  readonly afterMs?: number;
  readonly atMs?: number;
  readonly content?: ContentInput;
  /** Only for a step's timer. */
  readonly shared?: boolean;
}

type Given = Readonly<Record<string, unknown>>;
type ContentReader = (timer: Given) => ContentInput;

const FIELDS = ['after', 'at', 'value', 'key', 'headers', 'producerTimestamp'] as const;
const STEP_FIELDS = [...FIELDS, 'shared'];
const DAYS = `${TIMER_MILLISECONDS_MAX / 86_400_000} days`;
const isWithin = (value: unknown, least: number, most: number): boolean =>
  typeof value === 'number' && value >= least && value <= most;
const isPlain = (value: unknown): value is Given =>
  Object.prototype.toString.call(value) === '[object Object]' && !(Symbol.iterator in Object(value));
const byName = accepting<Given>('a plain object with a timer or null for each name', isPlain);
export const timerName: Check<string> = accepting(
  `a well-formed text of 1 to ${TIMER_NAME_BYTES_MAX} bytes`,
  (name) =>
    typeof name === 'string' &&
    name.isWellFormed() &&
    isWithin(Buffer.byteLength(name), 1, TIMER_NAME_BYTES_MAX),
);
const delay = accepting<number>(`a time of up to ${DAYS}`, (value) =>
  isWithin(value, -Number.MAX_VALUE, TIMER_MILLISECONDS_MAX),
);
const dueTime = accepting<number>(
  `a valid Date or milliseconds (not seconds) since 1970, from September 2001 to ${DAYS} ahead`,
  (value) => isWithin(value, TIMER_AT_MIN, Date.now() + TIMER_MILLISECONDS_MAX),
);

/** Reads the field `timers` of a message. */
export function readTimers(given: unknown, contentOf: ContentReader): TimerInput[] {
  const timers = Object.entries(byName(given, 'timers')).map(([name, timer]) => {
    const field = `timers.${timerName(name, 'timers')}`;
    if (timer === undefined) throw invalidArgument(field, 'it is undefined; give a timer, or null to cancel');
    if (timer === null) return { name };
    const fields = object(timer, field);
    try {
      return readTimer(name, only(fields, FIELDS), contentOf);
    } catch (error) {
      if (!(error instanceof SeriatimError)) throw error;
      const details = { ...error.details, timer: name };
      throw new SeriatimError(error.code, `${field}: ${error.message}`, { details });
    }
  });
  const sizes = timers.flatMap(({ name, content }: TimerInput) =>
    content ? Buffer.byteLength(name) + messageSize(content, 0) : [],
  );
  const bytes = sizes.reduce((sum, size) => sum + size, 0);
  checkLimit('TOO_MANY_TIMERS', sizes.length, 'timers', GROUP_TIMERS_MAX);
  checkLimit('TOO_MANY_TIMERS', timers.length - sizes.length, 'timers to cancel', GROUP_TIMERS_MAX);
  checkLimit('TOO_MANY_TIMERS', bytes, 'bytes of timers', GROUP_TIMER_BYTES_MAX);
  return timers;
}

/** Reads the argument of `schedule`, or without `contentOf` that of `cancelTimer`. */
export function readSoleTimer(given: Given, contentOf?: ContentReader, id?: string): TimerInput {
  const { name = contentOf && (id === undefined ? randomUUID() : timerNameOf(id)) } = given;
  if (contentOf === undefined) return { name: timerName(only(given, ['group', 'name'])['name'], 'name') };
  return readTimer(timerName(name, 'name'), only(given, ['group', 'name', ...FIELDS]), contentOf);
}

/** Reads the arguments of a step's `setTimer`. */
export function readNamedTimer(name: unknown, timer: unknown, contentOf: ContentReader): TimerInput {
  const checkedName = timerName(name, 'name');
  const given = only(object(timer, 'timer'), STEP_FIELDS);
  const input = readTimer(checkedName, given, contentOf);
  return flag(given['shared'] ?? false, 'shared') ? { ...input, shared: true } : input;
}

function readTimer(name: string, timer: Given, contentOf: ContentReader): TimerInput {
  const { key, value, headers, producerTimestamp } = timer;
  const time = timeOf(timer);
  const content = contentOf({ key, value, headers, producerTimestamp });
  checkLimit('INVALID_MESSAGE', content.headers?.length ?? 0, 'headers in a timer', TIMER_HEADERS_MAX);
  checkLimit('MESSAGE_TOO_LARGE', messageSize(content, 0), 'bytes in a timer', TIMER_MESSAGE_BYTES_MAX);
  return { name, content, ...time };
}

function timeOf({ after, at }: Given): Pick<TimerInput, 'afterMs' | 'atMs'> {
  if ((after === undefined) === (at === undefined))
    throw invalidArgument('after', 'a timer needs exactly one of "after" and "at"');
  if (at !== undefined) return { atMs: Math.ceil(dueTime(isDate(at) ? +at : at, 'at')) };
  return { afterMs: Math.max(0, Math.ceil(delay(fromDuration(after, 'after'), 'after'))) };
}

function only(timer: Given, known: readonly string[]): Given {
  const unknown = Object.keys(timer).find((field) => !known.includes(field));
  if (unknown === undefined) return timer;
  throw invalidArgument(unknown, `a timer has no such field; there are ${known.join(', ')}`);
}

export function checkLimit(code: SeriatimErrorCode, value: number, unit: string, limit: number): void {
  if (value <= limit) return;
  throw new SeriatimError(code, `${value} ${unit} (limit ${limit})`, { details: { value, limit } });
}
