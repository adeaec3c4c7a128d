/**
 * The table of all error codes, with their gRPC status and whether a client may retry.
 * docs/reference/errors.md shows the same table; a test compares the two.
 */
import { status } from '@grpc/grpc-js';

/** Whether a refused or failed request changed anything. */
export type Outcome = 'not-applied' | 'unknown';

export interface ErrorRow {
  readonly status: status;
  /** A client may send the same request again, after a pause, perhaps to another node. */
  readonly retryable: boolean;
}

/**
 * Every code that a server answers, its gRPC status, and whether it is retryable. Codes never
 * change their meaning.
 */
const CODES = {
  INVALID_REQUEST: ['INVALID_ARGUMENT', false],
  INVALID_MESSAGE: ['INVALID_ARGUMENT', false],
  INVALID_GROUP: ['INVALID_ARGUMENT', false],
  INVALID_TIMER: ['INVALID_ARGUMENT', false],
  GROUP_NOT_ALLOWED: ['INVALID_ARGUMENT', false],
  INVALID_PRODUCER_NAME: ['INVALID_ARGUMENT', false],
  INVALID_TOPIC_NAME: ['INVALID_ARGUMENT', false],
  INVALID_PARTITION_COUNT: ['INVALID_ARGUMENT', false],
  INVALID_REPLICA_COUNT: ['INVALID_ARGUMENT', false],
  MESSAGE_TOO_LARGE: ['INVALID_ARGUMENT', false],
  BATCH_TOO_LARGE: ['INVALID_ARGUMENT', false],
  UNKNOWN_TOPIC: ['NOT_FOUND', false],
  UNKNOWN_PARTITION: ['NOT_FOUND', false],
  UNKNOWN_GROUP: ['NOT_FOUND', false],
  TOPIC_EXISTS: ['ALREADY_EXISTS', false],
  OFFSET_OUT_OF_RANGE: ['OUT_OF_RANGE', false],
  TOPIC_NOT_READY: ['UNAVAILABLE', true],
  NOT_LEADER: ['UNAVAILABLE', true],
  NO_LEADER: ['UNAVAILABLE', true],
  NO_META_LEADER: ['UNAVAILABLE', true],
  NOT_COMMITTED: ['UNAVAILABLE', true],
  PEER_UNREACHABLE: ['UNAVAILABLE', true],
  NOT_READY: ['UNAVAILABLE', true],
  SHUTTING_DOWN: ['UNAVAILABLE', true],
  STALE_ROUTE: ['UNAVAILABLE', true],
  WRONG_CLUSTER: ['UNAVAILABLE', true],
  NEW_CLUSTER: ['UNAVAILABLE', true],
  OVERLOADED: ['RESOURCE_EXHAUSTED', true],
  DISK_FULL: ['RESOURCE_EXHAUSTED', true],
  TOO_MANY_GROUPS: ['RESOURCE_EXHAUSTED', false],
  TOO_MANY_TIMERS: ['RESOURCE_EXHAUSTED', false],
  TOO_MANY_IDS: ['RESOURCE_EXHAUSTED', false],
  ID_REUSED: ['ALREADY_EXISTS', false],
  DEADLINE: ['DEADLINE_EXCEEDED', true],
  SEQUENCE_GAP: ['FAILED_PRECONDITION', false],
  SEQUENCE_CONFLICT: ['FAILED_PRECONDITION', false],
  WRITER_UNKNOWN: ['FAILED_PRECONDITION', false],
  PRODUCER_FENCED: ['FAILED_PRECONDITION', false],
  INVALID_SUBSCRIPTION: ['INVALID_ARGUMENT', false],
  UNKNOWN_SUBSCRIPTION: ['NOT_FOUND', false],
  SUBSCRIPTION_EXISTS: ['ALREADY_EXISTS', false],
  SUBSCRIPTION_NOT_READY: ['UNAVAILABLE', true],
  TOO_MANY_CONSUMERS: ['RESOURCE_EXHAUSTED', true],
  SESSION_REPLACED: ['ABORTED', false],
  LEASE_LOST: ['FAILED_PRECONDITION', false],
  SETTLEMENT_OUT_OF_ORDER: ['FAILED_PRECONDITION', false],
  GROUP_PARKED: ['FAILED_PRECONDITION', false],
  GROUP_NOT_PARKED: ['FAILED_PRECONDITION', false],
  GROUP_BLOCKED: ['FAILED_PRECONDITION', false],
  NO_REPLY: ['FAILED_PRECONDITION', false],
  HEAD_CHANGED: ['FAILED_PRECONDITION', false],
  SEQUENCE_OUT_OF_RANGE: ['OUT_OF_RANGE', false],
  UNAUTHENTICATED: ['UNAUTHENTICATED', false],
  PERMISSION_DENIED: ['PERMISSION_DENIED', false],
  LIMIT_EXCEEDED: ['RESOURCE_EXHAUSTED', true],
  IDENTITY_EXISTS: ['ALREADY_EXISTS', false],
  UNKNOWN_IDENTITY: ['NOT_FOUND', false],
  UNKNOWN_REPAIR: ['NOT_FOUND', false],
  REPAIR_CONFLICT: ['FAILED_PRECONDITION', false],
  UNKNOWN_NODE: ['NOT_FOUND', false],
  NODE_CONFLICT: ['FAILED_PRECONDITION', false],
  RECORDS_DAMAGED: ['DATA_LOSS', false],
  UNSUPPORTED: ['UNIMPLEMENTED', false],
  INTERNAL: ['INTERNAL', false],
  /** @deprecated The old name of LEASE_LOST. No node sends it. */
  HOLD_LOST: ['FAILED_PRECONDITION', false],
} as const;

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

  constructor(
    code: ErrorCode,
    message: string,
    options: {
      readonly outcome?: Outcome;
      readonly leaderAddress?: string | undefined;
      readonly reached?: ReachedLimit | undefined;
      readonly cause?: unknown;
    } = {},
  ) {
    super(message, options.cause === undefined ? {} : { cause: options.cause });
    this.name = 'RefusalError';
    this.code = code;
    this.outcome = options.outcome ?? 'not-applied';
    this.leaderAddress = options.leaderAddress;
    this.reached = options.reached;
  }
}
