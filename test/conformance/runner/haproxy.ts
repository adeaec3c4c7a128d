import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { endWithStarter, until } from '../../../scripts/lib/node-process.mjs';
import type { TestSecurity } from '../../support/test-security.ts';
import { findProgram } from '../../support/tools.ts';

const START_MILLISECONDS = 30_000;

/**
 * Starts a TCP balancer that ends TLS at `port`. It sends new connections to ready nodes, but
 * leaves open connections alone. So a client must notice a frozen node by itself.
 */
export async function startHaproxy(
  port: number,
  nodes: readonly { readonly client: number; readonly http: number }[],
  security: TestSecurity,
): Promise<ChildProcess> {
  const [certificate, config] = [security.file('haproxy.pem'), security.file('haproxy.cfg')];
  writeFileSync(certificate, `${security.read('node-1.pem')}\n${security.read('node-1.key')}\n`);
  const lines = [
    'global',
    '  maxconn 400',
    'listen seriatim',
    '  mode tcp',
    `  bind 127.0.0.1:${port} ssl crt ${certificate} alpn h2`,
    '  balance roundrobin',
    '  timeout connect 5s',
    '  timeout client 1h',
    '  timeout server 1h',
    '  option httpchk GET /readyz',
    ...nodes.map(
      ({ client, http }) =>
        `  server node-${client} 127.0.0.1:${client} check port ${http} inter 1s fall 2 rise 1`,
    ),
  ];
  writeFileSync(config, `${lines.join('\n')}\n`);
  const [program = '', ...args] = [...endWithStarter('/usr/bin/setpriv'), findProgram('haproxy')];
  const child = spawn(program, [...args, '-db', '-f', config], { stdio: ['ignore', 'ignore', 'pipe'] });
  let log = '';
  child.stderr.on('data', (text) => {
    log += text;
  });
  const ended = (): boolean => child.exitCode !== null;
  await until('the start of haproxy', START_MILLISECONDS, async () => ended() || (await accepts(port)));
  if (ended()) throw new Error(`haproxy did not start:\n${log}`);
  return child;
}

function accepts(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1');
  return once(socket, 'connect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}
