import { crc32 } from 'node:zlib';
import { decodeStoredState, encodeStoredState, RefusalError } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { PartitionState } from '../../../../src/partition/state/partition-state.ts';
import { batch } from '../../batches.ts';
import { replay, settle } from '../../setup.ts';
import { nextLeader, pass, pin, produce, progress, turn } from '../dispatch/subscribed.ts';
import { texts, withSteps } from './stepper.ts';

const ACTOR = { who: 'operator', why: 'test' };

/** Groups a and b have the states A and B, and a new leader has none of them in memory. */
async function withColdStates(others = {}) {
  const scene = await withSteps({}, others);
  for (const group of 'ab') {
    await produce(scene.setup, `${group}1`);
    scene.one.step(group.toUpperCase());
    await progress(scene.setup);
  }
  await nextLeader(scene.setup);
  return { ...scene, one: await scene.attach() };
}

describe('a state', () => {
  it('reaches the next holder at once, but readers only after its commit', async () => {
    const { setup, one, state, call } = await withSteps();
    await produce(setup, 'a1');
    one.step('A');
    one.states.clear();
    await produce(setup, 'a2');
    expect([one.states.get('a'), await state('a'), (await call('lag', 1, 0)).unsettled]).toEqual([
      'A',
      '',
      2,
    ]);
    await progress(setup);
    expect([await state('a'), (await call('lag', 1, 0)).unsettled]).toEqual(['A', 1]);
  });

  it('is read from the log, and holds up only its own group while that fails', async () => {
    const { setup, one } = await withColdStates();
    setup.source.command = async () => null;
    await produce(setup, 'a2 c1');
    expect(one.contents()).toEqual(['c:1']);
    delete setup.source.command;
    await pass(setup, 200);
    expect([one.contents(), one.states.get('a')]).toEqual([['c:1', 'a:2'], 'A']);
  });

  it('parks its group if no replica has it, until an operator sets it', async () => {
    const { setup, one, call, state } = await withColdStates();
    setup.source.command = () => Promise.reject(new RefusalError('RECORDS_DAMAGED', 'lost'));
    await produce(setup, 'a2');
    await progress(setup);
    expect(await call('parked', 1, null)).toMatchObject([{ group: 'a', failures: 0 }]);
    await expect(state('a')).rejects.toMatchObject({ code: 'RECORDS_DAMAGED' });
    const action = { ...ACTOR, type: 'correct-state', stored: Buffer.from('new'), headSequence: 0 };
    const unknown = call('act', 1, 'a', { ...action, type: 'set-state' });
    await expect(unknown).rejects.toMatchObject({ code: 'INVALID_REQUEST' });
    await call('act', 1, 'a', action);
    expect(one.all).toEqual([]);
    await call('act', 1, 'a', { ...action, type: 'retry' });
    expect(`${decodeStoredState(Buffer.from(one.states.get('a'))).state}`).toBe('new');
    expect(await call('actions', 1, 'a', 2)).toMatchObject([{}, { action: 'set-state', ...ACTOR }]);
  });

  it.each([
    [false, 'A', 'B'],
    [true, '', ''],
  ])('follows clearsState: %s in a rewind and a reset', async (clearsState, a, b) => {
    const { setup, one, call, state } = await withColdStates();
    await call('act', 1, 'a', { ...ACTOR, type: 'rewind', sequence: 1, clearsState });
    await turn(setup);
    expect([one.states.get('a'), await state('a'), await state('b')]).toEqual([a, a, 'B']);
    await pin(setup, 1, 2, { kind: 0, offset: 0, time: 0, clearsState });
    expect(await state('b')).toBe(b);
  });

  it('is corrected on top of a step that is not committed, whose timers and sends stay', async () => {
    const { setup, one, call, runs } = await withSteps();
    const timers = [{ name: 'late', sequence: 1, dueMs: 5 }];
    const stored = (text) => encodeStoredState({ state: Buffer.from(text), timers });
    await produce(setup, 'a1');
    one.step(stored('old'), ['x1']);
    await call('act', 1, 'a', {
      ...ACTOR,
      type: 'correct-state',
      stored: Buffer.from('new'),
      headSequence: 2,
    });
    await progress(setup);
    expect(Buffer.from((await call('storedState', 1, 'a')).stored)).toEqual(stored('new'));
    expect(texts(runs)).toEqual(['x1']);
  });

  it('is corrected without setting back a resumed lease that has not found its messages', async () => {
    const { setup, one, call, done } = await withSteps();
    await produce(setup, 'a1');
    one.step(encodeStoredState({ state: Buffer.from('A'), timers: [] }));
    await progress(setup);
    await produce(setup, 'a2');
    const leases = one.leases();
    setup.definitions.change(1, { paused: true });
    setup.partition.definitionsChanged();
    await nextLeader(setup);
    await done(one.attach(setup.partition, 1, leases));
    await call('act', 1, 'a', {
      ...ACTOR,
      type: 'correct-state',
      stored: Buffer.from('new'),
      headSequence: 2,
    });
    setup.definitions.change(1, { paused: false });
    setup.partition.definitionsChanged();
    await progress(setup);
    expect(await call('explain', 1, 'a')).toMatchObject({ settledSequence: 1 });
    expect(one.contents()).toEqual(['a:1', 'a:2', 'a:2']);
  });

  it('is committed when an explanation counts its step', async () => {
    const { setup, one, state } = await withSteps();
    await produce(setup, 'a1');
    one.step('A');
    const { administration } = setup.partition;
    const read = administration
      .explain(1, 'a', setup.clock.time + 1_000)
      .then(async ({ settledSequence }) => {
        const { stored } = await administration.storedState(1, 'a', setup.clock.time + 1_000);
        return [settledSequence, Buffer.from(stored).toString()];
      });
    await turn(setup);
    await progress(setup);
    await pass(setup, 10);
    expect([await read, await state('a')]).toEqual([[1, 'A'], 'A']);
  });

  it('stays as it is after an invalid step, which counts a failure', async () => {
    const { setup, one, call, state, runs } = await withColdStates();
    await produce(setup, 'a2');
    one.step('wrong', ['x1'], 'too large');
    await progress(setup);
    expect([await state('a'), runs]).toEqual(['A', []]);
    expect(await call('explain', 1, 'a')).toMatchObject({ failures: 1, why: 'invalid step: too large' });
  });

  it.each([
    [1_000, 'steps', true],
    [100, 'steps', false],
    [1_000, 'copies', true],
    [1_000, 'commands', false],
  ])(
    'is copied out of an expired segment of %i bytes, with space for %s: %s',
    async (bytes, level, isCopied) => {
      let space = 'steps';
      const { setup, state } = await withColdStates({
        diskHasReserve: () => space === 'steps',
        claimCopy: () => space !== 'commands',
      });
      space = level;
      const lastIndex = setup.shard.committed;
      const segment = { nextOffset: 2, lastTimestamp: 0, bytes, endOfOlder: () => -1 };
      setup.source.list = [
        { ...segment, lastIndex, closed: true },
        { ...segment, lastIndex: 99, closed: false },
      ];
      setup.settings = { ...setup.settings, retentionBytes: 1 };
      await pass(setup, 10_000);
      expect(setup.partition.state).toMatchObject({ lowWatermark: 2, firstIndex: 0 });
      await turn(setup);
      await pass(setup, 10_000);
      expect(setup.partition.state.firstIndex).toBe(isCopied ? lastIndex + 1 : 0);
      expect(setup.partition.state.steps.pointer(1, 0).index > lastIndex).toBe(isCopied);
      expect([await state('a'), await state('b')]).toEqual(['A', 'B']);
    },
  );
});

