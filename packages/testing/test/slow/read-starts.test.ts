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
      await expect(read({ after })).rejects.toMatchObject({ code: 'OFFSET_OUT_OF_RANGE' });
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
  });
});

it('a read of a whole topic begins at a time', async () => {
  const { read } = await setUp();
  const time = (await read({}))[4]?.timestamp ?? 0;
  const messages = await read({ group: undefined, from: { time } });
  expect(messages.filter(({ group }) => group === 'g').map(({ sequence }) => sequence)).toEqual([5, 6]);
  expect(messages.length).toBeLessThanOrEqual(4);
});

it('a sequence that a group does not have gives all its messages, before and after it begins', async () => {
  const { broker, producer, follow, sequences } = await setUp();
  const early = follow({ group: 'new', after: 17 });
  await broker.advance('1s');
  for (const value of ['1', '2']) await producer.send('t', { group: 'new', value });
  await broker.advance('1s');
  expect([early, await sequences({ group: 'new', after: 17 })]).toEqual([
    [1, 2],
    [1, 2],
  ]);
});

describe('a read of a deleted group that has moved', () => {
  it('gives only later messages, and counts the deleted ones that it was asked for', async () => {
    const { admin, producer, read, sequences, removed } = await setUp();
    const [, second] = await read({});
    const starts = [{ after: 2 }, { after: second }, { after: 6 }, { last: 3 }, { last: 50 }, {}];
    const fromEach = async () => {
      const results = [];
      for (const start of [...starts, { from: { time: 0 } }])
        results.push([await sequences(start), removed.splice(0)]);
      return results;
    };
    const wanted = (given: number[], counts: number[]) =>
      counts.map((count) => [given, count === 0 ? [] : [count]]);
    await admin.groups.delete('t', 'g');
    expect(await fromEach()).toEqual(wanted([], [4, 4, 0, 3, 6, 6, 0]));
    const { partition } = await producer.send('t', { group: 'g', value: '7' });
    await admin.routes.move('t', ['g'], 1 - partition);
    await producer.send('t', { group: 'g', value: '8' });
    expect(await fromEach()).toEqual(wanted([7, 8], [4, 4, 0, 1, 6, 6, 0]));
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
    'counts the rest at once, and only once, if the deletion overtakes a slow read with %j',
    async (options: Partial<ReadOptions>) => {
      const { broker, cluster, admin, producer } = await setUp();
      const value = 'x'.repeat(10_000);
      await producer.send(
        't',
        Array.from({ length: 194 }, () => ({ group: 'g', value })),
      );
      const onRemoved = vi.fn();
      const messages = cluster.reader().read({ topic: 't', group: 'g', onRemoved, ...options });
      const seen = [(await messages.next()).value?.sequence];
      await admin.groups.delete('t', 'g');
      const reading = (async () => {
        for await (const { sequence } of messages) seen.push(sequence);
      })();
      await broker.advance('1s');
      const rest = 200 - Number(seen.at(-1));
      expect(onRemoved.mock.calls).toEqual([[rest]]);
      await producer.send('t', { group: 'g', value });
      await broker.advance('1s');
      expect([seen.includes(201), onRemoved.mock.calls]).toEqual([!options.untilEnd, [[rest]]]);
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

  it('goes on if it is live, and counts each deleted message once', async () => {
    const { broker, admin, producer, follow, removed } = await setUp();
    const live = follow({ last: 2 });
    await broker.advance('1s');
    await admin.groups.delete('t', 'g');
    const late = follow({ after: 4 });
    await broker.advance('1s');
    await producer.send('t', { group: 'g', value: '7' });
    await broker.advance('1s');
    expect([live, late, removed]).toEqual([[5, 6, 7], [7], [2]]);
  });
});

it('a read ignores fields of the program that it cannot use, with a warning', async () => {
  const { cluster, read, sequences } = await setUp();
  const all = [1, 2, 3, 4, 5, 6];
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  for (const [options, ignored] of [
    [{ from: 'earliest', since: Date.now() }, 'since'],
    [{ from: 'earliest', after: 3 }, 'after'],
    [{ after: 0, last: 1 }, 'last'],
    [{ after: new Date() }, 'after'],
    [{ last: true }, 'last'],
    [{ onRemoved: 'skip' }, 'onRemoved'],
  ] as const) {
    warn.mockClear();
    expect(await sequences(options as Partial<ReadOptions>)).toEqual(all);
    expect(`${warn.mock.calls[0]?.[0]}`).toContain(`option "${ignored}" is ignored`);
  }
  expect(await read({ group: undefined, last: 1 })).toHaveLength(12);
  expect(await read({ partition: 0, after: 5 })).toEqual(await read({ partition: 0 }));
  const typed = cluster
    .topic('t', { schema: ANY })
    .read({ group: 'g', after: 'lunch', since: '2026-01-01' } as never);
  expect((await typed.next()).value).toMatchObject({ value: 1 });
  await typed.return();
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

it('an empty group reads all groups with a warning', async () => {
  const { read } = await setUp();
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  for (const group of ['', null, undefined] as (string | undefined)[]) {
    expect(await read({ group })).toHaveLength(12);
  }
  expect(warn.mock.calls.map(([text]) => text)).toEqual([
    'the option "group" is ignored, because it is empty; the read gives the messages of all groups',
  ]);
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
