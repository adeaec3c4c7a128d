/** `run` with `messagesPerTask`, against the code of a real node. */
import {
  type ConsumedMessage,
  type Consumer,
  type NewSubscription,
  RejectMessage,
  type TaskHandler,
  type TaskOptions,
} from '@seriatim/client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../../src/index.ts';

const sequencesOf = (messages: readonly ConsumedMessage[]): number[] => messages.map((one) => one.sequence);
const range = (first: number, last: number): number[] =>
  Array.from({ length: last - first + 1 }, (_, index) => first + index);
const forever = (): Promise<void> => new Promise(() => {});

async function setUp(settings: Partial<NewSubscription> = {}, partitions = 1) {
  const broker = await TestBroker.start({ handlerWait: 30 });
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  await cluster.admin.topics.create({ name: 't', partitions });
  await cluster.admin.subscriptions.create({ ...settings, topic: 't', name: 's' });
  const producer = cluster.producer();
  const send = (group: string, count: number, value = ''): Promise<unknown> =>
    Promise.all(range(1, count).map(() => producer.send('t', { group, value })));
  /** Of all workers: the sequences of each task, and each failure as sequence/attempt. */
  const tasks: number[][] = [];
  const failed: string[] = [];
  const start = (
    options: TaskOptions,
    handler: (...given: [...Parameters<TaskHandler>, Consumer]) => void | Promise<void> = () => {},
  ) => {
    const worker = cluster.consumer({ topic: 't', subscription: 's' });
    worker.events.on('failed', ({ sequence, attempt }) => failed.push(`${sequence}/${attempt}`));
    worker.events.on('parked', () => {});
    const end = worker.run((messages) => {
      tasks.push(sequencesOf(messages));
      return handler(messages, worker);
    }, options);
    return { worker, end };
  };
  return { broker, send, start, tasks, failed };
}

describe('the size of a task', () => {
  it('is full while the group has a backlog, and does not wait for more', async () => {
    const { broker, send, start, tasks } = await setUp();
    await send('a', 250);
    start({ messagesPerTask: 100 });
    await broker.drain();
    await send('a', 1);
    await broker.drain();
    expect(tasks).toEqual([range(1, 100), range(101, 200), range(201, 250), [251]]);
  });

  it('is full for slow handlers and more groups than handlers, which take turns', async () => {
    const { broker, send, start, tasks } = await setUp({}, 3);
    for (const group of range(1, 12)) await send(`g${group}`, 60);
    const running: (() => void)[] = [];
    const groups: string[][] = [];
    start({ messagesPerTask: 20, concurrency: 2 }, (messages) => {
      groups.push([...new Set(messages.map(({ group }) => group))]);
      return new Promise((resolve) => running.push(resolve));
    });
    for (let round = 0; round < 18; round++) {
      await broker.advance(250);
      expect(running).toHaveLength(2);
      for (const end of running.splice(0)) end();
    }
    expect(tasks.map(({ length }) => length)).toEqual(Array(36).fill(20));
    expect(groups.flat()).toHaveLength(36);
    expect(new Set(groups.slice(0, 18).flat()).size).toBe(12);
  });

  it('is full even if it is larger than an ordinary delivery', async () => {
    const { broker, send, start, tasks } = await setUp();
    await send('a', 10, 'x'.repeat(64 * 1024));
    await broker.advance(10);
    start({ messagesPerTask: 10 });
    await broker.drain();
    expect(tasks).toEqual([range(1, 10)]);
  });

  it('stays below 4 MiB', async () => {
    const { broker, send, start, tasks } = await setUp();
    let release = (): void => {};
    start({ messagesPerTask: 100 }, ([{ sequence }]) =>
      sequence === 1 ? new Promise((resolve) => (release = resolve)) : undefined,
    );
    await send('a', 1);
    await broker.advance(0);
    await send('a', 9, 'x'.repeat(512 * 1024));
    await broker.advance(10);
    release();
    await broker.drain();
    expect(tasks).toEqual([[1], range(2, 8), [9, 10]]);
  });

  it('may be 1, and the handler may change its array', async () => {
    const { broker, send, start, tasks } = await setUp();
    await send('a', 2);
    start({ messagesPerTask: 1 }, (messages) => void messages.pop());
    await broker.drain();
    expect(tasks).toEqual([[1], [2]]);
  });

  it.each([0, 1.5, 1_025, '10'])('is refused if it is %j', async (size) => {
    const { start } = await setUp();
    await expect(start({ messagesPerTask: size as number }).end).rejects.toMatchObject({
      code: 'INVALID_ARGUMENT',
      details: { field: 'messagesPerTask' },
    });
  });
});

