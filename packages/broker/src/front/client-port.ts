import {
  constants,
  type Http2Server,
  type Http2Session,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from 'node:http2';
import { createServer, type Socket, type Server as TcpServer } from 'node:net';
import { type ConnectionInjector, type Metadata, type Server, ServerCredentials } from '@grpc/grpc-js';
import type { Clock } from '@seriatim/multiraft';
import { type FailureListener, RefusalError, toRefusal } from '@seriatim/protocol';
import type { Caller } from '../access/caller.ts';
import type { Guard } from '../access/guard.ts';
import { connectionKey, TlsGate, type TlsOptions } from '../access/tls-gate.ts';
import { type ConnectionLimits, ConnectionTable } from '../connection-table.ts';
import { ArrivingRequests } from './arriving-requests.ts';
import { methodAt, refuseCall } from './call-headers.ts';
import { checkFirstCall } from './first-call.ts';

/**
 * Bytes that a client may send ahead in one stream, and in one connection. HTTP/2's default of 64
 * KiB would limit an upload to 6 MB/s at a round trip of 10 ms.
 */
const STREAM_WINDOW_BYTES: number = 1024 * 1024;
const CONNECTION_WINDOW_BYTES: number = 8 * 1024 * 1024;
/**
 * Calls per second that a connection may reset within {@link YOUNG_MILLISECONDS} of opening them.
 */
const CANCELS_PER_SECOND_MAX = 100;
/** A connection's young calls are checked each time it has opened this many. */
const CALLS_PER_LOOK = 16;
const YOUNG_MILLISECONDS = 250;
/**
 * A client that resets too many calls loses its connection. Its address then gets new connections
 * only this far apart, milliseconds.
 */
const SUSPECT_PAUSE_MILLISECONDS = 250;
/**
 * No connection waits longer than this. Other clients may share the address, and they give up after
 * a second.
 */
const SUSPECT_WAIT_MILLISECONDS_MAX = 500;
/** How long such an address is remembered, milliseconds. */
const SUSPECT_MILLISECONDS = 10_000;
/** A connection is closed after this many calls without valid credentials. */
const UNAUTHENTICATED_CALLS_MAX = 64;
const LOOK_MILLISECONDS = 1_000;
/**
 * Header that tells the handlers of grpc-js which HTTP/2 stream is theirs. It overwrites a header
 * of the same name from the client.
 */
const STREAM_HEADER = 'seriatim-stream';

/** What the port needs. */
export interface ClientPortOptions {
  readonly grpc: Server;
  readonly clock: Clock;
  readonly connections: ConnectionLimits;
  /** Most bytes of requests that are still arriving. Above it, the oldest are reset. */
  readonly arrivingBytesMax: number;
  readonly guard: Guard;
  readonly tls: TlsOptions | null;
  readonly onFailure: FailureListener;
}

interface Connection {
  readonly socket: Socket;
  /** Null before the session begins, and once it is about to be destroyed. */
  session: Http2Session | null;
  /**
   * Calls that were open and younger than {@link YOUNG_MILLISECONDS} at the last look, and those
   * opened since.
   */
  young: Call[];
  /** Calls whose credentials were refused. */
  unidentified: number;
  opened: number;
  cancels: number;
  cancelsSince: number;
}

interface Call {
  readonly stream: ServerHttp2Stream;
  readonly since: number;
}

/**
 * The TCP port below grpc-js. It does what grpc-js has no options for:
 * - it checks the credentials of a call before its request is read;
 * - it limits who may connect, and how much a client may send ahead;
 * - it stops clients that open calls only to cancel them, never finish a request or never read.
 *
 * Call `listen` first, and `close` before the gRPC server is shut down.
 */
export class ClientPort {
  readonly #options: ClientPortOptions;
  readonly #injector: ConnectionInjector;
  readonly #listener: TcpServer;
  readonly #table: ConnectionTable;
  /** By remote address and port, as long as they are open. */
  readonly #connections = new Map<string, Connection>();
  readonly #ofSession = new WeakMap<Http2Session, Connection>();
  readonly #calls = new Map<string, { readonly stream: ServerHttp2Stream; readonly caller: Caller }>();
  readonly #gate: TlsGate | null;
  readonly #arriving: ArrivingRequests;
  /**
   * Addresses that flooded us: when their next connection may begin, and until when they are
   * remembered.
   */
  readonly #suspects = new Map<string, { next: number; until: number }>();
  #lastCall = 0;
  #lookedAt = Number.POSITIVE_INFINITY;
  /** How late the last look was, milliseconds. */
  #late = 0;
  #cancelLook: () => void = () => {};

  constructor(options: ClientPortOptions) {
    this.#options = options;
    this.#table = new ConnectionTable(options.connections);
    this.#arriving = new ArrivingRequests(options.clock, options.arrivingBytesMax);
    this.#injector = options.grpc.createConnectionInjector(ServerCredentials.createInsecure());
    const http2 = http2ServerOf(options.grpc);
    http2.updateSettings({ initialWindowSize: STREAM_WINDOW_BYTES });
    http2.on('session', (session) => {
      session.setLocalWindowSize(CONNECTION_WINDOW_BYTES);
      outliveStreams(session);
      const connection = this.#connections.get(connectionKey(session.socket));
      if (connection === undefined) return;
      connection.session = session;
      this.#ofSession.set(session, connection);
    });
    const answers = http2.listeners('stream');
    http2.removeAllListeners('stream');
    http2.on('stream', (stream, headers, ...rest) => {
      // An error that nobody listens to would end the process.
      stream.on('error', () => {});
      // Calls that had arrived before their connection was closed still come here.
      const connection = stream.session === undefined ? undefined : this.#ofSession.get(stream.session);
      if (connection === undefined || connection.session === null) return;
      void this.#admit(stream, headers, connection, () => {
        for (const answer of answers) answer.call(http2, stream, headers, ...rest);
      });
    });
    this.#gate = options.tls === null ? null : new TlsGate(options.tls, 'client port', 'h2');
    this.#listener = createServer({ noDelay: true }, (socket) => {
      const gate = this.#gate;
      if (gate === null) return this.#accept(socket);
      gate.accept(socket, async (secure) => {
        // At each moment, either the gate or the table limits a connection.
        const onAuthenticated = (): void => {
          gate.authenticated(secure);
          this.#table.take(secure);
        };
        if (await checkFirstCall(secure, onAuthenticated, options)) this.#accept(secure);
      });
    });
  }

  /** Rejects when the address is taken. Resolves with the port. */
  listen({ host, port }: { readonly host: string; readonly port: number }): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#listener.once('error', reject);
      this.#listener.listen(port, host, () => {
        this.#listener.off('error', reject);
        const bound = this.#listener.address();
        this.#look();
        this.#arriving.start();
        resolve(typeof bound === 'object' && bound !== null ? bound.port : port);
      });
    });
  }

  /** Takes no more connections; those that are there stay. */
  close(): void {
    this.#cancelLook();
    this.#arriving.stop();
    this.#gate?.close();
    this.#listener.close();
  }

  /**
   * Ends a call without waiting for its client to read. gRPC reports this as UNAVAILABLE, so the
   * client may retry the call.
   */
  reset(metadata: Metadata): void {
    const [id] = metadata.get(STREAM_HEADER);
    this.#calls.get(String(id))?.stream.close(constants.NGHTTP2_REFUSED_STREAM);
  }

  /** Who made a call. Throws if the client has cancelled it meanwhile. */
  callerOf({ metadata }: { readonly metadata: Metadata }): Caller {
    const caller = this.#calls.get(String(metadata.get(STREAM_HEADER)[0]))?.caller;
    if (caller === undefined) throw new RefusalError('DEADLINE', 'the client has cancelled the call');
    return caller;
  }

  #accept(socket: Socket): void {
    if (!this.#table.take(socket)) return;
    const key = connectionKey(socket);
    const { clock } = this.#options;
    const connection: Connection = {
      socket,
      session: null,
      young: [],
      unidentified: 0,
      opened: 0,
      cancels: 0,
      cancelsSince: clock.now(),
    };
    this.#connections.set(key, connection);
    socket.once('close', () => {
      if (this.#connections.get(key) === connection) this.#connections.delete(key);
    });
    socket.on('error', () => socket.destroy());
    const begin = (): void =>
      socket.readableLength > 0
        ? this.#begin(socket)
        : void socket.once('readable', () => this.#begin(socket));
    const suspect = this.#suspects.get(socket.remoteAddress ?? '');
    if (suspect === undefined) {
      begin();
      return;
    }
    const now = clock.now();
    const next = Math.max(suspect.next + SUSPECT_PAUSE_MILLISECONDS, now);
    suspect.next = Math.min(next, now + SUSPECT_WAIT_MILLISECONDS_MAX);
    clock.after(suspect.next - now, begin);
  }

  /**
   * Hands a connection to gRPC once its first bytes have arrived, so that a silent one costs only
   * its socket. One packet can open and cancel hundreds of calls, and Node creates an object for
   * each. So the resets are counted in the raw bytes first.
   */
  #begin(socket: Socket): void {
    const first: Buffer | null = socket.read();
    if (first === null) return;
    if (resetsIn(first) > CANCELS_PER_SECOND_MAX) {
      socket.destroy();
      return;
    }
    socket.unshift(first);
    this.#injector.injectConnection(socket);
  }

  /** Checks a call's credentials and limits. grpc-js never reads a call that fails here. */
  async #admit(
    stream: ServerHttp2Stream,
    headers: IncomingHttpHeaders,
    connection: Connection,
    answer: () => void,
  ): Promise<void> {
    const { clock, guard, onFailure } = this.#options;
    const { socket } = connection;
    const since = clock.now();
    if (++connection.opened % CALLS_PER_LOOK === 0) this.#countCancels(connection, since);
    connection.young.push({ stream, since });
    if (connection.unidentified > UNAUTHENTICATED_CALLS_MAX) return this.#cutOff(connection);
    const { name, requestStream, responseStream } = methodAt(headers[':path']);
    try {
      const caller = await guard.identify(socket, headers.authorization, name);
      // One packet can open and cancel hundreds of calls. Wait a turn, so that these never reach
      // grpc-js.
      await new Promise<void>((resolve) => clock.soon(resolve));
      if (stream.destroyed || stream.closed) return;
      const release = caller.hold(name, responseStream ? 'streams' : 'requestsInFlight');
      const id = String(++this.#lastCall);
      headers[STREAM_HEADER] = id;
      this.#calls.set(id, { stream, caller });
      this.#table.began(socket);
      stream.once('close', () => {
        this.#calls.delete(id);
        this.#table.ended(socket);
        release();
      });
    } catch (error) {
      if (toRefusal(error).code === 'UNAUTHENTICATED') connection.unidentified++;
      onFailure(name, error);
      return clock.soon(() => refuseCall(stream, error));
    }
    answer();
    if (requestStream) this.#arriving.watchEach(stream);
    else this.#arriving.watch(stream);
  }

  /**
   * Called when calls open, since thousands of them can arrive in one packet, long before any
   * `close` event. A client that cancels older calls does not flood the node, because its open
   * calls are limited.
   */
  #countCancels(connection: Connection, now: number): void {
    const { session } = connection;
    const young = connection.young.filter(({ since }) => now - since < YOUNG_MILLISECONDS);
    connection.young = young.filter(({ stream }) => !stream.closed);
    connection.cancels += young.filter(({ stream }) => wasReset(stream)).length;
    if (now - connection.cancelsSince > 1_000) {
      // If the process stood still, calls of all that time come at once.
      const late = Math.max(0, this.#late, now - this.#lookedAt - LOOK_MILLISECONDS);
      connection.cancels = (-CANCELS_PER_SECOND_MAX * late) / 1_000;
      connection.cancelsSince = now;
    }
    if (connection.cancels <= CANCELS_PER_SECOND_MAX || session === null || session.destroyed) return;
    const address = connection.socket.remoteAddress ?? '';
    const next = this.#suspects.get(address)?.next ?? now;
    this.#suspects.set(address, { next, until: now + SUSPECT_MILLISECONDS });
    this.#cutOff(connection);
  }

  #cutOff(connection: Connection): void {
    const { session } = connection;
    // Node ignores a code that comes without an error.
    const error = new Error('the client floods the node with calls');
    // Destroy the session, not only the socket: it would still handle calls that have arrived. Do
    // it in a later turn: Node 20 hangs if a session is destroyed while it reports a closed stream.
    connection.session = null;
    this.#options.clock.soon(() => session?.destroy(error, constants.NGHTTP2_ENHANCE_YOUR_CALM));
  }

  /** Notices whether the process stood still, and forgets old suspects. */
  #look(): void {
    const { clock } = this.#options;
    const now = clock.now();
    this.#late = now - this.#lookedAt - LOOK_MILLISECONDS;
    this.#lookedAt = now;
    for (const [address, { until }] of this.#suspects) if (until < now) this.#suspects.delete(address);
    this.#cancelLook = clock.after(LOOK_MILLISECONDS, () => this.#look());
  }
}

