/** What operators can do with groups that wait, against the code of a real node. */
import { type NewSubscription, type NewTopic, Postpone, RejectMessage } from '@seriatim/client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../../src/index.ts';
import { keepAwake } from './keep-awake.ts';

/** The topic t with the subscription s. The topic full has no room for another group. */
async function setUp(settings: Partial<NewSubscription> = {}, topic: Partial<NewTopic> = {}) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  const { topics, subscriptions, groups } = cluster.admin;
  const producer = cluster.producer();
  await topics.create({ name: 't', partitions: 1, ...topic });
  await topics.create({ name: 'full', partitions: 1, groupsMax: 1 });
  await producer.send('full', { group: 'x', value: 'x' });
  await keepAwake(cluster, 'full', 'x');
  await subscriptions.create({ topic: 't', name: 's', ...settings });
  /** The first letter of each value is its group. */
  const send = (values: string) =>
    producer.send(
      't',
      values.split(' ').map((value) => ({ group: value.charAt(0), value })),
    );
  const consumer = () => {
    const made = cluster.consumer({ topic: 't', subscription: 's', steps: settings.steps });
    for (const name of ['connected', 'disconnected', 'failed', 'parked'] as const)
      made.events.on(name, () => {});
    return made;
  };
  const waiting = async (options = {}) => {
    const all = [];
    for await (const group of groups.listWaiting('t', 's', options)) all.push(group);
    return all;
  };
  return { broker, cluster, subscriptions, groups, send, consumer, waiting };
}

const STEPS = { steps: true, emitsTo: ['full'] };

describe.each(['postponed', 'paused', 'in a paused subscription', 'blocked'])(
  'a group that is %s',
  (kind) => {
    it.each([
      [{ type: 'retry' }, 0, ['a1', 'a2']],
      [{ type: 'skip' }, 1, ['a2']],
      [{ type: 'replace', value: 'new' }, 0, ['new', 'a2']],
      [{ type: 'discard' }, 2, []],
    ] as const)('can be resolved with %j', async (resolution, settled, expected) => {
      const { broker, subscriptions, groups, send, consumer } = await setUp(kind === 'blocked' ? STEPS : {});
      const handled: string[] = [];
      let postpones = kind === 'postponed';
      void consumer().run(({ value }, step) => {
        if (`${value}` !== 'a0' && postpones) throw new Postpone('1h');
        if (`${value}` !== 'a0') handled.push(`${value}`);
        else step?.emit('full', { group: 'y', value: 'y' });
      });
      await send('a0');
      await broker.advance('20s');
      const place = kind === 'paused' ? { group: 'a' } : {};
      if (kind.includes('paused')) await subscriptions.pause('t', 's', place);
      await send('a1 a2');
      await broker.advance('1s');
      postpones = false;
      const wrongHead = groups.resolve('t', 's', 'a', resolution, { headSequence: 1 });
      await expect(wrongHead).rejects.toMatchObject({ code: 'HEAD_CHANGED' });
      const resolve = (options = {}) => groups.resolve('t', 's', 'a', resolution, options);
      const refusal = { code: 'GROUP_NOT_PARKED' };
      await expect(resolve({ headSequence: 2, parkedOnly: true })).rejects.toMatchObject(refusal);
      if (kind !== 'postponed') await expect(resolve()).rejects.toMatchObject(refusal);
      expect(`${Buffer.from((await groups.get('t', 's', 'a')).headValue)}`).toBe('a1');
      const head = kind === 'postponed' ? {} : { headSequence: 2 };
      expect(await resolve(head)).toEqual({ settled, waiting: 2 - settled });
      await broker.advance('1s');
      expect(handled).toEqual(kind === 'postponed' ? expected : []);
      if (kind.includes('paused')) await subscriptions.resume('t', 's', place);
      if (kind === 'blocked') await groups.discardSends('t', 's', 'a');
      await send('a3');
      await broker.advance('1s');
      expect(handled).toEqual([...expected, 'a3']);
      expect((await subscriptions.get('t', 's')).partitions).toMatchObject([{ unsettled: 0, lost: 0 }]);
    });
  },
);

