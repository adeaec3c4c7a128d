import type { OpenPartition, PartitionState } from '@seriatim/broker/internal';
import type { NodeId, ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { Random } from '../simulation/random.ts';
import { type DiskSpeed, FAST_DISK } from '../simulation/simulated-disk.ts';
import { readMessages, type StoredMessage } from './stored-messages.ts';
import { PARTITIONS, TOPIC, TopicCluster } from './topic-cluster.ts';
import { Witness } from './witness.ts';

/** Idle nodes cost most of a run, so they tick less often. Restarts find a recent image. */
const TUNING = {
  raft: { tickMilliseconds: 100 },
  storage: { scrubIntervalMilliseconds: 600_000, checkpointBytes: 4_096 },
};
const FLAGS = ['--raft-heartbeat-milliseconds=300'];
/** Milliseconds that whoever moves groups waits. */
const MOVE_MILLISECONDS = 20_000;
/** Milliseconds that each fault lasts. */
const DOWN = [100, 1_500] as const;
const PAUSE = [100, 4_000] as const;
const STALL = [8, 400] as const;
const REFUSED = [150, 800] as const;
const SILENT = [1_000, 3_000] as const;
const SLOW_DISK: DiskSpeed = { ...FAST_DISK, syncMin: 5, syncMax: 40 };
const AGAIN_MILLISECONDS = 500;
const CHECK_MILLISECONDS_MAX = 300_000;

/** What each simulation on a {@link FaultyCluster} reports. */
export interface ClusterResult {
  /** New leaders of partitions that committed an entry, whatever made them lead. */
  readonly leaderChanges: number;
  readonly handOvers: number;
  /** Leaders that lost their peers, and could still be reached by clients. */
  readonly leadersCutOff: number;
  readonly restarts: number;
  readonly movedGroups: number;
  readonly simulatedMilliseconds: number;
  /** The same for the same seed. */
  readonly trace: string;
  /** Everything that is wrong; empty: nothing. */
  readonly violations: readonly string[];
}

/** Three nodes with one topic, and the faults that can hit them. Each fault ends by itself. */
export class FaultyCluster extends TopicCluster {
  readonly #witness = new Witness(this.world);
  readonly #clockError: () => number;
  readonly #counts = { leadersCutOff: 0, restarts: 0, movedGroups: 0 };

  /** `clockError`: milliseconds that a new process's wall clock is ahead, or behind if negative. */
  constructor(random: Random, clockError: () => number = () => 0) {
    super(random, { tuning: TUNING, flags: FLAGS });
    this.#clockError = clockError;
  }

  /** The leader of a shard changes while its node lives: it hands over, or it is cut off. */
  changeLeader(shard: ShardId = this.anyShard()): void {
    if (this.random.chance(0.5)) this.handOver(shard);
    else this.#cutOff(shard);
  }

  /** Tries again and again, until another leader of this partition has committed an entry. */
  async replaceLeaderOf(partition: number): Promise<void> {
    const shard = this.shards[partition] as ShardId;
    const term = this.#witness.termOf(shard);
    while (this.#witness.termOf(shard) === term) {
      this.changeLeader(shard);
      await this.scheduler.sleep(AGAIN_MILLISECONDS);
    }
  }

  cutOffLeaderOf(partition: number): void {
    this.#cutOff(this.shards[partition] as ShardId);
  }

  /** Some node is asked to move these groups. Nobody waits for it, and it may fail. */
  moveGroups(groups: readonly string[]): void {
    const toPartition = this.random.below(PARTITIONS);
    const node = this.world.nodes.get(this.random.pick(this.ids));
    node?.process.clock.soon(() => {
      const deadline = node.process.clock.now() + MOVE_MILLISECONDS;
      node.answer('MoveGroups', { topic: TOPIC, groups, toPartition }, deadline).then(
        ({ movedGroups }) => {
          this.#counts.movedGroups += movedGroups;
        },
        (error: Error) => {
          if (!(error instanceof RefusalError)) this.world.faults.push(`a move failed: ${error.stack}`);
        },
      );
    });
  }

  /** A node is killed or loses power, and comes back after a while. */
  restart(node: NodeId = this.random.pick(this.ids)): void {
    if (!this.world.processes.has(node)) return;
    this.#counts.restarts += 1;
    this.world.kill(node);
    this.scheduler.after(this.random.between(...DOWN), 'world', null, () => this.start(node));
  }

  restartAll(): void {
    for (const node of this.ids) this.restart(node);
  }

  /** A node stands still for a while, and does not know it. */
  pause(): void {
    this.world.processes.get(this.random.pick(this.ids))?.pause(this.random.between(...PAUSE));
  }

  /** Commits are slow for a moment, so a retry may come before the commit of what it repeats. */
  stallDisks(): void {
    for (const node of this.ids) this.world.disk(node).stall(this.random.between(...STALL));
  }

  /** Each commit takes tens of milliseconds for so long. */
  slowDisks(milliseconds: number): void {
    for (const disk of this.ids.map((node) => this.world.disk(node))) {
      disk.speed = SLOW_DISK;
      this.scheduler.after(milliseconds, 'world', null, () => disk.heal());
    }
  }

  /** The state of each partition after all entries that any replica has applied. */
  committedStates(): PartitionState[] {
    return this.shards.map((shard) => this.#witness.stateOf(shard));
  }

  /**
   * Lets time pass, and reads all committed messages, by partition and offset. Rejects unless each
   * replica catches up, and then has the state that follows from the log.
   */
  async readCommitted(): Promise<StoredMessage[]> {
    const stored: StoredMessage[] = [];
    const read = async (): Promise<void> => {
      for (const shard of this.shards) stored.push(...(await this.#read(shard)));
    };
    await this.scheduler.finish(read(), CHECK_MILLISECONDS_MAX);
    return stored;
  }

  /** The counts of the run. Errors of the nodes come before the given violations. */
  result(violations: readonly string[]): ClusterResult {
    const { now: simulatedMilliseconds, trace } = this.scheduler;
    return {
      leaderChanges: this.#witness.leaderChanges,
      handOvers: this.handOvers,
      ...this.#counts,
      simulatedMilliseconds,
      trace,
      violations: [...this.world.faults, ...violations],
    };
  }

  protected override start(node: NodeId): void {
    this.world.setClockError(node, this.#clockError());
    super.start(node);
  }

  /**
   * The leader goes on taking entries that its successor will overwrite. Its peers campaign at once
   * if their connections are refused, and after an election timeout if there is only silence.
   */
  #cutOff(shard: ShardId): void {
    const leader = this.leaderOf(shard)?.node;
    if (leader === undefined) return;
    this.#counts.leadersCutOff += 1;
    const { network } = this.world;
    const [how, [least, most]] = this.random.chance(0.75)
      ? (['refuse', REFUSED] as const)
      : (['cut', SILENT] as const);
    for (const other of this.ids.filter((node) => node !== leader)) {
      network[how](leader, other);
      network[how](other, leader);
    }
    this.scheduler.after(this.random.between(least, most), 'world', null, () => network.heal());
  }

  async #read(shard: ShardId): Promise<StoredMessage[]> {
    const committed = this.#witness.stateOf(shard);
    const replicaOn = (node: NodeId) => this.world.nodes.get(node)?.partitions.get(shard);
    await this.until(`all replicas of shard ${shard} catch up`, () =>
      this.ids.every((node) => replicaOn(node)?.state.appliedIndex === committed.appliedIndex),
    );
    for (const node of this.ids) {
      if (replicaOn(node)?.state.hash() !== committed.hash())
        throw new Error(`node ${node} has another state of shard ${shard} than its log gives`);
    }
    const replica = replicaOn(this.random.pick(this.ids)) as OpenPartition;
    const stored: StoredMessage[] = [];
    while (stored.length < replica.highWatermark)
      stored.push(...(await readMessages(replica, stored.length)));
    return stored;
  }
}
