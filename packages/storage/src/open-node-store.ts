/**
 * Opens a node's directory: first the identity, whose boot number is raised at once, then images,
 * journal and segments. It never guesses: data that is incomplete is reported as lost, and nothing
 * is deleted because of it.
 */

import { join } from 'node:path/posix';
import type { Clock, LogPosition, NodeId, RecoveredShard, ShardId } from '@seriatim/multiraft';
import type { Entry, Index, Term } from '@seriatim/raft';
import { completeRenames } from './data-directory/atomic-renames.ts';
import { mayReuseJournalFiles } from './data-directory/earlier/readable-formats.ts';
import { hasNeverJoined, type Identity, IdentityKeeper, readIdentity } from './data-directory/identity.ts';
import {
  IMAGES_DIRECTORY,
  JOURNAL_DIRECTORY,
  SEGMENTS_DIRECTORY,
  setAside,
} from './data-directory/set-aside.ts';
import { convertLevelImages } from './earlier/level-images.ts';
import type { LockDirectory } from './files/directory-lock.ts';
import { namesIn } from './files/file-operations.ts';
import { FreeSpaceWatch } from './files/free-space.ts';
import { OwnedFiles } from './files/owned-files.ts';
import { type PooledFiles, poolFiles } from './files/pooled-files.ts';
import type { FileSystem } from './files/ports.ts';
import { ImageStore } from './images/image-store.ts';
import { Journal, type JournalOptions, removeLeftover } from './journal/journal.ts';
import type { JournalShardState } from './journal/journal-format.ts';
import { journalLimits } from './journal/journal-limits.ts';
import { type ReplayedJournal, type ReplayedShard, replayJournal } from './journal/journal-replay.ts';
import { listJournalFiles } from './journal/journal-scan.ts';
import { type MissedReset, missedReset } from './journal/missed-reset.ts';
import type { UnreadEntries } from './journal/unread-entries.ts';
import { NodeStore } from './node-store.ts';
import { type StorageConfig, storageConfig } from './runtime/config.ts';
import { EarlySyncs } from './segments/early-syncs.ts';
import {
  currentDirectory,
  directoryName,
  type InterruptedTransfer,
  interruptedDirectory,
  ownerOfDirectory,
} from './segments/incoming-records.ts';
import { IndexCache } from './segments/index-cache.ts';
import { type OpenedLog, openAfterLostImage } from './segments/lost-image.ts';
import type { Segment } from './segments/segment.ts';
import { removeSegmentDirectory } from './segments/segment-recovery.ts';
import { ShardSegments, type ShardSegmentsOptions } from './segments/shard-segments.ts';
import { WriteBacklog } from './segments/write-backlog.ts';
import { StoredShard } from './stored-shard.ts';

/** How to open a node's storage. */
export interface NodeStoreOptions {
  /** The node's own directory, with `/` as separator. It is created if it is missing. */
  readonly directory: string;
  readonly node: NodeId;
  readonly files: FileSystem;
  /**
   * File descriptors that all shards share for their segments and images. The journal has its own,
   * so that it never waits for one. Default: no limit.
   */
  readonly descriptorsMax?: number;
  /** Keeps other processes off the directory. */
  readonly lock: LockDirectory;
  readonly clock: Clock;
  /** Returns random numbers, uniform in [0, 1). They name the journal and salt its files. */
  readonly random: () => number;
  /**
   * Called at the first disk fault, once, and never during a call to the store. The node must end
   * and say why.
   */
  readonly onFault: (error: Error) => void;
  /** Called with the milliseconds of each durable write of the journal. */
  readonly onSync?: (milliseconds: number) => void;
  /** While this returns a promise, the journal waits for it before it confirms a write. */
  readonly pause?: () => Promise<void> | null;
  /** False for a store whose journal nobody waits for: see {@link EarlySyncs}. Default: true. */
  readonly syncsEarly?: boolean;
  /** What differs from {@link defaultStorageConfig}. */
  readonly config?: Partial<StorageConfig>;
}

