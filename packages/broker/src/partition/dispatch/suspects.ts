/**
 * Suspects: groups whose head was not settled when their holder died or hung. One of these messages
 * may be the cause, but nobody knows which. So none of them counts a failure. Each suspect is
 * delivered again with its head only, until the head is settled. If a consumer dies again, only the
 * suspects that it was handling count a failure.
 */
import { crc32 } from '@seriatim/bytes';
import type { ConsumerAttachment } from './consumer-attachment.ts';
import type { GroupQueues } from './group-queues.ts';
import type { Lease } from './lease.ts';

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

/** A consumer was attached: notes when it may have its first suspect. */
export function admitLater(consumer: ConsumerAttachment): void {
  const { dispatcher, identity } = consumer;
  const { clock, partition } = dispatcher.options;
  const wait = identity.announces ? 0 : crc32(`${partition}/${identity.session}`) % SPREAD_MILLISECONDS;
  consumer.suspectsFrom = clock.now() + wait;
  if (identity.announces) consumer.suspectsMax = SUSPECTS_MAX;
  if (wait > 0) clock.after(wait, () => consumer.dispatcher.wake());
}

/**
 * Gives a consumer leases of up to `share` suspects, within its credit and its limit. Then their
 * heads are read.
 */
export function giveSuspects(groups: GroupQueues, consumer: ConsumerAttachment, share: number): void {
  const { clock, heldBack } = groups.options;
  if (groups.suspects.length === 0 || clock.now() < consumer.suspectsFrom) return;
  let left = Math.min(share, consumer.sink.creditMessages);
  while (left > 0 && consumer.suspects.size < consumer.suspectsMax) {
    const key = groups.suspects.shift();
    if (key < 0) return;
    const group = groups.createFromRow(key);
    if (group === null) continue;
    if (heldBack(group)) {
      // The group is offered again when nobody waits for its earlier holder any more.
      groups.active.delete(key);
      continue;
    }
    groups.grantLease(group, consumer);
    groups.offer(group);
    left--;
  }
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
export function noteInHand({ identity, suspects, stalled }: ConsumerAttachment): void {
  if (identity.announces) return;
  const given = [...suspects].filter(({ group }) => group.inFlightMessages > 0);
  for (const lease of given) lease.suspect = given.length === 1 && !stalled ? 'begun' : 'given';
}
