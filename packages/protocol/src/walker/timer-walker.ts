/** Strict validator of the timer changes in a produce request. */
import { Buffer } from 'node:buffer';
import type { TimerChange } from '../generated/api.ts';
import {
  TIMER_AT_MIN,
  TIMER_MESSAGE_BYTES_MAX,
  TIMER_MILLISECONDS_MAX,
  TIMER_NAME_BYTES_MAX,
} from '../timers.ts';
import type { WalkCursor } from './walk-cursor.ts';

const FIELDS: readonly number[] = [1, 2, 3, 4, 5, 6, 15];

/**
 * Reads the TimerChange at the cursor, after its tag. `checkMessage` gets the bounds of the timer's
 * message, and throws if that is invalid.
 */
export function walkTimer(at: WalkCursor, checkMessage: (from: number, end: number) => void): TimerChange {
  const end = endOfField(at, at.bytes.length);
  const change: { -readonly [Field in keyof TimerChange]: TimerChange[Field] } = {
    group: '',
    name: '',
    afterMs: 0,
    atMs: 0,
    cancel: false,
    timersOnly: false,
    message: null,
  };
  for (let seen = 0; at.position < end; ) {
    const tag = at.bytes[at.position++] as number;
    if (tag === 0x0a) change.group = at.string('group');
    else if (tag === 0x12) change.name = at.string('name');
    else if (tag === 0x18) change.afterMs = at.number('after_ms', TIMER_MILLISECONDS_MAX);
    else if (tag === 0x20) change.atMs = at.number('at_ms', Number.MAX_SAFE_INTEGER);
    else if (tag === 0x28) change.cancel = at.number('cancel', 1) === 1;
    else if (tag === 0x30) change.timersOnly = at.number('timers_only', 1) === 1;
    else if (tag === 0x7a) {
      const messageEnd = endOfField(at, end);
      change.message = at.bytes.subarray(at.position, messageEnd);
      checkMessage(at.position, messageEnd);
      at.position = messageEnd;
    } else throw at.unexpected(at.position - 1, FIELDS);
    seen = at.once(seen, 1 << (tag >> 3), `${tag >> 3}`);
  }
  if (at.position > end) throw at.fail('a field runs over the end of its timer');
  checkTimerValues(at, change);
  return change;
}

function endOfField(at: WalkCursor, endMax: number): number {
  const length = at.length(at.position);
  if (at.position + length > endMax) throw at.cut();
  return at.position + length;
}

export function checkTimerValues(
  at: WalkCursor,
  { name, afterMs, atMs, cancel, message }: TimerChange,
): void {
  const nameBytes = Buffer.byteLength(name);
  const bytes = message?.length ?? 0;
  if (nameBytes === 0) throw at.fail('the name is empty; it needs 1 byte or more');
  if (nameBytes > TIMER_NAME_BYTES_MAX)
    throw at.fail('the name has too many bytes', nameBytes, TIMER_NAME_BYTES_MAX);
  if (cancel && afterMs + atMs + bytes > 0) throw at.fail('a cancel takes no time and no message');
  if (afterMs > 0 && atMs > 0) throw at.fail('give after_ms or at_ms, not both');
  if (atMs > 0 && atMs < TIMER_AT_MIN)
    throw at.fail('at_ms is before 2001; give milliseconds, not seconds', atMs);
  if (bytes > TIMER_MESSAGE_BYTES_MAX) {
    throw at.fail('the message has too many bytes', bytes, TIMER_MESSAGE_BYTES_MAX, 'MESSAGE_TOO_LARGE');
  }
}
