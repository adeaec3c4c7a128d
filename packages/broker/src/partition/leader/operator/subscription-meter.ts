import { causeOf, EXAMPLES_MAX, largestCauses } from '../../../contracts/causes.ts';
import type { CauseFigures, StuckGroups, SubscriptionFigures } from '../../../contracts/repair.ts';
import { type GroupKey, groupOfKey } from '../../state/group-key.ts';
import { backlogOf } from '../dispatch/backlog.ts';
import type { Lease } from '../dispatch/lease.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { type AppliedSubscription, eachParked, eachRetrying } from './parked-groups.ts';

const CAUSES_MAX = 50;
/** A dead letter is reported for this long. */
const DEAD_LETTER_MILLISECONDS: number = 10 * 60_000;
/** Rates over a longer time say nothing about the present. */
const RATE_MILLISECONDS_MAX = 60_000;
/** A held group is stuck after this time without an acknowledgement, and after two lease times. */
const STUCK_MILLISECONDS_MIN = 60_000;

/** A subscription's position at one time. */
interface Reading {
  readonly at: number;
  readonly done: number;
  readonly stored: number;
}

/** The figures that need no survey and no outbox. */
type MeterFigures = Omit<SubscriptionFigures, 'groupsBlocked' | 'groupsReady' | 'oldestUnsettledMs'>;

/** Counts the messages that these groups got after they moved away. */
export type CountLater = (keys: readonly GroupKey[]) => Promise<ReadonlyMap<GroupKey, number>>;

/** Gives the figures of a partition's subscriptions. It costs nothing while nobody asks. */
export class SubscriptionMeter {
  readonly #last = new WeakMap<SubscriptionDispatcher, Reading>();

  async figures(dispatcher: SubscriptionDispatcher, countLater: CountLater): Promise<MeterFigures> {
    const failed = await failedFigures(dispatcher, countLater);
    const { applied, clock, state } = dispatcher;
    const now = { at: clock.now(), done: dispatcher.progress.done, stored: state.nextOffset };
    const last = this.#last.get(dispatcher) ?? now;
    this.#last.set(dispatcher, now);
    const elapsed = now.at - last.at;
    const ratesUnknown = elapsed <= 0 || elapsed >= RATE_MILLISECONDS_MAX;
    const rate = (messages: number): number => (ratesUnknown ? 0 : Math.max(0, (messages * 1_000) / elapsed));
    const { unsettled, lost } = dispatcher.totals;
    return {
      id: applied.id,
      unsettled,
      lost,
      ...failed,
      deadLetterCause: deadLetterCause(dispatcher),
      deaths: dispatcher.settlements.deaths.report(),
      groupsRunning: dispatcher.groups.leases.size,
      consumers: dispatcher.consumers.length,
      storedPerSecond: rate(now.stored - last.stored),
      settledPerSecond: rate(now.done - last.done),
      ratesUnknown,
      // An ended dispatcher keeps its leases, but their groups may have left memory.
      stuck: dispatcher.ended ? undefined : stuckGroups(dispatcher),
    };
  }
}

/** The figures of a subscription without a dispatcher, from its replicated progress. */
export async function appliedFigures(
  subscription: AppliedSubscription,
  countLater: CountLater,
): Promise<MeterFigures> {
  const { applied, state } = subscription;
  return {
    id: applied.id,
    ...(await failedFigures(subscription, countLater)),
    ...backlogOf(state, applied),
    consumers: 0,
    storedPerSecond: 0,
    settledPerSecond: 0,
    ratesUnknown: true,
  };
}

async function failedFigures(
  subscription: AppliedSubscription,
  countLater: CountLater,
): Promise<
  Pick<
    SubscriptionFigures,
    'groupsParked' | 'parkedMessages' | 'causes' | 'groupsRetrying' | 'retryingCauses' | 'failuresMax'
  >
> {
  const moved = new Map<GroupKey, Tally>();
  const { causes: parked } = await causesOf(subscription, eachParked, moved);
  const { causes: retrying, failuresMax } = await causesOf(subscription, eachRetrying, moved);
  if (moved.size > 0) {
    const later = await countLater([...moved.keys()]);
    for (const [key, tally] of moved) tally.waiting += later.get(key) ?? 0;
  }
  return {
    groupsParked: parked.reduce((sum, { groups }) => sum + groups, 0),
    parkedMessages: parked.reduce((sum, { waiting }) => sum + waiting, 0),
    causes: largestCauses(parked, CAUSES_MAX),
    groupsRetrying: subscription.applied.rows.retrying,
    retryingCauses: largestCauses(retrying, CAUSES_MAX),
    failuresMax,
  };
}

type Tally = { -readonly [Figure in keyof CauseFigures]: CauseFigures[Figure] };

/** Adds each group that has moved away to `moved`, with the figures of its cause. */
async function causesOf(
  subscription: AppliedSubscription,
  each: typeof eachParked,
  moved: Map<GroupKey, Tally>,
): Promise<{ readonly causes: CauseFigures[]; readonly failuresMax: number }> {
  const causes = new Map<string, Tally>();
  let failuresMax = 0;
  await each(subscription, ({ cause, key, since, time }, row, waiting) => {
    failuresMax = Math.max(failuresMax, row.failures);
    let tally = causes.get(cause.id);
    if (tally === undefined) {
      tally = { ...cause, groups: 0, waiting: 0, firstMs: since, lastMs: time, examples: [] };
      causes.set(cause.id, tally);
    }
    if (subscription.state.former.has(groupOfKey(key))) moved.set(key, tally);
    tally.groups++;
    tally.waiting += waiting;
    tally.firstMs = Math.min(tally.firstMs, since);
    tally.lastMs = Math.max(tally.lastMs, time);
    if (tally.groups <= EXAMPLES_MAX) tally.examples = [...tally.examples, subscription.state.nameOf(key)];
  });
  return { causes: [...causes.values()], failuresMax };
}

function deadLetterCause({ clock, letters: { last } }: SubscriptionDispatcher): string | undefined {
  if (last === null || clock.now() - last.at > DEAD_LETTER_MILLISECONDS) return undefined;
  return causeOf(last.reason, last.group).text;
}

/** Finds the groups whose handlers seem to hang. */
export function stuckGroups({
  clock,
  groups,
  settings,
  state,
}: SubscriptionDispatcher): StuckGroups | undefined {
  const now = clock.now();
  const limit = Math.max(STUCK_MILLISECONDS_MIN, 2 * settings().leaseMilliseconds);
  let count = 0;
  let longest: Lease | undefined;
  for (const lease of groups.leases.values()) {
    if (lease.awaitsTrial || now - lease.progressAt < limit) continue;
    count++;
    if (longest === undefined || lease.progressAt < longest.progressAt) longest = lease;
  }
  if (longest === undefined) return undefined;
  const { group, holder, progressAt } = longest;
  const milliseconds = Math.round(now - progressAt);
  return { groups: count, group: state.nameOf(group.key), consumer: holder.identity.consumer, milliseconds };
}
