import type { OpenPartition } from '@seriatim/broker/internal';
import type { NodeId } from '@seriatim/multiraft';
import { SimulatedCluster } from '../nodes/simulated-cluster.ts';
import { QUICK_EXPIRY } from '../operations/actions.ts';
import { Clients, REPORTED_EVENTS, unlessRefused } from '../operations/clients.ts';
import type { Random } from '../simulation/random.ts';

/** The topic with the steps. */
export const SOURCE = 'source';
export const SUBSCRIPTION = 'steps';
/** This topic has room. Its group {@link MUTE} can store emits and lose the answers. */
export const ROOMY = 'roomy';
export const MUTE = 'mute';
/** This topic can be full. Its group {@link ANCHOR} never sleeps, so it takes emits even then. */
export const TIGHT = 'tight';
export const ANCHOR = 'anchor';
/** Of each topic. */
export const PARTITIONS = 2;

/** Idle nodes cost most of a run, so they tick and beat less often than by default. */
const TUNING = { raft: { tickMilliseconds: 100 }, storage: { scrubIntervalMilliseconds: 600_000 } };
const FLAGS = ['--raft-heartbeat-milliseconds=300', '--retention-check-milliseconds=500'];
const WAIT_MILLISECONDS = 60_000;
const LOOK_MILLISECONDS = 100;
/** The broker's status of a run whose outcome is unknown. */
const RUN_UNKNOWN = 3;

export interface Target {
  readonly topic: string;
  readonly group: string;
}

/** A message of the source topic. Its step emits its id to each of its targets. */
export interface Order {
  readonly id: number;
  readonly group: string;
  readonly targets: readonly Target[];
}

/** A cluster with a subscription whose steps emit to targets that can be stuck. */
export class OutboxScene {
  readonly random: Random;
  readonly world: SimulatedCluster;
  readonly clients: Clients;
  readonly counts: Record<string, number> = {};
  /** In the order of their ids. `isStored` is false if the send has failed. */
  readonly orders: (Order & { isStored: boolean })[] = [];
  /** True while the group {@link MUTE} loses its answers. */
  isMute = false;
  readonly #nodes: readonly NodeId[];
  readonly #downUntil = new Map<NodeId, number>();
  readonly #watched = new WeakSet<OpenPartition>();

  constructor(random: Random, nodes: number) {
    this.random = random;
    this.world = new SimulatedCluster(random.fork('world'), TUNING);
    this.clients = new Clients(this.world, random.fork('clients'));
    this.#nodes = Array.from({ length: nodes }, (_, at) => (at + 1) as NodeId);
  }

  get now(): number {
    return this.world.scheduler.now;
  }

  count(name: string): void {
    this.counts[name] = (this.counts[name] ?? 0) + 1;
  }

  /** Starts the nodes and the worker, and creates the topics. */
  async open(): Promise<void> {
    const { admin, cluster, producer } = this.clients;
    this.#supervise();
    await this.until('start', async () =>
      (await admin.nodes.list()).featureLevel > 0 ? undefined : 'no cluster',
    );
    await admin.topics.create({ name: SOURCE, partitions: PARTITIONS, retention: '500ms', compress: 1 });
    for (const name of [ROOMY, TIGHT])
      await admin.topics.create({ name, partitions: PARTITIONS, compress: 1, ...QUICK_EXPIRY });
    await producer.send(TIGHT, { group: ANCHOR, value: '', timers: { awake: { after: '1d', value: '' } } });
    // A paused group stays awake. After a move, only its timer keeps its route.
    await admin.subscriptions.create({ topic: TIGHT, name: 'awake' });
    await admin.subscriptions.pause(TIGHT, 'awake', { group: ANCHOR });
    await admin.subscriptions.create({
      topic: SOURCE,
      name: SUBSCRIPTION,
      steps: true,
      emitsTo: [ROOMY, TIGHT],
    });
    await this.until('start', () =>
      this.replicas(ROOMY).every((one) => this.#watched.has(one)) ? undefined : 'a replica is not watched',
    );
    const consumer = cluster.consumer({ topic: SOURCE, subscription: SUBSCRIPTION, steps: true });
    for (const event of REPORTED_EVENTS) consumer.events.on(event, () => {});
    const running = consumer.run(({ value }, step) => {
      const { id, targets }: Order = JSON.parse(`${value}`);
      for (const { topic, group } of targets) step.emit(topic, { group, value: `${id}` });
    });
    running.catch(unlessRefused).catch((error: Error) => this.world.faults.push(`consumer: ${error.stack}`));
  }

  /** Resolves with false if the message may not be stored. */
  async send(group: string, targets: readonly Target[]): Promise<boolean> {
    const { producer } = this.clients;
    const order = { id: this.orders.length, group, targets, isStored: false };
    this.orders.push(order);
    producer.resumeGroup(SOURCE, group);
    // The padding fills segments, so that retention has some to remove.
    const value = JSON.stringify(order).padEnd(600);
    order.isStored = (await producer.send(SOURCE, { group, value }).catch(unlessRefused)) !== undefined;
    return order.isStored;
  }

  /** The open replicas of a topic, on all nodes. */
  replicas(topic: string): OpenPartition[] {
    return [...this.world.nodes.values()].flatMap(({ partitions, state }) =>
      ([...partitions.all()] as OpenPartition[]).filter((one) => one.topic === state.topic(topic)?.id),
    );
  }

  /** Cuts the power of a node for a while. */
  kill(node: NodeId, milliseconds: number): void {
    this.world.kill(node);
    this.#downUntil.set(node, this.now + milliseconds);
  }

  /** Waits until `obstacle` returns nothing. A refusal counts as an obstacle. */
  async until(rule: string, obstacle: () => Promise<string | undefined> | string | undefined): Promise<void> {
    const { faults, scheduler } = this.world;
    for (
      const end = this.now + WAIT_MILLISECONDS;
      faults.length === 0;
      await scheduler.sleep(LOOK_MILLISECONDS)
    ) {
      const found = await Promise.resolve(obstacle()).catch((error) => unlessRefused(error) ?? `${error}`);
      if (found === undefined) return;
      if (this.now > end) throw new Error(`${rule}: ${found}`);
    }
  }

  #supervise(): void {
    for (const node of this.#nodes)
      if ((this.#downUntil.get(node) ?? 0) <= this.now) this.world.start(node, this.#nodes, FLAGS);
    for (const replica of this.replicas(ROOMY)) if (!this.#watched.has(replica)) this.#loseAnswersOf(replica);
    this.world.scheduler.after(LOOK_MILLISECONDS, 'world', null, () => this.#supervise());
  }

  /** A cut link would lose the answers too, but not for long, and not those of one group. */
  #loseAnswersOf(replica: OpenPartition): void {
    this.#watched.add(replica);
    const append = replica.append.bind(replica);
    replica.append = async (batch, deadline) => {
      const { body, groupEnd, groupStart } = batch;
      const run = groupStart.findIndex(
        (start, at) => `${Buffer.from(body.subarray(start, groupEnd[at]))}` === MUTE,
      );
      const answer = await append(batch, deadline);
      if (!this.isMute || run < 0 || answer.type !== 'receipt') return answer;
      const lost = { run, code: 'NOT_COMMITTED', message: 'the answer was lost' } as const;
      const errors = [...answer.errors.filter((error) => error.run !== run), lost].sort(
        (a, b) => a.run - b.run,
      );
      return { ...answer, status: answer.status.with(run, RUN_UNKNOWN), errors };
    };
  }
}
