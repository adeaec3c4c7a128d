import { Cluster, type ConsumedMessage, OrderedProducer } from '@seriatim/client';
import { checkDeploy, type DeployReport, type HandledMessage, type StoredAt } from '../deploy-history.ts';
import { SUBSCRIPTION, TOPIC, TopicCluster } from '../nodes/topic-cluster.ts';
import { Random } from '../simulation/random.ts';
import type { Scheduler } from '../simulation/scheduler.ts';
import { SimulatedProcess } from '../simulation/simulated-process.ts';

const WORKERS = 50;
const SLOW_WORKERS = 10;
const REPLACED_TOGETHER = 5;
const CONCURRENCY = 4;
const QUICK_MILLISECONDS = 20;
const SLOW_MILLISECONDS = 3_000;
const MESSAGES_PER_SECOND = 200;
const DEPLOY_MILLISECONDS_MAX = 600_000;

/** What to simulate. */
export interface DeploySimulationOptions {
  readonly seed: number;
  /** A shard gets a new leader between any two steps of the deploy. Default: false. */
  readonly leadersChange?: boolean;
}

/** What happened. */
export interface DeploySimulationResult extends DeployReport {
  readonly handOvers: number;
}

/**
 * Replaces 50 workers step by step while messages arrive. Ten of them have become slow before. Time
 * is virtual, so a long wait is always caused by our code, and never by a busy machine.
 */
export function simulateDeploy(options: DeploySimulationOptions): Promise<DeploySimulationResult> {
  return new DeploySimulation(options).run();
}

interface Worker {
  /** How long it takes for one message. */
  milliseconds: number;
  readonly stop: () => Promise<void>;
}

class DeploySimulation {
  readonly #options: DeploySimulationOptions;
  readonly #scheduler: Scheduler;
  readonly #random: Random;
  readonly #cluster: TopicCluster;
  readonly #stored: StoredAt[] = [];
  readonly #handled: HandledMessage[] = [];
  #nextProcess = 1_000;
  #producing = true;

  constructor(options: DeploySimulationOptions) {
    this.#options = options;
    this.#random = new Random(`deploy/${options.seed}`);
    this.#cluster = new TopicCluster(this.#random.fork('cluster'));
    this.#scheduler = this.#cluster.scheduler;
  }

  async run(): Promise<DeploySimulationResult> {
    await this.#cluster.form();
    await this.#cluster.finish(this.#deploy(), DEPLOY_MILLISECONDS_MAX);
    return { ...checkDeploy(this.#stored, this.#handled), handOvers: this.#cluster.handOvers };
  }

  async #deploy(): Promise<void> {
    const scheduler = this.#scheduler;
    const old: Worker[] = [];
    while (old.length < WORKERS) {
      old.push(this.#startWorker());
      await scheduler.sleep(this.#random.exponential(20));
    }
    await scheduler.sleep(2_000);
    const producing = this.#produce();
    await scheduler.sleep(1_000);
    for (const worker of old.slice(0, SLOW_WORKERS)) worker.milliseconds = SLOW_MILLISECONDS;
    await scheduler.sleep(this.#random.between(500, 4_000));
    const ends: Promise<void>[] = [];
    while (old.length > 0) {
      for (let count = 0; count < REPLACED_TOGETHER; count++) this.#startWorker();
      await scheduler.sleep(this.#random.between(500, 1_000));
      if (this.#options.leadersChange === true) this.#cluster.handOver();
      await scheduler.sleep(this.#random.between(500, 1_000));
      ends.push(...old.splice(0, REPLACED_TOGETHER).map((worker) => worker.stop()));
    }
    await Promise.all(ends);
    this.#producing = false;
    await producing;
    await scheduler.sleep(2 * SLOW_MILLISECONDS);
  }

  async #produce(): Promise<void> {
    const producer = new OrderedProducer({ cluster: this.#connect() });
    const groups = this.#random.pick([100, 1_000]);
    // On a busy machine, messages arrive in bursts.
    const burst = this.#random.pick([2, 20, 100]);
    const sent: Promise<void>[] = [];
    while (this.#producing) {
      const id = sent.length;
      const group = `account-${(id * 7) % groups}`;
      const noteStored = (): void => {
        this.#stored[id] = { group, at: this.#scheduler.now };
      };
      sent.push(producer.send(TOPIC, { group, value: String(id) }).then(noteStored));
      if (id % burst === 0) await this.#scheduler.sleep((1_000 * burst) / MESSAGES_PER_SECOND);
    }
    await Promise.all(sent);
  }

  #startWorker(): Worker {
    const consumer = this.#connect().consumer({ topic: TOPIC, subscription: SUBSCRIPTION });
    // Without a listener, it writes a line.
    consumer.events.on('connected', () => {});
    const handle = async ({ value, attempt }: ConsumedMessage): Promise<void> => {
      const begun = this.#scheduler.now;
      await this.#scheduler.sleep(worker.milliseconds);
      this.#handled.push({ id: Number(value), attempt, begun, ended: this.#scheduler.now });
    };
    const running = consumer.run(handle, { concurrency: CONCURRENCY });
    const worker = { milliseconds: QUICK_MILLISECONDS, stop: () => consumer.close().then(() => running) };
    return worker;
  }

  #connect(): Cluster {
    const process = new SimulatedProcess(this.#scheduler, this.#nextProcess++, 1);
    return new Cluster(this.#cluster.clientPorts(this.#random, process));
  }
}
