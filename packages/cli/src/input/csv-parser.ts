import { Buffer } from 'node:buffer';
import { refuseEscapes, unescapedCells } from './backslashes.ts';
import {
  checkDecoration,
  checkLastRow,
  checkLineEnd,
  checkQuotes,
  checkSecondHeader,
  checkSecondTitle,
  checkSingleCell,
  checkSpacedQuote,
  checkSwallowedRows,
  checkWidth,
  cutOffWarning,
} from './csv-checks.ts';
import {
  checkRival,
  declaredSeparator,
  findHeader,
  type Header,
  mayBeHeader,
  type TableOptions,
} from './csv-header.ts';
import { isBlank, type Row, rowsOf } from './csv-rows.ts';
import { TotalsCheck } from './csv-totals.ts';
import {
  CARRIAGE_RETURN,
  type Guess,
  HEADER_LINES_MAX,
  InputError,
  type InputRecord,
  LINE_FEED,
  lineEnds,
  type Notify,
  neverClosed,
  type Parser,
  RECORD_BYTES_MAX,
  refuseRounded,
  restOfLineEnd,
  shown,
  tooLong,
} from './parser.ts';

const BYTE_ORDER_MARK = '\ufeff';

/** Reads a table, and makes each row below the header a JSON object of texts. */
export class CsvParser implements Parser {
  line = 1;
  readonly #options: TableOptions;
  readonly #notify: Notify;
  #header: Header | null = null;
  /** Each column's name as JSON, with a colon. */
  #keys: readonly string[] = [];
  /** Bytes of a row whose quote is still open. It is parsed again when another quote arrives. */
  #openBytes = 0;
  /** Null with `--allow totals`. */
  #totals: TotalsCheck | null = null;
  /** The header's line ends with LF, so a CR alone ends no row. */
  #hasLineFeeds = false;
  /** The line after the last row that is not empty. */
  #nextLine = 0;
  /** The last row that is not empty, if it is a row of data. */
  #previous: Row | null = null;

  constructor(options: TableOptions, notify: Notify) {
    this.#notify = notify;
    this.#options = options;
  }

