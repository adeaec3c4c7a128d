import { createRequire } from 'node:module';
import type { Duplex } from 'node:stream';
import { DecodeError } from '@seriatim/bytes';

type Coder<Kind> = { create(options: { table: { maxSize: number } }): Kind };
const require = createRequire(import.meta.url);
/** The library has no types. */
const hpack: {
  compressor: Coder<Duplex>;
  decompressor: Coder<Duplex & { execute(): void }>;
} = require('hpack.js');
const TABLE = { table: { maxSize: 4_096 } };

/** Frame types and flags of HTTP/2 (RFC 9113). */
const [HEADERS, SETTINGS, PING, GOAWAY, CONTINUATION] = [1, 4, 6, 7, 9];
const [ACK, END_STREAM, END_HEADERS, PADDED, PRIORITY] = [1, 1, 4, 8, 32];
const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
const HEAD_BYTES = 9;
const PRIORITY_BYTES = 5;
const PING_BYTES = 8;
const HEADER_BYTES_MAX = 4_096;
/** Flow control lets a client send 64 KiB of requests ahead; the rest is for their headers. */
const BYTES_MAX: number = 256 * 1024;

/** What the server says first. Clients wait for it before they make a call. */
export const EMPTY_SETTINGS: Buffer = frame(SETTINGS, 0, 0, Buffer.alloc(0));

/** Reads the beginning of an HTTP/2 connection, up to the headers of its first call. */
export class OpeningReader {
  /** Null until they are complete. */
  headers: ReadonlyMap<string, string> | null = null;
  /** The client has acknowledged {@link EMPTY_SETTINGS}. */
  isAcknowledged = false;
  readonly #kept: Buffer[] = [];
  readonly #fragments: Buffer[] = [];
  /** Id of the first call's stream. */
  #stream = 0;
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
      if (type === HEADERS) this.#stream ||= bytes.readUInt32BE(5);
      if (this.headers === null && (type === HEADERS || type === CONTINUATION))
        this.#addHeaders(bytes.subarray(HEAD_BYTES), flags);
    }
    return Buffer.concat(answers);
  }

  /** What the client has sent, without the frames that were meant for this reader. */
  replay(): Buffer {
    return Buffer.concat([...this.#kept, this.#rest]);
  }

  /** Frames that answer the first call and end the connection. Clients repeat the later calls. */
  refusal(headers: Readonly<Record<string, unknown>>): Buffer {
    const compressor = hpack.compressor.create(TABLE);
    compressor.write(
      Object.entries(headers).map(([name, value]) => ({ name, value: String(value), neverIndex: true })),
    );
    const block: Buffer = compressor.read();
    const lastStream = Buffer.alloc(8);
    lastStream.writeUInt32BE(this.#stream);
    return Buffer.concat([
      frame(HEADERS, END_STREAM | END_HEADERS, this.#stream, block),
      frame(GOAWAY, 0, 0, lastStream),
    ]);
  }

  #take(length: number): Buffer {
    const taken = this.#rest.subarray(0, length);
    this.#rest = this.#rest.subarray(length);
    return taken;
  }

  #addHeaders(payload: Buffer, flags: number): void {
    const [lengthBytes, padding = 0] = (flags & PADDED) === 0 ? [0] : [1, payload[0]];
    const start = lengthBytes + ((flags & PRIORITY) === 0 ? 0 : PRIORITY_BYTES);
    this.#fragments.push(payload.subarray(start, Math.max(0, payload.length - padding)));
    if ((flags & END_HEADERS) === 0) return;
    const block = Buffer.concat(this.#fragments);
    if (block.length > HEADER_BYTES_MAX) throw new DecodeError('the headers are too long');
    const headers = new Map<string, string>();
    try {
      const decompressor = hpack.decompressor.create(TABLE);
      decompressor.write(block);
      decompressor.execute();
      for (let one = decompressor.read(); one !== null; one = decompressor.read())
        headers.set(one.name, one.value);
    } catch {
      throw new DecodeError('the headers are damaged');
    }
    this.headers = headers;
  }
}

function frame(type: number, flags: number, stream: number, payload: Buffer): Buffer {
  const head = Buffer.from([0, 0, 0, type, flags, 0, 0, 0, 0]);
  head.writeUIntBE(payload.length, 0, 3);
  head.writeUInt32BE(stream, 5);
  return Buffer.concat([head, payload]);
}
