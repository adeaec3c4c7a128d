/**
 * Sets data aside that may no longer be used. `set-aside/N/` holds the old content of the data
 * directory, with the identity of that time. It may be the only copy of acknowledged messages. So
 * it is removed only when the node has all its data again (see {@link removeSetAside}). Until then
 * it can be restored.
 */

import { join } from 'node:path/posix';
import { ifMissing, namesIn } from '../files/file-operations.ts';
import { type FileSystem, StorageError } from '../files/ports.ts';
import { replayJournal } from '../journal/journal-replay.ts';
import { journalFileName, listJournalFiles, scanJournalFile } from '../journal/journal-scan.ts';
import { type Rename, renameTogether } from './atomic-renames.ts';
import { type Identity, IdentityKeeper, readIdentity, writeIdentity } from './identity.ts';

export const JOURNAL_DIRECTORY = 'journal';
export const SEGMENTS_DIRECTORY = 'segments';
export const IMAGES_DIRECTORY = 'images';
const SET_ASIDE_DIRECTORY = 'set-aside';

/** What a store consists of. */
const PARTS = [JOURNAL_DIRECTORY, SEGMENTS_DIRECTORY, IMAGES_DIRECTORY] as const;

/** Something that was set aside. */
export interface SetAside {
  readonly number: number;
  /** Who the node was then; null: that can't be read. */
  readonly identity: Identity | null;
}

/** What is set aside in a data directory, oldest first. */
export async function listSetAside(files: FileSystem, directory: string): Promise<readonly SetAside[]> {
  const found: SetAside[] = [];
  for (const number of await numbersIn(files, directory)) {
    const read = await readIdentity(files, placeOf(directory, number));
    found.push({ number, identity: read.type === 'found' ? read.identity : null });
  }
  return found;
}

/** Sets the closed store aside, if it holds anything, and changes the identity in the same step. */
export async function setAside(
  files: FileSystem,
  directory: string,
  keeper: IdentityKeeper,
  change: Partial<Identity>,
): Promise<void> {
  const renames = await renamesAside(files, directory, keeper.current);
  await renameTogether(files, directory, keeper, renames, change);
}

/**
 * Removes all that was set aside. To be called only when every replica of this node is whole
 * without it.
 */
export async function removeSetAside(files: FileSystem, directory: string): Promise<void> {
  for (const number of await numbersIn(files, directory)) {
    const place = placeOf(directory, number);
    // Rename the journal first. A partly removed copy must not be restored, and restoring needs a
    // journal.
    if ((await files.list(place)).includes(JOURNAL_DIRECTORY)) {
      await files.rename(join(place, JOURNAL_DIRECTORY), join(place, 'removed'));
      await files.syncDirectory(place);
    }
    await removeTree(files, place);
  }
  await files.removeDirectory(join(directory, SET_ASIDE_DIRECTORY)).catch(ifMissing(undefined));
}

/**
 * Puts what was set aside as `number` back into use; what is in use now is set aside in its place.
 * The node must be stopped. Rejects, and changes nothing, when the journal there is not whole: the
 * node would vote without knowing what it confirmed.
 */
export async function restoreSetAside(files: FileSystem, directory: string, number: number): Promise<void> {
  const place = placeOf(directory, number);
  const journals = join(place, JOURNAL_DIRECTORY);
  const journal = await journalNameIn(files, journals);
  const then = await readIdentity(files, place);
  const now = await readIdentity(files, directory);
  const known = then.type === 'found' ? then.identity : null;
  const current = now.type === 'found' ? now.identity : known;
  if (current === null)
    throw new StorageError('io', `${directory}: no identity can be read: start the node once`);
  const lastFrame = known?.journal === journal ? known.lastFrame : 0;
  const replayed = await replayJournal(files, journals, journal, () => false);
  if (replayed.type === 'lost') throw damaged(replayed.reason);
  if (replayed.lastFrame < lastFrame)
    throw damaged(`${journals}: frames after ${replayed.lastFrame} are missing`);
  const keeper = new IdentityKeeper(files, directory, current);
  const renames = await renamesAside(files, directory, current);
  for (const part of PARTS) {
    if ((await namesIn(files, join(place, part))).length === 0) continue;
    const here = join(directory, part);
    if (!renames.some(({ from }) => from === part))
      await files.removeDirectory(here).catch(ifMissing(undefined));
    renames.push({ from: join(SET_ASIDE_DIRECTORY, String(number), part), to: part });
  }
  const clusterId = known?.clusterId || current.clusterId;
  const losses = known?.losses ?? [];
  const change = { clusterId, journal, journalBegun: true, lastFrame, losses, time: known?.time ?? null };
  await renameTogether(files, directory, keeper, renames, change);
  await removeTree(files, place);
}

/**
 * Creates the next directory for data to be set aside, and writes the identity into it. Returns its
 * path relative to the data directory.
 */
export async function beginSetAside(
  files: FileSystem,
  directory: string,
  identity: Identity,
): Promise<string> {
  const last = (await numbersIn(files, directory)).at(-1) ?? 0;
  const names = await namesIn(files, placeOf(directory, last));
  // A crash right after this step leaves a directory with nothing but the identity. Use it again.
  const isUnused = last > 0 && names.every((name) => name.startsWith('identity'));
  const number = isUnused ? last : last + 1;
  await files.makeDirectory(placeOf(directory, number));
  await writeIdentity(files, placeOf(directory, number), identity);
  return join(SET_ASIDE_DIRECTORY, String(number));
}

const damaged = (reason: string): StorageError =>
  new StorageError(
    'io',
    `what was set aside can't be used: ${reason}; this node needs new replicas from other nodes`,
  );

function placeOf(directory: string, number: number): string {
  return join(directory, SET_ASIDE_DIRECTORY, String(number));
}

async function numbersIn(files: FileSystem, directory: string): Promise<readonly number[]> {
  const names = await namesIn(files, join(directory, SET_ASIDE_DIRECTORY));
  return names.map(Number).sort((a, b) => a - b);
}

/** The renames that set all non-empty parts aside. */
async function renamesAside(files: FileSystem, directory: string, identity: Identity): Promise<Rename[]> {
  const held: string[] = [];
  for (const part of PARTS) {
    if ((await namesIn(files, join(directory, part))).length > 0) held.push(part);
  }
  if (held.length === 0) return [];
  const aside = await beginSetAside(files, directory, identity);
  return held.map((part) => ({ from: part, to: join(aside, part) }));
}

/**
 * Name of the journal that the oldest file belongs to. The identity beside it may name a later
 * journal.
 */
async function journalNameIn(files: FileSystem, journals: string): Promise<number> {
  const [first] = await listJournalFiles(files, journals);
  if (first === undefined) throw damaged(`${journals}: there is no journal`);
  const scanned = await scanJournalFile(files, journals, first, []);
  if (typeof scanned === 'string') throw damaged(`${join(journals, journalFileName(first))}: ${scanned}`);
  return scanned.head.journal;
}

async function removeTree(files: FileSystem, directory: string): Promise<void> {
  for (const name of await files.list(directory)) {
    const path = join(directory, name);
    // A directory can't be unlinked, so remove its content instead. Any other failure comes up
    // again there.
    await files.unlink(path).catch(() => removeTree(files, path));
  }
  await files.removeDirectory(directory);
}