it('resolves no group that flows, and no paused one without a message', async () => {
  const { broker, subscriptions, groups, send, consumer } = await setUp();
  await send('a1');
  const skip = (headSequence: number) => groups.resolve('t', 's', 'a', { type: 'skip' }, { headSequence });
  await expect(skip(1)).rejects.toMatchObject({ code: 'GROUP_NOT_PARKED' });
  await expect(groups.discardSends('t', 's', 'a')).rejects.toMatchObject({ code: 'GROUP_NOT_PARKED' });
  void consumer().run(() => {});
  await broker.drain();
  await subscriptions.pause('t', 's', { group: 'a' });
  await expect(skip(2)).rejects.toMatchObject({ code: 'GROUP_NOT_PARKED' });
});

it('delivers a replacement that lies behind a backlog of other groups', async () => {
  const { broker, cluster, subscriptions, groups, send, consumer } = await setUp();
  await subscriptions.pause('t', 's');
  for (let at = 0; at < 64; at++)
    await cluster.producer().send('t', { group: `g${at}`, value: 'x'.repeat(65_536) });
  await send('a1 a2');
  await groups.resolve('t', 's', 'a', { type: 'replace', value: 'new' }, { headSequence: 1 });
  const handled: string[] = [];
  void consumer().run(({ group, value }) => void (group === 'a' && handled.push(`${value}`)));
  await subscriptions.resume('t', 's');
  await broker.drain();
  expect(handled).toEqual(['new', 'a2']);
});

it('refuses to repeat the skip of a parked head in a paused subscription', async () => {
  const { broker, subscriptions, groups, send, consumer } = await setUp();
  void consumer().run(() => Promise.reject(new RejectMessage('broken')));
  await send('a1 a2');
  await broker.advance('1s');
  await subscriptions.pause('t', 's');
  const skip = () => groups.resolve('t', 's', 'a', { type: 'skip' });
  expect(await skip()).toEqual({ settled: 1, waiting: 1 });
  await expect(skip()).rejects.toMatchObject({ code: 'GROUP_NOT_PARKED' });
});

describe('a repeated call without a head', () => {
  const refusal = { code: 'GROUP_NOT_PARKED', message: expect.stringContaining('might repeat') };

  describe.each([
    ['parked', new RejectMessage('broken')],
    ['postponed', new Postpone('1h')],
  ])('for a head that was %s', (_, error) => {
    it.each([{ type: 'skip' }, { type: 'replace', value: 'new' }, { type: 'discard' }] as const)(
      'leaves the next, postponed message alone: %j',
      async (resolution) => {
        const { broker, groups, send, consumer, waiting } = await setUp();
        void consumer().run(({ value }) => {
          if (`${value}` !== 'new') throw `${value}` === 'a1' ? error : new Postpone('1h');
        });
        await send('a1 b1');
        await broker.advance('1s');
        await groups.resolve('t', 's', 'a', resolution);
        await send('a2');
        await broker.restart();
        await broker.advance('10s');
        await expect(groups.resolve('t', 's', 'a', resolution)).rejects.toMatchObject(refusal);
        expect(await waiting({ prefix: 'a' })).toMatchObject([{ kind: 'postponed', headSequence: 2 }]);
        await groups.resolve('t', 's', 'a', resolution, { headSequence: 2 });
        await groups.resolve('t', 's', 'b', resolution);
        await broker.advance('1s');
        expect(await waiting()).toEqual([]);
      },
    );
  });

  it('leaves a message alone that is postponed in the next partition of the group', async () => {
    const { broker, cluster, groups, send, consumer, waiting } = await setUp({}, { partitions: 2 });
    void consumer().run(() => Promise.reject(new Postpone('1h')));
    const [{ partition }] = await send('a1');
    await broker.advance('1s');
    await cluster.admin.routes.move('t', ['a'], 1 - partition);
    await send('a2');
    const skip = () => groups.resolve('t', 's', 'a', { type: 'skip' });
    await skip();
    await broker.advance('5s');
    await expect(skip()).rejects.toMatchObject(refusal);
    expect(await waiting()).toMatchObject([{ kind: 'postponed', partition: 1 - partition, headSequence: 2 }]);
  });

  it('can retry a postponed message again', async () => {
    const { broker, groups, send, consumer } = await setUp();
    let calls = 0;
    void consumer().run(() => Promise.reject(new Postpone('1h', `call ${++calls}`)));
    await send('a1');
    for (let round = 0; round < 2; round++) {
      await broker.advance('1s');
      await groups.resolve('t', 's', 'a', { type: 'retry' });
    }
    await broker.advance('1s');
    expect(calls).toBe(3);
  });
});

