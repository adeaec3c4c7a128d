/** Finds out which element of a list that a step has read became which element of its new list. */
import { contentOf, isSame, type JsonTree, placesBy } from './json-tree.ts';

/** For each new element, the place of the read one. Undefined: it is new to this list. */
export type Places = (number | undefined)[];

/** The elements of the two lists. One that is undefined is known to belong elsewhere. */
export interface Lists {
  readonly read: readonly (JsonTree | undefined)[];
  readonly now: readonly (JsonTree | undefined)[];
}

/** What has become of the elements of a list. */
export interface Alignment {
  readonly places: Places;
  /** The places of the read elements for which another answer is as likely. */
  readonly doubtful: readonly number[];
}

/**
 * There are two answers: each element has kept its place, or the elements are recognised by their
 * values. The one that explains more values wins. `known` has the places that are certain.
 */
export function align(lists: Lists, known: Places): Alignment {
  const { read, now } = lists;
  const inPlace = now.map((part, at) => known[at] ?? (part && read[at] ? at : undefined));
  const canBeInPlace = now.length >= read.length && known.every((place, at) => (place ?? at) === at);
  const changes = read.filter((part, at) => part && !(now[at] && isSame(part, now[at]))).length;
  if (canBeInPlace && changes <= (now.length === read.length ? 1 : 0))
    return { places: inPlace, doubtful: [] };

  const byValue = new ValueAlignment(lists, known).result();
  if (!canBeInPlace) return byValue;
  const lead = valuesExplained(lists, inPlace) - valuesExplained(lists, byValue.places);
  if (lead > 0) return { places: inPlace, doubtful: [] };
  const places = lead < 0 ? byValue.places : inPlace;
  const kept = new Set(places);
  // Adding 1 to the numbers 1, 2, 3 looks like dropping the first and appending 4.
  const mayBeComputed =
    read.some((_, at) => !kept.has(at)) && read.every((part, at) => hasSameTexts(part, now[at]));
  const differing =
    lead === 0 || mayBeComputed ? [...read.keys()].filter((at) => byValue.places[at] !== inPlace[at]) : [];
  return { places, doubtful: [...byValue.doubtful, ...differing] };
}

function valuesExplained({ read, now }: Lists, places: Places): number {
  return places.reduce((sum: number, place, at) => sum + sharedValues(read[place ?? -1], now[at]), 0);
}

/** How many values both have at the same place. A text counts twice, because it rarely changes. */
export function sharedValues(read: JsonTree | undefined, now: JsonTree | undefined): number {
  if (read === undefined || now === undefined) return 0;
  if (read.shape === 'leaf') return isSame(read, now) ? 1 + Number(read.text[0] === '"') : 0;
  let count = 0;
  for (const [key, part] of read.parts) count += sharedValues(part, now.parts.get(key));
  return count;
}

/** True if both have the same texts at the same places, whatever their numbers are. */
export function hasSameTexts(read: JsonTree | undefined, now: JsonTree | undefined): boolean {
  if (read?.shape === 'leaf') return read.text[0] !== '"' || read.text === now?.text;
  return [...(read?.parts ?? [])].every(([key, part]) => hasSameTexts(part, now?.parts.get(key)));
}

type Pair = readonly [now: number, read: number];

/** Recognises equal elements, then changed ones by a field, and the rest by their neighbours. */
class ValueAlignment {
  readonly #lists: Lists;
  readonly #places: Places;
  readonly #taken: Set<number | undefined>;
  readonly #doubtful: number[] = [];

  constructor(lists: Lists, known: Places) {
    this.#lists = lists;
    this.#places = [...known];
    this.#taken = new Set(known);
  }

