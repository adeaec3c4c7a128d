/** A sleep command with lasting records that no replica can read. */
import { RefusalError } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { lastingWakeOf } from '../state/samples.ts';
import { apply, expireSegments, lastingSleepOf, UPKEEP, withStates } from './lasting.ts';
import { answered, awake, deadline, find, pass, send } from './sleeping.ts';

/** The groups a and b sleep in a damaged command, and c in a sound one. */
async function withDamage() {
  const logged: number[] = [];
  const { setup, state } = await withStates('abc', { onDamagedSleep: (index) => logged.push(index) });
  const { partition, source } = setup;
  const sleep = lastingSleepOf(setup, ['a', 'b']);
  apply(setup, sleep);
  const entry = partition.state.sleep.lastIndex;
  apply(setup, lastingSleepOf(setup, ['c']));
  const faults = new Map<number, 'RECORDS_DAMAGED' | 'NOT_READY'>([[entry, 'RECORDS_DAMAGED']]);
  const command = source.command.bind(source);
  source.command = (index) => {
    const code = faults.get(index);
    return code === undefined ? command(index) : Promise.reject(new RefusalError(code, 'lost'));
  };
  const discard = (index = entry) =>
    answered(setup, partition.administration.discardDamaged(index, [], deadline(setup)));
  return { setup, partition, state, entry, sleep, faults, logged, discard };
}

it('holds up retention and is reported, until an operator gives it up', async () => {
  const { setup, partition, state, entry, logged, discard } = await withDamage();
  const lastIndex = setup.shard.committed;
  expireSegments(setup, [lastIndex], 10_000);
  await pass(setup, 2 * UPKEEP);
  const loss = { entries: 1, lastEntry: entry, groups: 2, timers: 0 };
  expect([partition.state.firstIndex <= entry, await state('a'), await state('c')]).toEqual([
    true,
    'RECORDS_DAMAGED',
    'C',
  ]);
  expect([logged, partition.sleepDamage()?.damaged]).toEqual([[entry], loss]);

  expect(await discard()).toEqual(loss);
  await pass(setup, UPKEEP);
  expect([partition.state.firstIndex, partition.sleepDamage()]).toEqual([lastIndex + 1, null]);
  expect([await find(setup, 'abc'), await state('c')]).toEqual(['c1', 'C']);
  await send(setup, { group: 'a', routeEpoch: 9 });
  expect([await find(setup, 'a'), await state('a')]).toEqual(['a1', '']);
});

it('fails look-ups after the discard too, while the messages of its groups are stored', async () => {
  const { setup, partition, state, entry, discard } = await withDamage();
  expect(await discard()).toEqual(await discard());
  await pass(setup, UPKEEP);
  expect(await state('a')).toBe('RECORDS_DAMAGED');
  await expect(find(setup, 'b')).rejects.toMatchObject({ code: 'RECORDS_DAMAGED' });
  expect(partition.sleepDamage()).toMatchObject({ damaged: { entries: 0 }, discarded: { lastEntry: entry } });
});

it('wakes no discarded group, even if the command can be read again', async () => {
  const { setup, entry, sleep, faults, discard } = await withDamage();
  await discard();
  faults.clear();
  const action = { who: 'operator', why: 'test', type: 'pause' };
  const pausing = setup.partition.administration.act(1, 'a', action, deadline(setup));
  await expect(answered(setup, pausing)).rejects.toMatchObject({ code: 'RECORDS_DAMAGED' });
  apply(setup, lastingWakeOf(sleep, entry));
  expect(awake(setup, 'ab')).toBe('');
});

it('gives up nothing that a replica has, or may have', async () => {
  const { setup, partition, state, entry, faults, discard } = await withDamage();
  expect(await state('a')).toBe('RECORDS_DAMAGED');
  for (const other of [1, partition.state.sleep.lastIndex])
    await expect(discard(other)).rejects.toMatchObject({ code: 'INVALID_REQUEST' });
  faults.set(entry, 'NOT_READY');
  await expect(discard()).rejects.toMatchObject({ code: 'NOT_READY' });
  faults.clear();
  await pass(setup, UPKEEP);
  expect([partition.sleepDamage(), await state('a')]).toEqual([null, 'A']);
});

it('gives up the earlier damaged commands too, and then leaves no trace in the state', async () => {
  const { setup, partition, state, faults, discard } = await withDamage();
  const { sleep } = partition.state;
  faults.set(sleep.lastIndex, 'RECORDS_DAMAGED');
  expect(await state('a')).toBe('RECORDS_DAMAGED');
  expect(await discard(sleep.lastIndex)).toMatchObject({ entries: 2, groups: 3 });
  expireSegments(setup, [setup.shard.committed], 10_000);
  await pass(setup, UPKEEP);
  expect([sleep.count, sleep.reserves(0), sleep.lasting.statesOf(1).count]).toEqual([0, false, 0]);
});

it('builds an index again once the discarded command is gone, however little that frees', async () => {
  const { setup, partition, state, discard } = await withDamage();
  setup.shard.lose();
  partition.state.restore([...partition.state.image()]);
  setup.shard.leadConfirmed();
  await discard();
  expireSegments(setup, [setup.shard.committed], 1);
  await pass(setup, 2 * UPKEEP);
  expect([partition.sleepDamage(), await find(setup, 'abc'), await state('c')]).toEqual([null, 'c1', 'C']);
});
