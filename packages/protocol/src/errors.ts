/**
 * The table of all error codes, with their gRPC status and whether a client may retry. It follows
 * from errors.proto. A test writes the table of docs/reference/errors.md from the same file.
 */
import { status } from '@grpc/grpc-js';
import type { FirstReceipt } from './generated/api.ts';
import { CODES } from './generated/error-codes.ts';

/** Whether a refused or failed request changed anything. @inline */
export type Outcome = 'not-applied' | 'unknown';

export interface ErrorRow {
  readonly status: status;
  /** A client may send the same request again, after a pause, perhaps to another node. */
  readonly retryable: boolean;
}

export type ErrorCode = keyof typeof CODES;

/** The status and retryability of each code. */
export const ERRORS: Readonly<Record<ErrorCode, ErrorRow>> = Object.fromEntries(
  Object.entries(CODES).map(([code, [name, retryable]]) => [code, { status: status[name], retryable }]),
) as Record<ErrorCode, ErrorRow>;

/** True if this version knows the code; later versions may have more codes. */
export const isErrorCode = (code: string): code is ErrorCode => Object.hasOwn(ERRORS, code);

/** The limit that an identity has reached. */
export interface ReachedLimit {
  /** Its field in IdentityLimits, for example `messages_per_second`. */
  readonly name: string;
  readonly retryAfterMs: number;
}

/** An expected refusal. `message` names what was wrong, the value, the limit, and what to do. */
export class RefusalError extends Error {
  readonly code: ErrorCode;
  readonly outcome: Outcome;
  /** Address (host:port) of the node to ask instead, where known. */
  readonly leaderAddress: string | undefined;
  /** Only with LIMIT_EXCEEDED. */
  readonly reached: ReachedLimit | undefined;
  /** The index of the run that has made the node refuse a whole produce request. */
  readonly refusedRun?: number | undefined;
  /** Only with ID_REUSED. It belongs to `refusedRun`, or to the only run of the request. */
  readonly firstReceipt?: FirstReceipt | undefined;

  constructor(
    code: ErrorCode,
    message: string,
    options: {
      readonly outcome?: Outcome;
      readonly leaderAddress?: string | undefined;
      readonly reached?: ReachedLimit | undefined;
      readonly refusedRun?: number | undefined;
      readonly firstReceipt?: FirstReceipt | undefined;
      readonly cause?: unknown;
    } = {},
  ) {
    super(message, options.cause === undefined ? {} : { cause: options.cause });
    this.name = 'RefusalError';
    this.code = code;
    this.outcome = options.outcome ?? 'not-applied';
    this.leaderAddress = options.leaderAddress;
    this.reached = options.reached;
    this.refusedRun = options.refusedRun;
    this.firstReceipt = options.firstReceipt;
  }
}
