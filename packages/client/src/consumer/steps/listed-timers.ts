/**
 * Below feature level 9, the broker does not know who has set a timer, so the consumer lists its
 * own beside the state. `StoredState` in the proto file has the rules.
 */
import { LIVE_TIMERS_MAX, STEP_TIMERS_MAX, type StoredTimer } from '@seriatim/protocol';
import { SeriatimError } from '../../contracts/error.ts';

/**
 * Returns the list with this timer, or throws TOO_MANY_TIMERS. `time` is the time stamp of the
 * step's message. Timers that were due before `time` do not count: their messages may never come.
 */
export function withTimer(list: readonly StoredTimer[], timer: StoredTimer, time: number): StoredTimer[] {
  const others = list.filter(({ name }) => name !== timer.name);
  const pending = others.filter(({ dueMs }) => dueMs >= time);
  if (pending.length >= STEP_TIMERS_MAX) {
    const details = { value: pending.length + 1, limit: STEP_TIMERS_MAX };
    const names = pending.map(({ name }) => JSON.stringify(name)).join(', ');
    const text = `${details.value} pending timers (limit ${details.limit}); cancelTimer() frees a name`;
    throw new SeriatimError('TOO_MANY_TIMERS', `${text}: ${names}`, { details });
  }
  if (others.length >= LIVE_TIMERS_MAX) others.sort((a, b) => a.dueMs - b.dueMs).shift();
  return [...others, timer];
}
