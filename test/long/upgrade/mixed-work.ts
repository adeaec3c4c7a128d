import { Cluster } from '@seriatim/client';
import { MixedLoad, type RunWorker } from '@seriatim/testkit';
import { pause, until } from '../../../scripts/lib/node-process.mjs';
import { answerTasks, openWork, type PlainWorkStream } from '../../support/plain-worker.ts';

const ROUND_MILLISECONDS = 100;
/** The load waits for all work after so many rounds, so that a slow machine builds no backlog. */
const ROUNDS_TOGETHER = 5;
const REOPEN_MILLISECONDS = 200;
const PATIENCE_MILLISECONDS = 60_000;

/** Runs a {@link MixedLoad} on real nodes without a break: steps, timers, emits, workers, moves. */
export class MixedWork {
  readonly #endpoints: readonly string[];
  readonly #cluster: Cluster;
  readonly #load: MixedLoad;
  readonly #streams = new Set<PlainWorkStream>();
  #phase: 'running' | 'finishing' | 'closed' = 'running';
  #finishedRounds = 0;
  #running: Promise<void> = Promise.resolve();

  constructor(endpoints: readonly string[]) {
    this.#endpoints = endpoints;
    this.#cluster = new Cluster({ endpoints });
    this.#load = new MixedLoad({
      cluster: this.#cluster,
      now: () => performance.now(),
      topic: 'mixed',
      partitions: endpoints.length,
      workerNodes: endpoints.map((_, at) => at + 1),
      runWorker: (...worker) => this.#runWorker(...worker),
    });
  }

  async start(): Promise<void> {
    await this.#load.start();
    this.#running = this.#run().catch(() => {
      this.#load.violations.push(`never finished: ${this.#load.watches.unfinished.slice(0, 10).join(', ')}`);
    });
    await this.progress();
  }

  /** Waits until rounds that began after this call have finished, or something is wrong. */
  progress(): Promise<void> {
    const target = this.#finishedRounds + 2 * ROUNDS_TOGETHER;
    const isOver = (): boolean => this.#finishedRounds >= target || this.#load.violations.length > 0;
    return until('further rounds of mixed work', 3 * PATIENCE_MILLISECONDS, isOver);
  }

  /** Waits for all work. Gives the first violations, and the longest time of each kind. */
  async stop(): Promise<{ rounds: number; wrong: string[]; longestMs: Record<string, number> }> {
    this.#phase = 'finishing';
    await this.#running;
    const { violations, watches } = this.#load;
    const report = {
      rounds: this.#finishedRounds,
      wrong: violations.slice(0, 10),
      longestMs: watches.take(),
    };
    this.close();
    return report;
  }

  close(): void {
    this.#phase = 'closed';
    for (const stream of this.#streams) stream.cancel();
    this.#cluster.close();
  }

  async #run(): Promise<void> {
    while (this.#phase === 'running') {
      for (let left = ROUNDS_TOGETHER; left > 0; left--) {
        this.#load.round();
        await pause(ROUND_MILLISECONDS);
      }
      await until(
        'the end of all work',
        PATIENCE_MILLISECONDS,
        () => this.#load.watches.unfinished.length === 0,
      );
      this.#finishedRounds += ROUNDS_TOGETHER;
    }
  }

  /** Like the workers of our clients, this one goes to the next node when its stream ends. */
  #runWorker(...[node, open, onMessage]: Parameters<RunWorker>): void {
    if (this.#phase === 'closed') return;
    const stream = openWork(this.#endpoints[node - 1] ?? '', { ...open, concurrency: 16 });
    this.#streams.add(stream);
    answerTasks(stream, ({ group, messages }) => {
      for (const { value } of messages) onMessage(group, `${value}`);
    });
    stream.on('status', () => {
      this.#streams.delete(stream);
      const next = (node % this.#endpoints.length) + 1;
      setTimeout(() => this.#runWorker(next, open, onMessage), REOPEN_MILLISECONDS).unref();
    });
  }
}
