import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect as connectTcp } from 'node:net';
import { connect } from 'node:tls';
import { OrderedProducer } from '@seriatim/client';
import { expect, onTestFinished, test } from 'vitest';
import { proveBeforeTls } from '../../../packages/broker/src/peer/tls-prelude.ts';
import { pause } from '../../../scripts/lib/node-process.mjs';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { SteadyLoad } from '../../support/steady-load.ts';
import { TestSecurity } from '../../support/test-security.ts';

async function serialAt(
  port: number,
  security: TestSecurity,
  peer: number | null,
): Promise<string | undefined> {
  const tcp = connectTcp(port, '127.0.0.1');
  if (peer !== null)
    await proveBeforeTls(tcp, 'dialling', Buffer.from(security.read('cluster-secret').trim()), peer);
  const socket = connect({ socket: tcp, ca: security.read('authority.pem') }).on('error', () => {});
  await once(socket, 'secureConnect');
  const serial = socket.getPeerX509Certificate()?.serialNumber;
  socket.destroy();
  return serial;
}

test('certificates are replaced under 20,000 messages a second without an error', async () => {
  const security = await TestSecurity.create();
  onTestFinished(() => security.destroy());
  const nodes = await ProcessCluster.start({ security });
  onTestFinished(() => nodes.destroy());
  await nodes.admin.topics.create({ name: 'orders' });
  const linkChanges = () =>
    nodes.nodes.map(({ logFile }) => readFileSync(logFile, 'utf8').split('peer state').length);
  const producer = new OrderedProducer({ cluster: nodes.cluster });
  const load = new SteadyLoad(producer, 'orders', 20_000);
  await pause(3_000);
  const retries: string[] = [];
  producer.events.on('retry', ({ code }) => retries.push(code));
  const before = linkChanges();
  for (let round = 0; round < 5; round++) {
    await security.renew();
    for (const [at, { client, peer, http }] of nodes.ports.entries()) {
      const { serialNumber } = new X509Certificate(security.read(`node-${at + 1}.pem`));
      for (const port of [client, peer, http]) {
        await expect
          .poll(() => serialAt(port, security, port === peer ? at + 1 : null), { timeout: 10_000 })
          .toBe(serialNumber);
      }
    }
  }
  const { sent, perSecond, failures } = await load.stop();
  console.log(
    `${sent} messages at ${perSecond} a second, ${failures.length} errors, ${retries.length} retries`,
  );
  expect(failures).toEqual([]);
  expect(retries).not.toContain('PEER_UNREACHABLE');
  expect(linkChanges()).toEqual(before);
  expect(await nodes.storedMessages('orders')).toBe(sent);
  // New links use the new certificates.
  await nodes.kill(nodes.node(1));
  await nodes.startAll();
});
