import { describe, expect, test } from 'vitest';
import { bytesOf, field } from '../../../../../protocol/test/request-bytes.ts';
import type { Offset } from '../../../../src/contracts/cluster.ts';
import { TimerPace } from '../../../../src/runtime/timer-pace.ts';
import { replay, type Setup } from '../../setup.ts';
import {
  cancel,
  commit,
  enqueue,
  leading,
  manyGroups,
  propose,
  set,
  stored,
  tick,
} from '../append/timing.ts';

const PAID = [{ values: [':paid'], changes: [cancel('t')] }];

/** Timer t of group a is due in 500 ms. */
async function waiting(): Promise<Setup> {
  const setup = await leading();
  await commit(setup, [{ changes: [set('t', 500)] }]);
  return setup;
}

async function expectAfter(setup: Setup, milliseconds: number, ...messages: string[]): Promise<void> {
  await tick(setup, milliseconds);
  expect(await stored(setup)).toEqual(messages);
}

describe('a timer', () => {
  test('fires once, and not a millisecond early', async () => {
    const setup = await leading();
    await commit(setup, [{ values: [':x'], changes: [set('t', 2_500), set('u', 2_501)] }]);
    expect(setup.partition.timerFigures()).toEqual({
      pending: 2,
      bytes: 8,
      fired: 0,
      overdueMilliseconds: 0,
    });
    await expectAfter(setup, 2_499, 'a:x');
    await expectAfter(setup, 1, 'a:x', 'a!t');
    await expectAfter(setup, 10, 'a:x', 'a!t', 'a!u');
    await expectAfter(setup, 9_000, 'a:x', 'a!t', 'a!u');
    expect(setup.partition.group('a')?.lastSequence).toBe(3);
    expect(setup.partition.timerFigures()).toEqual({
      pending: 0,
      bytes: 0,
      fired: 2,
      overdueMilliseconds: 0,
    });
    expect(replay(setup.shard).hash()).toBe(setup.partition.state.hash());
  });

  const header = (name: string, value: string): Buffer =>
    field(0x2a, bytesOf(field(0x0a, name), field(0x12, value)));

  test.each([
    ['no message', 'a', null],
    [
      'all fields',
      `\ufeff${'ü'.repeat(100)}`,
      bytesOf(field(0x0a, 'k'), field(0x12, 'v'), 0x20, 7, header('h', 'x')),
    ],
  ])('in the past with %s fires at once, and gets two last headers', async (_, group, message) => {
    const setup = await leading();
    const name = '\ufeff期限';
    await commit(setup, [{ group, changes: [{ ...set(name, 0), atMs: 1e12, message }] }]);
    const { body } = await setup.partition.read(0 as Offset, 1_000, group);
    const added = [header('seriatim-timer', name), header('seriatim-timer-due', '1000000000000')];
    expect(bytesOf(...body)).toEqual(field(0x7a, bytesOf(field(0x1a, group), message ?? '', ...added)));
  });

  test('fires by its due time, and then in the order of setting', async () => {
    const setup = await leading();
    await commit(setup, [{ changes: [set('late', 60), set('x', 50), set('z', 50), set('y', 50)] }]);
    await commit(setup, [{ changes: [set('x', 50, 'x2'), set('early', 40), set('no', 1), cancel('no')] }]);
    await expectAfter(setup, 60, 'a!early', 'a!z', 'a!y', 'a!x2', 'a!late');
  });

  test('is on time if the leader already waits for a later one', async () => {
    const setup = await waiting();
    await commit(setup, [{ group: 'b', changes: [set('u', 20)] }]);
    await expectAfter(setup, 20, 'b!u');
  });

  test('waits for the time of a majority, and starts only with one', async () => {
    const setup = await waiting();
    const due = setup.clock.wall + 500;
    let time: number | null = null;
    Object.assign(setup.clock, { majorityTime: () => time });
    const { errors } = await commit(setup, [
      { group: 'b', values: [':x'], changes: [cancel('v'), set('u', 0)] },
      { group: 'c', changes: [cancel('v'), { ...set('u', 0), atMs: due + 1 }] },
    ]);
    expect(errors).toMatchObject([{ run: 0, code: 'NOT_READY' }]);
    await expectAfter(setup, 1_000);
    time = due - 1;
    await expectAfter(setup, 1_000);
    time = due;
    await expectAfter(setup, 1, 'a!t');
  });
});

