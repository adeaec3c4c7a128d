/**
 * The rule for suspects. A suspect is a head that was unsettled when its holder died or hung. After
 * 1, 2, 3, 4 and 5 deaths in a row, a consumer runs 64, 16, 4, 1 and 1 such heads at once. The sixth
 * death applies the poison policy. An attempt that the consumer survives sets the count to 0.
 */

import { crc32 } from '@seriatim/bytes';
import { SUSPECT_ROOM } from '@seriatim/protocol';
import {
  FLAG_SUSPECT,
  FLAGS_OF_EARLIER_DEATHS,
  ONE_EARLIER_DEATH,
  type Row,
} from '../../state/subscription-rows.ts';
import type { Lease } from './lease.ts';
import type { LeaseHolder } from './lease-holder.ts';

/** A head runs apart from all other suspects at the last two, so no bystander gets this far. */
export const DEATHS_MAX = 6;
/** Each death divides the number of suspects that run together by this. */
const WEIGHT_GROWTH = 4;
/**
 * A consumer that does not announce which suspect it handles waits up to this long for its first
 * suspect. The wait differs between partitions. So the consumer seldom holds suspects of two
 * partitions when one suspect kills it.
 */
export const SPREAD_MILLISECONDS = 5_000;

/** Deaths in a row. The first one sets the flag, and each later one counts as a failure too. */
export function deathsOf({ flags, streak }: Row): number {
  return (flags & FLAG_SUSPECT) === 0 ? 0 : 1 + (streak?.crashes ?? 0);
}

/** How much of a consumer's room for suspects the row's head takes; 0: it is no suspect. */
export function weightOf(row: Row): number {
  const deaths = deathsOf(row);
  return deaths === 0 ? 0 : Math.min(SUSPECT_ROOM, WEIGHT_GROWTH ** (deaths - 1));
}

/** The room that the consumer has left in this partition. More suspects would only wait there. */
export function roomOf({ suspects }: LeaseHolder): number {
  let room = SUSPECT_ROOM;
  for (const { suspectWeight } of suspects) room -= suspectWeight;
  return room;
}

/** The row after an attempt that the consumer has survived. The head keeps its attempt number. */
export function afterSurvival(row: Row): Row {
  if ((row.flags & FLAG_SUSPECT) === 0) return row;
  const flags = row.flags & ~FLAG_SUSPECT;
  if ((flags & FLAGS_OF_EARLIER_DEATHS) === FLAGS_OF_EARLIER_DEATHS)
    return { ...row, flags, failures: row.failures + 1 };
  return { ...row, flags: flags + ONE_EARLIER_DEATH };
}

/** Sets when a new consumer can get its first suspect. Returns the milliseconds until then. */
export function admitLater(consumer: LeaseHolder, partition: number, now: number): number {
  const { identity } = consumer;
  const wait = identity.announces ? 0 : crc32(`${partition}/${identity.session}`) % SPREAD_MILLISECONDS;
  consumer.suspectsFrom = now + wait;
  return wait;
}

/**
 * Call it when the suspect was settled or removed. Any message of its task might have been the
 * cause, so the rest comes one by one. See also GroupQueues.behindSuspects.
 */
export function clearSuspicion(lease: Lease): void {
  const { holder } = lease;
  lease.suspect = 'no';
  lease.group.singleMessages = (holder.sink.taskMessages || 1) - 1;
  holder.suspects.delete(lease);
}

/**
 * Call it when a consumer has died or hung. Without announcements, each suspect that it got counts
 * as begun, unless the consumer had hung before.
 */
export function noteInHand({ identity, suspects, stalled }: LeaseHolder): void {
  if (identity.announces || stalled) return;
  for (const lease of suspects) if (lease.group.inFlightMessages > 0) lease.suspect = 'begun';
}
