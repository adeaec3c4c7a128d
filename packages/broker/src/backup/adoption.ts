/** Moves a single backup into a history. Released commands remove files whose names have no run. */
import { type BackupFile, filesOf, type Manifest } from './backup-directory.ts';
import { type RunId, shardKey, withRun } from './file-names.ts';
import type { BackupStore } from './store.ts';

/** Gives the files of `single` second names with `run`. The result puts those into a manifest. */
export async function adoptFiles(
  store: BackupStore,
  single: Manifest,
  run: RunId,
): Promise<(manifest: Manifest) => Manifest> {
  if (store.link === undefined) return (manifest) => manifest;
  for (const { name } of filesOf(single)) {
    const newName = withRun(name, run);
    if (newName !== name) await store.link(shardKey(name), shardKey(newName));
  }
  const renamed = <File extends BackupFile>(file: File): File => ({ ...file, name: withRun(file.name, run) });
  return (manifest) => ({
    ...manifest,
    meta: renamed(manifest.meta),
    partitions: manifest.partitions.map((copy) => ({
      ...copy,
      image: renamed(copy.image),
      segments: copy.segments.map(renamed),
    })),
  });
}
