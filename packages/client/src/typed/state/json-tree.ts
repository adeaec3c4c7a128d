import { DEPTH_MAX } from '../schema-output.ts';
import { endOfValue } from './json-scan.ts';

/** A state, or a part of one, as the merge sees it. */
export interface JsonTree {
  readonly shape: 'object' | 'array' | 'leaf';
  /** Its exact text. Undefined: it has a value that JSON can't represent. */
  readonly json: string | undefined;
  /** For a leaf, a text that is the same for equal values. A number keeps its digits. */
  readonly text: string;
  /** The fields by name, or the elements by index. */
  readonly parts: ReadonlyMap<string, JsonTree>;
  /** The handler's own object, if the handler runs in this process. */
  readonly source?: object;
  /** The fields that the handler has given as `undefined`. */
  readonly omitted?: ReadonlySet<string>;
  /** True for a Map, a Set or an instance that has parts, but no JSON. */
  readonly isCollection?: boolean;
  /** Belongs to {@link contentOf}. */
  content?: string;
}

export const NO_PARTS: ReadonlyMap<string, JsonTree> = new Map();

/** It does not check `json`. Its parts are found on first use. A value below `DEPTH_MAX` is one leaf. */
export const parseTree = (json: string, depth = 0): JsonTree => new ParsedJson(json.trim(), depth);

/** True for equal values, whatever the order of their fields. */
export const isSame = (a: JsonTree, b: JsonTree): boolean =>
  (a.json !== undefined && a.json === b.json) || contentOf(a) === contentOf(b);

/** A text that is the same for equal values. */
export function contentOf(tree: JsonTree): string {
  if (tree.shape === 'leaf') return tree.text;
  tree.content ??=
    tree.shape === 'array'
      ? `[${Array.from(tree.parts.values(), contentOf)}]`
      : `{${Array.from(tree.parts, ([key, part]) => `${key.length}:${key}${contentOf(part)}`).sort()}}`;
  return tree.content;
}

/** The objects and arrays of a state. */
export function containersOf(tree: JsonTree, found: JsonTree[] = []): JsonTree[] {
  if (tree.shape !== 'leaf') found.push(tree);
  for (const part of tree.parts.values()) containersOf(part, found);
  return found;
}

const ID_NAME = /"(?:id|ID)"/;
/** What the languages write for an id that is not set yet. */
const NO_IDS = new Set(['', 'null', '""', '0']);

/** The JSON of an object's field `id`, or of Go's `ID`. */
export function idOf(tree: JsonTree): string | undefined {
  // A look at the text costs less than finding its parts.
  const mayHaveId = tree.shape === 'object' && (tree.source !== undefined || ID_NAME.test(tree.json ?? ''));
  if (!mayHaveId) return undefined;
  const text = (tree.parts.get('id') ?? tree.parts.get('ID'))?.text;
  return text === undefined || NO_IDS.has(text) ? undefined : text;
}

/** True if both have an id, and these differ. */
export const hasOtherId = (a: JsonTree, b: JsonTree): boolean =>
  idOf(a) !== undefined && idOf(b) !== undefined && idOf(a) !== idOf(b);

/** The places of the items with each key. Items without a key are left out. */
export function placesBy<Item>(
  items: readonly Item[],
  keyOf: (item: Item, at: number) => string | undefined,
): Map<string, number[]> {
  const places = new Map<string, number[]>();
  for (const [at, item] of items.entries()) {
    const key = keyOf(item, at);
    if (key !== undefined && places.get(key)?.push(at) === undefined) places.set(key, [at]);
  }
  return places;
}

class ParsedJson implements JsonTree {
  readonly shape: JsonTree['shape'] = 'leaf';
  readonly json: string;
  readonly text: string = '';
  readonly #depth: number;
  #parts: ReadonlyMap<string, JsonTree> | undefined;

  constructor(json: string, depth: number) {
    this.json = json;
    this.#depth = depth;
    if (depth < DEPTH_MAX && json[0] === '{') this.shape = 'object';
    else if (depth < DEPTH_MAX && json[0] === '[') this.shape = 'array';
    else this.text = json[0] === '"' && json.includes('\\') ? JSON.stringify(JSON.parse(json)) : json;
  }

  get parts(): ReadonlyMap<string, JsonTree> {
    this.#parts ??= this.shape === 'leaf' ? NO_PARTS : this.#split();
    return this.#parts;
  }

  #split(): Map<string, JsonTree> {
    const { json } = this;
    const parts = new Map<string, JsonTree>();
    for (let start = 1; start < json.length - 1; ) {
      let key = `${parts.size}`;
      let end = endOfValue(json, start);
      if (json[end] === ':') {
        const name = json.slice(start, end).trim();
        key = name.includes('\\') ? (JSON.parse(name) as string) : name.slice(1, -1);
        start = end + 1;
        end = endOfValue(json, start);
      }
      const part = json.slice(start, end).trim();
      if (part !== '') parts.set(key, new ParsedJson(part, this.#depth + 1));
      start = end + 1;
    }
    return parts;
  }
}
