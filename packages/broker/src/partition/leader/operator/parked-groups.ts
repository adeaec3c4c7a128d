import { causeOf } from '../../../contracts/causes.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import { type GroupKey, groupOfKey, UNGROUPED_KEY } from '../../state/group-key.ts';
import { FLAG_PARKED, type Row } from '../../state/subscription-rows.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { Walk } from '../term/walk.ts';
import { waiting } from './group-outcome.ts';

export interface Parking {
  readonly key: GroupKey;
  readonly group: string;
  readonly cause: ReturnType<typeof causeOf>;
  readonly time: number;
}

/** A subscription's replicated progress in a partition. It needs no definition. */
export type AppliedSubscription = Pick<SubscriptionDispatcher, 'applied' | 'clock' | 'state' | 'term'>;

/** By the detail of a row, which is replaced when it changes. */
const parkings = new WeakMap<object, Parking>();

/** Calls `take` for each group whose parking is committed, in as many turns as needed. */
export async function eachParked(
  subscription: AppliedSubscription,
  take: (parking: Parking, row: Row, waiting: number) => void,
): Promise<void> {
  const { applied, state } = subscription;
  const { rows } = applied;
  if (rows.details.size === 0) return;
  const slices = new Walk(subscription);
  let seen = 0;
  for (const [key] of rows.details.entries()) {
    if (seen++ % SIZES.walkParkedGroups === 0 && slices.over) await slices.next();
    const detail = rows.details.get(key);
    if (detail === undefined || (rows.flagsOf(key) & FLAG_PARKED) === 0) continue;
    let parking = parkings.get(detail);
    if (parking === undefined) {
      // After a reset these rows are old, and the group may have left memory.
      if (key > UNGROUPED_KEY && !state.names.has(groupOfKey(key))) continue;
      const group = state.nameOf(key);
      parking = { key, group, cause: causeOf(detail.reason, group), time: detail.time };
      parkings.set(detail, parking);
    }
    const row = rows.row(rows.find(key));
    const isEmpty = key !== UNGROUPED_KEY && state.records.lastOffset(groupOfKey(key)) < state.lowWatermark;
    take(parking, row, isEmpty ? 0 : Math.max(0, waiting(subscription, key, row)));
  }
}