/**
 * True if the client has reset a call. It may use any code, even that of success. `aborted` then
 * shows that the answer was not complete.
 */
const wasReset = ({ closed, aborted, rstCode }: ServerHttp2Stream): boolean =>
  closed && (aborted || rstCode !== constants.NGHTTP2_NO_ERROR);

/**
 * Node 20 aborts if it collects a session's native part before that of a stream with unfinished
 * headers. So this keeps the parts of a session for a second after its end.
 */
function outliveStreams(session: Http2Session): void {
  const parts = Object.getOwnPropertySymbols(session).map((key) => Reflect.get(session, key));
  session.once('close', () => setTimeout(() => parts.splice(0), 1_000).unref());
}

const PREFACE_BYTES = 24;
const FRAME_HEAD_BYTES = 9;
const RST_STREAM = 3;

/** How many calls a client resets in the first bytes of its connection. */
function resetsIn(bytes: Buffer): number {
  let resets = 0;
  for (let at = PREFACE_BYTES; at + FRAME_HEAD_BYTES <= bytes.length; ) {
    if (bytes[at + 3] === RST_STREAM) resets++;
    at += FRAME_HEAD_BYTES + bytes.readUIntBE(at, 3);
  }
  return resets;
}

/**
 * grpc-js 1.14 keeps its HTTP/2 servers private. If a later version moves them, this throws when
 * the node starts.
 */
function http2ServerOf(grpc: Server): Http2Server {
  const servers: ReadonlyMap<Http2Server, unknown> = grpc['http2Servers'];
  const [server] = servers.keys();
  if (server === undefined) throw new Error('grpc-js has no HTTP/2 server where it had one');
  return server;
}
