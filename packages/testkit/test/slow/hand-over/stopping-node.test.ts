import { expect, it } from 'vitest';
import type { ServingNode } from '../../../src/nodes/simulated-cluster.ts';
import { prepareStop } from '../../hand-over/orderly-stop.ts';
import { withWorkScene } from '../work/simulated-worker.ts';

const ledBy = ({ host }: ServingNode): number =>
  [...host.shards()].filter((shard) => shard.status().role === 'leader').length;

it('a node that stops gets no leadership back from the balancer', () =>
  withWorkScene({ partitions: 3 }, async ({ node, leader, sleep, until }) => {
    await until(() => new Set([0, 1, 2].map(leader)).size === 3);
    await prepareStop(node(2))();
    // Its last calls can take seconds.
    for (let look = 0; look < 100; look++) {
      expect(ledBy(node(2))).toBe(0);
      await sleep(100);
    }
  }));

it('nodes that all stop together do not wait for a successor', () =>
  withWorkScene({ partitions: 3 }, async ({ simulation, node, worker, send, sleep, until }) => {
    const { scheduler } = simulation.world;
    const workers = [1, 2, 3].map((id) => worker(id));
    for (const one of workers) one.onTask = (task) => void sleep(500).then(() => one.answer(task));
    await send(Array(30).fill('1'), (_, at) => `g${at}`);
    await until(() => workers.every(({ tasks }) => tasks.length > 0));
    const begin = scheduler.now;
    await Promise.all([1, 2, 3].map((id) => prepareStop(node(id))()));
    expect(scheduler.now - begin).toBeLessThan(2_000);
  }));
