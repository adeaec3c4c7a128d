import { ERRORS, type ErrorCode, type Outcome, RefusalError } from '@seriatim/protocol';

/** A broker's `ErrorCode`, or one that the client itself gives. */
export type SeriatimErrorCode =
  | ErrorCode
  /** The producer, reader or cluster was closed. */
  | 'CLOSED'
  /** The producer's buffer is full; see {@link ProducerConfig.whenFull}. */
  | 'BUFFER_FULL'
  /**
   * An earlier message of the same group failed. Sending this one would break the group's order.
   */
  | 'EARLIER_FAILED'
  /** The arguments of a call are wrong. */
  | 'INVALID_ARGUMENT';

/** Facts beside the text, for programs. */
export type ErrorDetails = Readonly<Record<string, unknown>>;

/**
 * The one error that this library throws. Switch on `code`, never on the text.
 *
 * An unknown option or an unreadable value gives INVALID_ARGUMENT, and `details.field` names it.
 */
export class SeriatimError extends Error {
  readonly code: SeriatimErrorCode;
  /** True if the same call may succeed later. */
  readonly retryable: boolean;
  /** `not-applied`: certainly nothing changed. `unknown`: the call may have taken effect. */
  readonly outcome: Outcome;
  readonly details: ErrorDetails;

  constructor(
    code: SeriatimErrorCode,
    message: string,
    options: {
      readonly outcome?: Outcome | undefined;
      readonly details?: ErrorDetails | undefined;
      readonly cause?: unknown;
    } = {},
  ) {
    super(message, options.cause === undefined ? {} : { cause: options.cause });
    this.name = 'SeriatimError';
    this.code = code;
    this.retryable = isRetryable(code);
    this.outcome = options.outcome ?? 'not-applied';
    this.details = options.details ?? {};
  }
}

/** Tells whether a call with this error code may be retried. Unknown codes are not retryable. */
export function isRetryable(code: string): boolean {
  if (code === 'EARLIER_FAILED' || code === 'BUFFER_FULL') return true;
  return Object.hasOwn(ERRORS, code) && ERRORS[code as ErrorCode].retryable;
}

/**
 * An earlier message of the same group failed, so this one was held back. `cause` is the earlier
 * failure. The outcome is unknown only if both were in an attempt that got no answer.
 *
 * A deadline, a signal, a SEQUENCE_CONFLICT or a refused id fails only the messages that waited.
 * Any other failure halts the group: all further messages fail with this error until you call
 * `resumeGroup`.
 *
 * Sends with `independent: true`, and other producers, can still send to the group.
 */
export class GroupHaltedError extends SeriatimError {
  /** @hidden */
  constructor(cause: SeriatimError) {
    // The receipt of ID_REUSED would give this caller the reply to somebody else's request.
    const { receipt: _receipt, ...details } = cause.details;
    super('EARLIER_FAILED', `an earlier message of the group failed: ${cause.message}`, {
      details,
      cause,
    });
    this.name = 'GroupHaltedError';
  }
}

/** @hidden No broker answered: the connection failed, or the attempt timed out. */
export class UnreachableError extends RefusalError {}

/** The error of work that began in one cluster, after the client has started afresh in another. */
export const replacedCluster = (outcome: Outcome): SeriatimError =>
  new SeriatimError('WRONG_CLUSTER', 'this began in a cluster that a new one has replaced', { outcome });

/** The details of LIMIT_EXCEEDED: `limit` and `retryAfterMs`. Empty for other errors. */
export const limitDetails = ({ reached }: Partial<Pick<RefusalError, 'reached'>>): ErrorDetails =>
  reached === undefined ? {} : { limit: reached.name, retryAfterMs: reached.retryAfterMs };

/** Turns any thrown value into the library's error. */
export function toSeriatimError(error: unknown, details: ErrorDetails = {}): SeriatimError {
  if (error instanceof SeriatimError) return error;
  if (error instanceof RefusalError) {
    return new SeriatimError(error.code, error.message, {
      outcome: error.outcome,
      details: { ...details, ...limitDetails(error) },
      cause: error,
    });
  }
  const text = error instanceof Error ? error.message : String(error);
  return new SeriatimError('INTERNAL', text, { outcome: 'unknown', details, cause: error });
}

/** The error of a call that its signal has ended. */
export const cancelledBy = (signal: AbortSignal | undefined): SeriatimError =>
  new SeriatimError('CANCELLED', 'cancelled by its signal', { outcome: 'unknown', cause: signal?.reason });
