import type { Clock } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { BackgroundPace } from '../../src/runtime/background-pace.ts';
import { shrinkSizes } from '../../src/runtime/sizes.ts';
import { interruptWalks, paceBackground, timeSlices } from '../../src/runtime/time-slices.ts';

/** An event loop by hand, and walks over rows of which each takes a millisecond. */
class Loop implements Clock {
  time = 0;
  /** Names of the walks whose rows were read, turn by turn. */
  readonly turns: string[][] = [[]];
  /** Milliseconds of each timer. It fires in the next turn. */
  readonly rests: number[] = [];
  #soon: (() => void)[] = [];

  now(): number {
    return this.time;
  }
  wallTime(): number {
    return this.time;
  }
  after(milliseconds: number, run: () => void): () => void {
    this.rests.push(milliseconds);
    this.soon(run);
    return () => {};
  }
  soon(run: () => void): void {
    this.#soon.push(run);
  }

  async run(turns: number): Promise<void> {
    for (let turn = 0; turn < turns; turn++) {
      this.turns.push([]);
      for (const run of this.#soon.splice(0)) {
        run();
        await new Promise((resolve) => setImmediate(resolve));
      }
    }
  }

  async walk(name: string, rows: number): Promise<void> {
    const slices = timeSlices(this);
    for (let row = 0; row < rows; row++) {
      if (slices.over) await slices.next();
      this.time++;
      this.turns.at(-1)?.push(name);
    }
  }
}

test('all walks of a node together take one slice of a turn, and each has its turn', async () => {
  const loop = new Loop();
  const walks = ['a', 'b', 'c'].map((name) => loop.walk(name, 10));
  await loop.run(8);
  await Promise.all(walks);
  expect(loop.turns.map((rows) => rows.join(''))).toEqual([
    'aaaaa',
    'aaaaa',
    'bbbbb',
    'ccccc',
    'bbbbb',
    'ccccc',
    '',
    '',
    '',
  ]);
  expect(loop.rests).toEqual([]);
});

test('short walks that wait share the slice of a turn', async () => {
  const loop = new Loop();
  const walks = Array.from({ length: 21 }, () => loop.walk('a', 1));
  await loop.run(5);
  expect(loop.turns.map(({ length }) => length)).toEqual([5, 1, 5, 5, 5, 0]);
  await Promise.all(walks);
});

test('readers do not wait for lists', () => {
  const loop = new Loop();
  const lists = timeSlices(loop);
  expect(lists.over).toBe(false);
  loop.time += 5;
  expect([lists.over, timeSlices(loop, 'records').over]).toEqual([true, false]);
});

test.each(['upkeep', 'metrics'] as const)('a long walk of %s rests after each millisecond', async (kind) => {
  const loop = new Loop();
  paceBackground(loop, new BackgroundPace(loop));
  function* walk(steps: number): Generator<void, string> {
    for (let step = 0; step < steps; step++) {
      loop.time += 1 / 64;
      loop.turns.at(-1)?.push('step');
      yield;
    }
    return 'end';
  }
  const result = timeSlices(loop, kind).run(walk(250));
  await loop.run(7);
  expect(await result).toBe('end');
  // The first slice begins at the first look at the clock, after 32 steps.
  expect(loop.turns.map(({ length }) => length)).toEqual([96, 0, 64, 0, 64, 0, 26, 0]);
  expect(loop.rests).toEqual([1, 1, 1]);
});

test('a short walk is not interrupted', async () => {
  const loop = new Loop();
  await loop.walk('a', 3);
  expect(loop.turns).toEqual([['a', 'a', 'a']]);
});

test('a simulation chooses where a walk yields, and when it goes on', async () => {
  const loop = new Loop();
  interruptWalks(loop, () => ({ isOver: () => true, rest: (resume) => void loop.after(3_000, resume) }));
  const walk = async (): Promise<string[]> => {
    void timeSlices(loop).each(
      () => 4,
      (row) => loop.turns.at(-1)?.push(`${row}`),
    );
    await loop.run(3);
    return loop.turns.slice(-4).map((rows) => rows.join(''));
  };
  const restore = shrinkSizes(() => 2);
  expect(await walk().finally(restore)).toEqual(['3', '21', '0', '']);
  expect(await walk()).toEqual(['321', '0', '', '']);
});
