import { OrderedProducer } from '@seriatim/client';
import { expect, it } from 'vitest';
import { TestBroker } from '../../src/index.ts';

it('is a finding when a handler has kept its group for a minute', async () => {
  await using broker = await TestBroker.start({ handlerWait: 20 });
  const { cluster } = broker;
  await cluster.admin.topics.create({ name: 't', partitions: 2 });
  await cluster.admin.subscriptions.create({ topic: 't', name: 's' });
  const producer = new OrderedProducer({ cluster });
  const send = (group: string) => producer.send('t', { group, value: '' });
  const problems = async () => {
    const { findings } = await cluster.admin.cluster.overview({ topic: 't', subscription: 's' });
    return findings.map(({ problem }) => problem).filter((problem) => problem.includes('stuck'));
  };
  const releases: (() => void)[] = [];
  const worker = cluster.consumer({ topic: 't', subscription: 's', name: 'w' });
  void worker.run(() => new Promise((resolve) => releases.push(resolve)), { handlerWarning: 0 });

  await Promise.all([send('a'), send('a')]);
  await broker.advance('10s');
  await send('b');
  await broker.advance('40s');
  expect(await problems()).toEqual([]);
  await broker.advance('30s');
  expect(await problems()).toEqual([expect.stringMatching(/2 stuck groups. Consumer w has held "a" for/)]);
  releases[0]?.();
  await broker.advance('5s');
  expect(await problems()).toEqual([expect.stringMatching(/1 stuck group. Consumer w has held "b" for/)]);
  worker.abort();
});
