/** Finds the backups of a location, for the commands that only read. */
import { BackupAbsent, BackupDirectory, BackupError, type Manifest } from './backup-directory.ts';
import { type CatalogEntry, type ListedBackup, manifestOf, readCatalog } from './catalog.ts';
import { type ChosenBackup, explainDamage } from './damage-advice.ts';
import { readOrMisread } from './earlier/misread-bucket.ts';
import { type BackupLocation, openStore } from './location.ts';

/** If the two times of a backup differ by more, one of the clocks was wrong. */
const CLOCK_DIFFERENCE_MILLISECONDS_MAX = 60_000;

/** Which backup of a location to read. */
export interface BackupChoice {
  /** The last backup at or before this time, milliseconds since 1970. Default: the newest. */
  readonly atMs?: number | undefined;
  /** Gets warnings, a sentence each. */
  readonly onNote?: (text: string) => void;
  /** Gets the bytes that were read so far. */
  readonly onProgress?: (bytes: number) => void;
}

/** One backup, and the files of its location. */
export interface OpenBackup extends ChosenBackup {
  readonly manifest: Manifest;
}

/** Picks a backup. Rejects with a {@link BackupError} if there is none. */
export async function openBackup(location: BackupLocation, choice: BackupChoice = {}): Promise<OpenBackup> {
  const { directory, catalog, newest } = await findBackups(location, choice);
  const entry = choice.atMs === undefined ? newest : entryAt(catalog.entries, choice.atMs, choice);
  const chosen = { directory, catalog, entry };
  const manifest = await manifestOf(directory.store, catalog, entry.run).catch(explainDamage(chosen));
  return { ...chosen, manifest };
}

/** The backups in the order in which they were made. Rejects if there is none. */
export async function listBackups(
  location: BackupLocation,
  options: Pick<BackupChoice, 'onNote'> = {},
): Promise<readonly ListedBackup[]> {
  const { entries } = (await findBackups(location, options)).catalog;
  return entries.map(({ timeMs, clusterId, topics, bytes, droppedTopics }) => {
    return { timeMs, clusterId, topics, bytes, droppedTopics };
  });
}

const iso = (timeMs: number): string => new Date(timeMs).toISOString();

function entryAt(entries: readonly CatalogEntry[], atMs: number, { onNote }: BackupChoice): CatalogEntry {
  const lastBy = (clock: 'timeMs' | 'commandTimeMs'): CatalogEntry | undefined =>
    entries.toSorted((a, b) => a[clock] - b[clock]).findLast((entry) => entry[clock] <= atMs);
  const found = lastBy('timeMs');
  if (found === undefined) {
    const oldest = entries.reduce((least, { timeMs }) => Math.min(least, timeMs), Infinity);
    throw new BackupError(`there is no backup at or before ${iso(atMs)}; the oldest is as of ${iso(oldest)}`);
  }
  for (const { timeMs, commandTimeMs } of new Set([found, lastBy('commandTimeMs') ?? found])) {
    if (Math.abs(timeMs - commandTimeMs) <= CLOCK_DIFFERENCE_MILLISECONDS_MAX) continue;
    onNote?.(
      `A clock was wrong: the backup as of ${iso(timeMs)} was made at ${iso(commandTimeMs)} by the command's clock. \`seriatim backup list\` shows the true order.`,
    );
  }
  return found;
}

const findBackups = (location: BackupLocation, choice: BackupChoice) =>
  readOrMisread(location, (one) => readBackups(one, choice), choice.onNote);

async function readBackups(location: BackupLocation, { onNote, onProgress }: BackupChoice) {
  const directory = new BackupDirectory(await openStore(location), { onProgress });
  const catalog = await readCatalog(directory);
  const newest = catalog.entries.at(-1);
  if (newest === undefined)
    throw new BackupAbsent(
      `${directory.path}/manifest ${catalog.stored === null ? 'is missing' : 'lists nothing'}, so this location holds no complete backup`,
    );
  if (catalog.damage !== null) onNote?.(`${catalog.damage}. The next \`backup create\` replaces it.`);
  return { directory, catalog, newest };
}
