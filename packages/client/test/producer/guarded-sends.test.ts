import { expect, it } from 'vitest';
import { guardSends } from '../../src/producer/guarded-sends.ts';
import { setUp } from './producer-setup.ts';

const GUARD = { producerId: 7, epoch: 2 };

it('puts the guard into each request', async () => {
  const { broker, clock, producer } = setUp({ partitions: 1 });
  guardSends(producer, GUARD);
  await clock.until(producer.send('t', { group: 'g0', value: '1' }));
  expect(broker.requests.map(({ walked }) => walked.guard)).toEqual([GUARD]);
});