describe('a task that does not succeed', () => {
  it('fails its first message that is not acknowledged, which then comes alone', async () => {
    const { broker, send, start, tasks, failed } = await setUp();
    await send('a', 6);
    const attempts: number[] = [];
    start({ messagesPerTask: 5 }, async (messages) => {
      attempts.push(Math.max(...messages.map(({ attempt }) => attempt)));
      if (tasks.length > 1) return;
      messages[1]?.ack();
      throw new Error('no');
    });
    await broker.drain();
    expect(tasks).toEqual([range(1, 5), [3], [4, 5, 6]]);
    expect([failed, attempts]).toEqual([['3/1'], [1, 2, 1]]);
  });

  it.each([
    ['throws', () => Promise.reject(new Error('no'))],
    ['rejects', () => Promise.reject(new RejectMessage('never'))],
    ['hangs', forever],
  ])('blames only the bad message if the handler %s before any message is done', async (_how, fail) => {
    const { broker, send, start, tasks } = await setUp({ maxDeliveries: 1 });
    await send('a', 9);
    start({ messagesPerTask: 5, handlerTimeout: '1s' }, (messages) =>
      sequencesOf(messages).includes(4) ? fail() : undefined,
    );
    await broker.advance('5s');
    expect(tasks).toEqual([range(1, 5), [1], [2], [3], [4]]);
    expect(await broker.parked()).toMatchObject([{ group: 'a', headSequence: 4 }]);
  });

  it('is full again after its messages have come one by one', async () => {
    const { broker, send, start, tasks } = await setUp({ maxDeliveries: 1 });
    await send('a', 6);
    start({ messagesPerTask: 3 }, async () => {
      if (tasks.length === 1) throw new Error('once');
    });
    await broker.drain();
    expect(tasks).toEqual([[1, 2, 3], [1], [2], [3], [4, 5, 6]]);
  });

  it('rejects the first message that is not acknowledged', async () => {
    const { broker, send, start } = await setUp();
    await send('a', 5);
    start({ messagesPerTask: 5 }, ([first]) => {
      first.ack();
      throw new RejectMessage('never');
    });
    await broker.drain();
    expect(await broker.parked()).toMatchObject([{ group: 'a', headSequence: 2, reason: 'never' }]);
  });

  it('fails nothing if all its messages are acknowledged', async () => {
    const { broker, send, start, tasks, failed } = await setUp();
    await send('a', 4);
    start({ messagesPerTask: 2 }, (messages) => {
      messages[1]?.ack();
      throw new Error('late');
    });
    await broker.drain();
    expect(tasks.flat()).toEqual([1, 2, 3, 4]);
    expect(failed).toEqual(['2/1', '4/1']);
  });

  it('acknowledges nothing after a message that the handler has failed itself', async () => {
    const { broker, send, start, tasks } = await setUp();
    await send('a', 3);
    start({ messagesPerTask: 3 }, ([first]) => void (tasks.length === 1 && first.nack()));
    await broker.drain();
    expect(tasks).toEqual([[1, 2, 3], [1], [2, 3]]);
  });

  it('aborts the signals of all its messages at the time limit', async () => {
    const { broker, send, start, tasks, failed } = await setUp();
    await send('a', 3);
    let late: ConsumedMessage[] = [];
    start({ messagesPerTask: 3, handlerTimeout: '1s' }, async (messages) => {
      if (tasks.length > 1) return;
      late = messages;
      messages[0].ack();
      await forever();
    });
    await broker.advance('5s');
    expect(late.map(({ signal }) => signal.reason?.code)).toEqual(Array(3).fill('DEADLINE'));
    expect([tasks, failed]).toEqual([[[1, 2, 3], [2], [3]], ['2/1']]);
  });

  it('aborts the signals of all its messages when its lease is lost', async () => {
    const { broker, send, start, tasks } = await setUp();
    await send('a', 3);
    let release = (): void => {};
    let lost: ConsumedMessage[] = [];
    start({ messagesPerTask: 3 }, (messages) => {
      if (tasks.length > 1) return;
      lost = messages;
      return new Promise((resolve) => (release = resolve));
    });
    await broker.advance(10);
    await broker.expireLease('t', 's', 'a');
    expect(lost.map(({ signal }) => signal.aborted)).toEqual([true, true, true]);
    release();
    await broker.drain();
    expect(tasks).toEqual([[1, 2, 3], [1], [2], [3]]);
  });
});

