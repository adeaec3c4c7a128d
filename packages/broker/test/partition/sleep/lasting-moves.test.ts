import { RefusalError } from '@seriatim/protocol';
import { describe, expect, it, vi } from 'vitest';
import type { SealedGroups } from '../../../src/contracts/move.ts';
import { SKEW_MILLISECONDS_MAX } from '../../../src/contracts/node-time.ts';
import {
  HandlerTimers,
  type HandlerTimersOptions,
} from '../../../src/partition/leader/dispatch/timers/handler-timers.ts';
import { LaterStays } from '../../../src/partition/leader/moves/later-stays.ts';
import { keyOfGroup } from '../../../src/partition/state/group-key.ts';
import { COMMAND_LASTING_WAKE } from '../../../src/partition/state/sleep-command.ts';
import { commit, set, stored } from '../leader/append/timing.ts';
import type { Setup } from '../setup.ts';
import { commandsOf, HOUR, lastingLeader, passUntil, removeMessages, UPKEEP } from './lasting.ts';
import { answered, deadline, find, IDLE, pass, type Services, send } from './sleeping.ts';

/** Two partitions and the route of group a, which has one message in the first of them. */
async function twoPartitions(others: Services = {}) {
  const all: Setup[] = [];
  let epoch = 1;
  const isRemoved = ({ removedRoutes }: Setup): boolean => removedRoutes.some((one) => one.epoch === epoch);
  const services = {
    ...others,
    routeEpochOf: () => (all.some(isRemoved) ? 0 : epoch),
    partitionCount: () => 2,
    // The other partition has its own clock, which stands still meanwhile.
    movesOf: (at: number) => ({
      offsetAt: (time) => {
        const other = all[at] as Setup;
        return other.partition.administration.offsetAt(time, deadline(other));
      },
      remainders: (about, routes) => {
        const other = all[at] as Setup;
        return other.partition.administration.remainders(about, routes, deadline(other));
      },
    }),
  };
  for (const partition of [0, 1])
    all.push(await lastingLeader({ ...services, partition }, { retentionMs: HOUR }));
  const [first, second] = all as [Setup, Setup];
  await send(first, { group: 'a', values: [':1'] });
  const move = async (from: Setup, to: Setup): Promise<SealedGroups> => {
    // A move gives a sleeping group its route back.
    from.removedRoutes.length = 0;
    const sealing = from.partition.administration.seal([{ group: 'a', routeEpoch: epoch }], deadline(from));
    const sealed = await answered(from, sealing);
    await answered(to, to.partition.administration.install(epoch + 1, sealed, deadline(to)));
    epoch++;
    return sealed;
  };
  const passBoth = async (milliseconds: number): Promise<void> => {
    await Promise.all(all.map((setup) => pass(setup, milliseconds)));
  };
  const inMemory = (): number[] => all.map(({ partition }) => partition.state.names.size);
  const asleep = (): number[] => all.map(({ partition }) => partition.state.sleep.count);
  return { first, second, move, passBoth, inMemory, asleep };
}

