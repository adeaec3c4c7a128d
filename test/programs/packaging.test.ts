/**
 * The packages as users get them: packed, checked by publint and attw, installed into empty
 * projects, type-checked and run.
 */
import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFailed, onTestFinished } from 'vitest';
import { until } from '../../scripts/lib/node-process.mjs';
import { freePortRange, freePorts } from '../support/free-ports.ts';
import { repository } from '../support/source-files.ts';

const PUBLIC_PACKAGES = ['client', 'testing', 'opentelemetry', 'broker', 'cli'];
const MILLISECONDS_MAX = 180_000;
const directory = mkdtempSync(join(tmpdir(), 'seriatim-packed-'));
const tool = (name: string, project = repository): string => join(project, 'node_modules', '.bin', name);
/** The two commands that `npm run pack` prints. */
let installAll = '';
let installClient = '';

async function run(program: string, args: readonly string[], cwd: string, variables = {}): Promise<string> {
  const env = { ...process.env, ...variables };
  try {
    return (await promisify(execFile)(program, args, { cwd, env, timeout: MILLISECONDS_MAX })).stdout;
  } catch (error) {
    // The checkers say on stdout what is wrong.
    throw new Error(`${String(error)}\n${(error as { stdout?: string }).stdout}`);
  }
}

function emptyProject(): string {
  const project = mkdtempSync(join(directory, 'project-'));
  writeFileSync(
    join(project, 'package.json'),
    JSON.stringify({ name: 'user', type: 'module', private: true }),
  );
  return project;
}

async function install(command: string): Promise<string> {
  const project = emptyProject();
  await run('bash', ['-c', `${command} --no-audit --no-fund --prefer-offline`], project);
  return project;
}

/** Compiles with the newest and the oldest supported TypeScript, and gives the program's output. */
async function compileAndRun(project: string, source: string): Promise<string> {
  writeFileSync(join(project, 'use.ts'), source);
  const types = ['--types', 'node', '--typeRoots', join(repository, 'node_modules', '@types')];
  const oldest = join(repository, 'node_modules', 'typescript-oldest', 'bin', 'tsc');
  const resolutions = [
    ['--module', 'nodenext'],
    ['--module', 'esnext', '--moduleResolution', 'bundler', '--noEmit'],
  ];
  await Promise.all(
    resolutions.map(async (resolution) => {
      const options = [
        '--strict',
        '--skipDefaultLibCheck',
        '--target',
        'es2022',
        ...resolution,
        ...types,
        'use.ts',
      ];
      await run(tool('tsc'), options, project);
      await run(process.execPath, [oldest, '--noEmit', ...options], project);
    }),
  );
  return run(process.execPath, ['use.js'], project);
}

beforeAll(async () => {
  const output = await run(
    process.execPath,
    [join(repository, 'scripts', 'pack.mjs'), directory],
    repository,
  );
  [installAll = '', installClient = ''] = output.match(/npm install .*/g) ?? [];
}, MILLISECONDS_MAX);
afterAll(() => rmSync(directory, { recursive: true, force: true }));

it('gives the command to other directories in the way that the README says', () => {
  const readme = readFileSync(join(repository, 'README.md'), 'utf8');
  const install = /^npm (install -g \S+)/m.exec(readme)?.[1]?.split(' ') ?? [];
  const env = { ...process.env, npm_config_prefix: join(directory, 'global'), npm_config_offline: 'true' };
  execFileSync('npm', install, { cwd: repository, env });
  const help = execFileSync('npx', ['seriatim', '--help'], { cwd: emptyProject(), env, encoding: 'utf8' });
  expect(help).toContain('Usage: seriatim');
});

it.each(PUBLIC_PACKAGES)('%s has nothing that publint or attw would change', async (name) => {
  const tarball = readdirSync(directory).find((file) => file.startsWith(`seriatim-${name}-`)) ?? '';
  const [published] = await Promise.all([
    run(tool('publint'), ['--strict', tarball], directory),
    // Exits with 1, which throws, when types do not resolve.
    run(tool('attw'), [tarball, '--profile', 'esm-only'], directory),
  ]);
  expect(published).toContain('All good!');
});

it('installs the client without the broker, to be imported and type-checked', {
  timeout: MILLISECONDS_MAX,
}, async () => {
  const project = await install(installClient);
  expect(readdirSync(join(project, 'node_modules', '@seriatim'))).toEqual(['bytes', 'client', 'protocol']);
  const source = `
    import { Admin, Cluster, OrderedProducer, Reader, SeriatimError, type Receipt } from '@seriatim/client';
    const cluster = new Cluster({ endpoints: ['127.0.0.1:1'] });
    const producer = new OrderedProducer({ cluster, timeoutMilliseconds: 200 });
    const sent: Promise<Receipt> = producer.send('topic', { group: 'group', value: 'value' });
    try {
      await sent;
    } catch (error) {
      if (error instanceof SeriatimError) console.log(error.code, error.outcome, error.retryable);
    }
    await producer.close();
    cluster.close();
    console.log([Admin, Reader].map(({ name }) => name).join(' '));
  `;
  expect(await compileAndRun(project, source)).toBe('PEER_UNREACHABLE not-applied true\nAdmin Reader\n');
});

