/** The deprecated client in examples/python, installed by the recipe of commit 22d8508. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { ClusterAdmin } from '@seriatim/client';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { until } from '../../../../scripts/lib/node-process.mjs';
import { seriatim } from '../../../support/command.ts';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { developmentPython, installPythonClient } from '../../../support/python-package.ts';
import { callHttp } from '../../../support/security-probe.ts';
import { repository } from '../../../support/source-files.ts';
import { untilSettled } from '../../../support/subscriptions.ts';
import { TestSecurity } from '../../../support/test-security.ts';

const RECIPE = `
"$PYTHON" -m grpc_tools.protoc -I "$CLONE"/proto --python_out=. --grpc_python_out=. "$CLONE"/proto/seriatim/v1/*.proto
cp "$CLONE"/examples/python/*.py .
`;
const program = 'payments.py';
const TRACEPARENT = `00-${'a1'.repeat(16)}-${'b2'.repeat(8)}-01`;
const SEND_TWICE = `
import os, sys
from seriatim_client import Producer
producer = Producer(sys.argv[1:], token=os.environ["SERIATIM_TOKEN"], tls=os.environ["SERIATIM_TLS_AUTHORITY"])
print([producer.send("large", "group", bytes(5000)) for _ in range(2)])
`;

const root = mkdtempSync(join(tmpdir(), 'seriatim-python-'));
const [project, copiesOnly] = [join(root, 'project'), join(root, 'copies')];
/** `plain` has grpcio and grpcio-tools, but not our package. */
const pythons = { plain: '', withPackage: '' };

beforeAll(async () => {
  pythons.plain = developmentPython();
  pythons.withPackage = await installPythonClient(root);
  mkdirSync(project);
  const env = { ...process.env, PYTHON: pythons.plain, CLONE: repository };
  await promisify(execFile)('sh', ['-ec', RECIPE], { cwd: project, env });
  cpSync(join(repository, 'examples', 'python'), copiesOnly, { recursive: true });
});
afterAll(() => rmSync(root, { recursive: true, force: true }));

it.each([
  ['with generated code', 'plain', project],
  ['with generated code and the package', 'withPackage', project],
  ['with only the package', 'withPackage', copiesOnly],
] as const)('books in order while a node dies, and parks a payment that fails, %s', async (_, kind, cwd) => {
  const python = pythons[kind];
  const cluster = await ProcessCluster.start();
  onTestFinished(() => cluster.destroy());
  const { endpoints } = cluster;
  const command = async (words: string) => (await seriatim(endpoints, ...words.split(' '))).stdout;
  await command('topic create payments');
  await command('subscription create payments ledger');
  const env = { ...process.env, SERIATIM_ENDPOINTS: endpoints.join(',') };
  const send = () =>
    promisify(execFile)(python, ['-B', program, 'send'], { cwd, env: { ...env, TRACEPARENT } });
  const worker = spawn(python, ['-B', program, 'work'], { cwd, env, stdio: ['ignore', 'pipe', 'ignore'] });
  onTestFinished(() => void worker.kill('SIGKILL'));
  const closed = once(worker, 'close');
  let output = '';
  worker.stdout.on('data', (bytes: Buffer) => {
    output += bytes.toString();
  });

  const killed = until('a booking', 60_000, () => output !== '').then(() => cluster.kill(cluster.node(1)));
  await Promise.all([send().then(send), killed]);
  await untilSettled(endpoints, 'payments', 'ledger', 60_000);
  await command('produce payments --group broken --value nonsense');
  await until('a parked group', 60_000, async () =>
    (await command('group parked payments ledger')).includes('JSONDecodeError'),
  );
  worker.kill('SIGTERM');
  expect(await closed).toEqual([0, null]);

  // Messages that were being handled when the node died may come twice.
  const lines = [...new Set(output.split('\n'))];
  for (let account = 0; account < 5; account++) {
    const expected = Array.from(
      { length: 40 },
      (_, at) => `account-${account} ${at + 1} ${(at % 20) + 1} ${TRACEPARENT}`,
    );
    expect(lines.filter((line) => line.startsWith(`account-${account} `))).toEqual(expected);
  }
});

describe('on a secured cluster', () => {
  let security: TestSecurity;
  let cluster: ProcessCluster;
  let access: ClusterAdmin['identities'];

  beforeAll(async () => {
    security = await TestSecurity.create();
    cluster = await ProcessCluster.start({ security });
    access = cluster.cluster.admin.identities;
    for (const name of ['payments', 'large'])
      await cluster.admin.topics.create({ name, partitions: 3, replicas: 3 });
    await cluster.cluster.admin.subscriptions.create({ topic: 'payments', name: 'ledger' });
  });
  afterAll(async () => {
    await cluster?.destroy();
    security?.destroy();
  });

  /** The timeout is shorter than the client's 30 s of retries, so a needless retry fails a test. */
  function run(token: string, ...args: readonly string[]) {
    const env = {
      ...security.environment(token),
      SERIATIM_ENDPOINTS: cluster.endpoints.join(','),
    };
    return promisify(execFile)(pythons.plain, ['-B', ...args], {
      env,
      cwd: project,
      timeout: 25_000,
      killSignal: 'SIGKILL',
    });
  }

  it('books in order with a token, and stops when the token is revoked', async () => {
    await run(await access.create({ name: 'shop', allow: ['produce:payments'] }), program, 'send');
    const worker = run(await access.create({ name: 'ledger', allow: ['consume:payments'] }), program, 'work');
    onTestFinished(() => void worker.child.kill('SIGKILL'));
    const ended = worker.catch((error: unknown) => error);
    let output = '';
    worker.child.stdout?.on('data', (text: string) => {
      output += text;
    });
    const lines = () => [...new Set(output.split('\n'))];
    await until('100 bookings', 20_000, () => lines().length > 100);
    await access.delete('ledger');
    expect(await ended).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('UNAUTHENTICATED: the token was revoked'),
    });
    for (let account = 0; account < 5; account++) {
      const expected = Array.from({ length: 20 }, (_, at) => `account-${account} ${at + 1} ${at + 1}`);
      expect(lines().filter((line) => line.startsWith(`account-${account} `))).toEqual(expected);
    }
  });

  it.each([
    ['send', 'produce'],
    ['work', 'consume'],
  ])('says that %s needs a token with the right to %s', async (command, right) => {
    await expect(run('', program, command)).rejects.toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/^UNAUTHENTICATED: .*\nSet SERIATIM_TOKEN/m),
    });
    const token = await access.create({ name: command, allow: [`${right}:other`] });
    await expect(run(token, program, command)).rejects.toMatchObject({
      code: 1,
      stderr: expect.stringMatching(`PERMISSION_DENIED: .*${right}:payments`),
    });
  });

  it('waits at a limit as long as the node says, unless that exceeds its timeout', async () => {
    const send = async (bytesPerSecond: number) => {
      const identity = {
        name: `rate-${bytesPerSecond}`,
        allow: ['produce:large'],
        limits: { bytesPerSecond },
      };
      return run(await access.create(identity), '-c', SEND_TWICE, cluster.endpoints[0] ?? '');
    };
    expect((await send(1_000)).stdout).toBe('[1, 2]\n');
    const { text } = await callHttp(cluster.ports[0]?.http ?? 0, security.admin, '/metrics');
    expect(text).toContain(
      'seriatim_refused_access_total{action="OrderedProduce",code="LIMIT_EXCEEDED"} 1\n',
    );
    await expect(send(1)).rejects.toMatchObject({
      code: 1,
      stderr: expect.stringContaining('LIMIT_EXCEEDED'),
    });
  });
});
