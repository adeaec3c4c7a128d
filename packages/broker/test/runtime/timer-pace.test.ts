import { describe, expect, test } from 'vitest';
import { TimerPace } from '../../src/runtime/timer-pace.ts';

function setUp(perSecondMax: number) {
  const clock = { time: 1_000, now: () => clock.time };
  const pace = new TimerPace(clock, perSecondMax);
  /** Fires a slice that takes this long. Returns the time from its begin until the next one. */
  const fire = (milliseconds: number, count = pace.sliceTimers): number => {
    const begunAt = clock.time;
    clock.time += milliseconds;
    return pace.fired(count, begunAt) - begunAt;
  };
  return { clock, fire, pace };
}

describe('on an idle node', () => {
  test('only the setting limits the timers of all partitions, after the first half second', () => {
    const { clock, fire, pace } = setUp(12_800);
    expect([pace.sliceTimers, fire(4)]).toEqual([16, 20]);
    clock.time += 500;
    expect([fire(4), fire(4), pace.sliceTimers]).toEqual([10, 16, 128]);
  });

  test('traffic that ended half a second ago no longer counts', () => {
    const { clock, fire, pace } = setUp(12_800);
    fire(9);
    clock.time += 1_000;
    pace.noteTraffic();
    clock.time += 499;
    expect(pace.sliceTimers).toBe(16);
    clock.time += 1;
    expect([pace.sliceTimers, fire(4)]).toEqual([128, 10]);
  });
});

describe('beside other traffic', () => {
  test('firing takes a part of the time, and stays within the setting', () => {
    const { clock, fire, pace } = setUp(16_000);
    pace.noteTraffic();
    expect(fire(2, 16)).toBe(10);
    clock.time += 100;
    expect(fire(1, 128)).toBe(8);
  });

  test.each([
    [20_000, 10],
    [50_000, 4],
    [100_000, 2],
  ])('a setting of %i lets a slice of 2 ms begin every %i ms', (perSecondMax, milliseconds) => {
    const { fire, pace } = setUp(perSecondMax);
    pace.noteTraffic();
    expect(fire(2, 16)).toBe(milliseconds);
  });

  test.each([
    [29_999, 16, 10],
    [30_000, 128, 1],
  ])('timers that are %i ms late get slices of %i, after %i ms', (late, slice, milliseconds) => {
    const { clock, pace } = setUp(16_000);
    pace.noteTraffic();
    const begunAt = clock.time;
    clock.time += 2;
    expect([pace.fired(16, begunAt, late) - begunAt, pace.sliceTimers]).toEqual([milliseconds, slice]);
  });

  test('a pause of the process delays the next slice only a little', () => {
    const { fire, pace } = setUp(16_000);
    pace.noteTraffic();
    expect(fire(400)).toBe(50);
  });

  test('slices grow while they are quick, and shrink when they are slow', () => {
    const { fire, pace } = setUp(16_000);
    pace.noteTraffic();
    const sizes = [9, 0, 0.5, 0.5, 0.5, 3, 9].map((milliseconds) => {
      fire(milliseconds);
      return pace.sliceTimers;
    });
    expect(sizes).toEqual([16, 32, 64, 128, 128, 64, 16]);
  });
});
