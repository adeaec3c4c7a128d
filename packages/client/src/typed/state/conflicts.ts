/** Finds where kept pieces change what the schema reads, and which pieces to drop for that. */
import type { SchemaIssue } from '../standard-schema.ts';
import type { Draft, Piece, Place } from './draft.ts';
import { isEqual, type Snapshot } from './snapshot.ts';

/** A place at which the schema refuses a text, or reads it differently than the handler means. */
export interface Conflict {
  readonly path: readonly string[];
  /** What the schema has read there. */
  readonly found?: Snapshot | undefined;
}

/** What the schema has made of three texts, at one place. */
export interface Outputs {
  /** Of the text in question. */
  readonly found: Snapshot | undefined;
  /** Of the handler's value. */
  readonly meant: Snapshot | undefined;
  /** Of the handler's value with its untouched values as they are stored, but no unknown field. */
  readonly known: Snapshot | undefined;
}

export function conflictsOfIssues(issues: readonly SchemaIssue[]): Conflict[] {
  // Some libraries have their own array classes, whose methods behave differently.
  return [...issues].map(({ path = [] }) => ({
    path: [...path].map((part) => String(typeof part === 'object' ? part.key : part)),
  }));
}

/** With `ignoresKnown`, it leaves out the conflicts that the `known` output has too. */
export function conflictsOf(draft: Draft, all: Outputs, ignoresKnown = false): Conflict[] {
  const conflicts: Conflict[] = [];
  const knownRepeatsMeant = draft.pieces.every(({ type }) => type === 'unknown');
  const visit = (path: string[], place: Place | undefined, read: Snapshot | undefined, outputs: Outputs) => {
    const { found, meant, known } = outputs;
    if (isEqual(found, meant) || (ignoresKnown && isEqual(found, known))) return;
    if (found === undefined || meant === undefined || !differsOnlyInParts(found, meant)) {
      const isRandom = knownRepeatsMeant && place !== undefined && !isEqual(known, meant);
      if (!isRandom && !isHarmless(place, read, outputs)) conflicts.push({ path, found });
      return;
    }
    if (readsAsBefore(place, found)) return;
    for (const key of new Set([...found.parts.keys(), ...meant.parts.keys()])) {
      const parts = {
        found: found.parts.get(key),
        meant: meant.parts.get(key),
        known: known?.parts.get(key),
      };
      visit([...path, key], place?.parts.get(key), place?.origin?.read.parts.get(key), parts);
    }
  };
  visit([], draft.root, draft.root.origin?.read, all);
  return conflicts;
}

/** The stored values to drop: the one at each conflict, or else those of the nearest object. */
export function valuesToDrop(draft: Draft, conflicts: readonly Conflict[], values: Set<Piece>): Set<Piece> {
  const own = ({ replacement, order }: Place): Piece[] =>
    [replacement, order].filter((one): one is Piece => one !== undefined && values.has(one));
  const around = remembering((place: Place) => [place, ...place.parts.values()].flatMap(own));
  const all = [...values];
  return union(conflicts.map(({ path }) => nearest(draft, path, around) ?? all));
}

/** The unknown fields to drop: those that the schema has read, or all of the nearest object. */
export function fieldsToDrop(draft: Draft, conflicts: readonly Conflict[], fields: Set<Piece>): Set<Piece> {
  const around = remembering((place: Place) => place.unknown.filter((one) => fields.has(one)));
  const byName = remembering((pieces: Piece[]) => groupedBy(pieces, ({ name }) => name));
  const byValue = remembering((pieces: Piece[]) => groupedBy(pieces, ({ stored }) => stored.json));
  const all = [...fields];
  return union(
    conflicts.map(({ path, found }) => {
      const pieces = nearest(draft, path, around) ?? all;
      return byName(pieces).get(path.at(-1)) ?? byValue(pieces).get(found?.text) ?? pieces;
    }),
  );
}

const differsOnlyInParts = (a: Snapshot, b: Snapshot): boolean =>
  a.shape === b.shape && a.text === b.text && (a.shape === 'object' || a.parts.size === b.parts.size);

const readsAsBefore = (place: Place | undefined, found: Snapshot | undefined): boolean =>
  place?.isUntouched === true && !place.isByValue && isEqual(found, place.given);

/** `found` differs from `meant`. `read` is what the step has read at this place. */
function isHarmless(place: Place | undefined, read: Snapshot | undefined, outputs: Outputs): boolean {
  const { found, meant, known } = outputs;
  if (readsAsBefore(place, found)) return true;
  // What remains is a field that the schema computes: from a kept value, the time, or by chance.
  const isDueToUnknownField = isEqual(known, meant);
  if (isDueToUnknownField) return false;
  if (place === undefined) {
    const bringsBack = isEqual(found, read) && !isEqual(found, known);
    return found !== undefined && meant !== undefined && !bringsBack;
  }
  if (!place.isUntouched) return isEqual(found, place.given);
  const ignoresGiven = !isEqual(meant, place.given);
  return ignoresGiven && !place.isByValue;
}

function nearest(draft: Draft, path: readonly string[], piecesOf: (place: Place) => Piece[]) {
  const place = draft.placesOn(path).findLast((one) => piecesOf(one).length > 0);
  return place && piecesOf(place);
}

function groupedBy(pieces: Piece[], keyOf: (piece: Piece) => string): Map<string | undefined, Piece[]> {
  const groups = new Map<string | undefined, Piece[]>();
  for (const piece of pieces) {
    const group = groups.get(keyOf(piece)) ?? [];
    group.push(piece);
    groups.set(keyOf(piece), group);
  }
  return groups;
}

const union = (lists: Piece[][]): Set<Piece> => new Set([...new Set(lists)].flat());

/** Many conflicts can lie in one large object, which must be searched only once. */
function remembering<Key, Value>(compute: (key: Key) => Value): (key: Key) => Value {
  const values = new Map<Key, Value>();
  return (key) => {
    if (!values.has(key)) values.set(key, compute(key));
    return values.get(key) as Value;
  };
}
