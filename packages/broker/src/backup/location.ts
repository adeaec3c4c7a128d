import { DirectoryStore } from './directory-store.ts';
import type { BackupStore } from './store.ts';

/** A path, an `s3://` URL, or a store that is open already. */
export type BackupLocation = string | BackupStore;

/** `./s3:/…` names a directory. */
export const isBucket = (location: string): boolean => /^s3:\/\//i.test(location);

/** Returns the store of a location. It creates nothing there. `cutOff` ends all requests to S3. */
export async function openStore(location: BackupLocation, cutOff?: AbortSignal): Promise<BackupStore> {
  if (typeof location !== 'string') return location;
  if (!isBucket(location)) return new DirectoryStore(location);
  // The S3 library is large, and nodes and most commands don't need it.
  const { BucketStore } = await import('./s3/bucket-store.ts');
  return BucketStore.open(location, cutOff);
}
