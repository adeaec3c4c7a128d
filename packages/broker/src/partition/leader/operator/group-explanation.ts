/** Answers why a group is where it is, and what happens next. */

import {
  GROUP_STATE_DEAD_LETTERING,
  GROUP_STATE_DELAYED,
  GROUP_STATE_DRAINED,
  GROUP_STATE_HELD,
  GROUP_STATE_MOVING,
  GROUP_STATE_PARKED,
  GROUP_STATE_PAUSED,
  GROUP_STATE_READY,
  GROUP_STATE_WAITING_FOR_HOLDER,
  POISON_POLICY_SKIP,
} from '@seriatim/protocol';
import { about, count } from '@seriatim/protocol/words';
import { delayTime, monotonicOf } from '../../../contracts/node-time.ts';
import { type GroupExplanation, RETRY_FOREVER } from '../../../contracts/subscription.ts';
import { type GroupKey, UNGROUPED_KEY } from '../../state/group-key.ts';
import {
  FLAG_POSTPONED,
  FLAG_REPLACED,
  FLAG_SUSPECT,
  FLAGS_WAITING,
  type Row,
} from '../../state/subscription-rows.ts';
import { retryTimeLeft } from '../dispatch/retry-policy.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { DEATHS_MAX, deathsOf } from '../dispatch/suspects.ts';
import { orElse } from '../term/refusals.ts';
import { standingTag } from './group-etag.ts';
import { isHeadGone, pauseReasonOf, standingOf, stateOf } from './group-standing.ts';
import { headAhead, headSequenceOf } from './timer-ahead.ts';

/** A group's head, and which messages retention removed with it; empty: it is stored. */
interface ShownHead {
  readonly message: Uint8Array;
  readonly removed: string;
}
const NO_HEAD: ShownHead = { message: new Uint8Array(0), removed: '' };
const NEXT_IF_POSTPONED =
  'A consumer postponed it. After the delay it continues with its first waiting message.';
const NEXT_IF_MANY_RETRY = 'Many groups are retrying, so its next attempt waits for its turn.';
const NEXT_IF_SUSPECT =
  'A consumer crashed or hung while it had this message. To find the cause, consumers try such messages in turn, and this one still waits.';
const NEXT_IF_TIMER_IS_DUE =
  "It continues when its handler's timer changes are stored, and the timers that come first have fired.";

/** See PartitionAdministration.explain. */
export async function explain(
  dispatcher: SubscriptionDispatcher,
  key: GroupKey,
  isStuck: boolean = false,
): Promise<Omit<GroupExplanation, 'memory'> & { readonly standing: string }> {
  let row = await standingOf(dispatcher, key);
  // Other groups' messages leave gaps in the sequences of messages without a group. So only a read
  // shows whether one of them is left.
  const mayBeEmpty = key === UNGROUPED_KEY && stateOf(dispatcher, key, row) === GROUP_STATE_READY;
  if (mayBeEmpty && (await dispatcher.log.head(key, row.next)) === null)
    row = { ...row, settled: dispatcher.state.lastSequenceOf(key) };
  const waits = isStuck || (row.flags & FLAGS_WAITING) !== 0 || dispatcher.settings().paused;
  const showsHead = row.failures > 0 || (waits && row.settled < dispatcher.state.lastSequenceOf(key));
  const head = showsHead ? await headOf(dispatcher, key, row) : NO_HEAD;
  const state = stateOf(dispatcher, key, row);
  const group = dispatcher.groups.active.get(key);
  const postponed = state === GROUP_STATE_DELAYED && (row.flags & FLAG_POSTPONED) !== 0;
  const otherwise = nextOfGroup(dispatcher, key, state);
  const failingSinceMs = dispatcher.settings().retryForMilliseconds ? (row.streak?.since ?? 0) : 0;
  const next = postponed ? NEXT_IF_POSTPONED : otherwise;
  const { rows } = postponed ? dispatcher.progress : dispatcher.applied;
  const detail = rows.details.get(key) ?? dispatcher.progress.rows.details.get(key);
  const lease = state === GROUP_STATE_HELD ? (group?.lease ?? null) : null;
  const blocked =
    state === GROUP_STATE_PARKED || state === GROUP_STATE_PAUSED || state === GROUP_STATE_DEAD_LETTERING;
  const outlook = blocked ? next : `${next}${endOfRetries(dispatcher, row)}${crashNote(row)}`;
  return {
    standing: standingTag(dispatcher, key, row),
    routeEpoch: row.routeEpoch,
    state,
    sinceMs: lease?.since ?? (blocked || state === GROUP_STATE_DELAYED ? (detail?.time ?? 0) : 0),
    settledSequence: row.settled,
    headSequence: headSequenceOf(dispatcher, key, row),
    lastSequence: dispatcher.state.lastSequenceOf(key),
    failures: row.failures,
    failingSinceMs,
    consumer: lease?.holder.identity.consumer ?? '',
    tokenEpoch: lease === null ? 0 : dispatcher.tokenEpoch,
    tokenCounter: lease?.counter ?? 0,
    deliveredSequence: lease === null ? 0 : Math.max(lease.group.lastFound, lease.resumedTo),
    untilMs: untilOf(dispatcher, key, state),
    why: pauseReasonOf(dispatcher.applied, key) ?? detail?.reason ?? '',
    headMessage: head.message,
    headReplaced: (row.flags & FLAG_REPLACED) !== 0 && head.removed === '',
    postponed,
    next: head.removed === '' ? outlook : nextAfterRemoval(dispatcher, state, head.removed),
  };
}

