import { hasMembers, type OpenPartition, wantedMembers } from '@seriatim/broker/internal';
import type { NodeId } from '@seriatim/multiraft';
import { DEFAULT_TOPIC_SETTINGS, type ListNodesResponse, RefusalError } from '@seriatim/protocol';
import type { StorageConfig } from '@seriatim/storage';
import { Random } from '../simulation/random.ts';
import { CountingClients } from './counting-clients.ts';
import { peerAddressOf } from './node-addresses.ts';
import { type ServingNode, SimulatedCluster } from './simulated-cluster.ts';
import { TOPIC } from './topic-cluster.ts';

/** Few ids, so that removed nodes are added again with their old disks. */
const IDS = [1, 2, 3, 4, 5, 6] as NodeId[];
const FOUNDERS = IDS.slice(0, 3);
/** A cluster without faults must reach its goal in this time. */
const WAIT_MILLISECONDS = 120_000;

/** An operator changes the nodes at random, while clients work and nodes fail. */
export class NodeSimulation {
  readonly world: SimulatedCluster;
  readonly clients: CountingClients;
  readonly #random: Random;
  /** Number of machines; 0: the nodes have no labels. */
  readonly #machines: number;
  /** The topic begins with the founders as its home nodes. */
  readonly #hasHome: boolean;
  #isFormed = false;
  /** A second disk may be lost only after the first loss is repaired. */
  #hasLostDisk = false;

