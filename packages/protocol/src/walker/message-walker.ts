/**
 * Strict validator of produce requests. The broker stores valid messages byte for byte and sends
 * them to every consumer. So one message that a strict parser refuses would make whole responses
 * unreadable.
 *
 * The walker accepts only known fields, singular fields at most once, correct wire types, tags and
 * lengths in their shortest form, lengths inside the message, and UTF-8 text. It allocates memory
 * per request, not per message.
 */
import { type Buffer, isUtf8 } from 'node:buffer';
import type { TimerChange } from '../generated/api.ts';
import { DEFAULT_LIMITS, type ProduceLimits, SEND_ID_BYTES_MAX } from '../limits.ts';
import { TIMER_HEADERS_MAX } from '../timers.ts';
import { checkParts, noParts, type WalkedParts } from './run-parts.ts';
import { checkTimerValues, walkTimer } from './timer-walker.ts';
import { WalkCursor } from './walk-cursor.ts';

export { type WalkDetails, WalkError } from './walk-cursor.ts';

/**
 * Positions of the messages in a request, in columns: one row per message, in the request's order.
 */
export interface WalkedMessages {
  /** The request's bytes, to which all positions refer. */
  readonly buffer: Buffer;
  readonly count: number;
  /** Where each message's tag byte (0x7a) is. */
  readonly starts: Uint32Array;
  /**
   * Position after each message's last byte. The broker stores `[start, end)`: tag, length and
   * content.
   */
  readonly ends: Uint32Array;
  /** Where each message's group name is. Start and end are equal if there is no group. */
  readonly groupStarts: Uint32Array;
  readonly groupEnds: Uint32Array;
}

/** A checked OrderedProduceRequest. Every message has a group. */
export interface WalkedOrderedProduce extends WalkedMessages {
  readonly topic: string;
  /** 0: not idempotent; then there are runs only with ids. */
  readonly producerId: number;
  readonly producerEpoch: number;
  /**
   * Number of messages in each run, at least 1. Their sum is `count`. All messages of a run have
   * the same group.
   */
  readonly runLengths: readonly number[];
  /** Producer's sequence of each run's first message, from 1. Empty without a producer. */
  readonly runSequences: readonly number[];
  /** Empty, or one value per run: the group sequence that its first message must get; 0: any. */
  readonly runExpectedSequences: readonly number[];
  /** Left out, or start and end of each run's id. They are equal for a run without an id. */
  readonly runIdBounds?: readonly number[] | undefined;
  /** Left out, or one value per run: for a retry, milliseconds since its first attempt; else 0. */
  readonly runAgesMs?: readonly number[] | undefined;
  /** How long the node may hold the request back. Left out or 0: not at all. */
  readonly waitMs?: number | undefined;
  /** True: the request has no messages, and only ends the waits of its producer. */
  readonly stopWaiting?: boolean | undefined;
  /** The instance of a named producer whose fence refuses the request too. */
  readonly guard?: { readonly producerId: number; readonly epoch: number } | undefined;
  /** Left out if the request gives no parts. */
  readonly parts?: WalkedParts | undefined;
  /** Left out if there are none. The router checks that they fit the messages. */
  readonly timers?: readonly TimerChange[] | undefined;
  /** For each timer change, how many messages precede it in the request. */
  readonly timerPlaces?: readonly number[] | undefined;
}

/** A checked ProduceRequest. No message has a group. */
export interface WalkedProduce extends WalkedMessages {
  readonly topic: string;
  readonly partition: number;
}

// Tag bytes: field number << 3 | wire type (0 varint, 2 length-delimited).
const TAG_FIELD_1 = 0x0a;
const TAG_FIELD_2 = 0x12;
const TAG_FIELD_3 = 0x1a;
const TAG_FIELD_5 = 0x2a;
const TAG_TIMESTAMP = 0x20;
const TAG_MESSAGES = 0x7a;

