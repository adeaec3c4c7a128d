/**
 * Measures steps a second. Each step changes 100 bytes of state, and emits a credit to one of 1,000
 * groups of a second topic. A round stores its transfers while the subscription is paused. Its time
 * runs from the end of the pause until all credits are stored and all transfers are settled.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../scripts/lib/node-process.mjs';
import { ACCOUNTS, nameOf, SUBSCRIPTION, transferOf } from '../../test/long/ledger/steps/account.ts';
import { POSTGRES_SETTINGS } from '../../test/long/ledger/steps/postgres-ledger.ts';
import {
  PATIENCE_MILLISECONDS,
  SPREAD_LEADERS,
  StepCluster,
} from '../../test/long/ledger/steps/step-cluster.ts';
import { cpuMicrosOf } from '../../test/support/cost.ts';
import type { Program } from '../../test/support/program.ts';
import { startPostgres } from '../../test/support/servers.ts';
import { ask } from '../support/probe.ts';
import { median } from '../support/statistics.ts';

const ROUNDS = 5;
/** The nodes need about 200,000 steps until their code is compiled. */
const WARM_UPS = 4;
/** A round takes its size from the rate of the round before, but assumes at least this rate. */
const PER_SECOND_MIN = 4_000;

export interface RateOptions {
  /** About how long a round takes. */
  readonly seconds: number;
  /** Connections to Postgres. */
  readonly connections: number;
  /** A directory for the CPU profiles of one more round. */
  readonly profile: string | undefined;
}

export async function measureRate(options: RateOptions): Promise<void> {
  const server = await startPostgres(POSTGRES_SETTINGS);
  await StepCluster.run({ settings: SPREAD_LEADERS }, async (steps) => {
    const database = { DATABASE_URL: server.url, CONNECTIONS: `${options.connections}` };
    const own = await Load.start(steps, 'steps', ACCOUNTS);
    const other = await Load.start(steps, 'postgres', ACCOUNTS, database);
    const [rate = 0, otherRate = 0] = await medians([own, other], options);
    await own.checkStates();
    console.log(
      `rate: ${rate} steps a second, ${(rate / otherRate).toFixed(1)} times the ${otherRate} with Postgres`,
    );
  }).finally(() => server.stop());
}

export function measureHot(options: RateOptions): Promise<void> {
  return StepCluster.run({ settings: SPREAD_LEADERS }, async (steps) => {
    const load = await Load.start(steps, 'hot', 1);
    const [rate] = await medians([load], options);
    await load.checkStates();
    console.log(`hot: ${rate} steps a second in one group`);
  });
}

/** Runs the loads alternately, and gives the median rate of each. */
async function medians(loads: readonly Load[], { seconds, profile }: RateOptions): Promise<number[]> {
  for (let left = WARM_UPS; left > 0; left--)
    for (const load of loads) await load.round('warm-up', seconds / 2);
  const rates = loads.map((): number[] => []);
  for (let round = 1; round <= ROUNDS; round++)
    for (const [at, load] of loads.entries()) rates[at]?.push(await load.round(`round ${round}`, seconds));
  if (profile !== undefined) await loads[0]?.round('with the profiler', seconds, profile);
  return rates.map(median);
}

/** A topic of transfers, its worker, and the topic of its credits. */
class Load {
  readonly #steps: StepCluster;
  readonly #topic: string;
  readonly #groups: number;
  readonly #worker: Program;
  readonly #balances = new Map<string, number>();
  #sent = 0;
  #rate = 0;

  private constructor(steps: StepCluster, topic: string, groups: number, worker: Program) {
    this.#steps = steps;
    this.#topic = topic;
    this.#groups = groups;
    this.#worker = worker;
  }

  static async start(
    steps: StepCluster,
    topic: string,
    groups: number,
    database?: Record<string, string>,
  ): Promise<Load> {
    const { topics, subscriptions } = steps.nodes.cluster.admin;
    const credits = `${topic}-credits`;
    for (const name of [topic, credits]) await topics.create({ name });
    await subscriptions.create({
      topic,
      name: SUBSCRIPTION,
      ...(database ? {} : { steps: true, emitsTo: [credits] }),
    });
    const worker = steps.startWorker(database ? 'postgres' : 'debit', topic, database);
    await worker.printed('connected to');
    return new Load(steps, topic, groups, worker);
  }

  /** Returns steps a second. */
  async round(name: string, seconds: number, profile?: string): Promise<number> {
    const count = Math.ceil(Math.max(this.#rate, PER_SECOND_MIN) * seconds);
    await this.#store(count);
    const pids = [this.#worker, ...this.#steps.nodes.nodes].map(({ pid }) => pid);
    if (profile !== undefined) await Promise.all(pids.map((pid) => ask(pid, 'startProfile')));
    const used = (): number[] => pids.map((pid = 0) => cpuMicrosOf(pid));
    const [before, start] = [used(), performance.now()];
    await this.#handle();
    this.#rate = Math.round((1_000 * count) / (performance.now() - start));
    const [worker, ...nodes] = used().map((micros, at) => ((micros - (before[at] ?? 0)) / count).toFixed(1));
    console.log(
      `${this.#topic}, ${name}: ${count} at ${this.#rate} a second; µs of CPU for each: worker ${worker}, nodes ${nodes.join(' + ')}`,
    );
    if (profile !== undefined) {
      mkdirSync(profile, { recursive: true });
      for (const [at, answer] of (await Promise.all(pids.map((pid) => ask(pid, 'endProfile')))).entries())
        writeFileSync(
          join(profile, `${this.#topic}-${at === 0 ? 'worker' : `node-${at}`}.cpuprofile`),
          JSON.stringify(answer),
        );
    }
    return this.#rate;
  }

  async checkStates(): Promise<void> {
    const states = await this.#steps.states(this.#topic, [...this.#balances.keys()]);
    for (const [at, [group, cents]] of [...this.#balances].entries())
      if (`${states[at]}`.trim() !== JSON.stringify({ cents }))
        throw new Error(`${group} has ${states[at]} instead of ${cents} cents`);
  }

  async #store(count: number): Promise<void> {
    await this.#steps.nodes.cluster.admin.subscriptions.pause(this.#topic, SUBSCRIPTION);
    await this.#steps.send(this.#topic, this.#sent, this.#sent + count, (id) => {
      const [group, { value }] = [nameOf(id % this.#groups), transferOf(id)];
      this.#balances.set(group, (this.#balances.get(group) ?? 0) - value.cents);
      return { group, value: JSON.stringify(value) };
    });
    this.#sent += count;
    const { unsettled } = await this.#steps.progress(this.#topic);
    if (unsettled < count) throw new Error(`${count - unsettled} transfers were handled during the pause`);
  }

  async #handle(): Promise<void> {
    const { nodes } = this.#steps;
    await nodes.cluster.admin.subscriptions.resume(this.#topic, SUBSCRIPTION);
    await this.#steps.progress(this.#topic, ({ unsettled }) => unsettled === 0);
    let stored = 0;
    await until('the last credit', PATIENCE_MILLISECONDS, async () => {
      stored = await nodes.storedMessages(`${this.#topic}-credits`);
      return stored >= this.#sent;
    });
    if (stored > this.#sent) throw new Error(`${this.#sent} transfers have ${stored} credits`);
  }
}
