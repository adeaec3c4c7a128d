import { Buffer } from 'node:buffer';
import { findHeader, type Header } from './csv-header.ts';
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

const TOTAL = /^(?:(?:grand )?totals?|totale|totaal|sum|summe|somme|suma|gesamt(?:summe|ergebnis)?):?$/i;

/** Reads a table, and makes each row below the header a JSON object of texts. */
export class CsvParser implements Parser {
  line = 1;
  readonly #field: string;
  readonly #separator: string | undefined;
  #header: Header | null = null;
  /** Each column's name as JSON, with a colon. */
  #keys: readonly string[] = [];
  /** Bytes of a row whose quote is still open. It is parsed again when another quote arrives. */
  #openBytes = 0;
  /** The sum of each column so far; NaN if the column has other text than numbers. */
  #sums: number[] = [];

  constructor(field: string, separator: string | undefined) {
    this.#field = field;
    this.#separator = separator;
  }

  *read(bytes: Buffer, isLast: boolean): Generator<InputRecord, number, void> {
    const lastLineEnd = Math.max(bytes.lastIndexOf(LINE_FEED), bytes.lastIndexOf(CARRIAGE_RETURN));
    let lines = isLast ? bytes : bytes.subarray(0, lastLineEnd + 1);
    let skipped = 0;
    if (this.#header === null) {
      this.#header = findHeader(lines, this.#field, this.#separator, isLast);
      if (this.#header === null) return 0;
      this.#keys = this.#header.names.map((name) => `${JSON.stringify(name)}:`);
      this.#sums = this.#keys.map(() => 0);
      skipped = this.#header.row.end;
      if (bytes[skipped] === LINE_FEED) skipped++;
      this.line += lineEnds(bytes, 0, skipped);
      lines = lines.subarray(skipped);
    }
    if (!isLast && this.#openBytes > 0 && !lines.includes('"', this.#openBytes)) return 0;
    const { rows, end } = rowsOf(lines, this.line, this.#header);
    for (const row of rows) {
      const record = this.#record(row, lines, this.#header);
      if (record !== null) yield record;
    }
    this.line += lineEnds(lines, 0, end);
    this.#openBytes = lines.length - end;
    if (!isLast || this.#openBytes === 0) return skipped + end;
    throw new InputError(this.line, `line ${this.line} has a quote that is never closed`);
  }

  /** Gives null for an empty row, and for the header of a second file that was joined on. */
  #record(row: Row, bytes: Buffer, header: Header): InputRecord | null {
    const { cells, line } = row;
    if (row.end - row.start > RECORD_BYTES_MAX) throw tooLong(line);
    if (cells.every(isBlank) || repeats(row, header)) return null;
    checkSecondHeader(row, header);
    checkQuotes(row, bytes, header);
    checkWidth(row, header);
    const group = cells[header.groupColumn]?.trim() ?? '';
    if (group === '') {
      throw new InputError(line, `line ${line} has no group: its column ${shown(this.#field)} is empty`);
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

function repeats({ cells }: Row, { row: { cells: names } }: Header): boolean {
  return names.length > 1 && names.every((name, column) => cells[column]?.trim() === name.trim());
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
function checkQuotes({ cells, line, start, end }: Row, bytes: Buffer, { separator }: Header): void {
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
        'Close each quote at the end of its cell, and double a quote inside a cell.',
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
