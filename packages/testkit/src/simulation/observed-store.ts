/** A log store that tells an observer what it is given and what it calls durable. */
import type {
  EntriesRead,
  EntryDescription,
  ImageWriter,
  LogPosition,
  LogStore,
  ShardId,
  ShardWrite,
} from '@seriatim/multiraft';
import type { Entry, Index, ReplicaId, SnapshotMeta } from '@seriatim/raft';
import type { ShardObserver } from './shard-observer.ts';

/** A write that takes longer makes its node count as slow. */
const SLOW_MILLISECONDS = 1_000;

/** Passes everything on. */
export class ObservedStore implements LogStore {
  readonly #inner: LogStore;
  readonly #observer: (shard: ShardId) => ShardObserver;
  readonly #now: () => number;
  /** When the writes began that are not durable yet. */
  #started: number[] = [];
  #slowAt = 0;
  /** Writes that took longer than a second. */
  slowWrites = 0;

  constructor(inner: LogStore, observer: (shard: ShardId) => ShardObserver, now: () => number) {
    this.#inner = inner;
    this.#observer = observer;
    this.#now = now;
  }

  /** Since when every write became durable within a second; null: one is taking longer now. */
  get fastSince(): number | null {
    const oldest = this.#started[0];
    return oldest !== undefined && this.#now() - oldest > SLOW_MILLISECONDS ? null : this.#slowAt;
  }

  write(write: ShardWrite, durable: () => void): void {
    const observer = this.#observer(write.shard);
    observer.wrote(write);
    this.#started.push(this.#now());
    this.#inner.write(write, () => {
      const started = this.#started.shift() ?? 0;
      if (this.#now() - started > SLOW_MILLISECONDS) {
        this.#slowAt = this.#now();
        this.slowWrites += 1;
      }
      observer.becameDurable(write);
      durable();
    });
  }
  read(shard: ShardId, from: Index, bytesMax: number): Promise<EntriesRead> {
    return this.#inner.read(shard, from, bytesMax);
  }
  committed(
    shard: ShardId,
    entries: readonly Entry[],
    describe: (entry: Entry) => EntryDescription | null,
  ): void {
    this.#inner.committed(shard, entries, describe);
  }
  async checkpoint(
    shard: ShardId,
    replica: ReplicaId,
    meta: SnapshotMeta,
    chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  ): Promise<void> {
    await this.#inner.checkpoint(shard, replica, meta, chunks);
    const mirror = this.#observer(shard).mirror(replica);
    mirror.image = Math.max(mirror.image, meta.index);
  }
  isShortOfSpace(): boolean {
    return this.#inner.isShortOfSpace();
  }
  checkpointDue(shard: ShardId): boolean {
    return this.#inner.checkpointDue(shard);
  }
  image(
    shard: ShardId,
  ): Promise<{ readonly meta: SnapshotMeta; readonly chunks: AsyncIterable<Uint8Array> } | null> {
    return this.#inner.image(shard);
  }
  records(shard: ShardId, to: Index, after?: LogPosition): AsyncIterable<Uint8Array> {
    if (after !== undefined) this.#observer(shard).resumedTransfers += 1;
    return this.#inner.records(shard, to, after);
  }
  receiveImage(shard: ShardId, replica: ReplicaId, meta: SnapshotMeta): ImageWriter {
    // The image counts when the log was reset to it, durably.
    return this.#inner.receiveImage(shard, replica, meta);
  }
  remove(shard: ShardId): Promise<void> {
    return this.#inner.remove(shard);
  }
}
