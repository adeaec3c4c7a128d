import { describe, expect, test } from 'vitest';
import { timerNodes } from '../timer-nodes.ts';

const ALL = { topic: 'orders', group: '', limit: 0 };
const ONE = { topic: 'orders', group: 'b', name: 't' };

async function withTimers() {
  const nodes = await timerNodes();
  await nodes.send(['a', 'b'], [{ afterMs: 30 }, { group: 'b', afterMs: 20 }, { name: 'u', afterMs: 10 }]);
  return nodes;
}

describe('ListTimers and CancelTimer', () => {
  test.each([
    [{}, 'au bt at', 3],
    [{ limit: 2 }, 'au bt', 3],
    [{ group: 'b', limit: 1_000 }, 'bt', 1],
    [{ group: 'unknown' }, '', 0],
  ])('list %j, the earliest first', async (fields, names, count) => {
    const { timers, total, held } = await (await withTimers()).call('ListTimers', { ...ALL, ...fields });
    expect([timers.map(({ group, name }) => group + name).join(' '), total, held]).toEqual([
      names,
      count,
      false,
    ]);
  });

  test('cancel a timer once', async () => {
    const { call } = await withTimers();
    for (const [group, cancelled] of [
      ['unknown', false],
      ['b', true],
      ['b', false],
    ] as const)
      expect(await call('CancelTimer', { ...ONE, group })).toEqual({ cancelled });
  });

  test('cancel by due time and read messages at another node', async () => {
    const { call } = await withTimers();
    const { timers } = await call('GetTimerMessages', { topic: 'orders', group: 'b' });
    expect(timers).toMatchObject([{ name: 't', subscription: '' }]);
    const dueMs = timers[0]?.dueMs ?? 0;
    expect(await call('CancelTimer', { ...ONE, dueMs: dueMs + 1 })).toEqual({ cancelled: false });
    expect(await call('CancelTimer', { ...ONE, dueMs })).toEqual({ cancelled: true });
  });

  test('first learn the routes and settings that the node has missed', async () => {
    const { call, cluster } = await withTimers();
    const missed = cluster.routes.splice(0);
    cluster.catchUp = async () => {
      cluster.routes.push(...missed);
      cluster.topic = { ...cluster.topic, holdTimers: 1 };
    };
    expect(await call('ListTimers', { ...ALL, group: 'b' })).toMatchObject({ total: 1, held: true });
  });

  test.each([
    ['ListTimers', { ...ALL, limit: 1_001 }, 'INVALID_REQUEST'],
    ['ListTimers', { ...ALL, topic: 'other' }, 'UNKNOWN_TOPIC'],
    ['CancelTimer', { ...ONE, group: '' }, 'INVALID_REQUEST'],
    ['CancelTimer', { ...ONE, name: '' }, 'INVALID_REQUEST'],
    ['CancelTimer', { ...ONE, subscription: 's' }, 'INVALID_REQUEST'],
    ['GetTimerMessages', { topic: 'orders', group: '' }, 'INVALID_REQUEST'],
  ] as const)('refuse %s %j', async (name, request, code) => {
    await expect((await timerNodes()).call(name, request)).rejects.toMatchObject({ code });
  });
});
