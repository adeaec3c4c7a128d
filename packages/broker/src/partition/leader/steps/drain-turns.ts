import type { ShardId } from '@seriatim/multiraft';
import { Trigger } from '../../../runtime/tasks/trigger.ts';
import type { SubscriptionProgress } from '../../state/subscription-progress.ts';
import type { LeaderContext } from '../term/leader-context.ts';

/** Partitions drain side by side while those in front need less than this together. */
const SHARED_BYTES = 16 * 1024 * 1024;
/** Steps never wait for the sake of fewer bytes than this. */
const SMALL_BYTES = 1024 * 1024;
/** Nobody waits for a partition in which no handler has worked for this long. */
const IDLE_MILLISECONDS = 10_000;
/** Nor for a backlog that has not shrunk for this long: its handlers hang, or it is parked. */
const STALLED_MILLISECONDS = 300_000;
const RETRY_MILLISECONDS = 250;

type Shared = 'clock' | 'definitions' | 'diskHasRoom' | 'diskTakesBacklog' | 'drainers' | 'state' | 'term';

export interface DrainTurnsOptions extends Pick<LeaderContext, Shared> {
  readonly shardId: ShardId;
  /** True while a handler of the subscription makes a first attempt in this partition. */
  readonly isHandling: (subscription: number) => boolean;
}

/** What a subscription's steps have written here since the disk became too full for producers. */
interface Drain {
  /** The subscription's `done` when the count began. */
  readonly start: number;
  bytes: number;
  /** When it last committed a step, or had to wait. */
  activeAt: number;
  /** The fewest messages that it has had left since its backlog last grew by much. */
  least: number;
  /** When `least` last changed, or it had to wait. */
  progressAt: number;
}

/**
 * Orders the backlogs of a node while its disk is too full for producers. Steps write behind their
 * partition's backlog, so their space comes back only when all subscriptions have finished there.
 * The partition with the least left to write goes first, and its subscriptions advance together.
 */
export class DrainTurns {
  readonly #options: DrainTurnsOptions;
  readonly #drains = new Map<number, Drain>();
  readonly #retry: Trigger;

  /** `onRetry` is called a little after {@link mustWait} was true. */
  constructor(options: DrainTurnsOptions, onRetry: () => void) {
    this.#options = options;
    this.#retry = new Trigger(options.term, onRetry);
    options.term.onEnd(() => this.#release());
  }

  /** True while the subscription's steps must wait for another partition or subscription. */
  mustWait(subscription: number): boolean {
    const { diskHasRoom, state } = this.#options;
    const drain = this.#drains.get(subscription);
    if (drain === undefined || diskHasRoom()) return false;
    if (this.#bytesFrom(subscription, state.nextOffset) < SMALL_BYTES) return false;
    const isAhead = this.#bytesFrom(subscription, this.#slowest()?.done ?? 0) >= SMALL_BYTES;
    if (!isAhead && this.#hasTurn()) return false;
    this.#keepPlace(drain);
    this.#retry.after(RETRY_MILLISECONDS);
    return true;
  }

  /** True if the subscription that retention waits for reduces its backlog, or has to wait. */
  isDraining(): boolean {
    const { clock, isHandling } = this.#options;
    const slowest = this.#slowest();
    if (slowest === undefined) return false;
    const drain = this.#drains.get(slowest.id);
    if (drain === undefined || clock.now() - drain.progressAt >= STALLED_MILLISECONDS) return false;
    return clock.now() - drain.activeAt < IDLE_MILLISECONDS || isHandling(slowest.id);
  }

  /** Call it for each steps command, after it is applied. */
  stepped(subscription: number, entryBytes: number): void {
    const { clock, diskHasRoom, drainers, shardId, state } = this.#options;
    if (diskHasRoom()) {
      if (this.#drains.size > 0) this.#release();
      return;
    }
    const done = state.subscriptions.get(subscription)?.done ?? 0;
    const drain = this.#drains.get(subscription);
    const left = state.nextOffset - done;
    const now = clock.now();
    // A reset or a rewind lowers `done`.
    if (drain === undefined || done < drain.start) {
      this.#drains.set(subscription, { start: done, bytes: 0, activeAt: now, least: left, progressAt: now });
      drainers.set(shardId, this);
      return;
    }
    drain.bytes += entryBytes;
    drain.activeAt = now;
    // Steps that only keep up with new timers and emits are no progress.
    if (left < drain.least || this.#bytesFrom(subscription, state.nextOffset - drain.least) >= SMALL_BYTES) {
      drain.least = left;
      drain.progressAt = now;
    }
  }

  /** Call it regularly while emits are unsent. A partition that waits for space keeps its place. */
  tick(): void {
    if (!this.#options.diskTakesBacklog()) for (const drain of this.#drains.values()) this.#keepPlace(drain);
  }

  #keepPlace(drain: Drain): void {
    drain.activeAt = this.#options.clock.now();
    drain.progressAt = drain.activeAt;
  }

  #hasTurn(): boolean {
    const { drainers, shardId } = this.#options;
    const own = this.#bytesLeft();
    let bytes = 0;
    for (const [shard, other] of drainers) {
      if (!(other instanceof DrainTurns)) continue;
      const left = other.#bytesLeft();
      const isInFront = (left - own || shard - shardId) < 0;
      if (!isInFront || left < SMALL_BYTES || !other.isDraining()) continue;
      bytes += left;
      for (const drain of other.#drains.values()) bytes += drain.bytes;
      if (bytes >= SHARED_BYTES) return false;
    }
    return true;
  }

  /** About what the steps of the partition's whole backlog have yet to write. */
  #bytesLeft(): number {
    let bytes = 0;
    for (const id of this.#drains.keys()) bytes += this.#bytesFrom(id, this.#options.state.nextOffset);
    return bytes;
  }

  /** How far the subscription is from having `count` messages done, in bytes of its steps. */
  #bytesFrom(subscription: number, count: number): number {
    const drain = this.#drains.get(subscription);
    const done = this.#options.state.subscriptions.get(subscription)?.done ?? 0;
    if (drain === undefined || done <= drain.start) return 0;
    return (Math.abs(count - done) * drain.bytes) / (done - drain.start);
  }

  /** Only subscriptions with steps count, because the others can catch up without space. */
  #slowest(): SubscriptionProgress | undefined {
    const { definitions, state } = this.#options;
    let slowest: SubscriptionProgress | undefined;
    for (const progress of state.subscriptions.all()) {
      if (definitions.subscriptionById(progress.id)?.steps !== true) continue;
      if (slowest === undefined || progress.done < slowest.done) slowest = progress;
    }
    return slowest;
  }

  #release(): void {
    const { drainers, shardId } = this.#options;
    if (drainers.get(shardId) === this) drainers.delete(shardId);
    this.#drains.clear();
  }
}
