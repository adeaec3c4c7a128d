import { RefusalError } from '@seriatim/protocol';
import { MemoryIndexStore } from '@seriatim/storage';
import { describe, expect, it, vi } from 'vitest';
import { COMMAND_LASTING_WAKE } from '../../../../src/partition/state/sleep-command.ts';
import { cancel, commit, enqueue, manyGroups, set, stored } from '../../../partition/leader/append/timing.ts';
import { nextLeader } from '../../../partition/leader/dispatch/subscribed.ts';
import {
  apply,
  commandsOf,
  expireSegments,
  HOUR,
  lastingLeader,
  lastingSleepOf,
  passUntil,
} from '../../../partition/sleep/lasting.ts';
import {
  answered,
  awake,
  deadline,
  find,
  IDLE,
  pass,
  send,
  sleep,
} from '../../../partition/sleep/sleeping.ts';

const route = (group: string) => ({ group, routeEpoch: 1 });

/** The timers x, y and z are due after 1, 2 and 3 hours. Group a has x and z, and b has y. */
async function withSleepingTimers() {
  const setup = await lastingLeader();
  const began = setup.clock.wall;
  await commit(setup, [
    { changes: [set('x', HOUR), set('z', 3 * HOUR)] },
    { group: 'b', changes: [set('y', 2 * HOUR)] },
  ]);
  await sleep(setup);
  const list = async (group: string | null, limit = 9): Promise<string> => {
    const asked = setup.partition.timers.list(group === null ? null : route(group), limit, deadline(setup));
    const { timers, total } = await answered(setup, asked);
    return `${timers.map(({ name }) => name).join('')} of ${total}`;
  };
  const reach = (hours: number, milliseconds = 100): Promise<void> =>
    passUntil(setup, began + hours * HOUR + milliseconds, 3_000);
  return { setup, list, reach };
}

describe('a sleeping timer', () => {
  it('wakes only its own group, shortly before it fires once', async () => {
    const { setup, reach } = await withSleepingTimers();
    await reach(1, -10_000);
    expect(awake(setup, 'ab')).toBe('');
    await pass(setup, 9_950);
    expect([awake(setup, 'ab'), await stored(setup)]).toEqual(['a', []]);
    await pass(setup, 150);
    expect(await stored(setup)).toEqual(['a!x']);
    await sleep(setup);
    for (const hours of [2, 3, 4]) await reach(hours);
    expect([await stored(setup), await find(setup, 'ab')]).toEqual([['a!x', 'b!y', 'a!z'], 'a2 b1']);
    expect(setup.partition.timerFigures()).toMatchObject({ pending: 0, bytes: 0, fired: 3 });
  });

  it('is listed and counted with the timers in memory, and that wakes nothing', async () => {
    const { setup, list } = await withSleepingTimers();
    await commit(setup, [{ group: 'c', routeEpoch: 2, changes: [set('m', 1.5 * HOUR)] }]);
    const lists = [await list(null), await list(null, 2), await list('a'), await list('unknown')];
    expect(lists).toEqual(['xmyz of 4', 'xm of 4', 'xz of 2', ' of 0']);
    const figures = setup.partition.timerFigures();
    expect([awake(setup, 'ab'), figures.pending]).toEqual(['', 4]);
    await sleep(setup);
    expect([await list(null, 3), setup.partition.timerFigures()]).toEqual(['xmy of 4', figures]);
  });

  it('is cancelled by an operator or a send, and then wakes nothing', async () => {
    const { setup, list, reach } = await withSleepingTimers();
    expect(await answered(setup, setup.partition.timers.cancel(route('a'), 'x', deadline(setup)))).toBe(true);
    await sleep(setup);
    await reach(1, 0);
    expect([awake(setup, 'ab'), setup.partition.timerFigures().overdueMilliseconds]).toEqual(['', 0]);
    await answered(setup, enqueue(setup, [{ group: 'b', changes: [cancel('y')] }]));
    expect(await list(null)).toBe('z of 1');
    await reach(3);
    expect(await stored(setup)).toEqual(['a!z']);
  });

  it('stays asleep while the topic holds its timers', async () => {
    const { setup, list, reach } = await withSleepingTimers();
    setup.settings = { ...setup.settings, holdTimers: 1 };
    await reach(2);
    expect(setup.partition.timerFigures().overdueMilliseconds).toBe(HOUR + 100);
    expect([awake(setup, 'ab'), await list(null)]).toEqual(['', 'xyz of 3']);
    setup.settings = { ...setup.settings, holdTimers: 0 };
    await pass(setup, 1_200);
    expect(await stored(setup)).toEqual(['a!x', 'b!y']);
  });

  it('fires at once if it became due without a leader', async () => {
    const { setup, reach } = await withSleepingTimers();
    setup.shard.lose();
    await reach(1);
    setup.shard.leadConfirmed();
    await pass(setup, 300);
    expect(await stored(setup)).toEqual(['a!x']);
  });

  it.each(['is lost', 'survives'])(
    'fires once if its wake command %s in a change of leader',
    async (fate) => {
      const { setup, reach } = await withSleepingTimers();
      await reach(1, -6_000);
      await pass(setup, 3_000, false);
      expect(commandsOf(setup, COMMAND_LASTING_WAKE)).toHaveLength(1);
      if (fate === 'is lost') setup.shard.lose(setup.shard.committed);
      await nextLeader(setup);
      await pass(setup, 3_100);
      expect(await stored(setup)).toEqual(['a!x']);
      await nextLeader(setup);
      await pass(setup, IDLE);
      expect(await stored(setup)).toEqual(['a!x']);
    },
  );

  it('fires although the command of another group is damaged', async () => {
    const { setup, list, reach } = await withSleepingTimers();
    const damaged = setup.partition.state.sleep.lastIndex;
    await commit(setup, [{ group: 'c', routeEpoch: 2, changes: [set('m', HOUR)] }]);
    apply(setup, lastingSleepOf(setup, ['c']));
    const command = setup.source.command.bind(setup.source);
    setup.source.command = (index) =>
      index === damaged ? Promise.reject(new RefusalError('RECORDS_DAMAGED', 'lost')) : command(index);
    await expect(list(null)).rejects.toMatchObject({ code: 'RECORDS_DAMAGED' });
    await reach(1.5);
    expect(await stored(setup)).toEqual(['c!m']);
  });

  it('stays asleep while the disk is too full for it to fire', async () => {
    const { setup, reach } = await withSleepingTimers();
    setup.diskHasRoom = false;
    await reach(2);
    expect(commandsOf(setup, COMMAND_LASTING_WAKE)).toEqual([]);
    setup.diskHasRoom = true;
    await pass(setup, 1_200);
    expect(await stored(setup)).toEqual(['a!x', 'b!y']);
  });
});