describe('a step', () => {
  it('with an emit reaches its target without a timer', async () => {
    const { setup, one, runs } = await withSteps();
    await produce(setup, 'a1');
    one.step('A', ['x1']);
    await turn(setup);
    expect(texts(runs)).toEqual(['x1']);
  });

  it('with an emit waits behind a command in flight, and shares the next one', async () => {
    const { setup, one, runs } = await withSteps();
    await produce(setup, 'a1 b1 c1');
    const before = setup.shard.proposed;
    for (const send of ['x1', 'y1', 'z1']) {
      one.step('A', [send]);
      setup.clock.turn();
    }
    await turn(setup);
    expect([texts(runs), setup.shard.proposed - before]).toEqual([['x1', 'y1', 'z1'], 2]);
  });

  it('with only a state and timers waits for the common command', async () => {
    const { setup, one } = await withSteps();
    await produce(setup, 'a1 b1');
    one.step('A', ['x1']);
    await turn(setup);
    const before = setup.shard.proposed;
    one.step('B', ['T1']);
    await turn(setup);
    expect(setup.shard.proposed - before).toBe(0);
    await progress(setup);
    expect(setup.shard.proposed - before).toBe(1);
  });
});

describe('an outbox', () => {
  it('sends the next runs without a timer when the last run in flight is answered', async () => {
    const { setup, one, runs } = await withSteps();
    await produce(setup, 'a1 a2');
    for (const sends of [
      ['x1', 'y1'],
      ['x2', 'y2'],
    ]) {
      one.step('A', sends);
      await turn(setup);
    }
    runs[0].done(1);
    await turn(setup);
    expect(texts(runs)).toEqual(['x1', 'y1']);
    runs[1].done(2);
    await turn(setup);
    expect(texts(runs)).toEqual(['x1', 'y1', 'x2', 'y2']);
  });

  it('is sent after the commit, and again by a new leader from the mark on', async () => {
    const { setup, one, runs, call } = await withSteps();
    const forwarded = async () => (await call('forwardedPosition', 1, 2)).position;
    await produce(setup, 'a1');
    one.step('A', ['x1', 'x2']);
    setup.clock.advance(10);
    setup.clock.turn();
    await settle();
    expect([runs, setup.shard.log.length - setup.shard.committed]).toEqual([[], 1]);
    await progress(setup);
    await nextLeader(setup);
    runs[1].done(1);
    await pass(setup, 50);
    expect([texts(runs), await forwarded()]).toEqual([['x1 x2', 'x1 x2', 'x2'], 0]);
    runs[2].done(2);
    await pass(setup, 50);
    expect([await forwarded(), (await call('lag', 1, 0)).unsent]).toEqual([2, 0]);
  });

  it('stops deliveries while its limit of sends is under way, and names the oldest target', async () => {
    const { setup, one, runs, call } = await withSteps({ outboxSendsMax: 2 });
    await produce(setup, 'a1');
    one.step('A', ['x1', 'y1', 'y2']);
    await progress(setup);
    runs[0].done(1);
    await produce(setup, 'b1');
    const target = { topic: 2, group: 'y', messages: 2, code: '' };
    expect(await call('groupOutbox', 1, 'a')).toEqual({ unsent: [target], blockedBy: target });
    expect(one.open).toEqual([]);
    // One unsent message is below the limit, although its entry stays in the outbox.
    runs[1].done(2);
    await pass(setup, 50);
    expect(one.contents()).toEqual(['a:1', 'b:1']);
  });

  it('reports a send that is refused for long, although later ones arrive', async () => {
    const { setup, one, runs } = await withSteps();
    const stuck = async () => (await setup.partition.dispatch.figures())[0].stuckSend;
    await produce(setup, 'a1');
    one.step('A', ['x1', 'y1']);
    await progress(setup);
    runs[0].done('TOO_MANY_GROUPS');
    await pass(setup, 14_000);
    expect(await stuck()).toBeUndefined();
    runs[1].done(2);
    await pass(setup, 2_000);
    expect(await stuck()).toMatchObject({ topic: 2, group: 'x', code: 'TOO_MANY_GROUPS' });
    runs[2].done(1);
    await pass(setup, 50);
    expect(await stuck()).toBeUndefined();
  });

  it('tries shorter runs while a target has too many timers, and then the whole run again', async () => {
    const { setup, one, runs } = await withSteps();
    await produce(setup, 'a1');
    one.step('A', ['x1', 'x2', 'x3', 'x4', 'x5']);
    await progress(setup);
    for (const result of [...Array(5).fill('TOO_MANY_TIMERS'), 3]) {
      runs.at(-1).done(result);
      await pass(setup, 50);
    }
    expect(runs.map(({ sends }) => sends.length)).toEqual([5, 3, 2, 1, 5, 3, 2]);
  });

  it('takes steps on a nearly full disk, until the reserve is used', async () => {
    let hasReserve = true;
    const { setup, one, call } = await withSteps({}, { diskHasReserve: () => hasReserve });
    one.creditMessages = 0;
    await produce(setup, 'a1 b1');
    setup.diskHasRoom = false;
    one.grant(1);
    await turn(setup);
    hasReserve = false;
    one.grant(1);
    expect((await call('groupOutbox', 1, 'b')).blockedBy.code).toBe('DISK_FULL');
    expect(one.contents()).toEqual(['a:1']);
  });

  it('takes no steps while the disk takes no emits, and many are unsent', async () => {
    const { setup, one, call } = await withSteps();
    one.creditMessages = 1;
    await produce(setup, 'a1 b1');
    one.step('', Array(11).fill('x'.repeat(100_000)));
    await progress(setup);
    setup.diskHasRoom = false;
    one.grant(1);
    expect((await call('groupOutbox', 1, 'b')).blockedBy.code).toBe('DISK_FULL');
    expect(one.contents()).toEqual(['a:1']);
    setup.diskHasRoom = true;
    await pass(setup, 50);
    expect(one.contents()).toEqual(['a:1', 'b:1']);
  });

  it('does not confirm a step that a reset has made void', async () => {
    const { setup, one, runs } = await withSteps();
    await produce(setup, 'a1');
    // An emit would be committed before the reset. A timer waits for the common command.
    one.step('A', ['T1']);
    await pin(setup, 1, 2, { kind: 1, offset: 0, time: 0 });
    await progress(setup);
    expect([runs, one.answered, one.events.at(-1)]).toEqual([[], 0, { type: 'leadership-ended' }]);
  });

  it('keeps another stay from taking the state while the group has unsent messages', async () => {
    const { setup, one, runs, call } = await withSteps();
    await produce(setup, 'a1');
    one.step('A', ['x1']);
    await progress(setup);
    const question = { subscription: 1, name: 'a', afterSends: true };
    await expect(call('stayState', question)).rejects.toMatchObject({ code: 'NOT_READY' });
    runs[0].done(1);
    expect(await call('stayState', question)).toMatchObject({ generation: 1, routeEpoch: 1 });
  });

  it('is in the image, and outlives its subscription', async () => {
    const { setup, one, runs, call } = await withSteps();
    await produce(setup, 'a1');
    one.step('A', ['x1']);
    await progress(setup);
    const restored = new PartitionState({ tailBytesMax: 1 });
    restored.restore(setup.partition.state.image());
    expect(restored.hash()).toBe(replay(setup.shard).hash());
    expect(restored.steps.outboxes.get(1).sends).toBe(1);
    expect(restored.steps.pointer(1, 0).checksum).toBe(crc32('A'));
    await call('changePosition', { type: 'drop', operation: 2, subscription: 1, generation: 1, start: {} });
    await nextLeader(setup);
    expect([texts(runs), setup.partition.state.steps.keeps(0)]).toEqual([['x1', 'x1'], false]);
  });
});

