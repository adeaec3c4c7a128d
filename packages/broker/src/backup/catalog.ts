/** Says which backups a location has. See decision 027. */
import { randomUUID } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import { decodeSmallFile, encodeSmallFile } from '@seriatim/storage';
import { MetaState } from '../meta/state.ts';
import {
  BackupDamage,
  type BackupDirectory,
  BackupError,
  type Manifest,
  nullIfDamaged,
} from './backup-directory.ts';
import { adoptFiles } from './earlier/adoption.ts';
import { entryOfSingle, isInHistory, SINGLE_VERSION } from './earlier/single-backup.ts';
import { manifestKey, numberOf, type RunId, runOfManifest } from './file-names.ts';
import type { BackupStore } from './store.ts';

/** A program that knows only single backups refuses this version, and so removes no file. */
const CATALOG_VERSION = 2;

/** A backup in a list. */
export interface ListedBackup {
  /** The moment of the cut on a node's clock, milliseconds since 1970. */
  readonly timeMs: number;
  readonly clusterId: string;
  readonly topics: number;
  /** Includes the files that it shares with other backups. */
  readonly bytes: number;
  /** Topics that the backup before it had, and that it lacks. */
  readonly droppedTopics: readonly string[];
}

/** A backup names only files that its own run wrote, or that its parent names. */
export interface CatalogEntry extends ListedBackup {
  readonly run: RunId;
  readonly parent: RunId | null;
  /** The moment of the cut on the command's clock. */
  readonly commandTimeMs: number;
  /** This cluster's last `--keep`, or the default. Null: a single backup of an earlier release. */
  readonly keepMs: number | null;
  /** True if `keepMs` is the default. Commands of 0.2.0 take it for a `--keep`. */
  readonly isDefault?: boolean;
}

/** A file in `history/`. It repeats its entry, so that a lost catalog loses no backup. */
export interface KeptBackup {
  readonly entry: CatalogEntry;
  readonly manifest: Manifest;
}

/** The backups of a location, as one read of the file `manifest` found them. */
export interface Catalog {
  /** In the order in which they were made, whatever the clocks said. */
  readonly entries: readonly CatalogEntry[];
  /** The backup that the file holds in place of a list. It is the last entry. */
  readonly single: KeptBackup | null;
  /** The bytes of the file. A commit fails if they have changed. */
  readonly stored: Uint8Array | null;
  /** Why the entries had to come from `history/`. */
  readonly damage: string | null;
}

/** Has no entries if no run has been completed in the location. */
export async function readCatalog(directory: BackupDirectory): Promise<Catalog> {
  const { store, path } = directory;
  const stored = await store.get('manifest');
  const file = decodeSmallFile(stored);
  if (file.type !== 'found') {
    const entries = await scanHistory(store);
    const damage = `${path}/manifest is ${file.type}`;
    if (entries.length > 0) return { entries, single: null, stored, damage };
    if (file.type === 'missing') return { entries, single: null, stored, damage: null };
    throw new BackupError(`${damage}; use another backup, or another directory`);
  }
  const { version, backups, ...manifest } = JSON.parse(file.text) as Manifest & {
    readonly version: number;
    readonly backups?: readonly CatalogEntry[];
  };
  if (version !== SINGLE_VERSION && version !== CATALOG_VERSION) {
    const known = `this program reads up to ${CATALOG_VERSION}`;
    throw new BackupError(`the backup has version ${version}, ${known}: upgrade it`);
  }
  if (backups !== undefined) return { entries: backups, single: null, stored, damage: null };
  // An interrupted run may have begun a history, and may have moved this backup into it.
  const entries = await scanHistory(store);
  if (isInHistory(manifest, entries)) return { entries, single: null, stored, damage: null };
  const entry = entryOfSingle(manifest, {
    number: nextNumber(entries),
    keepMs: lastOf(entries, manifest.clusterId)?.keepMs ?? null,
    topics: (await readMeta(directory, manifest).catch(nullIfDamaged))?.topics().length ?? 0,
  });
  return { entries: [...entries, entry], single: { entry, manifest }, stored, damage: null };
}

