import { inspect } from 'node:util';
import { isBoxedPrimitive, isMap, isSet } from 'node:util/types';
import { STATE_BYTES_MAX } from '@seriatim/protocol';
import { hasToJson, isInstance, lossOf, writeValue } from '../json-value.ts';
import type { Shape } from './json-text.ts';

/** A deeper value counts as one leaf, so that no walk overflows the stack. */
export const DEPTH_MAX = 200;
/** No state has more values. A schema's output can, if it refers to the program's own objects. */
const VALUES_MAX = STATE_BYTES_MAX;

const IN_FULL = { depth: null, maxArrayLength: null, maxStringLength: null, customInspect: false };
const NO_PARTS: ReadonlyMap<string, Snapshot> = new Map();

/** What a value contained at one moment. Later changes of the value don't reach it. */
export interface Snapshot {
  /** The value itself. */
  readonly source: unknown;
  /** A Map counts as an object, and a Set as an array. */
  readonly shape: Shape;
  /** The fields by name, or the elements by index. */
  readonly parts: ReadonlyMap<string, Snapshot>;
  /** The fields that JSON leaves out, such as those that are `undefined`. */
  readonly omitted: readonly string[];
  /** False if JSON can't represent the value itself, such as a Map or NaN. */
  readonly isWritable: boolean;
  /** Equal for equal values, whatever the order of their fields. For a writable leaf, its JSON. */
  readonly content: string;
  /** What the getters of its class give. They often show its private fields. */
  readonly getters: string;
  /** The objects in it that may contain more than `content` shows. */
  readonly instances: readonly object[];
}

/** Never throws. It sees a value as `JSON.stringify` does, and also sees what that would refuse. */
export function snapshotOf(value: unknown): Snapshot {
  return new Walk().take(value, '') ?? leaf(value, 'undefined', false);
}

/** True if `later` has the same content, and no other object that could hide a difference. */
export function isUnchanged(earlier: Snapshot, later: Snapshot): boolean {
  if (earlier.content !== later.content) return false;
  if (later.instances.length === 0) return true;
  const known = new Set(earlier.instances);
  return later.instances.every((one) => known.has(one));
}

class Walk {
  readonly #ancestors: object[] = [];
  #values = 0;

  /** Gives null for a value that JSON leaves out. */
  take(source: unknown, key: string): Snapshot | null {
    if (++this.#values > VALUES_MAX) return unseen(source);
    try {
      const value = hasToJson(source) ? source.toJSON(key) : source;
      const isWritable = typeof value !== 'bigint' && lossOf(source, value) === null;
      if (isSet(source)) return this.#container(source, [...source], false);
      if (isMap(source) && [...source.keys()].every((one) => typeof one !== 'object'))
        return this.#container(source, Object.fromEntries(source as Map<string, unknown>), false);
      if (!isWritable) return leaf(source, inspect(source, IN_FULL), false);
      if (hasParts(value)) return this.#container(source, value, true);
      const json: string | undefined = JSON.stringify(value);
      return json === undefined ? null : leaf(source, json, true);
    } catch {
      // A getter or a `toJSON` has thrown. It throws again if the value has to be written.
      return unseen(source);
    }
  }

  #container(source: unknown, value: object, isWritable: boolean): Snapshot {
    if (this.#ancestors.includes(source as object)) return unseen(source);
    if (this.#ancestors.length >= DEPTH_MAX) {
      const json = writeValue(source);
      return json.issues === undefined ? leaf(source, json.value, true) : unseen(source);
    }
    const isArray = Array.isArray(value);
    const parts = new Map<string, Snapshot>();
    const omitted: string[] = [];
    this.#ancestors.push(source as object);
    try {
      for (const key of isArray ? Array.from(value.keys(), String) : Object.keys(value)) {
        const part = this.take((value as Record<string, unknown>)[key], key);
        if (part !== null) parts.set(key, part);
        else if (isArray) parts.set(key, leaf(null, 'null', true));
        else omitted.push(key);
      }
    } finally {
      this.#ancestors.pop();
    }
    const instances = isInstance(value) ? [value] : [];
    const getters = instances.length === 0 ? '' : gettersOf(value);
    const texts: string[] = [];
    for (const [key, part] of parts) {
      texts.push(isArray ? part.content : `${key.length}:${key}${part.content}`);
      for (const one of part.instances) instances.push(one);
    }
    const content = `${isWritable ? '' : '!'}${isArray ? `[${texts}]` : `{${texts.sort()}}`}${getters}`;
    const shape = isArray ? 'array' : 'object';
    return { source, shape, parts, omitted, isWritable, content, getters, instances };
  }
}

function leaf(source: unknown, content: string, isWritable: boolean): Snapshot {
  const instances = !isWritable && typeof source === 'object' && source !== null ? [source] : [];
  return { source, shape: 'leaf', parts: NO_PARTS, omitted: [], isWritable, content, getters: '', instances };
}

const unseen = (source: unknown): Snapshot => leaf(source, '?', false);

function hasParts(value: unknown): value is object {
  if (typeof value !== 'object' || value === null || isBoxedPrimitive(value)) return false;
  // Node 21 and newer can write a number of any size with `JSON.rawJSON`.
  return (JSON as { isRawJSON?: (value: unknown) => boolean }).isRawJSON?.(value) !== true;
}

function gettersOf(instance: object): string {
  let text = '';
  let prototype = Object.getPrototypeOf(instance);
  // The last prototype is that of Object.
  for (; Object.getPrototypeOf(prototype) !== null; prototype = Object.getPrototypeOf(prototype)) {
    for (const [name, { get }] of Object.entries(Object.getOwnPropertyDescriptors(prototype))) {
      if (get !== undefined) text += `<${name} ${resultOf(get, instance)}>`;
    }
  }
  return text;
}

function resultOf(get: () => unknown, instance: object): string {
  try {
    return inspect(get.call(instance), { ...IN_FULL, depth: 2 });
  } catch {
    return 'throws';
  }
}
