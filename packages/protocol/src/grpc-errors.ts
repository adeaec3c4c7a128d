/**
 * Translates between {@link RefusalError} and gRPC errors. Only this file knows the trailers.
 * Servers send `seriatim-code`, `seriatim-outcome`, `seriatim-retry` and those that apply to the
 * refusal; clients read them and never look at an error's text.
 */
import { Metadata, type ServiceError, type StatusObject, status } from '@grpc/grpc-js';
import { ERRORS, type ErrorCode, isErrorCode, type Outcome, RefusalError } from './errors.ts';
import type { FirstReceipt } from './generated/api.ts';

/** Header with the id of the cluster that a call is meant for. */
export const CLUSTER_HEADER = 'seriatim-cluster';
/** Trailer with the {@link ErrorCode}. */
export const CODE_TRAILER = 'seriatim-code';
/** Trailer with the {@link Outcome}. */
export const OUTCOME_TRAILER = 'seriatim-outcome';
/** Trailer with the address (host:port) of the node to ask instead. */
export const LEADER_TRAILER = 'seriatim-leader';
/** Trailer that says whether the same request may succeed after a pause: `yes` or `no`. */
const RETRY_TRAILER = 'seriatim-retry';
/** Trailer with {@link RefusalError.refusedRun}. */
const RUN_TRAILER = 'seriatim-run';
/** Trailer with {@link RefusalError.firstReceipt}. */
const FIRST_RECEIPT_TRAILER = 'seriatim-first-receipt';
/** Trailers of LIMIT_EXCEEDED. */
const LIMIT_TRAILER = 'seriatim-limit';
const RETRY_AFTER_TRAILER = 'seriatim-retry-after-ms';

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
  metadata.set(RETRY_TRAILER, ERRORS[refusal.code].retryable ? 'yes' : 'no');
  if (refusal.refusedRun !== undefined) metadata.set(RUN_TRAILER, String(refusal.refusedRun));
  if (refusal.leaderAddress !== undefined) metadata.set(LEADER_TRAILER, refusal.leaderAddress);
  if (refusal.firstReceipt !== undefined) {
    const { partition, offset, sequence, routeEpoch } = refusal.firstReceipt;
    metadata.set(FIRST_RECEIPT_TRAILER, `${partition}:${offset}:${sequence}:${routeEpoch}`);
  }
  if (refusal.reached !== undefined) {
    metadata.set(LIMIT_TRAILER, refusal.reached.name);
    metadata.set(RETRY_AFTER_TRAILER, String(refusal.reached.retryAfterMs));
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
 * The error code for a status without a code that this version knows. gRPC or a proxy made it, or a
 * newer node.
 */
const BY_STATUS: Readonly<Partial<Record<status, ErrorCode>>> = {
  [status.CANCELLED]: 'SHUTTING_DOWN', // forceShutdown of a node that shuts down
  [status.UNAVAILABLE]: 'PEER_UNREACHABLE',
  [status.DEADLINE_EXCEEDED]: 'DEADLINE',
  [status.RESOURCE_EXHAUSTED]: 'OVERLOADED', // ENHANCE_YOUR_CALM, or the rate limit of a proxy
  [status.INVALID_ARGUMENT]: 'INVALID_REQUEST',
  [status.UNAUTHENTICATED]: 'UNAUTHENTICATED',
  [status.PERMISSION_DENIED]: 'PERMISSION_DENIED',
  [status.UNIMPLEMENTED]: 'UNSUPPORTED',
};

/** True for the errors that grpc-js gives to a caller. */
export function isServiceError(error: unknown): error is ServiceError {
  return error instanceof Error && 'code' in error && typeof error.code === 'number' && 'metadata' in error;
}

const trailer = (error: ServiceError, name: string): string | undefined => {
  const [value] = error.metadata.get(name);
  return typeof value === 'string' ? value : undefined;
};

function firstReceiptOf(error: ServiceError): FirstReceipt | undefined {
  const text = trailer(error, FIRST_RECEIPT_TRAILER) ?? '';
  if (!/^\d+(:\d+){3}$/.test(text)) return undefined;
  const [partition = 0, offset = 0, sequence = 0, routeEpoch = 0] = text.split(':').map(Number);
  return { partition, offset, sequence, routeEpoch };
}

function codeOf(error: ServiceError): ErrorCode {
  const named = trailer(error, CODE_TRAILER);
  if (named !== undefined) return isErrorCode(named) ? named : (BY_STATUS[error.code] ?? 'INTERNAL');
  // gRPC also makes this status of the 404 with which a proxy says that it has no route yet.
  const fromGrpcServer = trailer(error, 'content-type')?.startsWith('application/grpc') === true;
  if (error.code === status.UNIMPLEMENTED && !fromGrpcServer) return 'PEER_UNREACHABLE';
  return BY_STATUS[error.code] ?? 'PEER_UNREACHABLE';
}

/**
 * Turns a failed call into a {@link RefusalError}. The outcome is `unknown` unless a node said
 * otherwise: gRPC and proxies produce every status, also after the node has applied the request.
 */
export function fromServiceError(error: ServiceError): RefusalError {
  const code = codeOf(error);
  const outcome: Outcome = trailer(error, OUTCOME_TRAILER) === 'not-applied' ? 'not-applied' : 'unknown';
  const name = trailer(error, LIMIT_TRAILER);
  const run = trailer(error, RUN_TRAILER);
  return new RefusalError(code, error.details, {
    reached:
      name === undefined
        ? undefined
        : { name, retryAfterMs: Number(trailer(error, RETRY_AFTER_TRAILER)) || 0 },
    outcome,
    leaderAddress: trailer(error, LEADER_TRAILER),
    refusedRun: run === undefined ? undefined : Number(run),
    firstReceipt: firstReceiptOf(error),
    cause: error,
  });
}
