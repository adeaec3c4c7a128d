import type pg from 'pg';
import { Cluster, SeriatimError } from 'seriatim';
import { outbox } from 'seriatim/postgres';
import { TestBroker } from 'seriatim/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { begin, eventually, newScene, PAUSE_POINTS, to, usePostgres } from './scene.ts';

usePostgres();

async function rowsReadBy(transaction: pg.PoolClient, text: string, values: string[]): Promise<number> {
  const count = `select seq_tup_read + idx_tup_fetch as read from pg_stat_xact_user_tables
    where relid = 'seriatim_outbox'::regclass`;
  const before = await transaction.query(count);
  await transaction.query(text, values);
  const read = (await transaction.query(count)).rows[0].read - before.rows[0].read;
  expect(read).toBeGreaterThan(0);
  return read;
}

/** The database's clock does not follow `broker.advance`. */
const ageMarks = (pool: pg.Pool, minutes: number) =>
  pool.query('update seriatim_outbox_groups set marked_at = marked_at - $1::interval', [`${minutes} min`]);

it.each(PAUSE_POINTS)('doubles nothing if a relay pauses %s for longer than idWindow', async (point) => {
  const { broker, commit, pausedRelay, expireLease, relay, drained, values } = await newScene();
  await commit(to('a', '1', '2'));
  const wake = await pausedRelay(point);
  await broker.advance('11m');
  await commit(to('a', '3'));
  await expireLease();
  relay();
  await drained();
  await wake();
  await commit(to('a', '4'));
  await drained();
  expect(await values()).toEqual(['1', '2', '3', '4']);
});

it("does not let a relay that wakes remove its successor's mark", async () => {
  const { pool, commit, pausedRelay, expireLease } = await newScene();
  await commit(to('a', '1'));
  const wake = await pausedRelay('before the deletion');
  await commit(to('a', '2'));
  await expireLease();
  await pausedRelay('before the send');
  await wake();
  expect((await pool.query('select from seriatim_outbox_groups where mark is not null')).rowCount).toBe(1);
});

it('sends no row that the server has lost before the mark', async () => {
  const { pool, commit, pausedRelay, values } = await newScene();
  await commit([...to('a', 'lost'), ...to('b', 'kept')]);
  const wake = await pausedRelay('before the mark');
  await pool.query("update seriatim_outbox set id = default, value = 'new' where value = 'lost'");
  await wake();
  expect(await values()).toEqual(['kept']);
});

it('commits its marks durably under synchronous_commit=off', async () => {
  const { pool, commit, relay, drained } = await newScene({ options: '-c synchronous_commit=off' });
  await pool.query(`create table seen (setting text);
    create function note() returns trigger language plpgsql as $$ begin
      insert into seen values (current_setting('synchronous_commit')); return null; end $$;
    create constraint trigger note after insert or delete on seriatim_outbox_groups
      initially deferred for each row execute function note()`);
  await commit(to('a', '1'));
  relay();
  await drained();
  expect((await pool.query('table seen')).rows).toEqual([{ setting: 'on' }, { setting: 'on' }]);
});

it('does not take the messages of another table or producer for its own', async () => {
  const { pool, broker, commit, pausedRelay, expireLease, relay, drained, values } = await newScene();
  await commit(to('a', '1'));
  await pausedRelay('before the send');
  const second = outbox(pool, { table: 'second' });
  await second.ensure();
  await commit(to('a', 'table'), 'orders', second);
  relay(second);
  await drained(0, second);
  await expireLease();
  await (await pausedRelay('before the send'))();
  await commit(to('a', '2'));
  const wake = await pausedRelay('before the send');
  await broker.cluster.producer().send('orders', to('a', 'producer'));
  await wake();
  expect(await values()).toEqual(['table', '1', 'producer', '2']);
});

