/**
 * Looks into valid JSON without parsing its values. So a part can be stored again as it is, also a
 * number that JavaScript would round.
 */

/** Whether a value has fields, elements, or neither. */
export type Shape = 'object' | 'array' | 'leaf';

const STRING_OR_MARK = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}:,]/g;
/** All numbers but short whole ones. It can also match inside a string, which only costs time. */
const UNUSUAL_NUMBER = /(?:^|[:,[\s])(-0|-?(?:\d{16}|\d+[.eE])[\d.eE+-]*)(?=[\s,\]}]|$)/g;

export function shapeOf(json: string): Shape {
  if (json.startsWith('{')) return 'object';
  return json.startsWith('[') ? 'array' : 'leaf';
}

/** The JSON of each field by its name, or of each element by its index. `json` is trimmed. */
export function partsOf(json: string): Map<string, string> {
  const parts = new Map<string, string>();
  if (shapeOf(json) === 'leaf') return parts;
  let depth = 0;
  let start = 1;
  let name: string | undefined;
  STRING_OR_MARK.lastIndex = 0;
  while (STRING_OR_MARK.test(json)) {
    const at = STRING_OR_MARK.lastIndex - 1;
    const mark = json[at];
    if (mark === '{' || mark === '[') depth++;
    else if (mark === '}' || mark === ']') depth--;
    if (depth === 1 && mark === ':') {
      name = JSON.parse(json.slice(start, at)) as string;
      start = at + 1;
    } else if (depth === 0 || (depth === 1 && mark === ',')) {
      const part = json.slice(start, at).trim();
      if (part !== '') parts.set(name ?? `${parts.size}`, part);
      start = at + 1;
    }
  }
  return parts;
}

/** False if JavaScript writes each number again as it is: unlike `9007199254740993`, or `1.0`. */
export function hasForeignNumber(json: string): boolean {
  UNUSUAL_NUMBER.lastIndex = 0;
  for (let match = UNUSUAL_NUMBER.exec(json); match !== null; match = UNUSUAL_NUMBER.exec(json)) {
    if (`${Number(match[1])}` !== match[1]) return true;
  }
  return false;
}
