import type { ShardId } from '@seriatim/multiraft';
import type { TopicId } from '../../contracts/cluster.ts';
import type { NodeContext } from '../../contracts/context.ts';
import { placedPartitions } from '../../meta/model.ts';
import type { MetaState } from '../../meta/state.ts';
import { timeSlices } from '../../runtime/time-slices.ts';
import { type GatheringOptions, LeaderGathering, type TopicPartitions } from '../leader/leader-gathering.ts';

/** After this time without a question, the node's earlier choices are out of date. */
const FORGET_MILLISECONDS = 30_000;

/** What a node measures of itself. */
export interface GathererOptions extends GatheringOptions {
  readonly storedBytes: (shard: ShardId) => number;
  readonly freeBytes: () => number;
}

/** The topics that a node may gather. */
export interface GatherOrder {
  readonly topics: readonly TopicId[];
  /** False asks only for the sizes of topics that need all nodes. */
  readonly withSizes: boolean;
}

/** A topic with home nodes, as one of these nodes sees it. */
export interface TopicSize {
  readonly topic: TopicId;
  readonly bytes: number;
  /** Of that node's disk. */
  readonly freeBytes: number;
  /** It is too heavy for its home, or the node gathers no topics. */
  readonly needsAllNodes: boolean;
}

/** See {@link LeaderGathering.placeOf}. The leaders of all other topics are spread. */
export interface GatherReport {
  readonly here: readonly TopicId[];
  readonly stay: readonly TopicId[];
  readonly sizes: readonly TopicSize[];
}

interface Context extends Pick<NodeContext, 'clock'> {
  readonly state: MetaState;
  readonly gathering?: GathererOptions | undefined;
}

/** Looks at this node's load when the meta leader asks, and says which topics it wants to lead. */
export class TopicGatherer {
  readonly #context: Context;
  #gathering: LeaderGathering | undefined;
  #askedAt = Number.NEGATIVE_INFINITY;
  #looking: Promise<GatherReport> | undefined;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Questions that overlap share one look. */
  look(order: GatherOrder): Promise<GatherReport> {
    this.#looking ??= this.#look(order).finally(() => {
      this.#looking = undefined;
    });
    return this.#looking;
  }

  async #look(order: GatherOrder): Promise<GatherReport> {
    return timeSlices(this.#context.clock, 'upkeep').run(this.#lookInSteps(order));
  }

  *#lookInSteps({ topics, withSizes }: GatherOrder): Generator<void, GatherReport> {
    const { clock, gathering } = this.#context;
    const now = clock.now();
    const passed = now - this.#askedAt;
    this.#askedAt = now;
    if (passed > FORGET_MILLISECONDS) this.#gathering = gathering && new LeaderGathering(gathering);
    if (this.#gathering !== undefined && passed > 0)
      yield* this.#gathering.lookInSteps(now, this.#movable(topics));
    return {
      here: topics.filter((id) => this.#gathering?.placeOf(id) === 'here'),
      stay: topics.filter((id) => this.#gathering?.placeOf(id) === 'stay'),
      sizes: yield* this.#sizesInSteps({ topics, withSizes }),
    };
  }

  /** A leader stays where it is while a replica of its partition moves. */
  *#movable(topics: readonly TopicId[]): Iterable<TopicPartitions> {
    const { state } = this.#context;
    for (const id of topics) {
      const topic = state.topicById(id);
      if (topic === undefined) continue;
      const partitions = placedPartitions(topic).filter(({ leaving }) => leaving === undefined);
      yield { id, partitions, subscriptions: state.subscriptions(id).length };
    }
  }

  *#sizesInSteps({ topics, withSizes }: GatherOrder): Generator<void, readonly TopicSize[]> {
    const { gathering, state } = this.#context;
    let freeBytes: number | undefined;
    const sizes: TopicSize[] = [];
    for (const id of topics) {
      const topic = state.topicById(id);
      if (topic?.home === undefined) continue;
      const bytes = (): number =>
        topic.partitions.reduce((sum, { shard }) => sum + (gathering?.storedBytes(shard) ?? 0), 0);
      const needsAllNodes = this.#gathering?.needsAllNodes(id, bytes) ?? true;
      if (!withSizes && !needsAllNodes) continue;
      freeBytes ??= gathering?.freeBytes() ?? 0;
      sizes.push({ topic: id, bytes: bytes(), freeBytes, needsAllNodes });
      yield;
    }
    return sizes;
  }
}
