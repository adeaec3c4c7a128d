/** With the real grpc-js, because the writer depends on its inner layers. */
import { once } from 'node:events';
import type { ServerHttp2Stream } from 'node:http2';
import { promisify } from 'node:util';
import {
  Client,
  credentials,
  Server,
  ServerCredentials,
  type ServerDuplexStream,
  type StatusObject,
  status,
} from '@grpc/grpc-js';
import { METHODS } from '@seriatim/protocol';
import { expect, onTestFinished, test, vi } from 'vitest';
import { corkedWriter } from '../../src/server/corked-writer.ts';

async function opened() {
  const { Consume } = METHODS;
  const server = new Server();
  const served = new Promise<ServerDuplexStream<Buffer, Buffer>>((resolve) =>
    server.addService({ Consume }, { Consume: resolve }),
  );
  const port = await promisify(server.bindAsync.bind(server))(
    '127.0.0.1:0',
    ServerCredentials.createInsecure(),
  );
  const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure(), {
    'grpc.enable_http_proxy': 0,
  });
  onTestFinished(() => {
    client.close();
    server.forceShutdown();
  });
  const reader = client.makeBidiStreamRequest(Consume.path, Consume.requestSerialize, String);
  const received: string[] = [];
  reader.on('data', (text: string) => received.push(text)).on('error', () => {});
  const ended = new Promise<StatusObject>((resolve) => reader.on('status', resolve));
  const call = await served;
  const stream: ServerHttp2Stream = Reflect.get(call, 'call').stream;
  const tasks: (() => void)[] = [];
  const writer = corkedWriter(call, stream, { soon: (task) => tasks.push(task) });
  const sent: string[] = [];
  const write = (text: string): void => writer(Buffer.from(text), () => sent.push(text));
  const endTurn = (): void => {
    for (const task of tasks.splice(0)) task();
  };
  return { call, ended, endTurn, reader, received, sent, stream, write };
}

test('the responses of each turn leave in one write, and count as unsent until then', async () => {
  const { endTurn, reader, received, sent, stream, write } = await opened();
  const writev = vi.spyOn(stream, '_writev');
  for (const text of 'abc') write(text);
  await once(reader, 'metadata');
  expect(sent).toEqual([]);
  endTurn();
  await expect.poll(() => sent).toEqual([...'abc']);
  for (const text of 'de') write(text);
  endTurn();
  await expect.poll(() => received).toEqual([...'abcde']);
  expect(writev.mock.calls.map(([chunks]) => chunks.length)).toEqual([3, 2]);
});

test('the status follows the responses of its turn, and a later response is dropped', async () => {
  const { call, ended, received, write } = await opened();
  write('a');
  write('b');
  call.emit('error', { code: status.ABORTED });
  await once(call, 'finish');
  write('late');
  expect(await ended).toMatchObject({ code: status.ABORTED });
  expect(received).toEqual(['a', 'b']);
});

test('a call that is cancelled while it is corked drops later responses', async () => {
  const { call, endTurn, reader, sent, write } = await opened();
  write('a');
  reader.cancel();
  await once(call, 'cancelled');
  write('b');
  endTurn();
  await new Promise((resolve) => setImmediate(resolve));
  expect(sent).not.toContain('b');
});
