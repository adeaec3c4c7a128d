import { expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../../src/index.ts';

const FULL_LIST = Object.fromEntries(
  Array.from({ length: 256 }, (_, at) => [`p${at}`, { after: '1d', value: '' }]),
);

it("other groups' emits pass a refused timer, also across a move and a restart", async () => {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  const { admin } = cluster;
  const producer = cluster.producer();
  await admin.topics.create({ name: 't', partitions: 1 });
  await admin.subscriptions.create({ topic: 't', name: 's', steps: true, emitsTo: ['t'] });
  void cluster.consumer({ topic: 't', subscription: 's', steps: true }).run(({ group, value }, step) => {
    if (`${value}` === 'open') step.setTimer('own', { after: '1s', value: 'timer' });
    if (group === 'ann') step.emit('t', { group: 'full', value });
  });
  const stored = async (): Promise<string> => {
    await broker.advance('20s');
    return (await broker.messages('t', 'full')).map(({ value }) => value).join(' ');
  };
  await producer.send('t', { group: 'full', value: 'open', timers: FULL_LIST });
  await broker.advance('20s');
  await producer.send('t', { group: 'ann', value: '1' });
  expect(await stored()).toBe('open 1');
  await admin.topics.alter('t', { partitions: 2 });
  await producer.send('t', { group: 'ann', value: '2' });
  await admin.routes.move('t', ['full'], 1);
  await broker.restart();
  await producer.send('t', { group: 'ann', value: '3' });
  expect(await stored()).toBe('open 1 2 3');
  await producer.cancelTimer('t', { group: 'full', name: 'p0' });
  expect(await stored()).toBe('open 1 2 3 timer');
});