/** The newest backup of a cluster. */
export const lastOf = (entries: readonly CatalogEntry[], clusterId: string): CatalogEntry | undefined =>
  entries.findLast((entry) => entry.clusterId === clusterId);

export const nextNumber = (entries: readonly CatalogEntry[]): number =>
  numberOf(entries.at(-1)?.run ?? '0') + 1;

/** Rejects with a {@link BackupDamage} if the manifest is missing or damaged. */
export async function manifestOf(store: BackupStore, { single }: Catalog, run: RunId): Promise<Manifest> {
  return (single?.entry.run === run ? single : await readKept(store, run)).manifest;
}

export async function readMeta(directory: BackupDirectory, { meta }: Manifest): Promise<MetaState> {
  const state = new MetaState();
  state.restore(await directory.read(meta));
  return state;
}

/**
 * Makes `staying` and `added` the backups of the location, in one step. Rejects if another run has
 * replaced the catalog since it was read. Returns `added` with the final names of its files.
 */
export async function commitCatalog(
  store: BackupStore,
  { single, stored }: Catalog,
  staying: readonly CatalogEntry[],
  added: KeptBackup,
): Promise<KeptBackup> {
  let expected = stored;
  let kept = added;
  if (single !== null) {
    const renamed = await adoptFiles(store, single.manifest, single.entry.run);
    // This makes the new names durable, and raises the file's version.
    expected = await replaceCatalog(store, single.manifest, expected);
    await writeKept(store, { ...single, manifest: renamed(single.manifest) });
    kept = { ...added, manifest: renamed(added.manifest) };
  }
  await writeKept(store, kept);
  await replaceCatalog(store, { backups: [...staying, kept.entry] }, expected);
  return kept;
}

/** Writes the same list with other bytes, so that no run that has begun earlier can commit. */
export async function fenceCatalog(store: BackupStore, catalog: Catalog): Promise<Catalog> {
  if (catalog.single !== null) await writeKept(store, catalog.single);
  const content = { backups: catalog.entries, fence: randomUUID() };
  return { ...catalog, single: null, stored: await replaceCatalog(store, content, catalog.stored) };
}

async function replaceCatalog(
  store: BackupStore,
  content: object,
  expected: Uint8Array | null,
): Promise<Uint8Array> {
  const bytes = encodeSmallFile(JSON.stringify({ version: CATALOG_VERSION, ...content }));
  if (await store.replace('manifest', bytes, expected)) return bytes;
  throw new BackupError(`another run has written to ${store.location} meanwhile; try again`);
}

async function scanHistory(store: BackupStore): Promise<readonly CatalogEntry[]> {
  const runs = new Set((await store.list('history')).flatMap(({ name }) => runOfManifest(name) ?? []));
  const entries: CatalogEntry[] = [];
  for (const run of [...runs].sort().sort((a, b) => numberOf(a) - numberOf(b))) {
    const kept = await readKept(store, run).catch(nullIfDamaged);
    if (kept !== null) entries.push(kept.entry);
  }
  return entries;
}

const writeKept = (store: BackupStore, kept: KeptBackup): Promise<void> =>
  store.put(manifestKey(kept.entry.run), gzipSync(JSON.stringify(kept)));

/** The format gzip has a checksum. */
export async function readKept(store: BackupStore, run: RunId): Promise<KeptBackup> {
  const key = manifestKey(run);
  const bytes = await store.get(key);
  if (bytes === null) throw new BackupDamage(`${store.location}/${key} is missing`);
  try {
    return JSON.parse(gunzipSync(bytes).toString()) as KeptBackup;
  } catch (cause) {
    throw new BackupDamage(`${store.location}/${key} is damaged`, { cause });
  }
}
