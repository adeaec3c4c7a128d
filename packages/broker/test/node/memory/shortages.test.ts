import { expect, test } from 'vitest';
import { Shortages } from '../../../src/node/memory/shortages.ts';
import { heavyUses } from '../../../src/node/memory/table-census.ts';

const MIB = 2 ** 20;
const [HEAVY, LIGHT] = [1, 2];

/** Node 3 is under pressure. Each shard has one replica, on the node of its number. */
function setUp(pressure, use = 'timers') {
  const state = {
    topicById: (id) => ({ name: `t${id}` }),
    shardOwner: (shard) => ({ partition: { replicas: [{ node: shard }] } }),
  };
  const shortages = new Shortages(state, {
    bytesMax: 500 * MIB,
    reserveBytes: 100 * MIB,
    usedBytes: 410 * MIB,
  });
  const heavy = [{ topic: HEAVY, use, bytes: 300 * MIB }];
  shortages.hear(3, { pressure, usedBytes: 410 * MIB, bytesMax: 500 * MIB, heavy }, 0);
  return shortages;
}

test.each([
  ['tight', []],
  ['short', ['producer 1']],
  ['critical', ['producer 1', 'producer 2', 'step 1']],
])('a %s node refuses %j', (pressure, refused) => {
  const shortages = setUp(pressure);
  const found = ['producer', 'step'].flatMap((adder) =>
    [HEAVY, LIGHT].flatMap((topic) =>
      shortages.of(topic, 3).complaint('timers', adder) ? `${adder} ${topic}` : [],
    ),
  );
  expect(found).toEqual(refused);
});

test('memory is tight for each topic with a replica on a node under pressure', () => {
  expect([3, 2].map((shard) => setUp('tight').of(LIGHT, shard).isTight())).toEqual([true, false]);
  expect(setUp('calm').of(HEAVY, 3).isTight()).toBe(false);
});

test('a refusal names no other topic', () => {
  const complaint = setUp('critical').of(LIGHT, 3).complaint('ids', 'producer');
  expect(complaint).toContain('for the timers of another topic, and takes no further ids');
});

test('a node without a replica holds up only groups, whose routes it keeps', () => {
  expect(setUp('critical').of(HEAVY, 2).complaint('timers', 'producer')).toBeNull();
  expect(setUp('short', 'groups').of(HEAVY, 2).complaint('groups', 'producer')).toContain('node 3');
});

test('large requests share a part of the free memory, and leave space for small ones', () => {
  const shortages = setUp('calm');
  expect(() => shortages.requireSpace(6 * MIB, 4 * MIB)).not.toThrow();
  expect(() => shortages.requireSpace(8 * MIB, 4 * MIB)).toThrow(/send less at once.*memoryBytesMax/);
  expect(() => shortages.requireSpace(10 * MIB, 1_000)).not.toThrow();
});

test('only uses that are large, and not far below the largest, are heavy', () => {
  const heavy = (sizes) =>
    heavyUses(
      sizes.map((bytes) => ({ bytes })),
      160,
    ).map(({ bytes }) => bytes);
  expect(heavy([20, 30, 100])).toEqual([100, 30]);
  expect(heavy([9, 5])).toEqual([]);
});
