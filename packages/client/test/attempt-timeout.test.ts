import { RefusalError } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { failure, setUp } from './producer-setup.ts';

it('gives an attempt enough time, also after the deadline of its call', async () => {
  const { clock, transport, producer } = setUp({ timeoutMilliseconds: 500 });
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
  const second = producer.send('t', { group: 'a', value: 'y' }, { timeoutMilliseconds: 5_000 });
  expect(await clock.until(second)).toMatchObject({ sequence: 3 });
});