it('resolves postponed messages without a group only on request, and not by a repeat', async () => {
  const { broker, cluster, groups, consumer, waiting } = await setUp({}, { partitions: 2 });
  for (const partition of [0, 1]) await cluster.partitionProducer().send('t', partition, [{ value: 'x' }]);
  void consumer().run(({ partition }) =>
    Promise.reject(partition === 0 ? new RejectMessage('broken') : new Postpone('1h')),
  );
  await broker.advance('1s');
  const discard = (options = {}) =>
    groups.resolve('t', 's', '', { type: 'discard' }, { headSequence: 1, ...options });
  expect(await discard()).toMatchObject({ settled: 1 });
  await expect(discard()).rejects.toMatchObject({ code: 'GROUP_NOT_PARKED' });
  expect(await waiting()).toMatchObject([{ kind: 'postponed', partition: 1, waiting: 1 }]);
  expect(await discard({ parkedOnly: false })).toMatchObject({ settled: 1 });
  expect(await waiting()).toEqual([]);
});

it('discards a postponed group that has moved only after a pause', async () => {
  const { broker, cluster, subscriptions, groups, send, consumer } = await setUp({}, { partitions: 2 });
  void consumer().run(() => Promise.reject(new Postpone('1h')));
  const [{ partition }] = await send('a1');
  await broker.advance('1s');
  await cluster.admin.routes.move('t', ['a'], 1 - partition);
  await send('a2');
  const discard = () => groups.resolve('t', 's', 'a', { type: 'discard' });
  await expect(discard()).rejects.toMatchObject({ code: 'GROUP_NOT_PARKED' });
  await subscriptions.pause('t', 's', { group: 'a' });
  expect(await discard()).toEqual({ settled: 2, waiting: 0 });
});

it('shows and discards a send that is stuck in a later stay, after a reset', async () => {
  const { broker, cluster, subscriptions, groups, send, consumer, waiting } = await setUp(STEPS, {
    partitions: 2,
  });
  const handled: string[] = [];
  void consumer().run(({ value }, step) => {
    if (handled.push(`${value}`) === 2) step.emit('full', { group: 'y', value: 'y' });
  });
  const [{ partition }] = await send('a1');
  await broker.drain();
  await cluster.admin.routes.move('t', ['a'], 1 - partition);
  await send('a2');
  await broker.advance('20s');
  await subscriptions.reset('t', 's', 'earliest', { state: 'keep' });
  await broker.advance('20s');
  expect(await waiting()).toMatchObject([{ kind: 'blocked', partition: 1 - partition }]);
  expect(await groups.get('t', 's', 'a')).toMatchObject({ partition, steps: { stuckSend: { group: 'y' } } });
  expect(await groups.discardSends('t', 's', 'a')).toBe(1);
  await broker.advance('20s');
  expect(handled).toEqual(['a1', 'a2', 'a1', 'a2']);
});

it('skips the message of a handler that hangs, after a pause', async () => {
  const { broker, subscriptions, groups, send, consumer } = await setUp();
  const handled: string[] = [];
  await send('a1 a2');
  void consumer().run(async ({ value, signal }) => {
    if (`${value}` === 'a1') await new Promise((resolve) => signal.addEventListener('abort', resolve));
    else handled.push(`${value}`);
  });
  await broker.advance('1s');
  await subscriptions.pause('t', 's', { group: 'a', why: 'hangs' });
  await groups.resolve('t', 's', 'a', { type: 'skip' }, { headSequence: 1 });
  expect(await groups.get('t', 's', 'a')).toMatchObject({
    state: 'paused',
    why: 'hangs',
    settledSequence: 1,
  });
  await subscriptions.resume('t', 's', { group: 'a' });
  await broker.advance('1s');
  expect(handled).toEqual(['a2']);
});

