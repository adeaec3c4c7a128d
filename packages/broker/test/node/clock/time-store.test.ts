import { expect, it } from 'vitest';
import { timeStore } from '../../../src/node/clock/time-store.ts';

it.each([
  ['a new node', undefined, { 1: [] }, null],
  ['an upgraded node', undefined, { 1: [], 2: [5, 9], 3: [7, Number.MAX_SAFE_INTEGER] }, 9],
  ['an upgraded node whose records are all in the journal', undefined, { 1: [], 2: [] }, 0],
  ['a node that has lost its time', null, { 1: [], 2: [5, 9] }, 0],
])('the stop of %s begins at the right stamp', (_name, time, shards: Record<number, number[]>, stamp) => {
  const segments = (shard: number) => shards[shard]?.map((lastTimestamp) => ({ lastTimestamp }));
  const storage = {
    recovered: Object.keys(shards).map((shard) => ({ shard: Number(shard) })),
    store: { identity: { current: { time } }, segments: { segments } },
  };
  expect(timeStore(storage as never)).toMatchObject({ saved: null, newestStamp: stamp });
});
