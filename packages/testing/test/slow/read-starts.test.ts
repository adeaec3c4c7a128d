/** Where a read begins, on a whole node. */
import { Readable } from 'node:stream';
import type { ReadOptions } from '@seriatim/client';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { TestBroker } from '../../src/index.ts';

const ANY = {
  '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value }) },
} as const;

/** The group `g` has the messages 1 to 6, a minute apart, and moves after the third. */
async function setUp() {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  const { admin } = cluster;
  await admin.topics.create({ name: 't', partitions: 2 });
  const producer = cluster.producer();
  for (let number = 1; number <= 6; number++) {
    const [{ partition }] = await producer.send('t', [
      { group: 'g', value: `${number}` },
      { group: 'other', value: '0' },
    ]);
    if (number === 3) await admin.routes.move('t', ['g'], 1 - partition);
    await broker.advance('1m');
  }
  const removed: number[] = [];
  const onRemoved = (count: number): void => void removed.push(count);
  const read = async (options: Partial<ReadOptions>) => {
    const messages = [];
    const all = { topic: 't', group: 'g', untilEnd: true, onRemoved, ...options };
    for await (const message of cluster.reader().read(all)) messages.push(message);
    return messages;
  };
  const sequences = async (options: Partial<ReadOptions>) => (await read(options)).map((one) => one.sequence);
  /** Returns the list that gets the sequences. */
  const follow = (options: Partial<ReadOptions>): number[] => {
    const seen: number[] = [];
    const messages = cluster.reader().read({ topic: 't', group: 'g', onRemoved, ...options });
    const collect = async () => {
      for await (const { sequence } of messages) seen.push(sequence);
    };
    // The read fails when the broker closes.
    collect().catch(() => {});
    return seen;
  };
  return { broker, cluster, admin, producer, follow, read, sequences, removed };
}

describe('a read of a group that has moved', () => {
  it('begins after each sequence, at each time, and with each number of last messages', async () => {
    const { read, sequences, removed } = await setUp();
    const all = await read({});
    expect(new Set(all.map(({ partition }) => partition)).size).toBe(2);
    for (const message of all) {
      const { sequence, timestamp } = message;
      const later = [1, 2, 3, 4, 5, 6].slice(sequence);
      expect(await sequences({ after: sequence })).toEqual(later);
      expect(await sequences({ after: message })).toEqual(later);
      expect(await sequences({ after: `${message.routeEpoch}:${sequence}` })).toEqual(later);
      expect(await sequences({ last: later.length })).toEqual(later);
      expect(await sequences({ from: { time: timestamp + 1 } })).toEqual(later);
      expect(await sequences({ from: { time: new Date(timestamp) } })).toEqual([sequence, ...later]);
    }
    expect(await sequences({ last: 50 })).toHaveLength(6);
    expect(await sequences({ after: 0 })).toHaveLength(6);
    expect(await sequences({ group: 'nobody', last: 5 })).toEqual([]);
    expect(removed).toEqual([]);
    const { routeEpoch } = all[5];
    for (const after of [
      { routeEpoch, sequence: 7 },
      { routeEpoch: routeEpoch + 1, sequence: 2 },
    ])
      await expect(read({ after })).rejects.toMatchObject({ code: 'READ_RESET' });
  });

  it('gives typed values', async () => {
    const { cluster } = await setUp();
    const values = [];
    for await (const { value } of cluster
      .topic('t', { schema: ANY })
      .read({ group: 'g', last: 2, untilEnd: true }))
      values.push(value);
    expect(values).toEqual([5, 6]);
  });

  it('reports what retention has removed', async () => {
    const { broker, admin, producer, sequences, removed } = await setUp();
    // The timer keeps the group from ending with its messages.
    await producer.send('t', { group: 'g', value: '7', timers: { late: { after: '10d', value: 'x' } } });
    await admin.topics.alter('t', { retention: '1m' });
    await broker.advance('10m');
    await admin.topics.alter('t', { retention: 0 });
    expect(await sequences({ after: 2 })).toEqual([]);
    await producer.send('t', { group: 'g', value: '8' });
    for (const start of [{ after: 4 }, { last: 3 }, {}, { after: 7 }])
      expect(await sequences(start)).toEqual([8]);
    expect(removed).toEqual([5, 3, 2, 7]);
    for (const start of [{}, { after: 0 }, { last: 3 }, { from: { time: 0 } }, { after: 7 }])
      expect(await sequences({ ...start, onRemoved: undefined })).toEqual([8]);
    await expect(sequences({ after: 4, onRemoved: undefined })).rejects.toMatchObject({
      code: 'OFFSET_OUT_OF_RANGE',
      details: { removed: 3 },
    });
  });
});

