/** Makes texts safe for a terminal, and breaks them into lines. */
import { escapeControls, reasonInOneLine } from '@seriatim/protocol/words';
import { eastAsianWidth } from 'get-east-asian-width';

export { commandText, quoted, visible, visibleName } from '@seriatim/protocol/command-text';

/** Escapes control characters, because names and reasons come from strangers. */
export const safe: (text: string) => string = escapeControls;

/** Separates a sentence from the command that follows its colon, if there is one. */
export const splitAtCommand = (line: string): string[] => line.split(/(?<=:) (npx .*)/s, 2);

/** Columns that a text takes: characters of East Asia and emoji take two, and accents none. */
export const widthOf = (text: string): number =>
  Array.from(text.replace(/\p{Mn}/gu, '')).reduce(
    (sum, one) => sum + eastAsianWidth(one.codePointAt(0) ?? 0),
    0,
  );

/** The safe lines of a text, without empty ones. */
export const linesOf = (text: string): string[] =>
  text
    .split(/\r\n?|\n/)
    .map((line) => safe(line.replaceAll('\t', '  ').trimEnd()))
    .filter((line) => line !== '');

/** Joins the lines of a text. */
export const oneLine = (text: string): string =>
  linesOf(text)
    .map((line) => line.trimStart())
    .join(' ');

/** A failure's reason in one line, without its stack frames. */
export const withoutStack = (reason: string): string => oneLine(reasonInOneLine(reason));

/**
 * Breaks a line between words, and repeats its indentation. A word that is longer than `width`
 * stays whole, because it might be an id that somebody copies.
 */
export function wrapped(line: string, width: number): string[] {
  if (widthOf(line) <= width) return [line];
  const indent = line.slice(0, line.length - line.trimStart().length);
  const lines: string[] = [];
  for (const [, space, word] of line.matchAll(/( *)([^ ]+)/g)) {
    const longer = `${lines.at(-1)}${space}${word}`;
    if (lines.length > 0 && widthOf(longer) <= width) lines[lines.length - 1] = longer;
    else lines.push(indent + word);
  }
  return lines;
}
