/**
 * Finds the state of a group that has moved. Each of its stays can have a value. The valid one has
 * the highest generation, and within that the highest route epoch: that is the order of delivery.
 */
import { RefusalError } from '@seriatim/protocol';
import type { StayQuestion, StayState } from '../../../contracts/steps.ts';
import { groupNumbers } from '../../state/former-groups.ts';
import { type GroupNumber, keyOfGroup } from '../../state/group-key.ts';
import type { PartitionState } from '../../state/partition-state.ts';
import { NO_STATE } from '../../state/steps/step-command.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import type { Outboxes } from './outboxes.ts';
import type { StepEntries } from './step-entries.ts';

export interface MovedStatesOptions
  extends Pick<LeaderContext, 'movesOf' | 'partition' | 'partitionCount' | 'state'> {
  readonly entries: StepEntries;
}

type Version = Omit<StayState, 'stored'>;
type Question = Omit<StayQuestion, 'name'>;

/** Sorts the newest value last. */
export const byVersion = (a: Version | undefined, b: Version | undefined): number =>
  (a?.generation ?? 0) - (b?.generation ?? 0) || (a?.routeEpoch ?? 0) - (b?.routeEpoch ?? 0);

/** True if another stay might have a newer value. After a reset, that can be a later stay. */
export function mayBeElsewhere(state: PartitionState, subscription: number, group: GroupNumber): boolean {
  const generation = state.subscriptions.get(subscription)?.generation ?? 0;
  const hasOthers = state.records.stays(group).length > 0 || (generation > 1 && state.former.has(group));
  return hasOthers && state.steps.pointer(subscription, group)?.generation !== generation;
}

/** A group's committed state, wherever it is. Rejects with a RefusalError. */
export async function committedState(
  options: MovedStatesOptions,
  group: GroupNumber,
  question: Question,
  deadline: number,
): Promise<Uint8Array> {
  const { entries, state } = options;
  const { subscription } = question;
  if (!mayBeElsewhere(state, subscription, group))
    return entries.state(state.steps.pointer(subscription, group));
  const isReset = state.subscriptions.get(subscription)?.generation !== 1;
  const ask = askStays(options, group, question, isReset ? 'all' : 'earlier');
  // The partitions answer at different moments, so one round can miss a value that moves.
  const [first, second] = [await ask(deadline), await ask(deadline)];
  if (byVersion(first, second) === 0) return second?.stored ?? NO_STATE;
  throw new RefusalError('NOT_READY', "the group's state moves to another partition; try again");
}

/** Returns a function that asks this stay and others for their newest value. */
export function askStays(
  { movesOf, partition, partitionCount, state }: MovedStatesOptions,
  group: GroupNumber,
  question: Question,
  stays: 'earlier' | 'all',
): (deadline: number) => Promise<StayState | undefined> {
  const named = { ...question, name: state.nameOf(keyOfGroup(group)) };
  // A stay does not know where its later stays are.
  const partitions =
    state.former.has(group) && stays === 'all'
      ? Array.from({ length: partitionCount() }, (_, at) => at)
      : [...new Set([partition, ...state.records.stays(group).map((stay) => stay.partition)])];
  return async (deadline) => {
    const answers = partitions.map(async (at) => (await movesOf(at).stayState(named, deadline)) ?? []);
    return (await Promise.all(answers)).flat().sort(byVersion).at(-1);
  };
}

/** Null: no stay in this partition has a state of the group. */
export async function stayState(
  { entries, outboxes, state }: MovedStatesOptions & { readonly outboxes: Outboxes },
  { subscription, name, exceptEpoch, afterSends }: StayQuestion,
): Promise<StayState | null> {
  const groups = groupNumbers(state, name);
  if (afterSends && groups.some((group) => outboxes.hasUnsent(subscription, group)))
    throw new RefusalError('NOT_READY', 'the group has unsent messages here; try again');
  const values = groups.flatMap((group) => {
    const [pointer, routeEpoch] = [state.steps.pointer(subscription, group), state.records.routeEpoch(group)];
    return pointer === undefined || routeEpoch === exceptEpoch ? [] : { ...pointer, routeEpoch };
  });
  const newest = values.sort(byVersion).at(-1);
  if (newest === undefined) return null;
  const { generation, routeEpoch } = newest;
  return { generation, routeEpoch, stored: await entries.state(newest) };
}
