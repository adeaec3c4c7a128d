import { once } from 'node:events';
import { type AddressInfo, connect as connectTcp, createServer } from 'node:net';
import { connect } from 'node:tls';
import { RealClock } from '@seriatim/broker';
import { onTestFinished, test } from 'vitest';
import { AuditLog } from '../../packages/broker/src/access/audit-log.ts';
import type { Certificates } from '../../packages/broker/src/access/certificates.ts';
import { TlsGate } from '../../packages/broker/src/access/tls-gate.ts';
import { TestSecurity } from '../support/test-security.ts';

const BAD_RECORD = Buffer.concat([Buffer.from([0x17, 3, 3, 0, 32]), Buffer.alloc(32)]);

// An uncaught exception fails the run.
test('a bad record that arrives while the node closes a connection ends only that connection', async () => {
  const security = await TestSecurity.create();
  onTestFinished(() => security.destroy());
  const clock = new RealClock();
  const options = { cert: security.read('node-1.pem'), key: security.read('node-1.key') };
  const gate = new TlsGate(
    {
      clock,
      certificates: () => ({ options }) as unknown as Certificates,
      audit: new AuditLog(1, clock, () => {}),
      readsCertificateOf: () => false,
      openFilesMax: 1_024,
    },
    'test port',
  );
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const client = connectTcp((server.address() as AddressInfo).port, '127.0.0.1');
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
