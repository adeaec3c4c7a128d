import { expect, it } from 'vitest';
import { thinned, unexpired } from '../../src/backup/expiry.ts';

const KEEP = 50;
const entry = (run: number, nodeError = 0, commandError = 0) => ({
  run,
  clusterId: 'shop',
  keepMs: KEEP,
  timeMs: 10 * run + nodeError,
  commandTimeMs: 10 * run + commandError,
});
type Entry = ReturnType<typeof entry>;
const runsOf = (entries: readonly Entry[]): number[] => entries.map(({ run }) => run);
const firstRuns = (length: number): Entry[] => Array.from({ length }, (_, run) => entry(run));

it('keeps the period, and the last backup before it', () => {
  expect(runsOf(unexpired(firstRuns(10), entry(10), KEEP))).toEqual([4, 5, 6, 7, 8, 9]);
});

it('removes nothing because of an outage', () => {
  expect(unexpired(firstRuns(5), entry(1_000), KEEP)).toHaveLength(5);
});

it('does not shorten the history of another cluster', () => {
  const trial = (run: number): Entry => ({ ...entry(run), clusterId: 'trial', keepMs: 1 });
  expect(runsOf(unexpired([...firstRuns(8), trial(8), trial(9)], trial(10), 1))).toEqual([4, 5, 6, 7, 9]);
});

const WRONG: Record<string, (run: number) => boolean> = {
  once: (run) => run === 10,
  'for a while': (run) => run >= 10 && run < 14,
  'from then on': (run) => run >= 10,
  'in every third run': (run) => run % 3 === 0,
};

it.each(Object.entries(WRONG))('keeps the period and stays short if a clock is wrong %s', (_, isWrong) => {
  for (const clock of ['node', 'command', 'shared']) {
    for (const jump of [-1e9, -35, 35, 1e9]) {
      let history: readonly Entry[] = [];
      for (let run = 0; run < 40; run++) {
        const error = isWrong(run) ? jump : 0;
        const added = entry(run, clock === 'command' ? 0 : error, clock === 'node' ? 0 : error);
        history = [...unexpired(history, added, KEEP), added];
        expect(runsOf(history).slice(-6)).toEqual(runsOf(firstRuns(run + 1)).slice(-6));
        expect(history.length).toBeLessThan(20);
      }
    }
  }
});

it('removes nothing early if one clock runs much too fast', () => {
  for (const fast of [(run: number) => entry(run, 1e6 * run), (run: number) => entry(run, 0, 1e6 * run)])
    expect(unexpired([0, 1, 2, 3].map(fast), fast(4), KEEP)).toHaveLength(4);
});

function afterSharedErrors(errors: readonly number[]): number[] {
  let history: readonly Entry[] = [];
  for (const [run, error] of errors.entries()) {
    const added = entry(run, error, error);
    history = [...unexpired(history, added, KEEP), added];
  }
  return runsOf(history);
}

it('removes nothing if a shared clock falls back, and returns in two steps', () => {
  expect(afterSharedErrors([0, 0, 0, -1e9, -1e6, 0])).toEqual([0, 1, 2, 3, 4, 5]);
});

it('keeps the earlier backups while a shared clock jumps about in the past', () => {
  expect(afterSharedErrors([0, 0, 0, -1e9, -1e8, -1e6]).slice(0, 3)).toEqual([0, 1, 2]);
});

it.each([2, 3, 5])('keeps the period if a shared clock jumps forward %i times', (jumps) => {
  for (const size of [35, 1e9]) {
    for (const runsApart of [1, 2]) {
      const errors = [0, 0, 0];
      for (let run = 1; run < 30; run++) {
        errors.push(size * Math.min(jumps, Math.ceil(run / runsApart)));
        expect(afterSharedErrors(errors).slice(-7)).toEqual([...errors.keys()].slice(-7));
      }
      expect(afterSharedErrors(errors)).toHaveLength(7);
    }
  }
});

it('follows a schedule that has become slower than the period', () => {
  const errors = Array.from({ length: 12 }, (_, run) => 1_000 * Math.max(0, run - 4));
  expect(afterSharedErrors(errors)).toEqual([10, 11]);
});

it('thins out 2,016 runs to fewer than 80, and keeps those around a deleted topic and a recovery', () => {
  let history: { run: string; parent: string | null; droppedTopics: string[] }[] = [];
  for (let run = 1; run <= 2_016; run++) {
    const added = {
      run: `${run}-0`,
      parent: run === 304 ? null : '',
      droppedTopics: run === 104 ? ['t'] : [],
    };
    history = [...thinned(history, added), added];
  }
  const runs = history.map(({ run }) => Number.parseInt(run, 10));
  expect(runs.length).toBeLessThan(80);
  expect(runs).toEqual(expect.arrayContaining([1, 103, 104, 303, 304]));
  expect(runs.slice(-16)).toEqual(Array.from({ length: 16 }, (_, at) => 2_001 + at));
});
