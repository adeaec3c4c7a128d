/** What a reset would do, counted without changing anything. */
import type { PositionPreview } from '../../../contracts/subscription.ts';
import { EVERY_GROUP } from '../../state/group-key.ts';
import { FLAG_BEHIND } from '../../state/subscription-rows.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { Walk } from '../term/walk.ts';

/**
 * Counts the unsettled messages before `to`. The number of settled messages after it follows from
 * the totals.
 */
export async function positionPreview(
  dispatcher: SubscriptionDispatcher,
  to: number,
): Promise<PositionPreview> {
  const { state, log } = dispatcher;
  const { rows } = dispatcher.progress;
  const { floor } = dispatcher.window;
  let [from, ahead] = [floor, floor];
  await new Walk(dispatcher).each(
    () => rows.count,
    (row) => {
      if ((rows.flags(row) & FLAG_BEHIND) !== 0) from = Math.min(from, rows.next(row));
      ahead = Math.max(ahead, rows.next(row));
    },
  );
  // From `ahead` on nothing is settled, so a long backlog is counted without reading it.
  const counted = { skipped: Math.max(0, to - Math.max(ahead, state.lowWatermark)) };
  await log.findRun(EVERY_GROUP, from, Math.min(to, ahead), (run) => {
    const row = rows.find(run.key);
    const open = row >= 0 && rows.routeEpoch(row) === run.routeEpoch ? rows.next(row) : floor;
    const unsettled = run.offset + run.count - Math.max(run.offset, open);
    if (unsettled > 0) counted.skipped += unsettled;
  });
  const { unsettled } = dispatcher.totals;
  const repeated = Math.max(0, state.nextOffset - to - (unsettled - counted.skipped));
  return {
    fromOffset: floor,
    toOffset: to,
    repeatedMessages: repeated,
    skippedMessages: counted.skipped,
  };
}
