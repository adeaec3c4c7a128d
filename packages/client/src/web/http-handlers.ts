/** Connects an {@link EntityEndpoint} to the two kinds of web servers. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { type CalledEntity, EntityEndpoint } from './entity-endpoint.ts';
import type { HttpHandlerOptions } from './http-handler-options.ts';
import type { RequestBody } from './request-input.ts';

/**
 * Offers the public methods of an entity to `node:http` or Express, as `POST /KEY/METHOD`. The body
 * is the input as JSON, and the header `Idempotency-Key` is the call's id. Only the status 200 has
 * the output. All others have `{ error: { code, message, outcome, retry } }`.
 *
 * If middleware has read the body, the handler takes `request.body`, and refuses numbers from 2^53
 * in it. The handler answers each request, and never rejects. Wrong options throw INVALID_ARGUMENT.
 *
 * @example
 * ```ts
 * import { createServer } from 'node:http';
 * import { nodeHandler } from 'seriatim';
 *
 * const counters = cluster.entity('counters', { state: z.int(), methods: { add: {} } });
 * const handler = nodeHandler(counters, { authorize: (_request, { key }) => key === 'visits' });
 * createServer(handler).listen(8080);
 * ```
 */
export function nodeHandler<Methods extends object, Incoming extends IncomingMessage = IncomingMessage>(
  entity: CalledEntity<Methods>,
  options: HttpHandlerOptions<Incoming, NoInfer<keyof Methods & string>>,
): (request: Incoming, response: ServerResponse) => Promise<void> {
  const endpoint = new EntityEndpoint(entity, options);
  return async (request, response) => {
    const left = new AbortController();
    const leave = (): void => left.abort();
    // The request's own event `close` comes as soon as its body is read.
    response.once('close', leave);
    if (response.destroyed) leave();
    const { status, headers, body } = await endpoint.answer({
      original: request,
      verb: request.method ?? '',
      path: request.url?.split('?')[0] ?? '',
      header: (name) => request.headers[name]?.toString(),
      body: () => nodeBody(request),
      signal: left.signal,
    });
    response.off('close', leave);
    // Discards the rest of the body. Closing would reset a client that has not read the status yet.
    request.resume();
    if (!response.headersSent) response.writeHead(status, headers).end(body);
  };
}

/**
 * Like {@link nodeHandler}, for servers that pass a `Request` and expect a `Response`, such as Hono
 * and Next.js. If `authorize` needs the body, it must read `request.clone()`.
 */
export function fetchHandler<Methods extends object, Incoming extends Request = Request>(
  entity: CalledEntity<Methods>,
  options: HttpHandlerOptions<Incoming, NoInfer<keyof Methods & string>>,
): (request: Incoming) => Promise<Response> {
  const endpoint = new EntityEndpoint(entity, options);
  return async (request) => {
    const { body, ...head } = await endpoint.answer({
      original: request,
      verb: request.method,
      path: new URL(request.url).pathname,
      header: (name) => request.headers.get(name) ?? undefined,
      body: () => fetchBody(request),
      signal: request.signal,
    });
    return new Response(body, head);
  };
}

/** Express 4 sets `body` to `{}` even if it reads nothing, so the stream's state decides. */
function nodeBody(request: IncomingMessage & { readonly body?: unknown }): RequestBody {
  const { body, readableDidRead, readableEnded } = request;
  if (!readableDidRead)
    return { type: 'bytes', chunks: readableEnded ? [] : request.iterator({ destroyOnReturn: false }) };
  if (body instanceof Uint8Array) return { type: 'bytes', chunks: [body] };
  return body === undefined ? { type: 'lost' } : { type: 'parsed', value: body };
}

function fetchBody({ body, bodyUsed }: Request): RequestBody {
  if (bodyUsed || body?.locked) return { type: 'lost' };
  // A server may close the connection of a cancelled body, and the status would be lost.
  return { type: 'bytes', chunks: body?.values({ preventCancel: true }) ?? [] };
}