it('keeps a group whose waiting messages are only one more task', async () => {
  const { broker, send, start } = await setUp();
  const counters: number[] = [];
  let release = (): void => {};
  start({ messagesPerTask: 50 }, ([{ token }]) =>
    counters.push(token.counter) === 1 ? new Promise((resolve) => (release = resolve)) : undefined,
  );
  await send('a', 1);
  await broker.advance(0);
  await send('a', 40);
  await broker.advance(500);
  release();
  await broker.drain();
  expect(counters).toEqual([counters[0], counters[0]]);
});

it('ends its running task when it closes, and gives the rest back without blame', async () => {
  const { broker, send, start, tasks } = await setUp();
  await send('a', 7);
  const { end } = start({ messagesPerTask: 3 }, async (_messages, worker) => void worker.close());
  await end;
  start({ messagesPerTask: 4 });
  await broker.drain();
  expect(tasks).toEqual([range(1, 3), range(4, 7)]);
});

describe('a crash during a task', () => {
  it('makes the messages of one task come alone, and then tasks are full again', async () => {
    const { broker, send, start, tasks } = await setUp();
    await send('a', 9);
    const { worker } = start({ messagesPerTask: 3 }, forever);
    await broker.advance(10);
    await broker.crashConsumer(worker);
    start({ messagesPerTask: 3 });
    await broker.drain();
    expect(tasks).toEqual([[1, 2, 3], [1], [2], [3], [4, 5, 6], [7, 8, 9]]);
  });

  it('keeps them alone if their worker gives the group back', async () => {
    const { broker, send, start, tasks } = await setUp();
    await send('a', 8);
    const { worker } = start({ messagesPerTask: 4 }, forever);
    await broker.advance(10);
    await broker.crashConsumer(worker);
    // It stops before the second message arrives.
    start({ messagesPerTask: 4 }, ([first], closing) => void first.ackAndWait().then(() => closing.close()));
    await broker.advance(100);
    start({ messagesPerTask: 4 });
    await broker.drain();
    expect(tasks).toEqual([range(1, 4), [1], [2], [3], [4], range(5, 8)]);
  });

  it.each([1, 3])('parks only the message that kills workers, with %i of them', async (count) => {
    const { broker, send, start } = await setUp({ maxDeliveries: 3 });
    await Promise.all([send('deadly', 60), send('slow', 60)]);
    let crashes = 0;
    let found = false;
    const release: (() => void)[] = [];
    const begin = (): void => {
      const { end } = start({ messagesPerTask: 50 }, (messages, worker) => {
        if (messages[0].group === 'slow') return found ? undefined : new Promise((go) => release.push(go));
        if (!sequencesOf(messages).includes(40)) return;
        crashes++;
        worker.abort();
        return void end.then(begin);
      });
    };
    for (const _ of range(1, count)) begin();
    // The slow handler outlasts each crash of its worker, unless it blocks the only suspect left.
    for (let round = 0; round < 20 && !found; round++) {
      const before = crashes;
      await broker.advance('5s');
      if (crashes === before) for (const go of release.splice(0)) go();
      found = (await broker.parked()).length > 0;
    }
    expect(await broker.parked()).toMatchObject([{ group: 'deadly', headSequence: 40 }]);
    // One in the task, and six of the message alone.
    expect(crashes).toBe(1 + 6);
  });
});
