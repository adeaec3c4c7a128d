import { type GroupStay, newSearch } from '../../contracts/partition.ts';
import { type FetchStream, partitionOf, readLed } from './fetch-stream.ts';

/**
 * Has the leader find where a stay's stored messages from `sequence` on begin. If there are none,
 * the offset is the end of the partition. Null: the leader can't search (see `Partition.search`),
 * or the stream's signal aborted.
 */
export async function findSequence(
  stream: FetchStream,
  { partition, routeEpoch }: GroupStay,
  sequence: number,
): Promise<{ readonly offset: number; readonly isFound: boolean } | null> {
  // The leader reads no messages for this question.
  const question = { from: 'latest', offset: 0, bytesMax: 1, waitMilliseconds: 0, confirm: false } as const;
  let search = newSearch(sequence);
  while (search.outcome === 'open') {
    const answer = await readLed(stream, partitionOf(stream, partition), { ...question, routeEpoch, search });
    if (answer?.search === undefined || stream.signal.aborted) return null;
    search = answer.search;
  }
  return { offset: search.low, isFound: search.outcome === 'found' };
}

/** An offset below which a stay has no stored message; 0 if the leader finds no better one. */
export async function firstOffsetOf(stream: FetchStream, stay: GroupStay): Promise<number> {
  const first = await findSequence(stream, stay, 1);
  return first?.isFound ? first.offset : 0;
}
