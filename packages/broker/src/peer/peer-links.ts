import { X509Certificate } from 'node:crypto';
import { createServer, type Server, type Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import type { Channel, NodeId, PeerState, PeerTransport } from '@seriatim/multiraft';
import { type HostPort, listenAt } from '../net/address.ts';
import { namesNode } from '../net/certificates.ts';
import { ConnectionTable } from '../net/connection-table.ts';
import { TlsGate, type TlsOptions } from '../net/tls-gate.ts';
import type { LogFields } from '../runtime/log.ts';
import { RepeatLog } from '../runtime/repeat-log.ts';
import type { ClusterSecret, ClusterSecrets } from './cluster-secret.ts';
import { dial, type LinkIdentity } from './dial.ts';
import { drawProcess, type LinkAnswer } from './handshake.ts';
import { type Caller, IncomingLink } from './incoming-link.ts';
import { OutgoingLink } from './outgoing-link.ts';
import type { PeerLimits } from './peer-limits.ts';
import { SecretChoice } from './secret-choice.ts';
import { proveBeforeTls } from './tls-prelude.ts';

const PORT_NAME = 'peer port';
const CHANNELS: readonly Channel[] = ['control', 'bulk'];

/** What the links need to know of their node. */
export interface PeerLinksOptions {
  readonly node: NodeId;
  /** Asked for each connection. */
  readonly bootNumber: () => number;
  readonly listen: HostPort;
  readonly limits: PeerLimits;
  /** A node that does not know it is refused. */
  readonly secret: ClusterSecret;
  /** For secrets that change. It is asked for each connection, and replaces `secret`. */
  readonly secrets?: (() => ClusterSecrets) | undefined;
  /** With this, a node also needs a certificate with its name. */
  readonly tls?: TlsOptions | undefined;
  /**
   * Says why a node is refused. Null: it is accepted, and its boot number is stored durably. Never
   * rejects.
   */
  readonly admit: (node: NodeId, bootNumber: number) => Promise<string | null>;
  /** Answers the question of a status connection; also before the cluster is formed. */
  readonly onStatus: (from: NodeId, question: Uint8Array) => Uint8Array;
  readonly log: (event: string, fields: LogFields) => void;
}

/** A node's status, or why there is none. */
type StatusAnswer =
  | { readonly type: 'answer'; readonly body: Uint8Array }
  | { readonly type: 'none'; readonly reason: string };

interface Peer {
  address: HostPort;
  readonly links: ReadonlyMap<Channel, OutgoingLink>;
  state: PeerState;
}

/**
 * The {@link PeerTransport} between nodes, over TCP. Each node dials every other one twice: for
 * control and for bulk. It sends on the connections that it dialled, and receives on those that it
 * accepted. So a large frame never delays a heartbeat, and the side that needs a connection opens
 * it again.
 *
 * Call `listen`, then `formed` when the cluster id is known, then `addPeer`.
 */
export class PeerLinks implements PeerTransport {
  readonly #options: PeerLinksOptions;
  readonly #peers = new Map<NodeId, Peer>();
  readonly #incoming = new Map<string, IncomingLink>();
  /** Accepted connections that are not open for frames (yet). */
  readonly #unopened = new Set<IncomingLink>();
  readonly #table: ConnectionTable;
  readonly #repeats: RepeatLog;
  readonly #secrets: SecretChoice;
  readonly #process = drawProcess();
  readonly #frameHandlers: ((from: NodeId, channel: Channel, frame: Uint8Array) => void)[] = [];
  readonly #stateHandlers: ((node: NodeId, state: PeerState) => void)[] = [];
  readonly #server: Server;
  readonly #gate: TlsGate | null;
  #clusterId = '';
  #bytesReceived = 0;
  #closed = false;

  constructor(options: PeerLinksOptions) {
    this.#options = options;
    this.#secrets = new SecretChoice(options.secrets ?? (() => [options.secret]));
    this.#repeats = new RepeatLog(options.log);
    this.#table = new ConnectionTable(options.limits.connections);
    this.#gate =
      options.tls === undefined
        ? null
        : new TlsGate({ ...options.tls, readsCertificateOf: () => true }, PORT_NAME);
    this.#server = createServer({ noDelay: true }, (socket) => {
      if (this.#gate === null) this.#accept(socket, null);
      else
        this.#gate.accept(
          socket,
          (secure) => this.#acceptSecure(secure),
          () => this.#prove(socket),
        );
    });
  }

  /** Rejects when the address is taken. Resolves with the port (of use when 0 was asked for). */
  async listen(): Promise<number> {
    const port = await listenAt(this.#server, this.#options.listen);
    this.#server.on('error', (error) => this.#options.log('peer listener failed', { reason: error.message }));
    return port;
  }

  /** From now on links are opened and accepted with this cluster id, which both sides must name. */
  formed(clusterId: string): void {
    this.#clusterId = clusterId;
  }

  /**
   * Opens the links to a node, or tells them its new address. Either address may be out of date, so
   * a link tries the newest and the first one in turn.
   */
  addPeer(node: NodeId, address: HostPort): void {
    if (node === this.#options.node || this.#closed) return;
    const known = this.#peers.get(node);
    if (known !== undefined) {
      known.address = address;
      return;
    }
    const links = new Map<Channel, OutgoingLink>();
    const peer: Peer = { address, links, state: 'down' };
    this.#peers.set(node, peer);
    for (const channel of CHANNELS) {
      let dials = 0;
      const link = new OutgoingLink({
        to: node,
        channel,
        limits: this.#options.limits,
        address: () => (dials++ % 2 === 0 ? peer.address : address),
        identity: (dialled) => this.#identity(dialled),
        onState: (state, reason) => {
          // After a break, the link first tries the address that worked.
          if (state === 'up') dials--;
          else this.#notReached(node, reason);
          this.#updateState(node);
        },
      });
      links.set(channel, link);
      link.open();
    }
  }

  /** Closes the links to and from a node, and refuses new ones. */
  removePeer(node: NodeId): void {
    const peer = this.#peers.get(node);
    this.#peers.delete(node);
    for (const link of peer?.links.values() ?? []) link.close();
    for (const link of this.#heard(node)) link.close(null);
    for (const handler of this.#stateHandlers) handler(node, 'down');
  }

  /**
   * Drops the frames that have not reached the node yet, and dials it again. It also closes the
   * node's own connections, so that the node ends the calls whose answers are lost.
   */
  reset(node: NodeId): void {
    for (const link of this.#peers.get(node)?.links.values() ?? []) link.reset('the node does not answer');
    for (const link of this.#heard(node)) link.close(null);
  }

  /**
   * Sends nothing at all without a bulk connection. A leader that can't replicate must not keep its
   * leadership with heartbeats.
   */
  send(to: NodeId, channel: Channel, parts: readonly Uint8Array[]): boolean {
    const links = this.#peers.get(to)?.links;
    return (links?.get('bulk')?.state === 'up' && links.get(channel)?.send(parts)) ?? false;
  }

  onFrame(handler: (from: NodeId, channel: Channel, frame: Uint8Array) => void): void {
    this.#frameHandlers.push(handler);
  }

  onPeerState(handler: (node: NodeId, state: PeerState) => void): void {
    this.#stateHandlers.push(handler);
  }

  /** State of a node as last told to the handlers. */
  peerState(node: NodeId): PeerState {
    return this.#peers.get(node)?.state ?? 'down';
  }

  /**
   * Asks a node's status over a connection of its own, also before the cluster is formed; never
   * rejects.
   */
  async status(to: NodeId, address: HostPort, body: Uint8Array): Promise<StatusAnswer> {
    let answer = await this.#askStatus(to, address, body);
    // The node may know only our other secret.
    if (answer.type === 'none' && this.#secrets.known().length > 1)
      answer = await this.#askStatus(to, address, body);
    if (answer.type === 'none') this.#notReached(to, answer.reason);
    return answer;
  }

  #askStatus(to: NodeId, address: HostPort, body: Uint8Array): Promise<StatusAnswer> {
    const { connectMilliseconds } = this.#options.limits;
    const options = { purpose: 'status', to, address, identity: this.#identity(address), body } as const;
    return new Promise((resolve) => {
      const socket = dial(
        { ...options, connectMilliseconds },
        {
          accepted: (status) => {
            resolve({ type: 'answer', body: status });
            socket.destroy();
          },
          frame: () => {},
          closed: (reason) => resolve({ type: 'none', reason }),
        },
      );
    });
  }

  /**
   * Lets the event loop poll its sockets until a round brings nothing, at most
   * {@link DRAIN_ROUNDS_MAX} times.
   */
  drain(drained: () => void): void {
    let rounds = 0;
    let seen = this.#bytesReceived;
    const round = (): void => {
      rounds++;
      if (rounds >= 2 && (this.#bytesReceived === seen || rounds >= DRAIN_ROUNDS_MAX)) {
        drained();
        return;
      }
      seen = this.#bytesReceived;
      setImmediate(round);
    };
    setImmediate(round);
  }

  /** Closes all connections and stops listening. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#gate?.close();
    for (const peer of this.#peers.values()) for (const link of peer.links.values()) link.close();
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    for (const link of [...this.#incoming.values(), ...this.#unopened]) link.close(null);
    await closed;
  }

  #identity(address: HostPort): LinkIdentity {
    const { node, bootNumber, tls } = this.#options;
    const secret = this.#secrets.choose(address);
    return {
      node,
      secret,
      onSecretRefused: () => this.#secrets.refused(address, secret),
      bootNumber: bootNumber(),
      process: this.#process,
      clusterId: this.#clusterId,
      certificates: tls?.certificates(),
    };
  }

  #notReached(node: NodeId, reason: string): void {
    this.#repeats.note(`${node} not reached: ${reason}`, 'peer not reached', { peer: node, reason });
  }

  async #prove(socket: Socket): Promise<boolean> {
    const { remoteAddress } = socket;
    const [current, next] = this.#secrets.known();
    const isProved = await proveBeforeTls(socket, 'accepting', current.key, this.#options.node, next?.key);
    if (!isProved) this.#audit(remoteAddress, 'it did not prove the cluster secret, or uses no TLS');
    return isProved;
  }

  #acceptSecure(socket: TLSSocket): void {
    // In Node 20, getPeerX509Certificate leaks the chain.
    const certificate: Buffer | undefined = socket.getPeerCertificate()?.raw;
    if (socket.authorized && certificate !== undefined) {
      this.#accept(socket, new X509Certificate(certificate));
      return;
    }
    const fault = certificate === undefined ? 'missing' : `not valid: ${socket.authorizationError}`;
    this.#audit(socket.remoteAddress, `the certificate is ${fault}`);
    socket.destroy();
  }

  #audit(address: string | undefined, detail: string): void {
    const refusal = { who: '', address: address ?? '', action: PORT_NAME, detail, code: 'UNAUTHENTICATED' };
    this.#options.tls?.audit.refused(refusal);
  }

  /** `certificate` is null without TLS. */
  #accept(socket: Socket, certificate: X509Certificate | null): void {
    const { remoteAddress } = socket;
    if (this.#closed) {
      socket.destroy();
      return;
    }
    if (!this.#table.take(socket)) return;
    const { limits, node } = this.#options;
    const acceptor = { node, secrets: this.#secrets.known };
    const link: IncomingLink = new IncomingLink(socket, limits, acceptor, {
      decide: async (caller) => {
        if (certificate !== null && !namesNode(certificate, caller.node)) {
          const reason = `the certificate is not that of node ${caller.node}`;
          this.#audit(remoteAddress, reason);
          return { type: 'refused', reason };
        }
        this.#gate?.authenticated(socket);
        // From now on this connection is not closed for a new one.
        this.#table.began(socket);
        return this.#answerTo(caller);
      },
      opened: (caller) => this.#opened(link, caller),
      frame: (caller, frame) => {
        if (!this.#peers.has(caller.node)) return link.close(null);
        for (const handler of this.#frameHandlers) handler(caller.node, caller.purpose, frame);
      },
      received: (bytes) => {
        this.#bytesReceived += bytes;
      },
      closed: (caller, reason) => this.#incomingClosed(link, caller, reason),
    });
    this.#unopened.add(link);
  }

  async #answerTo(caller: Caller): Promise<LinkAnswer> {
    const reason = await this.#reasonToRefuse(caller);
    if (reason !== null) {
      const { node } = caller;
      this.#repeats.note(`${node} refused: ${reason}`, 'peer refused', { peer: node, reason });
      return { type: 'refused', reason };
    }
    const asks = caller.purpose === 'status';
    return { type: 'accepted', body: asks ? this.#options.onStatus(caller.node, caller.body) : NOTHING };
  }

  async #reasonToRefuse(caller: Caller): Promise<string | null> {
    const { node, clusterId, purpose, bootNumber } = caller;
    if (node === this.#options.node) return `node id ${node} is this node's own`;
    // While a node is connected, refuse a second process with its id. The boot number of that
    // process must not be stored as the node's own.
    const twin = this.#twin(caller);
    if (twin !== null || purpose === 'status') return twin;
    if (this.#clusterId === '') return 'this node has no cluster yet';
    if (clusterId !== this.#clusterId) return `cluster ${clusterId}, this node belongs to ${this.#clusterId}`;
    if (!this.#peers.has(node)) return `node ${node} is not among the nodes that this one knows`;
    return (await this.#options.admit(node, bootNumber)) ?? this.#twin(caller);
  }

  #twin({ node, process }: Caller): string | null {
    const heard = this.#heard(node).some((link) => link.caller?.process !== process);
    return heard
      ? `another process runs as node ${node}: two nodes have one id, or one's directory was copied`
      : null;
  }

  #opened(link: IncomingLink, caller: Caller): void {
    this.#unopened.delete(link);
    const key = linkKey(caller);
    // A newer connection of the same process replaces the older one, which broke without being
    // closed.
    const older = this.#incoming.get(key);
    this.#incoming.set(key, link);
    older?.close(null);
    // The node is there, so dial it now instead of waiting for the next attempt.
    for (const outgoing of this.#peers.get(caller.node)?.links.values() ?? []) outgoing.open();
    this.#updateState(caller.node);
  }

  #incomingClosed(link: IncomingLink, caller: Caller | null, reason: string | null): void {
    this.#unopened.delete(link);
    if (caller === null) {
      if (reason !== null)
        this.#repeats.note('strangers', 'connection closed before it proved itself', { reason });
      return;
    }
    if (this.#incoming.get(linkKey(caller)) === link) this.#incoming.delete(linkKey(caller));
    if (reason !== null) this.#options.log('peer connection closed', { peer: caller.node, reason });
    this.#updateState(caller.node);
  }

  /** Open connections that a node dialled. */
  #heard(node: NodeId): readonly IncomingLink[] {
    return CHANNELS.flatMap((purpose) => this.#incoming.get(linkKey({ node, purpose })) ?? []);
  }

  /** Works out the state of a node anew, and tells it when it has changed. */
  #updateState(node: NodeId): void {
    const peer = this.#peers.get(node);
    if (peer === undefined || this.#closed) return;
    const states = [...peer.links.values()].map((link) => link.state);
    const up = states.length === CHANNELS.length && states.every((one) => one === 'up');
    // A node that is connected to this one is not gone, even if this side can't connect to it.
    const gone = states.includes('refused') && this.#heard(node).length === 0;
    const state: PeerState = up ? 'up' : gone ? 'refused' : 'down';
    if (state === peer.state) return;
    peer.state = state;
    this.#options.log('peer state', { peer: node, state });
    for (const handler of this.#stateHandlers) handler(node, state);
  }
}

/** Most rounds of {@link PeerLinks.drain}. */
const DRAIN_ROUNDS_MAX = 16;

const NOTHING = new Uint8Array(0);

const linkKey = ({ node, purpose }: Pick<Caller, 'node' | 'purpose'>): string => `${node}/${purpose}`;
