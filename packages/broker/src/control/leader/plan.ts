/** Decides which replica moves next, and which nodes vote in the meta shard. All pure. */
import type { NodeId, ShardId } from '@seriatim/multiraft';
import type { TopicId } from '../../contracts/cluster.ts';
import { META_VOTERS_MAX } from '../../meta/membership.ts';
import { type PartitionRecord, placedPartitions, type TopicRecord } from '../../meta/model.ts';
import { isLess, type Labels, least, overlap } from '../../meta/placement.ts';
import { ReplicaCounts } from '../../meta/replica-counts.ts';

/** Most replicas that move at the same time in a cluster. The others wait. */
const MOVES_MAX = 2;

/** A node as the plan sees it. */
export interface PlannedNode extends Labels {
  readonly id: NodeId;
  /** False while it is drained. */
  readonly isActive: boolean;
  /** `unsure`: it has just come up or gone down. */
  readonly health: 'up' | 'unsure' | 'down';
  /** Its disk is nearly full, so it copies no replicas. */
  readonly isFull?: boolean;
}

/** What the plan looks at. */
export interface PlanFacts {
  readonly nodes: readonly PlannedNode[];
  readonly topics: readonly TopicRecord[];
  /** The target of each running move. */
  readonly moving: ReadonlyMap<ShardId, NodeId>;
  readonly isLed: (shard: ShardId) => boolean;
}

interface Move {
  readonly type: 'moveReplica';
  readonly shard: ShardId;
  readonly from: NodeId | null;
  readonly to: NodeId;
}

/** One change of the placement. */
export type PlannedChange =
  | Move
  | { readonly type: 'moveHome'; readonly topic: TopicId; readonly home: readonly NodeId[] }
  | { readonly type: 'preferLeader'; readonly shard: ShardId; readonly node: NodeId };

/** The cost of a move that improves nothing. See {@link movesOf}. */
const NO_GAIN = [0, 0, 0, 0, 0];
/** No move that improves only the balance costs less. */
const ONLY_BALANCE = [0, 0, 0, Number.NEGATIVE_INFINITY, 0];

/** Returns the most useful change, or undefined if none is useful and allowed now. */
export function nextChange(facts: PlanFacts): PlannedChange | undefined {
  const steps = planInSteps(facts);
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  return step.value;
}

/** Like {@link nextChange}, in a few steps for each topic. */
export function* planInSteps(facts: PlanFacts): Generator<void, PlannedChange | undefined> {
  const { topics, moving, isLed } = facts;
  const nodes = new Map(facts.nodes.map((node) => [node.id, node]));
  const takers = facts.nodes.filter((node) => takesReplicas(node) && !node.isFull);
  // A move that is stuck must not block the others.
  const running = [...moving].filter(([shard, to]) => {
    const target = nodes.get(to);
    return isLed(shard) && target?.health !== 'down' && !target?.isFull;
  });
  // Light topics count apart, so that they keep no heavy topic off a node.
  const [wide, atHome] = [new ReplicaCounts(), new ReplicaCounts()];
  for (const topic of topics) {
    const home = topic.home?.map((node) => ({ node }));
    for (const { replicas } of placedPartitions(topic)) (home ? atHome : wide).add(home ?? replicas);
    yield;
  }
  const homeMove = yield* bestOf(topics, (topic) => homeMovesOf({ nodes, takers }, atHome.replicas, topic));
  if (homeMove !== undefined) return homeMove;
  function* replicaMoves(topic: TopicRecord): Generator<UsefulMove> {
    const imbalances = imbalancesOf(topic, wide.replicas);
    // Copies slow a heavy topic down, so it evens out the nodes with one replica at a time.
    const costLimit = topic.isWidened && running.length > 0 ? ONLY_BALANCE : NO_GAIN;
    for (const { shard, replicas } of placedPartitions(topic)) {
      const placed = replicas.map(({ node }) => node);
      if (takers.every(({ id }) => placed.includes(id))) continue;
      const target = moving.get(shard);
      if (!isLed(shard) || (target === undefined && running.length >= MOVES_MAX)) continue;
      const partition = { nodes, takers, imbalances, target, wanted: topic.replicas };
      for (const { from, to, cost } of movesOf(partition, placed))
        if (isLess(cost, costLimit))
          yield { move: { type: 'moveReplica', shard, from: from ?? null, to }, cost };
    }
  }
  const replicaMove = yield* bestOf(topics, replicaMoves);
  if (replicaMove !== undefined || moving.size > 0) return replicaMove;
  return yield* bestOf(topics, (topic) => {
    const partitions = placedPartitions(topic);
    const counts = topic.home ? new ReplicaCounts(partitions.map(({ replicas }) => replicas)) : wide;
    return leaderMovesOf(nodes, counts.preferred, partitions);
  });
}

