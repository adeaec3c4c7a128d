/** Where new partitions go while a node is unfit, on whole nodes in virtual time. */
import type { NodeId } from '@seriatim/multiraft';
import { expect, it } from 'vitest';
import { onThreeNodes } from '../support/node-scenario.ts';

it.each([1, 2])('topics with %i replicas are created and grow although a disk stalls', (replicas) =>
  onThreeNodes(async ({ world }, connect) => {
    const { topics } = connect().admin;
    world.disk(1 as NodeId).stall(600_000);
    // A node notices the stall only when it has something to write.
    await topics.create({ name: 'first', partitions: 1 });
    await world.scheduler.sleep(3_000);
    const call = { timeout: '3s' } as const;
    await topics.create({ name: 'new', partitions: 6, replicas }, call);
    const grown = await topics.alter('new', { partitions: 12 }, call);
    expect(grown.partitions).toBe(12);
  }),
);
