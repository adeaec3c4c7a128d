/** One shard in a {@link NodeStore}: which parts of its log lie where. */
import type { EntryDescription, ShardId } from '@seriatim/multiraft';
import type { Entry, Index, ReplicaId, Term } from '@seriatim/raft';
import type { WrittenExtract } from './journal/extract-file.ts';
import { ENTRY_OBJECT_BYTES, type UnreadEntries } from './journal/unread-entries.ts';
import { invariant } from './runtime/invariant.ts';
import type { ShardSegments } from './segments/shard-segments.ts';

/** Retention may end a growing segment that has this part of its full size. */
const EARLY_END_PART = 64;

/**
 * Entries up to `segments.next - 1` are committed, and are in segments or their tail. Later entries
 * wait here.
 */
export class StoredShard {
  readonly shard: ShardId;
  readonly replica: ReplicaId;
  #segments: ShardSegments;
  /**
   * Entries in the journal that are not known to be committed, without gaps from `segments.next`
   * on, or from the end of the unread entries.
   */
  #waiting: Entry[];
  /** How many committed entries after the segments are only in the journal's files. */
  #unread: number;
  readonly #unreadEntries: UnreadEntries | undefined;
  /**
   * Bytes of entries written since this shard was opened, and how many of them the last image
   * covers.
   */
  #bytes = 0;
  #bytesCovered = 0;
  /** Segments below this index are removed as soon as the image covers them. */
  removeBelow = 0 as Index;
  /**
   * The shard still needs an old journal file. It must write an image even if it has few new
   * entries.
   */
  isPressed = false;
  /** The image is damaged. A new one at the same index may replace it. */
  hasDamagedImage = false;
  /** The replica has stopped with a fault, and has applied nothing since. */
  isFaulty = false;
  /** Commit index that the start found. Entries up to it wait until the shard has applied them. */
  recoveredCommit = 0 as Index;

  constructor(
    shard: ShardId,
    replica: ReplicaId,
    segments: ShardSegments,
    waiting: readonly Entry[],
    unreadEntries?: UnreadEntries,
  ) {
    this.shard = shard;
    this.replica = replica;
    this.#segments = segments;
    this.#waiting = [...waiting];
    this.#unreadEntries = unreadEntries;
    const unread = unreadEntries?.size() ?? { count: 0, bytes: 0 };
    this.#unread = unread.count;
    this.#bytes = unread.bytes;
    for (const { data } of waiting) this.#bytes += data.length;
  }

  /** The committed entries. {@link reset} replaces this object. */
  get segments(): ShardSegments {
    return this.#segments;
  }

