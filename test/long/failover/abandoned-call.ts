import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { Client, credentials } from '@grpc/grpc-js';
import { encodeProduceCall, METHODS, type MethodName, requestFromJson } from '@seriatim/protocol';
import { onTestFinished } from 'vitest';

/**
 * Makes one call through a network that holds its bytes back, until the client has given up.
 * The result delivers the request. The node learns of the client's end only when it writes, as it
 * does when the client's system answers with a reset.
 */
export async function abandonedCall(
  port: number,
  name: MethodName,
  fields: object,
): Promise<() => Promise<void>> {
  const node = connect({ host: '127.0.0.1', port, noDelay: true });
  const network = createServer({ noDelay: true }).listen(0, '127.0.0.1');
  await once(network, 'listening');
  const address = `127.0.0.1:${(network.address() as AddressInfo).port}`;
  const client = new Client(address, credentials.createInsecure(), { 'grpc.enable_http_proxy': 0 });
  onTestFinished(() => void node.destroy());
  const call = (method: MethodName, given: object) => {
    const { path, requestSerialize } = METHODS[method];
    const request = requestOf(method, given);
    return new Promise((resolve) =>
      client.makeUnaryRequest(path, requestSerialize, String, request, resolve),
    );
  };

  const greeted = call('GetCapabilities', {});
  const [near] = await once(network, 'connection');
  near.pipe(node, { end: false }).pipe(near);
  await greeted;
  near.unpipe(node);
  node.unpipe(near);

  const failed = call(name, fields);
  let held = Buffer.alloc(0);
  // Leaving the loop closes the client's connection.
  for await (const bytes of near) {
    held = Buffer.concat([held, bytes]);
    if (framesOf(held).some(({ type, flags }) => type === DATA && flags & END_STREAM)) break;
  }
  client.close();
  network.close();
  await failed;

  return async () => {
    node.write(held);
    let answer = Buffer.alloc(0);
    for await (const bytes of node) {
      answer = Buffer.concat([answer, bytes]);
      if (framesOf(answer).some(({ type }) => type === HEADERS || type === PING)) break;
    }
  };
}

function requestOf(name: MethodName, fields: object): unknown {
  if (name !== 'OrderedProduceStream') return requestFromJson(name, JSON.stringify(fields));
  return encodeProduceCall({ call: 1, timeoutMs: 10_000, request: requestOf('OrderedProduce', fields) });
}

const [DATA, HEADERS, PING] = [0, 1, 6];
const END_STREAM = 1;
const HEAD_BYTES = 9;

/** The complete HTTP/2 frames. */
function framesOf(bytes: Buffer): { type: number; flags: number }[] {
  const end = HEAD_BYTES + (bytes.length < HEAD_BYTES ? 0 : bytes.readUIntBE(0, 3));
  return bytes.length < end ? [] : [{ type: bytes[3], flags: bytes[4] }, ...framesOf(bytes.subarray(end))];
}
