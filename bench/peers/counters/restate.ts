import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../../scripts/lib/node-process.mjs';
import { freePortRange } from '../../../test/support/free-ports.ts';
import { clientCommand, nodePorts } from '../clusters.ts';
import { RESTATE_SERVER } from '../install.ts';
import { remoteOf } from '../remote.ts';
import { PARTITIONS } from '../rows.ts';
import type { Sandbox } from '../sandbox.ts';
import type { Counters } from './counter-loads.ts';

/** The servers get only these variables, so that they call nothing outside this machine. */
const ENVIRONMENT = { DO_NOT_TRACK: '1', AWS_EC2_METADATA_DISABLED: 'true' };

const url = (port: number | undefined): string => `http://127.0.0.1:${port}`;

/** Starts three nodes, a worker and a caller. `folder` comes from `installRestate`. */
export async function startRestateCounters(sandbox: Sandbox, folder: string): Promise<Counters> {
  const nodes = await nodePorts();
  for (const [at, { client, peer, http }] of nodes.entries()) {
    const name = `restate-${at + 1}`;
    const settings = {
      'cluster-name': 'peers',
      'node-name': name,
      'base-dir': join(sandbox.directory, name),
      'disable-telemetry': true,
      'log-filter': 'warn',
      'listen-mode': 'tcp',
      'bind-ip': '127.0.0.1',
      'bind-address': `127.0.0.1:${peer}`,
      'advertised-host': '127.0.0.1',
      'advertised-address': url(peer),
      'admin.bind-address': `127.0.0.1:${http}`,
      'ingress.bind-address': `127.0.0.1:${client}`,
      'metadata-client.addresses': nodes.map((node) => url(node.peer)),
      'auto-provision': at === 0,
      'default-num-partitions': PARTITIONS,
      // A record is on two of the three disks before its answer, as in Seriatim.
      'default-replication': 2,
      'log-server.rocksdb-disable-wal-fsync': false,
      // On loopback, compression only costs time.
      'networking.disable-compression': true,
    };
    const file = join(sandbox.directory, `${name}.toml`);
    writeFileSync(
      file,
      Object.entries(settings)
        .map(([key, value]) => `${key} = ${JSON.stringify(value)}\n`)
        .join(''),
    );
    const program = join(folder, 'node_modules', RESTATE_SERVER, 'bin/restate-server');
    sandbox.start(name, 'server', [program, '-c', file], { cwd: sandbox.directory, env: ENVIRONMENT });
  }

  const workerPort = await freePortRange(1);
  const worker = [...clientCommand('counters/restate-worker-main.ts'), folder, String(workerPort)];
  sandbox.start('restate-worker', 'server', worker, { env: { ...process.env, RESTATE_LOGGING: 'ERROR' } });
  await until("the registration of Restate's worker", 60_000, async () => {
    const response = await fetch(`${url(nodes[0]?.http)}/deployments`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ uri: url(workerPort) }),
    });
    if (!response.ok) throw new Error(await response.text());
    return true;
  });
  const caller = [
    ...clientCommand('counters/restate-caller-main.ts'),
    ...nodes.map(({ client }) => String(client)),
  ];
  return { caller: await remoteOf('Restate', sandbox.start('restate-caller', 'client', caller)) };
}
