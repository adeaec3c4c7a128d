import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { until } from '../../scripts/lib/node-process.mjs';
import type { ProcessCluster } from '../../test/support/process-cluster.ts';
import { Program, WAIT_MILLISECONDS } from '../../test/support/program.ts';
import { seededRandom } from '../../test/support/random.mjs';
import { percentile } from '../support/statistics.ts';
import type { Add, Contender } from './contenders.ts';

const CONNECTIONS = 16;
const GROUPS = 1_000;
const VALUE_BYTES = 100;
const PACED_SECONDS = 2;
const PACED_RATES = [20, 300];
const NEW_GROUPS_RATE = 300;

export type Figures = Record<string, number>;

/** Measures one contender, with the empty database at `url`, and a new topic called `name`. */
export async function turn(
  contender: Contender,
  nodes: ProcessCluster,
  url: string,
  name: string,
  rows: number,
): Promise<Figures> {
  await nodes.admin.topics.create({ name });
  await nodes.admin.subscriptions.create({ topic: name, name });
  const pool = new pg.Pool({ connectionString: url, max: CONNECTIONS });
  await pool.query('create table orders (name text)');
  const traffic = new Traffic(pool, await contender.create(pool, name));
  const consumer = nodes.cluster.consumer({ topic: name, subscription: name });
  const running = consumer.run(({ value }) => traffic.handle(`${value}`));
  let relay: Program | undefined;
  try {
    const figures: Figures = { 'commits/s, no relay': await traffic.flood(rows) };
    relay = Program.node(contender.relay, {
      DATABASE_URL: url,
      SERIATIM_ENDPOINTS: nodes.endpoints.join(),
      TOPIC: name,
    });
    // The recipe connects before it prints this line, and the module afterwards.
    await relay.printed('relay started');
    const startedAt = performance.now();
    const arrivals = (await traffic.collect()).map(({ handledAt }) => handledAt);
    figures['relayed rows/s, backlog'] = (rows * 1000) / (percentile(arrivals, 100) - startedAt);
    const addDelays = async (load: string): Promise<void> => {
      const delays = (await traffic.collect()).map(({ commitAt, handledAt }) => handledAt - commitAt);
      for (const percent of [50, 99])
        figures[`ms to handler, ${load}, p${percent}`] = percentile(delays, percent);
    };
    figures['commits/s, with relay'] = await traffic.flood(rows / 4);
    await addDelays('full load');
    for (const rate of PACED_RATES) {
      await traffic.pace(rate);
      await addDelays(`${rate}/s`);
    }
    // The module remembers the positions of recent groups, which can't help it here.
    traffic.hasNewGroups = true;
    await traffic.pace(NEW_GROUPS_RATE);
    await addDelays(`${NEW_GROUPS_RATE}/s, new groups`);
    return figures;
  } finally {
    await relay?.end('SIGKILL');
    for (const line of relay?.complaints ?? []) console.error(line);
    await consumer.close();
    await running;
    await pool.end();
  }
}

interface Timing {
  /** When the application sent its COMMIT. */
  readonly commitAt: number;
  readonly handledAt: number;
}

/** Commits transactions of one row and one message each, and times their way to the handler. */
class Traffic {
  /** Each message begins a group. */
  hasNewGroups = false;
  readonly #pool: pg.Pool;
  readonly #add: Add;
  readonly #random = seededRandom(1);
  /** The time of the commit, for each value that has not reached the handler. */
  readonly #pending = new Map<string, number>();
  readonly #timings: Timing[] = [];
  #begun = 0;
  #repeats = 0;

  constructor(pool: pg.Pool, add: Add) {
    this.#pool = pool;
    this.#add = add;
  }

  /** Commits as fast as all connections can. Returns the commits per second. */
  async flood(count: number): Promise<number> {
    const [end, start] = [this.#begun + count, performance.now()];
    const write = async (): Promise<void> => {
      while (this.#begun < end) await this.#commit();
    };
    await Promise.all(Array.from({ length: CONNECTIONS }, write));
    return (count * 1000) / (performance.now() - start);
  }

  /** Commits at random times, so that the load can't fall into step with a relay's polling. */
  async pace(perSecond: number): Promise<void> {
    const times = Array.from(
      { length: perSecond * PACED_SECONDS },
      () => this.#random() * PACED_SECONDS * 1000,
    );
    await Promise.all(times.map((time) => sleep(time).then(() => this.#commit())));
  }

  handle(value: string): void {
    const commitAt = this.#pending.get(value);
    if (commitAt === undefined) this.#repeats++;
    else this.#timings.push({ commitAt, handledAt: performance.now() });
    this.#pending.delete(value);
  }

  /** Waits for all committed messages, and returns the timings since the last call. */
  async collect(): Promise<Timing[]> {
    await until('the arrival of all messages', WAIT_MILLISECONDS, () => this.#pending.size === 0);
    if (this.#repeats > 0) console.error(`${this.#repeats} messages were delivered again`);
    return this.#timings.splice(0);
  }

  async #commit(): Promise<void> {
    const value = `${this.#begun++}`.padEnd(VALUE_BYTES);
    const group = this.hasNewGroups ? `new-${this.#begun}` : `order-${Math.floor(this.#random() * GROUPS)}`;
    const connection = await this.#pool.connect();
    try {
      await connection.query('begin');
      await connection.query('insert into orders values ($1)', [group]);
      await this.#add(connection, group, value);
      this.#pending.set(value, performance.now());
      await connection.query('commit');
    } finally {
      connection.release();
    }
  }
}
