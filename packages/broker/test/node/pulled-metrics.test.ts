import { expect, it } from 'vitest';
import {
  by,
  byEach,
  counter,
  gauge,
  type PulledMetric,
  textInSteps,
} from '../../src/node/metrics/pulled-metrics.ts';

function linesOf(metric: PulledMetric): string[] {
  const steps = textInSteps(metric);
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  return step.value.split('\n');
}

it('leaves out a gauge while its value is not known', () => {
  const values = [null, 0, null];
  const metric = gauge('level', 'A level.', () => values.shift() ?? null);
  const scrape = (): string[] => linesOf(metric).slice(2);
  expect([scrape(), scrape(), scrape()]).toEqual([[], ['level 0'], []]);
});

it('writes the text format of Prometheus', () => {
  const series = by(['topic', 'partition'], () => [
    [{ topic: 'a"b\\c\n', partition: 0 }, 1.5],
    [{ topic: '', partition: 'meta' }, Number.POSITIVE_INFINITY],
  ]);
  expect(linesOf(counter('sent_total', 'What "was" sent.\n', series))).toEqual([
    '# HELP sent_total What "was" sent.\\n',
    '# TYPE sent_total counter',
    'sent_total{topic="a\\"b\\\\c\\n",partition="0"} 1.5',
    'sent_total{topic="",partition="meta"} +Inf',
  ]);
});

it('reads one item in each step, also if it has no sample', () => {
  const read: number[] = [];
  const series = byEach(
    ['shard'],
    () => [1, 2, 3],
    (shard) => {
      read.push(shard);
      return shard === 1 ? [] : [[{ shard }, 0]];
    },
  );
  const steps = textInSteps(gauge('lag', 'A lag.', series));
  steps.next();
  expect(read).toEqual([1]);
  steps.next();
  expect(read).toEqual([1, 2]);
});
