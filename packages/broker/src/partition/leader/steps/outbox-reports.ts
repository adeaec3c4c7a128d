/** Describes the unsent messages of one outbox for operators. */
import type { TopicId } from '../../../contracts/cluster.ts';
import type { StuckSend, UnsentToGroup } from '../../../contracts/steps.ts';
import type { GroupKey } from '../../state/group-key.ts';
import type { Forwarder } from './forwarder.ts';
import type { TargetQueue } from './target-queues.ts';

const LISTED_TARGETS_MAX = 100;

/** The targets that lack sends of these source groups. */
export function unsentOf({ outbox }: Forwarder, keys: readonly GroupKey[]): UnsentToGroup[] {
  const found: UnsentToGroup[] = [];
  if (!keys.some((key) => outbox.queues.hasOpen(key))) return found;
  for (const { topic, group, sends, code } of outbox.queues.all()) {
    const messages = sends.filter(({ key }) => keys.includes(key)).length;
    if (messages > 0 && found.push({ topic, group, messages, code }) === LISTED_TARGETS_MAX) break;
  }
  return found;
}

/** The group's stuck target that has waited longest, and how many sends the group has for it. */
export function stuckSendOf({ outbox }: Forwarder, key: GroupKey, now: number): StuckSend | undefined {
  const counts = outbox.queues.stuck.get(key);
  const queue = counts && longestWaiting(counts.keys());
  return queue && described(queue, counts?.get(queue) ?? 0, now);
}

/**
 * The target that has waited longest. If the next sends are not in memory instead, the group is
 * empty, and the topic is `own`.
 */
export function oldestTarget({ outbox, readFailure }: Forwarder, own: TopicId, now: number): StuckSend {
  const queue = longestWaiting(outbox.queues.all());
  if (queue !== undefined && readFailure === null) return described(queue, queue.sends.length, now);
  const { code = '', since = now } = readFailure ?? {};
  return {
    topic: own,
    group: '',
    messages: outbox.unloaded.sends,
    code,
    milliseconds: Math.round(now - since),
  };
}

/** The sends that go to other topics than `own`. Sends that are not loaded count too. */
export function unsentToOthers({ outbox }: Forwarder, own: TopicId): number {
  let unsent = outbox.unloaded.sends;
  for (const { topic, sends } of outbox.queues.all()) if (topic !== own) unsent += sends.length;
  return unsent;
}

function longestWaiting(queues: Iterable<TargetQueue>): TargetQueue | undefined {
  let longest: TargetQueue | undefined;
  for (const queue of queues)
    if (queue.sends.length > 0 && (longest === undefined || queue.progressAt < longest.progressAt))
      longest = queue;
  return longest;
}

function described(
  { topic, group, code, progressAt }: TargetQueue,
  messages: number,
  now: number,
): StuckSend {
  return { topic, group, messages, code, milliseconds: Math.round(now - progressAt) };
}
