import type { Entry } from '@seriatim/raft';

/**
 * One turn of the event loop applies at most this many data bytes, plus a fixed share for each
 * entry. That takes a few milliseconds. Without a limit, the heartbeats of every shard would wait
 * for the hundreds of thousands of entries that may follow a restart.
 */
const SLICE_BYTES_MAX = 1024 * 1024;
const ENTRY_BYTES = 512;

/** Committed entries of one replica that wait to be applied, in order. */
export class ApplyBacklog {
  readonly #costOf: (entry: Entry) => number | undefined;
  #entries: readonly Entry[] = [];

  /** See StateMachine.costOf. */
  constructor(costOf: (entry: Entry) => number | undefined = () => undefined) {
    this.#costOf = costOf;
  }

  get empty(): boolean {
    return this.#entries.length === 0;
  }

  add(entries: readonly Entry[]): void {
    this.#entries = this.empty ? entries : this.#entries.concat(entries);
  }

  /** Takes what one turn may apply: at least one entry if there is one. */
  takeSlice(): readonly Entry[] {
    let count = 0;
    for (let bytes = 0; count < this.#entries.length && bytes < SLICE_BYTES_MAX; count++) {
      const entry = this.#entries[count] as Entry;
      bytes += (this.#costOf(entry) ?? entry.data.length) + ENTRY_BYTES;
    }
    const slice = count === this.#entries.length ? this.#entries : this.#entries.slice(0, count);
    this.#entries = this.#entries.slice(count);
    return slice;
  }

  clear(): void {
    this.#entries = [];
  }
}
