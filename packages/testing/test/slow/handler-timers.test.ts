/** The broker keeps a handler's timers by subscription, group and name. */
import { type ConsumedMessage, Postpone, RejectMessage, type Step } from '@seriatim/client';
import { RefusalError } from '@seriatim/protocol';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { LogReader } from '../../../broker/src/partition/read/log-reader.ts';
import { TestBroker } from '../../src/index.ts';

const group = 'g';
type Handler = (message: ConsumedMessage, step: Step) => void;

async function setUp(settings = {}, topic = {}) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  const { admin } = cluster;
  await admin.topics.create({ name: 't', partitions: 2, ...topic });
  await admin.topics.create({ name: 'dead', partitions: 1 });
  await admin.subscriptions.create({ topic: 't', name: 's', steps: true, ...settings });
  const producer = cluster.producer();
  return {
    broker,
    admin,
    producer,
    send: (value: string, more = {}) => producer.send('t', { group, value, ...more }),
    /** Returns the values that the handler gets. */
    work(handler: Handler, subscription = 's') {
      const seen: string[] = [];
      const consumer = cluster.consumer({ topic: 't', subscription, steps: true });
      for (const event of ['failed', 'parked', 'disconnected'] as const) consumer.events.on(event, () => {});
      const running = consumer.run((message, step) => {
        seen.push(`${message.value}`);
        handler(message, step);
      });
      running.catch((error) => expect(error.code).toBe('UNKNOWN_SUBSCRIPTION'));
      return seen;
    },
  };
}

const timeout: Handler = ({ value }, step) => {
  if (`${value}` === 'created') step.setTimer('unpaid', { after: '1m', value: 'expired' });
};

it('keeps a timer that was due before a skipped or replaced message with its cancel', async () => {
  const { admin, broker, send, work } = await setUp();
  await send('created');
  await send('slow');
  await broker.advance('2m');
  await send('paid', { timers: { unpaid: null } });
  const seen = work((message, step) => {
    if (`${message.value}` === 'slow') throw new RejectMessage('no');
    timeout(message, step);
  });
  await broker.advance('1s');
  await admin.subscriptions.pause('t', 's', { group });
  await admin.groups.resolve('t', 's', group, { type: 'skip' }, { headSequence: 2 });
  const replace = { type: 'replace', value: 'new' } as const;
  await expect(admin.groups.resolve('t', 's', group, replace, { headSequence: 3 })).rejects.toThrow(
    'the timer "unpaid" comes before this message',
  );
  await admin.groups.resolve('t', 's', group, { type: 'skip' }, { headSequence: 3 });
  await admin.subscriptions.resume('t', 's', { group });
  await broker.advance('5m');
  expect(seen.filter((value) => value !== 'slow')).toEqual(['created', 'expired']);
});

it.each([
  [0, 'HEAD_CHANGED'],
  [1, 'replaced'],
])('replaces a message behind a due timer only if timers are held: %d', async (holdTimers, expected) => {
  const { admin, broker, send, work } = await setUp();
  await admin.topics.alter('t', { holdTimers });
  await send('created');
  await send('slow');
  await broker.advance('2m');
  await send('paid');
  work((message, step) => {
    if (`${message.value}` === 'slow') throw new RejectMessage('no');
    timeout(message, step);
  });
  await broker.advance('1s');
  await admin.subscriptions.pause('t', 's', { group });
  await admin.groups.resolve('t', 's', group, { type: 'skip' }, { headSequence: 2 });
  const result = admin.groups.resolve(
    't',
    's',
    group,
    { type: 'replace', value: 'new' },
    { headSequence: 3 },
  );
  expect(await result.then(() => 'replaced').catch(({ code }) => code)).toBe(expected);
});

it("counts the delay of a replaced message's timer from the stored message", async () => {
  const { admin, broker, send, work } = await setUp();
  await send('wrong');
  const { timestamp } = (await broker.messages('t'))[0] ?? expect.unreachable();
  work((message, step) => {
    if (`${message.value}` === 'wrong') throw new RejectMessage('no');
    timeout(message, step);
  });
  await broker.advance('30s');
  await admin.groups.resolve('t', 's', group, { type: 'replace', value: 'created' });
  await broker.advance('1s');
  expect((await admin.timers.list('t')).timers).toMatchObject([{ dueMs: timestamp + 60_000 }]);
});

