import { expect, it } from 'vitest';
import { ManualClock } from '../../../../../testkit/test/support/manual-clock.ts';
import { EntryPlanner } from '../../../../src/partition/leader/append/entry-planner.ts';
import { PendingBatch } from '../../../../src/partition/leader/append/pending-batch.ts';
import { PendingTimers } from '../../../../src/partition/leader/append/pending-timers.ts';
import { AppendHeader } from '../../../../src/partition/state/append-header.ts';
import { defaultPartitionConfig } from '../../../../src/partition/state/config.ts';
import { PartitionState } from '../../../../src/partition/state/partition-state.ts';
import { batch } from '../../batches.ts';

function emptyPlanner(): EntryPlanner {
  const state = new PartitionState({ tailBytesMax: 1_000 });
  const timers = new PendingTimers({ state, clock: new ManualClock(), config: defaultPartitionConfig });
  return new EntryPlanner(state, timers, {
    clock: { now: () => 0 },
    config: defaultPartitionConfig,
  });
}

it('gives a number once, although two commands in flight have closed its last group', () => {
  const planner = emptyPlanner();
  planner.start();
  /** Plans an entry that adds a group, and returns the group's number. */
  const add = (group: string): number | undefined => {
    planner.begin(1);
    planner.plan(new PendingBatch(batch([{ group, values: ['1'] }]), 9, 9, () => {}));
    const header = new AppendHeader();
    header.read(planner.finish().data);
    return header.newGroup[0];
  };
  // One command ends group 0, the other one moves it away.
  const change = { closing: [0], closingNames: [], arriving: [] };
  planner.change(change);
  planner.change(change);
  planner.changed(change);
  expect(add('a')).toBe(0);
  planner.changed(change);
  expect(add('b')).toBe(1);
});

it('refuses an epoch below a fence that an install in flight brings along', () => {
  const planner = emptyPlanner();
  planner.start();
  planner.change({ closing: [], closingNames: [], arriving: [], fences: [[3, 20]] });
  const stored = [19, 20].map((epoch) => {
    const runs = [{ group: `group of ${epoch}`, sequence: 1, values: ['1'] }];
    const pending = new PendingBatch(batch(runs, { id: 3, epoch }), 9, 9, () => {});
    planner.begin(1);
    planner.plan(pending);
    return pending.stored;
  });
  expect(stored).toEqual([0, 1]);
});
