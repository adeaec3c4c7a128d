/** Deletes groups on whole nodes while clients work, groups move and sleep, and nodes die. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type BackupSource, createBackup, verifyBackup } from '@seriatim/broker/internal';
import { Cluster, type Consumer, type OrderedProducer, SeriatimError } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { Attempts } from '@seriatim/protocol/attempts';
import { expect } from 'vitest';
import { clientPorts } from '../../src/nodes/cut-transport.ts';
import { NodeSimulation } from '../../src/nodes/node-simulation.ts';
import { restoreDisk } from '../../src/operations/backups.ts';
import { Random } from '../../src/simulation/random.ts';
import { rawFetch } from './raw-fetch.ts';

const TOPIC = 'users';
const GROUPS = ['a', 'b', 'c', 'd'];
const NODES = [1, 2, 3] as NodeId[];
const PARTITIONS = [0, 1, 2];
const ROUNDS = 8;
/** A consumer may handle what it holds until it hears of the lost lease. */
const NOTICE_MILLISECONDS = 200;

/** A message whose value is `<group-number>`. States and timers repeat these values. */
interface Sent {
  readonly group: string;
  readonly sequence: number;
  readonly partition: number;
  readonly offset: number;
}

/** Throws if anybody gets deleted data, or misses other data. */
export async function checkDeletions(seed: number): Promise<void> {
  const simulation = new NodeSimulation(seed, 0);
  const run = () => new DeletionScenario(simulation, seed).run();
  expect(await simulation.run(() => simulation.clients.stop().then(run))).toEqual([]);
}

class DeletionScenario {
  readonly #simulation: NodeSimulation;
  readonly #random: Random;
  #cluster: Cluster;
  readonly #producer: OrderedProducer;
  readonly #consumers: Pick<Consumer, 'abort'>[] = [];
  readonly #sent = new Map<string, Sent>();
  /** By group: how far it is deleted, and when that was answered. */
  readonly #deletions = new Map<string, { readonly lastSequence: number; readonly at: number }[]>();
  /** What handlers got, and when. */
  readonly #seen: { readonly subscription: string; readonly text: string; readonly at: number }[] = [];
  #count = 0;

  constructor(simulation: NodeSimulation, seed: number) {
    this.#simulation = simulation;
    this.#random = new Random(`deletions ${seed}`);
    this.#cluster = this.#connect(NODES);
    this.#producer = this.#cluster.producer();
  }

  async run(): Promise<void> {
    const { subscriptions, topics } = this.#cluster.admin;
    const { world } = this.#simulation;
    await topics.create({
      name: TOPIC,
      partitions: 3,
      groupTtl: '1s',
      cleanupInterval: '2s',
      compress: 1,
    });
    await this.#subscribe('profile', true);
    await this.#subscribe('mail', false);
    for (let round = 0; round < ROUNDS; round++) await this.#round();
    await Promise.all(GROUPS.map((group) => this.#send(group)));
    await this.#checkAll();

    await subscriptions.reset(TOPIC, 'mail', 'earliest');
    await this.#subscribe('late', false);
    await this.#checkAll();

    for (const node of NODES) {
      world.erase(node);
      await this.#simulation.settle();
    }
    await this.#checkReads();
    await this.#restore();
    await this.#subscribe('restored', false);
    await this.#checkAll(['restored']);
  }

  #connect(nodes: readonly NodeId[]): Cluster {
    const ports = clientPorts(this.#simulation.world, nodes, this.#random.fork('client'));
    // The checks rely on G14, which needs numbered attempts. The SDK's own transport has them.
    ports.transport.attempts = new Attempts('deletions');
    return new Cluster({ ...ports, quiet: true });
  }

  #pass(milliseconds: number): Promise<void> {
    return this.#simulation.world.scheduler.sleep(milliseconds);
  }

  async #subscribe(subscription: string, steps: boolean): Promise<void> {
    const { scheduler } = this.#simulation.world;
    const settings = {
      topic: TOPIC,
      name: subscription,
      start: 'earliest',
      steps,
      maxDeliveries: 100,
    } as const;
    await this.#cluster.admin.subscriptions.create(settings);
    const consumer = this.#cluster.consumer({ topic: TOPIC, subscription, steps });
    for (const event of ['connected', 'disconnected', 'failed', 'leaseLost', 'refused'] as const)
      consumer.events.on(event, () => {});
    this.#consumers.push(consumer);
    void consumer.run(async ({ group, timer, value }, step) => {
      this.#seen.push({ subscription, text: `${value}${step?.state ?? ''}`, at: scheduler.now });
      await this.#pass(this.#random.below(8));
      // One group has neither state nor timers.
      if (step === undefined || timer !== undefined || group === 'd') return;
      step.set(`${step.state ?? ''}${value}`);
      step.setTimer(`${this.#count % 5}`, {
        after: this.#random.pick([1, 50, 700]),
        value: `timer ${value}`,
      });
    });
  }

