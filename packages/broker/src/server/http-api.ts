import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { status } from '@grpc/grpc-js';
import type { Clock } from '@seriatim/multiraft';
import { ERRORS, RefusalError, requestFromJson, responseToJson } from '@seriatim/protocol';
import type { Caller } from '../access/caller.ts';
import type { Api } from '../api/api.ts';
import type { StreamName } from '../api/calls.ts';
import { slowLinkMilliseconds } from './unsent-bytes.ts';

/** Largest request. A message of the default maximum size fits, in Base64. */
const BODY_BYTES_MAX: number = 2 * 1024 * 1024;
/** Most bytes of all requests being read or handled. Above it, callers get OVERLOADED. */
const BYTES_IN_FLIGHT_MAX: number = 32 * 1024 * 1024;
/** Such a request always has space. So nobody can keep operators out with large ones. */
const SMALL_BYTES_MAX: number = 8 * 1024;
const RESPONSE_BYTES_MAX: number = 64 * 1024;
/** What a call may take, and how long a stream waits for its reader beyond a slow link's time. */
const CALL_MILLISECONDS = 30_000;

const HTTP_STATUS: Readonly<Partial<Record<status, number>>> = {
  [status.INVALID_ARGUMENT]: 400,
  [status.OUT_OF_RANGE]: 400,
  [status.UNAUTHENTICATED]: 401,
  [status.PERMISSION_DENIED]: 403,
  [status.NOT_FOUND]: 404,
  [status.ALREADY_EXISTS]: 409,
  [status.FAILED_PRECONDITION]: 409,
  [status.RESOURCE_EXHAUSTED]: 429,
  [status.UNIMPLEMENTED]: 501,
  [status.UNAVAILABLE]: 503,
  [status.DEADLINE_EXCEEDED]: 504,
};

/**
 * Serves `POST /api/NAME`: the call NAME with JSON in place of protobuf. A streaming call answers
 * with one line for each response.
 */
export class HttpApi {
  readonly #api: Api;
  readonly #clock: Clock;
  /** Many streams may send the same response. It is encoded once. */
  readonly #lines = new WeakMap<object, Buffer>();
  #bytesInFlight = 0;

  constructor(api: Api, clock: Clock) {
    this.#api = api;
    this.#clock = clock;
  }

  /** Rejects with a refusal, which {@link sendRefusal} must answer. */
  async serve(
    name: string,
    caller: Caller,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    const api = this.#api;
    if (!api.answers(name) && !api.streams(name) && name !== 'OrderedProduce') {
      throw new RefusalError('UNSUPPORTED', 'HTTP does not offer this call');
    }
    const bytes = this.#bytesOf(request);
    const release = caller.hold(name, api.streams(name) ? 'streams' : 'requestsInFlight');
    this.#bytesInFlight += bytes;
    try {
      const given = requestFromJson(name, await bodyOf(request));
      if (api.streams(name)) return await this.#stream(name, caller, given, response);
      const deadline = this.#clock.now() + CALL_MILLISECONDS;
      const answer = await (name === 'OrderedProduce'
        ? api.produce(name, caller, given as Buffer, deadline)
        : api.answer(name, caller, given as never, deadline));
      response.writeHead(200, { 'content-type': 'application/json' }).end(responseToJson(name, answer));
    } finally {
      this.#bytesInFlight -= bytes;
      release();
    }
  }

  #bytesOf({ method, headers }: IncomingMessage): number {
    // A page of another site can't send this content type without the server's consent.
    const isJson = /^application\/json(?:;|$)/.test(headers['content-type'] ?? '');
    if (method !== 'POST' || !isJson || headers['content-length'] === undefined) {
      throw new RefusalError(
        'INVALID_REQUEST',
        'use POST, with content-type application/json and a content-length',
      );
    }
    const bytes = Number(headers['content-length']);
    if (bytes > BODY_BYTES_MAX) {
      throw new RefusalError(
        'BATCH_TOO_LARGE',
        `the request has ${bytes} bytes, the limit is ${BODY_BYTES_MAX}`,
      );
    }
    if (bytes <= SMALL_BYTES_MAX || this.#bytesInFlight + bytes <= BYTES_IN_FLIGHT_MAX) return bytes;
    throw new RefusalError('OVERLOADED', 'too many large requests are being handled; try again');
  }

  async #stream(name: StreamName, caller: Caller, given: unknown, response: ServerResponse): Promise<void> {
    if (response.destroyed) return;
    const controller = new AbortController();
    const { signal } = controller;
    response.once('close', () => controller.abort());
    response.setHeader('content-type', 'application/x-ndjson');
    for await (const one of this.#api.stream(name, caller, given, signal, () => RESPONSE_BYTES_MAX)) {
      if (signal.aborted) break;
      const line = this.#lines.get(one as object) ?? Buffer.from(`${responseToJson(name, one)}\n`);
      this.#lines.set(one as object, line);
      if (response.write(line)) continue;
      const patience = CALL_MILLISECONDS + slowLinkMilliseconds(response.writableLength);
      const cancel = this.#clock.after(patience, () => response.destroy());
      await once(response, 'drain', { signal }).catch(() => controller.abort());
      cancel();
    }
    response.end();
  }
}

/** Answers with `{"error": …}`. In a stream that has begun, this is the last line. */
export function sendRefusal(
  response: ServerResponse,
  { code, message, outcome, reached: limit }: RefusalError,
): void {
  if (!response.headersSent) {
    if (limit !== undefined) response.setHeader('retry-after', Math.ceil(limit.retryAfterMs / 1_000));
    if (code === 'UNAUTHENTICATED') response.setHeader('www-authenticate', 'Bearer');
    response.writeHead(HTTP_STATUS[ERRORS[code].status] ?? 500, { 'content-type': 'application/json' });
  }
  response.end(`${JSON.stringify({ error: { code, message, outcome, limit } })}\n`);
}

async function bodyOf(request: IncomingMessage): Promise<string> {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(Buffer.concat(await request.toArray()));
  } catch (cause) {
    throw new RefusalError('INVALID_REQUEST', 'the request is incomplete, or it is not UTF-8', { cause });
  }
}
