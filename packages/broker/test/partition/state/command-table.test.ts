import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { commandKind } from '../../../src/partition/state/command.ts';
import { COMMANDS, hasRecords } from '../../../src/partition/state/command-table.ts';
import { COMMAND_SAMPLES, commandBytes, entryOf, stateAfter } from './samples.ts';

const golden = JSON.parse(readFileSync(new URL('golden-bytes.json', import.meta.url), 'utf8'));

it('has one row for each kind, and one sample for each row', () => {
  expect(new Set(COMMANDS.map(({ kind }) => kind)).size).toBe(COMMANDS.length);
  expect(Object.keys(COMMAND_SAMPLES)).toEqual(COMMANDS.map(({ name }) => name));
});

describe.each(COMMANDS)('the command $name', ({ kind, name }) => {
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
