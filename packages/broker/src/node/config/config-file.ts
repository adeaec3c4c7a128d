/** Reads the JSON file that `--config` names. */
import { readFileSync } from 'node:fs';
import { decodeText } from '@seriatim/protocol/text';
import { readMisread } from '../earlier/misread-paths.ts';
import { ConfigError } from './config-error.ts';

/** Settings before they are checked. */
export type Tree = Record<string, unknown>;

export const isTree = (value: unknown): value is Tree =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Throws a {@link ConfigError} unless the file holds one JSON object. */
export function readConfigFile(path: string, onWarning: (warning: string) => void): Tree {
  let text: string;
  try {
    text = readText(path, onWarning);
  } catch (error) {
    throw new ConfigError('--config', `${path} can't be read: ${(error as Error).message}`);
  }
  if (text.trim() === '') throw new ConfigError('--config', `${path} is empty`);
  let content: unknown;
  try {
    content = JSON.parse(text);
  } catch {
    throw new ConfigError('--config', `${path} is not JSON: ${syntaxFault(text)}`);
  }
  if (!isTree(content)) throw new ConfigError('--config', `${path} must hold one JSON object`);
  return content;
}

function readText(path: string, onWarning: (warning: string) => void): string {
  const bytes = readFileSync(path);
  try {
    return decodeText(bytes);
  } catch (error) {
    const text = readMisread(bytes);
    if (text === null) throw error;
    onWarning(
      `${path} is not UTF-8, so the node uses existing paths that have "\ufffd" in place of some letters. Before you save the file as UTF-8, stop the node and rename these paths, or it starts without its data`,
    );
    return text;
  }
}

/** Common mistakes. Each pattern gets the text that ends with the first wrong character. */
const MISTAKES: readonly (readonly [RegExp, string])[] = [
  [/\\.$/, 'write each backslash twice, or use "/"'],
  [/,\s*[}\]]$/, 'remove the comma before it'],
  [/[/#]$/, 'JSON has no comments, and a path needs double quotes'],
  [/[}\]"\w]\s+"$/, 'a comma or a colon is missing before it'],
  [/[\r\n]$/, 'a closing quote is missing'],
  [/[\p{L}'‘’“”„]$/u, 'names and texts need straight double quotes, also a number with a unit'],
];

/**
 * Says where a text stops being JSON. `JSON.parse` gives no position for many mistakes, so this
 * searches for the longest beginning that could still become JSON.
 */
function syntaxFault(text: string): string {
  let [good, bad] = [0, text.length + 1];
  while (bad - good > 1) {
    const middle = Math.floor((good + bad) / 2);
    if (canBecomeJson(text.slice(0, middle))) good = middle;
    else bad = middle;
  }
  const endsEarly = good >= text.trimEnd().length;
  const lines = text.slice(0, good).split(/\r\n?|\n/);
  const place = `line ${lines.length}, column ${(lines.at(-1)?.length ?? 0) + 1}`;
  if (endsEarly) return `it ends at ${place}, but a closing quote or bracket is missing`;
  const code = text.codePointAt(good) ?? 0;
  const character = String.fromCodePoint(code);
  const shown = /[\p{C}\p{Z}]/u.test(character)
    ? `U+${code.toString(16).toUpperCase().padStart(4, '0')}`
    : JSON.stringify(character);
  const advice = MISTAKES.find(([pattern]) => pattern.test(text.slice(0, bad)))?.[1];
  return `${place} has an unexpected ${shown}${advice === undefined ? '' : `; ${advice}`}`;
}

function canBecomeJson(beginning: string): boolean {
  try {
    JSON.parse(beginning);
    return true;
  } catch (error) {
    const { message } = error as Error;
    const position = Number(/ at position (\d+)/.exec(message)?.[1]);
    return message.startsWith('Unexpected end of JSON') || position >= beginning.length;
  }
}
