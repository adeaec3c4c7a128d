/**
 * An HTTP server with a producer and a worker. `POST /order-17` sends its body to that group. On
 * SIGTERM the program finishes what it has begun, and ends with exit code 0.
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout } from 'node:timers/promises';
import { Cluster, type ConsumedMessage, SeriatimError } from 'seriatim';

const { PORT = '8080', SERIATIM_ENDPOINTS = '127.0.0.1:7101' } = process.env;
/** Time for requests and handlers to finish. After it they are cut off, and the exit code is 1. */
const SHUTDOWN_MILLISECONDS = 20_000;
/** A larger body, or one of unknown length, gets the status 413. */
const BODY_BYTES_MAX = 1_000_000;

const cluster = new Cluster({ endpoints: SERIATIM_ENDPOINTS.split(',') });
const producer = cluster.producer();
const worker = cluster.consumer({ topic: 'orders', subscription: 'billing' });

const stopping = new AbortController();
// `on`, not `once`: without a listener, a second signal would end the process at once.
for (const signal of ['SIGTERM', 'SIGINT']) process.on(signal, () => stopping.abort());

const server = createServer(async (request, response) => {
  response.statusCode = await accept(request);
  // A busy client would keep its connection open, and the server could never close.
  if (stopping.signal.aborted) response.setHeader('connection', 'close');
  response.end();
});
await once(server.listen(Number(PORT)), 'listening');
console.log('listening');

// 1. The signal closes the worker and the server together. Both may still use the producer.
const working = worker.run(handle, { signal: stopping.signal, close: SHUTDOWN_MILLISECONDS }).catch(fail);
if (!stopping.signal.aborted) await once(stopping.signal, 'abort');
const deadline = globalThis.setTimeout(() => {
  fail(new Error(`requests or handlers still ran after ${SHUTDOWN_MILLISECONDS} ms`));
  server.closeAllConnections();
}, SHUTDOWN_MILLISECONDS);
await Promise.all([working, once(server.close(), 'close')]);
clearTimeout(deadline);
// 2. Nobody sends any more. Messages that nobody awaited get a last chance.
await producer.close({ timeout: '5s' });
// 3. Close the connections last. Then nothing keeps the process alive.
cluster.close();

/** Gives the HTTP status. 202 promises that the message is stored, so it waits for the broker. */
async function accept(request: IncomingMessage): Promise<number> {
  if (!(Number(request.headers['content-length']) <= BODY_BYTES_MAX)) return 413;
  try {
    const message = { group: request.url?.slice(1) ?? '', value: await text(request) };
    // One bad request must neither fail other requests nor halt its group.
    await producer.send('orders', message, { independent: true });
    return 202;
  } catch (error) {
    console.error(error);
    // After 500 the message may be stored. After 503 the caller may safely try again.
    if (!(error instanceof SeriatimError) || error.outcome === 'unknown') return 500;
    return ['INVALID_GROUP', 'MESSAGE_TOO_LARGE'].includes(error.code) ? 400 : 503;
  }
}

/** Put your own work here. */
async function handle(message: ConsumedMessage): Promise<void> {
  await setTimeout(10);
  console.log('handled', message.group, message.value.toString());
}

function fail(error: unknown): void {
  console.error(error);
  process.exitCode = 1;
  stopping.abort();
}
