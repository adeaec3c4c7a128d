/** Small files that are replaced whole, in one step, and carry a checksum. */

import { dirname } from 'node:path/posix';
import { crc32 } from '@seriatim/bytes';
import { ifMissing, readWholeFile, unlinkIfThere, withFile } from './file-operations.ts';
import type { FileSystem } from './ports.ts';

/** What a small file holds. `damaged`: it is there, but not as it was written. */
export type SmallFile =
  | { readonly type: 'found'; readonly text: string }
  | { readonly type: 'missing' }
  | { readonly type: 'damaged' };

/** Replaces a file in one atomic step. The new content is durable when this resolves. */
export async function writeSmallFile(files: FileSystem, path: string, text: string): Promise<void> {
  const temporary = `${path}.new`;
  await unlinkIfThere(files, temporary);
  await withFile(await files.create(temporary), async (file) => {
    await file.write(0, [encodeSmallFile(text)]);
    await file.sync();
  });
  await files.rename(temporary, path);
  await files.syncDirectory(dirname(path));
}

/** Reads a file written by {@link writeSmallFile}. */
export async function readSmallFile(files: FileSystem, path: string): Promise<SmallFile> {
  return decodeSmallFile(await readWholeFile(files, path).catch(ifMissing(null)));
}

/** The bytes of a small file with this text. */
export function encodeSmallFile(text: string): Uint8Array {
  const body = Buffer.from(text, 'utf8');
  return Buffer.concat([Buffer.from(`${checksumOf(body)}\n`), body]);
}

/** Checks the bytes of a small file. Null stands for a missing file. */
export function decodeSmallFile(read: Uint8Array | null): SmallFile {
  if (read === null) return { type: 'missing' };
  const bytes = Buffer.from(read);
  const body = bytes.subarray(9);
  if (bytes.subarray(0, 9).toString('latin1') !== `${checksumOf(body)}\n`) return { type: 'damaged' };
  return { type: 'found', text: body.toString('utf8') };
}

function checksumOf(body: Uint8Array): string {
  return crc32(body).toString(16).padStart(8, '0');
}
