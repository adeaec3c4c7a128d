import { getEventListeners } from 'node:events';
import { inspect } from 'node:util';
import {
  type BrokerConnection,
  CallError,
  type CallReceipt,
  Cluster,
  type StandardSchema,
  UnreachableError,
} from '@seriatim/client';
import { type AwaitRepliesRequest, REQUEST_TYPES, RefusalError } from '@seriatim/protocol';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { TestBroker } from '../../src/index.ts';

const schemaOf = <Value>(type: string): StandardSchema<Value> => ({
  '~standard': {
    version: 1,
    validate: (value) =>
      typeof value === type ? { value: value as Value } : { issues: [{ message: `no ${type}` }] },
  },
});
const [NUMBER, TEXT] = [schemaOf<number>('number'), schemaOf<string>('string')];
const ORDERED = { independent: false };
const [SILENT, SLOW, POISON] = [0, -1, -2];

const failureOf = (call: Promise<unknown>): Promise<CallError> =>
  call.then(
    (reply) => expect.unreachable(`it got the reply ${reply}`),
    (error: CallError) => error,
  );

/** The caller has a cluster of its own, whose connection the test can watch and change. */
async function setUp(change: (connection: Required<BrokerConnection>) => void = () => {}) {
  const broker = await TestBroker.start();
  const requests: AwaitRepliesRequest[] = [];
  const streams = { open: 0, most: 0 };
  const connect = (address: string): BrokerConnection => {
    const connection = broker.clientOptions.transport?.connect(address) as Required<BrokerConnection>;
    const awaitReplies = connection.awaitReplies.bind(connection);
    connection.awaitReplies = (request) => {
      requests.push(request);
      streams.most = Math.max(streams.most, ++streams.open);
      const stream = awaitReplies(request);
      const next = async () => {
        const response = await stream.next();
        if (response === null) streams.open--;
        return response;
      };
      return { next, cancel: () => stream.cancel() };
    };
    change(connection);
    return connection;
  };
  const cluster = new Cluster({ ...broker.clientOptions, transport: { connect } });
  onTestFinished(() => {
    cluster.close();
    return broker.close();
  });
  const served = broker.cluster.topic('t', { schema: NUMBER });
  await served.create({ partitions: 2 });
  await served.createSubscription('s', { steps: true });
  const topic = cluster.topic('t', { schema: NUMBER });
  /** Adds each value to the group's sum, and replies with that. Some values do something else. */
  const work = () => {
    const consumer = served.consumer({ subscription: 's', state: NUMBER, reply: NUMBER });
    for (const event of ['failed', 'parked'] as const) consumer.events.on(event, () => {});
    void consumer.run((message, step) => {
      if (message.value === SLOW) message.postpone('1h');
      else if (message.value === POISON) message.reject('it is poison');
      else if (message.value !== SILENT) {
        step.set((step.state ?? 0) + message.value);
        step.reply(step.state as number);
      }
    });
  };
  const call = (group: string, value: number, options = {}) => topic.call('s', { group, value }, options);
  return { broker, cluster, served, topic, work, call, requests, streams };
}

