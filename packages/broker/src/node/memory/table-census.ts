import type { TopicId } from '../../contracts/cluster.ts';
import { TABLE_USES, type TableUse, type TopicUse } from '../../contracts/memory.ts';
import type { MetaState } from '../../meta/state.ts';
import type { OpenPartition } from '../../partition/index.ts';

/** A use is heavy from this part of the largest use on. */
const HEAVY_PART_OF_LARGEST = 1 / 4;
/** Tables that together take less than this part of the reserve are not the cause. */
const BLAMED_PART_OF_RESERVE = 1 / 4;
const HEAVY_USES_MAX = 256;

/** Adds up the tables of each topic on this node, with one step for each topic and replica. */
export function* tableCensus(
  meta: Pick<MetaState, 'placedTopics' | 'routeBytes'>,
  partitions: Iterable<OpenPartition>,
): Generator<void, TopicUse[]> {
  const topics = new Map<TopicId, Record<TableUse, number>>();
  for (const { id } of meta.placedTopics()) {
    topics.set(id, { timers: 0, ids: 0, replies: 0, groups: meta.routeBytes(id) });
    yield;
  }
  for (const { state, topic } of partitions) {
    const sums = topics.get(topic);
    if (sums === undefined) continue;
    sums.timers += state.timers.memoryBytes;
    sums.ids += state.ids.memoryBytes;
    sums.replies += state.replies.memoryBytes;
    sums.groups += state.names.memoryBytes + state.records.memoryBytes;
    for (const states of state.steps.tables.values()) sums.groups += states.memoryBytes;
    yield;
  }
  return [...topics].flatMap(([topic, sums]) => TABLE_USES.map((use) => ({ topic, use, bytes: sums[use] })));
}

/** The uses that are to blame for a shortage, the largest first. */
export function heavyUses(uses: readonly TopicUse[], reserveBytes: number): TopicUse[] {
  if (bytesOfUses(uses) < BLAMED_PART_OF_RESERVE * reserveBytes) return [];
  const large = [...uses].sort((a, b) => b.bytes - a.bytes);
  const least = HEAVY_PART_OF_LARGEST * (large[0]?.bytes ?? 0);
  return large.filter(({ bytes }) => bytes >= least).slice(0, HEAVY_USES_MAX);
}

export const bytesOfUses = (uses: readonly TopicUse[]): number =>
  uses.reduce((sum, { bytes }) => sum + bytes, 0);
