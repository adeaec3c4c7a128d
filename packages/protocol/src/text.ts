/**
 * Turns the bytes of a user's file into text, as the WHATWG Encoding Standard does: a byte order
 * mark decides, or else the given encoding, or else UTF-8. Invalid bytes and NUL are faults.
 */

import { readFileSync } from 'node:fs';
import { getBOMEncoding, normalizeEncoding, TextDecoder } from '@exodus/bytes/encoding.js';

/** Common names that the standard lacks. */
const ALIASES = new Map([
  ['cp932', 'shift_jis'],
  ['cp936', 'gbk'],
  ['cp949', 'euc-kr'],
  ['cp950', 'big5'],
  ['utf16', 'utf-16'],
  ['utf16le', 'utf-16le'],
  ['utf16be', 'utf-16be'],
]);

/** Bytes that are not text in their encoding. The message begins with `line N`. */
export class TextError extends Error {
  override readonly name = 'TextError';
}

/**
 * Gives the text without its byte order mark.
 *
 * @throws TextError for a fault, and RangeError for an unknown `encoding`.
 */
export function decodeText(bytes: Uint8Array, encoding?: string): string {
  const { text, fault } = new ChunkDecoder(bytes, encoding).read(bytes, true);
  if (fault === null) return text;
  throw new TextError(`line ${text.split(/\r{0,2}\n|\r/).length} ${fault}`);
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
 * @throws RangeError for an unknown name.
 */
export function standardEncoding(name = 'utf-8'): string {
  const encoding = normalizeEncoding(ALIASES.get(name.toLowerCase()) ?? name);
  if (encoding !== null && encoding !== 'replacement') return encoding;
  throw new RangeError(
    `the encoding ${JSON.stringify(name)} is unknown; known ones include utf-8, utf-16le, ` +
      'windows-1252, windows-1250, windows-1251, iso-8859-15, macintosh, shift_jis, euc-kr and gbk',
  );
}

/** The text of a chunk. */
export interface DecodedChunk {
  /** With a fault, these are the characters before the fault. */
  readonly text: string;
  /** Completes a sentence that begins with `line N`, such as `is not UTF-8`. It ends the text. */
  readonly fault: string | null;
}

/** Decodes a stream of bytes, and says where its first fault is. */
export class ChunkDecoder {
  readonly #decoder: InstanceType<typeof TextDecoder>;
  /** A decoder that throws names no place. This one is a chunk behind, and goes up to the fault. */
  readonly #follower: InstanceType<typeof TextDecoder>;

  /**
   * `head` has the first three bytes of the stream or more, unless the stream is shorter.
   *
   * @throws RangeError for an unknown name of an encoding.
   */
  constructor(head: Uint8Array, encoding?: string) {
    const given = standardEncoding(encoding);
    this.#decoder = new TextDecoder(getBOMEncoding(head) ?? given, { fatal: true });
    this.#follower = new TextDecoder(this.#decoder.encoding, { fatal: true });
  }

  /** Takes the next chunk. The start of a character that the chunk cuts waits for the next call. */
  read(chunk: Uint8Array, isLast: boolean): DecodedChunk {
    const decoded = this.#decode(chunk, isLast);
    const zero = decoded.text.indexOf('\0');
    if (zero < 0) return decoded;
    return {
      text: decoded.text.slice(0, zero),
      fault: `is not ${this.#name()} text: it has a NUL character`,
    };
  }

  #decode(chunk: Uint8Array, isLast: boolean): DecodedChunk {
    let text = '';
    try {
      text = this.#decoder.decode(chunk, { stream: !isLast });
      if (!isLast) this.#follower.decode(chunk, { stream: true });
      return { text, fault: null };
    } catch {
      try {
        for (const byte of chunk) text += this.#follower.decode(Uint8Array.of(byte), { stream: true });
      } catch {
        // `text` ends at the fault.
      }
      return { text, fault: `is not ${this.#name()}` };
    }
  }

  #name(): string {
    return this.#decoder.encoding.replace(/^utf-.*/, (name) => name.toUpperCase());
  }
}
