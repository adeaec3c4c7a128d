/** Whole nodes in virtual time, with one wall clock that is wrong by up to a year. */
import type { OpenPartition } from '@seriatim/broker/internal';
import type { NodeId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { CountingClients } from '../../../src/nodes/counting-clients.ts';
import { SimulatedCluster } from '../../../src/nodes/simulated-cluster.ts';
import { TOPIC } from '../../../src/nodes/topic-cluster.ts';
import { Random } from '../../../src/simulation/random.ts';
import { seeds } from '../../support/seeds.ts';

const YEAR = 365 * 24 * 60 * 60_000;
const RETENTION = 40_000;
const LOOK = 500;
/** The exactness of a node's time. */
const TOLERANCE = 1_000;

class WrongClock {
  readonly world: SimulatedCluster;
  /** How many messages were stored at each look. */
  readonly stored: { readonly at: number; readonly count: number }[] = [];
  readonly #random: Random;
  readonly #nodes: readonly NodeId[];
  #wrong = 1 as NodeId;
  #error = 0;

  constructor(count: number, seed: number) {
    this.#random = new Random(`wrong clock ${count} ${seed}`);
    this.world = new SimulatedCluster(this.#random.fork('world'));
    this.#nodes = Array.from({ length: count }, (_, at) => (at + 1) as NodeId);
  }

  async run(): Promise<void> {
    const { world } = this;
    const random = this.#random;
    for (const node of this.#nodes) this.#start(node);
    const clients = new CountingClients(world, random.fork('clients'));
    await this.#pass(5_000);
    const topic = { name: TOPIC, partitions: 1, replicas: this.#nodes.length };
    await world.call(({ meta }, end) => meta.admin.createTopic(topic, end));
    const settings = { retentionMs: RETENTION, groupTtlMs: RETENTION, cleanupIntervalMs: 1_000 };
    await world.call(({ meta }, end) => meta.admin.alterTopic(TOPIC, settings, end));
    await this.#pass(3_000);
    clients.addGroup();
    const leader = [...world.nodes.values()].find(
      ({ partitions }) => [...partitions.all()][0]?.dispatch.leads,
    );
    this.#wrong = leader?.node ?? this.#wrong;
    for (let step = 0; step < 5; step++) {
      await this.#pass(random.pick([500, 7_000, 20_000, 80_000]));
      const restarted = random.pick([null, this.#wrong, random.pick(this.#nodes)]);
      if (restarted !== null) world.kill(restarted);
      const size = random.pick([9_000, 60_000, YEAR]);
      this.#setError(Math.round(random.between(-size, size)));
      await this.#pass(random.pick([0, 4_000]));
      if (restarted !== null) this.#start(restarted);
    }
    await this.#pass(10_000);
    await clients.stop();
    this.#setError(0);
    for (let waited = 0; this.#partitions().some((one) => one.groupCount() > 0); waited += LOOK) {
      if (waited > 80_000 + 4 * RETENTION) throw new Error('messages or their group stay for too long');
      await this.#pass(LOOK);
    }
  }

  #start(node: NodeId): void {
    this.world.start(node, this.#nodes, ['--retention-check-milliseconds=1000']);
    if (node === this.#wrong) this.world.processes.get(node)?.jump(this.#error);
  }

  #setError(error: number): void {
    this.world.note(`the clock of node ${this.#wrong} is wrong by ${error} ms`);
    this.world.processes.get(this.#wrong)?.jump(error - this.#error);
    this.#error = error;
  }

  #partitions(): OpenPartition[] {
    return [...this.world.nodes.values()].flatMap(
      ({ partitions }) => [...partitions.all()] as OpenPartition[],
    );
  }

  /** Lets time pass, and checks that only messages that were stored long enough ago are removed. */
  async #pass(milliseconds: number): Promise<void> {
    const { stored } = this;
    for (let passed = 0; passed < milliseconds; passed += LOOK) {
      await this.world.scheduler.sleep(LOOK);
      const partitions = this.#partitions();
      // A leader that was killed may have stamped one more message, which the next one commits.
      const open = partitions.some(({ dispatch }) => dispatch.leads) ? 0 : 1;
      const { now } = this.world.scheduler;
      const ends = partitions.map((one) => one.highWatermark + open);
      stored.push({ at: now, count: Math.max(stored.at(-1)?.count ?? 0, ...ends) });
      const old = stored.find(({ at }) => at >= now - RETENTION + TOLERANCE)?.count ?? 0;
      const removed = Math.max(0, ...partitions.map((one) => one.lowWatermark));
      if (removed > old) throw new Error(`${removed} messages are removed, but only ${old} are old enough`);
    }
  }
}

const cases = [1, 3].flatMap((count) => seeds(4, 20).map((seed) => [count, seed] as const));

test.each(cases)('no message goes early, and all go in the end (%d nodes, seed %d)', async (count, seed) => {
  const simulation = new WrongClock(count, seed);
  await simulation.world.scheduler.finish(simulation.run(), 1_200_000);
  expect(simulation.world.faults).toEqual([]);
  expect(simulation.stored.at(-1)?.count).toBeGreaterThan(5);
});
