/** Mixing a group's number, its key and a plain number does not compile. Nothing here runs. */
import { expectTypeOf } from 'vitest';
import type { SubscriptionDispatcher } from '../../../packages/broker/src/partition/leader/dispatch/subscription-dispatcher.ts';
import {
  type GroupKey,
  type GroupNumber,
  groupOfKey,
  keyOfGroup,
} from '../../../packages/broker/src/partition/state/group-key.ts';
import type { PartitionState } from '../../../packages/broker/src/partition/state/partition-state.ts';

declare const state: PartitionState;
declare const dispatcher: SubscriptionDispatcher;

const group = state.names.groupIn(0);
const key = dispatcher.groups.ready.shift();
expectTypeOf(group).toEqualTypeOf<GroupNumber>();
expectTypeOf(key).toEqualTypeOf<GroupKey>();

state.records.lastOffset(group);
state.records.lastOffset(groupOfKey(key));
dispatcher.groups.wake(key);
dispatcher.groups.wake(keyOfGroup(group));

/** The type of a function's first parameter. */
type First<Call extends (...parameters: never[]) => unknown> = Parameters<Call>[0];

// A key is not a number.
expectTypeOf(key).not.toExtend<First<typeof state.records.lastOffset>>();
expectTypeOf([key]).not.toExtend<First<typeof dispatcher.sleeping.byNumbers>>();
expectTypeOf(key).not.toExtend<First<typeof keyOfGroup>>();

// A number is not a key, also for the collections that hold keys.
expectTypeOf(group).not.toExtend<First<typeof state.nameOf>>();
expectTypeOf(group).not.toExtend<First<typeof dispatcher.groups.wake>>();
expectTypeOf(group).not.toExtend<First<typeof dispatcher.groups.toRead.push>>();
expectTypeOf(group).not.toExtend<First<typeof dispatcher.progress.rows.details.get>>();
expectTypeOf(group).not.toExtend<First<typeof groupOfKey>>();

// Arithmetic converts nothing, and a plain number is neither of the two.
expectTypeOf(group + 1).not.toExtend<First<typeof dispatcher.groups.wake>>();
expectTypeOf(key - 1).not.toExtend<First<typeof state.timers.has>>();
expectTypeOf<number>().not.toExtend<First<typeof state.nameOf>>();
expectTypeOf<number>().not.toExtend<First<typeof state.names.has>>();
