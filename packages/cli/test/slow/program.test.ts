import { Buffer } from 'node:buffer';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { gzipSync } from 'node:zlib';
import type { Server } from '@grpc/grpc-js';
import { OrderedProducer } from '@seriatim/client';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { FakeBroker } from '../../../client/test/support/fake-broker.ts';
import { FakeBalance, serveFake } from '../../../client/test/support/fake-server.ts';
import { run } from '../../src/program.ts';
import { giveView } from '../commands/given-view.ts';
import { Sink } from '../sink.ts';

let broker: FakeBroker;
let balance: FakeBalance;
let server: Server;
let endpoint: string;
let directory: string;

/** Runs a command against the fake broker. */
async function seriatim(...argv: string[]) {
  const stdout = new Sink();
  const stderr = new Sink();
  const code = await run(argv, { stdout, stderr, env: { SERIATIM_ENDPOINTS: endpoint } });
  const lines = (): Record<string, unknown>[] =>
    stdout.text
      .split('\n')
      .filter((line) => line !== '')
      .map((line) => JSON.parse(line) as Record<string, unknown>);
  return { code, out: stdout.text, err: stderr.text, lines };
}

function fileOf(name: string, lines: readonly string[]): string {
  const path = join(directory, name);
  const text = `${lines.join('\n')}\n`;
  writeFileSync(path, name.endsWith('.gz') ? gzipSync(text) : text);
  return path;
}

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'seriatim-cli-'));
});
beforeEach(async () => {
  server?.forceShutdown();
  broker = new FakeBroker(['unbound']);
  balance = new FakeBalance();
  const fake = await serveFake(broker, 0, balance);
  server = fake.server;
  endpoint = `127.0.0.1:${fake.port}`;
  broker.addresses[0] = endpoint;
});
afterAll(() => {
  server.forceShutdown();
  rmSync(directory, { recursive: true });
});

describe('seriatim topic', () => {
  it('makes, lists, describes and deletes', async () => {
    const made = await seriatim('topic', 'create', 't', '--partitions', '2', '--replicas', '1', '--json');
    expect(made.code).toBe(0);
    expect(made.lines()).toEqual([
      {
        name: 't',
        id: 1,
        partitions: 2,
        replicas: 1,
        retentionMs: 0,
        retentionBytes: 0,
        groupsMax: 2_000_000,
        groupTtlMs: 86_400_000,
        cleanupIntervalMs: 1_800_000,
        autoBalance: 0,
        holdTimers: 0,
        idWindowMs: 600_000,
        compress: 0,
        kept: [],
      },
    ]);
    expect((await seriatim('topic', 'list')).out).toContain('t\t2\t1\tfor ever');
    const described = await seriatim('topic', 'describe', 't', '--json');
    expect(described.lines()[0]).toMatchObject({
      topic: { name: 't' },
      partitions: [{ partition: 0 }, { partition: 1 }],
    });
    const shown = (await seriatim('topic', 'describe', 't')).out;
    expect(shown).toContain('node 1');
    expect(shown).toMatch(/0 of 2,000,000 groups awake; asleep: 0\..* It stays for ever/);
    expect((await seriatim('topic', 'delete', 't', '--yes')).code).toBe(0);
    const gone = await seriatim('topic', 'describe', 't', '--json');
    expect(gone).toMatchObject({ code: 1, out: '' });
    expect(gone.err).toMatch(/UNKNOWN_TOPIC: /);
  });

  it('fails where the broker refuses', async () => {
    expect(await seriatim('topic', 'create', 't', '--partitions', '0')).toMatchObject({ code: 1 });
    await seriatim('topic', 'create', 't', '--partitions', '1');
    const again = await seriatim('topic', 'create', 't', '--partitions', '1', '--replicas', '1');
    expect(again.code).toBe(1);
    expect(again.err).toContain('TOPIC_EXISTS');
  });
});

