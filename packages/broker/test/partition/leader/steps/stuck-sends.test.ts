import { ByteWriter } from '@seriatim/bytes';
import { RefusalError } from '@seriatim/protocol';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { EXCEPTIONS_MAX } from '../../../../src/partition/leader/steps/loaded-outbox.ts';
import { Outboxes } from '../../../../src/partition/leader/steps/outboxes.ts';
import { RUN_TIMERS } from '../../../../src/peer/timer-codec.ts';
import { replay } from '../../setup.ts';
import { nextLeader, pass, produce, progress } from '../dispatch/subscribed.ts';
import { texts, withSteps } from './stepper.ts';

/** The keys of the groups that get their first messages in this order. */
const [A, B] = [1, 2];

afterEach(() => vi.restoreAllMocks());

/** A send that sets or removes one timer. */
function timerSend(cancel: boolean) {
  const writer = new ByteWriter(64);
  const change = { name: 't', cancel, afterMs: 0, atMs: 0, message: null };
  RUN_TIMERS.write(writer, { timersOnly: true, changes: [change] });
  return { topic: 2, group: '', isTimers: true, bytes: writer.view() };
}

/** The targets in `refusing` refuse each run. `stored` has what the others took. */
async function withTargets(refusing: string, config = {}, others = {}) {
  const start = vi.spyOn(Outboxes.prototype, 'start');
  const scene = await withSteps(config, others);
  const { setup, runs, one } = scene;
  const targets = { refusing, stored: [] as string[], refused: [] as unknown[] };
  const wait = async (milliseconds: number) => {
    for (let left = milliseconds; left > 0; left -= 250) {
      for (const run of runs.splice(0)) {
        const refuses = targets.refusing.includes(run.group);
        if (refuses) targets.refused.push(run);
        else targets.stored.push(...texts([run]));
        run.done(refuses ? 'NO_LEADER' : run.sends.at(-1).position);
      }
      await pass(setup, 250);
    }
  };
  const step = async (message: string, ...sends: (string | object)[]) => {
    await produce(setup, message);
    one.step('', sends);
    await progress(setup);
  };
  const kept = () => setup.partition.state.steps.outboxes.get(1)?.sends ?? 0;
  return { ...scene, targets, wait, step, kept, outboxes: () => start.mock.contexts.at(-1) as Outboxes };
}

