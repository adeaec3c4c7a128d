import { describe, expect, test } from 'vitest';
import { RUN_DUPLICATE } from '../../../../src/contracts/cluster.ts';
import type { SealedGroups } from '../../../../src/contracts/move.ts';
import { COMMAND_DROP_TIMERS, encodeForget } from '../../../../src/partition/state/command.ts';
import { TimerPace } from '../../../../src/runtime/timer-pace.ts';
import type { Setup } from '../../setup.ts';
import { deadline, pass } from '../../sleep/sleeping.ts';
import { cancel, commit, done, leading, manyGroups, propose, set, stored, tick } from '../append/timing.ts';

const FIRST = [{ sequence: 1, changes: [set('z', 500), set('y', 500), set('late', 9_000)] }];

/** Group a has three timers in `from`. They are beyond the limits of `to`. */
async function twoPartitions() {
  const route = { epoch: 1 };
  const routeEpochOf = (): number => route.epoch;
  const from = await leading({}, {}, { cleanupIntervalMs: 1_000 }, { routeEpochOf });
  const to = await leading({ timersMax: 1, timerBytesMax: 1 }, {}, {}, { routeEpochOf, partition: 1 });
  await commit(from, FIRST, 9);
  return { from, to, route };
}

const sealing = (setup: Setup, routeEpoch = 1, groups = ['a']): Promise<SealedGroups> =>
  setup.partition.administration.seal(
    groups.map((group) => ({ group, routeEpoch })),
    deadline(setup),
  );
const seal = (setup: Setup, routeEpoch = 1): Promise<SealedGroups> => done(setup, sealing(setup, routeEpoch));
const install = (setup: Setup, routeEpoch: number, sealed: SealedGroups): Promise<void> =>
  done(setup, setup.partition.administration.install(routeEpoch, sealed, deadline(setup)));

describe('the timers of a group that moves', () => {
  test('fire once in the new partition, when the route has changed', async () => {
    const { from, to, route } = await twoPartitions();
    await commit(from, [{ values: [':x'] }]);
    const sealed = await seal(from);
    for (const epoch of [2, 2, 3]) {
      await install(to, epoch, sealed);
      await Promise.all([tick(from, 500), tick(to, 500)]);
    }
    expect([await stored(from), await stored(to)]).toEqual([['a:x'], []]);
    expect([from, to].map(({ partition }) => partition.timerFigures().pending)).toEqual([0, 3]);
    route.epoch = 3;
    await tick(to, 10);
    await install(to, 3, sealed);
    await tick(to, 1_000);
    expect(await stored(to)).toEqual(['a!z', 'a!y']);
    expect(to.partition.group('a')).toMatchObject({ routeEpoch: 3, lastSequence: 3 });
  });

  test.each([
    [{ values: [':x'] }, ['a:x', 'a!z', 'a!y']],
    [{ changes: [cancel('z')] }, ['a!y']],
  ])('fire after a send has used the new route, and ignore late repeats', async (run, expected) => {
    const { from, to } = await twoPartitions();
    const sealed = await seal(from);
    await install(to, 2, sealed);
    await commit(to, [{ ...run, routeEpoch: 2 }]);
    await install(to, 2, sealed);
    expect((await commit(to, [{ ...FIRST[0], routeEpoch: 2 }], 9)).status).toEqual([RUN_DUPLICATE]);
    await tick(to, 500);
    expect(await stored(to)).toEqual(expected);
  });

  test('include the changes and the firing in flight before the seal', async () => {
    const { from, to, route } = await twoPartitions();
    await tick(from, 500, false);
    void propose(from, [{ changes: [set('late', 100, 'new')] }]);
    await install(to, 2, await seal(from));
    route.epoch = 2;
    await tick(to, 9_000);
    expect([await stored(from), await stored(to)]).toEqual([['a!z', 'a!y'], ['a!new']]);
  });

  test('do not fire behind a seal in flight, and hold up no other group', async () => {
    const setup = await leading();
    const runs = manyGroups(128, set('t', 400));
    await commit(setup, [...runs, { changes: [set('t', 500)] }]);
    void sealing(
      setup,
      1,
      runs.map(({ group = '' }) => group),
    );
    for (const wait of [0, 500]) await tick(setup, wait, false);
    setup.shard.commit();
    expect(await stored(setup)).toEqual(['a!t']);
  });

  test('do not end the pace of other timers while they are overdue', async () => {
    const { from } = await twoPartitions();
    const timerPace: TimerPace = new TimerPace({ now: () => to.clock.now() }, 100);
    const to = await leading({}, {}, {}, { routeEpochOf: () => 1, partition: 1, timerPace });
    await install(to, 2, await seal(from));
    await tick(to, 60_000);
    await commit(to, manyGroups(200, set('t', 50)));
    timerPace.noteTraffic();
    await tick(to, 50);
    expect([to.partition.timerFigures().fired, timerPace.sliceTimers]).toEqual([16, 32]);
  });

  test('stay for a repeated seal until the move is over', async () => {
    const { from, route } = await twoPartitions();
    const { state } = from.partition;
    const sealed = await seal(from);
    await pass(from, 2_000);
    // A node that is behind may not have the route yet.
    [route.epoch, from.isCurrent] = [0, false];
    await pass(from, 2_000);
    expect(await seal(from)).toEqual(sealed);
    [route.epoch, from.isCurrent] = [2, true];
    await pass(from, 3_000);
    expect([state.timers.image(), state.names.has(0)]).toEqual([null, false]);
  });

  test('are dropped only if the group has left with that epoch', async () => {
    const { from } = await twoPartitions();
    const isKept = (routeEpoch: number): boolean => {
      from.shard.push(
        'command',
        encodeForget([{ group: 0, routeEpoch, lastSequence: 0 }], COMMAND_DROP_TIMERS),
      );
      from.shard.commit();
      return from.partition.state.timers.has(0);
    };
    expect(isKept(1)).toBe(true);
    await seal(from);
    expect([isKept(2), isKept(1)]).toEqual([true, false]);
  });

  test('come back without those that have fired', async () => {
    const { from, to, route } = await twoPartitions();
    await install(to, 2, await seal(from));
    route.epoch = 2;
    await tick(to, 500);
    await install(from, 3, await seal(to, 2));
    route.epoch = 3;
    await seal(from, 1);
    await Promise.all([pass(from, 9_100), tick(to, 9_100)]);
    expect([await stored(from), await stored(to)]).toEqual([['a!late'], ['a!z', 'a!y']]);
  });
});
