/**
 * The packages as users get them: packed, checked by publint and attw, installed into empty
 * projects, type-checked and run.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it, onTestFailed, onTestFinished } from 'vitest';
import { until } from '../../../scripts/lib/node-process.mjs';
import { awsVariables } from '../../support/aws-variables.ts';
import { freePortRange, freePorts } from '../../support/free-ports.ts';
import { repository } from '../../support/source-files.ts';
import { INSTALL_MILLISECONDS_MAX, run, tool, usePackedPackages } from '../../support/user-project.ts';

const SLOW = { timeout: INSTALL_MILLISECONDS_MAX };
const { version, dependencies, devDependencies } = JSON.parse(
  readFileSync(join(repository, 'package.json'), 'utf8'),
);
const packed = usePackedPackages();

/** `what` may have the patterns of a shell. */
async function install(what: string, manifest?: object): Promise<string> {
  const project = packed.emptyProject(manifest);
  await run('bash', ['-c', `npm install ${what} --no-audit --no-fund`], project);
  return project;
}

/** A program that uses each entry of `seriatim`, and prints `UNKNOWN_TOPIC` and `order-17 1`. */
const USE_OF_ALL_ENTRIES = `
  import { SeriatimError } from 'seriatim';
  import { instrumentSeriatim } from 'seriatim/opentelemetry';
  import { outbox } from 'seriatim/postgres';
  import { TestBroker } from 'seriatim/testing';
  async function main(): Promise<void> {
    instrumentSeriatim();
    await outbox({ query: async () => [{ result: '"public"' }] }).ensure();
    const broker = await TestBroker.start();
    const send = () => broker.cluster.producer().send('sales', { group: 'order-17', value: 'paid' });
    await send().catch((error) => console.log(error instanceof SeriatimError && error.code));
    await broker.cluster.admin.topics.create({ name: 'sales' });
    console.log('order-17', (await send()).sequence);
    await broker.close();
  }
  void main();
`;

/** A module that exports values of the client and of the protocol, and imports neither. */
const EXPORTING_PROGRAM = `
  import { TestBroker } from 'seriatim/testing';
  export async function setUp() {
    const { cluster } = await TestBroker.start();
    return { cluster, partitions: (await cluster.admin.topics.get('sales')).partitions };
  }
`;

/** Compiles with the newest and the oldest supported TypeScript, and gives the program's output. */
async function compileAndRun(project: string, source: string): Promise<string> {
  writeFileSync(join(project, 'use.ts'), source);
  const types = ['--types', 'node', '--typeRoots', join(repository, 'node_modules', '@types')];
  const options = [
    '--strict',
    '--declaration',
    '--skipDefaultLibCheck',
    '--target',
    'es2022',
    ...types,
    'use.ts',
  ];
  const oldest = [join(repository, 'node_modules', 'typescript-oldest', 'bin', 'tsc'), '--noEmit'];
  for (const resolution of ['--module nodenext', '--module esnext --moduleResolution bundler --noEmit']) {
    await run(tool('tsc'), [...options, ...resolution.split(' ')], project);
    await run(process.execPath, [...oldest, ...options, ...resolution.split(' ')], project);
  }
  // The newest TypeScript does not have this way to resolve modules.
  if (JSON.parse(readFileSync(join(project, 'package.json'), 'utf8')).type === 'commonjs')
    await run(process.execPath, [...oldest, ...options, '--module', 'commonjs'], project);
  return run(process.execPath, ['use.js'], project);
}

it('links the commands from a clone in the way that the manual says', async () => {
  const page = readFileSync(join(repository, 'docs/operating/install.md'), 'utf8');
  const args = /^npm (install -g .*?) +#/m.exec(page)?.[1]?.split(' ') ?? [];
  const variables = { npm_config_prefix: join(packed.directory, 'global'), npm_config_offline: 'true' };
  await run('npm', args, repository, variables);
  const help = await run('npx', ['seriatim', '--help'], packed.emptyProject(), variables);
  expect(help).toContain('Usage: seriatim');
});

it.each(['seriatim', 'seriatim-client'])('%s has nothing that publint or attw would change', async (name) => {
  const tarball = `${name}-${version}.tgz`;
  const [published] = await Promise.all([
    run(tool('publint'), ['--strict', tarball], packed.directory),
    // Exits with 1, which throws, when types do not resolve.
    run(tool('attw'), [tarball], packed.directory),
  ]);
  expect(published).toContain('All good!');
});

it('names no package of ours as a dependency, so that no registry is asked for one', async () => {
  const tarballs = readdirSync(packed.directory).filter((name) => name.endsWith('.tgz'));
  expect(tarballs.sort()).toEqual([`seriatim-${version}.tgz`, `seriatim-client-${version}.tgz`]);
  for (const tarball of tarballs) {
    const manifest = JSON.parse(
      await run('tar', ['-xOf', tarball, 'package/package.json'], packed.directory),
    );
    const lists = Object.entries(manifest).filter(([field]) => /dependencies/i.test(field));
    expect(JSON.stringify(lists), tarball).not.toContain('seriatim');
  }
});

