import { createHash } from 'node:crypto';
import type { StoredMessage } from '@seriatim/client';
import { argumentChecks as checks } from '@seriatim/client/internal';
import { outboxIdOf } from '../outbox-id.ts';

/**
 * A message of a consumer or a reader, with or without a schema.
 * @inline
 */
export type InboxMessage = Pick<StoredMessage, 'messageId' | 'topic' | 'group' | 'headers' | 'timer'>;

const MESSAGE_ID = checks.accepting<string>(
  "a message's id; pass the message itself, not a copy",
  (id) => typeof id === 'string' && /^[0-9a-f]{32}$/.test(id),
);

/** The 32 hex digits under which an inbox records a message. They are stored, so they can't change. */
export function inboxKeyOf(message: InboxMessage): string {
  const messageId = MESSAGE_ID(checks.object(message, 'message')['messageId'], 'message.messageId');
  const outboxId = message.timer === undefined ? outboxIdOf(message) : undefined;
  if (outboxId === undefined) return messageId;
  return createHash('sha256')
    .update(JSON.stringify([message.topic, message.group, outboxId]))
    .digest('hex')
    .slice(0, 32);
}
