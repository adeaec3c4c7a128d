/**
 * The parts of protobuf's wire format that the codecs of the hot paths need: varints, lengths and
 * packed arrays.
 */
import type { Buffer } from 'node:buffer';
import { ByteReader, ByteWriter, DecodeError } from '@seriatim/bytes';

/** Field number and wire type 2 (length-delimited) as a one-byte tag, for fields 1–15. */
export const lengthTag = (field: number): number => (field << 3) | 2;
/** Field number and wire type 0 (varint) as a one-byte tag, for fields 1–15. */
export const varintTag = (field: number): number => field << 3;

/** Bytes of `value` as a varint. `value` is a safe integer, not negative. */
export function varintSize(value: number): number {
  let size = 1;
  for (let limit = 128; value >= limit; limit *= 128) size++;
  return size;
}

/** A {@link ByteWriter} that also writes protobuf's fields. */
export class WireWriter extends ByteWriter {
  /** The bytes written so far; shares memory with the writer. */
  take(): Buffer {
    return this.view();
  }

  /** A field of wire type 0; 0 is proto3's default and is left out. */
  varintField(field: number, value: number): void {
    if (value === 0) return;
    this.varint(varintTag(field));
    this.varint(value);
  }

  /** An int64 field, also beyond 2^53. Negative numbers take ten bytes, as two's complement. */
  int64Field(field: number, value: number): void {
    if (value >= 0 && value <= Number.MAX_SAFE_INTEGER) {
      this.varintField(field, value);
      return;
    }
    this.varint(varintTag(field));
    this.reserve(10);
    let rest = BigInt.asUintN(64, BigInt(value));
    for (; rest >= 128n; rest >>= 7n) this.bytes[this.length++] = Number(rest & 127n) | 0x80;
    this.bytes[this.length++] = Number(rest);
  }

  /** A string field; the empty string is left out. */
  stringField(field: number, value: string): void {
    if (value === '') return;
    this.varint(lengthTag(field)).string(value);
  }

  /** Appends the first `count` of `values` as one packed array; an empty array is left out. */
  packedField(field: number, values: ArrayLike<number>, count: number = values.length): void {
    if (count === 0) return;
    let size = 0;
    for (let index = 0; index < count; index++) {
      const value = values[index] as number;
      size += value < 128 ? 1 : varintSize(value);
    }
    this.varint(lengthTag(field));
    this.varint(size);
    this.reserve(size + 10);
    for (let index = 0; index < count; index++) {
      const value = values[index] as number;
      if (value < 128) this.bytes[this.length++] = value;
      else this.varint(value);
    }
  }
}

/**
 * Reads protobuf's fields. Like {@link ByteReader}, it throws a DecodeError if the bytes are
 * invalid.
 */
export class WireReader extends ByteReader<Buffer> {
  /** An int64: a negative number takes ten bytes, the last of them 1 (two's complement). */
  int64(): number {
    const { bytes, position } = this;
    if (bytes[position + 9] !== 1) return this.varint();
    let complement = 0;
    for (let at = 8; at >= 0; at--) {
      const byte = bytes[position + at] as number;
      // The number ends here, and other data follows.
      if (byte < 0x80) return this.varint();
      complement = complement * 0x80 + (~byte & 0x7f);
    }
    if (complement >= Number.MAX_SAFE_INTEGER)
      throw new DecodeError(`number below -2^53 + 1 at byte ${position}`);
    this.advance(10);
    return -1 - complement;
  }

  /** Any int64. Beyond 2^53 it gives the nearest number that JavaScript has. */
  roundedInt64(): number {
    let low = 0;
    let high = 0;
    for (let shift = 0; shift < 64; shift += 7) {
      const byte = this.u8();
      const bits = byte & 0x7f;
      if (shift === 63 && byte > 1) break;
      if (shift < 32) low |= bits << shift;
      else high |= bits << (shift - 32);
      // This group has four bits of the low half and three of the high half.
      if (shift === 28) high = bits >> 4;
      if (byte < 0x80) return high * 2 ** 32 + (low >>> 0);
    }
    throw new DecodeError(`number of more than 64 bits before byte ${this.position}`);
  }

  /**
   * Reads a length, and gives the end of the content. The position moves to the content's start.
   */
  delimitedEnd(): number {
    const length = this.varint();
    const end = this.position + length;
    if (end > this.end) throw new DecodeError(`a length at byte ${this.position} runs over the end`);
    return end;
  }

  /** Appends values of a repeated field to `into`: a packed array or a single value. */
  repeated(wireType: number, into: number[], signed = false): void {
    if (wireType === 0) {
      into.push(signed ? this.int64() : this.varint());
      return;
    }
    const end = this.delimitedEnd();
    const { bytes } = this;
    let position = this.position;
    let index = into.length;
    // An array that grows step by step allocates three times its final size.
    let count = 0;
    for (let at = position; at < end; at++) if ((bytes[at] as number) < 0x80) count++;
    into.length += count;
    while (position < end) {
      const byte = bytes[position] as number;
      if (byte < 0x80) {
        into[index++] = byte;
        position++;
      } else {
        this.position = position;
        into[index++] = signed ? this.int64() : this.varint();
        position = this.position;
      }
    }
    if (position > end) throw new DecodeError(`the last number before byte ${end} runs over its field's end`);
    this.position = end;
  }

  /** Skips a field after its tag. A number may have all 64 bits. */
  skip(wireType: number): void {
    if (wireType === 0) this.roundedInt64();
    else if (wireType === 1) this.advance(8);
    else if (wireType === 2) this.advance(this.varint());
    else if (wireType === 5) this.advance(4);
    else if (wireType === 3) this.skipNested();
    else throw new DecodeError(`wire type ${wireType} at byte ${this.position}`);
  }

  /** Wire types 3 and 4 enclose fields. A loop, because deep nesting would overflow the stack. */
  private skipNested(): void {
    for (let depth = 1; depth > 0; ) {
      const wireType = this.varint() & 7;
      if (wireType === 3) depth++;
      else if (wireType === 4) depth--;
      else this.skip(wireType);
    }
  }
}