it('seriatim asks for ffi-rs as an option', async () => {
  const manifest = await run('tar', ['-xOf', packed.whole, 'package/package.json'], packed.directory);
  expect(JSON.parse(manifest).optionalDependencies).toHaveProperty('ffi-rs');
});

// Jest depends on `@types/node` too, so this project has only our package.
it("gives a project Node's types, and carries no second copy of them", SLOW, async () => {
  const project = await install(packed.client);
  writeFileSync(join(project, 'use.ts'), "export { Cluster } from '@seriatim/client';\nprocess.exit();\n");
  const options = ['--strict', '--noEmit', '--module', 'nodenext', '--types', 'node'];
  expect(await run(tool('tsc'), [...options, 'use.ts'], project)).toBe('');
  expect(await run('tar', ['-tf', packed.client], project)).not.toContain('@types/node/');
});

describe('the package seriatim in a CommonJS project', () => {
  let project: string;
  beforeAll(async () => {
    const tools = `jest@30.5.2 esbuild@0.28.2 @opentelemetry/api@${devDependencies['@opentelemetry/api']}`;
    project = await install(`${packed.whole} ${tools}`, { type: 'commonjs' });
  }, INSTALL_MILLISECONDS_MAX);

  it.each(['classic-level', 'protobufjs', '@grpc/grpc-js'])('carries %s with its licence', (name) => {
    expect(readdirSync(join(project, 'node_modules/seriatim/node_modules', name))).toContain('LICENSE');
  });

  it('carries the binaries of classic-level for all systems, and the source for other systems', () => {
    const original = join(realpathSync(join(repository, 'node_modules/level')), '../classic-level');
    const copy = join(project, 'node_modules/seriatim/node_modules/classic-level');
    const native = (folder: string): string[] =>
      readdirSync(folder, { recursive: true, encoding: 'utf8' })
        .filter((path) => /\.(?:node|gypi?|cc|h)$/.test(path))
        .sort();
    expect(native(copy)).toContain('binding.gyp');
    expect(native(copy)).toEqual(native(original));
  });

  it('has the S3 library in its bundle, with the licence', async () => {
    const broker = join(project, 'node_modules/seriatim/dist/node_modules/@seriatim/broker');
    expect(readdirSync(broker)).toContain('LICENSE-aws-sdk-client-s3');
    expect(readdirSync(join(project, 'node_modules'))).not.toContain('@aws-sdk');
    const variables = awsVariables(await freePortRange(1));
    const verified = run(
      tool('seriatim', project),
      ['backup', 'verify', 's3://backups/shop'],
      project,
      variables,
    );
    await expect(verified).rejects.toThrow('ECONNREFUSED');
  });

  it('loads the S3 library only for a bucket', async () => {
    const source = `
      require('./node_modules/seriatim/dist/node_modules/@seriatim/broker/dist/index.js')
        .verifyBackup(process.argv[1])
        .catch(() => console.log(Object.keys(require.cache).some((path) => fs.readFileSync(path).includes('x-amz-'))));
    `;
    const variables = awsVariables(await freePortRange(1));
    expect(await run(process.execPath, ['-e', source, 'shop'], project, variables)).toBe('false\n');
    expect(await run(process.execPath, ['-e', source, 's3://backups/shop'], project, variables)).toBe(
      'true\n',
    );
  });

  it('compiles and runs', SLOW, async () => {
    expect(await compileAndRun(project, USE_OF_ALL_ENTRIES)).toBe('UNKNOWN_TOPIC\norder-17 1\n');
  });

  it('lets TypeScript name the types that a user exports', SLOW, async () => {
    expect(await compileAndRun(project, EXPORTING_PROGRAM)).toBe('');
  });

  it("works with the fake timers of Node's test runner", async () => {
    const test = `
      const { mock, test } = require('node:test');
      const { TestBroker } = require('seriatim/testing');
      test('time passes', async () => {
        mock.timers.enable();
        const broker = await TestBroker.start();
        await broker.cluster.admin.topics.create({ name: 'sales' });
        await broker.advance('1s');
        await broker.close();
        mock.timers.reset();
      });
    `;
    writeFileSync(join(project, 'timers.js'), test);
    expect(await run(process.execPath, ['--test-reporter=tap', 'timers.js'], project)).toContain('# pass 1');
  });

  it('works in Jest with its default settings', async () => {
    const test = `
      const { SeriatimError } = require('seriatim');
      const { TestBroker } = require('seriatim/testing');
      test('a message arrives', async () => {
        require('seriatim/opentelemetry').instrumentSeriatim();
        const broker = await TestBroker.start();
        const { cluster } = broker;
        const send = () => cluster.producer().send('sales', { group: 'a', value: Buffer.from('paid') });
        await expect(send()).rejects.toBeInstanceOf(SeriatimError);
        await cluster.admin.topics.create({ name: 'sales' });
        await cluster.admin.subscriptions.create({ topic: 'sales', name: 'billing' });
        await send();
        const seen = [];
        cluster.consumer({ topic: 'sales', subscription: 'billing' }).run(({ value }) => {
          seen.push(value.toString());
        });
        await broker.drain();
        expect(seen).toEqual(['paid']);
        await broker.close();
      });
    `;
    writeFileSync(join(project, 'sales.test.js'), test);
    const report = await run(tool('jest', project), ['--json'], project);
    expect(JSON.parse(report)).toMatchObject({ numPassedTests: 1, success: true });
  });

  it.each(['esm', 'cjs'])('works in a bundle with --format=%s, without node_modules', async (format) => {
    writeFileSync(join(project, 'main.ts'), USE_OF_ALL_ENTRIES);
    const file = join(packed.emptyProject(), format === 'esm' ? 'main.mjs' : 'main.cjs');
    const options = ['--bundle', '--platform=node', `--format=${format}`, `--outfile=${file}`];
    await run(tool('esbuild', project), ['main.ts', ...options], project);
    expect(await run(process.execPath, [file], packed.directory)).toBe('UNKNOWN_TOPIC\norder-17 1\n');
  });
});

