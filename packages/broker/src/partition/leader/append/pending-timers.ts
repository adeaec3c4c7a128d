import { GROUP_TIMER_BYTES_MAX, GROUP_TIMERS_MAX } from '@seriatim/protocol';
import type { RunError, RunTimers } from '../../../contracts/cluster.ts';
import { timerStart } from '../../../contracts/node-time.ts';
import type { SubscriptionId } from '../../../contracts/subscription.ts';
import type { Timer } from '../../../contracts/timers.ts';
import type { GroupNumber } from '../../state/group-key.ts';
import { isPending, timerBytes, withChanges } from '../../state/timers/timer-list.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { type Charge, RewriteBudget } from './rewrite-budget.ts';
import { cancelsIn, type RunPlace, storedChanges } from './timer-changes.ts';

const TOO_HEAVY = {
  code: 'OVERLOADED',
  message: "too many changes to this group's timers, or to lists as long as its own; try again",
} as const;
const NO_TIME = {
  code: 'NOT_READY',
  message: "no timer can start while the nodes' clocks disagree",
} as const;

type PendingTimersOptions = Pick<LeaderContext, 'clock' | 'config' | 'definitions' | 'state'>;

/** The timer changes of a run that the leader has accepted. */
interface AddedTimers {
  /** As the log stores them. */
  readonly changes: readonly Timer[];
  /** See {@link cancelsIn}. */
  readonly cancelled: readonly boolean[] | null;
}

/** One run in flight that changes timers. */
interface Flight {
  /** The run's id in PendingRuns. */
  readonly run: number;
  readonly group: GroupNumber;
  /** All timers of the group after the run. */
  readonly timers: readonly Timer[];
  readonly charge: Charge;
  readonly addedCount: number;
  readonly addedBytes: number;
}

/**
 * The timers as they will be when the leader's entries in flight are applied. The leader checks the
 * limits against these timers, and fires only these. So a timer never fires behind its cancel.
 */
export class PendingTimers {
  readonly #options: PendingTimersOptions;
  readonly #flights: Flight[] = [];
  readonly #newest = new Map<GroupNumber, Flight>();
  readonly #budget = new RewriteBudget();
  /** Runs of this entry that a limit has refused. They have cost as much as accepted ones. */
  readonly #refused: Charge[] = [];
  #start: number | null = null;
  #addedCount = 0;
  #addedBytes = 0;

  constructor(options: PendingTimersOptions) {
    this.#options = options;
  }

  isChanging(group: GroupNumber): boolean {
    return this.#newest.has(group);
  }

  of(group: GroupNumber): readonly Timer[] {
    return this.#newest.get(group)?.timers ?? this.#options.state.timers.of(group);
  }

  /** Call it before each entry. The timers of one entry count from the same time. */
  begin(): void {
    this.#start = null;
    for (const charge of this.#refused.splice(0)) this.#budget.giveBack(charge);
  }

  /** Notes the changes of a run, or refuses them. With a `complaint`, they must add nothing. */
  add(
    run: number,
    group: GroupNumber,
    wanted: RunTimers,
    place: RunPlace,
    complaint: string | null = null,
  ): AddedTimers | Omit<RunError, 'run'> {
    if (wanted.changes.some(({ cancel, atMs }) => !cancel && atMs === 0)) {
      this.#start ??= timerStart(this.#options.clock);
      if (this.#start === null) return NO_TIME;
    }
    // The leader paces its own runs.
    const charge = this.#budget.take(group, wanted.byLeader ? 0 : this.#options.state.timers.weightOf(group));
    if (charge === null) return TOO_HEAVY;
    const before = this.of(group);
    const { definitions } = this.#options;
    const wasDeleted = (id: number): boolean => definitions.wasDeleted(id as SubscriptionId);
    // V8 would make new hidden classes for each object that spreads `place` and adds fields.
    const changes = storedChanges(before, wanted, {
      sequence: place.sequence,
      offset: place.offset,
      timestamp: place.timestamp,
      start: this.#start ?? 0,
      wasDeleted,
    });
    const timers = withChanges(before, changes);
    // Only timers that have not fired count for the limits.
    const pendingBefore = before.filter(isPending);
    const pending = timers.filter(isPending);
    const addedBytes = timerBytes(pending) - timerBytes(pendingBefore);
    const flight = {
      run,
      group,
      timers,
      charge,
      addedCount: pending.length - pendingBefore.length,
      addedBytes,
    };
    const excess = this.#excess(pending, flight);
    if (excess !== null) {
      this.#refused.push(charge);
      return { code: 'TOO_MANY_TIMERS', message: `${excess}; cancel timers, or wait until some have fired` };
    }
    if (complaint !== null && !wanted.byLeader && (flight.addedCount > 0 || addedBytes > 0)) {
      this.#refused.push(charge);
      return { code: 'OVERLOADED', message: complaint };
    }
    this.#flights.push(flight);
    this.#newest.set(group, flight);
    this.#addedCount += flight.addedCount;
    this.#addedBytes += addedBytes;
    return { changes, cancelled: cancelsIn(before, wanted) };
  }

  /** Removes the runs before `runId`, because their entry is applied. */
  release(runId: number): void {
    if (this.#flights.length > 0) this.#forget(this.#flights.splice(0, this.#countBefore(runId)));
  }

  /** Removes the runs from `runId` on, because Raft refused their entry. */
  rollBack(runId: number): void {
    this.#forget(this.#flights.splice(this.#countBefore(runId)));
    for (const flight of this.#flights) this.#newest.set(flight.group, flight);
  }

  #countBefore(runId: number): number {
    return this.#flights.findLastIndex(({ run }) => run < runId) + 1;
  }

  #forget(flights: readonly Flight[]): void {
    for (const flight of flights) {
      if (this.#newest.get(flight.group) === flight) this.#newest.delete(flight.group);
      this.#budget.giveBack(flight.charge);
      this.#addedCount -= flight.addedCount;
      this.#addedBytes -= flight.addedBytes;
    }
  }

  /** A move can take a partition over its limits. So only a run that adds something is refused. */
  #excess(timers: readonly Timer[], { addedCount, addedBytes }: Flight): string | null {
    const { config, state } = this.#options;
    const bytes = timerBytes(timers);
    if (timers.length > GROUP_TIMERS_MAX)
      return `the group would have ${timers.length} timers, the limit is ${GROUP_TIMERS_MAX}`;
    if (bytes > GROUP_TIMER_BYTES_MAX)
      return `the group's timers would have ${bytes} bytes, the limit is ${GROUP_TIMER_BYTES_MAX}, and trace headers count too`;
    if (addedCount > 0 && state.timers.count + this.#addedCount + addedCount > config.timersMax)
      return `the partition has reached its limit of ${config.timersMax} timers`;
    if (addedBytes > 0 && state.timers.bytes + this.#addedBytes + addedBytes > config.timerBytesMax)
      return `the partition's timers have reached their limit of ${config.timerBytesMax} bytes`;
    return null;
  }
}
