/** Says what a change of settings lets a topic remove or forget. Null means nothing. */
import { type RetentionChange, SeriatimError, type SubscriptionChanges } from '@seriatim/client';
import type { DescribeTopicResponse } from '@seriatim/protocol';
import { idWindowOf, readTimeOption, type TopicSettings } from '@seriatim/protocol/settings';
import { count, span } from '@seriatim/protocol/words';
import { detailCallOf, withAdmin } from '../options/clients.ts';
import type { TopicOptions } from '../options/usage.ts';
import { sumText } from '../output/figures.ts';
import { isSilent } from './outage.ts';

/** For `topic alter`: a lower limit of retention, or a shorter id window. */
export async function lowerLimitsText(
  options: TopicOptions,
  changes: Partial<TopicSettings>,
): Promise<string | null> {
  if ((changes.retentionMs ?? changes.retentionBytes ?? changes.idWindowMs) === undefined) return null;
  const described = await describe(options);
  const { topic } = described;
  if (topic === null) return `This can remove messages of topic ${options.topic}.`;
  const { retentionMs = topic.retentionMs, retentionBytes = topic.retentionBytes } = changes;
  const lowers = isLower(retentionMs, topic.retentionMs) || isLower(retentionBytes, topic.retentionBytes);
  const idWindow = idWindowOf({ idWindowMs: changes.idWindowMs ?? idWindowOf(topic) });
  const lines: string[] = [];
  if (lowers && mayHaveMessages(described)) {
    lines.push(`This lowers the retention of topic ${topic.name}, which has ${storedText(described)}.`);
    lines.push(...(await previewLines(options, { retentionMs, retentionBytes })));
  }
  if (idWindow < idWindowOf(topic) && mayHaveMessages(described))
    lines.push(`Topic ${topic.name} forgets the ids and replies that are older than ${span(idWindow)}.`);
  return lines.length === 0 ? null : lines.join('\n');
}

/** For `subscription alter`: the subscription gives up messages at a lower age than before. */
export async function earlierExpiryText(
  options: TopicOptions,
  subscription: string,
  { retainUnread, expireAfter = 0 }: SubscriptionChanges,
): Promise<string | null> {
  // The node refuses an expiry with `retainUnread` or with steps, so there is nothing to ask.
  if (retainUnread ?? expireAfter === 0) return null;
  const all = await withAdmin(options, (admin, call) => admin.subscriptions.list(options.topic, call));
  const found = all.find(({ name }) => name === subscription);
  if (found?.steps) return null;
  const described = await describe(options);
  const { retentionMs = 0, retentionBytes = 0 } = described.topic ?? {};
  const age = readTimeOption(`${expireAfter}`) || retentionMs;
  const before = found?.retainUnread === false ? (found.expireAfterMilliseconds ?? retentionMs) : 0;
  if (!isLower(age, before) || retentionMs + retentionBytes === 0 || !mayHaveMessages(described)) return null;
  return [
    `This lets retention remove messages that subscription ${subscription} has not settled after ${span(age)}.`,
    ...(await previewLines(options, { retentionMs, retentionBytes, subscription, expireAfter })),
  ].join('\n');
}

/** For `subscription delete`. */
export async function subscriptionDeletionText(options: TopicOptions, subscription: string): Promise<string> {
  const { topic } = options;
  const found = await withAdmin(options, (admin, call) => admin.subscriptions.get(topic, subscription, call));
  const { retentionMs = 0, retentionBytes = 0 } = (await describe(options)).topic ?? {};
  const lost = found.subscription.steps ? 'its progress and the states of all its groups' : 'its progress';
  const change = { retentionMs, retentionBytes, subscription, deleted: true };
  return [
    `This deletes subscription ${subscription} of ${topic} with ${lost}.`,
    ...(retentionMs + retentionBytes === 0 ? [] : await previewLines(options, change)),
  ].join('\n');
}

/** The messages that a topic has. If a partition has no leader, there may be more. */
export function storedText({ partitions }: DescribeTopicResponse): string {
  const stored = partitions.reduce((sum, one) => sum + one.highWatermark - one.lowWatermark, 0);
  return sumText(stored, 'message', !partitions.some(isSilent));
}

const describe = (options: TopicOptions): Promise<DescribeTopicResponse> =>
  withAdmin(options, (admin, call) => admin.topics.get(options.topic, call));

const mayHaveMessages = ({ partitions }: DescribeTopicResponse): boolean =>
  partitions.some((one) => isSilent(one) || one.highWatermark > one.lowWatermark);

/** 0 is no limit. */
const isLower = (limit: number, before: number): boolean => limit > 0 && (before === 0 || limit < before);

/** The count is an estimate, so it informs the question, and never decides whether it is asked. */
async function previewLines(
  options: TopicOptions,
  { retentionMs, ...change }: Omit<RetentionChange, 'topic' | 'retention'> & { readonly retentionMs: number },
): Promise<string[]> {
  try {
    const {
      messages,
      unsettled,
      fullBacklogs = [],
    } = await withAdmin(options, (admin) =>
      admin.topics.previewRetention(
        { ...change, topic: options.topic, retention: `${retentionMs}ms` },
        detailCallOf(options),
      ),
    );
    return [
      `Retention removes about ${count(messages, 'message')} at once.`,
      ...unsettled.map(
        (one) =>
          `Subscription ${one.subscription} has not settled ${one.messages.toLocaleString('en')} of them.`,
      ),
      ...fullBacklogs.map(
        (name) =>
          `The unsettled messages of subscription ${name} fill the size limit, so the topic refuses producers with BACKLOG_FULL.`,
      ),
    ];
  } catch (error) {
    if (!(error instanceof SeriatimError)) throw error;
    return [`The cluster can't count the messages that retention removes at once (${error.code}).`];
  }
}
