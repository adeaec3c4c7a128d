import { nodeFileSystem } from '../../src/files/node-file-system.ts';
import type { FileSystem } from '../../src/files/ports.ts';

/** Real files, and the result of each read from a file with this suffix. */
export function watchedReads(suffix: string): { readonly files: FileSystem; readonly reads: Uint8Array[] } {
  const real = nodeFileSystem();
  const reads: Uint8Array[] = [];
  const open: FileSystem['open'] = async (path, mode) => {
    const file = await real.open(path, mode);
    const read = file.read.bind(file);
    file.read = async (position, length, memory) => {
      const bytes = await read(position, length, memory);
      if (path.endsWith(suffix)) reads.push(bytes);
      return bytes;
    };
    return file;
  };
  return { files: { ...real, open }, reads };
}

/** How many separate pieces of memory the reads have filled. */
export const memoriesOf = (reads: readonly Uint8Array[]): number =>
  new Set(reads.map(({ buffer }) => buffer)).size;