describe('a shared timer', () => {
  const sharing: Handler = ({ value }, step) => {
    if (`${value}` === 'created') step.setTimer('unpaid', { after: '1m', value: 'expired', shared: true });
    if (`${value}` === 'private') step.setTimer('unpaid', { after: '1m', value: 'expired' });
    if (`${value}` === 'paid') step.cancelTimer('unpaid');
  };
  const other: Handler = ({ value }, step) => {
    if (`${value}` === 'shipped') step.cancelTimer('unpaid');
    if (`${value}` === 'extended') step.setTimer('unpaid', { after: '1m', value: 'later', shared: true });
  };

  async function setUpTwo(settings = {}) {
    const setup = await setUp(settings);
    await setup.admin.subscriptions.create({ topic: 't', name: 'other', steps: true, ...settings });
    return setup;
  }

  it.each([
    ['reaches both subscriptions', ['created'], ['expired'], ['expired']],
    ['ends by a cancel of its own subscription', ['created', 'paid'], [], []],
    ['ends by a cancel of the other one', ['created', 'shipped'], [], []],
    ['is replaced by the other one', ['created', 'extended'], ['later'], ['later']],
    ['outlasts a late cancel for an earlier message', ['shipped', 'created'], ['expired'], ['expired']],
    ['can be replaced by one that is not shared', ['created', 'private', 'shipped'], ['expired'], []],
  ])('%s, also after a restart', async (_name, values, ownTimers, otherTimers) => {
    const { broker, send, work } = await setUpTwo();
    for (const value of values) await send(value);
    const own = work(sharing);
    await broker.advance('1s');
    await broker.restart();
    const others = work(other, 'other');
    await broker.advance('5m');
    expect(own).toEqual([...values, ...ownTimers]);
    expect(others).toEqual([...values, ...otherTimers]);
  });

  it('reaches its own subscription if the other one cancels it after it has fired', async () => {
    const { admin, broker, send, work } = await setUpTwo();
    const seen = [work(sharing), work(other, 'other')];
    await send('created');
    await broker.advance('1s');
    await admin.subscriptions.pause('t', 's', { group });
    await broker.advance('2m');
    await send('shipped');
    await broker.advance('1s');
    await admin.subscriptions.resume('t', 's', { group });
    await broker.advance('1s');
    expect(seen).toEqual(Array(2).fill(['created', 'expired', 'shipped']));
  });

  it("leaves the other subscription's own timer of that name, and its time, alone", async () => {
    const { broker, send, work } = await setUpTwo();
    const start = broker.now;
    const minutes: number[] = [];
    await send('created');
    const seen = work(({ timer, timestamp }, step) => {
      if (timer) minutes.push(Math.round((timestamp - start) / 60_000));
      else step.setTimer('unpaid', { after: '4m', value: 'own' });
    }, 'other');
    await broker.advance('1s');
    work(sharing);
    await broker.advance('5m');
    expect(seen).toEqual(['created', 'expired', 'own']);
    expect(minutes).toEqual([1, 4]);
  });
});

