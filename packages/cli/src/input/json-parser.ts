import { Buffer } from 'node:buffer';
import { fieldOf, type GroupOptions, groupOf, isContainer, JSON_TEXT } from './json-group.ts';
import {
  CARRIAGE_RETURN,
  InputError,
  type InputRecord,
  keyAndValue,
  LINE_FEED,
  lineEnds,
  type Parser,
  RECORD_BYTES_MAX,
  shown,
  tooLong,
} from './parser.ts';

/** Most objects and arrays inside each other in one record. */
const NESTING_DEPTH_MAX = 1000;

const TAB = 0x09;
const SPACE = 0x20;
const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const BACKSLASH = 0x5c;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const TABLE_ADVICE = ' For a table, give --format csv.';
const COPY_ADVICE = " PostgreSQL's COPY doubles each backslash; export JSON with `psql -At` instead.";
const TEXT_OR_SPACE = new RegExp(String.raw`(${JSON_TEXT})|\s+`, 'g');

/** A record, and the index of the first byte after it. */
interface Found {
  readonly record: InputRecord;
  readonly end: number;
}

/** Where an object or array ends, and how many line ends it has. */
interface Extent {
  /** -1 if the bytes end first. */
  readonly end: number;
  readonly lineEnds: number;
}

/**
 * Reads a sequence of JSON objects, or of arrays that hold them, with any line breaks. It only
 * finds where a record ends; `JSON.parse` checks the record.
 *
 * A record that fills a line is stored as it is.
 */
export class JsonParser implements Parser {
  line = 1;
  readonly #options: GroupOptions;
  /** A field such as `0` can name an element, so an array can be a record itself. */
  readonly #isIndex: boolean;
  /** The line where the open array of records begins; 0 outside of such an array. */
  #listLine = 0;
  /** No record or bracket came before on this line. */
  #isLineStart = true;
  /** Until a record shows that the input is JSON, it could be a table with an unusual title. */
  #hasRecords = false;

  constructor(options: GroupOptions) {
    this.#options = options;
    this.#isIndex = /^\d+(?:\.|$)/.test(options.groupField);
  }

  *read(bytes: Buffer, isLast: boolean): Generator<InputRecord, number, void> {
    let consumed = 0;
    // The spaces from here to `at` belong to a record that has its line to itself.
    let padding = 0;
    for (let at = 0; at < bytes.length; ) {
      const byte = bytes[at];
      if (byte === SPACE || byte === TAB) {
        at++;
      } else if (byte === LINE_FEED || byte === CARRIAGE_RETURN) {
        this.line += lineEnds(bytes, at, at + 1);
        this.#isLineStart = true;
        consumed = padding = ++at;
      } else if (this.#isListBracket(bytes, at, isLast)) {
        this.#listLine = byte === OPEN_ARRAY ? this.line : 0;
        this.#isLineStart = false;
        consumed = padding = ++at;
      } else if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) {
        const found = this.#shortLine(bytes, padding) ?? this.#record(bytes, padding, at, isLast);
        if (found === null) return consumed;
        yield found.record;
        this.#hasRecords = true;
        this.#isLineStart = false;
        consumed = padding = at = found.end;
      } else {
        at += byte === COMMA ? 1 : this.#blankBytes(bytes, at);
        padding = at;
      }
    }
    if (!isLast || this.#listLine === 0) return consumed;
    throw new InputError(
      this.line,
      `the input ends at line ${this.line}, but the array from line ${this.#listLine} is not closed. Is the file complete?`,
    );
  }