describe('the calls of one turn', () => {
  /** The producer gathers calls only after it has checked their subscription. */
  async function checked(settings = {}) {
    const { cluster, work } = await setUp();
    work();
    const producer = cluster.producer(settings);
    const call = (group: string, value: string, options = {}) =>
      producer.call('t', 's', { group, value }, options).then(String, ({ code }: CallError) => code);
    await call('first', '1', { id: 'used' });
    return { producer, call };
  }

  it('keep their order with sends and with calls that have options, if they ask for it', async () => {
    const { producer, call } = await checked();
    const send = () => producer.send('t', { group: 'g', value: '10' }).then(({ sequence }) => sequence);
    const add = (options = {}) => call('g', '1', { ...ORDERED, ...options });
    const all = [add(), send(), add(), add({ timeout: '9s' }), add()];
    expect(await Promise.all(all)).toEqual(['1', 2, '12', '13', '14']);
  });

  it('fail alone in different groups', async () => {
    const { call } = await checked();
    const all = [call('a', '1'), call('first', '2', { id: 'used' }), call('b', '3')];
    expect(await Promise.all(all)).toEqual(['1', 'ID_REUSED', '3']);
  });

  it('get their own replies around a repeat in their group', async () => {
    const { call } = await checked();
    const all = [call('first', '2'), call('first', '1', { id: 'used' }), call('first', '3')];
    expect(await Promise.all(all)).toEqual(['3', '1', '6']);
  });

  it.each([
    [false, ['3', 'ID_REUSED', 'EARLIER_FAILED', '5'], '13'],
    [true, ['3', 'ID_REUSED', '6', '5'], '16'],
    [undefined, ['3', 'ID_REUSED', '6', '5'], '16'],
  ])('halt nothing at a reused id in their group; independent: %s', async (independent, outcomes, sum) => {
    const { call } = await checked();
    const add = (value: string, id?: string) => call('first', value, { id, independent });
    expect(await Promise.all([add('2'), add('9', 'used'), add('3'), call('other', '5')])).toEqual(outcomes);
    expect(await add('10')).toBe(sum);
  });

  it.each([false, true])(
    'get the space of a small producer one by one; independent: %s',
    async (independent) => {
      const { call } = await checked({ pendingMessagesMax: 4, whenFull: 'refuse' });
      const all = [...'abcde'].map((group) => call(group, '1', { independent }));
      expect(await Promise.all(all)).toEqual(['1', '1', '1', '1', 'BUFFER_FULL']);
    },
  );

  it('do not linger', async () => {
    const { producer, call } = await checked({ linger: 60_000 });
    const reply = call('g', '1');
    const later = producer.call('t', 's', { group: 'g', value: '1' });
    expect([await reply, String(await later)]).toEqual(['1', '2']);
  });
});

describe('a call', () => {
  it.each([-5, 0])('with the timeout %d stores nothing, before and after other calls', async (timeout) => {
    const { work, call } = await setUp();
    work();
    for (const sum of [1, 2]) {
      const error = await failureOf(call('g', 100, { timeout }));
      expect(error).toMatchObject({ code: 'DEADLINE', outcome: 'not-applied' });
      expect(await call('g', 1)).toBe(sum);
    }
  });

  it('gets the reply of its step, and without an id each one counts', async () => {
    const { work, call } = await setUp();
    work();
    expect([await call('g', 1), await call('g', 1), await call('g', 1, { id: undefined })]).toEqual([
      1, 2, 3,
    ]);
  });

  it('gets the first reply when it is repeated, until the id window has passed', async () => {
    const { broker, work, call } = await setUp();
    work();
    expect(await Promise.all([call('g', 5, { id: 'a' }), call('g', 5, { id: ['a'] })])).toEqual([5, 5]);
    await call('g', 1);
    await broker.advance('9m');
    await broker.restart();
    expect(await call('g', 5, { id: 'a' })).toBe(5);
    await broker.advance('1h');
    expect(await call('g', 5, { id: 'a' })).toBe(11);
  });

  it('can keep its order among the sends of its producer, also while the subscription is checked', async () => {
    const { cluster, work } = await setUp();
    work();
    const producer = cluster.producer();
    const call = (value: string) => producer.call('t', 's', { group: 'g', value }, ORDERED).then(String);
    const [first, , last] = await Promise.all([
      call('1'),
      producer.send('t', { group: 'g', value: '10' }),
      call('100'),
    ]);
    expect([first, last]).toEqual(['1', '111']);
  });

  it('gets its own reply from a step of several messages', async () => {
    const { broker, served, call } = await setUp();
    const replies = Promise.all([1, 2, 3].map((value) => call('g', value)));
    await broker.advance('1s');
    const sizes: number[] = [];
    void served.consumer({ subscription: 's', reply: NUMBER }).run(
      (messages, step) => {
        sizes.push(messages.length);
        for (const message of messages.toReversed()) step.reply(message.value * 2, { to: message });
      },
      { messagesPerTask: 10 },
    );
    expect(await replies).toEqual([2, 4, 6]);
    expect(Math.max(...sizes)).toBeGreaterThan(1);
  });

  it('survives a lost answer and a restart while it waits', async () => {
    const { broker, work, call } = await setUp();
    broker.loseAnswer();
    const reply = call('g', 5);
    await broker.advance('2s');
    await broker.restart();
    work();
    expect(await reply).toBe(5);
    expect(await broker.messages('t')).toHaveLength(1);
  });

  it('does not take the clock beyond the time that a test lets pass', async () => {
    const { broker, work, call } = await setUp();
    const start = broker.now;
    const reply = call('g', 5);
    await broker.advance('1s');
    await broker.advance('1s');
    expect(broker.now - start).toBeLessThan(3_000);
    work();
    await broker.drain();
    expect(await reply).toBe(5);
  });
});

