import { SeriatimError } from '../../contracts/error.ts';
import { contentOf, type JsonTree, placesBy } from './json-tree.ts';

/** A stored state, and what a type has made of it. */
export interface Reading {
  readonly stored: JsonTree;
  readonly read: JsonTree;
}

/**
 * How a type has changed a stored value:
 * - `spelling`: it writes the same value in another way, such as `3.0` for `3`.
 * - `number`: it has computed another number, such as the next version.
 * - `value`: anything else, such as its fallback for an unknown status.
 */
export type Conversion = 'spelling' | 'number' | 'value';

/** What a stored value has, and the type's reading of it has not. */
export interface Hidden {
  /** The first such field, from the state's root. */
  readonly path: string;
  /** True if the type has converted a number in it. */
  readonly hasNumber: boolean;
}

/** Links each part of a state that a type has read to the stored part that it comes from. */
export class Origins {
  /** The objects and arrays whose text is not the stored one. */
  readonly differing: JsonTree[] = [];
  /** It leaves out the insides of a part whose text is the stored one. */
  readonly #stored = new Map<JsonTree, JsonTree>();
  readonly #hidden = new Map<JsonTree, Hidden>();

  constructor(readings: readonly Reading[]) {
    for (const { read, stored } of readings) this.#link(read, stored, '');
  }

  /** Undefined: the type has added the part, or it is exactly as it is stored. */
  storedOf(read: JsonTree): JsonTree | undefined {
    return this.#stored.get(read);
  }

  /** What is lost unless the new state is linked to this part. */
  hiddenIn(read: JsonTree): Hidden | undefined {
    return this.#hidden.get(read);
  }

  /** The content of a read part, with the stored values in it. */
  inputOf(read: JsonTree): string {
    const withStored = (part: JsonTree): JsonTree => {
      if (part.shape === 'leaf') return this.#stored.get(part) ?? part;
      const parts = new Map(Array.from(part.parts, ([key, inner]) => [key, withStored(inner)]));
      return { shape: part.shape, json: undefined, text: '', parts };
    };
    return contentOf(withStored(read));
  }

  /** For a part whose fate is unclear. Throws INVALID_MESSAGE if it hides something. */
  refuseLoss(read: JsonTree | undefined): void {
    const hidden = read && this.#hidden.get(read);
    if (hidden === undefined) return;
    const problem = `the stored field ${hidden.path} would be lost: the state's type does not keep it, and it is unclear what has become of its record`;
    const remedy = 'give such records a field "id", run a worker that knows the field, or replace the state';
    throw new SeriatimError('INVALID_MESSAGE', `${problem}; ${remedy}`);
  }