it('resolves the mark of a restored table under its old name', async () => {
  const { pool, commit, pausedRelay, relay, drained, values } = await newScene();
  await commit(to('a', '1'));
  await pausedRelay('before the deletion');
  const copy = outbox(pool, { table: 'restored' });
  await copy.ensure();
  await pool.query(`begin; set local session_replication_role = replica;
    insert into restored overriding system value table seriatim_outbox;
    insert into restored_groups table seriatim_outbox_groups;
    alter table restored alter number restart 3; commit`);
  await commit(to('a', '2'), 'orders', copy);
  relay(copy);
  await drained(0, copy);
  expect(await values()).toEqual(['1', '2']);
});

it("does not trust another cluster's count", async () => {
  const { pool, commit, pausedRelay, expireLease, relay, drained } = await newScene();
  const other = await TestBroker.start();
  onTestFinished(() => other.close());
  await other.cluster.admin.topics.create({ name: 'orders' });
  other.cluster.identity.confirmed('restored');
  await commit(to('a', 'new'));
  await pausedRelay('before the send');
  const { producerName } = (await pool.query('table seriatim_outbox_groups')).rows[0].mark;
  await other.cluster.producer({ producerName }).send('orders', to('a', 'old'));
  await expireLease();
  relay(undefined, other.cluster);
  await drained();
  expect((await other.messages('orders')).map(({ value }) => `${value}`)).toEqual(['old', 'new']);
});

it.each([
  ['retry', ['1', '2', '3']],
  ['skip', ['3']],
] as const)('waits for %s if the group has ended since an interrupted send', async (action, expected) => {
  const { pool, broker, events, commit, pausedRelay, expireLease, relay, drained, values, errors } =
    await newScene();
  await broker.cluster.admin.topics.create({
    name: 'brief',
    partitions: 1,
    retention: '10m',
    groupTtl: '10m',
    cleanupInterval: '1m',
  });
  await commit(to('a', '1', '2'), 'brief');
  await pausedRelay('before the deletion');
  await broker.advance('1h');
  await ageMarks(pool, 60);
  await commit(to('a', '3'), 'brief');
  await expireLease();
  const first = relay();
  await eventually(async () => (await events.status()).stoppedGroups === 1);
  const [stopped] = (await events.status()).stopped;
  expect(stopped).toMatchObject({ group: 'a', code: 'WRITER_UNKNOWN', messages: 2 });
  await first.close();
  errors.length = 0;
  relay();
  await commit(to('b', 'after the restart'));
  await drained(3);
  expect(errors).toMatchObject([{ code: 'WRITER_UNKNOWN', details: { id: stopped?.id, group: 'a' } }]);
  expect(await events[action](stopped?.id ?? '')).toBe(true);
  await drained();
  expect(await values('a', 'brief')).toEqual(expected);
  expect(await events[action](stopped?.id ?? '')).toBe(false);
});

it.each([
  ['retention was short for a while', 60, 60, { retention: '10m' }, { retention: '7d' }],
  ['groupTtl was short for a while', 4, 4, { retention: '1m', groupTtl: '1m' }, { groupTtl: '1d' }],
  ["the database's clock went back", 60, -60, { retention: '10m' }, { retention: '10m' }],
])('does not send again if the group has ended while %s', async (_, minutes, age, meanwhile, afterwards) => {
  const { pool, broker, events, commit, pausedRelay, expireLease, relay, values } = await newScene();
  const { topics } = broker.cluster.admin;
  await topics.create({ name: 'brief', partitions: 1, groupTtl: '10m', cleanupInterval: '10s' });
  await commit(to('a', '1', '2'), 'brief');
  await pausedRelay('before the deletion');
  await topics.alter('brief', meanwhile);
  await broker.advance(`${minutes}m`);
  await ageMarks(pool, age);
  await topics.alter('brief', afterwards);
  await expireLease();
  relay();
  await eventually(() =>
    events.status().then(({ stoppedGroups, waiting }) => stoppedGroups > 0 || waiting === 0),
  );
  expect(await values('a', 'brief')).toEqual([]);
  expect((await events.status()).stopped).toMatchObject([{ code: 'WRITER_UNKNOWN', messages: 2 }]);
});

