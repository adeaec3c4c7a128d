import { Buffer } from 'node:buffer';

/** Longest varint: 64 bits in groups of 7. */
const VARINT_BYTES_MAX = 10;
/** The value of the last of these groups is multiplied by this. */
const SCALE_MAX: number = 2 ** 63;
/** `float` and `floatBytes` share the same 8 bytes, as one number and as single bytes. */
const float: Float64Array = new Float64Array(1);
const floatBytes: Uint8Array = new Uint8Array(float.buffer);

/**
 * Thrown when a decoder can't read its bytes. The code that takes bytes from a network or a disk
 * catches it and decides what it means: ignore a frame, refuse a request, or report a damaged file.
 */
export class DecodeError extends RangeError {
  override readonly name = 'DecodeError';
}

/**
 * Returns what `decode` makes of `bytes`. If that throws a {@link DecodeError}, returns what
 * `otherwise` makes of the error.
 */
export function decodeOr<Value, Other>(
  decode: (bytes: Uint8Array) => Value,
  bytes: Uint8Array,
  otherwise: (error: DecodeError) => Other,
): Value | Other {
  try {
    return decode(bytes);
  } catch (error) {
    if (error instanceof DecodeError) return otherwise(error);
    throw error;
  }
}

/**
 * Reads what {@link ByteWriter} wrote. All numbers are little endian. Each method throws a
 * {@link DecodeError} when the bytes end early.
 */
export class ByteReader<Bytes extends Uint8Array = Uint8Array> {
  bytes: Bytes;
  position: number;
  end: number;

  constructor(bytes: Bytes, position = 0, end: number = bytes.length) {
    this.bytes = bytes;
    this.position = position;
    this.end = end;
  }

  /** Continues with other bytes. Reusing a reader this way saves an allocation. */
  open(bytes: Bytes, position = 0, end: number = bytes.length): void {
    this.bytes = bytes;
    this.position = position;
    this.end = end;
  }

  get done(): boolean {
    return this.position >= this.end;
  }

  get remaining(): number {
    return this.end - this.position;
  }

  u8(): number {
    const at = this.advance(1);
    return this.bytes[at] as number;
  }

  u16(): number {
    const at = this.advance(2);
    return (this.bytes[at] as number) | ((this.bytes[at + 1] as number) << 8);
  }

  u32(): number {
    const at = this.advance(4);
    const { bytes } = this;
    const low = (bytes[at] as number) | ((bytes[at + 1] as number) << 8) | ((bytes[at + 2] as number) << 16);
    return (low | ((bytes[at + 3] as number) << 24)) >>> 0;
  }

  /** A 64-bit float, exact for whole numbers up to 2^53. */
  f64(): number {
    const at = this.advance(8);
    const { bytes } = this;
    for (let n = 0; n < 8; n++) floatBytes[n] = bytes[at + n] as number;
    return float[0] as number;
  }

  /** A whole number from 0 to 2^53 - 1 in groups of 7 bits (LEB128). */
  varint(): number {
    const { bytes, end } = this;
    // Most numbers have at most 28 bits, and need no floating-point arithmetic.
    for (let at = this.position, shift = 0, value = 0; at < end && shift < 28; shift += 7) {
      const byte = bytes[at++] as number;
      value |= (byte & 0x7f) << shift;
      if (byte >= 0x80) continue;
      this.position = at;
      return value;
    }
    return this.largeVarint();
  }

  private largeVarint(): number {
    const { bytes, end } = this;
    let value = 0;
    let scale = 1;
    for (let at = this.position; at < end; at++) {
      const byte = bytes[at] as number;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (value > Number.MAX_SAFE_INTEGER || scale > SCALE_MAX) break;
        this.position = at + 1;
        return value;
      }
      scale *= 0x80;
    }
    return this.varintBeyond();
  }

  /**
   * Number of items that follow. Each item has at least one byte, so a larger number is damage.
   * This check keeps a damaged number from allocating too much memory.
   */
  count(): number {
    const count = this.varint();
    if (count > this.remaining) throw new DecodeError(`${count} items can't fit in ${this.remaining} bytes`);
    return count;
  }

  /** Skips `length` bytes and returns the position of the first. */
  advance(length: number): number {
    if (this.position + length > this.end) this.refill(length);
    const at = this.position;
    this.position = at + length;
    return at;
  }

  /** The next `length` bytes; a view, not a copy. */
  view(length: number): Bytes {
    const at = this.advance(length);
    return this.bytes.subarray(at, this.position) as Bytes;
  }

  /** Bytes after a varint with their length. The result is a view, not a copy. */
  delimited(): Bytes {
    return this.view(this.varint());
  }

  /** UTF-8 text after a varint with its length in bytes. */
  string(): string {
    const at = this.advance(this.varint());
    const { bytes } = this;
    const buffer =
      bytes instanceof Buffer ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    return buffer.toString('utf8', at, this.position);
  }

  /** Handles a varint that is incomplete or too large. Kept out of the fast path. */
  private varintBeyond(): number {
    const { bytes, end, position } = this;
    let at = position;
    while (at < end && (bytes[at] as number) >= 0x80) at++;
    if (at < end || at - position >= VARINT_BYTES_MAX) {
      throw new DecodeError(`number above 2^53 - 1 at byte ${position}`);
    }
    this.refill(at - position + 1);
    return this.varint();
  }

  /** Called when fewer than `length` bytes are left. A subclass may load more here. */
  protected refill(length: number): void {
    throw new DecodeError(`bytes end early: ${length} needed at byte ${this.position} of ${this.end}`);
  }
}