describe('a target', () => {
  it('refuses a repeat by a run in flight, by a mark, and by the forwarded position after that', async () => {
    const { setup, done } = await withSteps(
      {},
      { forwardedPosition: async () => ({ position: 7, exceptions: [] }) },
    );
    const send = async (first, last, source = '9/1/1/1') => {
      const forwarded = { source, first: [first], last: [last] };
      const run = { ...batch([{ group: 'x', values: [':1'] }]), forwarded };
      const { errors } = await setup.partition.append(run, setup.clock.time + 1_000);
      return errors[0]?.currentSequence ?? 'stored';
    };
    expect(await done(Promise.all([send(2, 4), send(2, 4)]))).toEqual(['stored', 4]);
    expect(await done(Promise.all([send(4, 6), send(6, 6), send(2, 2, '9/1/1/2')]))).toEqual([
      4,
      'stored',
      'stored',
    ]);
    expect(setup.partition.state.steps.keeps(0)).toBe(true);
    await pass(setup, 10_000);
    expect(setup.partition.state.steps.keeps(0)).toBe(false);
    expect([await done(send(6, 6)), setup.partition.highWatermark]).toEqual([7, 3]);
  });
});

it('a target keeps the marks of excepted groups, and takes their earlier sends', async () => {
  let forwarded = {
    position: 9,
    exceptions: [
      ['x', 1],
      ['y', 4],
    ],
  };
  const { setup, done } = await withSteps({}, { forwardedPosition: async () => forwarded });
  const send = async (group, position) => {
    const forwarded = { source: '9/1/1/1', first: [position], last: [position] };
    const run = { ...batch([{ group, values: [':1'] }]), forwarded };
    const { errors } = await done(setup.partition.append(run, setup.clock.time + 1_000));
    return errors[0]?.currentSequence ?? 'stored';
  };
  expect([await send('x', 2), await send('z', 3)]).toEqual(['stored', 'stored']);
  await pass(setup, 10_000);
  const { steps } = setup.partition.state;
  expect([steps.keeps(0), steps.keeps(1)]).toEqual([true, false]);
  // A new leader of the source knows less at first.
  forwarded = { position: 1, exceptions: [] };
  await pass(setup, 10_000);
  expect([await send('x', 2), await send('z', 3), await send('y', 4), await send('y', 5)]).toEqual([
    2,
    9,
    4,
    'stored',
  ]);
  forwarded = { position: 9, exceptions: [] };
  await pass(setup, 10_000);
  expect([steps.marks.sources(), await send('y', 5)]).toEqual([[], 9]);
});

it('a target asks an outbox once a round, and writes exceptions only to remove a mark', async () => {
  let asked = 0;
  const forwardedPosition = async () => ({ position: 10 + ++asked, exceptions: [['y', 1]] });
  const { setup, done } = await withSteps({}, { forwardedPosition });
  for (const source of ['9/1/1/1', '9/1/2/2']) {
    const run = { ...batch([{ group: 'x', values: [':1'] }]), forwarded: { source, first: [2], last: [2] } };
    await done(setup.partition.append(run, setup.clock.time + 1_000));
  }
  for (let round = 0; round < 3; round++) await pass(setup, 10_000);
  expect(asked).toBe(3);
  expect(setup.partition.state.steps.marks.of('9/1/1/1', 0)).toBe(11);
});