/** The store is open and whole. */
export interface OpenedNodeStore {
  readonly type: 'open';
  readonly store: NodeStore;
  readonly recovered: readonly RecoveredShard[];
  /** Damage that the store restores from a replica or can do without, as texts for the log. */
  readonly warnings: readonly string[];
  readonly identity: Identity;
  /** Closes the store, then does the same as {@link LostNodeStore.startOver}. */
  readonly startOver: () => Promise<OpenedNodeStore>;
}

/**
 * This node has lost its journal or its identity, so it may have confirmed entries that it no
 * longer knows. Under its replica ids it must neither vote nor count. `startOver` sets aside all
 * that is left and opens an empty store, whose replicas need new ids.
 */
export interface LostNodeStore {
  readonly type: 'lost';
  readonly reason: string;
  readonly identity: Identity;
  readonly startOver: () => Promise<OpenedNodeStore>;
}

/**
 * Opens a node's storage. Rejects when the disk fails or a file is of a version that this program
 * does not know.
 */
export async function openNodeStore(options: NodeStoreOptions): Promise<OpenedNodeStore | LostNodeStore> {
  const { files, directory } = options;
  storageConfig(options.config);
  await files.makeDirectory(directory);
  // Lock first: a second process on the same directory must fail before it changes any data.
  return withLock(options, async (unlock) => {
    await completeInterruptedRenames(files, directory);
    await files.makeDirectory(join(directory, JOURNAL_DIRECTORY));
    await files.makeDirectory(join(directory, SEGMENTS_DIRECTORY));
    const { keeper, lost } = await raiseBootNumber(options);
    if (lost === null && !keeper.current.journalBegun) return openEmpty(options, keeper, unlock);
    const damage = await convertLevelImages(files, directory, keeper);
    const opened = lost ?? (await new StoreOpening(options, keeper, unlock).open());
    if (typeof opened !== 'string') return withStartOver(options, keeper, opened, damage);
    if (hasNeverJoined(keeper.current)) {
      const begun = await openEmpty(options, keeper, unlock);
      return {
        ...begun,
        warnings: [`${opened}; the node had not joined a cluster yet and starts with an empty store`],
      };
    }
    await unlock();
    const startOver = (): Promise<OpenedNodeStore> =>
      withLock(options, (again) => openEmpty(options, keeper, again));
    return { type: 'lost', reason: opened, identity: keeper.current, startOver };
  });
}

/**
 * Locks the directory and calls `run`. Unlocks it if `run` fails. Otherwise `run` decides when to
 * unlock.
 */
async function withLock<T>(
  { lock, directory }: NodeStoreOptions,
  run: (unlock: () => Promise<void>) => Promise<T>,
): Promise<T> {
  const unlock = await lock(directory);
  try {
    return await run(unlock);
  } catch (error) {
    await unlock().catch(() => {});
    throw error;
  }
}

async function completeInterruptedRenames(files: FileSystem, directory: string): Promise<void> {
  const read = await readIdentity(files, directory);
  const keeper = read.type === 'found' ? new IdentityKeeper(files, directory, read.identity) : null;
  await completeRenames(files, directory, keeper);
}

/**
 * Reads the identity and durably raises its boot number. `lost` tells why the rest of the directory
 * can't be trusted, or is null.
 */
async function raiseBootNumber(
  options: NodeStoreOptions,
): Promise<{ readonly keeper: IdentityKeeper; readonly lost: string | null }> {
  const { files, directory, node, random } = options;
  const read = await readIdentity(files, directory);
  const fresh: Identity = {
    clusterId: '',
    node,
    bootNumber: 0,
    joinedBoot: 0,
    journal: newJournalName(random),
    journalBegun: false,
    lastFrame: 0,
    losses: [],
    peers: {},
  };
  const before = read.type === 'found' ? read.identity : fresh;
  if (before.node !== node) {
    throw new Error(
      `${directory} belongs to node ${before.node}, not to node ${node}: check the node id or the directory`,
    );
  }
  const journals = await listJournalFiles(files, join(directory, JOURNAL_DIRECTORY));
  const segments = await namesIn(files, join(directory, SEGMENTS_DIRECTORY));
  const keeper = new IdentityKeeper(files, directory, before);
  let lost: string | null = null;
  if (read.type === 'damaged') lost = 'the identity file is damaged';
  else if (read.type === 'missing' && journals.length + segments.length > 0)
    lost = 'the identity file is missing, but other data is there';
  else if (before.journalBegun && journals.length === 0) lost = 'the journal is gone';
  else if (before.isReplaced) lost = 'the cluster gave this node new replicas';
  const bootNumber = before.bootNumber + 1;
  // Without its identity the node does not know what it has confirmed. Note the loss, so that the
  // next start knows it too.
  const hasForgotten = lost !== null && read.type !== 'found';
  await keeper.update({
    bootNumber,
    ...(lost === null ? {} : { journalBegun: true }),
    ...(hasForgotten ? { losses: [bootNumber] } : {}),
  });
  return { keeper, lost };
}

