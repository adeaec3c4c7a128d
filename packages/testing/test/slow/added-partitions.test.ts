import { OrderedProducer, Reader, type ReadOptions } from '@seriatim/client';
import { describe, expect, it } from 'vitest';
import { TestBroker } from '../../src/index.ts';

/** A topic with one partition, and one message of the group `g` in it. */
async function setUp(broker: TestBroker) {
  const { cluster } = broker;
  const { admin } = cluster;
  const producer = new OrderedProducer({ cluster });
  await admin.topics.create({ name: 't', partitions: 1 });
  await producer.send('t', { group: 'g', value: 'old' });
  const read = (options: Partial<ReadOptions>) => new Reader({ cluster }).read({ topic: 't', ...options });
  return {
    admin,
    read,
    /** Adds this partition, moves the group there, and sends a message. */
    grow: async (partition: number): Promise<void> => {
      await admin.topics.alter('t', { partitions: partition + 1 });
      await admin.routes.move('t', ['g'], partition);
      await producer.send('t', { group: 'g', value: `in ${partition}` });
    },
    follow: async (options: Partial<ReadOptions>) => {
      const seen: string[] = [];
      const ended = (async () => {
        for await (const { value } of read(options)) seen.push(value.toString());
      })().catch((error: unknown) => error);
      await broker.advance('1s');
      return { seen, ended };
    },
  };
}

describe('a Reader while partitions are added', () => {
  it.each<[Partial<ReadOptions>, string[]]>([
    [{}, ['old', 'in 1', 'in 2']],
    [{ from: 'latest' }, ['in 1', 'in 2']],
    [{ group: 'g' }, ['old', 'in 1', 'in 2']],
    [{ group: 'g', from: 'latest' }, ['in 1', 'in 2']],
    [{ partition: 0 }, ['old']],
  ])('with %j gives %j', async (options, expected) => {
    await using broker = await TestBroker.start();
    const { grow, follow } = await setUp(broker);
    const { seen } = await follow(options);
    for (const partition of [1, 2]) {
      await grow(partition);
      await broker.advance('6s');
    }
    expect(seen).toEqual(expected);
  });

  it('looks again after a look has failed, and after a restart', async () => {
    await using broker = await TestBroker.start();
    const { grow, follow } = await setUp(broker);
    const { seen } = await follow({});
    broker.failNext('INTERNAL', { call: 'DescribeTopic' });
    await grow(1);
    await broker.restart();
    await broker.advance('12s');
    expect(seen).toEqual(['old', 'in 1']);
  });

  it('ends with untilEnd where the topic ended at the start', async () => {
    await using broker = await TestBroker.start();
    const { grow, read } = await setUp(broker);
    const messages = read({ untilEnd: true });
    await messages.next();
    await grow(1);
    await broker.advance('6s');
    expect(await messages.next()).toEqual({ done: true, value: undefined });
  });

  it('fails when the topic is deleted', async () => {
    await using broker = await TestBroker.start();
    const { admin, follow } = await setUp(broker);
    const { ended } = await follow({});
    await admin.topics.delete('t');
    await broker.advance('12s');
    expect(await ended).toMatchObject({ code: 'UNKNOWN_TOPIC' });
  });

  it('stops looking when the read ends', async () => {
    await using broker = await TestBroker.start();
    const { admin, read } = await setUp(broker);
    for await (const _first of read({})) break;
    broker.failNext('INTERNAL', { call: 'DescribeTopic' });
    await broker.advance('12s');
    // The fault is still there, so the reader has made no call.
    await expect(admin.topics.get('t')).rejects.toMatchObject({ code: 'INTERNAL' });
  });
});
