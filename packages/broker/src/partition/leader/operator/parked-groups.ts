import { causeFinder, type causeOf } from '../../../contracts/causes.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import { type GroupKey, groupOfKey, UNGROUPED_KEY } from '../../state/group-key.ts';
import { FLAG_PARKED, type Row } from '../../state/subscription-rows.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { Walk } from '../term/walk.ts';
import { waiting } from './group-outcome.ts';

/** The last failure of a parked or retrying group. */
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

type Take = (parking: Parking, row: Row, waiting: number) => void;

/** Calls `take` for each group whose parking is committed, in as many turns as needed. */
export async function eachParked(subscription: AppliedSubscription, take: Take): Promise<void> {
  const { rows } = subscription.applied;
  if (rows.parked > 0) await eachFailed(subscription, (row) => (rows.flags(row) & FLAG_PARKED) !== 0, take);
}

/** As {@link eachParked}, for the retrying groups. */
export async function eachRetrying(subscription: AppliedSubscription, take: Take): Promise<void> {
  const { rows } = subscription.applied;
  if (rows.retrying > 0) await eachFailed(subscription, (row) => rows.isRetrying(row), take);
}

async function eachFailed(
  subscription: AppliedSubscription,
  isWanted: (row: number) => boolean,
  take: Take,
): Promise<void> {
  const { applied, state } = subscription;
  const { rows } = applied;
  const slices = new Walk(subscription);
  const findCause = causeFinder();
  let seen = 0;
  for (const [key] of rows.details.entries()) {
    if (seen++ % SIZES.walkParkedGroups === 0 && slices.over) await slices.next();
    const at = rows.find(key);
    const detail = at >= 0 && isWanted(at) ? rows.details.get(key) : undefined;
    if (detail === undefined) continue;
    let parking = parkings.get(detail);
    if (parking === undefined) {
      // After a reset these rows are old, and the group may have left memory.
      if (key > UNGROUPED_KEY && !state.names.has(groupOfKey(key))) continue;
      const group = state.nameOf(key);
      parking = { key, group, cause: findCause(detail.reason, group), time: detail.time };
      parkings.set(detail, parking);
    }
    const row = rows.row(at);
    const isEmpty = key !== UNGROUPED_KEY && state.records.lastOffset(groupOfKey(key)) < state.lowWatermark;
    take(parking, row, isEmpty ? 0 : Math.max(0, waiting(subscription, key, row)));
  }
}
