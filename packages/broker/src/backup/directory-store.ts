import { link, mkdir, readdir, readFile, rename, rm, rmdir, stat, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { lockDirectory, nodeFileSystem } from '@seriatim/storage';
import type { BackupStore, StoredObject } from './store.ts';

/** A node's journal may be on the same disk, and then waits for each sync of this many bytes. */
const SYNC_BYTES = 1024 * 1024;

/** Keeps backups in a directory. The operating system holds the lock until the process ends. */
export class DirectoryStore implements BackupStore {
  readonly location: string;
  readonly isRemote: boolean = false;
  /** Directories with new names that are not durable yet. */
  readonly #unsynced = new Set<string>();

  constructor(path: string) {
    this.location = resolve(path);
  }

  get(key: string): Promise<Uint8Array | null> {
    return readFile(join(this.location, key)).catch(nullIfMissing);
  }

  async put(key: string, bytes: Uint8Array): Promise<void> {
    const path = join(this.location, key);
    const draft = `${path}.new`;
    const created = await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    if (created !== undefined) this.#unsynced.add(dirname(created));
    // A copy of the directory may have a hard link to an old draft.
    await rm(draft, { force: true });
    try {
      await writeInPieces(draft, bytes);
      await rename(draft, path);
    } catch (error) {
      await rm(draft, { force: true }).catch(() => {});
      throw error;
    }
    this.#unsynced.add(dirname(path));
  }

  /** The lock makes the comparison and the write one step. */
  async replace(key: string, bytes: Uint8Array, expected: Uint8Array | null): Promise<boolean> {
    const found = await this.get(key);
    const isExpected = found && expected ? Buffer.compare(found, expected) === 0 : found === expected;
    if (!isExpected) return false;
    await this.#sync();
    await this.put(key, bytes);
    await this.#sync();
    return true;
  }

  async link(key: string, newKey: string): Promise<void> {
    const path = join(this.location, newKey);
    await rm(path, { force: true });
    try {
      await link(join(this.location, key), path);
      this.#unsynced.add(dirname(path));
    } catch {
      // Some file systems have no hard links, and they disagree on the error.
      const bytes = await this.get(key);
      if (bytes !== null) await this.put(newKey, bytes);
    }
  }

  async list(folder: string): Promise<readonly StoredObject[]> {
    const path = join(this.location, folder);
    const objects: StoredObject[] = [];
    for (const name of (await readdir(path).catch(nullIfMissing)) ?? []) {
      const found = await stat(join(path, name)).catch(nullIfMissing);
      if (found?.isFile()) objects.push({ name, bytes: found.size });
    }
    return objects;
  }

  async delete(keys: readonly string[]): Promise<void> {
    for (const key of keys) await rm(join(this.location, key), { force: true });
  }

  /** Creates the directory. Unlocking removes it again if it has stayed empty. */
  async lock(): Promise<() => Promise<void>> {
    const shards = join(this.location, 'shards');
    const outermost = await mkdir(shards, { recursive: true, mode: 0o700 });
    const unlock = await lockDirectory(shards);
    return async () => {
      if (outermost !== undefined) await removeIfEmpty(shards, outermost).catch(() => {});
      await unlock();
    };
  }

  async #sync(): Promise<void> {
    for (const path of this.#unsynced) await nodeFileSystem().syncDirectory(path);
    this.#unsynced.clear();
  }
}

/** Rejects at the first directory into which somebody else has put a file. */
async function removeIfEmpty(shards: string, outermost: string): Promise<void> {
  if ((await readdir(shards)).some((name) => name !== 'lock')) return;
  await rm(join(shards, 'lock'), { recursive: true });
  for (let path = shards; path.startsWith(outermost); path = dirname(path)) await rmdir(path);
}

async function writeInPieces(path: string, bytes: Uint8Array): Promise<void> {
  await writeFile(path, bytes.subarray(0, SYNC_BYTES), { flush: true });
  for (let at = SYNC_BYTES; at < bytes.length; at += SYNC_BYTES)
    await writeFile(path, bytes.subarray(at, at + SYNC_BYTES), { flag: 'a', flush: true });
}

function nullIfMissing(error: NodeJS.ErrnoException): null {
  if (error.code === 'ENOENT' || error.code === 'ENOTDIR') return null;
  throw error;
}