it('sends interrupted first sends after a long outage, in a log that retention trims', async () => {
  const { pool, broker, commit, pausedRelay, expireLease, relay, drained, errors } = await newScene();
  const { topics } = broker.cluster.admin;
  await topics.create({ name: 'trimmed', partitions: 1, retention: '10m', cleanupInterval: '1m' });
  await broker.cluster.producer().send('trimmed', to('old', 'removed'));
  await broker.advance('1h');
  expect((await topics.get('trimmed')).partitions[0]?.lowWatermark).toBe(1);
  await topics.alter('trimmed', { retention: '7d' });
  const groups = Array.from({ length: 500 }, (_, index) => `${index}`).sort();
  await commit(
    groups.flatMap((group) => to(group, group)),
    'trimmed',
  );
  await pausedRelay('before the send');
  await broker.advance('1h');
  await ageMarks(pool, 60);
  await expireLease();
  const retrying = vi.spyOn(broker.cluster, 'retrying');
  relay();
  await drained();
  expect(retrying.mock.calls.filter(([name]) => name === 'OrderedProduce')).toHaveLength(1);
  expect((await broker.messages('trimmed')).map(({ value }) => `${value}`).sort()).toEqual(groups);
  expect(errors).toEqual([]);
});

it.each(['NO_LEADER', 'PRODUCER_FENCED'] as const)(
  'probes again after %s, and stops only the group with an old mark',
  async (code) => {
    const { pool, broker, events, commit, pausedRelay, expireLease, relay, drained, values } =
      await newScene();
    const { cluster } = broker;
    await cluster.admin.topics.create({ name: 'trimmed', retention: '10m', cleanupInterval: '1m' });
    await cluster.producer().send('trimmed', to('old', 'removed'));
    await broker.advance('1h');
    await commit([...to('a', 'a'), ...to('b', 'b'), ...to('c', 'c')], 'trimmed');
    await pausedRelay('before the send');
    await pool.query(
      "update seriatim_outbox_groups set marked_at = now() - interval '1 hour' where message_group = 'b'",
    );
    const retrying = cluster.retrying.bind(cluster);
    let requests = 0;
    vi.spyOn(cluster, 'retrying').mockImplementation(async (name, ...rest) => {
      if (name === 'OrderedProduce' && requests++ === 0) throw new SeriatimError(code, 'refused');
      return retrying(name, ...rest);
    });
    await expireLease();
    relay();
    await drained(1);
    await eventually(async () => (await events.status()).stopped[0]?.code === 'WRITER_UNKNOWN');
    expect((await values(undefined, 'trimmed')).sort()).toEqual(['a', 'c']);
  },
);

it('probes more groups than a node takes in one request', async () => {
  const nodes = await ProcessCluster.start({ nodes: 1, settings: { limits: { requestMessagesMax: 2 } } });
  onTestFinished(() => nodes.destroy());
  const cluster = new Cluster({ endpoints: nodes.endpoints });
  onTestFinished(() => cluster.close());
  await cluster.admin.topics.create({ name: 'orders', partitions: 1 });
  const { commit, pausedRelay, expireLease, relay, drained } = await newScene();
  await commit([...'abcde'].flatMap((group) => to(group, group)));
  await pausedRelay('before the send', cluster);
  await expireLease();
  const retrying = vi.spyOn(cluster, 'retrying');
  relay(undefined, cluster);
  await drained();
  // Five groups, then two and three, then one and two.
  expect(retrying.mock.calls.filter(([name]) => name === 'OrderedProduce')).toHaveLength(5);
  expect((await cluster.admin.topics.get('orders')).partitions[0]?.highWatermark).toBe(5);
});

it('sends again after any outage if retention has removed nothing', async () => {
  const { pool, broker, commit, pausedRelay, expireLease, relay, drained, values } = await newScene();
  await broker.cluster.admin.topics.alter('orders', { retentionBytes: 2 ** 30 });
  await commit(to('a', '1'));
  await pausedRelay('before the send');
  await broker.advance('1h');
  await ageMarks(pool, 60);
  await expireLease();
  relay();
  await drained();
  expect(await values()).toEqual(['1']);
});

