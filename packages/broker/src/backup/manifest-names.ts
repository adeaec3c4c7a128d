/** Changes the names of the files in a manifest. */
import type { BackupFile, Manifest } from './backup-directory.ts';
import { parseShardFile } from './file-names.ts';

/** A text that tells backups apart, and stays the same when a history adopts one. */
export const identityOf = (manifest: Manifest): string =>
  JSON.stringify(withNames(manifest, (name) => parseShardFile(name)?.contentName ?? name));

export function withNames(manifest: Manifest, rename: (name: string) => string): Manifest {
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
