import type { Message, ReplicaId } from '@seriatim/raft';
import type { DiskHealth } from './disk-stall.ts';
import type { EntryCache } from './entry-cache.ts';
import type { Clock, LogStore, NodeId } from './ports.ts';
import type { ShardRunner } from './shard-runner.ts';
import type { Throttle } from './throttle.ts';
import type { HostConfig } from './types.ts';

/** What a replica needs of its host. */
export interface RunnerHost {
  readonly config: HostConfig;
  readonly clock: Clock;
  readonly store: LogStore;
  readonly cache: EntryCache;
  /** Bounds what the node sends to learners that are far behind. */
  readonly throttle: Throttle;
  readonly random: () => number;
  /** The replica has something to do: {@link ShardRunner.process} is called once, soon. */
  wake(runner: ShardRunner): void;
  /** Something reaches the replica: it must not be quiescent when its core hears of it. */
  touched(runner: ShardRunner): void;
  /** Ticks since a quorum last confirmed a quiescent leader; 0 for others. */
  unconfirmedTicks(runner: ShardRunner): number;
  send(runner: ShardRunner, message: Message): void;
  wantImage(runner: ShardRunner, to: ReplicaId): void;
  writeStarted(): void;
  writeEnded(): void;
  /** True if the node refuses connections, or is silent while others answer. */
  isRefused(node: NodeId): boolean;
  readonly diskHealth: DiskHealth;
  /**
   * Ticks that a new leader skips, so that it sends heartbeats together with this node's other
   * leaders.
   */
  ticksToBeat(): number;
  /** True when the process may have been paused and the cores are not told yet. */
  mayHavePaused(): boolean;
  /** Work outside {@link ShardRunner.process} failed: the replica is to be closed. */
  fault(runner: ShardRunner, error: unknown): void;
}
