/** `subscriptions.cancel`, against the code of a real node. */
import { once } from 'node:events';
import { type NewSubscription, type NewTopic, Postpone, RejectMessage } from '@seriatim/client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../../src/index.ts';

/** Works until the signal aborts, and then throws its reason, as `fetch` does. */
async function longJob({ signal }: { readonly signal: AbortSignal }): Promise<never> {
  if (!signal.aborted) await once(signal, 'abort');
  throw signal.reason;
}

async function setUp(settings: Partial<NewSubscription> = {}, topic: Partial<NewTopic> = {}) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  const { admin } = cluster;
  const producer = cluster.producer();
  await admin.topics.create({ name: 't', partitions: 1, ...topic });
  await admin.subscriptions.create({ topic: 't', name: 's', ...settings });
  /** The first letter of each value is its group. */
  const send = (values: string) =>
    producer.send(
      't',
      values.split(' ').map((value) => ({ group: value.charAt(0), value })),
    );
  const started: string[] = [];
  const failed: unknown[] = [];
  const consumer = (subscription = 's') => {
    const made = cluster.consumer({ topic: 't', subscription, steps: settings.steps });
    for (const name of ['connected', 'disconnected', 'parked', 'slow'] as const)
      made.events.on(name, () => {});
    made.events.on('failed', ({ error }) => failed.push(error));
    return made;
  };
  /** Values with `!` are long jobs. It notes the others as started too, and finishes them. */
  const work = (): AbortSignal[] => {
    const signals: AbortSignal[] = [];
    void consumer().run((message, step) => {
      started.push(`${message.value}#${message.attempt}`);
      step?.set(`${step.state ?? ''}${message.value}`);
      if (!message.value.includes('!')) return;
      signals.push(message.signal);
      return longJob(message).catch((error) => {
        if (step === undefined) throw error;
      });
    });
    return signals;
  };
  const cancel = async (options?: object, group = 'a') =>
    (await admin.subscriptions.cancel('t', 's', group, options)).cancelled;
  const standing = () => admin.groups.get('t', 's', 'a');
  const lag = async () => (await admin.subscriptions.get('t', 's')).partitions;
  return { broker, admin, producer, send, started, failed, consumer, work, cancel, standing, lag };
}

/** Waits in real time, because virtual time stands still while a handler runs. */
const soon = <Value>(read: () => Value) => expect.poll(read, { timeout: 20_000, interval: 5 });

describe('a cancel of the job that runs', () => {
  it('aborts its signal, counts no failure, and lets the next message follow', async () => {
    const { broker, admin, send, started, failed, work, cancel, standing, lag } = await setUp();
    const signals = work();
    await send('a1! a2 a3 a4');
    await soon(() => started).toEqual(['a1!#1']);
    expect(await cancel({ upTo: 2 })).toBe(2);
    expect(signals[0]?.reason).toMatchObject({ code: 'CANCELLED', details: { group: 'a' } });
    await broker.drain();
    expect([started, failed]).toEqual([['a1!#1', 'a3#1', 'a4#1'], []]);
    expect(await standing()).toMatchObject({ state: 'drained', settledSequence: 4, failures: 0 });
    expect(await lag()).toMatchObject([{ unsettled: 0, lost: 0, groupsBehind: 0 }]);
    expect(await cancel({ upTo: 2 })).toBe(0);
    const actions = await admin.subscriptions.listActions('t', 's');
    expect(actions.map(({ action }) => action)).toEqual(['create']);
  });

  it('stores no step of a handler that ends normally', async () => {
    const { broker, admin, send, started, work, cancel } = await setUp({ steps: true });
    work();
    await send('a1 a2! a3');
    await soon(async () => `${await admin.subscriptions.state('t', 's', 'a')} ${started.length}`).toBe(
      'a1 2',
    );
    expect(await cancel({ upTo: 2 })).toBe(1);
    await broker.drain();
    expect(`${await admin.subscriptions.state('t', 's', 'a')}`).toBe('a1a3');
  });

  it('leaves a later job alone if it covers only settled messages', async () => {
    const { send, started, work, cancel, standing } = await setUp();
    const signals = work();
    await send('a1 a2!');
    await soon(async () => [(await standing()).settledSequence, started.length]).toEqual([1, 2]);
    expect(await cancel({ upTo: 1 })).toBe(0);
    expect([signals[0]?.aborted, (await standing()).state]).toEqual([false, 'held']);
    expect(await cancel()).toBe(1);
  });

  it('gives the other groups of a batch to the handler again, without a failure', async () => {
    const { broker, send, started, failed, consumer, cancel } = await setUp();
    await send('a1 b1 c1');
    void consumer().run(
      async (messages) => {
        started.push(messages.map(({ value, attempt }) => `${value}#${attempt}`).join(' '));
        if (started.length === 1) await longJob(messages[0]);
      },
      { batch: 10 },
    );
    await soon(() => started).toHaveLength(1);
    expect(await cancel({ upTo: 1 }, 'b')).toBe(1);
    await broker.drain();
    expect([started, failed]).toEqual([['a1#1 b1#1 c1#1', 'a1#1 c1#1'], []]);
  });
});

