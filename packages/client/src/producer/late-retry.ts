/**
 * Keeps a late retry from storing a run twice.
 *
 * A group that ends forgets its writers. It then refuses every run except one with sequence 1,
 * which looks like the first attempt of a new writer. From feature level 9, a retry gives its age,
 * and the node decides. Only the node knows the topic's earlier settings.
 *
 * Below that level, the retry of such a run begins as a probe: it expects a sequence that no group
 * has. The broker gives the original receipt if it has the run, and otherwise stores nothing. The
 * run is then sent again only if the topic's settings show that no group can have ended since the
 * first attempt. At every level, such a run stays a probe once nobody waits for it.
 */

import {
  groupLifeOf,
  type OrderedProduceResponse,
  type RefusalError,
  type TopicInfo,
} from '@seriatim/protocol';
import { isAwaited, type Run, type RunRefusal } from './lane.ts';
import type { BuiltRequest } from './request-builder.ts';

/** From this feature level, nodes accept `run_ages_ms`. */
export const RUN_AGES_LEVEL = 9;
/** How long the producer relies on a topic's settings. An operator may change them. */
const SETTINGS_MILLISECONDS = 10_000;
/** Timeout of the request for the settings. */
const ATTEMPT_MILLISECONDS = 1000;

/** True if the next attempt must not store the run. */
export function needsProbe(run: Run, now: number): boolean {
  if (!run.unknown || run.firstSequence !== 1) return false;
  return !isAwaited(run) || (!needsAge(run) && now >= run.safeUntil);
}

/** True if the next attempt must tell the node how old the run is. */
export function needsAge({ unknown, identity }: Run): boolean {
  return unknown && identity.featureLevel >= RUN_AGES_LEVEL;
}

/** The run's value in `run_ages_ms`. 0 means that no attempt can have stored the run. */
export function ageOf({ unknown, firstSentAt }: Run, now: number): number {
  return unknown ? Math.max(1, Math.ceil(now - firstSentAt)) : 0;
}

/** True if a probe of the request may have found no run, and a caller waits for that run. */
export function needsLifetime(
  { runs }: BuiltRequest,
  answer: OrderedProduceResponse | RefusalError,
): boolean {
  if (answer instanceof Error || !answer.partitionErrors.some(({ code }) => code === 'SEQUENCE_CONFLICT'))
    return false;
  return runs.some((run) => run.probing && isAwaited(run));
}

/**
 * Asks the node that has just answered for the settings that say how long a group stays.
 * Resolves with null if the node does not say.
 */
export async function topicSettings({ link, topic }: BuiltRequest): Promise<TopicInfo | null> {
  const answer = await link.connection.call('ListTopics', {}, ATTEMPT_MILLISECONDS).catch(() => null);
  return answer?.topics.find(({ name }) => name === topic.name) ?? null;
}

/**
 * For a run that its probe did not find, gives the time until which it may be sent again, or the
 * reason why it may not. That reason's `notApplied` describes only the probe: the run stays
 * `unknown`, and so does the outcome that the caller sees.
 */
export function retryDeadline(run: Run, settings: TopicInfo | null, now: number): number | RunRefusal {
  if (settings === null) {
    return { code: 'NOT_READY', message: "the node did not give the topic's settings", notApplied: true };
  }
  const lifetime = groupLifeOf(settings, run.timersOnly);
  // The other half is for the retry's way to the broker, and for clocks that differ.
  const end = run.firstSentAt + lifetime / 2;
  if (now < end) return Math.min(end, now + SETTINGS_MILLISECONDS);
  const message =
    `an attempt got no answer ${Math.round(now - run.firstSentAt)} ms ago, and the topic may end a group after ` +
    `${lifetime} ms; the message may have been stored and removed since, so it is not sent again`;
  return { code: 'WRITER_UNKNOWN', message, notApplied: true };
}