describe('all packages in one project', () => {
  let project: string;
  beforeAll(async () => {
    project = await install(installAll);
  }, MILLISECONDS_MAX);

  it('exist once each, so that instanceof works across them', () => {
    const { packages } = JSON.parse(readFileSync(join(project, 'package-lock.json'), 'utf8'));
    const ours = Object.keys(packages).filter((path) => /@seriatim\/[a-z]+$/.test(path));
    expect(ours.filter((path) => !/^node_modules\/@seriatim\/[a-z]+$/.test(path))).toEqual([]);
    expect(ours.filter((path) => !packages[path].resolved.startsWith('file:'))).toEqual([]);
  });

  it.each(PUBLIC_PACKAGES)('%s has a README and the licence', (name) => {
    const files = readdirSync(join(project, 'node_modules', '@seriatim', name));
    expect(files).toEqual(expect.arrayContaining(['README.md', 'LICENSE']));
  });

  it("gives the test broker's refusals to the project's own client", async () => {
    const source = `
      import { OrderedProducer, SeriatimError } from '@seriatim/client';
      import { instrumentSeriatim } from '@seriatim/opentelemetry';
      import { TestBroker } from '@seriatim/testing';
      instrumentSeriatim();
      const broker = await TestBroker.start();
      const producer = new OrderedProducer({ cluster: broker.cluster });
      await producer.send('missing', { group: 'group', value: 'value' }).catch((error) => {
        console.log(error instanceof SeriatimError && error.code);
      });
      await broker.close();
    `;
    expect(await compileAndRun(project, source)).toBe('UNKNOWN_TOPIC\n');
  });

  it('passes the tests that the README and the guide of the test broker show', async () => {
    const { devDependencies } = JSON.parse(readFileSync(join(repository, 'package.json'), 'utf8'));
    const tools = ['zod', 'vitest'].map((name) => `${name}@${devDependencies[name]}`);
    await run('npm', ['install', ...tools, '--no-audit', '--no-fund', '--prefer-offline'], project);
    const pages = ['README.md', 'docs/guides/testing.md'].map((page) =>
      readFileSync(join(repository, page), 'utf8'),
    );
    const tests = pages.join('').matchAll(/^```ts\n(import \{ TestBroker \}.*?)^```$/gms);
    for (const [index, [, code = '']] of [...tests].entries())
      writeFileSync(join(project, `page-${index}.test.ts`), code);
    const report = await run(tool('vitest', project), ['run', '--reporter', 'json'], project);
    expect(JSON.parse(report)).toMatchObject({ numPassedTests: 2, success: true });
  });

  /** Starts an installed command, uses its node and its console, and stops it. */
  async function expectNode(
    name: string,
    args: readonly string[],
    client: number,
    http: number,
  ): Promise<void> {
    const child = spawn(tool(name, project), args, { cwd: project, stdio: ['ignore', 'ignore', 'pipe'] });
    let log = '';
    child.stderr.on('data', (bytes: Buffer) => {
      log += bytes.toString();
    });
    onTestFailed(() => console.error(log));
    onTestFinished(() => void child.kill('SIGKILL'));
    const closed = once(child, 'close');
    const get = (path: string) => fetch(`http://127.0.0.1:${http}${path}`).catch(() => null);
    await until(`${name} is ready`, 60_000, async () => (await get('/readyz'))?.ok === true);
    expect(await (await get('/'))?.text()).toMatch(/<title>Seriatim/);
    const command = (words: string) =>
      run(tool('seriatim', project), words.split(' '), project, {
        SERIATIM_ENDPOINTS: `127.0.0.1:${client}`,
      });
    await command('topic create orders');
    await command('produce orders --group order-17 --value created');
    expect(await command('read orders --group order-17 --until-end')).toContain('created');
    child.kill('SIGTERM');
    expect(await closed).toEqual([0, null]);
  }

  it('runs seriatim dev', async () => {
    // The ports for nodes and for HTTP are 100 and 200 higher.
    const port = await freePortRange(201);
    await expectNode('seriatim', ['dev', '--port', `${port}`], port, port + 200);
  });

  it('runs seriatim-node', async () => {
    const [client = 0, peer = 0, http = 0] = await freePorts(3);
    const local = (port: number): string => `127.0.0.1:${port}`;
    const settings = {
      nodeId: 1,
      dataDirectory: join(project, 'data'),
      listen: { client: local(client), peer: local(peer), http: local(http) },
      peers: [{ id: 1, address: local(peer) }],
    };
    writeFileSync(join(project, 'node.json'), JSON.stringify(settings));
    await expectNode('seriatim-node', ['--config', 'node.json'], client, http);
  });
});
