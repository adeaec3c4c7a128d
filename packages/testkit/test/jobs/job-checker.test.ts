import { expect, test } from 'vitest';
import {
  type Cancel,
  checkCancel,
  checkDeaths,
  checkRoom,
  checkSteps,
  type JobRun,
} from '../../src/jobs/job-checker.ts';

const RUN: JobRun = {
  worker: 1,
  group: 'a',
  sequence: 1,
  partition: 0,
  tokenEpoch: 1,
  attempt: 1,
  startedAt: 0,
  stoppedAt: 50,
  returnedAt: 50,
};
const CANCEL: Cancel = {
  group: 'a',
  upTo: 1,
  returnedAt: 100,
  cancelled: 0,
  tokenEpochs: [1],
  wasCalm: true,
};

const rulesOf = (violations: readonly string[]) => violations.map((violation) => violation.split(':')[0]);

test.each([
  [2, 64],
  [3, 16],
  [4, 4],
  [5, 1],
  [6, 1],
])('a worker has room for attempt %d of %d messages', (attempt, count) => {
  const runs = Array.from({ length: count }, () => ({ ...RUN, attempt }));
  expect(checkRoom([...runs, RUN, { ...RUN, attempt, worker: 2 }])).toEqual([]);
  expect(rulesOf(checkRoom([...runs, { ...RUN, attempt: 2 }]))).toEqual(['room']);
});

test('a message may kill six times, and once more for each death that no leader saw', () => {
  const passes = (all: number, hidden: number) =>
    checkDeaths({ all, hidden, ofEarlierMessagesMax: 0 }).length === 0;
  expect([passes(5, 0), passes(6, 0), passes(7, 0), passes(7, 1)]).toEqual([false, true, false, true]);
});

test('only a worker that is cut off may start a cancelled message, and not from a later leader', () => {
  const late = { ...RUN, startedAt: 101, stoppedAt: 200 };
  const amidFaults = { ...CANCEL, wasCalm: false };
  expect(checkCancel(CANCEL, [RUN, { ...late, sequence: 2 }])).toEqual([]);
  expect(rulesOf(checkCancel(CANCEL, [late, { ...RUN, stoppedAt: 101 }]))).toEqual(['never again', 'abort']);
  expect(checkCancel(amidFaults, [late])).toEqual([]);
  expect(rulesOf(checkCancel(amidFaults, [{ ...late, tokenEpoch: 2 }]))).toEqual(['never again']);
});

test('a message has a stored step or counts as cancelled, and never both', () => {
  expect(checkSteps('a', 1, [RUN], [CANCEL])).toEqual([]);
  expect(checkSteps('a', 1, [], [{ ...CANCEL, cancelled: 1 }])).toEqual([]);
  expect(rulesOf(checkSteps('a', 1, [RUN], [{ ...CANCEL, cancelled: 1 }]))).toEqual(['count']);
  expect(rulesOf(checkSteps('a', 1, [{ ...RUN, returnedAt: 101 }], [CANCEL]))).toEqual(['no step']);
});