it('stops a group in a trimmed log if its mark is from before the broker kept former settings', async () => {
  const { broker, events, commit, pausedRelay, expireLease, relay } = await newScene();
  const { cluster } = broker;
  await cluster.admin.topics.create({ name: 'trimmed', retention: '10m', cleanupInterval: '1m' });
  await cluster.producer().send('trimmed', to('old', 'removed'));
  await broker.advance('1h');
  const retrying = cluster.retrying.bind(cluster);
  const oldLevel = vi.spyOn(cluster, 'retrying').mockImplementation(async (name, ...rest) => {
    const answer = await retrying(name, ...rest);
    return name === 'OpenWriter' ? { ...(answer as object), featureLevel: 8 } : answer;
  });
  await commit(to('a', '1'), 'trimmed');
  await pausedRelay('before the send');
  oldLevel.mockRestore();
  await expireLease();
  relay();
  await eventually(async () => (await events.status()).stoppedGroups === 1);
  expect((await events.status()).stopped).toMatchObject([{ code: 'WRITER_UNKNOWN' }]);
});

it('stores a message once if its send times out without an answer', async () => {
  const { broker, commit, relay, drained, values } = await newScene();
  const heal = broker.loseAnswer({ times: Number.POSITIVE_INFINITY });
  await commit(to('a', '1', '2'));
  relay();
  await drained();
  heal();
  await commit(to('a', '3'));
  await drained();
  expect(await values()).toEqual(['1', '2', '3']);
});

it('goes on beside a missing topic, and into a topic that was created again', async () => {
  const { broker, events, commit, relay, drained, values, errors } = await newScene();
  const { topics } = broker.cluster.admin;
  await commit(to('a', 'waits'), 'absent');
  await commit(to('a', 'old 1', 'old 2'));
  relay();
  await drained(1);
  expect((await events.status()).stopped).toMatchObject([{ topic: 'absent', code: 'UNKNOWN_TOPIC' }]);
  expect(errors[0]).toMatchObject({ code: 'UNKNOWN_TOPIC', details: { topic: 'absent', group: 'a' } });
  await topics.delete('orders');
  for (const name of ['orders', 'absent']) await topics.create({ name });
  await commit(to('a', 'new'));
  await drained();
  expect([await values('a'), await values('a', 'absent')]).toEqual([['new'], ['waits']]);
});

it('stops only the group of a refused row, and does not read the rows behind it', async () => {
  const { pool, events, commit, relay, drained, values } = await newScene();
  const behind = Array.from({ length: 3_000 }, (_, index) => `${index}`);
  await commit(to('a', 'x', 'y', 'bad', ...behind));
  const { rows } = await pool.query(
    "update seriatim_outbox set value = repeat('x', 2000000)::bytea where value = 'bad' returning id",
  );
  let walk: [string, string[]] = ['', []];
  const query = (text: string, given: string[]) => {
    if (text.includes('_read"')) walk = [text, ['', '', '{}']];
    return pool.query(text, given);
  };
  relay(outbox({ query }));
  await eventually(async () => (await events.status()).stoppedGroups === 1);
  await commit(to('b', 'other'));
  await drained(3_001);
  expect(await values()).toEqual(['x', 'y', 'other']);
  expect((await events.status()).stopped).toMatchObject([
    { id: rows[0].id, code: 'MESSAGE_TOO_LARGE', messages: 1 },
  ]);
  expect(await rowsReadBy(await begin(pool), ...walk)).toBeLessThan(10);
  expect(await events.skip(rows[0].id)).toBe(true);
  await drained();
  expect(await values('a')).toEqual(['x', 'y', ...behind]);
});

it('sends to the other partitions while one has no leader', async () => {
  const nodes = await ProcessCluster.start({ nodes: 3 });
  onTestFinished(() => nodes.destroy());
  const { events, commit, relay, drained } = await newScene();
  await nodes.admin.topics.create({ name: 'orders', partitions: 3, replicas: 1 });
  const messages = Array.from({ length: 30 }, (_, index) => ({ group: `${index}`, value: '' }));
  const receipts = await nodes.cluster.producer().send('orders', messages);
  const cutOff = receipts.filter(({ partition }) => partition === 0).length;
  const node = await nodes.leaderOf('orders', 0);
  await nodes.kill(node);
  await commit(messages);
  relay(events, nodes.cluster);
  await drained(cutOff);
  expect((await events.status()).stoppedGroups).toBe(cutOff);
  nodes.launch(node);
  await drained();
  expect(await nodes.storedMessages('orders')).toBe(60);
});

