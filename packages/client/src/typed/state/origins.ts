import { isRounded } from '../rounded-numbers.ts';
import type { Snapshot } from './snapshot.ts';
import type { StoredJson } from './stored-json.ts';

/** A value of the schema's output, with the stored value that the schema has made it from. */
export interface Origin {
  readonly read: Snapshot;
  /** Undefined: the schema has added the value, or its source is uncertain. */
  readonly stored: StoredJson | undefined;
  /** By the keys of `read.parts`. */
  readonly parts: ReadonlyMap<string, Origin>;
}

type Tree = Snapshot | StoredJson;
const NO_PARTS: ReadonlyMap<string, Origin> = new Map();

/** Links each value of the schema's output to its stored value. */
export function originOf(read: Snapshot, stored: StoredJson | undefined): Origin {
  if (read.parts.size === 0) return { read, stored, parts: NO_PARTS };
  const storedParts = stored === undefined ? undefined : storedPartsOf(read, stored);
  const parts = new Map<string, Origin>();
  for (const [key, part] of read.parts) parts.set(key, originOf(part, storedParts?.get(key)));
  return { read, stored, parts };
}

/** The JSON of an object's field `id`. */
export function idOf(value: Tree | undefined): string | undefined {
  const id = value?.parts.get('id');
  return id?.shape === 'leaf' && id.text !== 'null' ? id.text : undefined;
}

/** True for a number that the step has read without all of its stored digits. */
export function isRoundedNumber({ read, stored }: Origin): boolean {
  return typeof read.source === 'number' && stored?.text === read.text && isRounded(stored.json);
}

/** The items by their keys. A key that several items share gives undefined. */
export function byUniqueKey<Item>(
  items: Iterable<Item>,
  keyOf: (item: Item) => string | undefined,
): ReadonlyMap<string | undefined, Item | undefined> {
  const found = new Map<string, Item | undefined>();
  for (const item of items) {
    const key = keyOf(item);
    if (key !== undefined) found.set(key, found.has(key) ? undefined : item);
  }
  return found;
}

/** The stored fields of an object that the schema's output lacks. */
export function unknownFieldsOf({ read, stored }: Origin): [string, StoredJson][] {
  const fields: [string, StoredJson][] = [];
  if (read.shape !== 'object' || stored?.shape !== 'object') return fields;
  for (const field of stored.parts) if (!read.parts.has(field[0])) fields.push(field);
  return fields;
}

/**
 * A schema can sort or filter an array, or turn it into a Map. So elements are recognised by the
 * values that the schema has left alone.
 */
function storedPartsOf(read: Snapshot, stored: StoredJson): ReadonlyMap<string, StoredJson | undefined> {
  if (read.shape === 'object' && stored.shape === 'object') return stored.parts;
  const hasSameSize = read.parts.size === stored.parts.size;
  if (hasSameSize && hasStoredLeaves(read, stored)) return stored.parts;

  const elements = [...stored.parts.values()];
  const readLeaves = Array.from(read.parts.values(), (one) => leavesOf(one));
  const storedLeaves = elements.map((one) => leavesOf(one));
  const unchanged = unchangedPaths(readLeaves, storedLeaves);
  const hasIds = unchanged.has('/id') && byUniqueKey(read.parts.values(), idOf).size === read.parts.size;
  const paths = hasIds ? new Set(['/id']) : unchanged;
  const keyOf = (leaves: Leaves): string =>
    `${leaves.flatMap(([path, text]) => (paths.has(path) ? [`${path}=${text}`] : [])).sort()}`;
  const [readKeys, storedKeys] = [readLeaves.map(keyOf), storedLeaves.map(keyOf)];
  const isInPlace = hasSameSize && readKeys.every((key, at) => key === storedKeys[at]);
  const readIndexes = byUniqueKey(readKeys.keys(), (at) => readKeys[at]);
  const storedIndexes = byUniqueKey(storedKeys.keys(), (at) => storedKeys[at]);
  const elementAt = (at: number): StoredJson | undefined => {
    if (isInPlace) return elements[at];
    const key = readKeys[at];
    return readIndexes.get(key) === at ? elements[storedIndexes.get(key) ?? -1] : undefined;
  };
  return new Map(Array.from(read.parts.keys(), (key, at) => [key, elementAt(at)]));
}

function hasStoredLeaves(read: Snapshot, stored: StoredJson | undefined): boolean {
  if (read.shape !== stored?.shape || read.text !== stored.text) return false;
  for (const [key, part] of read.parts) if (!hasStoredLeaves(part, stored.parts.get(key))) return false;
  return true;
}

type Leaves = [path: string, text: string][];
/** Deeper values don't help to recognise an element. The limit keeps the work linear. */
const LEAF_DEPTH_MAX = 4;

function leavesOf(value: Tree, path = '', depth = 0, leaves: Leaves = []): Leaves {
  if (value.shape === 'leaf') leaves.push([path, value.text]);
  if (depth < LEAF_DEPTH_MAX)
    for (const [key, part] of value.parts) leavesOf(part, `${path}/${key}`, depth + 1, leaves);
  return leaves;
}

/** The paths at which the output has the stored values, apart from those of filtered elements. */
function unchangedPaths(read: readonly Leaves[], stored: readonly Leaves[]): Set<string> {
  const counts = new Map<string, number>();
  const count = (leaf: Leaves[number], change: number): number => {
    const key = leaf.join('=');
    const total = (counts.get(key) ?? 0) + change;
    counts.set(key, total);
    return total;
  };
  const storedLeaves = stored.flat();
  for (const leaf of storedLeaves) count(leaf, 1);
  const leaves = read.flat();
  const paths = new Set(leaves.map(([path]) => path));
  for (const leaf of leaves) if (count(leaf, -1) < 0) paths.delete(leaf[0]);
  if (read.length === stored.length)
    for (const leaf of storedLeaves) if (count(leaf, 0) > 0) paths.delete(leaf[0]);
  return paths;
}
