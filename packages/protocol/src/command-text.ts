/** Writes users' names for people, and into commands that people paste. */
import { escapeControls } from './words.ts';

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

/** Escapes invisible characters for people. It leaves control characters to {@link escapeControls}. */
export const visible = (text: string): string =>
  text.replace(SHAPED_OR_INVISIBLE, (found, shaped?: string) => shaped ?? escaped(found));

/** A name for people. Spaces at its start and its end tell it apart from other names. */
export const visibleName = (name: string): string =>
  escapeControls(visible(name)).replace(/^\s|\s$/g, escaped);

/** Quotes a name for the shell if it needs that. */
export function quoted(name: string): string {
  if (/^[\w.:@/+-]+$/.test(name)) return name;
  if (escapeControls(visible(name)) === name) return `'${name.replaceAll("'", "'\\''")}'`;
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
