import { byUniqueKey, idOf, isRoundedNumber, type Origin, unknownFieldsOf } from './origins.ts';
import { contentOf, isEqual, type Snapshot } from './snapshot.ts';

/** The value that the step has read, for a value that it has passed to `set`. */
export interface Match {
  readonly origin: Origin;
  /** True for an element that only equals one at another index. It might be new input. */
  readonly isByValue: boolean;
}

const certain = (origin: Origin | undefined): Match | undefined => origin && { origin, isByValue: false };

/** Recognises the values of a new state: by reference, place in an object, `id`, or equal value. */
export class Matcher {
  readonly #root: Origin;
  readonly #byReference: ReadonlyMap<unknown, Origin>;
  /** The origins whose very objects are in the new state. */
  readonly #referenced = new Set<Origin>();
  readonly #givenObjects: Snapshot[] = [];
  #movable: ReadonlyMap<string | undefined, Origin | undefined> | undefined;
  readonly #used = new Set<Origin>();
  /** Of the objects without a match. It has undefined for those without an id. */
  readonly #unmatchedIds = new Set<string | undefined>();
  /** Origins whose place has gone to another object, which might be a changed copy. */
  readonly #displaced = new Set<Origin>();

  /** `byReference` has the objects of each state that the step has read. */
  constructor(root: Origin, byReference: ReadonlyMap<unknown, Origin>, given: Snapshot) {
    this.#root = root;
    this.#byReference = byReference;
    this.#collect(given);
  }

  /** A group has only one state, so another `id` does not make it a new object. */
  matchRoot(given: Snapshot): Match | undefined {
    const unmoved = this.#referenced.has(this.#root) ? undefined : this.#root;
    return this.#note(given, certain(this.#inPlaceOf(this.#root, given) ?? unmoved));
  }

