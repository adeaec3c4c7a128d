import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import pg from 'pg';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest';
import { enqueue } from '../../../../examples/recipes/outbox/enqueue.ts';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { Program } from '../../../support/program.ts';
import { random, randomBelow } from '../../../support/random.mjs';
import { type Server, startPostgres } from '../../../support/servers.ts';
import { repository } from '../../../support/source-files.ts';
import { eventually, type History, record, sizeOf, storedIn } from './history.ts';

/**
 * Triggers stop the unchanged relay at exact points: while the test holds a point's lock, the relay
 * waits there. The commit of the numbers is the relay's last step before it sends.
 */
const POINTS = { 'before send': 1, 'before delete': 2 } as const;
const TRIGGERS = `
  create or replace function wait_for_test() returns trigger language plpgsql as $$
    begin perform pg_advisory_xact_lock_shared(0, tg_argv[0]::int); return old; end $$;
  create constraint trigger before_send after update on outbox initially deferred
    for each row execute function wait_for_test(${POINTS['before send']});
  create trigger before_delete before delete on outbox
    for each row execute function wait_for_test(${POINTS['before delete']});`;

let postgres: Server;
let nodes: ProcessCluster;
let database: pg.Client;
let topic: string;
let topics = 0;
const relays: Program[] = [];
const clients: pg.Client[] = [];

beforeAll(async () => {
  postgres = await startPostgres();
  nodes = await ProcessCluster.start({ settings: { retentionCheckMilliseconds: 100 } });
});

afterAll(async () => {
  await nodes?.destroy();
  await postgres?.stop();
});

beforeEach(async () => {
  topic = `orders-${++topics}`;
  await nodes.admin.topics.create({ name: topic, partitions: 2, cleanupIntervalMs: 100 });
  database = await connect();
  const schema = readFileSync(join(repository, 'examples/recipes/outbox/outbox.sql'), 'utf8');
  await database.query(`drop table if exists outbox; ${schema} ${TRIGGERS}`);
});

afterEach(async () => {
  await Promise.all(relays.splice(0).map((relay) => relay.end('SIGKILL')));
  await Promise.all(clients.splice(0).map((client) => client.end()));
});

async function connect(): Promise<pg.Client> {
  const client = new pg.Client(postgres.url);
  clients.push(client);
  await client.connect();
  return client;
}

async function startRelay(): Promise<Program> {
  const env = { DATABASE_URL: postgres.url, SERIATIM_ENDPOINTS: nodes.endpoints.join(','), TOPIC: topic };
  const relay = Program.node('examples/recipes/outbox/relay.ts', env);
  relays.push(relay);
  await relay.printed('relay started');
  return relay;
}

async function commit(group: string, ...values: string[]): Promise<void> {
  await database.query('begin');
  for (const value of values) await enqueue(database, group, value);
  await database.query('commit');
}

const rowsOf = async (sql: string): Promise<number> => (await database.query(sql)).rows.length;
const stored = (): Promise<History> => storedIn(nodes.cluster, topic);
const hold = (point: keyof typeof POINTS): Promise<unknown> =>
  database.query('select pg_advisory_lock(0, $1)', [POINTS[point]]);
const release = (): Promise<unknown> => database.query('select pg_advisory_unlock_all()');
const someoneWaits = (): Promise<void> =>
  eventually(
    'a wait for a lock',
    async () => (await rowsOf("select from pg_locks where locktype = 'advisory' and not granted")) > 0,
  );
const drained = (): Promise<void> =>
  eventually('an empty outbox', async () => {
    if ((await rowsOf('select from outbox')) === 0) return true;
    throw new Error(relays.at(-1)?.stderr);
  });

async function expireAllGroups(): Promise<void> {
  await nodes.admin.topics.alter(topic, { retentionMs: 100, groupTtlMs: 100 });
  await eventually('the expiry', async () =>
    (await nodes.admin.topics.get(topic)).partitions.every(
      ({ groups, silent, highWatermark, lowWatermark }) =>
        groups === 0 && !silent && lowWatermark === highWatermark,
    ),
  );
  await nodes.admin.topics.alter(topic, { retentionMs: 3_600_000, groupTtlMs: 3_600_000 });
}