describe('a race with a send', () => {
  test('is won by a cancel in flight', async () => {
    const setup = await waiting();
    void propose(setup, PAID);
    await tick(setup, 500, false);
    await expectAfter(setup, 1_000, 'a:paid');
  });

  test('is won by a cancel in flight behind a change that is applied', async () => {
    const setup = await waiting();
    void propose(setup, [{ changes: [set('t', 400)] }]);
    void propose(setup, PAID);
    setup.shard.commit(setup.shard.committed + 1);
    await tick(setup, 500, false);
    await expectAfter(setup, 1_000, 'a:paid');
  });

  test('is won by a cancel in flight before a change that Raft refuses', async () => {
    const setup = await waiting();
    void propose(setup, PAID);
    setup.shard.refuseWith = 'notLeader';
    await propose(setup, [{ changes: [set('t', 400)] }]);
    setup.shard.refuseWith = null;
    await tick(setup, 500, false);
    await expectAfter(setup, 1_000, 'a:paid');
  });

  test('is won by a replacement in flight', async () => {
    const setup = await waiting();
    void propose(setup, [{ changes: [set('t', 900, 'new')] }]);
    await tick(setup, 500, false);
    await expectAfter(setup, 399);
    await expectAfter(setup, 10, 'a!new');
  });

  test('puts the timer before a queued send, and keeps what that sets', async () => {
    const setup = await leading({ entriesInFlightMax: 1 });
    await commit(setup, [{ changes: [set('t', 500), set('u', 500)] }]);
    void propose(setup, [{ values: [':x'] }]);
    void enqueue(setup, [{ values: [':paid'], changes: [cancel('t'), set('u', 900, 'new')] }]);
    await tick(setup, 500, false);
    await expectAfter(setup, 0, 'a:x', 'a!t', 'a!u', 'a:paid');
    await expectAfter(setup, 900, 'a:x', 'a!t', 'a!u', 'a:paid', 'a!new');
  });

  test('does not starve a group that always has changes in flight', async () => {
    const setup = await waiting();
    for (let round = 0; round < 6; round++) {
      void propose(setup, [{ changes: [set('idle', 150)] }]);
      setup.shard.commit(setup.shard.log.length - 1);
      await tick(setup, 100, false);
    }
    expect(await stored(setup)).toEqual(['a!t']);
  });

  test('is lost by a cancel that another leader overwrites', async () => {
    const setup = await waiting();
    void propose(setup, PAID);
    setup.shard.lose(0);
    setup.shard.leadConfirmed();
    await expectAfter(setup, 500, 'a!t');
  });
});

describe('a due timer', () => {
  const obstacles: [string, (setup: Setup, isOn: boolean) => unknown][] = [
    [
      'Raft is full',
      ({ shard }, isOn) => Object.assign(shard, { refuseWith: isOn ? 'tooMuchUncommitted' : null }),
    ],
    ['Raft refuses', ({ shard }, isOn) => Object.assign(shard, { refuseWith: isOn ? 'notLeader' : null })],
    ['the disk is full', (setup, isOn) => Object.assign(setup, { diskHasRoom: !isOn })],
    ['timers are held', ({ settings }, isOn) => Object.assign(settings, { holdTimers: Number(isOn) })],
    ['the settings may be old', (setup, isOn) => Object.assign(setup, { isCurrent: !isOn })],
    ['the replica follows', ({ shard }, isOn) => (isOn ? shard.lose() : shard.leadConfirmed())],
  ];

  test.each(obstacles)('waits while %s, and then fires once', async (_, turn) => {
    const setup = await waiting();
    turn(setup, true);
    for (const wait of [500, 6_000, 100]) await expectAfter(setup, wait);
    expect(setup.partition.timerFigures()).toMatchObject({ fired: 0, overdueMilliseconds: 6_100 });
    turn(setup, false);
    for (const wait of [1_000, 6_000]) await expectAfter(setup, wait, 'a!t');
  });

  test.each(obstacles)('can be cancelled after it has waited because %s', async (_, turn) => {
    const setup = await waiting();
    turn(setup, true);
    await tick(setup, 500);
    turn(setup, false);
    void propose(setup, PAID);
    await expectAfter(setup, 1_000, 'a:paid');
  });

  test.each([
    ['keeps', 99],
    ['overwrites', 0],
  ])('fires once if the next leader %s its entry', async (_, keep) => {
    const setup = await waiting();
    await tick(setup, 500, false);
    expect(setup.shard.log.length).toBe(setup.shard.committed + 1);
    setup.shard.lose(keep);
    setup.shard.lead();
    for (const wait of [6_000, 1_000]) await tick(setup, wait, false);
    await expectAfter(setup, 1_000, 'a!t');
  });

  test('fires once if its commit takes very long', async () => {
    const setup = await waiting();
    for (const wait of [500, 6_000, 6_000, 6_000]) await tick(setup, wait, false);
    await expectAfter(setup, 1_000, 'a!t');
  });

  test('leaves nothing on the clock when the partition closes', async () => {
    for (const wait of [0, 500]) {
      const setup = await waiting();
      await tick(setup, wait, false);
      setup.partition.close();
      await tick(setup, 0, false);
      expect(setup.clock.timers).toBe(0);
    }
  });
});

