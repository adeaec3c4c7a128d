import type { Timer } from '../../../contracts/timers.ts';
import { FirstItems } from '../../../runtime/first-items.ts';
import type { PartitionState } from '../../state/partition-state.ts';
import { lastingPartsIn, nameIn } from '../../state/sleep-record.ts';
import { NEVER } from '../../state/timers/due-tree.ts';
import type { TermSleepers } from '../term/term-sleepers.ts';

/** A timer and the name of its group. */
export interface GroupTimer {
  readonly group: string;
  readonly timer: Timer;
}

/** The first `limit` wanted timers of sleeping groups. Rejects like SleepingGroups.inCommand. */
export async function firstSleepingTimers(
  state: PartitionState,
  sleeping: Pick<TermSleepers, 'inCommand'>,
  limit: number,
  isWanted: (timer: Timer) => boolean,
): Promise<readonly GroupTimer[]> {
  const first = new FirstItems<GroupTimer>(limit, (a, b) => a.timer.due - b.timer.due);
  let lastDue = NEVER;
  for (const { index, firstDue } of state.sleep.lasting.before('firstDue', NEVER)) {
    if (firstDue >= lastDue) break;
    await sleeping.inCommand(index, (records) => {
      for (const record of records) {
        for (const timer of lastingPartsIn(record).timers)
          if (isWanted(timer) && timer.due < lastDue) first.add({ group: nameIn(record), timer });
      }
    });
    lastDue = first.take()[limit - 1]?.timer.due ?? NEVER;
  }
  return first.take();
}
