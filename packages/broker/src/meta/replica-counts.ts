import type { NodeId } from '@seriatim/multiraft';

/** Replicas as placed: the first is the preferred leader. */
export type Placed = readonly { readonly node: NodeId }[];

/** How many replicas and preferred leaderships each node has. */
export class ReplicaCounts {
  readonly replicas: Map<NodeId, number> = new Map();
  readonly preferred: Map<NodeId, number> = new Map();

  constructor(partitions: Iterable<Placed> = []) {
    for (const placed of partitions) this.add(placed);
  }

  add(placed: Placed): void {
    this.#count(placed, 1);
  }

  remove(placed: Placed): void {
    this.#count(placed, -1);
  }

  #count(placed: Placed, change: number): void {
    for (const { node } of placed) this.replicas.set(node, (this.replicas.get(node) ?? 0) + change);
    const first = placed[0]?.node;
    if (first !== undefined) this.preferred.set(first, (this.preferred.get(first) ?? 0) + change);
  }
}
