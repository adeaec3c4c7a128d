import { encodeStoredState } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { GroupTrace } from '../../../../src/partition/leader/history/group-trace.ts';
import { encodeSteps } from '../../../../src/partition/state/steps/step-command.ts';
import { encodeProgress } from '../../../../src/partition/state/subscription-command.ts';
import {
  FLAG_BEHIND,
  FLAG_DEAD_LETTERING,
  FLAG_PARKED,
  NO_ROW,
  SubscriptionRows,
} from '../../../../src/partition/state/subscription-rows.ts';

const KEY = 1;
const STORED = encodeStoredState({ state: Buffer.from('x'), timers: [] });

/** A command with a floor, and maybe with a row of the group and its state. */
function command({ floor = 0, generation = 1, ...row }) {
  const rows = new SubscriptionRows();
  rows.setRow(rows.add(KEY), { ...NO_ROW, routeEpoch: 7, ...row });
  const head = { time: 1, subscription: 1, generation };
  const keys = 'settled' in row ? [KEY] : [];
  const inner = encodeProgress(head, { floor, done: 0, lost: 0 }, rows, keys);
  const values = keys.map(() => ({ group: KEY - 1, replaces: 0, stored: STORED }));
  return { type: 'command', data: encodeSteps({ ...head, inner, values, source: '' }, [], 0) };
}

/** The messages from `first` on have their sequences as offsets. */
function trace(first: number, commands: readonly object[], isAtStart = first === 1): string[] {
  const messages = [0, 1, 2, 3].map((at) => ({ sequence: first + at, offset: first + at, index: 1 }));
  const question = { subscription: 1, routeEpoch: 7, first, last: first + 3, from: null };
  const group = new GroupTrace({ ...question, key: KEY, messages, isAtStart });
  return commands
    .flatMap((one) => group.take(command(one)) ?? [])
    .map(
      ({ action, sequence, messages, hasEarlier }) =>
        `${sequence}/${messages}${hasEarlier ? '+' : ''}${action}`,
    );
}

it('takes the position from the floor, unless the group is behind or may be', () => {
  expect(trace(1, [{ floor: 3 }, { settled: 3 }])).toEqual(['3/1']);
  expect(trace(1, [{ settled: 0, flags: FLAG_BEHIND }, { floor: 3 }, { settled: 3 }])).toEqual(['3/3']);
  expect(trace(11, [{ floor: 13 }, { settled: 13 }])).toEqual(['13/3+']);
});

it('does not know where a commit begins after a deletion, until it has seen a row', () => {
  expect(trace(3, [{ floor: 4 }, { settled: 4 }], true)).toEqual(['4/2+']);
  expect(trace(3, [{ settled: 3 }, { settled: 5 }], true)).toEqual(['3/1', '5/2']);
});

it('does not count removed messages as steps', () => {
  expect(trace(11, [{ settled: 2, flags: FLAG_BEHIND }, { settled: 11 }])).toEqual(['11/9+']);
});

it('has a dead letter only if the letter was stored', () => {
  const failed = { settled: 0, flags: FLAG_DEAD_LETTERING };
  expect(trace(1, [failed, { settled: 1 }])).toEqual(['1/1dead-letter']);
  expect(trace(1, [failed, { settled: 0, flags: FLAG_PARKED }, { settled: 1 }])).toEqual(['1/1']);
});

it('ignores an earlier generation, and another group with the same number', () => {
  const commands = [{ generation: 2 }, { settled: 1 }, { generation: 2, settled: 2, routeEpoch: 6 }];
  expect(trace(1, [...commands, { generation: 2, settled: 3 }])).toEqual(['3/3']);
});