describe('one record', () => {
  it.each([
    [60, false],
    [1_200, false],
    [1_200, true],
  ])('loses no timer of a backlog of %d, and parks nothing; in order: %s', async (count, timersInOrder) => {
    const { broker, producer, work } = await setUp({ timersInOrder });
    await producer.send(
      't',
      Array.from({ length: count }, (_, at) => ({ group, value: `${at}` })),
    );
    const seen = work(({ timer, value }, step) => {
      if (!timer) step.setTimer(`check-${value}`, { after: 200, value: `check-${value}` });
    });
    await broker.advance('1m');
    const checks = seen.filter((value) => value.startsWith('check'));
    expect(checks).toEqual(Array.from({ length: count }, (_, at) => `check-${at}`));
    expect(await broker.parked()).toEqual([]);
  });

  it('gives each subscription its own timer of a name, and readers both', async () => {
    const { admin, broker, send, work } = await setUp();
    await admin.subscriptions.create({ topic: 't', name: 'mail', steps: true });
    const seen = ['s', 'mail'].map((name) =>
      work(({ timer }, step) => timer || step.setTimer('timeout', { after: '1m', value: name }), name),
    );
    await send('created');
    await broker.drain();
    const { timers } = await admin.timers.list('t');
    expect(timers.map(({ subscription }) => subscription).sort()).toEqual(['mail', 's']);
    await broker.advance('1m');
    expect(seen).toEqual([
      ['created', 's'],
      ['created', 'mail'],
    ]);
    expect(await broker.messages('t')).toHaveLength(3);
  });

  it('delivers a copy of a fired message, whatever its headers say', async () => {
    const { broker, send, work } = await setUp();
    const seen = work(timeout);
    await send('created');
    await broker.advance('1m');
    const { headers } = (await broker.messages('t'))[1] ?? expect.unreachable();
    await send('copy', { headers });
    await send('forged', { headers: [{ name: 'seriatim-step', value: 's:1' }, ...headers] });
    const ofStep = [{ name: 'seriatim-step', value: 's:1' }];
    await send('more', { timers: { own: { after: '1s', value: 'timer', headers: ofStep } } });
    await broker.advance('1s');
    expect(seen).toEqual(['created', 'expired', 'copy', 'forged', 'more', 'timer']);
  });

  it.each(['a producer', 'an operator', 'a discard', 'a deletion'])(
    'lets a group sleep after %s',
    async (end) => {
      const { admin, broker, producer, send, work } = await setUp(
        {},
        { groupTtl: '2s', cleanupInterval: '1s' },
      );
      work((message, step) => {
        if (message.timer) throw new RejectMessage('no');
        timeout(message, step);
      });
      await send('created');
      await broker.drain();
      if (end === 'a producer') await producer.cancelTimer('t', { group, name: 'unpaid' });
      if (end === 'an operator') await admin.timers.cancel('t', group, 'unpaid');
      await broker.advance('1m');
      if (end === 'a discard') await admin.groups.resolve('t', 's', group, { type: 'discard' });
      if (end === 'a deletion') await admin.subscriptions.delete('t', 's');
      await broker.advance('5m');
      const awake = [];
      for await (const route of admin.routes.list({ topic: 't', awakeOnly: true })) awake.push(route);
      expect(awake).toEqual([]);
    },
  );

  it("lets a step cancel a producer's timer, but not that of a later message", async () => {
    const { broker, send, work } = await setUp();
    await send('first', { timers: { early: { after: '1m', value: 'early' } } });
    await send('second', { timers: { late: { after: '1m', value: 'late' } } });
    const seen = work(({ value }, step) => {
      if (`${value}` === 'first') for (const name of ['early', 'late']) step.cancelTimer(name);
    });
    await broker.advance('2m');
    expect(seen).toEqual(['first', 'second', 'late']);
  });

  it('replaces the timers of a subscription that was deleted and created again', async () => {
    const { admin, broker, send, work } = await setUp();
    await send('created');
    for (let round = 0; round < 2; round++) {
      if (round > 0) await admin.subscriptions.delete('t', 's');
      await broker.advance('1s');
      await admin.subscriptions.create({ topic: 't', name: 's', steps: true });
      work(timeout);
      await broker.advance('1s');
    }
    expect((await admin.timers.list('t')).timers).toMatchObject([{ name: 'unpaid', subscription: 's' }]);
  });

  it.each([false, true])(
    'gives a replay the timer at its first place; in order: %s',
    async (timersInOrder) => {
      const { admin, broker, send, work } = await setUp({ timersInOrder });
      const seen = work(({ value }, step) => {
        if (`${value}` === 'created') step.setTimer('unpaid', { after: '1m', value: 'expired' });
      });
      await send('created');
      await broker.advance('2m');
      await send('paid');
      await broker.drain();
      await admin.groups.rewind('t', 's', group, 1, { state: 'clear' });
      await broker.advance('5m');
      expect(seen).toEqual(['created', 'expired', 'paid', 'created', 'expired', 'paid']);
    },
  );

  it.each(['rewind', 'reset'])('clears the timers with the state in a %s', async (call) => {
    const { admin, broker, send, work } = await setUp();
    const seen = work(timeout);
    await send('created');
    await send('note');
    await broker.drain();
    if (call === 'rewind') await admin.groups.rewind('t', 's', group, 2, { state: 'clear' });
    else await admin.subscriptions.reset('t', 's', 'latest', { state: 'clear' });
    await broker.advance('5m');
    expect(seen).not.toContain('expired');
  });
});

