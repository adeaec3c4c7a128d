/** One PostgreSQL server for a file, and a schema and a test broker for each test. */
import pg from 'pg';
import type { Cluster, OrderedMessage } from 'seriatim';
import { type Outbox, outbox, type Queryable } from 'seriatim/postgres';
import { TestBroker } from 'seriatim/testing';
import { afterAll, beforeAll, onTestFinished } from 'vitest';
import { until } from '../../../../scripts/lib/node-process.mjs';
import { type Server, startPostgres } from '../../../support/servers.ts';

let server: Server;
let schemas = 0;

export function usePostgres(): void {
  beforeAll(async () => {
    server = await startPostgres();
  });
  afterAll(() => server.stop());
}

export const eventually = (check: () => boolean | Promise<boolean>): Promise<void> =>
  until(String(check), 30_000, check);

export const to = (group: string, ...values: string[]): OrderedMessage[] =>
  values.map((value) => ({ group, value }));

export async function newPool(config: pg.PoolConfig = {}): Promise<pg.Pool> {
  const schema = `test_${++schemas}`;
  const pool = new pg.Pool({
    ...config,
    connectionString: server.url,
    options: `-c search_path=${schema} ${config.options ?? ''}`,
  });
  onTestFinished(() => pool.end());
  await pool.query(`create schema ${schema}`);
  return pool;
}

/** An empty database with the usual `search_path`. It gives a pool for each role and path. */
export async function newDatabase() {
  const name = `test_${++schemas}`;
  const creator = new pg.Pool({ connectionString: server.url });
  await creator.query(`create database ${name}`).finally(() => creator.end());
  const urlOf = (role: string): string =>
    Object.assign(new URL(server.url), { username: role, pathname: name }).href;
  const connect = (role = 'postgres', options = ''): pg.Pool => {
    const pool = new pg.Pool({ connectionString: urlOf(role), options });
    onTestFinished(() => pool.end());
    return pool;
  };
  return { name, url: urlOf('postgres'), pool: connect(), connect };
}

/** A connection that has run `statement`. */
export async function begin(pool: pg.Pool, statement = 'begin'): Promise<pg.PoolClient> {
  const connection = await pool.connect();
  onTestFinished(() => connection.release(true));
  await connection.query(statement);
  return connection;
}

export async function newScene(config: pg.PoolConfig = {}) {
  return sceneOn(await newPool(config));
}

export async function sceneOn(pool: pg.Pool) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  await broker.cluster.admin.topics.create({ name: 'orders', partitions: 2 });
  const events = outbox(pool);
  await events.ensure();
  const errors: Error[] = [];
  const relay = (box: Outbox = events, cluster: Cluster = broker.cluster) => {
    const started = box.relay(cluster, { onError: (error) => errors.push(error) });
    onTestFinished(() => started.close());
    return started;
  };
  return {
    pool,
    broker,
    events,
    errors,
    relay,
    async commit(messages: OrderedMessage[], topic = 'orders', box = events) {
      const connection = await pool.connect();
      try {
        await connection.query('begin');
        await box.add(connection, topic, messages);
        await connection.query('commit');
      } finally {
        connection.release();
      }
    },
    drained: (left = 0, box = events) => eventually(async () => (await box.status()).waiting === left),
    values: async (group?: string, topic = 'orders') =>
      (await broker.messages(topic, ...(group === undefined ? [] : [group]))).map(({ value }) => `${value}`),
    expireLease: () => pool.query("update seriatim_outbox_relay set expires_at = '-infinity'"),
    /** Runs a relay up to that point. It gives a function that lets it go on, and closes it. */
    async pausedRelay(point: PausePoint, cluster?: Cluster) {
      const paused = pausing(pool, point);
      const started = relay(outbox(paused), cluster);
      onTestFinished(paused.resume);
      await eventually(paused.isReached);
      return (): Promise<void> => {
        paused.resume();
        return started.close();
      };
    },
  };
}

export const PAUSE_POINTS = ['before the mark', 'before the send', 'before the deletion'] as const;
type PausePoint = (typeof PAUSE_POINTS)[number];

function pausing(pool: Queryable, point: PausePoint) {
  let resume = (): void => {};
  const resumed = new Promise<void>((resolve) => {
    resume = resolve;
  });
  let isReached = false;
  const pauseIf = async (condition: boolean): Promise<void> => {
    isReached ||= condition;
    if (condition) await resumed;
  };
  return {
    resume,
    isReached: () => isReached,
    async query(text: string, values: string[]) {
      await pauseIf(point === 'before the mark' && text.includes('_mark"'));
      await pauseIf(point === 'before the deletion' && text.includes('_settle"'));
      const answer = await pool.query(text, values);
      await pauseIf(point === 'before the send' && text.includes('_mark"'));
      return answer;
    },
  };
}
