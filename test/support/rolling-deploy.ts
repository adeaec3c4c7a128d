import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { OrderedProducer } from '@seriatim/client';
import { checkDeploy, type DeployReport, type HandledMessage, type StoredAt } from '@seriatim/testkit';
import { until } from '../../scripts/lib/node-process.mjs';
import type { ProcessCluster } from './process-cluster.ts';
import { repository } from './source-files.ts';

const TOPIC = 'payments';
const SUBSCRIPTION = 'booking';
const LOG_LINES = 50;
const program = join(repository, 'test', 'support', 'worker-process.mjs');
/**
 * Workers yield the CPU to the nodes, as if the nodes had their own machines. With equal shares, 55
 * workers leave a node so little time that it loses its leaderships. With 9, all workers together
 * weigh about as much as seven normal processes. With much more, the workers starve instead.
 */
const WORKER_NICENESS = '9';

/** Size of a deploy. */
export interface DeployOptions {
  readonly workers: number;
  /** In how many steps they are replaced. */
  readonly steps: number;
  /** How many of them become slow before they are replaced. */
  readonly slowWorkers: number;
  readonly messagesPerSecond: number;
  /** More messages than this arrive, even if the workers are replaced sooner. */
  readonly messagesMin: number;
  readonly groups: number;
}

/**
 * Replaces all workers step by step while messages arrive. Some became slow before. The
 * others always have free handlers.
 */
export class RollingDeploy {
  readonly #cluster: ProcessCluster;
  readonly #options: DeployOptions;
  readonly #directory: string;
  readonly #stored: StoredAt[] = [];
  readonly #workerLines: string[] = [];
  readonly #uncleanEnds: string[] = [];
  readonly #running = new Set<ChildProcess>();
  #started = 0;
  #producing = true;

  constructor(cluster: ProcessCluster, options: DeployOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#directory = join(cluster.directory, 'workers');
  }

  /** `uncleanEnds` has the workers that did not end with exit code 0. */
  async run(): Promise<DeployReport & { readonly uncleanEnds: readonly string[] }> {
    try {
      await this.#deploy();
      return { ...checkDeploy(this.#stored, this.#handled()), uncleanEnds: this.#uncleanEnds };
    } finally {
      this.#producing = false;
      for (const worker of this.#running) worker.kill('SIGKILL');
    }
  }

  /** Explains a failed deploy: what the workers saw and the nodes logged, each line with its time. */
  history(): string {
    const logs = this.#cluster.nodes.map((node) => node.logTail(LOG_LINES));
    return [...this.#workerLines.toSorted(), ...logs].join('\n');
  }

  async #deploy(): Promise<void> {
    const { workers, slowWorkers, steps, messagesMin } = this.#options;
    const { admin, cluster } = this.#cluster;
    mkdirSync(this.#directory);
    await admin.topics.create({ name: TOPIC, partitions: 8, replicas: 3 });
    await cluster.admin.subscriptions.create({ topic: TOPIC, name: SUBSCRIPTION });
    const old = await this.#startAll(workers);
    const fresh: ChildProcess[] = [];
    const producing = this.#produce();
    await pause(1_000);
    for (const worker of old.slice(0, slowWorkers)) worker.kill('SIGUSR2');
    await pause(1_000);
    const ends: Promise<void>[] = [];
    const together = Math.ceil(workers / steps);
    for (let from = 0; from < workers; from += together) {
      const leaving = old.slice(from, from + together);
      fresh.push(...(await this.#startAll(leaving.length)));
      ends.push(...leaving.map((worker) => this.#stop(worker)));
    }
    await Promise.all(ends);
    await until('enough messages', 60_000, () => this.#stored.length > messagesMin);
    this.#producing = false;
    await producing;
    // On a busy machine the workers fall behind, so the limit is for a standstill.
    for (let count = 0; count < this.#stored.length; count = this.#handled().length) {
      await pause(200);
      const what = `progress after ${count} of ${this.#stored.length} messages`;
      await until(what, 20_000, () => this.#handled().length > count);
    }
    await Promise.all(fresh.map((worker) => this.#stop(worker)));
  }

  #startAll(count: number): Promise<ChildProcess[]> {
    return Promise.all(Array.from({ length: count }, () => this.#start()));
  }

  /** Starts a worker, and waits until it is connected. */
  async #start(): Promise<ChildProcess> {
    const name = `worker-${++this.#started}`;
    const options = {
      ...{ endpoints: this.#cluster.endpoints, topic: TOPIC, subscription: SUBSCRIPTION, name },
      ...{ log: this.#logOf(this.#started), concurrency: 4, milliseconds: 20, slowMilliseconds: 3_000 },
    };
    const worker = spawn(
      'nice',
      ['-n', WORKER_NICENESS, process.execPath, program, JSON.stringify(options)],
      {
        stdio: ['ignore', 'pipe', 'pipe'],
      },
    );
    createInterface(worker.stdout).on('line', (line) => this.#workerLines.push(line));
    let said = '';
    worker.stderr?.on('data', (text) => {
      said += text;
    });
    this.#running.add(worker);
    worker.once('exit', (code) => {
      this.#running.delete(worker);
      if (code !== 0) this.#uncleanEnds.push(`${name} ended with ${code}: ${said}`);
    });
    await until(`${name} is connected`, 60_000, () => said.includes('connected') || worker.exitCode !== null);
    return worker;
  }

  async #stop(worker: ChildProcess): Promise<void> {
    const ended = once(worker, 'exit');
    worker.kill('SIGTERM');
    await ended;
  }

  async #produce(): Promise<void> {
    const { messagesPerSecond, groups } = this.#options;
    const producer = new OrderedProducer({ cluster: this.#cluster.cluster });
    const sent: Promise<void>[] = [];
    const start = performance.now();
    while (this.#producing) {
      for (; sent.length < ((performance.now() - start) / 1_000) * messagesPerSecond; ) {
        const id = sent.length;
        const group = `account-${(id * 7) % groups}`;
        const noteStored = (): void => {
          this.#stored[id] = { group, at: Date.now() };
        };
        sent.push(producer.send(TOPIC, { group, value: String(id) }).then(noteStored));
      }
      await pause(10);
    }
    await Promise.all(sent);
    await producer.close();
  }

  #logOf(worker: number): string {
    return join(this.#directory, `${worker}.log`);
  }

  #handled(): HandledMessage[] {
    const logs = Array.from({ length: this.#started }, (_, worker) => this.#logOf(worker + 1));
    const lines = logs.flatMap((log) => (existsSync(log) ? readFileSync(log, 'utf8').split('\n') : []));
    return lines.filter((line) => line !== '').map((line) => JSON.parse(line) as HandledMessage);
  }
}
