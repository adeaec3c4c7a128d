import { Cluster, type ConsumedMessage, type Consumer, type Step } from '@seriatim/client';
import type { CutTransport } from '../nodes/cut-transport.ts';
import { TOPIC, type TopicCluster } from '../nodes/topic-cluster.ts';
import { REPORTED_EVENTS } from '../operations/clients.ts';
import type { Random } from '../simulation/random.ts';
import { SimulatedProcess } from '../simulation/simulated-process.ts';
import type { JobRun } from './job-checker.ts';

export const JOBS = 'jobs';

/** How a worker takes its messages, and what it does with each. */
export interface JobProgram {
  readonly style: 'messages' | 'tasks' | 'batches' | 'loop' | 'steps';
  readonly concurrency: number;
  readonly job: (message: ConsumedMessage, worker: JobWorker) => Promise<void>;
}

/** What workers live in. */
export interface JobWorld {
  readonly cluster: TopicCluster;
  readonly random: Random;
  /** In the order of their starts. A group's state lists the places of its steps' runs. */
  readonly runs: JobRun[];
  readonly violations: string[];
}

/** A process that runs jobs with the client library, and notes each run. */
export class JobWorker {
  readonly number: number;
  readonly transport: CutTransport;
  readonly consumer: Consumer;
  readonly #world: JobWorld;
  readonly #program: JobProgram;
  readonly #process: SimulatedProcess;

  constructor(world: JobWorld, number: number, program: JobProgram) {
    const { cluster, random } = world;
    this.number = number;
    this.#world = world;
    this.#program = program;
    this.#process = new SimulatedProcess(cluster.scheduler, 1_000 + number, 1);
    const ports = cluster.clientPorts(random, this.#process);
    this.transport = ports.transport;
    const client = new Cluster({ ...ports, quiet: true });
    const place = { topic: TOPIC, subscription: JOBS, name: `worker-${number}` };
    let running: Promise<void>;
    if (program.style === 'steps') {
      const consumer = client.consumer({ ...place, steps: true });
      this.consumer = consumer;
      running = consumer.run(this.#step, { concurrency: program.concurrency });
    } else {
      this.consumer = client.consumer(place);
      running = this.#run();
    }
    for (const event of [...REPORTED_EVENTS, 'leaseLost', 'refused'] as const)
      this.consumer.events.on(event, () => {});
    running.catch((error: Error & { readonly code?: string }) => {
      // A close can time out.
      if (error.code !== 'DEADLINE') world.violations.push(`worker ${number}: ${error.stack}`);
    });
  }

  /** kill -9. */
  kill(): void {
    this.#process.kill();
    for (const run of this.#world.runs) if (run.worker === this.number) this.#stop(run);
  }

  /** Resolves after this time, or when the signal aborts. In a dead process it never does. */
  work(milliseconds: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        signal?.removeEventListener('abort', end);
        cancel();
        resolve();
      };
      const cancel = this.#process.clock.after(signal?.aborted ? 0 : milliseconds, end);
      signal?.addEventListener('abort', end);
    });
  }

  async #run(): Promise<void> {
    const { consumer } = this;
    const { style, concurrency } = this.#program;
    const each = async (messages: readonly ConsumedMessage[]): Promise<void> => {
      for (const message of messages) if (!message.signal.aborted) await this.#handle(message);
    };
    if (style === 'tasks') return consumer.run(each, { concurrency, messagesPerTask: 3 });
    if (style === 'batches') return consumer.run(each, { concurrency, batch: 8 });
    if (style === 'messages') return consumer.run((message) => this.#handle(message), { concurrency });
    for await (const message of consumer) {
      await this.#handle(message);
      message.ack();
    }
  }

  readonly #step = (message: ConsumedMessage, step: Step): Promise<void> => {
    step.set(JSON.stringify([...JSON.parse(`${step.state ?? '[]'}`), this.#world.runs.length]));
    return this.#handle(message);
  };

  async #handle(message: ConsumedMessage): Promise<void> {
    const { cluster, runs } = this.#world;
    const { group, sequence, partition, attempt, token, signal } = message;
    const run: JobRun = {
      worker: this.number,
      group,
      sequence,
      partition,
      tokenEpoch: token.epoch,
      attempt,
      startedAt: cluster.scheduler.now,
      stoppedAt: Number.POSITIVE_INFINITY,
      returnedAt: Number.POSITIVE_INFINITY,
    };
    runs.push(run);
    const stop = (): void => this.#stop(run);
    if (signal.aborted) stop();
    signal.addEventListener('abort', stop);
    try {
      await this.#program.job(message, this);
      run.returnedAt = cluster.scheduler.now;
    } finally {
      signal.removeEventListener('abort', stop);
      stop();
    }
  }

  #stop(run: JobRun): void {
    run.stoppedAt = Math.min(run.stoppedAt, this.#world.cluster.scheduler.now);
  }
}
