import { expect, it } from 'vitest';
import { LaterStays, type LaterStaysOptions } from '../../../../src/partition/leader/moves/later-stays.ts';
import {
  type GroupKey,
  type GroupNumber,
  groupOfKey,
  keyOfGroup,
} from '../../../../src/partition/state/group-key.ts';

it('counts the other groups if one leaves memory during the count', async () => {
  const [a, b] = [1 as GroupNumber, 2 as GroupNumber];
  const former = new Map([
    [a, 'a'],
    [b, 'b'],
  ]);
  const later = new LaterStays({
    clock: { now: () => 0 },
    state: {
      former,
      nameOf: (key: GroupKey) => former.get(groupOfKey(key)),
      names: former,
      routeEpochOf: () => 1,
    },
    movesOf: () => ({ stays: async (names: string[]) => names.map(() => [{ routeEpoch: 2, messages: 3 }]) }),
    partitionOf: async (name: string) => {
      if (name === 'b') former.delete(a);
      return 1;
    },
  } as unknown as LaterStaysOptions);
  expect(await later.messages([a, b].map(keyOfGroup))).toEqual(new Map([[keyOfGroup(b), 3]]));
});

it('discards no further stay after the deadline of the action', async () => {
  let time = 0;
  const deadlines: number[] = [];
  const later = new LaterStays({
    clock: { now: () => time },
    term: { check: () => {} },
    state: { nameOf: () => 'a', names: new Set([1]), routeEpochOf: () => 1 },
    partitionOf: async () => 1,
    movesOf: () => ({
      stays: async () => [[2, 3].map((routeEpoch) => ({ routeEpoch, messages: 1 }))],
      discardStay: async (_subscription, _route, _actor, deadline) => {
        time = deadline;
        return deadlines.push(deadline);
      },
    }),
  } as unknown as LaterStaysOptions);
  const discarded = later.discard({ id: 1, generation: 1 }, keyOfGroup(1), {}, 1_000, () => {});
  await expect(discarded).rejects.toMatchObject({ code: 'DEADLINE' });
  expect(deadlines).toEqual([1_000]);
});
