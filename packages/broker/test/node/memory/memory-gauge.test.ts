import { expect, test } from 'vitest';
import { MemoryGauge } from '../../../src/node/memory/memory-gauge.ts';

const MIB = 2 ** 20;

/** A process whose sizes are in MiB. */
function setUp(budget = 512) {
  const process = { live: 60, heap: 40, garbage: 0, collections: 0, collectMilliseconds: 0, busyPart: 1 };
  let now = 0;
  let busy = 0;
  let next = { at: 0, task: () => gauge.start() };
  const gauge = new MemoryGauge({
    bytesMax: budget * MIB,
    busyMilliseconds: () => busy,
    clock: {
      now: () => now,
      after: (milliseconds, task) => {
        next = { at: now + milliseconds, task };
        return () => {};
      },
    },
    process: {
      residentBytes: () => (process.live + process.garbage) * MIB,
      heapBytes: () => process.heap * MIB,
      collect: () => {
        process.collections++;
        now += process.collectMilliseconds;
      },
      release: () => {
        process.garbage = 0;
      },
    },
  });
  const pass = (milliseconds, eachMillisecond = () => {}) => {
    for (const end = now + milliseconds; now < end; now++) {
      busy += process.busyPart;
      eachMillisecond();
      if (now >= next.at) next.task();
    }
  };
  return { gauge, pass, process };
}

test.each([
  [512, 330, 'calm'],
  [512, 335, 'tight'],
  [512, 412, 'short'],
  [512, 452, 'critical'],
  [2048, 1850, 'tight'],
  [2048, 1860, 'short'],
])('a node with %i MiB that needs %i is %s', (budget, live, pressure) => {
  const { gauge, pass, process } = setUp(budget);
  process.live = live;
  pass(1_000);
  expect(gauge.pressure).toBe(pressure);
});

test('a gigabyte of garbage a second causes no pressure, and stays within the budget', () => {
  const { gauge, pass, process } = setUp();
  process.live = 300;
  const pressures = new Set();
  let peak = 0;
  pass(10_000, () => {
    peak = Math.max(peak, process.live + ++process.garbage);
    pressures.add(gauge.pressure);
  });
  expect([...pressures]).toEqual(['calm']);
  expect(peak).toBeLessThan(410);
});

test('the pressure ends when the memory has become garbage', () => {
  const { gauge, pass, process } = setUp();
  process.live = 430;
  pass(1_000);
  Object.assign(process, { live: 60, garbage: 370 });
  pass(2_100);
  expect(gauge).toMatchObject({ pressure: 'calm', usedBytes: 60 * MIB });
});

test('slow collections of a steady node take a twentieth of its time', () => {
  const { pass, process } = setUp();
  Object.assign(process, { live: 430, collectMilliseconds: 1_000 });
  pass(100_000);
  expect(process.collections).toBe(5);
});

test('a calm node gives memory back once it is idle, and again when its tables have shrunk', () => {
  const { gauge, pass, process } = setUp(4096);
  Object.assign(process, { live: 500, garbage: 1_000 });
  pass(60_000);
  expect(process.collections).toBe(0);
  process.busyPart = 0;
  pass(60_000);
  expect(process).toMatchObject({ collections: 1, garbage: 0 });
  Object.assign(process, { live: 100, garbage: 400 });
  gauge.noteFreed(400 * MIB);
  pass(60_000);
  expect(process).toMatchObject({ collections: 2, garbage: 0 });
});

test.each([
  [16_384, 300, 0],
  [16_384, 600, 1],
  [2_048, 100, 1],
])('with %i MiB, a short pause collects %i MiB of garbage %i times', (budget, garbage, collections) => {
  const { pass, process } = setUp(budget);
  process.garbage = garbage;
  pass(60_000);
  process.busyPart = 0;
  pass(25_000);
  expect(process.collections).toBe(collections);
  pass(10_000);
  expect(process).toMatchObject({ collections: 1, garbage: 0 });
});

test('a large heap is collected only when memory is short', () => {
  const { pass, process } = setUp(2048);
  Object.assign(process, { live: 1_800, heap: 600 });
  pass(60_000);
  expect(process.collections).toBe(0);
  process.garbage = 100;
  pass(100);
  expect(process.collections).toBe(1);
});
