import { type FileSystem, type OpenFile, type OpenMode, StorageError } from '../../src/files/ports.ts';

/** Fails one operation, and knows which files are open. */
export class FailingFiles implements FileSystem {
  readonly #files: FileSystem;
  readonly #paths = new Map<OpenFile, string>();
  #left: number;

  /** `failing` counts from 1, over the operations of the file system and of its files. */
  constructor(files: FileSystem, failing: number) {
    this.#files = files;
    this.#left = failing;
  }

  get hasFailed(): boolean {
    return this.#left <= 0;
  }

  get openPaths(): string[] {
    return [...this.#paths.values()];
  }

  create = (path: string) => this.#open(path, () => this.#files.create(path));
  open = (path: string, mode: OpenMode) => this.#open(path, () => this.#files.open(path, mode));
  rename = (from: string, to: string) => this.#count(() => this.#files.rename(from, to));
  unlink = (path: string) => this.#count(() => this.#files.unlink(path));
  list = (path: string) => this.#count(() => this.#files.list(path));
  makeDirectory = (path: string) => this.#count(() => this.#files.makeDirectory(path));
  removeDirectory = (path: string) => this.#count(() => this.#files.removeDirectory(path));
  syncDirectory = (path: string) => this.#count(() => this.#files.syncDirectory(path));
  freeBytes = (path: string) => this.#count(() => this.#files.freeBytes(path));

  async #open(path: string, open: () => Promise<OpenFile>): Promise<OpenFile> {
    const file = await this.#count(open);
    this.#paths.set(file, path);
    return {
      write: (position, parts) => this.#count(() => file.write(position, parts)),
      read: (position, length) => this.#count(() => file.read(position, length)),
      sync: () => this.#count(() => file.sync()),
      size: () => this.#count(() => file.size()),
      truncate: (length) => this.#count(() => file.truncate(length)),
      preallocate: (length) => this.#count(() => file.preallocate(length)),
      close: () => {
        // As on Linux, a close that fails gives up the descriptor too.
        this.#paths.delete(file);
        return this.#count(() => file.close());
      },
    };
  }

  #count<T>(run: () => Promise<T>): Promise<T> {
    return --this.#left === 0 ? Promise.reject(new StorageError('io', 'the chosen operation fails')) : run();
  }
}
