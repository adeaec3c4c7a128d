/** How far a subscription is behind, as a whole and group by group. */

import { GROUP_STATE_PAUSED, GROUP_STATE_READY } from '@seriatim/protocol';
import type { PartitionLagStatus } from '../../../contracts/subscription.ts';
import { FirstItems } from '../../../runtime/first-items.ts';
import type { Sleepers } from '../../sleep/sleeping-groups.ts';
import { EVERY_GROUP, type GroupKey, groupOfKey, UNGROUPED_KEY } from '../../state/group-key.ts';
import { nameIn } from '../../state/sleep-record.ts';
import { FLAG_BEHIND, FLAG_PARKED, NO_ROW } from '../../state/subscription-rows.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { orElse } from '../term/refusals.ts';
import { Walk } from '../term/walk.ts';
import { knownRow, stateOf } from './group-standing.ts';

/** Records after the scan position that are read to find the groups with the largest lag. */
const LOOK_RECORDS_MAX = 262_144;

/** See PartitionAdministration.lag. */
export async function subscriptionLag(
  dispatcher: SubscriptionDispatcher,
  topGroups: number,
  recordsMax: number = LOOK_RECORDS_MAX,
): Promise<Omit<PartitionLagStatus, 'groupsBlocked'>> {
  const { state, clock } = dispatcher;
  const { groupsBehind, groupsParked, firstBehind } = await countGroups(dispatcher);
  const oldest = await oldestTimestamp(dispatcher, firstBehind);
  const unseen = topGroups > 0 ? await unseenGroups(dispatcher, recordsMax) : null;
  let groupsHeld = 0;
  for (const { waiting } of dispatcher.groups.leases.values()) if (!waiting) groupsHeld++;
  return {
    ...dispatcher.totals,
    removedBeforeStart: dispatcher.applied.removedBeforeStart,
    unsent: dispatcher.unsent,
    floor: dispatcher.window.floor,
    highWatermark: state.nextOffset,
    groupsBehind,
    groupsParked,
    groupsRetrying: dispatcher.progress.rows.retrying,
    groupsHeld,
    consumers: dispatcher.consumers.length,
    consumerNames: dispatcher.consumers.map(({ identity }) => identity.consumer).sort(),
    oldestUnsettledMs: oldest === null ? 0 : Math.max(0, clock.wallTime() - oldest),
    top: unseen !== null ? await topOf(dispatcher, topGroups, unseen) : [],
  };
}

interface GroupCounts {
  groupsBehind: number;
  groupsParked: number;
  /** The group with stored messages that is furthest behind; null: none is. */
  firstBehind: { readonly key: GroupKey; readonly next: number } | null;
}

async function countGroups(dispatcher: SubscriptionDispatcher): Promise<GroupCounts> {
  const { rows } = dispatcher.progress;
  const { records, lowWatermark } = dispatcher.state;
  const counts: GroupCounts = { groupsBehind: 0, groupsParked: 0, firstBehind: null };
  await new Walk(dispatcher).each(
    () => rows.count,
    (row) => {
      if ((rows.flags(row) & FLAG_PARKED) !== 0) counts.groupsParked++;
      if ((rows.flags(row) & FLAG_BEHIND) === 0) return;
      counts.groupsBehind++;
      const key = rows.key(row);
      // Retention removed all messages of this group.
      if (key > UNGROUPED_KEY && records.lastOffset(groupOfKey(key)) < lowWatermark) return;
      const next = rows.next(row);
      if (next < (counts.firstBehind?.next ?? Number.POSITIVE_INFINITY)) {
        counts.firstBehind = { key, next };
      }
    },
  );
  return counts;
}

