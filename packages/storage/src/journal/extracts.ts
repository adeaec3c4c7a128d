import type { ShardId } from '@seriatim/multiraft';
import type { Index } from '@seriatim/raft';
import type { FileSystem } from '../files/ports.ts';
import { type ExtractName, type WrittenExtract, writeExtract } from './extract-file.ts';
import { writeExtractList } from './extract-list.ts';
import { forgetFrom, type JournalFileExtent } from './journal-file.ts';
import type { Touched } from './journal-ledger.ts';
import { scanFinishedFile } from './journal-scan.ts';

export type Extract = ExtractName & JournalFileExtent;

/** What the journal asks its store before it writes extracts. */
export interface StoppedShards {
  /** True if the shard will write no image, and nobody reads its entries from the journal. */
  has(shard: ShardId): boolean;
  claimSpace(bytes: number): boolean;
  /** Whoever wants these entries must now read them from the extract. */
  moved(extract: WrittenExtract): void;
}

/**
 * Keeps the records of stopped shards, so that their journal files can go. See decision 057.
 * The asynchronous methods must run one at a time.
 */
export class Extracts {
  readonly #files: FileSystem;
  readonly #directory: string;
  /** The oldest comes first. */
  #all: readonly Extract[];

  constructor(files: FileSystem, directory: string, found: readonly Extract[]) {
    this.#files = files;
    this.#directory = directory;
    this.#all = found;
  }

  get all(): readonly Extract[] {
    return this.#all;
  }

  /** Notes which entries a durable frame has replaced. */
  forget(touched: ReadonlyMap<ShardId, Touched>): void {
    if (this.#all.length === 0) return;
    for (const [shard, { from }] of touched) forgetFrom(this.#all, shard, from);
  }

  /** True if {@link save} would remove an extract. */
  hasUnneeded(coveredTo: (shard: ShardId) => Index): boolean {
    return this.#all.some((extract) => !isNeeded(extract, coveredTo));
  }

  /** Ends the need of `shards` for a file, unless one of them has started meanwhile. */
  async takeFrom(
    extent: JournalFileExtent,
    shards: readonly ShardId[],
    stopped: StoppedShards,
  ): Promise<void> {
    const scanned = await scanFinishedFile(this.#files, this.#directory, extent.file);
    for (const shard of shards) {
      const written = await writeExtract(this.#files, this.#directory, scanned, shard);
      const highest = extent.highest.get(shard);
      if (highest === undefined || !stopped.has(shard)) continue;
      const { file, bytes } = written;
      this.#all = [...this.#all, { file, shard, bytes, highest: new Map([[shard, highest]]) }];
      extent.highest.delete(shard);
      stopped.moved(written);
    }
  }

  /**
   * Makes the needed extracts durable, and removes the others. Only then may the files before
   * `firstFile` go: one of them may hold the reset or the removal that has outdated an extract.
   */
  save(firstFile: number, coveredTo: (shard: ShardId) => Index): Promise<void> {
    this.#all = this.#all.filter((extract) => isNeeded(extract, coveredTo));
    return writeExtractList(this.#files, this.#directory, { extracts: this.#all, firstFile });
  }
}

function isNeeded({ shard, highest }: Extract, coveredTo: (shard: ShardId) => Index): boolean {
  return (highest.get(shard) ?? 0) > coveredTo(shard);
}
