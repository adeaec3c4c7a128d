import type { ShardHost, ShardSpec } from '@seriatim/multiraft';
import type { Entry } from '@seriatim/raft';
import { expect, test, vi } from 'vitest';
import { observedHost } from '../../src/peer/observed-host.ts';

test('the host learns which entries are costly for the state machine', async () => {
  const open = vi.fn<ShardHost['open']>();
  const host = observedHost({ open } as unknown as ShardHost, { observed: () => {}, closed: () => {} });
  for (const stateMachine of [{ costOf: () => 9 }, {}])
    await host.open({ stateMachine } as unknown as ShardSpec);
  const entry = { data: new Uint8Array(2) } as Entry;
  expect(open.mock.calls.map(([spec]) => spec.stateMachine.costOf?.(entry))).toEqual([9, 2]);
});
