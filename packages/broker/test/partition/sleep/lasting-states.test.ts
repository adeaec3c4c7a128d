import { describe, expect, it } from 'vitest';
import { PartitionState } from '../../../src/partition/state/partition-state.ts';
import { COMMAND_LASTING_WAKE } from '../../../src/partition/state/sleep-command.ts';
import { definition } from '../fake-definitions.ts';
import { commit, set } from '../leader/append/timing.ts';
import { nextLeader, pin, progress, turn } from '../leader/dispatch/subscribed.ts';
import { Stepper } from '../leader/steps/stepper.ts';
import { replay, type Setup } from '../setup.ts';
import { commandsOf, expireSegments, HOUR, removeMessages, storedOf, UPKEEP, withStates } from './lasting.ts';
import { answered, awake, find, IDLE, pass, send, sleep } from './sleeping.ts';

/** Group a sleeps with the state A of subscription 1, and the state Z of subscription 2. */
async function withTwoSubscriptions() {
  const scene = await withStates('a');
  const { setup } = scene;
  setup.definitions.set(definition(2, { steps: true }));
  await pin(setup, 2);
  const two = new Stepper('two');
  await answered(setup, two.attach(setup.partition, 2));
  await turn(setup);
  two.step(storedOf('Z'));
  await progress(setup);
  await sleep(setup);
  return { ...scene, two };
}

function expectSameImages({ partition, shard }: Setup): PartitionState {
  const restored = new PartitionState({ tailBytesMax: 1 });
  restored.restore(partition.state.image());
  expect([restored.hash(), replay(shard).hash()]).toEqual([partition.state.hash(), partition.state.hash()]);
  return restored;
}

describe('a group with states', () => {
  it('sleeps, and its next message reaches each subscription with its own state', async () => {
    const { setup, one, two } = await withTwoSubscriptions();
    removeMessages(setup);
    for (const { states } of [one, two]) states.clear();
    await send(setup, { group: 'a' });
    await pass(setup, 100);
    expect([one, two].map(({ open }) => open.map(({ sequence }) => sequence))).toEqual([[2], [2]]);
    expect([one.states.get('a'), two.states.get('a')]).toEqual([`${storedOf('A')}`, `${storedOf('Z')}`]);
  });

  it('stays asleep while its states are read and counted, also by a new leader', async () => {
    const { setup, state } = await withTwoSubscriptions();
    await nextLeader(setup);
    const { proposed } = setup.shard;
    expect([await state('a', 1), await state('a', 2), await state('unknown')]).toEqual(['A', 'Z', '']);
    const steps = { states: 1, stateBytes: storedOf('A').length };
    expect([...setup.partition.dispatch.standings()]).toMatchObject([{ steps }, { steps }]);
    expect([awake(setup, 'a'), setup.shard.proposed]).toEqual(['', proposed]);
  });

  it.each(['pin', 'drop'] as const)('keeps the state of another subscription after a %s', async (type) => {
    const { setup, clear, state } = await withTwoSubscriptions();
    removeMessages(setup);
    await answered(setup, clear(type));
    expectSameImages(setup);
    await pass(setup, UPKEEP);
    expect([await state('a', 1), await state('a', 2), awake(setup, 'a')]).toEqual(['', 'Z', '']);
    await pass(setup, UPKEEP);
    expect(commandsOf(setup, COMMAND_LASTING_WAKE)).toHaveLength(1);
  });

  it('ends when its last state is cleared, and leaves no record', async () => {
    const { setup, clear } = await withStates('ab');
    await sleep(setup);
    removeMessages(setup);
    expect(await find(setup, 'ab')).toBe('a1 b1');
    await answered(setup, clear());
    expect(await find(setup, 'ab')).toBe('');
    await pass(setup, UPKEEP);
    const { names, sleep: summary } = setup.partition.state;
    expect([names.size, summary.count, summary.lasting.commands.size]).toEqual([0, 0, 0]);
    expect(summary.reserves(0)).toBe(false);
  });

  it('keeps a state that it gets after a clearing', async () => {
    const { setup, clear, correct, state } = await withStates('ab');
    await sleep(setup);
    await answered(setup, clear());
    await correct('a', 'new');
    await pass(setup, UPKEEP);
    expect([await state('a'), await state('b'), awake(setup, 'ab')]).toEqual(['new', '', '']);
  });

  it('is copied out of expired segments once, and sleeps again', async () => {
    const { setup, state } = await withStates('ab');
    await commit(setup, [{ group: 'c', changes: [set('t', HOUR)] }]);
    await sleep(setup);
    const lastIndex = setup.shard.committed;
    expireSegments(setup, [lastIndex], 10_000);
    await pass(setup, 2 * UPKEEP);
    expect(setup.partition.state).toMatchObject({ lowWatermark: 2, firstIndex: lastIndex + 1 });
    expect(setup.partition.state.sleep.lasting.first('firstIndex')).toBeGreaterThan(lastIndex);
    expect([await state('a'), await state('b'), awake(setup, 'abc')]).toEqual(['A', 'B', '']);
    expect([await find(setup, 'abc'), setup.partition.timerFigures().pending]).toEqual(['a1 b1 c0', 1]);
    const { proposed } = setup.shard;
    await pass(setup, 2 * UPKEEP);
    expect(setup.shard.proposed).toBe(proposed);
  });

  it('wakes in a replica that got an image', async () => {
    const { setup, state, step } = await withStates('abc');
    await commit(setup, [{ group: 'd', changes: [set('t', HOUR)] }]);
    await sleep(setup);
    await step('b', 'new');
    const restored = expectSameImages(setup);
    expect(restored.sleep.lasting.sums).toMatchObject({ records: 3, timers: 1 });
    setup.shard.lose();
    setup.shard.commit();
    setup.partition.state.restore(replay(setup.shard).image());
    setup.shard.leadConfirmed();
    await send(setup, { group: 'a' });
    expect([await state('a'), await state('b'), await state('c')]).toEqual(['A', 'new', 'C']);
    expect(await find(setup, 'abcd')).toBe('a2 b2 c1 d0');
    expectSameImages(setup);
  });
});

it('groups with states or timers sleep, and the image gets the version for that', async () => {
  const { setup, step } = await withStates('a');
  await step('b', '');
  await step('c', '');
  await commit(setup, [{ group: 'b', changes: [set('t', HOUR)] }]);
  const imageVersion = (): number | undefined => Buffer.concat([...setup.partition.state.image()])[0];
  await pass(setup, IDLE);
  expect([awake(setup, 'abc'), imageVersion()]).toEqual(['', 11]);
});
