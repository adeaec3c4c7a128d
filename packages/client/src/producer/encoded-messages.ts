import { Buffer } from 'node:buffer';
import {
  encodeMessage,
  messageSize,
  varintSize,
  WireWriter,
  writeOrderedProduceRequest,
} from '@seriatim/protocol';
import type { MessageInput } from '../contracts/message-input.ts';

const NO_BYTES: Buffer = Buffer.alloc(0);
const NO_WORDS: DataView = new DataView(new ArrayBuffer(0));
/** The tag of a request's field `messages`. */
const TAG_MESSAGES = 0x7a;
/** The tag of a message's field `message_group`. */
const TAG_GROUP = 0x1a;
/** More than the bytes of a message's tag and length. */
const FRAMING_BYTES = 8;
/** More than the bytes of a TimerChange without its group, name and message. */
const TIMER_FRAMING_BYTES = 32;
/** The most bytes of an id's tag and length. */
const ID_FRAMING_BYTES = 3;
/** Up to this size, a loop copies faster than a call into the runtime. */
const LOOP_BYTES_MAX = 256;
/** Buffers from this size on are used again: new memory costs more than the copy into it. */
const REUSED_BYTES_MIN = 16 * 1024;
/** Maximum bytes that all producers of the process keep for their next calls. */
const SPARE_BYTES_MAX = 16 * 1024 * 1024;

/** Unused buffers by their size, which is a power of two. */
const spare = new Map<number, Buffer[]>();
let spareBytes = 0;

/** The timer changes of one message. */
export interface EncodedTimers {
  /** Fields `timers` of a request. They may stand between its messages. */
  readonly bytes: Buffer;
  readonly count: number;
  /** False if they only cancel. */
  readonly sets: boolean;
  readonly timersOnly: boolean;
}

/**
 * The producer's own copy of the messages of a call, taken before the call returns. The groups are
 * left out of the bytes, because a lane encodes its group only once.
 */
export class EncodedMessages {
  /** The group of each message. */
  readonly groups: string[];
  /** By the index of their message. Null if no message has timers. */
  timers: Map<number, EncodedTimers> | null = null;
  /** Start and end of each message's fields in the writer. */
  readonly #bounds: number[];
  readonly #writer = new MessageWriter(0);
  /**
   * The messages with a time stamp below 0 or from 2^53 on. Their group comes before that field,
   * as earlier releases wrote it. Null if there are none.
   */
  #groupFirst: Set<number> | null = null;
  #count = 0;

  /** Add at least `count` messages. It has space for them and their `bytes`, and grows for more. */
  constructor(count: number, bytes: number) {
    this.groups = new Array<string>(count);
    this.#bounds = new Array<number>(2 * count);
    this.#writer.bytes = takeBuffer(bytes + (count + 2) * FRAMING_BYTES);
  }

  /** `size` comes from `messageSize`, without the group. */
  add(message: MessageInput, size: number): void {
    const writer = this.#writer;
    const { bytes, length } = writer;
    const needed = length + size + 2 * FRAMING_BYTES;
    if (needed > bytes.length) {
      writer.bytes = takeBuffer(Math.max(needed, 2 * bytes.length));
      bytes.copy(writer.bytes, 0, 0, length);
      keepBuffer(bytes);
    }
    encodeMessage(writer, message, NO_BYTES, size);
    const index = this.#count++;
    this.#bounds[2 * index] = writer.length - size;
    this.#bounds[2 * index + 1] = writer.length;
    this.groups[index] = message.group as string;
    const { producerTimestamp = 0 } = message;
    if (producerTimestamp < 0 || producerTimestamp > Number.MAX_SAFE_INTEGER) {
      this.#groupFirst ??= new Set();
      this.#groupFirst.add(index);
    }
    if (message.timers === undefined) return;
    this.timers ??= new Map();
    this.timers.set(index, encodeTimers(message));
  }

