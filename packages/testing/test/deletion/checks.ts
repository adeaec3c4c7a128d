/** What a deletion must do, on the test broker. Each check names mistakes that it must notice. */
import { GROUP_TIMERS_MAX } from '@seriatim/protocol';
import { expect } from 'vitest';
import type { Mistake } from '../../../testkit/test/mutants/mistakes.ts';
import { type Library, LOSING, setUp } from './scene.ts';

const STEPS = { steps: true, emitsTo: ['full', 't'] };
const SLEEPY = { groupTtl: '1s', cleanupInterval: '5s' };
const API = 'api/admin/delete-group.ts';
const COMMAND = 'partition/state/delete-command.ts';
const ACTIONS = 'partition/state/subscription-state.ts';
const DELETION = 'partition/leader/operator/group-deletion.ts';
const STANDING = 'partition/leader/operator/deleted-standing.ts';
const INTAKE = 'partition/leader/dispatch/group-intake.ts';

const without = (file: string, find: string, replace = '') => ({ file, find, replace });
const FULL_LIST = Object.fromEntries(
  Array.from({ length: GROUP_TIMERS_MAX }, (_, at) => [`t${at}`, { after: '5m', value: 'old timer' }]),
);

const waiting = (kind: string): Mistake<Library> => ({
  title: `frees a group that is ${kind}, and forgets why it waited`,
  async check(library) {
    const { admin, broker, consumer, expectSettled, send } = await setUp(library);
    const handled: string[] = [];
    void consumer().run(({ value }) => {
      if (`${value}` === 'a1' && kind === 'postponed') throw new library.Postpone('1h', 'secret');
      if (`${value}` === 'a1') throw new library.RejectMessage('secret');
      handled.push(`${value}`);
    });
    if (kind === 'paused') await send('a0');
    await broker.advance('1s');
    if (kind === 'paused') await admin.subscriptions.pause('t', 's', { group: 'a', why: 'secret' });
    await send('a1 a2');
    await broker.advance('1s');
    if (kind === 'replaced') {
      await admin.subscriptions.pause('t', 's', { group: 'a' });
      await admin.groups.resolve('t', 's', 'a', { type: 'replace', value: 'secret' });
    }
    await admin.groups.delete('t', 'a', { who: 'ann', why: 'request 7' });
    await expectSettled();
    const explained = await admin.groups.get('t', 's', 'a');
    expect(explained).toMatchObject({ state: 'drained', why: '', failures: 0, headReplaced: false });
    const actions = await admin.subscriptions.listActions('t', 's', { group: 'a' });
    expect(actions[0]).toMatchObject({ action: 'delete', sequence: 0, who: 'ann', why: 'request 7' });
    expect(JSON.stringify(actions)).not.toContain('secret');
    await send('a3');
    await broker.advance('1s');
    expect(handled.filter((value) => value !== 'a0')).toEqual(['a3']);
  },
  mutants: kind === 'parked' ? [without(ACTIONS, "{ ...one, why: '' }", 'one')] : [],
});

