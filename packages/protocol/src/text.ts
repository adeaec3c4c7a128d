/** Reads the bytes of a user's file as text. It refuses invalid bytes, and never replaces them. */

import { Buffer, isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { TextDecoder } from 'node:util';

/** Bytes that are not text in their encoding. The message begins with `line N`. */
export class TextError extends Error {
  override readonly name = 'TextError';
  /** Counted from 1. */
  readonly line: number;

  constructor(line: number, message: string) {
    super(message);
    this.line = line;
  }
}

/**
 * Gives the text without its byte order mark. {@link Transcoder} says how it chooses the encoding.
 *
 * @throws TextError for invalid bytes, and RangeError for an unknown `encoding`.
 */
export function decodeText(bytes: Uint8Array, encoding?: string | Decoder): string {
  const { utf8, fault } = new Transcoder(encoding).read(bytes, true);
  const text = utf8.toString();
  if (fault === null) return text;
  const line = text.split(/\r{0,2}\n|\r/).length;
  throw new TextError(line, `line ${line} ${fault}`);
}

/** Reads a file with {@link decodeText}. The message of each error names the file. */
export function readTextFile(path: string): string {
  try {
    return decodeText(readFileSync(path));
  } catch (error) {
    if (error instanceof Error && !error.message.includes(`'${path}'`)) {
      error.message = `${path}: ${error.message}`;
    }
    throw error;
  }
}

/**
 * Gives the usual name of an encoding, such as `windows-1252` for `latin1`.
 *
 * @throws RangeError if `name` is neither in the WHATWG Encoding Standard nor in {@link CODE_PAGES}.
 */
export function standardEncoding(name = 'utf-8'): string {
  try {
    const label = CODE_PAGES.get(name.toLowerCase()) ?? name.replace(/^utf(?=16)/i, 'utf-');
    const { encoding } = new TextDecoder(label);
    // The standard reads GBK as GB18030. Node's own decoder for GBK lacks characters such as `€`.
    return encoding === 'gbk' ? 'gb18030' : encoding;
  } catch {
    throw new RangeError(
      `the encoding ${JSON.stringify(name)} is unknown; known ones include utf-8, utf-16le, ` +
        'windows-1252, windows-1250, windows-1251, iso-8859-15, macintosh, shift_jis, euc-kr and gbk',
    );
  }
}

/** Decodes one stream of bytes, as a `TextDecoder` does. Invalid bytes become U+FFFD. */
export interface Decoder {
  readonly encoding: string;
  decode(bytes?: Buffer, options?: { stream: boolean }): string;
}

/** The text of a chunk. */
export interface Transcoded {
  /** Whole characters in valid UTF-8. With a fault, these are the characters before the fault. */
  readonly utf8: Buffer;
  /** Completes a sentence that begins with `line N`, such as `is not UTF-8`. It ends the text. */
  readonly fault: string | null;
  /** With the fault `is not UTF-8`: all bytes, for a caller that need not decode them. */
  readonly undecoded?: Buffer;
}

const EMPTY = Buffer.alloc(0);
/** The names of Windows for the encodings of East Asia, which the standard lacks. */
const CODE_PAGES = new Map([
  ['cp932', 'shift_jis'],
  ['cp936', 'gbk'],
  ['cp949', 'euc-kr'],
  ['cp950', 'big5'],
]);
/** Bytes at the start that show a byte order mark, UTF-16 or UTF-32. */
const HEAD_BYTES = 4;
/** Most bytes of an unfinished line that wait for the check whether the line is UTF-8. */
const WAITING_BYTES_MAX = 64 * 1024;
const MULTI_BYTE_ENCODING = /^(?:gb|big5|euc|shift|iso-2022)/;
/**
 * Bytes that are common in UTF-8 and rare in one-byte encodings: an accented Latin letter, a
 * character of three or four bytes, or two characters of two bytes.
 */
const TYPICAL_OF_UTF8 = /[\xc2-\xc5][\x80-\xbf]|[\xe0-\xf4][\x80-\xbf]{2}|(?:[\xc6-\xdf][\x80-\xbf]){2}/;
/** The same for encodings of East Asia, where many characters are also two bytes of UTF-8. */
const TYPICAL_OF_WIDE_UTF8 = /[\xe0-\xf4][\x80-\xbf]{2}|[A-Za-z][\xc2-\xc5][\x80-\xbf][a-z]/;
/**
 * Cyrillic words can be valid UTF-8 by chance. But they don't look like two Cyrillic letters of
 * UTF-8, or like four other characters.
 */
const CERTAINLY_UTF8 = /(?:[\xd0\xd1][\x80-\xbf]){2}|(?:[\xd0\xd1][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}){4}/;
/** The same with two Chinese characters. Two Cyrillic letters of UTF-8 are common words in GBK. */
const CERTAINLY_WIDE_UTF8 =
  /(?:[\xe4-\xe9][\x80-\xbf]{2}){2}|(?:[\xd0\xd1][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}){4}/;
const CYRILLIC_ENCODING = /1251|koi8|866|8859-5|cyrillic/;

/**
 * Turns a stream of bytes into UTF-8. A byte order mark decides the encoding, and so do the zero
 * bytes of UTF-16 in the first two characters. Other bytes have the given encoding, or UTF-8.
 */
export class Transcoder {
  /** Only encodings other than Unicode use more than its name. */
  #decoder: Decoder;
  readonly #refusesUtf8: boolean;
  /** The first bytes were there, so the encoding is final. */
  #hasBegun = false;
  #waiting: Buffer = EMPTY;
  /** The encoding is Cyrillic or East Asian, and a line has shown that the text is not UTF-8. */
  #isConfirmed = false;

  /**
   * With `refusesUtf8`, a line that looks like UTF-8 is a fault in an encoding other than Unicode.
   *
   * @throws RangeError for an unknown name of an encoding.
   */
  constructor(
    encoding: string | Decoder = 'utf-8',
    { refusesUtf8 = true }: { readonly refusesUtf8?: boolean } = {},
  ) {
    this.#decoder = typeof encoding === 'string' ? new TextDecoder(standardEncoding(encoding)) : encoding;
    this.#refusesUtf8 = refusesUtf8;
  }

  /** Takes the next chunk. The start of a character that the chunk cuts waits for the next call. */
  read(chunk: Uint8Array, isLast: boolean): Transcoded {
    let bytes =
      this.#waiting.length === 0
        ? Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length)
        : Buffer.concat([this.#waiting, chunk]);
    if (!this.#hasBegun) {
      this.#waiting = bytes;
      if (bytes.length < HEAD_BYTES && !isLast) return { utf8: EMPTY, fault: null };
      const [encoding, markBytes] = encodingOf(bytes) ?? [null, 0];
      if (encoding === 'utf-32') return { utf8: EMPTY, fault: 'is UTF-32, which is not supported' };
      if (encoding !== null) this.#decoder = new TextDecoder(encoding);
      this.#hasBegun = true;
      bytes = bytes.subarray(markBytes);
    }
    const end = isLast ? bytes.length : completeBytes(bytes, this.#decoder.encoding);
    this.#waiting = bytes.subarray(end);
    const text = this.#transcode(bytes.subarray(0, end), this.#decoder, isLast);
    const zero = text.utf8.indexOf(0);
    return zero < 0 ? text : { utf8: text.utf8.subarray(0, zero), fault: 'is not text: it has a zero byte' };
  }

  #transcode(bytes: Buffer, decoder: Decoder, isLast: boolean): Transcoded {
    if (decoder.encoding === 'utf-8') return fromUtf8(bytes);
    if (decoder.encoding.startsWith('utf-16')) return fromUtf16(bytes, decoder.encoding === 'utf-16be');
    const end = this.#refusesUtf8 ? this.#bytesBeforeUtf8Line(bytes) : bytes.length;
    return fromOther(bytes, end, decoder, isLast);
  }

  /** Other encodings accept most bytes, so they would read the UTF-8 of `ü` as `Ã¼`. */
  #bytesBeforeUtf8Line(bytes: Buffer): number {
    const isMultiByte = MULTI_BYTE_ENCODING.test(this.#decoder.encoding);
    const isCyrillic = CYRILLIC_ENCODING.test(this.#decoder.encoding);
    const typical = isMultiByte ? TYPICAL_OF_WIDE_UTF8 : TYPICAL_OF_UTF8;
    const certain = isMultiByte ? CERTAINLY_WIDE_UTF8 : CERTAINLY_UTF8;
    for (const { 0: line, index } of bytes.toString('latin1').matchAll(/[^\r\n]+/g)) {
      if (!(this.#isConfirmed ? certain : /[\x80-\xff]/).test(line)) continue;
      const isValid = isUtf8(bytes.subarray(index, index + line.length));
      if (isValid && typical.test(line)) return index;
      this.#isConfirmed ||= (isCyrillic || isMultiByte) && !isValid;
    }
    return bytes.length;
  }
}

/** Gives the encoding that the first bytes show, and the length of its byte order mark. */
function encodingOf(bytes: Buffer): readonly [string, number] | null {
  const head = bytes.toString('latin1', 0, HEAD_BYTES);
  if (head.startsWith('\xef\xbb\xbf')) return ['utf-8', 3];
  // Each printable character becomes `a`, and each zero byte `0`.
  const shape = head.replace(/[\t\n\r -~]/g, 'a').replaceAll('\0', '0');
  if (['\xff\xfe00', '00\xfe\xff', 'a000', '000a'].includes(shape)) return ['utf-32', 0];
  if (head.startsWith('\xff\xfe')) return ['utf-16le', 2];
  if (head.startsWith('\xfe\xff')) return ['utf-16be', 2];
  if (shape === 'a0a0') return ['utf-16le', 0];
  return shape === '0a0a' ? ['utf-16be', 0] : null;
}

/** Counts the bytes that can be decoded without the next chunk. */
function completeBytes(bytes: Buffer, encoding: string): number {
  const { length } = bytes;
  if (encoding === 'utf-8') {
    for (let back = 1; back <= 3; back++) {
      const byte = bytes[length - back] ?? 0;
      if (byte < 0x80) break;
      // The leading ones of a character's first byte count its bytes.
      if (byte >= 0xc0) return Math.clz32(~byte << 24) > back ? length - back : length;
    }
    return length;
  }
  if (encoding.startsWith('utf-16')) {
    const even = length - (length % 2);
    const high = bytes[even - (encoding === 'utf-16le' ? 1 : 2)] ?? 0;
    return high >= 0xd8 && high <= 0xdb ? even - 2 : even;
  }
  const lines = Math.max(bytes.lastIndexOf('\n'), bytes.lastIndexOf('\r')) + 1;
  return length - lines > WAITING_BYTES_MAX ? length : lines;
}

function fromUtf8(bytes: Buffer): Transcoded {
  if (isUtf8(bytes)) return { utf8: bytes, fault: null };
  const replaced = Buffer.from(bytes.toString());
  let end = 0;
  while (end < bytes.length && bytes[end] === replaced[end]) end++;
  return {
    utf8: bytes.subarray(0, completeBytes(bytes.subarray(0, end), 'utf-8')),
    fault: 'is not UTF-8',
    undecoded: bytes,
  };
}

function fromUtf16(bytes: Buffer, isBigEndian: boolean): Transcoded {
  const even = bytes.subarray(0, bytes.length - (bytes.length % 2));
  const text = (isBigEndian ? Buffer.from(even).swap16() : even).toString('utf16le');
  const invalid = text.search(/\p{Surrogate}/u);
  return {
    utf8: Buffer.from(invalid < 0 ? text : text.slice(0, invalid)),
    fault: invalid < 0 && even.length === bytes.length ? null : 'is not UTF-16',
  };
}

/** `end` is where a line of UTF-8 begins, or else the number of bytes. */
function fromOther(bytes: Buffer, end: number, decoder: Decoder, isLast: boolean): Transcoded {
  const { encoding } = decoder;
  // Without `stream`, some versions of Node decode Windows-1252 as Latin-1, which has no `€`.
  const text = decoder.decode(bytes.subarray(0, end), { stream: true }) + (isLast ? decoder.decode() : '');
  // Bytes that an encoding does not define become U+FFFD, or control characters from U+0080.
  const invalid = text.search(/[\x80-\x9f\ufffd]/);
  // Node gives private-use characters for the characters that Hong Kong has added to Big5.
  const added = encoding === 'big5' ? text.search(/\p{Co}/u) : -1;
  if (added >= 0 && (invalid < 0 || added < invalid)) {
    return { utf8: Buffer.from(text.slice(0, added)), fault: 'has a character outside of plain big5' };
  }
  if (invalid >= 0) return { utf8: Buffer.from(text.slice(0, invalid)), fault: `is not ${encoding}` };
  return { utf8: Buffer.from(text), fault: end < bytes.length ? `is UTF-8, and not ${encoding}` : null };
}
