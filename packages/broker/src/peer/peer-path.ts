import type { Channel, NodeId, PeerState, PeerTransport } from '@seriatim/multiraft';
import type { PathReport } from '../contracts/cluster.ts';
import type { LogFields } from '../runtime/log.ts';
import { LinkHealth, SILENT_TICKS } from './link-health.ts';
import { type Beacon, type Envelope, encodeBeacon, encodeEnvelope } from './path-frames.ts';
import type { PathTimer } from './path-timer.ts';

const CHANNELS: readonly Channel[] = ['control', 'bulk'];
/** Nodes notice a death or a start at different moments. So they report only states that last. */
const LASTING_TICKS = 10;
/**
 * A silent detour is closed after 3 s, like a silent connection. So it outlasts a pause of each of
 * its three nodes. Heartbeats reveal a death earlier.
 */
const DEAD_TICKS = 15;

/** What a path needs of its node. */
export interface PathPorts {
  readonly node: NodeId;
  /** The direct links. */
  readonly links: PeerTransport & { peerState(node: NodeId): PeerState; reset(node: NodeId): void };
  readonly bootNumber: () => number;
  /** The check of a handshake. Null: the node is accepted, and its boot number is durable. */
  readonly admit: (node: NodeId, bootNumber: number) => Promise<string | null>;
  readonly log: (event: string, fields: LogFields) => void;
}

type Timer = Pick<PathTimer, 'wasPaused'>;

interface Detour {
  readonly via: NodeId;
  /** The next sequence in each direction. */
  readonly sent: Record<Channel, number>;
  readonly expected: Record<Channel, number>;
  silentTicks: number;
}

/**
 * The path to one peer: the direct link, or a detour through a third node.
 *
 * Both ends must use the same path, or an answer would go into the cut link. Either end may change
 * the path, and then raises its epoch. The other end follows before it handles a frame of that
 * epoch. Each end reports the change as down and up, because frames of the old path are lost.
 * Like the handshake of a link, an *up* always follows a fresh sign that the peer is there.
 */
