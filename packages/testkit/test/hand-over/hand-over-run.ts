import { Cluster } from '@seriatim/client';
import type { NodeId, Shard } from '@seriatim/multiraft';
import { clientPorts } from '../../src/nodes/cut-transport.ts';
import { NodeSimulation } from '../../src/nodes/node-simulation.ts';
import type { ServingNode } from '../../src/nodes/simulated-cluster.ts';
import { Random } from '../../src/simulation/random.ts';
import { SimulatedProcess } from '../../src/simulation/simulated-process.ts';
import { NAMES } from '../slow/work/simulated-worker.ts';
import { dropOrders } from './drop-orders.ts';
import { HandlingRecord } from './handling-record.ts';
import { MEMBERS, type Surroundings } from './members.ts';
import { prepareStop } from './orderly-stop.ts';

const PARTITIONS = 3;
const GROUPS = 24;
const MEMBER_COUNT = 3;
/** A leader has given up a hand-over after this time. */
const GIVE_UP_MILLISECONDS = 1_500;
/** A stop that takes longer has waited for one of its time limits. */
const STOP_MILLISECONDS_MAX = 3_500;
/** Takes the replicas of a drained node. */
const SPARE_NODE = 4 as NodeId;

/** What happens in a run, besides the load and the hand-overs. */
export interface HandOverPlan {
  readonly member: keyof typeof MEMBERS;
  /** How many hand-overs are asked for. */
  readonly handOvers: number;
  /** The mean time between two of them. */
  readonly pauseMilliseconds: number;
  /** The part of the handlers' calls that fail or postpone. */
  readonly troublePart?: number;
  /** A member stops within a few milliseconds of each hand-over, and a new one starts. */
  readonly replacesMembers?: boolean;
  /** The successor misses the order to campaign, so that the leader must give up. */
  readonly aborts?: boolean;
  /** Soon after each hand-over, a node restarts in order, or is drained for a while. */
  readonly operation?: 'restart' | 'drain';
}

/** Three whole nodes hand the partitions of a topic over, while members handle its messages. */
export class HandOverRun {
  readonly record: HandlingRecord;
  sent = 0;
  /** How many hand-overs have changed the leader, and how many have not. */
  readonly handOvers = { done: 0, aborted: 0 };
  readonly #plan: HandOverPlan;
  readonly #random: Random;
  readonly #simulation: NodeSimulation;
  readonly #surroundings: Surroundings;
  readonly #stops = new Map<ServingNode, () => Promise<void>>();
  #stopping: ServingNode | null = null;
  #isSending = true;