describe.each([false, true])('with timersInOrder: %s', (timersInOrder) => {
  it('applies a cancel that was stored before the step ran', async () => {
    const { broker, send, work } = await setUp({ timersInOrder });
    await send('created');
    await send('paid', { timers: { unpaid: null } });
    const seen = work(timeout);
    await broker.advance('5m');
    expect(seen).toEqual(['created', 'paid']);
  });

  it('tells a cancel without a message whether the step had set its timer', async () => {
    const { admin, broker, producer, send, work } = await setUp({ timersInOrder });
    const cancel = () => producer.cancelTimer('t', { group, name: 'unpaid' });
    await send('created');
    expect(await cancel()).toMatchObject({ cancelled: false });
    expect(await admin.timers.cancel('t', group, 'unpaid')).toBe(false);
    const seen = work(timeout);
    await broker.drain();
    expect(await cancel()).toMatchObject({ cancelled: true });
    await broker.advance('5m');
    expect(seen).toEqual(['created']);
  });

  it('applies the cancel of a message that goes to the dead letters', async () => {
    const { broker, send, work } = await setUp({
      timersInOrder,
      poisonPolicy: 'skip',
      deadLetterTopic: 'dead',
    });
    await send('created');
    await send('paid', { timers: { unpaid: null } });
    const seen = work((message, step) => {
      if (`${message.value}` === 'paid') throw new RejectMessage('no');
      timeout(message, step);
    });
    await broker.advance('5m');
    expect(seen).toEqual(['created', 'paid']);
  });

  it.each([
    ['skip', ['created', 'note', 'reminder']],
    ['discard', ['created', 'reminder']],
  ] as const)('applies the cancel of a message that no handler gets after a %s', async (type, expected) => {
    const { admin, broker, producer, send, work } = await setUp({ timersInOrder });
    await send('created');
    await send('slow');
    await producer.send('t', [
      { group, value: 'paid', timers: { unpaid: null } },
      { group, value: 'note' },
    ]);
    const seen = work((message, step) => {
      if (`${message.value}` === 'slow') throw new RejectMessage('no');
      if (`${message.value}` === 'created') step.setTimer('remind', { after: '2m', value: 'reminder' });
      timeout(message, step);
    });
    await broker.advance('1s');
    await admin.subscriptions.pause('t', 's', { group });
    await admin.groups.resolve('t', 's', group, { type: 'skip' }, { headSequence: 2 });
    await admin.groups.resolve('t', 's', group, { type }, { headSequence: 3 });
    await admin.subscriptions.resume('t', 's', { group });
    await broker.advance('5m');
    expect(seen.filter((value) => value !== 'slow')).toEqual(expected);
  });

  it('applies the cancel behind a damaged record after a discard', async () => {
    const { admin, broker, send, work } = await setUp({ timersInOrder });
    await send('created');
    await send('slow');
    const damaged = await send('damaged');
    await send('paid', { timers: { unpaid: null } });
    const seen = work((message, step) => {
      if (`${message.value}` === 'slow') throw new RejectMessage('no');
      if (`${message.value}` === 'created') step.setTimer('remind', { after: '2m', value: 'reminder' });
      timeout(message, step);
    });
    await broker.advance('1s');
    const { read } = LogReader.prototype;
    const spy = vi.spyOn(LogReader.prototype, 'read');
    onTestFinished(() => spy.mockRestore());
    // As the segments do, a read gives what comes before the damage, and the next one fails.
    spy.mockImplementation(async function (this: LogReader, offset, bytesMax, key) {
      if (offset === damaged.offset) throw new RefusalError('RECORDS_DAMAGED', 'no replica has it');
      const found = await read.call(this, offset, bytesMax, key);
      const at = found.entries.findIndex(({ data }) => Buffer.from(data).includes('damaged'));
      return at < 0 ? found : { entries: found.entries.slice(0, at), nextOffset: damaged.offset };
    });
    expect(await admin.groups.resolve('t', 's', group, { type: 'discard' })).toMatchObject({ settled: 3 });
    expect(spy.mock.calls.map(([offset]) => offset)).toContain(damaged.offset);
    await broker.advance('5m');
    expect(seen).toEqual(['created', 'slow', 'reminder']);
  });

  it('applies a cancel at its own message of a run', async () => {
    const { broker, producer, work } = await setUp({ timersInOrder });
    const cancel = (value: string, name: string) => ({ group, value, timers: { [name]: null } });
    await producer.send('t', [cancel('created', 'other'), cancel('paid', 'unpaid')]);
    await producer.send('t', [cancel('note', 'unpaid'), cancel('created', 'other'), cancel('end', 'other')]);
    const seen = work(timeout);
    await broker.advance('5m');
    expect(seen).toEqual(['created', 'paid', 'note', 'created', 'end', 'expired']);
  });

  it('fires a timer with a negative delay at once', async () => {
    const { broker, send, work } = await setUp({ timersInOrder });
    const seen = work(({ timer }, step) => timer || step.setTimer('now', { after: -1_000, value: 'fired' }));
    await send('created');
    await broker.advance(100);
    expect(seen).toEqual(['created', 'fired']);
  });
});

