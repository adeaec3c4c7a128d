import { expect, test } from 'vitest';
import type { GroupResult } from '../../src/contracts/repair.ts';
import { advance, type Repair, type RepairProgress, withoutFailuresOf } from '../../src/meta/repair.ts';

/** Runs a repair of 1,000 groups, five in each round. */
function run(resultOf: (place: number) => GroupResult['type']): RepairProgress {
  const order = { plan: Array(1_000).fill({ group: 'g' }), trial: 1, groupsPerSecond: 10 };
  let progress: RepairProgress = {
    state: 'running',
    note: '',
    succeeded: 0,
    failed: 0,
    points: 0,
    pending: [],
  };
  for (let round = 0; round < 300 && progress.state === 'running'; round++) {
    const results = new Map(progress.pending.map((place) => [place, { type: resultOf(place), reason: '' }]));
    progress = advance({ ...order, progress } as unknown as Repair, results, 5);
  }
  return progress;
}

test('no other group gets its turn during the trial, which one failure ends', () => {
  expect(run(() => 'pending')).toMatchObject({ state: 'running', pending: [0] });
  expect(run(() => 'failing')).toMatchObject({ state: 'stopped', failed: 1, pending: [] });
});

test('a repair waits when two seconds of groups have no result', () => {
  expect(run((place) => (place === 0 ? 'succeeded' : 'failing')).pending).toHaveLength(20);
});

test('rare failures do not stop a repair, but a late outage does at once', () => {
  expect(run((place) => (place % 20 === 19 ? 'failed' : 'succeeded'))).toMatchObject({
    state: 'done',
    failed: 50,
  });
  expect(run((place) => (place > 900 ? 'failed' : 'succeeded'))).toMatchObject({
    state: 'stopped',
    failed: 5,
  });
});

test('a deletion cuts only the reason of its own group, and outdates a note on its way', () => {
  const progress = { state: 'running', note: 'Waiting for group "a: b": group "c": secret' };
  const plan = ['x', 'a: b', 'y'].map((group) => ({ group }));
  const repair = { cause: '1f', text: 'no *', version: 3, plan, progress } as unknown as Repair;
  expect(withoutFailuresOf(repair, 'a: b')?.progress.note).toBe(
    'Waiting for group "a: b". The group was deleted.',
  );
  expect(['a', 'c'].map((group) => withoutFailuresOf(repair, group))).toEqual([null, null]);
  expect(withoutFailuresOf(repair, 'y')).toEqual({ ...repair, version: 4 });
});
