import {
  encodeCommand,
  encodePosition,
  FEATURE_LEVEL,
  type MetaCommand,
  MetaState,
  type TopicId,
  type TopicView,
} from '@seriatim/broker/internal';
import { META_SHARD, type NodeId, type ShardId } from '@seriatim/multiraft';
import { DEFAULT_TOPIC_SETTINGS, RefusalError } from '@seriatim/protocol';
import type { ReplicaId } from '@seriatim/raft';
import type { Random } from '../simulation/random.ts';
import { Scheduler } from '../simulation/scheduler.ts';
import { SimulatedProcess } from '../simulation/simulated-process.ts';
import { addressOf, type BrokerNode, configOf, peerAddressOf, startBrokerNode } from './broker-node.ts';
import { PeerWires } from './peer-wires.ts';
import { ReplicatedLog } from './replicated-log.ts';

export const NODES: readonly NodeId[] = [1, 2, 3] as NodeId[];
const PARTITIONS = 3;
/** The topic that is written to. */
export const TOPIC = 'rounds';
/** Its subscription, from the beginning on. */
export const SUBSCRIPTION = 'all';
export const SUBSCRIPTION_ID = 1;
/**
 * A message fails up to three times by itself, and a few times with its consumer; one that kills
 * each of them is parked.
 */
const MAX_DELIVERIES = 10;
/** Milliseconds without a leader after one died, and until a node hears who leads. */
const ELECTION = [50, 900] as const;
const NEWS = [0, 80] as const;
/** Milliseconds that whoever moves groups waits. */
const MOVE_MILLISECONDS = 20_000;
/** Milliseconds that a process is gone. */
const DOWN = [100, 1500] as const;

/** What each simulation on {@link SimulatedBrokers} reports. */
export interface BrokersResult {
  readonly leaderChanges: number;
  readonly restarts: number;
  readonly movedGroups: number;
  readonly simulatedMilliseconds: number;
  /** The same for the same seed. */
  readonly trace: string;
  /** Everything that is wrong; empty: nothing. */
  readonly violations: readonly string[];
}

/** Three brokers with one topic, in virtual time: their logs, elections, crashes and restarts. */
export class SimulatedBrokers {
  readonly scheduler: Scheduler;
  readonly logs: Map<ShardId, ReplicatedLog> = new Map();
  readonly nodes: Map<NodeId, BrokerNode> = new Map();
  readonly topic: TopicView;
  leaderChanges = 0;
  restarts = 0;
  movedGroups = 0;
  readonly #random: Random;
  readonly #wires: PeerWires;
  readonly #clockError: () => number;
  #processes = 10;
  #tokens = 0;

