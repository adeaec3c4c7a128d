import { join } from 'node:path/posix';
import { ifMissing, ifUnreadable, unlinkIfThere } from '../files/file-operations.ts';
import type { FileSystem } from '../files/ports.ts';
import { completeJournalFile, type JournalFileExtent, type WritableJournalFile } from './journal-file.ts';
import { decodeHead, FRAME_ALIGNMENT, type JournalHead } from './journal-format.ts';
import { journalFileName } from './journal-scan.ts';

/** Ends the name of a spare file. A replay ignores such files, and a start removes them. */
export const SPARE_SUFFIX = '.spare';

/**
 * Journal files that no shard needs any more. The journal overwrites them, so that it need not fill
 * new files with zeros.
 */
export class SpareFiles {
  readonly #files: FileSystem;
  readonly #directory: string;
  readonly #spares: { readonly path: string; readonly bytes: number }[] = [];

  constructor(files: FileSystem, directory: string) {
    this.#files = files;
    this.#directory = directory;
  }

  get bytes(): number {
    return this.#spares.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** Takes a file out of the journal. Removes it if the spare files would exceed `bytesMax`. */
  async add({ file, bytes }: JournalFileExtent, bytesMax: number): Promise<void> {
    const from = join(this.#directory, journalFileName(file));
    if (this.bytes + bytes > bytesMax) return unlinkIfThere(this.#files, from);
    const path = from + SPARE_SUFFIX;
    await this.#files.rename(from, path).catch(ifMissing(undefined));
    this.#spares.push({ path, bytes });
  }

  /** Removes spare files until the others take at most `bytesMax`. */
  async shrinkTo(bytesMax: number): Promise<void> {
    while (this.bytes > bytesMax) {
      const spare = this.#spares.shift();
      if (spare === undefined) return;
      await unlinkIfThere(this.#files, spare.path);
    }
  }

  /** Makes the next journal file from a spare file. Gives null if there is no usable one. */
  async reuse(next: Omit<JournalHead, 'salt' | 'isReused'>): Promise<WritableJournalFile | null> {
    const path = this.#spares.pop()?.path;
    if (path === undefined) return null;
    const handle = await this.#files.open(path, 'readWrite').catch(ifMissing(null));
    if (handle === null) return null;
    const old = await handle.read(0, FRAME_ALIGNMENT).then(decodeHead, ifUnreadable('unreadable'));
    if (typeof old === 'string') {
      await handle.close();
      await unlinkIfThere(this.#files, path);
      return null;
    }
    // Otherwise a power loss could bring back the old name, with the new head in it.
    await this.#files.syncDirectory(this.#directory);
    if ((await handle.size()) > next.bytes) await handle.truncate(next.bytes);
    // Counting up gives a salt that this file never had. The CRC-32 of the same bytes differs for
    // each salt, so every old frame fails its check.
    const head = { ...next, salt: (old.salt + 1) >>> 0, isReused: true };
    return completeJournalFile(this.#files, this.#directory, { path, handle }, head);
  }
}
