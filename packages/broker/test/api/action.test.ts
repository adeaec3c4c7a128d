import { expect, it, vi } from 'vitest';
import { clientLeft } from '../../src/contracts/confirm-waiting.ts';
import { definition } from '../partition/fake-definitions.ts';
import { PLACE } from './fake-administration.ts';
import { FakeCluster } from './fakes.ts';

it.each([
  ['RewindGroup', { sequence: 1, state: 0 }],
  ['ResolveGroup', { resolution: 2, headSequence: 0, replacement: null }],
  ['PauseSubscription', {}],
  ['ResumeSubscription', {}],
  ['DiscardSends', {}],
  ['DeleteGroup', {}],
  ['CancelTimer', {}],
])('%s changes nothing if its client leaves while the node looks for the group', async (name, fields) => {
  const cluster = new FakeCluster(2, 1);
  cluster.definitions.set(definition(1));
  cluster.addRoute('a', 1);
  const confirmWaiting = vi.fn().mockResolvedValueOnce(undefined).mockRejectedValue(clientLeft());
  const request = { ...PLACE, group: 'a', who: '', why: '', ...fields };
  await expect(cluster.client.call(name, request, undefined, { confirmWaiting })).rejects.toMatchObject({
    message: expect.stringContaining('the client has cancelled'),
    outcome: 'unknown',
  });
  expect(cluster.administration.at(cluster.topic.partitions[1].shard).acts).toEqual([]);
});
