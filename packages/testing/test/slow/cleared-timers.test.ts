/** A reset with `clear` ends the pending timers of its subscription, awake or asleep. */

import { RefusalError } from '@seriatim/protocol';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { ClearedTimerCleaner } from '../../../broker/src/partition/leader/timers/cleared-timer-cleaner.ts';
import { TimerClearings } from '../../../broker/src/partition/leader/timers/timer-clearings.ts';
import { TestBroker } from '../../src/index.ts';

/** The handler of `s` has set the timers `near` and `far` in the group `g`, and no state. */
async function setUp(place: string) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  const { admin } = cluster;
  const groupTtl = place === 'asleep' ? '1s' : '1h';
  await admin.topics.create({ name: 't', partitions: 2, groupTtl, cleanupInterval: '5s' });
  await admin.subscriptions.create({ topic: 't', name: 's', steps: true });
  cluster
    .consumer({ topic: 't', subscription: 's', steps: true })
    .run(({ value }, step) => {
      if (`${value}` !== 'created') return;
      step.setTimer('near', { after: '10m', value: 'near' });
      step.setTimer('far', { after: '300d', value: 'far' });
    })
    .catch(() => {});
  const producer = cluster.producer();
  await producer.send('t', { group: 'g', value: 'created' });
  await broker.advance('2m');
  expect((await admin.routes.get('t', 'g')).asleep).toBe(place === 'asleep');
  return {
    broker,
    admin,
    producer,
    clear: (start: 'earliest' | 'latest') => admin.subscriptions.reset('t', 's', start, { state: 'clear' }),
    /** The total, and then the names. */
    async listed(options = {}) {
      const { timers, total } = await admin.timers.list('t', options);
      return [total, ...timers.map(({ name }) => name)];
    },
    stored: async () => (await broker.messages('t')).map(({ value }) => `${value}`),
  };
}

describe.each(['awake', 'asleep'])('the timers of a group that is %s', (place) => {
  it('are gone after the reset, and the group can end', async () => {
    const { admin, broker, clear, listed, stored } = await setUp(place);
    expect(await listed()).toEqual([2, 'near', 'far']);
    const read = await admin.timers.read('t', 'g');
    expect(read.map(({ name, subscription, value }) => `${name} ${subscription} ${value}`)).toEqual([
      'near s near',
      'far s far',
    ]);
    expect((await admin.routes.get('t', 'g')).asleep).toBe(place === 'asleep');
    await clear('latest');
    expect(await admin.timers.read('t', 'g')).toEqual([]);
    expect([await listed(), await listed({ group: 'g' })]).toEqual([[0], [0]]);
    await broker.advance('20m');
    expect(await stored()).toEqual(['created']);
    await admin.topics.alter('t', { retention: '1m' });
    await broker.advance('3h');
    await expect(admin.routes.get('t', 'g')).rejects.toMatchObject({ code: 'UNKNOWN_GROUP' });
  });

  it('neither fire nor count as pending while their removal is late', async () => {
    const start = vi.spyOn(ClearedTimerCleaner.prototype, 'start').mockImplementation(() => {});
    onTestFinished(() => start.mockRestore());
    const { admin, broker, clear, listed, producer, stored } = await setUp(place);
    await clear('latest');
    expect(await admin.timers.cancel('t', 'g', 'far')).toBe(false);
    await producer.send('t', { group: 'g', value: 'note', timers: { own: { after: '9m', value: 'own' } } });
    expect(await listed()).toEqual([1, 'own']);
    await broker.advance('20m');
    expect(await stored()).toEqual(['created', 'note', 'own']);
  });

  it('do not fire at a new leader after the subscription is deleted', async () => {
    const start = vi.spyOn(ClearedTimerCleaner.prototype, 'start').mockImplementation(() => {});
    onTestFinished(() => start.mockRestore());
    const { admin, broker, clear, listed, stored } = await setUp(place);
    await clear('latest');
    await admin.subscriptions.delete('t', 's');
    start.mockRestore();
    await broker.restart();
    await broker.advance('20m');
    expect([await listed(), await stored()]).toEqual([[0], ['created']]);
  });

  it('come back with a replay, and fire once at their first due time', async () => {
    const { broker, clear, listed, stored } = await setUp(place);
    await clear('earliest');
    await broker.advance('7m');
    expect([await listed(), await stored()]).toEqual([[2, 'near', 'far'], ['created']]);
    await broker.advance('1m');
    expect(await stored()).toEqual(['created', 'near']);
    await broker.advance('20m');
    expect(await stored()).toEqual(['created', 'near']);
  });

  it.each([
    ['keep', ['created', 'near']],
    ['clear', ['created']],
  ] as const)('stay as a reset with %s has left them if the subscription is deleted', async (state, all) => {
    const { admin, broker, stored } = await setUp(place);
    await admin.subscriptions.reset('t', 's', 'latest', { state });
    await admin.subscriptions.delete('t', 's');
    await broker.advance('20m');
    expect(await stored()).toEqual(all);
  });
});

it("a step's own timer change is named as the reason why its group stays in memory", async () => {
  const { admin, broker, producer } = await setUp('awake');
  await producer.send('t', { group: 'g', value: 'created' });
  await broker.advance('1s');
  const { memory } = await admin.groups.get('t', 's', 'g');
  expect(memory).toMatchObject({ keptBy: 'marks', why: expect.stringContaining('changed its timers') });
  expect(memory?.why).toContain('stays in memory for a short time');
});

it('fires no cleared timer while the leader has not heard of the reset', async () => {
  const { broker, clear, listed, stored } = await setUp('awake');
  // The leader sees old definitions, and can't catch up.
  const spies = [
    vi.spyOn(TimerClearings.prototype, 'learn').mockReturnValue(false),
    vi.spyOn(TimerClearings.prototype, 'catchUp').mockRejectedValue(new RefusalError('NO_LEADER', 'away')),
  ];
  const restore = () => {
    for (const spy of spies) spy.mockRestore();
  };
  onTestFinished(restore);
  await clear('latest');
  await broker.advance('11m');
  restore();
  await broker.advance('1m');
  expect([await listed(), await stored()]).toEqual([[0], ['created']]);
});