it('goes on beside a partition that a subscription holds back, and keeps its order', async () => {
  const { broker, events, commit, relay, drained, values } = await newScene();
  const { subscriptions, topics } = broker.cluster.admin;
  await topics.create({ name: 'held', partitions: 1, retentionBytes: 1_024 });
  await subscriptions.create({ topic: 'held', name: 'forgotten' });
  await broker.cluster.producer().send('held', to('old', 'x'.repeat(4_096)));
  await broker.advance('20s');
  await commit(to('a', '1', '2'), 'held');
  await commit(to('a', 'first'));
  relay();
  await drained(2);
  // These are more bytes than a relay sends at a time.
  for (let group = 0; group < 40; group++) await commit(to(`${group}`, 'x'.repeat(1_000_000)), 'held');
  await commit(to('a', '3'), 'held');
  await commit(to('a', 'second'));
  await drained(43);
  // One of the 41 groups may be on its first attempt still.
  await eventually(async () => (await events.status()).stoppedGroups >= 40);
  const [stopped] = (await events.status()).stopped;
  expect(stopped).toMatchObject({ code: 'BACKLOG_FULL', reason: expect.stringContaining('forgotten') });
  await topics.alter('held', { retentionBytes: 0 });
  await broker.advance('11s');
  await drained();
  expect([await values('a'), await values('a', 'held')]).toEqual([
    ['first', 'second'],
    ['1', '2', '3'],
  ]);
});

