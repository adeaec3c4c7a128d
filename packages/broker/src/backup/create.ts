/** `seriatim backup create`. */
import { randomBytes } from 'node:crypto';
import { count } from '@seriatim/protocol/words';
import type { MetaState } from '../meta/state.ts';
import {
  BackupDirectory,
  BackupError,
  type BackupFileOptions,
  bytesOf,
  type Manifest,
  nullIfDamaged,
  OtherHistory,
} from './backup-directory.ts';
import {
  type Catalog,
  type CatalogEntry,
  commitCatalog,
  type KeptBackup,
  lastOf,
  manifestOf,
  nextNumber,
  readCatalog,
  readMeta,
} from './catalog.ts';
import { type ClusterCopy, type CopyPorts, copyCluster } from './cluster-copy.ts';
import { DEFAULT_KEEP_MILLISECONDS, thinned, unexpired } from './expiry.ts';
import type { RunId } from './file-names.ts';
import { type BackupLocation, openStore } from './location.ts';
import { isRestoredFrom } from './restored-meta.ts';
import { type BackupSource, ShardCopier } from './shard-copier.ts';
import { removeUnfinished, removeUnused } from './unused-files.ts';

/** Options of a run. */
export interface BackupRunOptions extends BackupFileOptions {
  /** Removes the backups that are older. Default: 7 days, or none if the location has had one. */
  readonly keepMs?: number | undefined;
  /** Ends all requests to S3, also those that clean up. The next run removes what is left. */
  readonly cutOff?: AbortSignal | undefined;
}

/** What a run did. */
export interface CreatedBackup {
  /** The backup has all that was acknowledged before this moment; milliseconds since 1970. */
  readonly timeMs: number;
  readonly topics: readonly string[];
  readonly bytes: number;
  readonly transferredBytes: number;
  /** What was damaged in the earlier backup. The run has copied that again. */
  readonly repaired: readonly string[];
  /** Topics that the backup lacks, because they were deleted before the run could copy them. */
  readonly deletedTopics: readonly string[];
  /** Topics that the earlier backup had, and that this one lacks. A new topic may have the name. */
  readonly droppedTopics: readonly string[];
  /** How many backups the location has now, and how many this run has removed. */
  readonly backups: number;
  readonly removedBackups: number;
  /** What happened to dropped topics and to the history, a sentence each. */
  readonly notes: readonly string[];
}

/**
 * Makes a backup. If it rejects, all backups that the location lists are still valid. It rejects
 * if the location holds another cluster. `onPartition` gets the name of each partition before it is
 * copied.
 */
export async function createBackup(
  source: BackupSource,
  location: BackupLocation,
  onPartition: (name: string) => void = () => {},
  options: BackupRunOptions = {},
): Promise<CreatedBackup> {
  const { keepMs } = options;
  if (keepMs !== undefined && !(Number.isFinite(keepMs) && keepMs > 0))
    throw new BackupError(`keepMs is ${keepMs}; it must be a finite number above 0`);
  const directory = new BackupDirectory(await openStore(location, options.cutOff), options);
  const unlock = await directory.store.lock();
  try {
    const copier = new ShardCopier(source, directory);
    return await backUp({ source, directory, copier, onPartition }, keepMs);
  } catch (error) {
    // On a full disk, the files of this run would leave no space for the next one.
    await directory.discard();
    throw error;
  } finally {
    await unlock();
  }
}

interface Plan {
  readonly catalog: Catalog;
  readonly run: RunId;
  readonly givenKeepMs: number | undefined;
}

async function backUp(ports: CopyPorts, givenKeepMs: number | undefined): Promise<CreatedBackup> {
  const { directory, copier } = ports;
  const { store } = directory;
  const catalog = await removeUnfinished(store, await readCatalog(directory));
  const { entries } = catalog;
  const run = `${nextNumber(entries)}-${randomBytes(8).toString('hex')}`;
  if (catalog.damage !== null) copier.damage.push(catalog.damage);

  const plan = { catalog, run, givenKeepMs };
  const { copy, earlier, parent } = await copyAfterEarlier(ports, plan);
  const { manifest, commandTimeMs, deletedTopics } = copy;
  const { timeMs, clusterId } = manifest;
  const topics = copy.topics.map(({ name }) => name);
  const droppedTopics = earlier === null ? [] : await droppedSince(directory, earlier, copy);
  const summary = { timeMs, bytes: bytesOf(manifest), droppedTopics };
  const isDefault = givenKeepMs === undefined && entries.every((one) => one.keepMs === null || one.isDefault);
  const keepMs = givenKeepMs ?? lastOf(entries, clusterId)?.keepMs ?? DEFAULT_KEEP_MILLISECONDS;
  const entry = {
    ...summary,
    run,
    parent,
    commandTimeMs,
    keepMs,
    isDefault,
    clusterId,
    topics: topics.length,
  };

  const staying = stayingBeside(entries, entry, givenKeepMs);
  const warnings = await commit(directory, catalog, staying, { entry, manifest });

  const notes = earlier === null ? [] : droppedTopics.map((topic) => droppedNote(topic, earlier));
  if (entries.length > 0 && parent === null)
    notes.push('This run could not continue an earlier backup, so it has made a full copy beside them.');
  if (entries.length > 0) notes.push(...historyNotes(entries, staying));
  if (givenKeepMs === undefined && !isDefault) notes.push('Here, only a run with --keep removes old ones.');
  notes.push(...warnings);
  const { transferredBytes, damage: repaired } = copier;
  const counts = { backups: staying.length + 1, removedBackups: entries.length - staying.length };
  return { ...summary, topics, transferredBytes, repaired, deletedTopics, ...counts, notes };
}

