import { BackupDirectory, BackupError, type Manifest } from './backup-directory.ts';
import { type BackupLocation, openStore } from './location.ts';

/** Which backup of a location to read. */
export interface BackupChoice {
  /** The last backup at or before this time, milliseconds since 1970. Default: the newest. */
  readonly atMs?: number | undefined;
  /** Gets warnings, a sentence each. */
  readonly onNote?: (text: string) => void;
}

/** One backup, and the files of its location. */
export interface OpenBackup {
  readonly directory: BackupDirectory;
  readonly manifest: Manifest;
}

/** Picks a backup. Rejects with a {@link BackupError} if there is none. */
export async function openBackup(location: BackupLocation, { atMs }: BackupChoice = {}): Promise<OpenBackup> {
  const directory = new BackupDirectory((await openStore(location)).location);
  const manifest = await directory.manifest();
  if (atMs !== undefined && manifest.timeMs > atMs) throw new BackupError('the backup is newer than that');
  return { directory, manifest };
}
