import type { EventEmitter } from 'node:events';
import type { ClientHttp2Session } from 'node:http2';
import type { Socket } from 'node:net';
import { setTimeout } from 'node:timers';
import { type ChannelCredentials, type ChannelOptions, Client, connectivityState } from '@grpc/grpc-js';
import { GRPC_MESSAGE_BYTES_MAX } from '@seriatim/protocol';
import { TIMER_MILLISECONDS_MAX } from '../contracts/arguments.ts';
import { UnreachableError } from '../contracts/error.ts';
import { ConnectAttempts } from './connect-attempts.ts';
import type { Credentials } from './credentials.ts';
import { SILENT_LOOKS_MAX, SocketWatch } from './socket-watch.ts';

/**
 * A channel checks its connection at this interval, and one check is called a look. The limits for
 * connecting and for silence count looks. So a blocked process does not blame a node for the delay.
 */
export const LOOK_MILLISECONDS = 100;
/**
 * After this many looks without a connection, the channel starts a new attempt, and doubles the
 * number. Otherwise the operating system would try an outdated address of a node for minutes.
 */
const DIAL_LOOKS = { first: 20, max: 80 };
/** The minimum time between two reconnections that {@link NodeChannel.leave} causes. */
const LEAVE_MILLISECONDS = 1_000;

/**
 * If the channel closes a silent socket and connects again within this time, the link may have
 * paused. The channel then doubles its patience: the factor for the limit for silence. A short
 * pause of the node looks the same, so the patience ends if the node turns out to be frozen.
 * After a longer pause, the patience rises only if the cause seems to be the link.
 */
const FALSE_ALARM_MILLISECONDS = 2_000;
const PATIENCE_MAX = 8;
/** The patience and the count of cuts start again this long after the last silent socket. */
const PATIENT_MILLISECONDS = 120_000;

/** An upload that fills its link can make the node look frozen. After so many cuts, it may go on. */
const UPLOAD_CUTS_MAX = 3;

/** A node allows this many calls on one connection at a time. A proxy may allow fewer. */
const CALLS_MAX = 1_024;
/**
 * Half of HTTP/2's stream ids. grpc-js keeps a connection that has none left. A node sends GOAWAY
 * later than this, because that ends the streams of grpc-js at its next ping.
 */
export const AGED_STREAM_ID: number = 2 ** 30;

const CHANNEL_OPTIONS: ChannelOptions = {
  // Pings make a healthy node send bytes. An answer can wait behind data, so it has no time limit.
  'grpc.keepalive_time_ms': 400,
  'grpc.keepalive_timeout_ms': TIMER_MILLISECONDS_MAX,
  // The client itself retries, because gRPC does not know the sequences of the messages.
  'grpc.enable_retries': 0,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1000,
  'grpc.dns_min_time_between_resolutions_ms': 500,
  'grpc.service_config_disable_resolution': 1,
  'grpc.max_receive_message_length': GRPC_MESSAGE_BYTES_MAX,
  // With the default window of 64 KiB, a node would have to pause within each Fetch response.
  'grpc-node.flow_control_window': 1024 * 1024,
  // Channelz keeps counters that nobody reads.
  'grpc.enable_channelz': 0,
  'grpc.use_local_subchannel_pool': 1,
};

