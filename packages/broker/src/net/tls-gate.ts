import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import type { Clock } from '@seriatim/multiraft';
import type { AuditLog } from '../access/audit-log.ts';
import { TokenBucket } from '../access/quota.ts';
import { FairSet } from '../runtime/fair-set.ts';
import type { Certificates } from './certificates.ts';
import { containWriteErrors, ThrottledSocket, tcpSocketOf } from './throttled-socket.ts';

/** Handshakes per second that may end without valid credentials. Each costs about 2 ms of CPU. */
const FAILURES_PER_SECOND_MAX = 50;
/** Bytes per second that untrusted addresses may send. TLS key updates cost 0.35 ms per KiB. */
const BYTES_PER_SECOND_MAX: number = 256 * 1024;
/** Most unauthenticated connections in each phase. Trusted addresses have as many again. */
const CONNECTIONS_MAX = 128;
/** Bytes that are read of an unauthenticated connection: in all, and at a time. */
const BYTES_MAX: number = 32 * 1024;
const PIECE_BYTES = 2_048;
/** Time for such pieces in one turn of the event loop. */
const PASS_MILLISECONDS = 2;
/** Addresses whose last connection authenticated. The oldest are forgotten. */
const TRUSTED_ADDRESSES_MAX = 4_096;
const HANDSHAKE_MILLISECONDS = 10_000;
/** A connection must have authenticated within this time. */
const AUTHENTICATE_MILLISECONDS = 60_000;

/** What all ports of a node with TLS share. */
export interface TlsOptions {
  readonly clock: Clock;
  readonly certificates: () => Certificates;
  readonly audit: AuditLog;
  /** A forged certificate can block the event loop, so only some addresses are asked for one. */
  readonly readsCertificateOf: (address: string) => boolean;
  /** Most file descriptors of the process. */
  readonly openFilesMax: number;
}

/** `silent`: not ready yet. `waiting`: for its handshake. `open`: the handshake has begun. */
type Phase = 'silent' | 'waiting' | 'open';

interface Unauthenticated {
  readonly socket: Socket;
  readonly address: string;
  /** Its address was trusted when it came. */
  readonly trusted: boolean;
  readonly onSecure: (socket: TLSSocket) => void;
  readonly cancelTimeout: () => void;
  readonly isThrottled: boolean;
  throttle?: ThrottledSocket;
  phase: Phase;
}

/** `readable`: open connections whose bytes wait. */
type Phases = Readonly<Record<Phase | 'readable', FairSet<Unauthenticated>>>;

const phases = (sizeMax: number): Phases => ({
  silent: new FairSet(sizeMax),
  waiting: new FairSet(sizeMax),
  open: new FairSet(sizeMax),
  readable: new FairSet(Number.POSITIVE_INFINITY),
});

/**
 * Does the TLS handshakes of one port, and limits what a connection costs before it has shown valid
 * credentials. Addresses take turns. An address whose last connection authenticated goes first, so
 * known clients and nodes can connect during a flood.
 *
 * The gate accepts any certificate, or none. The port must check it, and then call
 * {@link authenticated}.
 */
export class TlsGate {
  readonly #options: TlsOptions;
  /** One asks for a client certificate, the other does not. */
  readonly #servers: { readonly asking: Server; readonly plain: Server };
  readonly #failures: TokenBucket;
  readonly #bytes: TokenBucket;
  readonly #connections = new Map<string, Unauthenticated>();
  readonly #ranks: { readonly trusted: Phases; readonly others: Phases };
  readonly #trusted = new Set<string>();
  #certificates: Certificates | null = null;
  #cancelTurn: (() => void) | null = null;
  #isPassing = false;
  #cancelPause: (() => void) | null = null;
  readonly #port: string;