describe('a stored message without a reply', () => {
  it('says that it is stored, whatever the words of the reason are', () => {
    const receipt = { group: 'g', partition: 0, offset: 0, sequence: 1, routeEpoch: 1 };
    const { message } = new CallError({ code: 'GROUP_BLOCKED', message: 'no card is stored' }, receipt);
    expect(message).toBe('message 1 of group "g" was stored: no card is stored');
  });

  it('times out with the reason, and reply waits again', async () => {
    const { broker, topic, work, call } = await setUp();
    const start = broker.now;
    const error = await failureOf(call('g', 5));
    expect(error).toBeInstanceOf(CallError);
    expect(error).toMatchObject({ code: 'DEADLINE', stored: true, receipt: { group: 'g', sequence: 1 } });
    expect(error.message).toMatch(/^message 1 of group "g".* was stored.*consumer/);
    expect(broker.now - start).toBeGreaterThanOrEqual(30_000);
    expect(broker.now - start).toBeLessThan(30_400);
    work();
    expect(await topic.reply('s', JSON.parse(JSON.stringify(error.receipt)))).toBe(5);
    expect(await broker.messages('t')).toHaveLength(1);
  });

  it('ends each wait at its own timeout, also beyond the limit of one request', async () => {
    const { broker, call } = await setUp();
    const start = broker.now;
    const seconds = [1, 5, 90].map((limit) =>
      failureOf(call(`g${limit}`, 1, { timeout: `${limit}s` })).then(() =>
        Math.floor((broker.now - start) / 1000),
      ),
    );
    expect(await Promise.all(seconds)).toEqual([1, 5, 90]);
  });

  it('says that the group is parked, or that the step gave none', async () => {
    const { work, call } = await setUp();
    work();
    const parked = await failureOf(call('g', POISON));
    expect(parked).toMatchObject({
      code: 'GROUP_BLOCKED',
      stored: true,
      reason: expect.stringContaining('poison'),
    });
    expect(await failureOf(call('h', SILENT))).toMatchObject({
      code: 'NO_REPLY',
      stored: true,
      stepOutcome: 'committed',
    });
  });

  it('says that it was handled if the reply does not fit', async () => {
    const { topic, work, call } = await setUp();
    work();
    const error = await failureOf(call('g', 5, { schema: TEXT }));
    expect(error).toMatchObject({ code: 'INVALID_MESSAGE', stored: true });
    expect(error.message).toContain('it was handled, but the reply does not fit the schema: no string');
    expect(await topic.reply('s', error.receipt, { schema: NUMBER })).toBe(5);
  });

  it('ends with its signal, which gets one listener for all calls', async () => {
    const { broker, work, call } = await setUp();
    const stop = new AbortController();
    const errors = Array.from({ length: 50 }, (_, at) =>
      failureOf(call(`g${at}`, 1, { signal: stop.signal })),
    );
    const other = call('other', 7);
    expect(getEventListeners(stop.signal, 'abort')).toHaveLength(1);
    await broker.advance('1s');
    stop.abort();
    for (const error of await Promise.all(errors))
      expect(error).toMatchObject({ code: 'CANCELLED', stored: true });
    expect(getEventListeners(stop.signal, 'abort')).toEqual([]);
    work();
    expect(await other).toBe(7);
  });

  it('ends when the cluster closes', async () => {
    const { broker, cluster, call } = await setUp();
    const error = failureOf(call('g', 1));
    await broker.advance('1s');
    cluster.close();
    expect(await error).toMatchObject({ code: 'CLOSED', stored: true });
    expect(await failureOf(call('g', 1))).toMatchObject({ code: 'CLOSED', outcome: 'not-applied' });
  });

  it.each([
    ['is silent', () => new Promise<never>(() => {}), 'no node has answered'],
    [
      'is unreachable',
      () => Promise.reject(new UnreachableError('PEER_UNREACHABLE', 'it is gone')),
      'it is gone',
    ],
  ])('times out if the node %s', async (_name, next, reason) => {
    const { broker, call } = await setUp((connection) => {
      const open = connection.awaitReplies;
      connection.awaitReplies = (request) =>
        request.receipts.length === 0 ? open(request) : { next, cancel: () => {} };
    });
    const start = broker.now;
    const error = await failureOf(call('g', 1, { timeout: '2s' }));
    expect(error).toMatchObject({ code: 'DEADLINE', stored: true, message: expect.stringContaining(reason) });
    expect(broker.now - start).toBeLessThan(2_600);
  });
});

