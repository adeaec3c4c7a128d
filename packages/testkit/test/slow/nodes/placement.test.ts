/** Where new partitions go while a node is unfit, on whole nodes in virtual time. */
import type { NodeId } from '@seriatim/multiraft';
import { expect, it } from 'vitest';
import { onThreeNodes } from '../../support/node-scenario.ts';

it.each(
  [1, 2, 3].flatMap(
    (node) =>
      [
        [1, node],
        [2, node],
      ] as const,
  ),
)('topics with %i replicas are created and grow right after disk %i stalls', (replicas, node) =>
  onThreeNodes(async ({ world }, connect) => {
    const { topics } = connect().admin;
    // The new cluster first reaches its feature level.
    await world.scheduler.sleep(5_000);
    world.disk(node as NodeId).stall(600_000);
    const call = { timeout: '3s' } as const;
    await topics.create({ name: 'new', partitions: 6, replicas }, call);
    const grown = await topics.alter('new', { partitions: 12 }, call);
    expect(grown.partitions).toBe(12);
  }),
);
