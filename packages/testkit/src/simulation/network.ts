/** The network of a simulation, at the level of frames between nodes. */
import {
  type Channel,
  FRAME_HEARTBEAT,
  FRAME_RAFT,
  type NodeId,
  type PeerState,
  type PeerTransport,
} from '@seriatim/multiraft';
import type { Random } from './random.ts';
import type { Scheduler } from './scheduler.ts';
import type { SimulatedProcess } from './simulated-process.ts';

/** How the network behaves at the moment. */
export interface NetworkWeather {
  /** Delay of a frame, milliseconds. */
  readonly delayMin: number;
  readonly delayMax: number;
  /** A raft frame is lost without its connection breaking (a bug elsewhere; Raft must bear it). */
  readonly lose: number;
  /** A raft frame arrives twice. */
  readonly duplicate: number;
  /** A raft frame arrives late, behind later ones. */
  readonly reorder: number;
}

export const FAIR_WEATHER: NetworkWeather = { delayMin: 0.1, delayMax: 1, lose: 0, duplicate: 0, reorder: 0 };

/** A path that blocks frames for so long counts as a broken connection. */
const DOWN_AFTER_MILLISECONDS = 1_500;
/** How long a node needs to find out that its peer's process is gone, or back. */
const NOTICE_MILLISECONDS = 5;
/** Bytes waiting on one connection; above it frames are refused, as a socket's buffer would. */
const QUEUE_BYTES_MAX = 16 * 1024 * 1024;

interface Connection {
  lastArrival: number;
  queuedBytes: number;
  /** Rises when the connection breaks: frames of an older one are lost. */
  generation: number;
}

/** How a node lets others in. */
export interface Admission {
  readonly bootNumber: number;
  /** Notes durably that `from` was started so often. False: it must not be let in. */
  readonly admit: (from: NodeId, bootNumber: number) => Promise<boolean>;
  /** False: this node has no link to that one. Call `noticeSoon` after a change. */
  readonly knows?: (peer: NodeId) => boolean;
}

/** A node's end of the network. A new one is made for each incarnation of its process. */
class SimulatedTransport implements PeerTransport {
  readonly node: NodeId;
  readonly process: SimulatedProcess;
  readonly states: Map<NodeId, PeerState> = new Map();
  /** When each of the states began. */
  readonly changedAt: Map<NodeId, number> = new Map();
  frameHandlers: ((from: NodeId, channel: Channel, frame: Uint8Array) => void)[] = [];
  stateHandlers: ((node: NodeId, state: PeerState) => void)[] = [];
  readonly admission: Admission | null;
  /** Ends that were asked to let this one in, and what they said so far. */
  readonly admittedBy: Map<SimulatedTransport, boolean> = new Map();
  readonly #network: SimulatedNetwork;

  constructor(
    network: SimulatedNetwork,
    node: NodeId,
    process: SimulatedProcess,
    admission: Admission | null,
  ) {
    this.admission = admission;
    this.#network = network;
    this.node = node;
    this.process = process;
  }

  send(to: NodeId, channel: Channel, parts: readonly Uint8Array[]): boolean {
    return this.#network.send(this, to, channel, parts);
  }
  onFrame(handler: (from: NodeId, channel: Channel, frame: Uint8Array) => void): void {
    this.frameHandlers.push(handler);
  }
  onPeerState(handler: (node: NodeId, state: PeerState) => void): void {
    this.stateHandlers.push(handler);
  }
  drain(drained: () => void): void {
    // What waited during a pause is ready already, so it comes before this.
    this.process.clock.soon(drained);
  }
}

/**
 * Directed paths between nodes can be cut; each connection keeps its frames in order; `control` and
 * `bulk` overtake each other. A node whose process is gone refuses connections as long as the path
 * to it is open.
 */
export class SimulatedNetwork {
  readonly #scheduler: Scheduler;
  readonly #random: Random;
  readonly #promptKind: number | null;
  readonly #ends = new Map<NodeId, SimulatedTransport>();
  readonly #cut = new Set<string>();
  /** Paths whose target refuses connections though its process runs. */
  readonly #refused = new Set<string>();
  /** Last trouble that connections bear without changing their state. */
  #disturbedAt = 0;
  readonly #connections = new Map<string, Connection>();
  readonly #nodes = new Set<NodeId>();
  #weather: NetworkWeather = FAIR_WEATHER;
  /** Connections refused by a process that runs. */
  refusals = 0;

  /**
   * Frames of the kind `promptKind` take the least delay, and so draw no random number. That is for
   * periodic frames: their rate must not change what a seed does to all other frames.
   */
  constructor(scheduler: Scheduler, random: Random, promptKind: number | null = null) {
    this.#promptKind = promptKind;
    this.#scheduler = scheduler;
    this.#random = random;
  }

