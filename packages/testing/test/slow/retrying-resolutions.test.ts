/** What operators can do with retrying groups, against the code of a real node. */

import { once } from 'node:events';
import type { ConsumedMessage, GroupResolution, NewSubscription } from '@seriatim/client';
import { deliveriesOf } from '@seriatim/client/internal';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { TestBroker } from '../../src/index.ts';

const NOT_PARKED = { code: 'GROUP_NOT_PARKED' };
const RESOLUTIONS = [
  [{ type: 'retry' }, ['a1', 'a2']],
  [{ type: 'skip' }, ['a2']],
  [{ type: 'replace', value: 'new' }, ['new', 'a2']],
  [{ type: 'discard' }, []],
] as const;

/** Each group has failed once, and waits an hour. The letter of each value is its group. */
async function setUp(values: string, settings: Partial<NewSubscription> = {}, partitions = 1) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  const { topics, subscriptions, groups, repairs } = cluster.admin;
  await topics.create({ name: 't', partitions });
  await subscriptions.create({ topic: 't', name: 's', backoff: '1h', ...settings });
  const partner = {
    isDown: true,
    answer: Promise.resolve(),
    attempts: [] as string[],
    handled: [] as string[],
    aborted: [] as string[],
  };
  const consumer = cluster.consumer({ topic: 't', subscription: 's' });
  for (const name of ['connected', 'disconnected', 'failed', 'parked'] as const)
    consumer.events.on(name, () => {});
  void consumer.run(async (message) => {
    const { group, value, signal } = message;
    partner.attempts.push(`${value}`);
    if (partner.isDown) return message.nack({ reason: { x: 'HTTP 404', y: '' }[group] ?? 'HTTP 503' });
    await Promise.race([partner.answer, once(signal, 'abort')]);
    (signal.aborted ? partner.aborted : partner.handled).push(`${value}`);
  });
  const producer = cluster.producer();
  for (const value of values.split(' ')) {
    if (value.length > 1) await producer.send('t', { group: value.charAt(0), value });
    else await cluster.partitionProducer().send('t', 0, [{ value }]);
  }
  await broker.advance('1s');
  partner.attempts.length = 0;
  const waiting = async (options = {}) => {
    const all = [];
    for await (const { group, kind } of groups.listWaiting('t', 's', options)) all.push(`${group} ${kind}`);
    return all;
  };
  const resolve = (resolution: GroupResolution, headSequence?: number, group = 'a') =>
    groups.resolve('t', 's', group, resolution, {
      headSequence,
      ...(group === '' && { withRetrying: true }),
    });
  const repair = (resolution: GroupResolution, more = {}) =>
    repairs.create({ topic: 't', subscription: 's', cause: 'all', retrying: true, resolution, ...more });
  return { broker, admin: cluster.admin, consumer, partner, waiting, resolve, repair };
}

it('lists retrying groups with the others, and by their cause', async () => {
  const { admin, waiting } = await setUp('a1 b1 c1 x1 y1');
  await admin.subscriptions.pause('t', 's', { group: 'c' });
  expect(await waiting({ withRetrying: false })).toEqual(['c paused']);
  expect(await waiting({ after: 'a', limit: 2 })).toEqual(['b retrying', 'c paused']);
  const all = ['a retrying', 'b retrying', 'x retrying', 'y retrying'];
  expect(await waiting({ kind: 'retrying' })).toEqual(all);
  expect(await waiting({ kind: 'retrying', cause: 'all' })).toEqual(all);
  expect((await admin.subscriptions.get('t', 's')).partitions).toMatchObject([{ groupsRetrying: 4 }]);
  const cause = (await admin.cluster.overview()).retryingCauses[0]?.id;
  expect(await waiting({ cause })).toEqual(['a retrying', 'b retrying']);
  expect(await waiting({ withRetrying: false, cause })).toEqual([]);
  await admin.subscriptions.resume('t', 's', { group: 'c' });
  expect(await waiting({ kind: 'retrying', cause: 'all' })).toContain('c retrying');
});