describe('seriatim produce and read', () => {
  const lines = Array.from({ length: 1500 }, (_, index) =>
    JSON.stringify({ group: `g${index % 7}`, seq: Math.floor(index / 7) + 1, note: 'ü' }),
  );

  it.each(['plain.ndjson', 'packed.ndjson.gz'])(
    'sends each line of %s and gives it back byte for byte in order',
    async (name) => {
      broker.createTopic('t', 3);
      const produced = await seriatim(
        'produce',
        't',
        '--file',
        fileOf(name, lines),
        '--group-field',
        'group',
        '--json',
      );
      expect(produced.err).toBe('');
      expect(produced.code).toBe(0);
      const [tally] = produced.lines();
      expect(tally).toMatchObject({ sent: 1500, acknowledged: 1500, failed: 0, duplicates: 0, groups: 7 });
      expect(Object.keys(tally ?? {})).toEqual([
        'sent',
        'acknowledged',
        'failed',
        'duplicates',
        'groups',
        'seconds',
      ]);
      const back = (await seriatim('read', 't', '--until-end')).lines();
      expect(back).toHaveLength(1500);
      expect(back.map(({ value }) => value).sort()).toEqual([...lines].sort());
      for (const { value, sequence, group } of back) {
        expect(JSON.parse(value as string)).toMatchObject({ seq: sequence, group });
      }
      expect(Object.keys(back[0] ?? {})).toEqual([
        'partition',
        'offset',
        'group',
        'sequence',
        'timestamp',
        'key',
        'value',
      ]);
    },
  );

  it('reads one partition, one group, from an offset', async () => {
    broker.createTopic('t', 3);
    await seriatim(
      'produce',
      't',
      '--file',
      fileOf('p.ndjson', lines.slice(0, 70)),
      '--group-field',
      'group',
    );
    const none = await seriatim('read', 't', '--group', 'nope', '--until-end');
    expect(none).toMatchObject({ code: 0, out: '', err: 'no messages of group nope\n' });
    const group = (await seriatim('read', 't', '--group', 'g3', '--until-end')).lines();
    expect(group.map(({ sequence }) => sequence)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
    const tail = (await seriatim('read', 't', '--partition', '1', '--from', '15', '--until-end')).lines();
    expect(tail.map(({ offset }) => offset)).toEqual([15, 16, 17, 18, 19]);
  });

  it('gives bytes that are no text as base64', async () => {
    broker.createTopic('t', 1);
    const line = Buffer.concat([
      Buffer.from('{"group":"a","x":"'),
      Buffer.from([0xff, 0xfe]),
      Buffer.from('"}\n'),
    ]);
    const producer = new OrderedProducer({ endpoints: [endpoint] });
    await producer.send('t', { group: 'a', value: line.subarray(0, -1) });
    await producer.close();
    const [back] = (await seriatim('read', 't', '--until-end')).lines();
    expect(back?.['valueBase64']).toBe(line.subarray(0, -1).toString('base64'));
    expect(back).not.toHaveProperty('value');
  });

  it('shows headers, as of dead letters', async () => {
    broker.createTopic('t', 1);
    const producer = new OrderedProducer({ endpoints: [endpoint] });
    const headers = [{ name: 'seriatim-dead-letter-reason', value: 'no number' }];
    await producer.sendOrderedMessages('t', [{ group: 'g', value: 'v', headers }]);
    await producer.close();
    const [back] = (await seriatim('read', 't', '--until-end')).lines();
    expect(back).toMatchObject({ headers, value: 'v' });
  });

  it('stores nothing of a file with a message that is too large', async () => {
    broker.createTopic('t', 1);
    const path = fileOf('large.ndjson', [...lines.slice(0, 600), `{"group":"a","x":"${'x'.repeat(2e6)}"}`]);
    const produced = await seriatim('produce', 't', '--file', path, '--group-field', 'group');
    expect(produced).toMatchObject({
      code: 1,
      out: expect.stringMatching(/^0 messages stored/),
    });
    expect(produced.err).toMatch(/^error: MESSAGE_TOO_LARGE: line 601: /m);
    expect(broker.partition('t', 0).records).toEqual([]);
  });

  it('stops at a line that it does not understand and says which', async () => {
    broker.createTopic('t', 1);
    const path = fileOf('bad.ndjson', [...lines.slice(0, 600), '{"group":', ...lines.slice(600)]);
    const produced = await seriatim('produce', 't', '--file', path, '--group-field', 'group', '--json');
    expect(produced.code).toBe(1);
    expect(produced.err).toMatch(/line 601 is not JSON/);
    expect(produced.lines()[0]).toMatchObject({ sent: 0, acknowledged: 0 });
    const missing = await seriatim('produce', 't', '--file', path, '--group-field', 'nothing', '--json');
    expect(missing.err).toMatch(/line 1 has no field nothing; it has: group, seq, note/);
    const nowhere = await seriatim(
      'produce',
      't',
      '--file',
      join(directory, 'none'),
      '--group-field',
      'group',
    );
    expect(nowhere.code).toBe(1);
    expect(nowhere.err).toMatch(/ENOENT/);
  });

  it('counts what failed and says why', async () => {
    const path = fileOf('few.ndjson', lines.slice(0, 3));
    const produced = await seriatim('produce', 'nowhere', '--file', path, '--group-field', 'group', '--json');
    expect(produced.code).toBe(1);
    expect(produced.lines()[0]).toMatchObject({ sent: 3, acknowledged: 0, failed: 3 });
    expect(produced.err).toMatch(/UNKNOWN_TOPIC/);
  });

  it('says which lines failed, and keeps them', async () => {
    broker.createTopic('t', 2);
    const path = fileOf('some.ndjson', ['{"g":"a"}', '', '{"g":"b"}', '{"g":"a","n":2}']);
    await seriatim('produce', 't', '--group', 'a', '--value', 'first');
    broker.partition('t', broker.route('t', 'a').partition).leader = -1;
    const failed = join(directory, 'failed.ndjson');
    const from = ['produce', 't', '--file', path, '--group-field', 'g'];
    const produced = await seriatim(...from, '--failed', failed, '--timeout', '2s');
    expect(produced.code).toBe(1);
    expect(produced.out).toMatch(/^1 message stored in 1 group, .* 2 FAILED$/m);
    expect(produced.err).toMatch(/^line 1, group a: NO_LEADER: .*\nline 4, group a: NO_LEADER: .*\nerror: /);
    expect(readFileSync(failed, 'utf8')).toBe('{"g":"a"}\n{"g":"a","n":2}\n');
    expect(await seriatim(...from, '--failed', path)).toMatchObject({ code: 2 });
  });

  it('closes its producer and shows the counts when a group is too long', async () => {
    broker.createTopic('t', 1);
    const close = vi.spyOn(OrderedProducer.prototype, 'close');
    onTestFinished(() => close.mockRestore());
    const path = fileOf('long.ndjson', [JSON.stringify({ group: 'g'.repeat(300) })]);
    const produced = await seriatim('produce', 't', '--file', path, '--group-field', 'group', '--json');
    expect(close).toHaveBeenCalledOnce();
    expect(produced.code).toBe(1);
    expect(produced.err).toMatch(/^error: INVALID_GROUP/);
    expect(produced.lines()[0]).toMatchObject({ sent: 0, failed: 0 });
  });
});

describe('seriatim route and cluster', () => {
  it('shows routes', async () => {
    broker.createTopic('t', 2);
    const path = fileOf('routes.ndjson', ['{"g":"a"}', '{"g":"b"}', '{"g":"ab"}', '{"g":"a"}']);
    await seriatim('produce', 't', '--file', path, '--group-field', 'g');
    const [route] = (await seriatim('route', 'get', 't', 'a', '--json')).lines();
    expect(route).toEqual({
      topic: 't',
      group: 'a',
      partition: 0,
      epoch: 1,
      leader: 1,
      lastSequence: 2,
      lastAccess: 1_700_000_000_000,
      pinned: false,
      asleep: false,
    });
    const listed = (await seriatim('route', 'list', 't', '--prefix', 'a', '--json')).lines();
    expect(listed.map(({ group }) => group)).toEqual(['a', 'ab']);
    expect((await seriatim('route', 'list', 't', '--partition', '1')).out).toMatch(/^b\t1\t/m);
    const none = await seriatim('route', 'get', 't', 'zzz');
    expect(none.code).toBe(1);
    expect(none.err).toContain('UNKNOWN_GROUP');
  });

  it('tells sleeping groups from those that are awake, and moves them last', async () => {
    broker.createTopic('t', 1);
    const path = fileOf('asleep.ndjson', ['{"g":"a"}', '{"g":"b"}', '{"g":"c"}']);
    await seriatim('produce', 't', '--file', path, '--group-field', 'g');
    broker.asleep.add('a').add('b');
    expect((await seriatim('route', 'get', 't', 'a', '--json')).lines()).toMatchObject([{ asleep: true }]);
    expect((await seriatim('route', 'list', 't')).out).toMatch(/^b\t.*\tasleep\nc\t.*\tawake$/m);
    expect((await seriatim('route', 'list', 't', '--awake', '--json')).lines()).toMatchObject([
      { group: 'c' },
    ]);
    expect((await seriatim('topic', 'describe', 't')).out).toContain(
      '1 of 2,000,000 groups awake; asleep: 2.',
    );
    await seriatim('route', 'move', 't', '--from', '0', '--count', '2', '--to', '1');
    expect(balance.moves).toMatchObject([{ groups: ['c', 'a'] }]);
  });

  it('shows the traffic, plans moves and makes them', async () => {
    const rates = { bytesPerSecond: 9_000, messagesPerSecond: 80 };
    const partition = { partition: 1, ...rates, percentOfMean: 130, code: '' };
    const moves = ['a', 'b', 'c'].map((group, at) => ({ group, fromPartition: 1, toPartition: at % 2 }));
    balance.traffic = { partitions: [partition], groups: [{ group: 'a', partition: 1, ...rates }], moves };
    expect((await seriatim('route', 'stats', 't')).out).toMatch(
      /^1\t9 kB\/s\t80\t130$.*^Group.*^a\t1\t9 kB/ms,
    );
    const large = { ...partition, partition: 0, bytesPerSecond: 50_000, percentOfMean: 70 };
    balance.traffic = { ...balance.traffic, partitions: [large, partition] };
    expect((await seriatim('route', 'stats', 't')).err).toMatch(/leaves out groups/);
    const young = { ...partition, bytesPerSecond: 0, messagesPerSecond: 0, code: 'NOT_READY' };
    balance.traffic = { ...balance.traffic, partitions: [young, partition] };
    expect((await seriatim('route', 'stats', 't')).out).toMatch(
      /^1\tno figures yet\tunknown\t–\n1\t9 kB\/s\t80\t–$/m,
    );
    balance.traffic = { ...balance.traffic, partitions: [young] };
    expect(await seriatim('route', 'stats', 't')).toMatchObject({
      out: '',
      err: expect.stringMatching(/30 s/),
    });
    balance.traffic = { ...balance.traffic, partitions: [partition] };
    const [stats] = (await seriatim('route', 'stats', 't', '--json')).lines();
    expect(stats).toEqual({ topic: 't', partitions: [partition], groups: balance.traffic.groups });
    const [plan] = (await seriatim('route', 'rebalance', 't', '--dry-run', '--json')).lines();
    expect(plan).toEqual({ topic: 't', moves });
    expect(balance.moves).toEqual([]);
    expect((await seriatim('route', 'rebalance', 't')).code).toBe(0);
    expect(balance.moves).toEqual([
      { topic: 't', toPartition: 0, groups: ['a', 'c'] },
      { topic: 't', toPartition: 1, groups: ['b'] },
    ]);
  });

  it('moves some groups of a partition, and leaves out those that are pinned', async () => {
    broker.createTopic('t', 1);
    const path = fileOf('some.ndjson', ['{"g":"a"}', '{"g":"b"}', '{"g":"c"}', '{"g":"d"}']);
    await seriatim('produce', 't', '--file', path, '--group-field', 'g');
    broker.pinned.add('b');
    const { code, err } = await seriatim('route', 'move', 't', '--from', '0', '--count', '2', '--to', '1');
    expect([code, err]).toEqual([0, '2 groups now in partition 1\n']);
    expect(balance.moves).toEqual([{ topic: 't', toPartition: 1, groups: ['a', 'c'] }]);
  });

  it('moves nothing while the traffic of a partition is not known', async () => {
    const unknown = { partition: 1, bytesPerSecond: 0, messagesPerSecond: 0, percentOfMean: 0 };
    balance.traffic = { partitions: [{ ...unknown, code: 'NOT_READY' }], groups: [], moves: [] };
    const { code, err } = await seriatim('route', 'rebalance', 't');
    expect([code, err]).toEqual([1, expect.stringContaining('partition 1: no figures yet')]);
  });

  it('sends lines from standard input as they come', async () => {
    broker.createTopic('t', 1);
    const input = new PassThrough();
    const spy = vi.spyOn(process, 'stdin', 'get').mockReturnValue(input as unknown as typeof process.stdin);
    onTestFinished(() => spy.mockRestore());
    const done = seriatim('produce', 't', '--file', '-', '--group-field', 'g');
    input.write('{"g":"a"}\n');
    await expect.poll(() => broker.topic('t').partitions[0]?.records.length).toBe(1);
    input.end();
    expect((await done).code).toBe(0);
  });

  it('warns of two replicas', async () => {
    broker.addresses.push(endpoint);
    const { err } = await seriatim('topic', 'create', 't', '--partitions', '1', '--replicas', '2');
    expect(err).toContain('Use 3 replicas');
  });

  it('shows the cluster', async () => {
    broker.createTopic('t', 1);
    giveView('GetOverview', { overview: { findings: [], nodes: [] } });
    const [status] = (await seriatim('cluster', 'status', '--json')).lines();
    expect(status).toEqual({
      nodes: [{ id: 1, address: endpoint, alive: true, pid: process.pid, version: '', commit: '' }],
      meta: { leader: 1, term: 1 },
      partitions: [{ topic: 't', partition: 0, leader: 1, term: 1, replicas: [1], highWatermark: 0 }],
    });
    const { out } = await seriatim('status');
    expect(out).toMatch(/^1\t.*\tup\t\d+\t1 partition and the meta shard\tunknown$.*^t\t0\t0\t/ms);
  });
});

describe('seriatim bench', () => {
  it('measures, reads back and checks', async () => {
    const small = ['--messages', '3000', '--groups', '50', '--partitions', '2', '--json'];
    const closed = await seriatim('bench', ...small);
    expect(closed.code).toBe(0);
    const [report] = closed.lines();
    expect(report).toMatchObject({
      produce: { latencyMs: { p50: expect.any(Number), p99: expect.any(Number), p999: expect.any(Number) } },
      read: { messagesPerSecond: expect.any(Number) },
      orderViolations: 0,
      cpuSeconds: { client: expect.any(Number), nodes: [expect.any(Number)] },
      rssBytes: { client: expect.any(Number), nodes: [expect.any(Number)] },
    });
    expect(broker.topics.size).toBe(0);
    const open = await seriatim('bench', '--messages', '200', '--rate', '2000', '--topic', 'kept', '--json');
    expect(open.code).toBe(0);
    expect(open.lines()[0]).toMatchObject({ orderViolations: 0 });
    expect(broker.topics.has('kept')).toBe(true);
  });

  it('counts what is missing, doubled or out of order', async () => {
    broker.createTopic('t', 1);
    const records = broker.partition('t', 0).records;
    const push = records.push.bind(records);
    let seen = 0;
    // A broker that forgets one record in the middle.
    records.push = (...given) => (++seen === 500 ? records.length : push(...given));
    const spoiled = await seriatim('bench', '--messages', '1000', '--groups', '10', '--topic', 't', '--json');
    expect(spoiled.code).toBe(1);
    expect(spoiled.lines()[0]?.['orderViolations']).toBeGreaterThan(0);
  });
});