  get weather(): NetworkWeather {
    return this.#weather;
  }
  set weather(weather: NetworkWeather) {
    this.#disturbedAt = this.#scheduler.now;
    this.#weather = weather;
  }

  /** Whether frames get from one node to another now. */
  reaches(from: NodeId, to: NodeId): boolean {
    return this.#ends.get(from)?.states.get(to) === 'up' && !this.#isCut(from, to);
  }

  /** Since when two nodes reach each other both ways and lose nothing; null: they don't. */
  connectedSince(a: NodeId, b: NodeId): number | null {
    const { lose, reorder } = this.#weather;
    const [there, back] = [this.#ends.get(a), this.#ends.get(b)];
    const up = there?.states.get(b) === 'up' && back?.states.get(a) === 'up';
    if (!up || lose > 0 || reorder > 0 || this.#isCut(a, b) || this.#isCut(b, a)) return null;
    return Math.max(this.#disturbedAt, there.changedAt.get(b) ?? 0, back.changedAt.get(a) ?? 0);
  }

  /** Makes a node known, whether its process runs or not. */
  introduce(node: NodeId): void {
    this.#nodes.add(node);
  }

  /** Whether a question can go there and the answer come back. */
  isOpen(from: NodeId, to: NodeId): boolean {
    return !this.#isCut(from, to) && !this.#isCut(to, from) && !this.#refused.has(`${from}>${to}`);
  }

  /** A node's process starts. Without `admission` it lets everybody in and is let in everywhere. */
  attach(node: NodeId, process: SimulatedProcess, admission: Admission | null = null): PeerTransport {
    const end = new SimulatedTransport(this, node, process, admission);
    this.#ends.set(node, end);
    this.noticeSoon();
    return end;
  }

  /** A node's process is gone: its connections break, frames on the way to and from it are lost. */
  detach(node: NodeId): void {
    this.#ends.delete(node);
    for (const [key, connection] of this.#connections) {
      if (key.startsWith(`${node}>`) || key.includes(`>${node}/`)) this.#break(connection);
    }
    this.noticeSoon();
  }

  /** Frames from one node to another vanish from now on. */
  cut(from: NodeId, to: NodeId): void {
    this.#cut.add(`${from}>${to}`);
    this.#scheduler.after(DOWN_AFTER_MILLISECONDS, 'world', null, () => this.#notice());
  }

  /**
   * One node's connections to another break and are refused from now on, though the other's process
   * runs.
   */
  refuse(from: NodeId, to: NodeId): void {
    this.#refused.add(`${from}>${to}`);
    this.#breakPath(from, to);
    this.noticeSoon();
  }

  /** All paths are open again; what was on the way while they were cut stays lost. */
  heal(): void {
    this.#disturbedAt = this.#scheduler.now;
    this.#cut.clear();
    this.#refused.clear();
    this.noticeSoon();
  }

  /** Breaks the connections between two nodes once: frames on the way are lost. */
  reset(a: NodeId, b: NodeId): void {
    this.#disturbedAt = this.#scheduler.now;
    this.#breakPath(a, b);
    this.#breakPath(b, a);
  }

  /** A node breaks its connections with another one, and both dial again when they notice it. */
  redial(from: NodeId, to: NodeId): void {
    this.reset(from, to);
    for (const [node, other] of [
      [from, to],
      [to, from],
    ] as const) {
      const end = this.#ends.get(node);
      const notices = node === from || !this.#isCut(from, to);
      if (notices && end?.states.get(other) === 'up') this.#setState(end, other, 'down');
    }
    this.noticeSoon();
  }

  /** @internal */
  send(end: SimulatedTransport, to: NodeId, channel: Channel, parts: readonly Uint8Array[]): boolean {
    if (end.process.dead || (end.states.get(to) ?? 'down') !== 'up') return false;
    const frame = concatenate(parts);
    const connection = this.#connection(end.node, to, channel);
    if (connection.queuedBytes > QUEUE_BYTES_MAX) return false;
    this.#scheduler.note(frame.length);
    if (this.#isCut(end.node, to)) return true;
    const raft = mayBeLost(frame);
    const { weather } = this;
    if (raft && weather.lose > 0 && this.#random.chance(weather.lose)) return true;
    const isPrompt = frame[0] === this.#promptKind;
    const delay = isPrompt ? weather.delayMin : this.#random.between(weather.delayMin, weather.delayMax);
    const arrival = Math.max(this.#scheduler.now + delay, connection.lastArrival);
    connection.lastArrival = arrival;
    this.#deliver(connection, end.node, to, channel, frame, arrival);
    if (raft && weather.duplicate > 0 && this.#random.chance(weather.duplicate)) {
      this.#deliver(connection, end.node, to, channel, frame, arrival + this.#random.between(0, 300));
    }
    return true;
  }

  #deliver(
    connection: Connection,
    from: NodeId,
    to: NodeId,
    channel: Channel,
    frame: Uint8Array,
    arrival: number,
  ): void {
    const receiver = this.#ends.get(to);
    if (receiver === undefined) return;
    const { generation } = connection;
    const late =
      mayBeLost(frame) && this.weather.reorder > 0 && this.#random.chance(this.weather.reorder)
        ? this.#random.between(0, 200)
        : 0;
    connection.queuedBytes += frame.length;
    const wait = arrival + late - this.#scheduler.now;
    this.#scheduler.after(wait, 'frame', receiver.process, () => {
      if (connection.generation !== generation) return;
      connection.queuedBytes -= frame.length;
      if (this.#isCut(from, to) || this.#ends.get(to) !== receiver) return;
      for (const handler of receiver.frameHandlers) handler(from, channel, frame);
    });
  }

  #breakPath(from: NodeId, to: NodeId): void {
    for (const [key, connection] of this.#connections) {
      if (key.startsWith(`${from}>${to}/`)) this.#break(connection);
    }
  }

  #break(connection: Connection): void {
    connection.generation += 1;
    connection.queuedBytes = 0;
    connection.lastArrival = 0;
  }

  #connection(from: NodeId, to: NodeId, channel: Channel): Connection {
    const key = `${from}>${to}/${channel}`;
    let connection = this.#connections.get(key);
    if (connection === undefined) {
      connection = { lastArrival: 0, queuedBytes: 0, generation: 0 };
      this.#connections.set(key, connection);
    }
    return connection;
  }

  #isCut(from: NodeId, to: NodeId): boolean {
    return this.#cut.size > 0 && this.#cut.has(`${from}>${to}`);
  }

