/**
 * Reads the file of `group resolve --replace` or `group set-state`. It can be binary, so bytes are
 * converted only if they are certainly text.
 */
import { Buffer, isUtf8 } from 'node:buffer';
import { readFile } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import { decodeText, TextError } from '@seriatim/protocol/text';
import { count } from '@seriatim/protocol/words';
import { completeEncoding } from '../input/completed-decoder.ts';
import { UsageError } from '../options/usage.ts';
import { note, type Terminal } from '../output/terminal.ts';

/** How to read the file. */
export interface ReplacementOptions {
  /** Pass the bytes as they are, even none. */
  readonly raw?: boolean;
  /** The file is text in this encoding. */
  readonly encoding?: string;
}

/** Control characters other than white space, and code points without a public meaning. */
const NOT_TEXT = /[^\P{Cc}\t\n\r]|[\p{Co}\p{Cn}]/u;
/** Latin, Greek, Cyrillic, Hebrew and Arabic lie below U+0800. */
const ALPHABETIC = /[^\u0800-\uffff]/g;
/** Binary data often is valid UTF-16, but then it has hardly any characters of these alphabets. */
const ALPHABETIC_PART_MIN = 0.25;

const ADVICE_IF_EMPTY = {
  '--replace': 'Give --skip to leave the message out, or --raw to deliver an empty value.',
  '--file': 'Give --clear to remove the state.',
};

/** Gives the new value from a file, or from standard input if `path` is `-`. */
export async function readReplacement(
  terminal: Terminal,
  path: string,
  { raw, encoding }: ReplacementOptions,
  option: keyof typeof ADVICE_IF_EMPTY = '--replace',
): Promise<Uint8Array> {
  const bytes = await (path === '-' ? buffer(process.stdin) : readFile(path)).catch((error: Error) => {
    throw new Error(`${option} takes a file, or - for standard input: ${error.message}`);
  });
  if (raw === true && (bytes.length > 0 || option === '--replace')) return bytes;
  const name = path === '-' ? 'standard input' : path;
  const text = encoding === undefined ? certainText(bytes) : await declaredText(name, bytes, encoding);
  const value = text === null ? bytes : Buffer.from(text);
  if (value.length === 0) throw new Error(`${name} is empty. ${ADVICE_IF_EMPTY[option]}`);
  if (!value.equals(bytes)) {
    const done = bytes.subarray(3).equals(value)
      ? `Dropped the byte order mark of ${name}`
      : `Converted ${name} from ${encoding ?? 'UTF-16'} to UTF-8`;
    note(terminal, `${done}. With --raw, the bytes stay as they are.`);
  } else if (text === null && (!isUtf8(bytes) || bytes.includes(0))) {
    // JSON is certainly text, but nothing shows which encoding it has.
    if (isJson(bytes.toString('latin1'))) await declaredText(name, bytes);
    const size = count(bytes.length, 'byte');
    note(terminal, `Passing ${size} unchanged: ${name} is not UTF-8 text. If it is text, give --encoding.`);
  }
  return value;
}

async function declaredText(name: string, bytes: Buffer, encoding?: string): Promise<string> {
  try {
    return decodeText(bytes, await completeEncoding(encoding ?? 'utf-8'));
  } catch (error) {
    if (error instanceof RangeError) throw new UsageError(`--encoding: ${error.message}`);
    if (!(error instanceof TextError)) throw error;
    const advice =
      encoding === undefined ? 'its encoding, as in --encoding windows-1252' : 'another encoding';
    throw new Error(
      `${name}: ${error.message}. Name ${advice}, or give --raw to pass the bytes as they are.`,
    );
  }
}

/** Null if the bytes might be binary, or are no Unicode text. */
function certainText(bytes: Buffer): string | null {
  let text: string;
  try {
    text = decodeText(bytes);
  } catch (error) {
    if (error instanceof TextError) return null;
    throw error;
  }
  if (isJson(text.trimStart())) return text;
  if (NOT_TEXT.test(text)) return null;
  if (isUtf8(bytes) && !bytes.includes(0)) return text;
  const hasMark = /^(?:fffe|feff)/.test(bytes.toString('hex', 0, 2));
  const alphabetic = text.match(ALPHABETIC)?.length ?? 0;
  return hasMark && alphabetic >= text.length * ALPHABETIC_PART_MIN ? text : null;
}

/** True for a JSON object or array. Other JSON, such as `7`, is too short to prove anything. */
function isJson(text: string): boolean {
  if (!/^[[{]/.test(text)) return false;
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
