/** One file of the journal that is being written. */

import { join } from 'node:path/posix';
import type { ShardId } from '@seriatim/multiraft';
import type { Index } from '@seriatim/raft';
import { unlinkIfThere } from '../files/file-operations.ts';
import type { FileSystem, OpenFile } from '../files/ports.ts';
import { encodeHead, FRAME_ALIGNMENT, type JournalHead } from './journal-format.ts';
import { journalFileName } from './journal-scan.ts';

/** What the journal remembers about a file until it is removed. */
export interface JournalFileExtent {
  readonly file: number;
  /** Bytes used. A finished file counts with its whole length. */
  bytes: number;
  /** For each shard, the highest index for which this file is still needed. */
  readonly highest: Map<ShardId, Index>;
}

/** Notes that a shard's entries from `index` on no longer count, so no file is needed for them. */
export function forgetFrom(extents: readonly JournalFileExtent[], shard: ShardId, index: number): void {
  for (const { highest } of extents) {
    const known = highest.get(shard);
    if (known !== undefined && known >= index) highest.set(shard, (index - 1) as Index);
  }
}

/** A file open for frames. */
export interface WritableJournalFile {
  readonly extent: JournalFileExtent;
  readonly handle: OpenFile;
  /** The same file, for writes that must be on disk when they resolve. */
  readonly durable: OpenFile;
  readonly salt: number;
  /** The size that it was created with. */
  readonly bytes: number;
}

/** Creates a journal file that is filled with zeros. */
export async function createJournalFile(
  files: FileSystem,
  directory: string,
  head: JournalHead,
): Promise<WritableJournalFile> {
  const path = join(directory, `${journalFileName(head.file)}.new`);
  await unlinkIfThere(files, path);
  return completeJournalFile(files, directory, { path, handle: await files.create(path) }, head);
}

/**
 * Makes a journal file from a file with a temporary name. Its head and its length are durable
 * before it gets its final name, and the name is durable when this resolves. So a file with a final
 * name had an undamaged head.
 */
export async function completeJournalFile(
  files: FileSystem,
  directory: string,
  { path: temporary, handle }: { readonly path: string; readonly handle: OpenFile },
  head: JournalHead,
): Promise<WritableJournalFile> {
  const { file, bytes, salt } = head;
  const path = join(directory, journalFileName(file));
  await handle.write(0, [encodeHead(head)]);
  await handle.preallocate(bytes);
  await handle.sync();
  await files.rename(temporary, path);
  await files.syncDirectory(directory);
  const durable = await files.open(path, 'durable');
  return { extent: { file, bytes: FRAME_ALIGNMENT, highest: new Map() }, handle, durable, salt, bytes };
}

/** Closes both handles of a file. */
export async function closeJournalFile({ handle, durable }: WritableJournalFile): Promise<void> {
  await Promise.all([handle.close(), durable.close()]);
}