describe.each(RESOLUTIONS)('%j', (resolution, expected) => {
  it('takes a retrying group only at its head, and not with parkedOnly', async () => {
    const { broker, admin, partner, resolve } = await setUp('a1 a2');
    partner.isDown = false;
    await expect(
      admin.groups.resolve('t', 's', 'a', resolution, { headSequence: 1, parkedOnly: true }),
    ).rejects.toMatchObject(NOT_PARKED);
    await expect(resolve(resolution, 2)).rejects.toMatchObject({ code: 'HEAD_CHANGED' });
    if (resolution.type !== 'retry') await expect(resolve(resolution)).rejects.toMatchObject(NOT_PARKED);
    await resolve(resolution, resolution.type === 'retry' ? undefined : 1);
    await broker.advance('1s');
    expect(partner.handled).toEqual(expected);
    await expect(resolve(resolution, 1)).rejects.toMatchObject(NOT_PARKED);
  });

  it('works while an attempt runs, and does not begin that attempt again', async () => {
    const { broker, admin, partner, resolve } = await setUp('a1 a2');
    let answer = (): void => {};
    partner.answer = new Promise((resolve) => {
      answer = resolve;
    });
    partner.isDown = false;
    const advanced = broker.advance('1h');
    await vi.waitFor(() => expect(partner.attempts).toEqual(['a1']), 20_000);
    await resolve(resolution, 1);
    const aborted = resolution.type === 'retry' ? [] : ['a1'];
    await vi.waitFor(() => expect(partner.aborted).toEqual(aborted), 20_000);
    answer();
    await advanced;
    await broker.drain();
    expect(partner.handled).toEqual(expected);
    expect(partner.attempts.lastIndexOf('a1')).toBe(0);
    expect((await admin.subscriptions.get('t', 's')).partitions).toMatchObject([
      { unsettled: 0, groupsRetrying: 0 },
    ]);
  });

  it('works as a repair, only on request', async () => {
    const { broker, admin, partner, repair } = await setUp('a1 a2');
    partner.isDown = false;
    await expect(repair(resolution, { retrying: false })).rejects.toMatchObject(NOT_PARKED);
    await repair(resolution);
    await broker.advance('5s');
    expect(partner.handled).toEqual(expected);
    expect(await admin.repairs.list()).toMatchObject([{ retrying: true, state: 'done', succeeded: 1 }]);
  });
});

it.each(RESOLUTIONS.slice(1))('%j holds if the running attempt then succeeds', async (resolution, next) => {
  const { broker, partner, resolve } = await setUp('a1 a2');
  let answer = (): void => {};
  partner.answer = new Promise((resolve) => {
    answer = resolve;
  });
  partner.isDown = false;
  const advanced = broker.advance('1h');
  await vi.waitFor(() => expect(partner.attempts).toEqual(['a1']), 20_000);
  await resolve(resolution, 1);
  // The consumer has not heard of the lost lease yet.
  answer();
  await advanced;
  await broker.drain();
  expect(partner.handled).toEqual(['a1', ...next]);
});

describe.each(RESOLUTIONS.slice(1))('%j while a loop holds later messages', (resolution, next) => {
  it.each(['fails', 'succeeds'])('waits for the attempt, which %s', async (end) => {
    const exactPause = { backoff: '1m', retryFor: 0 } as const;
    const { broker, admin, consumer, resolve, repair } = await setUp('a1 a2', exactPause);
    await consumer.close();
    const loop = broker.cluster.consumer({ topic: 't', subscription: 's' });
    const held: ConsumedMessage[] = [];
    void (async () => {
      for await (const batch of deliveriesOf(loop)) held.push(...batch);
    })();
    const values = (): string[] => held.map(({ value }) => `${value}`);
    await broker.advance('1m');
    expect(values()).toEqual(['a1', 'a2']);
    held[0]?.extend(3_600_000);
    await expect(resolve(resolution, 1)).rejects.toThrow('also holds later messages');
    await repair(resolution);
    await broker.advance('5s');
    expect(await admin.groups.get('t', 's', 'a')).toMatchObject({ failures: 1, headSequence: 1 });
    const [first, second] = held.splice(0);
    if (end === 'fails') first?.nack();
    else second?.ack();
    await broker.advance('5s');
    expect(values()).toEqual(end === 'fails' ? next : []);
    held.at(-1)?.ack();
    await broker.advance('5s');
    expect(await admin.repairs.list()).toMatchObject([{ state: 'done', succeeded: 1 }]);
  });
});

it('begins retryFor again with each retry, and keeps the messages', async () => {
  const { broker, admin, partner, resolve } = await setUp('a1 a2', { retryFor: '3d' });
  for (let round = 0; round < 2; round++) {
    const before = await admin.groups.get('t', 's', 'a');
    await resolve({ type: 'retry' });
    await broker.advance('1s');
    const after = await admin.groups.get('t', 's', 'a');
    expect(after).toMatchObject({ failures: 1, headSequence: 1 });
    expect(after.failingSinceMs).toBeGreaterThan(Number(before.failingSinceMs));
  }
  expect(partner.attempts).toEqual(['a1', 'a1']);
});