export class PeerPath {
  readonly link: LinkHealth = new LinkHealth();
  readonly #peer: NodeId;
  readonly #ports: PathPorts;
  readonly #timer: Timer;
  readonly #onState: (state: PeerState) => void;
  #epoch = 0;
  /** Null: the path is the direct link. */
  #detour: Detour | null = null;
  #state: PeerState;
  #ticks = 0;
  /** What the last tick found the direct link to be, and since when. */
  #condition: { readonly type: 'direct' | 'none'; readonly sinceTick: number } = {
    type: 'none',
    sinceTick: 0,
  };
  /** The peer's highest boot number that this node has admitted. */
  #admittedBoot = -1;
  #isAdmitting = false;
  /** What this node's beacons say that it reaches. */
  #reaches: readonly NodeId[] = [];

  /** The path begins in the state of its link. `onState` gets only the later states. */
  constructor(peer: NodeId, ports: PathPorts, timer: Timer, onState: (state: PeerState) => void) {
    this.#peer = peer;
    this.#ports = ports;
    this.#timer = timer;
    this.#onState = onState;
    this.#state = ports.links.peerState(peer);
  }

  get state(): PeerState {
    return this.#state;
  }

  /** The third node; null if the path is the direct link. */
  get via(): NodeId | null {
    return this.#detour?.via ?? null;
  }

  /** Null while the detour is silent, or the state of the direct link is too new to report. */
  report(): PathReport | null {
    const { via } = this;
    if (via !== null) return this.#isDetourSilent() ? null : { node: this.#peer, type: 'detour', via };
    const { sinceTick, type } = this.#condition;
    const isLasting = type === this.#linkType() && this.#ticks - sinceTick >= LASTING_TICKS;
    return isLasting ? { node: this.#peer, type } : null;
  }

  send(channel: Channel, parts: readonly Uint8Array[]): boolean {
    const { links } = this.#ports;
    const detour = this.#detour;
    if (detour === null) return links.send(this.#peer, channel, parts);
    const isSent = links.send(detour.via, channel, [this.#envelope('data', detour.sent[channel]), ...parts]);
    if (isSent) detour.sent[channel] += 1;
    return isSent;
  }

  /** Follows the tick of {@link link}. `reaches`: the nodes with a steady link to this one. */
  tick(reaches: readonly NodeId[]): void {
    this.#ticks += 1;
    this.#reaches = reaches;
    this.#sendBeacon('control');
    const type = this.#linkType();
    const detour = this.#detour;
    if (detour !== null || type !== this.#condition.type) this.#condition = { type, sinceTick: this.#ticks };
    if (detour === null) return;
    detour.silentTicks += 1;
    const isLinkBetter = this.link.isHealed || (this.link.works && this.#isDetourSilent());
    if (isLinkBetter || detour.silentTicks >= DEAD_TICKS) this.#change(this.#epoch + 1, null);
    else for (const channel of CHANNELS) this.send(channel, []);
  }

  /**
   * True if the link is broken, or the detour is silent. That alone changes nothing, because the
   * peer may be dead or paused. Only its answer to a probe shows that the path is at fault.
   */
  get wantsDetour(): boolean {
    return this.#detour === null ? this.link.isBroken : this.#isDetourSilent();
  }

  probe(via: NodeId): void {
    if (via === this.via) return;
    this.#ports.links.send(via, 'control', [this.#envelope('probe', this.#ticks)]);
  }

  /** The peer is no member any more. */
  close(): void {
    if (this.#detour !== null) this.#change(this.#epoch + 1, null);
  }

  onLinkState(state: PeerState): void {
    if (this.#detour !== null) return;
    if (state === 'up') this.#announce();
    // The peer closes the connections of a process that pauses for long.
    else if (this.#state === 'up' && !this.#timer.wasPaused) this.link.broke();
    this.#setState(state);
  }

  onBeacon(beacon: Beacon): void {
    this.link.heard(beacon);
    // The handshake of the link has admitted this boot number.
    this.#noteBoot(beacon.bootNumber);
    if (beacon.isDirect && beacon.epoch > this.#epoch) this.#change(beacon.epoch, null);
    if (beacon.hearsYou) this.#followLink();
  }

  /** A frame for the handlers came over the link. True: it belongs to the path. */
  onLinkFrame(): boolean {
    // A link that heals brings the frames that waited in it. Later ones have taken the detour.
    if (this.#detour !== null) return false;
    if (this.link.isSilent) {
      this.link.forgetBeacons();
      this.#followLink();
    }
    return true;
  }

  /** Handles an envelope that came through `via`. True: its body is the next frame of the path. */
  onEnvelope(via: NodeId, channel: Channel, envelope: Envelope): boolean {
    switch (envelope.type) {
      case 'probe':
        this.#onProbe(via, envelope);
        return false;
      case 'answer':
        this.#onAnswer(via, envelope);
        return false;
      case 'data':
        return this.#onData(via, channel, envelope);
    }
  }

  #onProbe(via: NodeId, { bootNumber, sequence }: Envelope): void {
    // The pause explains the silence, and an answer could overtake the next beacon.
    if (this.#timer.wasPaused) return;
    // A second process uses the peer's id.
    if (this.link.works) return;
    if (!this.#admits(bootNumber)) return;
    this.#ports.links.send(via, 'control', [this.#envelope('answer', sequence)]);
  }

  #onAnswer(via: NodeId, { bootNumber, epoch, sequence }: Envelope): void {
    const isFresh = this.#ticks - sequence < SILENT_TICKS;
    if (!this.wantsDetour || !isFresh || !this.#admits(bootNumber)) return;
    this.#change(Math.max(this.#epoch, epoch) + 1, via);
  }

  #onData(via: NodeId, channel: Channel, { bootNumber, epoch, sequence }: Envelope): boolean {
    if (bootNumber !== this.#admittedBoot) return false;
    // If both ends have changed the path at the same time, the higher third node wins.
    const isNewer = epoch > this.#epoch || (epoch === this.#epoch && via > (this.via ?? 0));
    if (isNewer) this.#change(epoch, via);
    const detour = this.#detour;
    if (detour?.via !== via || epoch !== this.#epoch) return false;
    if (sequence !== detour.expected[channel]) {
      // A frame was lost on the way. Both ends must learn of that, as of a broken connection.
      this.#ports.log('frames lost on a detour', { peer: this.#peer, via });
      this.#change(epoch + 1, via);
      return false;
    }
    detour.expected[channel] += 1;
    detour.silentTicks = 0;
    return true;
  }

  /** Begins to admit a new boot number. That takes a write, so only a later probe succeeds. */
  #admits(bootNumber: number): boolean {
    if (bootNumber === this.#admittedBoot) return true;
    if (!this.#isAdmitting) void this.#admit(bootNumber);
    return false;
  }

  async #admit(bootNumber: number): Promise<void> {
    this.#isAdmitting = true;
    const reason = await this.#ports.admit(this.#peer, bootNumber);
    this.#isAdmitting = false;
    if (reason === null) this.#noteBoot(bootNumber);
    else this.#ports.log('peer refused', { peer: this.#peer, reason });
  }

  #noteBoot(bootNumber: number): void {
    if (bootNumber <= this.#admittedBoot) return;
    this.#admittedBoot = bootNumber;
    // The peer has restarted, and knows nothing of the detour.
    if (this.#detour !== null) this.#change(this.#epoch + 1, null);
  }

  #change(epoch: number, via: NodeId | null): void {
    const { links, log } = this.#ports;
    const peer = this.#peer;
    if (via !== this.via)
      log(via === null ? 'detour closed' : 'detour opened', { peer, via: via ?? this.via });
    if (via !== null) this.link.detourOpened();
    else if (this.#detour !== null) this.link.detourClosed();
    this.#epoch = epoch;
    this.#detour = via === null ? null : newDetour(via);
    this.#announce();
    if (this.#state === 'up') this.#setState('down');
    if (via !== null) this.#setState('up');
    // Connections stay open for seconds after a cut. So the path is up only with the next beacon.
    else if (links.peerState(peer) !== 'up') this.#followLink();
  }

  #followLink(): void {
    if (this.#detour === null) this.#setState(this.#ports.links.peerState(this.#peer));
  }

  #isDetourSilent(): boolean {
    return this.#detour !== null && this.#detour.silentTicks >= SILENT_TICKS;
  }

  #linkType(): 'direct' | 'none' {
    return this.#state === 'up' && !this.link.hasFailed ? 'direct' : 'none';
  }

  /** Tells the peer the path on both channels, so that no frame of this path arrives earlier. */
  #announce(): void {
    for (const channel of CHANNELS) {
      if (this.#detour === null) this.#sendBeacon(channel);
      else this.send(channel, []);
    }
  }

  #setState(state: PeerState): void {
    if (state === this.#state) return;
    this.#state = state;
    this.#onState(state);
  }

  #sendBeacon(channel: Channel): void {
    const { bootNumber, links } = this.#ports;
    const beacon = encodeBeacon({
      bootNumber: bootNumber(),
      epoch: this.#epoch,
      isDirect: this.#detour === null,
      hearsYou: !this.link.isBroken,
      reaches: this.#reaches,
    });
    links.send(this.#peer, channel, [beacon]);
  }

  #envelope(type: Envelope['type'], sequence: number): Uint8Array {
    const { bootNumber, node: from } = this.#ports;
    const epoch = this.#epoch;
    return encodeEnvelope({ type, from, to: this.#peer, bootNumber: bootNumber(), epoch, sequence });
  }
}

function newDetour(via: NodeId): Detour {
  return { via, sent: { control: 0, bulk: 0 }, expected: { control: 0, bulk: 0 }, silentTicks: 0 };
}
