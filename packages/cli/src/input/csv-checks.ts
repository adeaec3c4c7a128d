/** Checks of the rows below a table's header. They find the rows that could be misread. */
import type { Buffer } from 'node:buffer';
import { type Header, widthOf } from './csv-header.ts';
import { isBlank, type Row } from './csv-rows.ts';
import { CARRIAGE_RETURN, doubt, InputError, LINE_FEED, listed, shown, UNQUOTED } from './parser.ts';

/** The warning for a last row without a line end. Many complete files end so, and stay valid. */
export function cutOffWarning({ cells, line }: Row): string {
  return (
    `warning: line ${line} has no line end. If the input is cut off, its last cell ` +
    `${shown(cells.at(-1) ?? '')} may be incomplete.`
  );
}

/** For a last row without a line end. If it lacks cells too, the input is most likely cut off. */
export function checkLastRow({ cells, line }: Row, { row }: Header): void {
  const width = row.cells.findLastIndex((name) => !isBlank(name)) + 1;
  if (cells.length >= width) return;
  throw new InputError(
    line,
    `line ${line} has no line end, and only ${cells.length} of ${width} cells. Is the file complete? ` +
      'If it is, give --allow line-ends.',
  );
}

/** For a table whose lines end with LF. A stray CR in a cell would split its row into two. */
export function checkLineEnd({ line, end }: Row, bytes: Buffer): void {
  let last = end - 1;
  while (bytes[last] === CARRIAGE_RETURN) last++;
  if (last === bytes.length || bytes[last] === LINE_FEED || last < end) return;
  throw new InputError(
    line,
    `line ${line} has a carriage return (CR) outside of quotes, but the header ends with LF. ` +
      'Put quotes around the cell. If the CR ends a row, give --allow line-ends.',
  );
}

/** Many programs write tabs or `|` without any quoting. Two stray quotes would then join rows. */
export function checkSwallowedRows({ cells, line }: Row, { separator, names }: Header): void {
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
export function checkDecoration(row: Row, isAfterGap: boolean, bytes: Buffer, header: Header): void {
  const { cells, line, start, end } = row;
  const group = cells[header.groupColumn] ?? '';
  if (
    /--|==/.test(group) &&
    /^[-=+:\s]+$/.test(bytes.toString('utf8', start, end).replaceAll(header.separator, ''))
  ) {
    throw doubt(line, 'notes', 'looks like a rule of dashes');
  }
  if (!isAfterGap || widthOf(cells) > 1 || widthOf(header.row.cells) < 2 || !group.trim().includes(' '))
    return;
  throw doubt(line, 'notes', `looks like a note: it follows an empty row, and has only ${shown(group)}`);
}

/** A row can leave out its last cells. But a single cell is more likely a note than a record. */
export function checkSingleCell({ cells, line }: Row, { names, row }: Header): void {
  if (cells.length > 1 || row.cells.slice(1).every((name) => name === '')) return;
  const header = `the header in line ${row.line} has ${names.length}: ${listed(names)}`;
  throw doubt(line, 'notes', `has only one cell, but ${header}`);
}

/** A joined file can have its columns in another order. Its rows would get the wrong groups. */
export function checkSecondHeader({ cells, line }: Row, { row, groupColumn }: Header): void {
  const plain = (cell = ''): string => cell.trim().toLowerCase();
  const groupName = plain(row.cells[groupColumn]);
  const at = cells.findIndex((cell) => plain(cell) === groupName);
  if (at < 0) return;
  const others = new Set(row.cells.toSpliced(groupColumn, 1).map(plain));
  if (!cells.toSpliced(at, 1).some((cell) => !isBlank(cell) && others.has(plain(cell)))) return;
  throw new InputError(
    line,
    `line ${line} is a second header, and differs from the header in line ${row.line}: ${listed(cells)}. ` +
      'Import each table separately. If the line is a record, give --allow headers.',
  );
}

/** A joined file brings its title along. `row` is the last row above the `repeated` header. */
export function checkSecondTitle({ cells, line }: Row, repeated: Row, header: Header): void {
  const width = widthOf(cells);
  if (width > Math.max(1, header.titleWidth) || width >= widthOf(header.row.cells)) return;
  const texts = listed(cells.filter((cell) => !isBlank(cell)));
  throw doubt(
    line,
    'notes',
    `looks like a title: it has only ${texts}, and line ${repeated.line} repeats the header`,
  );
}

/** The quotes would stay in the name, and split the group in two. */
export function checkSpacedQuote({ cells, line }: Row, { groupColumn }: Header): void {
  if (!/^\s+".*"\s*$/.test(cells[groupColumn] ?? '')) return;
  throw new InputError(
    line,
    `line ${line} has a space before the quote of its group. Remove the space. ` +
      'If the quotes are a part of the group, give --allow quotes.',
  );
}

/**
 * The parser accepts a quote inside a cell, as in `5" disk`. It then also accepts text after a
 * closing quote, so a lost quote could swallow the next rows. Such a cell begins with a quote.
 */
export function checkQuotes({ cells, line, start, end }: Row, bytes: Buffer, { separator }: Header): void {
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

/** Cells beyond the header's columns would be lost. */
export function checkWidth({ cells, line }: Row, { names, row, separator }: Header): void {
  if (cells.length <= names.length || cells.slice(names.length).every(isBlank)) return;
  throw new InputError(
    line,
    `line ${line} has ${cells.length} cells, but the header in line ${row.line} has ${names.length}: ` +
      `${listed(names)}. Put quotes around each cell that contains ${shown(separator)}. ` +
      'If the header or the separator is another one, give --header-line or --separator.',
  );
}