it('outlasts lost connections and an onError that throws, and ends with its cluster', async () => {
  const { pool, broker, events, commit, drained, values } = await newScene();
  const lost = new Set<string>();
  const query = async (text: string, given: string[]) => {
    const answer = await pool.query(text, given);
    if (lost.has(text) || !/_(mark|settle)"/.test(text)) return answer;
    lost.add(text);
    throw new Error('the connection has ended');
  };
  const cluster = new Cluster(broker.clientOptions);
  outbox({ query }).relay(cluster, { onError: (error) => Promise.reject(error) });
  await commit(to('a', '1'));
  await drained();
  cluster.close();
  await eventually(async () => !(await events.status()).relayRunning);
  expect([lost.size, await values()]).toEqual([2, ['1']]);
});

it('refuses to relay inside a transaction', async () => {
  const { pool, events, relay, errors, values } = await newScene();
  const connection = await begin(pool);
  await events.add(connection, 'orders', to('a', 'not committed'));
  relay(outbox(connection));
  await eventually(() => errors.length > 0);
  expect([errors[0], await values()]).toMatchObject([{ code: 'INVALID_ARGUMENT' }, []]);
});

it.each([
  ['read', '_read"'],
  ['mark', '_mark"'],
])('sends only commits, once, if a transaction takes its connection before a %s', async (_, statement) => {
  const { pool, events, commit, relay, drained, errors, values } = await newScene();
  const connection = await begin(pool, 'select');
  await commit(to('a', 'committed'));
  let hasBegun = false;
  const query = async (text: string, given: string[]) => {
    if (!hasBegun && text.includes(statement)) {
      hasBegun = true;
      await connection.query('begin');
      if (statement === '_read"') await events.add(connection, 'orders', to('a', 'rolled back'));
    }
    return connection.query(text, given);
  };
  const shared = relay(outbox({ query }));
  await eventually(async () => errors.length > 0 || (await values()).length > 0);
  await shared.close();
  await connection.query("rollback; update seriatim_outbox_relay set expires_at = '-infinity'");
  relay();
  await drained();
  expect([await values(), errors[0]]).toMatchObject([['committed'], { code: 'INVALID_ARGUMENT' }]);
});

it('goes on in a group where other producers have displaced its name', async () => {
  const { broker, commit, relay, errors, values } = await newScene();
  const sent = (value: string) =>
    eventually(async () => errors.length > 0 || (await values()).includes(value));
  relay();
  await commit(to('a', 'first'));
  await sent('first');
  for (let index = 0; index < 330; index++)
    await broker.cluster.producer({ producerName: `other-${index}` }).send('orders', to('a', 'other'));
  await commit(to('a', 'second'));
  await sent('second');
  expect((await values()).filter((value) => value !== 'other')).toEqual(['first', 'second']);
});

it('asks once for the position of a busy group, also beside another producer', async () => {
  const { broker, commit, relay, drained, values } = await newScene();
  relay();
  await commit(to('opens', 'the name'));
  await drained();
  const requests = vi.spyOn(broker.cluster, 'retrying');
  for (const value of ['1', '2', '3']) {
    await commit(to('a', value, value));
    await drained();
    await broker.cluster.producer().send('orders', to('a', '-'));
  }
  expect((await values('a')).join('')).toBe('11-22-33-');
  expect(requests.mock.calls.filter(([name]) => name === 'OpenWriter')).toHaveLength(1);
});

it.each([1, 2])(
  'doubles nothing if a remembered group begins again, and deletion %i fails',
  async (failing) => {
    const { pool, broker, commit, relay, drained, values, errors } = await newScene();
    let deletions = 0;
    const lost = new Error('the connection has ended');
    const query = (text: string, given: string[]) =>
      text.includes('_settle"') && deletions++ === failing ? Promise.reject(lost) : pool.query(text, given);
    relay(outbox({ query }));
    await commit(to('a', 'old'));
    await drained();
    await broker.cluster.admin.topics.delete('orders');
    await broker.cluster.admin.topics.create({ name: 'orders' });
    // The new group reaches the sequence that the relay remembers.
    await broker.cluster.producer().send('orders', to('a', 'other'));
    await commit(to('a', 'new'));
    await drained();
    expect([await values(), errors]).toEqual([['other', 'new'], [lost]]);
  },
);

it('reads each row of a backlog a few times, with plans that it made for a tiny table', async () => {
  const { pool, commit, relay, drained, values } = await newScene({ max: 1 });
  await commit(to('a', 'tiny'));
  await pool.query('vacuum analyze seriatim_outbox, seriatim_outbox_groups');
  const started = relay();
  await drained();
  await commit(Array.from({ length: 500 }, (_, index) => ({ group: `${index}`, value: '' })));
  await eventually(async () => (await values()).length === 501);
  await started.close();
  await pool.query('select pg_stat_force_next_flush()');
  const { rows } = await pool.query(`select sum(seq_tup_read + idx_tup_fetch)::integer as read
    from pg_stat_user_tables where schemaname = current_schema and relname <> 'seriatim_outbox_relay'`);
  expect(rows[0].read).toBeGreaterThan(500);
  expect(rows[0].read).toBeLessThan(500 * 100);
});

it('works in a schema that was renamed', async () => {
  const { pool, commit, relay, drained, values } = await newScene();
  await pool.query('create schema earlier');
  await outbox(pool, { schema: 'earlier' }).ensure();
  await pool.query('alter schema earlier rename to later');
  const box = outbox(pool, { schema: 'later' });
  await commit(to('a', '1'), 'orders', box);
  relay(box);
  await drained(0, box);
  expect(await values()).toEqual(['1']);
});

it('repeats nothing in a new topic after a pause of the relay', async () => {
  const { pool, broker, commit, expireLease, relay, drained, values } = await newScene();
  let wake: (() => void) | undefined;
  const query = async (text: string, given: string[]) => {
    // The broker answers sooner than the database can say that the lease is lost.
    if (wake !== undefined) await broker.advance('1s');
    const answer = await pool.query(text, given);
    if (text.includes('_mark"')) await new Promise<void>((resolve) => (wake = resolve));
    return answer;
  };
  await commit(to('a', 'deleted'));
  const paused = relay(outbox(Object.create(pool, { query: { value: query } })));
  await eventually(() => wake !== undefined);
  await expireLease();
  relay();
  await drained();
  await broker.cluster.admin.topics.delete('orders');
  await broker.cluster.admin.topics.create({ name: 'orders' });
  wake?.();
  await paused.close();
  expect(await values()).toEqual([]);
});
