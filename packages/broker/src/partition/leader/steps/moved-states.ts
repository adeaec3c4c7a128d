/**
 * Finds the state of a group that has moved. Each of its stays can have a value. The valid one has
 * the highest generation, and within that the highest route epoch: that is the order of delivery.
 */
import { RefusalError } from '@seriatim/protocol';
import type { StayQuestion, StayState } from '../../../contracts/steps.ts';
import { type GroupNumber, keyOfGroup } from '../../state/group-key.ts';
import { hasMoved } from '../../state/lasting-parts.ts';
import type { PartitionState } from '../../state/partition-state.ts';
import { type StayView, viewOfGroup } from '../../state/stay-view.ts';
import { NO_STATE } from '../../state/steps/step-command.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import type { TermSleepers } from '../term/term-sleepers.ts';
import type { Outboxes } from './outboxes.ts';
import type { StepEntries } from './step-entries.ts';

export interface MovedStatesOptions
  extends Pick<LeaderContext, 'movesOf' | 'partition' | 'partitionCount' | 'state'> {
  readonly entries: StepEntries;
}

interface StayStateOptions {
  readonly entries: StepEntries;
  readonly outboxes: Outboxes;
  readonly sleeping: TermSleepers;
}

type Version = Omit<StayState, 'stored'>;
type Question = Omit<StayQuestion, 'name'>;

/** Sorts the newest value last. */
export const byVersion = (a: Version | undefined, b: Version | undefined): number =>
  (a?.generation ?? 0) - (b?.generation ?? 0) || (a?.routeEpoch ?? 0) - (b?.routeEpoch ?? 0);

/** A stay, and the name of its group. */
export interface NamedStay {
  readonly name: string;
  readonly stay: StayView;
}

export const namedStay = (state: PartitionState, group: GroupNumber): NamedStay => ({
  name: state.nameOf(keyOfGroup(group)),
  stay: viewOfGroup(state, group),
});

/** True if another stay might have a newer value. After a reset, that can be a later stay. */
export function mayBeElsewhere(state: PartitionState, subscription: number, group: GroupNumber): boolean {
  return hasMoved(state, group) && isOpenToOthers(state, subscription, viewOfGroup(state, group));
}

/** Like {@link mayBeElsewhere}, also for a stay that sleeps. */
export function isOpenToOthers(state: PartitionState, subscription: number, stay: StayView): boolean {
  const generation = state.subscriptions.get(subscription)?.generation ?? 0;
  const hasOthers = stay.earlier.length > 0 || (generation > 1 && stay.isFormer);
  return hasOthers && stay.pointer(subscription)?.generation !== generation;
}

/** The committed state of a group in memory, wherever it is. Rejects with a RefusalError. */
export function committedState(
  options: MovedStatesOptions,
  group: GroupNumber,
  question: Question,
  deadline: number,
): Promise<Uint8Array> {
  const { state } = options;
  if (!state.names.has(group)) return Promise.resolve(NO_STATE);
  return stateOfStay(options, namedStay(state, group), question, deadline);
}

/** Like {@link committedState}, also for a stay that sleeps. It wakes nothing. */
export async function stateOfStay(
  options: MovedStatesOptions,
  named: NamedStay,
  question: Question,
  deadline: number,
): Promise<Uint8Array> {
  const { entries, state } = options;
  const { subscription } = question;
  if (!isOpenToOthers(state, subscription, named.stay))
    return entries.state(named.stay.pointer(subscription));
  const isReset = state.subscriptions.get(subscription)?.generation !== 1;
  const ask = askStays(options, named, question, isReset ? 'all' : 'earlier');
  // The partitions answer at different moments, so one round can miss a value that moves.
  const [first, second] = [await ask(deadline), await ask(deadline)];
  if (byVersion(first, second) === 0) return second?.stored ?? NO_STATE;
  throw new RefusalError('NOT_READY', "the group's state moves to another partition; try again");
}

/** Returns a function that asks this stay and others for their newest value. */
export function askStays(
  { movesOf, partition, partitionCount }: MovedStatesOptions,
  { name, stay }: NamedStay,
  question: Question,
  stays: 'earlier' | 'all',
): (deadline: number) => Promise<StayState | undefined> {
  const named = { ...question, name };
  // A stay does not know where its later stays are.
  const partitions =
    stay.isFormer && stays === 'all'
      ? Array.from({ length: partitionCount() }, (_, at) => at)
      : [...new Set([partition, ...stay.earlier.map((earlier) => earlier.partition)])];
  return async (deadline) => {
    const answers = partitions.map(async (at) => (await movesOf(at).stayState(named, deadline)) ?? []);
    return (await Promise.all(answers)).flat().sort(byVersion).at(-1);
  };
}

/** Null: no stay in this partition has a state of the group. */
export function stayState(
  { entries, outboxes, sleeping }: StayStateOptions,
  { subscription, name, exceptEpoch, afterSends }: StayQuestion,
): Promise<StayState | null> {
  return sleeping.stays(name, async (stays) => {
    if (afterSends && stays.some(({ group }) => outboxes.hasUnsent(subscription, group)))
      throw new RefusalError('NOT_READY', 'the group has unsent messages here; try again');
    const values = stays.flatMap((stay) => {
      const [pointer, { routeEpoch }] = [stay.pointer(subscription), stay];
      return pointer === undefined || routeEpoch === exceptEpoch ? [] : { ...pointer, routeEpoch };
    });
    const newest = values.sort(byVersion).at(-1);
    if (newest === undefined) return null;
    const { generation, routeEpoch } = newest;
    return { generation, routeEpoch, stored: await entries.state(newest) };
  });
}
