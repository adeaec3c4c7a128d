/**
 * Chooses the topics whose partitions are all led by this node. With light load, their messages
 * then share requests and flushes. On the leader of meta, a new group also gets its route without a
 * hop. See docs/decisions/cluster/037-light-topics-gather-their-leaders.md.
 */
import type { NodeId, ShardId } from '@seriatim/multiraft';
import type { PartitionView, TopicId } from '../../contracts/cluster.ts';
import { type AppliedLoad, loadOf } from '../../contracts/traffic.ts';
import { GATHERED_PARTITIONS_MAX } from '../../meta/model.ts';
import { isBulk } from './bulk-load.ts';
import { GatheringBan, type Overload } from './gathering-ban.ts';
import { SpreadTrial } from './spread-trial.ts';

/** Below this load per second, a topic is idle: its messages have nothing to share. */
const LOAD_MIN = loadOf(0, 100);
/**
 * Most load per second that this node sends for all gathered topics: half of a gigabit link. A
 * topic joins them only up to half of that. {@link BUSY_MAX} protects the event loop.
 */
const SENT_MAX = 60_000_000;
/** Each load counts at least this often, because the node also has to receive it. */
const COPIES_MIN = 2;
/**
 * The node is too busy if its event loop works for more than this part of the time, in so many
 * looks in a row. Callers that wait for answers leave it short rests, and lose by spreading. New
 * leaders double the work for some seconds, while V8 compiles their code.
 */
const BUSY_MAX = 0.97;
const BUSY_LOOKS = 10;
/** A node that is this busy while its topics receive nothing serves readers of a backlog. */
const BUSY_READING = 0.9;
/** Looks in a row that must find a light load, or too much load, before leaders move. */
const LIGHT_LOOKS = 3;
const HEAVY_LOOKS = 2;
/** A heavy load lasts after this many looks. A lighter look takes one back. */
const LASTING_LOOKS = 30;
/** A topic up to this size is copied in seconds. */
const SMALL_BYTES_MAX = 256 * 1024 * 1024;
/** A topic with less load per second is not what keeps a node busy. */
const HEAVY_LOAD_MIN = loadOf(0, 2_000);
/** An idle topic stays gathered for this time, so that pauses in its load move no leaders. */
const IDLE_MILLISECONDS = 600_000;

/** What the choice needs to know of this node. */
export interface GatheringOptions {
  readonly node: NodeId;
  /** The load that this node's replica has applied since it was opened; undefined: none is open. */
  readonly appliedLoad: (shard: ShardId) => AppliedLoad | undefined;
  /** Milliseconds for which the event loop has worked since the start. */
  readonly busyMilliseconds: () => number;
}

/** A topic with its partitions. */
export interface TopicPartitions {
  readonly id: TopicId;
  readonly partitions: readonly PartitionView[];
  /** How many subscriptions it has. */
  readonly subscriptions: number;
}

/** Its load, messages and entries are those of a second, between the last two looks. */
interface Watched {
  readonly id: TopicId;
  partitions: number;
  applied: AppliedLoad;
  load: number;
  messages: number;
  entries: number;
  /** That load, once for each follower and each subscription. */
  sent: number;
  lightLooks: number;
  bulkLooks: number;
  heavyLooks: number;
  activeAt: number;
  gatheredAt: number;
  /** That of its last overload. */
  ban: GatheringBan | null;
}

const LOAD_FIELDS = ['load', 'messages', 'entries'] as const;
const NO_LOAD = { load: 0, messages: 0, entries: 0 };
const UNSEEN = { ...NO_LOAD, partitions: 0, sent: 0, lightLooks: 0, bulkLooks: 0, heavyLooks: 0, ban: null };

/** Watches the load of topics. It is not replicated. */
export class LeaderGathering {
  readonly #options: GatheringOptions;
  #watched = new Map<TopicId, Watched>();
  readonly #gathered = new Set<Watched>();
  #lookedAt = Number.NEGATIVE_INFINITY;
  #busyMilliseconds = 0;
  #heavyLooks = 0;
  #busyLooks = 0;
  #readingLooks = 0;
  /** Judges the last time that this node spread its topics because it was busy. */
  #lastSpread: { readonly topics: readonly Watched[]; readonly trial: SpreadTrial } | null = null;

