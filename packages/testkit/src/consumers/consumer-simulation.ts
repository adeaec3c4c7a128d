/**
 * Consumers of the client library on the broker's own code above its ports, in virtual time: each
 * group handled in order and to the end, by one holder at a time, whatever streams broke, whoever
 * led, died, stood still or came anew.
 */
import { OrderedProducer } from '@seriatim/client';
import { checkHandled, type HandledEntry, type HandledReport } from '../handled-history.ts';
import { clientPorts } from '../producers/cut-transport.ts';
import {
  type BrokersResult,
  NODES,
  SimulatedBrokers,
  SUBSCRIPTION_ID,
  TOPIC,
} from '../producers/simulated-brokers.ts';
import { readCommitted } from '../producers/stored-messages.ts';
import { Random } from '../simulation/random.ts';
import { Scheduler } from '../simulation/scheduler.ts';
import { SimulatedProcess } from '../simulation/simulated-process.ts';
import { DEADLY, SimulatedConsumer } from './simulated-consumer.ts';

const GROUPS = 12;
/** Its one message kills whoever handles it. */
const DEADLY_GROUP = 'deadly';
/** Wall clocks of nodes: right, an hour or thirty days ahead, an hour behind; milliseconds. */
const CLOCK_ERRORS = [0, 0, 3_600_000, 2_592_000_000, -3_600_000] as const;
/** `FLAG_PARKED` of a group's row. */
const PARKED = 2;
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
export interface ConsumerSimulationResult extends BrokersResult, HandledReport {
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
  readonly #scheduler = new Scheduler();
  readonly #random: Random;
  readonly #brokers: SimulatedBrokers;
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
    this.#deadly = world.chance(0.5);
    this.#deadlyMoves = world.chance(0.5);
    this.#brokers = new SimulatedBrokers(this.#scheduler, this.#random, () => world.pick(CLOCK_ERRORS));
  }

  async run(): Promise<ConsumerSimulationResult> {
    let handled = { acked: 0, nacked: 0, repeated: 0, refused: 0, leases: 0 };
    try {
      await this.#brokers.start();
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
    return { ...handled, ...this.#counts, ...this.#brokers.result(this.#violations) };
  }

  /** Messages to random groups, in bursts, while the world is disturbed. */
  async #produce(): Promise<void> {
    const random = this.#random;
    const process = new SimulatedProcess(this.#scheduler, 900, 1);
    const producer = new OrderedProducer({
      ...clientPorts(this.#brokers, NODES, random, process),
      timeoutMilliseconds: END_MILLISECONDS_MAX,
    });
    const sent: Promise<unknown>[] = [];
    if (this.#deadly) sent.push(producer.send(TOPIC, { group: DEADLY_GROUP, value: DEADLY }));
    for (let number = 0; number < this.#options.messages; ) {
      const group = `g${Math.floor(GROUPS * random.next() ** 2)}`;
      for (let left = random.below(8); left >= 0; left--) {
        sent.push(producer.send(TOPIC, { group, value: `m${number++}` }));
      }
      await this.#scheduler.sleep(random.exponential(random.chance(0.2) ? 200 : 10));
      if (random.chance(0.3)) this.#disturb();
      if (random.chance(0.4)) this.#brokers.moveGroups(this.#someGroups());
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
    if (dice < 0.15) this.#brokers.changeLeader();
    else if (dice < 0.25) this.#brokers.restart();
    else if (dice < 0.32) this.#brokers.pause();
    else if (dice < 0.34) this.#brokers.restartAll();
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
      brokers: this.#brokers,
      entries: this.#entries,
      nackPart: () => (this.#calm ? 0 : 0.1),
      onDeadly: this.#onDeadly,
    };
    const consumer = new SimulatedConsumer(world, ++this.#started);
    this.#consumers.push(consumer);
    consumer.start();
  }

  readonly #onDeadly = async (consumer: SimulatedConsumer, partition: number): Promise<void> => {
    if (this.#deadlyMoves) {
      this.#brokers.changeLeaderOf(partition);
      await this.#scheduler.sleep(1_000);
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

  /**
   * Some node has applied that everything is settled, in each partition; only the group with the
   * deadly message is parked.
   */
  #isSettled(): boolean {
    let parked = 0;
    const settled = this.#brokers.topic.partitions.every(({ shard }) =>
      [...this.#brokers.nodes.values()].some((node) => {
        const { state } = node.partitions.get(shard) ?? {};
        const progress = state?.subscriptions.get(SUBSCRIPTION_ID);
        if (progress === undefined || state?.appliedIndex !== this.#brokers.logs.get(shard)?.committed)
          return false;
        const { rows, done } = progress;
        let here = 0;
        for (let row = 0; row < rows.count; row++) if ((rows.flags(row) & PARKED) !== 0) here++;
        if (rows.behind !== here || done + here !== state?.nextOffset) return false;
        parked += here;
        return true;
      }),
    );
    return settled && parked === (this.#deadly ? 1 : 0);
  }

  #standing(): string {
    return this.#brokers.topic.partitions
      .map(({ shard, partition }) => {
        const states = [...this.#brokers.nodes.values()].map((node) => node.partitions.get(shard)?.state);
        const done = states.map(
          (state) => `${state?.subscriptions.get(SUBSCRIPTION_ID)?.done}/${state?.nextOffset}`,
        );
        return `partition ${partition}: ${done.join(' ')}`;
      })
      .join(', ');
  }

  async #check(): Promise<HandledReport> {
    const stored = new Map<string, string[]>();
    for (const { group, sequence, value } of await readCommitted(this.#brokers, this.#violations)) {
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