/** Sets aside what is there and opens an empty store. */
async function openEmpty(
  options: NodeStoreOptions,
  keeper: IdentityKeeper,
  unlock: () => Promise<void>,
): Promise<OpenedNodeStore> {
  const { files, directory, random } = options;
  const { journalBegun, losses, bootNumber } = keeper.current;
  const isNoted = !journalBegun || losses.includes(bootNumber) || hasNeverJoined(keeper.current);
  await setAside(files, directory, keeper, {
    journal: newJournalName(random),
    journalBegun: false,
    lastFrame: 0,
    isReplaced: false,
    losses: isNoted ? losses : [...losses, bootNumber],
  });
  await files.makeDirectory(join(directory, JOURNAL_DIRECTORY));
  await files.makeDirectory(join(directory, SEGMENTS_DIRECTORY));
  const opened = await new StoreOpening(options, keeper, unlock).open();
  if (typeof opened === 'string') throw new Error(`the new journal can't be read: ${opened}`);
  return withStartOver(options, keeper, opened, []);
}

function withStartOver(
  options: NodeStoreOptions,
  keeper: IdentityKeeper,
  opened: Omit<OpenedNodeStore, 'startOver'>,
  damage: readonly string[],
): OpenedNodeStore {
  const startOver = async (): Promise<OpenedNodeStore> => {
    await opened.store.close();
    return withLock(options, (unlock) => openEmpty(options, keeper, unlock));
  };
  return { ...opened, warnings: [...damage, ...opened.warnings], startOver };
}

const newJournalName = (random: () => number): number => Math.floor(random() * 2 ** 48);

interface Recovery {
  readonly recovered: RecoveredShard[];
  readonly warnings: string[];
  readonly resets: MissedReset[];
  readonly shards: Map<ShardId, StoredShard>;
  /** To be restored while the node runs. */
  readonly unsound: { readonly shard: ShardId; readonly segment: Segment }[];
}

