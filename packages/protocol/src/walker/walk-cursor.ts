import { Buffer, isUtf8 } from 'node:buffer';
import { type ErrorCode, RefusalError } from '../errors.ts';
import { runAt } from './refused-run.ts';

/**
 * Details of a {@link WalkError}: the message, the value and the limit. The error's text has them
 * too.
 */
export interface WalkDetails {
  /**
   * Index of the message in the request, from 0; undefined if the error is outside of the messages.
   */
  readonly messageIndex?: number | undefined;
  readonly value?: number | undefined;
  readonly limit?: number | undefined;
  /** See {@link RefusalError.refusedRun}. */
  readonly refusedRun?: number | undefined;
}

/** The error for an invalid produce request. Nothing of the request was applied. */
export class WalkError extends RefusalError {
  readonly messageIndex: number | undefined;
  readonly value: number | undefined;
  readonly limit: number | undefined;

  constructor(code: ErrorCode, what: string, details: WalkDetails = {}) {
    const where = details.messageIndex === undefined ? 'request' : `message ${details.messageIndex}`;
    const value = details.value === undefined ? '' : `: ${details.value}`;
    const limit = details.limit === undefined ? '' : ` (limit ${details.limit})`;
    super(code, `${where}: ${what}${value}${limit}; nothing of the request was applied`, {
      refusedRun: details.refusedRun,
    });
    this.messageIndex = details.messageIndex;
    this.value = details.value;
    this.limit = details.limit;
  }
}

/** A position in a request's bytes and the strict reading of protobuf's primitives at it. */
export class WalkCursor {
  bytes: Buffer = Buffer.alloc(0);
  position = 0;
  /** Index of the message that is being read; -1 while the request's own fields are read. */
  messageIndex = -1;
  /** Index of the timer change that is being read, or -1. */
  timerIndex = -1;
  /** Index of the run whose id or sequence is being checked, or -1. */
  runIndex = -1;
  /** Most messages that the runs may have; 0 unless the bytes are an OrderedProduceRequest. */
  runMessagesMax = 0;

  /**
   * An error at the current position. Without `code` it is INVALID_MESSAGE inside a message,
   * INVALID_TIMER inside a timer change, and otherwise INVALID_REQUEST.
   */
  fail(what: string, value?: number, limit?: number, code?: ErrorCode): WalkError {
    const refusedRun = this.runMessagesMax === 0 ? undefined : runAt(this, this.runMessagesMax);
    if (this.timerIndex >= 0)
      return new WalkError(code ?? 'INVALID_TIMER', `timer ${this.timerIndex}: ${what}`, {
        value,
        limit,
        refusedRun,
      });
    const inside = this.messageIndex >= 0;
    return new WalkError(code ?? (inside ? 'INVALID_MESSAGE' : 'INVALID_REQUEST'), what, {
      messageIndex: inside ? this.messageIndex : undefined,
      value,
      limit,
      refusedRun,
    });
  }

  /** The error for bytes that end in the middle of a field. */
  cut(): WalkError {
    return this.fail('stops in the middle, after this many bytes', this.bytes.length);
  }

  /** Marks a singular field as seen. Throws if it was seen before. */
  once(seen: number, bit: number, name: string): number {
    if ((seen & bit) !== 0) throw this.fail(`field ${name} is given twice`);
    return seen | bit;
  }

  /** The error for an unexpected tag byte at `at`. `known` lists the fields that exist here. */
  unexpected(at: number, known: readonly number[]): WalkError {
    const tag = this.varint(at);
    const field = Math.floor(tag / 8);
    if (!known.includes(field)) return this.fail('unknown field', field);
    if (this.position > at + (tag < 0x80 ? 1 : 2))
      return this.fail('a tag is not in its shortest form; field', field);
    return this.fail(`wire type ${tag & 7} is wrong for field`, field);
  }

  /**
   * Reads the length at `from`, and moves `position` after it. The caller checks whether the
   * content is complete.
   */
  length(from: number): number {
    const first = this.bytes[from] as number;
    if (first < 0x80) {
      this.position = from + 1;
      return first;
    }
    const value = this.varint(from);
    if (this.bytes[this.position - 1] === 0) throw this.fail('a length is not in its shortest form', value);
    return value;
  }

  /**
   * Reads the varint at `from`, and moves `position` after it. Values above 2^53 are not exact, but
   * stay above 2^53.
   */
  varint(from: number): number {
    const { bytes } = this;
    let value = 0;
    let scale = 1;
    for (let position = from; position < from + 10; position++) {
      if (position >= bytes.length) throw this.cut();
      const byte = bytes[position] as number;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        this.position = position + 1;
        return value;
      }
      scale *= 128;
    }
    throw this.fail('a number is longer than 10 bytes');
  }

  /** Reads the varint at `position`. Throws if it is above `limit`. */
  number(name: string, limit: number): number {
    const value = this.varint(this.position);
    if (value > limit) throw this.fail(`${name} is too large`, value, limit);
    return value;
  }

  /**
   * Skips the 64-bit varint at `from`, which must end before `end`. Gives the position after it.
   */
  skipInt64(from: number, end: number, name: string): number {
    for (let position = from; position < from + 10; position++) {
      if (position >= end) throw this.fail(`field ${name} runs over the end of its message`);
      const byte = this.bytes[position] as number;
      if (byte >= 0x80) continue;
      if (position === from + 9 && byte > 1) break;
      return position + 1;
    }
    throw this.fail(`field ${name} has more than 64 bits`);
  }

  /** Reads a string field of the request itself at `position`, after its tag. */
  string(name: string): string {
    const length = this.length(this.position);
    const end = this.position + length;
    if (end > this.bytes.length) throw this.cut();
    const content = this.bytes.subarray(this.position, end);
    if (!isUtf8(content)) throw this.fail(`field ${name} is not UTF-8`);
    this.position = end;
    return content.toString('utf8');
  }

  /**
   * Reads values of a repeated number at `position`, after the tag: a packed array if `packed`,
   * otherwise a single value.
   */
  repeated(packed: boolean, name: string, limit: number, countMax: number, into: number[]): void {
    let end = this.position + 1; // a single value: the loop runs once
    if (packed) {
      const length = this.length(this.position);
      end = this.position + length;
      if (end > this.bytes.length) throw this.cut();
    }
    while (this.position < end) {
      if (into.length === countMax) {
        throw this.fail(
          `${name} has more values than a request may have messages`,
          undefined,
          countMax,
          'BATCH_TOO_LARGE',
        );
      }
      into.push(this.number(name, limit));
      if (!packed) return;
    }
    if (this.position > end) throw this.fail(`${name} runs over its length`);
  }
}
