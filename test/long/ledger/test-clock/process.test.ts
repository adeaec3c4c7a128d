/** How the process of `seriatim dev --test-clock` starts and ends, and what it keeps away from. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { status } from '@grpc/grpc-js';
import { Cluster } from '@seriatim/client';
import { expect, it, onTestFinished } from 'vitest';
import { until } from '../../../../scripts/lib/node-process.mjs';
import { freePortRange } from '../../../support/free-ports.ts';
import { type DevProcess, startDev, TestingClient } from '../../../support/test-node.ts';

const DAY = 86_400_000;

function newDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'test-clock-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

function start(...given: Parameters<typeof startDev>): DevProcess {
  const node = startDev(...given);
  onTestFinished(async () => void (await node.end('SIGKILL')));
  return node;
}

function connect(address: string): { cluster: Cluster; testing: TestingClient } {
  const clients = {
    cluster: new Cluster({ endpoints: [address], quiet: true }),
    testing: new TestingClient(address),
  };
  onTestFinished(() => {
    clients.cluster.close();
    clients.testing.close();
  });
  return clients;
}

it.each([undefined, 'SIGINT', 'SIGTERM', 'SIGHUP'] as const)(
  'prints only its address, and deletes its data at the end (signal: %s)',
  async (signal) => {
    const temporary = newDirectory();
    // The variables of a real node must not count.
    const node = start(['--test-clock'], {
      TMPDIR: temporary,
      SERIATIM_CONFIG: join(temporary, 'missing.json'),
    });
    const address = await node.address();
    expect(address).toMatch(/^127\.0\.0\.1:[1-9]\d+$/);
    await connect(address).cluster.admin.topics.create({ name: 'orders' });
    expect(readdirSync(temporary)).toHaveLength(1);
    expect(await node.end(signal)).toEqual({ code: 0, stdout: `${address}\n`, stderr: '' });
    expect(readdirSync(temporary)).toEqual([]);
  },
);

it('leaves nothing behind if stdin closes during the start', async () => {
  const temporary = newDirectory();
  expect(await start(['--test-clock'], { TMPDIR: temporary }).end()).toMatchObject({ code: 0, stderr: '' });
  expect(readdirSync(temporary)).toEqual([]);
});

it('keeps the messages and the clock in --data', async () => {
  const [data, port] = [newDirectory(), await freePortRange(201)];
  const first = start(['--test-clock', '--data', data, '--port', `${port}`]);
  expect(await first.address()).toBe(`127.0.0.1:${port}`);
  const before = connect(await first.address());
  await before.cluster.admin.topics.create({ name: 'orders' });
  await before.cluster.producer().send('orders', { group: 'a', value: '1' });
  const time = await before.testing.advance(30 * DAY);
  const taken = await start(['--test-clock', '--port', `${port}`]).ended;
  expect(taken).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining('is in use') });
  await first.end();

  const second = start(['--test-clock', '--data', data]);
  const after = connect(await second.address());
  expect(await after.testing.advance(0)).toBeGreaterThanOrEqual(time);
  expect(await after.cluster.producer().send('orders', { group: 'a', value: '2' })).toMatchObject({
    sequence: 2,
  });
  expect(await second.end()).toMatchObject({ code: 0, stderr: '' });
});

it('is the only node with Testing, and refuses the data of another node', async () => {
  const [data, port] = [newDirectory(), await freePortRange(201)];
  const real = start(['--data', data, '--port', `${port}`], { SERIATIM_TEST_CLOCK: 'true' });
  const isReady = async () =>
    (await fetch(`http://127.0.0.1:${port + 200}/readyz`).catch(() => null))?.ok === true;
  await until('the node is ready', 60_000, isReady);
  const { testing } = connect(`127.0.0.1:${port}`);
  for (const call of [() => testing.advance(DAY), () => testing.drain(), () => testing.restart()])
    await expect(call()).rejects.toMatchObject({ code: status.UNIMPLEMENTED });
  const overHttp = await fetch(`http://127.0.0.1:${port + 200}/api/AdvanceClock`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: '{"byMs":1}',
  });
  expect(overHttp.ok).toBe(false);
  await real.end('SIGTERM');

  const files = readdirSync(data);
  const refused = await start(['--test-clock', '--data', data]).ended;
  expect(refused).toMatchObject({
    code: 2,
    stdout: '',
    stderr: expect.stringContaining('new or empty directory'),
  });
  expect(readdirSync(data)).toEqual(files);
});
