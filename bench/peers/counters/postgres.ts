import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { freePortRange } from '../../../test/support/free-ports.ts';
import { NOBODY } from '../../../test/support/servers.ts';
import { clientCommand, REPLICAS } from '../clusters.ts';
import { remoteOf } from '../remote.ts';
import type { Sandbox } from '../sandbox.ts';
import type { Counters } from './counter-loads.ts';

const SETTINGS = [
  '--listen_addresses=127.0.0.1',
  '--unix_socket_directories=',
  // A commit waits for the disks of two of the three servers, as in Seriatim.
  '--synchronous_standby_names=ANY 1 (*)',
  '--synchronous_commit=on',
  '--shared_buffers=512MB',
  '--wal_keep_size=1GB',
];

/** Starts a primary, two standbys and a caller. `programs` is the directory of `postgres`. */
export async function startPostgresCounters(sandbox: Sandbox, programs: string): Promise<Counters> {
  const first = await freePortRange(REPLICAS);
  const cwd = join(sandbox.directory, 'postgres');
  const user = process.getuid?.() === 0 ? NOBODY : undefined;
  mkdirSync(cwd);
  if (user !== undefined) {
    chmodSync(sandbox.directory, 0o711);
    chownSync(cwd, user.uid, user.gid);
  }
  const options = { cwd, env: { LC_ALL: 'C' }, ...user };
  const create = [join(programs, 'initdb'), '--auth=trust'];
  const copy = [
    join(programs, 'pg_basebackup'),
    '--host=127.0.0.1',
    `--port=${first}`,
    '--write-recovery-conf',
    '--checkpoint=fast',
  ];
  const servers: ChildProcess[] = [];
  for (let node = 0; node < REPLICAS; node++) {
    const name = `postgres-${node + 1}`;
    const setup = [...(node === 0 ? create : copy), '-D', name, '--username=postgres', '--no-sync'];
    await once(sandbox.start(name, 'tool', setup, options), 'exit');
    const server = [join(programs, 'postgres'), '-D', name, `--port=${first + node}`, ...SETTINGS];
    servers.push(sandbox.start(name, 'server', server, options));
    await sandbox.untilLogged(name, 'ready to accept');
  }
  const caller = sandbox.start('postgres-caller', 'client', [
    ...clientCommand('counters/postgres-caller-main.ts'),
    String(first),
  ]);
  return {
    caller: await remoteOf('PostgreSQL', caller),
    async close() {
      await sandbox.stop(caller);
      // A killed server would leave its shared memory behind.
      await Promise.all(servers.map((server) => sandbox.stop(server, 'SIGQUIT')));
    },
  };
}
