/** The one place that lays out what people read. `--json` has its own form. */
import { note, type Terminal, write } from './terminal.ts';
import { linesOf, oneLine, safe, splitAtCommand, visible, visibleName, widthOf, wrapped } from './text.ts';

/** A string is never broken into lines, so that people can copy it. See also {@link prose}. */
export type Cell = string | number | { readonly prose: string };

/** What each column shows of a row, by the column's heading. */
export type Columns<Row> = Readonly<Record<string, (row: Row, isTerminal: boolean) => Cell>>;

/** A cell with sentences. It keeps its line breaks, and can be broken between words. */
export const prose = (text: string): Cell => ({ prose: text });

/** The name of a group. On a terminal, the messages without a group get a label. */
export const groupCell = (
  { group, partition }: { readonly group: string; readonly partition: number },
  isTerminal: boolean,
): Cell => (group === '' && isTerminal ? `(no group, partition ${partition})` : group);

/** Rows that are laid out together. A longer table appears piece by piece. */
const ROWS_TOGETHER = 1_000;
const GAP = '  ';
const INDENT = '    ';
/** Sentences are hard to read in a narrower column. */
const PROSE_WIDTH_MIN = 24;
/** A name up to this width stays in its row, even if longer names make its column narrow. */
const SHORT_NAME_WIDTH = 16;
const TERMINAL_WIDTH = 80;

interface Column {
  readonly heading: string;
  readonly cells: readonly Cell[];
  /** The width at which nothing is broken, and the least width that breaks only between words. */
  readonly widthMax: number;
  readonly widthMin: number;
  readonly isRight: boolean;
  width: number;
}

/**
 * Writes a table to stdout. On a terminal it is aligned and fits the width. Otherwise its cells are
 * separated by tabs, and numbers are plain. If there are no rows, `empty` is written to stderr.
 */
export async function writeTable<Row>(
  terminal: Terminal,
  rows: Iterable<Row> | AsyncIterable<Row>,
  columns: Columns<Row>,
  empty = 'nothing to show',
): Promise<void> {
  const headings = Object.keys(columns);
  const cells = Object.values(columns);
  let together: (readonly Cell[])[] = [];
  let isFirst = true;
  const flush = async (): Promise<void> => {
    // On a terminal each piece has its own widths, so it needs its own headings.
    const text = terminal.stdout.isTTY
      ? (isFirst ? '' : '\n') + aligned(headings, together, widthIn(terminal))
      : tabbed(isFirst ? [headings, ...together] : together);
    together = [];
    isFirst = false;
    await write(terminal.stdout, text);
  };
  for await (const row of rows) {
    if (together.push(cells.map((cell) => cell(row, terminal.stdout.isTTY === true))) === ROWS_TOGETHER)
      await flush();
  }
  if (together.length > 0) await flush();
  else if (isFirst) note(terminal, empty);
}

/** Writes names and values below each other. Empty values are left out. */
export async function writeFields(terminal: Terminal, fields: Readonly<Record<string, Cell>>): Promise<void> {
  const told = Object.entries(fields).filter(([, value]) => shown(value).join('') !== '');
  if (terminal.stdout.isTTY !== true) {
    const rows = told.map(([name, value]) => [
      name,
      typeof value === 'number' ? shown(value).join('') : value,
    ]);
    return write(terminal.stdout, tabbed(rows));
  }
  const left = Math.max(...told.map(([name]) => name.length)) + GAP.length;
  const lines = told.flatMap(([name, value]) => labelled(name.padEnd(left), value, widthIn(terminal)));
  await write(terminal.stdout, ended(lines));
}

/** Sums up a table. If a program reads the table through a pipe, the summary goes to stderr. */
export async function writeSummary(terminal: Terminal, text: string): Promise<void> {
  if (terminal.stdout.isTTY === true) await writeLines(terminal, ['', ...text.split('\n')]);
  else note(terminal, text);
}

/** Writes to stdout. On a terminal, a command after a colon gets its own line and stays whole. */
export async function writeLines(terminal: Terminal, lines: readonly string[]): Promise<void> {
  const isTerminal = terminal.stdout.isTTY === true;
  const width = isTerminal ? widthIn(terminal) : Number.POSITIVE_INFINITY;
  const fitted = (isTerminal ? lines.map(visible) : lines).map(safe).flatMap((line) => {
    if (widthOf(line) <= width) return line;
    const [words = '', ...commands] = splitAtCommand(line);
    return [...wrapped(words, width), ...commands.map((command) => INDENT + command)];
  });
  await write(terminal.stdout, ended(fitted));
}

/** A terminal that does not know its size has 0 columns. */
const widthIn = ({ stdout }: Terminal): number => stdout.columns || TERMINAL_WIDTH;