  result(): Alignment {
    this.#pairEqual();
    const changed = this.#freeRead();
    const hasChanged = changed.length > 0 && this.#freeNow().length > 0;
    if (hasChanged) this.#pairByField();
    const order = this.#places.filter((place) => place !== undefined);
    const isReordered = order.some((place, at) => place < (order[at - 1] ?? 0));
    if (hasChanged && isReordered) return { places: this.#places, doubtful: changed };
    if (hasChanged) this.#pairBetweenNeighbours();
    return { places: this.#places, doubtful: this.#doubtful };
  }

  #pairEqual(): void {
    const { read, now } = this.#lists;
    const readPlaces = placesBy(read, (part, at) =>
      part && !this.#taken.has(at) ? contentOf(part) : undefined,
    );
    const nowPlaces = placesBy(now, (part, at) =>
      part && this.#places[at] === undefined ? contentOf(part) : undefined,
    );
    for (const [content, equals] of nowPlaces) {
      const own = new Set(readPlaces.get(content));
      // If their number has changed, those at their old places are the old ones.
      if (own.size !== equals.length) for (const at of equals) if (own.delete(at)) this.#pair([at, at]);
      const rest = own.values();
      for (const at of equals) this.#places[at] ?? this.#pair([at, rest.next().value ?? -1]);
    }
  }

  /** The field that recognises most elements serves as their id. A number counts only without a text. */
  #pairByField(): void {
    const [read, now] = [this.#lists.read, this.#lists.now].map(uniqueValuesOf) as [Values, Values];
    const fields = new Map<string, { pairs: Pair[]; isText: boolean }>();
    const named = new Set([...read.values()].flatMap(({ isText, at }) => (isText ? at : [])));
    for (const [value, { name, isText, at }] of now) {
      const place = read.get(value)?.at;
      if (place === undefined || this.#taken.has(place) || this.#places[at] !== undefined) continue;
      if (!isText && named.has(place)) continue;
      if (fields.get(name)?.pairs.push([at, place]) === undefined)
        fields.set(name, { pairs: [[at, place]], isText });
    }
    const rank = ({ pairs, isText }: { pairs: Pair[]; isText: boolean }): number =>
      2 * pairs.length + +isText;
    const [best, ...others] = [...fields.values()].sort((a, b) => rank(b) - rank(a));
    if (best === undefined) return;
    for (const pair of best.pairs) this.#pair(pair);
    // A line's number and its product can tell different stories.
    for (const { pairs } of others.filter((other) => rank(other) === rank(best)))
      for (const [at, place] of pairs) if (this.#places[at] !== place) this.#doubtful.push(place);
  }

  #pairBetweenNeighbours(): void {
    const { read, now } = this.#lists;
    const ends = this.#places.flatMap((place, at): Pair[] => (place === undefined ? [] : [[at, place]]));
    let [nowAt, readAt] = [0, 0];
    for (const [nowEnd, readEnd] of [...ends, [now.length, read.length] as const]) {
      const [news, olds]: [number[], number[]] = [[], []];
      for (; nowAt <= nowEnd; nowAt++) if (nowAt < nowEnd && now[nowAt]) news.push(nowAt);
      for (; readAt <= readEnd; readAt++) if (readAt < readEnd && read[readAt]) olds.push(readAt);
      const hasAppended = nowEnd === now.length && news.length > olds.length;
      if (news.length === olds.length || hasAppended)
        for (const [at, place] of olds.entries()) this.#pair([news[at] as number, place]);
      else if (news.length > 0) for (const place of olds) this.#doubtful.push(place);
    }
  }

  #pair([at, place]: Pair): void {
    if (place < 0) return;
    this.#places[at] = place;
    this.#taken.add(place);
  }

  #freeRead(): number[] {
    return this.#lists.read.flatMap((part, at) => (part && !this.#taken.has(at) ? at : []));
  }

  #freeNow(): number[] {
    return this.#lists.now.flatMap((part, at) => (part && this.#places[at] === undefined ? at : []));
  }
}

type Values = Map<string, { readonly name: string; readonly isText: boolean; readonly at: number }>;

/** The texts and numbers that only one of the records has in a field, by name and value. */
export function uniqueValuesOf(records: readonly (JsonTree | undefined)[]): Values {
  const values: Values = new Map();
  const repeated = new Set<string>();
  for (const [at, record] of records.entries()) {
    for (const [name, { text }] of record?.shape === 'object' ? record.parts : []) {
      if (!/^["\d-]/.test(text)) continue;
      const value = valueKey(name, text);
      if (values.has(value)) repeated.add(value);
      values.set(value, { name, isText: text[0] === '"', at });
    }
  }
  for (const value of repeated) values.delete(value);
  return values;
}

export const valueKey = (name: string, text: string): string => `${name.length}:${name}${text}`;