describe('the pace', () => {
  /** The node allows one timer in 10 ms. */
  async function paced(hasTraffic = false): Promise<Setup & { timerPace: TimerPace }> {
    const timerPace: TimerPace = new TimerPace({ now: () => setup.clock.now() }, 100);
    const setup = await leading({}, {}, {}, { timerPace });
    // The first half second of a pace is like one with traffic.
    timerPace.fired(0, setup.clock.now());
    await tick(setup, 500);
    if (hasTraffic) timerPace.noteTraffic();
    return Object.assign(setup, { timerPace });
  }

  async function firedAfter(setup: Setup, ...waits: number[]): Promise<number[]> {
    const counts: number[] = [];
    for (const wait of waits) {
      await tick(setup, wait);
      counts.push(setup.partition.timerFigures().fired);
    }
    return counts;
  }

  test('spaces slices of 128 timers, the earliest first', async () => {
    const setup = await paced();
    await commit(setup, [...manyGroups(299, set('t', 50)), { changes: [set('t', 49)] }]);
    expect(await firedAfter(setup, 50, 1_279, 1, 1_280)).toEqual([128, 128, 256, 300]);
    expect((await stored(setup))[0]).toBe('a!t');
  });

  test('begins with small slices beside other traffic', async () => {
    const setup = await paced(true);
    await commit(setup, manyGroups(200, set('t', 50)));
    expect(await firedAfter(setup, 50, 160)).toEqual([16, 48]);
  });

  test.each([
    ['keeps small slices if a backlog is less than 30 s late', 17, 29_999, 32],
    ['takes whole slices if a backlog is 30 s late', 17, 30_000, 128],
    ['keeps small slices if the late timers do not fill one', 15, 30_000, 16],
  ])('beside other traffic %s', async (_, count, late, sliceTimers) => {
    const setup = await paced();
    await commit(setup, manyGroups(count, set('t', 50)));
    Object.assign(setup.settings, { holdTimers: 1 });
    await tick(setup, late + 50 - 1_000);
    Object.assign(setup.settings, { holdTimers: 0 });
    await tick(setup, 999);
    setup.timerPace.noteTraffic();
    expect(await firedAfter(setup, 0, 1)).toEqual([0, Math.min(count, 16)]);
    expect(setup.timerPace.sliceTimers).toBe(sliceTimers);
  });

  test('pauses for 10 ms only after a slice that was not full', async () => {
    const setup = await leading();
    await commit(setup, [...manyGroups(129, set('t', 50)), { changes: [set('t', 51)] }]);
    expect(await firedAfter(setup, 50, 9, 1)).toEqual([129, 129, 130]);
  });

  test('ends a slice at 128 KiB', async () => {
    const setup = await paced();
    await commit(setup, manyGroups(20, set('t', 50, 'x'.repeat(16_380))));
    expect(await firedAfter(setup, 50, 80)).toEqual([8, 16]);
  });

  test('holds if each slice takes the last timers', async () => {
    const setup = await paced();
    for (let round = 0; round < 2; round++) await commit(setup, manyGroups(100, set('t', 0)));
    expect(await firedAfter(setup, 999, 1)).toEqual([100, 200]);
  });

  test('builds up no debt while the disk is full', async () => {
    const setup = await paced();
    await commit(setup, manyGroups(256, set('t', 50)));
    setup.diskHasRoom = false;
    for (let round = 0; round < 50; round++) await tick(setup, 100);
    setup.diskHasRoom = true;
    expect(await firedAfter(setup, 1_280, 1_280)).toEqual([128, 256]);
  });
});
