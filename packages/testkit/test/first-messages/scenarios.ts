/** First messages that travel with their routes, on three whole nodes. A failed check throws. */
import { deepStrictEqual } from 'node:assert';
import { Cluster, type Receipt } from '@seriatim/client';
import { META_SHARD, type NodeId, type ShardId } from '@seriatim/multiraft';
import { FaultyCluster } from '../../src/nodes/faulty-cluster.ts';
import { TOPIC } from '../../src/nodes/topic-cluster.ts';
import { Random } from '../../src/simulation/random.ts';
import { FAST_DISK } from '../../src/simulation/simulated-disk.ts';

const SCENARIO_MILLISECONDS_MAX = 3_600_000;
/** Two of these per second are enough load to gather the topic. */
const BALLAST = 'x'.repeat(8_000);
const RANDOM_ROUNDS = 6;
/** Less than a node needs from its start to an election. */
const WATCH_MILLISECONDS = 100;
/** Longer than any election timeout. */
const DEAF_MILLISECONDS = 4_000;

/** What happens to the first message of one group. */
interface Round {
  readonly missed: 'route' | 'message';
  /** For how long each follower misses that, in milliseconds. */
  readonly deaf: readonly number[];
  /** Which nodes lose power, and how long after the send. */
  readonly fault: 'leader' | 'all' | 'none';
  readonly afterMilliseconds: number;
}

/** A majority stores the message, but only the leader stores the route. */
const LOSING_ROUNDS: readonly Round[] = (['none', 'leader'] as const).map((fault) => ({
  missed: 'route',
  deaf: [DEAF_MILLISECONDS, DEAF_MILLISECONDS],
  fault,
  afterMilliseconds: 30,
}));

const drawRound = (random: Random): Round => ({
  missed: random.pick(['route', 'route', 'message'] as const),
  deaf: [0, 1].map(() => random.pick([0, 50, DEAF_MILLISECONDS, DEAF_MILLISECONDS])),
  fault: random.pick(['leader', 'leader', 'all', 'none'] as const),
  afterMilliseconds: random.between(0, 12),
});

class Scene extends FaultyCluster {
  readonly #client = new Cluster({ ...this.clientPorts(this.random.fork('client')), quiet: true });
  readonly #producer = this.#client.producer({ timeout: 120_000 });
  readonly #sent = new Map<string, { readonly value: string; readonly receipt: Receipt }[]>();

  async send(group: string, value: string = group): Promise<void> {
    const receipt = await this.#producer.send(TOPIC, { group, value });
    this.#sent.set(group, [...(this.#sent.get(group) ?? []), { value, receipt }]);
  }

  /** Resolves with the node that leads the meta shard and all partitions. */
  async gather(): Promise<NodeId> {
    for (let calm = 0; ; calm++) {
      await this.send('ballast', BALLAST);
      await this.scheduler.sleep(400);
      const node = this.leaderOf(META_SHARD)?.node;
      const leadsAll = this.shards.every((shard) => this.leaderOf(shard)?.node === node);
      if (node === undefined || !leadsAll || this.world.nodes.size < this.ids.length) calm = 0;
      else if (calm === 3) return this.#meet(node);
    }
  }

