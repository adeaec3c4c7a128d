/** Earlier releases wrote the backups of `s3://bucket/shop` to the directory `./s3:/bucket/shop`. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { BackupAbsent, BackupError } from '../backup-directory.ts';
import { type BackupLocation, isBucket } from '../location.ts';

/**
 * Reads a location, or that directory if the bucket has no backup. The bucket comes first, because
 * the same schedule writes there.
 */
export async function readOrMisread<Found>(
  location: BackupLocation,
  read: (location: BackupLocation) => Promise<Found>,
  onNote: ((text: string) => void) | undefined,
): Promise<Found> {
  if (typeof location !== 'string' || !isBucket(location) || !existsSync(join(location, 'manifest')))
    return read(location);
  const local = `./${join(location)}`;
  try {
    const found = await read(location);
    onNote?.(`This reads the bucket. The local directory ${local} has a backup too.`);
    return found;
  } catch (error) {
    const { message } = error as Error;
    if (!(error instanceof BackupAbsent)) {
      const advice = `A local directory has a backup, which may be older. To read that one, name ${local}`;
      throw new BackupError(`${message}. ${advice}`, { cause: error });
    }
    onNote?.(`This reads the local directory ${local}, not the bucket: ${message}`);
    return read(local);
  }
}
