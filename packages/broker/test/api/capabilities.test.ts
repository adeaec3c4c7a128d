import { REQUEST_TYPES, RefusalError } from '@seriatim/protocol';
import { expect, it, vi } from 'vitest';
import { CATCH_UP } from '../../src/api/admin/catch-up-all.ts';
import { FakeCluster } from './fakes.ts';

/** A node whose meta state has level 10. It learns of level 11 when it catches up. */
function lagging() {
  const cluster = new FakeCluster(1, 2);
  cluster.setLevel(10);
  cluster.catchUp = async () => cluster.setLevel(11);
  return { cluster, ...cluster.client };
}

it('learns of an upgrade that was finished through another node', async () => {
  expect(await lagging().call('GetCapabilities', {})).toMatchObject({ featureLevel: 11 });
});

it('gives the level that it knows, and all request types, without the meta shard', async () => {
  const { cluster, call } = lagging();
  cluster.catchUp = () => Promise.reject(new RefusalError('NOT_READY', 'no meta leader'));
  expect(await call('GetCapabilities', {})).toMatchObject({
    featureLevel: 10,
    requestTypes: Object.values(REQUEST_TYPES),
  });
});

it('lets the other nodes catch up before it reports that the upgrade is finished', async () => {
  const { cluster, context, call } = lagging();
  Object.assign(context.nodes, { hasUpgradeToFinish: async () => false, finishUpgrade: async () => 11 });
  const other = vi.fn(async () => []);
  cluster.handlers.get(2)?.set(CATCH_UP.kind, other);
  expect(await call('FinishUpgrade', {})).toEqual({ featureLevel: 11 });
  expect(other).toHaveBeenCalledOnce();
});
