/** Stand-ins for a user's other programs. They listen on loopback, and end with their trial. */
import { once } from 'node:events';
import { createServer as createHttp2Server, type IncomingHttpHeaders } from 'node:http2';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import type { Trial } from './trial.ts';

/** gRPC's status UNIMPLEMENTED. */
const UNIMPLEMENTED = '12';

/** A gRPC service that notes the headers of each call, and refuses it. */
export async function otherService(trial: Trial): Promise<{ address: string; calls: IncomingHttpHeaders[] }> {
  const calls: IncomingHttpHeaders[] = [];
  const server = createHttp2Server().on('stream', (stream, headers) => {
    calls.push(headers);
    const answer = { ':status': 200, 'content-type': 'application/grpc', 'grpc-status': UNIMPLEMENTED };
    stream.on('error', () => {}).respond(answer, { endStream: true });
  });
  return { address: await listen(trial, server), calls };
}

/** A web proxy that no client may use. A connection to it fails the trial. Gives its URL. */
export async function forbiddenProxy(trial: Trial): Promise<string> {
  const server = createServer(() => trial.fail('the client went to the proxy of the environment'));
  return `http://${await listen(trial, server)}`;
}

async function listen(trial: Trial, server: Server): Promise<string> {
  server.on('connection', (socket: Socket) => {
    socket.on('error', () => {});
    trial.onEnd(() => socket.destroy());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  trial.onEnd(() => server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}