  #isListBracket(bytes: Buffer, at: number, isLast: boolean): boolean {
    if (this.#listLine > 0) return bytes[at] === CLOSE_ARRAY;
    if (bytes[at] !== OPEN_ARRAY) return false;
    if (!this.#isIndex) return true;
    const { end } = extentOf(bytes, at, this.line);
    if (end < 0) return isLast || bytes.length > RECORD_BYTES_MAX + at;
    try {
      const array: unknown[] = JSON.parse(bytes.toString('utf8', at, end));
      const group = fieldOf(array, this.#options.groupField);
      return array.every(isContainer) && (group === undefined || isContainer(group));
    } catch {
      // The error of the record, or of the list's element, names the line.
      return /^\[\s*[[{]/.test(bytes.toString('utf8', at, end));
    }
  }

  /** The usual case, without the search for the end: an object that fills a short line. */
  #shortLine(bytes: Buffer, start: number): Found | null {
    if (this.#listLine > 0 || !this.#isLineStart) return null;
    let end = bytes.indexOf(LINE_FEED, start);
    if (bytes[end - 1] === CARRIAGE_RETURN) end--;
    // Each level needs two brackets, so a short line can't be nested too deeply.
    if (bytes[end - 1] !== CLOSE_OBJECT || end - start > 2 * NESTING_DEPTH_MAX) return null;
    const json = bytes.toString('utf8', start, end);
    if (json.includes('\r')) return null;
    let object: unknown;
    try {
      object = JSON.parse(json);
    } catch {
      return null;
    }
    const { line } = this;
    const group = groupOf(object, json, this.#options, line);
    return { record: { line, group, value: bytes.subarray(start, end) }, end };
  }

  /** Reads the record that begins at `start`. Gives null if it needs more bytes. */
  #record(bytes: Buffer, padding: number, start: number, isLast: boolean): Found | null {
    const { line } = this;
    const extent = extentOf(bytes, start, line);
    if (extent.end < 0 && !isLast) return null;
    let end = extent.end < 0 ? bytes.length : extent.end;
    let isWholeLine = false;
    if (this.#listLine === 0) {
      while (bytes[end] === SPACE || bytes[end] === TAB) end++;
      const next = bytes[end];
      if (next === undefined && !isLast) return null;
      const endsLine = next === undefined || next === LINE_FEED || next === CARRIAGE_RETURN;
      if (!endsLine && extent.end >= 0 && bytes.subarray(extent.end, end).includes(TAB))
        throw keyAndValue(line);
      isWholeLine = endsLine && this.#isLineStart;
      if (isWholeLine && extent.lineEnds > 0) {
        // In a line that ends with LF, a CR alone is a space of the record.
        const hasOnlyReturns = !bytes.subarray(start, end).includes(LINE_FEED);
        const last = next === CARRIAGE_RETURN ? end + 1 : end;
        if (hasOnlyReturns && last === bytes.length && !isLast) return null;
        isWholeLine = hasOnlyReturns && (next === undefined || bytes[last] === LINE_FEED);
      }
      // With the text that follows it, the record fails to parse.
      if (!endsLine && !/^[\s,[{]/.test(bytes.toString('utf8', end, end + 3))) end++;
    }
    if (end - padding > RECORD_BYTES_MAX) throw tooLong(line);
    const json = bytes.toString('utf8', start, end);
    const group = groupOf(this.#parsed(json, extent), json, this.#options, line);
    const value = isWholeLine ? bytes.subarray(padding, end) : Buffer.from(json.replace(TEXT_OR_SPACE, '$1'));
    this.line += extent.lineEnds;
    return { record: { line, group, value }, end };
  }

  #parsed(json: string, extent: Extent): unknown {
    try {
      return JSON.parse(json);
    } catch (error) {
      const where = extent.lineEnds > 0 ? ', alone or with the lines after it' : '';
      const reason = (error as Error).message.replace(/[\t\n\r ]+/g, ' ');
      const cut = extent.end < 0 ? ' The input ends inside this record. Is the file complete?' : '';
      const copy = json.includes('\\\\"') ? COPY_ADVICE : '';
      const advice = this.#hasRecords || /^\{\s*"/.test(json) ? '' : TABLE_ADVICE;
      throw new InputError(
        this.line,
        `line ${this.line} is not JSON${where}: ${reason}.${cut}${copy}${advice}`,
      );
    }
  }

  /** Measures an unusual space, or the byte order mark of a joined file. Refuses other text. */
  #blankBytes(bytes: Buffer, at: number): number {
    const [character = ''] = bytes.toString('utf8', at, at + 4);
    if (character.trim() === '') return Buffer.byteLength(character);
    const [text = ''] = bytes.toString('utf8', at, at + 256).split(/[\r\n]/);
    const advice = this.#hasRecords ? '' : TABLE_ADVICE;
    throw new InputError(
      this.line,
      `line ${this.line} is not JSON with the field ${shown(this.#options.groupField)}: it has ${shown(text)} where an object should begin.${advice}`,
    );
  }
}

/**
 * Finds the end of the object or array at `start`. It stops early where the JSON is certainly
 * invalid, so that a line that was cut off does not swallow the next ones.
 */
function extentOf(bytes: Buffer, start: number, line: number): Extent {
  const { length } = bytes;
  let depth = 0;
  let ends = 0;
  let previous = COMMA;
  for (let at = start; at < length; at++) {
    const byte = bytes[at] as number;
    if (byte === QUOTE) {
      for (at++; at < length; at++) {
        const inner = bytes[at] as number;
        if (inner === QUOTE) break;
        if (inner === BACKSLASH) at++;
        else if (inner < SPACE) return { end: at + 1, lineEnds: ends };
      }
    } else if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) {
      if (previous !== COMMA && previous !== COLON && previous !== OPEN_ARRAY) {
        return { end: at + 1, lineEnds: ends };
      }
      if (++depth > NESTING_DEPTH_MAX) {
        throw new InputError(
          line,
          `line ${line} begins a record that is nested more than ${NESTING_DEPTH_MAX} levels deep, which is the limit`,
        );
      }
    } else if (byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) {
      if (--depth === 0) return { end: at + 1, lineEnds: ends };
    } else if (byte <= SPACE) {
      ends += lineEnds(bytes, at, at + 1);
      continue;
    }
    previous = byte;
  }
  return { end: -1, lineEnds: ends };
}
