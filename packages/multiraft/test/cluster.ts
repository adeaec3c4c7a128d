import type { Configuration, Entry, ReplicaId } from '@seriatim/raft';
import {
  PlainDisk,
  PlainLogStore,
  Random,
  Scheduler,
  SimulatedNetwork,
  SimulatedProcess,
} from '@seriatim/testkit';
import { defaultHostConfig } from '../src/host-config.ts';
import { MultiRaft } from '../src/multi-raft.ts';
import {
  FRAME_RAFT,
  type Leadership,
  type NodeId,
  type PeerTransport,
  type RecoveredShard,
  type ShardId,
  type StateMachine,
} from '../src/ports.ts';
import type { Fate, Shard } from '../src/types.ts';

export const NODES = [1, 2, 3] as NodeId[];
export const SHARD = 1 as ShardId;
export const CACHE_BYTES = 60_000;

/** Keeps the commands; `poison` throws, as a command of an unknown version would. */
export class Words implements StateMachine {
  words: string[] = [];
  /** Entries kept for readers until they are released. */
  kept: Entry[] = [];
  restored = 0;
  leadership: Leadership | null = null;
  prepareTransfer?: (ready: () => void) => () => void;
  apply(entries: readonly Entry[]): void {
    this.kept.push(...entries);
    for (const { type, data } of entries) {
      if (type !== 'command') continue;
      const word = Buffer.from(data).toString();
      if (word === 'poison') throw new Error('a command of version 9');
      this.words.push(word);
    }
  }
  image(): Iterable<Uint8Array> {
    return [Buffer.from(JSON.stringify(this.words))];
  }
  restore(chunks: Iterable<Uint8Array>): void {
    this.restored += 1;
    this.words = JSON.parse(Buffer.concat([...chunks]).toString()) as string[];
  }
  release(index: number): void {
    this.kept = this.kept.filter((entry) => entry.index > index);
  }
  describe(): null {
    return null;
  }
  onLeadership(leadership: Leadership): void {
    this.leadership = leadership;
  }
}

export interface Node {
  readonly process: SimulatedProcess;
  readonly host: MultiRaft;
  readonly machines: Map<ShardId, Words>;
  readonly faults: string[];
  frames: number;
  /** Frames with messages of shards. */
  raftFrames: number;
  bulkFrames: number;
}

export interface ClusterOptions {
  /** Shards (1). */
  readonly shards?: number;
  /** Draws other election timeouts. */
  readonly seed?: number;
  readonly quiescenceMilliseconds?: number;
  /** The host to run, when it is not the one of the sources. */
  readonly MultiRaft?: typeof MultiRaft;
}

/** Three nodes on a simulated network; shard s has replica s * 10 + n on node n. */
export class Cluster {
  readonly scheduler = new Scheduler();
  readonly network = new SimulatedNetwork(this.scheduler, new Random('network'));
  readonly disks = new Map(NODES.map((id) => [id, new PlainDisk()]));
  readonly nodes = new Map<NodeId, Node>();
  readonly shards: ShardId[];

  /** Milliseconds that a node's flushes take, when not about one. */
  readonly flushMilliseconds = new Map<NodeId, number>();
  /**
   * Nodes whose next start finds no sound image: what is left is the log behind it, or nothing but
   * where it ended.
   */
  readonly lostStates = new Map<NodeId, 'log' | 'end'>();
  /** Milliseconds until the store gives an image. */
  imageMilliseconds = 0;
  readonly #options: ClusterOptions;
  #starts = 0;

  constructor(options: ClusterOptions = {}) {
    this.#options = options;
    this.shards = Array.from({ length: options.shards ?? 1 }, (_, n) => (n + 1) as ShardId);
    for (const id of NODES) this.network.introduce(id);
  }

  static async started(options: ClusterOptions = {}): Promise<Cluster> {
    const cluster = new Cluster(options);
    for (const id of NODES) await cluster.start(id);
    await cluster.run(4_000);
    return cluster;
  }

