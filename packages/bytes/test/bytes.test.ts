import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ByteReader } from '../src/byte-reader.ts';
import { ByteWriter } from '../src/byte-writer.ts';
import { crc32, DecodeError } from '../src/index.ts';

const EDGES = [0, 127, 128, 2 ** 28 - 1, 2 ** 28, 2 ** 31 - 1, 2 ** 31, 2 ** 32, 2 ** 53 - 1];

describe('bytes', () => {
  it('are read as they were written, whatever the capacity', () => {
    const numbers = fc.array(fc.maxSafeNat());
    const float = fc.double({ noNaN: true });
    fc.assert(
      fc.property(
        numbers,
        fc.nat(2 ** 32 - 1),
        float,
        fc.string({ unit: 'grapheme' }),
        fc.uint8Array(),
        (...all) => {
          const [varints, word, double, text, bytes] = all;
          const writer = new ByteWriter(1);
          for (const value of [...EDGES, ...varints]) writer.varint(value);
          writer.u8(255).u16(65_534).u32(word).f64(double).string(text).zeros(3).delimited(bytes).raw(bytes);
          const reader = new ByteReader(writer.copy());
          for (const value of [...EDGES, ...varints]) expect(reader.varint()).toBe(value);
          expect([reader.u8(), reader.u16(), reader.u32(), reader.f64()]).toEqual([
            255,
            65_534,
            word,
            double,
          ]);
          expect([reader.string(), ...reader.view(3)]).toEqual([text, 0, 0, 0]);
          expect([reader.delimited(), reader.view(reader.remaining)]).toEqual([bytes, bytes]);
          expect(reader.done).toBe(true);
        },
      ),
    );
  });

  it('that are cut or hold too large a number give a DecodeError', () => {
    const reading = (...bytes: number[]): ByteReader => new ByteReader(Uint8Array.from(bytes));
    for (const read of ['u8', 'u16', 'u32', 'f64', 'varint', 'string', 'delimited'] as const) {
      expect(() => reading()[read]()).toThrow(DecodeError);
    }
    expect(() => reading(255, 255).varint()).toThrow(/early/);
    expect(() => reading(1, 2).view(3)).toThrow(/early/);
    expect(() => reading(3, 65, 66).string()).toThrow(/early/);
    expect(() => reading(3, 65, 66).count()).toThrow(/3 items/);
    expect(() => reading(255, 255, 255, 255, 255, 255, 255, 31).varint()).toThrow(/2\^53/);
    expect(reading(129, 128, 128, 128, 128, 128, 128, 128, 128, 0).varint()).toBe(1);
    expect(() => reading(...new Array<number>(10).fill(128), 0).varint()).toThrow(/2\^53/);
    expect(() => reading(...new Array<number>(11).fill(128)).varint()).toThrow(/2\^53/);
  });

  it('can not hold a number that a reader would refuse', () => {
    expect(() => new ByteWriter(8).varint(-1)).toThrow(RangeError);
    expect(() => new ByteWriter(8).varint(2 ** 53)).toThrow(RangeError);
  });

  it('have one checksum, in one part or in several', () => {
    const bytes = Buffer.from('123456789');
    expect(crc32(bytes)).toBe(0xcbf43926);
    expect(crc32(bytes.subarray(4), crc32(bytes.subarray(0, 4)))).toBe(0xcbf43926);
  });
});

it.each(['', 'a', 'a\x7f', 'a\x80', 'ab\u0141', 'a😀', 'a\ud800', 'a'.repeat(48), 'a'.repeat(49)])(
  'writes the text %j as UTF-8',
  (text) => {
    const utf8 = Buffer.from(text);
    expect([...new ByteWriter(1).u8(7).string(text).u8(9).view()]).toEqual([7, utf8.length, ...utf8, 9]);
  },
);
