import type { GroupMemory } from '@seriatim/protocol';
import type { GroupNumber } from '../../state/group-key.ts';
import type { KeepReason } from '../../state/group-parts.ts';
import { NO_MESSAGE, sleepObstacle } from '../../state/keep-reasons.ts';
import { leaderKeepReasons, readTest } from './leader-keep-reasons.ts';
import { type SleepReasonsOptions, sleepReasons } from './sleep-reasons.ts';

const UNREAD: KeepReason = {
  name: 'unread',
  sentence:
    "A subscription has not passed the group's messages, so the group sleeps only if too many are awake.",
};
const MAY_SLEEP = 'Nothing keeps the group in memory. It can sleep when it has been idle long enough.';
const MAY_END = 'Nothing keeps the group in memory. It can end when it has been idle long enough.';

/** Explains whether a group in memory may leave it, with the test that sleep and expiry use. */
export function groupMemory(options: SleepReasonsOptions, group: GroupNumber): GroupMemory {
  // A group without stored messages or lasting parts can't sleep, but it can end.
  const ends = sleepObstacle(options.state, group, 'lastingSleep') === NO_MESSAGE;
  const reason = (ends ? leaderKeepReasons(options, 'end') : sleepReasons(options))(group);
  if (reason !== null) return keptBy(reason);
  if (ends) return { keptBy: '', why: MAY_END };
  return readTest(options.state)(group) ? { keptBy: '', why: MAY_SLEEP } : keptBy(UNREAD);
}

const keptBy = ({ name, sentence }: KeepReason): GroupMemory => ({ keptBy: name, why: sentence });
