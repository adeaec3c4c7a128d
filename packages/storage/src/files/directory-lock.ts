/**
 * Locks a data directory against other processes. Node.js has no file locks, but LevelDB takes one
 * on its database. The operating system releases it when the process ends, even after a crash. The
 * database itself stays empty.
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Level } from 'level';
import { StorageError } from './ports.ts';

/** Locks a directory for this process. Resolves with a function that unlocks it. */
export type LockDirectory = (directory: string) => Promise<() => Promise<void>>;

/**
 * Locks a directory that exists. Rejects with a {@link StorageError} while another process has it
 * locked.
 */
export const lockDirectory: LockDirectory = async (directory) => {
  // Loaded late: a test broker has no directory, and must work in a bundle without native code.
  const { Level } = await import('level');
  const path = join(directory, 'lock');
  try {
    return await open(new Level(path));
  } catch (error) {
    if (isLocked(error)) {
      throw new StorageError('io', `${directory} is in use by another process: stop that one first`, error);
    }
    // No other process holds the lock, so the database may be damaged. It holds no data: begin a
    // new one.
    await rm(path, { recursive: true, force: true });
    return open(new Level(path));
  }
};

async function open(level: Level): Promise<() => Promise<void>> {
  await level.open();
  return () => level.close();
}

function isLocked(error: unknown): boolean {
  const { cause } = error as { readonly cause?: { readonly code?: string } };
  return cause?.code === 'LEVEL_LOCKED';
}