const pendingTimer = (moves: boolean): Mistake<Library> => ({
  title: `refuses the unsent timers of the group${moves ? "'s earlier stay" : ''}, and sends its emits`,
  async check(library) {
    const { admin, broker, consumer, producer, read } = await setUp(library, STEPS, { partitions: 2 });
    const { partition } = await producer.send('t', { group: 'a', value: 'a1', timers: FULL_LIST });
    if (moves) await admin.routes.move('t', ['a'], 1 - partition);
    void consumer().run(({ value }, step) => {
      if (`${value}` !== 'a1') return step.setTimer('new', { after: '1s', value: 'new timer' });
      // The group's list is full, so this change stays in the outbox.
      step.setTimer('mine', { after: '1m', value: 'old timer' });
      step.emit('full', { group: 'y', value: 'emitted' });
    });
    await broker.advance('20s');
    expect((await admin.groups.get('t', 's', 'a')).steps?.unsent).toHaveLength(2);
    await admin.groups.delete('t', 'a');
    await broker.restart();
    await admin.topics.alter('full', { groupsMax: 10 });
    await broker.advance('20s');
    expect((await admin.timers.list('t')).timers).toEqual([]);
    expect((await broker.messages('full', 'y')).map(({ value }) => `${value}`)).toEqual(['emitted']);
    await producer.send('t', { group: 'a', value: 'a2' });
    await broker.advance('1500ms');
    expect(await read({ group: 'a' })).toEqual(['a2', 'new timer']);
  },
  mutants: moves
    ? [without(API, 'this.#delete(present, true, unsent)', 'this.#delete(present, true)')]
    : [
        without(DELETION, '[...stay.refused, ...own]', 'stay.refused'),
        without(COMMAND, 'timers.take(group);'),
      ],
});

const sleepingState = (moves: boolean): Mistake<Library> => ({
  title: `deletes the state and the timer of a sleeping group${moves ? ' that has moved' : ''} for good`,
  async check(library) {
    const topic = { partitions: 2, retention: '10m', groupTtl: '1s', cleanupInterval: '20s' };
    const { admin, broker, consumer, expectSettled, read, send, stateOf } = await setUp(
      library,
      STEPS,
      topic,
    );
    void consumer().run(({ value }, step) => {
      step.set(`${step.state ?? ''}${value}`);
      step.setTimer('far', { after: '3d', value: 'timer' });
    });
    const [{ partition }] = await send('a1');
    if (moves) await admin.routes.move('t', ['a'], 1 - partition);
    await send('a2');
    await broker.advance('2m');
    expect([(await admin.routes.get('t', 'a')).asleep, await stateOf('a')]).toEqual([true, 'a1a2']);
    expect(await admin.groups.delete('t', 'a')).toEqual({ existed: true, lastSequence: 2 });
    for (const time of ['2m', '20m']) {
      await broker.restart();
      await broker.advance(time);
      const { total } = await admin.timers.list('t');
      expect([await read(), await read({ group: 'a' }), await stateOf('a'), total]).toEqual([[], [], '', 0]);
      expect(await admin.subscriptions.listStates('t', 's').next()).toMatchObject({ done: true });
    }
    expect(await admin.groups.delete('t', 'a')).toMatchObject({ existed: false });
    await send('a3');
    await broker.advance('1s');
    expect(await stateOf('a')).toBe('a3');
    await expectSettled();
  },
  mutants: [],
});

const withoutScan = (kind: string): Mistake<Library> => ({
  title: `lets the group sleep while a subscription's consumer is ${kind}`,
  async check(library) {
    // Groups with unread messages sleep only in a topic that is nearly full.
    const scene = await setUp(library, {}, { ...SLEEPY, groupsMax: 4 });
    const { admin, broker, collect, consumer, expectSettled, send, totals } = scene;
    const parks = kind.startsWith('gone');
    const first = consumer();
    if (kind === 'paused') await admin.subscriptions.pause('t', 's');
    if (kind !== 'idle') void first.run(() => Promise.reject(new library.RejectMessage('broken')));
    await send('a1');
    await broker.advance('1s');
    if (parks) await first.close();
    await send('a2 b1 c1 d1');
    await admin.groups.delete('t', 'a');
    await broker.advance('1m');
    expect((await admin.routes.get('t', 'a')).asleep).toBe(true);
    expect(await totals()).toEqual({ unsettled: parks ? 4 : 5, lost: 0 });
    await first.close();
    if (kind === 'paused') await admin.subscriptions.resume('t', 's');
    await send('a3');
    const handled = collect();
    await broker.advance('1s');
    expect(handled.sort()).toEqual(['a3', 'b1', 'c1', 'd1']);
    await expectSettled();
  },
  mutants: {
    idle: [without(STANDING, 'if (this.#isScanned) return', 'return')],
    paused: [],
  }[kind] ?? [without(STANDING, 'told.done + done', 'told.done')],
});

