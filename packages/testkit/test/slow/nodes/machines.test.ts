/** Where topics go on three machines with two nodes each, in virtual time. */
import { Cluster } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import { DEFAULT_TOPIC_SETTINGS } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { TopicCluster } from '../../../src/nodes/topic-cluster.ts';
import { Random } from '../../../src/simulation/random.ts';

class Machines extends TopicCluster {
  machines = 'aabbcc';
  flags: readonly string[] = [];
  readonly client = new Cluster({ ...this.clientPorts(this.random.fork('client')), quiet: true });

  override start(node: number): void {
    this.world.disk(node as NodeId).capacityBytes = 2 ** 40;
    this.world.start(node as NodeId, this.ids, [`--machine=${this.machines[node - 1]}`, ...this.flags]);
  }

  async settle(): Promise<void> {
    do await this.scheduler.sleep(3_000);
    while (!(await this.client.admin.nodes.list()).settled);
  }

  async placeOf(topic: string) {
    const { partitions } = await this.client.admin.topics.get(topic);
    const machinesOf = (nodes: readonly number[]) =>
      nodes
        .map((node) => this.machines[node - 1])
        .sort()
        .join('');
    return {
      machines: distinct(partitions.map(({ replicas }) => machinesOf(replicas))),
      nodes: distinct(partitions.flatMap(({ replicas }) => replicas)),
      leaders: distinct(partitions.map(({ leader }) => leader)),
    };
  }
}

const distinct = <T>(items: readonly T[]): T[] => [...new Set(items)].sort();

function onMachines(scenario: (cluster: Machines) => Promise<void>): Promise<void> {
  const cluster = new Machines(new Random('machines'), { nodes: 6 });
  for (const node of cluster.ids) cluster.start(node);
  return cluster.finish(
    cluster.settle().then(() => scenario(cluster)),
    300_000,
  );
}

it('topics that are created or grow while a machine is down have a replica on each machine', () =>
  onMachines(async (cluster) => {
    const { topics } = cluster.client.admin;
    await topics.create({ name: 'light', partitions: 2 });
    await topics.create({ name: 'wide', partitions: 1 });
    for (const node of cluster.ids.slice(4)) cluster.world.kill(node);
    await cluster.scheduler.sleep(3_000);
    await topics.create({ name: 'new', partitions: 3 });
    for (const name of ['light', 'wide', 'new']) {
      await topics.alter(name, { partitions: 6 });
      expect((await cluster.placeOf(name)).machines).toEqual(['abc']);
    }
  }));

it('a majority on one machine is a finding, until the nodes that are down start again', () =>
  onMachines(async (cluster) => {
    const { client, world } = cluster;
    const avoid = cluster.ids.slice(4);
    const problems = async () => {
      const { findings } = await client.admin.cluster.overview();
      return findings.flatMap(({ runbook, problem }) => (runbook === 31 ? problem : []));
    };
    for (const node of avoid) world.kill(node);
    await cluster.scheduler.sleep(3_000);
    // An earlier release proposes this command.
    const command = {
      type: 'createTopic',
      name: 'old',
      partitions: 2,
      replicas: 3,
      avoid,
      token: 't',
      time: 1,
    } as const;
    await world.call(({ meta }, deadline) =>
      meta.context.submit({ ...DEFAULT_TOPIC_SETTINGS, ...command }, deadline),
    );
    await cluster.settle();
    expect(await problems()).toEqual([
      expect.stringContaining('partition 0 of topic old share the machine a'),
    ]);
    for (const node of avoid) cluster.start(node);
    await cluster.settle();
    expect(await problems()).toEqual([]);
    expect((await cluster.placeOf('old')).machines).toEqual(['abc']);
  }));

it('two light topics take different nodes, and each gets one leader', () =>
  onMachines(async (cluster) => {
    const names = ['first', 'second'];
    for (const name of names) await cluster.client.admin.topics.create({ name, partitions: 3 });
    const producer = cluster.client.producer();
    for (let round = 0; round < 30; round++) {
      for (const name of names) await producer.send(name, { group: 'g', value: 'x'.repeat(10_000) });
      await cluster.scheduler.sleep(300);
    }
    expect(await Promise.all(names.map((name) => cluster.placeOf(name)))).toMatchObject([
      { nodes: [1, 3, 5], leaders: [expect.any(Number)] },
      { nodes: [2, 4, 6], leaders: [expect.any(Number)] },
    ]);
  }));

it('a topic widens to all nodes when they restart with spreadLeaders', () =>
  onMachines(async (cluster) => {
    await cluster.client.admin.topics.create({ name: 'light', partitions: 4 });
    cluster.flags = ['--spread-leaders'];
    for (const node of cluster.ids) cluster.world.kill(node);
    for (const node of cluster.ids) cluster.start(node);
    await cluster.scheduler.sleep(15_000);
    await cluster.settle();
    expect(await cluster.placeOf('light')).toMatchObject({ nodes: cluster.ids, machines: ['abc'] });
  }));
