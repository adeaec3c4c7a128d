/** What clients and nodes both know about steps. `Effects` in the proto files has the rules. */
import { Buffer } from 'node:buffer';
import type { StoredState } from './generated/api.ts';
import { readStoredState, writeStoredState } from './generated/codecs.ts';
import { WireReader, WireWriter } from './wire.ts';

/** Maximum bytes of a group's state. */
export const STATE_BYTES_MAX: number = 64 * 1024;
/** Maximum bytes of a reply. */
export const REPLY_BYTES_MAX: number = 64 * 1024;
/** Maximum number of receipts in one AwaitRepliesRequest. */
export const AWAITED_RECEIPTS_MAX = 1024;
/** How long a caller waits for a reply if it names no time, milliseconds. */
export const CALL_MILLISECONDS_DEFAULT = 30_000;
/** The longest wait for a reply in one request, milliseconds. */
export const CALL_MILLISECONDS_MAX = 60_000;
/** Maximum number of emits and timer changes of one step. */
export const STEP_SENDS_MAX = 1024;
/** Maximum bytes of their encoded messages together. */
export const STEP_BYTES_MAX: number = 2 * 1024 * 1024;
/** Maximum number of timers in a StoredState, with the overdue ones. */
export const LIVE_TIMERS_MAX = 256;
/** Maximum bytes of the encoded Message of a handler's timer. */
export const STEP_TIMER_BYTES_MAX: number = 2 * 1024;
/** The header that says which step has set a timer, see {@link StoredState}. */
export const STEP_HEADER = 'seriatim-step';
/** Maximum number of topics in a subscription's `emitsTo`. */
export const EMIT_TOPICS_MAX = 64;

/** The result is empty if there is no state and no timer. */
export function encodeStoredState(stored: StoredState): Buffer {
  const writer = new WireWriter(stored.state.length + 32);
  writeStoredState(writer, stored);
  return writer.view();
}

/** The state is a view of `bytes`. Throws a RangeError for invalid bytes. */
export const decodeStoredState = (bytes: Uint8Array): StoredState =>
  readStoredState(
    new WireReader(
      Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length),
    ),
  );