  /** The matches of the parts of `given`, in their order. `origin` is that of `given` itself. */
  matchParts(given: Snapshot, origin: Origin | undefined): (Match | undefined)[] {
    const parts = [...given.parts.values()];
    const matches =
      given.shape === 'object' && origin?.read.shape === 'object'
        ? Array.from(given.parts, ([key, part]) => certain(this.#inPlaceOf(origin.parts.get(key), part)))
        : this.#matchElements(parts, [...(origin?.parts.values() ?? [])]);
    return parts.map((part, at) => this.#note(part, matches[at] ?? certain(this.#movedFrom(part))));
  }

  /** After all matches: the hidden fields of objects that might live on as unrecognised copies. */
  lostFields(): string[] {
    if (this.#unmatchedIds.size === 0) return [];
    const visit = (origin: Origin): string[] => {
      const isInUse = this.#used.has(origin) || origin.read.shape === 'array';
      if (isInUse && !this.#displaced.has(origin)) return [...origin.parts.values()].flatMap(visit);
      const id = stableIdOf(origin);
      return id === undefined || this.#unmatchedIds.has(id) ? hiddenFieldsOf(origin) : [];
    };
    return visit(this.#root);
  }

  #collect(given: Snapshot): void {
    if (given.shape === 'leaf') return;
    const origin = this.#byReference.get(given.source);
    if (origin !== undefined) this.#referenced.add(origin);
    this.#givenObjects.push(given);
    for (const part of given.parts.values()) this.#collect(part);
  }

  #note(given: Snapshot, match: Match | undefined): Match | undefined {
    if (given.shape !== 'leaf' && match !== undefined) this.#used.add(match.origin);
    else if (given.shape === 'object') this.#unmatchedIds.add(idOf(given));
    return match;
  }

  #inPlaceOf(former: Origin | undefined, given: Snapshot): Origin | undefined {
    if (given.shape === 'leaf' || former?.read.source === given.source) return former;
    const own = this.#byReference.get(given.source);
    if (own !== undefined || former === undefined) return own;
    const [id, formerId] = [idOf(given), idOf(former.read)];
    if (id !== undefined && formerId !== undefined)
      return id === formerId || id === idOf(former.stored) ? former : undefined;
    // The elements of an array have their own matches.
    if (given.shape === 'array' || !this.#referenced.has(former) || isEqual(former.read, given))
      return former;
    this.#displaced.add(former);
    return undefined;
  }

  #matchElements(parts: readonly Snapshot[], origins: readonly Origin[]): (Match | undefined)[] {
    const matches = parts.map(({ source }) => certain(this.#byReference.get(source)));
    if (origins.length === 0 || !matches.includes(undefined)) return matches;
    const taken = new Set(matches.map((match) => match?.origin));
    const offer = (at: number, origin: Origin | undefined, isByValue: boolean): void => {
      if (origin === undefined || matches[at] !== undefined || taken.has(origin)) return;
      matches[at] = { origin, isByValue };
      if (origin.read.shape !== 'leaf') taken.add(origin);
    };
    const originsById = byUniqueKey(origins, stableIdOf);
    for (const [id, at] of byUniqueKey(parts.keys(), (one) => idOf(parts[one])))
      if (at !== undefined) offer(at, originsById.get(id), false);
    if (!matches.includes(undefined)) return matches;

    // A handler gives an element as it has read it, or converts it back to the schema's input.
    const contents = parts.map(contentOf);
    const outputs = origins.map(({ read }) => contentOf(read));
    const inputs = origins.map((origin) => contentOf(inputOf(origin)));
    const converted = new Set(inputs.filter((input, at) => input !== outputs[at]));
    const startsWith = (list: string[]): boolean => list.every((one, at) => one === contents[at]);
    const addsInput = contents.slice(origins.length).some((one) => converted.has(one));
    if (startsWith(inputs) || (startsWith(outputs) && !addsInput)) {
      for (const [at, origin] of origins.entries()) offer(at, origin, false);
      return matches;
    }
    // Neighbouring 64-bit ids read as one number. After a `shift`, their order tells them apart.
    const shifted = outputs.indexOf(contents[0] ?? '');
    if (shifted > 0 && startsWith(outputs.slice(shifted))) {
      const removed = new Set(outputs.slice(0, shifted));
      for (const [at, origin] of origins.slice(shifted).entries())
        if (isRoundedNumber(origin) && !removed.has(origin.read.text)) offer(at, origin, true);
    }
    const originsByValue = byValue(origins, [outputs, inputs]);
    const storedForms = new Set(inputs);
    const uniqueParts = byUniqueKey(parts.keys(), (at) => contents[at]);
    for (const [at, content] of contents.entries()) {
      const origin = originsByValue.get(content);
      if (origin === undefined || this.#referenced.has(origin)) continue;
      // An object that equals only a converted output might be new input, and must inherit nothing.
      const isCopy = uniqueParts.get(content) === at && storedForms.has(content);
      if (origin.read.shape === 'leaf' || isCopy) offer(at, origin, true);
    }
    return matches;
  }

  /** Lists can share ids. So the id must be unique in both states, and the copy complete. */
  #movedFrom(given: Snapshot): Origin | undefined {
    const id = idOf(given);
    if (id === undefined) return undefined;
    if (this.#movable === undefined) {
      const givenById = byUniqueKey(this.#givenObjects, idOf);
      const read = [...byUniqueKey(containersOf(this.#root), stableIdOf)];
      this.#movable = new Map(read.filter(([one]) => givenById.get(one) !== undefined));
    }
    const origin = this.#movable.get(id);
    if (origin === undefined || this.#referenced.has(origin)) return undefined;
    return [...origin.parts.keys()].every((key) => given.parts.has(key)) ? origin : undefined;
  }
}

/** The objects and arrays of a state. */
export function containersOf(origin: Origin, found: Origin[] = []): Origin[] {
  if (origin.read.shape !== 'leaf') found.push(origin);
  for (const part of origin.parts.values()) containersOf(part, found);
  return found;
}

/** An id that the schema converts is of no use: the handler might give it in either form. */
function stableIdOf({ read, stored }: Origin): string | undefined {
  const id = idOf(read);
  return id === (idOf(stored) ?? id) ? id : undefined;
}

/** The value that the step has read, with the stored leaves in it. */
function inputOf({ read, stored, parts }: Origin): Snapshot {
  if (read.shape === 'leaf') return stored?.shape === 'leaf' ? { ...read, text: stored.text } : read;
  return { ...read, parts: new Map(Array.from(parts, ([key, part]) => [key, inputOf(part)])) };
}

/** Each form has a content for each origin. One that fits several stored values gives undefined. */
function byValue(origins: readonly Origin[], forms: string[][]): Map<string, Origin | undefined> {
  const found = new Map<string, Origin | undefined>();
  for (const [at, content] of forms.flatMap((form) => [...form.entries()])) {
    const origin = origins[at];
    const isUnique = !found.has(content) || found.get(content)?.stored?.json === origin?.stored?.json;
    found.set(content, isUnique ? origin : undefined);
  }
  return found;
}

const isChanged = (origin: Origin): boolean =>
  origin.stored !== undefined && (origin.stored.text !== origin.read.text || isRoundedNumber(origin));

/** The names of the fields in `origin` that are stripped, changed or rounded. */
function hiddenFieldsOf(origin: Origin): string[] {
  return containersOf(origin).flatMap((one) => {
    const changed = [...one.parts].filter(([, part]) => isChanged(part));
    return [...unknownFieldsOf(one), ...(one.read.shape === 'object' ? changed : [])].map(([name]) => name);
  });
}
