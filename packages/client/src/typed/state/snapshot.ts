import { isMap, isSet } from 'node:util/types';
import { STATE_BYTES_MAX } from '@seriatim/protocol';
import { writeValue } from '../json-value.ts';
import { DEPTH_MAX } from '../schema-output.ts';
import { type JsonTree, NO_PARTS, parseTree } from './json-tree.ts';

/** No state has more values. A schema's output can, if it refers to the program's own objects. */
const VALUES_MAX = STATE_BYTES_MAX;

let opaqueValues = 0;

/** What a value contains at this moment. It never throws, and later changes don't reach it. */
export const snapshotOf = (value: unknown): JsonTree => new Walk().take(value);

class Walk {
  readonly #ancestors: object[] = [];
  #values = 0;

  take(value: unknown): JsonTree {
    if (++this.#values > VALUES_MAX) return opaque();
    if (typeof value === 'string' || typeof value === 'boolean' || Number.isSafeInteger(value)) {
      const json = JSON.stringify(value);
      return { shape: 'leaf', json, text: json, parts: NO_PARTS };
    }
    const depth = this.#ancestors.length;
    if (typeof value === 'object' && value !== null && depth < DEPTH_MAX) {
      if (this.#ancestors.includes(value)) return opaque();
      if (isSet(value)) return this.#container(value, [...value]);
      if (isMap(value) && [...value.keys()].every((key) => typeof key !== 'object'))
        return this.#container(value, Object.fromEntries(value as Map<string, unknown>));
      if (isPlain(value)) return this.#container(value, value);
    }
    const json = writeValue(value);
    // Its public fields show what the schema has read. Its private ones might have changed.
    if (json.issues !== undefined && hasFields(value) && depth < DEPTH_MAX) {
      const fields = this.#container(value, value);
      return { ...fields, json: undefined, isCollection: true, content: opaque().text };
    }
    // A number that might be rounded can stay as it is stored.
    if (json.issues !== undefined) return opaque(typeof value === 'number' ? `${value}` : undefined);
    const tree = parseTree(json.value, depth);
    return tree.shape === 'leaf' ? tree : Object.assign(tree, { source: value as object });
  }

  #container(source: object, content: object): JsonTree {
    const isArray = Array.isArray(content);
    const isCollection = source !== content;
    const parts = new Map<string, JsonTree>();
    const omitted = new Set<string>();
    let texts: string[] | undefined = isCollection ? undefined : [];
    this.#ancestors.push(source);
    try {
      for (const key of isArray ? Array.from(content.keys(), String) : Object.keys(content)) {
        const value: unknown = Reflect.get(content, key);
        if (value === undefined && !isArray) omitted.add(key);
        if ((value === undefined || typeof value === 'function') && !isArray) continue;
        const part = this.take(value);
        parts.set(key, part);
        if (part.json === undefined) texts = undefined;
        texts?.push(isArray ? `${part.json}` : `${JSON.stringify(key)}:${part.json}`);
      }
    } catch {
      // A getter has thrown. It throws again if the value has to be written.
      return opaque();
    } finally {
      this.#ancestors.pop();
    }
    const json = texts && (isArray ? `[${texts}]` : `{${texts}}`);
    return { shape: isArray ? 'array' : 'object', json, text: '', parts, source, omitted, isCollection };
  }
}

/** A value that can't be written. Without a text, it never counts as unchanged. */
const opaque = (text = `?${opaqueValues++}`): JsonTree => ({
  shape: 'leaf',
  json: undefined,
  text,
  parts: NO_PARTS,
});

const hasFields = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !ArrayBuffer.isView(value) && Object.keys(value).length > 0;

/** True for arrays and plain objects, also those of another realm, unless they write themselves. */
function isPlain(value: object): boolean {
  if (typeof Reflect.get(value, 'toJSON') === 'function') return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return Array.isArray(value) || prototype === null || Object.getPrototypeOf(prototype) === null;
}
