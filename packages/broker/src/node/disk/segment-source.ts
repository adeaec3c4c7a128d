/** Reads a partition's records from the node's segments. */
import type { ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { Entry, Index } from '@seriatim/raft';
import { type SegmentReader, StorageError, type Unreadable } from '@seriatim/storage';
import type { RecordSource } from '../../partition/index.ts';

/**
 * Records that no replica can give are refused: RECORDS_DAMAGED, or NOT_READY while a replica that
 * may have them is silent.
 */
export function segmentSource(reader: SegmentReader, shard: ShardId): RecordSource {
  const entriesFrom = async (index: number, bytesMax: number): Promise<readonly Entry[]> => {
    const found = await reader.readEntries(shard, index as Index, bytesMax).catch(refuseFileError);
    if (found.type === 'unreadable') throw refusal(found);
    const entries = found.type === 'records' ? found.records.map(({ entry }) => entry) : [];
    return entries[0]?.index === index ? entries : [];
  };
  return {
    read: async (offset, bytesMax, group, skipsDamage, end) => {
      const found =
        group === null
          ? await reader.readByOffset(shard, offset, bytesMax)
          : await reader.readGroup(shard, group, offset, bytesMax, skipsDamage, end);
      if (found.type === 'unreadable') throw refusal(found);
      if (found.type === 'below') return { entries: [], nextOffset: offset };
      const last = found.records.at(-1)?.description;
      const behindLast = last ? last.offset + last.count : offset;
      const entries = found.records.map(({ entry }) => entry);
      return { entries, nextOffset: Math.max(found.nextOffset, behindLast) };
    },
    offsetAtTime: async (timestamp) => {
      const found = await reader.offsetAtTime(shard, timestamp).catch(refuseFileError);
      if (typeof found !== 'number') throw refusal(found);
      return found;
    },
    command: async (index) => (await entriesFrom(index, 1))[0]?.data ?? null,
    entries: entriesFrom,
    segments: () => {
      // A segment without records (no-ops, members) ends where the one before it does.
      let nextOffset = 0;
      return reader.segments(shard).map((extent) => {
        nextOffset = Math.max(nextOffset, extent.endOffset);
        return { ...extent, nextOffset, closed: extent.isRemovable };
      });
    },
    removeBefore: (firstIndex) => reader.removeBefore(shard, firstIndex as Index),
    expect: (firstIndex, endOffset) => {
      reader.expect(shard, firstIndex as Index, endOffset);
      // The node may have ended between the image and the removal that waited for it.
      reader.removeBefore(shard, firstIndex as Index);
    },
  };
}

/** The caller can try again later, so a file that can't be opened now must not end the node. */
function refuseFileError(error: unknown): never {
  throw error instanceof StorageError ? new RefusalError('NOT_READY', error.message) : error;
}

function refusal({ reason, isLost }: Unreadable): RefusalError {
  return new RefusalError(isLost ? 'RECORDS_DAMAGED' : 'NOT_READY', reason);
}
