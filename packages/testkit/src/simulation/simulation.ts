/** One simulated run: nodes, clients and faults from one seed, and what came of them. */
import { defaultHostConfig, type HostConfig, type NodeId, type ShardId } from '@seriatim/multiraft';
import type { Index } from '@seriatim/raft';
import { Directory } from './directory.ts';
import { FaultInjector, type FaultTargets, heal } from './faults.ts';
import { LeaderWatch } from './leader-watch.ts';
import { MembershipOperator } from './membership.ts';
import { SimulatedNetwork } from './network.ts';
import { DiskStorage, hasPartialTransfer } from './node-storage.ts';
import { Random } from './random.ts';
import { Scheduler } from './scheduler.ts';
import { ShardObserver } from './shard-observer.ts';
import { SimulatedDisk } from './simulated-disk.ts';
import { type NodeEffects, SimulatedNode } from './simulated-node.ts';
import { type NodeStorage, PlainStorage } from './storage-kind.ts';
import { Violation } from './violation.ts';
import { Workload } from './workload.ts';

/** What to run. */
export interface SimulationOptions {
  readonly seed: number;
  /** Simulated seconds with faults (60). */
  readonly seconds?: number;
  /** Nodes; drawn from 3 to 5 when not given. */
  readonly nodes?: number;
  /**
   * `disk`: storage's code on a simulated disk (when not given). `plain`: a simple store in memory.
   */
  readonly storage?: 'disk' | 'plain';
  /** One node also loses the state of a shard every few seconds, and keeps the end of its log. */
  readonly losesStates?: boolean;
  /** Members change often, learners are throttled, and image transfers are interrupted. */
  readonly slowCatchUp?: boolean;
  /** New members often get their records from a leader with damaged segments. */
  readonly damagesLeader?: boolean;
}

/** What a run came to. `violation` is null when all guarantees held. */
export interface SimulationResult {
  readonly seed: number;
  readonly violation: Error | null;
  readonly trace: string;
  readonly events: number;
  readonly simulatedMilliseconds: number;
  readonly acknowledged: number;
  readonly reads: number;
  /** Old entries that were read back from some store and were right. */
  readonly readBack: number;
  readonly memberChanges: number;
  /** Looks at which a change of members waited for the repair of damaged records. */
  readonly repairWaits: number;
  /** Image transfers that continued behind the records of an earlier one. */
  readonly resumedTransfers: number;
  /** Replicas found quiescent, summed over regular looks. */
  readonly quiescent: number;
  /**
   * What faults came to, over all nodes. `refusals`: connections refused by a process that runs.
   */
  readonly effects: NodeEffects & { readonly refusals: number };
  /**
   * Longest time that a shard had no leader though a connected majority with working disks could
   * elect one.
   */
  readonly leaderlessMilliseconds: number;
  readonly faults: Readonly<Record<string, number>>;
}

const SHARDS = 3;
const REPLICAS = 3;
/** Mean time between two faults. */
const FAULT_MILLISECONDS = 1_200;
/** Small limits, so that all of them are met. */
const CONFIG: HostConfig = {
  ...defaultHostConfig,
  quiescenceMilliseconds: 200,
  appendBytesMax: 2_048,
  inflightMessagesMax: 8,
  inflightBytesMax: 8_192,
  uncommittedBytesMax: 32_768,
  cacheBytesMax: 8_192,
};
const SLOW_CATCH_UP: HostConfig = { ...CONFIG, catchUpBytesPerSecondMax: 32_768 };
/** Ten election timeouts. */
const CONVERGE_MILLISECONDS_MAX = 10 * CONFIG.electionTimeoutMilliseconds;
const STATUS_CHECK_MILLISECONDS = 300;

/**
 * Runs one seed to its end or to its first violation. Never rejects for what the code under test
 * does.
 */
export async function simulate(options: SimulationOptions): Promise<SimulationResult> {
  const simulation = new Simulation(options);
  await simulation.run();
  return simulation.result();
}

class Simulation {
  readonly #options: SimulationOptions;
  readonly #scheduler = new Scheduler();
  readonly #network: SimulatedNetwork;
  readonly #nodes: SimulatedNode[] = [];
  readonly #shards: ShardId[] = [];
  readonly #directory = new Directory();
  readonly #observers = new Map<ShardId, ShardObserver>();
  readonly #workload: Workload;
  readonly #members: MembershipOperator;
  readonly #targets: FaultTargets;
  readonly #faults: FaultInjector;
  readonly #leaders: LeaderWatch;
  #violation: Error | null = null;
  #quiescent = 0;

