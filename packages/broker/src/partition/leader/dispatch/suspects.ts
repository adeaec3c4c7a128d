/**
 * A suspect is a head that was unsettled when its holder died or hung. Any of these heads might be
 * the cause, so none of them counts a failure yet. The group then delivers only its head, until the
 * head is settled. If a consumer dies again, only the suspects that it was handling count a
 * failure.
 *
 * Consumers try suspects with failures one at a time. In a long outage, one death would thus leave
 * one handler for all groups that time out. So with `retryFor`, a suspect without a counted crash
 * is tried together with others, and is *excused* if its holder survives a failure. A head has
 * few excuses, so that one which kills only some of its holders is still found.
 */

import { crc32 } from '@seriatim/bytes';
import type { SubscriptionSettings } from '../../../contracts/subscription.ts';
import { FLAG_SUSPECT, FLAGS_OF_EXCUSES, ONE_EXCUSE, type Row } from '../../state/subscription-rows.ts';
import type { Lease } from './lease.ts';
import type { LeaseHolder } from './lease-holder.ts';
import { CRASHES_MIN, crashesMax } from './retry-policy.ts';

/**
 * The most suspects that one consumer holds at a time. A consumer that does not announce which
 * suspect it handles starts with a limit of 1, which rises by 1 for each suspect that it settles.
 */
const SUSPECTS_MAX = 64;
/**
 * The most suspects that are tried alone, and that a consumer with announcements holds at a time.
 * More would only wait in its memory, while other consumers could try them.
 */
const ALONE_MAX = 2;
/**
 * A consumer that does not announce which suspect it handles waits up to this long for its first
 * suspect. The wait differs between partitions. So the consumer seldom holds suspects of two
 * partitions when one suspect kills it.
 */
export const SPREAD_MILLISECONDS = 5_000;
/** With `retryFor`, each failure whose number is a multiple of this can take back a crash. */
const FORGIVING_FAILURES = 8;
/** A head whose attempts are shorter is seldom in a handler by chance when its holder dies. */
const FORGIVING_MILLISECONDS_MIN = 1_000;

/** True if the row's head is a suspect that a survived failure would excuse. */
export function hasExcuse(settings: SubscriptionSettings, { flags, streak }: Row): boolean {
  if (!settings.retryForMilliseconds || (flags & FLAG_SUSPECT) === 0 || streak?.crashes) return false;
  return (flags & FLAGS_OF_EXCUSES) / ONE_EXCUSE < excusesMax(settings);
}

/**
 * Before its first suspicion and after each excuse, a head can kill the holder of another suspect,
 * which then counts a crash. These crashes alone must not end the other head's retries.
 */
const excusesMax = (settings: SubscriptionSettings): number =>
  Math.min(FLAGS_OF_EXCUSES / ONE_EXCUSE, crashesMax(settings) - CRASHES_MIN);

/** True if consumers try the row's suspect apart from all others, because it has failed before. */
export function isTriedAlone(settings: SubscriptionSettings, row: Row): boolean {
  if ((row.flags & FLAG_SUSPECT) === 0) return false;
  return (row.failures > 0 || (row.flags & FLAGS_OF_EXCUSES) !== 0) && !hasExcuse(settings, row);
}

/** True if the consumer can get one more suspect that is tried alone. */
export function takesAlone({ identity, suspects }: LeaseHolder): boolean {
  return !identity.announces || [...suspects].filter((lease) => lease.isTriedAlone).length < ALONE_MAX;
}

/**
 * The row of a head whose attempt has failed after `milliseconds` without a crash, before that
 * failure is counted. A suspect uses an excuse if it has one; the death still counts for its
 * attempt. A head that hangs is forgiven a crash now and then. Otherwise deaths with other causes
 * would add up during a long outage, and park it.
 */
export function afterSurvival(settings: SubscriptionSettings, before: Row, milliseconds: number): Row {
  const { failures, flags, streak } = before;
  if (!settings.retryForMilliseconds) return before;
  const forgives = (failures + 1) % FORGIVING_FAILURES === 0 && milliseconds >= FORGIVING_MILLISECONDS_MIN;
  const row =
    forgives && streak?.crashes ? { ...before, streak: { ...streak, crashes: streak.crashes - 1 } } : before;
  return hasExcuse(settings, row) ? { ...row, flags: (flags & ~FLAG_SUSPECT) + ONE_EXCUSE } : row;
}

/** Sets when a new consumer can get its first suspect. Returns the milliseconds until then. */
export function admitLater(consumer: LeaseHolder, partition: number, now: number): number {
  const { identity } = consumer;
  const wait = identity.announces ? 0 : crc32(`${partition}/${identity.session}`) % SPREAD_MILLISECONDS;
  consumer.suspectsFrom = now + wait;
  if (identity.announces) consumer.suspectsMax = SUSPECTS_MAX;
  return wait;
}

/**
 * Call it when the suspect was settled or removed. If its consumer handles tasks, any message of
 * the suspect's task might have caused the crash. So the rest of a task comes one by one, and the
 * next crash makes the right message a suspect.
 */
export function clearSuspicion(lease: Lease): void {
  const { holder } = lease;
  lease.suspect = 'no';
  lease.group.singleMessages = (holder.sink.taskMessages || 1) - 1;
  holder.suspects.delete(lease);
  holder.suspectsMax = Math.min(SUSPECTS_MAX, holder.suspectsMax + 1);
}

/**
 * Infers which suspect a consumer was handling when it died or hung, unless the consumer announces
 * that itself. A suspect counts as begun only if it was the consumer's only delivered suspect, and
 * the consumer had not already hung before.
 */
export function noteInHand({ identity, suspects, stalled }: LeaseHolder): void {
  if (identity.announces) return;
  const given = [...suspects].filter(({ group }) => group.inFlightMessages > 0);
  for (const lease of given) lease.suspect = given.length === 1 && !stalled ? 'begun' : 'given';
}
