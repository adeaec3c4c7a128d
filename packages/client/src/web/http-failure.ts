/**
 * What a visitor learns of an error. The texts of the cluster's errors can have addresses, or the
 * data of other visitors, so each gets a fixed text here.
 */
import { ERRORS, isErrorCode, type Outcome } from '@seriatim/protocol';
import { CallError } from '../calls/call-error.ts';
import { type SeriatimError, type SeriatimErrorCode, toSeriatimError } from '../contracts/error.ts';
import { isRefusal, type Refusal } from '../entity/refusal.ts';

interface FailureFacts {
  /** Default: `not-applied`. */
  readonly outcome?: Outcome | 'stored';
  readonly stepOutcome?: string | undefined;
  /** A repeat gets the same answer, whatever the status suggests. */
  readonly isFinal?: boolean;
  readonly headers?: Readonly<Record<string, string>>;
  /** The error for the server's log. A visitor's own mistake has none. */
  readonly cause?: unknown;
}

/** An answer without an output. Everything but `cause` goes to the visitor. */
export class HttpFailure extends Error {
  readonly status: number;
  readonly code: string;
  readonly headers: FailureFacts['headers'];
  readonly #facts: FailureFacts;

  constructor(status: number, code: string, message: string, facts: FailureFacts = {}) {
    super(message, { cause: facts.cause });
    this.status = status;
    this.code = code;
    this.headers = facts.headers;
    this.#facts = facts;
  }

  /** Without an idempotency key, a repeat is safe only if nothing was stored. */
  json(hasKey: boolean): string {
    const { status, code, message } = this;
    const { outcome = 'not-applied', stepOutcome, isFinal } = this.#facts;
    const mayPass = !isFinal && (status === 423 || status === 429 || status >= 500);
    const retry = mayPass && (hasKey || outcome === 'not-applied');
    return JSON.stringify({ error: { code, message, outcome, retry, stepOutcome } });
  }
}

/** The errors of a send that the visitor has caused. */
const MISTAKES: Partial<Record<SeriatimErrorCode, readonly [status: number, message: string]>> = {
  INVALID_GROUP: [400, 'the key must have 1 to 256 bytes'],
  ID_REUSED: [409, 'an earlier request with this Idempotency-Key is stored, with another method or input'],
  MESSAGE_TOO_LARGE: [413, 'the input is too large for a message'],
};
const MISSING: readonly SeriatimErrorCode[] = ['UNKNOWN_TOPIC', 'UNKNOWN_SUBSCRIPTION'];
/** After these, a stored call will never give an output. */
const FINAL: readonly SeriatimErrorCode[] = [...MISSING, 'NO_REPLY', 'INVALID_MESSAGE'];
/** Routine in a deploy: no worker has started yet, or this server stops. */
const PASSING: readonly SeriatimErrorCode[] = [...MISSING, 'CLOSED', 'CANCELLED'];

export const invalidRequest = (message: string): HttpFailure =>
  new HttpFailure(400, 'INVALID_REQUEST', message);

/** One answer for a wrong path, an unknown method and an internal one. */
export const notFound = (): HttpFailure =>
  new HttpFailure(404, 'UNKNOWN_METHOD', 'there is no such method; the path is PREFIX/KEY/METHOD');

/** It hides the code too: PERMISSION_DENIED would be about the server's token, not the visitor. */
export const serverFault = (cause: SeriatimError): HttpFailure =>
  new HttpFailure(500, 'INTERNAL', 'the server has failed', { outcome: cause.outcome, cause });

/** Translates whatever a request has thrown. */
export function failureOf(error: unknown): HttpFailure {
  if (error instanceof HttpFailure) return error;
  if (isRefusal(error)) return refused(error);
  if (error instanceof CallError) return unanswered(error);
  return unsent(toSeriatimError(error));
}

function refused({ code, message, cause }: Refusal): HttpFailure {
  if (code === 'UNKNOWN_METHOD') return notFound();
  if (code === 'FAILED') return new HttpFailure(500, code, message, { isFinal: true });
  // Its text can describe the state. The worker has logged it.
  if (code === 'INVALID_RESULT')
    return new HttpFailure(422, code, 'the request would have an invalid result');
  // A cause is an exception of the input's schema, which can be a bug or an outage.
  return new HttpFailure(code === 'INVALID_INPUT' ? 400 : 422, code, message, { cause });
}

function unanswered(cause: CallError): HttpFailure {
  const { code, stepOutcome } = cause;
  const facts = { outcome: 'stored', cause } as const;
  if (code === 'GROUP_BLOCKED')
    return new HttpFailure(423, code, 'the request is stored, and waits for an operator', facts);
  if (code === 'CANCELLED' && cause.details['settled'] === true)
    return new HttpFailure(424, code, 'the request was cancelled', { ...facts, stepOutcome });
  if (FINAL.includes(code))
    return new HttpFailure(424, code, 'the request was stored, but has no valid reply', {
      ...facts,
      stepOutcome,
    });
  return new HttpFailure(504, code, 'the request is stored, but has no reply yet', facts);
}

function unsent(cause: SeriatimError): HttpFailure {
  const { code, outcome, details, retryable } = cause;
  const mistake = MISTAKES[code];
  if (mistake !== undefined) return new HttpFailure(mistake[0], code, mistake[1], { outcome });
  if (code === 'BUFFER_FULL' || (isErrorCode(code) && ERRORS[code].status === ERRORS.OVERLOADED.status)) {
    const headers = { 'retry-after': String(Math.ceil(Number(details['retryAfterMs']) / 1_000) || 1) };
    return new HttpFailure(429, code, 'a limit is reached', { outcome, headers, cause });
  }
  if (!retryable && !PASSING.includes(code)) return serverFault(cause);
  return new HttpFailure(code === 'DEADLINE' ? 504 : 503, code, 'the service is not available', {
    outcome,
    cause,
  });
}
