import { Round } from '../../../runtime/tasks/round.ts';
import type { LogReader } from '../../read/log-reader.ts';
import { type GroupKey, groupOfKey, UNGROUPED_KEY } from '../../state/group-key.ts';
import { FLAG_BEHIND, FLAG_PARKED } from '../../state/subscription-rows.ts';
import type { PartitionSubscriptions } from '../dispatch/partition-subscriptions.ts';
import { countRemoved, LastRemoved } from '../dispatch/removed-records.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { orElse } from '../term/refusals.ts';
import { Walk } from '../term/walk.ts';
import { expiryIn } from './holds.ts';

type Shared = 'clock' | 'definitions' | 'hasExpiryLevel' | 'settings' | 'state' | 'term';

export interface ExpiredMessagesOptions extends Pick<LeaderContext, Shared> {
  readonly log: LogReader;
  readonly subscriptions: Pick<PartitionSubscriptions, 'dispatchers'>;
}

/** A group that is behind, and whose position retention has passed. */
interface Passed {
  readonly key: GroupKey;
  readonly settled: number;
}

/**
 * Follows up on removed messages that no dispatcher reads: their group waits, or the subscription
 * has no consumer. It counts them for the reports, and lets a parked group continue whose failed
 * message has expired. The rows keep their positions, so that a consumer still learns of each gap.
 */
export class ExpiredMessages {
  readonly round: Round;
  readonly #options: ExpiredMessagesOptions;
  readonly #lastRemoved: LastRemoved;

  constructor(options: ExpiredMessagesOptions) {
    this.#options = options;
    this.#lastRemoved = new LastRemoved(options.log);
    this.round = new Round(options.term, () => this.#reviewAll());
  }

  /** Call it when the term is confirmed. */
  start(): void {
    this.#options.term.listen({ removed: () => this.#options.term.soon(() => this.round.request()) });
    this.round.request();
  }

  async #reviewAll(): Promise<void> {
    const { state, subscriptions } = this.#options;
    if (state.lowWatermark === 0) return;
    this.#lastRemoved.tidy();
    for (const dispatcher of [...subscriptions.dispatchers.values()]) {
      // A holder from an earlier term can still settle removed messages.
      if (!dispatcher.ended && !dispatcher.recovery.open) await this.#review(dispatcher).catch(orElse(null));
    }
  }

  async #review(dispatcher: SubscriptionDispatcher): Promise<void> {
    const { groups, progress, state, window } = dispatcher;
    const { lowWatermark } = state;
    const passed = passedGroups(dispatcher);
    const counted = progress.lost;
    const isOvertaken = window.end < lowWatermark && groups.leases.size === 0;
    let uncounted = isOvertaken ? await countRemoved(dispatcher, this.#lastRemoved) : 0;
    const slices = new Walk(this.#options, 'surveys');
    for (const group of passed) {
      if (slices.over) await slices.next();
      // The group may have caught up and left memory meanwhile.
      if (group.key !== UNGROUPED_KEY && !state.names.has(groupOfKey(group.key))) continue;
      // Among groups, the messages without one have gaps anyway. Their loss shows only at the end.
      const isDense = state.isDense(group.key);
      const removed = isDense ? (await this.#lastRemoved.of(group.key)) - group.settled : 0;
      if (dispatcher.ended) return;
      uncounted += Math.max(0, removed);
      if (removed > 0 || !isDense) this.#unpark(dispatcher, group);
    }
    // After another removal, the next round counts again.
    if (lowWatermark === state.lowWatermark) dispatcher.lostMin = uncounted && counted + uncounted;
  }

  /** Its next message has not failed, and would only expire too. A pause stays. */
  #unpark(dispatcher: SubscriptionDispatcher, { key, settled }: Passed): void {
    const { applied, groups, progress } = dispatcher;
    const { rows } = progress;
    const row = rows.find(key);
    if (row < 0 || (rows.flags(row) & FLAG_PARKED) === 0 || rows.settled(row) !== settled) return;
    if (!Number.isFinite(expiryIn(this.#options, applied.id, this.#options.settings().retentionMs))) return;
    rows.setFlags(row, rows.flags(row) & ~FLAG_PARKED);
    progress.dropHead(key);
    groups.wake(key);
    dispatcher.wake();
  }
}

/** Leaves out groups with a holder, who can still settle removed messages, and deleted ones. */
function passedGroups({ groups, progress: { rows }, state }: SubscriptionDispatcher): Passed[] {
  const passed: Passed[] = [];
  for (let row = 0; rows.behind > 0 && row < rows.count; row++) {
    if ((rows.flags(row) & FLAG_BEHIND) === 0 || rows.next(row) >= state.lowWatermark) continue;
    const key = rows.key(row);
    if (groups.active.get(key)?.lease || state.deleted.endOf(key) > rows.next(row)) continue;
    if (key === UNGROUPED_KEY || rows.routeEpoch(row) === state.routeEpochOf(key))
      passed.push({ key, settled: rows.settled(row) });
  }
  return passed;
}
