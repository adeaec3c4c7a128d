/** Operations that are built on the port, mostly for files that may be missing or unreadable. */
import { type FileSystem, type OpenFile, StorageError } from './ports.ts';

/** A handler for `catch`: gives `fallback` if a file or directory does not exist. */
export function ifMissing<T>(fallback: T): (error: unknown) => T {
  return (error) => {
    if (error instanceof StorageError && error.code === 'notFound') return fallback;
    throw error;
  };
}

/** Like {@link ifMissing}, and also if the disk can't read the file. */
export function ifUnreadable<T>(fallback: T): (error: unknown) => T {
  return (error) =>
    error instanceof StorageError && error.code === 'io' ? fallback : ifMissing(fallback)(error);
}

/** Names in a directory, sorted; none if it does not exist. */
export function namesIn(files: FileSystem, directory: string): Promise<readonly string[]> {
  return files.list(directory).catch(ifMissing([]));
}

/** Removes a file that may not exist. */
export function unlinkIfThere(files: FileSystem, path: string): Promise<void> {
  return files.unlink(path).catch(ifMissing(undefined));
}

/** Reads a whole file. `memory`: see {@link OpenFile.read}. */
export function readWholeFile(files: FileSystem, path: string, memory?: Uint8Array): Promise<Uint8Array> {
  return reading(files, path, async (file) => file.read(0, await file.size(), memory));
}

/** Opens a file for `read`, and closes it afterwards. */
export async function reading<T>(
  files: FileSystem,
  path: string,
  read: (file: OpenFile) => Promise<T>,
): Promise<T> {
  const file = await files.open(path, 'read');
  try {
    return await read(file);
  } finally {
    await file.close();
  }
}
