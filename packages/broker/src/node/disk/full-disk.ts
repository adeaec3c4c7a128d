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
import type { AgentAnswer } from '../../control/member/node-agent.ts';
import type { Logger } from '../../runtime/log.ts';
import { timeSlices } from '../../runtime/time-slices.ts';
import { handOver, isLed } from '../hand-over.ts';
import { DISK_LEVELS } from './disk-level.ts';

const LOOK_MILLISECONDS = 1_000;
const ANSWER_MILLISECONDS = 2_000;
/**
 * Below `runBytesMin`, a node copies this part of it between two looks. The free space is known
 * only seconds later, and the copies of all leaders must not use up the rest meanwhile.
 */
const COPIED_PART = 1 / 128;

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
  readonly runBytesMin: number;
  /** The level of this node's disk, out of DISK_LEVELS. */
  readonly diskLevel: () => number;
  /** The other nodes that are up. */
  readonly peers: () => readonly NodeId[];
  /** Asks another node for the level of its disk. */
  readonly askSpace: (node: NodeId, deadline: number) => Promise<Pick<AgentAnswer, 'diskLevel'>>;
  /** Asks a partition's leader whether retention has removed the entry at `index`. */
  readonly isRemoved: (shard: ShardId, index: number, deadline: number) => Promise<boolean>;
}

/** Looks at the free space every second. */
export class FullDiskWatch {
  readonly #options: FullDiskOptions;
  /** The levels of the other nodes that are up, and have said that they lack space for some writes. */
  readonly #lowNodes = new Map<NodeId, number>();
  /** The level of the majority, for the partitions led here whose commits need a full disk. */
  #short = new Map<ShardId, number>();
  /** Bytes that {@link claimCopy} can still give. Later looks repay a negative value first. */
  #copyBytes = 0;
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
    const { clock, log, runBytesMin, store } = this.#options;
    this.#copyBytes = Math.min(0, this.#copyBytes) + runBytesMin * COPIED_PART;
    const status = store.status();
    if (status !== this.#status) log[status === 'ok' ? 'info' : 'warn'](NEWS[status]);
    this.#status = status;
    this.#askNodes();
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
    return this.#levelOf(shard) >= DISK_LEVELS.producers;
  }

  /** Like {@link hasRoom}, for emits, dead letters and fired timers. */
  takesBacklog(shard: ShardId): boolean {
    return this.#levelOf(shard) >= DISK_LEVELS.backlog;
  }

  /** Like {@link hasRoom}, for steps. */
  hasReserve(shard: ShardId): boolean {
    return this.#levelOf(shard) >= DISK_LEVELS.steps;
  }

  /** See NodeServices.claimCopy. */
  claimCopy(shard: ShardId, bytes: number): boolean {
    if (this.hasReserve(shard)) return true;
    if (this.#levelOf(shard) < DISK_LEVELS.copies || this.#copyBytes <= 0) return false;
    this.#copyBytes -= bytes;
    return true;
  }

  /** True if space is low here, or on another node that is up and has a replica of the partition. */
  isSpaceLow(shard: ShardId): boolean {
    const { diskLevel, host, locate } = this.#options;
    if (diskLevel() < DISK_LEVELS.all) return true;
    if (this.#lowNodes.size === 0) return false;
    return (host.get(shard)?.status().progress ?? []).some(({ replica }) => {
      const node = locate(shard, replica);
      return node !== undefined && this.#lowNodes.has(node);
    });
  }

  #levelOf(shard: ShardId): number {
    return Math.min(this.#options.diskLevel(), this.#short.get(shard) ?? DISK_LEVELS.producers);
  }

  /** Takes one step for each shard. */
  *#walk(): Generator<void, void> {
    this.#isWalking = true;
    const short = new Map<ShardId, number>();
    for (const shard of this.#options.host.shards()) {
      const isFull = this.#status !== 'ok';
      // A learner that declines can't catch up, but a node can't work without the meta state.
      const lacksRoom = isFull && !(shard.id === META_SHARD && shard.status().role === 'learner');
      shard.decline?.(lacksRoom || this.#declinesAlways);
      if (isFull && isLed(shard)) handOver(shard);
      const level = this.#majorityLevel(shard);
      if (level < DISK_LEVELS.producers) short.set(shard.id, level);
      yield;
    }
    this.#short = short;
    this.#isWalking = false;
  }

  /** A node that is up keeps its last level until it answers. */
  #askNodes(): void {
    const { askSpace, clock } = this.#options;
    const peers = this.#options.peers();
    for (const node of this.#lowNodes.keys()) if (!peers.includes(node)) this.#lowNodes.delete(node);
    for (const node of peers) {
      askSpace(node, clock.now() + ANSWER_MILLISECONDS).then(
        ({ diskLevel = DISK_LEVELS.all }) =>
          diskLevel < DISK_LEVELS.all ? this.#lowNodes.set(node, diskLevel) : this.#lowNodes.delete(node),
        () => {},
      );
    }
  }

  /** The level of the fullest disk that a commit needs. */
  #majorityLevel(shard: Shard): number {
    if (this.#lowNodes.size === 0) return DISK_LEVELS.producers;
    const { configuration, progress } = shard.status();
    const levels = new Map<ReplicaId, number>();
    for (const { active, declines, learner, replica } of progress) {
      const node = active && declines && !learner ? this.#options.locate(shard.id, replica) : undefined;
      if (node === undefined) continue;
      const level = this.#lowNodes.get(node);
      if (level !== undefined) levels.set(replica, level);
    }
    if (levels.size === 0) return DISK_LEVELS.producers;
    // A silent replica can't stand in for a full one.
    const lowest = Math.min(...levels.values());
    for (const { active, replica } of progress) if (!active) levels.set(replica, lowest);
    return quorumValue(configuration, (voter) => levels.get(voter) ?? DISK_LEVELS.producers);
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
