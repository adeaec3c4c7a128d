import type { Shape } from './snapshot.ts';

/** A stored value with its exact text, so that a number that JavaScript would round can be kept. */
export interface StoredJson {
  readonly json: string;
  readonly shape: Shape;
  /** The fields by name, or the elements by index. */
  readonly parts: ReadonlyMap<string, StoredJson>;
  /** For a leaf, its JSON as JavaScript writes it. */
  readonly text: string;
}

interface OpenValue {
  readonly start: number;
  readonly shape: Shape;
  readonly parts: Map<string, StoredJson>;
  /** The name of the field whose value comes next. */
  name: string | undefined;
}

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}]|[^\s[\]{}:,"]+/g;
const CANONICAL_LEAF = /^(?:"[^\\]*"|[a-z]+|\d{1,15})$/;
/** All numbers but short whole ones. It can also match inside a string, which only costs time. */
const UNUSUAL_NUMBER = /(?:^|[:,[\s])(-0|-?(?:\d{16}|\d+[.eE])[\d.eE+-]*)(?=[\s,\]}]|$)/g;
const NO_PARTS: ReadonlyMap<string, StoredJson> = new Map();

/** Takes valid JSON of any depth apart, in one pass. */
export function parseStored(json: string): StoredJson {
  const top: OpenValue = { start: 0, shape: 'array', parts: new Map(), name: undefined };
  const outer: OpenValue[] = [];
  let open = top;
  const add = (value: StoredJson): void => {
    open.parts.set(open.name ?? `${open.parts.size}`, value);
    open.name = undefined;
  };
  for (const { 0: token, index } of json.matchAll(TOKEN)) {
    if (token === '{' || token === '[') {
      outer.push(open);
      open = { start: index, shape: token === '{' ? 'object' : 'array', parts: new Map(), name: undefined };
    } else if (token === '}' || token === ']') {
      const { start, shape, parts } = open;
      open = outer.pop() as OpenValue;
      add({ json: json.slice(start, index + 1), shape, parts, text: '' });
    } else if (open.shape === 'object' && open.name === undefined) {
      open.name = token.includes('\\') ? (JSON.parse(token) as string) : token.slice(1, -1);
    } else {
      const text = CANONICAL_LEAF.test(token) ? token : JSON.stringify(JSON.parse(token));
      add({ json: token, shape: 'leaf', parts: NO_PARTS, text });
    }
  }
  return top.parts.get('0') as StoredJson;
}

/** True if JavaScript would write a number differently, such as `9007199254740993` or `1.0`. */
export function hasRewrittenNumber(json: string): boolean {
  for (const [, number] of json.matchAll(UNUSUAL_NUMBER)) if (`${Number(number)}` !== number) return true;
  return false;
}
