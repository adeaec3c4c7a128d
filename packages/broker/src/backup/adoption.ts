/** Moves a single backup into a history. Released commands remove files whose names have no run. */
import { type BackupFile, filesOf, type Manifest } from './backup-directory.ts';
import { parseShardFile, type RunId, shardKey, withRun } from './file-names.ts';
import type { BackupStore } from './store.ts';

/** Gives the files of `single` second names with `run`. The result puts those into a manifest. */
export async function adoptFiles(
  store: BackupStore,
  single: Manifest,
  run: RunId,
): Promise<(manifest: Manifest) => Manifest> {
  if (store.link === undefined) return (manifest) => manifest;
  const names = filesOf(single)
    .map(({ name }) => name)
    .filter((name) => withRun(name, run) !== name);
  const newKey = (name: string): string => shardKey(withRun(name, run));
  try {
    for (const name of names) await store.link(shardKey(name), newKey(name));
  } catch (error) {
    // Without hard links, the copies may have filled the disk.
    await store.delete(names.map(newKey)).catch(() => {});
    throw error;
  }
  return (manifest) => withNames(manifest, (name) => withRun(name, run));
}

/** A text that tells backups apart, and stays the same when a history adopts one. */
export const identityOf = (manifest: Manifest): string =>
  JSON.stringify(withNames(manifest, (name) => parseShardFile(name)?.contentName ?? name));

function withNames(manifest: Manifest, rename: (name: string) => string): Manifest {
  const renamed = <File extends BackupFile>(file: File): File => ({ ...file, name: rename(file.name) });
  return {
    ...manifest,
    meta: renamed(manifest.meta),
    partitions: manifest.partitions.map((copy) => ({
      ...copy,
      image: renamed(copy.image),
      segments: copy.segments.map(renamed),
    })),
  };
}
