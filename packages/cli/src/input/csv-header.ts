import type { Buffer } from 'node:buffer';
import { type Dialect, isBlank, type Row, rowsOf } from './csv-rows.ts';
import {
  type Guess,
  HEADER_LINES_MAX,
  InputError,
  keyAndValue,
  lineEnds,
  listed,
  neverClosed,
  shown,
} from './parser.ts';

/** What the user says about a table. Without the optional fields, the content decides. */
export interface TableOptions {
  readonly groupField: string;
  /** One character, or `tab`. */
  readonly separator?: string | undefined;
  /** Counted from 1. */
  readonly headerLine?: number | undefined;
  readonly quoting?: 'double' | 'none' | 'backslash' | undefined;
  readonly allow?: readonly Guess[] | undefined;
}

/** The row that names the columns. */
export interface Header extends Dialect {
  readonly row: Row;
  /** One name for each column. The names differ from each other. */
  readonly names: readonly string[];
  readonly groupColumn: number;
  /** The most cells with text in a row above the header; 0: no text is skipped. */
  readonly titleWidth: number;
}

const SEPARATORS = [',', ';', '\t', '|'];

interface Candidate {
  readonly separator: string;
  readonly row: Row;
  /** Cells that are not empty. */
  readonly width: number;
}

/**
 * Finds the first row that has the group's column, with any of the usual separators. `bytes` are
 * the first whole lines of the input. Gives null if it needs more lines, or if the input is blank.
 */
export function findHeader(bytes: Buffer, options: TableOptions, isLast: boolean): Header | null {
  const { groupField: field, separator: given, headerLine } = options;
  const hasQuotes = (options.quoting ?? 'double') === 'double';
  const head = firstLines(bytes);
  if (headerLine === undefined && /^[^\r\n]*\t\{\s*"/.test(head.toString())) throw keyAndValue(1);
  const isAll = isLast || head.length < bytes.length;
  const declared = given ?? declaredSeparator(head.toString('utf8', 0, 16));
  const candidates = (declared === undefined ? SEPARATORS : [declared])
    .flatMap((separator) =>
      rowsOf(head, 1, { separator, isPadded: true, hasQuotes }).rows.map(
        (row): Candidate => ({ separator, row, width: widthOf(row.cells) }),
      ),
    )
    .filter(({ width }) => width > 0)
    .sort((a, b) => a.row.line - b.row.line || b.row.cells.length - a.row.cells.length);
  const named = candidates.filter(
    ({ row }) => row.line === (headerLine ?? row.line) && columnsOf(row.cells, field).length > 0,
  );
  const [first] = named;
  if (first === undefined) {
    if (!isAll || (isLast && bytes.toString().trim() === '')) return null;
    if (headerLine === undefined) throw noHeader(head, candidates, field);
    const cells = candidates.find(({ row }) => row.line === headerLine)?.row.cells ?? [];
    throw new InputError(
      headerLine,
      `line ${headerLine} has no column ${shown(field)}; it has: ${listed(cells)}. Check --header-line and --group-field.`,
    );
  }
  let header = first;
  for (;;) {
    const { separator, row } = header;
    const next = candidates.find((one) => one.separator === separator && one.row.start >= row.end);
    if (next === undefined && !isAll) return null;
    const lower = named.find((one) => one.row.line === next?.row.line);
    if (lower === undefined || !isTitleOf(head, header, lower, field)) break;
    header = lower;
  }
  const skipped = candidates.filter(
    ({ separator, row }) =>
      separator === header.separator &&
      row.line < header.row.line &&
      declaredSeparator(head.toString('utf8', row.start, row.end)) === undefined,
  );
  const above = skipped.find((one) => !canBeTitle(head, one, header));
  if (above === undefined || headerLine !== undefined) {
    const titleWidth = Math.max(0, ...skipped.map(({ width }) => width));
    return { ...headerOf(head, header, field), hasQuotes, titleWidth };
  }
  const { line, cells } = above.row;
  throw new InputError(
    line,
    `line ${line} has no column ${shown(field)}; it has: ${listed(cells)}. Line ${header.row.line} has ` +
      `that name, but line ${line} looks like a part of the table. To skip all lines above line ` +
      `${header.row.line}, give --header-line ${header.row.line}.`,
  );
}

/** Excel reads the separator from a first line such as `sep=;`. */
export function declaredSeparator(text: string): string | undefined {
  return /^"?sep=([^"\r\n])"?\s*$/imu.exec(text)?.[1];
}

/**
 * Refuses a row that could be the true header, below a title that was taken for the header. Such a
 * row has the name of the group's column, and is wider than the header, follows an empty row, has
 * only words where the row `above` has numbers, or has only numbers that look like the header's.
 */
export function checkRival(row: Row, above: Row, isAfterGap: boolean, header: Header, field: string): void {
  const [only = ''] = row.cells;
  // Only a row that the header's separator does not split can have another separator.
  const splits =
    row.cells.length > 1 ? [row.cells] : SEPARATORS.map((one) => only.replaceAll('"', '').split(one));
  // Many programs give their first column, the row's number, no name.
  const width = widthOf(header.row.cells) + Number(header.row.cells[0] === '');
  const isRival = (cells: readonly string[]): boolean => {
    const columns = columnsOf(cells, field);
    if (columns.length === 0) return false;
    if (isAfterGap || widthOf(cells) > width) return true;
    if (!columns.includes(header.groupColumn)) return false;
    const namesNumbers = (cell: string, at: number): boolean =>
      at !== header.groupColumn && !isBlank(cell) && isNumber(above.cells[at] ?? '');
    if (cells.length > row.cells.length) return true;
    if (!cells.some(isNumber)) return cells.some(namesNumbers);
    return cells.every((cell, at) => !isNumber(cell) || shapeOf(cell) === shapeOf(header.row.cells[at]));
  };
  if (!splits.some(isRival)) return;
  const [upper, lower] = [header.row.line, row.line];
  throw new InputError(
    upper,
    `line ${upper} and line ${lower} could both be the header: each has the column ${shown(field)}. ` +
      `Give --header-line ${upper} or --header-line ${lower}. If these are two tables, import each separately.`,
  );
}

