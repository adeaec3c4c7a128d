/** Searches what a schema has made of a value. It can have any shape, also cycles. */
import { isDeepStrictEqual } from 'node:util';
import { isDate, isMap, isSet } from 'node:util/types';
import { isInstance } from './json-writer.ts';
import { Placeholder, significantDigits } from './long-numbers.ts';

/** The keys that lead to a part of a value. An index of an array is a number. */
export type Path = readonly (string | number)[];

/** Recursive walks end here, so that they can't overflow the stack. */
export const DEPTH_MAX = 200;

/** All that some parts of an output contain, at any depth. */
export interface Content {
  /** How often each primitive value occurs. */
  readonly values: Map<unknown, number>;
  /** The significant digits of each number in a text, a bigint or an instance such as a Decimal. */
  readonly digits: Set<string>;
  readonly placeholders: Set<string>;
  /** The milliseconds of each Date. */
  readonly times: Set<number>;
}

/** The parts of an output that have one path. Indexes don't count, because a schema may sort. */
export class Place {
  readonly #parts: readonly unknown[];
  readonly #children = new Map<string | null, Place>();
  #content: Content | undefined;

  constructor(parts: readonly unknown[]) {
    this.#parts = parts;
  }

  /** Follows `path` as far as the output has it. The schema has dropped or renamed the rest. */
  find(path: Path): { readonly content: Content; readonly isInPlace: boolean } {
    let place: Place = this;
    let isInPlace = true;
    for (const key of path) {
      const child = place.#childrenByKey().get(typeof key === 'number' ? null : key);
      isInPlace = child !== undefined;
      if (child === undefined) break;
      place = child;
    }
    place.#content ??= contentOf(place.#parts);
    return { content: place.#content, isInPlace };
  }

  #childrenByKey(): Map<string | null, Place> {
    if (this.#children.size > 0) return this.#children;
    const byKey = new Map<string | null, unknown[]>();
    for (const holder of this.#parts) {
      const isList = Array.isArray(holder) || isSet(holder);
      for (const [name, part] of entriesOf(holder)) {
        const key = isList ? null : name;
        if (byKey.get(key)?.push(part) === undefined) byKey.set(key, [part]);
      }
    }
    for (const [key, parts] of byKey) this.#children.set(key, new Place(parts));
    return this.#children;
  }
}

/** False if the output has no Date, or with `onlyEpoch`, none of 1970. It runs for ordinary values. */
export function mayHaveDate(output: unknown, onlyEpoch: boolean): boolean {
  const visit = (value: object, depth: number): boolean => {
    // This also ends a cycle.
    if (depth > DEPTH_MAX) return true;
    if (value.constructor === Object) {
      for (const key in value) {
        const part: unknown = (value as Record<string, unknown>)[key];
        if (typeof part === 'object' && part !== null && visit(part, depth + 1)) return true;
      }
      return false;
    }
    if (!Array.isArray(value) && isDate(value)) return !onlyEpoch || value.getTime() === 0;
    for (const part of Array.isArray(value) ? value : entriesOf(value).map(([, one]) => one))
      if (typeof part === 'object' && part !== null && visit(part, depth + 1)) return true;
    return false;
  };
  return isObject(output) && visit(output, 0);
}

/**
 * True if `other` differs from `output` only where `again` does too. `again` comes from the same
 * input as `output`, so these parts are generated, as a random default is.
 */
export function isSameOutput(output: unknown, other: unknown, again: unknown): boolean {
  const seen = new Set<unknown>();
  const visit = (one: unknown, two: unknown, three: unknown): boolean => {
    if (seen.has(one) || isDeepStrictEqual(one, two)) return true;
    if (isDeepStrictEqual(one, three)) return false;
    if (isObject(one)) seen.add(one);
    const [first, second, third] = [partsOf(one), partsOf(two), partsOf(three)];
    const keys = [...first.keys(), ...second.keys()];
    return keys.every((key) => visit(first.get(key), second.get(key), third.get(key)));
  };
  return visit(output, other, again);
}

function contentOf(parts: readonly unknown[]): Content {
  const content: Content = {
    values: new Map(),
    digits: new Set(),
    placeholders: new Set(),
    times: new Set(),
  };
  const seen = new Set<object>();
  const noteDigits = (text: string): void => {
    for (const number of text.match(/\d+(?:\.\d+)?/g) ?? []) content.digits.add(significantDigits(number));
  };
  for (const pending = [...parts]; pending.length > 0; ) {
    const part = pending.pop();
    if (!isObject(part)) {
      content.values.set(part, (content.values.get(part) ?? 0) + 1);
      if (typeof part === 'string' || typeof part === 'bigint') noteDigits(`${part}`);
    } else if (part instanceof Placeholder) content.placeholders.add(part.digits);
    else if (isDate(part)) content.times.add(part.getTime());
    else if (!seen.has(part)) {
      seen.add(part);
      if (isInstance(part)) noteDigits(textOf(part));
      for (const [, inner] of entriesOf(part)) pending.push(inner);
    }
  }
  return content;
}

function textOf(instance: object): string {
  try {
    return `${instance} ${'toJSON' in instance ? JSON.stringify(instance) : ''}`;
  } catch {
    return '';
  }
}

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

const partsOf = (value: unknown): Map<string, unknown> => new Map(entriesOf(value));

function entriesOf(value: unknown): [string, unknown][] {
  if (isMap(value)) return [...value].map(([key, part]) => [isObject(key) ? '' : String(key), part]);
  return isObject(value) ? Object.entries(isSet(value) ? [...value] : value) : [];
}