describe('a call that is not stored', () => {
  it('stores nothing if the subscription is missing or has no steps, and works once it can', async () => {
    const { broker, served, topic } = await setUp();
    await served.createSubscription('plain');
    const call = (name: string) => failureOf(topic.call(name, { group: 'g', value: 1 }, { timeout: '1s' }));
    expect(await call('late')).toMatchObject({ code: 'UNKNOWN_SUBSCRIPTION', outcome: 'not-applied' });
    expect((await call('plain')).message).toBe(
      'subscription "plain" has no steps, so it can\'t reply; nothing was sent',
    );
    expect(await broker.messages('t')).toEqual([]);
    await served.createSubscription('late', { steps: true });
    expect(await call('late')).toMatchObject({ code: 'DEADLINE', stored: true });
  });

  it('stores nothing more after the subscription was deleted', async () => {
    const { broker, call } = await setUp();
    await failureOf(call('g', 1, { timeout: '1s' }));
    await broker.cluster.admin.subscriptions.delete('t', 's');
    expect(await failureOf(call('g', 1))).toMatchObject({ code: 'UNKNOWN_SUBSCRIPTION', stored: true });
    expect(await failureOf(call('g', 1))).toMatchObject({
      code: 'UNKNOWN_SUBSCRIPTION',
      outcome: 'not-applied',
    });
    expect(await broker.messages('t')).toHaveLength(2);
  });

  it('stores nothing in a cluster that knows no calls', async () => {
    const { broker, call } = await setUp((connection) => {
      const ask = connection.call.bind(connection);
      const old = { featureLevel: 8, requestTypes: [REQUEST_TYPES.GET_STATE] };
      connection.call = (name, ...rest) =>
        name === 'GetCapabilities' ? Promise.resolve(old as never) : ask(name, ...rest);
    });
    expect(await failureOf(call('g', 1))).toMatchObject({ code: 'UNSUPPORTED', outcome: 'not-applied' });
    expect(await broker.messages('t')).toEqual([]);
  });

  it('waits until the subscription is ready, and passes no short timeout on to another call', async () => {
    let refusals = 10;
    const { broker, work, call } = await setUp((connection) => {
      const open = connection.awaitReplies;
      const next = () => Promise.reject(new RefusalError('SUBSCRIPTION_NOT_READY', 'it is new'));
      connection.awaitReplies = (request) => (refusals-- > 0 ? { next, cancel: () => {} } : open(request));
    });
    work();
    const [error, reply] = await Promise.all([failureOf(call('g', 1, { timeout: 100 })), call('h', 2)]);
    expect([error.code, error.outcome, reply]).toEqual(['SUBSCRIPTION_NOT_READY', 'not-applied', 2]);
    expect(await broker.messages('t')).toHaveLength(1);
  });

  it('stores nothing if it may not wait for the reply', async () => {
    const { broker, call } = await setUp((connection) => {
      const next = () => Promise.reject(new RefusalError('PERMISSION_DENIED', 'it needs the right read'));
      connection.awaitReplies = () => ({ next, cancel: () => {} });
    });
    expect(await failureOf(call('g', 1))).toMatchObject({
      code: 'PERMISSION_DENIED',
      outcome: 'not-applied',
    });
    expect(await broker.messages('t')).toEqual([]);
  });

  it('checks again if a node does not answer the check', async () => {
    const cancel = vi.fn();
    const { work, call } = await setUp((connection) => {
      const open = connection.awaitReplies;
      const silent = { next: () => new Promise<never>(() => {}), cancel };
      connection.awaitReplies = (request) => (cancel.mock.calls.length === 0 ? silent : open(request));
    });
    work();
    expect([await call('g', 1, { timeout: '2m' }), cancel.mock.calls.length]).toEqual([1, 1]);
  });

  it('takes ordered calls behind it along, but does not halt its group', async () => {
    const { broker, work, call } = await setUp();
    work();
    await call('g', 1, { id: 'a' });
    broker.failNext('PERMISSION_DENIED');
    const errors = await Promise.all([10, 100].map((value) => failureOf(call('g', value, ORDERED))));
    expect(errors.map(({ code }) => code)).toEqual(['PERMISSION_DENIED', 'EARLIER_FAILED']);
    expect((await failureOf(call('g', 7, { id: 'a' }))).code).toBe('ID_REUSED');
    expect(await call('g', 1)).toBe(2);
  });

  it('does not halt its group if it is refused after its caller has given up', async () => {
    const { broker, work, call } = await setUp();
    work();
    await call('g', 1);
    const lose = broker.loseAnswer({ times: Number.POSITIVE_INFINITY });
    expect(await failureOf(call('g', 10, { timeout: '1s' }))).toMatchObject({ outcome: 'unknown' });
    lose();
    broker.failNext('PERMISSION_DENIED');
    await broker.advance('5s');
    expect(await call('g', 100)).toBe(111);
  });

  it('does not halt its group if its named producer cannot open that group', async () => {
    const { broker, cluster, work } = await setUp();
    work();
    const producer = cluster.producer({ producerName: 'p' });
    const call = (group: string) => producer.call('t', 's', { group, value: '1' }, ORDERED).then(String);
    await call('other');
    broker.failNext('PERMISSION_DENIED', { call: 'OpenWriter' });
    const errors = await Promise.all([failureOf(call('g')), failureOf(call('g'))]);
    expect(errors.map(({ code }) => code)).toEqual(['PERMISSION_DENIED', 'EARLIER_FAILED']);
    expect(await call('g')).toBe('1');
  });

  it('lets nothing overtake a send behind it, if its named producer cannot open the group', async () => {
    const { broker, cluster, work } = await setUp();
    work();
    const producer = cluster.producer({ producerName: 'p' });
    await producer.call('t', 's', { group: 'other', value: '1' });
    broker.failNext('PERMISSION_DENIED', { call: 'OpenWriter' });
    const message = { group: 'g', value: '1' };
    await Promise.all([
      failureOf(producer.call('t', 's', message, ORDERED)),
      failureOf(producer.send('t', message)),
    ]);
    expect((await failureOf(producer.send('t', message))).code).toBe('EARLIER_FAILED');
  });

  it('does not lift the halt that a send has caused', async () => {
    const { broker, cluster } = await setUp();
    const producer = cluster.producer();
    broker.failNext('PERMISSION_DENIED');
    await failureOf(producer.send('t', { group: 'g', value: '1' }));
    expect((await failureOf(producer.call('t', 's', { group: 'g', value: '2' }, ORDERED))).code).toBe(
      'EARLIER_FAILED',
    );
  });

  it('fails alone for a misspelt id, and for an id inside the message', async () => {
    const { topic, work, call } = await setUp();
    work();
    const [misspelt, inside, reply] = await Promise.all([
      failureOf(call('g', 1, { idempotencyKey: 'a' })),
      failureOf(topic.call('s', { group: 'g', value: 1, id: 'a' } as never)),
      call('g', 2),
    ]);
    expect([misspelt.code, inside.code, reply]).toEqual(['INVALID_ARGUMENT', 'INVALID_ARGUMENT', 2]);
    expect(misspelt.message).toContain('name it "id"');
  });
});