describe('a group that has moved', () => {
  it('causes no question for its timers if it sleeps before that question has its turn', async () => {
    const { first, second, move, passBoth } = await twoPartitions();
    await move(first, second);
    const { state } = first.partition;
    const askHandlerTimers = vi.fn(async () => []);
    const timers = new HandlerTimers({
      applied: { id: 1 },
      askHandlerTimers,
      clock: first.clock,
      outboxes: { hasUnsentTimers: () => false },
      progress: { effects: {} },
      state,
    } as unknown as HandlerTimersOptions);
    const keys = state.former.numbers().map(keyOfGroup);
    const fetchAll = () => Promise.all(keys.map((key) => timers.fetch(key)));
    await fetchAll();
    expect(askHandlerTimers).toHaveBeenCalledOnce();
    await passBoth(IDLE);
    await fetchAll();
    expect(askHandlerTimers).toHaveBeenCalledOnce();
  });

  it('is left out of a count of later messages if it goes to sleep during the count', async () => {
    const { first, second, move, passBoth, inMemory } = await twoPartitions();
    await move(first, second);
    await move(second, first);
    await move(first, second);
    const { state } = first.partition;
    let lookUps = 0;
    const later = new LaterStays({
      clock: first.clock,
      state,
      movesOf: () => second.partition.administration,
      partitionOf: async () => {
        if (++lookUps === 2) await passBoth(IDLE);
        return 1;
      },
    });
    expect(await later.messages(state.former.numbers().map(keyOfGroup))).toEqual(new Map());
    expect([lookUps, inMemory()[0]]).toEqual([2, 0]);
  });

  it('sleeps in all its stays, is read there, and continues its sequence', async () => {
    const { first, second, move, passBoth, inMemory, asleep } = await twoPartitions();
    await move(first, second);
    await send(second, { group: 'a', routeEpoch: 2, values: [':2'] });
    await passBoth(IDLE);
    expect([await find(first, 'a'), await find(second, 'a')]).toEqual(['', 'a2']);
    await move(second, first);
    await send(first, { group: 'a', routeEpoch: 3, values: [':3'] });
    await passBoth(IDLE);
    expect([await stored(first, 'a'), await stored(second, 'a')]).toEqual([['a:1', 'a:3'], ['a:2']]);
    expect(await first.partition.stay('a', 1)).toEqual({ isOver: true, earlier: [], lastSequence: 1 });
    expect(await first.partition.stay('a', 3)).toMatchObject({
      isOver: false,
      earlier: [{ partition: 0 }, { partition: 1 }],
    });
    const left = second.partition.administration.remainders(
      null,
      [{ group: 'a', routeEpoch: 2 }],
      deadline(second),
    );
    expect(await answered(second, left)).toEqual(['unsettled']);
    expect({ inMemory: inMemory(), asleep: asleep() }).toEqual({ inMemory: [0, 0], asleep: [2, 1] });
    expect([first, second].map(({ partition }) => partition.sleepingCount())).toEqual([1, 0]);

    expect((await send(second, { group: 'a', routeEpoch: 2 })).errors).toMatchObject([
      { code: 'STALE_ROUTE' },
    ]);
    await send(first, { group: 'a', routeEpoch: 3 });
    expect([await find(first, 'a'), await find(second, 'a'), inMemory()]).toEqual(['a4', '', [1, 0]]);
  });

  it('is not found by the record that it had before the move', async () => {
    const { first, second, move, passBoth, inMemory } = await twoPartitions();
    await passBoth(IDLE);
    await move(first, second);
    await passBoth(IDLE);
    expect([await find(first, 'a'), await find(second, 'a'), inMemory()]).toEqual(['', 'a1', [0, 0]]);
  });

  it.each([
    ['ends after a review if no stay has messages', true, [0, 0], ''],
    ['sleeps again after a review while an earlier stay has messages', false, [1, 1], 'a1'],
  ])('%s', async (_, isRemoved, records, found) => {
    const { first, second, move, passBoth, inMemory, asleep } = await twoPartitions();
    await move(first, second);
    await passBoth(IDLE);
    expect(asleep()).toEqual([1, 1]);
    if (isRemoved) removeMessages(first);
    for (const setup of [first, second]) await passUntil(setup, setup.clock.wall + HOUR);
    await passBoth(70_000 + 2 * UPKEEP);
    expect([asleep(), inMemory(), await find(second, 'a')]).toEqual([records, [0, 0], found]);
    expect([first, second].map((setup) => commandsOf(setup, COMMAND_LASTING_WAKE).length)).toEqual([1, 1]);
  });

  it('gets no review while the reserve of the disk is used up', async () => {
    const { first, second, move, passBoth } = await twoPartitions({ diskHasReserve: () => false });
    await move(first, second);
    await passBoth(IDLE);
    await passUntil(first, first.clock.wall + 2 * HOUR, UPKEEP);
    expect(commandsOf(first, COMMAND_LASTING_WAKE).length).toBe(0);
  });

  it('fires the timer that it brought along after a sleep', async () => {
    const { first, second, move, passBoth, inMemory } = await twoPartitions();
    await commit(first, [{ changes: [set('t', HOUR / 2)] }]);
    await move(first, second);
    await passBoth(IDLE);
    expect(inMemory()).toEqual([0, 0]);
    for (const setup of [first, second]) await passUntil(setup, setup.clock.wall + HOUR / 2, 3_000);
    expect([await stored(first), await stored(second)]).toEqual([['a:1'], ['a!t']]);
  });

  it('fires that timer although a call has kept it from going to sleep', async () => {
    const { first, second, move } = await twoPartitions();
    await commit(first, [{ changes: [set('t', HOUR / 2)] }]);
    const sealed = await move(first, second);
    void second.partition.administration.install(2, sealed, second.clock.time + HOUR);
    await pass(second, IDLE, false);
    await pass(second, IDLE);
    await passUntil(second, second.clock.wall + HOUR / 2, 3_000);
    expect(await stored(second)).toEqual(['a!t']);
  });
});

describe('a damaged record of a group that has moved here', () => {
  async function withDamage() {
    const { first, second, move, passBoth } = await twoPartitions();
    await move(first, second);
    await passBoth(IDLE);
    const { state } = second.partition;
    const entry = state.sleep.lastIndex;
    second.source.command = () => Promise.reject(new RefusalError('RECORDS_DAMAGED', 'lost'));
    const discard = async (givenUp: number[] = []) => {
      const call = second.partition.administration.discardDamaged(entry, givenUp, deadline(second));
      await Promise.allSettled([call, passBoth(1_000)]);
      return call;
    };
    return { first, second, state, entry, passBoth, discard };
  }

  it('is discarded only when its old partition has no earlier messages', async () => {
    const { first, second, state, entry, passBoth, discard } = await withDamage();
    second.shard.lose();
    state.restore([...state.image()]);
    second.shard.leadConfirmed();
    await expect(discard()).rejects.toMatchObject({
      code: 'INVALID_REQUEST',
      message: expect.stringContaining('partition 0 may still have earlier messages'),
    });
    expect(state.sleep.lasting.isDiscarded(entry)).toBe(false);
    removeMessages(first);
    await passBoth(2 * SKEW_MILLISECONDS_MAX);
    await send(first, { group: 'newer', routeEpoch: 9 });
    expect(await discard()).toMatchObject({ groups: 1 });
  });

  it('is refused with the way out, and with what that removes', async () => {
    const { discard } = await withDamage();
    await expect(discard()).rejects.toThrow(
      /topic alter TOPIC --retention .* removes the older messages of all partitions, even unsettled ones/,
    );
  });

  it('is discarded without an old partition that a recovery has given up', async () => {
    const { discard } = await withDamage();
    expect(await discard([0])).toMatchObject({ groups: 1 });
  });
});
