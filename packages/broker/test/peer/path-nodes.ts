import type { Channel, Clock, NodeId, PeerState, PeerTransport } from '@seriatim/multiraft';
import { SimulatedNetwork } from '../../../testkit/src/simulation/network.ts';
import { Random } from '../../../testkit/src/simulation/random.ts';
import { Scheduler } from '../../../testkit/src/simulation/scheduler.ts';
import { SimulatedProcess } from '../../../testkit/src/simulation/simulated-process.ts';
import { PeerPaths } from '../../src/peer/peer-paths.ts';

interface PathNode {
  readonly paths: PeerPaths;
  /** Its direct links. */
  readonly links: PeerTransport;
  readonly process: SimulatedProcess;
  /** What its handlers got, as `PEER STATE` and `PEER CHANNEL TEXT`. */
  readonly events: string[];
  /** Its log, as `EVENT PEER`. */
  readonly logged: string[];
}

/** Nodes that have only paths, on a simulated network. Each begins with the boot number 5. */
export class PathNodes {
  readonly scheduler = new Scheduler();
  readonly network = new SimulatedNetwork(this.scheduler, new Random('paths'));
  members: NodeId[];
  /** The boot numbers that a detour asked a node to admit. It refuses those below 5. */
  readonly asked = new Set<number>();
  /** True: the link accepts this frame, and loses it. */
  loses: (from: number, to: number, frame: Buffer) => boolean = () => false;
  readonly #electionTimeoutMilliseconds: number;
  /** The timers of a node wait until this time, while it already reads frames. */
  readonly #timersWaitUntil = new Map<number, number>();
  readonly #nodes = new Map<number, PathNode>();

  constructor(count: number, electionTimeoutMilliseconds = 1_000) {
    this.#electionTimeoutMilliseconds = electionTimeoutMilliseconds;
    this.members = Array.from({ length: count }, (_, at) => (at + 1) as NodeId);
  }

  /** Resolves when all links are steady. The nodes do not tick at the same moments. */
  static async connected(count = 3, electionTimeoutMilliseconds = 1_000): Promise<PathNodes> {
    const nodes = new PathNodes(count, electionTimeoutMilliseconds);
    for (const id of nodes.members) {
      nodes.start(id, 5);
      await nodes.pass(70);
    }
    await nodes.pass(3 * electionTimeoutMilliseconds);
    for (const id of nodes.members) nodes.takeEvents(id);
    return nodes;
  }

  start(id: number, bootNumber: number): void {
    const node = id as NodeId;
    const process = new SimulatedProcess(this.scheduler, id, 1);
    this.network.introduce(node);
    const links = this.network.attach(node, process);
    const states = new Map<NodeId, PeerState>();
    links.onPeerState((peer, state) => states.set(peer, state));
    const logged: string[] = [];
    const paths = new PeerPaths({
      node,
      clock: this.#clockOf(id, process.clock),
      electionTimeoutMilliseconds: this.#electionTimeoutMilliseconds,
      links: {
        send: (to, channel, parts) =>
          this.loses(id, to, Buffer.concat(parts)) || links.send(to, channel, parts),
        onFrame: (handler) => links.onFrame(handler),
        onPeerState: (handler) => links.onPeerState(handler),
        reset: (peer) => this.network.redial(id as NodeId, peer),
        drain: (drained) => links.drain(drained),
        peerState: (peer) => states.get(peer) ?? 'down',
      },
      peers: () => this.members.filter((peer) => peer !== node),
      bootNumber: () => bootNumber,
      admit: async (_peer, boot) => {
        this.asked.add(boot);
        return boot < 5 ? 'an old copy' : null;
      },
      log: (event, { peer }) => logged.push(`${event} ${peer}`),
    });
    const events: string[] = [];
    paths.onPeerState((peer, state) => events.push(`${peer} ${state}`));
    paths.onFrame((peer, channel, frame) => events.push(`${peer} ${channel} ${Buffer.from(frame)}`));
    this.#nodes.set(id, { paths, links, process, events, logged });
  }

  /** Pauses a node. It then reads frames for `frameMilliseconds` before its timers run. */
  pause(id: number, milliseconds: number, frameMilliseconds = 0): void {
    this.node(id).process.pause(milliseconds);
    this.#timersWaitUntil.set(id, this.scheduler.now + milliseconds + frameMilliseconds);
  }

  /** The connections of one node to another break, and are back after 20 ms. */
  async breakOnce(from: number, to: number): Promise<void> {
    this.network.refuse(from as NodeId, to as NodeId);
    await this.pass(20);
    this.network.heal();
  }

  kill(id: number): void {
    this.node(id).process.kill();
    this.network.detach(id as NodeId);
  }

  node(id: number): PathNode {
    return this.#nodes.get(id) as PathNode;
  }

  cut(one: number, other: number): void {
    this.network.cut(one as NodeId, other as NodeId);
    this.network.cut(other as NodeId, one as NodeId);
  }

  send(from: number, to: number, channel: Channel, text: string): boolean {
    return this.node(from).paths.send(to as NodeId, channel, [Buffer.from(text)]);
  }

  via(from: number, to: number): number | null {
    return this.node(from).paths.via(to as NodeId);
  }

  state(from: number, to: number): PeerState {
    return this.node(from).paths.peerState(to as NodeId);
  }

  takeEvents(id: number): string[] {
    return this.node(id).events.splice(0);
  }

  pass(milliseconds: number): Promise<void> {
    return this.scheduler.run(this.scheduler.now + milliseconds);
  }

  #clockOf(id: number, clock: Clock): Clock {
    const runInTurn = (run: () => void): void => {
      const wait = (this.#timersWaitUntil.get(id) ?? 0) - this.scheduler.now;
      if (wait > 0) clock.after(wait, run);
      else run();
    };
    return { ...clock, after: (milliseconds, run) => clock.after(milliseconds, () => runInTurn(run)) };
  }
}
