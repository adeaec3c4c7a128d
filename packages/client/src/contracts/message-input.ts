/**
 * Reads the messages that a caller passes. It reads each field once, so a getter can't give one
 * value to the check and another to the encoder. The copies still share the caller's bytes: encode
 * them before the call returns.
 */

import { Buffer } from 'node:buffer';
import { isUint8Array } from 'node:util/types';
import { DEFAULT_LIMITS, type MessageContent } from '@seriatim/protocol';
import {
  accepting,
  type Check,
  encodable,
  fromDigits,
  invalidArgument,
  list,
  nested,
  object,
  text,
} from './arguments.ts';
import { SeriatimError } from './error.ts';
import { checkMessageFields } from './message-fields.ts';
import { reasonOf } from './reason.ts';
import { type ContentInput, readSoleTimer, readTimers, type TimerInput } from './timer-input.ts';

/** A message whose content has the right types. Its group is not checked yet. */
export interface MessageInput extends ContentInput {
  readonly group: string | undefined;
  /** Never empty. */
  readonly timers?: readonly TimerInput[] | undefined;
  /** True for a placeholder, which carries one change of a timer and is not stored. */
  readonly timersOnly?: boolean;
}

/** What replaces a field of the caller's messages. */
export interface MessageOverrides {
  /** One group for all messages. */
  readonly shared?: { readonly group: string | undefined } | undefined;
  /** Turns a value into its content. Throws a SeriatimError. */
  readonly convert?: ((value: unknown) => string) | undefined;
  /** Gets the message's own converted value, not those of its timers. Throws a SeriatimError. */
  readonly check?: (converted: string) => void;
  /** Each message is the argument of this method, and becomes a placeholder. */
  readonly timerMethod?: 'schedule' | 'cancelTimer';
}

type Header = NonNullable<MessageContent['headers']>[number];

/** A consumed time stamp can be any int64. The decoder rounds the largest ones up to this. */
const INT64_BOUND = 2 ** 63;
/** The largest int64 that JavaScript has. */
const TIMESTAMP_MAX = INT64_BOUND - 1_024;
const CONTENT = 'bytes or a string';
const array = accepting<readonly unknown[]>('an array', Array.isArray);
const content = encodable(accepting<string | Uint8Array>(CONTENT, isContent));
export const valueContent: Check<string | Uint8Array> = encodable(
  accepting(`${CONTENT}; use JSON.stringify for objects`, isContent),
);
const time = accepting<number | Date>(
  'a time in milliseconds',
  (given) => (typeof given === 'number' || given instanceof Date) && Math.abs(+given) <= INT64_BOUND,
);
const headerList = list(nested<Header>({ name: encodable(text), value: content }));

/** Throws a SeriatimError with the `index` of the message and the `field` in its details. */
export function readMessages(given: unknown, overrides: MessageOverrides, id?: string): MessageInput[] {
  let index = -1;
  try {
    const all = Array.isArray(given) ? given : array(given, 'messages');
    const messages = new Array<MessageInput>(all.length);
    const read: typeof readPlaceholder = overrides.timerMethod === undefined ? readMessage : readPlaceholder;
    for (index = 0; index < messages.length; index++) messages[index] = read(all[index], overrides, id);
    return messages;
  } catch (error) {
    throw index < 0 ? unreadable(error, 'messages') : messageError(error, index);
  }
}

/** Gives the error for an argument whose getter threw. A SeriatimError stays as it is. */
export function unreadable(error: unknown, field: string): SeriatimError {
  if (error instanceof SeriatimError) return error;
  const message = `${field}: reading it failed: ${reasonOf(error)}`;
  return new SeriatimError('INVALID_ARGUMENT', message, { details: { field }, cause: error });
}

/** Says why no broker accepts these headers; null if they are valid. */
export function headersProblem(headers: readonly Header[]): string | null {
  const { headersMax, headerNameBytesMax } = DEFAULT_LIMITS;
  if (headers.length > headersMax) return `too many headers: ${headers.length} (limit ${headersMax})`;
  for (const { name } of headers) {
    const bytes = Buffer.byteLength(name);
    if (bytes === 0 || bytes > headerNameBytesMax) {
      return `a header name has ${bytes} bytes (1 to ${headerNameBytesMax})`;
    }
  }
  return null;
}

