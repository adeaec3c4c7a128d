/** Real Postgres, Redis and nginx servers, each on a free port and in a temporary directory. */
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { freePorts } from './free-ports.ts';
import { Program } from './program.ts';
import { findProgram } from './tools.ts';

/** Debian keeps each version of Postgres in a folder here, and not on the PATH. */
const DEBIAN_POSTGRES = '/usr/lib/postgresql';
/** Postgres refuses to run as root. */
export const NOBODY = { uid: 65_534, gid: 65_534 };

/** A server that runs. */
export interface Server {
  readonly url: string;
  readonly directory: string;
  /** Ends the server, and removes its files. */
  stop(): Promise<void>;
  /** Kills the server and these processes of it with SIGKILL, and starts it again on its files. */
  crash(children: readonly number[], whileDown?: (directory: string) => void): Promise<void>;
}

/** The path of the server's program. Throws if it is not installed. */
export function findPostgres(): string {
  const versions = existsSync(DEBIAN_POSTGRES) ? readdirSync(DEBIAN_POSTGRES) : [];
  const debian = versions.map((version) => join(DEBIAN_POSTGRES, version, 'bin'));
  return findProgram('postgres', debian);
}

/**
 * By default, the server does not flush its files. With `primary`, it is a standby of that server,
 * which must be idle while its files are copied.
 */
export function startPostgres(
  settings: Readonly<Record<string, string>> = { fsync: 'off' },
  primary?: Server,
): Promise<Server> {
  return start(`ready to accept ${primary ? 'read-only ' : ''}connections`, 'SIGQUIT', (directory, port) => {
    const path = findPostgres();
    const data = join(directory, 'data');
    const isNew = !existsSync(data);
    if (isNew) mkdirSync(data);
    const isRoot = process.getuid?.() === 0;
    if (isRoot) chownSync(data, NOBODY.uid, NOBODY.gid);
    const options = { cwd: data, env: { ...process.env, LC_ALL: 'C' }, ...(isRoot ? NOBODY : {}) };
    const setup = ['-D', data, '-U', 'postgres', '-A', 'trust', '-E', 'UTF8', '--no-sync'];
    if (isNew && primary) copyAsStandby(primary, data);
    else if (isNew) execFileSync(join(dirname(path), 'initdb'), setup, { ...options, stdio: 'pipe' });
    const flags = Object.entries(settings).map(([name, value]) => `--${name}=${value}`);
    const program = new Program(
      path,
      ['-D', data, '-h', '127.0.0.1', '-p', port, '-k', '', ...flags],
      options,
    );
    return { program, url: `postgres://postgres@127.0.0.1:${port}/postgres` };
  });
}

function copyAsStandby(primary: Server, data: string): void {
  cpSync(join(primary.directory, 'data'), data, { recursive: true });
  rmSync(join(data, 'postmaster.pid'));
  writeFileSync(join(data, 'standby.signal'), '');
  writeFileSync(join(data, 'postgresql.auto.conf'), `primary_conninfo = '${primary.url}'\n`);
  chmodSync(data, 0o700);
  if (process.getuid?.() !== 0) return;
  for (const name of readdirSync(data, { recursive: true, encoding: 'utf8' }))
    chownSync(join(data, name), NOBODY.uid, NOBODY.gid);
}

export function startRedis(): Promise<Server> {
  return start('Ready to accept connections', 'SIGKILL', (directory, port) => {
    const path = findProgram('redis-server');
    const args = ['--bind', '127.0.0.1', '--port', port, '--save', ''];
    return { program: new Program(path, args, { cwd: directory }), url: `redis://127.0.0.1:${port}` };
  });
}

/** A proxy for a port of this machine, with a plain `proxy_pass` and nginx's defaults. */
export function startNginx(targetPort: number): Promise<Server> {
  // nginx logs this line after it has begun to listen.
  return start('getrlimit', 'SIGKILL', (directory, port) => {
    const folders = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      (one) => `${one}_temp_path ${one};`,
    );
    writeFileSync(
      join(directory, 'nginx.conf'),
      `daemon off; master_process off; pid nginx.pid; error_log stderr notice; events {}
       http { access_log off; ${folders.join(' ')}
         server { listen 127.0.0.1:${port}; location / { proxy_pass http://127.0.0.1:${targetPort}; } } }`,
    );
    const args = ['-e', 'stderr', '-p', directory, '-c', 'nginx.conf'];
    return { program: new Program(findProgram('nginx'), args, {}), url: `http://127.0.0.1:${port}` };
  });
}

async function start(
  readyLine: string,
  stopSignal: NodeJS.Signals,
  launch: (directory: string, port: string) => { program: Program; url: string },
): Promise<Server> {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-recipe-'));
  chmodSync(directory, 0o755);
  let running: Program | undefined;
  const stop = async (): Promise<void> => {
    await running?.end(stopSignal);
    rmSync(directory, { recursive: true, force: true });
  };
  try {
    const port = String((await freePorts(1))[0]);
    const run = async (): Promise<string> => {
      const { program, url } = launch(directory, port);
      running = program;
      await program.printed(readyLine);
      return url;
    };
    const crash: Server['crash'] = async (children, whileDown) => {
      // A stopped server neither replaces its children nor frees their ids.
      running?.signal('SIGSTOP');
      for (const pid of children) killIfRunning(pid);
      await running?.end('SIGKILL');
      whileDown?.(directory);
      await run();
    };
    return { url: await run(), directory, stop, crash };
  } catch (error) {
    await stop();
    throw error;
  }
}

function killIfRunning(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}