  constructor(options: GatheringOptions) {
    this.#options = options;
  }

  /**
   * Where the leaders of a topic belong. `stay`: the topic may be gathered soon, so a move could be
   * in vain.
   */
  placeOf(topic: TopicId): 'here' | 'spread' | 'stay' {
    const watched = this.#watched.get(topic);
    if (watched === undefined) return 'spread';
    if (this.#gathered.has(watched)) return 'here';
    return watched.lightLooks > 0 ? 'stay' : 'spread';
  }

  /**
   * True if the topic has been too heavy for one node for a long time. A small topic that grows
   * fast does not wait, because each second adds to what must be copied.
   */
  needsAllNodes(id: TopicId, storedBytes: () => number): boolean {
    const topic = this.#watched.get(id);
    if (topic === undefined || topic.heavyLooks < HEAVY_LOOKS) return false;
    const growsFast = topic.bulkLooks > 0 || topic.sent > SENT_MAX;
    return topic.heavyLooks === LASTING_LOOKS || (growsFast && storedBytes() <= SMALL_BYTES_MAX);
  }

  /** Looks at the load. Call it once a second. It takes one step for each topic. */
  *lookInSteps(now: number, topics: Iterable<TopicPartitions>): Generator<void, void> {
    const passed = now - this.#lookedAt;
    const busyMilliseconds = this.#options.busyMilliseconds();
    const busyPart = (busyMilliseconds - this.#busyMilliseconds) / passed;
    this.#busyMilliseconds = busyMilliseconds;
    this.#lookedAt = now;
    yield* this.#measure(topics, now, passed);
    for (const topic of this.#watched.values()) topic.ban?.look(now, topic, busyPart);
    const isBusy = busyPart > BUSY_MAX;
    const isSpreadingHarmful = this.#undoHarmfulSpread(now, busyPart);
    this.#shedIdle(now, busyPart);
    this.#shedHeavy(now);
    this.#shedIfBusy(now, isBusy && !isSpreadingHarmful);
    for (const topic of this.#watched.values()) {
      const step = this.#isHeavy(topic, now, isBusy) ? 1 : -1;
      topic.heavyLooks = Math.min(LASTING_LOOKS, Math.max(0, topic.heavyLooks + step));
      if (this.#gathered.has(topic)) continue;
      const isLight = !isBusy && !topic.ban?.holds(now) && topic.load >= LOAD_MIN && this.#hasRoom(topic);
      topic.lightLooks = isLight ? topic.lightLooks + 1 : 0;
      if (topic.lightLooks >= LIGHT_LOOKS) this.#gather(topic, now);
    }
  }

  #isHeavy(topic: Watched, now: number, isBusy: boolean): boolean {
    if (this.#gathered.has(topic) || topic.load < HEAVY_LOAD_MIN) return false;
    return isBusy || topic.sent > SENT_MAX / 2 || topic.ban?.isHeavyAt(now) === true;
  }

  /** Watches only the topics that have all their partitions on this node. */
  *#measure(topics: Iterable<TopicPartitions>, now: number, passed: number): Generator<void, void> {
    const before = this.#watched;
    this.#watched = new Map();
    for (const { id, partitions, subscriptions } of topics) {
      yield;
      const applied = this.#appliedLoad(partitions);
      if (applied === undefined) continue;
      const topic = before.get(id) ?? { ...UNSEEN, id, applied, activeAt: now, gatheredAt: now };
      topic.partitions = partitions.length;
      for (const field of LOAD_FIELDS)
        topic[field] = (Math.max(0, applied[field] - topic.applied[field]) * 1_000) / passed;
      topic.bulkLooks = isBulk(topic) ? topic.bulkLooks + 1 : 0;
      const followers = (partitions[0]?.replicas.length ?? 1) - 1;
      topic.sent = topic.load * Math.max(COPIES_MIN, followers + subscriptions);
      topic.applied = applied;
      if (topic.load >= LOAD_MIN) topic.activeAt = now;
      this.#watched.set(id, topic);
    }
  }

  #appliedLoad(partitions: readonly PartitionView[]): AppliedLoad | undefined {
    const { appliedLoad, node } = this.#options;
    const sum = { ...NO_LOAD };
    for (const { shard, replicas } of partitions) {
      const load = replicas.some((placed) => placed.node === node) ? appliedLoad(shard) : undefined;
      if (load === undefined) return undefined;
      for (const field of LOAD_FIELDS) sum[field] += load[field];
    }
    return sum;
  }

  /** Gathers the topics again when spreading proves harmful. True while that verdict holds. */
  #undoHarmfulSpread(now: number, busyPart: number): boolean {
    if (this.#lastSpread === null) return false;
    const { trial } = this.#lastSpread;
    const topics = this.#lastSpread.topics.filter((topic) => this.#watched.get(topic.id) === topic);
    const wasHarmful = trial.isHarmful;
    trial.look(sumOf(topics, 'load'), busyPart);
    if (wasHarmful || !trial.isHarmful) return trial.isHarmful;
    for (const topic of topics) if (this.#hasRoom(topic)) this.#gather(topic, now);
    return true;
  }

  #shedIdle(now: number, busyPart: number): void {
    const isReading = busyPart > BUSY_READING && this.#sum('load') < LOAD_MIN;
    this.#readingLooks = isReading ? this.#readingLooks + 1 : 0;
    for (const topic of this.#gathered) {
      const isIdle = this.#readingLooks >= HEAVY_LOOKS || now - topic.activeAt > IDLE_MILLISECONDS;
      if (isIdle || !this.#watched.has(topic.id)) this.#release(topic);
    }
  }

  /** Spreads the topics with bulk, and then the heaviest ones until the rest is within limits. */
  #shedHeavy(now: number): void {
    for (const topic of this.#watched.values()) {
      // Bulk that was never gathered needs a ban too, or a few slow seconds would gather it.
      const needsBan = this.#gathered.has(topic) || topic.ban === null;
      if (needsBan && topic.bulkLooks >= HEAVY_LOOKS) this.#ban(topic, now, 'bulk');
    }
    const isOverLimits = (): boolean =>
      this.#sum('sent') > SENT_MAX || this.#sum('partitions') > GATHERED_PARTITIONS_MAX;
    this.#heavyLooks = isOverLimits() ? this.#heavyLooks + 1 : 0;
    if (this.#heavyLooks < HEAVY_LOOKS) return;
    for (const topic of [...this.#gathered].sort((left, right) => right.sent - left.sent))
      if (isOverLimits()) this.#ban(topic, now, 'bytes');
  }

  /** Spreads all topics, because the load does not show whose consumers keep the node busy. */
  #shedIfBusy(now: number, isBusy: boolean): void {
    this.#busyLooks = isBusy && this.#gathered.size > 0 ? this.#busyLooks + 1 : 0;
    if (this.#busyLooks < BUSY_LOOKS) return;
    this.#lastSpread = { topics: [...this.#gathered], trial: new SpreadTrial(this.#sum('load')) };
    for (const topic of this.#gathered) this.#ban(topic, now, 'busy');
  }

  #ban(topic: Watched, now: number, cause: Overload['cause']): void {
    const overload = { load: topic.load, cause, gatheredMilliseconds: now - topic.gatheredAt };
    this.#release(topic);
    if (topic.load >= LOAD_MIN) topic.ban = new GatheringBan(now, overload, topic.ban);
  }

  #gather(topic: Watched, now: number): void {
    topic.gatheredAt = now;
    this.#gathered.add(topic);
  }

  #release(topic: Watched): void {
    this.#gathered.delete(topic);
    topic.lightLooks = 0;
  }

  #hasRoom({ sent, partitions, bulkLooks }: Watched): boolean {
    if (bulkLooks > 0) return false;
    return (
      this.#sum('sent') + sent <= SENT_MAX / 2 &&
      this.#sum('partitions') + partitions <= GATHERED_PARTITIONS_MAX
    );
  }

  #sum(field: Summed): number {
    return sumOf([...this.#gathered], field);
  }
}

type Summed = 'load' | 'sent' | 'partitions';

const sumOf = (topics: readonly Watched[], field: Summed): number =>
  topics.reduce((sum, topic) => sum + topic[field], 0);
