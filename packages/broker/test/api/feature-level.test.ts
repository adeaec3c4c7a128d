/** A node whose meta state has level 8, while the upgrade may be finished. */
import { REQUEST_TYPES, RefusalError } from '@seriatim/protocol';
import { describe, expect, it, vi } from 'vitest';
import { CATCH_UP } from '../../src/api/admin/catch-up-all.ts';
import { hasFeatureLevel } from '../../src/api/feature-level.ts';
import { definition } from '../partition/fake-definitions.ts';
import { FakeCluster } from './fakes.ts';

const isCutOff = () => Promise.reject(new RefusalError('NOT_READY', 'no meta leader'));

/** The node learns of level 9 when it catches up. */
function lagging() {
  const cluster = new FakeCluster(1, 2);
  const { state } = cluster.client.context;
  Object.assign(state, { featureLevel: 8 });
  cluster.catchUp = async () => void Object.assign(state, { featureLevel: 9 });
  const hasLevel9 = () => hasFeatureLevel(cluster.client.context, 9, cluster.deadline());
  return { cluster, hasLevel9, ...cluster.client };
}

describe('the question whether the cluster has a level', () => {
  it('catches up once', async () => {
    const { cluster, hasLevel9 } = lagging();
    expect(await hasLevel9()).toBe(true);
    cluster.catchUp = isCutOff;
    expect(await hasLevel9()).toBe(true);
  });

  it('gets a no if the upgrade is not finished', async () => {
    const { cluster, hasLevel9 } = lagging();
    cluster.catchUp = async () => {};
    expect(await hasLevel9()).toBe(false);
  });

  it('gets a no, and no refusal, without the meta shard', async () => {
    const { cluster, hasLevel9 } = lagging();
    cluster.catchUp = isCutOff;
    expect(await hasLevel9()).toBe(false);
  });
});

it('lists the calls of the new level as capabilities', async () => {
  const { featureLevel, requestTypes } = await lagging().call('GetCapabilities', {});
  expect([featureLevel, requestTypes.includes(REQUEST_TYPES.AWAIT_REPLIES)]).toEqual([9, true]);
});

it('lists the capabilities that it knows without the meta shard', async () => {
  const { cluster, call } = lagging();
  cluster.catchUp = isCutOff;
  expect(await call('GetCapabilities', {})).toMatchObject({ featureLevel: 8 });
});

it('does not report a deleted topic as free of unsent emits without a count', async () => {
  const { cluster, call } = lagging();
  cluster.definitions.set(definition(1, { steps: true }));
  cluster.lead(0, 0);
  const answer = await call('DeleteTopic', { name: 'orders', discardEmits: false });
  expect(answer).toEqual({ unsentEmits: 0, uncountedPartitions: 1 });
});

it('lets the other nodes catch up before it reports that the upgrade is finished', async () => {
  const { cluster, context, call } = lagging();
  Object.assign(context.nodes, { finishUpgrade: async () => 9 });
  const other = vi.fn(async () => []);
  cluster.handlers.get(2)?.set(CATCH_UP.kind, other);
  expect(await call('FinishUpgrade', {})).toEqual({ featureLevel: 9 });
  expect(other).toHaveBeenCalledOnce();
});