/** True for what can be stored as it is. Bytes may come from another realm, as they do in Jest. */
export function isContent(given: unknown): given is string | Uint8Array {
  if (typeof given === 'string') return given.isWellFormed();
  return isUint8Array(given) && (given.length > 0 || isAttached(given));
}

function isRecord(given: unknown): given is Readonly<Record<string, unknown>> {
  return typeof given === 'object' && given !== null && !Array.isArray(given);
}

/** Bytes that were transferred to another thread look empty, but their methods throw. */
function isAttached(bytes: Uint8Array): boolean {
  try {
    bytes.at(0);
    return true;
  } catch {
    return false;
  }
}

export function readMessage(given: unknown, { shared, convert, check }: MessageOverrides): MessageInput {
  // Right arguments skip the general checks, which cost as much as encoding a small message.
  const message = isRecord(given) ? given : object(given, 'message');
  checkMessageFields(message);
  const { group, key, value, producerTimestamp, headers, timers } = message;
  if (shared !== undefined && group && group !== shared.group && !('routeEpoch' in message))
    throw invalidArgument('group', 'this call does not take the group from its messages; use send()');
  const input = {
    group: (shared === undefined ? group : shared.group) as string | undefined,
    key: key === undefined || isContent(key) ? key : content(key, 'key'),
    value: convert?.(value) ?? (isContent(value) ? value : valueContent(value, 'value')),
    original: convert === undefined ? undefined : value,
    producerTimestamp:
      producerTimestamp === undefined || producerTimestamp === null
        ? undefined
        : Math.min(Math.trunc(+time(fromDigits(producerTimestamp), 'producerTimestamp')), TIMESTAMP_MAX),
    headers: headers === undefined ? headers : readHeaders(headers),
  };
  check?.(input.value as string);
  if (timers === undefined || timers === null) return input;
  const changes = readTimers(timers, contentReader(convert));
  if (changes.length === 0) return input;
  if (shared !== undefined && shared.group === undefined)
    throw invalidArgument('timers', 'a timer belongs to a group, and this call names none');
  return { ...input, timers: changes };
}

function readPlaceholder(
  given: unknown,
  { timerMethod, convert }: MessageOverrides,
  id?: string,
): MessageInput {
  const fields = object(given, 'timer');
  const timer = readSoleTimer(fields, timerMethod === 'schedule' ? contentReader(convert) : undefined, id);
  const { group } = fields;
  return { group: group as string | undefined, value: '', timers: [timer], timersOnly: true };
}

export function contentReader(convert: MessageOverrides['convert']): (timer: unknown) => MessageInput {
  return (timer) => readMessage(timer, { convert });
}

function readHeaders(given: unknown): Header[] {
  const headers = headerList(given, 'headers');
  const problem = headersProblem(headers);
  if (problem === null) return headers;
  throw new SeriatimError('INVALID_MESSAGE', `headers: ${problem}`, { details: { field: 'headers' } });
}

function messageError(error: unknown, index: number): SeriatimError {
  const { code, message, details, cause } = unreadable(error, 'message');
  const problem = `message ${index}: ${message}; nothing was sent`;
  return new SeriatimError(code, problem, { details: { ...details, index }, cause });
}

/** Says what is wrong with the name of a group; null if it is valid. */
export function groupProblem(group: string | undefined, bytesMax: number): string | null {
  if (typeof group !== 'string' || group === '') return 'is empty or no string';
  // A UTF-16 code unit takes at most three bytes, so most names need no counting.
  const bytes = group.length * 3 > bytesMax ? Buffer.byteLength(group) : 0;
  if (bytes > bytesMax) return `has ${bytes} bytes (limit ${bytesMax})`;
  // UTF-8 replaces half a surrogate pair. Two different names could then become the same group.
  return group.isWellFormed() ? null : 'is not well-formed Unicode';
}