  *read(bytes: Buffer, isLast: boolean): Generator<InputRecord, number, void> {
    let skipped = 0;
    if (this.#header === null) {
      this.#header = findHeader(this.#wholeLines(bytes, isLast), this.#options, isLast);
      if (this.#header === null) return 0;
      if (this.#header.titleWidth > 0) {
        this.#notify(`Line ${this.#header.row.line} is the header. The text above it is skipped.`);
      }
      this.#keys = this.#header.names.map((name) => `${JSON.stringify(name)}:`);
      if (this.#checks('totals')) {
        this.#totals = new TotalsCheck(this.#keys.length, this.#header.groupColumn);
      }
      skipped = this.#header.row.end;
      if (bytes[skipped - 1] === CARRIAGE_RETURN) skipped += restOfLineEnd(bytes, skipped);
      this.line += lineEnds(bytes, 0, skipped);
      this.#nextLine = this.line;
      this.#hasLineFeeds = bytes[skipped - 1] === LINE_FEED && this.#checks('line-ends');
    }
    const lines = this.#wholeLines(bytes, isLast).subarray(skipped);
    if (!isLast && this.#openBytes > 0 && !lines.includes('"', this.#openBytes)) return 0;
    const { rows, end } = rowsOf(lines, this.line, this.#header);
    const last = lines.length === 0 ? this.#header.row : rows.find((row) => row.end === lines.length);
    const unended = isLast && lacksLineEnd(bytes) && !last?.cells.every(isBlank) ? last : undefined;
    for (const { row, isAfterGap } of this.#dataRows(rows, lines, this.#header)) {
      if (row === unended && this.#checks('line-ends')) checkLastRow(row, this.#header);
      yield this.#record(row, isAfterGap, lines, this.#header);
    }
    if (unended !== undefined) this.#notify(cutOffWarning(unended));
    this.line += lineEnds(lines, 0, end);
    this.#openBytes = lines.length - end;
    if (!isLast || this.#openBytes === 0) return skipped + end;
    throw neverClosed(this.line);
  }

  #checks(guess: Guess): boolean {
    return !this.#options.allow?.includes(guess);
  }

  #wholeLines(bytes: Buffer, isLast: boolean): Buffer {
    if (isLast) return bytes;
    const lastReturn = this.#hasLineFeeds ? -1 : bytes.lastIndexOf(CARRIAGE_RETURN);
    return bytes.subarray(0, Math.max(bytes.lastIndexOf(LINE_FEED), lastReturn) + 1);
  }

  /**
   * Leaves out empty rows, and the first lines of a file that was joined on. If the header is in
   * doubt, it throws before any of the rows becomes a record.
   */
  #dataRows(rows: readonly Row[], bytes: Buffer, header: Header): { row: Row; isAfterGap: boolean }[] {
    const data = [];
    for (const written of rows) {
      if (written.cells.every(isBlank)) continue;
      const isJoined = written.cells[0]?.startsWith(BYTE_ORDER_MARK) === true;
      const row = isJoined ? withoutMark(written, bytes, header) : written;
      const isAfterGap = row.line > this.#nextLine;
      this.#nextLine = row.line + lineEnds(bytes, row.start, row.end);
      if ((isJoined || header.names.length > 1) && repeats(row, header)) {
        // A byte order mark begins a file, so no title of that file is above it.
        if (!isJoined && this.#previous !== null && this.#checks('notes')) {
          checkSecondTitle(this.#previous, row, header);
        }
        this.#previous = null;
        continue;
      }
      if (declaresSeparator(row, bytes, header)) {
        this.#previous = null;
        continue;
      }
      if (this.#options.headerLine === undefined && row.line <= HEADER_LINES_MAX) {
        this.#checkHeader(row, isAfterGap, header);
      }
      data.push({ row, isAfterGap });
      this.#previous = row;
    }
    return data;
  }

  #checkHeader(row: Row, isAfterGap: boolean, header: Header): void {
    const { groupField } = this.#options;
    checkRival(row, this.#previous ?? header.row, isAfterGap, header, groupField);
    if (!this.#checks('headers') || !mayBeHeader(row, header, groupField)) return;
    throw new InputError(
      row.line,
      `line ${row.line} has the name of the column ${shown(groupField)} as its group. If it is the header, ` +
        `give --header-line ${row.line}. If it begins another table, import each table separately. ` +
        'If it is a record, give --allow headers.',
    );
  }

  #record(row: Row, isAfterGap: boolean, bytes: Buffer, header: Header): InputRecord {
    const { line } = row;
    const { groupField, quoting } = this.#options;
    if (row.end - row.start > RECORD_BYTES_MAX) throw tooLong(line);
    if (this.#hasLineFeeds) checkLineEnd(row, bytes);
    if (this.#checks('headers')) checkSecondHeader(row, header);
    if (quoting === undefined) checkSwallowedRows(row, header);
    if (header.hasQuotes && this.#checks('quotes')) checkSpacedQuote(row, header);
    if (header.hasQuotes) checkQuotes(row, bytes, header);
    if (this.#checks('notes')) {
      checkDecoration(row, isAfterGap, bytes, header);
      checkSingleCell(row, header);
    }
    checkWidth(row, header);
    const isEscaped = quoting === 'backslash';
    if (!isEscaped && quoting !== 'double' && this.#checks('backslashes')) refuseEscapes(row, header);
    const cells = isEscaped ? unescapedCells(row) : row.cells;
    const group = cells[header.groupColumn]?.trim() ?? '';
    if (group === '') {
      throw new InputError(line, `line ${line} has no group: its column ${shown(groupField)} is empty`);
    }
    if (this.#checks('rounded')) refuseRounded(group, line);
    this.#totals?.add(row);
    let json = '';
    for (const [column, key] of this.#keys.entries()) {
      const cell = column === header.groupColumn ? group : column < cells.length ? cells[column] : '';
      if (cell === '' && header.row.cells[column] === '') continue;
      json += `${json === '' ? '{' : ','}${key}${JSON.stringify(cell)}`;
    }
    return { line, group, value: Buffer.from(`${json}}`) };
  }
}

function lacksLineEnd(bytes: Buffer): boolean {
  const last = bytes.at(-1);
  return last !== undefined && last !== LINE_FEED && last !== CARRIAGE_RETURN;
}

/** Splits the first row of a joined file again, because its byte order mark hides a quote. */
function withoutMark(row: Row, bytes: Buffer, header: Header): Row {
  const start = row.start + Buffer.byteLength(BYTE_ORDER_MARK);
  if (bytes.toString('utf8', row.start, start) !== BYTE_ORDER_MARK) return row;
  const [again] = rowsOf(bytes.subarray(start, row.end), row.line, header).rows;
  if (again === undefined) throw neverClosed(row.line);
  return { ...row, start, cells: again.cells };
}

function repeats({ cells }: Row, { row: { cells: names } }: Header): boolean {
  return (
    names.every((name, column) => cells[column]?.trim() === name.trim()) &&
    cells.slice(names.length).every(isBlank)
  );
}

function declaresSeparator({ cells, start, end }: Row, bytes: Buffer, { separator }: Header): boolean {
  return (
    /^sep=.?$/iu.test(cells[0] ?? '') && declaredSeparator(bytes.toString('utf8', start, end)) === separator
  );
}
