import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '@seriatim/client';
import type { Pool, PoolClient } from 'pg';
import { inbox, type Outbox, outbox } from 'seriatim/postgres';
import { until } from '../../../scripts/lib/node-process.mjs';
import { Program, WAIT_MILLISECONDS } from '../../support/program.ts';
import { type Server, startPostgres } from '../../support/servers.ts';
import { type Books, bookingStatement, readBooks, SUBSCRIPTION, TABLES, TOPIC } from './books.ts';
import { openPool } from './open-pool.ts';

/** These two are shorter than their defaults, so that outages and pauses can outlast them. */
const ID_WINDOW_MILLISECONDS = 1_000;
export const LEASE_MILLISECONDS = 5_000;
/** For the load, and for the test's own questions. */
const CONNECTIONS_MAX = 20;
const POLL_MILLISECONDS = 200;

/** While the test holds this lock, an unchanged relay waits between its send and its delete. */
const DELETE_LOCK = '0, 1';
const DELETE_TRIGGER = `
  create function wait_for_test() returns trigger language plpgsql as $$
    begin perform pg_advisory_xact_lock_shared(${DELETE_LOCK}); return old; end $$;
  create trigger wait_for_test before delete on seriatim_public.seriatim_outbox
    for each row execute function wait_for_test();`;

type Role = 'relay' | 'worker';

interface Nodes {
  readonly cluster: Cluster;
  readonly endpoints: readonly string[];
}

/** A real PostgreSQL with an outbox and an inbox, and the processes of relays and workers. */
export class Application {
  readonly postgres: Server;
  readonly pool: Pool;
  readonly outbox: Outbox;
  readonly #nodes: Nodes;
  readonly #programs = new Map<Program, Role>();
  readonly #unexpectedEnds: string[] = [];

  private constructor(nodes: Nodes, postgres: Server) {
    this.#nodes = nodes;
    this.postgres = postgres;
    this.pool = openPool({ connectionString: postgres.url, max: CONNECTIONS_MAX });
    this.pool.on('connect', (connection) => connection.on('error', () => {}));
    this.outbox = outbox(this.pool);
  }

  /** Creates the tables and the topic. Ends its processes and removes the database after `work`. */
  static async run<T>(nodes: Nodes, work: (application: Application) => Promise<T>): Promise<T> {
    const application = new Application(nodes, await startPostgres());
    try {
      await application.#create();
      return await work(application);
    } catch (error) {
      for (const [{ complaints }, role] of application.#programs) console.error(role, complaints.slice(-5));
      throw error;
    } finally {
      await application.killAll();
      await application.postgres.stop();
      await application.pool.end();
    }
  }

  async #create(): Promise<void> {
    await this.outbox.ensure();
    await inbox(this.pool, { subscription: SUBSCRIPTION }).ensure();
    await this.pool.query(TABLES + DELETE_TRIGGER);
    const { topics, subscriptions } = this.#nodes.cluster.admin;
    await topics.create({ name: TOPIC, idWindow: `${ID_WINDOW_MILLISECONDS}ms` });
    await subscriptions.create({ topic: TOPIC, name: SUBSCRIPTION, lease: `${LEASE_MILLISECONDS}ms` });
  }