it('a read of a whole topic begins at a time', async () => {
  const { cluster, read } = await setUp();
  const time = (await read({}))[4]?.timestamp ?? 0;
  const messages = [];
  for await (const one of cluster.reader().read({ topic: 't', from: { time }, untilEnd: true }))
    messages.push(one);
  expect(messages.filter(({ group }) => group === 'g').map(({ sequence }) => sequence)).toEqual([5, 6]);
  expect(messages.length).toBeLessThanOrEqual(4);
});

it('a sequence that a group does not have gives a reset, before and after the group begins', async () => {
  const { broker, producer, follow, sequences } = await setUp();
  const onReset = vi.fn();
  const early = follow({ group: 'new', after: 17, onReset });
  await broker.advance('1s');
  for (const value of ['1', '2']) await producer.send('t', { group: 'new', value });
  await broker.advance('1s');
  expect([early, await sequences({ group: 'new', after: 17, onReset })]).toEqual([
    [1, 2],
    [1, 2],
  ]);
  expect(onReset.mock.calls).toMatchObject([[{ reason: 'ended' }], [{ reason: 'replaced' }]]);
});

describe('a read of a deleted group that has moved', () => {
  it('gives only later messages, and fails if the reader has deleted ones', async () => {
    const { admin, producer, read, sequences, removed } = await setUp();
    const [, second] = await read({});
    const starts = [{ last: 3 }, { last: 50 }, {}, { from: { time: 0 } }];
    const check = async (given: number[], counts: number[]) => {
      for (const [at, start] of starts.entries()) {
        expect([await sequences(start), removed.splice(0)]).toEqual([given, counts[at] ? [counts[at]] : []]);
        expect(await sequences({ ...start, onRemoved: undefined })).toEqual(given);
      }
      for (const after of [2, second, second.position, 6]) {
        await expect(read({ after })).rejects.toMatchObject({
          code: 'READ_RESET',
          details: { reason: 'deleted' },
        });
        expect(await sequences({ after, onRemoved: undefined, onReset: () => {} })).toEqual(given);
      }
    };
    await admin.groups.delete('t', 'g');
    await check([], [3, 6, 6, 0]);
    const { partition } = await producer.send('t', { group: 'g', value: '7' });
    await admin.routes.move('t', ['g'], 1 - partition);
    await producer.send('t', { group: 'g', value: '8' });
    await check([7, 8], [1, 6, 6, 0]);
    expect([await sequences({ last: 1 }), await sequences({ after: 7 }), removed]).toEqual([[8], [8], []]);
  });

  it('counts the deleted messages at once for a follower from the start, and only once', async () => {
    const { broker, admin, producer, follow, removed } = await setUp();
    await admin.groups.delete('t', 'g');
    const seen = follow({ from: 'earliest' });
    await broker.advance('1s');
    expect(removed).toEqual([6]);
    await producer.send('t', { group: 'g', value: '7' });
    await broker.advance('1s');
    expect([seen, removed]).toEqual([[7], [6]]);
  });

  it.each([{}, { after: 2 }].flatMap((start) => [true, false].map((untilEnd) => ({ ...start, untilEnd }))))(
    'gets one reset at once if the deletion overtakes a slow read with %j',
    async (options: Partial<ReadOptions>) => {
      const { broker, cluster, admin, producer } = await setUp();
      const value = 'x'.repeat(10_000);
      await producer.send(
        't',
        Array.from({ length: 194 }, () => ({ group: 'g', value })),
      );
      const onReset = vi.fn();
      const messages = cluster.reader().read({ topic: 't', group: 'g', onReset, ...options });
      const seen = [(await messages.next()).value?.sequence];
      await admin.groups.delete('t', 'g');
      const reading = (async () => {
        for await (const { sequence } of messages) seen.push(sequence);
      })();
      await broker.advance('1s');
      expect(onReset.mock.calls).toMatchObject([[{ reason: 'deleted' }]]);
      await producer.send('t', { group: 'g', value });
      await broker.advance('1s');
      expect([seen.includes(201), onReset.mock.calls.length]).toEqual([!options.untilEnd, 1]);
      await messages.return();
      await reading;
    },
  );

  it('fails if onRemoved rejects', async () => {
    const { admin, read } = await setUp();
    await admin.groups.delete('t', 'g');
    const onRemoved = () => Promise.reject(new Error('socket closed'));
    await expect(read({ last: 1, onRemoved })).rejects.toThrow('socket closed');
  });

  it('gives all messages if the deletion had an unknown option', async () => {
    const { admin, sequences } = await setUp();
    await expect(admin.groups.delete('t', 'g', { dryRun: true } as never)).rejects.toMatchObject({
      code: 'INVALID_ARGUMENT',
      details: { field: 'dryRun' },
    });
    expect(await sequences({})).toHaveLength(6);
    expect(await admin.groups.delete('t', 'g', { timeout: '5s', why: 'x' })).toMatchObject({ existed: true });
  });

  it('fails at once if it is live, unless it has onReset', async () => {
    const { broker, cluster, admin, producer, follow, removed } = await setUp();
    const live = follow({ last: 2, onReset: () => {} });
    const failure = cluster
      .reader()
      .read({ topic: 't', group: 'g', from: 'latest' })
      .next()
      .catch(({ code }) => code);
    await broker.advance('1s');
    await admin.groups.delete('t', 'g');
    expect(await failure).toBe('READ_RESET');
    await producer.send('t', { group: 'g', value: '7' });
    await broker.advance('1s');
    expect([live, removed]).toEqual([[5, 6, 7], []]);
  });
});

