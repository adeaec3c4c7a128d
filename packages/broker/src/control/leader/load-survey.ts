import type { NodeId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { TopicId } from '../../contracts/cluster.ts';
import { memberOf } from '../../meta/membership.ts';
import type { TopicRecord } from '../../meta/model.ts';
import type { ControlContext } from '../context.ts';
import type { GatherOrder, TopicSize } from '../member/topic-gatherer.ts';
import { topicToWiden } from './widening.ts';

/** Shortest time between two looks at the load. */
const LOOK_MILLISECONDS = 1_000;
const ANSWER_MILLISECONDS = 1_000;
/** One of this many looks compares the disks. */
const SIZE_LOOKS = 5;

type Context = Pick<ControlContext, 'ask' | 'clock' | 'node' | 'state'>;

/** The node that shall lead a whole topic. `stay`: its leaders shall not move for now. */
type Places = Map<TopicId, NodeId | 'stay'>;

/** Asks one node for each topic whether it wants to lead all of it. The meta leader owns this. */
export class LoadSurvey {
  readonly #context: Context;
  #places: Places = new Map();
  #lookedAt = Number.NEGATIVE_INFINITY;
  #looks = 0;

  constructor(context: Context) {
    this.#context = context;
  }

  /** The leaders of all other topics are spread. */
  get places(): ReadonlyMap<TopicId, NodeId | 'stay'> {
    return this.#places;
  }

  get isDue(): boolean {
    return this.#context.clock.now() - this.#lookedAt >= LOOK_MILLISECONDS;
  }

  /** Renews {@link places}, and resolves with a topic that shall be widened. */
  async look(isWell: (node: NodeId) => boolean): Promise<TopicId | undefined> {
    const { clock, node, state } = this.#context;
    this.#lookedAt = clock.now();
    const active = state
      .nodes()
      .flatMap(({ id }) => ((memberOf(state.membership, id)?.state ?? 'active') === 'active' ? id : []));
    const able = active.filter((id) => id === node || isWell(id));
    const orders = new Map(able.map((id) => [id, [] as TopicId[]]));
    for (const topic of state.topics()) {
      const gatherer = gatherersOf(topic, node).find((id) => orders.has(id));
      if (gatherer !== undefined) orders.get(gatherer)?.push(topic.id);
    }
    const withSizes = ++this.#looks % SIZE_LOOKS === 0;
    const places: Places = new Map();
    const answers = await Promise.all(
      [...orders].map(([id, topics]) => this.#ask(id, { topics, withSizes }, places)),
    );
    this.#places = places;
    // Two topics that widen together could even out each other's counts, and then neither moves.
    if (state.replicaMoves().length > 0 || answers.includes(null)) return undefined;
    const sizes = answers.flatMap((some) => some ?? []);
    return topicToWiden(
      sizes.map((size) => ({ ...size, home: state.topicById(size.topic)?.home ?? [] })),
      able,
    );
  }

  /** Adds a node's choices to `places`. A missing answer gives null, and moves no leader. */
  async #ask(node: NodeId, order: GatherOrder, places: Places): Promise<readonly TopicSize[] | null> {
    const { ask, clock } = this.#context;
    if (order.topics.length === 0) return [];
    try {
      const { gathered } = await ask(node, { type: 'gather', ...order }, clock.now() + ANSWER_MILLISECONDS);
      for (const topic of gathered?.here ?? []) places.set(topic, node);
      for (const topic of gathered?.stay ?? []) places.set(topic, 'stay');
      return gathered?.sizes ?? null;
    } catch (error) {
      if (!(error instanceof RefusalError)) throw error;
      for (const topic of order.topics) if (this.#places.has(topic)) places.set(topic, 'stay');
      return null;
    }
  }
}

/** The nodes that could gather a topic, the best first. The meta leader saves new groups a hop. */
function gatherersOf({ id, home }: TopicRecord, metaLeader: NodeId): readonly NodeId[] {
  if (home === undefined) return [metaLeader];
  return [...home.filter((node) => node === metaLeader), ...home.slice(id % home.length), ...home];
}
