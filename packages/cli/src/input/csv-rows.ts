import type { Buffer } from 'node:buffer';
import { CsvError, parse } from 'csv-parse/sync';
import { CARRIAGE_RETURN, LINE_FEED, lineEnds } from './parser.ts';

/** How a table separates its cells. */
export interface Dialect {
  readonly separator: string;
  /** Spaces follow each separator, as in `a, b`. They are no part of the cells. */
  readonly isPadded: boolean;
  /** False if a quote is a character like any other. */
  readonly hasQuotes: boolean;
}

/** A row, and where it is in the bytes. `end` includes its line end. */
export interface Row {
  readonly cells: readonly string[];
  readonly line: number;
  readonly start: number;
  readonly end: number;
}

/**
 * Splits whole lines into rows, and leaves out empty lines. `line` is the number of the first line.
 * The result has `end` at the start of a row whose quote is not closed, or else at the last byte.
 *
 * The parser's stream holds back its last bytes, which would delay a row of a live input. So each
 * piece is parsed separately.
 */
export function rowsOf(bytes: Buffer, line: number, dialect: Dialect): { rows: Row[]; end: number } {
  const rows: Row[] = [];
  let counted = 0;
  let start = 0;
  let rowLine = line;
  // The parser also skips a line that has only padding.
  const padding = dialect.isPadded ? ' \t'.replace(dialect.separator, '') : '';
  const skipEmptyLines = (): void => {
    for (let at = start; ; at++) {
      const byte = bytes[at];
      if (byte === LINE_FEED || byte === CARRIAGE_RETURN) start = at + 1;
      else if (byte === undefined || !padding.includes(String.fromCharCode(byte))) return;
    }
  };
  try {
    parse(bytes, {
      delimiter: dialect.separator,
      record_delimiter: ['\r\n', '\n', '\r'],
      ltrim: dialect.isPadded,
      quote: dialect.hasQuotes,
      relax_column_count: true,
      relax_quotes: true,
      skip_empty_lines: true,
      on_record: (cells, { bytes: end }) => {
        skipEmptyLines();
        rowLine += lineEnds(bytes, counted, start);
        rows.push({ cells, line: rowLine, start, end });
        counted = start;
        start = end;
        return null;
      },
    });
    return { rows, end: bytes.length };
  } catch (error) {
    if (!(error instanceof CsvError) || error.code !== 'CSV_QUOTE_NOT_CLOSED') throw error;
    skipEmptyLines();
    return { rows, end: start };
  }
}

/** True if the cell is empty, or has only spaces. */
export function isBlank(cell: string): boolean {
  return cell.trim() === '';
}