function nextOfGroup(dispatcher: SubscriptionDispatcher, key: GroupKey, state: number): string {
  const { consumers, groups, progress, timers } = dispatcher;
  if (state === GROUP_STATE_HELD && groups.active.get(key)?.lease?.awaitsTrial) return NEXT_IF_SUSPECT;
  if (state !== GROUP_STATE_READY) return nextOf(dispatcher, state);
  if (timers?.waits(key) === true) return NEXT_IF_TIMER_IS_DUE;
  if (consumers.length > 0 && (progress.rows.flagsOf(key) & FLAG_SUSPECT) !== 0) return NEXT_IF_SUSPECT;
  const waitsAsRetry = groups.active.has(key) ? groups.declined.has(key) : groups.dueRetries.has(key);
  if (consumers.length > 0 && waitsAsRetry) return NEXT_IF_MANY_RETRY;
  return nextOf(dispatcher, GROUP_STATE_READY);
}

function endOfRetries({ clock, settings }: SubscriptionDispatcher, { streak }: Row): string {
  const { poisonPolicy, retryForMilliseconds = 0 } = settings();
  if (retryForMilliseconds === 0 || !streak?.since) return '';
  if (retryForMilliseconds === RETRY_FOREVER) return ' The retries have no time limit.';
  const left = retryTimeLeft(clock, retryForMilliseconds, streak);
  const result =
    poisonPolicy === POISON_POLICY_SKIP ? 'it goes to the dead-letter topic' : 'the group is parked';
  return ` If the message ${left > 0 ? `still fails in ${about(left)}` : 'fails again'}, ${result}.`;
}

/** Crashes have their own limit, so the time of the retries would mislead. */
function crashNote(row: Row): string {
  const deaths = deathsOf(row);
  if (deaths === 0) return '';
  return ` Crashes or hangs of its consumer in a row: ${deaths}. After ${Math.max(1, DEATHS_MAX - deaths)} more, the retries end.`;
}

/** The message that consumers get as the group's head. It is empty if it can't be read now. */
async function headOf(dispatcher: SubscriptionDispatcher, key: GroupKey, row: Row): Promise<ShownHead> {
  const { applied, log, state } = dispatcher;
  const timer = await headAhead(dispatcher, key, row).catch(orElse(undefined));
  if (timer !== null)
    return { ...NO_HEAD, message: applied.rows.replacements.get(key) ?? timer?.message ?? NO_HEAD.message };
  const first = await log.head(key, row.next).catch(orElse(undefined));
  if (first === undefined || !isHeadGone(key, row, first, state.lowWatermark)) {
    return { message: applied.rows.replacements.get(key) ?? first?.message ?? NO_HEAD.message, removed: '' };
  }
  if (row.failures === 0) return NO_HEAD;
  const last = first === null ? dispatcher.state.lastSequenceOf(key) : first.sequence - 1;
  const later = key === UNGROUPED_KEY ? 0 : last - row.settled - 1;
  return {
    ...NO_HEAD,
    removed: later > 0 ? `the failed message and ${count(later, 'later one')}` : 'the failed message',
  };
}

function nextAfterRemoval(dispatcher: SubscriptionDispatcher, state: number, removed: string): string {
  const next =
    state === GROUP_STATE_PARKED
      ? 'The group waits for an operator. Retry and skip both continue with its next stored message.'
      : state === GROUP_STATE_PAUSED
        ? nextOf(dispatcher, state)
        : 'The group continues with its next stored message.';
  return `Retention removed ${removed}. ${next}`;
}

/** When the state ends by itself, milliseconds since 1970; 0: it does not. */
export function untilOf(dispatcher: SubscriptionDispatcher, key: GroupKey, state: number): number {
  const { clock } = dispatcher;
  const wall = (monotonic: number): number =>
    Math.max(0, Math.round(clock.wallTime() + monotonic - clock.now()));
  switch (state) {
    case GROUP_STATE_HELD:
    case GROUP_STATE_WAITING_FOR_HOLDER:
      return wall(dispatcher.groups.active.get(key)?.lease?.deadline ?? dispatcher.recovery.waitsUntil(key));
    case GROUP_STATE_DELAYED:
      return wall(monotonicOf(clock, dispatcher.groups.delays.get(key) ?? delayTime(clock)));
    default:
      return 0;
  }
}

/** What happens next to a group in this state, for people. */
export function nextOf(dispatcher: SubscriptionDispatcher, state: number): string {
  const consumers = dispatcher.consumers.length;
  const { hindrance } = dispatcher.letters;
  switch (state) {
    case GROUP_STATE_DRAINED:
      return 'The next message that is stored goes to a free consumer.';
    case GROUP_STATE_HELD:
      return 'Its holder settles its messages. If the lease ends before that, another consumer gets the group.';
    case GROUP_STATE_DELAYED:
      return 'After the delay the failed message is delivered again, and then the later ones.';
    case GROUP_STATE_PARKED:
      return 'It waits until an operator resolves it: retry, skip, replace or discard.';
    case GROUP_STATE_PAUSED:
      return 'It waits until an operator resumes it or the subscription.';
    case GROUP_STATE_DEAD_LETTERING:
      return hindrance === null
        ? 'When its head is stored in the dead-letter topic, the group continues with the next message.'
        : `The dead-letter topic answers ${hindrance}. The broker repeats the write until the head is stored; then the group continues.`;
    case GROUP_STATE_WAITING_FOR_HOLDER:
      return 'Its holder may resume its lease. If it does not, another consumer gets the group.';
    case GROUP_STATE_MOVING:
      return 'It continues here when its messages in its earlier partition are settled.';
    default:
      return consumers === 0
        ? 'No consumer is attached to this partition; the first one that comes gets the group.'
        : `${consumers === 1 ? 'The consumer' : `One of ${consumers} consumers`} gets it as soon as it asks for more messages.`;
  }
}
