import type { Clock } from '@seriatim/multiraft';

/** A clock that sets no timers. A part that gets only this can't leave a timer behind. */
export type Time = Omit<Clock, 'after'>;
