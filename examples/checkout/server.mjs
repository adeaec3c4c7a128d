/** The shop's web server. It keeps nothing in memory, so you can kill it, or run several. */
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { CallError, Cluster, SeriatimError } from 'seriatim';
import { openShop, Reply } from './shop.mjs';

/** @import { IncomingMessage, ServerResponse } from 'node:http' */

const { PORT = '8080', SERIATIM_ENDPOINTS = '127.0.0.1:7101', PAYMENT_SECONDS = '60' } = process.env;
const BODY_BYTES_MAX = 4096;
const PATH = /^\/customers\/([\w-]{1,64})(.*)$/;
const page = readFileSync(new URL('page.html', import.meta.url));

const cluster = new Cluster({ endpoints: SERIATIM_ENDPOINTS.split(',') });
const { customers, work } = await openShop(cluster, Number(PAYMENT_SECONDS));

createServer((request, response) => {
  route(request, response).catch((error) => fail(response, error));
}).listen(Number(PORT), '127.0.0.1', () => console.log(`The shop is at http://127.0.0.1:${PORT}/`));
await work();

/** @param {IncomingMessage} request @param {ServerResponse} response */
async function route(request, response) {
  const { method, url = '', headers } = request;
  if (method === 'GET' && url.split('?')[0] === '/')
    return void response.writeHead(200, { 'content-type': 'text/html; charset=utf-8' }).end(page);

  // A real shop takes the customer from the login.
  const [, group, rest] = PATH.exec(url) ?? [];
  if (!group) return answer(response, 404, { why: 'There is no such page.' });
  const action = `${method} ${rest}`;

  if (action === 'POST /orders' || action === 'POST /payments') {
    const id = headers['idempotency-key'];
    if (!id) return answer(response, 400, { why: 'The header Idempotency-Key is missing.' });
    if (!(Number(headers['content-length']) <= BODY_BYTES_MAX))
      return answer(response, 413, { why: `Give a Content-Length of at most ${BODY_BYTES_MAX}.` });
    // The topic's schema checks these fields.
    const { item, note = '', number } = Object(await json(request));
    /** @type {import('./shop.mjs').Message} */
    const value = rest === '/orders' ? { type: 'place', item, note } : { type: 'pay', number };

    // A repeat with the same id stores nothing, and gets the first reply.
    const reply = await customers.call('checkout', { group, value }, { id, schema: Reply, timeout: '10s' });
    return answer(response, reply.ok ? 200 : 409, reply);
  }
  if (action === 'GET /events') return follow(group, headers['last-event-id']?.toString(), response);
  if (action === 'DELETE ') {
    const { existed } = await cluster.admin.groups.delete('customers', group, { why: 'the customer asked' });
    return answer(response, 200, { existed });
  }
  answer(response, 404, { why: 'There is no such page.' });
}

/**
 * Passes on a customer's updates as server-sent events. When the stream breaks, the browser connects
 * again, and names the last event that it has.
 * @param {string} group @param {string | undefined} after @param {ServerResponse} response
 */
async function follow(group, after, response) {
  const messages = customers.read({ group, after });
  response.on('close', () => messages.return());
  response.writeHead(200, { 'content-type': 'text/event-stream', 'cache-control': 'no-store' });
  response.write('retry: 1000\n\n');
  for await (const { routeEpoch, sequence, value } of messages) {
    if (value.type !== 'update') continue;
    response.write(`id: ${routeEpoch}:${sequence}\ndata: ${JSON.stringify(value)}\n\n`);
  }
}

/** @param {ServerResponse} response @param {Error} error */
function fail(response, error) {
  // The request is stored then, so its code says nothing against the request.
  if (error instanceof CallError) return failStored(response, error);
  const code = error instanceof SeriatimError ? error.code : error.name;
  if (code === 'ID_REUSED') return answer(response, 422, { why: 'This key belongs to another request.' });
  if (!response.headersSent && ['SyntaxError', 'INVALID_MESSAGE', 'INVALID_ARGUMENT'].includes(code))
    return answer(response, 400, { why: error.message });
  console.error(error);
  // The page is ahead of the broker, for example after a restore. It has to start afresh.
  if (code === 'OFFSET_OUT_OF_RANGE') response.end('event: reset\ndata:\n\n');
  else if (response.headersSent) response.end();
  else answer(response, 503, { why: 'The shop is not available.' });
}

/** @param {ServerResponse} response @param {CallError} error */
function failStored(response, error) {
  console.error(error);
  if (error.code === 'INVALID_MESSAGE')
    answer(response, 500, { why: 'We have handled your request, but cannot show the answer.' });
  else if (['NO_REPLY', 'UNKNOWN_SUBSCRIPTION', 'UNKNOWN_TOPIC'].includes(error.code))
    answer(response, 424, { why: 'Your request will get no answer. Please check your orders.' });
  else answer(response, 202, { why: 'We have your request, but no answer yet.' });
}

/** @param {ServerResponse} response @param {number} status @param {object} body */
function answer(response, status, body) {
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
}