describe('waits', () => {
  it('of one turn share a stream, in which a slow reply holds up no other', async () => {
    const { broker, topic, work, requests } = await setUp();
    const messages = [SLOW, 1, 2, 3].map((value) => ({ group: `g${value}`, value }));
    const receipts = await topic.producer().send(messages);
    const [slow, ...quick] = messages.map(({ group }, at) =>
      topic.reply('s', { ...receipts[at], group } as never),
    );
    const error = failureOf(slow as Promise<unknown>);
    const start = broker.now;
    work();
    expect(await Promise.all(quick)).toEqual([1, 2, 3]);
    expect(broker.now - start).toBeLessThan(1_000);
    expect(requests.map((request) => request.receipts.length)).toEqual([4]);
    expect((await error).code).toBe('DEADLINE');
  });

  it('do not fail for a wrong receipt in their stream', async () => {
    const { topic, work } = await setUp();
    work();
    const receipt = { ...(await topic.producer().send({ group: 'g', value: 1 })), group: 'g' };
    const wrong = failureOf(topic.reply('s', { ...receipt, partition: 99 }));
    const far = failureOf(topic.reply('s', { ...receipt, offset: 1_000, sequence: 1_000 }));
    expect(await topic.reply('s', receipt)).toBe(1);
    expect([(await wrong).code, (await far).code]).toEqual(['INVALID_REQUEST', 'INVALID_REQUEST']);
    expect(await wrong).not.toBeInstanceOf(CallError);
  });

  it('that begin one after the other take few streams', { timeout: 60_000 }, async () => {
    const { broker, work, call, streams } = await setUp();
    const replies: Promise<unknown>[] = [];
    for (let at = 0; at < 700; at++) {
      replies.push(call(`g${at}`, at + 1, { timeout: '5m' }));
      await broker.advance(10);
    }
    work();
    expect(await Promise.all(replies)).toEqual(replies.map((_, at) => at + 1));
    expect(streams.most).toBeGreaterThan(16);
    expect(streams.most).toBeLessThan(130);
    expect(streams.open).toBeLessThan(streams.most);
  });
});

