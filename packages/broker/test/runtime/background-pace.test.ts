import { describe, expect, it } from 'vitest';
import { MANUAL_TURNS, ManualClock, settle } from '../../../testkit/test/support/manual-clock.ts';
import { BackgroundPace } from '../../src/runtime/background-pace.ts';
import { timeSlices } from '../../src/runtime/time-slices.ts';

function setUp() {
  const clock = new ManualClock(MANUAL_TURNS);
  const pace = new BackgroundPace(clock);
  const slices = timeSlices(clock, 'background');
  slices.pace = pace;
  /** Walks over rows of 1 ms each. Returns when each row began, from the start of the walk. */
  const walk = async (rows: number, charge = 0): Promise<number[]> => {
    const begun = clock.time;
    const times: number[] = [];
    void (async () => {
      while (times.length < rows) {
        if (slices.over) await slices.next();
        times.push(clock.time++ - begun);
        slices.charge(charge);
      }
    })();
    while (times.length < rows) {
      clock.turn();
      await settle();
      if (times.length < rows && clock.step()) await settle();
    }
    return times;
  };
  return { clock, pace, slices, walk };
}

describe('background work', () => {
  it('rests four times as long as it works while the node stores messages', async () => {
    const { pace, walk } = setUp();
    pace.note(200, 0);
    expect(await walk(4)).toEqual([0, 5, 10, 15]);
  });

  it('also rests for the work that it causes elsewhere', async () => {
    const { pace, walk } = setUp();
    pace.note(200, 0);
    expect(await walk(3, 2)).toEqual([0, 13, 26]);
  });

  it('does not rest for the work of others in its turn', () => {
    const { clock, pace, slices } = setUp();
    pace.note(200, 0);
    expect(slices.over).toBe(false);
    clock.time += 20;
    clock.turn();
    expect([clock.timers, slices.over]).toEqual([0, false]);
  });

  it('never rests on a node that has become idle', async () => {
    const { clock, pace, walk } = setUp();
    pace.note(200, 0);
    clock.advance(500);
    expect(await walk(5, 2)).toEqual([0, 1, 2, 3, 4]);
  });

  it.each([
    { load: 'many messages', bytes: 200_000, groups: 0 },
    { load: 'many new groups', bytes: 20_000, groups: 100 },
  ])('runs at full speed under $load, but not after one burst', ({ bytes, groups }) => {
    const { clock, pace } = setUp();
    pace.note(10 * bytes, 10 * groups);
    expect(pace.isNeeded).toBe(true);
    for (let batch = 0; batch < 1_000; batch++) {
      clock.advance(10);
      pace.note(bytes, groups);
    }
    expect(pace.isNeeded).toBe(false);
    clock.advance(301);
    expect(pace.isNeeded).toBe(true);
  });
});
