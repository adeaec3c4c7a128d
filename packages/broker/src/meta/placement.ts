/**
 * Where the replicas of a new topic go. Pure: every replica of the meta shard computes the same.
 */
import type { NodeId } from '@seriatim/multiraft';
import type { ReplicaCounts } from './replica-counts.ts';

/** Nodes with the same label may fail together. A node without a label shares it with nobody. */
export interface Labels {
  readonly machine?: string | undefined;
  readonly zone?: string | undefined;
}

/** How many of `others` are on the machine of a node, and how many are in its zone. */
export function overlap({ machine, zone }: Labels, others: readonly Labels[]): readonly [number, number] {
  return [
    machine === undefined ? 0 : others.filter((other) => other.machine === machine).length,
    zone === undefined ? 0 : others.filter((other) => other.zone === zone).length,
  ];
}

/** The kinds of labels, the most important one first. */
export const LABELS = ['machine', 'zone'] as const;

/** The machine or zone that more than half of these nodes share. */
export function majorityLabel(nodes: readonly Labels[], label: keyof Labels): string | undefined {
  const places = nodes.map((node) => node[label]);
  const half = Math.max(1, nodes.length / 2);
  return places.find((place) => places.filter((other) => other === place).length > half);
}

/** How many replicas and preferred leaderships a node has already. */
interface Burden extends Labels {
  readonly node: NodeId;
  /** Position in the ring of nodes, by id. */
  readonly place: number;
  replicas: number;
  preferred: number;
}

/**
 * Chooses nodes for `partitions` × `replicas`. The first node of each row is its preferred leader:
 * the node with the fewest preferred leaderships; the others are the nodes with the fewest
 * replicas. Ties go round the ring of node ids, so that the rows differ and the load of a lost
 * leader spreads over the others. Above all, a row prefers different machines and zones.
 *
 * @param nodes all candidates, at least `replicas`.
 * @param existing counts the partitions that exist already.
 */
export function placeReplicas(
  nodes: readonly NodeId[],
  existing: ReplicaCounts,
  partitions: number,
  replicas: number,
  labels?: ReadonlyMap<NodeId, Labels>,
): NodeId[][] {
  const ring = [...nodes].sort((left, right) => left - right);
  const burdens = ring.map(
    (node, place): Burden => ({
      ...labels?.get(node),
      node,
      place,
      replicas: existing.replicas.get(node) ?? 0,
      preferred: existing.preferred.get(node) ?? 0,
    }),
  );
  const placed: NodeId[][] = [];
  for (let partition = 0; partition < partitions; partition++) {
    placed.push(placeRow(burdens, replicas, partition));
  }
  return placed;
}

/** Chooses the nodes for all partitions of a topic: apart, and with the fewest `existing` ones. */
export function chooseHome(
  nodes: readonly NodeId[],
  existing: ReplicaCounts,
  replicas: number,
  labels: ReadonlyMap<NodeId, Labels>,
): readonly NodeId[] {
  const labelsOf = (node: NodeId): Labels => labels.get(node) ?? {};
  const home: NodeId[] = [];
  while (home.length < replicas) {
    const next = least(
      nodes.filter((node) => !home.includes(node)),
      (node) => [...overlap(labelsOf(node), home.map(labelsOf)), existing.replicas.get(node) ?? 0, node],
    );
    if (next === undefined) break;
    home.push(next);
  }
  return home;
}

function placeRow(burdens: readonly Burden[], replicas: number, partition: number): NodeId[] {
  const size = burdens.length;
  const leader = least(burdens, (burden) => [burden.preferred, burden.replicas, burden.place]);
  if (leader === undefined) return [];
  leader.preferred += 1;
  leader.replicas += 1;
  const row = [leader];
  // After one partition for each node, the followers begin one node further on. So a leader does
  // not always have the same ones.
  const shift = 1 + (Math.floor(partition / size) % Math.max(1, size - 1));
  while (row.length < replicas) {
    const next = least(
      burdens.filter((burden) => !row.includes(burden)),
      (burden) => [
        ...overlap(burden, row),
        burden.replicas,
        (burden.place - leader.place - shift + 2 * size) % size,
      ],
    );
    if (next === undefined) break;
    next.replicas += 1;
    row.push(next);
  }
  return row.map((burden) => burden.node);
}

/** The item with the smallest key, keys compared part by part. */
export function least<T>(items: Iterable<T>, key: (item: T) => readonly number[]): T | undefined {
  let best: { readonly item: T; readonly key: readonly number[] } | undefined;
  for (const item of items) {
    const candidate = key(item);
    if (best === undefined || isLess(candidate, best.key)) best = { item, key: candidate };
  }
  return best?.item;
}

/** Compares two keys part by part. */
export function isLess(left: readonly number[], right: readonly number[]): boolean {
  for (let part = 0; part < left.length; part++) {
    const difference = (left[part] ?? 0) - (right[part] ?? 0);
    if (difference !== 0) return difference < 0;
  }
  return false;
}
