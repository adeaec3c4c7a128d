/** Moves a single backup into a history. Commands of 0.1.0 remove files whose names have no run. */
import { filesOf, type Manifest } from '../backup-directory.ts';
import { type RunId, shardKey, withRun } from '../file-names.ts';
import { withNames } from '../manifest-names.ts';
import type { BackupStore } from '../store.ts';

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