it('sends a row that commits after higher ids, keeps its group in order, and skips rollbacks', async () => {
  await startRelay();
  const [slow, second, undone] = [await connect(), await connect(), await connect()];
  await slow.query('begin');
  await enqueue(slow, 'a', 'first');
  await undone.query('begin');
  await enqueue(undone, 'c', 'rolled back');
  const behind = enqueue(second, 'a', 'second');
  await someoneWaits();
  await commit('b', 'high id');
  await drained();
  expect(await stored()).toEqual({ b: ['high id'] });

  await undone.query('rollback');
  await commit('c', 'kept');
  await slow.query('commit');
  await behind;
  await drained();
  expect(await stored()).toEqual({ a: ['first', 'second'], b: ['high id'], c: ['kept'] });
});

it.each([
  ['before send', ['1']],
  ['before delete', ['1', '2', '3']],
] as const)('stores each row once if the relay is killed %s', async (point, storedAtKill) => {
  const relay = await startRelay();
  await commit('a', '1');
  await drained();
  await hold(point);
  await commit('a', '2', '3');
  await someoneWaits();
  await relay.end('SIGKILL');
  await release();
  await eventually('two numbered rows', async () => {
    return (await rowsOf('select from outbox where producer_sequence is not null')) === 2;
  });
  expect(await stored()).toEqual({ a: storedAtKill });

  await commit('a', '4');
  await startRelay();
  await drained();
  expect(await stored()).toEqual({ a: ['1', '2', '3', '4'] });
});

it('fences a relay that wakes up with rows that a second relay has sent', async () => {
  const first = await startRelay();
  await hold('before send');
  await commit('a', '1', '2');
  await someoneWaits();
  first.signal('SIGSTOP');
  await release();
  await startRelay();
  await drained();

  expect(await first.end('SIGCONT')).toBe(1);
  expect(first.stderr).toContain('PRODUCER_FENCED');
  await commit('a', '3');
  await drained();
  expect(await stored()).toEqual({ a: ['1', '2', '3'] });
});

it('continues a group that expires between two rounds, or just before a send', async () => {
  await startRelay();
  await commit('a', '1', '2', '3');
  await drained();
  await expireAllGroups();
  await commit('a', '4', '5');
  await drained();
  expect(await stored()).toEqual({ a: ['4', '5'] });

  await hold('before send');
  await commit('a', '6');
  await someoneWaits();
  await expireAllGroups();
  await release();
  await drained();
  expect(await stored()).toEqual({ a: ['6'] });
});

it('sends a row again if its group expires while the relay is down before the delete', async () => {
  const relay = await startRelay();
  await hold('before delete');
  await commit('a', '1');
  await someoneWaits();
  await relay.end('SIGKILL');
  await release();
  await expireAllGroups();
  await startRelay();
  await drained();
  expect(await stored()).toEqual({ a: ['1'] });
});

it('sends the largest rows, and refuses larger ones in the transaction', async () => {
  const values = ['1', '2', '3'].map((digit) => digit.repeat(262_144));
  await commit('a', ...values);
  await expect(enqueue(database, 'a', 'x'.repeat(262_145))).rejects.toThrow('outbox_value_check');
  await expect(enqueue(database, '', 'x')).rejects.toThrow('outbox_message_group_check');
  await startRelay();
  await drained();
  expect(await stored()).toEqual({ a: values });
});

it('keeps the commit order under load, with rollbacks and killed or replaced relays', async () => {
  const committed: History = {};
  let writing = true;
  const writers = Array.from({ length: 8 }, async (_, writer) => {
    const client = await connect();
    for (let turn = 0; writing; turn++) {
      const [group, value] = [`order-${randomBelow(10)}`, `${writer}-${turn}`];
      await client.query('begin');
      await enqueue(client, group, value);
      await setTimeout(random() * 20);
      const rollsBack = turn % 5 === 0;
      // The transaction still holds the group, so this is the order of the commits.
      if (!rollsBack) record(committed, group, value);
      await client.query(rollsBack ? 'rollback' : 'commit');
    }
  });
  try {
    for (let round = 0; round < 4; round++) {
      const relay = await startRelay();
      const target = sizeOf(committed) + 100;
      await eventually('progress', async () => sizeOf(await stored()) >= target);
      if (round % 2 === 0) await relay.end('SIGKILL');
    }
  } finally {
    writing = false;
    await Promise.all(writers);
  }
  await drained();
  expect(await stored()).toEqual(committed);
  console.log(`outbox: ${sizeOf(committed)} committed rows, each stored once and in order`);
});
