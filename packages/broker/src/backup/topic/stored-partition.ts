import type { Entry } from '@seriatim/raft';
import { decodePiece } from '@seriatim/storage';
import { cutBefore, type RecordRun, RunCursor } from '../../partition/read/run-cursor.ts';
import { commandKind } from '../../partition/state/command.ts';
import { isAppend } from '../../partition/state/compressed-append.ts';
import type { DeletedRecords } from '../../partition/state/deleted-records.ts';
import type { PartitionState } from '../../partition/state/partition-state.ts';
import { type BackupDirectory, BackupError, type PartitionCopy } from '../backup-directory.ts';

type Segments = Pick<PartitionCopy, 'segments' | 'shard'>;

/**
 * Reads the messages that a reader would have got from a partition at the time of a backup. It
 * holds one segment at most. The log has no refused or repeated runs: a leader never proposes them.
 */
export class StoredPartition {
  /** The offsets `[start, end)` are those that retention has kept. */
  readonly start: number;
  readonly end: number;
  readonly pendingTimers: number;
  readonly #files: Pick<BackupDirectory, 'read'>;
  readonly #copy: Segments;
  readonly #deleted: DeletedRecords;
  /** The next offset, and the place from which the search for it goes on. */
  #next: number;
  #segment = 0;
  #entry = 0;
  /** The append commands of that segment, while it is in memory. */
  #appends: readonly Entry[] | null = null;

  constructor(files: Pick<BackupDirectory, 'read'>, copy: Segments, state: PartitionState) {
    this.#files = files;
    this.#copy = copy;
    this.#deleted = state.deleted;
    this.#next = state.lowWatermark;
    this.start = state.lowWatermark;
    this.end = state.nextOffset;
    this.pendingTimers = state.timers.count + state.sleep.lasting.sums.timers;
  }

  /** Goes on to `end`, which must lie between two runs. Gives the runs of one entry at a time. */
  async *readTo(end: number): AsyncGenerator<readonly RecordRun[]> {
    const run = new RunCursor();
    while (this.#next < end) {
      run.open(await this.#currentEntry());
      if (run.entryStart > this.#next) throw this.#gap();
      const runs: RecordRun[] = [];
      while (run.next() && run.offset < end) {
        cutBefore(run, this.#next);
        if (run.count === 0 || this.#deleted.covers(run)) continue;
        const { key, routeEpoch, offset, sequence, count, timestamp, data, start } = run;
        runs.push({ key, routeEpoch, offset, sequence, count, timestamp, data, start, end: run.end });
      }
      this.#next = Math.max(this.#next, Math.min(run.entryEnd, end));
      if (run.entryEnd <= end) this.#entry++;
      yield runs;
    }
    if (end === this.end) this.release();
  }

  /** Frees the memory of the segment. The next read loads it again. */
  release(): void {
    this.#appends = null;
  }

  rewind(): void {
    this.#next = this.start;
    this.#enter(0);
  }

  #enter(segment: number): void {
    this.#segment = segment;
    this.#entry = 0;
    this.release();
  }

  async #currentEntry(): Promise<Entry> {
    const { shard, segments } = this.#copy;
    for (; ; this.#enter(this.#segment + 1)) {
      const file = segments[this.#segment];
      if (file === undefined) throw this.#gap();
      this.#appends ??= (await this.#files.read(file))
        .flatMap((piece) => decodePiece(piece, shard).records.map(({ entry }) => entry))
        .filter(({ type, data }) => type === 'command' && isAppend(commandKind(data)));
      const entry = this.#appends[this.#entry];
      if (entry !== undefined) return entry;
    }
  }

  #gap(): BackupError {
    return new BackupError(`the segments of shard ${this.#copy.shard} lack offset ${this.#next}`);
  }
}
