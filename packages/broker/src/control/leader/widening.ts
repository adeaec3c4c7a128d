/** Chooses the topic that gives up its home nodes. See decision 069. */
import type { NodeId } from '@seriatim/multiraft';
import type { TopicId } from '../../contracts/cluster.ts';
import { least } from '../../meta/placement.ts';
import type { TopicSize } from '../member/topic-gatherer.ts';

/** Topics with home nodes may make two disks differ by this part of the free space. */
const GAP_PART_MAX = 0.05;
/** A smaller difference is worth no move, even on a full disk. */
const GAP_BYTES_MIN = 16 * 1024 * 1024;

/** A heavy topic, or else the largest topic on a node that stores too much more than another. */
export function topicToWiden(
  topics: readonly (TopicSize & { readonly home: readonly NodeId[] })[],
  nodes: readonly NodeId[],
): TopicId | undefined {
  const stored = new Map<NodeId, number>();
  const storedOn = (node: NodeId): number => stored.get(node) ?? 0;
  for (const { home, bytes } of topics) for (const node of home) stored.set(node, storedOn(node) + bytes);
  const lowest = Math.min(...nodes.map(storedOn));
  const wanted = topics.filter(({ home, freeBytes, needsAllNodes }) => {
    const gap = Math.max(...home.map(storedOn)) - lowest;
    return needsAllNodes || gap > Math.max(GAP_BYTES_MIN, GAP_PART_MAX * freeBytes);
  });
  return least(wanted, ({ needsAllNodes, bytes }) => [Number(!needsAllNodes), -bytes])?.topic;
}
