import { expect, it } from 'vitest';
import { growthFindings } from '../../long/aging/growth-limits.ts';
import { levelling } from '../../long/aging/levelling.ts';

const hour = <T>(valueAt: (minute: number) => T): T[] =>
  Array.from({ length: 180 }, (_, at) => valueAt(at / 3));

it.each<[string, (minute: number) => number]>([
  ['a cache that fills in the first third', (minute) => Math.min(minute * 7, 128)],
  ['a saw-tooth', (minute) => (minute % 3) * 20],
  ['a short peak at the end', (minute) => (minute > 56 ? 900 : 100)],
  ['a fall', (minute) => 100 - minute],
])('%s is level', (_name, valueAt) => {
  expect(levelling(hour(valueAt), 6).isLevel).toBe(true);
});

it.each<[string, (minute: number) => number]>([
  ['a slow leak', (minute) => 500 + minute / 3],
  ['a leak under a saw-tooth', (minute) => (minute % 3) * 20 + minute],
  ['a leak after a high start', (minute) => (minute < 15 ? 900 : minute)],
  ['a leak that begins in the last third', (minute) => Math.max(40, minute)],
  ['a figure that is not a number', (minute) => (minute === 1 ? Number.NaN : 1)],
])('%s is not level', (_name, valueAt) => {
  expect(levelling(hour(valueAt), 6).isLevel).toBe(false);
});

it('a few samples are not enough to be level', () => {
  expect(levelling([1, 1, 1, 1, 1, 1], 6).isLevel).toBe(false);
});

it('the findings name what grows, and allow for a new leader that fills its cache', () => {
  const client = { live: 50, resident: 100, descriptors: 30, cpuSeconds: 0 };
  const node = { ...client, cache: 0, disk: 100, journal: 512 };
  const samples = hour((minute) => ({
    minute,
    nodes: [
      minute < 40 ? node : { ...node, live: 178, resident: 228, cache: 128 },
      { ...node, descriptors: 2 * minute },
      { ...node, journal: 20 * minute },
    ],
    client: { ...client, live: 50 + minute },
  }));
  const failed = growthFindings(samples).filter(({ isGood }) => !isGood);
  expect(failed.map(({ text }) => text.split(':')[0])).toEqual([
    'mean of the nodes, descriptors',
    'client, MiB after a collection, less the entry cache',
    'largest journal',
  ]);
});
