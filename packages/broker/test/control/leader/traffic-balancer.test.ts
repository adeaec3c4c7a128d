import { expect, test } from 'vitest';
import { TrafficBalancer } from '../../../src/control/leader/traffic-balancer.ts';
import { MOVES_LEVEL } from '../../../src/meta/model.ts';

const rate = (messagesPerSecond: number) => ({ messagesPerSecond, bytesPerSecond: 0 });

test.each([
  [1, 59_000, []],
  [1, 61_000, ['b']],
  [5, 61_000, []],
])('beside %i moves that have run for %i ms, the balancer moves %j', async (count, age, expected) => {
  const topic = { id: 1, autoBalance: 1, ready: true, pins: [], partitions: [{ shard: 0 }, { shard: 1 }] };
  const move = { kind: 'moveGroups', topic: 1, state: 'running', startedAt: 0, groups: ['a'] };
  const traffic = [
    { ...rate(3_000), groups: [...'abc'].map((group) => ({ group, ...rate(1_000) })) },
    { ...rate(1_000), groups: [] },
  ];
  const moved: string[] = [];
  await new TrafficBalancer({
    clock: { now: () => age, wallTime: () => age },
    state: {
      featureLevel: MOVES_LEVEL,
      topics: () => [topic],
      operations: () => Array(count).fill(move),
      loadsForChoice: () => [0, 0],
    },
    administration: { at: (shard: number) => ({ traffic: async () => traffic[shard] }) },
    submit: async ({ groups = [] }) => moved.push(...groups),
    token: () => '',
    onEvent: () => {},
  } as never).round();
  expect(moved).toEqual(expected);
});
