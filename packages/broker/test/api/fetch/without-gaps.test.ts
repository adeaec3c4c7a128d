import { expect, it } from 'vitest';
import { withoutGaps } from '../../../src/api/fetch/without-gaps.ts';

it('tells a reader where to continue after deleted records at the end of a range', () => {
  const runs = { runLengths: [1], runOffsets: [0], runSequences: [1], runRouteEpochs: [1] };
  const range = { ...runs, runTimestampsMs: [5], body: [], baseOffset: 0, nextOffset: 3 };
  expect(withoutGaps(range)).toMatchObject([{ runLengths: [1] }, { runLengths: [], baseOffset: 3 }]);
});
