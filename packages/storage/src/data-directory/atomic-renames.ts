/**
 * Moves several directories of a closed store in one atomic step. A file first lists the moves and
 * the matching change of the identity. After a crash, the next start finds this file and completes
 * the step. So the result is either the old state or the new one.
 */

import { dirname, join } from 'node:path/posix';
import type { FileSystem } from '../files/ports.ts';
import { readSmallFile, writeSmallFile } from '../files/small-file.ts';
import { unlinkIfThere } from '../journal/journal-file.ts';
import { namesIn } from '../journal/journal-scan.ts';
import type { Identity } from './identity.ts';

const MOVES_FILE = 'moves';

/**
 * A directory and its new path, both relative to the data directory. The new path must not exist.
 */
export interface Move {
  readonly from: string;
  readonly to: string;
}

/** Makes a change of the identity durable. */
export type UpdateIdentity = (change: Partial<Identity>) => Promise<void>;

/** Makes all moves and the change of the identity. They are durable when it resolves. */
export async function moveTogether(
  files: FileSystem,
  directory: string,
  moves: readonly Move[],
  change: Partial<Identity>,
  update: UpdateIdentity,
): Promise<void> {
  await writeSmallFile(files, join(directory, MOVES_FILE), JSON.stringify({ moves, change }));
  await completeMoves(files, directory, update);
}

/** Completes a step that a crash interrupted, if there is one. */
export async function completeMoves(
  files: FileSystem,
  directory: string,
  update: UpdateIdentity,
): Promise<void> {
  const path = join(directory, MOVES_FILE);
  const read = await readSmallFile(files, path);
  if (read.type === 'missing') return;
  if (read.type === 'found') {
    const { moves, change } = JSON.parse(read.text) as {
      readonly moves: readonly Move[];
      readonly change: Partial<Identity>;
    };
    for (const { from, to } of moves) await move(files, join(directory, from), join(directory, to));
    await update(change);
  }
  // A damaged list can't be used. The start that follows checks which data is where.
  await unlinkIfThere(files, path);
  await files.syncDirectory(directory);
}

async function move(files: FileSystem, from: string, to: string): Promise<void> {
  // If the new path exists, the move was made before the crash. The old path may hold something
  // else now.
  if ((await namesIn(files, to)) !== null) return;
  await files.makeDirectory(dirname(to));
  await files.rename(from, to);
  await files.syncDirectory(dirname(to));
  await files.syncDirectory(dirname(from));
}
