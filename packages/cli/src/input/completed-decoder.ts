import { Buffer } from 'node:buffer';
import { TextDecoder } from 'node:util';
import { type Decoder, standardEncoding } from '@seriatim/protocol/text';

/** In both encodings, a character that is not ASCII has two bytes. */
const CHARACTER = /[\x80-\xff][\x40-\xfe]?/g;

/**
 * Gives a decoder for the encodings of which Node lacks characters, and else the name itself.
 * Node's `euc-kr` lacks what Windows has added, and its `big5` lacks what Hong Kong has added.
 * Its `shift_jis` follows IBM's table: the bytes 1A, 1C and 7F become U+001C, U+007F and U+001A.
 *
 * @throws RangeError for an unknown name.
 */
export async function completeEncoding(name: string | undefined): Promise<string | Decoder | undefined> {
  const encoding = standardEncoding(name);
  // A file from Taiwan can have its own characters in the places of Hong Kong's.
  const isHongKong = encoding === 'big5' && /hkscs/i.test(name ?? '');
  if (encoding !== 'euc-kr' && !isHongKong) return name;
  const { default: iconv } = await import('iconv-lite');
  return isHongKong
    ? new CompletedDecoder('big5-hkscs', /[\p{Co}\x80-\x9f\ufffd]/u, (bytes) =>
        iconv.decode(bytes, 'big5hkscs'),
      )
    : new CompletedDecoder('euc-kr', /[\x80-\x9f\ufffd]/, (bytes) => iconv.decode(bytes, 'cp949'));
}

/**
 * Asks Node for each character first. The library lacks a few that Node has, and an import
 * can be resumed only if its lines keep their bytes.
 */
class CompletedDecoder implements Decoder {
  readonly encoding: string;
  /** Matches what Node gives for a character that it lacks. */
  readonly #missing: RegExp;
  readonly #decodeMissing: (bytes: Buffer) => string;
  /** Characters by their bytes as Latin-1. There are at most 128 × 192 keys. */
  readonly #characters = new Map<string, string>();
  /** The first byte of a character that the last chunk has cut. */
  #waiting = '';

  constructor(encoding: string, missing: RegExp, decodeMissing: (bytes: Buffer) => string) {
    this.encoding = encoding;
    this.#missing = missing;
    this.#decodeMissing = decodeMissing;
  }

  decode(bytes: Buffer = Buffer.alloc(0), { stream } = { stream: false }): string {
    const all = this.#waiting + bytes.toString('latin1');
    this.#waiting = '';
    return all.replace(CHARACTER, (code, at: number) => {
      if (!stream || at < all.length - 1) return this.#characters.get(code) ?? this.#lookUp(code);
      this.#waiting = code;
      return '';
    });
  }

  #lookUp(code: string): string {
    const bytes = Buffer.from(code, 'latin1');
    const known = new TextDecoder(this.encoding).decode(bytes);
    const character = this.#missing.test(known) ? this.#decodeMissing(bytes) : known;
    this.#characters.set(code, character);
    return character;
  }
}
