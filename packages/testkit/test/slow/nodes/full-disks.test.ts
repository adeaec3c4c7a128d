/** In the simulation, the upper limit is 2 MiB of free space, and the lower one 1 MiB. */
import type { OpenPartition } from '@seriatim/broker/internal';
import { OrderedProducer, type SeriatimError } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { onThreeNodes } from '../../support/node-scenario.ts';

const KIB = 1024;
const NODES = [1, 2, 3] as NodeId[];

type Disks = Awaited<ReturnType<typeof withTopic>>;
const simulate = (scenario: (disks: Disks) => Promise<void>) =>
  onThreeNodes(async (...given) => scenario(await withTopic(...given)));

async function withTopic(...[simulation, connect]: Parameters<Parameters<typeof onThreeNodes>[0]>) {
  const { world } = simulation;
  await world.call(({ meta }, end) =>
    meta.admin.createTopic({ name: 'big', partitions: 1, replicas: 3 }, end),
  );
  const producer = new OrderedProducer({ cluster: connect() });
  const replicaOn = (node: NodeId) => {
    const { partitions, state } = world.nodes.get(node) ?? expect.unreachable();
    return partitions.get(state.topic('big')?.partitions[0]?.shard ?? expect.unreachable()) as OpenPartition;
  };
  const statuses = () => NODES.map((node) => world.nodes.get(node)?.storage.store.status());
  return {
    connect,
    simulation,
    world,
    replicaOn,
    statuses,
    /** `bytes` are free once the node has removed the spare files of its journal. */
    leaveFree: (node: number, bytes: number) => {
      const disk = world.disk(node as NodeId);
      const spareBytes = disk.paths('.spare').reduce((sum, path) => sum + disk.find(path).size, 0);
      disk.capacityBytes = disk.usedBytes - spareBytes + bytes;
    },
    /** Sends messages of 4 KiB, ten a second. Returns the code of the first refusal. */
    send: async (count: number): Promise<string | null> => {
      for (let sent = 0; sent < count; sent++) {
        const message = { group: 'g', value: new Uint8Array(4 * KIB) };
        const sending = producer.send('big', message, { timeout: 5_000 });
        const code = await sending.then(
          () => null,
          (error: SeriatimError) => error.code,
        );
        if (code !== null) return code;
        await world.scheduler.sleep(100);
      }
      return null;
    },
    retain: (limits: { retentionMs: number } | { retentionBytes: number }) =>
      world.call(({ meta }, end) => meta.admin.alterTopic('big', limits, end)),
    untilSpace: () => simulation.until('all have space', () => statuses().every((status) => status === 'ok')),
    untilEqual: () =>
      simulation.until(
        'equal replicas',
        () => new Set(NODES.map((node) => replicaOn(node).state.hash())).size === 1,
      ),
    restart: async (nodes: readonly NodeId[]) => {
      for (const node of nodes) world.kill(node);
      for (const node of nodes) simulation.start(node);
      await simulation.until('all are ready', () => NODES.every((node) => world.nodes.get(node)?.meta.ready));
    },
  };
}

test('produce is refused when most replicas run short, and a short retention ends that', () =>
  simulate(async ({ leaveFree, retain, send, statuses, untilSpace, world }) => {
    for (const node of [1, 2]) leaveFree(node, 2_400 * KIB);
    expect(await send(300)).toBe('DISK_FULL');
    expect(statuses()).toEqual(['refuse', 'refuse', 'ok']);
    await retain({ retentionMs: 1_000 });
    await untilSpace();
    await world.scheduler.sleep(2_000);
    expect(await send(3)).toBeNull();
  }));

test('emits, timers and dead letters go on without producers, and stop above the lower limit', () =>
  simulate(async ({ connect, leaveFree, send, simulation, statuses, world }) => {
    const cluster = connect();
    const { subscriptions, topics } = cluster.admin;
    const stored = (name: string): number => {
      const { partitions, state } = world.nodes.get(1 as NodeId) ?? expect.unreachable();
      return (
        partitions.get(state.topic(name)?.partitions[0]?.shard ?? expect.unreachable())?.highWatermark ?? 0
      );
    };
    for (const name of ['mail', 'dead']) await topics.create({ name, partitions: 1, replicas: 3 });
    const letters = { maxDeliveries: 1, poisonPolicy: 'skip', deadLetterTopic: 'dead' } as const;
    await subscriptions.create({ topic: 'big', name: 's', steps: true, emitsTo: ['mail'], ...letters });
    const producer = cluster.producer();
    await producer.send('big', { group: 'good', value: '' });
    await producer.send('big', { group: 'bad', value: '' });
    await producer.send('mail', { group: 'late', value: '', timers: { t: { after: '12s', value: '' } } });
    for (const node of NODES) leaveFree(node, 1_200 * KIB);
    await world.scheduler.sleep(5_000);
    const consumer = cluster.consumer({ topic: 'big', subscription: 's', steps: true });
    const running = consumer.run(({ group, value }, step) => {
      if (group === 'bad') throw new Error('cannot be handled');
      step.emit('mail', { group, value });
    });
    await world.scheduler.sleep(10_000);
    expect([stored('mail'), stored('dead')]).toEqual([1, 0]);
    for (const node of NODES) leaveFree(node, 1_700 * KIB);
    await simulation.until('all three are stored', () => stored('mail') === 3 && stored('dead') === 1);
    expect([await send(1), ...statuses()]).toEqual(['DISK_FULL', 'refuse', 'refuse', 'refuse']);
    await consumer.close();
    await running;
  }));

