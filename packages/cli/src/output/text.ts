/** Makes texts safe for a terminal, and breaks them into lines. */
import { escapeControls, reasonInOneLine } from '@seriatim/protocol/words';
import { eastAsianWidth } from 'get-east-asian-width';

/** Characters that show nothing or look like a space. The wide space of East Asia is ordinary. */
const INVISIBLE = /(?![ \u3000])[\p{Cf}\p{Z}\p{Default_Ignorable_Code_Point}\u2800]/u;
/** Sequences in which such characters change how the text looks. */
const SHAPED = [
  // Flags of regions, keycaps, and other emoji.
  /\u{1f3f4}[\u{e0061}-\u{e007a}]{4,6}\u{e007f}/u,
  /[\d#*]\ufe0f\u20e3/u,
  /\p{ExtPict}[\ufe0f\p{EMod}]?(?:\u200d\p{ExtPict}[\ufe0f\p{EMod}]?)*/u,
  // A joiner within a word of a script such as Persian or Hindi, or after a mark of that script.
  /(?![\p{sc=Latn}\p{sc=Grek}\p{sc=Cyrl}\p{sc=Hani}\p{sc=Hira}\p{sc=Kana}\p{sc=Hang}])\p{L}(?:\p{M}+\p{Join_C}|\p{Join_C}(?=[\p{L}\p{M}]))/u,
  // A variant of a letter.
  /[\p{sc=Hani}\p{sc=Mong}]\p{Variation_Selector}/u,
];
const SHAPED_OR_INVISIBLE = new RegExp(
  `(${SHAPED.map(({ source }) => source).join('|')})|${INVISIBLE.source}`,
  'gu',
);

function escaped(character: string): string {
  const digits = (character.codePointAt(0) ?? 0).toString(16).padStart(4, '0');
  return digits.length > 4 ? `\\u{${digits}}` : `\\u${digits}`;
}

/** Escapes control characters, because names and reasons come from strangers. */
export const safe: (text: string) => string = escapeControls;

/** Escapes invisible characters for people. It leaves control characters to {@link safe}. */
export const visible = (text: string): string =>
  text.replace(SHAPED_OR_INVISIBLE, (found, shaped?: string) => shaped ?? escaped(found));

/** A name for people. Spaces at its start and its end tell it apart from other names. */
export const visibleName = (name: string): string => safe(visible(name)).replace(/^\s|\s$/g, escaped);

/** Quotes a name for the shell if it needs that. */
export function quoted(name: string): string {
  if (/^[\w.:@/+-]+$/.test(name)) return name;
  if (safe(visible(name)) === name) return `'${name.replaceAll("'", "'\\''")}'`;
  // Bytes, because `\u` depends on the locale, and the bash of macOS does not know it.
  const bytes = (text: string): string => encodeURIComponent(text).toLowerCase().replaceAll('%', '\\x');
  return `$'${name.replace(/['\\]/g, '\\$&').replace(/[^ -~]+/g, bytes)}'`;
}

/**
 * A command to paste. If one of its `names` looks like an option, the names come last, after `--`.
 * An option with the value `true` is a flag.
 */
export function commandText(
  command: string,
  names: readonly string[],
  options: Readonly<Record<string, string | true>> = {},
): string {
  const flags = Object.entries(options).map(([name, value]) =>
    value === true ? `--${name}` : `--${name}${value.startsWith('-') ? '=' : ' '}${quoted(value)}`,
  );
  const words = names.some((name) => name.startsWith('-'))
    ? [...flags, '--', ...names.map(quoted)]
    : [...names.map(quoted), ...flags];
  return ['npx seriatim', command, ...words].join(' ');
}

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
