/** Ways to lose or revive the state, the timers or the sequence of a group that sleeps. */
import { RefusalError } from '@seriatim/protocol';
import { expect } from 'vitest';
import type { Mistake } from '../../../testkit/test/mutants/mistakes.ts';
import {
  COMMAND_LASTING_SLEEP,
  COMMAND_LASTING_WAKE,
  encodeSleep,
} from '../../src/partition/state/sleep-command.ts';
import { HOUR, UPKEEP } from '../partition/sleep/lasting.ts';
import { IDLE } from '../partition/sleep/sleeping.ts';

type Library = typeof import('./library.ts');

const GROUP_LIFE = 'partition/state/group-life.ts';
const GROUP_SLEEP = 'partition/leader/sleep/group-sleep.ts';
const WITHOUT_COMPARISON = { file: GROUP_LIFE, find: ' && isCurrent(record)', replace: '' };

export const lastingMistakes: readonly Mistake<Library>[] = [
  {
    title: 'a sleep command leaves a group awake whose state has changed since its proposal',
    check: async ({ lasting, sleeping }) => {
      const { setup, correct, state } = await lasting.withStates('ab');
      const command = lasting.lastingSleepOf(setup, ['a', 'b']);
      await correct('a', 'new');
      lasting.apply(setup, command);
      expect([sleeping.awake(setup, 'ab'), await state('a'), await state('b')]).toEqual(['a', 'new', 'B']);
    },
    mutants: [WITHOUT_COMPARISON],
  },
  {
    title: 'a sleep command leaves a group awake whose timers have changed since its proposal',
    check: async ({ commit, lasting, set }) => {
      const setup = await lasting.lastingLeader();
      await commit(setup, [{ changes: [set('first', HOUR)] }]);
      const command = lasting.lastingSleepOf(setup, ['a']);
      await commit(setup, [{ changes: [set('second', HOUR)] }]);
      lasting.apply(setup, command);
      expect(setup.partition.timerFigures().pending).toBe(2);
    },
    mutants: [WITHOUT_COMPARISON],
  },
  {
    title: 'a sleep command without lasting parts leaves a group awake that has got a state',
    check: async ({ lasting }) => {
      const { setup, correct, state, step } = await lasting.withStates('');
      await step('a', '');
      const command = encodeSleep(setup.partition.state, 0, [lasting.numberOf(setup, 'a')]);
      await correct('a', 'new');
      lasting.apply(setup, command);
      expect(await state('a')).toBe('new');
    },
    mutants: [
      {
        file: 'partition/state/group-parts.ts',
        find: "leaving !== 'lastingSleep' && state.steps",
        replace: "leaving === 'end' && state.steps",
      },
    ],
  },
  {
    title: 'a group that gets a state after its wake sleeps with a new record',
    check: async ({ lasting, sleeping }) => {
      const { setup, correct, state, step } = await lasting.withStates('');
      await step('a', '');
      await sleeping.sleep(setup);
      await correct('a', 'new');
      await sleeping.pass(setup, IDLE);
      expect([sleeping.awake(setup, 'a'), await state('a')]).toEqual(['', 'new']);
    },
    mutants: [
      {
        file: GROUP_SLEEP,
        find: '(group) => hasLastingParts(state, group)',
        replace: '(group) => hasLastingParts(state, group) && !this.isUnchanged(group)',
      },
    ],
  },
  {
    title: 'a group that loses its state after its wake keeps its sequence',
    check: async ({ lasting, sleeping }) => {
      const { setup, call, clear, state } = await lasting.withStates('a');
      await sleeping.sleep(setup);
      await call('explain', 1, 'a');
      await sleeping.answered(setup, clear());
      await sleeping.sleep(setup);
      expect([await sleeping.find(setup, 'a'), await state('a')]).toEqual(['a1', '']);
    },
    mutants: [{ file: GROUP_SLEEP, find: 'isChanged = areLasting || ', replace: 'isChanged = ' }],
  },
  {
    title: 'a group whose lasting record came too late keeps its sequence',
    check: async ({ lasting, sleeping }) => {
      const { setup, clear, correct, step } = await lasting.withStates('');
      await step('a', '');
      await sleeping.sleep(setup);
      await correct('a', 'new');
      void clear();
      await sleeping.pass(setup, IDLE, false);
      expect(lasting.commandsOf(setup, COMMAND_LASTING_SLEEP)).toHaveLength(1);
      await sleeping.sleep(setup);
      expect(await sleeping.find(setup, 'a')).toBe('a1');
    },
    mutants: [
      { file: GROUP_SLEEP, find: 'for (const group of some) this.#noteChanged(group);', replace: '' },
    ],
  },
  {
    title: 'neither its old record nor a late wake command revives a group that has ended',
    check: async ({ lasting, sleeping }) => {
      const { setup, state, step } = await lasting.withStates('ab');
      await sleeping.sleep(setup);
      await step('a', '');
      lasting.removeMessages(setup);
      await sleeping.sleep(setup);
      const [wake] = lasting.commandsOf(setup, COMMAND_LASTING_WAKE);
      expect(() => lasting.apply(setup, wake as Uint8Array)).not.toThrow();
      expect([await sleeping.find(setup, 'ab'), await state('a'), await state('b')]).toEqual(['b1', '', 'B']);
    },
    mutants: [
      {
        file: GROUP_LIFE,
        find: 'return state.sleep.lasting.isLive(record) &&',
        replace: 'return !state.names.has(record.group) &&',
      },
      { file: GROUP_LIFE, find: 'if (!sleep.lasting.isLive(record)) continue;', replace: '' },
    ],
  },
  ...(['pin', 'drop'] as const).map(
    (type): Mistake<Library> => ({
      title: `a ${type === 'pin' ? 'reset with clear' : 'deleted subscription'} makes sleeping states void`,
      check: async ({ lasting, sleeping }) => {
        const { setup, clear, state } = await lasting.withStates('ab');
        await sleeping.sleep(setup);
        await sleeping.answered(setup, clear(type));
        expect([await state('a'), await sleeping.find(setup, 'ab')]).toEqual(['', 'a1 b1']);
        expect(await sleeping.send(setup, { group: 'b' })).toMatchObject({ errors: [] });
        expect(await state('b')).toBe('');
      },
      mutants: [
        {
          file: 'partition/state/apply-subscription.ts',
          find: 'state.sleep.lasting.clearStates(position.subscription, index, by);',
          replace: '',
        },
        {
          file: GROUP_LIFE,
          find: 'of state.sleep.lasting.validStates(lasting))',
          replace: 'of parts.states)',
        },
      ],
    }),
  ),
  {
    title: 'a sleep command that can not be read gives an error, and never "no state"',
    check: async ({ lasting, sleeping }) => {
      const { setup, state } = await lasting.withStates('a');
      await sleeping.sleep(setup);
      const { command } = setup.source;
      setup.source.command = async () => null;
      expect(await state('a')).toBe('NOT_READY');
      setup.source.command = () => Promise.reject(new RefusalError('RECORDS_DAMAGED', 'lost'));
      expect(await state('a')).toBe('RECORDS_DAMAGED');
      setup.source.command = command;
      expect(await state('a')).toBe('A');
    },
    mutants: [
      {
        file: 'partition/sleep/sleeping-groups.ts',
        find: 'if (index < state.firstIndex) return null;',
        replace: 'return null;',
      },
    ],
  },
  {
    title: 'retention keeps the states of a live record',
    check: async ({ lasting, sleeping }) => {
      const { setup, state } = await lasting.withStates('a');
      const { index } = setup.partition.state.steps.pointer(1, lasting.numberOf(setup, 'a')) ?? { index: 0 };
      await sleeping.sleep(setup);
      // The segments are too small to pay for a copy.
      lasting.expireSegments(setup, [index - 1, index, setup.shard.committed], 10);
      await sleeping.pass(setup, 2 * UPKEEP);
      expect(setup.partition.state).toMatchObject({ lowWatermark: 1, firstIndex: index });
      expect(await state('a')).toBe('A');
    },
    mutants: [
      {
        file: 'partition/leader/retention/state-carrier.ts',
        find: ", sleep.lasting.first('firstIndex')",
        replace: '',
      },
      { file: 'partition/state/record-bounds.ts', find: 'Math.min(first, state.index)', replace: 'first' },
    ],
  },
  {
    title: 'the number of a sleeping group stays reserved without its messages',
    check: async ({ lasting, nextLeader, sleeping }) => {
      const { setup, state } = await lasting.withStates('a');
      const number = lasting.numberOf(setup, 'a');
      await sleeping.sleep(setup);
      lasting.removeMessages(setup);
      await nextLeader(setup);
      await sleeping.send(setup, { group: 'b', routeEpoch: 2 });
      expect(lasting.numberOf(setup, 'b')).toBeGreaterThan(number);
      await sleeping.send(setup, { group: 'a' });
      expect([await sleeping.find(setup, 'ab'), await state('a')]).toEqual(['a2 b1', 'A']);
    },
    mutants: [
      { file: 'partition/state/sleep-summary.ts', find: ' || this.#lastingCounts.has(range)', replace: '' },
    ],
  },
  {
    title: 'each sleeping timer of a command fires',
    check: async ({ commit, lasting, set, sleeping, stored }) => {
      const setup = await lasting.lastingLeader();
      const began = setup.clock.wall;
      await commit(setup, [{ changes: [set('t', HOUR)] }, { group: 'b', changes: [set('t', 2 * HOUR)] }]);
      await sleeping.sleep(setup);
      for (const hours of [1, 2]) await lasting.passUntil(setup, began + hours * HOUR + 100, 3_000);
      expect(await stored(setup)).toEqual(['a!t', 'b!t']);
    },
    mutants: [
      { file: GROUP_LIFE, find: 'if (state.timers.has(group)) state.timersChanged(group);', replace: '' },
      { file: GROUP_SLEEP, find: 'else rest = lowerBounds(rest, bounds);', replace: '' },
    ],
  },
];
