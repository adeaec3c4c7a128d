/**
 * A worker or a web server of the wallets. SIGTERM lets it finish its work. It is JavaScript,
 * because a run starts it often, and tsx makes each start take seconds.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { Cluster, nodeHandler } from '@seriatim/client';
import { DEFINITIONS, serveWallets, TOPIC } from './wallets.mjs';

const { ENDPOINTS = '', ROLE, RELEASE, PORT } = process.env;
const cluster = new Cluster({ endpoints: ENDPOINTS.split(',') });
const release = RELEASE === 'new' ? 'new' : 'old';

const service = ROLE === 'worker' ? await serveWallets(cluster, release) : await listen();
console.log('serving wallets');
await once(process, 'SIGTERM');
await service[Symbol.asyncDispose]();
cluster.close();

async function listen() {
  const handler = nodeHandler(cluster.entity(TOPIC, DEFINITIONS[release]), {
    authorize: ({ headers }, { key }) => headers['x-user'] === key && { user: key },
  });
  const server = createServer(handler).listen(Number(PORT), '127.0.0.1');
  await once(server, 'listening');
  // Otherwise a connection that is busy at the signal delays the end by its keep-alive time.
  process.once('SIGTERM', () => setInterval(() => server.closeIdleConnections(), 100).unref());
  return server;
}
