/**
 * Renames several directories of a closed store in one atomic step. A file first lists the renames
 * and the matching change of the identity. After a crash, the next start finds this file and
 * completes the step. So the result is either the old state or the new one.
 */

import { dirname, join } from 'node:path/posix';
import { ifMissing, unlinkIfThere } from '../files/file-operations.ts';
import type { FileSystem } from '../files/ports.ts';
import { readSmallFile, writeSmallFile } from '../files/small-file.ts';
import type { Identity, IdentityKeeper } from './identity.ts';

/** Name of the file that holds a {@link RenamePlan} until it is complete. */
const PLAN_FILE = 'moves';

/** A directory and its new path, both relative to the data directory. `to` must not exist. */
export interface Rename {
  readonly from: string;
  readonly to: string;
}

/** The names of these fields are stored. */
interface RenamePlan {
  readonly moves: readonly Rename[];
  readonly change: Partial<Identity>;
}

/** Makes all renames and the change of the identity. They are durable when it resolves. */
export async function renameTogether(
  files: FileSystem,
  directory: string,
  keeper: IdentityKeeper,
  renames: readonly Rename[],
  change: Partial<Identity>,
): Promise<void> {
  const plan: RenamePlan = { moves: renames, change };
  await writeSmallFile(files, join(directory, PLAN_FILE), JSON.stringify(plan));
  await completeRenames(files, directory, keeper);
}

/** Completes a plan that a crash interrupted, if any. `keeper` is null if the identity is lost. */
export async function completeRenames(
  files: FileSystem,
  directory: string,
  keeper: IdentityKeeper | null,
): Promise<void> {
  const path = join(directory, PLAN_FILE);
  const read = await readSmallFile(files, path);
  if (read.type === 'missing') return;
  if (read.type === 'found') {
    const plan = JSON.parse(read.text) as RenamePlan;
    for (const { from, to } of plan.moves) await rename(files, join(directory, from), join(directory, to));
    await keeper?.update(plan.change);
  }
  // A damaged list can't be used. The start that follows checks which data is where.
  await unlinkIfThere(files, path);
  await files.syncDirectory(directory);
}

async function rename(files: FileSystem, from: string, to: string): Promise<void> {
  // If the new path exists, the rename was made before the crash. The old path may hold something
  // else now.
  if ((await files.list(to).catch(ifMissing(null))) !== null) return;
  await files.makeDirectory(dirname(to));
  await files.rename(from, to);
  await files.syncDirectory(dirname(to));
  await files.syncDirectory(dirname(from));
}
