import { expect, it } from 'vitest';
import { QuietTopics } from '../../src/runtime/quiet-topics.ts';

it.each([
  ['a few messages make a topic quiet', 300, 250, true],
  ['the first messages of a period may be the start of bulk', 300, 249, false],
  ['a topic that has stopped is not quiet', 300, 500, false],
  ['bulk is not quiet', 100_000, 250, false],
  ['slow bulk is not quiet', 20_000, 250, false],
  ['entries without messages do not count', 0, 250, false],
])('%s', (_name, load, later, isQuiet) => {
  let now = 0;
  const topics = new QuietTopics({ now: () => now });
  for (let count = 0; count < 3; count++) topics.note(1, load, 0);
  now = later;
  expect([topics.hasOther(1), topics.hasOther(2)]).toEqual([false, isQuiet]);
  expect([topics.isBusy(1), topics.isBusy(2)]).toEqual([load === 100_000, false]);
});
