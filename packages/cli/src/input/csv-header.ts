import type { Buffer } from 'node:buffer';
import { type Dialect, type Row, rowsOf } from './csv-rows.ts';
import { InputError, lineEnds, listed, shown } from './parser.ts';

/** The row that names the columns. */
export interface Header extends Dialect {
  readonly row: Row;
  /** One name for each column. The names differ from each other. */
  readonly names: readonly string[];
  readonly groupColumn: number;
}

/** The header must be within this many lines from the start. */
const HEADER_LINES_MAX = 100;
const SEPARATORS = [',', ';', '\t', '|'];

interface Candidate {
  readonly separator: string;
  readonly row: Row;
  /** Cells that are not empty. */
  readonly width: number;
}

/**
 * Finds the first row that has `field` as a cell, with any of the usual separators. `bytes` are the
 * first whole lines of the input. Gives null if it needs more lines, or if the input is blank.
 */
export function findHeader(
  bytes: Buffer,
  field: string,
  given: string | undefined,
  isLast: boolean,
): Header | null {
  const head = firstLines(bytes);
  const isAll = isLast || head.length < bytes.length;
  // Excel reads the separator from a first line such as `sep=;`.
  const declared = given ?? /^"?sep=([^"\r\n])"?\s*$/imu.exec(head.toString('utf8', 0, 16))?.[1];
  const candidates = (declared === undefined ? SEPARATORS : [declared])
    .flatMap((separator) =>
      rowsOf(head, 1, { separator, isPadded: true }).rows.map(
        (row): Candidate => ({ separator, row, width: row.cells.filter((cell) => cell !== '').length }),
      ),
    )
    .filter(({ width }) => width > 0)
    .sort((a, b) => a.row.line - b.row.line || b.row.cells.length - a.row.cells.length);
  const [first, ...later] = candidates.filter(({ row }) => columnsOf(row, field).length > 0);
  if (first === undefined) {
    if (!isAll || (isLast && bytes.toString().trim() === '')) return null;
    throw noHeader(head, candidates, field);
  }
  // A title such as `Account` or `Account;4711` names the field too, but the header is wider.
  const mayBeTitle = first.width <= 2 && columnsOf(first.row, field)[0] === 0;
  if (mayBeTitle && !isAll && candidates.every(({ row }) => row.line <= first.row.line)) return null;
  const wider = mayBeTitle ? later.find(({ width }) => width > first.width) : undefined;
  if (wider !== undefined && candidates.some((one) => joinsTables(one, first, wider))) {
    const [upper, lower] = [first.row.line, wider.row.line];
    throw new InputError(
      upper,
      `line ${upper} and line ${lower} could both be the header: each has the column ${shown(field)}. ` +
        `If the lines above line ${lower} are a title, remove them. If they are a table, import it separately.`,
    );
  }
  const header = wider ?? first;
  const above = candidates.find((one) => isTableRowAbove(head, one, header));
  if (above === undefined) return headerOf(head, header, field);
  const { line, cells } = above.row;
  throw new InputError(
    line,
    `line ${line} has no column ${shown(field)}; it has: ${listed(cells)}. Line ${header.row.line} has ` +
      'that name, but it could be a row of data. If it is the header, put an empty line above it.',
  );
}

/** True if `one` is directly above `lower`, and could be a row of data of the header `upper`. */
function joinsTables(one: Candidate, upper: Candidate, lower: Candidate): boolean {
  return (
    upper.width > 1 &&
    one.separator === upper.separator &&
    one.row.line > upper.row.line &&
    one.row.end === lower.row.start
  );
}

/** A title has fewer cells than the header, or is a sentence with a space after each comma. */
function isTableRowAbove(bytes: Buffer, one: Candidate, header: Candidate): boolean {
  return (
    one.separator === header.separator &&
    one.row.end === header.row.start &&
    one.width >= Math.max(3, header.width) &&
    !isPadded(bytes, one)
  );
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
function columnsOf({ cells }: Row, field: string): number[] {
  const matching = (form: (name: string) => string): number[] =>
    cells.flatMap((cell, column) => (form(cell) === form(field) ? [column] : []));
  const exact = matching((name) => name.trim());
  return exact.length > 0
    ? exact
    : matching((name) => name.normalize().trim().replace(/\s+/g, ' ').toLowerCase());
}

function headerOf(bytes: Buffer, candidate: Candidate, field: string): Header {
  const { separator, row } = candidate;
  const [groupColumn = 0, other] = columnsOf(row, field);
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
    const line = 1 + lineEnds(head, 0, head.indexOf('"'));
    return new InputError(line, `line ${line} has a quote that is never closed`);
  }
  if (first !== undefined && /[\r\n][\s[]{0,99}\{\s*"/.test(text)) {
    const { line, cells } = first.row;
    const written = shown(cells.join(first.separator));
    return new InputError(line, `line ${line} is not JSON, but later lines are. Remove it: ${written}`);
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
