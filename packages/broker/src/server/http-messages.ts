/** The routes that send a message, call a step, and read a state. */

import { randomUUID } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import {
  CALL_MILLISECONDS_DEFAULT,
  CALL_MILLISECONDS_MAX,
  type CallAnswer,
  type CallReceipt,
  decodeOrderedProduceResponse,
  encodeGroupField,
  encodeMessage,
  isErrorCode,
  MESSAGE_STATUS_REPEAT,
  type Message,
  messageSize,
  RefusalError,
  readTimeOption,
  SEND_ID_BYTES_MAX,
  WireWriter,
  writeOrderedProduceRequest,
} from '@seriatim/protocol';
import { httpAttempt } from './attempt-header.ts';
import { HttpRefusal, invalid, quoted } from './http-refusal.ts';
import { RETRY_WINDOW_MILLISECONDS, withRetries } from './http-retry.ts';
import type { HttpExchange } from './http-routes.ts';

/** What a send, a cancel or the read of a state may take. */
export const REQUEST_MILLISECONDS = 30_000;
/** Time beyond a call's timeout, so that a short timeout does not cut off the send. */
const STORE_MILLISECONDS = 5_000;
/** These headers of a request become headers of its message, so that a trace goes on. */
const TRACE_HEADERS = ['traceparent', 'tracestate'];
/** The statuses of a call whose message is stored. Each other reason for no reply has 504. */
const UNANSWERED_STATUS: Readonly<Record<string, number>> = {
  GROUP_BLOCKED: 423,
  NO_REPLY: 424,
  CANCELLED: 424,
  // Not 404, which says that nothing was stored.
  UNKNOWN_SUBSCRIPTION: 424,
  UNKNOWN_TOPIC: 424,
};

/** Reads a request's body. Call it after all other checks, because it asks the caller to send. */
type ReadValue = () => Promise<Buffer>;

/** Stores the body as a message, and answers with its receipt. */
export async function serveSend(exchange: HttpExchange, readValue: ReadValue): Promise<void> {
  const { api, caller, clock, group, request, response, topic } = exchange;
  const key = idempotencyKeyOf(request);
  const attempt = httpAttempt(request);
  const bytes = produceRequest(topic, messageOf(exchange, await readValue()), key);
  const deadline = clock.now() + REQUEST_MILLISECONDS;
  const retries = { isRepeatable: key !== null, milliseconds: RETRY_WINDOW_MILLISECONDS };
  const stored = await withRetries(exchange, retries, async () => {
    const answer = decodeOrderedProduceResponse(
      await api.produce('OrderedProduce', caller, bytes, deadline, attempt),
    );
    const [error] = answer.partitionErrors;
    if (error === undefined) return answer;
    const outcome = error.notApplied ? 'not-applied' : 'unknown';
    const code = isErrorCode(error.code) ? error.code : 'INTERNAL';
    throw new RefusalError(code, error.message, { outcome, firstReceipt: error.firstReceipt ?? undefined });
  }).catch((error: unknown) => throwExplained(error, group, key));
  const receipt = {
    group,
    partition: stored.partitions[0] ?? 0,
    offset: stored.offsets[0] ?? 0,
    sequence: stored.sequences[0] ?? 0,
    routeEpoch: stored.routeEpochs[0] ?? 0,
  };
  sendJson(response, 200, shown(receipt, stored.statuses[0] === MESSAGE_STATUS_REPEAT));
}

/** Stores the body as a message, and answers with the reply of its step. */
export async function serveCall(
  exchange: HttpExchange,
  readValue: ReadValue,
  onStored: () => void,
): Promise<void> {
  const { api, caller, clock, parameters, request, response, subscription: name, topic } = exchange;
  const milliseconds = timeoutOf(parameters.get('timeout'));
  const key = idempotencyKeyOf(request);
  const attempt = httpAttempt(request);
  const message = messageOf(exchange, await readValue());
  const id = key ?? randomUUID();
  response.setHeader('idempotency-key', id);
  const end = clock.now() + milliseconds;
  const { answer, duplicate, receipt } = await withRetries(
    exchange,
    { isRepeatable: true, milliseconds },
    () => {
      const timeoutMs = Math.max(1, Math.ceil(end - clock.now()));
      const call = { topic, name, id, timeoutMs: Math.min(timeoutMs, milliseconds), message };
      return api.answer('Call', caller, call, end + STORE_MILLISECONDS, {
        signal: exchange.signal,
        onStored,
        attempt,
      });
    },
  ).catch((error: unknown) => throwExplained(error, exchange.group, id));
  if (answer === null || receipt === null) throw new Error('a call ended without a receipt or an answer');
  // Only this request knows an id that the node has made up.
  const stored = shown(receipt, duplicate && key !== null);
  response.setHeader('seriatim-position', stored.position);
  response.setHeader('seriatim-duplicate', String(stored.duplicate));
  const { code, reply } = answer;
  const status = statusOfCall(answer);
  if (code === '') return sendValue(response, status, reply);
  const error = {
    code,
    message: answer.message,
    outcome: 'stored',
    reason: answer.reason || undefined,
    stepOutcome: answer.stepOutcome || undefined,
  };
  sendJson(response, status, { error, receipt: stored });
}

