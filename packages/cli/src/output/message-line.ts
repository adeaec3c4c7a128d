import { Buffer, isUtf8 } from 'node:buffer';
import type { StoredMessage } from '@seriatim/client';

/**
 * Turns a stored message into one line of NDJSON. The fields of `more` come before its content.
 * `headers` is left out if there are none.
 */
export function lineOf(message: StoredMessage, more: Readonly<Record<string, unknown>> = {}): string {
  const { partition, offset, group, sequence, timestamp } = message;
  return `${JSON.stringify({ partition, offset, group, sequence, timestamp, ...more, ...contentOf(message) })}\n`;
}

/** The headers, the key and the value of a message, as fields for JSON. */
export function contentOf({ headers, key, value }: Pick<StoredMessage, 'headers' | 'key' | 'value'>): object {
  // Headers are a list, because their order matters and names may repeat.
  const named = headers.map((one) => ({ name: one.name, ...text('value', one.value) }));
  return { ...(named.length === 0 ? {} : { headers: named }), ...text('key', key), ...text('value', value) };
}

/** Gives the bytes as text if they are UTF-8, otherwise as base64 under another name. */
function text(name: string, bytes: Uint8Array): Record<string, string> {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return isUtf8(buffer)
    ? { [name]: buffer.toString('utf8') }
    : { [`${name}Base64`]: buffer.toString('base64') };
}
