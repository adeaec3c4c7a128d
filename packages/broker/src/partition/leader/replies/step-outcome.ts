/** Finds out whether a step has settled a message that is still stored. See decision 064. */
import type { MessagePlace, StepOutcome } from '../../../contracts/replies.ts';
import { type LogReader, ONE_ENTRY } from '../../read/log-reader.ts';
import type { RecordSource } from '../../read/record-source.ts';
import type { GroupKey } from '../../state/group-key.ts';
import {
  ACTIONS_KEPT,
  type KeptAction,
  type SubscriptionProgress,
} from '../../state/subscription-progress.ts';
import { indexBefore } from '../history/watched-messages.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { Walk } from '../term/walk.ts';
import { SettlementTrace, type TracedOutcome } from './settlement-trace.ts';

/** A trace gives up after this much of the log. */
export const TRACE_BYTES_MAX: number = 8 * 1024 * 1024;
const BATCH_BYTES = 64 * 1024;
/** These actions can settle a message without a step. */
const PASSING: readonly string[] = ['dead-letter', 'resolve-skip', 'resolve-discard'];

export interface StepOutcomeOptions extends Pick<LeaderContext, 'clock' | 'state' | 'term'> {
  readonly log: LogReader;
  readonly source: Pick<RecordSource, 'entries'>;
}

interface SettledMessage extends MessagePlace {
  readonly key: GroupKey;
}

/**
 * Reads nothing. An action does not say which messages it has settled, so only the lack of actions
 * proves something.
 */
export function outcomeByActions(
  applied: SubscriptionProgress,
  message: Pick<SettledMessage, 'group' | 'key' | 'offset'>,
): StepOutcome {
  if (message.offset < applied.start) return mayHaveGoneBack(applied, message) ? 'unknown' : 'not-committed';
  if (message.offset < applied.cancels.forgottenBelow) return 'unknown';
  const mayBePassed = hasLostActions(applied) || actionsOn(applied, message, PASSING).length > 0;
  return mayBePassed ? 'unknown' : 'committed';
}

/** Call it while the message is settled. It answers for that moment. Rejects like a read. */
export async function outcomeByLog(
  options: StepOutcomeOptions,
  applied: SubscriptionProgress,
  message: SettledMessage,
): Promise<TracedOutcome> {
  const { log, state } = options;
  const end = state.appliedIndex;
  const mayReopen = mayHaveGoneBack(applied, message);
  const action = actionsOn(applied, message, PASSING).findLast(
    ({ sequence }) => sequence <= message.sequence,
  );
  const traceFrom = (index: number): Promise<TracedOutcome> =>
    follow(options, new SettlementTrace({ ...message, applied, mayReopen }), index, end);
  const [entry] = (await log.read(message.offset, ONE_ENTRY)).entries;
  if (entry === undefined) return 'unknown';
  const outcome = await traceFrom(entry.index);
  if (outcome !== 'unknown' || mayReopen || action === undefined) return outcome;
  // A group can wait for days. This trace may begin too late, so it can't prove a step.
  const later = await traceFrom(Math.max(entry.index, await indexBefore(log, action.time)));
  return later === 'not-committed' ? later : 'unknown';
}

async function follow(
  options: StepOutcomeOptions,
  trace: SettlementTrace,
  first: number,
  last: number,
): Promise<TracedOutcome> {
  const slices = new Walk(options);
  for (let [index, bytes] = [first, 0]; index <= last && bytes < TRACE_BYTES_MAX; ) {
    const entries = await options.source.entries(index, BATCH_BYTES);
    if (entries[0]?.index !== index) break;
    for (const entry of entries) {
      const outcome = trace.take(entry);
      if (outcome !== null) return outcome;
      if (entry.index === last) return trace.outcomeAtEnd;
      bytes += entry.data.length;
      index = entry.index + 1;
    }
    if (slices.over) await slices.next();
  }
  return 'unknown';
}

type Group = Pick<SettledMessage, 'group' | 'key'>;

const hasLostActions = ({ actions }: SubscriptionProgress): boolean => actions.length >= ACTIONS_KEPT;

/** False if the subscription has settled each message of the group at most once. */
export const mayHaveGoneBack = (applied: SubscriptionProgress, group: Group): boolean =>
  applied.generation > 1 || hasLostActions(applied) || actionsOn(applied, group, ['rewind']).length > 0;

const actionsOn = (
  { actions }: SubscriptionProgress,
  { group, key }: Group,
  names: readonly string[],
): KeptAction[] =>
  actions.filter((one) => (one.key === key || one.ended === group) && names.includes(one.action));
