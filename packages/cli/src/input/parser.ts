/** What the parsers of all formats share: records, errors and limits. */

import type { Buffer } from 'node:buffer';

/** One message of a file. */
export interface InputRecord {
  /** The record's first line in the file, counted from 1. */
  readonly line: number;
  readonly group: string;
  /** JSON on one line, in UTF-8. */
  readonly value: Buffer;
}

/** Finds the records of one format in UTF-8 text. */
export interface Parser {
  /** The line of the first byte that is not consumed. */
  readonly line: number;
  /**
   * Yields the complete records, and returns how many bytes it has consumed. The next call gets the
   * other bytes again, followed by new ones.
   */
  read(bytes: Buffer, isLast: boolean): Generator<InputRecord, number, void>;
}

/**
 * Takes a sentence for the user about a part of the input that is left out, or in doubt. It
 * begins with `warning: ` if the messages might not be what the user wants.
 */
export type Notify = (text: string) => void;

/** The input can't be read from `line` on. The message is safe to print on a terminal. */
export class InputError extends Error {
  override readonly name = 'InputError';
  readonly line: number;

  constructor(line: number, message: string) {
    super(message.replace(INVISIBLE, (one) => `\\u{${one.codePointAt(0)?.toString(16)}}`));
    this.line = line;
  }
}

/** The checks that rest on a guess. `--allow` turns them off by these names. */
export const GUESSES = [
  'totals',
  'notes',
  'headers',
  'rounded',
  'quotes',
  'line-ends',
  'backslashes',
  'uncompared',
] as const;
export type Guess = (typeof GUESSES)[number];

/** The error for a line that seems to be no record. `finding` follows the words `line N`. */
export function doubt(line: number, guess: Guess, finding: string): InputError {
  return new InputError(
    line,
    `line ${line} ${finding}. Remove the line. If it is a record, give --allow ${guess}.`,
  );
}

/** Most bytes of a line or a record, as UTF-8. No node can accept a larger message. */
export const RECORD_BYTES_MAX: number = 4 * 1024 * 1024;
/** The header of a table must be within this many lines from the start. */
export const HEADER_LINES_MAX = 100;
export const LINE_FEED = 0x0a;
export const CARRIAGE_RETURN = 0x0d;

const INVISIBLE = /(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]/gu;
const SHOWN_NAMES_MAX = 20;
const SHOWN_LENGTH_MAX = 60;

/** The error for a record beyond {@link RECORD_BYTES_MAX}. */
export function tooLong(line: number): InputError {
  return new InputError(
    line,
    `line ${line} begins a record of more than ${RECORD_BYTES_MAX} bytes, which is the limit. ` +
      'Look for a quote or a bracket that is not closed, or split the record.',
  );
}

/** Advice for each error that quotes in a table can cause. */
export const UNQUOTED = 'If the file does not quote its cells, give --quoting none.';

/** The error for a quote that is still open at the end of the input. */
export function neverClosed(line: number): InputError {
  return new InputError(
    line,
    `line ${line} has a quote that is never closed. Is the file complete? ${UNQUOTED}`,
  );
}

/** The error for a line as Kafka's tools print it. Its key is no record, and no column's name. */
export function keyAndValue(line: number): InputError {
  return new InputError(
    line,
    `line ${line} has a key, a tab and a JSON value. Pass only the values, for example with \`cut -f 2-\`. ` +
      'If only the key has the group, put a header above the lines.',
  );
}

/** Refuses a number such as `1.23457E+15`: different long numbers are all saved as this one. */
export function refuseRounded(number: string, line: number): void {
  if (!/^-?\d(?:[.,]\d+)?e\+\d\d$/i.test(number)) return;
  throw new InputError(
    line,
    `line ${line} has the group ${shown(number)}, which looks like a long number that was rounded. ` +
      'Different groups could merge. Save the field as text, with all its digits. If the group is ' +
      'right, give --allow rounded.',
  );
}

/**
 * Counts the line ends that begin from `start` to `end`. CR LF is one line end. So is CR CR LF,
 * which a program writes on Windows if its text has CR LF already.
 */
export function lineEnds(bytes: Buffer, start = 0, end: number = bytes.length): number {
  let count = 0;
  for (let at = start; at < end; at++) {
    const byte = bytes[at];
    if (byte !== CARRIAGE_RETURN && byte !== LINE_FEED) continue;
    if (bytes[at - 1] !== CARRIAGE_RETURN || restOfLineEnd(bytes, at) === 0) count++;
  }
  return count;
}

/** Counts the bytes from `at` that belong to the same line end as a CR before them. */
export function restOfLineEnd(bytes: Buffer, at: number): number {
  if (bytes[at] === LINE_FEED) return 1;
  return bytes[at] === CARRIAGE_RETURN && bytes[at + 1] === LINE_FEED ? 2 : 0;
}

/** Writes a user's text for a message: short, and in quotes unless it is one word. */
export function shown(text: string): string {
  if (text.length > SHOWN_LENGTH_MAX) return JSON.stringify(`${text.slice(0, SHOWN_LENGTH_MAX)}…`);
  return /^[\p{L}\p{N}_.+-]+$/u.test(text) ? text : JSON.stringify(text);
}

/** Writes the names of fields or columns for a message. */
export function listed(names: readonly string[]): string {
  const more = names.length > SHOWN_NAMES_MAX ? ` and ${names.length - SHOWN_NAMES_MAX} more` : '';
  return names.length === 0 ? 'none' : names.slice(0, SHOWN_NAMES_MAX).map(shown).join(', ') + more;
}
