/**
 * Prints what a stopped node's directory holds, as lines of text. It only reads, and marks damage
 * where it finds it.
 */
import { join } from 'node:path/posix';
import type { ShardId } from '@seriatim/multiraft';
import { readIdentity } from './data-directory/identity.ts';
import { IMAGES_DIRECTORY, JOURNAL_DIRECTORY, SEGMENTS_DIRECTORY } from './data-directory/set-aside.ts';
import { namesIn, readWholeFile } from './files/file-operations.ts';
import type { FileSystem } from './files/ports.ts';
import { imageNameOf, readFooter, type StoredImage, soundChunks } from './images/image-file.ts';
import { EXTRACT_SUFFIX, scanExtract } from './journal/extract-file.ts';
import { decodeRecords, type JournalRecord } from './journal/journal-format.ts';
import {
  journalFileName,
  listJournalFiles,
  type ScannedFile,
  scanJournalFile,
} from './journal/journal-scan.ts';
import { ownerOfDirectory } from './segments/incoming-records.ts';
import { INDEX_SUFFIX, SEGMENT_SUFFIX } from './segments/segment.ts';
import {
  decodeSegmentHead,
  decodeSegmentRecord,
  SEGMENT_HEAD_BYTES,
  type SegmentRecord,
} from './segments/segment-format.ts';
import { SegmentIndex } from './segments/segment-index.ts';

/** Lines of text, without line ends. */
export type DumpLines = AsyncIterable<string>;

/** Journal: identity, files, frames and records of a node's directory. */
export async function* dumpJournal(files: FileSystem, directory: string): DumpLines {
  const identity = await readIdentity(files, directory);
  yield identity.type === 'found'
    ? `identity ${JSON.stringify(identity.identity)}`
    : `identity ${identity.type}`;
  const journals = join(directory, JOURNAL_DIRECTORY);
  for (const name of await namesIn(files, journals)) {
    if (name.endsWith(EXTRACT_SUFFIX)) yield* fileLines(name, await scanExtract(files, join(journals, name)));
  }
  for (const number of await listJournalFiles(files, journals))
    yield* fileLines(journalFileName(number), await scanJournalFile(files, journals, number, []));
}

function* fileLines(name: string, scanned: ScannedFile | string): Iterable<string> {
  if (typeof scanned === 'string') {
    yield `file ${name}: DAMAGED: ${scanned}`;
    return;
  }
  yield `file ${name} journal ${scanned.head.journal} size ${scanned.size} used ${scanned.end} frames ${scanned.frames.length}${scanned.head.isReused ? ' reused' : ''}`;
  for (const frame of scanned.frames) {
    yield ` frame ${frame.number} at ${frame.position} bytes ${frame.body.length}`;
    for (const record of decodeRecords(frame.body)) yield `  ${recordLine(record)}`;
  }
  if (scanned.damage !== null) yield ` DAMAGED: ${scanned.damage}`;
  else if (scanned.tail === 'torn') yield ` torn frame at ${scanned.end}: was never confirmed`;
}

/** Segments of all shards, record by record. */
export async function* dumpSegments(files: FileSystem, dataDirectory: string): DumpLines {
  const root = join(dataDirectory, SEGMENTS_DIRECTORY);
  for (const directory of await namesIn(files, root)) {
    const { shard, base } = ownerOfDirectory(directory);
    yield base === 0 ? `shard ${shard}` : `shard ${shard}, received with the image at ${base}`;
    for (const name of await files.list(join(root, directory))) {
      const bytes = await readWholeFile(files, join(root, directory, name));
      if (name.endsWith(SEGMENT_SUFFIX)) yield* segmentLines(name, bytes, shard);
      else if (name.endsWith(INDEX_SUFFIX)) yield indexLine(name, bytes, shard);
      else yield ` other file ${name} size ${bytes.length}`;
    }
  }
}

/** State images: footers, and whether all their chunks are there. */
export async function* dumpImages(files: FileSystem, dataDirectory: string): DumpLines {
  const directory = join(dataDirectory, IMAGES_DIRECTORY);
  for (const file of await namesIn(files, directory)) {
    const name = imageNameOf(file);
    if (name === null) {
      yield `other file ${file}`;
      continue;
    }
    const footer = await readFooter(files, directory, name);
    if (footer === null) yield `shard ${name.shard} generation ${name.generation}: DAMAGED footer`;
    else yield* imageLines(files, directory, footer);
  }
}

function recordLine(record: JournalRecord): string {
  const { type, shard, ...fields } = record;
  const data = 'data' in fields ? { ...fields, data: `${fields.data.length} bytes` } : fields;
  const rest = Object.entries(data).map(([name, value]) => `${name} ${value}`);
  return [`${type} shard ${shard}`, ...rest].join(' ');
}

function* segmentLines(name: string, bytes: Uint8Array, shard: ShardId): Iterable<string> {
  const head = decodeSegmentHead(bytes);
  if (head === null) {
    yield ` segment ${name} size ${bytes.length}: DAMAGED head`;
    return;
  }
  yield ` segment ${name} size ${bytes.length} first ${head.first} previous term ${head.previousTerm}`;
  for (let at = SEGMENT_HEAD_BYTES; at < bytes.length; ) {
    const decoded = decodeSegmentRecord(bytes, at, shard);
    if (decoded.type !== 'record') {
      yield `  at ${at}: ${decoded.type === 'short' ? 'ends inside a record' : 'DAMAGED'}`;
      return;
    }
    yield `  at ${at} ${segmentRecordLine(decoded.record)}`;
    at = decoded.end;
  }
}

function segmentRecordLine({ entry, description }: SegmentRecord): string {
  const line = `index ${entry.index} term ${entry.term} ${entry.type} data ${entry.data.length} bytes`;
  if (description === null) return line;
  const { offset, count, timestamp, groups } = description;
  return `${line} offset ${offset} count ${count} timestamp ${timestamp} groups ${groups.join(',')}`;
}

function indexLine(name: string, bytes: Uint8Array, shard: ShardId): string {
  const index = SegmentIndex.decode(bytes, shard);
  if (index === null) return ` index ${name} size ${bytes.length}: DAMAGED`;
  const { last, firstOffset, endOffset, firstTimestamp, lastTimestamp } = index;
  return ` index ${name} last ${last} offsets ${firstOffset} to ${endOffset} timestamps ${firstTimestamp} to ${lastTimestamp}`;
}

async function* imageLines(files: FileSystem, directory: string, footer: StoredImage): DumpLines {
  const { shard, generation, replica, meta, segments, chunkCount } = footer;
  const { voters, outgoing, learners } = meta.configuration;
  yield `shard ${shard} generation ${generation} replica ${replica} index ${meta.index} term ${meta.term} chunks ${chunkCount} ` +
    `voters ${voters.join(',')} outgoing ${outgoing.join(',')} learners ${learners.join(',')} ` +
    `segments from ${segments.first}, offsets to ${segments.endOffset}`;
  let bytes = 0;
  for await (const chunk of soundChunks(files, directory, footer)) {
    if (chunk === null) {
      yield ` DAMAGED after ${bytes} bytes`;
      return;
    }
    bytes += chunk.length;
  }
  yield ` complete, ${bytes} bytes`;
}
