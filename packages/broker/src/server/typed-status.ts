/**
 * Gives a code, status and trailers from the error table to errors that grpc-js creates itself: for
 * a message over its limit, or for an incomplete request. So a client never gets an untyped error.
 */
import {
  type Metadata,
  ServerInterceptingCall,
  type ServerInterceptor,
  type StatusObject,
  status,
} from '@grpc/grpc-js';
import { CODE_TRAILER, type ErrorCode, RefusalError, toServiceError } from '@seriatim/protocol';

type PartialStatusObject = Pick<StatusObject, 'code' | 'details'> & {
  metadata?: Metadata | null | undefined;
};

/**
 * The code for each status that grpc-js creates itself. Others (CANCELLED, DEADLINE_EXCEEDED) stay
 * as they are.
 */
const CODES: Readonly<Partial<Record<status, ErrorCode>>> = {
  [status.RESOURCE_EXHAUSTED]: 'BATCH_TOO_LARGE',
  [status.INTERNAL]: 'INVALID_REQUEST',
  [status.UNIMPLEMENTED]: 'UNSUPPORTED',
};

/**
 * Adds a code to a status that grpc-js created itself, and returns others unchanged. grpc-js
 * creates such a status before any handler runs.
 */
export function typedStatus(given: PartialStatusObject): PartialStatusObject {
  const code = CODES[given.code];
  if (code === undefined || (given.metadata?.get(CODE_TRAILER).length ?? 0) > 0) return given;
  const typed = toServiceError(
    new RefusalError(code, `${given.details}; nothing of the request was applied`),
  );
  return { code: typed.code, details: typed.details, metadata: typed.metadata };
}

/**
 * grpc-js sends its own statuses directly through this method of the innermost call, not through
 * the interceptors' responders. So this replaces the method.
 */
export const typedStatusInterceptor: ServerInterceptor = (_method, call) => {
  const sendStatus = call.sendStatus.bind(call);
  call.sendStatus = (given) => sendStatus(typedStatus(given));
  return new ServerInterceptingCall(call);
};
