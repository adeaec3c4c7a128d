import type { NodeId } from '@seriatim/multiraft';
import { type Labels, least, overlap } from '../../meta/placement.ts';

/** An active node. */
export interface Candidate extends Labels {
  readonly id: NodeId;
  /** It is down, unfit, or still joins. */
  readonly isAbsent: boolean;
}

/**
 * The nodes for one partition, on as many machines and zones as possible. An absent node is better
 * than a shared machine or zone, because it returns without a move. Only a minority may be absent,
 * so the partition can start. The result can have fewer than `replicas` nodes.
 */
export function safestNodes(nodes: readonly Candidate[], replicas: number): readonly Candidate[] {
  const row: Candidate[] = [];
  while (row.length < replicas) {
    const takesAbsent = 2 * (row.filter(({ isAbsent }) => isAbsent).length + 1) < replicas;
    const free = nodes.filter((node) => !row.includes(node) && (takesAbsent || !node.isAbsent));
    const next = least(free, (node) => [...overlap(node, row), Number(node.isAbsent)]);
    if (next === undefined) break;
    row.push(next);
  }
  return row;
}
