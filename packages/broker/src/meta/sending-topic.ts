/** A *sending* topic is deleted, but keeps its shards until their outboxes are empty. */
import type { TopicRecord } from './model.ts';

const NAME_SUFFIX = ' (deleted)';

/** True if the topic has a subscription with steps, or is known to have had one. */
export function hasUsedSteps(
  { hadSteps }: TopicRecord,
  subscriptions: readonly { readonly steps?: boolean | undefined }[],
): boolean {
  return hadSteps === true || subscriptions.some(({ steps }) => steps);
}

export function asSending(topic: TopicRecord): TopicRecord {
  return {
    ...topic,
    isSending: true,
    // Metrics and messages must tell it from a new topic of its name.
    name: topic.name + NAME_SUFFIX,
    // Retention frees the space of the messages meanwhile.
    retentionMs: 1,
    // Nobody could read the message of a timer.
    holdTimers: 1,
  };
}

/** Ends the text of a refusal that this topic causes. It is empty unless the topic is sending. */
export function sendingAdvice(topic: TopicRecord | undefined): string {
  if (topic?.isSending !== true) return '';
  const name = topic.name.slice(0, -NAME_SUFFIX.length);
  return `. Or give up the unsent emits of that deleted topic: seriatim topic discard-emits ${name}`;
}
