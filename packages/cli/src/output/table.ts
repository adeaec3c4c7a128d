/** The one place that lays out what people read. `--json` has its own form. */
import { eastAsianWidth } from 'get-east-asian-width';
import { note, type Terminal, write } from './terminal.ts';

/** What each column shows of a row, by the column's heading. */
export type Columns<Row> = Readonly<Record<string, (row: Row) => string | number>>;

/** Rows that are laid out together. A longer table appears piece by piece. */
const ROWS_TOGETHER = 1_000;
const GAP = '  ';
/** Columns are not made narrower than this, even if the terminal is too narrow then. */
const WIDTH_MIN = 8;
const TERMINAL_WIDTH = 80;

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
  const cells = Object.values(columns);
  let together: (readonly (string | number)[])[] = [Object.keys(columns)];
  let isEmpty = true;
  for await (const row of rows) {
    isEmpty = false;
    together.push(cells.map((cell) => cell(row)));
    if (together.length < ROWS_TOGETHER) continue;
    await write(terminal.stdout, laidOut(terminal, together));
    together = [];
  }
  if (isEmpty) note(terminal, empty);
  else await write(terminal.stdout, laidOut(terminal, together));
}

/** Writes names and values below each other. Empty values are left out. */
export async function writeFields(
  terminal: Terminal,
  fields: Readonly<Record<string, string | number>>,
): Promise<void> {
  const told = Object.entries(fields).filter(([, value]) => value !== '');
  await write(
    terminal.stdout,
    laidOut(
      terminal,
      told.map(([name, value]) => [name, typeof value === 'number' ? value.toLocaleString('en') : value]),
    ),
  );
}

/** Sums up a table. If a program reads the table through a pipe, the summary goes to stderr. */
export async function writeSummary(terminal: Terminal, text: string): Promise<void> {
  if (terminal.stdout.isTTY === true) await write(terminal.stdout, `\n${text}\n`);
  else note(terminal, text);
}

function laidOut(terminal: Terminal, rows: readonly (readonly (string | number)[])[]): string {
  if (terminal.stdout.isTTY !== true) return rows.map((row) => `${row.map(safe).join('\t')}\n`).join('');
  const texts = rows.map((row) => row.map(readable));
  const widths = widthsFor(texts, terminal.stdout.columns ?? TERMINAL_WIDTH);
  const right = widths.map((_, column) => typeof rows.at(-1)?.[column] === 'number');
  return texts.map((row) => linesOf(row, widths, right)).join('');
}

/** The widths of the columns. The widest ones give way until all fit. */
function widthsFor(rows: readonly (readonly string[])[], terminalWidth: number): readonly number[] {
  const widths = (rows[0] ?? []).map((_, column) =>
    rows.reduce((widest, row) => Math.max(widest, widthOf(row[column] ?? '')), 0),
  );
  let surplus = widths.reduce((sum, width) => sum + width + GAP.length, -GAP.length) - terminalWidth;
  for (; surplus > 0 && Math.max(...widths) > WIDTH_MIN; surplus--) {
    widths[widths.indexOf(Math.max(...widths))] = Math.max(...widths) - 1;
  }
  return widths;
}

function linesOf(row: readonly string[], widths: readonly number[], right: readonly boolean[]): string {
  const cells = row.map((text, column) => wrapped(text, widths[column] ?? WIDTH_MIN));
  const height = Math.max(...cells.map((lines) => lines.length));
  let text = '';
  for (let line = 0; line < height; line++) {
    const parts = cells.map((lines, column) => {
      const part = lines[line] ?? '';
      const space = ' '.repeat(Math.max(0, (widths[column] ?? 0) - widthOf(part)));
      return right[column] === true ? space + part : part + space;
    });
    text += `${parts.join(GAP).trimEnd()}\n`;
  }
  return text;
}

/** Breaks a text between words, and a word that is longer than a line where the line ends. */
function wrapped(text: string, width: number): readonly string[] {
  if (widthOf(text) <= width) return [text];
  const lines = text.match(new RegExp(`.{1,${width}}(?=\\s|$)|.{1,${width}}`, 'gu')) ?? [];
  return lines.map((line) => line.trim()).filter((line) => line !== '');
}

/** Columns that a text takes: characters of East Asia and emoji take two. */
const widthOf = (text: string): number =>
  Array.from(text).reduce((sum, one) => sum + eastAsianWidth(one.codePointAt(0) ?? 0), 0);

const readable = (value: string | number): string =>
  typeof value === 'number' ? value.toLocaleString('en') : safe(value);

/** Escapes control characters, because names and reasons come from strangers. */
const safe = (value: string | number): string =>
  String(value).replace(
    /[\p{Cc}\p{Bidi_Control}]/gu,
    (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