const ended = (lines: readonly string[]): string => lines.map((line) => `${line.trimEnd()}\n`).join('');

function tabbed(rows: readonly (readonly Cell[])[]): string {
  const plain = (cell: Cell): string => (typeof cell === 'object' ? oneLine(cell.prose) : safe(String(cell)));
  return rows.map((row) => `${row.map(plain).join('\t')}\n`).join('');
}

/** The lines of a cell on a terminal. */
function shown(cell: Cell = '', width = Number.POSITIVE_INFINITY): readonly string[] {
  if (typeof cell === 'object') return linesOf(visible(cell.prose)).flatMap((line) => wrapped(line, width));
  return [typeof cell === 'number' ? cell.toLocaleString('en') : visibleName(cell)];
}

function labelled(label: string, cell: Cell | undefined, width: number): readonly string[] {
  return shown(cell, width - label.length)
    .filter((line) => line !== '')
    .map((line, at) => (at === 0 ? label : ' '.repeat(label.length)) + line);
}

function aligned(headings: readonly string[], rows: readonly (readonly Cell[])[], width: number): string {
  const all = headings.map((heading, at) =>
    columnOf(
      heading,
      rows.map((row) => row[at] ?? ''),
    ),
  );
  const beside = fitted(all, width);
  const below = all.filter((column) => !beside.includes(column));
  const lines = rows.flatMap((_, at) => [
    ...rowLines(beside, ({ cells }) => cells[at]),
    ...below.flatMap(({ heading, cells }) => labelled(`${INDENT}${heading}: `, cells[at], width)),
  ]);
  return ended([...rowLines(beside, ({ heading }) => prose(heading)), ...lines]);
}

function columnOf(heading: string, cells: readonly Cell[]): Column {
  const widest = (width: number, some: readonly Cell[]): number =>
    Math.max(0, ...some.flatMap((cell) => shown(cell, width)).map(widthOf));
  const widthMin = Math.max(widest(0, [prose(heading)]), widest(PROSE_WIDTH_MIN, cells));
  return {
    heading,
    cells,
    widthMin,
    widthMax: widest(Number.POSITIVE_INFINITY, [heading, ...cells]),
    isRight: cells.some((cell) => typeof cell === 'number'),
    width: widthMin,
  };
}

/**
 * Chooses the columns that stand beside each other, and sets their widths. It makes room until they
 * fit, first with the columns of sentences, then with the widest of the others. Such a column moves
 * below each row. A column of names that can stay in its place gets narrower than its long names.
 */
function fitted(all: readonly Column[], terminalWidth: number): readonly Column[] {
  const spare = (some: readonly Column[]): number =>
    some.reduce((rest, { width }) => rest - width - GAP.length, terminalWidth + GAP.length);
  const isProse = ({ cells }: Column): boolean => cells.some((cell) => typeof cell === 'object');
  let beside = all;
  const yielding = all.toSorted((a, b) => Number(isProse(b)) - Number(isProse(a)) || b.width - a.width);
  for (const column of yielding) {
    if (spare(beside) >= 0) break;
    const at = beside.indexOf(column);
    const staysInLine = !isProse(column) && spare(beside.slice(0, at + 1)) >= 0;
    if (at === 0 || staysInLine) column.width = Math.max(narrowest(column), column.width + spare(beside));
    else beside = beside.toSpliced(at, 1);
  }
  for (const column of beside.toSorted((a, b) => a.widthMax - a.width - (b.widthMax - b.width))) {
    if (column.width >= column.widthMin)
      column.width = Math.min(column.widthMax, column.width + Math.max(0, spare(beside)));
  }
  return beside;
}

function narrowest({ heading, cells }: Column): number {
  const widths = cells.flatMap((cell) => shown(cell)).map(widthOf);
  return Math.max(heading.length, ...widths.filter((width) => width <= SHORT_NAME_WIDTH));
}

/** After a name that is wider than its column, the row continues in the next line. */
function rowLines(columns: readonly Column[], cellOf: (column: Column) => Cell | undefined): string[] {
  const lines = [''];
  let top = 0;
  let left = 0;
  for (const column of columns) {
    const { width, isRight } = column;
    const parts = shown(cellOf(column), width);
    parts.forEach((part, at) => {
      const line = lines[top + at] ?? '';
      const start = left + (isRight ? Math.max(0, width - widthOf(part)) : 0);
      lines[top + at] = line + ' '.repeat(Math.max(0, start - widthOf(line))) + part;
    });
    if (parts.some((part) => widthOf(part) > width)) top = lines.length;
    left += width + GAP.length;
  }
  return lines;
}