/** Opens a store from its images, journal and segments. Each instance is used once. */
class StoreOpening {
  readonly #options: NodeStoreOptions;
  readonly #config: StorageConfig;
  readonly #keeper: IdentityKeeper;
  readonly #unlock: () => Promise<void>;
  readonly #journals: string;
  readonly #owned: OwnedFiles;
  readonly #shardFiles: PooledFiles;
  readonly #backlog: WriteBacklog;
  readonly #indexCache = new IndexCache();
  readonly #earlySyncs: EarlySyncs | undefined;
  /** The segment directory of each shard in the journal. */
  readonly #directories = new Map<ShardId, string>();
  readonly #interrupted = new Map<ShardId, InterruptedTransfer>();
  /** Null after the first fault. */
  #noteFault: (() => void) | null = null;
  readonly #faulted = new Promise<void>((resolve) => {
    this.#noteFault = resolve;
  });
  readonly #space: FreeSpaceWatch;

  constructor(options: NodeStoreOptions, keeper: IdentityKeeper, unlock: () => Promise<void>) {
    this.#owned = new OwnedFiles(options.files);
    this.#options = { ...options, files: this.#owned.files };
    this.#config = storageConfig(options.config);
    this.#keeper = keeper;
    this.#unlock = unlock;
    this.#journals = join(options.directory, JOURNAL_DIRECTORY);
    const { files, directory, clock, descriptorsMax } = this.#options;
    this.#shardFiles =
      descriptorsMax === undefined ? { segments: files, images: files } : poolFiles(files, descriptorsMax);
    this.#backlog = new WriteBacklog(this.#config.segmentBacklogBytesMax);
    this.#earlySyncs = options.syncsEarly === false ? undefined : new EarlySyncs(options.clock);
    this.#space = new FreeSpaceWatch(files, directory, clock, this.#config, (error) => this.#fault(error));
  }

  /** Opens the store. Returns a text if data is lost. */
  async open(): Promise<Omit<OpenedNodeStore, 'startOver'> | string> {
    try {
      const opened = await this.#open();
      if (typeof opened === 'string') await this.#owned.close();
      return opened;
    } catch (error) {
      this.#space.close();
      await this.#owned.close();
      throw error;
    }
  }

  async #open(): Promise<Omit<OpenedNodeStore, 'startOver'> | string> {
    const { files, directory } = this.#options;
    const { images, damage } = await ImageStore.open(
      this.#shardFiles.images,
      join(directory, IMAGES_DIRECTORY),
    );
    const imageIndex = (shard: ShardId): Index => images.newest(shard)?.meta.index ?? (0 as Index);
    const identity = this.#keeper.current;
    const replayed = await replayJournal(
      files,
      this.#journals,
      identity.journal,
      (shard, index) => index > imageIndex(shard),
      this.#config.journalFileBytes,
      this.#config.replayBytesMax,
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
      owned: this.#owned,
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
      faulted: this.#faulted,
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
    if (replayed.shards.size === 0) return recovery;
    const { files, directory } = this.#options;
    // On a nearly full disk, the journal's new file may need the space of the outdated segments.
    const removesLater = journalLimits(this.#config, await files.freeBytes(directory)).withSparesBytes > 0;
    for (const found of replayed.shards.values()) {
      const { shard, replica } = found;
      const footer = images.newest(shard);
      const image = footer?.meta ?? null;
      const base: LogPosition = image ?? { index: 0 as Index, term: 0 as Term };
      const hardState = { term: found.term, vote: found.vote };
      if (found.unread.first !== undefined) await readNeeded(found, base);
      const reset = missedReset(found, base);
      if (reset !== null) {
        recovery.resets.push(reset);
        found.entries = [...reset.entries];
        found.last = reset.entries.at(-1)?.index ?? reset.index;
      }
      const log = await this.#recoverLog(found, base, footer?.segments.endOffset, removesLater);
      if (typeof log === 'string') return `shard ${shard}: ${log}`;
      // A crash may have lost the last commit index, and a quiet shard does not write it again. But
      // an image holds only committed entries.
      found.commit = Math.max(found.commit, base.index) as Index;
      const { opened: segments, unsound, damage, entries, lostTo } = log;
      recovery.warnings.push(...damage);
      recovery.unsound.push(...unsound.map((segment) => ({ shard, segment })));
      const stored = new StoredShard(shard, replica, segments, found.entries, found.unread);
      recovery.shards.set(shard, stored);
      // Entries from the segments replaced a damaged image, so a new image is needed.
      stored.isPressed = lostTo !== null || entries.length > found.entries.length;
      const commit = Math.max(segments.next - 1, Math.min(found.commit, found.last)) as Index;
      stored.recoveredCommit = commit;
      const { first } = segments;
      const usable = lostTo === null ? image : null;
      const recovered = { shard, replica, hardState, image: usable, entries, first, commit, lostTo };
      if (found.unread.first === undefined) recovery.recovered.push(recovered);
      else recovery.recovered.push({ ...recovered, unread: this.#handOut(found.unread, segments) });
    }
    return recovery;
  }

  /** Yields entries no faster than the segments write them, because they wait there in memory. */
  async *#handOut(unread: UnreadEntries, segments: ShardSegments): AsyncGenerator<readonly Entry[]> {
    try {
      for await (const piece of unread.handOut()) {
        const earlierWrites = segments.settled();
        yield piece;
        await earlierWrites;
      }
    } catch (error) {
      this.#fault(error as Error);
      throw error;
    }
  }

  /**
   * Opens a shard's segments, and reads the entries between image and journal from them. Returns a
   * text if the journal lacks entries that it must hold.
   */
  async #recoverLog(
    found: ReplayedShard,
    base: LogPosition,
    endOffset: number | undefined,
    removesLater: boolean,
  ): Promise<OpenedLog | string> {
    const { shard, entries } = found;
    const options = this.#segmentOptions(shard, this.#directories.get(shard) ?? directoryName(shard));
    const before = beforeJournal(found, base.index);
    if (before === base.index) {
      return { ...(await ShardSegments.open(options, base, endOffset, removesLater)), entries, lostTo: null };
    }
    // Terms never decrease along a log, and none is above the replica's own.
    const termMax = entries[0]?.term ?? found.term;
    const log = await openAfterLostImage(options, base, { index: before, term: termMax });
    // The journal drops only committed entries. So entries above the commit index are lost, and
    // this replica may have confirmed them.
    if (log.lostTo !== null && before > found.commit) {
      return `the journal lacks entries up to ${before}, and only ${found.commit} is known to be committed`;
    }
    return { ...log, entries: [...log.entries, ...entries] };
  }

  #segmentOptions(shard: ShardId, name: string): ShardSegmentsOptions {
    const { clock, directory } = this.#options;
    return {
      files: this.#shardFiles.segments,
      clock,
      config: this.#config,
      directory: join(directory, SEGMENTS_DIRECTORY, name),
      shard,
      onFault: (error) => this.#fault(error),
      onWritten: (bytes) => this.#space.wrote(bytes),
      backlog: this.#backlog,
      indexCache: this.#indexCache,
      earlySyncs: this.#earlySyncs,
    };
  }

  #journalOptions(replayed: ReplayedJournal, recovery: Recovery, onFile: () => void): JournalOptions {
    const { files, clock, random } = this.#options;
    const shards = new Map<ShardId, JournalShardState>();
    for (const { shard, replica, term, vote, last, commit, entries, unread } of replayed.shards.values()) {
      const first = unread.first ?? entries[0]?.index ?? ((last + 1) as Index);
      shards.set(shard, { replica, term, vote, first, last, commit });
    }
    return {
      files,
      directory: this.#journals,
      clock,
      config: this.#config,
      journal: this.#keeper.current.journal,
      salt: () => Math.floor(random() * 2 ** 32),
      mayReuse: () => mayReuseJournalFiles(this.#keeper.current),
      onFault: (error) => this.#fault(error),
      onSync: this.#options.onSync,
      pause: () => this.#journalPause(),
      shards,
      extents: replayed.files,
      extracts: replayed.extracts,
      nextFrame: replayed.nextFrame,
      nextFile: replayed.nextFile,
      resets: recovery.resets,
      onFile,
    };
  }

  /** The journal has its own descriptors, so it could outrun segments that wait for theirs. */
  #journalPause(): Promise<void> | null {
    const { pause = () => null } = this.#options;
    return this.#backlog.untilSpace()?.then(() => pause() ?? undefined) ?? pause();
  }

  #fault(error: Error): void {
    // Work that a close has abandoned fails on its closed files.
    if (this.#noteFault === null || this.#owned.isClosed) return;
    this.#noteFault();
    this.#noteFault = null;
    this.#options.clock.soon(() => this.#options.onFault(error));
  }
}

/**
 * Reads the entries that Raft needs in memory: those that are not known to be committed. If the log
 * does not continue the image, it reads all.
 */
async function readNeeded(found: ReplayedShard, image: LogPosition): Promise<void> {
  const next = await found.unread.read(image.index + 1, image.index + 1);
  const continues = next.length > 0 && missedReset({ ...found, entries: next }, image) === null;
  const from = continues ? found.commit + 1 : 0;
  found.entries = await found.unread.read(from);
  found.unread.dropFrom(from);
}

/**
 * Last index before the journal's entries: image and segments must cover it. It is above the
 * image's index if a newer image is lost.
 */
function beforeJournal(found: ReplayedShard, image: Index): Index {
  const first = found.unread.first ?? found.entries[0]?.index;
  const before = first === undefined ? found.last : first - 1;
  return Math.max(image, before) as Index;
}