  async start(id: NodeId): Promise<void> {
    const process = new SimulatedProcess(this.scheduler, id, 1);
    const random = new Random(
      `node/${id}${this.#options.seed ?? ''}${'+'.repeat(this.#starts++ / NODES.length)}`,
    );
    const disk = this.disks.get(id) as PlainDisk;
    const store = new PlainLogStore({
      clock: process.clock,
      disk,
      flushMilliseconds: () => this.flushMilliseconds.get(id) ?? random.between(0.5, 1),
      checkpointEntries: 50,
      keptEntries: 5,
    });
    const image = store.image.bind(store);
    store.image = async (shard) => {
      const { imageMilliseconds: wait } = this;
      if (wait > 0) await new Promise<void>((resolve) => process.clock.after(wait, resolve));
      return image(shard);
    };
    const faults: string[] = [];
    const network = this.network.attach(id, process);
    const counted: Node = {
      process,
      faults,
      frames: 0,
      raftFrames: 0,
      bulkFrames: 0,
      machines: new Map(),
      host: null as unknown as MultiRaft,
    };
    const transport: PeerTransport = {
      send: (to, channel, parts) => {
        counted.frames += 1;
        if (channel === 'bulk') counted.bulkFrames += 1;
        if (parts[0]?.[0] === FRAME_RAFT) counted.raftFrames += 1;
        return network.send(to, channel, parts);
      },
      onFrame: (handler) => network.onFrame(handler),
      onPeerState: (handler) => network.onPeerState(handler),
      drain: (drained) => network.drain(drained),
    };
    const Host = this.#options.MultiRaft ?? MultiRaft;
    const host = new Host({
      node: id,
      clock: process.clock,
      transport,
      store,
      random: () => random.next(),
      // Old entries leave memory at once, so that what a follower lacks comes from the store or as
      // an image.
      config: {
        ...defaultHostConfig,
        cacheBytesMax: CACHE_BYTES,
        quiescenceMilliseconds: this.#options.quiescenceMilliseconds ?? 500,
      },
      onShardFault: (shard, error) => faults.push(`${shard}: ${error.message}`),
    });
    const node = Object.assign(counted, { host });
    this.nodes.set(id, node);
    for (const shard of this.shards) {
      const stateMachine = new Words();
      node.machines.set(shard, stateMachine);
      const found = store.recovered().find((one) => one.shard === shard) ?? null;
      const left = this.lostStates.get(id);
      const recovered = left !== undefined && found !== null ? withoutState(found, left) : found;
      const voters = NODES.map((other) => replicaOf(shard, other));
      const initial: Configuration = { voters, outgoing: [], learners: [], learnersNext: [] };
      const locate = (replica: ReplicaId): NodeId => (replica % 10) as NodeId;
      const replica = replicaOf(shard, id);
      await host.open({ shard, replica, stateMachine, initial, locate, recovered, followersRead: true });
    }
  }

  kill(id: NodeId): void {
    this.nodes.get(id)?.process.kill();
    this.nodes.delete(id);
    this.network.detach(id);
  }

  run(milliseconds: number): Promise<void> {
    return this.scheduler.run(this.scheduler.now + milliseconds);
  }

  leader(shard = SHARD): { id: NodeId; node: Node; shard: Shard } {
    for (const [id, node] of this.nodes) {
      const replica = node.host.get(shard);
      if (replica?.leadsForSure()) return { id, node, shard: replica };
    }
    throw new Error('no leader');
  }

  followers(shard = SHARD): { id: NodeId; node: Node; shard: Shard }[] {
    const { id: leader } = this.leader(shard);
    return [...this.nodes].flatMap(([id, node]) => {
      const replica = node.host.get(shard);
      return id === leader || replica === undefined ? [] : [{ id, node, shard: replica }];
    });
  }

  words(id: NodeId, shard = SHARD): string[] {
    return this.nodes.get(id)?.machines.get(shard)?.words ?? [];
  }

  /** Proposes to the leader and runs until the fate is known. */
  async write(word: string, shard = SHARD): Promise<Fate | null> {
    let fate: Fate | null = null;
    this.leader(shard).shard.propose(Buffer.from(word), (settled) => {
      fate = settled;
    });
    for (let n = 0; n < 200 && fate === null; n += 1) await this.run(5);
    return fate;
  }
}

function withoutState(found: RecoveredShard, left: 'log' | 'end'): RecoveredShard {
  const lostTo = left === 'log' ? found.image : (found.entries.at(-1) ?? found.image);
  if (lostTo === null) throw new Error('the whole log is there: no state is lost');
  return { ...found, image: null, lostTo, entries: left === 'log' ? found.entries : [] };
}

export function replicaOf(shard: ShardId, node: NodeId): ReplicaId {
  return (shard * 10 + node) as ReplicaId;
}