  /** The client learns the leader of each partition from its answers. */
  async #meet(leader: NodeId): Promise<NodeId> {
    for (const partition of this.shards.keys()) await this.send(`neighbour ${partition}`);
    return leader;
  }

  /** Resolves with a way to send to a new topic whose only replica is on the meta leader's node. */
  async createUnreplicated(): Promise<(group: string) => Promise<unknown>> {
    const node = await this.gather();
    for (let at = 0; ; at++) {
      const name = `single-${at}`;
      await this.#client.admin.topics.create({ name, partitions: 1, replicas: 1 });
      const send = (group: string) => this.#producer.send(name, { group, value: group });
      await send('neighbour');
      const [partition] = this.world.nodes.get(node)?.state.topic(name)?.partitions ?? [];
      if (partition?.replicas[0]?.node === node) return send;
    }
  }

  /** The replica of a shard on this node hears nothing from its present leader for a while. */
  deafen(node: NodeId, shard: ShardId, milliseconds: number): void {
    const leader = this.leaderOf(shard)?.replica.replica;
    if (leader !== undefined) this.world.deafen(node, shard, milliseconds, leader);
  }

  /** Each message is stored once, where its receipt and its group's route say. */
  async check(): Promise<void> {
    const stored = await this.readCommitted();
    const [state] = [...this.world.nodes.values()].map((node) => node.state);
    const topic = state?.topic(TOPIC);
    const routes = new Map([...((topic && state?.routes(topic.id)) ?? [])].map((one) => [one.group, one]));
    for (const [group, sent] of this.#sent) {
      const { partition, epoch } = routes.get(group) ?? {};
      deepStrictEqual(
        stored
          .filter((message) => message.group === group)
          .map((one) => [one.value, one.partition, one.offset, one.sequence, epoch]),
        sent.map(({ value, receipt }, at) => [value, partition, receipt.offset, at + 1, receipt.routeEpoch]),
        `the messages of ${group}`,
      );
    }
    deepStrictEqual(this.world.faults, []);
  }

  /** Calls `onLost` when a leader finds that a route is lost, also after a restart. */
  watchRoutes(onLost: () => void): void {
    this.scheduler.after(WATCH_MILLISECONDS, 'world', null, () => this.watchRoutes(onLost));
    for (const { state } of this.world.nodes.values()) {
      const routeCondition = Object.getPrototypeOf(state).routeCondition.bind(state);
      state.routeCondition = (epoch) => {
        const condition = routeCondition(epoch);
        if (condition === 'failed') onLost();
        return condition;
      };
    }
  }
}

/**
 * In each round, some replicas miss a new group's route or its message. At any moment of the send,
 * the leader then dies, all nodes die, or the deaf replicas elect other leaders. Resolves with the
 * number of rounds in which a leader had to drop a message, because its route was lost.
 */
export async function sendThroughFaults(seed: number): Promise<number> {
  const scene = new Scene(new Random(seed));
  const random = new Random(seed).fork('faults');
  const drops = new Set<string>();
  let current = '';
  scene.watchRoutes(() => drops.add(current));
  const round = async (name: string, { missed, deaf, afterMilliseconds, fault }: Round): Promise<void> => {
    const leader = await scene.gather();
    current = name;
    for (const [at, node] of scene.ids.filter((one) => one !== leader).entries()) {
      for (const shard of missed === 'route' ? [META_SHARD] : scene.shards)
        scene.deafen(node, shard, deaf[at] ?? 0);
    }
    const sends = [scene.send(name)];
    await scene.scheduler.sleep(afterMilliseconds);
    sends.push(scene.send('known', name), scene.send(`${name} too`));
    if (fault === 'leader') scene.restart(leader);
    if (fault === 'all') scene.restartAll();
    await Promise.all(sends);
    await scene.send(name, 'second');
  };
  const play = async (): Promise<void> => {
    const rounds = [...LOSING_ROUNDS, ...Array.from({ length: RANDOM_ROUNDS }, () => drawRound(random))];
    for (const [at, one] of rounds.entries()) await round(`group ${at}`, one);
    await scene.gather();
  };
  await scene.form();
  await scene.finish(play(), SCENARIO_MILLISECONDS_MAX);
  await scene.check();
  return drops.size;
}

/** How many syncs in a row the quickest of some new groups waits for. */
export async function syncsOfNewGroup(options: { isUnreplicated?: boolean } = {}): Promise<number> {
  const syncMilliseconds = 40;
  const scene = new Scene(new Random(1));
  const syncs: number[] = [];
  const play = async (): Promise<void> => {
    await scene.gather();
    const send = options.isUnreplicated
      ? await scene.createUnreplicated()
      : (group: string) => scene.send(group);
    for (const node of scene.ids)
      scene.world.disk(node).speed = { ...FAST_DISK, syncMin: syncMilliseconds, syncMax: syncMilliseconds };
    for (let at = 0; at < 5; at++) {
      await scene.scheduler.sleep(500);
      const start = scene.scheduler.now;
      await send(`group ${at}`);
      syncs.push(Math.floor((scene.scheduler.now - start) / syncMilliseconds));
    }
  };
  await scene.form();
  await scene.finish(play(), SCENARIO_MILLISECONDS_MAX);
  return Math.min(...syncs);
}
