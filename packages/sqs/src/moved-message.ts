/** The broker moves a message with all its headers, and appends where it came from. */
import type { StoredMessage } from '@seriatim/client';
import { DEDUPLICATION_HEADER, headerText, messageId } from './message-format.ts';

export const MOVE_PREFIX = 'seriatim-dead-letter-';
/** The id of the topic that a message was sent to. The broker's headers have only its name. */
export const QUEUE_HEADER = 'aws.queue';

/** The queue that a message was last moved from; undefined if it was not moved. */
export function movedFrom(message: StoredMessage): string | undefined {
  return moveHeaders(message, 'topic').at(-1);
}

/** The `MessageId` that a moved message had in its first queue, if its headers tell. */
export function firstMessageId(message: StoredMessage): string | undefined {
  const topicId = headerText(message, QUEUE_HEADER);
  const [[partition], [offset]] = [moveHeaders(message, 'partition'), moveHeaders(message, 'offset')];
  if (topicId === undefined || offset === undefined) return undefined;
  return messageId(Number(topicId), { partition: Number(partition), offset: Number(offset) });
}

/** Headers before the endpoint's own ones are attributes that a client has sent. */
function moveHeaders({ headers }: StoredMessage, field: string): string[] {
  const added = headers.slice(headers.findIndex(({ name }) => name === DEDUPLICATION_HEADER) + 1);
  return added.filter(({ name }) => name === MOVE_PREFIX + field).map(({ value }) => `${Buffer.from(value)}`);
}
