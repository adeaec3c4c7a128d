/** Rebuilds each shard's log and vote from the records of a journal, as they were written last. */

import { join } from 'node:path/posix';
import type { ShardId } from '@seriatim/multiraft';
import type { Entry, Index, ReplicaId, Term } from '@seriatim/raft';
import { namesIn } from '../files/file-operations.ts';
import type { FileSystem } from '../files/ports.ts';
import { type ExtractName, extractFileName, scanExtract } from './extract-file.ts';
import { readExtractList } from './extract-list.ts';
import type { Extract } from './extracts.ts';
import { forgetFrom, type JournalFileExtent } from './journal-file.ts';
import {
  decodeRecords,
  ENTRY_HEADER_BYTES,
  FRAME_HEADER_BYTES,
  type JournalRecord,
} from './journal-format.ts';
import { type JournalFrame, journalFilesAmong, type ScannedFile, scanJournalFile } from './journal-scan.ts';
import { copyEntry, ENTRY_OBJECT_BYTES, UnreadEntries } from './unread-entries.ts';

/** A shard as the journal knows it. */
export interface ReplayedShard {
  readonly shard: ShardId;
  replica: ReplicaId;
  term: Term;
  vote: ReplicaId;
  /**
   * Last index of the log. Older entries may be missing in {@link entries}: the shard's image
   * covers them, or their files are gone.
   */
  last: Index;
  commit: Index;
  /** Copies of the entries, without gaps, up to `last`. */
  entries: Entry[];
  /** The entries before {@link entries} that were kept, but not copied. */
  readonly unread: UnreadEntries;
  /** The newest entry that was not kept, unless a reset came after it. */
  skipped: Pick<Entry, 'index' | 'term'> | null;
}

/** A journal without damage. */
export interface ReplayedJournal {
  readonly type: 'sound';
  readonly shards: Map<ShardId, ReplayedShard>;
  /** The files that stay. */
  readonly files: readonly JournalFileExtent[];
  /** The extracts that count. Null: the directory has neither extracts nor their list. */
  readonly extracts: readonly Extract[] | null;
  /** Number of the last readable frame, or 0 if there is none. An empty frame counts too. */
  readonly lastFrame: number;
  /** Number of the next frame. */
  readonly nextFrame: number;
  /** Number of the next file. */
  readonly nextFile: number;
  /** Files at the end that hold no readable frame. They are to be removed. */
  readonly leftover: readonly number[];
}

/** This node has lost its journal: it must not vote. */
export interface LostJournal {
  readonly type: 'lost';
  readonly reason: string;
}

/**
 * Reads the journal in `directory`. `keep` says whether an entry is still wanted (it is above the
 * shard's image). Files of up to `fileBytes` are read into the same memory. If copies of the kept
 * entries would take more than `copiedBytesMax`, all of them are left unread.
 */
