import type { NodeId, ShardId } from '@seriatim/multiraft';
import { hashOfGroup } from '../../contracts/changes.ts';
import type { TopicId } from '../../contracts/cluster.ts';
import type { GroupColumns } from '../../meta/model.ts';
import type { ApiContext } from '../context.ts';
import { ChangeFeed } from './change-feed.ts';
import { GroupWatch, WatchTable } from './group-watch.ts';
import { ReadLines } from './read-lines.ts';

/** What a reader of a group waits for. */
export interface WatchedGroup {
  readonly group: string;
  /** If set, a message or a seal in this partition wakes the reader. */
  readonly shard: ShardId | null;
  /** If set, a route that the group gets in this topic wakes the reader. */
  readonly topic: TopicId | null;
}

/** The readers of single groups on this node. One that waits has no timer and no call. */
export class Followers {
  readonly #context: ApiContext;
  readonly #feeds = new Map<ShardId, ChangeFeed>();
  readonly #topics = new Map<TopicId, WatchTable>();
  readonly #lines = new Map<NodeId, ReadLines>();
  #hearsOfRoutes = false;

  constructor(context: ApiContext) {
    this.#context = context;
  }

  /** Close the watch after use. */
  watch({ group, shard, topic }: WatchedGroup, signal: AbortSignal): GroupWatch {
    const watch = new GroupWatch(hashOfGroup(Buffer.from(group, 'utf8')), signal);
    if (shard !== null) this.#watchChanges(shard, watch);
    if (topic !== null) this.#watchRoutes(topic, watch);
    return watch;
  }

  /** A reader must have read a partition up to this offset before it relies on its watch. */
  reportedEnd(shard: ShardId): number {
    return this.#feeds.get(shard)?.highWatermark ?? 0;
  }

  /** Runs a read that does not wait for messages. At another node, see {@link ReadLines.run}. */
  inTurn<Answer>(shard: ShardId, read: () => Promise<Answer>, signal: AbortSignal): Promise<Answer | null> {
    const leader = this.#context.leaders.leader(shard)?.node;
    if (leader === undefined || leader === this.#context.node) return read();
    const lines = this.#lines.get(leader) ?? new ReadLines();
    this.#lines.set(leader, lines);
    return lines.run(shard, read, signal);
  }

  #watchChanges(shard: ShardId, watch: GroupWatch): void {
    const running = this.#feeds.get(shard);
    const feed = running ?? new ChangeFeed(this.#context, shard);
    feed.add(watch);
    if (running !== undefined) return;
    this.#feeds.set(shard, feed);
    void feed.run(() => this.#feeds.delete(shard));
  }

  #watchRoutes(topic: TopicId, watch: GroupWatch): void {
    this.#listenToRoutes();
    const table = this.#topics.get(topic) ?? new WatchTable();
    this.#topics.set(topic, table);
    table.add(watch);
    watch.onClose(() => {
      if (table.isEmpty) this.#topics.delete(topic);
    });
  }

  #listenToRoutes(): void {
    if (this.#hearsOfRoutes) return;
    this.#hearsOfRoutes = true;
    const { state } = this.#context;
    state.onRoutes((topics) => {
      if (topics === null) this.#wakeTopics(() => true);
      else for (const groups of topics) this.#wakeGroups(groups);
    });
    state.onChange(() => this.#wakeTopics((topic) => state.topicById(topic) === undefined));
  }

  #wakeGroups({ topic, ends, bytes }: GroupColumns): void {
    const table = this.#topics.get(topic);
    if (table === undefined) return;
    for (const [row, end] of ends.entries()) table.wake(hashOfGroup(bytes, ends[row - 1] ?? 0, end), 0);
  }

  #wakeTopics(isMeant: (topic: TopicId) => boolean): void {
    for (const [topic, table] of this.#topics) {
      if (isMeant(topic)) for (const watch of table.all()) watch.wake(0);
    }
  }
}