it('a timer that is due within a minute keeps its group awake', async () => {
  const setup = await lastingLeader();
  await commit(setup, [{ changes: [set('t', 60_000)] }, { group: 'b', changes: [set('t', 70_000)] }]);
  await pass(setup, IDLE);
  expect(awake(setup, 'ab')).toBe('a');
});

it('a backlog of sleeping timers wakes no faster than it fires', async () => {
  let isSlow = true;
  const fired = (): number => setup.clock.time + (isSlow ? 1_000 : 0);
  const setup = await lastingLeader({ timerPace: { sliceTimers: 128, fired } });
  await commit(setup, manyGroups(6_000, set('t', HOUR)));
  await sleep(setup);
  await passUntil(setup, setup.clock.wall + 2 * HOUR, 0);
  await pass(setup, 2_000);
  expect(setup.partition.state.timers.count).toBeLessThan(3_000);
  isSlow = false;
  await pass(setup, 10_000);
  expect(setup.partition.timerFigures()).toMatchObject({ pending: 0, fired: 6_000 });
});

it('retention stops waking groups while those before cannot sleep again', async () => {
  const setup = await lastingLeader({ partitionCount: () => 128 });
  const { state } = setup.partition;
  await commit(setup, manyGroups(30_000, set('t', HOUR)));
  await pass(setup, 2 * IDLE);
  expect(state.names.size).toBe(0);
  expireSegments(setup, [state.appliedIndex], 1e9);
  // No group counts as idle without a trusted clock, but a size limit still applies.
  setup.settings = { ...setup.settings, retentionBytes: 1 };
  setup.clockTrusted = false;
  await pass(setup, 40_000);
  expect(state.names.size).toBeGreaterThan(16_000);
  expect(state.names.size).toBeLessThan(17_000);
  setup.clockTrusted = true;
  await pass(setup, 40_000);
  expect([state.names.size, state.sleep.lasting.sums.timers]).toEqual([0, 30_000]);
}, 60_000);

it('finds many groups that slept together with few reads of the index', async () => {
  const indexStore = new MemoryIndexStore();
  const setup = await lastingLeader({ indexStore });
  await commit(setup, manyGroups(1_000, set('t', HOUR)));
  await sleep(setup);
  await send(setup, { group: 'g7' });
  await sleep(setup);
  const read = vi.spyOn(indexStore, 'read');
  const names = Array.from({ length: 1_000 }, (_, at) => Buffer.from(`g${at}`));
  const { groups } = await answered(setup, setup.partition.findGroups(names, 0));
  expect(groups.length).toBe(1_000);
  expect(groups.filter(({ lastSequence }) => lastSequence > 0)).toMatchObject([{ at: 7, lastSequence: 1 }]);
  expect(read.mock.calls.flatMap(([prefixes]) => prefixes).length).toBeLessThan(20);
});