  /** `port` names the port in the audit log. `protocol` is its name for ALPN. */
  constructor(options: TlsOptions, port: string, protocol?: string) {
    this.#options = options;
    this.#port = port;
    // The gates of all three ports together get at most a seventh of the descriptors.
    const sizeMax = Math.min(CONNECTIONS_MAX, Math.ceil(options.openFilesMax / 128));
    this.#ranks = { trusted: phases(sizeMax), others: phases(sizeMax) };
    this.#failures = new TokenBucket(options.clock, FAILURES_PER_SECOND_MAX);
    this.#bytes = new TokenBucket(options.clock, BYTES_PER_SECOND_MAX);
    this.#servers = {
      asking: this.#createServer(true, protocol),
      plain: this.#createServer(false, protocol),
    };
  }

  /**
   * Takes a new TCP connection. Calls `onSecure` after its handshake, or closes it. With `prove`,
   * the handshake begins only if that resolves with true, and reading is not throttled.
   */
  accept(socket: Socket, onSecure: (socket: TLSSocket) => void, prove?: () => Promise<boolean>): void {
    const key = connectionKey(socket);
    const address = socket.remoteAddress ?? '';
    let isSecure = false;
    const connection: Unauthenticated = {
      socket,
      address,
      trusted: this.#trusted.has(address),
      phase: 'silent',
      isThrottled: prove === undefined,
      cancelTimeout: this.#options.clock.after(AUTHENTICATE_MILLISECONDS, () => socket.destroy()),
      onSecure: (secure) => {
        isSecure = true;
        onSecure(secure);
      },
    };
    // We don't notice the reset of a socket that we don't read. Close it when its port is reused.
    this.#connections.get(key)?.socket.destroy();
    this.#connections.set(key, connection);
    socket.on('error', () => socket.destroy());
    socket.once('close', () => {
      connection.cancelTimeout();
      this.#leave(connection);
      if (this.#connections.get(key) !== connection) return;
      this.#connections.delete(key);
      if (connection.phase === 'open') this.#failed(connection, isSecure);
    });
    void (prove?.() ?? hasBytes(socket)).then((ready) => {
      if (!ready || socket.destroyed) return void socket.destroy();
      this.#enter(connection, 'waiting');
      this.#planTurn();
    });
    this.#enter(connection, 'silent');
  }

  /** Frees a connection from the gate's limits. */
  authenticated(socket: Socket): void {
    const key = connectionKey(socket);
    const connection = this.#connections.get(key);
    if (connection === undefined) return;
    this.#connections.delete(key);
    this.#leave(connection);
    connection.cancelTimeout();
    connection.throttle?.free();
    if (!connection.trusted) {
      this.#failures.spend(-1);
      this.#bytes.spend(-(connection.throttle?.passed ?? 0));
    }
    this.#trusted.delete(connection.address);
    this.#trusted.add(connection.address);
    const [oldest = ''] = this.#trusted;
    if (this.#trusted.size > TRUSTED_ADDRESSES_MAX) this.#trusted.delete(oldest);
    this.#planTurn();
  }

  /** Closes all unauthenticated connections. */
  close(): void {
    this.#cancelTurn?.();
    this.#cancelPause?.();
    for (const { socket } of this.#connections.values()) socket.destroy();
    this.#connections.clear();
  }

  #createServer(requestCert: boolean, protocol: string | undefined): Server {
    return createServer({
      requestCert,
      rejectUnauthorized: false,
      handshakeTimeout: HANDSHAKE_MILLISECONDS,
      ALPNProtocols: protocol === undefined ? undefined : [protocol],
    })
      .on('tlsClientError', (_error, socket) => socket.destroy())
      .on('secureConnection', (socket) => {
        socket.on('error', () => socket.destroy());
        containWriteErrors(socket);
        const tcp = tcpSocketOf(socket);
        for (const name of ['localAddress', 'remoteAddress', 'remotePort'] as const)
          Object.defineProperty(socket, name, { value: tcp[name] });
        const connection = this.#connections.get(connectionKey(socket));
        if (connection === undefined) socket.destroy();
        else connection.onSecure(socket);
      });
  }

  #enter(connection: Unauthenticated, phase: Phase): void {
    this.#leave(connection);
    connection.phase = phase;
    this.#rankOf(connection)[phase].add(connection.address, connection)?.socket.destroy();
  }

  #leave(connection: Unauthenticated): void {
    const rank = this.#rankOf(connection);
    for (const set of [rank[connection.phase], rank.readable]) set.delete(connection.address, connection);
  }

  #rankOf({ trusted }: Unauthenticated): Phases {
    return trusted ? this.#ranks.trusted : this.#ranks.others;
  }

  #failed({ address }: Unauthenticated, wasSecure: boolean): void {
    this.#trusted.delete(address);
    if (wasSecure) return;
    const detail =
      'the handshake failed: the caller must use TLS 1.3 and trust the authority of this node; a lost connection has the same effect';
    this.#options.audit.refused({ who: '', address, action: this.#port, detail, code: 'UNAUTHENTICATED' });
  }

  /** At most one handshake begins in each turn of the event loop. */
  #planTurn(): void {
    const { trusted, others } = this.#ranks;
    if (trusted.waiting.size + others.waiting.size === 0) return;
    const wait = trusted.waiting.size > 0 ? 0 : Math.min(this.#failures.waitMilliseconds, 20);
    this.#cancelTurn ??= this.#options.clock.after(wait, () => {
      this.#cancelTurn = null;
      const mayFail = this.#failures.waitMilliseconds === 0;
      const next = trusted.waiting.take() ?? (mayFail ? others.waiting.take() : undefined);
      if (next !== undefined && !next.socket.destroyed) this.#beginHandshake(next);
      this.#planTurn();
    });
  }

  #beginHandshake(connection: Unauthenticated): void {
    const certificates = this.#options.certificates();
    if (certificates !== this.#certificates) {
      for (const server of Object.values(this.#servers)) server.setSecureContext(certificates.options);
    }
    this.#certificates = certificates;
    // It counts as a failure until it authenticates.
    if (!connection.trusted) this.#failures.spend(1);
    this.#enter(connection, 'open');
    const asks = this.#options.readsCertificateOf(connection.address);
    const { socket, isThrottled } = connection;
    if (isThrottled) connection.throttle = new ThrottledSocket(socket, () => this.#passSoon(connection));
    (asks ? this.#servers.asking : this.#servers.plain).emit('connection', connection.throttle ?? socket);
    this.#passSoon(connection);
  }

  #passSoon(connection: Unauthenticated): void {
    if (connection.socket.destroyed) return;
    this.#rankOf(connection).readable.add(connection.address, connection);
    this.#planPass();
  }

  #planPass(): void {
    const { clock } = this.#options;
    const { trusted, others } = this.#ranks;
    if (this.#isPassing || trusted.readable.size + others.readable.size === 0) return;
    const wait = trusted.readable.size > 0 ? 0 : this.#bytes.waitMilliseconds;
    this.#cancelPause?.();
    this.#cancelPause = wait === 0 ? null : clock.after(wait, () => this.#planPass());
    this.#isPassing = wait === 0;
    if (this.#isPassing) clock.soon(() => this.#pass());
  }

  /** Addresses take turns. A connection that has more bytes is added again, at the end. */
  #pass(): void {
    const { clock } = this.#options;
    const { trusted, others } = this.#ranks;
    for (const end = clock.now() + PASS_MILLISECONDS; clock.now() < end; ) {
      const mayRead = this.#bytes.waitMilliseconds === 0;
      const next = trusted.readable.take() ?? (mayRead ? others.readable.take() : undefined);
      if (next === undefined) break;
      if (next.throttle?.destroyed !== false || next.throttle.passed >= BYTES_MAX) continue;
      const bytes = next.throttle.pass(PIECE_BYTES);
      if (!next.trusted) this.#bytes.spend(bytes);
    }
    this.#isPassing = false;
    this.#planPass();
  }
}

const hasBytes = (socket: Socket): Promise<boolean> =>
  new Promise((resolve) => socket.once('readable', () => resolve(socket.readableLength > 0)));

/** The same for a TCP socket and for the TLS socket on top of it. */
export const connectionKey = (
  socket: Pick<Socket, 'localAddress' | 'remoteAddress' | 'remotePort'>,
): string => `${socket.localAddress} ${socket.remoteAddress} ${socket.remotePort}`;
