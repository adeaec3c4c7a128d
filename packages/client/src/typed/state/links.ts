/** Which part of a stored object or list has a type read as which part of its value? */
import { EMPTY, nameOf } from './conversion.ts';
import { isStoredWithout } from './json-scan.ts';
import { type JsonTree, placesBy } from './json-tree.ts';

/** The read part for each stored part. */
export type Links = ReadonlyMap<JsonTree, JsonTree>;

/** Beyond this many pairs, renamed objects are not looked for. */
const RENAMINGS_MAX = 1_024;

/** A type can spell a name anew, or read an object under an old name. */
export function linkFields(read: JsonTree, stored: JsonTree): Links {
  const added = new Map<string, JsonTree>();
  for (const [key, part] of read.parts) if (!stored.parts.has(key)) added.set(nameOf(key), part);
  const links = new Map<JsonTree, JsonTree>();
  const unknown: JsonTree[] = [];
  for (const [key, part] of stored.parts) {
    const own = read.parts.get(key) ?? added.get(nameOf(key));
    if (own !== undefined) links.set(part, own);
    else if (part.shape !== 'leaf') unknown.push(part);
  }
  if (added.size === 0 || added.size * unknown.length > RENAMINGS_MAX) return links;
  const linked = new Set(links.values());
  for (const own of added.values()) {
    if (own.shape === 'leaf' || linked.has(own)) continue;
    const [part, other] = unknown.filter((one) => agrees(own, one) && sharesContent(own, one));
    if (part !== undefined && other === undefined) links.set(part, own);
  }
  return links;
}

/** False for a default, which has only empty values in common with anything. */
function sharesContent(read: JsonTree, stored: JsonTree | undefined): boolean {
  if (read.shape === 'leaf') return read.text === stored?.text && !EMPTY.has(read.text);
  return [...read.parts].some(([key, part]) => sharesContent(part, stored?.parts.get(key)));
}

/** A type can sort or filter a list. So the values that it leaves alone identify the elements. */
export function linkElements(readList: JsonTree, storedList: JsonTree): Links {
  const [read, stored] = [[...readList.parts.values()], [...storedList.parts.values()]];
  const hasAll = read.length === stored.length;
  if (
    hasAll &&
    read.every((part, at) => isStoredWithout(part.json, stored[at]?.json) || agrees(part, stored[at]))
  )
    return new Map(stored.map((part, at) => [part, read[at] as JsonTree]));

  const [readLeaves, storedLeaves] = [read.map((one) => leavesOf(one)), stored.map((one) => leavesOf(one))];
  const unchanged = unchangedPaths(readLeaves.flat(), storedLeaves.flat());
  const keyOf = (leaves: Leaf[]): string => `${leaves.filter(([path]) => unchanged.has(path)).sort()}`;
  const places = placesBy(unchanged.size > 0 ? storedLeaves : [], keyOf);
  const links = new Map<JsonTree, JsonTree>();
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
/** Deeper values don't help to identify an element. The limits keep the work linear. */
const LEAF_DEPTH_MAX = 4;
const NAME_LENGTH_MAX = 32;

function leavesOf(tree: JsonTree, path = '', depth = 0): Leaf[] {
  if (tree.shape === 'leaf') return [[path, tree.text]];
  if (depth === LEAF_DEPTH_MAX) return [];
  return [...tree.parts].flatMap(([key, part]) =>
    leavesOf(part, `${path}/${key.slice(0, NAME_LENGTH_MAX)}`, depth + 1),
  );
}

/** The paths at which each read value is a stored one. */
function unchangedPaths(read: readonly Leaf[], stored: readonly Leaf[]): Set<string> {
  const places = placesBy(stored, String);
  const paths = new Set(read.map(([path]) => path));
  for (const leaf of read) if (places.get(`${leaf}`)?.pop() === undefined) paths.delete(leaf[0]);
  return paths;
}
