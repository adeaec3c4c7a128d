import { SeriatimError, type SeriatimErrorCode } from '@seriatim/client';

/** Each error's HTTP status, and its code in the older query protocol if that differs. */
const ERRORS = {
  AccessDenied: [403],
  BatchEntryIdsNotDistinct: [400, 'AWS.SimpleQueueService.BatchEntryIdsNotDistinct'],
  BatchRequestTooLong: [400, 'AWS.SimpleQueueService.BatchRequestTooLong'],
  EmptyBatchRequest: [400, 'AWS.SimpleQueueService.EmptyBatchRequest'],
  IncompleteSignature: [400],
  InternalFailure: [500],
  InvalidAttributeName: [400],
  InvalidAttributeValue: [400],
  InvalidBatchEntryId: [400, 'AWS.SimpleQueueService.InvalidBatchEntryId'],
  InvalidClientTokenId: [403],
  InvalidMessageContents: [400],
  InvalidParameterValue: [400],
  MessageNotInflight: [400, 'AWS.SimpleQueueService.MessageNotInflight'],
  MissingParameter: [400],
  OverLimit: [403],
  PurgeQueueInProgress: [403, 'AWS.SimpleQueueService.PurgeQueueInProgress'],
  QueueDeletedRecently: [400, 'AWS.SimpleQueueService.QueueDeletedRecently'],
  QueueDoesNotExist: [400, 'AWS.SimpleQueueService.NonExistentQueue'],
  QueueNameExists: [400, 'QueueAlreadyExists'],
  ReceiptHandleIsInvalid: [404],
  RequestExpired: [400],
  RequestThrottled: [400],
  ServiceUnavailable: [503],
  SignatureDoesNotMatch: [403],
  TooManyEntriesInBatchRequest: [400, 'AWS.SimpleQueueService.TooManyEntriesInBatchRequest'],
  UnsupportedOperation: [400, 'AWS.SimpleQueueService.UnsupportedOperation'],
} as const;

/** The name of an error in the SQS API. */
export type SqsErrorType = keyof typeof ERRORS;

/** A refusal, as an SQS client gets it. */
export class SqsError extends Error {
  readonly type: SqsErrorType;
  readonly status: number;
  /** What the AWS libraries show as the error's code. */
  readonly code: string;

  constructor(type: SqsErrorType, message: string) {
    super(message);
    const [status, code = type] = ERRORS[type];
    this.name = 'SqsError';
    this.type = type;
    this.status = status;
    this.code = code;
  }

  /** True if the same request would fail again. */
  get senderFault(): boolean {
    return this.status < 500 && this.type !== 'RequestThrottled';
  }
}

const TRANSLATIONS: Readonly<Partial<Record<SeriatimErrorCode, SqsErrorType>>> = {
  UNKNOWN_TOPIC: 'QueueDoesNotExist',
  UNKNOWN_SUBSCRIPTION: 'QueueDoesNotExist',
  MESSAGE_TOO_LARGE: 'InvalidParameterValue',
  INVALID_MESSAGE: 'InvalidParameterValue',
  INVALID_GROUP: 'InvalidParameterValue',
  GROUP_NOT_ALLOWED: 'InvalidParameterValue',
  TOO_MANY_GROUPS: 'OverLimit',
  BUFFER_FULL: 'RequestThrottled',
  LIMIT_EXCEEDED: 'RequestThrottled',
  OVERLOADED: 'RequestThrottled',
  UNAUTHENTICATED: 'AccessDenied',
  PERMISSION_DENIED: 'AccessDenied',
};

/** Translates any thrown value. The AWS libraries retry what has a status from 500 on. */
export function toSqsError(error: unknown): SqsError {
  if (error instanceof SqsError) return error;
  if (!(error instanceof SeriatimError)) return new SqsError('InternalFailure', String(error));
  const type = TRANSLATIONS[error.code] ?? 'ServiceUnavailable';
  return new SqsError(type, `${error.message} (${error.code}, outcome: ${error.outcome})`);
}

/** True if `error` is an error of the cluster with one of these codes. */
export const hasCode = (error: unknown, ...codes: readonly SeriatimErrorCode[]): boolean =>
  error instanceof SeriatimError && codes.includes(error.code);
