/**
 * Opens a node's directory: first the identity, whose boot number is raised at once, then images,
 * journal and segments. It never guesses: data that is incomplete is reported as lost, and nothing
 * is deleted because of it.
 */

import { join } from 'node:path/posix';
import type { Clock, NodeId, RecoveredShard } from '@seriatim/multiraft';
import { completeMoves } from './data-directory/atomic-renames.ts';
import { hasNeverJoined, type Identity, IdentityKeeper, readIdentity } from './data-directory/identity.ts';
import { JOURNAL_DIRECTORY, SEGMENTS_DIRECTORY, setAside } from './data-directory/set-aside.ts';
import type { LockDirectory } from './files/directory-lock.ts';
import type { FileSystem } from './files/ports.ts';
import { listJournalFiles, namesIn } from './journal/journal-scan.ts';
import { convertLevelImages } from './legacy.ts';
import type { NodeStore } from './node-store.ts';
import { type StorageConfig, storageConfig } from './runtime/config.ts';
import { StoreOpening } from './store-opening.ts';

/** How to open a node's storage. */
export interface NodeStoreOptions {
  /** The node's own directory, with `/` as separator. It is created if it is missing. */
  readonly directory: string;
  readonly node: NodeId;
  readonly files: FileSystem;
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
  /** What differs from {@link defaultStorageConfig}. */
  readonly config?: Partial<StorageConfig>;
}

/** The store is open and whole. */
export interface OpenedNodeStore {
  readonly type: 'open';
  readonly store: NodeStore;
  readonly recovered: readonly RecoveredShard[];
  /** Damage that the store repairs or can do without, as texts for the log. */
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
    await completeInterruptedMoves(files, directory);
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

async function completeInterruptedMoves(files: FileSystem, directory: string): Promise<void> {
  const read = await readIdentity(files, directory);
  const keeper = read.type === 'found' ? new IdentityKeeper(files, directory, read.identity) : null;
  await completeMoves(files, directory, async (change) => keeper?.update(change));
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
  const segments = (await namesIn(files, join(directory, SEGMENTS_DIRECTORY))) ?? [];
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
