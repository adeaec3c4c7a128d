import type { ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { AwakeCount } from '../contracts/awake-count.ts';
import type { TopicId, TopicView } from '../contracts/cluster.ts';
import { pause } from '../runtime/deadline.ts';
import { type AwakeExplanation, explainAwake } from './awake-reasons.ts';
import type { ControlContext } from './context.ts';

/** All callers share a count for this long. */
const SHARED_MILLISECONDS = 3_000;
/** The time that a partition has for its answer. */
const ANSWER_MILLISECONDS = 1_000;
/** Refusals wait for a count only during its first milliseconds. */
export const REFUSAL_WAIT_MILLISECONDS = 100;

type Context = Pick<ControlContext, 'administration' | 'clock' | 'state'>;

/** The answers of a topic's partitions so far. */
interface Census {
  readonly begunAt: number;
  readonly counts: AwakeCount[];
  /** Resolves when all partitions have answered or failed. */
  readonly done: Promise<unknown>;
  /** The same, but after {@link REFUSAL_WAIT_MILLISECONDS} at the latest. */
  readonly doneOrLate: Promise<unknown>;
}

/** Asks the partitions of a full topic why its groups stay awake. */
export class AwakeGroups {
  readonly #context: Context;
  readonly #censuses = new Map<TopicId, Census>();

  constructor(context: Context) {
    this.#context = context;
  }

  /** Waits for all partitions that answer in time. */
  async explain(topic: TopicView): Promise<AwakeExplanation> {
    const census = this.#census(topic);
    await census.done;
    return this.#explanation(topic, census.counts);
  }

  /** Call it before {@link refusal}. If the topic is full, it waits briefly for a recent count. */
  async prepareRefusal(id: TopicId): Promise<void> {
    const { state } = this.#context;
    const topic = state.topicById(id);
    if (topic !== undefined && state.routeCount(id) >= topic.groupsMax) await this.#census(topic).doneOrLate;
  }

  /** The refusal for a group of a full topic, with the reasons that are known now. */
  refusal(topic: TopicView): RefusalError {
    const { reasons, advice } = this.#explanation(topic, this.#census(topic).counts);
    const full = `topic "${topic.name}" has ${topic.groupsMax} message groups awake, its limit`;
    return new RefusalError('TOO_MANY_GROUPS', `${full}. ${reasons} ${advice}`);
  }

  #explanation({ partitions }: TopicView, counts: readonly AwakeCount[]): AwakeExplanation {
    return explainAwake(counts, partitions.length - counts.length);
  }

  #census({ id, partitions }: TopicView): Census {
    const { clock } = this.#context;
    const begunAt = clock.now();
    for (const [topic, census] of this.#censuses) {
      if (begunAt - census.begunAt >= SHARED_MILLISECONDS) this.#censuses.delete(topic);
    }
    const known = this.#censuses.get(id);
    if (known !== undefined) return known;
    const counts: AwakeCount[] = [];
    const done = Promise.all(partitions.map(({ shard }) => this.#ask(shard, counts)));
    const doneOrLate = new Promise((resolve, reject) => {
      void pause(clock, REFUSAL_WAIT_MILLISECONDS, (wake) => void done.then(wake, reject)).then(resolve);
    });
    const census = { begunAt, counts, done, doneOrLate };
    this.#censuses.set(id, census);
    return census;
  }

  async #ask(shard: ShardId, counts: AwakeCount[]): Promise<void> {
    const { administration, clock } = this.#context;
    try {
      counts.push(await administration.at(shard).awakeGroups(clock.now() + ANSWER_MILLISECONDS));
    } catch (error) {
      if (!(error instanceof RefusalError)) throw error;
    }
  }
}
