import { once } from 'node:events';
import { connect } from 'node:net';
import { createSecureContext } from 'node:tls';
import { RealClock } from '@seriatim/broker';
import { expect, test } from 'vitest';
import { AuditLog } from '../../../packages/broker/src/access/audit-log.ts';
import { proveBeforeTls } from '../../../packages/broker/src/peer/tls-prelude.ts';
import { linkedNodes, node, type Running } from '../../../packages/broker/test/peer/linked-nodes.ts';
import { secret } from '../../../packages/broker/test/peer/raw-peer.ts';
import { createAuthority, issue } from '../../../packages/cli/src/commands/authority.ts';

const { start } = linkedNodes();
const [own, foreign] = [await createAuthority(), await createAuthority()];

async function secured(id: number, { name = `seriatim-node-${id}`, days = 1, authority = own } = {}) {
  const { certificate, key } = await issue(authority, { name, days, hosts: ['127.0.0.1'] });
  const options = { cert: certificate, key, ca: own.certificate };
  const certificates = {
    options,
    context: createSecureContext(options),
    expiresAt: 0,
    authorityExpiresAt: 0,
  };
  const clock = new RealClock();
  const refusals: string[] = [];
  const audit = new AuditLog(id, clock, ({ detail }) => refusals.push(detail));
  const tls = {
    clock,
    audit,
    certificates: () => certificates,
    openFilesMax: 1_024,
    readsCertificateOf: () => false,
  };
  return { ...(await start(id, { tls })), refusals };
}

const ask = async (from: Running, id: number, { port }: Running): Promise<string> =>
  (await from.links.status(node(id), { host: '127.0.0.1', port }, Buffer.alloc(0))).type;

test.each([
  ['UNABLE_TO_VERIFY', { authority: foreign }],
  ['CERT_HAS_EXPIRED', { days: -0.5 }],
  ['not that of node 2', { name: 'seriatim-node-3' }],
  ['did not prove', null],
])('a node that knows the secret is refused in both directions: %s', async (reason, certificate) => {
  const good = await secured(1);
  const bad = await (certificate === null ? start(2) : secured(2, certificate));
  expect([await ask(bad, 1, good), await ask(good, 2, bad)]).toEqual(['none', 'none']);
  await expect.poll(() => good.refusals.join(), { timeout: 10_000 }).toContain(reason);
});

test('nodes connect while another address holds as many connections as it can', async () => {
  const [first, second] = [await secured(1), await secured(2)];
  const flood = Array.from({ length: 200 }, () =>
    connect({ host: '127.0.0.1', port: first.port, localAddress: '127.0.0.2' })
      .on('error', () => {})
      .resume(),
  );
  await Promise.all(flood.map((socket) => once(socket, 'connect')));
  await expect.poll(() => flood.filter(({ destroyed }) => !destroyed).length, { timeout: 10_000 }).toBe(8);
  expect(await ask(second, 1, first)).toBe('answer');
});

test.each([
  ['another secret', 1, { ...secret, key: Buffer.alloc(32) }],
  ['a proof for another node', 3, secret],
])('TLS does not begin with %s', async (_what, id, { key }) => {
  const { port, refusals } = await secured(1);
  const socket = connect({ host: '127.0.0.1', port });
  expect(await proveBeforeTls(socket, 'dialling', key, id)).toBe(false);
  expect(socket.bytesRead).toBe(32);
  expect(refusals.join()).toContain('did not prove');
});
