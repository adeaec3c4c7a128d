import { addCause, largestCauses } from '../../../contracts/causes.ts';
import type { CauseFigures, StuckGroups, SubscriptionFigures } from '../../../contracts/repair.ts';
import type { Scope } from '../../../runtime/tasks/scope.ts';
import { TaskQueue } from '../../../runtime/tasks/task-queue.ts';
import { backlogOf } from '../dispatch/backlog.ts';
import type { Lease } from '../dispatch/lease.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { orElse } from '../term/refusals.ts';
import { type AppliedSubscription, eachParked } from './parked-groups.ts';
import { subscriptionLag } from './subscription-lag.ts';

const CAUSES_MAX = 50;
/** Finding the oldest message may read the disk, so it is done only this often. */
const AGE_MILLISECONDS = 5_000;
/** Rates over a longer time say nothing about the present. */
const RATE_MILLISECONDS_MAX = 60_000;
/** A held group is stuck after this time without an acknowledgement, and after two lease times. */
const STUCK_MILLISECONDS_MIN = 60_000;

/** A subscription's position at one time. */
interface Reading {
  readonly at: number;
  readonly done: number;
}

/** Gives the figures of a partition's subscriptions. It costs nothing while nobody asks. */
export class SubscriptionMeter {
  readonly #last = new WeakMap<SubscriptionDispatcher, Reading & { readonly stored: number }>();
  readonly #ages = new WeakMap<SubscriptionDispatcher, Reading & { readonly age: number }>();
  /** Subscriptions whose oldest message is looked for, one after the other. */
  readonly #due: TaskQueue<SubscriptionDispatcher>;

  constructor(term: Scope) {
    this.#due = new TaskQueue(term, 1, (dispatcher) => this.#measureAge(dispatcher));
  }

  async figures(dispatcher: SubscriptionDispatcher): Promise<SubscriptionFigures> {
    const parked = await parkedFigures(dispatcher);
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
      ...parked,
      oldestUnsettledMs: unsettled === 0 ? 0 : this.#age(dispatcher, now),
      consumers: dispatcher.consumers.length,
      storedPerSecond: rate(now.stored - last.stored),
      settledPerSecond: rate(now.done - last.done),
      ratesUnknown,
      // An ended dispatcher keeps its leases, but their groups may have left memory.
      stuck: dispatcher.ended ? undefined : stuckGroups(dispatcher),
    };
  }

  /** The last known age. It is measured again in the background. */
  #age(dispatcher: SubscriptionDispatcher, now: Reading): number {
    const known = this.#ages.get(dispatcher);
    const elapsed = now.at - (known?.at ?? Number.NEGATIVE_INFINITY);
    // Nothing was settled, so the oldest message is still the same.
    if (known?.done === now.done && known.age > 0) return Math.round(known.age + elapsed);
    if (elapsed > AGE_MILLISECONDS && !this.#due.has(dispatcher)) this.#due.add(dispatcher);
    this.#due.start();
    return elapsed < RATE_MILLISECONDS_MAX ? (known?.age ?? 0) : 0;
  }

  async #measureAge(dispatcher: SubscriptionDispatcher): Promise<void> {
    const { done } = dispatcher.progress;
    // The records may be unreadable now. The next measurement tries again.
    const lag = dispatcher.ended ? null : await subscriptionLag(dispatcher, 0).catch(orElse(null));
    this.#ages.set(dispatcher, { at: dispatcher.clock.now(), done, age: lag?.oldestUnsettledMs ?? 0 });
  }
}

/** The figures of a subscription without a dispatcher, from its replicated progress. */
export async function appliedFigures(subscription: AppliedSubscription): Promise<SubscriptionFigures> {
  const { applied, state } = subscription;
  return {
    id: applied.id,
    ...(await parkedFigures(subscription)),
    ...backlogOf(state, applied),
    oldestUnsettledMs: 0,
    consumers: 0,
    storedPerSecond: 0,
    settledPerSecond: 0,
    ratesUnknown: true,
  };
}

async function parkedFigures(
  subscription: AppliedSubscription,
): Promise<Pick<SubscriptionFigures, 'groupsParked' | 'parkedMessages' | 'causes'>> {
  const causes = new Map<string, CauseFigures>();
  let [groupsParked, parkedMessages] = [0, 0];
  await eachParked(subscription, ({ cause: { id, text }, group, time }, _row, waiting) => {
    groupsParked++;
    parkedMessages += waiting;
    addCause(causes, { id, text, groups: 1, waiting, firstMs: time, lastMs: time, examples: [group] });
  });
  return { groupsParked, parkedMessages, causes: largestCauses(causes.values(), CAUSES_MAX) };
}

/** Finds the groups whose handlers seem to hang. */
function stuckGroups({ clock, groups, settings, state }: SubscriptionDispatcher): StuckGroups | undefined {
  const now = clock.now();
  const limit = Math.max(STUCK_MILLISECONDS_MIN, 2 * settings().leaseMilliseconds);
  let count = 0;
  let longest: Lease | undefined;
  for (const lease of groups.leases.values()) {
    if (now - lease.progressAt < limit) continue;
    count++;
    if (longest === undefined || lease.progressAt < longest.progressAt) longest = lease;
  }
  if (longest === undefined) return undefined;
  const { group, holder, progressAt } = longest;
  const milliseconds = Math.round(now - progressAt);
  return { groups: count, group: state.nameOf(group.key), consumer: holder.identity.consumer, milliseconds };
}
