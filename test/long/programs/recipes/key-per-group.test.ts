import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { erase, type KeyStore, seal, unseal } from '../../../../examples/recipes/key-per-group.ts';
import { ProcessCluster } from '../../../support/process-cluster.ts';

let nodes: ProcessCluster;

beforeAll(async () => {
  nodes = await ProcessCluster.start();
});

afterAll(() => nodes?.destroy());

function memoryKeys(): KeyStore {
  const keys = new Map<string, Buffer>();
  return {
    get: async (group) => keys.get(group),
    getOrSet: async (group, key) => keys.get(group) ?? (keys.set(group, key) && key),
    destroy: async (group) => void keys.delete(group),
  };
}

it('makes every copy of an erased group useless, and leaves other groups alone', async () => {
  const { cluster } = nodes;
  const { audit, subscriptions, topics } = cluster.admin;
  const keys = memoryKeys();
  await topics.create({ name: 'users', partitions: 2 });
  await subscriptions.create({ topic: 'users', name: 'profile', steps: true });
  const producer = cluster.producer();
  const consumer = cluster.consumer({ topic: 'users', subscription: 'profile', steps: true });
  onTestFinished(async () => void (await Promise.all([consumer.close(), producer.close()])));
  void consumer.run(async ({ group, value }, step) => {
    const address = await unseal(keys, group, value);
    if (address !== null) step.set(await seal(keys, group, `lives at ${address}`));
  });
  const send = async (group: string, text: string) =>
    producer.send('users', { group, value: await seal(keys, group, text) });
  const stateOf = async (group: string) => {
    const state = await subscriptions.state('users', 'profile', group);
    return state?.length ? `${await unseal(keys, group, state)}` : null;
  };
  const read = async () => {
    const messages = [];
    for await (const message of cluster.reader().read({ topic: 'users', untilEnd: true }))
      messages.push(message);
    return messages.sort((a, b) => a.group.localeCompare(b.group));
  };
  await Promise.all([send('ann', 'Elm Street'), send('bob', 'Oak Street')]);
  await expect.poll(() => stateOf('ann')).toBe('lives at Elm Street');
  const copies = await read();
  expect(copies.filter(({ value }) => value.includes('Street'))).toEqual([]);

  expect(await erase(cluster, keys, 'users', 'anne')).toBe(false);
  expect(await erase(cluster, keys, 'users', 'ann')).toBe(true);
  expect([await stateOf('ann'), (await read()).map(({ group }) => group)]).toEqual([null, ['bob']]);
  await send('ann', 'Ash Street');
  const opened = await Promise.all(copies.map(({ group, value }) => unseal(keys, group, value)));
  expect(opened).toEqual([null, Buffer.from('Oak Street')]);
  await expect.poll(() => stateOf('ann')).toBe('lives at Ash Street');
  await expect
    .poll(() => audit.list())
    .toContainEqual(
      expect.objectContaining({ action: 'DeleteGroup', detail: expect.stringContaining('ann') }),
    );
});

it('refuses a value that was changed', async () => {
  const keys = memoryKeys();
  const sealed = await seal(keys, 'ann', 'Elm Street');
  await expect(unseal(keys, 'ann', sealed.subarray(0, -1))).rejects.toThrow();
});
