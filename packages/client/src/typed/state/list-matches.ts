import { contentOf, hasOtherId, idOf, isSame, type JsonTree, placesBy } from './json-tree.ts';
import { align, type Lists, type Places, sharedValues } from './list-alignment.ts';
import type { Origins } from './origins.ts';
import type { SameObjects } from './same-objects.ts';

/**
 * Gives the read element for each element of the new list; undefined: it is new to this list.
 * Throws if it is unclear what has become of an element that hides a stored field.
 */
export function matchElements(
  readList: JsonTree,
  nowList: JsonTree,
  origins: Origins,
  objects: SameObjects,
): (JsonTree | undefined)[] {
  const [read, now] = [[...readList.parts.values()], [...nowList.parts.values()]];
  // Only a schema of this process can have an output that is not its input.
  const hasNumbers = nowList.source !== undefined && origins.hiddenIn(readList)?.hasNumber === true;
  const inputs = hasNumbers ? read.map((part) => origins.inputOf(part)) : [];
  // The handler has converted the numbers back.
  if (hasNumbers && startsWith(now, inputs)) return now.map((_, at) => read[at]);

  const { lists, known } = identify(read, now, objects);
  const { places, doubtful } = align(lists, known);
  for (const place of doubtful) origins.refuseLoss(read[place]);
  checkRemovedTwins(lists.read, new Set(places), origins);
  const mayBeInput = hasNumbers && !appendsToOutput(read, now, inputs);
  return now.map((part, at) => {
    const own = read[places[at] ?? -1];
    if (own === undefined || known[at] !== undefined) return own;
    if (hasOtherId(own, part)) return undefined;
    const isUnclear = isSame(own, part)
      ? mayBeInput && origins.hiddenIn(own)?.hasNumber
      : mayBeAnother(own, part, own === read.at(-1));
    if (isUnclear) origins.refuseLoss(own);
    return own;
  });
}

/**
 * True if too little is left of a record to tell a change from a replacement. The last record needs
 * more evidence, because removing it and appending another one is an ordinary step.
 */
function mayBeAnother(read: JsonTree, now: JsonTree, isLast: boolean): boolean {
  if (read.shape !== 'object') return false;
  const texts = [...read.parts].filter(([, { text }]) => text[0] === '"' && text !== '""');
  const sharesNothing = read.parts.size > 1 && sharedValues(read, now) === 0;
  if (texts.length === 0) return isLast && sharesNothing;
  return sharesNothing || (isLast && texts.every(([key, { text }]) => now.parts.get(key)?.text !== text));
}

/** The places that objects and ids tell for certain, and the elements that they leave open. */
function identify(
  read: readonly JsonTree[],
  now: readonly JsonTree[],
  objects: SameObjects,
): { lists: Lists; known: Places } {
  const readPlaces = new Map(read.map((part, at) => [part, at]));
  const [readIds, nowIds] = [placesBy(read, idOf), placesBy(now, idOf)];
  const hasNoId = read.some((part) => idOf(part) === undefined);
  const hasId = (part: JsonTree): boolean => {
    const id = idOf(part);
    // A record can get its first id in this step.
    if (id !== undefined && !readIds.has(id) && hasNoId) return false;
    return id !== undefined && (readIds.get(id)?.length ?? 0) < 2 && (nowIds.get(id)?.length ?? 0) < 2;
  };
  const known = now.map((part) => {
    const own = objects.readOf(part);
    if (own !== undefined) return readPlaces.get(own);
    return hasId(part) ? readIds.get(idOf(part) ?? '')?.[0] : undefined;
  });
  const lists = {
    read: read.map((part) => (objects.isGiven(part) || hasId(part) ? undefined : part)),
    now: now.map((part) => (objects.readOf(part) || hasId(part) ? undefined : part)),
  };
  return { lists, known };
}

/** If one of several equal elements is gone, nothing says which. */
function checkRemovedTwins(
  read: Lists['read'],
  kept: ReadonlySet<number | undefined>,
  origins: Origins,
): void {
  if (read.every((part, at) => part === undefined || kept.has(at))) return;
  for (const places of placesBy(read, (part) => part && contentOf(part)).values()) {
    const isSplit = places.some((at) => kept.has(at)) && places.some((at) => !kept.has(at));
    if (isSplit) origins.checkInterchangeable(places.map((at) => read[at] as JsonTree));
  }
}

/** False if a number that equals the schema's output might be new input, and no untouched value. */
function appendsToOutput(
  read: readonly JsonTree[],
  now: readonly JsonTree[],
  inputs: readonly string[],
): boolean {
  const outputs = read.map(contentOf);
  const converted = new Set(inputs.filter((input, at) => input !== outputs[at]));
  return startsWith(now, outputs) && !now.slice(read.length).some((part) => converted.has(contentOf(part)));
}

const startsWith = (list: readonly JsonTree[], contents: readonly string[]): boolean =>
  contents.every((content, at) => list[at] !== undefined && contentOf(list[at]) === content);
