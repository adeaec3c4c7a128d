import { RUN_ID_WORDS } from '../../../contracts/ids.ts';
import type { GroupNumber } from '../../state/group-key.ts';
import { IdQueue } from '../../state/ids/id-queue.ts';
import { type IdRow, newRow, setRun } from '../../state/ids/id-row.ts';

/** The queue fills and empties with each entry, so its indexes keep this size. */
const SLOTS_MIN = 4_096;

/** The ids of the runs that a leader has proposed but not yet applied. They leave as runs do. */
export class PendingIds {
  /** Made at the first id, because many topics have none. */
  #queue: IdQueue | null = null;
  readonly #row: IdRow = newRow();
  #next = 0;

  get size(): number {
    return this.#queue?.size ?? 0;
  }

  /** The number that the next id will get. {@link rollBack} and {@link release} take one. */
  get next(): number {
    return this.#next;
  }

  countOf(group: GroupNumber): number {
    return this.#queue?.countOf(group) ?? 0;
  }

  find(group: GroupNumber, ids: Int32Array, run: number): IdRow | null {
    return this.#queue?.find(group, ids, run * RUN_ID_WORDS) ?? null;
  }

  add(group: GroupNumber, ids: Int32Array, run: number, lastOffset: number, lastSequence: number): void {
    this.#queue ??= new IdQueue(SLOTS_MIN);
    setRun(this.#row, ids, run * RUN_ID_WORDS, group, lastOffset, lastSequence);
    this.#queue.push(this.#row);
    this.#next++;
  }

  /** Removes the ids from this number on, because Raft refused their entry. */
  rollBack(number: number): void {
    for (; this.#next > number; this.#next--) this.#queue?.pop();
  }

  /** Removes the ids before this number, because their entry is applied. */
  release(number: number): void {
    while (this.#next - this.size < number) this.#queue?.shift();
  }
}
