import type { GroupNumber } from '../../state/group-key.ts';
import type { KeepReason, Leaving } from '../../state/group-parts.ts';
import { keepReasons } from '../../state/keep-reasons.ts';
import type { Appender } from '../append/appender.ts';
import type { LeaderContext } from '../term/leader-context.ts';

const IN_USE: KeepReason = {
  name: 'in-use',
  sentence: 'A consumer or an operator may be working on the group, or it has an unsent emit.',
};
const TIMERS_CHANGE: KeepReason = {
  name: 'timers-change',
  sentence: "A change of the group's timers is not committed yet.",
};

export interface LeaderKeepReasonsOptions extends Pick<LeaderContext, 'state'> {
  readonly appender: Pick<Appender, 'timers'>;
  readonly subscriptions: { uses(group: GroupNumber): boolean };
}

/**
 * Answers "may this group leave memory, and if not, why?" at the leader. It adds what is not
 * committed yet to {@link keepReasons}. The age of the group is the caller's matter.
 */
export function leaderKeepReasons(
  { appender, state, subscriptions }: LeaderKeepReasonsOptions,
  leaving: Leaving,
): (group: GroupNumber) => KeepReason | null {
  const inState = keepReasons(state, leaving);
  return (group) => {
    const reason = inState(group);
    if (reason !== null) return reason;
    if (appender.timers.isChanging(group)) return TIMERS_CHANGE;
    return subscriptions.uses(group) ? IN_USE : null;
  };
}

/** Tests whether the floors of all subscriptions have passed a group's messages. */
export function readTest(state: LeaderContext['state']): (group: GroupNumber) => boolean {
  const floor = Math.min(...[...state.subscriptions.all()].map(({ floor }) => floor));
  return (group) => state.records.lastOffset(group) < floor;
}