describe('a group with a stuck send', () => {
  it('gets no lease after 15 s, and goes on when its target takes the send', async () => {
    const { setup, one, targets, wait, step, outboxes } = await withTargets('x');
    await step('a1', 'x1');
    await wait(14_000);
    expect(outboxes().stuckGroups(1)).toEqual([]);
    await wait(1_250);
    await produce(setup, 'a2 b1');
    expect([one.contents(), outboxes().stuckGroups(1)]).toEqual([['a:1', 'b:1'], [A]]);
    expect(outboxes().stuckSendOf(1, A)).toMatchObject({ group: 'x', messages: 1, code: 'NO_LEADER' });
    expect(outboxes().stuckSendOf(1, B)).toBeUndefined();
    targets.refusing = '';
    await wait(1_500);
    expect(one.contents()).toEqual(['a:1', 'b:1', 'a:2']);
  });

  it('stays blocked and listed under a new leader, while a younger send gets its 15 s', async () => {
    const { setup, targets, wait, step, attach, outboxes } = await withTargets('xz');
    await step('a1', 'x1', 'y1');
    await wait(10_000);
    await step('b1', 'z1');
    await wait(5_500);
    await produce(setup, 'a2');
    await nextLeader(setup);
    const next = await attach();
    await produce(setup, 'b2');
    await wait(250);
    expect([next.contents(), outboxes().stuckGroups(1)]).toEqual([['b:2'], [A]]);
    expect(outboxes().stuckSend(1)).toMatchObject({ group: 'x', code: 'NO_LEADER' });
    targets.refusing = '';
    await wait(1_500);
    expect([next.contents(), outboxes().stuckGroups(1)]).toEqual([['b:2', 'a:2'], []]);
    expect(setup.partition.state.hash()).toBe(replay(setup.shard).hash());
  });

  it('gets no message while a new leader still reads the outbox', async () => {
    const { setup, wait, step, attach } = await withTargets('x');
    await step('a1', 'x1');
    await wait(15_500);
    let endRead = () => {};
    const isRead = new Promise<void>((resolve) => {
      endRead = resolve;
    });
    const read = setup.source.command.bind(setup.source);
    setup.source.command = (...values) => isRead.then(() => read(...values));
    await nextLeader(setup);
    const next = await attach();
    await produce(setup, 'a2 b1');
    await wait(250);
    expect(next.contents()).toEqual([]);
    endRead();
    await wait(500);
    expect(next.contents()).toEqual(['b:1']);
  });

  it('gets no further message under a lease that it has', async () => {
    const { setup, one, targets, wait, step } = await withTargets('x');
    await step('a1', 'x1');
    await produce(setup, 'a2');
    await wait(15_250);
    await produce(setup, 'a3');
    expect(one.contents()).toEqual(['a:1', 'a:2']);
    targets.refusing = '';
    await wait(1_500);
    expect(one.contents()).toEqual(['a:1', 'a:2', 'a:3']);
  });

  it('leaves the queue in which it waited for a consumer', async () => {
    const { setup, one, wait, step, call } = await withTargets('x');
    await step('a1', 'x1');
    one.creditMessages = 0;
    await produce(setup, 'a2');
    await wait(15_250);
    one.grant(10);
    await produce(setup, 'b1');
    expect([one.contents(), (await call('lag', 1, 0)).groupsHeld]).toEqual([['a:1', 'b:1'], 1]);
  });

  it('waits at once if refused sends reach the limit, while other groups go on', async () => {
    const { setup, one, targets, wait, step } = await withTargets('x', { outboxSendsMax: 3 });
    await step('a1', 'x1', 'x2', 'x3');
    await wait(250);
    await step('a2 b1', 'y1');
    await wait(250);
    expect([one.contents(), targets.stored]).toEqual([['a:1', 'b:1'], ['y1']]);
    await nextLeader(setup);
    await wait(500);
    expect(setup.partition.dispatch.outboxFigures()).toMatchObject([{ unsent: 3 }]);
  });

  it('stops all groups only when other groups have four times the limit', async () => {
    const { setup, one, wait, step } = await withTargets('x', { outboxSendsMax: 1 });
    await step('a1', 'x1', 'x2', 'x3', 'x4', 'x5');
    await wait(250);
    await step('b1', 'x6', 'x7', 'x8');
    await wait(250);
    await step('c1', 'x9');
    await wait(250);
    await produce(setup, 'd1');
    expect(one.contents()).toEqual(['a:1', 'b:1', 'c:1']);
  });
});

