import { setTimeout as sleep } from 'node:timers/promises';
import {
  Cluster,
  type Consumer,
  type MessageHandler,
  type NewSubscription,
  OrderedProducer,
  PartitionProducer,
  RejectMessage,
} from '@seriatim/client';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { TestBroker, type TestBrokerOptions } from '../../src/index.ts';

/** A broker with the topic `orders` and its subscription `billing`. */
async function setUp(settings: Partial<NewSubscription> = {}, options: TestBrokerOptions = {}) {
  const broker = await TestBroker.start(options);
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  await cluster.admin.topics.create({ name: 'orders', replicas: 3 });
  const { admin } = cluster;
  await admin.subscriptions.create({ topic: 'orders', name: 'billing', ...settings });
  const producer = new OrderedProducer({ cluster });
  /** `a1` is the value 1 in group a. */
  const send = (...values: string[]) =>
    producer.send(
      'orders',
      values.map((value) => ({ group: value.slice(0, 1), value })),
    );
  const seen: string[] = [];
  const work = (handler: MessageHandler = () => {}): Consumer & { readonly running: Promise<void> } => {
    const consumer = cluster.consumer({ topic: 'orders', subscription: 'billing' });
    for (const name of ['connected', 'failed', 'parked'] as const) consumer.events.on(name, () => {});
    const running = consumer.run((message) => {
      seen.push(message.value.toString());
      return handler(message);
    });
    return Object.assign(consumer, { running });
  };
  const stored = async (...group: [string?]) =>
    (await broker.messages('orders', ...group)).map(({ value }) => `${value}`);
  return { broker, admin, producer, send, work, seen, stored };
}

const failing =
  (value: string): MessageHandler =>
  (message) => {
    if (message.value.toString() === value) throw new Error('no such customer');
  };
const forEver = (): Promise<void> => new Promise(() => {});

afterEach(() => void vi.useRealTimers());

