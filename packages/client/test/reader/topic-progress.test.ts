import { expect, it } from 'vitest';
import { TopicProgress } from '../../src/reader/topic-progress.ts';

const HELD = { afterPartitions: [0, 2], afterOffsets: [5, 7], history: 'a' };

/** The outcome of a hold after `change`, or `held`. */
function outcomeAfter(change: (progress: TopicProgress) => void, partitionsEnd = Number.POSITIVE_INFINITY) {
  const progress = new TopicProgress(partitionsEnd);
  progress.advance(0, { offset: 5, history: 'a' });
  const outcome = progress.hold(HELD);
  change(progress);
  return Promise.race([outcome, 'held']);
}

it('holds a response until each named partition is far enough', async () => {
  expect(await outcomeAfter(() => {})).toBe('held');
  expect(await outcomeAfter((progress) => progress.advance(2, { offset: 6, history: 'a' }))).toBe('held');
  expect(await outcomeAfter((progress) => progress.advance(2, { offset: 7, history: 'a' }))).toBe('pass');
  expect(await outcomeAfter((progress) => progress.end(0))).toBe('held');
});

it('ends a stream that waits for what the read never gets to', async () => {
  expect(await outcomeAfter((progress) => progress.end(2))).toBe('end');
  expect(await outcomeAfter(() => {}, 2)).toBe('end');
  expect(await outcomeAfter((progress) => progress.close())).toBe('end');
});

it('asks again if the named partition is in another history', async () => {
  expect(await outcomeAfter((progress) => progress.advance(2, { offset: 0, history: 'b' }))).toBe('repeat');
});

it('fails if the named partition has ended in another history', async () => {
  const progress = new TopicProgress(3);
  progress.advance(0, { offset: 0, history: 'b' });
  progress.end(0);
  expect(await progress.hold(HELD)).toBe('fail');
});
