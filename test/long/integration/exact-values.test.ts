/** The command line and the HTTP API never round or drop a part of a user's JSON. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { seriatim } from '../../support/command.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';

const FIELDS = ['"account":1234567890123456789', '"rate":0.123456789012345678900', '"__proto__":{"a":1e400}'];
const VALUE = `{"group":"g",${FIELDS.join()}}`;

let nodes: ProcessCluster;
let directory: string;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'seriatim-values-'));
  nodes = await ProcessCluster.start({ nodes: 1 });
});
afterAll(async () => {
  await nodes?.destroy();
  rmSync(directory, { recursive: true });
});

async function output(line: string, ...more: string[]): Promise<string> {
  const { code, stdout, stderr } = await seriatim(nodes.endpoints, ...line.split(' '), ...more);
  expect(code, stderr).toBe(0);
  return stdout.trim();
}

async function fieldsOf(field: string, line: string): Promise<string[]> {
  return (await output(line)).split('\n').map((json) => JSON.parse(json)[field]);
}

function fileWith(content: string): string {
  writeFileSync(join(directory, 'input.json'), content);
  return join(directory, 'input.json');
}

const get = (path: string, options?: RequestInit) =>
  fetch(`http://127.0.0.1:${nodes.ports[0]?.http}${path}`, options);
const post = (path: string, body: string, key: string) =>
  get(path, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'idempotency-key': key },
    body,
  });

it('keeps a message as it is', async () => {
  await nodes.admin.topics.create({ name: 't', partitions: 1 });
  await nodes.admin.subscriptions.create({ topic: 't', name: 's' });
  await output('produce t --group g --value', VALUE);
  for (const content of [`${VALUE}\n`, `[\n {\n  "group": "g",\n  ${FIELDS.join(',\n  ')}\n }\n]`])
    await output('produce t --group-field group --file', fileWith(content));
  await post('/v1/topics/t/messages?group=g', VALUE, 'plain');
  const request = { topic: 't', messages: [{ messageGroup: 'g', value: btoa(VALUE) }] };
  await post('/api/OrderedProduce', JSON.stringify(request), 'method');

  const all = Array(5).fill(VALUE);
  expect(await fieldsOf('value', 'read t --until-end')).toEqual(all);
  expect(await fieldsOf('value', 'consume t s --max 5')).toEqual(all);
  let events = '';
  for await (const bytes of (await get('/v1/topics/t/events?group=g&last=1')).body ?? []) {
    events += Buffer.from(bytes).toString();
    if (/"value":.*\n\n/.test(events)) break;
  }
  expect(events).toContain(`"value":${JSON.stringify(VALUE)}`);
});

it('keeps a call, its reply and a state as they are', async () => {
  await nodes.admin.topics.create({ name: 'calls', partitions: 1 });
  await nodes.admin.subscriptions.create({ topic: 'calls', name: 's', steps: true });
  const consumer = nodes.cluster.consumer({ topic: 'calls', subscription: 's', steps: true });
  void consumer.run(({ value }, step) => step.reply(value));
  onTestFinished(() => consumer.close());
  const route = '/v1/topics/calls/subscriptions/s';
  expect(await output('call calls s --group g --value', VALUE)).toBe(VALUE);
  expect(await fieldsOf('reply', `call calls s --group g --json --value ${VALUE}`)).toEqual([VALUE]);
  expect(await (await post(`${route}/call?group=g`, VALUE, 'call')).text()).toBe(VALUE);

  await output('group set-state calls s g --file', fileWith(VALUE));
  expect(await output('group state calls s g')).toBe(VALUE);
  expect(await fieldsOf('state', 'group states calls s')).toEqual([VALUE]);
  expect(await (await get(`${route}/state?group=g`)).text()).toBe(VALUE);
});
