/** One node loses its network or its disk, while the others and all clients stay connected. */
import { Cluster } from '@seriatim/client';
import { META_SHARD, type NodeId } from '@seriatim/multiraft';
import { ERRORS, toRefusal } from '@seriatim/protocol';
import { MixedLoad } from '../../src/mixed-load/mixed-load.ts';
import type { ServingNode } from '../../src/nodes/simulated-cluster.ts';
import { TopicCluster } from '../../src/nodes/topic-cluster.ts';
import { Random } from '../../src/simulation/random.ts';
import { lastingWorkers } from '../slow/work/lasting-worker.ts';

/** A deaf node sends to other nodes, but receives nothing from them. A mute one is the reverse. */
export const FAULTS = ['deaf', 'mute', 'isolated', 'stalled'] as const;
/** The node leads meta and a partition, meta and a whole topic, or only a partition. */
export const VICTIMS = ['meta', 'gathering', 'other'] as const;

export interface Outage {
  readonly fault: (typeof FAULTS)[number];
  readonly victim: (typeof VICTIMS)[number];
  readonly nodes: number;
}

export interface OutageResult {
  /** The longest wait of each kind of call, in milliseconds. */
  readonly longest: Readonly<Record<string, number>>;
  /** Each begins with the rule that it breaks. */
  readonly violations: readonly string[];
}

const TOPIC = 'orders';
const WAIT_MILLISECONDS_MAX = 3_000;
const FAULT_MILLISECONDS = 5_000;
const STALLS = 3;
const ROUND_MILLISECONDS = 250;
/** By then, the node knows of its fault. */
const NOTICE_MILLISECONDS = 2_000;
const REFUSAL_MILLISECONDS_MAX = 50;
/** After its fault, the node leads nothing for at least this long. */
const PROBATION_MILLISECONDS = 10_000;
const RUN_MILLISECONDS_MAX = 600_000;

export function simulateOutage(seed: number, outage: Outage): Promise<OutageResult> {
  return new OutageCluster(seed, outage).run();
}

class OutageCluster extends TopicCluster {
  readonly #outage: Outage;
  readonly #load: MixedLoad;
  readonly #violations: string[] = [];

