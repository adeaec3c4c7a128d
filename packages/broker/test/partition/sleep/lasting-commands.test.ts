import { expect, it, onTestFinished, vi } from 'vitest';
import { GroupExpiry } from '../../../src/partition/leader/expiry/group-expiry.ts';
import { GroupSleep } from '../../../src/partition/leader/sleep/group-sleep.ts';
import { COMMAND_LASTING_WAKE } from '../../../src/partition/state/sleep-command.ts';
import { commit, set, tick } from '../leader/append/timing.ts';
import type { Setup } from '../setup.ts';
import { apply, commandsOf, HOUR, lastingLeader, lastingSleepOf, numberOf, UPKEEP } from './lasting.ts';
import { answered, find, pass } from './sleeping.ts';

const SMALL = [set('t', HOUR)];
/** Four groups with these timers fill a command. */
const LARGE = [...'vwxyz'].map((name) => set(name, HOUR, name.repeat(4_000)));

async function setTimers(setup: Setup, group: string, routeEpoch: number, changes: typeof SMALL) {
  expect((await commit(setup, [{ group, routeEpoch, changes }])).errors).toEqual([]);
}

/** Each of the groups sleeps in a command of its own. */
async function withCommands(count: number, changes: typeof SMALL): Promise<Setup> {
  const setup = await lastingLeader();
  for (let at = 1; at <= count; at++) {
    await setTimers(setup, `g${at}`, at, changes);
    apply(setup, lastingSleepOf(setup, [`g${at}`]));
    await tick(setup, 10);
  }
  return setup;
}

it('many small sleep commands merge once, and keep their timers', async () => {
  const setup = await withCommands(300, SMALL);
  const { lasting } = setup.partition.state.sleep;
  await pass(setup, 2 * UPKEEP);
  expect(lasting.commands.size).toBeLessThan(100);
  expect(lasting.sums).toMatchObject({ records: 300, timers: 300 });
  const { proposed } = setup.shard;
  await pass(setup, 2 * UPKEEP);
  expect(setup.shard.proposed).toBe(proposed);
});

it('a merge reviews its groups, but reviews that wait for another partition do not hold it up', async () => {
  const setup = await withCommands(300, SMALL);
  const review = vi
    .spyOn(GroupExpiry.prototype, 'endAmong')
    .mockImplementation(() => new Promise((resolve) => setup.clock.after(2_000, resolve)));
  onTestFinished(() => review.mockRestore());
  await pass(setup, 2 * UPKEEP);
  expect(review).toHaveBeenCalled();
  expect(setup.partition.state.sleep.lasting.commands.size).toBeLessThan(100);
});

it('sleep commands with few large records do not merge, since that would never end', async () => {
  const setup = await withCommands(260, LARGE);
  await pass(setup, UPKEEP);
  expect(commandsOf(setup, COMMAND_LASTING_WAKE).length).toBe(0);
});

it('a group that a scan has met twice gets one record', async () => {
  const setup = await lastingLeader();
  const { clock, partition, shard } = setup;
  for (const group of 'abcde') await setTimers(setup, group, 1, LARGE);
  const sleep = new GroupSleep({
    clock,
    state: partition.state,
    settings: () => setup.settings,
    term: { listen: () => {} },
    appender: { changeGroups: (plan, settle) => shard.propose(plan().data, settle) },
  });
  await answered(setup, sleep.sleep([...'abcdea'].map((group) => numberOf(setup, group))));
  expect([partition.groupCount(), await find(setup, 'abcde')]).toEqual([0, 'a0 b0 c0 d0 e0']);
});