it.each([
  ['parked', new RejectMessage('no')],
  ['delayed', new Postpone('1d')],
  ['delayed', new Error('down')],
])('lets a group continue that is %s after %s', async (state, error) => {
  const { broker, send, started, consumer, cancel, standing } = await setUp({
    backoff: '1h',
    backoffMax: '1h',
  });
  void consumer().run(({ value, attempt }) => {
    if (started.push(`${value}#${attempt}`) === 1) throw error;
  });
  await send('a1 a2');
  await broker.advance('1s');
  expect((await standing()).state).toBe(state);
  expect(await cancel({ upTo: 1 })).toBe(1);
  await broker.advance('1s');
  expect(started).toEqual(['a1#1', 'a2#1']);
  expect(await standing()).toMatchObject({ state: 'drained', failures: 0, why: '' });
});

it('keeps a pause with its reason', async () => {
  const { broker, admin, send, started, work, cancel, standing } = await setUp();
  await send('a1 a2');
  await admin.subscriptions.pause('t', 's', { group: 'a', why: 'audit' });
  work();
  expect(await cancel({ upTo: 1 })).toBe(1);
  await broker.advance('1m');
  expect([started, await standing()]).toMatchObject([[], { state: 'paused', why: 'audit' }]);
  await admin.subscriptions.resume('t', 's', { group: 'a' });
  await broker.drain();
  expect(started).toEqual(['a2#1']);
});

it('without upTo takes what the group has now, in this subscription only, also after a restart', async () => {
  const { broker, admin, send, started, consumer, work, cancel, lag } = await setUp();
  await admin.subscriptions.create({ topic: 't', name: 'ledger' });
  await send('a1 b1 a2');
  expect([await cancel(), await cancel({}, 'unknown')]).toEqual([2, 0]);
  await send('a3');
  expect(await lag()).toMatchObject([{ unsettled: 2 }]);
  await broker.restart();
  work();
  const ledger: string[] = [];
  void consumer('ledger').run(({ value }) => void ledger.push(`${value}`));
  await broker.drain();
  expect([started.sort(), ledger.sort()]).toEqual([
    ['a3#1', 'b1#1'],
    ['a1', 'a2', 'a3', 'b1'],
  ]);
});

it('wakes a sleeping group, and leaves it able to sleep again', async () => {
  const { broker, admin, send, started, work, cancel } = await setUp(
    {},
    { groupTtl: '1s', cleanupInterval: '5s' },
  );
  const isAsleep = async () => (await admin.routes.get('t', 'a')).asleep;
  await admin.subscriptions.delete('t', 's');
  await send('a1 a2');
  await broker.advance('5m');
  await admin.subscriptions.create({ topic: 't', name: 's', start: 'earliest' });
  expect(await isAsleep()).toBe(true);
  expect(await cancel({ upTo: 1 })).toBe(1);
  work();
  await broker.advance('5m');
  expect([started, await isAsleep()]).toEqual([['a2#1'], true]);
});

it("leaves the new messages of a group that began again, if it gets the old receipt's epoch", async () => {
  const topic = { groupTtl: '1s', cleanupInterval: '5s', retention: '1m' };
  const { broker, send, cancel } = await setUp({}, topic);
  const [, old] = await send('a1 a2');
  const options = { upTo: 1, routeEpoch: old?.routeEpoch };
  expect(await cancel({ ...options, upTo: 2 })).toBe(2);
  await broker.advance('1h');
  expect(await broker.messages('t')).toEqual([]);
  // The group stays awake until a consumer has read past its messages.
  const idle = broker.cluster.consumer({ topic: 't', subscription: 's' });
  void idle.run(() => {});
  await broker.advance('1h');
  await idle.close();
  expect(await cancel(options)).toBe(0);
  const [fresh] = await send('a3');
  expect(fresh?.sequence).toBe(1);
  expect(await cancel(options)).toBe(0);
  expect(await cancel({ upTo: 1, routeEpoch: fresh?.routeEpoch })).toBe(1);
});

it('gives the next job to another worker if the cancelled handler ignores its signal', async () => {
  const { broker, send, cancel, consumer, work, started } = await setUp();
  await send('a1');
  const first = consumer();
  first.run(() => new Promise(() => {})).catch(() => {});
  await broker.advance('1s');
  await send('a2');
  await cancel({ upTo: 1 });
  await broker.advance('2s');
  work();
  await broker.advance('5s');
  expect(started).toEqual(['a2#1']);
  first.abort();
});

