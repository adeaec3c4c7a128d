/** A file that holds back the space that a start needs, for the day when the disk has none left. */
import { join } from 'node:path';
import type { Clock } from '@seriatim/multiraft';
import { type FileSystem, StorageError } from '@seriatim/storage';

const RESERVE_FILE = 'reserve';
/** Room for the lock, the identity, and the first small files of the journal. */
const RESERVE_BYTES = 8 * 1024 * 1024;
const LOOK_MILLISECONDS = 2_000;

/** Gives the reserve up if the disk has less free space than that. Call it before any write. */
export async function releaseReserve(files: FileSystem, directory: string): Promise<void> {
  try {
    if ((await files.freeBytes(directory)) < RESERVE_BYTES) await files.unlink(join(directory, RESERVE_FILE));
  } catch (error) {
    if (!(error instanceof StorageError && error.code === 'notFound')) throw error;
  }
}

/** Creates or completes the reserve. Call it only while the disk has room. */
export async function keepReserve(files: FileSystem, directory: string): Promise<void> {
  const path = join(directory, RESERVE_FILE);
  const exists = (await files.list(directory)).includes(RESERVE_FILE);
  const file = await (exists ? files.open(path, 'readWrite') : files.create(path));
  await file.preallocate(RESERVE_BYTES).finally(() => file.close());
}

/** What {@link keepReserveWhenRoom} needs. */
export interface ReserveOptions {
  readonly files: FileSystem;
  readonly directory: string;
  readonly clock: Clock;
  readonly hasRoom: () => boolean;
  readonly onFailure: (error: unknown) => void;
}

/** Makes the reserve now, or as soon as the disk has room. The returned function stops waiting. */
export async function keepReserveWhenRoom(options: ReserveOptions): Promise<() => Promise<void>> {
  const { files, directory, clock, hasRoom, onFailure } = options;
  let cancel = (): void => {};
  let making = Promise.resolve();
  const look = (): void => {
    if (hasRoom()) making = keepReserve(files, directory).catch(onFailure);
    else cancel = clock.after(LOOK_MILLISECONDS, look);
  };
  look();
  await making;
  return () => {
    cancel();
    return making;
  };
}
