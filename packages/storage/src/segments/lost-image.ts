/**
 * Finds the entries that are neither in the image nor in the journal, and reads them from the
 * segments. This happens when an image is damaged. If the segments have all of these entries, the
 * state is rebuilt. Otherwise this shard's state is lost, and another replica has to send it.
 */

import type { LogPosition } from '@seriatim/multiraft';
import type { Entry, Index, Term } from '@seriatim/raft';
import { readRecords } from './record-lookup.ts';
import type { Segment } from './segment.ts';
import { ShardSegments, type ShardSegmentsOptions } from './shard-segments.ts';

const READ_BYTES = 1024 * 1024;

/** A shard's segments, and the entries of its log above its image. */
export interface OpenedLog {
  readonly opened: ShardSegments;
  /** To be restored while the node runs. */
  readonly unsound: readonly Segment[];
  /** Descriptions for people. */
  readonly damage: readonly string[];
  readonly entries: readonly Entry[];
  /** Set if the state is lost. The entries then begin after this position. */
  readonly lostTo: LogPosition | null;
}

/**
 * Opens a shard's segments, which end at `last`, and returns the entries in them above `base`, the
 * position of its image. If entries are missing or exceed `rebuildBytesMax`, returns no entries and
 * sets `lostTo`. `last.term` is an upper bound.
 */
export async function openAfterLostImage(
  options: ShardSegmentsOptions,
  base: LogPosition,
  last: LogPosition,
): Promise<OpenedLog> {
  const { shard } = options;
  const { opened: found } = await ShardSegments.open(options, { index: last.index, term: 0 as Term });
  const entries = await readBetween(found, base.index, last.index);
  // The term of the last entry is known only now.
  const term = typeof entries === 'string' ? await termAt(found, last) : (entries.at(-1)?.term ?? base.term);
  await found.close();
  const end = { index: last.index, term };
  const log = await ShardSegments.open(options, end);
  if (typeof entries === 'string') {
    const note =
      `shard ${shard}: the state up to entry ${last.index} is lost. It will be fetched from another replica, ` +
      'or rebuilt from the log if no other has it. ' +
      `There is no sound image above ${base.index}, and ${entries}`;
    return { ...log, damage: [...log.damage, note], entries: [], lostTo: end };
  }
  const note = `shard ${shard}: its state from ${base.index} to ${last.index} is built again from segments`;
  return { ...log, damage: [...log.damage, note], entries, lostTo: null };
}

async function termAt(segments: ShardSegments, { index, term }: LogPosition): Promise<Term> {
  const read = await readRecords(segments, { type: 'index', from: index, bytesMax: 1 });
  return read.type === 'records' ? (read.records[0]?.entry.term ?? term) : term;
}

async function readBetween(segments: ShardSegments, above: Index, last: Index): Promise<Entry[] | string> {
  const { rebuildBytesMax } = segments.options.config;
  const entries: Entry[] = [];
  let bytes = 0;
  while (above + entries.length < last) {
    const from = (above + entries.length + 1) as Index;
    const read = await readRecords(segments, { type: 'index', from, bytesMax: READ_BYTES });
    if (read.type !== 'records' || read.records.length === 0) return `the segments lack entry ${from}`;
    for (const { entry } of read.records) {
      entries.push(entry);
      bytes += entry.data.length;
    }
    if (bytes > rebuildBytesMax) return `the entries above it have more than ${rebuildBytesMax} bytes`;
  }
  return entries;
}