it('reports no failure for a job that a close has cut short', async () => {
  const { broker, send, consumer, failed } = await setUp();
  await send('a1');
  const worker = consumer();
  const end = worker.run(longJob, { close: '1s' }).catch(({ code }) => code);
  await broker.advance('1s');
  void worker.close();
  await broker.advance('2s');
  expect([await end, failed]).toEqual(['DEADLINE', []]);
});

it('cancels nothing for a wrong argument', async () => {
  const { send, cancel, lag } = await setUp();
  await send('a1 a2');
  const codeOf = (options: object, group?: string) => cancel(options, group).catch(({ code }) => code);
  for (const upTo of [0, undefined, null, '', 'first', 1.5, Number.NaN])
    expect(await codeOf({ upTo }), `${upTo}`).toBe('INVALID_ARGUMENT');
  for (const options of [null, Promise.resolve({ upTo: 1 }), new Map([['upTo', 1]])])
    expect(await codeOf(options)).toBe('INVALID_ARGUMENT');
  expect(await codeOf({ upto: 1 })).toBe('INVALID_ARGUMENT');
  expect(await codeOf({ upTo: -1 })).toBe('INVALID_REQUEST');
  expect(await codeOf({ routeEpoch: 1 })).toBe('INVALID_REQUEST');
  expect(await codeOf({ upTo: 3 })).toBe('SEQUENCE_OUT_OF_RANGE');
  expect(await codeOf({ upTo: 1 }, 'b')).toBe('UNKNOWN_GROUP');
  expect(await codeOf({}, '')).toBe('INVALID_GROUP');
  expect(await lag()).toMatchObject([{ unsettled: 2 }]);
  expect([await cancel({ upTo: 1n }), await cancel({ upTo: '2' })]).toEqual([1, 1]);
});

it('repeats a cancel whose answer was lost only if it names a sequence', async () => {
  const { broker, send, cancel, standing } = await setUp();
  await send('a1 a2');
  broker.loseAnswer({ call: 'CancelMessages' });
  expect(await cancel({ upTo: 1 })).toBe(0);
  expect((await standing()).settledSequence).toBe(1);
  broker.loseAnswer({ call: 'CancelMessages' });
  await expect(cancel()).rejects.toMatchObject({ outcome: 'unknown' });
});

it('ends a waiting call, and each later wait, until a rewind delivers the message', async () => {
  const { broker, admin, producer, consumer, cancel, standing } = await setUp({ steps: true });
  const call = (id: string) =>
    producer.call('t', 's', { group: 'a', value: id }, { id }).then(String, (error) => error);
  const calls = [call('one'), call('two'), call('silent')];
  await soon(async () => (await standing().catch(() => null))?.lastSequence).toBe(3);
  await cancel({ upTo: 1 });
  const cancelled = { code: 'CANCELLED', stepOutcome: 'not-committed', details: { settled: true } };
  expect(await calls[0]).toMatchObject(cancelled);
  void consumer().run(({ value }, step) => {
    if (`${value}` !== 'silent') step.reply(value);
  });
  expect(await Promise.all(calls.slice(1))).toMatchObject([
    'two',
    { code: 'NO_REPLY', stepOutcome: 'committed' },
  ]);
  await broker.restart();
  expect(await call('one')).toMatchObject(cancelled);
  await admin.groups.rewind('t', 's', 'a', 1, { state: 'keep' });
  expect(await call('one')).toBe('one');
});

it("ends a step's timer that a cancelled message was to end, and keeps the others", async () => {
  const { broker, admin, producer, send, started, consumer, cancel } = await setUp({ steps: true });
  void consumer().run(({ value }, step) => {
    started.push(`${value}`);
    if (`${value}` !== 'a1') return;
    for (const name of ['ended', 'kept']) step.setTimer(name, { after: '1h', value: name });
  });
  await send('a1');
  await broker.advance('1s');
  await admin.subscriptions.pause('t', 's', { group: 'a' });
  await producer.send('t', { group: 'a', value: 'a2', timers: { ended: null } });
  await send('a3');
  expect(await cancel({ upTo: 2 })).toBe(1);
  await admin.subscriptions.resume('t', 's', { group: 'a' });
  await broker.advance('2h');
  expect(started).toEqual(['a1', 'a3', 'kept']);
});

it('does not pass the deaths of a cancelled message on to the next one', async () => {
  const { broker, send, started, consumer, work, cancel } = await setUp();
  await send('a1 a2');
  const dying = consumer();
  const taken = await dying[Symbol.asyncIterator]().next();
  expect(`${taken.value?.value}`).toBe('a1');
  await broker.crashConsumer(dying);
  await broker.advance('5s');
  expect(await cancel({ upTo: 1 })).toBe(1);
  work();
  await broker.drain();
  expect(started).toEqual(['a2#1']);
});
