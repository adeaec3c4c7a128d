import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { connect as connectTcp } from 'node:net';
import { connect } from 'node:tls';
import { Cluster, OrderedProducer } from '@seriatim/client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { proveBeforeTls } from '../../../packages/broker/src/peer/tls-prelude.ts';
import { everyShardLed } from '../../../scripts/lib/cluster-status.mjs';
import { pause } from '../../../scripts/lib/node-process.mjs';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { callHttp } from '../../support/security-probe.ts';
import { SteadyLoad } from '../../support/steady-load.ts';
import { TestSecurity } from '../../support/test-security.ts';
import { Operator, stepsOf } from './operator.ts';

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

test("the manual's steps replace every credential under load, and then each node restarts", async () => {
  const patience = { timeout: 60_000, interval: 200 };
  const security = await TestSecurity.create();
  onTestFinished(() => security.destroy());
  const operator = new Operator(security);
  onTestFinished(() => operator.destroy());
  for (const id of [1, 2, 3]) operator.copyTo(id);
  const nodes = await ProcessCluster.start({ security, settingsOf: (id) => operator.settings(id) });
  onTestFinished(() => nodes.destroy());
  const run = (script: string) => operator.run(nodes.endpoints, script);
  const get = (id: number, token: string, path: string) =>
    callHttp(nodes.ports[id - 1]?.http ?? 0, { tls: security.tls, token }, path);

  await nodes.admin.topics.create({ name: 'orders' });
  await run('seriatim certificates allow --name shipping --allow produce:orders');
  const oldToken = await nodes.admin.identities.create({ name: 'billing', allow: ['produce:orders'] });
  writeFileSync(operator.file('billing.token'), oldToken);
  // This certificate expires after its renewal, while connections still use it.
  const brief = await security.client('shipping', { days: 30 / 86_400 });
  const shipping = {
    certificateFile: security.file('client-shipping.pem'),
    keyFile: security.file('client-shipping.key'),
  };
  for (const file of ['certificateFile', 'keyFile'] as const) copyFileSync(brief[file], shipping[file]);
  const names = ['cluster-secret', 'admin-token', 'authority.pem', 'authority.key', 'node-3.pem'];
  const old = new Map(names.map((name) => [name, security.read(name).trim()]));
  let adminToken = security.admin.token;
  const common = { endpoints: nodes.endpoints, tls: security.tls, quiet: true };
  const own = new Cluster({ ...common, token: () => adminToken });
  const clients = [
    own,
    new Cluster({ ...common, token: () => readFileSync(operator.file('billing.token'), 'utf8') }),
    new Cluster({ ...common, tls: { ...security.tls, ...shipping } }),
  ];
  for (const cluster of clients) onTestFinished(() => cluster.close());
  const loads = clients.map((cluster) => new SteadyLoad(new OrderedProducer({ cluster }), 'orders', 1_000));
  const problems = async (): Promise<string> => {
    const { findings, notes = [] } = await own.admin.cluster.overview();
    return [...findings, ...notes].map(({ problem }) => problem).join();
  };
  await expect.poll(problems, patience).toContain('The certificate of client shipping expires in');
  const metrics = await Promise.all([1, 2, 3].map((id) => get(id, adminToken, '/metrics')));
  expect(metrics.map(({ text }) => text).join()).toMatch(/remaining_seconds\{identity="shipping"\} \d\d?\n/);

  const logOf = (id: number): string => readFileSync(nodes.node(id).logFile, 'utf8');
  const logsFromNow = (id: number): (() => string) => {
    const { length } = logOf(id);
    return () => logOf(id).slice(length);
  };
  const copyTo = async (id: number): Promise<boolean> => {
    const logged = logsFromNow(id);
    if (!operator.copyTo(id)) return false;
    await expect.poll(logged, patience).toContain('new credentials are in use');
    return true;
  };
  let restarts = 0;
  const restart = async (id: number): Promise<void> => {
    expect(await nodes.stop(nodes.node(id))).toBe(true);
    const links = [1, 2, 3]
      .filter((other) => other !== id)
      .flatMap((other) => [
        { logged: logsFromNow(id), to: other },
        { logged: logsFromNow(other), to: id },
      ]);
    nodes.launch(nodes.node(id));
    // A detour could hide a link that does not open.
    for (const { logged, to } of links)
      await expect.poll(logged, patience).toContain(`"peer":${to},"state":"up"`);
    await everyShardLed(own, 3);
    restarts++;
  };

  for (const { script, output } of stepsOf('docs/operating/renewals.md')) {
    const follow = async (): Promise<void> => {
      const printed = await run(script);
      for (const line of output) expect(printed).toContain(line);
    };
    await (script === 'seriatim doctor' ? vi.waitFor(follow, patience) : follow());
    if (output.join().includes('next admin token')) adminToken = security.read('admin-token.next').trim();
    // New links must open while only one node has done the step.
    if (await copyTo(1)) await restart(2);
    await Promise.all([copyTo(2), copyTo(3)]);
  }

  await expect.poll(problems, patience).not.toMatch(/certificate|secret|token|refuses/);
  for (const [name, text] of old) expect(security.read(name)).not.toContain(text);
  for (const [at, { peer }] of nodes.ports.entries()) {
    // The last step restarts a node. Until it has caught up, it can't say that a token is unknown.
    await expect.poll(async () => (await get(at + 1, adminToken, '/readyz')).status, patience).toBe(200);
    for (const token of [oldToken, old.get('admin-token') ?? ''])
      expect((await get(at + 1, token, '/metrics')).status).toBe(401);
    const tcp = connectTcp(peer, '127.0.0.1').on('error', () => {});
    expect(await proveBeforeTls(tcp, 'dialling', Buffer.from(old.get('cluster-secret') ?? ''), at + 1)).toBe(
      false,
    );
    for (const name of ['cluster-secret', 'admin-token'])
      expect(logOf(at + 1)).not.toContain(security.read(name).trim());
  }
  for (const id of [1, 2, 3]) await restart(id);

  const reports = await Promise.all(loads.map((load) => load.stop()));
  const sent = reports.reduce((sum, report) => sum + report.sent, 0);
  const failures = reports.flatMap((report) => report.failures);
  console.log(`${sent} messages, ${restarts} restarts, ${failures.length} errors`);
  expect([...new Set(failures), ...nodes.unexpectedEnds]).toEqual([]);
  const stored = async () =>
    (await own.admin.topics.get('orders')).partitions.reduce((sum, one) => sum + one.highWatermark, 0);
  await expect.poll(stored, patience).toBe(sent);
});
