import { join } from 'node:path/posix';
import type { RecoveredShard, ShardId } from '@seriatim/multiraft';
import type { Index, Term } from '@seriatim/raft';
import type { IdentityKeeper } from './data-directory/identity.ts';
import { IMAGES_DIRECTORY, JOURNAL_DIRECTORY, SEGMENTS_DIRECTORY } from './data-directory/set-aside.ts';
import { FreeSpaceWatch } from './files/free-space.ts';
import { ImageStore } from './images/image-store.ts';
import { Journal, type JournalOptions, removeLeftover } from './journal/journal.ts';
import type { JournalShardState } from './journal/journal-format.ts';
import { type ReplayedJournal, type ReplayedShard, replayJournal } from './journal/journal-replay.ts';
import { NodeStore } from './node-store.ts';
import type { NodeStoreOptions, OpenedNodeStore } from './open-node-store.ts';
import { type StorageConfig, storageConfig } from './runtime/config.ts';
import {
  currentDirectory,
  directoryName,
  type InterruptedTransfer,
  interruptedDirectory,
  ownerOfDirectory,
} from './segments/incoming-records.ts';
import { type OpenedLog, openWithMissing } from './segments/lost-image.ts';
import type { Segment } from './segments/segment.ts';
import { removeSegmentDirectory } from './segments/segment-recovery.ts';
import { type LogPosition, ShardSegments, type ShardSegmentsOptions } from './segments/shard-segments.ts';
import { StoredShard } from './stored-shard.ts';

interface Recovery {
  readonly recovered: RecoveredShard[];
  readonly warnings: string[];
  readonly resets: { readonly shard: ShardId; readonly index: Index; readonly term: Term }[];
  readonly shards: Map<ShardId, StoredShard>;
  /** To be repaired while the node runs. */
  readonly unsound: { readonly shard: ShardId; readonly segment: Segment }[];
}

/** Opens a store from its images, journal and segments. Each instance is used once. */
export class StoreOpening {
  readonly #options: NodeStoreOptions;
  readonly #config: StorageConfig;
  readonly #keeper: IdentityKeeper;
  readonly #unlock: () => Promise<void>;
  readonly #journals: string;
  /** The segment directory of each shard in the journal. */
  readonly #directories = new Map<ShardId, string>();
  readonly #interrupted = new Map<ShardId, InterruptedTransfer>();
  #faulted = false;
  readonly #space: FreeSpaceWatch;

  constructor(options: NodeStoreOptions, keeper: IdentityKeeper, unlock: () => Promise<void>) {
    this.#options = options;
    this.#config = storageConfig(options.config);
    this.#keeper = keeper;
    this.#unlock = unlock;
    this.#journals = join(options.directory, JOURNAL_DIRECTORY);
    const { files, directory, clock } = options;
    this.#space = new FreeSpaceWatch(files, directory, clock, this.#config, (error) => this.#fault(error));
  }

