import { RejectMessage } from '@seriatim/client';
import { expect, it } from 'vitest';
import * as library from '../deletion/library.ts';
import { setUp } from '../deletion/scene.ts';

/** A repair of the group `a`, which fails with a reason that has personal data. */
async function repaired(failures: number) {
  const { admin, broker, consumer, send } = await setUp(library);
  let left = failures;
  void consumer().run(({ group }) => {
    if (group === 'a' && left-- > 0) throw new RejectMessage('nobody lives in Elm Street');
  });
  await send('a1 b1');
  await broker.advance('5s');
  const [{ id: cause }] = (await admin.cluster.overview()).causes;
  await admin.repairs.create({ topic: 't', subscription: 's', cause, resolution: { type: 'retry' } });
  await broker.advance('5s');
  return { admin, broker, listed: async () => JSON.stringify(await admin.repairs.list()) };
}

it.each([
  ['stopped', 2, 'In the trial, group "a" failed again. The group was deleted.'],
  ['done', 1, ''],
])('a repair that is %s loses the failure of a deleted group', async (state, failures, note) => {
  const { admin, broker, listed } = await repaired(failures);
  await admin.groups.delete('t', 'b');
  await admin.groups.delete('full', 'a');
  expect(await listed()).toContain('Elm Street');
  await admin.groups.delete('t', 'a');
  expect(await listed()).not.toContain('Elm Street');
  await broker.restart();
  expect(await admin.repairs.list()).toMatchObject([{ state, note }]);
});
