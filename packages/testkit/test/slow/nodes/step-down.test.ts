import type { NodeId } from '@seriatim/multiraft';
import { expect, it } from 'vitest';
import { onThreeNodes } from '../../support/node-scenario.ts';

const NODES = [1, 2, 3] as NodeId[];

// What the watch finds is a fault of the cluster, and fails the scenario.
it('leaders with timers and subscriptions leave nothing behind when they are cut off', () =>
  onThreeNodes(async ({ world }, connect) => {
    const cluster = connect();
    await world.scheduler.sleep(5_000);
    await cluster.admin.topics.create({ name: 't', partitions: 2 });
    await cluster.admin.subscriptions.create({ topic: 't', name: 's' });
    const timers = { late: { after: '1h', value: 'y' } } as const;
    await cluster.producer().send('t', { group: 'g', value: 'x', timers });
    const before = world.terms.stepDowns;
    for (const node of NODES) {
      for (const other of NODES.filter((one) => one !== node)) {
        world.network.cut(node, other);
        world.network.cut(other, node);
      }
      await world.scheduler.sleep(5_000);
      world.network.heal();
      await world.scheduler.sleep(5_000);
    }
    expect(world.terms.stepDowns - before).toBeGreaterThanOrEqual(2);
  }));
