/** Removes the files that no backup of a catalog needs. See decision 027. */
import { filesOf, type Manifest, nullIfDamaged } from './backup-directory.ts';
import {
  type Catalog,
  type CatalogEntry,
  fenceCatalog,
  type KeptBackup,
  nextNumber,
  readKept,
} from './catalog.ts';
import { numberOf, parseShardFile, type RunId, runOfManifest } from './file-names.ts';
import type { BackupStore } from './store.ts';

/**
 * Follows the commit of `staying` and `added`. It needs no lock: it spares the files of later runs,
 * and no later backup can name another file that is unused now.
 */
export async function removeUnused(
  store: BackupStore,
  staying: readonly CatalogEntry[],
  added: KeptBackup,
): Promise<void> {
  const runs = new Set(staying.map(({ run }) => run));
  const isSpared = (run: RunId): boolean => runs.has(run) || numberOf(run) > numberOf(added.entry.run);
  await removeFrom(store, 'history', (name) => {
    const run = runOfManifest(name);
    return run !== undefined && run !== added.entry.run && !isSpared(run);
  });
  // A file of a removed run can reach a backup only through one whose parent is gone.
  const manifests: Manifest[] = [added.manifest];
  for (const { run, parent } of staying) {
    if (parent !== null && runs.has(parent)) continue;
    const kept = await readKept(store, run).catch(nullIfDamaged);
    // Its children may need any file. The removal waits until this backup has expired.
    if (kept === null) return;
    manifests.push(kept.manifest);
  }
  const named = new Set(manifests.flatMap(filesOf).map(({ name }) => name));
  await removeFrom(store, 'shards', (name) => {
    const file = parseShardFile(name);
    return file !== null && !named.has(name) && (file.run === undefined || !isSpared(file.run));
  });
}

/** Frees the space that killed runs have taken. Returns the catalog on which this run builds. */
export async function removeUnfinished(store: BackupStore, catalog: Catalog): Promise<Catalog> {
  const next = nextNumber(catalog.entries);
  const isUnfinished = (run?: RunId): boolean => run !== undefined && numberOf(run) === next;
  const keys = [
    ...(await keysIn(store, 'history', (name) => isUnfinished(runOfManifest(name)))),
    ...(await keysIn(store, 'shards', (name) => isUnfinished(parseShardFile(name)?.run))),
  ];
  if (keys.length === 0) return catalog;
  // In a bucket, such a run may only be paused. The fence follows the list, to cover all its runs.
  const current = store.isRemote ? await fenceCatalog(store, catalog) : catalog;
  // The removal after the commit tries again, and warns.
  await store.delete(keys).catch(() => {});
  return current;
}

type NameFilter = (name: string) => boolean;

async function removeFrom(store: BackupStore, folder: string, isUnused: NameFilter): Promise<void> {
  await store.delete(await keysIn(store, folder, isUnused));
}

async function keysIn(store: BackupStore, folder: string, matches: NameFilter): Promise<readonly string[]> {
  return (await store.list(folder))
    .filter(({ name }) => matches(name))
    .map(({ name }) => `${folder}/${name}`);
}
