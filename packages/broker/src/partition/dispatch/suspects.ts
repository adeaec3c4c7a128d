/**
 * Suspects: groups whose head was not settled when their holder died or hung. One of these messages
 * may be the cause, but nobody knows which. So none of them counts a failure. Each suspect is
 * delivered again with its head only, until the head is settled. If a consumer dies again, only the
 * suspects that it was handling count a failure.
 */

import { crc32 } from '@seriatim/bytes';
import type { Lease } from './lease.ts';
import type { LeaseHolder } from './lease-holder.ts';

/**
 * Suspects that one consumer holds at the same time. A consumer that does not announce what it
 * handles begins with one. It may hold one more for each suspect that it settles.
 */
const SUSPECTS_MAX = 64;
/**
 * A consumer that does not announce what it handles gets its first suspect within this time,
 * milliseconds, in each partition at another moment. So it seldom has suspects of two partitions
 * when one of them kills it.
 */
export const SPREAD_MILLISECONDS = 5_000;

/** Notes when a new consumer may have its first suspect. Returns the milliseconds until then. */
export function admitLater(consumer: LeaseHolder, partition: number, now: number): number {
  const { identity } = consumer;
  const wait = identity.announces ? 0 : crc32(`${partition}/${identity.session}`) % SPREAD_MILLISECONDS;
  consumer.suspectsFrom = now + wait;
  if (identity.announces) consumer.suspectsMax = SUSPECTS_MAX;
  return wait;
}

/** The head was settled, or is gone: its group is an ordinary one. */
export function clearSuspicion(lease: Lease): void {
  const { holder } = lease;
  lease.suspect = 'no';
  holder.suspects.delete(lease);
  holder.suspectsMax = Math.min(SUSPECTS_MAX, holder.suspectsMax + 1);
}

/**
 * Notes which suspect a consumer was handling when it died or hung. A consumer that announces this
 * needs no note. If it has several suspects, nobody can tell which one it was. If it hung before it
 * got its suspect, it was not handling that one.
 */
export function noteInHand({ identity, suspects, stalled }: LeaseHolder): void {
  if (identity.announces) return;
  const given = [...suspects].filter(({ group }) => group.inFlightMessages > 0);
  for (const lease of given) lease.suspect = given.length === 1 && !stalled ? 'begun' : 'given';
}