describe('an outbox with a stuck send', () => {
  it('drops the confirmed sends, and keeps source and position of the others', async () => {
    const { setup, targets, wait, step, kept, call } = await withTargets('x');
    await step('a1', 'y1', 'x1', 'y2', 'x2');
    await step('b1', 'z1');
    await wait(250);
    expect([(await call('lag', 1, 0)).unsent, kept()]).toEqual([2, 5]);
    expect(await call('forwardedPosition', 1, 2)).toEqual({
      position: 4,
      exceptions: [
        ['y', 0],
        ['x', 1],
      ],
    });
    await wait(2_500);
    expect(kept()).toBe(2);
    expect(await call('forwardedPosition', 1, 2)).toEqual({ position: 5, exceptions: [['x', 1]] });
    expect(await call('forwardedPosition', 1, 3)).toEqual({ position: 5, exceptions: [] });
    expect(setup.partition.state.steps.forwardedTo(1)).toBe(1);
    await nextLeader(setup);
    await wait(250);
    const [first, last] = [targets.refused[0], targets.refused.at(-1)];
    expect([last.source, last.sends.map(({ position }) => position), texts([last])]).toEqual([
      first.source,
      [2, 4],
      ['x1 x2'],
    ]);
    targets.refusing = '';
    await wait(1_000);
    expect([targets.stored, kept()]).toEqual([['y1 y2', 'z1', 'x1 x2'], 0]);
    expect(setup.partition.state.hash()).toBe(replay(setup.shard).hash());
  });

  it('reads the bytes again that it could not keep in memory', async () => {
    const { targets, wait, step } = await withTargets('xy', { outboxBytesMax: 100 });
    await step('a1', 'x1');
    await step('b1', 'y1');
    await wait(500);
    targets.refusing = '';
    await wait(1_000);
    expect(targets.stored.sort()).toEqual(['x1', 'y1']);
  });

  it('ends its forwarded position before the first target that the list of exceptions has no place for', async () => {
    const { runs, step, call } = await withTargets('');
    await step(
      'a1',
      ...Array.from({ length: EXCEPTIONS_MAX + 5 }, (_, at) => String.fromCharCode(0x4e00 + at)),
    );
    for (const run of runs.splice(0)) run.done('TOO_MANY_GROUPS');
    const { position, exceptions } = await call('forwardedPosition', 1, 2);
    expect([position, exceptions.length]).toEqual([EXCEPTIONS_MAX, EXCEPTIONS_MAX]);
  });

  it('holds back emits beyond that list with a cause, but no timer changes', async () => {
    const { runs, step, call } = await withTargets('');
    await step('a1', ...Array.from({ length: EXCEPTIONS_MAX }, (_, at) => String.fromCharCode(0x4e00 + at)));
    for (const run of runs.splice(0)) run.done('TOO_MANY_TIMERS');
    await step('b1', timerSend(true), 'y1');
    expect(runs.map(({ group }) => group).filter((group) => 'by'.includes(group))).toEqual(['b']);
    expect((await call('groupOutbox', 1, 'b')).unsent).toContainEqual({
      topic: 2,
      group: 'y',
      messages: 1,
      code: 'OVERLOADED',
    });
  });

  it('gives a full topic no mark that the forwarded position does not pass, so a repeated fan-out ends', async () => {
    const { setup, runs, step, call } = await withTargets('');
    const places = EXCEPTIONS_MAX / 2;
    const users = Array.from({ length: EXCEPTIONS_MAX + places + 5 }, (_, at) =>
      String.fromCharCode(0x4e00 + at),
    );
    await step('a1', ...users, ...users);
    const marks = new Map<string, number>();
    let stored = 0;
    for (let round = 0; round < 12 && stored < 2 * users.length; round++) {
      for (let tick = 0; tick < 12; tick++) {
        // The youngest sends win the free places.
        for (const { group, sends, done } of runs.splice(0).reverse()) {
          const hasPlace = marks.has(group) || marks.size < places;
          if (hasPlace) marks.set(group, sends.at(-1).position);
          if (hasPlace) stored += sends.length;
          done(hasPlace ? sends.at(-1).position : 'TOO_MANY_GROUPS');
        }
        await pass(setup, 250);
      }
      const { position, exceptions } = await call('forwardedPosition', 1, 2);
      const lower = new Map<string, number>(exceptions);
      for (const [group, mark] of marks) if (mark <= (lower.get(group) ?? position)) marks.delete(group);
    }
    expect(stored).toBe(2 * users.length);
  });

  it('lets all queues take turns that must read their bytes', async () => {
    const groups = Array.from({ length: 400 }, (_, at) => String.fromCharCode(0x4e00 + at));
    const { setup, one, targets, wait } = await withTargets(groups.join(''), { outboxBytesMax: 2_000 });
    one.grant(groups.length);
    await produce(setup, groups.map((group) => `${group}1`).join(' '));
    for (const group of groups) {
      one.step('', [`${group}1`]);
      await progress(setup);
    }
    await wait(10_000);
    targets.refused.length = 0;
    await wait(5_000);
    expect(new Set(targets.refused.map(({ group }) => group)).size).toBe(groups.length);
  });

  it('lets retention go on, because it copies the sends', async () => {
    const { setup, targets, wait, step } = await withTargets('x');
    await step('a1', 'x1');
    const lastIndex = setup.shard.committed;
    const segment = { nextOffset: 1, lastTimestamp: 0, bytes: 1_000, endOfOlder: () => -1 };
    setup.source.list = [
      { ...segment, lastIndex, closed: true },
      { ...segment, lastIndex: 99, closed: false },
    ];
    setup.settings = { ...setup.settings, retentionBytes: 1 };
    await wait(21_000);
    expect(setup.partition.state.firstIndex).toBe(lastIndex + 1);
    targets.refusing = '';
    await wait(1_500);
    expect(targets.stored).toEqual(['x1']);
  });
});