  constructor(seed: number, outage: Outage) {
    const flags = outage.victim === 'gathering' ? [] : ['--spread-leaders'];
    super(new Random(`outage ${seed}`), { nodes: outage.nodes, flags });
    this.#outage = outage;
    const cluster = new Cluster({ ...this.clientPorts(this.random.fork('client')), quiet: true });
    this.#load = new MixedLoad({
      compress: 1,
      cluster,
      now: () => this.scheduler.now,
      topic: TOPIC,
      partitions: outage.nodes,
      workerNodes: this.ids,
      // Like the workers of our clients, these go to the next node.
      runWorker: lastingWorkers(this.world, (node) => (node % outage.nodes) + 1),
    });
  }

  async run(): Promise<OutageResult> {
    for (const node of this.ids) this.start(node);
    await this.finish(this.#play(), RUN_MILLISECONDS_MAX);
    const longest = this.#load.watches.take();
    const slow = Object.entries(longest).filter(([, milliseconds]) => milliseconds > WAIT_MILLISECONDS_MAX);
    const violations = [
      ...slow.map(([kind, milliseconds]) => `in time: ${kind} took ${milliseconds} ms`),
      ...this.#load.violations.map((failure) => `succeeds: ${failure}`),
      ...this.#violations,
    ];
    return { longest, violations };
  }

  async #play(): Promise<void> {
    const { fault, victim: role } = this.#outage;
    const levelOf = (node: NodeId): number => this.world.nodes.get(node)?.state.featureLevel ?? 0;
    await this.until('the cluster forms', () => this.ids.every((node) => levelOf(node) > 0));
    await this.#load.start();
    while (role === 'gathering' && this.#partitionsLedBy(this.#metaLeader) < this.ids.length) {
      await this.#load.fill();
      await this.scheduler.sleep(100);
    }
    const other = this.random.pick(this.ids.filter((node) => node !== this.#metaLeader));
    for (let left = fault === 'stalled' ? STALLS : 1; left > 0; left--) {
      const victim = role === 'other' ? other : this.#metaLeader;
      // The next leader of meta fails at once, while the last one is still on probation.
      const isAgain = role !== 'other' && fault === 'stalled' && left < STALLS;
      if (!isAgain) await this.until(`node ${victim} leads`, () => this.#partitionsLedBy(victim) > 0);
      await this.#suffer(victim);
      if (role === 'other' || left === 1) await this.#watchProbation(victim);
    }
  }

  /** Lets the application run before, during and after the fault. */
  async #suffer(victim: NodeId): Promise<void> {
    await this.#use(1_000);
    await this.scheduler.sleep(this.random.between(0, ROUND_MILLISECONDS));
    // These calls are open when the fault begins.
    this.#load.round();
    await this.scheduler.sleep(this.random.between(0, 5));
    this.#strike(victim);
    await this.#use(NOTICE_MILLISECONDS);
    const asked = this.#checkRefusal(victim);
    await this.#use(FAULT_MILLISECONDS - NOTICE_MILLISECONDS);
    this.world.network.heal();
    this.world.note(`node ${victim} is well again`);
    await this.#use(1_000);
    await asked;
  }

  #strike(victim: NodeId): void {
    const { fault } = this.#outage;
    this.world.note(`node ${victim} is ${fault}`);
    if (fault === 'stalled') {
      this.world.disk(victim).stall(FAULT_MILLISECONDS);
      return;
    }
    for (const other of this.ids.filter((node) => node !== victim)) {
      if (fault !== 'mute') this.world.network.cut(other, victim);
      if (fault !== 'deaf') this.world.network.cut(victim, other);
    }
  }

  async #use(milliseconds: number): Promise<void> {
    for (let left = milliseconds; left > 0; left -= ROUND_MILLISECONDS) {
      this.#load.round();
      await this.scheduler.sleep(ROUND_MILLISECONDS);
    }
  }

  /** Only the victim reports a trouble. It refuses at once, with a code that all clients retry. */
  async #checkRefusal(victim: NodeId): Promise<void> {
    const expected = this.#outage.fault === 'stalled' ? 'stalled-disk' : 'no-quorum';
    for (const [node, { fitness }] of this.world.nodes) {
      if (fitness.trouble !== (node === victim ? expected : null))
        this.#violations.push(`says so: node ${node} reports ${fitness.trouble}`);
    }
    const { answer, process } = this.#node(victim);
    const began = this.scheduler.now;
    const refusal = await answer('InitProducer', {}, process.clock.now() + 10_000).then(
      () => null,
      toRefusal,
    );
    const milliseconds = Math.round(this.scheduler.now - began);
    const isClear = refusal !== null && ERRORS[refusal.code].retryable && refusal.outcome === 'not-applied';
    if (!isClear || milliseconds > REFUSAL_MILLISECONDS_MAX)
      this.#violations.push(`refuses: ${refusal?.code ?? 'an answer'} came after ${milliseconds} ms`);
  }

  /** The fault has ended a second ago. */
  async #watchProbation(victim: NodeId): Promise<void> {
    await this.scheduler.sleep(PROBATION_MILLISECONDS - 1_000);
    if (this.#partitionsLedBy(victim) > 0) this.#violations.push(`probation: node ${victim} leads again`);
    if (this.#outage.victim !== 'gathering')
      await this.until(`node ${victim} leads again`, () => this.#partitionsLedBy(victim) > 0);
  }

  get #metaLeader(): NodeId {
    const leader = this.leaderOf(META_SHARD)?.node;
    if (leader === undefined) throw new Error('meta has no leader');
    return leader;
  }

  #partitionsLedBy(node: NodeId): number {
    const partitions = this.#node(node).state.topic(TOPIC)?.partitions ?? [];
    return partitions.filter(({ shard }) => this.leaderOf(shard)?.node === node).length;
  }

  #node(node: NodeId): ServingNode {
    return this.world.nodes.get(node) as ServingNode;
  }
}