export async function replayJournal(
  files: FileSystem,
  directory: string,
  journal: number,
  keep: (shard: ShardId, index: Index) => boolean,
  fileBytes = 0,
  copiedBytesMax: number = Number.POSITIVE_INFINITY,
): Promise<ReplayedJournal | LostJournal> {
  const names = await namesIn(files, directory);
  const numbers = journalFilesAmong(names);
  const extracts = await readExtractList(files, directory, names, numbers[0] ?? 0);
  if (typeof extracts === 'string') return { type: 'lost', reason: `${directory}: ${extracts}` };
  const replay = new Replay(keep, copiedBytesMax, () => new UnreadEntries(files, directory));
  // New memory for each file would cost more than reading it. Kept entries are copies.
  const memory = Buffer.allocUnsafeSlow(numbers.length + (extracts?.length ?? 0) > 1 ? fileBytes : 0);
  for (const extract of extracts ?? []) {
    const path = join(directory, extractFileName(extract));
    const scanned = await scanExtract(files, path, memory);
    const damage = typeof scanned === 'string' ? scanned : replay.extract(journal, extract, scanned);
    if (damage !== null) return { type: 'lost', reason: `${path}: ${damage}` };
  }
  for (const [i, number] of numbers.entries()) {
    const lost = (reason: string): LostJournal => ({
      type: 'lost',
      reason: `${join(directory, String(number))}: ${reason}`,
    });
    const isLast = i === numbers.length - 1;
    if (i > 0 && number !== (numbers[i - 1] ?? 0) + 1) return lost(`file ${number - 1} is missing`);
    const scanned = await scanJournalFile(files, directory, number, replay.mayFollow, memory);
    if (typeof scanned === 'string') return lost(scanned);
    if (scanned.head.journal !== journal || scanned.head.file !== number)
      return lost('belongs to another journal');
    if (scanned.damage !== null) return lost(scanned.damage);
    if (scanned.frames.length === 0) {
      if (!isLast) return lost('has no readable frame, but a later file exists');
      replay.leftover.push(number);
      continue;
    }
    const isShortened = scanned.size < scanned.head.bytes;
    replay.begin(number, isShortened ? scanned.size : scanned.end, isShortened);
    const contradiction = replay.frames(scanned.frames);
    if (contradiction !== null) return lost(contradiction);
  }
  // The first frame of a journal is durable before anything is confirmed.
  if (numbers.length > 0 && replay.lastFrame === 0)
    return { type: 'lost', reason: `${directory}: no file holds a readable frame` };
  // A file is truncated only after the first frame of the next one was durable.
  if (replay.lastIsShortened)
    return { type: 'lost', reason: `${directory}: the file after the last readable one is missing` };
  return { ...replay.result(), extracts: extracts && replay.extracts };
}

class Replay {
  /** Numbers that the first frame of the next file may have; empty: any. */
  mayFollow: readonly number[] = [];
  readonly leftover: number[] = [];
  readonly extracts: Extract[] = [];
  lastIsShortened = false;
  lastFrame = 0;
  readonly #keep: (shard: ShardId, index: Index) => boolean;
  readonly #shards = new Map<ShardId, ReplayedShard>();
  /** Shards whose last index is known. */
  readonly #lastKnown = new Set<ShardId>();
  /** The extracts, and then the journal files. */
  readonly #files: JournalFileExtent[] = [];
  #lastFile = 0;
  readonly #newUnread: () => UnreadEntries;
  /** Memory that is left for copies of entries. Negative: they did not fit. */
  #spareBytes: number;

  constructor(
    keep: (shard: ShardId, index: Index) => boolean,
    copiedBytesMax: number,
    newUnread: () => UnreadEntries,
  ) {
    this.#keep = keep;
    this.#spareBytes = copiedBytesMax;
    this.#newUnread = newUnread;
  }

  /** Applies an extract, before all journal files. Returns a text if it does not fit. */
  extract(journal: number, name: ExtractName, { head, frames, size }: ScannedFile): string | null {
    if (head.journal !== journal || head.file !== name.file) return 'belongs to another journal';
    const extract: Extract = { ...name, bytes: size, highest: new Map() };
    this.extracts.push(extract);
    this.#files.push(extract);
    this.#lastFile = name.file;
    const contradiction = this.frames(frames);
    this.#shards.get(name.shard)?.unread.useExtract(name);
    // Its frame has no place among those of the journal.
    this.lastFrame = 0;
    this.mayFollow = [];
    return contradiction;
  }

  begin(file: number, bytes: number, isShortened: boolean): void {
    this.lastIsShortened = isShortened;
    this.#files.push({ file, bytes, highest: new Map() });
    this.#lastFile = file;
  }

  /**
   * Applies the frames of the current file. Returns a text if a record contradicts earlier ones.
   */
  frames(frames: readonly JournalFrame[]): string | null {
    for (const frame of frames) {
      for (const record of decodeRecords(frame.body)) {
        const contradiction = this.#apply(record, frame);
        if (contradiction !== null) return `frame ${frame.number}: shard ${record.shard}: ${contradiction}`;
      }
      // An empty frame might only show that the frame before it is complete. Then the next frame
      // overwrites it, or begins a new file, and has the same number.
      this.lastFrame = frame.number;
      const next = frame.number + 1;
      this.mayFollow = frame.body.length === 0 ? [frame.number, next] : [next];
    }
    return null;
  }

