import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { dialerOf } from '../../../scripts/lib/port-owner.mjs';

/** Where the real nodes are. Both lists are in the order of the nodes' ids. */
export interface PeerPlaces {
  readonly ports: readonly number[];
  readonly pids: readonly number[];
}

/** One direction of a connection. While it is cut, its bytes and its end wait, as with TCP. */
class Flow {
  readonly from: number;
  readonly to: number;
  /** The node that has accepted the connection. */
  readonly acceptor: number;
  readonly #source: Socket;
  readonly #sink: Socket;
  #isOpen = false;

  constructor(from: number, to: number, acceptor: number, source: Socket, sink: Socket) {
    this.acceptor = acceptor;
    this.from = from;
    this.to = to;
    this.#source = source;
    this.#sink = sink;
    source.on('error', () => {}).on('close', () => this.#passBreak());
  }

  get isOver(): boolean {
    return this.#source.destroyed && this.#sink.destroyed;
  }

  setOpen(isOpen: boolean): void {
    if (isOpen === this.#isOpen) return;
    this.#isOpen = isOpen;
    if (isOpen) this.#source.pipe(this.#sink);
    else this.#source.unpipe(this.#sink);
    this.#passBreak();
  }

  #passBreak(): void {
    if (this.#isOpen && this.#source.destroyed) this.#sink.destroy();
  }
}

/**
 * The network between real nodes on Linux. It has a port in front of each node's peer port, and can
 * cut each direction of each link. It knows a dialer by its process, so it also works with TLS.
 */
export class PeerNetwork {
  readonly #places: () => PeerPlaces;
  readonly #servers: Server[] = [];
  readonly #cuts = new Set<string>();
  readonly #walled = new Set<number>();
  #flows: Flow[] = [];
  /** Connections that were dialed across a cut. They never reach their node. */
  readonly #unanswered: Socket[] = [];

  private constructor(places: () => PeerPlaces) {
    this.#places = places;
  }

  /** `places` is asked at each connection. */
  static async open(nodes: number, places: () => PeerPlaces): Promise<PeerNetwork> {
    const network = new PeerNetwork(places);
    for (let node = 1; node <= nodes; node++) {
      const options = { noDelay: true, allowHalfOpen: true, pauseOnConnect: true };
      const server = createServer(options, (dialed) => network.#carry(dialed, node));
      await once(server.listen(0, '127.0.0.1'), 'listening');
      network.#servers.push(server);
    }
    return network;
  }

  /** The ports that the nodes must advertise to each other. */
  get ports(): number[] {
    return this.#servers.map((server) => (server.address() as AddressInfo).port);
  }

  /** From now on, nothing of the node `from` arrives at the node `to`. */
  cut(from: number, to: number): void {
    this.#cuts.add(`${from} ${to}`);
    this.#review();
  }

  /** A firewall drops all connections to a node's port. Those that the node dials still work. */
  wall(node: number): void {
    this.#walled.add(node);
    this.#review();
  }

  heal(): void {
    this.#walled.clear();
    this.#cuts.clear();
    for (const socket of this.#unanswered.splice(0)) socket.destroy();
    this.#review();
  }

  /** Call this when the nodes have ended. */
  close(): void {
    this.heal();
    for (const server of this.#servers) server.close();
  }

  #carry(dialed: Socket, to: number): void {
    const { pids, ports } = this.#places();
    const from = pids.indexOf(dialerOf(dialed, pids) ?? -1) + 1;
    dialed.on('error', () => {});
    if (from === 0) {
      dialed.destroy();
    } else if (this.#walled.has(to) || this.#isCut(from, to) || this.#isCut(to, from)) {
      this.#unanswered.push(dialed);
    } else {
      const node = connect({
        host: '127.0.0.1',
        port: ports[to - 1] ?? 0,
        noDelay: true,
        allowHalfOpen: true,
      });
      this.#flows.push(new Flow(from, to, to, dialed, node), new Flow(to, from, to, node, dialed));
      this.#review();
    }
  }

  #isCut(from: number, to: number): boolean {
    return this.#cuts.has(`${from} ${to}`);
  }

  #review(): void {
    this.#flows = this.#flows.filter((flow) => !flow.isOver);
    for (const flow of this.#flows)
      flow.setOpen(!this.#walled.has(flow.acceptor) && !this.#isCut(flow.from, flow.to));
  }
}
