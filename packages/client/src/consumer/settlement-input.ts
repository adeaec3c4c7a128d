/**
 * Checks the arguments of settlements early, because a broker ends the whole stream if a row is out
 * of range.
 */
import { Buffer } from 'node:buffer';
import { LEASE_MILLISECONDS_MAX, NACK_BACKOFF, NACK_DELAY_MILLISECONDS_MAX } from '@seriatim/protocol';
import { SeriatimError } from '../error.ts';

/** Maximum bytes of UTF-8 that a broker keeps of a reason. */
const REASON_BYTES_MAX = 1_024;
const STACK_LINES_MAX = 3;
/** A reason names this many causes of an error, and leaves out deeper ones. */
const CAUSES_MAX = 3;

/** Milliseconds of a nack. Throws INVALID_ARGUMENT. */
export function nackDelay(delay: number | undefined): number {
  return delay === undefined ? NACK_BACKOFF : whole('delay', delay, NACK_DELAY_MILLISECONDS_MAX);
}

/** Milliseconds of an extension. Throws INVALID_ARGUMENT. */
export function extension(milliseconds: number): number {
  return whole('milliseconds', milliseconds, LEASE_MILLISECONDS_MAX);
}

/**
 * Turns any value into a reason, and cuts it between characters if it is too long. Never throws.
 */
export function reasonOf(value: unknown): string {
  const text = textOf(value);
  const bytes = Buffer.from(text, 'utf8');
  if (bytes.length <= REASON_BYTES_MAX) return text;
  let end = REASON_BYTES_MAX;
  while (end > 0 && ((bytes[end] as number) & 0xc0) === 0x80) end--;
  return bytes.toString('utf8', 0, end);
}

/** Like {@link reasonOf}. An error also gets its name and its first stack lines. */
export function detailedReasonOf(value: unknown): string {
  try {
    if (!(value instanceof Error)) return reasonOf(value);
    const name = value.name === 'Error' ? '' : `${value.name}: `;
    const frames = String(value.stack)
      .split('\n')
      .filter((line) => line.startsWith('    at '));
    return reasonOf([name + textOf(value), ...frames.slice(0, STACK_LINES_MAX)].join('\n'));
  } catch {
    return reasonOf(value);
  }
}

/** The text of an error includes its causes, because "fetch failed" alone explains nothing. */
function textOf(value: unknown, causesLeft = CAUSES_MAX): string {
  try {
    if (!(value instanceof Error)) return String(value);
    const text = String(value.message);
    const cause: unknown = value.cause ?? (value instanceof AggregateError ? value.errors[0] : undefined);
    if (!(cause instanceof Error) || causesLeft === 0) return text;
    const more = textOf(cause, causesLeft - 1);
    if (text.includes(more)) return text;
    return text === '' ? more : `${text}: ${more}`;
  } catch {
    return 'a value that has no text';
  }
}

function whole(name: string, value: number, most: number): number {
  if (Number.isSafeInteger(value) && value >= 0 && value <= most) return value;
  const what = typeof value === 'number' ? value : typeof value;
  throw new SeriatimError('INVALID_ARGUMENT', `${name}: ${what} is not a whole number from 0 to ${most}`);
}