/** Time stamp of the oldest message that is not settled; null: there is none. */
async function oldestTimestamp(
  dispatcher: SubscriptionDispatcher,
  firstBehind: GroupCounts['firstBehind'],
): Promise<number | null> {
  const { log } = dispatcher;
  const { floor } = dispatcher.window;
  // If retention has passed the floor, the first messages that are left may be settled.
  const open = await log.findRun(EVERY_GROUP, floor, Number.POSITIVE_INFINITY, (run) => {
    const settledTo = knownRow(dispatcher, run.key)?.next ?? 0;
    return run.offset + run.count > settledTo ? run.timestamp : undefined;
  });
  const behind =
    firstBehind === null ? null : await log.head(firstBehind.key, firstBehind.next).catch(orElse(null));
  if (open === null || behind === null) return open ?? behind?.timestamp ?? null;
  return Math.min(open, behind.timestamp);
}

/** Groups that the scan has not met, by key. */
interface Unseen {
  /** The last sequence before the first unsettled message. */
  readonly settled: Map<GroupKey, number>;
  /** For those that sleep, the last sequence that was read. */
  readonly asleep: Map<GroupKey, number>;
}

async function unseenGroups(dispatcher: SubscriptionDispatcher, recordsMax: number): Promise<Unseen> {
  const { state, log } = dispatcher;
  const from = dispatcher.window.end;
  const unseen: Unseen = { settled: new Map(), asleep: new Map() };
  const to = Math.min(state.nextOffset, from + recordsMax);
  await log.findRun(EVERY_GROUP, from, to, (run) => {
    if (run.key === UNGROUPED_KEY) return;
    if (!unseen.settled.has(run.key)) unseen.settled.set(run.key, run.sequence - 1);
    if (!state.names.has(groupOfKey(run.key))) unseen.asleep.set(run.key, run.sequence + run.count - 1);
  });
  return unseen;
}

interface Lag {
  readonly key: GroupKey;
  readonly settled: number;
  readonly unsettled: number;
}

async function topOf(
  dispatcher: SubscriptionDispatcher,
  count: number,
  unseen: Unseen,
): Promise<PartitionLagStatus['top']> {
  const { rows } = dispatcher.progress;
  const slices = new Walk(dispatcher);
  const { asleep, settled } = unseen;
  for (const [key, group] of dispatcher.groups.active)
    if (key !== UNGROUPED_KEY && group.settled >= 0) settled.set(key, group.settled);
  await slices.each(
    () => rows.count,
    (row) => {
      const key = rows.key(row);
      const known = key === UNGROUPED_KEY ? null : knownRow(dispatcher, key);
      if (known !== null) settled.set(key, known.settled);
    },
  );
  const lagging = new FirstItems<Lag>(count, (a, b) => b.unsettled - a.unsettled || a.key - b.key);
  for (const [key, sequence] of settled) {
    if (slices.over) await slices.next();
    const unsettled = Math.max(dispatcher.state.lastSequenceOf(key), asleep.get(key) ?? 0) - sequence;
    if (unsettled > 0) lagging.add({ key, settled: sequence, unsettled });
  }
  const top = lagging.take();
  const groups = top.map(({ key }) => groupOfKey(key));
  if (groups.every((group) => dispatcher.state.names.has(group)))
    return described(dispatcher, top, new Map());
  return dispatcher.sleeping.byNumbers(groups, (sleepers) => described(dispatcher, top, sleepers));
}

/** Leaves out groups that have ended meanwhile. */
function described(
  dispatcher: SubscriptionDispatcher,
  top: readonly Lag[],
  sleepers: Sleepers,
): PartitionLagStatus['top'] {
  const groups = top.flatMap(({ key, unsettled, settled }, at) => {
    const record = sleepers.get(at);
    if (record !== undefined) {
      const state: number = dispatcher.settings().paused ? GROUP_STATE_PAUSED : GROUP_STATE_READY;
      return { group: nameIn(record), unsettled: record.lastSequence - settled, state };
    }
    if (!dispatcher.state.names.has(groupOfKey(key))) return [];
    const state = stateOf(dispatcher, key, knownRow(dispatcher, key) ?? { ...NO_ROW, settled });
    return { group: dispatcher.state.nameOf(key), unsettled, state };
  });
  // Sleeping groups were chosen by the messages that were read, and may have more.
  return groups.sort((a, b) => b.unsettled - a.unsettled);
}