test('one short replica refuses nothing until another one is down', () =>
  simulate(async ({ leaveFree, send, world }) => {
    leaveFree(1, 1_900 * KIB);
    expect(await send(60)).toBeNull();
    world.kill(2 as NodeId);
    expect(await send(60)).toBe('DISK_FULL');
  }));

test.each([1, 2, 3])('a subscription holds its topic back before the disk of node %d is full', (small) =>
  simulate(async ({ connect, leaveFree, replicaOn, retain, send, statuses, world }) => {
    const cluster = connect();
    const { subscriptions, topics } = cluster.admin;
    await topics.create({ name: 'other', partitions: 1, replicas: 3 });
    await subscriptions.create({ topic: 'big', name: 's' });
    await retain({ retentionMs: 1_000 });
    leaveFree(small, 4_700 * KIB);
    expect(await send(100)).toBeNull();
    expect(await send(200)).toBe('BACKLOG_FULL');
    await cluster.producer().send('other', { group: 'g', value: '' });
    expect(statuses()).toEqual(['ok', 'ok', 'ok']);
    await subscriptions.delete('big', 's');
    expect(await send(1)).toBeNull();
    await world.scheduler.sleep(25_000);
    expect(replicaOn(small as NodeId).lowWatermark).toBeGreaterThan(100);
  }),
);

test('full disks remove nothing that a subscription has not settled', () =>
  simulate(async ({ connect, leaveFree, replicaOn, retain, send, world }) => {
    await connect().admin.subscriptions.create({ topic: 'big', name: 's' });
    await send(300);
    await retain({ retentionMs: 1_000 });
    for (const node of NODES) leaveFree(node, 1_500 * KIB);
    await world.scheduler.sleep(60_000);
    expect([await send(1), ...NODES.map((node) => replicaOn(node).lowWatermark)]).toEqual([
      'DISK_FULL',
      0,
      0,
      0,
    ]);
  }));

test.each(['a shorter retention', 'a deletion'])('nodes below the lower limit start, and take %s', (cure) =>
  simulate(async ({ leaveFree, restart, retain, send, statuses, simulation, world }) => {
    await send(100);
    for (const node of NODES) leaveFree(node, 900 * KIB);
    await restart(NODES);
    expect(statuses()).toEqual(['stop', 'stop', 'stop']);
    expect(await send(1)).toBe('DISK_FULL');
    if (cure === 'a deletion') await world.call(({ meta }, end) => meta.admin.deleteTopic('big', end));
    else await retain({ retentionMs: 1_000 });
    await simulation.until('space is freed', () => !statuses().includes('stop'));
  }),
);

test('a full follower copies no records, and frees what the leader has removed meanwhile', () =>
  simulate(async ({ leaveFree, replicaOn, restart, retain, send, statuses, untilEqual, world }) => {
    const full = 1 as NodeId;
    await send(100);
    leaveFree(full, 300 * KIB);
    await world.scheduler.sleep(3_000);
    // More than the disk can take.
    expect(await send(100)).toBeNull();
    await restart([full]);
    expect([statuses()[0], replicaOn(full).highWatermark]).toEqual(['stop', 100]);
    // The leader keeps all that the follower lacks, so it sends no image.
    await retain({ retentionBytes: 450 * KIB });
    await world.scheduler.sleep(30_000);
    const disk = world.disk(full);
    expect(disk.capacityBytes - disk.usedBytes).toBeGreaterThan(600 * KIB);
    await retain({ retentionMs: 1_000 });
    await world.scheduler.sleep(30_000);
    expect(disk.paths(`segments/${replicaOn(full).shard.id}/`)).toEqual([]);
    await restart([full]);
    leaveFree(full, 9_000 * KIB);
    await send(1);
    await untilEqual();
  }));

test('full followers take the records that their leader could not commit without them', () =>
  simulate(async ({ leaveFree, replicaOn, send, world }) => {
    await send(1);
    const followers = NODES.filter((node) => replicaOn(node).leader?.leads !== true);
    for (const node of followers) leaveFree(node, 900 * KIB);
    expect(await send(100)).toBe('DISK_FULL');
    await world.scheduler.sleep(1_000);
    const leader = NODES.find((node) => !followers.includes(node)) ?? expect.unreachable();
    const { commit, last, role } = replicaOn(leader).shard.status();
    expect([role, commit]).toEqual(['leader', last]);
  }));

test('retention by age removes the newest segment too, on every replica', () =>
  simulate(async ({ replicaOn, retain, send, world }) => {
    await send(1);
    await retain({ retentionMs: 1_000 });
    await world.scheduler.sleep(25_000);
    const { id } = replicaOn(1 as NodeId).shard;
    const offsets = [...world.nodes.values()].map(({ storage }) => storage.store.segments.firstOffset(id));
    expect(offsets).toEqual([-1, -1, -1]);
    expect([await send(1), replicaOn(1 as NodeId).lowWatermark]).toEqual([null, 1]);
  }));
