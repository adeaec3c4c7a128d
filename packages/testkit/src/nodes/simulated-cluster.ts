import * as broker from '@seriatim/broker/internal';
import type { NodeId, Shard, ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { Message } from '@seriatim/raft';
import type { StorageConfig } from '@seriatim/storage';
import { SimulatedNetwork } from '../simulation/network.ts';
import { DiskStorage, FREE_SPACE } from '../simulation/node-storage.ts';
import type { Random } from '../simulation/random.ts';
import { Scheduler } from '../simulation/scheduler.ts';
import { SimulatedDisk } from '../simulation/simulated-disk.ts';
import { SimulatedFileSystem } from '../simulation/simulated-file-system.ts';
import { SimulatedProcess } from '../simulation/simulated-process.ts';
import { configOf, type ReachedNode, reach } from './node-addresses.ts';
import { SimulatedIndex } from './simulated-index.ts';
import { TermWatch } from './term-watch.ts';

/** Two starts in three compress even entries that grow by it. So logs have both forms. */
const COMPRESS_EVERYTHING = { blockBytes: 64, compressedBytesMin: 0, compressedPercentMax: 10_000 };
/** A node that has joined its cluster. */
export interface ServingNode extends broker.OpenNode, ReachedNode {}

/** Changes to limits that a node has no settings for. */
export interface Tuning {
  readonly raft?: { readonly tickMilliseconds: number };
  readonly storage?: Partial<StorageConfig>;
}

/** The feature level of the previous release. It is the lowest at which a cluster runs. */
export const PREVIOUS_LEVEL: number = broker.FLOOR_LEVEL;

/** Whole nodes with the production wiring, on simulated disks and a simulated network. */
export class SimulatedCluster {
  readonly scheduler: Scheduler = new Scheduler();
  readonly network: SimulatedNetwork;
  readonly processes: Map<NodeId, SimulatedProcess> = new Map();
  readonly nodes: Map<NodeId, ServingNode> = new Map();
  /** Errors that no node should have had. */
  readonly faults: string[] = [];
  readonly terms: TermWatch = new TermWatch((fault) => this.faults.push(fault));
  readonly events: string[] = [];
  /** These nodes send no beacons and pass no frames on, so their cut links have no detour. */
  readonly withoutDetours: Set<NodeId> = new Set();
  /** Nodes that start now register with this feature level. A new cluster begins at it. */
  olderLevel: number | undefined;
  /** Further ports for the nodes that start now. */
  ports: Pick<Parameters<typeof broker.openNode>[2], 'onClock' | 'watchState'> = {};
  /** Gives a node that starts now a memory budget. */
  gaugeOf: (node: NodeId, process: SimulatedProcess) => broker.MemoryGauge | undefined = () => undefined;
  /** Gives the milliseconds for which a node holds back its next answer to a peer's call. */
  answerDelay: () => number = () => 0;
  readonly #random: Random;
  readonly #disks = new Map<NodeId, SimulatedDisk>();
  readonly #indexes = new Map<NodeId, SimulatedIndex>();
  readonly #storages = new Map<NodeId, broker.NodeStorage>();
  readonly #clockErrors = new Map<NodeId, number>();
  readonly #tuning: Tuning;
  #starts = 0;

  constructor(random: Random, tuning: Tuning = {}) {
    this.#tuning = tuning;
    this.#random = random;
    this.network = new SimulatedNetwork(this.scheduler, random.fork('network'), broker.FRAME_BEACON);
  }

  /** Starts a node unless it runs. `peers` and `flags` are its settings. */
  start(node: NodeId, peers: readonly number[], flags: readonly string[] = []): void {
    if (this.processes.has(node)) return;
    const process = new SimulatedProcess(this.scheduler, ++this.#starts, 1, this.#clockErrors.get(node));
    this.processes.set(node, process);
    this.note(`node ${node} starts`);
    const onFault = (error: Error): void => {
      const isExpected = error instanceof broker.NodeRemoved || error.message.includes('new replicas');
      if (!isExpected) this.faults.push(`node ${node}: ${error.stack}`);
      if (!process.dead) this.kill(node);
    };
    const loaded = configOf(node, peers, flags);
    // Less than the settings allow, so that the nodes trim their short meta logs.
    const config = {
      ...loaded,
      storage: { ...loaded.storage, segmentBytes: 256 },
      raft: { ...loaded.raft, ...this.#tuning.raft },
      freeSpace: FREE_SPACE,
    };
    const { signal } = new AbortController();
    this.#run(process, { config, clock: process.clock, log: this.#log(node), onFault, signal }).catch(
      onFault,
    );
  }

  /** Cuts the power of a node. */
  kill(node: NodeId): void {
    this.note(`node ${node} ends`);
    this.processes.get(node)?.kill();
    for (const running of [this.processes, this.nodes, this.#storages]) running.delete(node);
    this.network.detach(node);
    this.#disks.get(node)?.crash(this.#random.pick(['none', 'all', 'torn'] as const));
  }

  /** Kills a node, and gives it an empty disk. */
  erase(node: NodeId): void {
    this.kill(node);
    this.note(`node ${node} loses its disk`);
    this.#disks.delete(node);
  }

  /** Makes a node's wall clock wrong by so many milliseconds, also after a restart. */
  setClockError(node: NodeId, milliseconds: number): void {
    this.processes.get(node)?.jump(milliseconds - (this.#clockErrors.get(node) ?? 0));
    this.#clockErrors.set(node, milliseconds);
  }

  /** Of the replicas that believe that they lead, the one with the highest term. */
  leaderOf(shard: ShardId): { readonly node: NodeId; readonly replica: Shard } | undefined {
    const leaders = [...this.nodes.values()].flatMap(({ node, host }) => {
      const replica = host.get(shard);
      return replica?.status().role === 'leader' ? { node, replica } : [];
    });
    return leaders.sort((a, b) => b.replica.status().term - a.replica.status().term)[0];
  }

  /** Asks the leader of a shard to hand over to another replica. Returns its node if it agrees. */
  handOver(shard: ShardId, random: Random): NodeId | undefined {
    const leader = this.leaderOf(shard);
    if (leader === undefined || this.processes.get(leader.node)?.paused === true) return undefined;
    const { node, replica } = leader;
    const others = replica.status().configuration.voters.filter((voter) => voter !== replica.replica);
    return others.length > 0 && replica.transfer(random.pick(others)) === null ? node : undefined;
  }

  /** A replica misses Raft's messages for a while: those of the replica `from`, or else all. */
  deafen(node: NodeId, shard: ShardId, milliseconds: number, from?: number): void {
    const replica = this.nodes.get(node)?.host.get(shard) as { receive?(message: Message): void } | undefined;
    if (replica === undefined) return;
    const receive = replica.receive?.bind(replica);
    if (receive === undefined) throw new Error('a replica has no method "receive"');
    const until = this.scheduler.now + milliseconds;
    replica.receive = (message) => {
      if (this.scheduler.now >= until || message.from !== (from ?? message.from)) receive(message);
    };
  }

  disk(node: NodeId): SimulatedDisk {
    const disk =
      this.#disks.get(node) ??
      new SimulatedDisk(this.scheduler, this.#random.fork(this.#starts).fork('disk'));
    this.#disks.set(node, disk);
    return disk;
  }

  /** It stays when the node loses its disk, as it does when a node sets its data aside. */
  index(node: NodeId): SimulatedIndex {
    const index = this.#indexes.get(node) ?? new SimulatedIndex(this.#random.fork(`index ${node}`));
    this.#indexes.set(node, index);
    return index;
  }

  /** The segment files that a running node has of a shard. */
  segments(node: NodeId, shard: number): readonly { readonly firstIndex: number }[] {
    return this.#storages.get(node)?.store.segments.segments(shard as ShardId) ?? [];
  }

  note(event: string): void {
    this.events.push(`${Math.round(this.scheduler.now)} ${event}`);
  }

  /** Calls any serving node. Rejects with NOT_READY if there is none, or if it dies meanwhile. */
  async call<Answer>(run: (node: ServingNode, deadline: number) => Promise<Answer>): Promise<Answer> {
    const silence = new RefusalError('NOT_READY', 'no node answered');
    if (this.nodes.size === 0) throw silence;
    const node = this.#random.pick([...this.nodes.values()]);
    const late = this.scheduler.sleep(9_000).then(() => Promise.reject(silence));
    return Promise.race([run(node, node.process.clock.now() + 8_000), late]);
  }

  async #run(process: SimulatedProcess, options: broker.NodeOptions): Promise<void> {
    const node = options.config.nodeId as NodeId;
    const random = this.#random.fork(process.id);
    const disk = this.disk(node);
    const { nodeStore } = await new DiskStorage(disk, random, node, this.#tuning.storage).open(
      process,
      options.onFault,
    );
    const storage = new broker.NodeStorage('/data', nodeStore, new SimulatedFileSystem(disk, process));
    this.#storages.set(node, storage);
    const stops = new broker.StopList(() => {});
    const opened = await broker.openNode(options, stops, {
      ...this.ports,
      gauge: this.gaugeOf(node, process),
      storage,
      indexStore: this.index(node).open(process),
      indexTableCommandsMax: 1 + (process.id % 2),
      compression: process.id % 3 === 0 ? undefined : COMPRESS_EVERYTHING,
      olderLevel: this.olderLevel,
      program: { commit: '', pid: 10_000 },
      watchTerm: (ports) => this.terms.watch(ports),
      links: this.#links(node, process, storage),
      random: () => random.next(),
      token: () => `${random.next()}`,
      processToken: `process ${process.id}`,
    });
    if (!process.dead) this.nodes.set(node, { ...opened, ...reach(opened), process });
  }

  /** Like real links, these connect only nodes that know each other. */
  #links(node: NodeId, process: SimulatedProcess, storage: broker.NodeStorage): broker.Links {
    const { network } = this;
    const known = new Set<NodeId>();
    network.introduce(node);
    const transport = network.attach(node, process, {
      get bootNumber() {
        return storage.bootNumber;
      },
      admit: async (peer, boot) => (await storage.store.identity.notePeer(peer, boot)) !== 'older',
      knows: (peer) => known.has(peer),
    });
    const states = new Map<NodeId, ReturnType<broker.Links['peerState']>>();
    transport.onPeerState((peer, state) => states.set(peer, state));
    const send = transport.send.bind(transport);
    return Object.assign(transport, {
      send: (to, channel, parts) => {
        const delay = parts[0]?.[0] === broker.FRAME_REPLY ? this.answerDelay() : 0;
        if (delay > 0) {
          const frame = Buffer.concat(parts);
          process.clock.after(delay, () => send(to, channel, [frame]));
          return true;
        }
        const isForDetours = parts[0]?.[0] === broker.FRAME_BEACON || parts[0]?.[0] === broker.FRAME_DETOUR;
        return (isForDetours && this.withoutDetours.has(node)) || send(to, channel, parts);
      },
      formed: () => {},
      addPeer: (peer) => {
        known.add(peer);
        network.noticeSoon();
      },
      removePeer: (peer) => {
        known.delete(peer);
        network.noticeSoon();
      },
      reset: (peer) => network.redial(node, peer),
      peerState: (peer) => states.get(peer) ?? 'down',
      status: async (peer) => {
        await process.sleep(2);
        const other = this.#storages.get(peer);
        if (other === undefined || !network.isOpen(node, peer)) return { type: 'none', reason: 'silent' };
        return { type: 'answer', body: broker.statusFor(other, node) };
      },
    } satisfies Partial<broker.Links>);
  }

  #log(node: NodeId): broker.NodeOptions['log'] {
    const info = (...parts: unknown[]): void => this.note(`node ${node}: ${JSON.stringify(parts)}`);
    const error = ({ err }: { readonly err?: Error }, text: string): void =>
      void this.faults.push(`node ${node}: ${text} ${err?.stack}`);
    return { info, warn: info, error } as unknown as broker.NodeOptions['log'];
  }
}
