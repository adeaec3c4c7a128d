/** Finds a cut: the commit indexes that all shards had at one moment. See decision 027. */
import { isDeepStrictEqual } from 'node:util';
import {
  type Clock,
  META_SHARD,
  type NodeId,
  type Shard,
  type ShardHost,
  type ShardId,
} from '@seriatim/multiraft';
import { RefusalError, type ShardPosition } from '@seriatim/protocol';
import { placedPartitions, type TopicRecord } from '../meta/model.ts';
import { before } from '../runtime/deadline.ts';
import { PAUSE_MILLISECONDS_MAX, type WritePause } from './write-pause.ts';

/** Time for a node to answer while writes flow. */
const ANSWER_MILLISECONDS = 2_000;

/** `pause` also pauses the node's writes. `confirm` unpauses them, and asks each shard's quorum. */
export type CutPhase = 'look' | 'pause' | 'confirm';

/** What a cut needs. */
export interface CutOptions {
  readonly clock: Clock;
  readonly nodes: readonly NodeId[];
  /** The shards that the cut must have, with their names for messages. */
  readonly shards: ReadonlyMap<ShardId, string>;
  /** The cut can do without a shard whose topic was deleted meanwhile. */
  readonly isDeleted: (shard: ShardId) => boolean;
  /** Ends the text of the refusal for a shard without a leader. */
  readonly adviceFor?: (shard: ShardId) => string;
  /** Runs {@link answerCut} on a node. */
  readonly ask: (node: NodeId, phase: CutPhase, deadline: number) => Promise<readonly ShardPosition[]>;
}

/**
 * Asks all leaders until two rounds in a row give the same positions. Commit indexes only rise, so
 * all shards stood there between these rounds. The pause only makes equal rounds likely: a cut is
 * correct without it. The cut has every shard with a confirmed leader, so it includes topics that
 * were created meanwhile. Rejects with NO_LEADER or NOT_READY, and the caller may try again.
 */
export async function takeCut(options: CutOptions): Promise<readonly ShardPosition[]> {
  const { clock, isDeleted, shards } = options;
  const { nodes, positions } = await round(options, 'look', clock.now() + ANSWER_MILLISECONDS);
  for (const [shard, name] of shards) {
    if (positions.has(shard) || isDeleted(shard)) continue;
    const advice = options.adviceFor?.(shard) ?? '';
    throw new RefusalError('NO_LEADER', `${name} has no leader${advice}`);
  }
  const answering = { ...options, nodes };
  const cut = await untilStill(answering);
  // A leader that was replaced without knowing it reports an old commit index.
  const confirmed = await round(answering, 'confirm', clock.now() + ANSWER_MILLISECONDS);
  if (cut === null) {
    throw new RefusalError('NOT_READY', `the shards did not stand still within ${PAUSE_MILLISECONDS_MAX} ms`);
  }
  const isConfirmed = ({ shard, term }: ShardPosition) => confirmed.positions.get(shard)?.term === term;
  const sure = cut.filter(isConfirmed);
  const found = new Set(sure.map(({ shard }) => shard));
  if ([...shards.keys()].every((shard) => found.has(shard) || isDeleted(shard))) return sure;
  throw new RefusalError('NOT_READY', 'a leader changed while the cut was taken; try again');
}

async function untilStill(options: CutOptions): Promise<readonly ShardPosition[] | null> {
  const deadline = options.clock.now() + PAUSE_MILLISECONDS_MAX;
  let earlier: unknown = null;
  while (options.clock.now() < deadline) {
    const { positions } = await round(options, 'pause', deadline);
    if (isDeepStrictEqual(positions, earlier)) return [...positions.values()];
    earlier = positions;
  }
  return null;
}

/** Returns the nodes that answered, and for each shard the position with the highest term. */
async function round({ ask, nodes }: CutOptions, phase: CutPhase, deadline: number) {
  const answers = await Promise.all(nodes.map((node) => ask(node, phase, deadline).catch(() => null)));
  const found = answers.flatMap((answer) => answer ?? []);
  return {
    nodes: nodes.filter((_, at) => answers[at] !== null),
    positions: new Map(found.sort((a, b) => a.term - b.term).map((one) => [one.shard, one])),
  };
}

/** Returns the positions of the shards that this node leads. */
export async function answerCut(
  { clock, host, pause }: { readonly clock: Clock; readonly host: ShardHost; readonly pause: WritePause },
  phase: CutPhase,
  deadline: number,
): Promise<readonly ShardPosition[]> {
  if (phase === 'pause') pause.begin();
  const led = [...host.shards()].filter((shard) => shard.leads());
  const positions = led.map(positionOf);
  if (phase !== 'confirm') return positions;
  pause.end();
  const reads = Promise.all(led.map((shard) => new Promise<boolean>((resolve) => shard.read(resolve))));
  const late = () => new RefusalError('DEADLINE', 'no majority confirmed a leader in time');
  const confirmed = await before(clock, deadline, reads, late);
  return positions.filter((_, at) => confirmed[at]);
}

/** A leader that has applied its no-op has committed an entry of its own term last. */
function positionOf(shard: Shard): ShardPosition {
  const { commit, term } = shard.status();
  return { shard: shard.id, index: commit, term };
}

/** All shards of a cluster with these topics, and what messages call them. */
export function shardNames(topics: Iterable<TopicRecord>): ReadonlyMap<ShardId, string> {
  const names = new Map([[META_SHARD, 'the meta shard']]);
  for (const topic of topics) {
    for (const { shard, partition } of placedPartitions(topic)) {
      names.set(shard, `partition ${partition} of topic "${topic.name}"`);
    }
  }
  return names;
}
