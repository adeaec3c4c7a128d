import type { Channel, Clock, NodeId, PeerState, PeerTransport } from '@seriatim/multiraft';
import type { PathReport } from '../contracts/cluster.ts';
import { decodeBeacon, decodeEnvelope, FRAME_BEACON, FRAME_DETOUR } from './path-frames.ts';
import { PathTimer } from './path-timer.ts';
import { type PathPorts, PeerPath } from './peer-path.ts';

/** What {@link PeerPaths} needs of its node. */
export interface PeerPathsOptions extends PathPorts {
  readonly clock: Clock;
  /** All times of the paths grow with it. */
  readonly electionTimeoutMilliseconds: number;
  /** The other members. Any other node has only its link. */
  readonly peers: () => readonly NodeId[];
}

/**
 * The {@link PeerTransport} that Raft and all calls use. While the link to a peer does not work,
 * its frames go through one third node. See decision 040.
 */
export class PeerPaths implements PeerTransport {
  readonly #options: PeerPathsOptions;
  readonly #paths = new Map<NodeId, PeerPath>();
  readonly #frameHandlers: Parameters<PeerTransport['onFrame']>[0][] = [];
  readonly #stateHandlers: Parameters<PeerTransport['onPeerState']>[0][] = [];
  readonly #timer: PathTimer;

  constructor(options: PeerPathsOptions) {
    this.#options = options;
    this.#timer = new PathTimer(options.clock, options.electionTimeoutMilliseconds, () => this.#tick());
    options.links.onFrame((from, channel, frame) => this.#onFrame(from, channel, frame));
    options.links.onPeerState((peer, state) => this.#onLinkState(peer, state));
  }

  send(to: NodeId, channel: Channel, parts: readonly Uint8Array[]): boolean {
    return this.#paths.get(to)?.send(channel, parts) ?? this.#options.links.send(to, channel, parts);
  }

  onFrame(handler: (from: NodeId, channel: Channel, frame: Uint8Array) => void): void {
    this.#frameHandlers.push(handler);
  }

  onPeerState(handler: (node: NodeId, state: PeerState) => void): void {
    this.#stateHandlers.push(handler);
  }

  drain(drained: () => void): void {
    this.#options.links.drain(drained);
  }

  /** State of a node as last told to the handlers. A node behind a detour is up. */
  peerState(node: NodeId): PeerState {
    return this.#paths.get(node)?.state ?? this.#options.links.peerState(node);
  }

  /** True if the node is up, unless its beacons have stopped and it has no detour. */
  isHeard(node: NodeId): boolean {
    const path = this.#paths.get(node);
    const isLost = path !== undefined && path.via === null && path.link.hasFailed;
    return this.peerState(node) === 'up' && !isLost;
  }

  /** Breaks the direct connections with a node. That says nothing about the link. */
  reset(node: NodeId): void {
    this.#options.links.reset(node);
    this.#paths.get(node)?.link.forgetBreaks();
  }

  /** The node that passes on the frames for `node`; null: there is no detour. */
  via(node: NodeId): NodeId | null {
    return this.#paths.get(node)?.via ?? null;
  }

  reports(): PathReport[] {
    return [...this.#paths.values()].flatMap((path) => path.report() ?? []);
  }

  stop(): void {
    this.#timer.stop();
  }

  /** Undefined: the node is no member. */
  #pathTo(node: NodeId): PeerPath | undefined {
    if (!this.#paths.has(node) && this.#options.peers().includes(node)) {
      const path = new PeerPath(node, this.#options, this.#timer, (state) => this.#tell(node, state));
      this.#paths.set(node, path);
    }
    return this.#paths.get(node);
  }

  #onLinkState(node: NodeId, state: PeerState): void {
    // Ticks begin with the first link, so a node without peers has no timer.
    if (state === 'up') this.#timer.start();
    const hadPath = this.#paths.has(node);
    this.#pathTo(node)?.onLinkState(state);
    if (!hadPath) this.#tell(node, state);
  }

  #tell(node: NodeId, state: PeerState): void {
    for (const handler of this.#stateHandlers) handler(node, state);
  }

  #onFrame(sender: NodeId, channel: Channel, frame: Uint8Array): void {
    if (frame[0] === FRAME_BEACON) this.#onBeacon(sender, frame);
    else if (frame[0] === FRAME_DETOUR) this.#onEnvelope(sender, channel, frame);
    else if (this.#paths.get(sender)?.onLinkFrame() ?? true) this.#deliver(sender, channel, frame);
  }

  #onBeacon(sender: NodeId, frame: Uint8Array): void {
    const beacon = decodeBeacon(frame);
    if (beacon !== null) this.#pathTo(sender)?.onBeacon(beacon);
  }

  #onEnvelope(sender: NodeId, channel: Channel, frame: Uint8Array): void {
    const decoded = decodeEnvelope(frame);
    if (decoded === null || this.#timer.isStopped) return;
    const { head, body } = decoded;
    const [from, to] = [head.from as NodeId, head.to as NodeId];
    if (from === sender) {
      // Only the first hop passes a frame on, and only over a direct link. So no frame circles.
      this.#options.links.send(to, channel, [frame]);
    } else if (to === this.#options.node) {
      const isNext = this.#pathTo(from)?.onEnvelope(sender, channel, head) === true;
      if (isNext && body.length > 0) this.#deliver(from, channel, body);
    }
  }

  #deliver(from: NodeId, channel: Channel, frame: Uint8Array): void {
    for (const handler of this.#frameHandlers) handler(from, channel, frame);
  }

  #followMembers(): void {
    const peers = this.#options.peers();
    for (const peer of peers) this.#pathTo(peer);
    for (const [node, path] of this.#paths) {
      if (peers.includes(node)) continue;
      path.close();
      this.#paths.delete(node);
    }
  }

  #tick(): void {
    this.#followMembers();
    const paths = [...this.#paths];
    for (const [node, { link }] of paths) link.tick(this.#options.links.peerState(node) === 'up');
    const reaches = paths.flatMap(([node, { link }]) => (link.isSteady ? node : []));
    for (const [node, path] of paths) {
      path.tick(reaches);
      if (!path.wantsDetour) continue;
      // The first answer wins, so the detour goes through the fastest third node.
      for (const [via, { link }] of paths) if (link.leadsTo(node)) path.probe(via);
    }
  }
}