it('lists the four kinds with their causes, and only parked groups as parked', async () => {
  const { broker, cluster, subscriptions, groups, send, consumer, waiting } = await setUp(STEPS, {
    partitions: 2,
  });
  void consumer().run(({ group }, step) => {
    if (group === 'a') throw new RejectMessage('broken');
    if (group === 'c') throw new Postpone('1h', 'closed');
    if (group === 'd') step.emit('full', { group: 'y', value: 'y' });
  });
  await send('a1 b1 c1 c2 d1 e1');
  await broker.advance('20s');
  await subscriptions.pause('t', 's', { group: 'b', why: 'audit' });
  const stuckSend = { topic: 'full', group: 'y', messages: 1 };
  const all = await waiting();
  expect(all).toMatchObject([
    { group: 'a', kind: 'parked', reason: 'broken', headSequence: 1, waiting: 1, failures: 1 },
    { group: 'b', kind: 'paused', reason: 'audit', waiting: 0, stuckSend: null },
    { group: 'c', kind: 'postponed', reason: 'closed', waiting: 2 },
    { group: 'd', kind: 'blocked', reason: expect.stringContaining('"y" of full'), stuckSend },
  ]);
  expect(all[2].untilMs - all[2].sinceMs).toBeCloseTo(3_600_000, -2);
  expect(await waiting({ kind: 'blocked' })).toMatchObject([{ group: 'd' }]);
  expect(await waiting({ after: 'a', limit: 2 })).toMatchObject([{ group: 'b' }, { group: 'c' }]);
  expect(await waiting({ prefix: 'c' })).toMatchObject([{ group: 'c' }]);
  const parked = [];
  for await (const { group } of groups.listParked('t', 's')) parked.push(group);
  expect(parked).toEqual(['a']);
  expect((await groups.get('t', 's', 'd')).steps?.stuckSend).toMatchObject(stuckSend);
  const { partitions } = await subscriptions.get('t', 's');
  expect(partitions.map(({ groupsBlocked }) => groupsBlocked).sort()).toEqual([0, 1]);
  expect((await cluster.admin.cluster.overview()).subscriptions).toMatchObject([
    { name: 's', groupsBlocked: 1 },
    { name: 'awake', groupsBlocked: 0 },
  ]);

  expect(await groups.discardSends('t', 's', 'd', { who: 'ann', why: 'obsolete' })).toBe(1);
  const [action] = await subscriptions.listActions('t', 's', { group: 'd' });
  expect(action).toMatchObject({ action: 'discard-sends', who: 'ann', why: 'obsolete' });
  await broker.restart();
  await broker.advance('20s');
  expect(await waiting({ kind: 'blocked' })).toEqual([]);
});

it.each([
  ['', /^group "y" of full does not store its send/],
  ['audit', /^audit; group "y" of full does not store its send/],
])('lists the cause of a blocked group that is paused with the reason "%s"', async (why, reason) => {
  const { broker, subscriptions, send, consumer, waiting } = await setUp(STEPS);
  void consumer().run((_, step) => step.emit('full', { group: 'y', value: 'y' }));
  await send('a1');
  await broker.advance('20s');
  await subscriptions.pause('t', 's', { group: 'a', why });
  expect(await waiting()).toMatchObject([{ kind: 'paused', reason: expect.stringMatching(reason) }]);
});

it('rewinds a parked group only after a pause and a retry', async () => {
  const { broker, subscriptions, groups, send, consumer } = await setUp();
  const seen: string[] = [];
  void consumer().run(({ value }) => {
    if (seen.push(`${value}`) === 2) throw new RejectMessage('broken');
  });
  await send('a1 a2');
  await broker.advance('1s');
  const refusal = { code: 'GROUP_PARKED', message: expect.stringContaining('pause it') };
  await expect(groups.rewind('t', 's', 'a', 1)).rejects.toMatchObject(refusal);
  await subscriptions.pause('t', 's', { group: 'a' });
  await groups.resolve('t', 's', 'a', { type: 'retry' });
  await groups.rewind('t', 's', 'a', 1);
  await subscriptions.resume('t', 's', { group: 'a' });
  await broker.drain();
  expect(seen).toEqual(['a1', 'a2', 'a1', 'a2']);
});

