import type { Clock } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { type Changes, type ChangesQuestion, hashOfGroup, passesFilter } from '../../contracts/changes.ts';
import { pause } from '../../runtime/deadline.ts';
import type { PartitionState } from '../state/partition-state.ts';

/** At this many changes, the log drops the older half. */
export const CHANGES_MAX = 65_536;
/** The log keeps a change for one to two times this long, milliseconds. */
export const CHANGES_KEEP_MILLISECONDS = 3_000;

interface Waiter {
  readonly filter: Uint8Array;
  wake: () => void;
  /** No group of the filter has changed between the question's index and this one. */
  after: number;
  isWoken: boolean;
}

/**
 * Remembers which groups the newest log entries have changed. It is no part of the replicated
 * state. It begins at the first question, and stops when nobody asks any more, or the replica
 * stops leading.
 */
export class ChangeLog {
  readonly #state: PartitionState;
  readonly #clock: Clock;
  /** At most one for each node. */
  readonly #waiters = new Map<number, Waiter>();
  /** Columns with one row for each change, oldest first. `#offsets`: the high watermark before. */
  #indexes: number[] = [];
  #hashes: number[] = [];
  #offsets: number[] = [];
  /** The log has all changes after this index. Null: it notes nothing. */
  #completeAfter: number | null = null;
  /** When the last question was answered, in monotonic milliseconds. */
  #answeredAt = 0;
  /** Null: no sweep is planned, because the log has no rows. */
  #cancelSweep: (() => void) | null = null;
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
      leadership: ({ leads }) => (leads ? this.#wakeAll() : this.#stop()),
    });
  }

  /** Implements Partition.changes. */
  async changes({ asker, after, filter, waitMilliseconds }: ChangesQuestion): Promise<Changes> {
    if (this.#isClosed) throw new RefusalError('NOT_LEADER', 'this replica is closed; try again');
    this.#waiters.get(asker)?.wake();
    const known = this.#after(after, filter);
    if (known.hashes?.length !== 0 || waitMilliseconds === 0) return known;
    const waiter: Waiter = { filter, after: known.index, isWoken: false, wake: () => {} };
    this.#waiters.set(asker, waiter);
    await pause(this.#clock, waitMilliseconds, (resolve) => {
      waiter.wake = () => {
        waiter.isWoken = true;
        resolve();
      };
    });
    if (this.#waiters.get(asker) === waiter) this.#waiters.delete(asker);
    // A log that has stopped begins again only at a new question.
    return this.#completeAfter === null ? known : this.#after(waiter.after, filter);
  }

  close(): void {
    this.#isClosed = true;
    this.#stop();
  }

  #after(after: number, filter: Uint8Array): Changes {
    const { appliedIndex: index, nextOffset: highWatermark } = this.#state;
    this.#answeredAt = this.#clock.now();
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
      if (passesFilter(waiter.filter, hash)) waiter.wake();
    }
    if (this.#cancelSweep === null) this.#planSweep();
    if (this.#indexes.length >= CHANGES_MAX) this.#dropUpTo(this.#indexes[CHANGES_MAX / 2 - 1] as number);
  }

  /** The sweep drops the rows that the log has now. */
  #planSweep(): void {
    const newest = this.#indexes.at(-1) as number;
    this.#cancelSweep = this.#clock.after(CHANGES_KEEP_MILLISECONDS, () => {
      this.#cancelSweep = null;
      const wasAsked = this.#clock.now() - this.#answeredAt < CHANGES_KEEP_MILLISECONDS;
      if (wasAsked || this.#waiters.size > 0) this.#dropUpTo(newest);
      else this.#stop();
      if (this.#indexes.length > 0) this.#planSweep();
    });
  }

  #dropUpTo(index: number): void {
    this.#completeAfter = Math.max(this.#completeAfter ?? index, index);
    const kept = this.#indexes.findIndex((one) => one > index);
    this.#keepFrom(kept < 0 ? this.#indexes.length : kept);
    // An open question needs none of these rows. The entry being applied can still wake it.
    for (const waiter of this.#waiters.values()) if (!waiter.isWoken) waiter.after = this.#state.appliedIndex;
  }

  #stop(): void {
    this.#completeAfter = null;
    this.#cancelSweep?.();
    this.#cancelSweep = null;
    this.#keepFrom(this.#indexes.length);
    this.#wakeAll();
  }

  /** Copies the columns, since an array that shrinks can keep its memory. */
  #keepFrom(row: number): void {
    this.#indexes = this.#indexes.slice(row);
    this.#hashes = this.#hashes.slice(row);
    this.#offsets = this.#offsets.slice(row);
  }

  #wakeAll(): void {
    for (const { wake } of this.#waiters.values()) wake();
  }
}
