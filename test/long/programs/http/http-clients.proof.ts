/** Common HTTP clients use a real node, each with its defaults. */
import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { EventSource } from 'eventsource';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { JVM_FLAGS } from '../../../support/java-library.ts';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { repository } from '../../../support/source-files.ts';
import { TcpProxy } from '../../../support/tcp-proxy.ts';
import { findProgram, missingTool, TOOLS_DIRECTORY } from '../../../support/tools.ts';
import { run } from '../../../support/user-project.ts';

const LIBRARIES = join(TOOLS_DIRECTORY, 'http-clients');
const DESCRIPTION = join(repository, 'docs/reference/openapi.json');
const directory = mkdtempSync(join(tmpdir(), 'seriatim-http-clients-'));
let nodes: ProcessCluster;
let origin: string;

beforeAll(async () => {
  if (!existsSync(LIBRARIES)) throw missingTool('httpx-sse and the OpenAPI generators');
  nodes = await ProcessCluster.start({ nodes: 1 });
  origin = `http://127.0.0.1:${nodes.ports[0]?.http}`;
  await nodes.admin.topics.create({ name: 't', partitions: 1 });
  await nodes.admin.subscriptions.create({ topic: 't', name: 's', steps: true });
});
afterAll(async () => {
  await nodes?.destroy();
  rmSync(directory, { recursive: true });
});

const urlsOf = (group: string) => ({
  send: `${origin}/v1/topics/t/messages?group=${group}`,
  call: `${origin}/v1/topics/t/subscriptions/s/call?group=${group}`,
  events: `${origin}/v1/topics/t/events?group=${group}`,
});
const here = (file: string): string => join(import.meta.dirname, file);
const java = (...args: string[]): Promise<string> =>
  run(findProgram('java'), [...JVM_FLAGS, ...args], directory);
const python = (...args: string[]): Promise<string> =>
  run(findProgram('python3'), args, directory, { PYTHONPATH: [LIBRARIES, directory].join(delimiter) });

function answerCalls(): void {
  const worker = nodes.cluster.consumer({ topic: 't', subscription: 's', steps: true });
  onTestFinished(() => worker.close());
  void worker.run(({ value }, step) => step.reply(`got ${value.subarray(0, 20)}`));
}

async function stored(group: string): Promise<string[]> {
  const values = [];
  for await (const { value } of nodes.cluster.reader().read({ topic: 't', group, untilEnd: true }))
    values.push(`${value}`);
  return values;
}

test('curl sends, uploads from a pipe, calls and follows', async () => {
  answerCalls();
  const { send, call, events } = urlsOf('curl');
  const curl = findProgram('curl');
  await run(curl, ['-d', 'a=b+c', send], directory);
  await run('sh', ['-c', 'printf piped | "$0" -X POST -T - "$1"', curl, send], directory);
  expect(await run(curl, ['--json', '[1]', call], directory)).toBe('got [1]');
  const follower = spawn(curl, ['-sN', events]);
  onTestFinished(() => void follower.kill());
  let text = '';
  for await (const chunk of follower.stdout) {
    text += chunk;
    if (text.includes('[1]')) break;
  }
  expect(text.match(/(?<="value":")[^"]*/g)).toEqual(['a=b+c', 'piped', '[1]']);
});

test("Java's HttpClient sends in one piece and in chunks, calls and follows", async () => {
  answerCalls();
  const { send, call, events } = urlsOf('java');
  expect(await java(here('Client.java'), send, call, events)).toMatch(/^got called\ndata: \{"sequence":4,/);
  expect(await stored('java')).toEqual(['whole', 'x'.repeat(100_000), 'expected', 'called']);
});

test('httpx-sse gets only events with JSON, and resumes before its first message', async () => {
  const { send, events } = urlsOf('httpx');
  await fetch(send, { method: 'POST', body: 'old' });
  expect(await python(here('with_httpx_sse.py'), send, `${events}&last=0`)).toBe('position {}\nduring\n');
  expect(await stored('httpx')).toEqual(['old', 'during']);
});

const GENERATOR = join(LIBRARIES, 'openapi_generator_cli/openapi-generator.jar');

test.each([
  ['openapi_generator', () => java('-jar', GENERATOR, 'generate', '-i', DESCRIPTION, '-g', 'python')],
  [
    'openapi_python_client',
    () => python('-m', 'openapi_python_client', 'generate', '--path', DESCRIPTION, '--meta', 'none'),
  ],
])('a client from %s sends and calls', async (name, generate) => {
  answerCalls();
  await generate();
  expect(await python(here(`with_${name}.py`), origin, name)).toMatch(/^False\nTrue\ngot \{"cents": ?7\}\n$/);
  expect((await stored(name)).map((value) => JSON.parse(value))).toEqual([{ cents: 5 }, { cents: 7 }]);
});

test('eventsource misses nothing in a break before its first message, and learns of a deletion', async () => {
  const { send, events } = urlsOf('eventsource');
  await fetch(send, { method: 'POST', body: 'old' });
  const proxy = await TcpProxy.open(() => Number(new URL(origin).port));
  onTestFinished(() => proxy.close());
  const source = new EventSource(`${events.replace(origin, `http://127.0.0.1:${proxy.port}`)}&last=0`);
  onTestFinished(() => source.close());
  const next = (type: string): Promise<unknown> =>
    new Promise((resolve) => source.addEventListener(type, ({ data }) => resolve(JSON.parse(data))));
  const [message, reset] = [next('message'), next('reset')];
  await next('position');
  proxy.mode = 'silent';
  await fetch(send, { method: 'POST', body: 'during' });
  proxy.reset();
  proxy.mode = 'open';
  expect(await message).toMatchObject({ value: 'during' });
  await nodes.admin.groups.delete('t', 'eventsource');
  expect(await reset).toEqual({ reason: 'deleted' });
});