describe('a timer ahead of its place', () => {
  /** A backlog whose payment has come too late. */
  async function latePayment(settings = {}) {
    const setting = await setUp(settings);
    await setting.send('created');
    await setting.broker.advance('2m');
    await setting.send('paid');
    return setting;
  }
  const failing: Handler = (message, step) => {
    if (`${message.value}` === 'expired') throw new RejectMessage('no');
    timeout(message, step);
  };

  it('has its own sequence, and its due time as its time stamp', async () => {
    const { broker, work } = await latePayment();
    const got: [number, number][] = [];
    const seen = work((message, step) => {
      got.push([message.sequence, message.timestamp]);
      timeout(message, step);
    });
    await broker.drain();
    expect(seen).toEqual(['created', 'expired', 'paid']);
    expect(got.map(([sequence]) => sequence)).toEqual([1, 3, 2]);
    expect(got[1]?.[1]).toBe((got[0]?.[1] ?? 0) + 60_000);
  });

  it('does not come without the setting', async () => {
    const { broker, work } = await latePayment({ timersInOrder: false });
    const seen = work(timeout);
    await broker.advance('1s');
    expect(seen).toEqual(['created', 'paid', 'expired']);
  });

  it('does not hold its group up while an operator holds the timers', async () => {
    const { admin, broker, work } = await latePayment();
    await admin.topics.alter('t', { holdTimers: 1 });
    const seen = work(timeout);
    await broker.advance('1s');
    expect(seen).toEqual(['created', 'paid']);
  });

  it('does not overtake a held timer, which a skip would then hit in its place', async () => {
    const { admin, broker, send, work } = await setUp();
    await send('created');
    await broker.advance('1s');
    await send('slow');
    await broker.advance('2m');
    await send('paid');
    const seen = work((message, step) => {
      if (`${message.value}` === 'slow') {
        if (seen.length === 2) throw new Postpone('10s');
        step.setTimer('early', { at: message.timestamp + 1_000, value: 'early' });
      }
      failing(message, step);
    });
    // `expired` fires while `slow` waits. Then `slow` sets an earlier timer, which is held.
    await broker.advance('2s');
    await admin.topics.alter('t', { holdTimers: 1 });
    await broker.advance('20s');
    expect(await broker.parked()).toMatchObject([{ headSequence: 4 }]);
    await admin.topics.alter('t', { holdTimers: 0 });
    await broker.advance('5s');
    expect(await broker.parked()).toMatchObject([{ headSequence: 4 }]);
    await admin.groups.resolve('t', 's', group, { type: 'skip' });
    await broker.advance('1m');
    expect(seen).toEqual(['created', 'slow', 'slow', 'paid', 'expired', 'early']);
  });

  it('stays the head while it is postponed, also over a restart', async () => {
    const { broker, work } = await latePayment();
    const seen = work((message, step) => {
      if (seen.length === 2) throw new Postpone('1m');
      timeout(message, step);
    });
    await broker.advance('1s');
    await broker.restart();
    await broker.advance('5m');
    expect(seen).toEqual(['created', 'expired', 'expired', 'paid']);
  });

  it.each([
    [{ type: 'skip' }, ['paid']],
    [{ type: 'replace', value: 'other' }, ['other', 'paid']],
    [{ type: 'discard' }, []],
  ] as const)('is what %o resolves', async (resolution, after) => {
    const { admin, broker, work } = await latePayment();
    const seen = work(failing);
    await broker.advance('1s');
    await broker.restart();
    expect(await broker.parked()).toMatchObject([{ headSequence: 3 }]);
    expect(`${(await admin.groups.get('t', 's', group)).headValue}`).toBe('expired');
    await admin.groups.resolve('t', 's', group, resolution, { headSequence: 3 });
    await broker.advance('1m');
    expect(seen).toEqual(['created', 'expired', ...after]);
    const { partitions } = await admin.subscriptions.get('t', 's');
    expect(partitions.map(({ unsettled }) => unsettled)).toEqual([0, 0]);
  });

  it.each([
    ['parked', new RejectMessage('no')],
    ['postponed', new Postpone('1h')],
  ])('is all that a repeated skip hits, if it is %s and the group is paused', async (_, error) => {
    const { admin, broker, work } = await latePayment();
    const seen = work((message, step) => {
      if (`${message.value}` === 'expired') throw error;
      timeout(message, step);
    });
    await broker.advance('1s');
    await admin.subscriptions.pause('t', 's', { group });
    const found = await admin.groups.get('t', 's', group);
    expect(found).toMatchObject({ settledSequence: 1, headSequence: 3 });
    const skip = (headSequence: number) =>
      admin.groups.resolve('t', 's', group, { type: 'skip' }, { headSequence });
    await expect(skip(2)).rejects.toMatchObject({ code: 'HEAD_CHANGED' });
    await skip(found.headSequence);
    await expect(skip(found.headSequence)).rejects.toMatchObject({ code: 'HEAD_CHANGED' });
    await admin.subscriptions.resume('t', 's', { group });
    await broker.advance('1m');
    expect(seen).toEqual(['created', 'expired', 'paid']);
  });

  it.each([
    { isPaused: false, parkedOnly: false },
    { isPaused: true, parkedOnly: true },
  ])('is skipped once if it is parked and named as settled + 1: %o', async ({ isPaused, parkedOnly }) => {
    const { admin, broker, work } = await latePayment();
    const seen = work(failing);
    await broker.advance('1s');
    if (isPaused) await admin.subscriptions.pause('t', 's', { group });
    const skip = () =>
      admin.groups.resolve('t', 's', group, { type: 'skip' }, { headSequence: 2, parkedOnly });
    await skip();
    await expect(skip()).rejects.toMatchObject({ code: 'GROUP_NOT_PARKED' });
    if (isPaused) await admin.subscriptions.resume('t', 's', { group });
    await broker.advance('1m');
    expect(seen).toEqual(['created', 'expired', 'paid']);
  });

  it('goes to the dead letters, and the next message does not', async () => {
    const { broker, work } = await latePayment({ poisonPolicy: 'skip', deadLetterTopic: 'dead' });
    const seen = work(failing);
    await broker.advance('1m');
    expect(seen).toEqual(['created', 'expired', 'paid']);
    expect((await broker.messages('dead')).map(({ value }) => `${value}`)).toEqual(['expired']);
  });

  it('comes from the partition that its group has moved to', async () => {
    const { admin, broker, work } = await latePayment();
    const { partition } = await admin.routes.get('t', group);
    await admin.routes.move('t', [group], 1 - partition);
    const seen = work(timeout);
    await broker.advance('10s');
    expect(seen).toEqual(['created', 'expired', 'paid']);
  });
});
