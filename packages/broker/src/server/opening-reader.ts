/// <reference path="./hpack.d.ts" />
import { DecodeError } from '@seriatim/bytes';
import hpack from 'hpack.js';

const TABLE = { table: { maxSize: 4_096 } };

/** Frame types and flags of HTTP/2 (RFC 9113). */
const [HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, CONTINUATION] = [1, 3, 4, 6, 7, 9];
const [ACK, END_STREAM, END_HEADERS, PADDED, PRIORITY] = [1, 1, 4, 8, 32];
const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
const HEAD_BYTES = 9;
const PRIORITY_BYTES = 5;
const PING_BYTES = 8;
/** Encoded headers of one call. One full frame has this size, so a longer block shows at once. */
export const HEADER_BYTES_MAX: number = 16 * 1024;
/** Flow control lets a client send 64 KiB of requests ahead; the rest is for their headers. */
const BYTES_MAX: number = 256 * 1024;

/** What the server says first. Clients wait for it before they make a call. */
export const EMPTY_SETTINGS: Buffer = frame(SETTINGS, 0, 0, Buffer.alloc(0));

/** A call whose headers have arrived. */
export interface OpeningCall {
  readonly stream: number;
  /** Null if they are too long. No later call can be read then. */
  readonly headers: ReadonlyMap<string, string> | null;
  /** Index of the last frame of its headers. */
  readonly at: number;
}

/** Reads the beginning of an HTTP/2 connection, and finds the headers of its calls. */
export class OpeningReader {
  /** The client has acknowledged {@link EMPTY_SETTINGS}. */
  isAcknowledged = false;
  readonly #kept: Buffer[] = [];
  readonly #decompressor = hpack.decompressor.create(TABLE);
  /** Index of the first kept frame that {@link nextCall} has not read. The preface is no frame. */
  #next = 1;
  #fragments: Buffer[] = [];
  #fragmentBytes = 0;
  /** Ids of the streams of the last call that was found, and of the last that was refused. */
  #found = 0;
  #refused = 0;
  #rest: Buffer = Buffer.alloc(0);
  #bytes = 0;

  /** Returns the answers to pings. Throws a DecodeError. */
  push(chunk: Buffer): Buffer {
    this.#bytes += chunk.length;
    if (this.#bytes > BYTES_MAX) throw new DecodeError('too many bytes before the first call');
    this.#rest = Buffer.concat([this.#rest, chunk]);
    if (this.#kept.length === 0 && this.#rest.length >= PREFACE.length) {
      if (!this.#take(PREFACE.length).equals(PREFACE)) throw new DecodeError('not HTTP/2');
      this.#kept.push(PREFACE);
    }
    const answers: Buffer[] = [];
    while (this.#kept.length > 0 && this.#rest.length >= HEAD_BYTES) {
      const length = HEAD_BYTES + this.#rest.readUIntBE(0, 3);
      if (length > this.#rest.length) break;
      const bytes = this.#take(length);
      const [type, flags] = [bytes.readUInt8(3), bytes.readUInt8(4)];
      if (type === PING && flags === 0 && length === HEAD_BYTES + PING_BYTES)
        answers.push(frame(PING, ACK, 0, bytes.subarray(HEAD_BYTES)));
      else if (type === SETTINGS && flags === ACK) this.isAcknowledged = true;
      else this.#kept.push(bytes);
    }
    return Buffer.concat(answers);
  }

  /** The next call; null if none has arrived. Throws a DecodeError. */
  nextCall(): OpeningCall | null {
    while (this.#next < this.#kept.length) {
      const at = this.#next++;
      const bytes = this.#kept[at] as Buffer;
      const [type, flags] = [bytes.readUInt8(3), bytes.readUInt8(4)];
      if (type !== HEADERS && type !== CONTINUATION) continue;
      const stream = bytes.readUInt32BE(5);
      this.#addFragment(bytes.subarray(HEAD_BYTES), flags);
      const isComplete = (flags & END_HEADERS) !== 0;
      if (this.#fragmentBytes + (isComplete ? 0 : 1) > HEADER_BYTES_MAX) return { stream, headers: null, at };
      if (!isComplete) continue;
      const headers = this.#decode();
      // Trailers of an earlier call only change the table of the decompressor.
      if (stream <= this.#found) continue;
      this.#found = stream;
      return { stream, headers, at };
    }
    return null;
  }

  /** What the client has sent, without the frames that were meant for this reader. */
  replay(): Buffer {
    return Buffer.concat([...this.#kept, this.#rest]);
  }

  /** The frame that answers a call. The replay resets the call, so it gets no second answer. */
  refuse({ stream, at }: OpeningCall, block: Buffer): Buffer {
    this.#kept[at] = Buffer.concat([this.#kept[at] as Buffer, frame(RST_STREAM, 0, stream, Buffer.alloc(4))]);
    this.#refused = stream;
    return frame(HEADERS, END_STREAM | END_HEADERS, stream, block);
  }

  /** The frame that ends the connection. Clients repeat the calls that were not refused. */
  goAway(): Buffer {
    const lastStream = Buffer.alloc(8);
    lastStream.writeUInt32BE(this.#refused);
    return frame(GOAWAY, 0, 0, lastStream);
  }

  #take(length: number): Buffer {
    const taken = this.#rest.subarray(0, length);
    this.#rest = this.#rest.subarray(length);
    return taken;
  }

  #addFragment(payload: Buffer, flags: number): void {
    const [lengthBytes, padding = 0] = (flags & PADDED) === 0 ? [0] : [1, payload[0]];
    const start = lengthBytes + ((flags & PRIORITY) === 0 ? 0 : PRIORITY_BYTES);
    this.#fragments.push(payload.subarray(start, Math.max(0, payload.length - padding)));
    this.#fragmentBytes += payload.length;
  }

  #decode(): ReadonlyMap<string, string> {
    const decompressor = this.#decompressor;
    const block = Buffer.concat(this.#fragments);
    this.#fragments = [];
    this.#fragmentBytes = 0;
    const headers = new Map<string, string>();
    try {
      decompressor.write(block);
      decompressor.execute();
      for (let one = decompressor.read(); one !== null; one = decompressor.read())
        headers.set(one.name, one.value);
    } catch {
      throw new DecodeError('the headers are damaged');
    }
    return headers;
  }
}

/** Encodes the headers of an answer. The client's table stays empty, as Node expects. */
export function headerBlock(headers: Readonly<Record<string, unknown>>): Buffer {
  const compressor = hpack.compressor.create(TABLE);
  compressor.write(
    Object.entries(headers).map(([name, value]) => ({ name, value: String(value), neverIndex: true })),
  );
  return compressor.read();
}

function frame(type: number, flags: number, stream: number, payload: Buffer): Buffer {
  const head = Buffer.from([0, 0, 0, type, flags, 0, 0, 0, 0]);
  head.writeUIntBE(payload.length, 0, 3);
  head.writeUInt32BE(stream, 5);
  return Buffer.concat([head, payload]);
}