it('a read refuses each option that it would have to ignore', async () => {
  const { broker, cluster } = await setUp();
  const typed = cluster.topic('t', { schema: ANY });
  const group = 'g';
  const onRemoved = () => {};
  for (const [options, field] of [
    [{ group: '' }, 'group'],
    [{ group: null }, 'group'],
    [{ group: undefined }, 'group'],
    [{ groupId: undefined }, 'groupId'],
    [{ group, since: 1 }, 'since'],
    [{ group, from: 'earliest', after: 3 }, 'after'],
    [{ group, from: { time: 0, zone: 'UTC' } }, 'from.zone'],
    [{ group, after: 0, last: 1 }, 'last'],
    [{ group, after: 'lunch' }, 'after'],
    [{ group, after: 'p0:1:1:a' }, 'after'],
    [{ group, last: true }, 'last'],
    [{ group, onRemoved: 'skip' }, 'onRemoved'],
    [{ last: 1 }, 'last'],
    [{ partition: 0, after: 5 }, 'after'],
    [{ onRemoved }, 'onRemoved'],
    [{ group, partition: 0, onRemoved }, 'onRemoved'],
  ] as [object, string][]) {
    for (const read of [() => cluster.reader().read({ topic: 't', ...options }), () => typed.read(options)])
      await expect(read().next()).rejects.toMatchObject({ code: 'INVALID_ARGUMENT', details: { field } });
  }
  await expect(typed.read({ topic: 'other' } as never).next()).rejects.toMatchObject({
    details: { field: 'topic' },
  });
  for (const empty of ['', null, undefined])
    await expect(broker.messages('t', empty as string)).rejects.toMatchObject({
      details: { field: 'group' },
    });
});

it('each message has a position, and onPosition needs no other option', async () => {
  const { read, sequences } = await setUp();
  const onPosition = vi.fn();
  await read({ last: 2, onPosition });
  expect(await sequences({ after: onPosition.mock.calls[0]?.[0] })).toEqual([5, 6]);
  expect(await sequences({ after: (await read({}))[4]?.position })).toEqual([6]);
});

it('a read from an offset beyond the end fails', async () => {
  const { read } = await setUp();
  const options = { partition: 0, from: 99, onRemoved: undefined };
  await expect(read(options)).rejects.toMatchObject({ code: 'OFFSET_OUT_OF_RANGE' });
});

it.each([
  [{ time: new Date(Number.NaN) }, 'from.time'],
  [{ time: '2026-01-01' }, 'from.time'],
  [{}, 'from'],
])('a read from %j is refused', async (from, field) => {
  const { read } = await setUp();
  await expect(read({ from } as ReadOptions)).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    details: { field },
  });
});

it.each(['messages', 'batches', 'typed values'])('a quiet follower of %s can be ended', async (kind) => {
  const { broker, cluster } = await setUp();
  const options = { topic: 't', group: 'g', last: 0 };
  const open = () => {
    if (kind === 'typed values') return cluster.topic('t', { schema: ANY }).read(options);
    return kind === 'batches' ? cluster.reader().readBatches(options) : cluster.reader().read(options);
  };
  const iterator = open();
  const waiting = iterator.next();
  const streams = [undefined, new Error('gone')].map((error) => {
    const stream = Readable.from(open()).on('error', () => {});
    return { error, stream, closed: new Promise((resolve) => stream.resume().on('close', resolve)) };
  });
  await broker.advance('1s');
  expect([await iterator.return(), await waiting]).toMatchObject([{ done: true }, { done: true }]);
  for (const { error, stream, closed } of streams) {
    stream.destroy(error);
    await closed;
    expect(stream.closed).toBe(true);
  }
});