  /**
   * `clockError`: milliseconds that a new process's wall clock is ahead, or behind where it is
   * negative.
   */
  constructor(scheduler: Scheduler, random: Random, clockError: () => number = () => 0) {
    this.#clockError = clockError;
    this.scheduler = scheduler;
    this.#random = random;
    this.#wires = new PeerWires(scheduler, random);
    const meta = this.#newLog(META_SHARD);
    const state = new MetaState();
    for (const command of founding()) meta.seed(encodeCommand(command));
    state.apply(meta.entries);
    const topic = state.topic(TOPIC);
    if (topic === undefined) throw new Error('the topic was not founded');
    this.topic = topic;
    for (const { shard } of topic.partitions) {
      this.#newLog(shard).seed(
        encodePosition({
          type: 'pin',
          time: 3,
          subscription: SUBSCRIPTION_ID,
          generation: 1,
          operation: 2,
          floor: 0,
          done: 0,
        }),
      );
    }
  }

  async start(): Promise<void> {
    for (const node of NODES) await this.#startNode(node);
    for (const log of this.logs.values()) log.elect();
  }

  /** A node that only applies copies of the committed logs: it has no peers, and no time passes. */
  witness(): Promise<BrokerNode> {
    const still = new Scheduler();
    const process = new SimulatedProcess(still, 0, 1);
    return startBrokerNode({
      config: configOf(1, NODES),
      process,
      transport: new PeerWires(still, this.#random.fork('witness')).open(1 as NodeId, process),
      logs: new Map([...this.logs].map(([shard, log]) => [shard, log.committedCopy(still)])),
      token: () => 'witness',
    });
  }

  result(violations: readonly string[]): BrokersResult {
    const { leaderChanges, restarts, movedGroups } = this;
    const { now: simulatedMilliseconds, trace } = this.scheduler;
    return { leaderChanges, restarts, movedGroups, simulatedMilliseconds, trace, violations };
  }

  /** The leader of some shard changes, without anybody dying. */
  changeLeader(): void {
    this.leaderChanges += 1;
    this.#random.pick([...this.logs.values()]).elect();
  }

  /** The same for one partition. */
  changeLeaderOf(partition: number): void {
    const shard = this.topic.partitions[partition]?.shard;
    if (shard !== undefined) this.logs.get(shard)?.elect();
  }

  /** Some node is asked to move these groups. Nobody waits for it, and it may fail. */
  moveGroups(groups: readonly string[]): void {
    const toPartition = this.#random.below(PARTITIONS);
    const node = this.nodes.get(this.#random.pick(NODES));
    if (node === undefined) return;
    const deadline = node.process.clock.now() + MOVE_MILLISECONDS;
    node.answer('MoveGroups', { topic: TOPIC, groups, toPartition }, deadline).then(
      ({ movedGroups }) => {
        this.movedGroups += movedGroups;
      },
      (error: unknown) => {
        if (!(error instanceof RefusalError)) throw error;
      },
    );
  }

  /** kill -9 of a node, which comes back after a while. */
  restart(node: NodeId = this.#random.pick(NODES)): void {
    const running = this.nodes.get(node);
    if (running === undefined) return;
    this.restarts += 1;
    this.nodes.delete(node);
    running.process.kill();
    this.#wires.close(node);
    for (const log of this.logs.values()) {
      const replica = this.#replicaOn(log.shard, node);
      const led = log.leader?.replica === replica;
      log.drop(replica);
      if (led) this.#electLater(log);
    }
    this.scheduler.after(this.#random.between(...DOWN), 'world', null, () => void this.#startNode(node));
  }

  /** Power loss: all of them at once. */
  restartAll(): void {
    for (const node of NODES) this.restart(node);
  }

  /**
   * A node stands still for a while and does not know it; what it leads is taken over after an
   * election timeout.
   */
  pause(): void {
    const node = this.nodes.get(this.#random.pick(NODES));
    if (node === undefined) return;
    node.process.pause(this.#random.between(100, 4000));
    for (const log of this.logs.values()) {
      this.scheduler.after(this.#random.between(1000, 2000), 'world', null, () => {
        if (log.leader?.owner === node.process && node.process.paused) log.elect();
      });
    }
  }

  async #startNode(node: NodeId): Promise<void> {
    const process = new SimulatedProcess(this.scheduler, this.#processes++, 1);
    process.jump(this.#clockError());
    const started = await startBrokerNode({
      config: configOf(node, NODES),
      process,
      transport: this.#wires.open(node, process),
      logs: this.logs,
      token: () => `${node}-${this.#tokens++}`,
    });
    this.nodes.set(node, started);
    for (const log of this.logs.values()) {
      if (log.leader !== null) this.#tell(started, log.shard, log.leader.replica, log.term);
      else this.#electLater(log);
    }
  }

  #electLater(log: ReplicatedLog): void {
    this.scheduler.after(this.#random.between(...ELECTION), 'world', null, () => {
      if (log.leader !== null) return;
      log.elect();
      // Whoever could have led stands still.
      if (log.leader === null && log.hasQuorum) this.#electLater(log);
    });
  }

  #newLog(shard: ShardId): ReplicatedLog {
    const log = new ReplicatedLog(shard, NODES.length, this.scheduler, this.#random, (of, replica, term) => {
      for (const node of this.nodes.values()) this.#tell(node, of, replica, term);
    });
    this.logs.set(shard, log);
    return log;
  }

  #tell(node: BrokerNode, shard: ShardId, replica: ReplicaId, term: number): void {
    const leader = NODES.find((one) => this.#replicaOn(shard, one) === replica);
    if (leader === undefined) return;
    this.scheduler.after(this.#random.between(...NEWS), 'frame', node.process, () =>
      node.learnLeader(shard, leader, term),
    );
  }

  #replicaOn(shard: ShardId, node: NodeId): ReplicaId {
    if (shard === META_SHARD) return node as number as ReplicaId;
    const partition = this.topic.partitions.find((one) => one.shard === shard);
    const placed = partition?.replicas.find((one) => one.node === node);
    if (placed === undefined) throw new Error(`shard ${shard} has no replica on node ${node}`);
    return placed.replica;
  }
}

/** The meta log as it is when a cluster of three was formed and the topic is ready. */
function founding(): readonly MetaCommand[] {
  const commands: MetaCommand[] = [{ type: 'form', clusterId: 'simulated', nodes: NODES }];
  for (const id of NODES) {
    commands.push({
      type: 'registerNode',
      id,
      clientAddress: addressOf(id),
      peerAddress: peerAddressOf(id),
      pid: id,
      bootNumber: 1,
      featureLevel: FEATURE_LEVEL,
    });
  }
  commands.push({ type: 'raiseFeatureLevel', level: FEATURE_LEVEL });
  const topic = { name: TOPIC, partitions: PARTITIONS, replicas: 3, token: 'topic', time: 1 } as const;
  commands.push({ type: 'createTopic', ...topic, ...DEFAULT_TOPIC_SETTINGS });
  commands.push({ type: 'endOperation', operation: 1, time: 2 });
  commands.push({
    type: 'createSubscription',
    topic: 1 as TopicId,
    name: SUBSCRIPTION,
    token: 'subscription',
    time: 3,
    settings: {
      start: { kind: 0, offset: 0, time: 0 },
      maxDeliveries: MAX_DELIVERIES,
      poisonPolicy: 0,
      deadLetterTopic: null,
      leaseMilliseconds: 2_000,
      retainUnread: false,
      backoffMilliseconds: 5,
      backoffMaxMilliseconds: 200,
    },
  });
  commands.push({ type: 'endOperation', operation: 2, time: 4 });
  return commands;
}
