/** Finds positions in a segment, whether its index is in memory or in its file. */
import { ifUnreadable, reading } from '../files/file-operations.ts';
import { GroupOutline } from './group-outline.ts';
import { SeekPoints } from './seek-points.ts';
import {
  INDEX_SUFFIX,
  pauseOn,
  readBeforeGroups,
  readIndexFile,
  type Segment,
  segmentPath,
} from './segment.ts';
import { bytesBeforeGroups, groupsIn, seekPointsIn } from './segment-index.ts';
import type { ShardSegments } from './shard-segments.ts';

/**
 * If the index file is damaged, this notes the segment for repair and gives no points. The records
 * can then still be read, from the segment's start.
 */
export async function seekPointsOf(shard: ShardSegments, segment: Segment): Promise<SeekPoints> {
  const { files, indexCache } = shard.options;
  const { index } = segment;
  if (index.seekPoints !== null) return index.seekPoints;
  const points = await indexCache.seekPoints.get(segment, async () => {
    const bytes = await readBeforeGroups(files, segmentPath(segment, INDEX_SUFFIX));
    return bytes && seekPointsIn(bytes, index);
  });
  if (points === null) shard.toCheck.add(segment);
  return points ?? new SeekPoints();
}

/**
 * Positions of a group's entries with offsets in `[from, to)`, and perhaps of those up to a stride
 * around. Null: they can't be read. `onLoad` gets the length of an index that was read whole.
 */
export async function groupPositions(
  shard: ShardSegments,
  segment: Segment,
  { group, from, to }: { readonly group: number; readonly from: number; readonly to: number },
  onLoad: (bytes: number) => void,
): Promise<number[] | null> {
  const { index } = segment;
  if (index.isMissing) return null;
  if (index.seekPoints !== null) return index.positionsOfGroup(group, ...spanOf(index.seekPoints, from, to));
  const positions = await positionsInFile(shard, segment, group, onLoad);
  if (!positions?.length || (from <= index.firstOffset && to >= index.endOffset)) return positions;
  const [start, end] = spanOf(await seekPointsOf(shard, segment), from, to);
  return positions.filter((position) => position >= start && position < end);
}

function spanOf(points: SeekPoints, from: number, to: number): [start: number, end: number] {
  return [points.positionOfOffset(from), points.positionAfterOffset(to - 1)];
}

async function positionsInFile(
  { options: { clock, files, indexCache } }: ShardSegments,
  segment: Segment,
  group: number,
  onLoad: (bytes: number) => void,
): Promise<number[] | null> {
  const isCached = indexCache.outlines.cached(segment) !== undefined;
  const outline = await indexCache.outlines.get(segment, async () => {
    const file = await readIndexFile(files, segment);
    if (file === null) return null;
    const groups = groupsIn(file, segment.index.head);
    return groups && GroupOutline.of(groups, bytesBeforeGroups(file), pauseOn(clock));
  });
  if (outline === null) return null;
  if (!isCached) onLoad(outline.length);
  if (!outline.mayHave(group)) return [];
  return reading(files, segmentPath(segment, INDEX_SUFFIX), (file) =>
    outline.positionsOf(group, (position, length) => file.read(position, length)),
  ).catch(ifUnreadable(null));
}