  /** Gives the memory away. Call it when all messages are settled. */
  release(): void {
    keepBuffer(this.#writer.bytes);
    this.#writer.clear();
    this.timers = null;
  }

  /** Bytes of the message at `index`, with its group. */
  size(index: number, group: EncodedGroup): number {
    return this.#sizeWithoutGroup(index) + 1 + varintSize(group.length) + group.length;
  }

  /** Appends the message at `index` to a request. */
  copy(index: number, group: EncodedGroup, request: MessageWriter): void {
    const start = this.#bounds[2 * index] as number;
    const size = this.#sizeWithoutGroup(index);
    const total = this.size(index, group);
    request.reserve(total + 2 * FRAMING_BYTES);
    request.u8(TAG_MESSAGES).varint(total);
    const isGroupFirst = this.#groupFirst?.has(index) === true;
    if (isGroupFirst) writeGroup(group, request);
    if (size > LOOP_BYTES_MAX) request.raw(this.#writer.bytes, start, start + size);
    else {
      const source = this.#writer.words;
      const { words: target, length } = request;
      // This copies up to 3 bytes too many. Both sides have space for them.
      for (let at = 0; at < size; at += 4)
        target.setInt32(length + at, source.getInt32(start + at, true), true);
      request.length += size;
    }
    if (!isGroupFirst) writeGroup(group, request);
  }

  #sizeWithoutGroup(index: number): number {
    return (this.#bounds[2 * index + 1] as number) - (this.#bounds[2 * index] as number);
  }
}

/** The request must have space for the field. */
function writeGroup(group: EncodedGroup, request: MessageWriter): void {
  const { bytes, length: start } = request.u8(TAG_GROUP).varint(group.length);
  for (let at = 0; at < group.length; at++) bytes[start + at] = group.charCodeAt(at);
  request.length += group.length;
}

/** At least the bytes that the id of a run takes in a request. */
export const idBytes = (id: string | undefined): number =>
  id === undefined ? 0 : ID_FRAMING_BYTES + Buffer.byteLength(id);

/** At least the bytes that the timers of a message take in a request. */
export function timerBytes({ group, timers }: MessageInput): number {
  if (timers === undefined) return 0;
  let bytes =
    timers.length * (TIMER_FRAMING_BYTES + (typeof group === 'string' ? Buffer.byteLength(group) : 0));
  for (const { name, content } of timers)
    bytes += Buffer.byteLength(name) + (content === undefined ? 0 : messageSize(content, 0));
  return bytes;
}

function encodeTimers(message: MessageInput): EncodedTimers {
  const { group = '', timers: changes = [], timersOnly = false } = message;
  const timers = changes.map(({ name, afterMs = 0, atMs = 0, content }) => {
    if (content === undefined) return { group, name, timersOnly, cancel: true };
    const size = messageSize(content, 0);
    const field = new WireWriter(size + 2 * FRAMING_BYTES);
    encodeMessage(field, content, NO_BYTES, size);
    return { group, name, timersOnly, afterMs, atMs, message: field.take().subarray(1 + varintSize(size)) };
  });
  const writer = new WireWriter(timerBytes(message));
  writeOrderedProduceRequest(writer, { timers });
  return { bytes: writer.take(), count: timers.length, sets: timers.some((one) => !one.cancel), timersOnly };
}

/**
 * A group's name in UTF-8, with one character for each byte. A lane lives long, and a small Buffer
 * in it would keep a slab of Node's pool in memory.
 */
export type EncodedGroup = string & { readonly brand: 'EncodedGroup' };

/** An ASCII name is its own encoding, and takes no further memory. */
export function encodeGroup(group: string): EncodedGroup {
  const isAscii = Buffer.byteLength(group) === group.length;
  return (isAscii ? group : Buffer.from(group).toString('latin1')) as EncodedGroup;
}

/** Holds encoded messages: those of a call, or a request. */
export class MessageWriter extends WireWriter {
  #viewed: Buffer = NO_BYTES;
  #words: DataView = NO_WORDS;

  /** The same memory as `bytes`, to copy four bytes at once. */
  get words(): DataView {
    const { bytes } = this;
    if (this.#viewed !== bytes) {
      this.#viewed = bytes;
      this.#words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    }
    return this.#words;
  }

  /** Lets go of the memory. */
  clear(): void {
    this.bytes = NO_BYTES;
    this.#viewed = NO_BYTES;
    this.#words = NO_WORDS;
  }
}

function takeBuffer(bytes: number): Buffer {
  if (bytes < REUSED_BYTES_MIN || bytes > SPARE_BYTES_MAX) return Buffer.allocUnsafe(bytes);
  const size = 2 ** Math.ceil(Math.log2(bytes));
  const buffer = spare.get(size)?.pop();
  if (buffer === undefined) return Buffer.allocUnsafe(size);
  spareBytes -= size;
  return buffer;
}

function keepBuffer(buffer: Buffer): void {
  const size = buffer.length;
  if (size < REUSED_BYTES_MIN || size > SPARE_BYTES_MAX) return;
  // The sizes of calls have changed if the limit is reached, so the old buffers go.
  if (spareBytes + size > SPARE_BYTES_MAX) {
    spare.clear();
    spareBytes = 0;
  }
  spareBytes += size;
  if (spare.get(size)?.push(buffer) === undefined) spare.set(size, [buffer]);
}
