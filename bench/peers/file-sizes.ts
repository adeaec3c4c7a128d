import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** The length of each file, by its path. */
export type FileSizes = ReadonlyMap<string, number>;

/** Of the files under a directory whose relative paths match. */
export function fileSizes(directory: string, paths: RegExp = /./): FileSizes {
  const sizes = new Map<string, number>();
  for (const path of readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
    const file = statSync(join(directory, path), { throwIfNoEntry: false });
    if (file?.isFile() && paths.test(path)) sizes.set(path, file.size);
  }
  return sizes;
}

/** The bytes that the files have gained. Files that were removed meanwhile do not lower it. */
export function growthOf(after: FileSizes, before: FileSizes = new Map()): number {
  return [...after].reduce((sum, [path, bytes]) => sum + bytes - (before.get(path) ?? 0), 0);
}