it.each([
  ['DEADLINE', 10],
  ['GROUP_BLOCKED', 1],
])("%s has a handler's error only in `reason`, without its stack", async (code, maxDeliveries) => {
  const { served, topic } = await setUp();
  await served.createSubscription('buggy', { steps: true, maxDeliveries });
  const consumer = served.consumer({ subscription: 'buggy', state: NUMBER });
  for (const event of ['failed', 'parked'] as const) consumer.events.on(event, () => {});
  void consumer.run(() => {
    throw new TypeError('a bug');
  });
  const error = await failureOf(topic.call('buggy', { group: 'a', value: 1 }, { timeout: '2s' }));
  expect(error).toMatchObject({ code, reason: expect.stringContaining('a bug') });
  expect(error.message + error.reason).not.toContain('calls.test.ts');
  expect(JSON.stringify(error) + inspect(error)).not.toContain('a bug');
});

it('gives the first receipt with ID_REUSED, but not to the calls behind it', async () => {
  const { topic, call, work } = await setUp();
  work();
  await Promise.all([call('g', 5, { id: 'a' }), call('g', 1), call('h', 7, { id: 'a' })]);
  const [reused, behind] = await Promise.all([
    failureOf(call('g', 6, { id: 'a', ...ORDERED })),
    failureOf(call('g', 1, ORDERED)),
  ]);
  expect([reused.code, reused.outcome, behind.code]).toEqual(['ID_REUSED', 'not-applied', 'EARLIER_FAILED']);
  expect(behind.details).not.toHaveProperty('receipt');
  const together = await Promise.all(['g', 'h'].map((group) => failureOf(call(group, 9, { id: 'a' }))));
  const replies = [reused, ...together].map(({ details }) =>
    topic.reply('s', details['receipt'] as CallReceipt),
  );
  expect(await Promise.all(replies)).toEqual([5, 5, 7]);
});

