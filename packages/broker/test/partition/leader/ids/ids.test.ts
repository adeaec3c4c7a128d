/** The rules that a mistake could break are in test/mistakes/ids.ts. */
import { expect, it } from 'vitest';
import { PartitionState } from '../../../../src/partition/state/partition-state.ts';
import { replay } from '../../setup.ts';
import { set } from '../append/timing.ts';
import { batchWithIds, idTopic, ROUND, told, WINDOW } from './sending.ts';

const X = { id: 'x' };

it('gives a repeat the receipt of the first message of its run', async () => {
  const { send } = await idTopic();
  const run = { ...X, values: [':1', ':2', ':3'] };
  await send([{ group: 'b' }, {}]);
  expect(await send([{ group: 'b' }, run])).toBe('stored 2/2, stored 3/2');
  expect(await send([run, { group: 'b' }])).toBe('repeat 3/2, stored 6/3');
});

it('remembers the id of a run that only changes timers', async () => {
  const { at, counts, done, pass } = await idTopic();
  const { clock, partition } = at();
  const timers = [{ timersOnly: true, changes: [set('t', 100 * WINDOW)] }];
  const send = () => done(partition.append({ ...batchWithIds([X]), timers }, clock.time + 1_000).then(told));
  expect([await send(), await send()]).toEqual(['stored 0/0', 'repeat 0/0']);
  await pass(WINDOW + 2_000);
  expect(counts()).toEqual([0]);
});

it('has equal ids on a replica of the log, and on one that began with an image', async () => {
  const { at, handle, move, pass, send } = await idTopic({ partitions: 2 });
  await send([...'abcd'].map((group) => ({ ...X, group })));
  await handle('b');
  await move('c', 1);
  const { partition, shard } = at();
  const restored = new PartitionState({ tailBytesMax: 0 });
  restored.restore([...partition.state.image()]);
  await pass(WINDOW + ROUND);
  await send({ id: 'y', group: 'b' });
  await move('d', 1);
  restored.apply(shard.log.slice(restored.appliedIndex, shard.committed));
  expect(restored.ids.size).toBe(4);
  expect([replay(shard).hash(), restored.hash()]).toEqual([partition.state.hash(), partition.state.hash()]);
});

it('answers repeats and ends windows at a new leader that began with an image', async () => {
  const { at, counts, handle, pass, send } = await idTopic();
  const { partition, shard } = at();
  await send(X);
  await handle();
  shard.lose();
  shard.commit();
  partition.state.restore([...partition.state.image()]);
  shard.leadConfirmed();
  expect(await send(X)).toBe('repeat 0/1');
  await pass(WINDOW + 2_000);
  expect(counts()).toEqual([0]);
});

it('applies a changed window to the ids that it has', async () => {
  const { at, counts, handle, pass, send } = await idTopic();
  await send(X);
  await handle();
  at().settings = { ...at().settings, idWindowMs: 10 * WINDOW };
  await pass(2 * WINDOW);
  expect(counts()).toEqual([1]);
  at().settings = { ...at().settings, idWindowMs: 2 * WINDOW };
  await pass(ROUND + 1_000);
  expect(counts()).toEqual([0]);
});

it('does not wait for a subscription without steps', async () => {
  const { at, counts, pass, send } = await idTopic();
  await send(X);
  at().definitions.change(1, { steps: false });
  await pass(WINDOW + 2_000);
  expect(counts()).toEqual([0]);
});

it('says that a message may be repeated until its id has left every partition', async () => {
  const { at, counts, handle, move, pass, send } = await idTopic({ partitions: 2 });
  const repeatable = () => [0, 1].map((offset) => at().partition.state.ids.mayBeRepeated(0, offset));
  for (const id of ['old', 'young']) {
    await send({ id });
    await handle();
    await pass(WINDOW / 2 + 1_000);
  }
  expect(repeatable()).toEqual([false, true]);
  await move('a', 1);
  at(1).isCurrent = false;
  await pass(WINDOW);
  expect([repeatable()[1], counts()]).toEqual([true, [1, 1]]);
  at(1).isCurrent = true;
  await pass(WINDOW + 4 * ROUND);
  expect([repeatable()[1], counts()]).toEqual([false, [0, 0]]);
});

it('lets both stays of a moved group sleep when its moved ids are gone', async () => {
  const settings = { groupTtlMs: 2_000, cleanupIntervalMs: 1_000 };
  const { at, handle, move, pass, send } = await idTopic({ partitions: 2, settings });
  const inMemory = () => [0, 1].map((partition) => at(partition).partition.state.names.size);
  await send(X);
  await handle();
  await move('a', 1);
  await pass(WINDOW - 1_000);
  expect(inMemory()).toEqual([1, 1]);
  await pass(4 * ROUND);
  expect(inMemory()).toEqual([0, 0]);
});

it('seals only the first groups whose ids fit, and at least one', async () => {
  const { seal, send } = await idTopic({ config: { sealIdsMax: 2 } });
  await send([...'abcd'].map((group) => ({ ...X, group })));
  for (const id of 'yz') await send({ id, group: 'c' });
  expect([await seal(...'abcd'), await seal(...'abcd')]).toEqual([[...'ab'], [...'ab']]);
  expect([await send(X), await send({ ...X, group: 'c' })]).toEqual(['STALE_ROUTE', 'repeat 2/1']);
  expect([await seal(...'cd'), await seal('d')]).toEqual([['c'], ['d']]);
});

it("counts moved ids for their group, and for neither partition's limit", async () => {
  const { move, send } = await idTopic({
    partitions: 2,
    config: { groupIdsMax: 2, idsMax: 2, sharedIdsMax: 0 },
  });
  await send({ group: 'b' });
  await move('b', 1);
  for (const id of 'xy') await send({ id });
  await move('a', 1);
  expect(await send({ id: 'z' })).toBe('TOO_MANY_IDS');
  expect([await send({ ...X, group: 'b' }), await send({ ...X, group: 'c' })]).toEqual([
    'stored 0/2',
    'stored 3/1',
  ]);
  const others = [...'de'].map((group) => ({ ...X, group }));
  expect(await send(others)).toBe('stored 4/1, TOO_MANY_IDS');
});

it('lets a move wait while too many ids have moved away, and keeps its group open', async () => {
  const { handle, move, pass, seal, send } = await idTopic({ partitions: 2, config: { formerIdsMax: 1 } });
  await send([X, { ...X, group: 'b' }, { group: 'c' }]);
  await handle();
  expect([await seal('a'), await seal(...'acb')]).toEqual([['a'], ['a', 'c']]);
  expect([await seal(...'bc'), await seal(...'abc')]).toEqual([['c'], ['a', 'c']]);
  await move('a', 1);
  await expect(seal('b')).rejects.toMatchObject({ code: 'OVERLOADED' });
  expect(await send({ id: 'y', group: 'b' })).toBe('stored 3/2');
  await pass(WINDOW + 4 * ROUND);
  expect(await seal('b')).toEqual(['b']);
});
