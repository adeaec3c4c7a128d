import type { Clock, NodeId, PeerTransport } from '@seriatim/multiraft';
import { ManualClock } from '../../../../testkit/test/support/manual-clock.ts';
import { NodeClock, type SavedTime } from '../../../src/node/clock/node-clock.ts';

const START = 1_800_000_000_000;

/** A machine with a node's clock, and nothing else of the node. */
export class ClockNode {
  /** How far the wall clock and the monotonic clock are ahead of the true time. */
  wallError = 0;
  monotonicError = 0;
  saved: SavedTime | null = null;
  newestStamp: number | null = null;
  isTrusted = false;
  readonly warnings: string[] = [];
  readonly id: NodeId;
  clock!: NodeClock;
  isUp = false;
  #onFrame: Parameters<PeerTransport['onFrame']>[0][] = [];
  #onPeerState: Parameters<PeerTransport['onPeerState']>[0][] = [];
  readonly #cluster: ClockCluster;

  constructor(cluster: ClockCluster, id: number) {
    this.#cluster = cluster;
    this.id = id as NodeId;
  }

  /** How far the node's time is ahead of the true time. */
  get error(): number {
    return this.clock.wallTime() - this.#cluster.now;
  }

  hear(from: NodeId, frame: Uint8Array): void {
    for (const handler of this.#onFrame) handler(from, 'control', frame);
  }

  #see(peer: NodeId, state: 'up' | 'refused'): void {
    for (const handler of this.#onPeerState) handler(peer, state);
  }

  async start(): Promise<void> {
    this.#onFrame = [];
    this.#onPeerState = [];
    const cluster = this.#cluster;
    const others = () => cluster.nodes.filter((other) => other !== this);
    const peers = () => others().map(({ id }) => id);
    const isCurrent = (): boolean => this.isUp && this.clock === started;
    const clock: Clock = {
      now: () => cluster.time.now() + this.monotonicError,
      wallTime: () => cluster.now + this.wallError,
      after: (milliseconds, run) => cluster.time.after(milliseconds, () => isCurrent() && run()),
      soon: (run) => cluster.time.soon(run),
    };
    const links: PeerTransport = {
      send: (to, _channel, parts) => {
        const other = others().find(({ id, isUp }) => id === to && isUp && !cluster.isSilent);
        other?.hear(this.id, Buffer.concat(parts));
        return other !== undefined;
      },
      onFrame: (handler) => {
        this.#onFrame.push(handler);
      },
      onPeerState: (handler) => {
        this.#onPeerState.push(handler);
      },
      drain: (drained) => drained(),
    };
    const started: NodeClock = new NodeClock({
      node: this.id,
      clock,
      links,
      isTrusted: this.isTrusted,
      log: { info: () => {}, warn: (...parts: unknown[]) => void this.warnings.push(`${parts.at(-1)}`) },
      members: { peers, votingPeers: peers },
    });
    this.clock = started;
    this.isUp = true;
    const save = async (time: SavedTime): Promise<void> => {
      this.saved = time;
    };
    await started.start({ saved: this.saved, newestStamp: this.newestStamp, save });
    for (const other of others().filter(({ isUp }) => isUp)) {
      other.#see(this.id, 'up');
      this.#see(other.id, 'up');
    }
  }

  kill(): void {
    this.isUp = false;
    for (const other of this.#cluster.nodes) if (other.isUp) other.#see(this.id, 'refused');
  }
}

/** The clocks of some nodes, and the true time. */
export class ClockCluster {
  readonly time: ManualClock = new ManualClock();
  readonly nodes: ClockNode[];
  /** True: all frames are lost. */
  isSilent = false;

  constructor(count: number) {
    this.nodes = Array.from({ length: count }, (_, at) => new ClockNode(this, at + 1));
  }

  /** The true time. */
  get now(): number {
    return START + this.time.now();
  }

  async start(): Promise<this> {
    for (const node of this.nodes) await node.start();
    return this;
  }

  async add(): Promise<ClockNode> {
    const node = new ClockNode(this, this.nodes.length + 1);
    this.nodes.push(node);
    await node.start();
    return node;
  }

  /** Lets time pass, and lets the nodes store their time. */
  async pass(milliseconds: number): Promise<void> {
    this.time.advance(milliseconds);
    await new Promise(setImmediate);
  }
}