describe('independent calls', () => {
  const resultsOf = (calls: Promise<unknown>[]) =>
    Promise.all(calls.map((call) => call.catch(({ code }) => code)));

  it('fail alone', async () => {
    const { broker, topic, call, work } = await setUp();
    work();
    await call('g', 1, { id: 'a' });
    broker.failNext('TOO_MANY_TIMERS');
    const bad = [
      topic.call('s', { group: 'g', value: 9, timers: { late: { after: '1h', value: 9 } } }),
      call('g', 9, { id: 'a' }),
      call('g', 9, { id: 'a'.repeat(300) }),
      call('g', 'ten' as never),
      call('g', 9, { timeout: 0 }),
      topic.call('other', { group: 'g', value: 9 }),
    ];
    expect(await resultsOf([...bad, call('g', 1), call('g', 1, ORDERED)])).toEqual([
      'TOO_MANY_TIMERS',
      'ID_REUSED',
      'INVALID_ARGUMENT',
      'INVALID_MESSAGE',
      'DEADLINE',
      'UNKNOWN_SUBSCRIPTION',
      2,
      3,
    ]);
  });

  it('fail alone at the head of the calls that are gathered for a group', async () => {
    const { broker, call, work } = await setUp();
    work();
    await call('g', 1, { id: 'a' });
    const add = (value: number, id?: string) => call('g', value, { id });
    // Equal ids can't share a run.
    expect(await resultsOf([add(9, 'a'), add(1, 'a'), add(1)])).toEqual(['ID_REUSED', 1, 2]);
    broker.failNext('PERMISSION_DENIED');
    expect(await resultsOf([add(9), add(1), add(1)])).toEqual(['PERMISSION_DENIED', 3, 4]);
  });

  it('neither wait for the schema of another call, nor make others wait', async () => {
    const { broker, cluster, call, work } = await setUp();
    work();
    const schema: StandardSchema<number> = {
      '~standard': { version: 1, validate: () => new Promise(() => {}) },
    };
    const stuck = (options = {}) =>
      cluster.topic('t', { schema }).call('s', { group: 'g', value: 9 }, options);
    const calls = [stuck(), call('g', 1, ORDERED), stuck(ORDERED), call('g', 1)];
    expect(await Promise.all([calls[1], calls[3]])).toEqual([1, 2]);
    const results = resultsOf(calls);
    await broker.advance('31s');
    expect(await results).toEqual(['DEADLINE', 1, 'DEADLINE', 2]);
  });
});
