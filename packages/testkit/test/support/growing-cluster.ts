import { defaultHostConfig, type NodeId, type Shard, type ShardId } from '@seriatim/multiraft';
import type { ReplicaId } from '@seriatim/raft';
import { Directory } from '../../src/simulation/directory.ts';
import { SimulatedNetwork } from '../../src/simulation/network.ts';
import { DiskStorage } from '../../src/simulation/node-storage.ts';
import { Random } from '../../src/simulation/random.ts';
import { Scheduler } from '../../src/simulation/scheduler.ts';
import { ShardObserver } from '../../src/simulation/shard-observer.ts';
import { SimulatedDisk } from '../../src/simulation/simulated-disk.ts';
import { SimulatedNode } from '../../src/simulation/simulated-node.ts';
import { encodeWrite } from '../../src/simulation/toy-state-machine.ts';

export const SHARD = 1 as ShardId;
export const ENTRY_BYTES = 2_000;
const VOTERS = [1, 2, 3] as NodeId[];
export const NEW = 4 as NodeId;

/** Three voters with real stores on simulated disks, and a new node. Node 1 leads at first. */
export class GrowingCluster {
  readonly scheduler = new Scheduler();
  readonly network = new SimulatedNetwork(this.scheduler, new Random('network'));
  readonly shards: readonly ShardId[];
  /** Bytes sent to the new node on the bulk channel. */
  sentBytes = 0;
  readonly #nodes: SimulatedNode[] = [];
  readonly #directory = new Directory();
  #violation: Error | null = null;
  #writes = 0;

  constructor(catchUpBytesPerSecondMax: number, shards: number) {
    const { scheduler, network } = this;
    const directory = this.#directory;
    const onBug = (error: Error): void => {
      this.#violation ??= error;
    };
    this.shards = Array.from({ length: shards }, (_, n) => (n + 1) as ShardId);
    for (const shard of this.shards) directory.create(shard, VOTERS);
    const observers = this.shards.map(
      (one) => new ShardObserver(one, directory.firstConfiguration(one), onBug),
    );
    const observer = (shard: ShardId): ShardObserver => observers[shard - 1] as ShardObserver;
    const limits = { catchUpBytesPerSecondMax, appendBytesMax: 8_192, cacheBytesMax: 16_384 };
    const config = { ...defaultHostConfig, ...limits };
    const shared = { scheduler, network, directory, config, observer, onBug, nodes: this.#nodes };
    for (const id of [...VOTERS, NEW]) {
      const random = new Random(id);
      const disk = new SimulatedDisk(scheduler, random.fork('disk'));
      const storage = new DiskStorage(disk, random.fork('storage'), id);
      this.#nodes.push(
        new SimulatedNode({ ...shared, id, disk, storage, random, reusesFiles: true, onReplaced() {} }),
      );
    }
    const send = network.send.bind(network);
    network.send = (end, to, channel, parts) => {
      const isSent = send(end, to, channel, parts);
      if (isSent && to === NEW && channel === 'bulk')
        for (const { length } of parts) this.sentBytes += length;
      return isSent;
    };
  }

  async start(): Promise<void> {
    for (const node of this.#nodes) node.start();
    await this.run(5_000);
    for (const shard of this.shards) this.leader(shard).transfer(this.replica(1, shard));
    await this.run(500);
  }

  node(id: number): SimulatedNode {
    return this.#nodes[id - 1] as SimulatedNode;
  }

  replica(id: number, shard = SHARD): ReplicaId {
    return this.#directory.ofShard(shard).find(({ node }) => node === id)?.replica as ReplicaId;
  }

  leader(shard = SHARD): Shard {
    const leader = this.#nodes.find((node) => node.machine(shard)?.leads)?.host?.get(shard);
    if (leader === undefined) throw new Error('no leader');
    return leader;
  }

  async run(milliseconds: number): Promise<void> {
    await this.scheduler.run(this.scheduler.now + milliseconds);
    if (this.#violation !== null) throw this.#violation;
  }

  /** Writes `count` entries to each shard, 20 ms apart. */
  async write(count: number): Promise<void> {
    for (let n = 0; n < count; n += 1) {
      for (const shard of this.shards)
        this.leader(shard).propose(encodeWrite(++this.#writes, ENTRY_BYTES), () => {});
      await this.run(20);
    }
  }

  retain(kept: number): void {
    for (const shard of this.shards) for (const node of this.#nodes) node.retain(shard, kept);
  }

  addLearners(): void {
    for (const shard of this.shards) {
      const { replica } = this.#directory.add(shard, NEW);
      const voters = VOTERS.map((id) => this.replica(id, shard));
      this.leader(shard).change({ voters, learners: [replica] }, () => {});
    }
    void this.node(NEW).follow();
  }

  /** Whether a node has the same states as node 2. */
  isLevel(id: number): boolean {
    return this.shards.every((one) => this.node(id).machine(one)?.hash === this.node(2).machine(one)?.hash);
  }

  /** Runs until a node is level, and returns the seconds that this took. */
  async catchUp(id: number): Promise<number> {
    for (let tenths = 0; tenths < 6_000; tenths += 1) {
      if (this.isLevel(id)) return tenths / 10;
      await this.run(100);
    }
    throw new Error(`node ${id} does not catch up`);
  }
}