/** True if the group is the name of its column, even beside numbers: these can name columns. */
export function mayBeHeader({ cells }: Row, { groupColumn }: Header, field: string): boolean {
  return columnsOf(cells, field).includes(groupColumn);
}

/** Also true for an amount, a date or a time. */
function isNumber(cell: string): boolean {
  return /\d/.test(cell) && !/\p{L}/u.test(cell);
}

/** `2023` and `2024` have the same shape. */
function shapeOf(cell = ''): string {
  return cell.trim().replace(/\d/g, '0');
}

/** Counts the cells that are not blank. */
export function widthOf(cells: readonly string[]): number {
  return cells.filter((cell) => !isBlank(cell)).length;
}

/** A title such as `Account` or `Account;4711` names the column too. `lower` is the next row. */
function isTitleOf(bytes: Buffer, upper: Candidate, lower: Candidate, field: string): boolean {
  if (lower.width <= upper.width) return false;
  if (upper.width === 1) return true;
  if (lower.separator !== upper.separator) return false;
  const [above, below] = [upper, lower].map(({ row }) => columnsOf(row.cells, field)[0]);
  return above === below || lineEnds(bytes, upper.row.end, lower.row.start) > 0;
}

/** A title has fewer cells than the header, or is a sentence with a space after each comma. */
function canBeTitle(bytes: Buffer, one: Candidate, header: Candidate): boolean {
  return one.width < Math.max(2, header.width) || (isPadded(bytes, one) && !isPadded(bytes, header));
}

function isPadded(bytes: Buffer, { separator, row }: Candidate): boolean {
  const [, ...pieces] = bytes.toString('utf8', row.start, row.end).split(separator);
  return pieces.length > 0 && pieces.every((piece) => piece.startsWith(' '));
}

function firstLines(bytes: Buffer): Buffer {
  let end = 0;
  for (let lines = 0; end < bytes.length && lines < HEADER_LINES_MAX; end++) {
    lines += lineEnds(bytes, end, end + 1);
  }
  return bytes.subarray(0, end);
}

/** The columns with exactly this name; or else those that differ only in letter case or spaces. */
function columnsOf(cells: readonly string[], field: string): number[] {
  const matching = (form: (name: string) => string): number[] =>
    cells.flatMap((cell, column) => (form(cell) === form(field) ? [column] : []));
  const exact = matching((name) => name.trim());
  return exact.length > 0
    ? exact
    : matching((name) => name.normalize().trim().replace(/\s+/g, ' ').toLowerCase());
}

function headerOf(
  bytes: Buffer,
  candidate: Candidate,
  field: string,
): Omit<Header, 'hasQuotes' | 'titleWidth'> {
  const { separator, row } = candidate;
  const [groupColumn = 0, other] = columnsOf(row.cells, field);
  if (other !== undefined) {
    throw new InputError(
      row.line,
      `line ${row.line} has the column ${shown(field)} twice, as columns ${groupColumn + 1} and ${other + 1}. ` +
        `Rename one of them. The columns are: ${listed(row.cells)}`,
    );
  }
  const written = row.cells.map((cell) => cell.trim());
  const taken = new Set(written);
  const seen = new Set(['']);
  const names = written.map((name, column) => {
    if (!seen.has(name)) {
      seen.add(name);
      return name;
    }
    let unique = `${name || 'column'}_${column + 1}`;
    while (taken.has(unique)) unique += '_';
    taken.add(unique);
    return unique;
  });
  return { separator, isPadded: isPadded(bytes, candidate), row, names, groupColumn };
}

function noHeader(head: Buffer, candidates: readonly Candidate[], field: string): InputError {
  const [first] = candidates;
  const text = head.toString();
  if (first === undefined && text.includes('"')) {
    return neverClosed(1 + lineEnds(head, 0, head.indexOf('"')));
  }
  if (first !== undefined && /[\r\n][\s[]{0,99}\{\s*"/.test(text)) {
    const { line, cells } = first.row;
    const written = shown(cells.join(first.separator));
    return new InputError(
      line,
      `line ${line} is not JSON, but later lines are. Remove it: ${written}. If the input is a table, check --group-field.`,
    );
  }
  const [widest] = [...candidates].sort((a, b) => b.width - a.width);
  // Decimal commas can make a row of data wider than the header, so the earliest wide row counts.
  const likely = candidates.find(({ width }) => width > 1 && width * 2 > (widest?.width ?? 0)) ?? first;
  const { line = 1, cells = [] } = likely?.row ?? {};
  return new InputError(
    line,
    `line ${line} has no column ${shown(field)}; it has: ${listed(cells)}. The input is read as CSV, and ` +
      `needs a header with that column in its first ${HEADER_LINES_MAX} lines. Check --group-field and --separator.`,
  );
}