describe('the clock', () => {
  it('stands still, so a failed message comes again only after advance', async () => {
    const { broker, send, work, seen } = await setUp({ maxDeliveries: 5 });
    await send('a1', 'a2');
    work(failing('a1'));
    await broker.advance(0);
    const before = broker.now;
    await sleep(50);
    expect([seen, broker.now]).toEqual([['a1'], before]);
    await broker.advance('700ms');
    expect(seen).toEqual(['a1']);
    await broker.advance(300);
    expect(seen).toEqual(['a1', 'a1']);
  });

  it('waits for handlers that work in real time', async () => {
    const { broker, send, work, seen } = await setUp({ maxDeliveries: 5 });
    await send('a1', 'a2', 'b1');
    work(async (message) => failing('a1')(await sleep(10, message)));
    await broker.advance('16s');
    expect(seen.sort()).toEqual(['a1', 'a1', 'a1', 'a1', 'a1', 'b1']);
    expect(await broker.parked()).toMatchObject([
      { topic: 'orders', subscription: 'billing', group: 'a', waiting: 2, reason: 'no such customer' },
    ]);
  });

  it('goes on without a handler that hangs, and its lease stays', async () => {
    const { broker, send, work, seen } = await setUp({}, { handlerWait: 20 });
    await send('a1');
    work(forEver);
    await broker.advance('1h');
    expect(seen).toEqual(['a1']);
  });

  it('lets close wait for a slow handler, and give up on one that hangs', async () => {
    const { send, work, seen } = await setUp({}, { handlerWait: 30_000 });
    await send('a1');
    const slow = work(() => sleep(30));
    await expect.poll(() => seen, { interval: 1 }).toEqual(['a1']);
    await Promise.all([slow.close(), slow.running]);
    await send('a2');
    const hanging = work(forEver);
    await expect.poll(() => seen, { interval: 1 }).toEqual(['a1', 'a2']);
    void hanging.close({ timeout: 50 });
    await expect(hanging.running).rejects.toMatchObject({ code: 'DEADLINE' });
  });

  it('gives the same times in each run', async () => {
    const once = async (): Promise<number> => {
      const { broker, send } = await setUp();
      const before = broker.now;
      broker.failNext('OVERLOADED', { times: 8 });
      await send('a1');
      return broker.now - before;
    };
    expect(await once()).toBe(await once());
  });

  it('lets a week pass, so that retention removes messages and the consumer goes on', async () => {
    const { broker, send, work, seen, stored } = await setUp();
    await broker.cluster.admin.topics.alter('orders', { retention: `${6 * 86_400_000}ms` });
    work();
    await send('a1');
    await broker.advance('5d');
    expect(await stored()).toEqual(['a1']);
    await broker.advance('2d');
    expect(await stored()).toEqual([]);
    await send('b1');
    await broker.drain();
    expect(seen).toEqual(['a1', 'b1']);
  });

  it('works while the test uses fake timers', async () => {
    vi.useFakeTimers();
    const { broker, send, work } = await setUp();
    await send('a1');
    work(failing('a1'));
    await broker.drain();
    expect(await broker.parked()).toHaveLength(1);
  });

  it.each(['soon', '-1', 1.5, Number.NaN])('refuses the time %s', async (time) => {
    const { broker } = await setUp();
    await expect(broker.advance(time)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  });
});

describe('drain', () => {
  it('parks a failing group after its retries, and continues it after a resolve', async () => {
    const { broker, admin, send, work, seen } = await setUp({ maxDeliveries: 5, backoff: 30_000 });
    await send('a1', 'a2', 'b1');
    work(failing('a1'));
    await broker.drain();
    expect(seen.splice(0).sort()).toEqual(['a1', 'a1', 'a1', 'a1', 'a1', 'b1']);
    await admin.groups.resolve('orders', 'billing', 'a', { type: 'skip' });
    await broker.drain();
    expect([seen, await broker.parked()]).toEqual([['a2'], []]);
  });

  it('waits for dead letters', async () => {
    const { broker, admin, send, work, seen } = await setUp();
    await broker.cluster.admin.topics.create({ name: 'dead' });
    await admin.subscriptions.alter('orders', 'billing', { poisonPolicy: 'skip', deadLetterTopic: 'dead' });
    await send('a1', 'a2');
    work(({ sequence }) => (sequence === 1 ? Promise.reject(new RejectMessage('bad')) : undefined));
    await broker.drain();
    expect(seen).toEqual(['a1', 'a2']);
    expect(await broker.messages('dead')).toHaveLength(1);
  });

  it('waits until the consumer has found new partitions', async () => {
    const { broker, send, work, seen } = await setUp();
    work();
    await broker.advance('1s');
    await broker.cluster.admin.topics.alter('orders', { partitions: 16 });
    await send(...[...'abcdefghijklmnop'].map((group) => `${group}1`));
    await broker.drain();
    expect(seen).toHaveLength(16);
  });

  it('retries messages without a group', async () => {
    const { broker, work, seen } = await setUp({ maxDeliveries: 5 });
    await new PartitionProducer({ cluster: broker.cluster }).send('orders', 0, [{ value: 'x' }]);
    work(failing('x'));
    await broker.drain();
    expect(seen).toHaveLength(5);
  });

  it('returns if a group has moved while it is parked', async () => {
    const { broker, send, work } = await setUp();
    const [{ partition } = { partition: 0 }] = await send('a1');
    work(failing('a1'));
    await broker.drain();
    await broker.cluster.admin.routes.move('orders', ['a'], (partition + 1) % 8);
    await send('a2');
    await broker.drain();
    expect(await broker.parked()).toHaveLength(1);
  });

  it('throws if the test has started no consumer', async () => {
    const { broker, send } = await setUp();
    await send('a1');
    await expect(broker.drain()).rejects.toThrow('no consumer runs');
  });

  it('names the group whose handler hangs', async () => {
    const { broker, send, work } = await setUp({}, { handlerWait: 20 });
    await send('a1');
    work(forEver);
    await expect(broker.drain()).rejects.toThrow(
      'group "a" of subscription billing is not settled after 20 ms',
    );
  });

  it('names the group that a stopped consumer does not take', async () => {
    const { broker, send } = await setUp({}, { handlerWait: 20 });
    const consumer = broker.cluster.consumer({ topic: 'orders', subscription: 'billing' });
    await send('a1');
    for await (const message of consumer) if (message.ack()) consumer.stop();
    await send('b1');
    await expect(broker.drain()).rejects.toThrow('no consumer takes group "b"');
  });
});

describe('failNext', () => {
  it('makes a send fail, and stores nothing', async () => {
    const { broker, send, stored } = await setUp();
    broker.failNext('PERMISSION_DENIED');
    await expect(send('a1')).rejects.toMatchObject({ code: 'PERMISSION_DENIED', outcome: 'not-applied' });
    await send('b1');
    expect(await stored()).toEqual(['b1']);
  });

  it('lets the producer retry until its time is over, or until the fault is removed', async () => {
    const { broker, send, stored } = await setUp();
    const remove = broker.failNext('OVERLOADED', { times: Number.POSITIVE_INFINITY });
    const before = broker.now;
    await expect(send('a1')).rejects.toMatchObject({ outcome: 'not-applied' });
    expect(broker.now - before).toBeGreaterThan(29_000);
    remove();
    broker.failNext('OVERLOADED', { times: 3 });
    await send('b1');
    expect(await stored()).toEqual(['b1']);
  });

  it('affects only the named call, and not the questions of the test', async () => {
    const { broker, admin, send } = await setUp();
    broker.failNext('INTERNAL', { call: 'ListSubscriptions' });
    await Promise.all([send('a1'), broker.parked()]);
    await expect(admin.subscriptions.list()).rejects.toMatchObject({ code: 'INTERNAL' });
  });

  it('refuses wrong arguments', async () => {
    const { broker } = await setUp();
    expect(() => broker.failNext('OOPS' as never)).toThrow('code: "OOPS"');
    expect(() => broker.failNext('INTERNAL', { call: 'Consume' as never })).toThrow('call: "Consume"');
    expect(() => broker.loseAnswer({ times: 0 })).toThrow('times: 0');
  });
});

describe('loseAnswer', () => {
  it('makes the producer retry, and the message is stored once', async () => {
    const { broker, send, stored } = await setUp();
    broker.loseAnswer();
    expect(await send('a1')).toMatchObject([{ sequence: 1, duplicate: true }]);
    expect(await stored('a')).toEqual(['a1']);
  });

  it('gives an unknown outcome if all answers are lost', async () => {
    const { broker, send, stored } = await setUp();
    const remove = broker.loseAnswer({ times: Number.POSITIVE_INFINITY });
    await expect(send('a1')).rejects.toMatchObject({ outcome: 'unknown' });
    expect(await stored()).toEqual(['a1']);
    remove();
    await send('a2');
    expect(await stored()).toEqual(['a1', 'a2']);
  });
});

describe('faults of consumers', () => {
  it('expireLease aborts the signal, and the message comes again', async () => {
    const { broker, send, work, seen } = await setUp();
    await send('a1', 'a2');
    await new Promise<void>((begun) =>
      work(({ signal }) => {
        begun();
        return seen.length > 1
          ? undefined
          : new Promise((end) => signal.addEventListener('abort', () => end()));
      }),
    );
    await expect(broker.expireLease('orders', 'billing', 'b')).rejects.toThrow('no consumer holds group "b"');
    await broker.expireLease('orders', 'billing', 'a');
    await broker.drain();
    expect(seen).toEqual(['a1', 'a1', 'a2']);
  });

  it('crashConsumer gives the unsettled messages to another consumer', async () => {
    const { broker, send, work, seen } = await setUp();
    await send('a1', 'a2');
    const first = work(forEver);
    await expect.poll(() => seen, { interval: 1 }).toEqual(['a1']);
    work();
    await broker.crashConsumer(first);
    expect(seen).toEqual(['a1', 'a1', 'a2']);
    await first.running;
    await first.close();
  });
});

describe('the life of a broker', () => {
  it('a restart keeps messages and progress, and clients go on', async () => {
    const { broker, send, work, seen, stored } = await setUp();
    work();
    await send('a1');
    await broker.drain();
    await Promise.all([send('a2'), broker.restart(), send('a3')]);
    await broker.drain();
    expect([seen, await stored()]).toEqual([
      ['a1', 'a2', 'a3'],
      ['a1', 'a2', 'a3'],
    ]);
  });

  it('close ends running consumers, and later calls fail at once', async () => {
    const { broker, send, work } = await setUp();
    const { running } = work();
    const other = new Cluster(broker.clientOptions).consumer({ topic: 'orders', subscription: 'billing' });
    const otherEnd = other.run(() => {}).catch(String);
    await broker.drain();
    await broker.close();
    await running;
    expect(await otherEnd).toContain('the test broker is closed');
    await expect(send('a1')).rejects.toThrow('the test broker is closed');
  });

  it('close waits for a restart', async () => {
    const { broker, send } = await setUp();
    await Promise.all([broker.restart(), broker.close()]);
    await expect(send('a1')).rejects.toThrow('the test broker is closed');
  });

  it('brokers share nothing', async () => {
    const [one, two] = await Promise.all([setUp(), setUp()]);
    await one.send('a1');
    expect([await one.stored(), await two.stored()]).toEqual([['a1'], []]);
  });
});