  constructor(seed: number, plan: HandOverPlan) {
    const random = new Random(`hand-over ${seed}`);
    this.#plan = plan;
    this.#random = random;
    this.#simulation = new NodeSimulation(seed, 0);
    const { world } = this.#simulation;
    const process = new SimulatedProcess(world.scheduler, 0, 1);
    this.record = new HandlingRecord(() => world.scheduler.now, random, plan.troublePart ?? 0);
    this.#surroundings = {
      record: this.record,
      connect: () =>
        new Cluster({ ...clientPorts(world, world.processes.keys(), random, process), quiet: true }),
      anyNode: () => random.pick([...world.nodes.values()].filter((node) => node !== this.#stopping)),
      sleep: (milliseconds) => this.#sleep(milliseconds),
      // Some handlers take longer than a leader waits for them.
      work: () => this.#sleep(random.exponential(random.chance(0.1) ? 150 : 10)),
    };
  }

  /** Returns what went wrong. */
  async run(): Promise<readonly string[]> {
    const faults = await this.#simulation.run(() => this.#simulation.clients.stop().then(() => this.#play()));
    return [...faults, ...this.record.violations];
  }

  async #play(): Promise<void> {
    const { member, handOvers, pauseMilliseconds, replacesMembers } = this.#plan;
    const { operation } = this.#plan;
    if (operation === 'drain') {
      this.#simulation.start(SPARE_NODE);
      await this.#simulation.add(SPARE_NODE);
      await this.#simulation.until('the node has joined', () => this.#simulation.world.nodes.has(SPARE_NODE));
    }
    for (const node of this.#simulation.world.nodes.values()) this.#stops.set(node, prepareStop(node));
    const cluster = this.#surroundings.connect();
    const { topics, subscriptions } = cluster.admin;
    await topics.create({ name: NAMES.topic, partitions: PARTITIONS, compress: 1 });
    const retries = { maxDeliveries: 100, backoff: 20, backoffMax: 100 };
    await subscriptions.create({
      topic: NAMES.topic,
      name: NAMES.subscription,
      steps: member === 'steps',
      ...retries,
    });
    const start = (): (() => Promise<void>) => MEMBERS[member](this.#surroundings);
    const members = Array.from({ length: MEMBER_COUNT }, start);
    const pending = [this.#send(cluster)];
    await this.#simulation.until('the members work', () => this.record.counts.done > 0);
    for (let asked = 0; asked < handOvers; asked++) {
      await this.#sleep(this.#random.exponential(pauseMilliseconds));
      const handOver = this.#handOver();
      pending.push(handOver);
      if (this.#plan.aborts || operation !== undefined) await handOver;
      if (operation !== undefined) await this.#sleep(this.#random.between(0, 1_500));
      if (operation === 'restart') await this.#restart(this.#surroundings.anyNode());
      if (operation === 'drain') await this.#drain(cluster, this.#surroundings.anyNode().node);
      if (!replacesMembers) continue;
      members.push(start());
      pending.push(this.#sleep(this.#random.between(0, 130)).then(members.shift()));
    }
    this.#isSending = false;
    await Promise.all(pending);
    await this.#simulation.until('all messages are done', () => this.record.counts.done === this.sent);
    await Promise.all(members.map((stop) => stop()));
    const unsettled = (): number[] =>
      this.#leaders().flatMap(({ node, shard }) =>
        [...(node.partitions.get(shard.id)?.dispatch.standings() ?? [])].map((one) => one.unsettled),
      );
    await this.#simulation.until('all messages are settled', () => unsettled().join() === '0,0,0');
  }

  /** Sends a few messages of one group at a time. A value is its number in the group. */
  async #send(cluster: Cluster): Promise<void> {
    const producer = cluster.producer();
    const numbers = new Map<string, number>();
    const sends: Promise<unknown>[] = [];
    while (this.#isSending) {
      const group = `g${this.#random.below(GROUPS)}`;
      for (let left = 1 + this.#random.below(4); left > 0; left--) {
        const number = (numbers.get(group) ?? 0) + 1;
        numbers.set(group, number);
        sends.push(producer.send(NAMES.topic, { group, value: String(number) }));
        this.sent++;
      }
      await this.#sleep(this.#random.exponential(this.#plan.operation === undefined ? 20 : 100));
    }
    await Promise.all(sends);
  }

  /** Asks one leader to hand over, and waits until it has done so or has given up. */
  async #handOver(): Promise<void> {
    const { nodes, scheduler } = this.#simulation.world;
    await this.#simulation.until('a partition has a leader', () => this.#leaders().length > 0);
    const { node, shard } = this.#random.pick(this.#leaders());
    const { term, configuration } = shard.status();
    const successor = this.#random.pick(configuration.voters.filter((voter) => voter !== shard.replica));
    const heir = nodes.get(node.state.partitionNode(shard.id, successor) as NodeId)?.host.get(shard.id);
    const orders = this.#plan.aborts ? dropOrders(heir as Shard) : null;
    if (shard.transfer(successor) === null) {
      const end = scheduler.now + GIVE_UP_MILLISECONDS;
      while (shard.status().term === term && scheduler.now < end) await this.#sleep(10);
      this.handOvers[shard.status().term === term ? 'aborted' : 'done']++;
    }
    orders?.mockRestore();
  }

  async #restart(node: ServingNode): Promise<void> {
    const { world } = this.#simulation;
    const begin = world.scheduler.now;
    this.#stopping = node;
    world.note(`node ${node.node} stops`);
    await this.#stops.get(node)?.();
    const milliseconds = Math.round(world.scheduler.now - begin);
    if (milliseconds > STOP_MILLISECONDS_MAX) this.record.note(`a stop took ${milliseconds} ms`);
    if (this.#leaders().some((leader) => leader.node === node)) this.record.note('a stopped node leads');
    world.kill(node.node);
    await this.#sleep(this.#random.between(500, 8_000));
    this.#simulation.start(node.node);
    while (!world.nodes.has(node.node)) await this.#sleep(1);
    const started = world.nodes.get(node.node) as ServingNode;
    this.#stops.set(started, prepareStop(started));
    await this.#simulation.until('the node is ready', () => started.meta.ready);
    await this.#sleep(this.#random.between(1_000, 4_000));
  }

  async #drain({ admin }: Cluster, node: NodeId): Promise<void> {
    await admin.nodes.drain(node);
    await this.#sleep(this.#random.between(0, 5_000));
    await admin.nodes.cancelDrain(node);
    await this.#sleep(this.#random.between(0, 5_000));
  }

  #leaders(): { readonly node: ServingNode; readonly shard: Shard }[] {
    return [...this.#simulation.world.nodes.values()].flatMap((node) =>
      (node.state.topic(NAMES.topic)?.partitions ?? [])
        .flatMap(({ shard }) => node.host.get(shard) ?? [])
        .filter((shard) => shard.status().role === 'leader')
        .map((shard) => ({ node, shard })),
    );
  }

  #sleep(milliseconds: number): Promise<void> {
    return this.#simulation.world.scheduler.sleep(milliseconds);
  }
}
