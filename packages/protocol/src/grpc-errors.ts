/**
 * Translates between {@link RefusalError} and gRPC errors. Only this file knows the trailers.
 * Servers send `seriatim-code`, `seriatim-outcome` and, where known, `seriatim-leader`; clients
 * read them and never look at an error's text.
 */
import { Metadata, type ServiceError, type StatusObject, status } from '@grpc/grpc-js';
import { ERRORS, type ErrorCode, isErrorCode, type Outcome, RefusalError } from './errors.ts';

/** Trailer with the {@link ErrorCode}. */
export const CODE_TRAILER = 'seriatim-code';
/** Trailer with the {@link Outcome}. */
export const OUTCOME_TRAILER = 'seriatim-outcome';
/** Trailer with the address (host:port) of the node to ask instead. */
export const LEADER_TRAILER = 'seriatim-leader';
/** Trailers of LIMIT_EXCEEDED. */
const LIMIT_TRAILER = 'seriatim-limit';
const RETRY_TRAILER = 'seriatim-retry-after-ms';

/** The error that grpc-js expects from a failed handler. */
export type GrpcFailure = Error & StatusObject;

/**
 * Turns any thrown value into the refusal that the client gets. Anything but a {@link RefusalError}
 * is a bug in the server. It becomes INTERNAL with outcome `unknown`, and its text stays on the
 * server.
 */
export function toRefusal(error: unknown): RefusalError {
  if (error instanceof RefusalError) return error;
  return new RefusalError('INTERNAL', 'internal error; see the log of the node', {
    outcome: 'unknown',
    cause: error,
  });
}

/** Turns any thrown value into a gRPC failure with trailers; see {@link toRefusal}. */
export function toServiceError(error: unknown): GrpcFailure {
  const refusal = toRefusal(error);
  const metadata = new Metadata();
  metadata.set(CODE_TRAILER, refusal.code);
  metadata.set(OUTCOME_TRAILER, refusal.outcome);
  if (refusal.leaderAddress !== undefined) metadata.set(LEADER_TRAILER, refusal.leaderAddress);
  if (refusal.reached !== undefined) {
    metadata.set(LIMIT_TRAILER, refusal.reached.name);
    metadata.set(RETRY_TRAILER, String(refusal.reached.retryAfterMs));
  }
  // A text that was cut may end within a character. grpc-js would throw, and end the process.
  const details = refusal.message.toWellFormed();
  return Object.assign(new Error(details), {
    code: ERRORS[refusal.code].status,
    details,
    metadata,
  });
}

/**
 * The error code for a status without trailers. In that case gRPC itself failed the call, not a
 * broker.
 */
const BARE: Readonly<Partial<Record<status, ErrorCode>>> = {
  [status.CANCELLED]: 'SHUTTING_DOWN', // forceShutdown of a draining node
  [status.UNAVAILABLE]: 'PEER_UNREACHABLE',
  [status.INTERNAL]: 'PEER_UNREACHABLE', // a broken HTTP/2 stream: a broker's own INTERNAL has trailers
  [status.UNKNOWN]: 'PEER_UNREACHABLE',
  [status.DEADLINE_EXCEEDED]: 'DEADLINE',
  [status.RESOURCE_EXHAUSTED]: 'BATCH_TOO_LARGE', // over the transport's message limit
  [status.INVALID_ARGUMENT]: 'INVALID_REQUEST',
  [status.UNIMPLEMENTED]: 'UNSUPPORTED',
};
/** Statuses without trailers that mean that the broker's handler never ran. */
const NEVER_RAN: ReadonlySet<status> = new Set([
  status.RESOURCE_EXHAUSTED,
  status.INVALID_ARGUMENT,
  status.UNIMPLEMENTED,
]);

/** True for the errors that grpc-js gives to a caller. */
export function isServiceError(error: unknown): error is ServiceError {
  return error instanceof Error && 'code' in error && typeof error.code === 'number' && 'metadata' in error;
}

const trailer = (error: ServiceError, name: string): string | undefined => {
  const [value] = error.metadata.get(name);
  return typeof value === 'string' ? value : undefined;
};

/**
 * Turns a failed call into a {@link RefusalError}. Without trailers the outcome is `unknown`,
 * unless the status shows that no handler ran.
 */
export function fromServiceError(error: ServiceError): RefusalError {
  const named = trailer(error, CODE_TRAILER);
  const code = named !== undefined && isErrorCode(named) ? named : (BARE[error.code] ?? 'INTERNAL');
  const said = trailer(error, OUTCOME_TRAILER);
  const outcome: Outcome =
    said === 'not-applied' || (said === undefined && NEVER_RAN.has(error.code)) ? 'not-applied' : 'unknown';
  const name = trailer(error, LIMIT_TRAILER);
  return new RefusalError(code, error.details, {
    reached:
      name === undefined ? undefined : { name, retryAfterMs: Number(trailer(error, RETRY_TRAILER)) || 0 },
    outcome,
    leaderAddress: trailer(error, LEADER_TRAILER),
    cause: error,
  });
}
