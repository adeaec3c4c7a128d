/** Says in words why the groups of a full topic stay awake, and what helps. */
import { count } from '@seriatim/protocol/words';
import type { AwakeCount } from '../contracts/awake-count.ts';

/** Advice is given for this many of the largest reasons. */
const ADVICE_MAX = 3;
const RAISE = 'For room at once, raise --groups-max.';
const EXPLAIN = 'For one group, npx seriatim group explain says more.';

interface Wording {
  /** It follows a number of groups. */
  readonly text: string;
  readonly advice: string;
}

/** By the names of the KeepReasons, and those that `countAwake` adds. */
const WORDINGS: Readonly<Record<string, Wording>> = {
  recent: { text: 'used recently', advice: 'Send to fewer groups at a time.' },
  retries: {
    text: 'used recently and kept for retries',
    advice: 'A size limit or a short retention keeps groups for up to 10 minutes; lower --group-ttl.',
  },
  progress: {
    text: 'parked, paused or behind in a subscription',
    advice: 'Resolve parked groups, end pauses, and let consumers catch up.',
  },
  'in-use': {
    text: 'leased, delayed or with an unsent emit',
    advice: 'Look for handlers that hang or postpone, and for stuck emits.',
  },
  state: {
    text: 'with a state',
    advice: 'Clear the states of finished groups with step.clear().',
  },
  timers: {
    text: 'with a timer',
    advice: 'Cancel timers that are not needed; a group stays awake while one is due within a minute.',
  },
  'timers-change': { text: 'with a timer that is being changed', advice: 'Try again in a moment.' },
  marks: {
    text: 'with a recent emit or timer change of a step',
    advice: 'If that lasts, look for stuck sends in this topic, and in the topics that emit to it.',
  },
  moved: {
    text: 'moved between partitions',
    advice: 'Let all subscriptions read the messages of these groups.',
  },
  ids: {
    text: 'moved, with ids from before the move',
    advice: 'Wait for the id window, and let the subscriptions with steps catch up.',
  },
  'no-message': { text: 'without a stored message', advice: 'Lower --group-ttl, so that they end sooner.' },
  'high-number': {
    text: 'with a number too high for sleep',
    advice: 'Add partitions, or set a retention so that groups end.',
  },
  clock: { text: 'at a node that does not trust its clock', advice: 'Set the clock of each machine.' },
  'no-record': {
    text: 'with a route but no record in memory',
    advice: 'The next clean-ups remove such routes; a lower --cleanup-interval brings them sooner.',
  },
};

/** Whole sentences. */
export interface AwakeExplanation {
  readonly reasons: string;
  readonly advice: string;
}

/** `counts` has the answers of partitions, and `unknown` is the number of the other partitions. */
export function explainAwake(counts: readonly AwakeCount[], unknown: number): AwakeExplanation {
  const sums = new Map<string, number>();
  for (const { reason, groups } of counts.flatMap(({ reasons }) => reasons)) {
    if (groups > 0) sums.set(reason, (sums.get(reason) ?? 0) + groups);
  }
  const largest = [...sums]
    .sort(([, a], [, b]) => b - a)
    .map(([reason, groups]) => ({ groups, ...wordingOf(reason) }));
  const about = counts.every(({ isExact }) => isExact) ? '' : 'about ';
  const parts = largest.map(({ groups, text }) => `${about}${count(groups, 'group')} ${text}`);
  if (unknown > 0) parts.push(`unknown for ${count(unknown, 'partition')}`);
  const advice = largest.slice(0, ADVICE_MAX).map((one) => one.advice);
  return {
    reasons: `Why they stay awake: ${parts.join('; ') || 'unknown'}.`,
    advice: [...new Set(advice), RAISE].join(' '),
  };
}

/** A node of a later release may know more reasons. */
const wordingOf = (reason: string): Wording =>
  WORDINGS[reason] ?? { text: `kept by ${JSON.stringify(reason)}`, advice: EXPLAIN };