it('lists more waiting groups than fit into a page', async () => {
  const { broker, cluster, consumer, waiting } = await setUp();
  const names = Array.from({ length: 1_001 }, (_, at) => `g${at}`).sort();
  await cluster.producer().send(
    't',
    names.map((group) => ({ group, value: 'x' })),
  );
  void consumer().run(() => Promise.reject(new Postpone('1h')));
  await broker.advance('5s');
  expect((await waiting()).map(({ group }) => group)).toEqual(names);
});

describe('a state', () => {
  /** Its handler appends each value to the state. A value that ends with ! waits for `finish`. */
  async function withState(topic: Partial<NewTopic> = {}) {
    const scene = await setUp(STEPS, { partitions: 2, ...topic });
    const { promise, resolve: finish } = deferred();
    void scene.consumer().run(async ({ value }, step) => {
      if (`${value}`.endsWith('!')) await promise;
      step.set(`${step.state ?? ''}${value}`);
    });
    const [{ partition }] = await scene.send('a1');
    await scene.broker.drain();
    const state = async () => (await scene.subscriptions.state('t', 's', 'a'))?.toString();
    const set = (value: string | null, options = {}) =>
      scene.subscriptions.setState('t', 's', 'a', value, options);
    return { ...scene, partition, finish, state, set };
  }

  function deferred() {
    let resolve = (): void => {};
    const promise = new Promise<void>((done) => {
      resolve = done;
    });
    return { promise, resolve };
  }

  it.each(['idle', 'without stored messages', 'asleep', 'moved'])(
    'of a group that is %s can be set',
    async (how) => {
      const { broker, cluster, partition, send, state, set } = await withState({
        retention: how === 'without stored messages' ? '1s' : undefined,
      });
      if (how === 'moved') await cluster.admin.routes.move('t', ['a'], 1 - partition);
      if (how === 'without stored messages') {
        await broker.advance('5m');
        expect(await broker.messages('t')).toEqual([]);
      }
      if (how === 'asleep') {
        await set(null);
        await broker.advance('2d');
        expect(await cluster.admin.routes.get('t', 'a')).toMatchObject({ asleep: true });
      }
      await set('new');
      expect(await state()).toBe('new');
      await send('a2');
      await broker.drain();
      expect(await state()).toBe('newa2');
      await set(null);
      expect(await state()).toBeUndefined();
    },
  );

  it.each(['new', null])('stays %s if it is set between two moves without a message', async (value) => {
    const { broker, cluster, send, state, set } = await withState();
    const { routes } = cluster.admin;
    const move = async () => routes.move('t', ['a'], 1 - (await routes.get('t', 'a')).partition);
    await move();
    await set(value);
    await move();
    expect(await state()).toBe(value ?? undefined);
    await send('a2');
    await broker.drain();
    expect(await state()).toBe(`${value ?? ''}a2`);
  });

  it('is set before a step that is under way, which runs again', async () => {
    const { broker, send, finish, state, set } = await withState();
    await send('a2! a3');
    await broker.advance('1s');
    await set('new');
    finish();
    await broker.drain();
    expect(await state()).toBe('newa2!a3');
  });

  it('is not set over a step that the operator has not seen', async () => {
    const { broker, groups, send, state, set } = await withState();
    const { settledSequence } = await groups.get('t', 's', 'a');
    await send('a2');
    await broker.drain();
    await expect(set('new', { headSequence: settledSequence + 1 })).rejects.toMatchObject({
      code: 'HEAD_CHANGED',
    });
    expect(await state()).toBe('a1a2');
  });

  it('can be set while the group is postponed, which keeps its delay and its reason', async () => {
    const { broker, subscriptions, send, consumer, waiting } = await setUp(STEPS);
    void consumer().run(() => Promise.reject(new Postpone('1h', 'closed')));
    await send('a1');
    await broker.advance('1s');
    const before = await waiting();
    await subscriptions.setState('t', 's', 'a', 'new');
    expect(before).toMatchObject([{ kind: 'postponed', reason: 'closed' }]);
    expect(await waiting()).toEqual(before);
  });
});

