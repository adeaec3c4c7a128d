import { Buffer } from 'node:buffer';

/** Longest varint that is written: 53 bits in groups of 7. */
const VARINT_BYTES_MAX = 8;
/** Up to this length, copying bytes one by one beats the call into the runtime. */
const LOOP_BYTES_MAX = 48;

/**
 * Writes into one buffer that grows; {@link ByteReader} reads it. All numbers are little endian.
 * {@link reset} starts again in the same memory, so that steady work allocates nothing.
 */
export class ByteWriter {
  /** The memory. Only the first {@link length} bytes are written. */
  bytes: Buffer;
  length = 0;

  constructor(capacity: number) {
    this.bytes = Buffer.allocUnsafe(capacity);
  }

  reset(): void {
    this.length = 0;
  }

  /** Makes room for `count` more bytes. */
  reserve(count: number): void {
    if (this.length + count > this.bytes.length) this.grow(count);
  }

  u8(value: number): this {
    this.reserve(1);
    this.bytes[this.length++] = value;
    return this;
  }

  u16(value: number): this {
    this.reserve(2);
    this.length = this.bytes.writeUInt16LE(value, this.length);
    return this;
  }

  u32(value: number): this {
    this.reserve(4);
    if (value >>> 0 !== value) throw new RangeError(`${value} is not an unsigned 32-bit number`);
    // Node's own method takes several times as long.
    const { bytes, length } = this;
    bytes[length] = value;
    bytes[length + 1] = value >>> 8;
    bytes[length + 2] = value >>> 16;
    bytes[length + 3] = value >>> 24;
    this.length = length + 4;
    return this;
  }

  /** A 64-bit float, exact for whole numbers up to 2^53. */
  f64(value: number): this {
    this.reserve(8);
    this.length = this.bytes.writeDoubleLE(value, this.length);
    return this;
  }

  /**
   * A whole number from 0 to 2^53 - 1 in groups of 7 bits (LEB128). Throws a RangeError for a
   * number below 0 or above 2^53 - 1.
   */
  varint(value: number): this {
    if (value < 0 || value > Number.MAX_SAFE_INTEGER) throw new RangeError(`varint out of range: ${value}`);
    this.reserve(VARINT_BYTES_MAX);
    const { bytes } = this;
    let at = this.length;
    let rest = value;
    // Shifts work on 32 bits only, so larger values are divided.
    for (; rest > 0x7fff_ffff; rest = Math.floor(rest / 0x80)) bytes[at++] = (rest & 0x7f) | 0x80;
    for (; rest > 0x7f; rest >>>= 7) bytes[at++] = (rest & 0x7f) | 0x80;
    bytes[at++] = rest;
    this.length = at;
    return this;
  }

  /** Appends the bytes of `from` between `start` and `end`. */
  raw(from: Uint8Array, start = 0, end: number = from.length): this {
    const size = end - start;
    this.reserve(size);
    const { bytes, length } = this;
    if (size <= LOOP_BYTES_MAX) for (let n = 0; n < size; n++) bytes[length + n] = from[start + n] as number;
    // A plain view costs much less than `subarray` of a Buffer.
    else
      bytes.set(
        size === from.length ? from : new Uint8Array(from.buffer, from.byteOffset + start, size),
        length,
      );
    this.length = length + size;
    return this;
  }

  /** Bytes after a varint with their length. */
  delimited(bytes: Uint8Array): this {
    return this.varint(bytes.length).raw(bytes);
  }

  /** UTF-8 text after a varint with its length in bytes. */
  string(text: string): this {
    if (text.length <= LOOP_BYTES_MAX && this.#ascii(text)) return this;
    const size = Buffer.byteLength(text);
    this.varint(size).reserve(size);
    this.length += this.bytes.write(text, this.length, 'utf8');
    return this;
  }

  /** Writes a short text with its length. False: it is not ASCII, and nothing was added. */
  #ascii(text: string): boolean {
    this.reserve(1 + text.length);
    const { bytes, length } = this;
    for (let n = 0; n < text.length; n++) {
      const code = text.charCodeAt(n);
      if (code > 0x7f) return false;
      bytes[length + 1 + n] = code;
    }
    bytes[length] = text.length;
    this.length = length + 1 + text.length;
    return true;
  }

  zeros(count: number): this {
    this.reserve(count);
    this.bytes.fill(0, this.length, this.length + count);
    this.length += count;
    return this;
  }

  /** What was written; it shares memory with the writer. */
  view(from = 0, to: number = this.length): Buffer {
    return this.bytes.subarray(from, to);
  }

  /** A copy of what was written. The caller may keep it. */
  copy(): Uint8Array {
    return new Uint8Array(this.view());
  }

  /** Called when fewer than `count` bytes are free: moves what was written to a larger buffer. */
  protected grow(count: number): void {
    const grown = Buffer.allocUnsafe(Math.max(this.length + count, this.bytes.length * 2));
    this.bytes.copy(grown, 0, 0, this.length);
    this.bytes = grown;
  }
}