it('installs the client without the broker, to be imported and type-checked', SLOW, async () => {
  const project = await install(packed.client);
  const installed = readdirSync(join(project, 'node_modules'), { recursive: true, encoding: 'utf8' });
  expect(
    installed.filter((path) => /@seriatim.broker|aws-sdk|(?:^|node_modules.)(?:level|ffi-rs)$/.test(path)),
  ).toEqual([]);
  const source = `
    import { Cluster, OrderedProducer, Reader, SeriatimError, type Receipt } from '@seriatim/client';
    const cluster = new Cluster({ endpoints: ['127.0.0.1:1'] });
    const producer = new OrderedProducer({ cluster, timeout: 5_000 });
    const sent: Promise<Receipt> = producer.send('topic', { group: 'group', value: 'value' });
    try {
      await sent;
    } catch (error) {
      if (error instanceof SeriatimError) console.log(error.code, error.outcome, error.retryable);
    }
    await producer.close();
    cluster.close();
    console.log([Cluster, Reader].map(({ name }) => name).join(' '));
  `;
  expect(await compileAndRun(project, source)).toBe('PEER_UNREACHABLE not-applied true\nCluster Reader\n');
});

describe('both packages in one project', () => {
  let project: string;
  beforeAll(async () => {
    project = await install(join(packed.directory, '*.tgz'));
  }, INSTALL_MILLISECONDS_MAX);

  it('export what their sources export, and each value exists once', async () => {
    const names = {
      seriatim: 'client',
      'seriatim/testing': 'testing',
      'seriatim/postgres': 'postgres',
      'seriatim/protocol': 'protocol',
      'seriatim/opentelemetry': 'opentelemetry',
      '@seriatim/client': 'client',
    };
    const source = `
      import { createRequire } from 'node:module';
      const require = createRequire(import.meta.url);
      const shared = {};
      for (const [name, part] of Object.entries(${JSON.stringify(names)})) {
        const [imported, required] = [await import(name), require(part === 'client' ? '@seriatim/client' : name)];
        shared[name] = Object.keys(required).filter((key) => imported[key] === required[key]).sort();
      }
      console.log(JSON.stringify(shared));
    `;
    const shared = JSON.parse(await run(process.execPath, ['--input-type=module', '-e', source], project));
    for (const [name, part] of Object.entries(names))
      expect(shared[name], name).toEqual(
        Object.keys(await import(`../../../packages/${part}/src/index.ts`)).sort(),
      );
  });

  it.each(['seriatim', '@seriatim/client'])('%s has a README and the licence', (name) => {
    const files = readdirSync(join(project, 'node_modules', name));
    expect(files).toEqual(expect.arrayContaining(['README.md', 'LICENSE']));
  });

  it("gives the test broker's refusals to the project's own client", SLOW, async () => {
    const source = `
      import { OrderedProducer } from '@seriatim/client';
      import { SeriatimError } from 'seriatim';
      import { instrumentSeriatim } from 'seriatim/opentelemetry';
      import { TestBroker } from 'seriatim/testing';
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

  it('lets TypeScript name the types that a user exports', SLOW, async () => {
    expect(await compileAndRun(project, EXPORTING_PROGRAM)).toBe('');
  });

  it('passes the tests that the guide shows', async () => {
    const tools = [`zod@${dependencies.zod}`, `vitest@${devDependencies.vitest}`];
    await run('npm', ['install', ...tools, '--no-audit', '--no-fund', '--prefer-offline'], project);
    const page = readFileSync(join(repository, 'docs/build/test.md'), 'utf8');
    for (const [, name = '', code = ''] of page.matchAll(/^```ts\n\/\/ (\S+)\n(.*?)^```$/gms))
      writeFileSync(join(project, name), code);
    // On a busy machine, a test can take longer than the default limit of 5 s.
    const args = ['run', '--reporter', 'json', '--testTimeout', '60000'];
    const report = await run(tool('vitest', project), args, project);
    expect(JSON.parse(report)).toMatchObject({ numPassedTests: 4, success: true });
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
