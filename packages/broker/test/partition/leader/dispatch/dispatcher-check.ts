/**
 * What must hold in a leader's memory of a subscription whatever happened: every record that was
 * scanned is somewhere, and nothing waits for nothing.
 */

import type { ActiveGroup } from '../../../../src/partition/leader/dispatch/active-group.ts';
import { NO_RUN, type RunList } from '../../../../src/partition/leader/dispatch/collections/run-pool.ts';
import type { SubscriptionDispatcher } from '../../../../src/partition/leader/dispatch/subscription-dispatcher.ts';
import { knownRow } from '../../../../src/partition/leader/operator/group-standing.ts';
import {
  FLAG_BEHIND,
  FLAG_SUSPECT,
  FLAGS_BLOCKING,
} from '../../../../src/partition/state/subscription-rows.ts';

/** A record as stored, of the group with this key. */
export interface KnownRecord {
  readonly key: number;
  readonly offset: number;
  readonly sequence: number;
}

/** Records below the scan position that `settled` does not reach and that nobody would deliver. */
export function lostRecords(
  dispatcher: SubscriptionDispatcher,
  records: readonly KnownRecord[],
  settled: (key: number) => number,
): string[] {
  return records
    .filter(({ key, offset, sequence }) => offset < dispatcher.window.end && sequence > settled(key))
    .filter((record) => !isKept(dispatcher, record))
    .map(({ key, offset, sequence }) => `group ${key} sequence ${sequence} at ${offset} is in no place`);
}

function isKept(dispatcher: SubscriptionDispatcher, { key, offset }: KnownRecord): boolean {
  const { groups, progress } = dispatcher;
  const row = progress.rows.find(key);
  const behind = row >= 0 && (progress.rows.flags(row) & FLAG_BEHIND) !== 0;
  const group = groups.active.get(key);
  if (group === undefined) return behind && progress.rows.next(row) <= offset;
  if (group.settled < 0) return !behind || group.catchUp;
  if (covers(dispatcher, group.inFlight, offset) || covers(dispatcher, group.readAhead, offset)) return true;
  return group.catchUp && behind && group.readFrom <= offset;
}

function covers(dispatcher: SubscriptionDispatcher, list: RunList, offset: number): boolean {
  const { pool } = dispatcher;
  for (let run = list.first; run !== NO_RUN; run = pool.next[run] as number) {
    const first = pool.offset[run] as number;
    if (offset >= first && offset < first + (pool.count[run] as number)) return true;
  }
  return false;
}

/** Records that a group has read ahead although the scan has not reached them. */
export function readPastScan(
  dispatcher: SubscriptionDispatcher,
  records: readonly KnownRecord[],
): KnownRecord[] {
  return records.filter(({ key, offset }) => {
    const group = dispatcher.groups.active.get(key);
    return (
      group !== undefined && offset >= dispatcher.window.end && covers(dispatcher, group.readAhead, offset)
    );
  });
}

/** Keys of the groups whose phase and row disagree on whether the group is behind. */
export function phasesAgainstRows({ groups, progress }: SubscriptionDispatcher): number[] {
  const isBehind = (key: number): boolean => (progress.rows.flagsOf(key) & FLAG_BEHIND) !== 0;
  return [...groups.active.values()]
    .filter(({ key, phase, settled }) => settled >= 0 && isBehind(key) === (phase === 'ordinary'))
    .map(({ key }) => key);
}

/** How many of the records are settled, counted one by one. */
export function settledRecords(dispatcher: SubscriptionDispatcher, records: readonly KnownRecord[]): number {
  return records.filter(({ key, offset, sequence }) => {
    const known = knownRow(dispatcher, key);
    return known === null ? offset < dispatcher.window.end : sequence <= known.settled;
  }).length;
}

/**
 * Groups that nothing would ever move, although a consumer with credit is there and all is quiet.
 */
export function stuckGroups(
  dispatcher: SubscriptionDispatcher,
  records: readonly KnownRecord[],
  settled: (key: number) => number,
): string[] {
  if (!dispatcher.consumers.some((consumer) => consumer.hasCredit)) return [];
  const keys = new Set(records.filter(({ key, sequence }) => sequence > settled(key)).map(({ key }) => key));
  return [...keys].filter((key) => !mayRest(dispatcher, key)).map((key) => `group ${key} is stuck`);
}

function mayRest(dispatcher: SubscriptionDispatcher, key: number): boolean {
  const { groups, progress, recovery } = dispatcher;
  const row = progress.rows.find(key);
  if (row >= 0 && (progress.rows.flags(row) & FLAGS_BLOCKING) !== 0) return true;
  // Each consumer has as many suspects as it may.
  const full = dispatcher.consumers.every((one) => !one.hasCredit || one.suspects.size >= one.suspectsMax);
  if (row >= 0 && (progress.rows.flags(row) & FLAG_SUSPECT) !== 0 && full) return true;
  if (groups.delays.get(key) !== undefined || recovery.waitsUntil(key) > 0) return true;
  const group: ActiveGroup | undefined = groups.active.get(key);
  if (group === undefined || group.lease === null) return false;
  return group.inFlightMessages > 0 || !group.lease.holder.hasCredit;
}
