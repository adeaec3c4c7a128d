import { GROUP_TIMER_BYTES_MAX, GROUP_TIMERS_MAX } from '@seriatim/protocol';
import type { RunError, RunTimers } from '../../contracts/cluster.ts';
import { timerStart } from '../../contracts/node-time.ts';
import type { PartitionContext } from '../state/partition-context.ts';
import { type Timer, timerBytes, withChanges } from '../state/timers/timer-list.ts';

const NO_MESSAGE = new Uint8Array(0);

/** One run in flight that changes timers. */
interface Flight {
  /** The run's id in PendingRuns. */
  readonly run: number;
  readonly group: number;
  /** All timers of the group after the run. */
  readonly timers: readonly Timer[];
  readonly addedCount: number;
  readonly addedBytes: number;
}

/**
 * The timers as they will be when the leader's entries in flight are applied. The leader checks the
 * limits against these timers, and fires only these. So a timer never fires behind its cancel.
 */
export class PendingTimers {
  readonly #options: Pick<PartitionContext, 'clock' | 'config' | 'state'>;
  readonly #flights: Flight[] = [];
  readonly #newest = new Map<number, Flight>();
  #addedCount = 0;
  #addedBytes = 0;

  constructor(options: Pick<PartitionContext, 'clock' | 'config' | 'state'>) {
    this.#options = options;
  }

  isChanging(group: number): boolean {
    return this.#newest.has(group);
  }

  of(group: number): readonly Timer[] {
    return this.#newest.get(group)?.timers ?? this.#options.state.timers.of(group);
  }

  /** Notes the changes of a run, and returns them as the log stores them. Or it refuses them. */
  add(run: number, group: number, wanted: RunTimers['changes']): Timer[] | Omit<RunError, 'run'> {
    const start = wanted.some(({ cancel, atMs }) => !cancel && atMs === 0)
      ? timerStart(this.#options.clock)
      : 0;
    if (start === null) {
      return {
        code: 'NOT_READY',
        message: 'no majority of the nodes agrees on the time, so no timer can start',
      };
    }
    const changes = wanted.map(({ name, cancel, atMs, afterMs, message }) => ({
      name,
      due: cancel ? 0 : atMs || start + afterMs,
      message: message ?? NO_MESSAGE,
    }));
    const before = this.of(group);
    const timers = withChanges(before, changes);
    const addedBytes = timerBytes(timers) - timerBytes(before);
    const flight = { run, group, timers, addedCount: timers.length - before.length, addedBytes };
    const excess = this.#excess(flight);
    if (excess !== null)
      return { code: 'TOO_MANY_TIMERS', message: `${excess}; cancel timers, or wait until some have fired` };
    this.#flights.push(flight);
    this.#newest.set(group, flight);
    this.#addedCount += flight.addedCount;
    this.#addedBytes += addedBytes;
    return changes;
  }

  /** Removes the runs before `mark`, because their entry is applied. */
  release(mark: number): void {
    if (this.#flights.length > 0) this.#forget(this.#flights.splice(0, this.#countBefore(mark)));
  }

  /** Removes the runs from `mark` on, because Raft refused their entry or leadership changed. */
  rollBack(mark: number): void {
    this.#forget(this.#flights.splice(this.#countBefore(mark)));
    for (const flight of this.#flights) this.#newest.set(flight.group, flight);
  }

  #countBefore(mark: number): number {
    return this.#flights.findLastIndex(({ run }) => run < mark) + 1;
  }

  #forget(flights: readonly Flight[]): void {
    for (const flight of flights) {
      if (this.#newest.get(flight.group) === flight) this.#newest.delete(flight.group);
      this.#addedCount -= flight.addedCount;
      this.#addedBytes -= flight.addedBytes;
    }
  }

  /** A move can take a partition over its limits. So only a run that adds something is refused. */
  #excess({ timers, addedCount, addedBytes }: Flight): string | null {
    const { config, state } = this.#options;
    const bytes = timerBytes(timers);
    if (timers.length > GROUP_TIMERS_MAX)
      return `the group would have ${timers.length} timers, the limit is ${GROUP_TIMERS_MAX}`;
    if (bytes > GROUP_TIMER_BYTES_MAX)
      return `the group's timers would have ${bytes} bytes, the limit is ${GROUP_TIMER_BYTES_MAX}`;
    if (addedCount > 0 && state.timers.count + this.#addedCount + addedCount > config.timersMax)
      return `the partition has reached its limit of ${config.timersMax} timers`;
    if (addedBytes > 0 && state.timers.bytes + this.#addedBytes + addedBytes > config.timerBytesMax)
      return `the partition's timers have reached their limit of ${config.timerBytesMax} bytes`;
    return null;
  }
}
