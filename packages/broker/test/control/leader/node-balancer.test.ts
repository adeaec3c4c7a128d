import { expect, test } from 'vitest';
import { ManualClock, REAL_TURNS } from '../../../../testkit/test/support/manual-clock.ts';
import type { ControlContext } from '../../../src/control/context.ts';
import { NodeBalancer } from '../../../src/control/leader/node-balancer.ts';

test('rests after a plan that found nothing, but plans at once for a new node', async () => {
  const members = [{ id: 1, state: 'active', votes: true }];
  const topics = Array.from({ length: 10 }, (_, id) => ({ id, replicas: 1, partitions: [] }));
  let changePlacement = (): void => {};
  const balancer = new NodeBalancer({
    clock: new ManualClock(REAL_TURNS),
    state: {
      membership: { version: 1, members },
      watchPlacement: (listener: () => void) => {
        changePlacement = listener;
      },
      onLeadershipChange: () => {},
      node: () => ({}),
      replicaMoves: () => [],
      placedTopics: () => topics,
    },
    leaders: { onChange: () => {} },
    alive: () => true,
    shard: () => undefined,
    token: () => 1,
    submit: async () => {},
    onEvent: () => {},
  } as unknown as ControlContext);
  await balancer.round();
  changePlacement();
  await balancer.round();
  expect(balancer.owesPlan).toBe(true);
  members.push({ id: 2, state: 'active', votes: false });
  await balancer.round();
  expect(balancer.owesPlan).toBe(false);
});
