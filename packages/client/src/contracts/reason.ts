import { Buffer } from 'node:buffer';
import { inspect, types } from 'node:util';

/** Maximum bytes of UTF-8 that a broker keeps of a reason. */
const REASON_BYTES_MAX = 1_024;
const STACK_LINES_MAX = 3;
/** A reason names this many causes of an error, and leaves out deeper ones. */
const CAUSES_MAX = 3;

const NO_TEXT = 'a value that has no text';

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
    if (!isError(value)) return reasonOf(value);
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
    if (!isError(value)) return textOfOther(value);
    const text = String(value.message);
    const cause: unknown = value.cause ?? (value instanceof AggregateError ? value.errors[0] : undefined);
    if (!isError(cause) || causesLeft === 0) return text;
    const more = textOf(cause, causesLeft - 1);
    if (text.includes(more)) return text;
    return text === '' ? more : `${text}: ${more}`;
  } catch {
    return NO_TEXT;
  }
}

/** Also true for an error of another realm, such as the sandbox of a test runner. */
export const isError = (value: unknown): value is Error =>
  value instanceof Error || types.isNativeError(value);

/** Many libraries throw plain objects. Their `message` says most, if they have one. */
function textOfOther(value: unknown): string {
  if (typeof value !== 'object' || value === null) return String(value);
  if ('message' in value && typeof value.message === 'string') return value.message;
  const text = 'toString' in value ? String(value) : '[object Object]';
  if (!text.includes('[object ')) return text;
  if (Object.keys(value).length === 0) return NO_TEXT;
  return inspect(value, { breakLength: Number.POSITIVE_INFINITY, compact: true, depth: 1 });
}