const ORDERED_PRODUCE_FIELDS: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17];
const PRODUCE_FIELDS: readonly number[] = [1, 2, 15];
const MESSAGE_FIELDS: readonly number[] = [1, 2, 3, 4, 5];
const HEADER_FIELDS: readonly number[] = [1, 2];

const UINT32_MAX = 0xffff_ffff;
/** Number of values in a row: start, end, group start, group end. */
const COLUMNS = 4;
const ROWS_AT_FIRST = 1024;

/**
 * Checks one request after another. It is synchronous and not re-entrant, so a node needs only one.
 */
export class MessageWalker {
  readonly #limits: ProduceLimits;
  readonly #at: WalkCursor = new WalkCursor();
  #count = 0;
  #groupWanted = false;
  #rows: Uint32Array = new Uint32Array(ROWS_AT_FIRST * COLUMNS);

  constructor(limits: ProduceLimits = DEFAULT_LIMITS) {
    this.#limits = limits;
  }

  /**
   * Checks an OrderedProduceRequest. Throws a WalkError that names the message, the value and the
   * limit.
   */
  orderedProduce(bytes: Buffer): WalkedOrderedProduce {
    this.#begin(bytes, true);
    const at = this.#at;
    const countMax = this.#limits.requestMessagesMax;
    at.runMessagesMax = countMax;
    const runLengths: number[] = [];
    const runSequences: number[] = [];
    const runExpectedSequences: number[] = [];
    let topic = '';
    let timers: TimerChange[] | undefined;
    let timerPlaces: number[] | undefined;
    let runIdBounds: number[] | undefined;
    let runAgesMs: number[] | undefined;
    let parts: WalkedParts | undefined;
    let waitMs: number | undefined;
    let stopWaiting: boolean | undefined;
    let producerId = 0;
    let producerEpoch = 0;
    let guardProducerId = 0;
    let guardEpoch = 0;
    let seen = 0;
    while (at.position < bytes.length) {
      const start = at.position;
      const tag = bytes[start] as number;
      if (tag === TAG_MESSAGES) {
        this.#messages(bytes);
        continue;
      }
      at.position++;
      if (tag === 0x0a) {
        seen = at.once(seen, 1, 'topic');
        topic = at.string('topic');
      } else if (tag === 0x10) {
        seen = at.once(seen, 2, 'producer_id');
        producerId = at.number('producer_id', Number.MAX_SAFE_INTEGER);
      } else if (tag === 0x18) {
        seen = at.once(seen, 4, 'producer_epoch');
        producerEpoch = at.number('producer_epoch', UINT32_MAX);
      } else if (tag === 0x22 || tag === 0x20) {
        at.repeated(tag === 0x22, 'run_lengths', UINT32_MAX, countMax, runLengths);
      } else if (tag === 0x2a || tag === 0x28) {
        at.repeated(tag === 0x2a, 'run_sequences', Number.MAX_SAFE_INTEGER, countMax, runSequences);
      } else if (tag === 0x32 || tag === 0x30) {
        const name = 'run_expected_sequences';
        at.repeated(tag === 0x32, name, Number.MAX_SAFE_INTEGER, countMax, runExpectedSequences);
      } else if (tag === 0x3a) {
        timers ??= [];
        timerPlaces ??= [];
        timerPlaces.push(this.#count);
        timers.push(this.#timer(bytes, timers.length));
      } else if (tag === 0x42) {
        runIdBounds ??= [];
        this.#id(bytes, 'run_ids', runIdBounds);
      } else if (tag === 0x4a || tag === 0x48) {
        runAgesMs ??= [];
        at.repeated(tag === 0x4a, 'run_ages_ms', Number.MAX_SAFE_INTEGER, countMax, runAgesMs);
      } else if (tag === 0x52 || tag === 0x50) {
        parts ??= noParts();
        at.repeated(tag === 0x52, 'run_parts', UINT32_MAX, countMax, parts.counts);
      } else if (tag === 0x5a || tag === 0x58) {
        parts ??= noParts();
        at.repeated(tag === 0x5a, 'part_lengths', UINT32_MAX, countMax, parts.lengths);
      } else if (tag === 0x62) {
        parts ??= noParts();
        this.#id(bytes, 'part_ids', parts.idBounds);
      } else if (tag === 0x68) {
        seen = at.once(seen, 8, 'wait_ms');
        waitMs = at.number('wait_ms', UINT32_MAX);
      } else if (tag === 0x70) {
        seen = at.once(seen, 16, 'stop_waiting');
        stopWaiting = at.number('stop_waiting', 1) === 1;
      } else if (tag === 0x80 && bytes[at.position] === 1) {
        // From field 16 on, a tag has two bytes.
        at.position++;
        seen = at.once(seen, 32, 'guard_producer_id');
        guardProducerId = at.number('guard_producer_id', Number.MAX_SAFE_INTEGER);
      } else if (tag === 0x88 && bytes[at.position] === 1) {
        at.position++;
        seen = at.once(seen, 64, 'guard_epoch');
        guardEpoch = at.number('guard_epoch', UINT32_MAX);
      } else throw at.unexpected(start, ORDERED_PRODUCE_FIELDS);
    }
    if ((guardProducerId === 0) !== (guardEpoch === 0))
      throw at.fail('give both guard_producer_id and guard_epoch, or neither');
    if (stopWaiting && (producerId === 0 || this.#count > 0 || timers !== undefined))
      throw at.fail('stop_waiting needs a producer_id, and allows no messages and no timers');
    // Field by field: spreading objects costs more than walking a small request.
    const { count, starts, ends, groupStarts, groupEnds } = this.#finish(bytes, stopWaiting);
    const walked = {
      buffer: bytes,
      count,
      starts,
      ends,
      groupStarts,
      groupEnds,
      topic,
      producerId,
      producerEpoch,
      runLengths,
      runSequences,
      runExpectedSequences,
      runIdBounds,
      runAgesMs,
      waitMs,
      stopWaiting,
      guard: guardProducerId === 0 ? undefined : { producerId: guardProducerId, epoch: guardEpoch },
      // Some encoders write a packed field that has no values.
      parts: parts?.counts.length || parts?.lengths.length || parts?.idBounds.length ? parts : undefined,
      timers,
      timerPlaces,
    };
    this.#checkRuns(walked);
    if (walked.parts !== undefined) checkParts(at, walked.parts, walked);
    return walked;
  }

  /**
   * Checks a ProduceRequest. Throws a WalkError that names the message, the value and the limit.
   */
  produce(bytes: Buffer): WalkedProduce {
    this.#begin(bytes, false);
    const at = this.#at;
    let topic = '';
    let partition = 0;
    let seen = 0;
    while (at.position < bytes.length) {
      const start = at.position;
      const tag = bytes[start] as number;
      if (tag === TAG_MESSAGES) {
        this.#messages(bytes);
        continue;
      }
      at.position++;
      if (tag === 0x0a) {
        seen = at.once(seen, 1, 'topic');
        topic = at.string('topic');
      } else if (tag === 0x10) {
        seen = at.once(seen, 2, 'partition');
        partition = at.number('partition', UINT32_MAX);
      } else throw at.unexpected(start, PRODUCE_FIELDS);
    }
    return { ...this.#finish(bytes), topic, partition };
  }

  /** Checks one Message without tag and length, and returns its group. Throws a WalkError. */
  groupOf(message: Buffer): string {
    this.#begin(message, true);
    this.#at.messageIndex = 0;
    const limit = this.#limits.messageBytesMax;
    if (message.length > limit)
      throw this.#at.fail('too many bytes', message.length, limit, 'MESSAGE_TOO_LARGE');
    this.#message(message, 0, 0, message.length);
    return message.toString('utf8', this.#rows[2], this.#rows[3]);
  }

  /** Checks a timer change that is already decoded. Throws a WalkError. */
  checkTimer(change: TimerChange): void {
    const { message } = change;
    if (message !== null) this.#begin(message, false);
    this.#at.timerIndex = 0;
    checkTimerValues(this.#at, change);
    if (message !== null) this.#message(message, 0, 0, message.length);
  }

  #begin(bytes: Buffer, groupWanted: boolean): void {
    this.#at.bytes = bytes;
    this.#at.position = 0;
    this.#at.messageIndex = -1;
    this.#at.timerIndex = -1;
    this.#at.runIndex = -1;
    this.#at.runMessagesMax = 0;
    this.#count = 0;
    this.#groupWanted = groupWanted;
    const limit = this.#limits.requestBytesMax;
    if (bytes.length > limit) throw this.#at.fail('too many bytes', bytes.length, limit, 'BATCH_TOO_LARGE');
  }

  /** Copies the columns, because the caller keeps them while the walker checks the next request. */
  #finish(bytes: Buffer, mayBeEmpty = false): WalkedMessages {
    const count = this.#count;
    if (count === 0 && !mayBeEmpty) throw this.#at.fail('no messages; at least 1 is needed');
    const starts = new Uint32Array(count);
    const ends = new Uint32Array(count);
    const groupStarts = new Uint32Array(count);
    const groupEnds = new Uint32Array(count);
    const rows = this.#rows;
    for (let index = 0, row = 0; index < count; index++, row += COLUMNS) {
      starts[index] = rows[row] as number;
      ends[index] = rows[row + 1] as number;
      groupStarts[index] = rows[row + 2] as number;
      groupEnds[index] = rows[row + 3] as number;
    }
    return { buffer: bytes, count, starts, ends, groupStarts, groupEnds };
  }

  /** Checks a series of adjacent messages. In almost every request, these are all its messages. */
  #messages(bytes: Buffer): void {
    const at = this.#at;
    const total = bytes.length;
    const { messageBytesMax, requestMessagesMax } = this.#limits;
    let position = at.position;
    while (position < total && bytes[position] === TAG_MESSAGES) {
      if (this.#count === requestMessagesMax) {
        at.messageIndex = -1;
        // The walker stops at the first message over the limit, so the total is not known.
        throw at.fail(
          'too many messages, at least',
          requestMessagesMax + 1,
          requestMessagesMax,
          'BATCH_TOO_LARGE',
        );
      }
      at.messageIndex = this.#count;
      const start = position;
      const length = at.length(position + 1);
      position = at.position;
      // This check comes first: if a message is too long, its length is the more useful error.
      if (length > messageBytesMax) {
        throw at.fail('too many bytes', length, messageBytesMax, 'MESSAGE_TOO_LARGE');
      }
      if (position + length > total) throw at.cut();
      this.#message(bytes, start, position, position + length);
      position += length;
    }
    at.messageIndex = -1;
    at.position = position;
  }

  #id(bytes: Buffer, field: 'run_ids' | 'part_ids', bounds: number[]): void {
    const at = this.#at;
    const index = bounds.length / 2;
    const limit = this.#limits.requestMessagesMax;
    if (index === limit) throw at.fail(`too many ${field}, at least`, limit + 1, limit, 'BATCH_TOO_LARGE');
    if (field === 'run_ids') at.runIndex = index;
    const length = at.length(at.position);
    const start = at.position;
    at.position += length;
    if (length > SEND_ID_BYTES_MAX)
      throw at.fail(`id ${index} has too many bytes`, length, SEND_ID_BYTES_MAX);
    if (at.position > bytes.length) throw at.cut();
    if (!isText(bytes, start, at.position)) throw at.fail(`id ${index} is not UTF-8`);
    bounds.push(start, at.position);
    at.runIndex = -1;
  }

  #timer(bytes: Buffer, index: number): TimerChange {
    const at = this.#at;
    const limit = this.#limits.requestMessagesMax;
    if (index === limit)
      throw at.fail('too many timer changes, at least', limit + 1, limit, 'BATCH_TOO_LARGE');
    at.timerIndex = index;
    const change = walkTimer(at, (from, end) => this.#message(bytes, from, from, end));
    at.timerIndex = -1;
    return change;
  }

  #message(bytes: Buffer, start: number, from: number, end: number): void {
    const at = this.#at;
    let position = from;
    let seen = 0;
    let headers = 0;
    let groupStart = 0;
    let groupEnd = 0;
    while (position < end) {
      const tag = bytes[position] as number;
      if (tag === TAG_TIMESTAMP) {
        seen = at.once(seen, 8, 'producer_timestamp_ms');
        position = at.skipInt64(position + 1, end, 'producer_timestamp_ms');
        continue;
      }
      if (tag !== TAG_FIELD_2 && tag !== TAG_FIELD_3 && tag !== TAG_FIELD_1 && tag !== TAG_FIELD_5) {
        throw at.unexpected(position, MESSAGE_FIELDS);
      }
      const length = at.length(position + 1);
      position = at.position;
      const fieldEnd = position + length;
      if (fieldEnd > end)
        throw at.fail('a field runs over the end of its message; excess bytes', fieldEnd - end);
      if (tag === TAG_FIELD_2) seen = at.once(seen, 2, 'value');
      else if (tag === TAG_FIELD_3) {
        seen = at.once(seen, 4, 'message_group');
        groupStart = position;
        groupEnd = fieldEnd;
      } else if (tag === TAG_FIELD_1) seen = at.once(seen, 1, 'key');
      else this.#header(bytes, position, fieldEnd, ++headers);
      position = fieldEnd;
    }
    if (at.timerIndex >= 0) {
      if ((seen & 4) !== 0)
        throw at.fail("the message must have no message_group; it gets the timer's group");
      if (headers > TIMER_HEADERS_MAX) throw at.fail('too many headers', headers, TIMER_HEADERS_MAX);
      return;
    }
    if (this.#groupWanted) this.#checkGroup(bytes, groupStart, groupEnd);
    else if (groupEnd > groupStart) {
      const bytesOfGroup = groupEnd - groupStart;
      throw at.fail(
        'Produce takes no message group; use OrderedProduce. Bytes of the group',
        bytesOfGroup,
        0,
        'GROUP_NOT_ALLOWED',
      );
    }
    this.#push(start, end, groupStart, groupEnd);
  }

  #push(start: number, end: number, groupStart: number, groupEnd: number): void {
    const row = this.#count++ * COLUMNS;
    if (row === this.#rows.length) {
      const grown = new Uint32Array(row * 2);
      grown.set(this.#rows);
      this.#rows = grown;
    }
    const rows = this.#rows;
    rows[row] = start;
    rows[row + 1] = end;
    rows[row + 2] = groupStart;
    rows[row + 3] = groupEnd;
  }

  #checkGroup(bytes: Buffer, start: number, end: number): void {
    const length = end - start;
    const limit = this.#limits.groupBytesMax;
    if (length === 0) {
      throw this.#at.fail('the message group is empty; it needs 1 byte or more', 0, limit, 'INVALID_GROUP');
    }
    if (length > limit) {
      throw this.#at.fail('the message group has too many bytes', length, limit, 'INVALID_GROUP');
    }
    if (!isText(bytes, start, end))
      throw this.#at.fail('the message group is not UTF-8', undefined, undefined, 'INVALID_GROUP');
  }

  #header(bytes: Buffer, from: number, end: number, number: number): void {
    const at = this.#at;
    const { headersMax, headerNameBytesMax } = this.#limits;
    if (number > headersMax) throw at.fail('too many headers', number, headersMax);
    let position = from;
    let seen = 0;
    let nameBytes = 0;
    while (position < end) {
      const tag = bytes[position] as number;
      if (tag !== TAG_FIELD_1 && tag !== TAG_FIELD_2) throw at.unexpected(position, HEADER_FIELDS);
      const length = at.length(position + 1);
      position = at.position;
      const fieldEnd = position + length;
      if (fieldEnd > end)
        throw at.fail('a header field runs over the end of its header; excess bytes', fieldEnd - end);
      if (tag === TAG_FIELD_2) seen = at.once(seen, 2, 'headers.value');
      else {
        seen = at.once(seen, 1, 'headers.name');
        nameBytes = length;
        if (!isUtf8(bytes.subarray(position, fieldEnd))) throw at.fail('a header name is not UTF-8');
      }
      position = fieldEnd;
    }
    if (nameBytes === 0) throw at.fail('a header name is empty; it needs 1 byte or more');
    if (nameBytes > headerNameBytesMax) {
      throw at.fail('a header name has too many bytes', nameBytes, headerNameBytesMax);
    }
  }

  /**
   * Checks that the runs of a request cover its messages exactly, and that each run has one group.
   * The router checks that no group has two runs.
   */
  #checkRuns(walked: WalkedOrderedProduce): void {
    const at = this.#at;
    const { count, producerId, runLengths, runSequences, runExpectedSequences, runIdBounds } = walked;
    const runs = runLengths.length;
    const hasOnlyIds = producerId === 0 && runIdBounds !== undefined;
    if (runIdBounds !== undefined && runIdBounds.length !== 2 * runs) {
      throw at.fail(`run_ids has ${runIdBounds.length / 2} values, run_lengths`, runs);
    }
    if (hasOnlyIds && runSequences.length > 0) throw at.fail('run_sequences need a producer_id');
    if (!hasOnlyIds && runSequences.length !== runs) {
      throw at.fail(`run_sequences has ${runSequences.length} values, run_lengths`, runs);
    }
    if (runExpectedSequences.length > 0 && runExpectedSequences.length !== runs) {
      const expected = runExpectedSequences.length;
      throw at.fail(`run_expected_sequences has ${expected} values, run_lengths`, runs);
    }
    const ages = walked.runAgesMs?.length ?? 0;
    if (ages > 0 && ages !== runs) throw at.fail(`run_ages_ms has ${ages} values, run_lengths`, runs);
    if (producerId === 0 && !hasOnlyIds) {
      if (runs > 0) throw at.fail('runs need a producer_id; runs given', runs);
      return;
    }
    if (!hasOnlyIds && walked.producerEpoch === 0) throw at.fail('producer_epoch is 0; epochs start at 1');
    let first = 0;
    for (let run = 0; run < runs; run++) {
      const length = runLengths[run] as number;
      if (length === 0) throw at.fail('a run has no messages; its index', run);
      if (runSequences[run] === 0) {
        at.runIndex = run;
        throw at.fail('run_sequences start at 1; 0 is at index', run);
      }
      if (first + length > count)
        throw at.fail('the sum of run_lengths is above the number of messages', first + length, count);
      for (let index = first + 1; index < first + length; index++) {
        if (sameGroup(walked, first, index)) continue;
        at.messageIndex = index;
        throw at.fail(
          'its group differs from the one of its run; index of the run',
          run,
          undefined,
          'INVALID_REQUEST',
        );
      }
      first += length;
    }
    if (first !== count)
      throw at.fail('the sum of run_lengths is below the number of messages', first, count);
  }
}

function isText(bytes: Buffer, start: number, end: number): boolean {
  // Most names are ASCII, and this loop checks them faster than isUtf8 does.
  for (let position = start; position < end; position++) {
    if ((bytes[position] as number) > 0x7f) return isUtf8(bytes.subarray(start, end));
  }
  return true;
}

function sameGroup(walked: WalkedMessages, one: number, other: number): boolean {
  const { buffer, groupStarts, groupEnds } = walked;
  const first = groupStarts[one] as number;
  const second = groupStarts[other] as number;
  const length = (groupEnds[one] as number) - first;
  if (length !== (groupEnds[other] as number) - second) return false;
  for (let index = 0; index < length; index++) {
    if (buffer[first + index] !== buffer[second + index]) return false;
  }
  return true;
}
