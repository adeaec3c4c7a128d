/** Removes the files that no backup of a catalog needs. See decision 027. */
import { filesOf, type Manifest, nullIfDamaged } from './backup-directory.ts';
import { type Catalog, type CatalogEntry, type KeptBackup, manifestOf, nextNumber } from './catalog.ts';
import { numberOf, parseShardFile, type RunId, runOfManifest } from './file-names.ts';
import type { BackupStore } from './store.ts';

/**
 * Follows the commit of `staying` and `added`. It needs no lock: it spares the files of later runs,
 * and no later backup can name another file that is unused now.
 */
export async function removeUnused(
  store: BackupStore,
  catalog: Catalog,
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
    const manifest = await manifestOf(store, catalog, run).catch(nullIfDamaged);
    // Its children may need any file. The removal waits until this backup has expired.
    if (manifest === null) return;
    manifests.push(manifest);
  }
  const named = new Set(manifests.flatMap(filesOf).map(({ name }) => name));
  await removeFrom(store, 'shards', (name) => {
    const file = parseShardFile(name);
    return file !== null && !named.has(name) && (file.run === undefined || !isSpared(file.run));
  });
}

/** Frees the space that killed runs have taken. Needs a lock that can't be lost. */
export async function removeUnfinished(store: BackupStore, { entries }: Catalog): Promise<void> {
  const isUnfinished = (run?: RunId): boolean => run !== undefined && numberOf(run) === nextNumber(entries);
  await removeFrom(store, 'history', (name) => isUnfinished(runOfManifest(name)));
  await removeFrom(store, 'shards', (name) => isUnfinished(parseShardFile(name)?.run));
}

async function removeFrom(store: BackupStore, folder: string, isUnused: (name: string) => boolean) {
  const unused = (await store.list(folder)).filter(({ name }) => isUnused(name));
  await store.delete(unused.map(({ name }) => `${folder}/${name}`));
}
