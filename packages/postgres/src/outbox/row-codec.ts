/** Turns messages into rows, and back. All of a user's text travels as bytes, so NUL works too. */
import { Buffer } from 'node:buffer';
import { SeriatimError } from '@seriatim/client';
import {
  argumentChecks as checks,
  groupProblem,
  type MessageInput,
  readMessages,
} from '@seriatim/client/internal';
import { DEFAULT_LIMITS, encodeGroupField, type MessageContent, messageSize } from '@seriatim/protocol';
import { OUTBOX_ID_HEADER, outboxIdHeader, type Target } from '../outbox-id.ts';

/** Names a row of a group. A restored database uses a number again, but never an id. */
export interface RowKey {
  readonly number: string;
  readonly id: string;
}

/** Each text is Base64. */
interface RowContent {
  readonly bytes: number;
  readonly key: string;
  readonly value: string;
  readonly headers: readonly (readonly [name: string, value: string])[];
  readonly timestamp: number;
}

export interface Row extends RowKey, RowContent {}

export type NewRow = RowContent & { readonly group: string };

/** The messages of one call become one parameter of a statement. */
const CALL_BYTES_MAX = 64 * 1024 * 1024;
const ANY_ID_HEADER = {
  name: OUTBOX_ID_HEADER,
  value: '00000000-0000-0000-0000-000000000000:00000000:00000000',
};

export const toBase64 = (content: string | Uint8Array): string => Buffer.from(content).toString('base64');
export const fromBase64 = (text: string): Buffer => Buffer.from(text, 'base64');

/** Refuses what a broker with default limits would refuse, while the caller can still roll back. */
export function rowsOf(given: unknown): NewRow[] {
  let total = 0;
  return readMessages(Array.isArray(given) ? given : [given], {}).map((message, index) => {
    const row = rowOf(message, index);
    total += row.bytes;
    if (total <= CALL_BYTES_MAX) return row;
    throw new SeriatimError(
      'BATCH_TOO_LARGE',
      `more than ${CALL_BYTES_MAX} bytes in one call; add the messages in several calls`,
    );
  });
}

function rowOf(message: MessageInput, index: number): NewRow {
  const { groupBytesMax, headersMax, messageBytesMax } = DEFAULT_LIMITS;
  const { group = '', key = '', value, producerTimestamp = 0 } = message;
  const refusal = (code: SeriatimError['code'], problem: string): SeriatimError =>
    new SeriatimError(code, `message ${index}: ${problem}; nothing was added`, { details: { index } });
  if (message.timers !== undefined)
    throw checks.invalidArgument(
      'timers',
      "an outbox can't change timers; let the message's handler do that",
    );
  const problem = groupProblem(group, groupBytesMax);
  if (problem !== null) throw refusal('INVALID_GROUP', `its group ${problem}`);
  // A forwarded message gets an id of its own.
  const headers = (message.headers ?? []).filter(({ name }) => name !== OUTBOX_ID_HEADER);
  if (headers.length >= headersMax)
    throw refusal('INVALID_MESSAGE', `${headers.length} headers (limit ${headersMax - 1})`);
  const bytes =
    messageSize({ ...message, headers: [...headers, ANY_ID_HEADER] }, 0) + encodeGroupField(group).length;
  if (bytes > messageBytesMax)
    throw refusal('MESSAGE_TOO_LARGE', `${bytes} bytes (limit ${messageBytesMax})`);
  return {
    group: toBase64(group),
    bytes,
    key: toBase64(key),
    value: toBase64(value),
    headers: headers.map((header) => [toBase64(header.name), toBase64(header.value)]),
    timestamp: producerTimestamp,
  };
}

export function messageOf(row: Row, target: Target): MessageContent {
  const headers = row.headers.map(([name, value]) => ({
    name: fromBase64(name).toString(),
    value: fromBase64(value),
  }));
  const value = fromBase64(row.value);
  return {
    key: fromBase64(row.key),
    value,
    headers: [...headers, { name: OUTBOX_ID_HEADER, value: outboxIdHeader(row.id, target, value) }],
    producerTimestamp: row.timestamp,
  };
}
