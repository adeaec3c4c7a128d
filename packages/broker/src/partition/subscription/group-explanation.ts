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
} from '@seriatim/protocol';
import type { GroupExplanation } from '../../subscription-contracts.ts';
import { lastSequence, standingOf, stateOf } from './group-standing.ts';
import type { SubscriptionDispatcher } from './subscription-dispatcher.ts';

/** See PartitionAdministration.explain. */
export async function explain(dispatcher: SubscriptionDispatcher, key: number): Promise<GroupExplanation> {
  let row = await standingOf(dispatcher, key);
  // Other groups' messages leave gaps in the sequences of messages without a group. So only a read
  // shows whether one of them is left.
  const mayBeDrained = key === 0 && stateOf(dispatcher, key, row) === GROUP_STATE_READY;
  if (mayBeDrained && (await dispatcher.options.log.head(key, row.next)) === null)
    row = { ...row, settled: lastSequence(dispatcher, key) };
  const state = stateOf(dispatcher, key, row);
  const group = dispatcher.groups.active.get(key);
  const detail =
    dispatcher.options.applied.rows.details.get(key) ?? dispatcher.progress.rows.details.get(key);
  const lease = state === GROUP_STATE_HELD ? (group?.lease ?? null) : null;
  const blocked =
    state === GROUP_STATE_PARKED || state === GROUP_STATE_PAUSED || state === GROUP_STATE_DEAD_LETTERING;
  return {
    routeEpoch: row.routeEpoch,
    state,
    sinceMs: lease?.since ?? (blocked || state === GROUP_STATE_DELAYED ? (detail?.time ?? 0) : 0),
    settledSequence: row.settled,
    lastSequence: lastSequence(dispatcher, key),
    failures: row.failures,
    consumer: lease?.holder.identity.consumer ?? '',
    tokenEpoch: lease === null ? 0 : dispatcher.options.tokenEpoch,
    tokenCounter: lease?.counter ?? 0,
    deliveredSequence: lease === null ? 0 : Math.max(lease.group.lastFound, lease.resumedTo),
    untilMs: untilOf(dispatcher, key, state),
    why: detail?.reason ?? '',
    headMessage: row.failures === 0 ? new Uint8Array(0) : await headOf(dispatcher, key, row.next),
    next: nextOf(dispatcher, state),
  };
}

/** The message that consumers get as the group's head; empty if it can't be read now. */
async function headOf({ options }: SubscriptionDispatcher, key: number, offset: number): Promise<Uint8Array> {
  const replacement = options.applied.rows.replacements.get(key);
  const head = replacement === undefined ? await options.log.head(key, offset).catch(() => null) : null;
  return replacement ?? head?.message ?? new Uint8Array(0);
}

/** When the state ends by itself, milliseconds since 1970; 0: it does not. */
function untilOf(dispatcher: SubscriptionDispatcher, key: number, state: number): number {
  const { clock } = dispatcher.options;
  const wall = (monotonic: number): number =>
    Math.max(0, Math.round(clock.wallTime() + monotonic - clock.now()));
  switch (state) {
    case GROUP_STATE_HELD:
    case GROUP_STATE_WAITING_FOR_HOLDER:
      return wall(dispatcher.groups.active.get(key)?.lease?.deadline ?? dispatcher.recovery.waitsUntil(key));
    case GROUP_STATE_DELAYED:
      return wall(dispatcher.groups.delays.get(key) ?? clock.now());
    default:
      return 0;
  }
}

function nextOf(dispatcher: SubscriptionDispatcher, state: number): string {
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
        : `One of ${consumers} consumers gets it as soon as it asks for more messages.`;
  }
}
