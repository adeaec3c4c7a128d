/** What a node does while its own disk, or the disks of other replicas, are nearly full. */
import {
  type Clock,
  META_SHARD,
  type NodeId,
  type Shard,
  type ShardHost,
  type ShardId,
} from '@seriatim/multiraft';
import { quorumValue, type ReplicaId } from '@seriatim/raft';
import type { NodeStore } from '@seriatim/storage';
import type { Logger } from '../../runtime/log.ts';
import { timeSlices } from '../../runtime/time-slices.ts';
import { handOver, isLed } from '../hand-over.ts';

const LOOK_MILLISECONDS = 1_000;
const ANSWER_MILLISECONDS = 2_000;

const NEWS = {
  ok: 'there is room for messages again',
  refuse: 'the disk is nearly full: other nodes lead as far as they can, and new replicas here wait',
  stop: 'the disk is full: this node copies no more messages; free space, delete a topic, or shorten a retention',
} as const;

/** What is watched, and where changes are told. */
export interface FullDiskOptions {
  readonly host: ShardHost;
  readonly clock: Clock;
  readonly store: Pick<NodeStore, 'status' | 'segments'>;
  readonly log: Pick<Logger, 'info' | 'warn'>;
  readonly locate: (shard: ShardId, replica: ReplicaId) => NodeId | undefined;
  /** Asks another node whether its disk has room for messages. */
  readonly hasRoom: (node: NodeId, deadline: number) => Promise<boolean>;
  /** Asks a partition's leader whether retention has removed the entry at `index`. */
  readonly isRemoved: (shard: ShardId, index: number, deadline: number) => Promise<boolean>;
}

/** Looks at the free space every second. */
export class FullDiskWatch {
  readonly #options: FullDiskOptions;
  /** Other nodes that have said that they lack room. */
  readonly #fullNodes = new Set<NodeId>();
  /** Partitions that are led here, and have no majority of replicas with room. */
  #short = new Set<ShardId>();
  #status: keyof typeof NEWS = 'ok';
  #isWalking = false;
  #isRemoving = false;
  #declinesAlways = false;
  #cancel: () => void = () => {};

  constructor(options: FullDiskOptions) {
    this.#options = options;
  }

  /** Looks now, and again until {@link stop}. */
  start(): void {
    const { clock, log, store } = this.#options;
    const status = store.status();
    if (status !== this.#status) log[status === 'ok' ? 'info' : 'warn'](NEWS[status]);
    this.#status = status;
    if (!this.#isWalking) void timeSlices(clock, 'upkeep').run(this.#walk());
    if (status === 'stop') void this.#removeAhead();
    this.#cancel = clock.after(LOOK_MILLISECONDS, () => this.start());
  }

  /** From now on, all replicas decline leaderships, even if the disk has room. */
  declineAlways(): void {
    this.#declinesAlways = true;
    for (const shard of this.#options.host.shards()) shard.decline?.(true);
  }

  stop(): void {
    this.#cancel();
  }

  /** True if this node and a majority of a partition that it leads have room for messages. */
  hasRoom(shard: ShardId): boolean {
    return this.#options.store.status() === 'ok' && !this.#short.has(shard);
  }

  hasReserve(): boolean {
    return this.#options.store.status() !== 'stop';
  }

  /**
   * False if so many replicas of a partition that is led here lack room that the others are no
   * majority. A node that is down counts as one with room, because it may be back soon.
   */
  majorityHasRoom(shard: ShardId): boolean {
    const { host, locate, store } = this.#options;
    const status = host.get(shard)?.status();
    if (status === undefined) return true;
    const hasRoom = (voter: ReplicaId): boolean => {
      if (voter === status.replica) return store.status() === 'ok';
      const node = locate(shard, voter);
      return node === undefined || !this.#fullNodes.has(node);
    };
    return quorumValue(status.configuration, (voter) => Number(hasRoom(voter))) > 0;
  }

  /** Takes one step for each shard. */
  *#walk(): Generator<void, void> {
    this.#isWalking = true;
    const declining = new Set<NodeId>();
    const short = new Set<ShardId>();
    for (const shard of this.#options.host.shards()) {
      const isFull = this.#status !== 'ok';
      // A learner that declines can't catch up, but a node can't work without the meta state.
      const lacksRoom = isFull && !(shard.id === META_SHARD && shard.status().role === 'learner');
      shard.decline?.(lacksRoom || this.#declinesAlways);
      if (isFull && isLed(shard)) handOver(shard);
      if (this.#isShort(shard, declining)) short.add(shard.id);
      yield;
    }
    this.#short = short;
    this.#isWalking = false;
    this.#askNodes(declining);
  }

  /** A follower declines for other reasons too, so only its node can say that its disk is full. */
  #askNodes(declining: ReadonlySet<NodeId>): void {
    const { clock, hasRoom } = this.#options;
    for (const node of this.#fullNodes) if (!declining.has(node)) this.#fullNodes.delete(node);
    for (const node of declining) {
      hasRoom(node, clock.now() + ANSWER_MILLISECONDS).then(
        (yes) => (yes ? this.#fullNodes.delete(node) : this.#fullNodes.add(node)),
        () => {},
      );
    }
  }

  /** True if a commit needs a full disk. Collects the nodes that decline in `declining`. */
  #isShort(shard: Shard, declining: Set<NodeId>): boolean {
    const { configuration, progress } = shard.status();
    const full = progress.filter(({ active, declines, learner, replica }) => {
      const node = active && declines && !learner ? this.#options.locate(shard.id, replica) : undefined;
      if (node !== undefined) declining.add(node);
      return node !== undefined && this.#fullNodes.has(node);
    });
    if (full.length === 0) return false;
    const unable = progress.filter((one) => !one.active || full.includes(one));
    return (
      quorumValue(configuration, (voter) => Number(unable.every(({ replica }) => replica !== voter))) === 0
    );
  }

  /**
   * Removes the segments that retention has removed at the leaders. A full replica can't wait for
   * that command, because the log has it behind records for which there is no room.
   */
  async #removeAhead(): Promise<void> {
    if (this.#isRemoving) return;
    this.#isRemoving = true;
    const { clock, host, isRemoved, store } = this.#options;
    for (const shard of [...host.shards()]) {
      if (shard.id === META_SHARD) continue;
      for (const { lastIndex } of store.segments.segments(shard.id)) {
        const deadline = clock.now() + ANSWER_MILLISECONDS;
        if (!(await isRemoved(shard.id, lastIndex, deadline).catch(() => false))) break;
        store.segments.removeBefore(shard.id, (lastIndex + 1) as typeof lastIndex);
      }
    }
    this.#isRemoving = false;
  }
}