/** Loopback addresses. The channel uses no proxy for them, because a proxy can't reach them. */
const LOCAL =
  /^(?:(?:dns|ipv[46]):\/*)?(?:(?:.+\.)?localhost\.?|127(?:\.\d+){1,3}|0\.0\.0\.0|\[[0:]+1?\]|\[::ffff:127(?:\.\d+){3}\]):\d+$/i;

/** What the client's other addresses tell about a silent one. */
export interface Neighbours {
  /** A socket has connected to `address`. */
  noteReached(address: string): void;
  /** True if the client has reached another address. */
  canCompare(address: string): boolean;
  /** True if another address answers, and this one does not. Never rejects. */
  isFrozen(address: string): Promise<boolean>;
}

/**
 * The gRPC channel to one address. It closes a socket that transfers no bytes, for example because
 * the node is frozen. A slow connection stays open as long as some bytes are transferred.
 */
export class NodeChannel {
  /** How many sockets the channel has opened. Each new socket might lead to a different node. */
  socketCount = 0;
  readonly #address: string;
  readonly #credentials: Credentials;
  readonly #neighbours: Neighbours;
  /** All open sockets. A host name can have several, and gRPC does not say which one it uses. */
  #sockets: SocketWatch[] = [];
  /** One for each address of the host name. */
  readonly #subchannels = new Set<Subchannel>();
  /** The calls that have not ended, the oldest first. */
  readonly #calls = new Set<EventEmitter>();
  /** {@link socketCount} when a silent socket was closed; null after the next connection. */
  #givenUp: number | null = null;
  #gaveUpAt = Number.NEGATIVE_INFINITY;
  /** True if other nodes answered after the last silent socket was closed, and this one did not. */
  #wasFrozen = false;
  /** For how many looks since then the link seemed to be down. */
  #pauseLooks = 0;
  #patience = 1;
  #uploadCuts = 0;
  /** How many bytes had no confirmation at the last cut of an upload. */
  #cutBytes = 0;
  #isChecking = false;
  #client: Client;
  #attempts = new ConnectAttempts();
  #dialledAt = Number.NEGATIVE_INFINITY;
  #dialLooks = 0;
  #dialLooksMax = DIAL_LOOKS.first;
  #closed = false;
  #onIdle: (() => void) | null = null;

  constructor(address: string, credentials: Credentials, neighbours: Neighbours) {
    this.#neighbours = neighbours;
    this.#address = address;
    this.#credentials = credentials;
    this.#client = this.#dial();
  }

  get closed(): boolean {
    return this.#closed;
  }

  /** How many calls the other side allows at a time. Further calls wait inside HTTP/2. */
  get callsMax(): number {
    const limits = [...this.#subchannels].map(
      ({ transport }) => transport?.session.remoteSettings?.maxConcurrentStreams ?? CALLS_MAX,
    );
    return Math.min(CALLS_MAX, ...limits);
  }

  /** True if the connection has carried so many calls that a new channel must take over. */
  get isAged(): boolean {
    for (const { transport } of this.#subchannels) {
      if ((transport?.session.state.nextStreamID ?? 0) >= AGED_STREAM_ID) return true;
    }
    return false;
  }

  /** Resolves when the channel has no calls. Only one caller may wait. */
  idle(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#calls.size === 0) resolve();
      else this.#onIdle = resolve;
    });
  }

  /** True if a call waits inside HTTP/2, because earlier calls take all places. */
  isQueued(call: EventEmitter): boolean {
    const { callsMax } = this;
    return this.#calls.size > callsMax && [...this.#calls].indexOf(call) >= callsMax;
  }

  /** Returns the state. It also starts to connect, unless the channel is connected or closed. */
  state(): connectivityState {
    const state = this.#client.getChannel().getConnectivityState(!this.#closed);
    if (state !== connectivityState.READY) this.#watch();
    return state;
  }

  /** Resolves when the state is no longer `state`, or after `milliseconds`. */
  changed(state: connectivityState, milliseconds: number): Promise<void> {
    return new Promise((resolve) =>
      this.#client.getChannel().watchConnectivityState(state, Date.now() + milliseconds, () => resolve()),
    );
  }

  /** Starts a call, and watches the sockets until the call ends. */
  start<Call extends EventEmitter>(open: (client: Client) => Call): Call {
    if (this.#closed) throw new UnreachableError('SHUTTING_DOWN', 'the connection was closed');
    const call = open(this.#client);
    this.#calls.add(call);
    call.once('status', () => {
      this.#calls.delete(call);
      if (this.#calls.size === 0) this.#onIdle?.();
    });
    this.#watch();
    return call;
  }

  /** Leaves a node that is of no use, and resolves the host name again. False: not yet. */
  leave(): boolean {
    const isDue = performance.now() - this.#dialledAt >= LEAVE_MILLISECONDS;
    if (!isDue || this.state() !== connectivityState.READY) return false;
    this.#redial();
    return true;
  }

  #redial(): void {
    this.#dialledAt = performance.now();
    this.#dialLooks = 0;
    this.#hangUp();
    this.#client = this.#dial();
  }

  close(): void {
    this.#closed = true;
    this.#hangUp();
  }

  #dial(): Client {
    const [credentials, options] = this.#credentials.channel(this.#address);
    const proxy = LOCAL.test(this.#address) ? { 'grpc.enable_http_proxy': 0 } : {};
    const observed = observeSockets(credentials, (socket) => {
      // gRPC does not cancel the connection attempts of a closed channel.
      if (this.#closed || client !== this.#client) socket.destroy();
      else this.#add(socket);
    });
    const client = new Client(this.#address, observed, { ...CHANNEL_OPTIONS, ...options, ...proxy });
    this.#attempts = new ConnectAttempts();
    abortAttemptsWith(client, this.#attempts);
    this.#subchannels.clear();
    observeSubchannels(client, (subchannel) => this.#subchannels.add(subchannel));
    return client;
  }

  #add(socket: Socket): void {
    this.socketCount++;
    this.#neighbours.noteReached(this.#address);
    this.#sockets.push(new SocketWatch(socket));
    socket.once('close', () => {
      this.#sockets = this.#sockets.filter((one) => one.socket !== socket);
    });
  }

  /**
   * Running calls continue. Sockets that still connect are destroyed: gRPC might keep them open.
   */
  #hangUp(): void {
    const connecting = this.#client.getChannel().getConnectivityState(false) !== connectivityState.READY;
    this.#client.close();
    if (!connecting) return;
    for (const { socket } of this.#sockets) socket.destroy();
    this.#attempts.abort();
  }

  #watch(): void {
    lookSoon(this.#look);
  }

  readonly #look = (): void => {
    if (this.#calls.size > 0) this.#lookAtSockets();
    if (this.#patience > 1) this.#confirmUploads();
    this.#lookAtDial();
  };

  #lookAtSockets(): void {
    const now = performance.now();
    const since = now - this.#gaveUpAt;
    const uploadStalls = this.#sockets.some((watch) => watch.isUploading && watch.needsRaisedLimit);
    if (since > PATIENT_MILLISECONDS && !uploadStalls) [this.#patience, this.#uploadCuts] = [1, 0];
    if (
      this.#givenUp !== null &&
      this.socketCount > this.#givenUp &&
      this.state() === connectivityState.READY
    ) {
      this.#givenUp = null;
      this.#raisePatience(since);
    }
    for (const watch of this.#sockets) {
      if (!watch.look(this.#patience)) {
        reset(watch.socket);
        this.#givenUp = this.socketCount;
        this.#gaveUpAt = now;
        this.#pauseLooks = 0;
        void this.#learnIfFrozen();
      } else if (watch.isInDoubt) void this.#endPatienceIfFrozen(watch);
    }
    this.#watch();
  }

  async #learnIfFrozen(): Promise<void> {
    this.#wasFrozen = false;
    this.#wasFrozen = await this.#neighbours.isFrozen(this.#address);
  }

  /** The channel is connected again, `milliseconds` after it closed a silent socket. */
  #raisePatience(milliseconds: number): void {
    // The pause began with the silence that closed the socket.
    const fitsLimit = this.#patience + this.#pauseLooks / SILENT_LOOKS_MAX <= PATIENCE_MAX;
    const isLong = this.#pauseLooks * LOOK_MILLISECONDS >= FALSE_ALARM_MILLISECONDS;
    const linkPaused = isLong && fitsLimit && !this.#wasFrozen;
    // Only with another address can the client end a high patience when the node freezes.
    if (linkPaused && this.#neighbours.canCompare(this.#address)) this.#patience = PATIENCE_MAX;
    else if (linkPaused || milliseconds < FALSE_ALARM_MILLISECONDS) {
      this.#patience = Math.min(this.#patience * 2, PATIENCE_MAX);
    }
  }

  /** Runs also without calls, so that a finished upload does not count at a later freeze. */
  #confirmUploads(): void {
    for (const { transport } of this.#subchannels) {
      if (!transport || transport.session.destroyed) continue;
      const { session } = transport;
      const watch = this.#sockets.find(({ socket }) => socket.localPort === session.socket.localPort);
      watch?.confirmArrival(session, () => {
        // If the link can take such an upload, the cuts probably had another cause.
        if (watch.hasCarried(this.#cutBytes)) this.#uploadCuts = 0;
        // Bytes that were written behind the ping need another one.
        this.#watch();
      });
    }
  }

  async #endPatienceIfFrozen(watch: SocketWatch): Promise<void> {
    if (this.#isChecking || (watch.isUploading && this.#uploadCuts >= UPLOAD_CUTS_MAX)) return;
    this.#isChecking = true;
    const isFrozen = await this.#neighbours.isFrozen(this.#address);
    this.#isChecking = false;
    // In the meantime, the socket may have moved bytes, or closed.
    if (!isFrozen || !watch.needsRaisedLimit || !this.#sockets.includes(watch)) return;
    if (watch.isUploading) {
      this.#uploadCuts++;
      this.#cutBytes = watch.unconfirmedBytes;
    }
    this.#patience = 1;
    watch.forgetPauses();
  }

  /** If the only address accepts sockets and is silent, it may be a balancer with a frozen node. */
  get #mayLinkPause(): boolean {
    if (this.#givenUp === null) return false;
    return this.socketCount === this.#givenUp || this.#neighbours.canCompare(this.#address);
  }

  #lookAtDial(): void {
    const state = this.#client.getChannel().getConnectivityState(false);
    const isDialling =
      state === connectivityState.CONNECTING || state === connectivityState.TRANSIENT_FAILURE;
    if (isDialling && this.#mayLinkPause) this.#pauseLooks++;
    if (state === connectivityState.READY) {
      this.#dialLooksMax = DIAL_LOOKS.first;
      this.#attempts.succeeded();
    }
    if (!isDialling) this.#dialLooks = 0;
    else if (++this.#dialLooks < this.#dialLooksMax) this.#watch();
    else {
      this.#dialLooksMax = Math.min(this.#dialLooksMax * 2, DIAL_LOOKS.max);
      this.#redial();
    }
  }
}

/** The socket on which HTTP/2 runs, by its TCP socket. With TLS, the two differ. */
const carriers = new WeakMap<Socket, Socket>();

/** After an ordinary close, the system would go on sending the requests that it has queued. */
function reset(socket: Socket): void {
  // Node.js can reset only a TCP socket, and only before its end has begun.
  const canReset = socket.remotePort !== undefined && carriers.get(socket)?.writable === true;
  if (canReset) socket.resetAndDestroy();
  else socket.destroy();
}

/** All channels share one timer, because waking the process costs more than a look does. */
const dueLooks = new Set<() => void>();

function lookSoon(look: () => void): void {
  if (dueLooks.size === 0) setTimeout(lookNow, LOOK_MILLISECONDS).unref();
  dueLooks.add(look);
}

function lookNow(): void {
  const looks = [...dueLooks];
  dueLooks.clear();
  for (const look of looks) look();
}

/**
 * grpc-js never ends an attempt to connect. If the address drops packets, the attempt keeps the
 * process alive for minutes. The channel's own pool passes each address on to `net.connect`, so a
 * signal in the address reaches the socket.
 */
function abortAttemptsWith(client: Client, attempts: ConnectAttempts): void {
  const pool = subchannelPoolOf(client);
  const create = pool.getOrCreateSubchannel.bind(pool);
  pool.getOrCreateSubchannel = (target, address, ...rest) => {
    const abortable = {
      ...address,
      get signal(): AbortSignal {
        return attempts.signal();
      },
    };
    return create(target, abortable, ...rest);
  };
}

/** Reports each subchannel. grpc-js has no public way to the settings of its HTTP/2 sessions. */
function observeSubchannels(client: Client, onSubchannel: (subchannel: Subchannel) => void): void {
  const pool = subchannelPoolOf(client);
  const create = pool.getOrCreateSubchannel.bind(pool);
  pool.getOrCreateSubchannel = (...given) => {
    const subchannel = create(...given);
    onSubchannel(subchannel);
    return subchannel;
  };
}

const subchannelPoolOf = (client: Client): SubchannelPool =>
  Reflect.get(client.getChannel(), 'internalChannel').subchannelPool;

interface SubchannelPool {
  getOrCreateSubchannel(target: unknown, address: object, ...rest: unknown[]): Subchannel;
}

interface Subchannel {
  readonly transport?: { readonly session: ClientHttp2Session } | null;
}

/**
 * Reports each new TCP socket. grpc-js exposes sockets only to the connector of the credentials.
 */
function observeSockets(
  credentials: ChannelCredentials,
  onSocket: (socket: Socket) => void,
): ChannelCredentials {
  const createConnector = credentials._createSecureConnector.bind(credentials);
  credentials._createSecureConnector = (...given) => {
    const connector = createConnector(...given);
    const connect = connector.connect.bind(connector);
    connector.connect = async (socket) => {
      onSocket(socket);
      const connected = await connect(socket);
      carriers.set(socket, connected.socket);
      return connected;
    };
    return connector;
  };
  return credentials;
}
