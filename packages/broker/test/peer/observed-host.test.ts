import type { ShardHost, ShardSpec } from '@seriatim/multiraft';
import type { Entry } from '@seriatim/raft';
import { expect, test, vi } from 'vitest';
import { observedHost } from '../../src/peer/observed-host.ts';

test('the host learns which entries are costly for the state machine', async () => {
  const open = vi.fn<ShardHost['open']>();
  const host = observedHost({ open } as unknown as ShardHost, { observed: () => {}, closed: () => {} });
  for (const stateMachine of [{ isCostly: () => true }, {}])
    await host.open({ stateMachine } as unknown as ShardSpec);
  expect(open.mock.calls.map(([spec]) => spec.stateMachine.isCostly?.({} as Entry))).toEqual([true, false]);
});
