/** Makes texts safe for a terminal, and breaks them into lines. */
import { eastAsianWidth } from 'get-east-asian-width';

const CONTROL = /[\p{Cc}\p{Bidi_Control}]/gu;

/** Escapes control characters, because names and reasons come from strangers. */
export const safe = (text: string): string =>
  text.replace(CONTROL, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** Quotes a name for the shell if it needs that. */
export function quoted(name: string): string {
  if (/^[\w.:@/+-]+$/.test(name)) return name;
  if (safe(name) === name) return `'${name.replaceAll("'", "'\\''")}'`;
  return `$'${safe(name.replace(/['\\]/g, '\\$&'))}'`;
}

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

/** A failure's reason in one line. Stack traces indent their frames, so this leaves them out. */
export const withoutStack = (reason: string): string => oneLine(reason.trim().replace(/\n[ \t].*/g, ''));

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