/** The status of a call whose message is stored. Only a reply that is no refusal has 200. */
export function statusOfCall({ code, refused }: CallAnswer): number {
  if (code !== '') return UNANSWERED_STATUS[code] ?? 504;
  return refused ? 422 : 200;
}

/** Answers with a group's state, or with 204 if it has none. */
export async function serveState(exchange: HttpExchange): Promise<void> {
  const { api, caller, clock, group, response, subscription: name, topic } = exchange;
  const deadline = clock.now() + REQUEST_MILLISECONDS;
  const retries = { isRepeatable: true, milliseconds: RETRY_WINDOW_MILLISECONDS };
  const read = () => api.answer('GetState', caller, { topic, name, group }, deadline);
  const { state } = await withRetries(exchange, retries, read);
  if (state.length === 0) response.writeHead(204).end();
  else sendValue(response, 200, state);
}

/** The id that a request's header gives its message. Null: it has none. */
export function idempotencyKeyOf({ headersDistinct }: IncomingMessage): string | null {
  const [given, ...others] = headersDistinct['idempotency-key'] ?? [];
  if (given === undefined) return null;
  // The IETF's draft puts the key in quotes, and most clients don't. Both forms are one id.
  const key = /^"([^"\\]*)"$/.exec(given)?.[1] ?? given;
  if (others.length > 0) throw invalid('the header Idempotency-Key is given twice');
  if (key.length === 0 || key.length > SEND_ID_BYTES_MAX)
    throw invalid(`the Idempotency-Key has ${key.length} bytes, allowed are 1 to ${SEND_ID_BYTES_MAX}`);
  // Clients differ in how they encode and escape a header, so one key could become two ids.
  if (/[^ -~]/.test(key)) throw invalid('the Idempotency-Key must be printable ASCII, such as a UUID');
  if (key.startsWith('"'))
    throw invalid('an Idempotency-Key in quotes must end with a quote, and have no escapes');
  return key;
}

function timeoutOf(text: string | undefined): number {
  if (text === undefined) return CALL_MILLISECONDS_DEFAULT;
  // A number alone could mean seconds or milliseconds.
  const milliseconds = /\d$/.test(text) ? 0 : (readTimeOption(text) ?? 0);
  if (milliseconds > 0 && milliseconds <= CALL_MILLISECONDS_MAX) return milliseconds;
  const range = `from 1ms to ${CALL_MILLISECONDS_MAX / 1_000}s`;
  throw invalid(`the timeout is ${quoted(text)}; give a whole number with its unit, ${range}`);
}

function messageOf({ group, request, messageBytesMax }: HttpExchange, value: Buffer): Message {
  const headers = TRACE_HEADERS.flatMap((name) => {
    const text = request.headers[name];
    return typeof text === 'string' ? [{ name, value: Buffer.from(text, 'latin1') }] : [];
  });
  const message = { key: Buffer.alloc(0), value, messageGroup: group, producerTimestampMs: 0, headers };
  // A trace must not make a valid message too large.
  const isTooLarge =
    headers.length > 0 && messageSize(message, encodeGroupField(group).length) > messageBytesMax;
  return isTooLarge ? { ...message, headers: [] } : message;
}

function produceRequest(topic: string, message: Message, id: string | null): Buffer {
  const groupField = encodeGroupField(message.messageGroup);
  const size = messageSize(message, groupField.length);
  const writer = new WireWriter(size + 512);
  writeOrderedProduceRequest(writer, id === null ? { topic } : { topic, runLengths: [1], runIds: [id] });
  encodeMessage(writer, message, groupField, size);
  return writer.take();
}

/** Adds what the caller can do if its message may be stored. The node may have made `key` up. */
function throwExplained(error: unknown, group: string, key: string | null): never {
  if (!(error instanceof RefusalError)) throw error;
  const { code, message, outcome, reached } = error;
  if (code === 'MESSAGE_TOO_LARGE') throw new HttpRefusal(413, message, code);
  if (error.firstReceipt !== undefined) {
    const firstReceipt = { group, ...error.firstReceipt };
    throw new RefusalError(code, message, { outcome, firstReceipt });
  }
  if (outcome !== 'unknown') throw error;
  const advice =
    key === null
      ? 'a repeat could store it twice, because the request had no Idempotency-Key'
      : `repeat the request with the same Idempotency-Key: ${key}`;
  throw new RefusalError(code, `${message}; the message may be stored: ${advice}`, { outcome, reached });
}

function shown({ group, partition, offset, sequence, routeEpoch }: CallReceipt, duplicate: boolean) {
  return { group, sequence, routeEpoch, position: `${routeEpoch}:${sequence}`, partition, offset, duplicate };
}

export function sendJson(response: ServerResponse, status: number, body: object): void {
  response.writeHead(status, { 'content-type': 'application/json' }).end(`${JSON.stringify(body)}\n`);
}

/** A browser must never take an application's bytes for a page of this node. */
function sendValue(response: ServerResponse, status: number, value: Uint8Array): void {
  response.writeHead(status, {
    'content-type': 'application/octet-stream',
    'content-length': value.length,
    'content-security-policy': "sandbox; default-src 'none'",
  });
  response.end(value);
}
