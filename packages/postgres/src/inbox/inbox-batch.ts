import { argumentChecks as checks, deliveredOf, subscriptionOf } from '@seriatim/client/internal';
import { type InboxMessage, inboxKeyOf } from './inbox-key.ts';

/** Messages that an inbox records with one statement. */
export interface InboxBatch<Message> {
  readonly topic: string;
  readonly subscription: string;
  /** 0 if no message tells it: a reader's, a copy, or one from a node of 0.2.0. */
  readonly subscriptionId: number;
  /** True if they are a consumer's messages, and still don't tell that id. */
  readonly isUnchecked: boolean;
  /** The first message with each key, in the given order. */
  readonly byKey: ReadonlyMap<string, Message>;
}

/** Takes at least one message. `fallback` is the name for those without a subscription. */
export function inboxBatchOf<Message extends InboxMessage>(
  messages: readonly Message[],
  fallback: string | undefined,
): InboxBatch<Message> {
  const byKey = new Map<string, Message>();
  for (const message of messages) {
    const key = inboxKeyOf(message);
    if (!byKey.has(key)) byKey.set(key, message);
  }
  const first = messages[0] as Message;
  const subscription = subscriptionNameOf(first, fallback);
  let subscriptionId = 0;
  for (const message of messages) {
    if (message.topic !== first.topic || subscriptionNameOf(message, fallback) !== subscription)
      throw checks.invalidArgument('messages', 'all must be of one topic and one subscription');
    subscriptionId = Math.max(subscriptionId, deliveredOf(message)?.subscriptionId ?? 0);
  }
  const isUnchecked = subscriptionId === 0 && Boolean(subscriptionOf(first));
  return { topic: first.topic, subscription, subscriptionId, isUnchecked, byKey };
}

function subscriptionNameOf(message: InboxMessage, fallback: string | undefined): string {
  const own = subscriptionOf(message);
  // The subscription of a fake message is empty.
  const subscription = own || (fallback ?? own);
  if (subscription !== undefined) return subscription;
  throw checks.invalidArgument(
    'message',
    "it has no subscription; pass a consumer's message itself, or give inbox() the option subscription",
  );
}
