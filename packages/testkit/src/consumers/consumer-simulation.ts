/**
 * Consumers of the client library against whole nodes, in virtual time. Each group must be handled
 * in order and to the end, by one holder at a time. Meanwhile streams break, leaders change, and
 * nodes and consumers die or stand still.
 */
import { OrderedProducer } from '@seriatim/client';
import { checkHandled, type HandledEntry, type HandledReport } from '../handled-history.ts';
import { type ClusterResult, FaultyCluster } from '../nodes/faulty-cluster.ts';
import { TOPIC } from '../nodes/topic-cluster.ts';
import { Random } from '../simulation/random.ts';
import type { Scheduler } from '../simulation/scheduler.ts';
import { SimulatedProcess } from '../simulation/simulated-process.ts';
import { DEADLY, SimulatedConsumer } from './simulated-consumer.ts';

const GROUPS = 12;
/** Its one message kills whoever handles it. */
const DEADLY_GROUP = 'deadly';
/** Wall clocks of nodes: right, an hour or thirty days ahead, an hour behind; milliseconds. */
const CLOCK_ERRORS = [0, 0, 3_600_000, 2_592_000_000, -3_600_000] as const;
/** `FLAG_PARKED` of a group's row. */
const PARKED = 2;
/** The id of a cluster's first subscription. */
const SUBSCRIPTION_ID = 1;
const CONSUMERS = 4;
/** Virtual time that the end may take, milliseconds: longer means that something is stuck. */
const END_MILLISECONDS_MAX = 10 * 60 * 1000;
const LOOK_MILLISECONDS = 500;

/** What to simulate. */
export interface ConsumerSimulationOptions {
  readonly seed: number;
  /** Messages that are produced meanwhile. */
  readonly messages: number;
}

/** What happened. */
export interface ConsumerSimulationResult extends ClusterResult, HandledReport {
  readonly streamsBroken: number;
  readonly consumersKilled: number;
  readonly consumersPaused: number;
  /** Consumers that died of a message. */
  readonly deaths: number;
}

/** Runs one seed. */
export function simulateConsumers(options: ConsumerSimulationOptions): Promise<ConsumerSimulationResult> {
  return new ConsumerSimulation(options).run();
}

class ConsumerSimulation {
  readonly #options: ConsumerSimulationOptions;
  readonly #scheduler: Scheduler;
  readonly #random: Random;
  readonly #cluster: FaultyCluster;
  readonly #entries: HandledEntry[] = [];
  #consumers: SimulatedConsumer[] = [];
  #started = 0;
  #calm = false;
  readonly #counts = { streamsBroken: 0, consumersKilled: 0, consumersPaused: 0, deaths: 0 };
  /**
   * There is a message that kills its consumers, and the partition's leader changes while they
   * handle it.
   */
  readonly #deadly: boolean;
  readonly #deadlyMoves: boolean;
  readonly #violations: string[] = [];

  constructor(options: ConsumerSimulationOptions) {
    this.#options = options;
    this.#random = new Random(`consumers/${options.seed}`);
    const world = new Random(`world/${options.seed}`);
    // Not by chance, so that each range of seeds has both kinds.
    this.#deadly = options.seed % 2 === 0;
    this.#deadlyMoves = world.chance(0.5);
    this.#cluster = new FaultyCluster(this.#random.fork('cluster'), () => world.pick(CLOCK_ERRORS));
    this.#scheduler = this.#cluster.scheduler;
  }

  async run(): Promise<ConsumerSimulationResult> {
    let handled = { acked: 0, nacked: 0, repeated: 0, refused: 0, leases: 0 };
    try {
      await this.#cluster.form();
      for (let count = 0; count < CONSUMERS; count++) this.#startConsumer();
      await this.#until(this.#produce());
      this.#calm = true;
      await this.#until(this.#allSettled());
      await this.#until(Promise.all(this.#consumers.map((consumer) => consumer.close())));
      await this.#scheduler.run(this.#scheduler.now + 5_000);
      handled = await this.#check();
    } catch (error) {
      this.#violations.push(error instanceof Error ? (error.stack ?? error.message) : String(error));
    }
    return { ...handled, ...this.#counts, ...this.#cluster.result(this.#violations) };
  }

  /** Messages to random groups, in bursts, while the world is disturbed. */
  async #produce(): Promise<void> {
    const random = this.#random;
    const process = new SimulatedProcess(this.#scheduler, 900, 1);
    const producer = new OrderedProducer({
      ...this.#cluster.clientPorts(random, process),
      timeout: END_MILLISECONDS_MAX,
      quiet: true,
    });
    const sent: Promise<unknown>[] = [];
    if (this.#deadly) sent.push(producer.send(TOPIC, { group: DEADLY_GROUP, value: DEADLY }));
    for (let number = 0; number < this.#options.messages; ) {
      const group = `g${Math.floor(GROUPS * random.next() ** 2)}`;
      for (let left = random.below(8); left >= 0; left--) {
        sent.push(producer.send(TOPIC, { group, value: `m${number++}` }));
      }
      await this.#scheduler.sleep(random.exponential(random.chance(0.2) ? 200 : 10));
      // Otherwise most faults would hit a cluster that is still down from the one before.
      if (random.chance(0.5)) await sent.at(-1);
      if (random.chance(0.1)) this.#cluster.stallDisks();
      if (random.chance(0.3)) this.#disturb();
      if (random.chance(0.4)) this.#cluster.moveGroups(this.#someGroups());
    }
    await Promise.all(sent);
    producer.abort();
  }

  /** Groups that have a route by now, most likely. */
  #someGroups(): readonly string[] {
    const first = this.#random.below(GROUPS);
    const count = 1 + this.#random.below(4);
    return Array.from({ length: count }, (_, at) => `g${(first + at) % GROUPS}`);
  }

  #disturb(): void {
    const random = this.#random;
    const dice = random.next();
    const consumer = random.pick(this.#consumers);
    if (dice < 0.15) this.#cluster.changeLeader();
    else if (dice < 0.25) this.#cluster.restart();
    else if (dice < 0.32) this.#cluster.pause();
    else if (dice < 0.34) this.#cluster.restartAll();
    else if (dice < 0.6) {
      this.#counts.streamsBroken += 1;
      consumer.transport.breakStream(random);
    } else if (dice < 0.75) {
      this.#counts.consumersPaused += 1;
      consumer.process.pause(random.pick([100, 1_500, 6_000]));
    } else if (dice < 0.9) {
      this.#counts.consumersKilled += 1;
      consumer.kill();
      this.#replace(consumer);
    } else {
      void consumer.close();
      this.#replace(consumer);
    }
  }

  #replace(consumer: SimulatedConsumer): void {
    this.#consumers = this.#consumers.filter((other) => other !== consumer);
    this.#startConsumer();
  }