it('refuses an invalid retryFor in a change and in a creation', async () => {
  const { subscriptions } = (await setUp('a1')).admin;
  const refusal = { details: { field: 'retryFor' } };
  for (const retryFor of ['3 days', 'Forever', '3', -1]) {
    await expect(subscriptions.alter('t', 's', { retryFor })).rejects.toMatchObject(refusal);
    await expect(subscriptions.create({ topic: 't', name: 'u', retryFor })).rejects.toMatchObject(refusal);
  }
});

it.each(['a', ''])('a repeated skip in the group %j spares the next failing message', async (group) => {
  const { broker, partner, resolve } = await setUp(`${group}1 ${group}2`);
  await resolve({ type: 'skip' }, 1, group);
  await broker.advance('1s');
  expect(partner.attempts).toEqual([`${group}2`]);
  await expect(resolve({ type: 'skip' }, 1, group)).rejects.toMatchObject({ code: 'HEAD_CHANGED' });
});

it.each([
  ['retry', ['a1', 'b1']],
  ['skip', ['a2', 'b2']],
] as const)('a repair with %s resolves groups that fail again once, and ends', async (type, expected) => {
  const { broker, admin, partner, repair } = await setUp('a1 a2 b1 b2');
  // The second repair takes groups that the first one has resolved.
  for (const resolution of [{ type: 'retry' }, { type }] as const) {
    partner.attempts.length = 0;
    await repair(resolution, { trial: 0 });
    await broker.advance('5s');
  }
  expect(partner.attempts.sort()).toEqual(expected);
  expect(await admin.repairs.list()).toMatchObject(Array(2).fill({ state: 'done', failed: 2 }));
});

it.each([2, 5])(
  'a repair takes a group that has failed again before its turn (limit %i)',
  async (maxDeliveries) => {
    const { broker, admin, partner, repair, waiting } = await setUp('a1 b1 c1', { maxDeliveries });
    const started = await repair({ type: 'skip' }, { groupsPerSecond: 1 });
    await admin.repairs.alter(started, 'paused');
    await broker.advance('1h');
    expect(partner.attempts.length).toBeGreaterThan(0);
    for (const listed of await admin.repairs.list()) await admin.repairs.alter(listed, 'running');
    await broker.advance('10s');
    expect(await admin.repairs.list()).toMatchObject([{ state: 'done', succeeded: 3 }]);
    expect(await waiting()).toEqual([]);
  },
);

it('shows the reason of a pause while it lasts, and then that of the failure again', async () => {
  const { admin, broker, resolve } = await setUp('a1 b1 b2');
  const why = async (group: string) => (await admin.groups.get('t', 's', group)).why;
  for (const group of 'ab') await admin.subscriptions.pause('t', 's', { group, why: 'ticket 7' });
  await broker.restart();
  await resolve({ type: 'skip' }, 1, 'b');
  expect([await why('a'), await why('b')]).toEqual(['ticket 7', 'ticket 7']);
  for await (const { reason } of admin.groups.listWaiting('t', 's')) expect(reason).toBe('ticket 7');
  await admin.subscriptions.resume('t', 's', { group: 'a' });
  expect(await why('a')).toBe('HTTP 503');
});

describe('a group that has moved', () => {
  async function moved(settings = {}) {
    const setup = await setUp('a1 a2', settings, 2);
    const { admin, broker } = setup;
    await admin.routes.move('t', ['a'], 1 - (await admin.routes.get('t', 'a')).partition);
    await broker.advance('5s');
    const send = (value: string) => broker.cluster.producer().send('t', { group: 'a', value });
    await send('a3');
    return { ...setup, send };
  }

  it.each([
    ['causes', 1],
    ['retryingCauses', 5],
  ] as const)('counts its later messages in %s', async (list, maxDeliveries) => {
    const { admin } = await moved({ maxDeliveries });
    expect((await admin.cluster.overview())[list]).toMatchObject([{ groups: 1, waiting: 3 }]);
  });

  it.each(['a repair', 'its name'])('is discarded by %s while it retries', async (how) => {
    const { admin, broker, partner, repair, resolve, send, waiting } = await moved();
    partner.isDown = false;
    if (how === 'a repair') await repair({ type: 'discard' });
    else await resolve({ type: 'discard' }, 1);
    await broker.advance('5s');
    await send('a4');
    await broker.advance('5s');
    expect(partner.attempts).toEqual(['a4']);
    expect(await waiting()).toEqual([]);
    expect(await admin.repairs.list()).toMatchObject(how === 'a repair' ? [{ succeeded: 1 }] : []);
  });
});
