import { closingOnce, withFile } from './file-operations.ts';
import { type FileSystem, type OpenFile, StorageError } from './ports.ts';

/**
 * Keeps the files that were opened for writing, so that their owner can close them all. A disk
 * fault or a stop abandons work that has such files open. A reader closes its own file.
 */
export class OwnedFiles {
  /** Open the owner's files through this. */
  readonly files: FileSystem;
  readonly #open = new Set<OpenFile>();
  #isClosed = false;

  constructor(files: FileSystem) {
    this.files = {
      create: (path) => this.#own(path, () => files.create(path)),
      open: (path, mode) =>
        mode === 'read' ? files.open(path, mode) : this.#own(path, () => files.open(path, mode)),
      rename: (from, to) => files.rename(from, to),
      unlink: (path) => files.unlink(path),
      list: (directory) => files.list(directory),
      makeDirectory: (directory) => files.makeDirectory(directory),
      removeDirectory: (directory) => files.removeDirectory(directory),
      syncDirectory: (directory) => files.syncDirectory(directory),
      freeBytes: (directory) => files.freeBytes(directory),
    };
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /**
   * Closes the files that are still open, and refuses to open more for writing. Never rejects,
   * because nobody relies on the unsynced bytes of abandoned work.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled([...this.#open].map((file) => file.close()));
  }

  async #own(path: string, open: () => Promise<OpenFile>): Promise<OpenFile> {
    const refuse = (): never => {
      throw new StorageError('closed', `open ${path}: its owner is closed`);
    };
    if (this.#isClosed) refuse();
    const file = await open();
    if (this.#isClosed) return withFile(file, refuse);
    const owned: OpenFile = closingOnce(file, () => this.#open.delete(owned));
    this.#open.add(owned);
    return owned;
  }
}