/** The move with the lowest cost, in one step for each topic. */
function* bestOf(
  topics: readonly TopicRecord[],
  movesOfTopic: (topic: TopicRecord) => Iterable<UsefulMove>,
): Generator<void, PlannedChange | undefined> {
  let best: UsefulMove | undefined;
  for (const topic of topics) {
    for (const one of movesOfTopic(topic)) if (best === undefined || isLess(one.cost, best.cost)) best = one;
    yield;
  }
  return best?.move;
}

/** A home moves by the rules of one partition, with the weight of all its topic's partitions. */
function* homeMovesOf(
  cluster: Pick<PartitionFacts, 'nodes' | 'takers'>,
  counts: ReadonlyMap<NodeId, number>,
  topic: TopicRecord,
): Generator<UsefulMove> {
  if (topic.home === undefined) return;
  const placed = topic.home.filter((node) => cluster.nodes.has(node));
  const { length } = placedPartitions(topic);
  const imbalances: Imbalances = (from, to) => [imbalanceChange(counts, from, to) + length - 1];
  const facts = { ...cluster, imbalances, target: undefined, wanted: topic.replicas };
  for (const { from, to, cost } of movesOf(facts, placed)) {
    const home = from === undefined ? [...placed, to] : placed.map((node) => (node === from ? to : node));
    yield { move: { type: 'moveHome', topic: topic.id, home }, cost };
  }
}

/** What a move changes in the balance, the most important part first. Negative is better. */
type Imbalances = (from: NodeId | undefined, to: NodeId) => readonly number[];

/** Replicas go home. Without a home they even out the cluster, and then their topic. */
function imbalancesOf(topic: TopicRecord, inCluster: ReadonlyMap<NodeId, number>): Imbalances {
  const { home } = topic;
  if (home !== undefined)
    return (from, to) => [Number(from !== undefined && home.includes(from)) - Number(home.includes(to))];
  let inTopic: ReadonlyMap<NodeId, number> | undefined;
  return (from, to) => {
    inTopic ??= countReplicas(placedPartitions(topic));
    return [imbalanceChange(inCluster, from, to), imbalanceChange(inTopic, from, to)];
  };
}

interface UsefulMove {
  readonly move: PlannedChange;
  readonly cost: readonly number[];
}

interface PartitionFacts {
  readonly nodes: ReadonlyMap<NodeId, PlannedNode>;
  /** The nodes that take replicas now. */
  readonly takers: readonly PlannedNode[];
  readonly imbalances: Imbalances;
  /** The target of this partition's running move. */
  readonly target: NodeId | undefined;
  readonly wanted: number;
}

/**
 * The useful moves of one partition. A cost is a list of changes, the most important one first:
 * urgency, replicas that share a machine, replicas that share a zone, and the imbalances.
 * Each move lowers the sum, so moves never go in circles.
 */
function* movesOf(
  facts: PartitionFacts,
  placed: readonly NodeId[],
): Generator<{ readonly from: NodeId | undefined; readonly to: NodeId; readonly cost: readonly number[] }> {
  const holders = placed.flatMap((node) => facts.nodes.get(node) ?? []);
  const free = facts.takers.filter(({ id }) => !placed.includes(id));
  const isCalm = facts.target === undefined && holders.every(takesReplicas);
  const lacks = facts.target === undefined && holders.length < facts.wanted;
  for (const from of lacks ? [undefined] : holders) {
    const urgency = urgencyOf(from, facts.target);
    if (urgency === 0 && !isCalm) continue;
    const others = holders.filter((node) => node !== from && node.isActive);
    const [machines, zones] = overlap(from ?? {}, others);
    for (const to of free) {
      const shared = overlap(to, others);
      const imbalances = facts.imbalances(from?.id, to.id);
      const cost = [-urgency, shared[0] - machines, shared[1] - zones, ...imbalances];
      if (isLess(cost, NO_GAIN)) yield { from: from?.id, to: to.id, cost };
    }
  }
}

