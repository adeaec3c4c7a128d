import { expect, it } from 'vitest';
import { DeduplicationWindow, type Place } from '../src/deduplication-window.ts';

const at = (offset: number): Place => ({ partition: 0, offset, routeEpoch: 1 });
const storing = (offset: number) => async (): Promise<Place> => at(offset);

it('remembers an id for five minutes, and then has space for another', async () => {
  let now = 0;
  const window = new DeduplicationWindow(() => now, 1);
  await window.once('a', storing(1));
  now = 299_999;
  expect(await window.once('a', storing(2))).toEqual(at(1));
  window.requireRoom(['a']);
  expect(() => window.requireRoom(['b'])).toThrow('deduplicationIdsMax');
  now = 301_000;
  expect(() => window.requireRoom(['b', 'c'])).toThrow('deduplicationIdsMax');
  window.requireRoom(['b']);
  expect(await window.once('b', storing(4))).toEqual(at(4));
});

it('counts the age of a restored id', async () => {
  let now = 0;
  const window = new DeduplicationWindow(() => now, 10);
  window.restore('a', at(1), 200_000);
  now = 99_999;
  expect(await window.once('a', storing(2))).toEqual(at(1));
  now = 100_000;
  expect(await window.once('a', storing(3))).toEqual(at(3));
});

it('gives a concurrent repeat the failure of the first call, and then forgets the id', async () => {
  const window = new DeduplicationWindow(() => 0, 10);
  const calls = [window.once('a', () => Promise.reject(new Error('refused'))), window.once('a', storing(1))];
  expect((await Promise.allSettled(calls)).map(({ status }) => status)).toEqual(['rejected', 'rejected']);
  expect(await window.once('a', storing(2))).toEqual(at(2));
});

it('keeps a restored id when the send of an earlier sender fails afterwards', async () => {
  const window = new DeduplicationWindow(() => 0, 10);
  const failing = window.once('a', () => Promise.reject(new Error('closed')));
  window.restore('a', at(1), 0);
  await expect(failing).rejects.toThrow('closed');
  expect(await window.once('a', storing(2))).toEqual(at(1));
});
