import { expect, it } from 'vitest';
import { MANUAL_TURNS, ManualClock } from '../../../../../testkit/test/support/manual-clock.ts';
import { FutureStamps } from '../../../../src/partition/leader/term/future-stamps.ts';
import { PartitionState } from '../../../../src/partition/state/partition-state.ts';

it('lets a group become idle that moved here with a stamp from the future', () => {
  const clock = new ManualClock(MANUAL_TURNS);
  const state = new PartitionState({ tailBytesMax: 1 });
  const stamps = new FutureStamps(clock);
  state.addGroup(0, Buffer.from('a'), 0, 1);
  state.records.advance(0, 6, -1, clock.wallTime() + 86_400_000);
  const answers = [0, 900, 200].map((milliseconds) => {
    clock.advance(milliseconds);
    return stamps.idleGroups(state, 1_000)(0);
  });
  expect(answers).toEqual([false, false, true]);
});