describe('discarding', () => {
  it("drops only the group's stuck sends, also for the next leader", async () => {
    const { setup, one, targets, wait, step, done, outboxes } = await withTargets('x');
    await step('a1', 'x1', 'y1', 'x2');
    await step('b1', 'x3');
    expect(await done(outboxes().discard(1, A))).toBe(0);
    await wait(15_250);
    await produce(setup, 'a2');
    expect(await done(outboxes().discard(1, A))).toBe(2);
    await wait(250);
    expect([one.contents().at(-1), outboxes().stuckGroups(1)]).toEqual(['a:2', [B]]);
    await wait(1_500);
    await nextLeader(setup);
    await wait(250);
    expect(outboxes().stuckGroups(1)).toEqual([B]);
    targets.refusing = '';
    await wait(1_500);
    expect(targets.stored).toEqual(['y1', 'x3']);
  });

  it('keeps a send that only removes timers', async () => {
    const { targets, wait, step, done, outboxes } = await withTargets('a');
    await step('a1', timerSend(false));
    await step('a2', timerSend(true));
    await wait(15_250);
    expect(await done(outboxes().discard(1, A))).toBe(1);
    targets.refusing = '';
    await wait(1_500);
    expect(targets.stored).toEqual([`${Buffer.from(timerSend(true).bytes)}`]);
  });

  it('drops timer changes that no replica can read any more', async () => {
    const { setup, wait, step, done, outboxes } = await withTargets('ax', { outboxBytesMax: 100 });
    await step('a1', timerSend(false));
    // This send pushes the first one out of all caches.
    await step('b1', { topic: 2, group: 'x', isTimers: false, bytes: Buffer.alloc(4 * 1024 * 1024) });
    await wait(15_250);
    const { index } = setup.partition.state.steps.outboxes.get(1).entries[0];
    const read = setup.source.command.bind(setup.source);
    setup.source.command = (at) =>
      at === index ? Promise.reject(new RefusalError('RECORDS_DAMAGED', 'damaged')) : read(at);
    await wait(2_500);
    expect(outboxes().stuckSendOf(1, A)).toMatchObject({ code: 'RECORDS_DAMAGED' });
    expect(await done(outboxes().discard(1, A))).toBe(1);
  });
});

describe('timer changes', () => {
  it.each(['confirmed', 'discarded'])('are reported once each when they are %s', async (how) => {
    const { targets, wait, step, done, outboxes } = await withTargets('a');
    const heard = vi.fn();
    outboxes().timersConfirmed.add(heard);
    await step('a1', timerSend(false), 'y1');
    await step('a2', timerSend(false));
    await wait(15_250);
    const { source } = targets.refused[0];
    const unsent = (except: string) => outboxes().hasUnsentTimers(1, A, except);
    expect([heard.mock.calls, unsent(source), unsent('other')]).toEqual([[], false, true]);
    if (how === 'discarded') await done(outboxes().discard(1, A));
    targets.refusing = '';
    await wait(1_500);
    expect([heard.mock.calls, unsent('other')]).toEqual([Array(2).fill([1, A, source]), false]);
  });

  it('may be unsent for any group only while entries of other sources are not loaded', async () => {
    const { setup, wait, step, attach, targets, outboxes } = await withTargets('ax', { outboxSendsMax: 2 });
    await step('a1', 'T1');
    setup.source.command = async () => null;
    await nextLeader(setup);
    expect(outboxes().hasUnsentTimers(1, B, 'new')).toBe(true);
    delete setup.source.command;
    await wait(2_500);
    expect([A, B].map((key) => outboxes().hasUnsentTimers(1, key, 'new'))).toEqual([true, false]);

    const next = await attach();
    await produce(setup, 'b1');
    const seen: boolean[] = [];
    // This listener comes after the leader's, and before the entry is loaded.
    setup.partition.state.listen({
      stepped: (_entry, { source }) =>
        seen.push(...[source, 'other'].map((one) => outboxes().hasUnsentTimers(1, B, one))),
    });
    next.step('', ['x1']);
    await progress(setup);
    expect([seen, targets.stored]).toEqual([[false, true], []]);
  });
});