  #apply(record: JournalRecord, frame: JournalFrame): string | null {
    if (record.type === 'removed') {
      this.#shards.delete(record.shard);
      this.#lastKnown.delete(record.shard);
      forgetFrom(this.#files, record.shard, 0);
      return null;
    }
    const shard = this.#shard(record.shard);
    if (record.type === 'entry' || record.type === 'reset') this.#lastKnown.add(record.shard);
    switch (record.type) {
      case 'entry':
        return this.#entry(shard, record, frame);
      case 'state':
        shard.replica = record.replica;
        shard.term = record.term;
        shard.vote = record.vote;
        return null;
      case 'reset':
        shard.entries = [];
        shard.last = record.index;
        shard.commit = record.index;
        shard.skipped = null;
        shard.unread.dropFrom(0);
        forgetFrom(this.#files, record.shard, 0);
        return null;
      case 'commit':
        if (record.index > shard.commit) shard.commit = record.index;
        return null;
      case 'shard':
        shard.replica = record.replica;
        shard.term = record.term;
        shard.vote = record.vote;
        if (record.commit > shard.commit) shard.commit = record.commit;
        // In the oldest remaining file, a vote or a commit index may precede this record in the
        // same frame.
        if (!this.#lastKnown.has(record.shard)) shard.last = record.last;
        this.#lastKnown.add(record.shard);
        return shard.last === record.last
          ? null
          : `its log ends at ${shard.last}, but this frame says ${record.last}`;
    }
  }

  result(): Omit<ReplayedJournal, 'extracts'> {
    for (const shard of this.#shards.values()) {
      if (this.#spareBytes < 0) shard.entries = [];
      else shard.unread.dropFrom(0);
    }
    return {
      type: 'sound',
      shards: this.#shards,
      files: this.#files.slice(this.extracts.length),
      lastFrame: this.lastFrame,
      // The last frame might be empty, and only show that the frame before it is complete. It was
      // not synced and may still vanish, so its number is used again.
      nextFrame: this.mayFollow[0] ?? 1,
      nextFile: this.#lastFile + 1,
      leftover: this.leftover,
    };
  }

  #entry(
    shard: ReplayedShard,
    record: JournalRecord & { readonly type: 'entry' },
    frame: JournalFrame,
  ): string | null {
    const { index, term, data } = record;
    if (index <= shard.last) forgetFrom(this.#files, record.shard, index);
    const first = shard.entries[0]?.index ?? ((shard.last + 1) as Index);
    if (index < first) shard.entries = [];
    else shard.entries.length = Math.min(shard.entries.length, index - first);
    shard.unread.dropFrom(index);
    shard.last = index;
    this.#files[this.#files.length - 1]?.highest.set(record.shard, index);
    if (!this.#keep(record.shard, index)) {
      shard.skipped = { index, term };
      return null;
    }
    const before = shard.unread.last;
    if (before !== undefined && before + 1 !== index) return `entry ${index} after ${before}`;
    const start = data.byteOffset - frame.body.byteOffset - ENTRY_HEADER_BYTES;
    const stored = frame.body.subarray(start, start + ENTRY_HEADER_BYTES + data.length);
    shard.unread.add(index, this.#lastFile, frame.position + FRAME_HEADER_BYTES + start, stored);
    this.#spareBytes -= data.length + ENTRY_OBJECT_BYTES;
    if (this.#spareBytes >= 0) shard.entries.push(copyEntry(record));
    return null;
  }

  #shard(id: ShardId): ReplayedShard {
    let shard = this.#shards.get(id);
    if (shard === undefined) {
      const none = 0 as Index;
      shard = {
        shard: id,
        replica: 0 as ReplicaId,
        term: 0 as Term,
        vote: 0 as ReplicaId,
        last: none,
        commit: none,
        entries: [],
        unread: this.#newUnread(),
        skipped: null,
      };
      this.#shards.set(id, shard);
    }
    return shard;
  }
}