function stayingBeside(
  entries: readonly CatalogEntry[],
  added: CatalogEntry,
  givenKeepMs: number | undefined,
): readonly CatalogEntry[] {
  if (givenKeepMs !== undefined) return unexpired(entries, added, givenKeepMs);
  return added.isDefault ? thinned(unexpired(entries, added, DEFAULT_KEEP_MILLISECONDS), added) : entries;
}

/** Continues the cluster's last backup. If that is impossible, it makes a full copy. */
async function copyAfterEarlier(
  ports: CopyPorts,
  plan: Plan,
): Promise<{ readonly copy: ClusterCopy; readonly earlier: Manifest | null; readonly parent: RunId | null }> {
  const { directory, copier } = ports;
  const { catalog, run } = plan;
  const copyFrom = (state: MetaState, parent: Manifest | null): Promise<ClusterCopy> => {
    directory.beginRun(run, parent);
    return copyCluster(ports, state, parent);
  };
  const state = await copier.meta();
  const entry = earlierEntry(directory.path, plan, state);
  if (entry === undefined) return { copy: await copyFrom(state, null), earlier: null, parent: null };
  const earlier = await manifestOf(directory.store, catalog, entry.run).catch(copier.noteDamage);
  try {
    return { copy: await copyFrom(state, earlier), earlier, parent: earlier && entry.run };
  } catch (error) {
    if (!(error instanceof OtherHistory)) throw error;
    return { copy: await copyFrom(await copier.meta(), null), earlier, parent: null };
  }
}

/** A cluster may join only the history of its source: its runs let the backups there expire. */
function earlierEntry(
  path: string,
  { catalog, givenKeepMs }: Plan,
  state: MetaState,
): CatalogEntry | undefined {
  const own = lastOf(catalog.entries, state.clusterId);
  const newest = catalog.entries.at(-1);
  if (own !== undefined || newest === undefined) return own;
  const wasRestored = catalog.entries.some(({ clusterId }) => isRestoredFrom(state.clusterId, clusterId));
  if (wasRestored && givenKeepMs !== undefined) return newest;
  const other = `${path} has a backup of cluster ${newest.clusterId}, not of ${state.clusterId}`;
  throw new BackupError(`${other}; use another directory${wasRestored ? ', or --keep to have both' : ''}`);
}

async function droppedSince(directory: BackupDirectory, earlier: Manifest, copy: ClusterCopy) {
  const before = (await readMeta(directory, earlier).catch(nullIfDamaged))?.topics() ?? [];
  const names = new Map(copy.topics.map(({ id, name }) => [id, name]));
  return before.filter(({ id, name }) => names.get(id) !== name).map(({ name }) => name);
}

/** Commits a backup, and removes unused files. Returns a warning if only the removal fails. */
async function commit(
  directory: BackupDirectory,
  catalog: Catalog,
  staying: readonly CatalogEntry[],
  added: KeptBackup,
): Promise<readonly string[]> {
  directory.keepWritten();
  const kept = await commitCatalog(directory.store, catalog, staying, added);
  try {
    await removeUnused(directory.store, staying, kept);
    return [];
  } catch (error) {
    const { message } = error as Error;
    return [`warning: The backup is complete, but unused files stay until a run can remove them: ${message}`];
  }
}

function droppedNote(topic: string, keptIn: Manifest): string {
  const time = new Date(keptIn.timeMs).toISOString();
  return `The cluster no longer has the topic "${topic}" of the earlier backup. Its last copy is in the backup as of ${time}.`;
}

function historyNotes(before: readonly CatalogEntry[], staying: readonly CatalogEntry[]): readonly string[] {
  const removed = new Set<RunId | null>(before.map(({ run }) => run));
  for (const { run } of staying) removed.delete(run);
  const lost = before.filter(({ parent }) => removed.has(parent)).flatMap((entry) => entry.droppedTopics);
  return [
    ...lost.map((topic) => `The last backup before the deletion of topic "${topic}" has expired.`),
    `The history has ${count(staying.length + 1, 'backup')}; this run has removed ${removed.size}.`,
  ];
}
