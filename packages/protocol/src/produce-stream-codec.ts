/**
 * The codec for the frames of OrderedProduceStream. The requests and responses in the frames stay
 * bytes.
 */
import type { Buffer } from 'node:buffer';
import { ERRORS, isErrorCode, RefusalError } from './errors.ts';
import type { OrderedProduceCall } from './generated/api.ts';
import {
  readOrderedProduceReply,
  writeOrderedProduceCall,
  writeOrderedProduceReply,
} from './generated/codecs.ts';
import { invalidRequest } from './strict-decode.ts';
import { lengthTag, varintTag, WireReader, WireWriter } from './wire.ts';

/**
 * Maximum bytes that a frame adds to its request or response: tags, call number, timeout, length.
 */
const FRAME_BYTES_MAX = 32;

/** An OrderedProduceCall with its request. */
export interface ProduceCall extends OrderedProduceCall {
  readonly request: Buffer;
}

/**
 * An OrderedProduceReply: the bytes of an OrderedProduceResponse, which share memory with the
 * frame, or the refusal.
 */
export interface ProduceReply {
  readonly call: number;
  readonly answer: Buffer | RefusalError;
}

/** The bytes of a call; the request is copied. */
export function encodeProduceCall(call: ProduceCall): Buffer {
  const writer = new WireWriter(call.request.length + FRAME_BYTES_MAX);
  writeOrderedProduceCall(writer, call);
  return writer.take();
}

/**
 * Reads a call strictly; its request shares memory with `bytes`. Throws a RefusalError
 * INVALID_REQUEST. It is written by hand, because a `strictDecoder` takes a third longer and this
 * runs for each small request.
 */
export function decodeProduceCall(bytes: Buffer): ProduceCall {
  const reader = new WireReader(bytes);
  let call = 0;
  let timeoutMs = 0;
  let request: Buffer | null = null;
  let seen = 0;
  try {
    while (!reader.done) {
      const at = reader.position;
      const tag = reader.varint();
      if (tag === varintTag(1)) call = reader.varint();
      else if (tag === varintTag(2)) timeoutMs = reader.varint();
      else if (tag === lengthTag(15)) request = reader.delimited();
      else throw new RangeError(`the field at byte ${at} is unknown or of another wire type`);
      const field = 1 << (tag >>> 3);
      if ((seen & field) !== 0) throw new RangeError(`the field at byte ${at} is given again`);
      seen |= field;
    }
    if (request === null) throw new RangeError('the request is missing');
  } catch (error) {
    throw invalidRequest('OrderedProduceCall', error);
  }
  return { call, timeoutMs, request };
}

/** The bytes of an answer. */
export function encodeProduceReply({ call, answer }: ProduceReply): Buffer {
  const refused = answer instanceof RefusalError;
  const writer = new WireWriter((refused ? answer.message : answer).length + FRAME_BYTES_MAX);
  if (!refused) writeOrderedProduceReply(writer, { call, response: answer });
  else {
    const { code, message, outcome, leaderAddress = '', refusedRun } = answer;
    const { name: limit = '', retryAfterMs = 0 } = answer.reached ?? {};
    const error = {
      code,
      message,
      notApplied: outcome === 'not-applied',
      leaderAddress,
      limit,
      retryAfterMs,
      retryable: ERRORS[code].retryable,
      refusedRuns: refusedRun === undefined ? [] : [refusedRun],
      firstReceipt: answer.firstReceipt ?? null,
    };
    writeOrderedProduceReply(writer, { call, error });
  }
  return writer.take();
}

/** Reads an answer. Throws a RangeError if the bytes are invalid. */
export function decodeProduceReply(bytes: Buffer): ProduceReply {
  const { call, response, error } = readOrderedProduceReply(new WireReader(bytes));
  if (error === null) return { call, answer: response ?? bytes.subarray(0, 0) };
  const { code, message, notApplied, leaderAddress, limit, retryAfterMs, refusedRuns } = error;
  const answer = new RefusalError(isErrorCode(code) ? code : 'INTERNAL', message, {
    outcome: notApplied ? 'not-applied' : 'unknown',
    leaderAddress: leaderAddress === '' ? undefined : leaderAddress,
    reached: limit === '' ? undefined : { name: limit, retryAfterMs },
    refusedRun: refusedRuns?.[0],
    firstReceipt: error.firstReceipt ?? undefined,
  });
  return { call, answer };
}
