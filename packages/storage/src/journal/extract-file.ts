/**
 * An extract holds all records that one shard had in a released journal file. It has the head of
 * that file, and one frame.
 */
import { join } from 'node:path/posix';
import { PartsWriter } from '@seriatim/bytes';
import type { ShardId } from '@seriatim/multiraft';
import type { Index } from '@seriatim/raft';
import { readWholeFile, unlinkIfThere, withFile } from '../files/file-operations.ts';
import type { FileSystem } from '../files/ports.ts';
import {
  decodeHead,
  decodeRecords,
  encodeFrame,
  encodeHead,
  encodeRecord,
  FRAME_ALIGNMENT,
  FRAME_HEADER_BYTES,
  frameBytes,
} from './journal-format.ts';
import { type ScannedFile, scanFrames } from './journal-scan.ts';

export const EXTRACT_SUFFIX = '.extract';

export interface ExtractName {
  /** The journal file that the records come from. */
  readonly file: number;
  readonly shard: ShardId;
}

export interface WrittenExtract extends ExtractName {
  readonly bytes: number;
  /** Where the last record of each entry begins. */
  readonly positions: ReadonlyMap<Index, number>;
}

export function extractFileName({ file, shard }: ExtractName): string {
  return `${String(file).padStart(12, '0')}-${shard}${EXTRACT_SUFFIX}`;
}

/** The content is durable when this resolves. The name is durable after a sync of the directory. */
export async function writeExtract(
  files: FileSystem,
  directory: string,
  { head, frames }: ScannedFile,
  shard: ShardId,
): Promise<WrittenExtract> {
  const writer = new PartsWriter();
  const positions = new Map<Index, number>();
  for (const { body } of frames) {
    for (const record of decodeRecords(body)) {
      if (record.shard !== shard) continue;
      if (record.type === 'entry')
        positions.set(record.index, FRAME_ALIGNMENT + FRAME_HEADER_BYTES + writer.totalBytes);
      encodeRecord(writer, record);
    }
  }
  const bytes = FRAME_ALIGNMENT + frameBytes(writer.totalBytes);
  const extract = { file: head.file, shard, bytes, positions };
  const path = join(directory, extractFileName(extract));
  await unlinkIfThere(files, path);
  const first = encodeHead({ ...head, bytes, isReused: false });
  await withFile(await files.create(path), async (handle) => {
    await handle.write(0, [first, ...encodeFrame(writer.take(), 1, head.salt)]);
    await handle.sync();
  });
  return extract;
}

/** Returns a text if the extract is damaged. Its frame may overwrite `memory`. */
export async function scanExtract(
  files: FileSystem,
  path: string,
  memory?: Uint8Array,
): Promise<ScannedFile | string> {
  const bytes = await readWholeFile(files, path, memory);
  const head = decodeHead(bytes);
  if (typeof head === 'string') return head;
  const scanned = scanFrames(bytes, head, []);
  return scanned.frames.length === 1 ? scanned : 'its frame is damaged';
}
