import { BackupError } from '../backup-directory.ts';
import type { StoredStay } from './stay-list.ts';

/** The offsets `[start, end)` of a partition. */
export interface OffsetRange {
  readonly partition: number;
  readonly start: number;
  readonly end: number;
}

/** A group arrives at `offset`. Its earlier messages are in `partition`, below `end`. */
interface Arrival {
  readonly offset: number;
  readonly partition: number;
  readonly end: number;
}

/**
 * Cuts the partitions into ranges whose order keeps the order of each group. `ends` has the end of
 * each partition. A group's route epoch rises when it moves or begins again, so no clock matters.
 * Such an order exists, because the cluster has stored the messages in one.
 */
export async function readingOrder(
  ends: readonly number[],
  groups: AsyncIterable<Iterable<readonly StoredStay[]>>,
): Promise<OffsetRange[]> {
  const cursors = ends.map((end, partition) => ({ partition, next: 0, end, arrivals: [] as Arrival[] }));
  for await (const some of groups) {
    for (const stays of some) {
      const sorted = stays.toSorted(([a], [b]) => a - b);
      for (const [at, [, to, offset]] of sorted.slice(1).entries()) {
        const [, partition, , end] = sorted[at] as StoredStay;
        if (partition !== to) cursors[to]?.arrivals.push({ offset, partition, end });
      }
    }
  }
  for (const { arrivals } of cursors) arrivals.sort((a, b) => b.offset - a.offset);
  const mustWait = ({ partition, end }: Arrival): boolean => (cursors[partition]?.next ?? 0) < end;
  const ranges: OffsetRange[] = [];
  while (cursors.some(({ next, end }) => next < end)) {
    const before = ranges.length;
    for (const cursor of cursors) {
      const { partition, arrivals, next: start } = cursor;
      arrivals.length = arrivals.findLastIndex(mustWait) + 1;
      cursor.next = arrivals.at(-1)?.offset ?? cursor.end;
      if (cursor.next > start) ranges.push({ partition, start, end: cursor.next });
    }
    if (ranges.length === before) {
      throw new BackupError('the partitions disagree about the order of moves; use `backup restore --topic`');
    }
  }
  return ranges;
}
