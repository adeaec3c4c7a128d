import { causeFinder, type NamedCause } from '../../../contracts/causes.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import { type GroupKey, groupOfKey, UNGROUPED_KEY } from '../../state/group-key.ts';
import { FLAG_PARKED, type Row, type RowDetail } from '../../state/subscription-rows.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { Walk } from '../term/walk.ts';
import { waiting } from './group-outcome.ts';

/** The last failure of a parked or retrying group. */
export interface Parking {
  readonly key: GroupKey;
  readonly cause: NamedCause;
  readonly time: number;
  /** The first failure of a retrying group, if its row has it. Otherwise it equals `time`. */
  readonly since: number;
}

/** A subscription's replicated progress in a partition. It needs no definition. */
export type AppliedSubscription = Pick<SubscriptionDispatcher, 'applied' | 'clock' | 'state' | 'term'>;

type Take = (parking: Parking, row: Row, waiting: number) => void;

/** Calls `take` for each group whose parking is committed, in as many turns as needed. */
export async function eachParked(subscription: AppliedSubscription, take: Take): Promise<void> {
  const { rows } = subscription.applied;
  if (rows.parked === 0) return;
  await eachDetail(subscription, (row) => (rows.flags(row) & FLAG_PARKED) !== 0, visitor(subscription, take));
}

/** As {@link eachParked}, for the retrying groups. */
export async function eachRetrying(subscription: AppliedSubscription, take: Take): Promise<void> {
  const { rows } = subscription.applied;
  if (rows.retrying === 0) return;
  const visit = visitor(subscription, take);
  if ((await eachDetail(subscription, (row) => rows.isRetrying(row), visit)) >= rows.retrying) return;
  // A group can lack a detail after a failure without a reason.
  const visited = new Set<GroupKey>();
  await new Walk(subscription).each(
    () => rows.count,
    (row) => {
      const key = rows.key(row);
      if (!rows.isRetrying(row) || rows.details.get(key) !== undefined || visited.has(key)) return;
      visited.add(key);
      visit(row, { reason: '', time: rows.streaks.get(key)?.since ?? 0 });
    },
  );
}

type Visit = (row: number, detail: RowDetail) => void;

/** Returns how many rows it has visited. */
async function eachDetail(
  subscription: AppliedSubscription,
  isWanted: (row: number) => boolean,
  visit: Visit,
): Promise<number> {
  const { rows } = subscription.applied;
  const slices = new Walk(subscription);
  let [seen, visited] = [0, 0];
  for (const [key] of rows.details.entries()) {
    if (seen++ % SIZES.walkParkedGroups === 0 && slices.over) await slices.next();
    const row = rows.find(key);
    const detail = row >= 0 && isWanted(row) ? rows.details.get(key) : undefined;
    if (detail === undefined) continue;
    visited++;
    visit(row, detail);
  }
  return visited;
}

function visitor(subscription: AppliedSubscription, take: Take): Visit {
  const { applied, state } = subscription;
  const findCause = causeFinder();
  return (at, detail) => {
    const key = applied.rows.key(at);
    // After a reset these rows are old, and the group may have left memory.
    if (key > UNGROUPED_KEY && !state.names.has(groupOfKey(key))) return;
    detail.cause ??= findCause(detail.reason, state.nameOf(key));
    const streak = applied.rows.isRetrying(at) ? applied.rows.streaks.get(key) : undefined;
    const parking = { key, cause: detail.cause, time: detail.time, since: streak?.since || detail.time };
    const row = applied.rows.row(at);
    const isEmpty = key !== UNGROUPED_KEY && state.records.lastOffset(groupOfKey(key)) < state.lowWatermark;
    take(parking, row, isEmpty ? 0 : Math.max(0, waiting(subscription, key, row)));
  };
}
