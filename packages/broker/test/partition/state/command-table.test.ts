import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import {
  AWAIT_ROUTE_LEVEL,
  COMPRESSION_LEVEL,
  DELETE_GROUP_LEVEL,
  EXCESS_IDS_LEVEL,
  FORGET_REASONS_LEVEL,
  IDS_LEVEL,
  LASTING_SLEEP_LEVEL,
  MOVES_LEVEL,
  REPLIES_LEVEL,
  SAFEGUARDS_LEVEL,
  SLEEP_LEVEL,
  STEPS_LEVEL,
  STUCK_SENDS_LEVEL,
  SUBSCRIPTIONS_LEVEL,
  TIMERS_LEVEL,
} from '../../../src/meta/model.ts';
import { commandKind } from '../../../src/partition/state/command.ts';
import { COMMANDS, hasRecords } from '../../../src/partition/state/command-table.ts';
import { COMMAND_SAMPLES, commandBytes, entryOf, stateAfter } from './samples.ts';

const golden = JSON.parse(readFileSync(new URL('golden-bytes.json', import.meta.url), 'utf8'));

/** The feature level that a leader waits for, and the commands that it may propose then. */
const GATES: [number, string[]][] = [
  [1, ['append', 'removeBefore', 'openWriter', 'forget']],
  [SUBSCRIPTIONS_LEVEL, ['position', 'progress', 'groupAction', 'sessions']],
  [MOVES_LEVEL, ['seal', 'install']],
  [SAFEGUARDS_LEVEL, ['end']],
  [SLEEP_LEVEL, ['sleep', 'wake', 'sleepAgain']],
  [DELETE_GROUP_LEVEL, ['deleteGroup']],
  [IDS_LEVEL, ['checkIds', 'expireIds', 'reviewMovedIds']],
  [TIMERS_LEVEL, ['dropTimers']],
  [STEPS_LEVEL, ['steps', 'carryStates', 'dropStates', 'forwarded', 'releaseMarks']],
  [REPLIES_LEVEL, ['repliedSteps', 'expireReplies', 'carryReplies']],
  [STUCK_SENDS_LEVEL, ['carrySends', 'releaseMarksExcept', 'stuck']],
  [LASTING_SLEEP_LEVEL, ['lastingSleep', 'lastingWake']],
  [AWAIT_ROUTE_LEVEL, ['awaitRoute']],
  [FORGET_REASONS_LEVEL, ['forgetReasons']],
  [COMPRESSION_LEVEL, ['compressedAppend']],
  [EXCESS_IDS_LEVEL, ['installIds']],
];

it('has one row for each kind, and one sample for each row', () => {
  expect(new Set(COMMANDS.map(({ kind }) => kind)).size).toBe(COMMANDS.length);
  expect(Object.keys(COMMAND_SAMPLES)).toEqual(COMMANDS.map(({ name }) => name));
});

describe.each(COMMANDS)('the command $name', ({ kind, name, level }) => {
  const log = COMMAND_SAMPLES[name] ?? [];
  const data = log.at(-1) ?? new Uint8Array(0);

  it('has its golden bytes, and gives its golden image', () => {
    expect(commandKind(data)).toBe(kind);
    expect(commandBytes(log)).toEqual(golden.commands[name]);
  });

  it('gives an image that comes back as it is', () => {
    const [state, copy] = [stateAfter(...log), stateAfter()];
    copy.restore([...state.image()]);
    expect(copy.hash()).toBe(state.hash());
  });

  it('has the feature level of its feature', () => {
    expect(GATES.find(([, names]) => names.includes(name))?.[0]).toBe(level);
  });

  it('is kept off a full disk only if it carries data of users', () => {
    const withData = [
      'append',
      'compressedAppend',
      'steps',
      'repliedSteps',
      'carryStates',
      'carrySends',
      'carryReplies',
    ];
    expect(hasRecords(entryOf(data))).toBe(withData.includes(name));
  });
});
