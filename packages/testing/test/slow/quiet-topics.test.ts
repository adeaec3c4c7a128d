import { expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../../src/index.ts';

it('bulk beside a quiet topic takes no virtual time', async () => {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  for (const name of ['quiet', 'bulk']) await broker.cluster.admin.topics.create({ name });
  const producer = broker.cluster.producer();
  const bulk = Array.from({ length: 2_000 }, (_, at) => ({ group: `g${at}`, value: 'v' }));
  await producer.send('bulk', bulk);
  await producer.send('quiet', { group: 'g', value: 'v' });
  await broker.advance(250);
  const before = broker.now;
  await producer.send('bulk', bulk);
  expect(broker.now).toEqual(before);
});
