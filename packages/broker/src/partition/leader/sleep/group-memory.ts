import type { GroupMemory } from '@seriatim/protocol';
import type { GroupNumber } from '../../state/group-key.ts';
import type { KeepReason, Leaving } from '../../state/group-parts.ts';
import { NO_MESSAGE, sleepObstacle } from '../../state/keep-reasons.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { leaderKeepReasons, readTest } from './leader-keep-reasons.ts';
import { type SleepReasonsOptions, sleepReasons } from './sleep-reasons.ts';

const NO_SLEEP: KeepReason = {
  name: 'feature-level',
  sentence: 'The group has stored messages, and groups sleep only from feature level 8 on.',
};
const UNREAD: KeepReason = {
  name: 'unread',
  sentence:
    "A subscription has not passed the group's messages, so the group sleeps only if too many are awake.",
};
const MAY_SLEEP = 'Nothing keeps the group in memory. It can sleep when it has been idle long enough.';
const MAY_END = 'Nothing keeps the group in memory. It can end when it has been idle long enough.';

export interface GroupMemoryOptions
  extends SleepReasonsOptions,
    Pick<LeaderContext, 'canSleep' | 'hasSafeguards'> {}

/** Explains whether a group in memory may leave it, with the test that sleep and expiry use. */
export function groupMemory(options: GroupMemoryOptions, group: GroupNumber): GroupMemory {
  const leaving = wayOut(options, group);
  const reason = (leaving === 'sleep' ? sleepReasons(options) : leaderKeepReasons(options, leaving))(group);
  if (reason !== null) return keptBy(reason);
  if (leaving !== 'sleep') return { keptBy: '', why: MAY_END };
  if (!options.canSleep()) return keptBy(NO_SLEEP);
  return readTest(options.state)(group) ? { keptBy: '', why: MAY_SLEEP } : keptBy(UNREAD);
}

/** A group without stored messages or lasting parts can't sleep, but it can end. */
function wayOut({ canSleepLasting, hasSafeguards, state }: GroupMemoryOptions, group: GroupNumber): Leaving {
  if (sleepObstacle(state, group, canSleepLasting() ? 'lastingSleep' : 'sleep') !== NO_MESSAGE)
    return 'sleep';
  return hasSafeguards() ? 'end' : 'forget';
}

const keptBy = ({ name, sentence }: KeepReason): GroupMemory => ({ keptBy: name, why: sentence });