  async #send(group: string): Promise<void> {
    const value = `<${group}-${++this.#count}>`;
    this.#sent.set(value, { ...(await this.#producer.send(TOPIC, { group, value })), group });
  }

  async #round(): Promise<void> {
    const random = this.#random;
    const { world } = this.#simulation;
    const group = random.pick(GROUPS);
    const move = () => this.#cluster.admin.routes.move(TOPIC, [group], random.pick(PARTITIONS));
    const later = (millisecondsMax: number, run: () => unknown) =>
      this.#pass(random.between(0, millisecondsMax)).then(run);
    await Promise.all(GROUPS.map((one) => this.#send(one)));
    if (random.chance(0.4)) await move();
    const isIdle = random.chance(0.25);
    if (isIdle) await this.#pass(8_000);
    const sends = Array.from({ length: isIdle ? 0 : 6 }, () => later(60, () => this.#send(group)));
    await Promise.all([
      ...sends,
      later(40, () => this.#delete(group)),
      random.chance(0.3) && later(40, move),
      random.chance(0.4) &&
        later(60, async () => {
          const node = random.pick(NODES);
          world.kill(node);
          await this.#pass(random.below(2_000));
          await this.#simulation.settle();
        }),
    ]);
    await this.#pass(random.pick([0, 1_500]));
    await this.#checkReads();
  }

  /** Repeats the call while its outcome is unknown. */
  async #delete(group: string): Promise<void> {
    const stored = [...this.#sent.values()].filter((one) => one.group === group);
    for (;;) {
      try {
        const { existed, lastSequence } = await this.#cluster.admin.groups.delete(TOPIC, group);
        expect([existed, stored.filter(({ sequence }) => sequence > lastSequence)]).toEqual([true, []]);
        const at = this.#simulation.world.scheduler.now;
        this.#deletions.set(group, [...(this.#deletions.get(group) ?? []), { lastSequence, at }]);
        return;
      } catch (error) {
        if (!(error instanceof SeriatimError) || error.outcome !== 'unknown') throw error;
      }
    }
  }

  /** The values in a text whose deletion was answered by the time `at`. */
  #deletedIn(text: string, at: number = Number.POSITIVE_INFINITY): string[] {
    return (text.match(/<\w-\d+>/g) ?? []).filter((value) => {
      const { group, sequence } = this.#sent.get(value) ?? expect.unreachable(`${value} was not sent`);
      return this.#deletions.get(group)?.some((one) => sequence <= one.lastSequence && one.at <= at);
    });
  }

  get #kept(): string[] {
    return [...this.#sent.keys()].filter((value) => this.#deletedIn(value).length === 0).sort();
  }

  async #checkReads(): Promise<void> {
    const node = this.#random.pick([...this.#simulation.world.nodes.values()]);
    const fetch = (fields: object) => rawFetch(node, { topic: TOPIC, untilEnd: true, ...fields });
    // The simulated index can be slower than a look-up waits. Then the SDK asks again too.
    const read = (fields: object) =>
      fetch(fields).catch((error: unknown) => {
        if (error instanceof RefusalError && error.code === 'NOT_READY') return fetch(fields);
        throw error;
      });
    const ofPartitions = (await Promise.all(PARTITIONS.map((partition) => read({ partition })))).flat();
    const ofGroups = (await Promise.all(GROUPS.map((group) => read({ group, followGroup: true })))).flat();
    for (const values of [ofPartitions, ofGroups].map((all) => all.map(({ value }) => value))) {
      expect(this.#deletedIn(values.join())).toEqual([]);
      expect(values.filter((value) => this.#sent.has(value)).sort()).toEqual(this.#kept);
    }
    for (const { value, offset } of ofPartitions)
      expect(offset).toBe(this.#sent.get(value)?.offset ?? offset);
  }

  async #checkAll(names: readonly string[] = ['profile', 'mail']): Promise<void> {
    const { subscriptions } = this.#cluster.admin;
    await this.#pass(2_000);
    for (const name of names) {
      await this.#simulation.until(`${name} has settled all, and lost nothing`, async () =>
        (await subscriptions.get(TOPIC, name)).partitions.every((one) => one.unsettled + one.lost === 0),
      );
      const texts = this.#seen.flatMap(({ subscription, text }) => (subscription === name ? text : []));
      expect(this.#kept.filter((value) => !texts.some((text) => text.startsWith(value)))).toEqual([]);
    }
    expect(this.#seen.flatMap(({ text, at }) => this.#deletedIn(text, at - NOTICE_MILLISECONDS))).toEqual([]);
    for (const group of GROUPS.slice(0, -1)) {
      const state = `${await subscriptions.state(TOPIC, 'profile', group)}`.match(/<.*?>/g) ?? [];
      expect(state.sort()).toEqual(this.#kept.filter((value) => value.startsWith(`<${group}`)));
    }
    await this.#checkReads();
  }

  /** Replaces the cluster with one node that is restored from a new backup. */
  async #restore(): Promise<void> {
    const { world } = this.#simulation;
    const path = mkdtempSync(join(tmpdir(), 'seriatim-deletion-'));
    // The files are real, so virtual time passes only during calls.
    let thaw = world.scheduler.freeze();
    const source: BackupSource = (name, request) => {
      thaw();
      return this.#cluster
        .retrying(name, {}, ({ connection, timeoutMilliseconds }) =>
          connection.call(name, request, timeoutMilliseconds),
        )
        .finally(() => {
          thaw = world.scheduler.freeze();
        });
    };
    try {
      const { topics } = await createBackup(source, join(path, 'backup'))
        .then(() => verifyBackup(join(path, 'backup')))
        .finally(() => thaw());
      expect(topics.flatMap(({ problems }) => problems)).toEqual([]);
      // The bytes stay until retention removes them.
      const files = readdirSync(path, { recursive: true, withFileTypes: true }).filter((one) => one.isFile());
      const raw = files.map(({ name, parentPath }) => readFileSync(join(parentPath, name), 'latin1')).join();
      expect([...this.#sent.keys()].filter((value) => !raw.includes(value))).toEqual([]);
      for (const consumer of this.#consumers) consumer.abort();
      this.#cluster.close();
      for (const node of [...world.processes.keys()]) world.erase(node);
      await restoreDisk({ world }, path);
    } finally {
      rmSync(path, { recursive: true });
    }
    world.start(1 as NodeId, [1]);
    await this.#pass(5_000);
    this.#cluster = this.#connect([1 as NodeId]);
  }
}