  constructor(options: SimulationOptions) {
    this.#options = options;
    const random = new Random(options.seed);
    const scheduler = this.#scheduler;
    const network = new SimulatedNetwork(scheduler, random.fork('network'));
    this.#network = network;
    const count = options.nodes ?? 3 + random.fork('nodes').below(3);
    for (let id = 1 as NodeId; id <= count; id = (id + 1) as NodeId) {
      this.#nodes.push(this.#makeNode(id, network, random.fork(`node/${id}`)));
    }
    this.#placeShards(random.fork('placement'));
    const fail = (error: Error): void => this.#fail(error);
    const observer = (shard: ShardId): ShardObserver => this.#observer(shard);
    this.#workload = new Workload(scheduler, random.fork('clients'), this.#nodes, observer, fail);
    this.#members = new MembershipOperator(scheduler, random.fork('members'), this.#directory, this.#nodes);
    this.#targets = {
      scheduler,
      random: random.fork('faults'),
      network,
      nodes: this.#nodes,
      shards: this.#shards,
      members: this.#members,
      unlucky: random.fork('unlucky').pick(this.#nodes),
    };
    this.#leaders = new LeaderWatch(this.#nodes, network);
    this.#faults = new FaultInjector(this.#targets, FAULT_MILLISECONDS, {
      ...(options.losesStates === true ? { loseState: 4 } : {}),
      ...(options.slowCatchUp === true ? { changeMembers: 15, retention: 1, longRetention: 15 } : {}),
      ...(options.damagesLeader === true
        ? { moveFromDamagedLeader: 60, changeMembers: 0, retention: 0 }
        : {}),
    });
  }

  async run(): Promise<void> {
    const rejected = (reason: unknown): void => {
      this.#fail(reason instanceof Error ? reason : new Error(String(reason)));
    };
    process.on('unhandledRejection', rejected);
    try {
      for (const node of this.#nodes) node.start();
      this.#checkStatusRegularly();
      this.#workload.start(this.#shards);
      this.#faults.start();
      if (this.#options.slowCatchUp === true) this.#faults.huntTransfers();
      await this.#scheduler.run((this.#options.seconds ?? 60) * 1_000);
      if (this.#violation === null) await this.#converge();
    } catch (error) {
      rejected(error);
    } finally {
      process.off('unhandledRejection', rejected);
    }
  }

  result(): SimulationResult {
    const observers = [...this.#observers.values()];
    return {
      seed: this.#options.seed,
      violation: this.#violation,
      trace: this.#scheduler.trace,
      events: this.#scheduler.events,
      simulatedMilliseconds: Math.round(this.#scheduler.now),
      acknowledged: observers.reduce((sum, { acknowledged }) => sum + acknowledged, 0),
      reads: this.#workload.reads,
      readBack: this.#workload.readBack,
      memberChanges: this.#members.completed,
      repairWaits: this.#members.repairWaits,
      resumedTransfers: observers.reduce((sum, { resumedTransfers }) => sum + resumedTransfers, 0),
      quiescent: this.#quiescent,
      effects: this.#effects(),
      leaderlessMilliseconds: Math.round(this.#leaders.longest),
      faults: this.#faults.struck,
    };
  }

  #effects(): SimulationResult['effects'] {
    const sum = (name: keyof NodeEffects): number =>
      this.#nodes.reduce((total, { effects }) => total + effects[name], 0);
    return {
      memoryLosses: sum('memoryLosses'),
      lostStates: sum('lostStates'),
      repairedSegments: sum('repairedSegments'),
      reusedFiles: sum('reusedFiles'),
      slowWrites: sum('slowWrites'),
      wrongStarts: sum('wrongStarts'),
      refusals: this.#network.refusals,
    };
  }

  /**
   * After healing everything converges: one leader per shard, fresh writes acknowledged, equal
   * states everywhere.
   */
  async #converge(): Promise<void> {
    this.#faults.stop();
    heal(this.#targets);
    const deadline = this.#scheduler.now + CONVERGE_MILLISECONDS_MAX;
    const fresh = new Set<ShardId>();
    while (this.#violation === null) {
      for (const shard of this.#shards) {
        if (!fresh.has(shard)) this.#workload.write(shard, () => fresh.add(shard));
      }
      await this.#scheduler.run(this.#scheduler.now + 250);
      if (fresh.size === this.#shards.length) this.#workload.stop();
      const stuck = this.#shards.find((shard) => !fresh.has(shard));
      const problem =
        stuck === undefined ? this.#difference() : `no write acknowledged\n${this.#describe(stuck)}`;
      if (problem === null) return;
      if (this.#scheduler.now > deadline - CONVERGE_MILLISECONDS_MAX / 4) this.#catchUpRetention();
      if (this.#scheduler.now > deadline) this.#fail(new Violation('liveness after healing', problem));
      // Faults that were due to end later may have struck since.
      if (this.#violation === null) heal(this.#targets);
    }
  }

  /**
   * Retention is not replicated here, so a node that was down may keep damaged entries that all
   * others have removed. Nobody can repair those, and a real partition would remove them.
   */
  #catchUpRetention(): void {
    for (const shard of this.#shards) {
      const { keptFrom } = this.#observer(shard);
      for (const node of this.#nodes) node.nodeStore?.segments.removeBefore(shard, keptFrom as Index);
    }
  }

  /** Its replicas, and nodes that run none. */
  #describe(shard: ShardId): string {
    const lines = this.#nodes.map(({ id, host, joining }) => {
      const status = host?.get(shard)?.status();
      return `node ${id}: ${host === null ? `no host, ${joining}` : JSON.stringify(status ?? 'no replica')}`;
    });
    return lines.join('\n');
  }

  /** What still differs between replicas; null: nothing. */
  #difference(): string | null {
    if (!this.#members.idle) return 'a change of members is not over';
    for (const shard of this.#shards) {
      const replicas = this.#nodes.flatMap((node) => {
        const replica = node.host?.get(shard);
        if (replica === undefined) return [];
        return [{ node, status: replica.status(), machine: node.machine(shard) }];
      });
      const leaders = replicas.filter(({ status }) => status.role === 'leader');
      if (leaders.length !== 1) return `shard ${shard} has ${leaders.length} leaders`;
      const members = this.#directory.ofShard(shard).length;
      if (replicas.length !== members)
        return `shard ${shard}: ${replicas.length} of ${members} replicas are open`;
      const states = new Set(replicas.map(({ machine }) => `${machine?.appliedIndex}/${machine?.hash}`));
      if (states.size > 1) return `shard ${shard}: replicas are at ${[...states].join(', ')}`;
      const [applied] = replicas.map(({ machine }) => machine?.appliedIndex ?? 0);
      if ((applied ?? 0) < this.#observer(shard).acknowledgedIndex)
        return `shard ${shard} lost acknowledged writes`;
      const littered = this.#nodes.find(({ disk }) => hasPartialTransfer(disk, shard));
      if (littered !== undefined) return `shard ${shard}: node ${littered.id} keeps an interrupted transfer`;
      const { keptFrom } = this.#observer(shard);
      for (const { node } of replicas) {
        const waiting = node.nodeStore?.statistics().damage.waiting ?? 0;
        if (waiting > 0) return `node ${node.id}: ${waiting} damaged segments are not repaired`;
        const first = node.firstReadable(shard) ?? 0;
        if (first > keptFrom)
          return `shard ${shard}: node ${node.id} can be read from ${first} on, all from ${keptFrom} on are kept`;
      }
    }
    return null;
  }

  #checkStatusRegularly(): void {
    this.#scheduler.after(STATUS_CHECK_MILLISECONDS, 'world', null, () => {
      for (const node of this.#nodes) {
        node.checkStatus();
        this.#quiescent += node.host?.quiescent ?? 0;
      }
      for (const shard of this.#shards) this.#leaders.check(shard, this.#scheduler.now);
      this.#checkStatusRegularly();
    });
  }

  #makeNode(id: NodeId, network: SimulatedNetwork, random: Random): SimulatedNode {
    const scheduler = this.#scheduler;
    const disk = new SimulatedDisk(scheduler, random.fork('disk'));
    const stream = random.fork('storage');
    const storage: NodeStorage =
      this.#options.storage === 'plain' ? new PlainStorage(disk, stream) : new DiskStorage(disk, stream, id);
    return new SimulatedNode({
      id,
      scheduler,
      network,
      directory: this.#directory,
      disk,
      storage,
      random: random.fork('process'),
      config: this.#options.slowCatchUp === true ? SLOW_CATCH_UP : CONFIG,
      // Every third seed covers the journal of a node that has stored no feature level yet.
      reusesFiles: this.#options.seed % 3 !== 0,
      observer: (shard) => this.#observer(shard),
      nodes: this.#nodes,
      onReplaced: (shards) => {
        for (const shard of shards) this.#members.converge(shard);
      },
      onBug: (error) => this.#fail(error),
    });
  }

  #placeShards(random: Random): void {
    for (let shard = 1; shard <= SHARDS; shard += 1) {
      const nodes = random.shuffled(this.#nodes.map(({ id }) => id)).slice(0, REPLICAS);
      this.#directory.create(shard as ShardId, nodes);
      this.#shards.push(shard as ShardId);
    }
  }

  #observer(shard: ShardId): ShardObserver {
    let observer = this.#observers.get(shard);
    if (observer === undefined) {
      const initial = this.#directory.firstConfiguration(shard);
      observer = new ShardObserver(shard, initial, (error) => this.#fail(error));
      this.#observers.set(shard, observer);
    }
    return observer;
  }

  #fail(error: Error): void {
    this.#violation ??= error;
    this.#scheduler.stop();
  }
}
