/** The text format of PostgreSQL's COPY, which escapes with backslashes and has no quotes. */
import type { Dialect, Row } from './csv-rows.ts';
import { InputError, shown } from './parser.ts';

const NULL = '\\N';
const ESCAPES: Readonly<Record<string, string>> = {
  '\\': '\\',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

/** Gives the text of each cell, or null for NULL. */
export function unescapedCells({ cells, line }: Row): (string | null)[] {
  return cells.map((cell) => {
    if (cell === NULL) return null;
    return cell.replace(/\\(.?)/gs, (_, letter: string) => {
      const character = ESCAPES[letter];
      if (character !== undefined) return character;
      throw new InputError(
        line,
        `line ${line} has a backslash that --quoting backslash can't read, in the cell ${shown(cell)}. ` +
          'Export the table with tabs between its columns, or as CSV.',
      );
    });
  });
}

/** `C:\new` can be a path, or have a line end. Only the user knows which program wrote the file. */
export function refuseEscapes({ cells, line }: Row, { separator }: Dialect): void {
  const mayEscape = separator === '\t' || separator === '|';
  const cell = cells.find((one) => one === NULL || (mayEscape && /\\[\\bfnrtv]/.test(one)));
  if (cell === undefined) return;
  throw new InputError(
    line,
    `line ${line} has the cell ${shown(cell)}, whose backslash looks like an escape. For the text format of ` +
      "PostgreSQL's COPY, give --quoting backslash. If backslashes are plain text, give --allow backslashes.",
  );
}
