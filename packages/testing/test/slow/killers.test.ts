/** One message kills each worker that handles it, while others run beside it. */
import { expect, it } from 'vitest';
import { TestBroker } from '../../src/index.ts';

const forever = () => new Promise<never>(() => {});

it('finds a killer behind quick messages whose acknowledgements die with the worker', async () => {
  await using broker = await TestBroker.start({ handlerWait: 1 });
  const { cluster } = broker;
  await cluster.admin.topics.create({ name: 't' });
  await cluster.admin.subscriptions.create({ topic: 't', name: 's', backoffMax: '1s' });
  const messages = Array.from({ length: 40 }, () => ({ group: 'quick', value: '' }));
  await cluster.producer().send('t', { group: 'long', value: '' });
  let deaths = 0;
  const start = (): void => {
    const worker = cluster.consumer({ topic: 't', subscription: 's' });
    const handle = ({ group, sequence }) => {
      // The long job outlasts each worker until it runs apart from the killer.
      if (group === 'long') return deaths < 5 ? forever() : undefined;
      if (sequence !== 30) return;
      deaths++;
      worker.abort();
    };
    worker.run(handle).then(start, start);
  };
  start();
  await broker.advance('1s');
  await cluster.producer().send('t', messages);
  await broker.advance('2m');
  expect(await broker.parked()).toMatchObject([{ group: 'quick', headSequence: 30 }]);
  expect(deaths).toBe(7);
});