  async start(...roles: Role[]): Promise<void> {
    const env = { DATABASE_URL: this.postgres.url, SERIATIM_ENDPOINTS: this.#nodes.endpoints.join() };
    const starts = roles.map((role) => {
      const program = Program.node(`test/long/postgres/${role}-main.ts`, env);
      this.#programs.set(program, role);
      void program.ended.then(() => {
        if (this.#programs.delete(program)) this.#unexpectedEnds.push(`a ${role} ended:\n${program.stderr}`);
      });
      return program.printed(`${role} started`);
    });
    await Promise.all(starts);
  }

  async kill(program: Program): Promise<void> {
    this.#programs.delete(program);
    await program.end('SIGKILL');
  }

  async killAll(): Promise<void> {
    await Promise.all([...this.#programs.keys()].map((program) => this.kill(program)));
  }

  async withConnection<T>(work: (connection: PoolClient) => Promise<T>): Promise<T> {
    const connection = await this.pool.connect();
    try {
      const result = await work(connection);
      connection.release();
      return result;
    } catch (error) {
      connection.release(true);
      throw error;
    }
  }

  /** Commits one booking with its messages. */
  book(group: string, ...entries: number[]): Promise<void> {
    return this.withConnection(async (connection) => {
      await connection.query('begin');
      for (const entry of entries) await this.outbox.add(connection, TOPIC, { group, value: `${entry}` });
      await connection.query(bookingStatement(''), [group, entries]);
      await connection.query('commit');
    });
  }

  /** Waits for a process that has a connection for which `condition` holds in pg_stat_activity. */
  async find(role: Role, condition: string): Promise<Program> {
    let found: Program | undefined;
    await until(`a ${role} with ${condition}`, WAIT_MILLISECONDS, async () => {
      const { rows } = await this.pool.query(
        `select application_name from pg_stat_activity where ${condition}`,
      );
      const pids = new Set<number | undefined>(rows.map((row) => Number(row.application_name)));
      found = [...this.#programs].find(([{ pid }, its]) => its === role && pids.has(pid))?.[0];
      return found !== undefined;
    });
    return found as Program;
  }

  /** Runs `write`, and then `work`, while a relay waits to delete the rows that it has sent. */
  beforeDelete<T>(write: () => unknown, work: (relay: Program) => Promise<T>): Promise<T> {
    return this.withConnection(async (connection) => {
      await connection.query(`select pg_advisory_lock(${DELETE_LOCK})`);
      await write();
      const result = await work(await this.find('relay', "wait_event = 'advisory'"));
      await connection.query('select pg_advisory_unlock_all()');
      return result;
    });
  }

  /** Runs `write`, and kills the relay between its next send and the delete. */
  killBeforeDelete(write: () => unknown): Promise<void> {
    return this.beforeDelete(write, async (relay) => {
      await this.kill(relay);
      // Otherwise PostgreSQL would finish the dead relay's statement.
      const terminate = 'select pg_terminate_backend(pid) from pg_stat_activity where application_name = $1';
      await until("the end of the relay's connections", WAIT_MILLISECONDS, async () => {
        return (await this.pool.query(terminate, [relay.pid])).rowCount === 0;
      });
    });
  }

  async rowsIn(table: string): Promise<number> {
    return (await this.pool.query(`select count(*)::int from ${table}`)).rows[0].count;
  }

  /** Waits until the workers have settled all that the topic has. */
  settled(): Promise<void> {
    return this.countDown('unsettled messages', async () => {
      const { partitions } = await this.#nodes.cluster.admin.subscriptions.get(TOPIC, SUBSCRIPTION);
      return partitions.reduce(
        (sum, { code, unsettled }) => sum + (code === '' ? unsettled : Number.POSITIVE_INFINITY),
        0,
      );
    });
  }

  sent(): Promise<void> {
    return this.countDown('rows in the outbox', () => this.rowsIn('seriatim_public.seriatim_outbox'));
  }

  async drained(): Promise<void> {
    await this.sent();
    await this.settled();
  }

  books(): Promise<Books> {
    return readBooks(this.pool, this.#nodes.cluster);
  }

  /** Waits until nothing is left. Throws if a process ends, or after a minute without progress. */
  async countDown(what: string, count: () => Promise<number>): Promise<void> {
    let [least, fellAt] = [Number.POSITIVE_INFINITY, performance.now()];
    for (; ; await sleep(POLL_MILLISECONDS)) {
      if (this.#unexpectedEnds.length > 0) throw new Error(this.#unexpectedEnds.join('\n'));
      const left = await count();
      if (left <= 0) return;
      if (left < least) [least, fellAt] = [left, performance.now()];
      if (performance.now() - fellAt > WAIT_MILLISECONDS)
        throw new Error(`${left} ${what} remain; the outbox: ${JSON.stringify(await this.outbox.status())}`);
    }
  }
}
