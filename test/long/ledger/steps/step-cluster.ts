import { setTimeout as sleep } from 'node:timers/promises';
import type { OrderedProducer } from '@seriatim/client';
import { ProcessCluster, type ProcessClusterOptions } from '../../../support/process-cluster.ts';
import { Program } from '../../../support/program.ts';
import { nameOf, SUBSCRIPTION } from './account.ts';
import type { Handler } from './worker-main.ts';

export const PATIENCE_MILLISECONDS = 60_000;
/** For benchmarks: leaders that gather between two rounds would make the rounds differ. */
export const SPREAD_LEADERS = { spreadLeaders: true } as const;
const POLL_MILLISECONDS = 100;
const MESSAGES_PER_CALL = 1_000;
const CALLS_AT_ONCE = 4;
const READS_AT_ONCE = 50;

/** Counts of messages, over all partitions of a subscription. */
type Progress = Readonly<Record<'stored' | 'unsettled' | 'unsent', number>>;

/** Three real nodes, and worker processes. */
export class StepCluster {
  readonly nodes: ProcessCluster;
  readonly workers = new Set<Program>();
  readonly #producer: OrderedProducer;

  private constructor(nodes: ProcessCluster) {
    this.nodes = nodes;
    this.#producer = nodes.cluster.producer({ timeout: 2 * PATIENCE_MILLISECONDS });
  }

  /** Ends all processes and removes the data after `work`. Throws if a process ended by itself. */
  static async run<T>(options: ProcessClusterOptions, work: (steps: StepCluster) => Promise<T>): Promise<T> {
    const steps = new StepCluster(await ProcessCluster.start(options));
    try {
      const result = await work(steps);
      steps.#checkProcesses();
      return result;
    } catch (error) {
      for (const node of steps.nodes.nodes) console.error(`node ${node.id}:\n${node.logTail(5)}`);
      for (const { complaints } of steps.workers) console.error(complaints.slice(-5).join('\n'));
      throw error;
    } finally {
      await Promise.all([...steps.workers].map((worker) => steps.killWorker(worker)));
      await steps.nodes.destroy();
    }
  }

  startWorker(handler: Handler, topic: string, variables: Readonly<Record<string, string>> = {}): Program {
    const env = { ...variables, TOPIC: topic, HANDLER: handler };
    return this.startProgram('test/long/ledger/steps/worker-main.ts', env);
  }

  /** Starts any client of the nodes. It counts as a worker, so it must not end by itself. */
  startProgram(file: string, variables: Readonly<Record<string, string>>): Program {
    const worker = Program.node(file, { ...variables, ENDPOINTS: this.nodes.endpoints.join() });
    this.workers.add(worker);
    void worker.ended.then(() => {
      if (this.workers.delete(worker))
        this.nodes.unexpectedEnds.push(`a worker ended by itself:\n${worker.stderr}`);
    });
    return worker;
  }

  async killWorker(worker: Program): Promise<void> {
    this.workers.delete(worker);
    await worker.end('SIGKILL');
  }

  /** Sends a message for each number from `from` to before `to`, by default to its account. */
  async send(
    topic: string,
    from: number,
    to: number,
    messageOf = (number: number) => ({ group: nameOf(number), value: 'change' }),
  ): Promise<void> {
    let next = from;
    const sendCalls = async (): Promise<void> => {
      while (next < to) {
        const length = Math.min(MESSAGES_PER_CALL, to - next);
        await this.#producer.send(
          topic,
          Array.from({ length }, () => messageOf(next++)),
        );
      }
    };
    await Promise.all(Array.from({ length: CALLS_AT_ONCE }, sendCalls));
  }

  /** Waits until `isReached`. Throws if the subscription makes no progress for a minute. */
  async progress(
    topic: string,
    isReached: (progress: Progress) => boolean = () => true,
    subscription = SUBSCRIPTION,
  ): Promise<Progress> {
    let [last, changed] = ['', performance.now()];
    for (; ; await sleep(POLL_MILLISECONDS)) {
      this.#checkProcesses();
      const answer = await this.nodes.cluster.admin.subscriptions
        .get(topic, subscription, { topGroups: 0 })
        .catch(String);
      if (typeof answer !== 'string' && answer.partitions.every(({ code }) => code === '')) {
        const sum = (field: 'highWatermark' | 'unsettled' | 'unsent'): number =>
          answer.partitions.reduce((total, partition) => total + partition[field], 0);
        const progress = { stored: sum('highWatermark'), unsettled: sum('unsettled'), unsent: sum('unsent') };
        if (isReached(progress)) return progress;
        if (JSON.stringify(progress) !== last)
          [last, changed] = [JSON.stringify(progress), performance.now()];
      }
      if (performance.now() - changed > PATIENCE_MILLISECONDS)
        throw new Error(`${topic} makes no progress: ${JSON.stringify(answer)}`);
    }
  }

  /** Waits until all is settled and sent. It asks twice, as partitions answer one by one. */
  async drained(topic: string, subscription = SUBSCRIPTION): Promise<void> {
    let before: number | undefined;
    const isDrained = ({ stored, unsettled, unsent }: Progress): boolean => {
      const isSame = stored === before;
      before = unsettled + unsent === 0 ? stored : undefined;
      return isSame && before !== undefined;
    };
    await this.progress(topic, isDrained, subscription);
  }

  /** The committed states of these groups. */
  async states(topic: string, groups: readonly string[]): Promise<(Buffer | undefined)[]> {
    const read = (group: string) => this.nodes.cluster.admin.subscriptions.state(topic, SUBSCRIPTION, group);
    const states: (Buffer | undefined)[] = [];
    for (let at = 0; at < groups.length; at += READS_AT_ONCE)
      states.push(...(await Promise.all(groups.slice(at, at + READS_AT_ONCE).map(read))));
    return states;
  }

  #checkProcesses(): void {
    if (this.nodes.unexpectedEnds.length > 0) throw new Error(this.nodes.unexpectedEnds.join('\n'));
  }
}
