import { BackupError } from './backup-directory.ts';
import { DirectoryStore } from './directory-store.ts';
import type { BackupStore } from './store.ts';

/** A path, an `s3://` URL, or a store that is open already. */
export type BackupLocation = string | BackupStore;

/** `./s3:/…` names a directory. */
export const isBucket = (location: string): boolean => /^s3:\/\//i.test(location);

/** A colon in the first part, except after the letter of a Windows drive. */
const REMOTE = /^(?![a-z]:[\\/])[^\\/]*:/i;

/** Returns the store of a location. It creates nothing there. `cutOff` ends all requests to S3. */
export async function openStore(location: BackupLocation, cutOff?: AbortSignal): Promise<BackupStore> {
  if (typeof location !== 'string') return location;
  if (!isBucket(location)) {
    if (location !== '' && !REMOTE.test(location)) return new DirectoryStore(location);
    const advice = 'a bucket is s3://BUCKET/PATH, without quotes; a directory with a colon begins with ./';
    throw new BackupError(`${JSON.stringify(location)} is no location for backups: ${advice}`);
  }
  // The S3 library is large, and nodes and most commands don't need it.
  const { BucketStore } = await import('./s3/bucket-store.ts');
  return BucketStore.open(location, cutOff);
}
