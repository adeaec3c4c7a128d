/** Credentials in the encodings and with the line ends that Windows gives them. */
import { rmSync, writeFileSync } from 'node:fs';
import { loadConfig, openLog, RealClock, startNode } from '@seriatim/broker';
import { Cluster } from '@seriatim/client';
import { expect, it, onTestFinished } from 'vitest';
import { freePortRange } from '../../support/free-ports.ts';
import { TestSecurity } from '../../support/test-security.ts';

const withMark = (text: string): string => `\ufeff${text.replaceAll('\n', '\r\n')}`;

async function start(security: TestSecurity): Promise<string> {
  const port = await freePortRange(3);
  const [client = '', peer, http] = [0, 1, 2].map((step) => `127.0.0.1:${port + step}`);
  const settings = {
    ...security.settings(1),
    nodeId: 1,
    dataDirectory: security.file('data'),
    listen: { client, peer, http },
    peers: [{ id: 1, address: peer }],
    raft: { electionTimeoutMilliseconds: 200, heartbeatMilliseconds: 50 },
  };
  writeFileSync(security.file('node.json'), withMark(JSON.stringify(settings)), 'utf16le');
  const node = await startNode({
    config: loadConfig({ arguments: ['--config', security.file('node.json')], environment: {} }),
    log: openLog('error', 1, { write: () => {} }),
    clock: new RealClock(),
    onFault: (error) => expect.unreachable(error.message),
    signal: new AbortController().signal,
  });
  onTestFinished(() => node.stop());
  return client;
}

async function credentials(): Promise<TestSecurity> {
  const security = await TestSecurity.create();
  onTestFinished(() => rmSync(security.directory, { recursive: true }));
  return security;
}

it.each([
  ['UTF-16', (text: string) => Buffer.from(withMark(text), 'utf16le'), undefined],
  ['UTF-8 with a byte order mark', (text: string) => Buffer.from(withMark(text)), undefined],
  [
    'Latin-1 with a note',
    (text: string) => Buffer.from(`friendlyName: Müller\n${text}`, 'latin1'),
    'admin-token',
  ],
])('a node, a client and `certificates create` read credentials in %s', async (_name, encode, except) => {
  const security = await credentials();
  const { token, tls } = security.admin;
  const save = (...names: string[]): void => {
    for (const name of names)
      if (name !== except) writeFileSync(security.file(name), encode(security.read(name)));
  };
  save('authority.pem', 'authority.key');
  await security.renew();
  save('node-1.pem', 'node-1.key', 'admin-token', 'cluster-secret');
  const cluster = new Cluster({ endpoints: [await start(security)], token, tls });
  onTestFinished(() => cluster.close());
  expect(await cluster.admin.topics.list()).toEqual([]);
});

it('a node says which of its PEM files is wrong', async () => {
  const security = await credentials();
  writeFileSync(security.file('node-1.key'), security.read('node-2.key'));
  await expect(start(security)).rejects.toMatchObject({
    cause: { message: 'the key does not belong to the certificate' },
  });
  writeFileSync(security.file('authority.pem'), security.read('authority.pem').slice(0, 200));
  await expect(start(security)).rejects.toMatchObject({
    cause: { message: expect.stringContaining('the authority file is damaged') },
  });
});
