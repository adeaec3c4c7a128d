/** The header with the id of a message's row. It stays if a restore sends the row again. */
import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import type { StoredMessage } from '@seriatim/client';
import { storedValueOf } from '@seriatim/client/internal';

export const OUTBOX_ID_HEADER = 'seriatim-outbox-id';

export type Target = Pick<StoredMessage, 'topic' | 'group'>;

const checksumOf = (content: string | Uint8Array): string => crc32(content).toString(16).padStart(8, '0');

const targetChecksumOf = ({ topic, group }: Target): string => checksumOf(`${topic} ${group}`);

/** With the checksums, a copy counts as new if it goes elsewhere, or has another value. */
export const outboxIdHeader = (id: string, target: Target, value: Uint8Array): string =>
  `${id}:${targetChecksumOf(target)}:${checksumOf(value)}`;

export function outboxIdOf(message: Target & Pick<StoredMessage, 'headers'>): string | undefined {
  const header = message.headers.findLast(({ name }) => name === OUTBOX_ID_HEADER);
  if (header === undefined) return undefined;
  const [id, targetChecksum, valueChecksum] = Buffer.from(header.value).toString().split(':');
  if (targetChecksum !== targetChecksumOf(message)) return undefined;
  const value = storedValueOf(message);
  return value === undefined || valueChecksum === checksumOf(value) ? id : undefined;
}
