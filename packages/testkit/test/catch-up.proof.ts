import type { NodeId } from '@seriatim/multiraft';
import type { Term } from '@seriatim/raft';
import { describe, expect, test, vi } from 'vitest';
import { hasPartialTransfer } from '../src/simulation/node-storage.ts';
import { ENTRY_BYTES, GrowingCluster, NEW, SHARD } from './support/growing-cluster.ts';

const RATE = 40_000;
const KEPT = 200;
const KEPT_BYTES = KEPT * ENTRY_BYTES;

/** A cluster whose learners have just begun to copy `kept` entries of each shard. */
async function copying(by: 'entries' | 'image', { rate = RATE, shards = 1, kept = KEPT } = {}) {
  const cluster = new GrowingCluster(rate, shards);
  await cluster.start();
  await cluster.write(by === 'image' ? kept + 20 : kept);
  await cluster.run(3_000);
  if (by === 'image') cluster.retain(kept);
  cluster.addLearners();
  return cluster;
}

function expectAllRecords(cluster: GrowingCluster, kept = KEPT): void {
  const node = cluster.node(NEW);
  expect(node.firstReadable(SHARD)).toBeLessThanOrEqual(cluster.leader().status().commit - kept);
  expect(hasPartialTransfer(node.disk, SHARD)).toBe(false);
}

describe.each(['entries', 'image'] as const)('a catch-up by %s', (by) => {
  test('uses one limit for all shards of the node', async () => {
    const cluster = await copying(by, { shards: 2 });
    for (let seconds = 1; seconds <= 15; seconds += 1) {
      await cluster.run(1_000);
      expect(Math.abs(cluster.sentBytes / RATE - seconds)).toBeLessThan(0.6);
    }
    expect(await cluster.catchUp(NEW)).toBeLessThan(7);
    expectAllRecords(cluster);
  });

  test('waits while the disk of the learner is nearly full', async () => {
    const cluster = await copying(by);
    await cluster.run(2_000);
    const learner = cluster.node(NEW).host?.get(SHARD);
    learner?.decline?.(true);
    await cluster.run(1_000);
    const before = cluster.sentBytes;
    await cluster.run(20_000);
    expect([cluster.sentBytes, cluster.isLevel(NEW)]).toEqual([before, false]);
    learner?.decline?.(false);
    await cluster.catchUp(NEW);
    expectAllRecords(cluster);
  });

  test('does not slow a voter', async () => {
    const cluster = await copying(by, { rate: 500, shards: 5, kept: 20 });
    await cluster.run(1_000);
    cluster.node(3).crash('none');
    await cluster.write(50);
    await cluster.run(3_000);
    if (by === 'image') cluster.retain(20);
    cluster.node(3).start();
    expect(await cluster.catchUp(3)).toBeLessThan(2);
  });

  test('ends with a tiny limit too, and then holds the learner back no more', async () => {
    const cluster = await copying(by, { rate: 150, kept: 15 });
    await cluster.catchUp(NEW);
    expect(cluster.sentBytes).toBeLessThan(24 * ENTRY_BYTES);
    await cluster.write(100);
    expect(await cluster.catchUp(NEW)).toBeLessThan(0.5);
  });

  test('tells how far it is', async () => {
    const cluster = await copying(by);
    const learner = cluster.replica(NEW);
    for (const share of [0.3, 0.6, 0.88, 1]) {
      await cluster.run(3_000);
      const { done = 0, total = 0 } = cluster.leader().copied?.(learner) ?? {};
      expect(done / total).toBeCloseTo(share, share === 1 ? 9 : 1);
    }
    expect(cluster.node(2).host?.get(SHARD)?.copied?.(learner)).toBeUndefined();
  });

  test('ends while writes, checkpoints and retention go on', async () => {
    const cluster = await copying(by);
    for (let seconds = 0; seconds < 30; seconds += 1) {
      await cluster.write(10);
      cluster.retain(seconds < 2 ? KEPT : 150);
      await cluster.run(800);
      expect(cluster.node(1).nodeStore?.statistics().journalFileBytes).toBeLessThan(150_000);
    }
    expect(cluster.isLevel(NEW)).toBe(true);
    expectAllRecords(cluster, 150);
  });
});

describe('an image transfer', () => {
  const restart = (id: number, loss: 'none' | 'all' | 'torn') => async (cluster: GrowingCluster) => {
    cluster.node(id).crash(loss);
    await cluster.run(1_000);
    cluster.node(id).start();
  };
  const interruptions: Record<string, (cluster: GrowingCluster) => unknown> = {
    'a broken link': async (cluster) => {
      cluster.network.cut(1 as NodeId, NEW);
      await cluster.run(40_000);
      cluster.network.heal();
    },
    'a new leader': (cluster) => cluster.leader().transfer(cluster.replica(2)),
    'a newer image': async (cluster) => {
      await cluster.write(5);
      await cluster.run(2_000);
      await restart(NEW, 'none')(cluster);
    },
    'a kill of the sender': restart(1, 'none'),
    'a kill of the receiver': restart(NEW, 'none'),
    'a power loss of the receiver': restart(NEW, 'all'),
    'torn writes of the receiver': restart(NEW, 'torn'),
  };

  test.each(Object.entries(interruptions))('continues after %s', async (_name, interrupt) => {
    const cluster = await copying('image');
    await cluster.run(6_000);
    expect(cluster.sentBytes).toBeGreaterThan(KEPT_BYTES / 2);
    const before = cluster.sentBytes;
    await interrupt(cluster);
    cluster.sentBytes = 0;
    await cluster.catchUp(NEW);
    expect(before + cluster.sentBytes).toBeLessThan(KEPT_BYTES * 1.12);
    expectAllRecords(cluster);
  });

  test.each([
    ['a node that names no records', null],
    ['a node with records of another history', 99 as Term],
  ])('begins again for %s', async (_name, term) => {
    const cluster = await copying('image');
    await cluster.run(6_000);
    const store = storeOf(cluster);
    const receive = store.receiveImage.bind(store);
    store.receiveImage = (...image) => {
      const writer = receive(...image);
      return {
        ...writer,
        lastRecord: () => writer.lastRecord().then((last) => last && term && { ...last, term }),
      };
    };
    cluster.leader().transfer(cluster.replica(2));
    await cluster.catchUp(NEW);
    expect(cluster.sentBytes).toBeGreaterThan(KEPT_BYTES * 1.5);
    expectAllRecords(cluster);
  });

  test('lets the receiver write a checkpoint that is due', async () => {
    const cluster = await copying('entries');
    await cluster.run(1_000);
    cluster.retain(150);
    await cluster.run(3_000);
    const store = storeOf(cluster);
    const checkpoint = vi.spyOn(store, 'checkpoint');
    store.checkpointDue = () => checkpoint.mock.calls.length === 0;
    await cluster.run(500);
    expect(checkpoint).toHaveBeenCalledOnce();
    expect(await cluster.catchUp(NEW)).toSatisfy((seconds: number) => seconds > 3 && seconds < 6);
  });
});

function storeOf(cluster: GrowingCluster) {
  const { store } = cluster.node(NEW);
  if (store === null) throw new Error('the new node is down');
  return store;
}
