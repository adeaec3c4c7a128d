import { expect, it } from 'vitest';
import { IdLimits } from '../../../../src/partition/leader/append/id-limits.ts';
import { batchWithIds, idTopic, WINDOW } from '../ids/sending.ts';

/** A partition with two ids of group `a`, whose steps don't run. */
async function holding(config: { idsMax: number } | { groupIdsMax: number }) {
  const topic = await idTopic({ config: { ...config, sharedIdsMax: 0 } });
  const { clock, definitions, partition } = topic.at();
  definitions.change(1, { name: 'statistics' });
  for (const id of 'xy') await topic.send({ id });
  const refusal = async (): Promise<string> =>
    (await topic.done(partition.append(batchWithIds([{ id: 'z' }]), clock.time + 1_000))).errors[0].message;
  return { ...topic, definitions, partition, refusal };
}

it.each([{ idsMax: 2 }, { groupIdsMax: 2 }])('names the subscription that holds ids at %o', async (limit) => {
  const { partition, pass, refusal } = await holding(limit);
  expect(await refusal()).not.toContain('statistics');
  expect(partition.idHolders()).toEqual([]);
  await pass(WINDOW + 2_000);
  expect(await refusal()).toMatch(/subscription "statistics" .* start its workers.* delete it/);
  expect(partition.idHolders()).toEqual([{ subscription: 1, count: 2, ratio: 1 }]);
});

it.each([{ idsMax: 2 }, { groupIdsMax: 2 }])(
  'takes ids as soon as the holder is deleted, and forgets none early: %o',
  async (limit) => {
    const { counts, definitions, partition, pass, send } = await holding(limit);
    await pass(WINDOW + 2_000);
    expect(await send({ id: 'z' })).toBe('TOO_MANY_IDS');
    definitions.remove(1);
    const answers = [];
    for (const id of 'zxvw') answers.push(await send({ id }));
    expect(answers).toEqual(['stored 2/3', 'repeat 0/1', 'stored 3/4', 'TOO_MANY_IDS']);
    expect(partition.idHolders()).toEqual([]);
    await pass(2 * WINDOW + 4_000);
    expect(counts()).toEqual([0]);
  },
);

it('takes a further id for each held one whose step has run', async () => {
  const { handle, pass, send } = await holding({ idsMax: 2 });
  await pass(WINDOW + 2_000);
  await handle();
  expect([await send({ id: 'z' }), await send({ id: 'v' })]).toEqual(['stored 2/3', 'TOO_MANY_IDS']);
});

it('a group above its limit takes sends, and moves at once', async () => {
  const { definitions, pass, seal, send } = await holding({ groupIdsMax: 2 });
  await pass(WINDOW + 2_000);
  definitions.remove(1);
  await send([{ id: 'z' }, { group: 'b', id: 'z' }]);
  expect(await send({ id: 'v' })).toBe('stored 4/4');
  expect(await seal('a', 'b')).toEqual(['a', 'b']);
});

it('a full group takes an id when the last held step has run', async () => {
  const { handle, pass, send } = await holding({ groupIdsMax: 2 });
  await pass(WINDOW + 2_000);
  await handle();
  expect(await send({ id: 'z' })).toBe('TOO_MANY_IDS');
  await handle();
  expect(await send({ id: 'z' })).toBe('stored 2/3');
});

it('full groups divide one allowance and leave space for others, also in a new term', async () => {
  const config = { groupIdsMax: 2, idsMax: 6, sharedIdsMax: 6 };
  const { at, counts, send } = await idTopic({ config });
  for (const id of 'stuvwxyz') for (const group of 'ab') await send({ group, id });
  expect(counts()).toEqual([10]);
  expect(await send({ group: 'c', id: 'x' })).toBe('stored 10/1');
  const { definitions, partition } = at();
  const { state } = partition;
  const limits = new IdLimits({ config, definitions, state });
  expect(limits.mayExceed(state.names.find(Buffer.from('a'), 0, 1), 0)).toBe(false);
});
