import type { Clock } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { type Changes, type ChangesQuestion, hashOfGroup, passesFilter } from '../../contracts/changes.ts';
import { pause } from '../../runtime/deadline.ts';
import type { PartitionState } from '../state/partition-state.ts';

/** At this many changes, the log drops the older half. */
export const CHANGES_MAX = 65_536;
/** A question is answered after so many changes of other groups, before its index gets too old. */
const PASSED_CHANGES_MAX = 4_096;

interface Waiter {
  readonly filter: Uint8Array;
  readonly wake: () => void;
  passed: number;
}

/**
 * Remembers which groups the newest log entries have changed. It is no part of the replicated
 * state. It begins at the first question, and stops when nobody asks any more.
 */
export class ChangeLog {
  readonly #state: PartitionState;
  readonly #clock: Clock;
  /** At most one for each node. */
  readonly #waiters = new Map<number, Waiter>();
  /** Columns with one row for each change, oldest first. `#offsets`: the high watermark before. */
  readonly #indexes: number[] = [];
  readonly #hashes: number[] = [];
  readonly #offsets: number[] = [];
  /** The log has all changes after this index. Null: it notes nothing. */
  #completeAfter: number | null = null;
  /** True if a question has come since the log last dropped changes. */
  #wasAsked = false;
  #isClosed = false;

  constructor(state: PartitionState, clock: Clock) {
    this.#state = state;
    this.#clock = clock;
    state.listen({
      changed: (groups) => {
        if (this.#completeAfter === null) return;
        for (const group of groups) this.#note(state.names.view(group));
      },
      sealed: (names) => {
        for (const name of names) this.#note(Buffer.from(name, 'utf8'));
      },
      restored: () => this.#stop(),
      leadership: () => this.#wakeAll(),
    });
  }

  /** Implements Partition.changes. */
  async changes({ asker, after, filter, waitMilliseconds }: ChangesQuestion): Promise<Changes> {
    if (this.#isClosed) throw new RefusalError('NOT_LEADER', 'this replica is closed; try again');
    this.#waiters.get(asker)?.wake();
    const known = this.#after(after, filter);
    if (known.hashes?.length !== 0 || waitMilliseconds === 0) return known;
    let waiter: Waiter | undefined;
    await pause(this.#clock, waitMilliseconds, (wake) => {
      waiter = { filter, wake, passed: 0 };
      this.#waiters.set(asker, waiter);
    });
    if (this.#waiters.get(asker) === waiter) this.#waiters.delete(asker);
    return this.#after(known.index, filter);
  }

  close(): void {
    this.#isClosed = true;
    this.#stop();
  }

  #after(after: number, filter: Uint8Array): Changes {
    const { appliedIndex: index, nextOffset: highWatermark } = this.#state;
    this.#wasAsked = true;
    this.#completeAfter ??= index;
    if (after < this.#completeAfter) return { index, highWatermark, hashes: null, firstOffset: 0 };
    const hashes = new Set<number>();
    let firstOffset = highWatermark;
    for (let row = this.#indexes.length - 1; row >= 0 && (this.#indexes[row] as number) > after; row--) {
      const hash = this.#hashes[row] as number;
      if (!passesFilter(filter, hash)) continue;
      hashes.add(hash);
      firstOffset = this.#offsets[row] as number;
    }
    return { index, highWatermark, hashes: [...hashes], firstOffset };
  }

  /** Notes a change by the entry that is being applied. */
  #note(name: Uint8Array): void {
    if (this.#completeAfter === null) return;
    const hash = hashOfGroup(name);
    this.#indexes.push(this.#state.appliedIndex + 1);
    this.#hashes.push(hash);
    this.#offsets.push(this.#state.nextOffset);
    for (const waiter of this.#waiters.values()) {
      if (passesFilter(waiter.filter, hash) || ++waiter.passed >= PASSED_CHANGES_MAX) waiter.wake();
    }
    if (this.#indexes.length < CHANGES_MAX) return;
    if (this.#wasAsked) this.#dropOlderHalf();
    else this.#stop();
  }

  #dropOlderHalf(): void {
    this.#completeAfter = this.#indexes[CHANGES_MAX / 2 - 1] as number;
    this.#wasAsked = false;
    this.#drop(CHANGES_MAX / 2);
  }

  #stop(): void {
    this.#completeAfter = null;
    this.#drop(this.#indexes.length);
    this.#wakeAll();
  }

  #drop(rows: number): void {
    for (const column of [this.#indexes, this.#hashes, this.#offsets]) column.splice(0, rows);
  }

  #wakeAll(): void {
    for (const { wake } of this.#waiters.values()) wake();
  }
}
