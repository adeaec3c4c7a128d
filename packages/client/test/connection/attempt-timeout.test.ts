import { RefusalError } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { failure, setUp } from '../producer/producer-setup.ts';

it('gives an attempt enough time, also after the deadline of its call', async () => {
  const { clock, transport, producer } = setUp({ timeout: 500 });
  let neededMilliseconds = 0;
  const connect = transport.connect.bind(transport);
  transport.connect = (address) => {
    const connection = connect(address);
    const produce = connection.orderedProduce.bind(connection);
    connection.orderedProduce = async (request, timeout) => {
      if (timeout < neededMilliseconds) throw new RefusalError('DEADLINE', 'slow', { outcome: 'unknown' });
      return produce(request, timeout);
    };
    return connection;
  };
  await clock.until(producer.send('t', { group: 'a', value: 'w' }));
  neededMilliseconds = Number.POSITIVE_INFINITY;
  const first = failure(producer.send('t', { group: 'a', value: 'x' }));
  expect(await clock.until(first)).toMatchObject({ outcome: 'unknown' });
  neededMilliseconds = 1_000;
  const second = producer.send('t', { group: 'a', value: 'y' }, { timeout: 5_000 });
  expect(await clock.until(second)).toMatchObject({ sequence: 3 });
});

it('doubles the time of an attempt that ran out of it, within the deadline of its call', async () => {
  const { clock, transport, producer } = setUp({
    attemptTimeout: 1_000,
    timeout: 14_000,
  });
  const timeouts: number[] = [];
  const connect = transport.connect.bind(transport);
  transport.connect = (address) => {
    const connection = connect(address);
    const produce = connection.orderedProduce.bind(connection);
    connection.orderedProduce = async (request, timeout) => {
      timeouts.push(timeout);
      if (timeout >= 5_000) return produce(request, timeout);
      await clock.sleep(timeout);
      throw new RefusalError('DEADLINE', 'slow', { outcome: 'unknown' });
    };
    return connection;
  };
  expect(await clock.until(producer.send('t', { group: 'a', value: 'x' }))).toMatchObject({ sequence: 1 });
  expect(timeouts.slice(0, 3)).toEqual([1_000, 2_000, 4_000]);
  expect(timeouts[3]).toBeLessThan(7_000);
});
