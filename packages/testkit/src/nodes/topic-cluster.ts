import { Cluster } from '@seriatim/client';
import { META_SHARD, type NodeId, type Shard, type ShardId } from '@seriatim/multiraft';
import { defaultStorageConfig } from '@seriatim/storage';
import type { Random } from '../simulation/random.ts';
import type { Scheduler } from '../simulation/scheduler.ts';
import type { SimulatedProcess } from '../simulation/simulated-process.ts';
import { type Cuts, clientPorts } from './cut-transport.ts';
import { SimulatedCluster, type Tuning } from './simulated-cluster.ts';

/** The topic that is written to. */
export const TOPIC = 'rounds';
/** Its subscription. */
export const SUBSCRIPTION = 'all';
export const PARTITIONS = 3;
const SUBSCRIPTION_SETTINGS = {
  // A message fails up to three times by itself, and a few times with its consumer. One that kills
  // each of its consumers is parked.
  maxDeliveries: 10,
  lease: 2_000,
  backoff: 5,
  backoffMax: 200,
};
const DISK_BYTES = 2 ** 40;
const POLL_MILLISECONDS = 100;
/** A cluster without faults must reach a goal in this time. */
const WAIT_MILLISECONDS_MAX = 120_000;

/** How a {@link TopicCluster} differs from three nodes with default settings. */
export interface TopicClusterOptions {
  readonly nodes?: number;
  readonly flags?: readonly string[];
  readonly tuning?: Tuning;
}

/** Whole simulated nodes with one topic and one subscription. */
export class TopicCluster {
  readonly world: SimulatedCluster;
  readonly scheduler: Scheduler;
  readonly ids: readonly NodeId[];
  /** Planned changes of a leader that have begun. */
  handOvers = 0;
  protected readonly random: Random;
  readonly #flags: readonly string[];
  #shards: readonly ShardId[] = [];

  constructor(random: Random, options: TopicClusterOptions = {}) {
    const { nodes = 3, flags = [], tuning = { storage: defaultStorageConfig } } = options;
    this.random = random;
    this.#flags = flags;
    this.world = new SimulatedCluster(random.fork('world'), tuning);
    this.scheduler = this.world.scheduler;
    this.ids = Array.from({ length: nodes }, (_, at) => (at + 1) as NodeId);
  }

  /** The shards of the topic, by partition. Empty until the cluster is formed. */
  get shards(): readonly ShardId[] {
    return this.#shards;
  }

  /** Lets time pass until the topic and the subscription exist, and the leaders are spread. */
  form(): Promise<void> {
    for (const node of this.ids) this.start(node);
    return this.finish(this.#form(), WAIT_MILLISECONDS_MAX);
  }

  /** Lets time pass until the work is done. Rejects if a node had an error. */
  async finish(work: Promise<unknown>, millisecondsMax: number): Promise<void> {
    await this.scheduler.finish(work, millisecondsMax);
    if (this.world.faults.length > 0) throw new Error(this.world.faults.join('\n'));
  }

  /** The options that connect a client of the SDK to the nodes. */
  clientPorts(random: Random, process?: SimulatedProcess, cuts?: () => Cuts): ReturnType<typeof clientPorts> {
    return clientPorts(this.world, this.ids, random, process, cuts);
  }

  /** Asks the leader of a shard to hand over to another replica. It may refuse. */
  handOver(shard: ShardId = this.anyShard()): void {
    if (this.world.handOver(shard, this.random) !== undefined) this.handOvers += 1;
  }

  protected start(node: NodeId): void {
    this.world.disk(node).capacityBytes = DISK_BYTES;
    this.world.start(node, this.ids, this.#flags);
  }

  protected anyShard(): ShardId {
    return this.random.pick([META_SHARD, ...this.#shards]);
  }

  protected leaderOf(shard: ShardId): { readonly node: NodeId; readonly replica: Shard } | undefined {
    return this.world.leaderOf(shard);
  }

  protected async until(what: string, holds: () => boolean): Promise<void> {
    const end = this.scheduler.now + WAIT_MILLISECONDS_MAX;
    while (!holds()) {
      if (this.scheduler.now > end) throw new Error(`timeout: ${what}`);
      await this.scheduler.sleep(POLL_MILLISECONDS);
    }
  }

  async #form(): Promise<void> {
    const states = () => this.ids.map((node) => this.world.nodes.get(node)?.state);
    await this.until('the cluster forms', () => states().every((state) => (state?.featureLevel ?? 0) > 0));
    const cluster = new Cluster({ ...this.clientPorts(this.random.fork('operator')), quiet: true });
    await cluster.admin.topics.create({ name: TOPIC, partitions: PARTITIONS, compress: 1 });
    await cluster.admin.subscriptions.create({
      topic: TOPIC,
      name: SUBSCRIPTION,
      ...SUBSCRIPTION_SETTINGS,
    });
    cluster.close();
    const [topic] = states().flatMap((state) => state?.topic(TOPIC) ?? []);
    this.#shards = topic?.partitions.map(({ shard }) => shard) ?? [];
    await this.until('each node leads a partition', () =>
      this.ids.every((node) => this.#shards.some((shard) => this.leaderOf(shard)?.node === node)),
    );
  }
}