describe('postponing', () => {
  it('keeps messages beyond the retention', async () => {
    const { broker, send, consumer } = await setUp({}, { retention: '2s' });
    const handled: string[] = [];
    let isOpen = false;
    void consumer().run(({ value }) => {
      if (!isOpen) throw new Postpone('20s');
      handled.push(`${value}`);
    });
    await send('a1 a2');
    await broker.advance('2m');
    expect(await broker.messages('t')).toHaveLength(2);
    isOpen = true;
    await broker.advance('2m');
    expect(handled).toEqual(['a1', 'a2']);
    expect(await broker.messages('t')).toEqual([]);
  });

  it('ends a run of failures if keepFailures is off', async () => {
    const { broker, send, consumer, waiting } = await setUp({ backoff: '50ms' });
    let calls = 0;
    void consumer().run(() => {
      if (++calls === 70) return;
      throw calls % 10 === 0
        ? new Error('connection reset')
        : new Postpone('20ms', '', { keepFailures: false });
    });
    await send('a1');
    await broker.advance('1m');
    expect([calls, await waiting()]).toEqual([70, []]);
  });

  it('holds up only the message that has to wait, in a step with whole off', async () => {
    const { broker, groups, send, consumer, waiting } = await setUp(STEPS);
    const handled: string[] = [];
    await send('a1 a2 a3');
    void consumer().run(
      (messages) => {
        const values = messages.map(({ value }) => `${value}`);
        if (values.includes('a2')) throw new Postpone('1h', '', { whole: false });
        handled.push(...values);
      },
      { messagesPerTask: 3 },
    );
    await broker.advance('1s');
    expect(await waiting()).toMatchObject([{ kind: 'postponed', headSequence: 2 }]);
    await groups.resolve('t', 's', 'a', { type: 'skip' });
    await broker.advance('1s');
    expect(handled).toEqual(['a1', 'a3']);
  });

  it('leaves the list when its delay is over, even without a consumer', async () => {
    const { broker, send, consumer, waiting } = await setUp();
    const one = consumer();
    void one.run(() => Promise.reject(new Postpone('10s')));
    await send('a1');
    await broker.advance('1s');
    await one.close();
    expect(await waiting()).toHaveLength(1);
    await broker.advance('20s');
    expect(await waiting()).toEqual([]);
  });
});

describe('declaring a subscription again', () => {
  it('reports its other settings, but no targets that it leaves out', async () => {
    const { subscriptions } = await setUp(STEPS);
    const keptOf = async (settings: Partial<NewSubscription>) =>
      (await subscriptions.create({ topic: 't', name: 's', steps: true, ...settings })).kept;
    for (const emitsTo of [['t', 'full'], [], ['t']]) expect(await keptOf({ emitsTo })).toEqual([]);
    expect(await keptOf({ emitsTo: ['t'], maxDeliveries: 7 })).toMatchObject([
      { setting: 'maxDeliveries', wanted: 7 },
      { setting: 'retryFor', wanted: 0 },
    ]);
  });

  it('adds topics to emitsTo, also at the same time, and removes none', async () => {
    const { broker, cluster, subscriptions, send, consumer } = await setUp(STEPS);
    const declare = (...emitsTo: string[]) =>
      subscriptions.create({ topic: 't', name: 's', steps: true, emitsTo });
    await cluster.admin.topics.create({ name: 'mail' });
    await Promise.all([declare('mail'), declare('full', 't')]);
    expect([...((await declare('full')).emitsTo ?? [])].sort()).toEqual(['full', 'mail', 't']);
    void consumer().run((_, step) => step.emit('mail', { group: 'b', value: 'x' }));
    await send('a1');
    await broker.drain();
    expect(await broker.messages('mail')).toHaveLength(1);
  });
});

it('serves other groups while the backlog of one group emits to a full topic', async () => {
  const { broker, send, consumer } = await setUp(STEPS);
  const handled = new Set<string>();
  void consumer().run(({ group, value }, step) => {
    handled.add(group);
    if (`${value}` === 'a1') for (let at = 0; at < 1_000; at++) step.emit('full', { group: 'y', value: 'y' });
  });
  // Quick steps make the consumer ask for many messages at once.
  await send(Array(3_000).fill('a0').join(' '));
  await broker.drain();
  await send(Array(400).fill('a1').join(' '));
  await broker.advance('5s');
  await send('b1');
  await broker.advance('2s');
  expect([...handled]).toEqual(['a', 'b']);
});
