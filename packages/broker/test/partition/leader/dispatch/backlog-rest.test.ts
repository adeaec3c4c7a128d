import { expect, it } from 'vitest';
import {
  BacklogRest,
  type BacklogRestOptions,
} from '../../../../src/partition/leader/dispatch/backlog-rest.ts';
import { timeSlices } from '../../../../src/runtime/time-slices.ts';
import { store } from '../append/appending.ts';
import { consumer, pass, subscribed } from './subscribed.ts';

it.each([true, false])('a backlog of steps (%s) never rests, because calls wait for it', (steps) => {
  const quietTopics = { hasOther: () => true, isBusy: () => false };
  const options = { quietTopics, settings: () => ({ steps }), unsettled: () => 1e6 };
  expect(new BacklogRest(options as unknown as BacklogRestOptions).isNeeded).toBe(!steps);
});

it.each([
  ['a backlog rests beside a quiet topic', 20, true, false, true],
  ['the backlog of a busy topic does not rest', 20, true, true, false],
  ['a backlog that is alone does not rest', 20, false, false, false],
  ['a subscription that keeps up does not rest', 10, true, false, false],
])('%s', async (_name, groups, hasQuietTopic, isBusy, rests) => {
  const quietTopics = {
    note: () => {},
    recentLoad: () => 0,
    hasOther: () => hasQuietTopic,
    isBusy: () => isBusy,
  };
  const setup = await subscribed({}, {}, {}, { quietTopics });
  const resting: (() => void)[] = [];
  timeSlices(setup.clock, 'backlogs').interruptions = {
    isOver: () => true,
    rest: (resume) => resting.push(resume),
  };
  const values = Array.from({ length: 100 }, () => ':'.padEnd(200, 'x'));
  for (let at = 0; at < groups; at++) await store(setup, [{ group: `g${at}`, values }], { id: 0, epoch: 0 });
  const one = await consumer(setup, 'one', 0);
  one.grant(10_000, 10_000_000);
  const acknowledge = async (): Promise<void> => {
    one.ackAll();
    await pass(setup, 10);
  };
  for (let round = 0; round < 20; round++) await acknowledge();
  expect(one.all.length < groups * values.length).toBe(rests);
  for (let round = 0; round < 40; round++) {
    resting.shift()?.();
    await acknowledge();
  }
  const offsets = one.all.map(({ offset }) => offset).sort((a, b) => a - b);
  expect(offsets).toEqual([...Array(groups * values.length).keys()]);
});

it.each([true, false])('entries from disk wait for a turn only beside a quiet topic (%s)', async (waits) => {
  const quietTopics = { note: () => {}, recentLoad: () => 0, hasOther: () => waits, isBusy: () => false };
  const setup = await subscribed({}, {}, { tailBytesMax: 1 }, { quietTopics });
  const resting: (() => void)[] = [];
  timeSlices(setup.clock, 'backlogs').interruptions = {
    isOver: () => true,
    rest: (resume) => resting.push(resume),
  };
  const values = Array.from({ length: 100 }, () => ':x');
  for (let at = 0; at < 20; at++) await store(setup, [{ group: `g${at}`, values }], { id: 0, epoch: 0 });
  const one = await consumer(setup, 'one', 0);
  one.grant(10_000, 10_000_000);
  await pass(setup, 10);
  expect(one.all.length === 0).toBe(waits);
  for (let round = 0; round < 60; round++) {
    resting.shift()?.();
    one.ackAll();
    await pass(setup, 10);
  }
  expect(one.all.map(({ offset }) => offset).sort((a, b) => a - b)).toEqual([...Array(2_000).keys()]);
});
