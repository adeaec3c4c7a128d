import { once } from 'node:events';
import { type AddressInfo, connect as connectTcp, createServer, type Server, Socket } from 'node:net';
import { connect } from 'node:tls';
import { RealClock } from '@seriatim/broker';
import { expect, onTestFinished, test } from 'vitest';
import { AuditLog } from '../../../packages/broker/src/access/audit-log.ts';
import type { Certificates } from '../../../packages/broker/src/net/certificates.ts';
import { TlsGate } from '../../../packages/broker/src/net/tls-gate.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { TestSecurity } from '../../support/test-security.ts';

const BAD_RECORD = Buffer.concat([Buffer.from([0x17, 3, 3, 0, 32]), Buffer.alloc(32)]);

async function openGate(): Promise<{
  readonly gate: TlsGate;
  readonly server: Server;
  readonly port: number;
}> {
  const security = await TestSecurity.create();
  onTestFinished(() => security.destroy());
  const clock = new RealClock();
  const options = { cert: security.read('node-1.pem'), key: security.read('node-1.key') };
  const certificates = { options } as unknown as Certificates;
  const gate = new TlsGate(
    {
      clock,
      certificates: () => certificates,
      audit: new AuditLog(1, clock, () => {}),
      readsCertificateOf: () => false,
      openFilesMax: 16_384,
    },
    'test port',
  );
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => {
    gate.close();
    server.close();
  });
  await once(server, 'listening');
  return { gate, server, port: (server.address() as AddressInfo).port };
}

test('all connections without credentials together are read at 256 KiB a second', async () => {
  const { gate, server, port } = await openGate();
  let received = 0;
  const count = ({ length }: Buffer): void => {
    received += length;
  };
  server.on('connection', (socket) => gate.accept(socket, (secure) => secure.on('data', count)));
  const start = performance.now();
  for (let opened = 0; opened < 40; opened++) {
    connect({ host: '127.0.0.1', port, rejectUnauthorized: false })
      .on('error', () => {})
      .write(Buffer.alloc(25 * 1024));
  }
  await expect.poll(() => received, { timeout: 30_000 }).toBe(1_000 * 1024);
  // The first 256 KiB are a burst. A slow machine only takes longer.
  expect(performance.now() - start).toBeGreaterThan(2_800);
});

test('a connection ends when a new one comes from the same address and port', async () => {
  const { gate } = await openGate();
  const sockets = [new Socket(), new Socket()];
  for (const socket of sockets) gate.accept(socket, () => {});
  expect(sockets.map(({ destroyed }) => destroyed)).toEqual([true, false]);
});

// An uncaught exception fails the run.
test('a bad record that arrives while the node closes a connection ends only that connection', async () => {
  const { gate, server, port } = await openGate();
  const client = connectTcp(port, '127.0.0.1');
  connect({ socket: client, rejectUnauthorized: false })
    .on('error', () => {})
    .write('x');
  const [socket] = await once(server, 'connection');
  // The record arrives after the close has begun, and before it is done.
  socket.end = () => socket.unshift(BAD_RECORD);
  gate.accept(socket, (secure) => {
    // Close below TLS, so that TLS still answers the record with an alert.
    Reflect.get(secure.resume(), '_handle')._parentWrap.end();
  });
  await once(socket, 'close');
  client.destroy();
});

test('the limit of connections also counts callers that never acknowledge the settings', async () => {
  const security = await TestSecurity.create();
  onTestFinished(() => security.destroy());
  const settings = { limits: { clientConnectionsMax: 8 } };
  const nodes = await ProcessCluster.start({ nodes: 1, security, settings });
  onTestFinished(() => nodes.destroy());
  const text = (value: string) => [value.length, ...Buffer.from(value)];
  const header = [0, ...text('authorization'), ...text(`Bearer ${security.admin.token}`)];
  const headersFrame = Buffer.from([0, 0, header.length, 1, 4, 0, 0, 0, 1, ...header]);
  const target = { host: '127.0.0.1', port: nodes.ports[0]?.client, rejectUnauthorized: false };
  const sockets = Array.from({ length: 30 }, () => connect(target).on('error', () => {}));
  for (const socket of sockets)
    socket.resume().write(Buffer.concat([Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'), headersFrame]));
  // After 10 s, the node would close all of them anyway.
  await expect.poll(() => sockets.filter(({ closed }) => !closed).length, { timeout: 8_000 }).toBe(8);
});
