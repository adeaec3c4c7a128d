import { join } from 'node:path';
import { OrderedProducer } from '@seriatim/client';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { Program } from '../../../support/program.ts';
import { repository } from '../../../support/source-files.ts';
import { eventually, settled, sizeOf, storedIn } from './history.ts';

const RECIPE = join(repository, 'examples/recipes/nestjs');
let nodes: ProcessCluster;

beforeAll(async () => {
  // Nest needs the metadata of decorators, which only the compiler writes. This checks types too.
  const compiler = new Program(join(repository, 'node_modules/.bin/tsc'), ['-p', RECIPE], {});
  expect({ code: await compiler.ended, errors: compiler.stdout }).toEqual({ code: 0, errors: '' });
  nodes = await ProcessCluster.start();
  for (const name of ['orders', 'invoices']) await nodes.admin.topics.create({ name, partitions: 2 });
});

afterAll(() => nodes?.destroy());

function startApplication(): Program {
  const env = { SERIATIM_ENDPOINTS: nodes.endpoints.join(',') };
  const application = Program.node(join(RECIPE, 'dist/main.js'), env);
  onTestFinished(async () => void (await application.end('SIGKILL')));
  return application;
}

it('ends with exit code 1 if the worker can not run', async () => {
  const application = startApplication();
  expect(await application.ended).toBe(1);
  expect(application.stderr).toContain('UNKNOWN_SUBSCRIPTION');
});

it('lets running handlers send at shutdown, and repeats no message after a restart', async () => {
  const { cluster } = nodes;
  await cluster.admin.subscriptions.create({ topic: 'orders', name: 'billing' });
  const producer = new OrderedProducer({ cluster });
  const invoices = async (): Promise<number> => sizeOf(await storedIn(cluster, 'invoices'));
  let sent = 0;
  const sendOrders = (): Promise<unknown> =>
    producer.send(
      'orders',
      Array.from({ length: 600 }, () => ({ group: `order-${sent % 20}`, value: String(sent++) })),
    );

  const first = startApplication();
  await sendOrders();
  await eventually('the first invoices', async () => (await invoices()) > 0);
  await sendOrders();
  expect(await first.end('SIGTERM')).toBe(0);
  await sendOrders();

  const second = startApplication();
  await settled(cluster, 'orders', 'billing');
  expect(await second.end('SIGTERM')).toBe(0);
  // The worker would write a line for a handler that found the producer closed.
  expect([...first.complaints, ...second.complaints]).toEqual([]);
  expect(await storedIn(cluster, 'invoices')).toEqual(await storedIn(cluster, 'orders'));
  await producer.close();
});
