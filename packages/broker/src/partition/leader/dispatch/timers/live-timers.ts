/** Decides whether the message of a fired timer still stands for a timer of its subscription. */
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
