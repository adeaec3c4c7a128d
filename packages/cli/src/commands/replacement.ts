/** Reads the file of `group resolve --replace` or `group set-state`: as text, unless `--raw`. */
import { Buffer } from 'node:buffer';
import { readFile } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import { decodeText, TextError } from '@seriatim/protocol/text';
import { UsageError } from '../options/usage.ts';
import { note, type Terminal } from '../output/terminal.ts';

/** How to read the file. */
export interface ReplacementOptions {
  /** Pass the bytes as they are, even none. */
  readonly raw?: boolean;
  /** The file is text in this encoding. */
  readonly encoding?: string;
}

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
  const value = Buffer.from(textOf(name, bytes, encoding));
  if (value.length === 0) throw new Error(`${name} is empty. ${ADVICE_IF_EMPTY[option]}`);
  if (!value.equals(bytes)) {
    const done = `Converted ${name} to UTF-8 without a byte order mark`;
    note(terminal, `${done}. With --raw, the bytes stay as they are.`);
  }
  return value;
}

function textOf(name: string, bytes: Buffer, encoding: string | undefined): string {
  try {
    return decodeText(bytes, encoding);
  } catch (error) {
    if (error instanceof RangeError) throw new UsageError(`--encoding: ${error.message}`);
    if (!(error instanceof TextError)) throw error;
    throw new Error(
      `${name}: ${error.message}. Name its encoding, as in --encoding windows-1252, or give --raw to pass the bytes as they are.`,
    );
  }
}
