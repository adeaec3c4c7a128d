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
  return withFile(await files.open(path, 'read'), read);
}

/** Closes `file` after `use`. If both fail, it rejects with the error of `use`. */
export async function withFile<T>(file: OpenFile, use: (file: OpenFile) => Promise<T>): Promise<T> {
  let result: T;
  try {
    result = await use(file);
  } catch (error) {
    await file.close().catch(() => {});
    throw error;
  }
  await file.close();
  return result;
}

/** The same file, which may be closed several times. Calls `onClosed` when the first close ends. */
export function closingOnce(file: OpenFile, onClosed: () => void): OpenFile {
  let closed: Promise<void> | undefined;
  return {
    write: (position, parts) => file.write(position, parts),
    read: (position, length, memory) => file.read(position, length, memory),
    sync: () => file.sync(),
    size: () => file.size(),
    truncate: (length) => file.truncate(length),
    preallocate: (length) => file.preallocate(length),
    close: () => (closed ??= file.close().finally(onClosed)),
  };
}