  constructor(seed: number, machines?: number, storage: Partial<StorageConfig> = {}) {
    this.#random = new Random(`nodes ${seed}`);
    this.#machines = machines ?? this.#random.pick([0, 2, 3]);
    this.#hasHome = machines === undefined && seed % 3 === 2;
    this.world = new SimulatedCluster(this.#random.fork('world'), { storage });
    for (const node of FOUNDERS) this.start(node);
    this.clients = new CountingClients(this.world, this.#random.fork('clients'));
  }

  /** Forms the cluster, runs `scenario`, and returns what went wrong. */
  async run(scenario: () => Promise<void> = () => this.#changeAtRandom()): Promise<readonly string[]> {
    const { scheduler, faults } = this.world;
    const work = this.#form().then(scenario);
    await scheduler
      .finish(work, 10 * WAIT_MILLISECONDS)
      .catch((error: Error) => faults.push(`${error.stack}`));
    return faults;
  }

  start(node: NodeId, ...flags: readonly string[]): void {
    const labels = this.#machines === 0 ? [] : [`--machine=m${node % this.#machines}`];
    this.world.start(node, this.#isFormed ? IDS.filter((id) => id !== node) : FOUNDERS, [
      ...labels,
      ...flags,
    ]);
  }

  async add(id: NodeId): Promise<void> {
    this.world.note(`add ${id}`);
    await this.world.call(({ meta }, deadline) =>
      meta.nodes.add({ id, peerAddress: peerAddressOf(id) }, deadline),
    );
  }

  /** Waits until `holds` is true. A refusal counts as false. */
  async until(what: string, holds: () => Promise<boolean> | boolean): Promise<void> {
    const { scheduler } = this.world;
    const end = scheduler.now + WAIT_MILLISECONDS;
    while (!(await Promise.resolve(holds()).catch(ignoreRefusal))) {
      if (scheduler.now > end) throw new Error(`timeout: ${what}; ${JSON.stringify(await this.#list())}`);
      await scheduler.sleep(300);
    }
  }

  /** Ends all faults, and waits until every node has exactly the replicas that it shall have. */
  async settle(): Promise<void> {
    const { world } = this;
    world.network.heal();
    await this.until('the cluster settles', async () => {
      for (const id of IDS) this.start(id);
      const { nodes, settled } = await this.#list();
      // The removal of a node that never started may have left too few nodes for a drain.
      if (nodes.filter(({ state }) => state === 'active' || state === 'joining').length < 3) {
        await this.#setState(this.#random.pick(nodes).id, 'active');
      }
      const isDone = nodes.every(
        ({ id, state }) => ['active', 'drained'].includes(state) && world.nodes.has(id as NodeId),
      );
      return (
        settled && isDone && world.nodes.size === nodes.length && [...world.nodes.values()].every(isInPlace)
      );
    });
    this.#hasLostDisk = false;
  }

  /** Checks that all replicas are equal and well placed, and that they hold all messages. */
  async check(): Promise<void> {
    const nodes = [...this.world.nodes.values()];
    await this.clients.stop();
    await this.until('a new subscription gets everything', await this.clients.consume('last'));
    const active = (await this.#list()).nodes.filter(({ state }) => state === 'active');
    const machinesOf = (ids: readonly number[]): number =>
      new Set(ids.map((id) => id % (this.#machines || 99))).size;
    for (const { shard, replicas } of nodes[0]?.state.topic(TOPIC)?.partitions ?? []) {
      const spread = machinesOf(replicas.map(({ node }) => node));
      if (replicas.length !== 3 || spread !== Math.min(3, machinesOf(active.map(({ id }) => id)))) {
        throw new Error(`shard ${shard} is badly placed: ${JSON.stringify(replicas)}`);
      }
      const open = nodes.flatMap(
        ({ partitions }) => (partitions.get(shard) as OpenPartition | undefined) ?? [],
      );
      await this.until(
        'all replicas are equal',
        () => new Set(open.map(({ state }) => state.hash())).size === 1,
      );
    }
  }

  async #form(): Promise<void> {
    await this.until('the cluster forms', async () => (await this.#list()).featureLevel > 0);
    this.#isFormed = true;
    if (this.#hasHome) {
      const topic = {
        ...DEFAULT_TOPIC_SETTINGS,
        name: TOPIC,
        partitions: 3,
        replicas: 3,
        hasHome: true,
        compress: 1,
      };
      await this.world.call(({ meta: { context } }, deadline) =>
        context.submit(
          { type: 'createTopic', ...topic, token: TOPIC, time: context.clock.wallTime() },
          deadline,
        ),
      );
    }
    await this.#createTopic(TOPIC, 3);
    for (let group = 0; group < 3; group++) this.clients.addGroup();
  }

  async #changeAtRandom(): Promise<void> {
    await this.world.scheduler.sleep(100);
    const hasAll = await this.clients.consume('first');
    const changes: Promise<unknown>[] = [];
    for (let step = 0; step < 16; step++) {
      if (this.#hasHome && step === 12) changes.push(this.#widen().catch(ignoreRefusal));
      changes.push(this.#change().catch(ignoreRefusal));
      await this.world.scheduler.sleep(this.#random.exponential(1_000));
      this.#disturb();
      if (step % 8 === 7) await this.settle();
    }
    // A command that was delayed may begin further moves.
    await Promise.all(changes);
    await this.settle();
    await this.check();
    await this.until('the first consumer gets everything', hasAll);
  }

  async #change(): Promise<void> {
    const random = this.#random;
    const members = (await this.#list()).nodes.map(({ id }) => id);
    const free = IDS.filter((id) => !members.includes(id));
    const action = random.pick([
      'add',
      'replace',
      'replace',
      'leaving',
      'draining',
      'active',
      'other',
    ] as const);
    if (members.length === 0) return;
    if (action === 'other') {
      this.clients.addGroup();
      if (random.chance(0.7)) return this.#createTopic('other', 1);
      return this.world.call(({ meta }, deadline) => meta.admin.deleteTopic('other', deadline));
    }
    if ((action === 'add' || action === 'replace') && free.length > 0) {
      const node = random.pick(free);
      if (random.chance(0.9)) this.start(node);
      await this.add(node);
    }
    if (action !== 'add')
      await this.#setState(random.pick(members), action === 'replace' ? 'leaving' : action);
  }

  #widen(): Promise<void> {
    return this.world.call(async ({ meta, state }, deadline) => {
      const topic = state.topic(TOPIC)?.id;
      if (topic !== undefined) await meta.context.submit({ type: 'widenTopic', topic }, deadline);
    });
  }

  #disturb(): void {
    const { world } = this;
    const random = this.#random;
    if (world.processes.size === 0) return;
    const [node, process] = random.pick([...world.processes]);
    const fault = random.pick(['none', 'none', 'kill', 'kill', 'cut', 'pause', 'erase'] as const);
    const milliseconds = random.exponential(2_000);
    world.note(`${fault} ${node} for ${Math.round(milliseconds)} ms`);
    if (fault === 'kill') world.kill(node);
    if (fault === 'pause') process.pause(milliseconds);
    if (fault === 'erase' && !this.#hasLostDisk) {
      this.#hasLostDisk = true;
      world.erase(node);
    }
    for (const other of fault === 'cut' ? IDS.filter(() => random.chance(0.8)) : []) {
      world.network.cut(node, other);
      world.network.cut(other, node);
    }
    void world.scheduler
      .sleep(milliseconds)
      .then(() => (fault === 'cut' ? world.network.heal() : this.start(node)));
  }

  #list(): Promise<ListNodesResponse> {
    return this.world.call(({ meta }) => meta.nodes.list());
  }

  #setState(id: number, state: 'active' | 'draining' | 'leaving'): Promise<void> {
    this.world.note(`${state} ${id}`);
    return this.world.call(({ meta }, deadline) => meta.nodes.setState(id, state, deadline));
  }

  async #createTopic(name: string, partitions: number): Promise<void> {
    await this.world.call(({ meta }, deadline) =>
      meta.admin.createTopic({ name, partitions, replicas: 3, compress: 1 }, deadline),
    );
  }
}

function isInPlace({ node, host, meta, process, state, storage }: ServingNode): boolean {
  const partitions = state.topics().flatMap((topic) => topic.partitions);
  return (
    !process.paused &&
    meta.isWhole &&
    state
      .topics()
      .every(({ home, partitions: own }) =>
        own.flatMap(({ replicas }) => replicas).every((one) => home?.includes(one.node) ?? true),
      ) &&
    state.operations().every((operation) => operation.state === 'done') &&
    partitions.every(
      ({ shard, replicas }) => storage.store.has(shard) === replicas.some((one) => one.node === node),
    ) &&
    [...host.shards()].every((shard) =>
      hasMembers(shard.status().configuration, wantedMembers(state, shard.id)),
    )
  );
}

function ignoreRefusal(error: unknown): false {
  if (error instanceof RefusalError) return false;
  throw error;
}
