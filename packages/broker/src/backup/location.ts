import { BackupError } from './backup-directory.ts';
import { DirectoryStore } from './directory-store.ts';
import type { BackupStore } from './store.ts';

/** A path, an `s3://` URL, or a store that is open already. */
export type BackupLocation = string | BackupStore;

/** `./s3:/…` names a directory. */
export const isBucket = (location: string): boolean => /^s3:\/\//i.test(location);

/** Returns the store of a location. It creates nothing there. */
export async function openStore(location: BackupLocation): Promise<BackupStore> {
  if (typeof location !== 'string') return location;
  if (isBucket(location)) throw new BackupError(`${location} is a bucket; name a directory`);
  return new DirectoryStore(location);
}