/** 2: the partition lacks a working replica. 1: the replica must leave its node. 0: it may stay. */
function urgencyOf(from: PlannedNode | undefined, target: NodeId | undefined): number {
  if (from === undefined) return 2;
  // A running move waits for all new replicas, also for those of an earlier move.
  if (target !== undefined) return from.health === 'down' || (from.id === target && !from.isActive) ? 2 : 0;
  if (from.isActive) return 0;
  return from.health === 'up' ? 1 : 2;
}

/**
 * The moves of a topic's preferred leaders that spread the cluster's leaders more evenly. The
 * cost is the change in the imbalance of the topic's own leaders. Without it, short-lived topics
 * could leave all leaders of an older topic on one node.
 */
function* leaderMovesOf(
  nodes: ReadonlyMap<NodeId, PlannedNode>,
  inCluster: ReadonlyMap<NodeId, number>,
  partitions: readonly PartitionRecord[],
): Generator<UsefulMove> {
  let inTopic: ReadonlyMap<NodeId, number> | undefined;
  for (const { shard, replicas } of partitions) {
    const from = replicas[0]?.node;
    if (from === undefined) continue;
    for (const { node } of replicas) {
      if (!takesReplicas(nodes.get(node)) || imbalanceChange(inCluster, from, node) >= 0) continue;
      inTopic ??= new ReplicaCounts(partitions.map((one) => one.replicas)).preferred;
      yield { move: { type: 'preferLeader', shard, node }, cost: [imbalanceChange(inTopic, from, node)] };
    }
  }
}

/** Negative if moving one item makes the nodes' counts more even. A new item has no `from`. */
const imbalanceChange = (counts: ReadonlyMap<NodeId, number>, from: NodeId | undefined, to: NodeId): number =>
  (counts.get(to) ?? 0) + 1 - (from === undefined ? 0 : (counts.get(from) ?? 0));

const takesReplicas = (node: PlannedNode | undefined): boolean =>
  node?.isActive === true && node.health === 'up';

/** How many replicas each node has. */
export function countReplicas(partitions: readonly Pick<PartitionRecord, 'replicas'>[]): Map<NodeId, number> {
  return new ReplicaCounts(partitions.map(({ replicas }) => replicas)).replicas;
}

/**
 * Chooses five voters for the meta shard, or three, or all nodes of a smaller cluster. They are
 * spread over machines and zones. The `current` voters stay where possible.
 */
export function chooseVoters(
  nodes: readonly PlannedNode[],
  current: readonly NodeId[],
  topics: PlanFacts['topics'] = [],
): readonly NodeId[] {
  const candidates = new Set(nodes.filter((node) => takesReplicas(node) || current.includes(node.id)));
  const active = nodes.filter(({ isActive }) => isActive);
  const ready = active.filter((node) => candidates.has(node)).length;
  // A draining node stays a voter while the topics need it, or while a third voter is not up yet.
  const counts = candidates.size > ready ? new Set(topics.map(({ replicas }) => replicas)) : [];
  const needed = [Math.min(active.length, 3), ...counts];
  const size = Math.min(META_VOTERS_MAX, Math.max(ready, ...needed));
  const chosen: PlannedNode[] = [];
  while (chosen.length < size) {
    const next = least(candidates, (node) => [
      Number(!node.isActive),
      ...overlap(node, chosen),
      Number(!current.includes(node.id)),
      Number(node.health !== 'up'),
      node.id,
    ]);
    if (next === undefined) break;
    candidates.delete(next);
    chosen.push(next);
  }
  const three = chosen.slice(0, 3);
  const takesFive = chosen.length === META_VOTERS_MAX && !isLess(risksOf(three), risksOf(chosen));
  const voters = takesFive ? chosen : three;
  // A starting node waits for a majority of the chosen voters, so that majority must be up.
  const up = voters.filter(({ health }) => health === 'up').length;
  return up * 2 > voters.length ? voters.map(({ id }) => id) : current;
}

/** Whether one machine has half of the voters or more, and whether one zone has. */
function risksOf(voters: readonly PlannedNode[]): readonly number[] {
  return ([0, 1] as const).map((label) =>
    Number(voters.some((one) => overlap(one, voters)[label] * 2 >= voters.length)),
  );
}