  /** Opens the store. Returns a text if data is lost. */
  async open(): Promise<Omit<OpenedNodeStore, 'startOver'> | string> {
    const { files, directory } = this.#options;
    const { images, damage } = await ImageStore.open(files, join(directory, IMAGES_DIRECTORY));
    const imageIndex = (shard: ShardId): Index => images.newest(shard)?.meta.index ?? (0 as Index);
    const identity = this.#keeper.current;
    const replayed = await replayJournal(
      files,
      this.#journals,
      identity.journal,
      (shard, index) => index > imageIndex(shard),
    );
    if (replayed.type === 'lost') return replayed.reason;
    if (replayed.lastFrame < identity.lastFrame) {
      return `${this.#journals}: ends with frame ${replayed.lastFrame}, but the last orderly stop was at frame ${identity.lastFrame}`;
    }
    await this.#removeUnknownShards(images, replayed);
    const recovery = await this.#recover(replayed, images);
    if (typeof recovery === 'string') return [recovery, ...damage].join('; ');
    recovery.warnings.push(...damage);
    await removeLeftover(files, this.#journals, replayed.leftover);
    const store = new NodeStore({
      config: this.#config,
      unlock: this.#unlock,
      images,
      identity: this.#keeper,
      shards: recovery.shards,
      interrupted: this.#interrupted,
      unsound: recovery.unsound,
      clock: this.#options.clock,
      random: this.#options.random,
      segmentOptions: (shard, base) => this.#segmentOptions(shard, directoryName(shard, base)),
      space: this.#space,
      fault: (error) => this.#fault(error),
      newJournal: (onFile) => new Journal(this.#journalOptions(replayed, recovery, onFile)),
    });
    await store.start();
    if (!identity.journalBegun) await this.#keeper.update({ journalBegun: true });
    const { recovered, warnings } = recovery;
    return { type: 'open', store, recovered, warnings, identity: this.#keeper.current };
  }

  /**
   * Removes images and segments of shards that the journal does not know. A crash interrupted their
   * removal or their creation. Also finds the segment directories of all other shards.
   */
  async #removeUnknownShards(images: ImageStore, replayed: ReplayedJournal): Promise<void> {
    const { files, directory } = this.#options;
    for (const shard of [...images.shards()]) {
      const replica = images.newest(shard)?.replica;
      const known = replayed.shards.get(shard);
      // A damaged image does not tell its replica, so it stays.
      if (known === undefined || (replica !== undefined && replica !== known.replica))
        await images.remove(shard);
    }
    const root = join(directory, SEGMENTS_DIRECTORY);
    const names = await files.list(root);
    for (const found of replayed.shards.values()) {
      const { shard } = found;
      const before = beforeJournal(found, images.newest(shard)?.meta.index ?? (0 as Index));
      this.#directories.set(shard, await currentDirectory(files, root, names, shard, before));
      const interrupted = await interruptedDirectory(files, root, names, shard, before);
      if (interrupted !== null) this.#interrupted.set(shard, interrupted);
    }
    for (const name of names) {
      const { shard } = ownerOfDirectory(name);
      if (this.#directories.get(shard) === name) continue;
      if (this.#interrupted.get(shard)?.directory === join(root, name)) continue;
      await removeSegmentDirectory(files, join(root, name));
    }
  }

  /** Recovers all shards. Returns a text if the journal lacks entries that it must hold. */
  async #recover(replayed: ReplayedJournal, images: ImageStore): Promise<Recovery | string> {
    const recovery: Recovery = { recovered: [], warnings: [], resets: [], shards: new Map(), unsound: [] };
    for (const found of replayed.shards.values()) {
      const { shard, replica } = found;
      const footer = images.newest(shard);
      const image = footer?.meta ?? null;
      const base: LogPosition = image ?? { index: 0 as Index, term: 0 as Term };
      const hardState = { term: found.term, vote: found.vote };
      const log = await this.#recoverLog(found, base, footer?.segments.endOffset);
      if (typeof log === 'string') {
        await Promise.all([...recovery.shards.values()].map(({ segments }) => segments.close()));
        return `shard ${shard}: ${log}`;
      }
      if (found.last < base.index) {
        recovery.resets.push({ shard, index: base.index, term: base.term });
        found.last = base.index;
      }
      // A crash may have lost the last commit index, and a quiet shard does not write it again. But
      // an image holds only committed entries.
      found.commit = Math.max(found.commit, base.index) as Index;
      const { opened: segments, unsound, damage, entries, lostTo } = log;
      recovery.warnings.push(...damage);
      recovery.unsound.push(...unsound.map((segment) => ({ shard, segment })));
      const stored = new StoredShard(shard, replica, segments, found.entries);
      recovery.shards.set(shard, stored);
      // Entries from the segments replaced a damaged image, so a new image is needed.
      stored.isPressed = lostTo !== null || entries.length > found.entries.length;
      const commit = Math.max(segments.next - 1, Math.min(found.commit, found.last)) as Index;
      stored.recoveredCommit = commit;
      const { first } = segments;
      const usable = lostTo === null ? image : null;
      recovery.recovered.push({ shard, replica, hardState, image: usable, entries, first, commit, lostTo });
    }
    return recovery;
  }

  /**
   * Opens a shard's segments, and reads the entries between image and journal from them. Returns a
   * text if the journal lacks entries that it must hold.
   */
  async #recoverLog(
    found: ReplayedShard,
    base: LogPosition,
    endOffset?: number,
  ): Promise<OpenedLog | string> {
    const { shard, entries } = found;
    const options = this.#segmentOptions(shard, this.#directories.get(shard) ?? directoryName(shard));
    const before = beforeJournal(found, base.index);
    if (before === base.index) {
      return { ...(await ShardSegments.open(options, base, endOffset)), entries, lostTo: null };
    }
    // Terms never decrease along a log, and none is above the replica's own.
    const termMax = entries[0]?.term ?? found.term;
    const log = await openWithMissing(options, base, { index: before, term: termMax });
    // The journal drops only committed entries. So entries above the commit index are lost, and
    // this replica may have confirmed them.
    if (log.lostTo !== null && before > found.commit) {
      await log.opened.close();
      return `the journal lacks entries up to ${before}, and only ${found.commit} is known to be committed`;
    }
    return { ...log, entries: [...log.entries, ...entries] };
  }

  #segmentOptions(shard: ShardId, name: string): ShardSegmentsOptions {
    const { files, clock, directory } = this.#options;
    return {
      files,
      clock,
      config: this.#config,
      directory: join(directory, SEGMENTS_DIRECTORY, name),
      shard,
      onFault: (error) => this.#fault(error),
      onWritten: (bytes) => this.#space.wrote(bytes),
    };
  }

  #journalOptions(replayed: ReplayedJournal, recovery: Recovery, onFile: () => void): JournalOptions {
    const { files, clock, random } = this.#options;
    const shards = new Map<ShardId, JournalShardState>();
    for (const { shard, replica, term, vote, last, commit, entries } of replayed.shards.values()) {
      const first = entries[0]?.index ?? ((last + 1) as Index);
      shards.set(shard, { replica, term, vote, first, last, commit });
    }
    return {
      files,
      directory: this.#journals,
      clock,
      config: this.#config,
      journal: this.#keeper.current.journal,
      salt: () => Math.floor(random() * 2 ** 32),
      onFault: (error) => this.#fault(error),
      onSync: this.#options.onSync,
      pause: this.#options.pause,
      shards,
      extents: replayed.files,
      nextFrame: replayed.nextFrame,
      nextFile: replayed.nextFile,
      resets: recovery.resets,
      onFile,
    };
  }

  #fault(error: Error): void {
    if (this.#faulted) return;
    this.#faulted = true;
    this.#options.clock.soon(() => this.#options.onFault(error));
  }
}

/**
 * Last index before the journal's entries: image and segments must cover it. It is above the
 * image's index if a newer image is lost.
 */
function beforeJournal(found: ReplayedShard, image: Index): Index {
  const first = found.entries[0];
  const before = first === undefined ? found.last : first.index - 1;
  return Math.max(image, before) as Index;
}
