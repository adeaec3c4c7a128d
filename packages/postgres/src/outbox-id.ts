/** The header with the id of a message's row. It stays the same if a restore sends the row again. */
import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import type { StoredMessage } from '@seriatim/client';

export const OUTBOX_ID_HEADER = 'seriatim-outbox-id';

type Target = Pick<StoredMessage, 'topic' | 'group'>;

/** Follows the id in the header. A copy that is forwarded elsewhere is then a message of its own. */
export const targetSuffix = ({ topic, group }: Target): string =>
  `:${crc32(`${topic} ${group}`).toString(16).padStart(8, '0')}`;

export function outboxIdOf(message: Target & Pick<StoredMessage, 'headers'>): string | undefined {
  const header = message.headers.findLast(({ name }) => name === OUTBOX_ID_HEADER);
  if (header === undefined) return undefined;
  const text = Buffer.from(header.value).toString();
  const suffix = targetSuffix(message);
  return text.endsWith(suffix) ? text.slice(0, -suffix.length) : undefined;
}
