import { once } from 'node:events';
import { createServer, IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { isIP, type Socket } from 'node:net';
import { CLUSTER_HEADER, type FailureListener, METHODS, RefusalError, toRefusal } from '@seriatim/protocol';
import type { Caller } from '../access/caller.ts';
import type { Guard } from '../access/guard.ts';
import { type HostPort, listenAt } from '../net/address.ts';
import { type ConnectionLimits, ConnectionTable } from '../net/connection-table.ts';
import { TlsGate, type TlsOptions } from '../net/tls-gate.ts';
import { sendPage } from './console-pages.ts';
import { type HttpApi, sendRefusal } from './http-api.ts';

/** What the HTTP port serves, and to whom. */
export interface HttpOptions {
  /** Why the node is not ready; null: it is. */
  readonly notReady: () => string | null;
  readonly metrics: () => Promise<{ readonly contentType: string; readonly body: string }>;
  /** Null while the node starts. */
  readonly api: () => HttpApi | null;
  readonly connections: ConnectionLimits;
  readonly guard: Guard;
  readonly tls: TlsOptions | null;
  readonly onFailure: FailureListener;
}

/**
 * The headers must have arrived within this time. A full port closes idle connections sooner; a
 * shorter time would only make many clients connect again and again.
 */
const HEADERS_MILLISECONDS = 60_000;
/** The same for the whole request. The largest one takes 66 s at 256 kbit/s. */
const REQUEST_MILLISECONDS = 90_000;
const API_PREFIX = '/api/';

/**
 * The HTTP port: the console, `/livez` (the process), `/readyz` (caught up), `/metrics` and
 * `/api/…`. On a secured node, the last two need credentials.
 */
export class HttpServer {
  readonly #options: HttpOptions;
  readonly #server: Server;
  readonly #table: ConnectionTable;
  /** Connections with one queued request. A second queued request closes the connection. */
  readonly #waiting = new WeakSet<Socket>();
  readonly #gate: TlsGate | null;

  constructor(options: HttpOptions) {
    this.#options = options;
    this.#table = new ConnectionTable(options.connections);
    this.#gate = options.tls === null ? null : new TlsGate(options.tls, 'HTTP port', 'http/1.1');
    const timeouts = { requestTimeout: REQUEST_MILLISECONDS, headersTimeout: HEADERS_MILLISECONDS };
    this.#server = createServer(
      { ...timeouts, IncomingMessage: requestClass(options.guard) },
      (request, response) => void this.#answer(request, response),
    );
    this.#server.on('upgrade', (_request, socket) => socket.destroy());
    const listeners = this.#server.listeners('connection');
    const begin = (socket: Socket): void => {
      // With TLS, the gate limits a connection until it authenticates.
      if (this.#gate === null && !this.#table.take(socket)) return;
      for (const listener of listeners) listener.call(this.#server, socket);
    };
    this.#server.removeAllListeners('connection');
    this.#server.on('connection', (socket) =>
      this.#gate === null ? begin(socket) : this.#gate.accept(socket, begin),
    );
  }

  /** Rejects when the address is taken. Resolves with the port. */
  listen(address: HostPort): Promise<number> {
    return listenAt(this.#server, address);
  }

  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    this.#gate?.close();
    this.#server.closeAllConnections();
    await closed;
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { socket } = request;
    // A response has no socket while an earlier one is open.
    if (response.socket === null) {
      if (this.#waiting.has(socket)) return void socket.destroy();
      this.#waiting.add(socket);
      await once(response, 'socket');
      this.#waiting.delete(socket);
    }
    const [path = ''] = (request.url ?? '').split('?');
    const name = path.startsWith(API_PREFIX) ? path.slice(API_PREFIX.length) : null;
    const action = name === null ? 'metrics' : Object.hasOwn(METHODS, name) ? name : 'other';
    response.setHeader('x-content-type-options', 'nosniff').setHeader('cache-control', 'no-store');
    try {
      if (name === null) return await this.#page(path, request, response);
      const caller = await this.#identify(request, response, action);
      if (!this.#options.guard.secured) requireLocalName(request);
      const api = this.#options.api();
      if (api === null)
        throw new RefusalError(
          'NOT_READY',
          `this node is starting: ${this.#options.notReady() ?? 'try again'}`,
        );
      await api.serve(name, caller, request, response);
    } catch (error) {
      this.#options.onFailure(action, error);
      if (!request.complete || !this.#options.guard.knows(socket)) response.shouldKeepAlive = false;
      sendRefusal(response, toRefusal(error));
    }
  }

  async #identify(
    { socket, headers }: IncomingMessage,
    response: ServerResponse,
    action: string,
  ): Promise<Caller> {
    const caller = await this.#options.guard.identify(
      socket,
      headers.authorization,
      action,
      headers[CLUSTER_HEADER],
    );
    this.#gate?.authenticated(socket);
    if (!socket.destroyed) this.#table.take(socket);
    this.#table.began(socket);
    response.once('close', () => this.#table.ended(socket));
    const forget = caller.onRevoked(() => response.destroy());
    response.once('close', forget);
    return caller;
  }

  async #page(path: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { guard, metrics, notReady } = this.#options;
    const send = (status: number, body: string, contentType = 'text/plain; charset=utf-8'): void => {
      if (guard.secured && !guard.knows(request.socket)) response.shouldKeepAlive = false;
      response.writeHead(status, { 'content-type': contentType }).end(body);
    };
    if (request.method !== 'GET' && request.method !== 'HEAD') return send(405, 'use GET\n');
    switch (path) {
      case '/':
      case '/runbooks':
        if (guard.secured) response.shouldKeepAlive = false;
        return sendPage(path === '/' ? 'index' : 'runbooks', request, response);
      case '/livez':
        return send(200, 'ok\n');
      case '/readyz': {
        const reason = notReady();
        if (reason === null) return send(200, 'ok\n');
        return send(503, guard.secured ? 'not ready; the log of the node says why\n' : `${reason}\n`);
      }
      case '/metrics': {
        const caller = await this.#identify(request, response, 'metrics');
        const release = caller.hold('metrics', 'requestsInFlight');
        const { body, contentType } = await metrics().finally(release);
        return send(200, body, contentType);
      }
      default:
        return send(404, 'there are / (the console), /livez, /readyz and /metrics\n');
    }
  }
}

/**
 * One packet can hold a thousand requests, and only an upgrade stops Node's parser within it. So
 * the second request of a caller without credentials is marked as an upgrade, which closes its
 * connection. Real upgrades are ignored.
 */
function requestClass(guard: Guard): typeof IncomingMessage {
  const used = new WeakSet<Socket>();
  return class extends IncomingMessage {
    constructor(socket: Socket) {
      super(socket);
      const isTooMany = guard.secured && used.has(socket) && !guard.knows(socket);
      used.add(socket);
      Object.defineProperty(this, 'upgrade', { get: () => isTooMany, set: () => {} });
    }
  };
}

/**
 * Any web site can point its own name at this machine (DNS rebinding). Its pages could then call a
 * node that asks for no credentials.
 */
function requireLocalName({ headers }: IncomingMessage): void {
  const host = (headers.host ?? '').replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
  if (host === 'localhost' || isIP(host) !== 0) return;
  throw new RefusalError(
    'PERMISSION_DENIED',
    'this node is not secured: call it as localhost, or by its IP address',
  );
}
