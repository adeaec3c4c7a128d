/** Where a read begins, on a whole node. */
import type { ReadOptions } from '@seriatim/client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../src/index.ts';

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
  return { broker, cluster, admin, producer, read, sequences, removed };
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
      expect(await sequences({ last: later.length })).toEqual(later);
      expect(await sequences({ since: timestamp + 1 })).toEqual(later);
      expect(await sequences({ since: new Date(timestamp) })).toEqual([sequence, ...later]);
    }
    expect(await sequences({ last: 50 })).toHaveLength(6);
    expect(await sequences({ after: 0 })).toHaveLength(6);
    expect(await sequences({ group: 'nobody', last: 5 })).toEqual([]);
    expect(removed).toEqual([]);
    await expect(read({ after: 7 })).rejects.toMatchObject({ code: 'OFFSET_OUT_OF_RANGE' });
  });

  it('gives typed values', async () => {
    const { cluster } = await setUp();
    const schema = {
      '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value }) },
    } as const;
    const values = [];
    for await (const { value } of cluster
      .topic('t', { schema })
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
  const since = (await read({}))[4]?.timestamp;
  const messages = await read({ group: undefined, since });
  expect(messages.filter(({ group }) => group === 'g').map(({ sequence }) => sequence)).toEqual([5, 6]);
  expect(messages.length).toBeLessThanOrEqual(4);
});

it.each([
  [{ last: 1, group: undefined }, 'last'],
  [{ after: 1, partition: 0 }, 'after'],
  [{ after: 1, last: 1 }, 'last'],
  [{ from: 'latest', since: 1 }, 'since'],
  [{ last: -1 }, 'last'],
  [{ after: { sequence: 1 } }, 'after.routeEpoch'],
  [{ since: new Date(Number.NaN) }, 'since'],
])('a read with %j is refused', async (options, field) => {
  const { read } = await setUp();
  await expect(read(options as ReadOptions)).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    details: { field },
  });
});
