import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { COMMAND_END, encodeForget } from '../../../src/partition/state/command.ts';
import { GROUP_PARTS } from '../../../src/partition/state/group-parts.ts';
import { keepReasons } from '../../../src/partition/state/keep-reasons.ts';
import {
  apply,
  ENDS,
  lastingSleepOf,
  lastingWakeOf,
  moveOut,
  PART_SAMPLES,
  partBytes,
  sleepOf,
  stateAfter,
  wakeOf,
} from './samples.ts';

const golden = JSON.parse(readFileSync(new URL('golden-bytes.json', import.meta.url), 'utf8'));

describe.each(GROUP_PARTS)('the part $name of a group', ({ name }) => {
  const sample = PART_SAMPLES[name];
  if (sample === undefined) throw new Error(`add a sample of the part ${name} to samples.ts`);
  const { commands, has, moves, reason } = sample;
  const keeps = reason !== null;

  it('has its golden bytes in an image, a move and a sleep record', () => {
    expect(partBytes(commands)).toEqual(golden.parts[name]);
  });

  it('comes back from an image', () => {
    const copy = stateAfter();
    expect(has(copy)).toBe(false);
    copy.restore([...stateAfter(...commands).image()]);
    expect(has(copy)).toBe(true);
  });

  it('moves with the group, or remains in the old partition', () => {
    const source = stateAfter(...commands);
    const target = stateAfter(moveOut(source));
    expect([has(source), has(target)]).toEqual([true, moves]);
    expect(keepReasons(target, 'sleep')(0)?.name).toBe(moves && keeps ? reason : 'moved');
  });

  it('keeps the group awake, or comes back when it wakes', () => {
    const state = stateAfter(...commands);
    expect(keepReasons(state, 'sleep')(0)?.name ?? null).toBe(reason);
    const sleep = sleepOf(state);
    apply(state, sleep);
    expect([state.names.has(0), has(state)]).toEqual([keeps, keeps]);
    expect(has(apply(state, wakeOf(sleep)))).toBe(true);
  });

  it('comes back from a lasting record, unless it keeps the group awake even then', () => {
    const state = stateAfter(...commands);
    const staysAwake = keeps && !['timers', 'state', 'ids'].includes(name);
    const sleep = lastingSleepOf(state);
    apply(state, sleep);
    // Ids stay in their table.
    expect([state.names.has(0), has(state)]).toEqual([staysAwake, staysAwake || name === 'ids']);
    const copy = stateAfter();
    copy.restore([...state.image()]);
    expect(has(apply(copy, lastingWakeOf(sleep, state.appliedIndex)))).toBe(true);
  });

  it('keeps the group from ending, or ends with it', () => {
    const state = stateAfter(...commands);
    expect(keepReasons(state, 'end')(0)?.name ?? null).toBe(reason);
    apply(state, encodeForget(ENDS, COMMAND_END));
    expect([state.names.has(0), has(state)]).toEqual([keeps, keeps]);
  });
});

it('moves the marks and the ids of one group together', () => {
  const state = stateAfter(...(PART_SAMPLES.ids?.commands ?? []));
  state.steps.marks.raise('s', 0, 6);
  const target = stateAfter(moveOut(state));
  expect([PART_SAMPLES.marks?.has(target), PART_SAMPLES.ids?.has(target)]).toEqual([true, true]);
});

it('keeps a group with dead letters from the forget command of earlier releases', () => {
  const state = stateAfter(...(PART_SAMPLES.deadLetters?.commands ?? []), encodeForget(ENDS));
  expect([state.names.has(0), keepReasons(state, 'forget')(0)?.name]).toEqual([true, 'past']);
});
