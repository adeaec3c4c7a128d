import { once } from 'node:events';
import { request } from 'node:http';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { freePorts } from '../../../support/free-ports.ts';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { Program } from '../../../support/program.ts';
import { eventually, type History, record, settled, sizeOf, storedIn } from './history.ts';

let nodes: ProcessCluster;

beforeAll(async () => {
  nodes = await ProcessCluster.start();
  await nodes.admin.topics.create({ name: 'orders', partitions: 2 });
});

afterAll(() => nodes?.destroy());

async function startServer(): Promise<{ server: Program; url: string }> {
  const PORT = String((await freePorts(1))[0]);
  const env = { PORT, SERIATIM_ENDPOINTS: nodes.endpoints.join(',') };
  const server = Program.node('examples/recipes/graceful-shutdown.ts', env);
  onTestFinished(async () => void (await server.end('SIGKILL')));
  await server.printed('listening');
  return { server, url: `http://127.0.0.1:${PORT}` };
}

const handledBy = (server: Program): RegExpExecArray[] => [
  ...server.stdout.matchAll(/^handled (\S+) (\S+)$/gm),
];

it('ends with exit code 1 if the worker can not run', async () => {
  const { server } = await startServer();
  expect(await server.ended).toBe(1);
  expect(server.stderr).toContain('UNKNOWN_SUBSCRIPTION');
});

it('handles each accepted request once and in order, over three SIGTERMs under load', async () => {
  await nodes.cluster.admin.subscriptions.create({ topic: 'orders', name: 'billing' });
  const accepted: History = {};
  const handled: History = {};
  const stop = async (server: Program): Promise<void> => {
    expect(await server.end('SIGTERM')).toBe(0);
    expect(server.complaints).toEqual([]);
    for (const [, group = '', value = ''] of handledBy(server)) record(handled, group, value);
  };

  for (let round = 0; round < 3; round++) {
    const { server, url } = await startServer();
    // Each client keeps its connection busy until the server is gone.
    const clients = Array.from({ length: 20 }, async (_, client) => {
      for (let turn = 0; ; turn++) {
        const [group, body] = [`order-${client}`, `${round}-${turn}`];
        const response = await fetch(`${url}/${group}`, { method: 'POST', body }).catch(() => null);
        if (response?.status !== 202) return response?.status;
        record(accepted, group, body);
      }
    });
    await eventually('load', () => handledBy(server).length >= 200 && sizeOf(accepted) > 300 * (round + 1));
    await stop(server);
    expect(new Set(await Promise.all(clients))).toEqual(new Set([undefined]));
  }
  const { server } = await startServer();
  await settled(nodes.cluster, 'orders', 'billing');
  await stop(server);

  expect(await storedIn(nodes.cluster, 'orders')).toEqual(accepted);
  expect(handled).toEqual(accepted);
  console.log(`shutdown: ${sizeOf(accepted)} accepted requests, each handled once and in order`);
});

it('refuses a body that is too large and a group that is too long, and goes on', async () => {
  await nodes.cluster.admin.subscriptions.create({ topic: 'orders', name: 'billing' });
  const { url } = await startServer();
  const post = async (group: string, body: string): Promise<number> =>
    (await fetch(`${url}/${group}`, { method: 'POST', body })).status;
  expect(await post('g'.repeat(257), 'paid')).toBe(400);
  // Only the headers are sent, so the answer can't meet a body that is still on its way.
  const large = request(`${url}/order-1`, { method: 'POST', headers: { 'content-length': 1_000_001 } });
  large.on('error', () => {}).flushHeaders();
  const [response] = await once(large, 'response');
  large.destroy();
  expect(response.statusCode).toBe(413);
  expect(await post('order-1', 'paid')).toBe(202);
});
