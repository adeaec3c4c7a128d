import { once } from 'node:events';
import {
  createServer,
  type IncomingHttpHeaders,
  IncomingMessage,
  type Server,
  type ServerResponse,
} from 'node:http';
import { isIP, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { CLUSTER_HEADER, type FailureListener, METHODS, RefusalError, toRefusal } from '@seriatim/protocol';
import type { Caller } from '../access/caller.ts';
import type { Guard } from '../access/guard.ts';
import { type HostPort, listenAt } from '../net/address.ts';
import { type ConnectionLimits, ConnectionTable } from '../net/connection-table.ts';
import { TlsGate, type TlsOptions } from '../net/tls-gate.ts';
import { sendPage } from './console-pages.ts';
import type { HttpApi } from './http-api.ts';
import { refuseEvents } from './http-events.ts';
import { openApiText } from './http-openapi.ts';
import { HttpRefusal, quoted, refuseUnreadable, sendRefusal } from './http-refusal.ts';
import { HTTP_ROUTES, matchRoute, OPENAPI_PATH, ROUTES_PREFIX, unknownRoute } from './http-routes.ts';

/** What the HTTP port serves, and to whom. */
export interface HttpOptions {
  /** Why the node is not ready; null: it is. */
  readonly notReady: () => string | null;
  readonly metrics: () => Promise<{ readonly contentType: string; readonly body: string }>;
  /** Null while the node starts. */
  readonly api: () => HttpApi | null;
  readonly connections: ConnectionLimits;
  /** The setting `httpHostNames`. */
  readonly hostNames?: string | undefined;
  readonly guard: Guard;
  readonly tls: TlsOptions | null;
  readonly onFailure: FailureListener;
}

/**
 * How long a connection stays between two requests. A balancer commonly uses an idle connection
 * for 60 s, and answers 502 if the node closes it just then.
 */
const IDLE_MILLISECONDS = 75_000;
/**
 * The headers must have arrived within this time. A full port closes idle connections sooner; a
 * shorter time would only make many clients connect again and again.
 */
const HEADERS_MILLISECONDS = 60_000;
/** The same for the whole request. The largest one takes 66 s at 256 kbit/s. */
const REQUEST_MILLISECONDS = 90_000;
const API_PREFIX = '/api/';
/**
 * The part of the port's connections that requests which wait must leave free, by their route or
 * call. So streams leave space for calls, and both leave space for sends and `/livez`.
 */
const SPARE_PARTS: Readonly<Record<string, number>> = {
  events: 1 / 4,
  call: 1 / 8,
  Call: 1 / 8,
  AwaitReplies: 1 / 8,
};
/** The other streams may fill the port. It then takes so many further connections, for `/livez`. */
const PROBE_CONNECTIONS = 4;

/**
 * The HTTP port: the console, `/livez` (the process), `/readyz` (caught up), `/metrics`,
 * `/api/…` and the plain routes under `/v1/`. On a secured node, the last three need credentials.
 */
export class HttpServer {
  readonly #options: HttpOptions;
  readonly #server: Server;
  readonly #table: ConnectionTable;
  /** Connections with one queued request. A second queued request closes the connection. */
  readonly #waiting = new WeakSet<Socket>();
  /** The latest response of each connection. */
  readonly #responses = new WeakMap<Duplex, ServerResponse>();
  readonly #gate: TlsGate | null;
  readonly #hostNames: ReadonlySet<string>;

  constructor(options: HttpOptions) {
    this.#options = options;
    this.#hostNames = new Set(['localhost', ...(options.hostNames?.toLowerCase().match(/[^\s,]+/g) ?? [])]);
    this.#table = new ConnectionTable(options.connections, PROBE_CONNECTIONS);
    this.#gate = options.tls === null ? null : new TlsGate(options.tls, 'HTTP port', 'http/1.1');
    const timeouts = {
      requestTimeout: REQUEST_MILLISECONDS,
      headersTimeout: HEADERS_MILLISECONDS,
      keepAliveTimeout: IDLE_MILLISECONDS,
    };
    this.#server = createServer(
      { ...timeouts, IncomingMessage: requestClass(options.guard) },
      (request, response) => void this.#answer(request, response),
    );
    // The node asks for a body only when it has accepted the headers.
    this.#server.on('checkContinue', (request, response) => void this.#answer(request, response));
    this.#server.on('checkExpectation', (_request, response) => {
      response.shouldKeepAlive = false;
      sendRefusal(response, new HttpRefusal(417, 'the header Expect can only be 100-continue'));
    });
    this.#server.on('clientError', (error, socket) => {
      const last = this.#responses.get(socket);
      refuseUnreadable(socket, error, last?.writableFinished === true ? undefined : last);
    });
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
    this.#responses.set(socket, response);
    const [path = ''] = (request.url ?? '').split('?');
    const name = path.startsWith(API_PREFIX) ? path.slice(API_PREFIX.length) : null;
    const isRoute = path.startsWith(ROUTES_PREFIX) && path !== OPENAPI_PATH;
    const match = isRoute ? matchRoute(path) : null;
    const called = match === null ? (name ?? '') : HTTP_ROUTES[match.name].action;
    const isPage = name === null && !isRoute;
    const action = isPage ? 'metrics' : Object.hasOwn(METHODS, called) ? called : 'other';
    response.setHeader('x-content-type-options', 'nosniff').setHeader('cache-control', 'no-store');
    try {
      if (isPage) return await this.#page(path, request, response);
      const caller = await this.#identify(request, response, action);
      this.#requireSpare(socket, SPARE_PARTS[match?.name ?? action]);
      if (name !== null) await this.#api().serve(name, caller, request, response);
      else if (match !== null) await this.#api().serveRoute(match, caller, request, response);
      else throw unknownRoute();
    } catch (error) {
      this.#options.onFailure(action, error);
      if (!request.complete || !this.#options.guard.knows(socket)) response.shouldKeepAlive = false;
      if (match?.name === 'events') refuseEvents(request, response, toRefusal(error));
      else sendRefusal(response, toRefusal(error));
    }
  }

  #api(): HttpApi {
    const api = this.#options.api();
    if (api !== null) return api;
    throw new RefusalError('NOT_READY', `this node is starting: ${this.#options.notReady() ?? 'try again'}`);
  }

  #requireSpare(socket: Socket, part: number | undefined): void {
    const fits = part === undefined ? !this.#table.isOverfull : this.#table.hasSpare(socket, part);
    if (fits) return;
    const limits = `limits.httpConnectionsMax (${this.#options.connections.connectionsMax}) or ulimit -n`;
    const message = `the HTTP port has too few free connections for this request; ask another node, or raise ${limits}`;
    throw new RefusalError('OVERLOADED', message);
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
    if (!this.#options.guard.secured) requireKnownName(headers, this.#hostNames);
    return caller;
  }

  async #page(path: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { guard, metrics, notReady } = this.#options;
    const send = (status: number, body: string, contentType = 'text/plain; charset=utf-8'): void => {
      if (guard.secured && !guard.knows(request.socket)) response.shouldKeepAlive = false;
      response.writeHead(status, { 'content-type': contentType }).end(body);
    };
    if (request.method !== 'GET' && request.method !== 'HEAD') {
      response.setHeader('allow', 'GET, HEAD');
      return send(405, 'use GET\n');
    }
    switch (path) {
      case '/':
      case '/runbooks':
        if (guard.secured) response.shouldKeepAlive = false;
        return sendPage(path === '/' ? 'index' : 'runbooks', request, response);
      case OPENAPI_PATH:
        return send(200, openApiText(), 'application/json');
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
        return send(404, `there are / (the console), /livez, /readyz, /metrics and ${OPENAPI_PATH}\n`);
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
  const refused = new WeakSet<IncomingMessage>();
  return class extends IncomingMessage {
    constructor(socket: Socket) {
      super(socket);
      if (guard.secured && used.has(socket) && !guard.knows(socket)) refused.add(this);
      used.add(socket);
    }

    get upgrade(): boolean {
      return refused.has(this);
    }
    set upgrade(_asked: boolean) {}
  };
}

/**
 * Any web site can point its own name at this machine (DNS rebinding). Its pages could then call a
 * node that asks for no credentials, or read its metrics.
 */
function requireKnownName(headers: IncomingHttpHeaders, names: ReadonlySet<string>): void {
  const host = (headers.host ?? '').replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
  if (names.has(host.toLowerCase()) || isIP(host) !== 0) return;
  throw new RefusalError(
    'PERMISSION_DENIED',
    `this node is not secured: call it as localhost, or by its IP address, or add ${quoted(host)} to its setting httpHostNames (SERIATIM_HTTP_HOST_NAMES)`,
  );
}
