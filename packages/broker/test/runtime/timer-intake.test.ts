import { describe, expect, test } from 'vitest';
import { ManualClock, settle } from '../../../testkit/test/support/manual-clock.ts';
import { TimerIntake } from '../../src/runtime/timer-intake.ts';

const [ORDERS, OTHER] = ['orders', 'other'];

function setUp(timersPerSecondMax = 20_000) {
  const clock = new ManualClock();
  const intake = new TimerIntake(clock, timersPerSecondMax);
  const admit = (groups = 1_000, changes = groups): number | null =>
    intake.admit(ORDERS, groups, changes, clock.now() + 10_000);
  return { admit, clock, intake };
}

describe('a request with many timer changes', () => {
  test('gives way for a quarter of its time, while another topic has light traffic', () => {
    const { admit, clock, intake } = setUp();
    intake.noteStored(OTHER, 16);
    clock.jump(249);
    intake.noteStored(ORDERS, 1);
    expect(admit()).toBe(249 + 2_500);
    clock.jump(1);
    expect(admit()).toBeNull();
  });

  test('does not give way to its own topic, or to a bulk load', () => {
    const { admit, intake } = setUp();
    for (const messages of [1, 1]) intake.noteStored(ORDERS, messages);
    intake.noteStored(OTHER, 17);
    expect(admit()).toBeNull();
  });

  test('needs more than 128 changes, and one for every second group', () => {
    const { admit, intake } = setUp();
    intake.noteStored(OTHER, 1);
    expect([admit(128), admit(129), admit(1_000, 499), admit(1_000, 500)]).toEqual([
      null,
      2_500,
      null,
      2_500,
    ]);
  });

  test('does not give way if the setting gives timers all the time', () => {
    const { admit, intake } = setUp(100_000);
    intake.noteStored(OTHER, 1);
    expect(admit()).toBeNull();
  });

  test('does not give way after 30 s of such requests, until they pause for 5 s', () => {
    const { admit, clock, intake } = setUp();
    const givesWayAfter = (milliseconds: number): boolean => {
      clock.jump(milliseconds);
      intake.noteStored(OTHER, 1);
      return admit() !== null;
    };
    expect([0, ...new Array(7).fill(4_000), 1_999].map(givesWayAfter)).not.toContain(false);
    expect([1, 4_999, 5_000].map(givesWayAfter)).toEqual([false, false, true]);
  });
});

describe('the parts of requests', () => {
  /** Each letter is an item, and a part has two. Returns each part with the time of its start. */
  async function parts(storeMilliseconds: number, ...requests: [items: string, until: number][]) {
    const { clock, intake } = setUp();
    const begun: string[] = [];
    const store = (part: readonly string[]): Promise<void> => {
      begun.push(`${part.join('')} ${clock.now()}`);
      return new Promise((resolve) => clock.after(storeMilliseconds, resolve));
    };
    const all = Promise.all(requests.map(([items, until]) => intake.inParts([...items], 2, until, store)));
    const endedAt = all.then(() => clock.now());
    do await settle();
    while (clock.step());
    return [...begun, `end ${await endedAt}`];
  }

  test('are stored one at a time, in the order of the requests, with rests', async () => {
    const found = await parts(2, ['abc', 99], ['', 99], ['de', 99], ['f', 99]);
    expect(found).toEqual(['ab 0', 'c 6', 'de 12', 'f 18', 'end 24']);
  });

  test('of one request go before the next request in line', async () => {
    const { clock, intake } = setUp();
    const begun: string[] = [];
    for (const name of ['a', 'b'])
      void (async () => {
        await intake.waitInLine(99);
        for (const step of ['routes', 'runs'])
          await intake.inParts([step], 1, 99, async () => void begun.push(`${name} ${step}`));
      })();
    do await settle();
    while (clock.step());
    expect(begun).toEqual(['a routes', 'a runs', 'b routes', 'b runs']);
  });

  test('wait only 20 ms for a part that is stuck', async () => {
    expect(await parts(500, ['abc', 99])).toEqual(['ab 0', 'c 24', 'end 524']);
  });

  test('become one when the time of their request is over', async () => {
    const found = await parts(2, ['abcdefgh', 10], ['ijk', 7]);
    expect(found).toEqual(['ab 0', 'cd 6', 'ijk 7', 'efgh 12', 'end 18']);
  });

  test('go on after one has failed', async () => {
    const { clock, intake } = setUp();
    const begun: number[] = [];
    const store = async ([item = 0]: readonly number[]): Promise<void> => {
      if (begun.push(item) === 1) throw new Error('no route');
    };
    const outcomes = Promise.allSettled([[1, 2], [3]].map((items) => intake.inParts(items, 1, 99, store)));
    await clock.pass(100);
    expect((await outcomes).map(({ status }) => status)).toEqual(['rejected', 'fulfilled']);
    expect(begun).toEqual([1, 2, 3]);
  });
});
