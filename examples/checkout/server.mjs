/** The shop's web server. It keeps nothing in memory, so you can kill it, or run several. */
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { Cluster, nodeHandler, serveEvents } from 'seriatim';
import { openShop, updateOf } from './shop.mjs';

const { PORT = '8080', SERIATIM_ENDPOINTS = '127.0.0.1:7101', PAYMENT_SECONDS = '60' } = process.env;
const page = readFileSync(new URL('page.html', import.meta.url));

const cluster = new Cluster({ endpoints: SERIATIM_ENDPOINTS.split(',') });
const { customers } = await openShop(cluster, Number(PAYMENT_SECONDS));

/** A real shop checks here that the visitor has logged in as this customer. */
const mayActAs = (customer = '') => /^[\w-]{1,64}$/.test(customer);

const callMethod = nodeHandler(customers, {
  prefix: '/customers',
  authorize: (_request, { key }) => mayActAs(key),
  bodyBytesMax: 4096,
});

// A load balancer reuses an idle connection for 60 s, so the server must keep it longer.
createServer({ keepAliveTimeout: 75_000 }, async (request, response) => {
  const [route = ''] = `${request.method} ${request.url}`.split('?');
  if (route === 'GET /') return response.writeHead(200, { 'content-type': 'text/html' }).end(page);

  const group = route.split('/')[2] ?? '';
  if (route === `GET /customers/${group}/events` && mayActAs(group))
    return serveEvents(request, response, { cluster, topic: customers.name, group, data: updateOf });
  if (route === `DELETE /customers/${group}` && mayActAs(group)) {
    const why = 'the customer asked';
    const deleted = await cluster.admin.groups.delete(customers.name, group, { why }).catch(console.error);
    return response.writeHead(deleted ? 204 : 503).end();
  }
  return callMethod(request, response);
}).listen(Number(PORT), '127.0.0.1', () => console.log(`The shop is at http://127.0.0.1:${PORT}/`));