export const CHECKS: readonly Mistake<Library>[] = [
  {
    title: 'hides the messages from all readers, and continues the sequence',
    async check(library) {
      const { admin, broker, read, send } = await setUp(library);
      await send('a1 b1 a2 b2 a3');
      expect(await admin.groups.delete('t', 'a')).toEqual({ existed: true, lastSequence: 3 });
      expect([await read(), await read({ group: 'a' })]).toEqual([['b1', 'b2'], []]);
      expect(await send('a4')).toMatchObject([{ sequence: 4, offset: 5 }]);
      await broker.restart();
      expect(await read({ partition: 0 })).toEqual(['b1', 'b2', 'a4']);
      for (const start of [{}, { last: 3 }, { after: 1, onReset() {} }])
        expect(await read({ group: 'a', ...start })).toEqual(['a4']);
      await expect(read({ group: 'a', after: 1 })).rejects.toMatchObject({ code: 'READ_RESET' });
      expect((await broker.messages('t', 'b')).map(({ offset }) => offset)).toEqual([1, 3]);
    },
    mutants: [
      without('partition/read/range-reader.ts', 'if (deleted.covers(run)) continue;'),
      without('api/fetch/without-gaps.ts', 'if (starts.length === 1) return', 'return'),
      without(COMMAND, 'records.lastOffset(group) + 1', 'records.lastOffset(group)'),
    ],
  },
  {
    title: 'says whether the group existed, and refuses bad names',
    async check(library) {
      const { admin, send } = await setUp(library);
      await send('a1');
      expect(await admin.groups.delete('t', 'A')).toEqual({ existed: false, lastSequence: 0 });
      for (const _ of [1, 2])
        expect(await admin.groups.delete('t', 'a')).toEqual({ existed: true, lastSequence: 1 });
      await expect(admin.groups.delete('t', '')).rejects.toMatchObject({ code: 'INVALID_GROUP' });
      await expect(admin.groups.delete('u', 'a')).rejects.toMatchObject({ code: 'UNKNOWN_TOPIC' });
    },
    mutants: [],
  },
  {
    title: 'gives unread messages to no consumer, and to no later generation',
    async check(library) {
      const { admin, broker, collect, expectSettled, send, totals } = await setUp(library);
      await send('a1 b1 a2');
      await admin.groups.delete('t', 'a');
      expect(await totals()).toEqual({ unsettled: 3, lost: 0 });
      await send('a3');
      await admin.subscriptions.create({ topic: 't', name: 'new', start: 'earliest' });
      const [old, fresh] = [collect(), collect('new')];
      await broker.advance('1s');
      const rewind = admin.groups.rewind('t', 's', 'a', 2);
      expect(await rewind.catch(({ code }) => code)).toBe('SEQUENCE_OUT_OF_RANGE');
      await admin.subscriptions.reset('t', 's', 'earliest');
      await broker.advance('1s');
      expect([old.sort(), fresh.sort()]).toEqual([
        ['a3', 'a3', 'b1', 'b1'],
        ['a3', 'b1'],
      ]);
      for (const name of ['s', 'new']) await expectSettled(name);
    },
    mutants: [
      without(INTAKE, 'if (this.#settlesDeleted(group, run)) {', 'if (run.count < 0) {'),
      without('partition/leader/operator/group-operator.ts', 'state.deleted.endOf(key)', '0'),
    ],
  },
  {
    title: 'shows and delivers nothing of a group that a new subscription reads through its index',
    async check(library) {
      const { admin, broker, collect, consumer, send, totals } = await setUp(library);
      await send('c1 a1 b1 a2');
      await admin.groups.delete('t', 'a');
      await send('a3');
      await admin.subscriptions.reset('t', 's', 'earliest');
      for (const group of 'ac') await admin.subscriptions.pause('t', 's', { group });
      expect((await admin.groups.get('t', 's', 'a')).headValue).toHaveLength(0);
      const first = consumer();
      void first.run(() => {});
      await broker.advance('1s');
      await first.close();
      await admin.subscriptions.resume('t', 's', { group: 'a' });
      const handled = collect();
      await broker.advance('1s');
      expect([handled, await totals()]).toEqual([['a3'], { unsettled: 1, lost: 0 }]);
    },
    mutants: [
      without(INTAKE, 'if (this.#settlesDeleted(group, run)) return true;'),
      without(INTAKE, 'progress.done += run.count;'),
      without('partition/read/log-reader.ts', 'this.state.deleted.covers(run)', 'false'),
    ],
  },
  ...['parked', 'paused', 'postponed', 'replaced'].map(waiting),
  {
    title: 'ends the lease of a running step, whose state never comes back',
    async check(library) {
      const { admin, broker, consumer, expectSettled, send, stateOf } = await setUp(library, STEPS);
      let finish = (): void => {};
      const signals: AbortSignal[] = [];
      void consumer().run(async ({ signal, value }, step) => {
        signals.push(signal);
        if (`${value}` === 'a2') {
          await new Promise<void>((resolve) => {
            finish = resolve;
          });
        }
        step.set(`${step.state ?? ''}${value}`);
      });
      await send('a1 a2 a3');
      await broker.advance('1s');
      expect(await stateOf('a')).toBe('a1');
      await admin.groups.delete('t', 'a');
      await broker.advance('100ms');
      expect(signals[1]?.aborted).toBe(true);
      finish();
      await broker.advance('1s');
      expect(await stateOf('a')).toBe('');
      await send('a4');
      await broker.advance('1s');
      expect(await stateOf('a')).toBe('a4');
      await expectSettled();
    },
    mutants: [
      without(STANDING, 'restarts: true', 'restarts: false'),
      without(STANDING, 'dispatcher.timers === null ? inner', 'true ? inner'),
    ],
  },
  pendingTimer(false),
  pendingTimer(true),
  {
    title: 'deletes all stays of a group that has moved away and back',
    async check(library) {
      const scene = await setUp(library, STEPS, { partitions: 2 });
      const { admin, broker, consumer, expectSettled, read, send, stateOf } = scene;
      void consumer().run(({ value }, step) => step.set(`${step.state ?? ''}${value}`));
      for (const value of ['a1', 'a2']) {
        const [{ partition }] = await send(value);
        await broker.advance('1s');
        await admin.routes.move('t', ['a'], 1 - partition);
      }
      expect(await stateOf('a')).toBe('a1a2');
      expect(await admin.groups.delete('t', 'a')).toEqual({ existed: true, lastSequence: 2 });
      expect([await read(), await read({ group: 'a' }), await stateOf('a')]).toEqual([[], [], '']);
      await admin.subscriptions.reset('t', 's', 'earliest', { state: 'keep' });
      expect(await send('a3')).toMatchObject([{ sequence: 3 }]);
      await broker.advance('5s');
      expect(await stateOf('a')).toBe('a3');
      await expectSettled();
    },
    mutants: [without(API, 'first.earlier.toReversed()', 'first.earlier.slice(-1)')],
  },
  {
    title: 'deletes a sleeping group, which stays deleted when it sleeps again',
    async check(library) {
      const { admin, broker, collect, read, send } = await setUp(library, {}, SLEEPY);
      const handled = collect();
      await send('a1 b1');
      const sleep = async (): Promise<void> => {
        await broker.advance('1m');
        expect((await admin.routes.get('t', 'a')).asleep).toBe(true);
      };
      await sleep();
      expect(await admin.groups.delete('t', 'a')).toMatchObject({ existed: true });
      await sleep();
      expect([await read(), await read({ group: 'a' })]).toEqual([['b1'], []]);
      await admin.subscriptions.reset('t', 's', 'earliest');
      await broker.advance('1s');
      expect(await send('a2')).toMatchObject([{ sequence: 2 }]);
      await broker.advance('1s');
      expect(handled).toEqual(['a1', 'b1', 'b1', 'a2']);
    },
    mutants: [
      without('partition/leader/operator/group-administration.ts', '#byAwake([stay.group]', '#byAwake([]'),
    ],
  },
  ...[false, true].map(sleepingState),
  {
    title: 'lets retention remove a parked group, and shows the next group with its number',
    async check(library) {
      const brief = { retention: '1m', groupTtl: '1s', cleanupInterval: '5s' };
      const { admin, broker, consumer, expectSettled, read, send } = await setUp(library, STEPS, brief);
      void consumer().run(({ value }, step) => {
        if (`${value}` === 'a2') throw new library.RejectMessage('broken');
        step.set(value);
      });
      await send('a1 a2');
      await broker.advance('5m');
      expect(await read()).toEqual(['a2']);
      await admin.groups.delete('t', 'a');
      await broker.advance('15m');
      expect(await admin.groups.delete('t', 'a')).toMatchObject({ existed: false });
      await send('b1');
      await broker.advance('1s');
      expect(await read()).toEqual(['b1']);
      await expectSettled();
    },
    mutants: [],
  },
  ...['idle', 'paused', 'gone after it has parked the group'].map(withoutScan),
  {
    title: 'lets the group end although a subscription has no consumer',
    async check(library) {
      const { admin, broker, send } = await setUp(library, {}, { ...SLEEPY, retention: '1m' });
      await send('a1');
      await admin.groups.delete('t', 'a');
      await broker.advance('15m');
      expect(await admin.groups.delete('t', 'a')).toMatchObject({ existed: false });
    },
    mutants: [],
  },
  {
    title: 'hides no loss of another group',
    async check(library) {
      const { admin, broker, collect, send, totals } = await setUp(library, LOSING, { retention: '1m' });
      await send('b1 b2');
      await broker.advance('5m');
      await send('a1 a2');
      await admin.groups.delete('t', 'a');
      expect(await totals()).toEqual({ unsettled: 2, lost: 2 });
      const handled = collect();
      await broker.advance('1s');
      expect([handled, await totals()]).toEqual([[], { unsettled: 0, lost: 2 }]);
    },
    mutants: [],
  },
  {
    title: 'tells a reader of the partition where to continue after deleted messages',
    async check(library) {
      const { admin, broker, read, send } = await setUp(library, LOSING, { retention: '1m' });
      await send('b1 a1 a2');
      await admin.groups.delete('t', 'a');
      const values: string[] = [];
      const reading = (async () => {
        for await (const { value } of broker.cluster.reader().read({ topic: 't', partition: 0, from: 0 }))
          if (values.push(`${value}`) === 2) break;
      })().catch(({ code }) => values.push(code));
      await broker.advance('5m');
      await broker.restart();
      await send('b2');
      await broker.advance('20s');
      await reading;
      expect(values).toEqual(['b1', 'b2']);
      // A reader of an earlier release asks for the offset after its last message.
      expect(await read({ partition: 0, from: 1 }).catch(({ code }) => code)).toEqual(['b2']);
    },
    mutants: [without('partition/read/range-reader.ts', ' - deleted.lastRemoved', '')],
  },
  {
    title: 'counts as lost only what retention had removed before',
    async check(library) {
      const { admin, broker, collect, send, totals } = await setUp(library, LOSING, { retention: '1m' });
      await send('a1 a2');
      await broker.advance('5m');
      await send('a3 b1');
      await admin.groups.delete('t', 'a');
      const handled = collect();
      await broker.advance('1s');
      expect([handled, await totals()]).toEqual([['b1'], { unsettled: 0, lost: 2 }]);
    },
    mutants: [],
  },
];
