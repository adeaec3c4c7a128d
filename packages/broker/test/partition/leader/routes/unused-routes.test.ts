import { expect, it, vi } from 'vitest';
import { UnusedRoutes } from '../../../../src/partition/leader/routes/unused-routes.ts';
import { Scope } from '../../../../src/runtime/tasks/scope.ts';
import { settle, setUp } from '../../setup.ts';

it('lets other work run while it passes the routes of other partitions', async () => {
  const { clock, partition } = await setUp();
  let passed = 0;
  function* list() {
    for (; passed < 100; passed++) {
      clock.time++;
      yield { group: `g${passed}`, partition: 1, epoch: 0 };
    }
  }
  const commitChange = vi.fn();
  const search = new UnusedRoutes({
    clock,
    term: new Scope(clock),
    state: partition.state,
    acrossTerms: { unusedRouteEpoch: 0 },
    appender: { commitChange },
    routes: { partition: 0, count: () => 1, list },
    remover: { remove: async () => {} },
  }).search();
  expect(passed).toBeLessThan(10);
  for (let turn = 0; turn < 100; turn++) {
    clock.turn();
    await settle();
  }
  await search;
  expect([passed, commitChange.mock.calls]).toEqual([100, []]);
});
