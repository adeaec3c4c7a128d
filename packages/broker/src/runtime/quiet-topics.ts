import type { Time } from './time.ts';
import { TopicSums } from './topic-sums.ts';

/** A quiet topic stores less than this in a period: about 2,500 small messages in a second. */
const QUIET_LOAD_MAX = 192 * 1024;
/**
 * The mean batch of a quiet topic is smaller. Without this rule, many bulk topics that give way
 * would each look quiet, and would give way to each other for ever.
 */
const BATCH_LOAD_MAX = 16 * 1024;
/** What a new group adds to its batch. */
const GROUP_LOAD = 1024;

/**
 * Knows which topics of a node are quiet: they are storing messages, but only a few. The last whole
 * period decides, because bulk begins with a few messages too.
 */
export class QuietTopics {
  readonly #loads: TopicSums;
  /** By how much the batches exceed {@link BATCH_LOAD_MAX}. Smaller ones count as negative. */
  readonly #excess: TopicSums;

  constructor(clock: Pick<Time, 'now'>) {
    this.#loads = new TopicSums(clock);
    this.#excess = new TopicSums(clock);
  }

  /** Call it when a replica has stored a batch. `load` has the unit of `loadOf`. */
  note(topic: number, load: number, newGroups: number): void {
    if (load <= 0) return;
    this.#loads.add(topic, load);
    this.#excess.add(topic, load + newGroups * GROUP_LOAD - BATCH_LOAD_MAX);
  }

  /** True if a topic other than this one is quiet. */
  hasOther(topic: number): boolean {
    for (const [other, excess] of this.#excess.last)
      if (other !== topic && excess < 0 && !this.isBusy(other)) return true;
    return false;
  }

  /** True if the topic stores too much to be quiet. */
  isBusy(topic: number): boolean {
    return (this.#loads.last.get(topic) ?? 0) >= QUIET_LOAD_MAX;
  }

  /** See TopicSums.recent. */
  recentLoad(topic: number): number {
    return this.#loads.recent(topic);
  }
}