  /** For parts that read alike, and that might be mixed up. Throws unless they are stored alike. */
  checkInterchangeable(parts: readonly JsonTree[]): void {
    const forms = new Set(parts.map((read) => contentOf(this.#stored.get(read) ?? read)));
    if (forms.size > 1) for (const read of parts) this.refuseLoss(read);
  }

  #link(read: JsonTree, stored: JsonTree, path: string): Hidden | undefined {
    this.#stored.set(read, stored);
    if (read.json === stored.json) return undefined;
    if (read.shape !== 'leaf') this.differing.push(read);
    const found: Hidden[] = [];
    if (read.shape === 'leaf' || read.shape !== stored.shape) {
      const conversion = conversionOf(stored, read);
      if (conversion !== 'spelling') found.push({ path, hasNumber: conversion === 'number' });
    }
    if (read.shape !== 'leaf' && stored.shape !== 'leaf') {
      const hasNames = read.shape === 'object' && stored.shape === 'object';
      const links = hasNames ? linkFields(read, stored) : linkElements(read, stored);
      for (const [key, part] of stored.parts) {
        const own = links.get(part);
        const inner = stored.shape === 'array' ? `${path}[${key}]` : `${path}${path && '.'}${key}`;
        const hidden = own === undefined ? { path: inner, hasNumber: false } : this.#link(own, part, inner);
        if (hidden !== undefined) found.push(hidden);
      }
    }
    if (found[0] !== undefined)
      this.#hidden.set(read, { path: found[0].path, hasNumber: found.some((one) => one.hasNumber) });
    return this.#hidden.get(read);
  }
}

const NUMBER = /^"?(-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?)"?$/;
const INSTANT = /^"\d{4}-\d\d-\d\dT.*"$/;
/** What a type without null has in its place. */
const EMPTY = new Set(['null', '0', '0.0', 'false', '""', '[]', '{}']);

/** It decides only which trials the merge makes. The type's own reading has the last word. */
export function conversionOf({ json: stored = '' }: JsonTree, { json: read = '' }: JsonTree): Conversion {
  if ((stored === 'null' || read === 'null') && EMPTY.has(stored) && EMPTY.has(read)) return 'spelling';
  const [storedNumber, readNumber] = [stored, read].map((json) => NUMBER.exec(json)?.[1]);
  if (storedNumber !== undefined && readNumber !== undefined)
    return Number(storedNumber) === Number(readNumber) ? 'spelling' : 'number';
  if (stored[0] !== '"' || read[0] !== '"') return 'value';
  const [storedText, readText] = [JSON.parse(stored) as string, JSON.parse(read) as string];
  const isSameInstant = INSTANT.test(stored) && Date.parse(storedText) === Date.parse(readText);
  return storedText === readText || isSameInstant ? 'spelling' : 'value';
}

/** The read part for each stored part. */
type Links = Map<JsonTree, JsonTree>;

/** Go ignores the case of a name, and other types change that of a map's keys. */
function linkFields(read: JsonTree, stored: JsonTree): Links {
  const added = new Map<string, JsonTree>();
  for (const [key, part] of read.parts) if (!stored.parts.has(key)) added.set(key.toLowerCase(), part);
  const links: Links = new Map();
  for (const [key, part] of stored.parts) {
    const own = read.parts.get(key) ?? added.get(key.toLowerCase());
    if (own !== undefined) links.set(part, own);
  }
  return links;
}

/** A type can sort or filter a list. So the values that it leaves alone identify the elements. */
function linkElements(readList: JsonTree, storedList: JsonTree): Links {
  const [read, stored] = [[...readList.parts.values()], [...storedList.parts.values()]];
  const hasAll = read.length === stored.length;
  if (hasAll && read.every((part, at) => agrees(part, stored[at])))
    return new Map(stored.map((part, at) => [part, read[at] as JsonTree]));

  const [readLeaves, storedLeaves] = [read.map((one) => leavesOf(one)), stored.map((one) => leavesOf(one))];
  const unchanged = unchangedPaths(readLeaves.flat(), storedLeaves.flat());
  const keyOf = (leaves: Leaf[]): string => `${leaves.filter(([path]) => unchanged.has(path)).sort()}`;
  const places = placesBy(unchanged.size > 0 ? storedLeaves : [], keyOf);
  const links: Links = new Map();
  const others: JsonTree[] = [];
  for (const [at, part] of read.entries()) {
    const own = stored[places.get(keyOf(readLeaves[at] ?? []))?.shift() ?? -1];
    if (own === undefined) others.push(part);
    else links.set(own, part);
  }
  const unlinked = hasAll ? stored.filter((part) => !links.has(part)) : [];
  for (const [at, part] of unlinked.entries()) links.set(part, others[at] as JsonTree);
  return links;
}

/** True unless both have a value at the same place, and these differ. */
function agrees(read: JsonTree, stored: JsonTree | undefined): boolean {
  if (stored === undefined || read.json === stored.json) return true;
  if (read.shape !== stored.shape || read.text !== stored.text) return false;
  for (const [key, part] of read.parts) if (!agrees(part, stored.parts.get(key))) return false;
  return true;
}

type Leaf = [path: string, text: string];
/** Deeper values don't help to identify an element. The limit keeps the work linear. */
const LEAF_DEPTH_MAX = 4;

function leavesOf(tree: JsonTree, path = '', depth = 0): Leaf[] {
  if (tree.shape === 'leaf') return [[path, tree.text]];
  if (depth === LEAF_DEPTH_MAX) return [];
  return [...tree.parts].flatMap(([key, part]) => leavesOf(part, `${path}/${key}`, depth + 1));
}

/** The paths at which each read value is a stored one. */
function unchangedPaths(read: readonly Leaf[], stored: readonly Leaf[]): Set<string> {
  const places = placesBy(stored, String);
  const paths = new Set(read.map(([path]) => path));
  for (const leaf of read) if (places.get(`${leaf}`)?.pop() === undefined) paths.delete(leaf[0]);
  return paths;
}