  /** Last index of the log. */
  get last(): Index {
    return (this.segments.next - 1 + this.#unread + this.#waiting.length) as Index;
  }

  /** True until the shard has applied RecoveredShard.unread, or {@link loadUnread} has ended. */
  get hasUnread(): boolean {
    return this.#unread > 0;
  }

  /** True while the unread entries must stay at their places in the journal's files. */
  get readsJournal(): boolean {
    return this.hasUnread && this.#unreadEntries?.isBeingRead === true;
  }

  /** See UnreadEntries.moveTo. */
  movedTo(extract: WrittenExtract): void {
    this.#unreadEntries?.moveTo(extract);
  }

  /** The memory of the entries after {@link loadUnread}. */
  get bytesIfLoaded(): number {
    return this.uncoveredBytes + this.#unread * ENTRY_OBJECT_BYTES;
  }

  /** Lets the unread entries wait in memory. None may be applied yet. Null: they are being read. */
  loadUnread(): Promise<void> | null {
    const loading = this.#unreadEntries?.load();
    if (!loading) return null;
    return loading.then((entries) => {
      this.#waiting = entries.concat(this.#waiting);
      this.#unread = 0;
    });
  }

  /** Entries that are only in the journal. */
  get waiting(): readonly Entry[] {
    return this.#waiting;
  }

  /** True if a segment is no longer needed, and only waits for an image that covers it. */
  get awaitsRemoval(): boolean {
    const [oldest] = this.segments.segments;
    return oldest?.closed === true && oldest.index.last < this.removeBelow;
  }

  /**
   * True if removing the newest segment is worth an image, and the next entry is not written yet.
   * If that entry is the command to remove, every replica ends its segment just before it.
   */
  get canEndNewest(): boolean {
    const { options, segments } = this.segments;
    const bytes = segments.at(-1)?.index.plainBytes ?? 0;
    return this.#waiting.length === 0 && bytes * EARLY_END_PART >= options.config.segmentBytes;
  }

  /** Appends committed entries. A new segment begins at `removeBelow`, so that the old can go. */
  append(entries: readonly Entry[], describe: (entry: Entry) => EntryDescription | null): void {
    const { segments, removeBelow } = this;
    const first = entries[0]?.index ?? 0;
    if (removeBelow < segments.next || removeBelow >= first + entries.length) {
      segments.append(entries, describe);
      return;
    }
    segments.append(entries.slice(0, removeBelow - first), describe);
    segments.closeNewest();
    segments.append(entries.slice(removeBelow - first), describe);
  }

  /** Bytes written and not covered by an image. */
  get uncoveredBytes(): number {
    return this.#bytes - this.#bytesCovered;
  }

  /** The same without compression. The time of a replay depends on these. */
  get uncoveredPlainBytes(): number {
    return this.uncoveredBytes + this.segments.savedBytes;
  }

  /**
   * Called before an image is written. The returned function notes that the image covers all
   * entries committed until this call.
   */
  beginCover(): () => void {
    this.segments.savedBytes = 0;
    const covered = this.#bytes - this.#waiting.reduce((sum, { data }) => sum + data.length, 0);
    return () => {
      this.#bytesCovered = Math.max(this.#bytesCovered, covered);
      this.isPressed = false;
      this.hasDamagedImage = false;
    };
  }

  /**
   * Takes entries that were given to the journal. They replace all entries from the first one's
   * index on.
   */
  write(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    invariant(!this.hasUnread, 'a shard applies its unread entries before it writes');
    const keep = first.index - this.segments.next;
    invariant(keep >= 0, `shard ${this.shard}: entry ${first.index} would overwrite a committed one`);
    invariant(keep <= this.#waiting.length, `shard ${this.shard}: entry ${first.index} after ${this.last}`);
    this.#waiting.length = keep;
    for (const entry of entries) {
      this.#waiting.push(entry);
      this.#bytes += entry.data.length;
    }
  }

  /**
   * Continues the log after an installed image. `segments` came with the image and end at its
   * index.
   */
  reset(segments: ShardSegments): void {
    const before = this.#segments;
    this.#waiting = [];
    this.#bytesCovered = this.#bytes;
    this.#segments = segments;
    void before.remove();
  }

  /** Removes the entries that the segments have taken since their `next` was `before`. */
  committed(before: Index): void {
    this.isFaulty = false;
    const taken = this.segments.next - before;
    const read = Math.min(taken, this.#unread);
    this.#unread -= read;
    if (taken > read) this.#waiting.splice(0, taken - read);
  }

  /**
   * Reads entries from memory if `from` is above the segments. Returns null if the segments have
   * it.
   */
  readWaiting(
    from: Index,
    bytesMax: number,
  ): { readonly previousTerm: Term; readonly entries: readonly Entry[] } | null {
    const position = from - this.segments.next;
    if (position < 0) return null;
    invariant(!this.hasUnread, 'a shard applies its unread entries before it reads later ones');
    const previousTerm =
      position === 0 ? this.segments.lastTerm : (this.#waiting[position - 1]?.term ?? (0 as Term));
    const entries: Entry[] = [];
    let bytes = 0;
    for (let i = position; i < this.#waiting.length; i++) {
      const entry = this.#waiting[i] as Entry;
      bytes += entry.data.length;
      if (entries.length > 0 && bytes > bytesMax) break;
      entries.push(entry);
    }
    return { previousTerm, entries };
  }
}
