import { Buffer } from 'node:buffer';
import {
  checkRival,
  declaredSeparator,
  findHeader,
  HEADER_LINES_MAX,
  type Header,
  type TableOptions,
  widthOf,
} from './csv-header.ts';
import { type Row, rowsOf } from './csv-rows.ts';
import {
  CARRIAGE_RETURN,
  InputError,
  type InputRecord,
  LINE_FEED,
  lineEnds,
  listed,
  type Parser,
  RECORD_BYTES_MAX,
  refuseRounded,
  shown,
  tooLong,
} from './parser.ts';

const TOTAL =
  /^(?:(?:grand )?totals?|totale|totaal|sum|summe|somme|suma|ergebnis|gesamt(?:summe|ergebnis)?):?$/i;
const BYTE_ORDER_MARK = '\ufeff';
const UNQUOTED = 'If the file does not quote its cells, give --quoting none.';

/** Reads a table, and makes each row below the header a JSON object of texts. */
export class CsvParser implements Parser {
  line = 1;
  readonly #options: TableOptions;
  #header: Header | null = null;
  /** Each column's name as JSON, with a colon. */
  #keys: readonly string[] = [];
  /** Bytes of a row whose quote is still open. It is parsed again when another quote arrives. */
  #openBytes = 0;
  /** The sum of each column so far; NaN if the column has other text than numbers. */
  #sums: number[] = [];
  /** The header's line ends with LF, so a CR alone ends no row. */
  #hasLineFeeds = false;
  /** The line after the last row that is not empty. */
  #nextLine = 0;

  constructor(options: TableOptions) {
    this.#options = options;
  }

