import type { JsonTree } from './json-tree.ts';

/**
 * How a type has changed a stored value:
 * - `spelling`: it writes the same value in another way, such as `3.0` for `3`.
 * - `number`: it has computed another number, such as the next version.
 * - `value`: anything else, such as its fallback for an unknown status.
 */
export type Conversion = 'spelling' | 'number' | 'value';

const NUMBER = /^"?(-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?)"?$/;
const INSTANT = /^\d{4}-\d\d-\d\dT/;
/** What a type without null has in its place. */
export const EMPTY: ReadonlySet<string> = new Set(['null', '0', '0.0', 'false', '""', '[]', '{}']);

/** It decides only which trials the merge makes. The type's own reading has the last word. */
export function conversionOf(storedPart: JsonTree, readPart: JsonTree): Conversion {
  const [stored, read] = [storedPart.json ?? '', readPart.json ?? readPart.text];
  if ((stored === 'null' || read === 'null') && EMPTY.has(stored) && EMPTY.has(read)) return 'spelling';
  const [storedNumber, readNumber] = [stored, read].map((json) => NUMBER.exec(json)?.[1]);
  if (storedNumber !== undefined && readNumber !== undefined)
    return Number(storedNumber) === Number(readNumber) ? 'spelling' : 'number';
  if (stored[0] !== '"' || read[0] !== '"') return 'value';
  const [storedText, readText] = [JSON.parse(stored) as string, JSON.parse(read) as string];
  const isSameInstant = INSTANT.test(storedText) && Date.parse(storedText) === Date.parse(readText);
  return storedText === readText || isSameInstant ? 'spelling' : 'value';
}

/** The same for all spellings of a field's name or a map's key. Go ignores the case of a name. */
export const nameOf = (key: string): string => (INSTANT.test(key) ? `${Date.parse(key)}` : key.toLowerCase());
