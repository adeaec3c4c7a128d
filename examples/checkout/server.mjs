/** The shop's web server. It keeps nothing in memory, so you can kill it, or run several. */
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { CallError, Cluster, SeriatimError, serveEvents } from 'seriatim';
import { openShop, Reply } from './shop.mjs';

/** @import { IncomingMessage, ServerResponse } from 'node:http' */

const { PORT = '8080', SERIATIM_ENDPOINTS = '127.0.0.1:7101', PAYMENT_SECONDS = '60' } = process.env;
const BODY_BYTES_MAX = 4096;
const PATH = /^\/customers\/([\w-]{1,64})(.*)$/;
/** What a customer learns if no reply will come, by the outcome of the step. */
const WITHOUT_REPLY = {
  committed: 'We have handled your request, but cannot show the answer.',
  'not-committed': 'We did not carry out your request.',
  unknown: 'Your request will get no answer. Please check your orders.',
};
const page = readFileSync(new URL('page.html', import.meta.url));

const cluster = new Cluster({ endpoints: SERIATIM_ENDPOINTS.split(',') });
const { customers, work } = await openShop(cluster, Number(PAYMENT_SECONDS));

// A load balancer reuses an idle connection for 60 s, so the server must keep it longer.
createServer({ keepAliveTimeout: 75_000 }, (request, response) => {
  route(request, response).catch((error) => fail(response, error));
}).listen(Number(PORT), '127.0.0.1', () => console.log(`The shop is at http://127.0.0.1:${PORT}/`));
await work();

/** @param {IncomingMessage} request @param {ServerResponse} response */
async function route(request, response) {
  const { method, url = '', headers } = request;
  const [path = ''] = url.split('?');
  if (method === 'GET' && path === '/')
    return void response.writeHead(200, { 'content-type': 'text/html; charset=utf-8' }).end(page);

  // A real shop takes the customer from the login.
  const [, group, rest] = PATH.exec(path) ?? [];
  if (!group) return answer(response, 404, { why: 'There is no such page.' });
  const action = `${method} ${rest}`;

  if (action === 'POST /orders' || action === 'POST /payments') {
    const id = headers['idempotency-key'];
    if (!id) return answer(response, 400, { why: 'The header Idempotency-Key is missing.' });
    const body = await bodyOf(request);
    if (body === null)
      return answer(response, 413, { why: `The body has more than ${BODY_BYTES_MAX} bytes.` });
    // The topic's schema checks these fields.
    const { item, note = '', number } = Object(JSON.parse(body));
    /** @type {import('./shop.mjs').Message} */
    const value = rest === '/orders' ? { type: 'place', item, note } : { type: 'pay', number };

    // A repeat with the same id stores nothing, and gets the first reply.
    // An independent call fails alone, so a bad request does no harm to the others.
    const options = { id, independent: true, schema: Reply, timeout: '10s' };
    const reply = await customers.call('checkout', { group, value }, options);
    return answer(response, reply.ok ? 200 : 409, reply);
  }
  if (action === 'GET /events')
    return serveEvents(request, response, { cluster, topic: 'customers', group, data: updateOf });
  if (action === 'DELETE ') {
    const { existed } = await cluster.admin.groups.delete('customers', group, { why: 'the customer asked' });
    return answer(response, 200, { existed });
  }
  answer(response, 404, { why: 'There is no such page.' });
}

/** Gives null if the body is too large. @param {IncomingMessage} request */
async function bodyOf(request) {
  const chunks = [];
  let bytes = 0;
  for await (const chunk of request) {
    bytes += chunk.length;
    if (bytes <= BODY_BYTES_MAX) chunks.push(chunk);
  }
  return bytes > BODY_BYTES_MAX ? null : new TextDecoder().decode(Buffer.concat(chunks));
}

/** The page gets only the group's updates. @param {import('seriatim').StoredMessage} message */
async function updateOf(message) {
  const value = await customers.parse(message);
  return value.type === 'update' ? value : undefined;
}

/**
 * An error's text is for the log. The customer gets one of ours.
 * @param {ServerResponse} response @param {Error} error
 */
function fail(response, error) {
  // The request is stored then, so its code says nothing against the request.
  if (error instanceof CallError) return failStored(response, error);
  const code = error instanceof SeriatimError ? error.code : error.name;
  if (code === 'ID_REUSED') {
    const why = 'We already have another request with this key, and did not take this one.';
    return answer(response, 422, { why: `${why} Please check your orders.` });
  }
  if (['SyntaxError', 'INVALID_MESSAGE', 'INVALID_ARGUMENT'].includes(code))
    return answer(response, 400, { why: 'The request is not valid.' });
  console.error(error);
  answer(response, 503, { why: 'The shop is not available.' });
}

/** @param {ServerResponse} response @param {CallError} error */
function failStored(response, error) {
  console.error(error);
  if (error.code === 'INVALID_MESSAGE') answer(response, 500, { why: WITHOUT_REPLY.committed });
  else if (['NO_REPLY', 'UNKNOWN_SUBSCRIPTION', 'UNKNOWN_TOPIC'].includes(error.code))
    answer(response, 424, { why: WITHOUT_REPLY[error.stepOutcome ?? 'unknown'] });
  else answer(response, 202, { why: 'We have your request, but no answer yet.' });
}

/** @param {ServerResponse} response @param {number} status @param {object} body */
function answer(response, status, body) {
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
}
