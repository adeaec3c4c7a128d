/** Lets any number of shards share a limited number of file descriptors. */
import { dirname } from 'node:path/posix';
import { Permits } from '../runtime/permits.ts';
import { DescriptorPool } from './descriptor-pool.ts';
import { closingOnce } from './file-operations.ts';
import { PooledFile } from './pooled-file.ts';
import type { FileSystem, OpenFile } from './ports.ts';

/** Directories that are created or synced at the same time. Each takes a descriptor. */
const DIRECTORIES_MAX = 3;
/** One of this many descriptors is for reads. So a read never waits for the sync of an eviction. */
const READ_PART = 4;

/**
 * Two views of a file system. They share their descriptors. Rename no directory that has open files
 * in a subdirectory.
 */
export interface PooledFiles {
  /** A file that is open for reading counts. Its caller must close it before it opens another. */
  readonly segments: FileSystem;
  /** A file that is open for reading does not count. A transfer can keep it open for long. */
  readonly images: FileSystem;
}

/** Together, the views use at most `descriptorsMax` descriptors, but at least five. */
export function poolFiles(files: FileSystem, descriptorsMax: number): PooledFiles {
  const readsMax = Math.max(1, Math.floor(descriptorsMax / READ_PART));
  const images = withPooledWrites(files, Math.max(1, descriptorsMax - readsMax - DIRECTORIES_MAX));
  return { images, segments: withLimitedReads(images, readsMax) };
}

function withPooledWrites(files: FileSystem, descriptorsMax: number): FileSystem {
  const pool = new DescriptorPool(descriptorsMax);
  const directories = new Permits(DIRECTORIES_MAX);
  /** Each file is here twice: under its path, and under its directory. */
  const writable = new Map<string, Set<PooledFile>>();

  const begin = async (
    path: string,
    open: () => Promise<OpenFile>,
    reopen: () => Promise<OpenFile>,
  ): Promise<OpenFile> => {
    const keys = [path, dirname(path)];
    const onClosed = (): void => {
      for (const key of keys) {
        const found = writable.get(key);
        if (found?.delete(file) && found.size === 0) writable.delete(key);
      }
    };
    const file: PooledFile = new PooledFile({ path, pool, reopen, onClosed });
    for (const key of keys) writable.set(key, (writable.get(key) ?? new Set<PooledFile>()).add(file));
    await file.begin(open);
    return file;
  };
  // An open file outlives its name. But the pool can open a file again only by its name.
  const pin = (paths: readonly string[]): Promise<unknown> =>
    Promise.all(paths.flatMap((path) => [...(writable.get(path) ?? [])]).map((file) => file.pin()));

  return {
    create: (path) =>
      begin(
        path,
        () => files.create(path),
        () => files.open(path, 'readWrite'),
      ),
    open: (path, mode) => {
      const open = (): Promise<OpenFile> => files.open(path, mode);
      return mode === 'read' ? open() : begin(path, open, open);
    },
    rename: async (from, to) => {
      await pin([from, to]);
      await files.rename(from, to);
    },
    unlink: async (path) => {
      await pin([path]);
      await files.unlink(path);
    },
    makeDirectory: (directory) => directories.run(() => files.makeDirectory(directory)),
    syncDirectory: (directory) => directories.run(() => files.syncDirectory(directory)),
    list: (directory) => files.list(directory),
    removeDirectory: (directory) => files.removeDirectory(directory),
    freeBytes: (directory) => files.freeBytes(directory),
  };
}

function withLimitedReads(files: FileSystem, readsMax: number): FileSystem {
  const reads = new Permits(readsMax);
  const openForReading = async (path: string): Promise<OpenFile> => {
    await reads.acquire();
    const file = await files.open(path, 'read').catch((error: unknown) => {
      reads.release();
      throw error;
    });
    return closingOnce(file, () => reads.release());
  };
  return {
    ...files,
    open: (path, mode) => (mode === 'read' ? openForReading(path) : files.open(path, mode)),
  };
}
