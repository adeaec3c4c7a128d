import { expect, it } from 'vitest';
import { guardSends } from '../../src/producer/guarded-sends.ts';
import { setUp } from './producer-setup.ts';

const GUARD = { producerId: 7, epoch: 2 };

it.each([
  [9, undefined],
  [10, GUARD],
])('a cluster at feature level %i gets the guard %o', async (featureLevel, sent) => {
  const { broker, clock, producer } = setUp({ partitions: 1 });
  broker.featureLevel = featureLevel;
  guardSends(producer, GUARD);
  await clock.until(producer.send('t', { group: 'g0', value: '1' }));
  expect(broker.requests.map(({ walked }) => walked.guard)).toEqual([sent]);
});