  noticeSoon(): void {
    this.#scheduler.after(NOTICE_MILLISECONDS, 'world', null, () => this.#notice());
  }

  /** Every node learns what became of its connections. */
  #notice(): void {
    for (const end of this.#ends.values()) {
      for (const other of this.#nodes) {
        if (other === end.node) continue;
        const state = this.#stateOf(end.node, other);
        if (end.states.get(other) !== state) this.#setState(end, other, state);
      }
    }
  }

  #setState(end: SimulatedTransport, other: NodeId, state: PeerState): void {
    end.states.set(other, state);
    if (state === 'refused' && this.#ends.has(other)) this.refusals += 1;
    end.changedAt.set(other, this.#scheduler.now);
    this.#scheduler.soon('frame', end.process, () => {
      for (const handler of end.stateHandlers) handler(other, state);
    });
  }

  /** A node is let in when its boot number is durable on the other side. */
  #isAdmitted(from: NodeId, to: NodeId): boolean {
    const [end, other] = [this.#ends.get(from), this.#ends.get(to)];
    if (end === undefined || other === undefined || end.admission === null || other.admission === null) {
      return true;
    }
    if (end.admission.knows?.(to) === false || other.admission.knows?.(from) === false) return false;
    const { bootNumber } = end.admission;
    const { admit } = other.admission;
    if (!end.admittedBy.has(other)) {
      end.admittedBy.set(other, false);
      this.#scheduler.soon('frame', other.process, () => {
        void admit(from, bootNumber).then((admitted) => {
          end.admittedBy.set(other, admitted);
          this.#notice();
        });
      });
    }
    return end.admittedBy.get(other) === true;
  }

  #stateOf(from: NodeId, to: NodeId): PeerState {
    if (this.#isCut(from, to)) return 'down';
    if (this.#ends.has(to) && !this.#refused.has(`${from}>${to}`)) {
      return this.#isAdmitted(from, to) ? 'up' : 'down';
    }
    // A refusal has to find its way back.
    return this.#isCut(to, from) ? 'down' : 'refused';
  }
}

/**
 * Frames whose loss, doubling or lateness the protocol must bear also while their connection lasts.
 */
function mayBeLost(frame: Uint8Array): boolean {
  return frame[0] === FRAME_RAFT || frame[0] === FRAME_HEARTBEAT;
}

function concatenate(parts: readonly Uint8Array[]): Uint8Array {
  let length = 0;
  for (const part of parts) length += part.length;
  const frame = new Uint8Array(length);
  let at = 0;
  for (const part of parts) {
    frame.set(part, at);
    at += part.length;
  }
  return frame;
}
