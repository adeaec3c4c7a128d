/** The Python client as a new user gets it: outside the clone, with its fixture and its example. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { installPythonClient, PYTHON_CLIENT } from '../../../support/python-package.ts';
import { repository } from '../../../support/source-files.ts';
import { run } from '../../../support/user-project.ts';

const root = mkdtempSync(join(tmpdir(), 'seriatim-python-checkout-'));
const shop = join(root, 'checkout');
let python: string;

beforeAll(async () => {
  python = await installPythonClient(root, 'pytest');
  cpSync(join(PYTHON_CLIENT, 'examples', 'checkout'), shop, { recursive: true });
});
afterAll(() => rmSync(root, { recursive: true, force: true }));

function pytest(directory: string): Promise<string> {
  const variables = { SERIATIM_BIN: join(repository, 'packages', 'cli', 'bin', 'seriatim.js') };
  return run(python, ['-m', 'pytest', '-q', '-W', 'error'], directory, variables);
}

it('passes the tests of the checkout', async () => {
  expect(await pytest(shop)).toContain('4 passed');
});

it('passes the tests that need a real node', async () => {
  const directory = join(root, 'real-node');
  cpSync(join(PYTHON_CLIENT, 'tests', 'real_node'), directory, { recursive: true });
  expect(await pytest(directory)).toContain('4 passed');
});

it('serves the shop: orders, repeats, refusals, events and a deletion', async () => {
  const cluster = await ProcessCluster.start();
  onTestFinished(() => cluster.destroy());
  const env = { ...process.env, PORT: '0', SERIATIM_ENDPOINTS: cluster.endpoints.join(',') };
  const server = spawn(python, ['server.py'], { cwd: shop, env, stdio: ['ignore', 'pipe', 'ignore'] });
  onTestFinished(() => void server.kill('SIGKILL'));
  const [line] = await once(server.stdout, 'data');
  const base = `${/http:\S+/.exec(String(line))?.[0]}customers/ann`;
  const post = async (path: string, key: string, body: object) => {
    const options = { method: 'POST', headers: { 'Idempotency-Key': key }, body: JSON.stringify(body) };
    const response = await fetch(base + path, options);
    return [response.status, await response.json()];
  };

  const placed = [200, { number: 1, status: 'placed' }];
  expect(await post('/orders', 'k1', { item: 'mug' })).toEqual(placed);
  expect(await post('/orders', 'k1', { item: 'mug' })).toEqual(placed);
  expect((await post('/orders', 'k1', { item: 'coffee' }))[0]).toBe(422);
  expect((await post('/orders', 'k2', { item: 'tea' }))[0]).toBe(400);
  expect(await post('/payments', 'k3', { number: 9 })).toEqual([409, { why: 'Order 9 is not open.' }]);

  const body = new Blob(['{"item":', '"mug"}']).stream();
  const chunked = { method: 'POST', headers: { 'Idempotency-Key': 'k1' }, body, duplex: 'half' } as const;
  expect(await (await fetch(`${base}/orders`, chunked)).json()).toEqual(placed[1]);

  const stream = await fetch(`${base}/events?lastEventId=junk`);
  expect(stream.headers.get('x-accel-buffering')).toBe('no');
  let events = '';
  for await (const bytes of stream.body ?? []) {
    events += Buffer.from(bytes).toString();
    if (events.endsWith('"update"}\n\n'))
      expect(await (await fetch(base, { method: 'DELETE' })).json()).toEqual({ existed: true });
    if (events.endsWith('"deleted"}\n\n')) break;
  }
  expect(events.replaceAll(/^:\n/gm, '').split('\n\n')).toEqual([
    'retry: 1000\nevent: reset\nid: 0:0\ndata: {"reason": "replaced"}',
    expect.stringMatching(/^id: \d+:\d+:\d+:\w+\ndata: .*"status": "placed"/),
    expect.stringMatching(/^event: reset\nid: \S+\ndata: {"reason": "deleted"}$/),
    '',
  ]);
  server.kill('SIGTERM');
  expect(await once(server, 'close')).toEqual([0, null]);
});
