/** Length of the rare long inputs, which show work that grows faster than the input. */
const LONG_BYTES = 65_536;
const LONG_ONE_IN = 4_000;

const FLOATS = [Number.NaN, Number.POSITIVE_INFINITY, -1, -0, 0.5, 2 ** 53, Number.MAX_VALUE];
const EXTREMES: readonly Buffer[] = [
  ...['00', '01', '7f', '80', 'ff', '00000000', 'ffffffff', 'ffffff7f', '00000001', 'c080', 'eda080'].map(
    (hex) => Buffer.from(hex, 'hex'),
  ),
  ...[14n, 24n, 31n, 32n, 53n, 63n, 64n].flatMap((bits) => [varint(2n ** bits - 1n), varint(2n ** bits)]),
  ...FLOATS.map((float) => Buffer.from(Float64Array.of(float).buffer)),
];
const JSON_VALUES = ['null', '[]', '{}', '-1', '0.5', '1e999', '""', '"__proto__"', 'true'];
/** A value behind a colon: text, a number, or an object without inner objects. */
const JSON_VALUE = /:(?=("[^"]*"|\d+|\{[^{}]*\}))/g;

/** Makes inputs from samples. The same seed gives the same inputs. */
export class Mutator {
  readonly #samples: readonly Buffer[];
  #state: number;

  constructor(samples: readonly Uint8Array[], seed: number) {
    this.#samples = samples.map((sample) => Buffer.from(sample));
    this.#state = seed;
  }

  /** The next input; the caller may change it. */
  next(): Buffer {
    if (this.#below(50) === 0) return this.#random(this.#below(64));
    let bytes = this.#pick(this.#samples);
    do bytes = this.#mutate(bytes);
    while (this.#below(2) === 0);
    return this.#below(LONG_ONE_IN) === 0 ? this.#lengthen(bytes) : bytes;
  }

  #mutate(bytes: Buffer): Buffer {
    const at = this.#below(bytes.length + 1);
    const byte = bytes[at] ?? 0;
    switch (this.#below(12)) {
      case 0:
        return replace(bytes, at, bytes.length, Buffer.alloc(0));
      case 1:
        return replace(bytes, at, this.#below(8), this.#random(this.#below(8)));
      case 2: {
        const other = this.#pick(this.#samples);
        return replace(bytes, at, bytes.length, other.subarray(this.#below(other.length)));
      }
      case 3:
        return replace(bytes, at, 0, bytes.subarray(at, at + 1 + this.#below(16)));
      case 4:
        return replace(bytes, at, 1, this.#pick(EXTREMES));
      case 5: {
        const extreme = this.#pick(EXTREMES);
        return replace(bytes, at, extreme.length, extreme);
      }
      case 6: {
        // The same number as a varint that is longer than it needs to be.
        const padded = Buffer.alloc(2 + this.#below(10), 0x80);
        padded[0] = byte | 0x80;
        padded[padded.length - 1] = 0;
        return replace(bytes, at, 1, padded);
      }
      case 7:
        return replace(bytes, at, 1, Buffer.of(byte + this.#pick([-2, -1, 1, 2])));
      case 8:
        return this.#changeJson(bytes) ?? replace(bytes, at, 1, this.#random(1));
      case 9:
        return replace(bytes, at, 2, this.#random(2));
      default:
        return replace(bytes, at, 1, Buffer.of(byte ^ (1 << this.#below(8))));
    }
  }

  #changeJson(bytes: Buffer): Buffer | null {
    const matches = [...bytes.toString('latin1').matchAll(JSON_VALUE)];
    if (matches.length === 0) return null;
    const match = this.#pick(matches);
    return replace(bytes, match.index + 1, match[1]?.length ?? 0, Buffer.from(this.#pick(JSON_VALUES)));
  }

  /** Repeats one piece of the input many times. */
  #lengthen(bytes: Buffer): Buffer {
    if (bytes.length === 0) return bytes;
    const at = this.#below(bytes.length);
    const piece = bytes.subarray(at, at + 1 + this.#below(32));
    return replace(bytes, at, 0, Buffer.alloc(LONG_BYTES - (LONG_BYTES % piece.length), piece));
  }

  #random(length: number): Buffer {
    const bytes = Buffer.allocUnsafe(length);
    for (let at = 0; at < length; at++) bytes[at] = this.#below(256);
    return bytes;
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#below(items.length)] as Item;
  }

  /** A counter, scrambled by the last step of MurmurHash3. */
  #below(limit: number): number {
    this.#state = (this.#state + 0x9e3779b9) | 0;
    let mixed = Math.imul(this.#state ^ (this.#state >>> 16), 0x85ebca6b);
    mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
    return Math.floor((((mixed ^ (mixed >>> 16)) >>> 0) / 2 ** 32) * limit);
  }
}

function replace(bytes: Buffer, at: number, length: number, others: Buffer): Buffer {
  return Buffer.concat([bytes.subarray(0, at), others, bytes.subarray(at + length)]);
}

function varint(value: bigint): Buffer {
  if (value < 128n) return Buffer.of(Number(value));
  return Buffer.concat([Buffer.of(Number(value & 127n) | 0x80), varint(value >> 7n)]);
}
