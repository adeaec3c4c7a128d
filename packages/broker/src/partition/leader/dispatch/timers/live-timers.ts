/** Decides whether the message of a fired timer still stands for a timer of its subscription. */
import { decodeMessage, decodeStoredState, STEP_HEADER, WireReader } from '@seriatim/protocol';
import type { Timer, TimerOrigin } from '../../../../contracts/timers.ts';
import type { Fired } from '../../../read/timer-events.ts';

/** `timer` is the subscription's timer of that name. */
export function isLive(event: Fired, setBy: Pick<TimerOrigin, 'first' | 'last'>, timer: Timer): boolean {
  if (timer.fired?.sequence === event.sequence) return true;
  // A replay sets the timer again. The message of the first run then counts, so that the handler
  // gets it at the same place. With `timersInOrder`, the due time alone gives that place.
  const { origin } = timer;
  if (origin === undefined || origin.inOrder || origin.first === 0) return false;
  if (setBy.first === origin.first && setBy.last === origin.last) return true;
  // The replay has formed other tasks.
  const overlaps = setBy.first > 0 && setBy.first <= origin.last && origin.first <= setBy.last;
  return overlaps && event.message.includes(timer.message as Buffer);
}

/**
 * For a timer of feature level 8: the last sequence of the step that has set it. Null: no step of
 * this subscription did. The step's header comes just before the two that the broker adds.
 */
export function settingSequence({ message }: Fired, subscription: string): number | null {
  const reader = new WireReader(message);
  reader.varint();
  const start = message.length - reader.varint();
  const header = decodeMessage(message, start, message.length).headers.at(-3);
  if (header?.name !== STEP_HEADER) return null;
  const [, name, sequence] = /^(.+):(\d+)$/.exec(header.value.toString()) ?? [];
  return name === subscription ? Number(sequence) : null;
}

/** True if the list in the group's StoredState has such a timer of feature level 8. */
export function isListed(stored: Uint8Array, name: string, setBy: number): boolean {
  return decodeStoredState(stored).timers.some((one) => one.name === name && one.sequence <= setBy);
}
