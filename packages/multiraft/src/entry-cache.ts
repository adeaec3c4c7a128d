/**
 * What a node keeps in memory of applied log entries, for followers and readers that are a little
 * behind.
 */
import type { Entry, Index } from '@seriatim/raft';

/** What an entry costs beside its data: objects for it in the log and in the state machine. */
const ENTRY_BYTES = 512;
const COMPACT_MIN = 1_024;

/** A shard that keeps applied entries. */
export interface EntryHolder {
  /** Lets the entries up to `index` leave memory: from now on they are read from disk. */
  release(index: Index): void;
}

/** What one shard holds. `holder` is null after the shard was closed. */
interface Account {
  holder: EntryHolder | null;
  slices: number;
  bytes: number;
}

interface Slice {
  readonly account: Account;
  readonly last: Index;
  readonly bytes: number;
}

/**
 * One limit for the applied entries of all shards. Above it the oldest leave first, whichever shard
 * they belong to. So busy shards keep most of the memory, and a shard that went quiet gives it
 * back.
 */
export class EntryCache {
  #bytesMax: number;
  /** In the order of application; those before `#first` were released. */
  #slices: Slice[] = [];
  #first = 0;
  readonly #accounts = new Map<EntryHolder, Account>();
  /** Slices from `#first` on whose shard was closed. */
  #closedSlices = 0;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Bytes held, with a fixed share for each entry. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Counts entries that `holder` has applied just now. */
  add(holder: EntryHolder, entries: readonly Entry[]): void {
    const last = entries.at(-1);
    if (last === undefined) return;
    let bytes = 0;
    for (const { data } of entries) bytes += data.length + ENTRY_BYTES;
    const account = this.#accounts.get(holder) ?? this.#openAccount(holder);
    account.slices += 1;
    account.bytes += bytes;
    this.#slices.push({ account, last: last.index, bytes });
    this.#bytes += bytes;
    this.#evict();
  }

  /** Changes the limit, and releases what is above it. */
  resize(bytesMax: number): void {
    this.#bytesMax = bytesMax;
    this.#evict();
  }

  #evict(): void {
    while (this.#bytes > this.#bytesMax) this.#releaseOldest();
    if (this.#first < COMPACT_MIN || this.#first * 2 < this.#slices.length) return;
    this.#slices = this.#slices.slice(this.#first);
    this.#first = 0;
  }

  /** The shard was closed: what it held is gone. */
  remove(holder: EntryHolder): void {
    const account = this.#accounts.get(holder);
    if (account === undefined) return;
    this.#accounts.delete(holder);
    account.holder = null;
    this.#bytes -= account.bytes;
    this.#closedSlices += account.slices;
    if (this.#closedSlices * 2 < this.#slices.length) return;
    this.#slices = this.#slices.slice(this.#first).filter((slice) => slice.account.holder !== null);
    this.#first = 0;
    this.#closedSlices = 0;
  }

  #openAccount(holder: EntryHolder): Account {
    const account = { holder, slices: 0, bytes: 0 };
    this.#accounts.set(holder, account);
    return account;
  }

  #releaseOldest(): void {
    const oldest = this.#slices[this.#first++];
    if (oldest === undefined) return;
    const { account, bytes, last } = oldest;
    if (account.holder === null) {
      this.#closedSlices -= 1;
      return;
    }
    account.slices -= 1;
    account.bytes -= bytes;
    this.#bytes -= bytes;
    account.holder.release(last);
  }
}