  *read(bytes: Buffer, isLast: boolean): Generator<InputRecord, number, void> {
    let skipped = 0;
    if (this.#header === null) {
      this.#header = findHeader(this.#wholeLines(bytes, isLast), this.#options, isLast);
      if (this.#header === null) return 0;
      this.#keys = this.#header.names.map((name) => `${JSON.stringify(name)}:`);
      this.#sums = this.#keys.map(() => 0);
      skipped = this.#header.row.end;
      if (bytes[skipped - 1] === CARRIAGE_RETURN && bytes[skipped] === LINE_FEED) skipped++;
      this.line += lineEnds(bytes, 0, skipped);
      this.#nextLine = this.line;
      this.#hasLineFeeds = bytes[skipped - 1] === LINE_FEED;
    }
    const lines = this.#wholeLines(bytes, isLast).subarray(skipped);
    if (!isLast && this.#openBytes > 0 && !lines.includes('"', this.#openBytes)) return 0;
    const { rows, end } = rowsOf(lines, this.line, this.#header);
    for (const { row, isAfterGap } of this.#dataRows(rows, lines, this.#header)) {
      yield this.#record(row, isAfterGap, lines, this.#header);
    }
    this.line += lineEnds(lines, 0, end);
    this.#openBytes = lines.length - end;
    if (!isLast || this.#openBytes === 0) return skipped + end;
    throw neverClosed(this.line);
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
    const { groupField, headerLine } = this.#options;
    const data = [];
    for (const written of rows) {
      if (written.cells.every(isBlank)) continue;
      const isJoined = written.cells[0]?.startsWith(BYTE_ORDER_MARK) === true;
      const row = isJoined ? withoutMark(written, bytes, header) : written;
      const isAfterGap = row.line > this.#nextLine;
      this.#nextLine = row.line + lineEnds(bytes, row.start, row.end);
      if ((isJoined || header.names.length > 1) && repeats(row, header)) continue;
      if (declaresSeparator(row, bytes, header)) continue;
      if (headerLine === undefined && row.line <= HEADER_LINES_MAX)
        checkRival(row, isAfterGap, header, groupField);
      data.push({ row, isAfterGap });
    }
    return data;
  }

  #record(row: Row, isAfterGap: boolean, bytes: Buffer, header: Header): InputRecord {
    const { cells, line } = row;
    const { groupField, quoting } = this.#options;
    if (row.end - row.start > RECORD_BYTES_MAX) throw tooLong(line);
    if (this.#hasLineFeeds) checkLineEnd(row, bytes);
    checkSecondHeader(row, header);
    if (quoting === undefined) checkSwallowedRows(row, header);
    if (header.hasQuotes) checkQuotes(row, bytes, header);
    checkDecoration(row, isAfterGap, bytes, header);
    checkWidth(row, header);
    const group = cells[header.groupColumn]?.trim() ?? '';
    if (group === '') {
      throw new InputError(line, `line ${line} has no group: its column ${shown(groupField)} is empty`);
    }
    refuseRounded(group, line);
    this.#checkTotal(row, header);
    let json = '';
    for (const [column, key] of this.#keys.entries()) {
      const cell = column === header.groupColumn ? group : (cells[column] ?? '');
      if (cell === '' && header.row.cells[column] === '') continue;
      json += `${json === '' ? '{' : ','}${key}${JSON.stringify(cell)}`;
    }
    return { line, group, value: Buffer.from(`${json}}`) };
  }

  /** A group can be named `Total`, so only a matching sum shows that the row is no record. */
  #checkTotal({ cells, line }: Row, { groupColumn }: Header): void {
    const label = cells[groupColumn] ?? '';
    const mayBeTotal = TOTAL.test(label);
    for (const [column, sum] of this.#sums.entries()) {
      if (Number.isNaN(sum)) continue;
      const number = numberOf(cells[column] ?? '');
      this.#sums[column] = sum + number;
      if (!mayBeTotal || sum === 0 || !(Math.abs(sum - number) < 0.01)) continue;
      throw new InputError(
        line,
        `line ${line} looks like a row of totals: it has the group ${shown(label)} and the sum of the rows above. ` +
          'Remove the line. If it is a record, put a space after its group.',
      );
    }
  }
}

const isBlank = (cell: string): boolean => cell.trim() === '';

/** Reads `1,234.50`, `1.234,50` and `$ 12`. A mark before exactly three digits groups thousands. */
function numberOf(cell: string): number {
  return Number(cell.replace(/[\s'\p{Sc}]|[.,](?=\d{3}(?!\d))/gu, '').replace(',', '.'));
}

function neverClosed(line: number): InputError {
  return new InputError(line, `line ${line} has a quote that is never closed. ${UNQUOTED}`);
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

function checkLineEnd({ line, end }: Row, bytes: Buffer): void {
  let last = end - 1;
  while (bytes[last] === CARRIAGE_RETURN) last++;
  if (last === bytes.length || bytes[last] === LINE_FEED || last < end) return;
  throw new InputError(
    line,
    `line ${line} has a carriage return (CR) outside of quotes, but the header ends with LF. ` +
      'Put quotes around the cell, or give all lines the same line end.',
  );
}

/** Many programs write tabs or `|` without any quoting. Two stray quotes would then join rows. */
function checkSwallowedRows({ cells, line }: Row, { separator, names }: Header): void {
  if (separator !== '\t' && separator !== '|') return;
  const cell = cells.find((one) => /[\r\n]/.test(one) && one.split(separator).length >= names.length);
  if (cell === undefined) return;
  throw new InputError(
    line,
    `line ${line} has a quoted cell whose lines look like rows: ${shown(cell)}. ${UNQUOTED} ` +
      'If this is one cell, give --quoting double.',
  );
}

/** Refuses a rule, and a note that a spreadsheet has padded with separators. */
function checkDecoration(row: Row, isAfterGap: boolean, bytes: Buffer, header: Header): void {
  const { cells, line, start, end } = row;
  const group = cells[header.groupColumn] ?? '';
  if (
    /--|==/.test(group) &&
    /^[-=+:\s]+$/.test(bytes.toString('utf8', start, end).replaceAll(header.separator, ''))
  ) {
    throw new InputError(
      line,
      `line ${line} looks like a rule of dashes. Remove the line. If it is a record, put quotes around its group.`,
    );
  }
  if (!isAfterGap || widthOf(cells) > 1 || widthOf(header.row.cells) < 2 || !group.trim().includes(' '))
    return;
  throw new InputError(
    line,
    `line ${line} looks like a note: it follows an empty row, and has only ${shown(group)}. ` +
      'Remove the line. If it is a record, remove the empty row.',
  );
}

/** A joined file can have its columns in another order. Its rows would get the wrong groups. */
function checkSecondHeader({ cells, line }: Row, { names, row }: Header): void {
  const isCell = (name: string): boolean => {
    const lower = name.toLowerCase();
    return cells.some((cell) => cell.trim().toLowerCase() === lower);
  };
  if (names.length < 2 || !names.every(isCell)) return;
  throw new InputError(
    line,
    `line ${line} is a second header, and differs from the header in line ${row.line}: ${listed(cells)}. ` +
      'Import each table separately.',
  );
}

/**
 * The parser accepts a quote inside a cell, as in `5" disk`. It then also accepts text after a
 * closing quote, so a lost quote could swallow the next rows. Such a cell begins with a quote.
 */
function checkQuotes({ cells, line, start, end }: Row, bytes: Buffer, header: Header): void {
  const { separator, groupColumn } = header;
  // The quotes would stay in the name, and split the group in two.
  if (/^\s+".*"\s*$/.test(cells[groupColumn] ?? '')) {
    throw new InputError(line, `line ${line} has a space before the quote of its group. Remove the space.`);
  }
  let text: string | undefined;
  for (const cell of cells) {
    if (!cell.startsWith('"')) continue;
    text ??= bytes.toString('utf8', start, end);
    if (text.includes(`"${cell.replaceAll('"', '""')}"`)) continue;
    // Many programs write TSV without any quoting.
    if (separator === '\t' && !/[\t\r\n]/.test(cell) && text.includes(cell)) continue;
    throw new InputError(
      line,
      `line ${line} has text after the closing quote of the cell ${shown(cell)}. ` +
        `Close each quote at the end of its cell, and double a quote inside a cell. ${UNQUOTED}`,
    );
  }
}

/** A row can leave out its last cells. But a single cell is more likely a note than a record. */
function checkWidth({ cells, line }: Row, { names, row, separator }: Header): void {
  const isNote = cells.length === 1 && row.cells.slice(1).some((name) => name !== '');
  if (!isNote && (cells.length <= names.length || cells.slice(names.length).every(isBlank))) return;
  const advice = isNote
    ? 'Remove the line if it is a note, or add its separators.'
    : `Put quotes around each cell that contains ${shown(separator)}.`;
  throw new InputError(
    line,
    `line ${line} has ${isNote ? 'only one cell' : `${cells.length} cells`}, but the header in line ${row.line} ` +
      `has ${names.length}: ${listed(names)}. ${advice}`,
  );
}
