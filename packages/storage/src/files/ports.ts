/**
 * What storage needs of the machine: files. Adapters: `node-file-system.ts` here, a simulated one
 * in `testkit`. Both pass the suite in `conformance/`.
 *
 * Every method rejects with a {@link StorageError} when the machine fails; nobody above retries a
 * failed write or sync.
 */

/**
 * Why a port failed. `noSpace`: the disk is full. `io`: everything else that the machine reports,
 * damage included.
 */
export type StorageErrorCode = 'notFound' | 'exists' | 'noSpace' | 'io' | 'closed';

/** The one error of the ports; the foreign error is kept as `cause`. */
export class StorageError extends Error {
  readonly code: StorageErrorCode;
  constructor(code: StorageErrorCode, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'StorageError';
    this.code = code;
  }
}

/**
 * A file that is open. Writes are visible to reads at once and survive a crash only after
 * {@link OpenFile.sync}. The caller runs at most one write or sync at a time on a file. Reads may
 * run at the same time.
 *
 * Close it on every path, with `withFile` or `OwnedFiles`. Node 26 ends the process when it collects
 * a file that is still open.
 */
export interface OpenFile {
  /**
   * Writes all parts one after another, starting at `position`. The parts must not change until it
   * resolves.
   */
  write(position: number, parts: readonly Uint8Array[]): Promise<void>;
  /**
   * Bytes from `position` on: `length` of them, fewer only at the end of the file. The result
   * belongs to the caller. It may be a view of `memory`, which saves new memory for each read.
   */
  read(position: number, length: number, memory?: Uint8Array): Promise<Uint8Array>;
  /**
   * fdatasync: everything written, truncated and preallocated before is durable when it resolves
   * (the name is not).
   */
  sync(): Promise<void>;
  /** Length in bytes. */
  size(): Promise<number>;
  /** Cuts the file to `length`, or extends it with zeros that take no space. */
  truncate(length: number): Promise<void>;
  /**
   * Extends the file with zeros to at least `length`, and allocates the space on disk. A later
   * write there changes no metadata, so its sync is cheaper. Existing bytes stay.
   */
  preallocate(length: number): Promise<void>;
  close(): Promise<void>;
}

/** See {@link FileSystem.open}. */
export type OpenMode = 'read' | 'readWrite' | 'durable';

/**
 * Files by path; directories are separated by `/`. Names become durable only by
 * {@link FileSystem.syncDirectory}.
 */
export interface FileSystem {
  /** Creates a file for reading and writing; `exists` when there is one. */
  create(path: string): Promise<OpenFile>;
  /**
   * Opens a file that exists; `notFound` when there is none. A file opened for reading refuses
   * writes. With `durable`, the bytes of each write are on disk when it resolves. This costs less
   * than a write and a sync.
   */
  open(path: string, mode: OpenMode): Promise<OpenFile>;
  /**
   * Renames a file, and replaces an existing file of that name in one atomic step. Also renames a
   * directory with all its content, if the new name does not exist.
   */
  rename(from: string, to: string): Promise<void>;
  /** Removes a file; `notFound` when there is none. */
  unlink(path: string): Promise<void>;
  /**
   * Names in a directory, sorted, without `.` and `..`; `notFound` when the directory does not
   * exist.
   */
  list(directory: string): Promise<readonly string[]>;
  /** Creates a directory and its missing parents, durably. Does nothing if it exists. */
  makeDirectory(directory: string): Promise<void>;
  /** Removes an empty directory. */
  removeDirectory(directory: string): Promise<void>;
  /** Makes the names created, renamed and removed in this directory durable. */
  syncDirectory(directory: string): Promise<void>;
  /** Bytes that this process may still write on the disk that holds `directory`. */
  freeBytes(directory: string): Promise<number>;
}
