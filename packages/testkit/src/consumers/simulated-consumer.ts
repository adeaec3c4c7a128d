import { Cluster, type ConsumedMessage, type Consumer } from '@seriatim/client';
import type { HandledEntry } from '../handled-history.ts';
import { type Cuts, type CutTransport, NO_CUTS } from '../nodes/cut-transport.ts';
import { SUBSCRIPTION, TOPIC, type TopicCluster } from '../nodes/topic-cluster.ts';
import type { Random } from '../simulation/random.ts';
import type { Scheduler } from '../simulation/scheduler.ts';
import { SimulatedProcess } from '../simulation/simulated-process.ts';

const CUTS: Cuts = { ...NO_CUTS, stall: 0.002, response: 0.01 };
/** Value of a message that kills whoever handles it. */
export const DEADLY = 'deadly';
/** Failures that a message gets at most, so that none is parked. */
const NACKS_MAX = 3;
/** Of failures, milliseconds. The longest ones often see another leader before they end. */
const DELAYS = [0, 1, 10, 50, 5_000] as const;
/** Part of the acknowledgements whose answer is waited for. */
const FLUSH_PART = 0.1;

/** What consumers live in. */
export interface ConsumerWorld {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly cluster: TopicCluster;
  readonly entries: HandledEntry[];
  /** Part of the messages that fail. */
  readonly nackPart: () => number;
  /** A consumer is about to wait for the answer to an acknowledgement. */
  readonly onFlush: (partition: number) => void;
  /** A message has failed, and shall come again after seconds. */
  readonly onLongDelay: () => void;
  /** A consumer handles the message that will kill it; resolves when it is time. */
  readonly onDeadly: (consumer: SimulatedConsumer, partition: number) => Promise<void>;
}

/**
 * A program that consumes with the client library: it is slow at times, fails at times, stands
 * still, dies, or leaves in order.
 */
export class SimulatedConsumer {
  readonly name: string;
  readonly process: SimulatedProcess;
  readonly transport: CutTransport;
  readonly #world: ConsumerWorld;
  readonly #consumer: Consumer;
  /** Losses and refusals that it was told of. */
  #heard = 0;
  /** Why it can not go on; null: it can. */
  failure: unknown = null;

  constructor(world: ConsumerWorld, number: number) {
    const { scheduler, random, cluster } = world;
    this.#world = world;
    this.name = `consumer-${number}`;
    this.process = new SimulatedProcess(scheduler, 1_000 + number, 1);
    const ports = cluster.clientPorts(random, this.process, () => CUTS);
    this.transport = ports.transport;
    this.#consumer = new Cluster(ports).consumer({
      topic: TOPIC,
      subscription: SUBSCRIPTION,
      name: this.name,
      creditMessages: random.pick([2, 16, 256]),
    });
    this.#consumer.events.on('refused', ({ group, sequence }) => this.#note('refused', group, sequence));
    // Otherwise it writes a line for each.
    for (const name of ['connected', 'partial', 'disconnected'] as const)
      this.#consumer.events.on(name, () => {});
    this.#consumer.events.on('leaseLost', ({ group }) => this.#note('lost', group, 0));
  }

  /** Begins to take messages. */
  start(): void {
    this.#run().catch((error: unknown) => {
      this.failure = error;
    });
  }

  /** kill -9. */
  kill(): void {
    this.#note('gone', '', 0);
    this.process.kill();
  }

  /** Leaves in order. */
  async close(): Promise<void> {
    this.#consumer.stop();
    await this.#consumer.close();
    this.#note('gone', '', 0);
  }

  /** In a loop, or with several handlers. */
  async #run(): Promise<void> {
    const { random } = this.#world;
    const concurrency = random.pick([0, 1, 4, 16]);
    if (concurrency === 0) for await (const message of this.#consumer) await this.#handle(message);
    else await this.#consumer.run((message) => this.#handle(message), { concurrency });
  }

  async #handle(message: ConsumedMessage): Promise<void> {
    const { random } = this.#world;
    if (message.value.toString() === DEADLY) {
      await this.#world.onDeadly(this, message.partition);
      // It was closed instead of killed. Nobody lives to settle this message.
      await new Promise(() => {});
    }
    if (random.chance(0.3)) await this.process.sleep(random.exponential(random.chance(0.1) ? 400 : 5));
    if (message.signal.aborted) return;
    const { group, sequence, attempt, token } = message;
    const fails = attempt <= NACKS_MAX && random.chance(this.#world.nackPart());
    const delay = fails && random.chance(0.5) ? random.pick(DELAYS) : null;
    const settled = fails ? message.nack(delay === null ? {} : { delay }) : message.ack();
    // Otherwise the library knows that the lease is over, and sends nothing.
    if (!settled) return;
    this.#note(fails ? 'nack' : 'ack', group, sequence, token, message.value.toString());
    if (delay === DELAYS.at(-1)) this.#world.onLongDelay();
    if (!fails && random.chance(FLUSH_PART)) void this.#flush(message);
  }

  /**
   * Notes what is durable for certain: answered, without a word that the lease was lost or a
   * settlement refused.
   */
  async #flush({ group, partition, sequence, token }: ConsumedMessage): Promise<void> {
    this.#world.onFlush(partition);
    const heard = this.#heard;
    await this.#consumer.flush();
    if (this.#heard === heard) this.#note('durable', group, sequence, token);
  }

  #note(
    what: HandledEntry['what'],
    group: string,
    sequence: number,
    token: ConsumedMessage['token'] = { generation: 0, routeEpoch: 0, epoch: 0, counter: 0 },
    value = '',
  ): void {
    const { scheduler, entries } = this.#world;
    if (what === 'lost' || what === 'refused' || what === 'gone') this.#heard++;
    entries.push({ at: scheduler.now, what, consumer: this.name, group, sequence, ...token, value });
  }
}
