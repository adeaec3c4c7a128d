import type { Buffer } from 'node:buffer';
import {
  type ConsumeOpen,
  type ConsumeRequest,
  SETTLEMENT_KIND_ACK,
  SETTLEMENT_KIND_EXTEND,
  SETTLEMENT_KIND_NACK,
  SETTLEMENT_KIND_PARK,
  SETTLEMENT_KIND_POSTPONE_WHOLE_KEEPING_FAILURES,
  SETTLEMENT_KIND_REJECT,
} from './generated/api.ts';
import { readConsumeRequest, writeConsumeRequest } from './generated/codecs.ts';
import {
  CONSUME_CREDIT_BYTES_MAX,
  CONSUME_CREDIT_MESSAGES_MAX,
  CONSUME_ROWS_MAX,
  LEASE_MILLISECONDS_MAX,
  NACK_BACKOFF,
  NACK_DELAY_MILLISECONDS_MAX,
  TASK_MESSAGES_MAX,
} from './limits.ts';
import { encode, type Fields } from './message-fields.ts';
import { postpones } from './postpone-kinds.ts';
import { strictDecoder } from './strict-decode.ts';
import { WireReader } from './wire.ts';

/** True for the kinds of settlement that take one entry of `settle_reasons`. */
export const hasSettleReason = (kind: number): boolean =>
  kind === SETTLEMENT_KIND_NACK ||
  kind === SETTLEMENT_KIND_REJECT ||
  postpones(kind) ||
  kind === SETTLEMENT_KIND_PARK;

/** The bytes of a ConsumeRequest. */
export const encodeConsumeRequest = (request: Fields<ConsumeRequest>): Buffer =>
  encode(writeConsumeRequest, request);

/**
 * Reads a ConsumeRequest strictly. Its columns have equal lengths and its numbers are in their
 * ranges. Throws a RefusalError INVALID_REQUEST that names the field.
 */
export const decodeConsumeRequest: (bytes: Buffer) => ConsumeRequest = strictDecoder(
  'ConsumeRequest',
  (bytes) => {
    const request = readConsumeRequest(new WireReader(bytes));
    if (request.open !== null) checkOpen(request.open);
    checkSettlements(request);
    atMost('credit_messages', request.creditMessages, CONSUME_CREDIT_MESSAGES_MAX);
    atMost('withdraw_messages', request.withdrawMessages, CONSUME_CREDIT_MESSAGES_MAX);
    atMost('reserved_messages', request.reservedMessages, CONSUME_CREDIT_MESSAGES_MAX);
    atMost('credit_bytes', request.creditBytes, CONSUME_CREDIT_BYTES_MAX);
    atMost('task_messages', request.taskMessages, TASK_MESSAGES_MAX);
    return request;
  },
);

function checkOpen(open: ConsumeOpen): void {
  atMost('the length of unlisted_partitions', open.unlistedPartitions.length, CONSUME_ROWS_MAX);
  parallel('resume', open.resumeGroups, [
    open.resumePartitions,
    open.resumeRouteEpochs,
    open.resumeTokenEpochs,
    open.resumeTokenCounters,
    open.resumeSequences,
    open.resumeHeadOffsets,
    open.resumeHeadAttempts,
    open.resumeSettledSequences,
  ]);
}

function checkSettlements(request: ConsumeRequest): void {
  const { settleKinds, settleMilliseconds, settleReasons } = request;
  parallel('settle', settleKinds, [
    request.settlePartitions,
    request.settleTokenEpochs,
    request.settleTokenCounters,
    request.settleSequences,
    settleMilliseconds,
  ]);
  if (request.settleGroupMessages.length > 0) parallel('settle', settleKinds, [request.settleGroupMessages]);
  if (request.steps.length > 0)
    parallel('steps and the ACK rows of settle', request.steps, [
      settleKinds.filter((kind) => kind === SETTLEMENT_KIND_ACK),
    ]);
  let reasons = 0;
  for (let row = 0; row < settleKinds.length; row++) {
    const kind = settleKinds[row] as number;
    const milliseconds = settleMilliseconds[row] as number;
    atMost('settle_kinds', kind, SETTLEMENT_KIND_POSTPONE_WHOLE_KEEPING_FAILURES);
    if (hasSettleReason(kind)) reasons++;
    if (postpones(kind) && milliseconds === 0)
      throw new RangeError('delay of a POSTPONE is 0, the minimum is 1');
    if (milliseconds === 0 || (kind === SETTLEMENT_KIND_NACK && milliseconds === NACK_BACKOFF)) continue;
    if (kind === SETTLEMENT_KIND_NACK) atMost('delay of a NACK', milliseconds, NACK_DELAY_MILLISECONDS_MAX);
    else if (postpones(kind)) atMost('delay of a POSTPONE', milliseconds, NACK_DELAY_MILLISECONDS_MAX);
    else if (kind === SETTLEMENT_KIND_EXTEND)
      atMost('length of an EXTEND', milliseconds, LEASE_MILLISECONDS_MAX);
    else atMost('settle_milliseconds of another settlement', milliseconds, 0);
  }
  if (settleReasons.length !== reasons)
    throw new RangeError(
      `${settleReasons.length} settle_reasons for ${reasons} NACK, REJECT, POSTPONE and PARK rows; there must be one for each`,
    );
}

function parallel(what: string, first: ArrayLike<unknown>, others: readonly ArrayLike<unknown>[]): void {
  if (first.length > CONSUME_ROWS_MAX)
    throw new RangeError(`${what}_* columns have more than ${CONSUME_ROWS_MAX} values, the limit`);
  for (const { length } of others)
    if (length !== first.length)
      throw new RangeError(
        `${what}_* columns have ${length} and ${first.length} values; they must be parallel`,
      );
}

function atMost(what: string, value: number, max: number): void {
  if (value > max) throw new RangeError(`${what} is ${value}, the limit is ${max}`);
}