  #startConsumer(): void {
    const world = {
      scheduler: this.#scheduler,
      random: this.#random,
      cluster: this.#cluster,
      entries: this.#entries,
      nackPart: () => (this.#calm ? 0 : 0.1),
      onFlush: this.#onFlush,
      onLongDelay: this.#onLongDelay,
      onDeadly: this.#onDeadly,
    };
    const consumer = new SimulatedConsumer(world, ++this.#started);
    this.#consumers.push(consumer);
    consumer.start();
  }

  /** At times the leader takes the acknowledgement, and can't commit it. */
  readonly #onFlush = (partition: number): void => {
    if (!this.#calm && this.#random.chance(0.1)) this.#cluster.cutOffLeaderOf(partition);
  };

  /** Nodes agree on the time. So a delay meets another time only if they all get new clocks. */
  readonly #onLongDelay = (): void => {
    if (this.#calm || this.#random.chance(0.7)) return;
    this.#scheduler.after(this.#random.between(0, 500), 'world', null, () => this.#cluster.restartAll());
  };

  readonly #onDeadly = async (consumer: SimulatedConsumer, partition: number): Promise<void> => {
    if (this.#deadlyMoves) {
      await this.#cluster.replaceLeaderOf(partition);
      await this.#scheduler.sleep(500);
    }
    // It may have been killed meanwhile, or closed.
    if (!this.#consumers.includes(consumer)) return;
    this.#counts.deaths += 1;
    consumer.kill();
    this.#replace(consumer);
  };

  async #allSettled(): Promise<void> {
    const end = this.#scheduler.now + END_MILLISECONDS_MAX;
    while (!this.#isSettled()) {
      const failed = this.#consumers.find(({ failure }) => failure !== null);
      if (failed !== undefined) throw failed.failure;
      if (this.#scheduler.now > end) throw new Error(`not everything is settled: ${this.#standing()}`);
      await this.#scheduler.sleep(LOOK_MILLISECONDS);
    }
  }

  /** Everything is settled in each partition. Only the group with the deadly message is parked. */
  #isSettled(): boolean {
    let parked = 0;
    for (const state of this.#cluster.committedStates()) {
      const progress = state.subscriptions.get(SUBSCRIPTION_ID);
      if (progress === undefined) return false;
      const { rows, done } = progress;
      let here = 0;
      for (let row = 0; row < rows.count; row++) if ((rows.flags(row) & PARKED) !== 0) here++;
      if (rows.behind !== here || done + here !== state.nextOffset) return false;
      parked += here;
    }
    return parked === (this.#deadly ? 1 : 0);
  }

  #standing(): string {
    return this.#cluster
      .committedStates()
      .map(({ subscriptions, nextOffset }, partition) => {
        return `partition ${partition}: ${subscriptions.get(SUBSCRIPTION_ID)?.done}/${nextOffset}`;
      })
      .join(', ');
  }

  async #check(): Promise<HandledReport> {
    const stored = new Map<string, string[]>();
    for (const { group, sequence, value } of await this.#cluster.readCommitted()) {
      const own = stored.get(group) ?? [];
      own[sequence - 1] = value;
      stored.set(group, own);
    }
    // Nobody lived to settle it.
    stored.delete(DEADLY_GROUP);
    const report = checkHandled(this.#entries, stored);
    this.#violations.push(...report.violations);
    return report;
  }

  #until(work: Promise<unknown>): Promise<void> {
    return this.#scheduler.finish(work, 4 * END_MILLISECONDS_MAX);
  }
}
