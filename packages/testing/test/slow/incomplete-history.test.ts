/** A subscription starts after retention has removed messages. */
import { expect, it } from 'vitest';
import * as library from '../deletion/library.ts';
import { setUp } from '../deletion/scene.ts';

async function afterRetention(deleted?: string) {
  const scene = await setUp(library, {}, { retention: '1m' });
  scene.collect();
  await scene.send('a1 a2 a3');
  await scene.broker.advance('1s');
  if (deleted !== undefined) await scene.admin.groups.delete('t', deleted);
  await scene.broker.advance('5m');
  await scene.admin.topics.alter('t', { retention: '1d' });
  await scene.send('b1');
  return scene;
}

it('tells its creator and one consumer, and raises no finding', async () => {
  const { admin, broker, consumer } = await afterRetention();
  const wanted = { topic: 't', name: 'rebuild' };
  expect(await admin.subscriptions.create(wanted)).toMatchObject({ removedMessages: 3 });
  expect(await admin.subscriptions.ensure(wanted)).not.toHaveProperty('removedMessages');
  const seen: unknown[] = [];
  for (let run = 0; run < 2; run++) {
    const one = consumer('rebuild');
    one.events.on('fellBehind', ({ firstSequence, lastSequence }) =>
      seen.push([firstSequence, lastSequence]),
    );
    void one.run(({ value }) => void seen.push(`${value}`));
    await broker.advance('1s');
    await one.close();
    await broker.restart();
  }
  expect(seen).toEqual([[1, 3], 'b1']);
  const { partitions } = await admin.subscriptions.get('t', 'rebuild');
  expect(partitions).toMatchObject([{ removedBeforeStart: 3, lost: 0 }]);
  const { findings } = await admin.cluster.overview();
  expect(findings.filter(({ subscription }) => subscription === 'rebuild')).toEqual([]);
});

it.each([true, false])('tells a reset with dryRun %s', async (dryRun) => {
  const { admin } = await afterRetention();
  const { partitions } = await admin.subscriptions.reset('t', 's', 'earliest', { dryRun });
  expect(partitions).toMatchObject([{ toOffset: 3, removedMessages: 3 }]);
});

it('does not miss the messages of a deleted group', async () => {
  const { admin } = await afterRetention('a');
  expect(await admin.subscriptions.ensure({ topic: 't', name: 'rebuild' })).toEqual({
    created: true,
    changed: [],
    kept: [],
  });
});
