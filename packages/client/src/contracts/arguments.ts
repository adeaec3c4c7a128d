/**
 * Checks and copies what a caller passes. A public method runs its checks before its first `await`,
 * and then uses only their results, so later changes of the caller's objects have no effect.
 */
import { isSet } from 'node:util/types';
import { nearestName, readTimeOption } from '@seriatim/protocol';
import { SeriatimError } from './error.ts';

/** Returns the value or a copy of it. Throws INVALID_ARGUMENT, with `field` in its details. */
export type Check<T> = (value: unknown, field: string) => T;

/** A check for each field of `T`. The compiler complains if one is missing. */
export type Checks<T> = { readonly [Name in keyof Required<T>]: Check<T[Name]> };

/** Milliseconds, or a whole number with a unit: `'500ms'`, `'30s'`, `'15m'`, `'24h'` or `'7d'`. */
export type Duration = number | string;

/** `T` as a caller gives it: all is optional, and the fields `Names` take a {@link Duration}. */
export type WithDurations<T, Names extends keyof T> = {
  readonly [Name in keyof T]?: Name extends Names ? Duration | undefined : T[Name];
};

/** `T` after its checks, which turn the fields `Names` into milliseconds. */
export type InMilliseconds<T, Names extends keyof T> = {
  readonly [Name in keyof T]: Name extends Names ? Exclude<T[Name], string> : T[Name];
};

/** The longest time that a timer can wait: almost 25 days. */
export const TIMER_MILLISECONDS_MAX = 2_147_483_647;
/** Characters of a wrong text that an error repeats. */
const SHOWN_CHARACTERS_MAX = 40;

/** The error for a wrong argument. `problem` says what is wrong with it. */
export const invalidArgument = (field: string, problem: string): SeriatimError =>
  new SeriatimError('INVALID_ARGUMENT', `${field}: ${problem}`, { details: { field } });

/** Accepts the values that pass `test`. `expected` completes the sentence "It is not …". */
export function accepting<T>(expected: string, test: (value: unknown) => boolean): Check<T> {
  return (value, field) => {
    if (test(value)) return value as T;
    throw invalidArgument(field, `${shown(value)} is not ${expected}`);
  };
}

export const text: Check<string> = accepting('a string', (value) => typeof value === 'string');

/** Also refuses a string with half of a surrogate pair, which UTF-8 would turn into U+FFFD. */
export function encodable<T>(check: Check<T>): Check<T> {
  return (value, field) => {
    if (typeof value !== 'string' || value.isWellFormed()) return check(value, field);
    throw invalidArgument(
      field,
      'it has half of a Unicode character; cut texts between characters, or use toWellFormed()',
    );
  };
}

/** Numbers come from databases, texts from environment variables. */
const TRUE: readonly unknown[] = [true, 1, '1', 'true'];
const flagValue = accepting('true or false', (value) => value === false || value === 0 || isTrue(value));

export const isTrue = (value: unknown): boolean => TRUE.includes(value);

export const flag: Check<boolean> = (value, field) => isTrue(flagValue(value, field));

/** Turns digits, as an environment variable gives them, into a number. Other values stay. */
export const fromDigits = (value: unknown): unknown =>
  typeof value === 'string' && /^\d+$/.test(value) ? Number(value) : value;

/** Also takes a number as digits. */
export function orDigits(check: Check<number>): Check<number> {
  return (value, field) => check(fromDigits(value), field);
}

/** The milliseconds of a text with a unit. Digits alone could mean seconds as well. */
const fromUnit = (value: unknown): number | undefined =>
  typeof value === 'string' && !/\d$/.test(value) ? readTimeOption(value) : undefined;

/** Turns the text of a {@link Duration} into milliseconds. Other values stay. */
export function fromDuration(value: unknown, field: string): unknown {
  const milliseconds = fromUnit(value) ?? value;
  if (typeof milliseconds !== 'string') return milliseconds;
  throw invalidArgument(field, `${shown(value)} is not a whole number with a unit: ms, s, m, h or d`);
}

/** Takes a {@link Duration}. `check` gets its milliseconds. */
export function duration<T>(check: Check<T>): Check<T> {
  return (value, field) => check(fromDuration(value, field), field);
}

/** Like {@link duration}, but refuses a bare number, because a forgotten unit would remove messages. */
export function withUnit<T>(check: Check<T>): Check<T> {
  return (value, field) => {
    if (['number', 'bigint'].includes(typeof value) && ![0, -1].includes(Number(value)))
      throw invalidArgument(field, `${value} has no unit; give a text such as "7d" or "${value}ms"`);
    return duration(check)(value, field);
  };
}

/** Accepts the signals of other realms and of polyfills too. */
export const abortSignal: Check<AbortSignal> = accepting(
  'an AbortSignal',
  (value) => hasMethods(value, 'addEventListener', 'removeEventListener') && 'aborted' in value,
);

export const callback = <T>(): Check<T> => accepting('a function', (value) => typeof value === 'function');

export const choice = <const T>(...choices: readonly T[]): Check<T> =>
  accepting(`one of ${choices.join(', ')}`, (value) => choices.includes(value as T));

export function wholeNumber(least = 0, most: number = Number.MAX_SAFE_INTEGER): Check<number> {
  return accepting(
    `a whole number from ${least} ${most === Number.MAX_SAFE_INTEGER ? 'on' : `to ${most}`}`,
    (value) => Number.isSafeInteger(value) && (value as number) >= least && (value as number) <= most,
  );
}

/**
 * A time to wait. Longer times than a timer can wait, and Infinity, become
 * {@link TIMER_MILLISECONDS_MAX}: a timer would fire at once for them.
 */
export function milliseconds(least = 0): Check<number> {
  const check = accepting<number>(
    `a number of milliseconds${Number.isFinite(least) ? ` from ${least} on` : ''}`,
    (value) => typeof value === 'number' && value >= least,
  );
  return (value, field) => Math.min(check(value, field), TIMER_MILLISECONDS_MAX);
}

/** Also accepts `undefined` and `null`. Both mean that the value is absent. */
export function optional<T>(check: Check<T>): Check<T | undefined> {
  return (value, field) => (value === undefined || value === null ? undefined : check(value, field));
}

const array = accepting<readonly unknown[]>('an array', Array.isArray);

/** Copies an array or a set. Errors name an item as `field[index]`. */
export function list<T>(item: Check<T>): Check<T[]> {
  return (value, field) =>
    Array.from(isSet(value) ? value : array(value, field), (one, index) => item(one, `${field}[${index}]`));
}

/** Accepts an object, and does not copy it. A promise or a Map would pass for one without fields. */
export const object: Check<Readonly<Record<string, unknown>>> = accepting(
  'an object',
  (value) =>
    typeof value === 'object' &&
    value !== null &&
    !Array.isArray(value) &&
    !(value instanceof Promise || value instanceof Map),
);

/**
 * Copies an object that is nested in an argument. Errors name its fields as `field.name`. The copy
 * leaves out absent fields, so it can be spread over defaults. An unknown field is an error, unless
 * `ignored` lists it.
 */
export function nested<T>(checks: Checks<T>, ignored: readonly string[] = []): Check<T> {
  const copy = copier(checks, ignored);
  return (value, field) => copy(object(value, field), `${field}.`);
}

/** Like {@link nested}, for an object that is an argument itself: errors name its fields alone. */
export function fields<T>(checks: Checks<T>, ignored: readonly string[] = []): Check<T> {
  const copy = copier(checks, ignored);
  return (value, field) => copy(object(value, field), '');
}

/**
 * Like {@link fields}, for an argument that the caller may leave out. The name of a signal counts
 * as left out: `process.on` passes it to a bound `close`.
 */
export function options<T>(checks: Checks<T>): Check<T> {
  const check = fields(checks);
  const isSignal = (value: unknown): boolean => typeof value === 'string' && /^SIG[A-Z\d]+$/.test(value);
  return (value, field) => check(isSignal(value) ? {} : (value ?? {}), field);
}

/** True for an object that has all these methods. */
export function hasMethods(value: unknown, ...names: readonly string[]): value is object {
  if (typeof value !== 'object' || value === null) return false;
  return names.every((name) => typeof Reflect.get(value, name) === 'function');
}

/** What to do in place of options that other brokers have. */
const INSTEAD = new Map([
  ['compact', "to keep each group's last value, store it as the state of a step"],
  ['filter', 'to leave messages out, use an `if` in the handler'],
]);

/** The error for a field that is not among `known`. It suggests the nearest one. */
export function unknownOption(name: string, known: readonly string[], prefix = ''): SeriatimError {
  const hint = INSTEAD.get(name) ?? `the nearest known one is "${prefix}${nearestName(name, known)}"`;
  return invalidArgument(prefix + name, `no such option; ${hint}`);
}

function copier<T>(
  checks: Checks<T>,
  ignored: readonly string[],
): (given: Readonly<Record<string, unknown>>, prefix: string) => T {
  const entries = Object.entries<Check<unknown>>(checks);
  const allowed = new Set([...Object.keys(checks), ...ignored]);
  return (given, prefix) => {
    // A misspelt name fails even with `undefined`: `{ groupId: undefined }` must not read all groups.
    for (const name in given) if (!allowed.has(name)) throw unknownOption(name, Object.keys(checks), prefix);
    const copy: Record<string, unknown> = {};
    for (const [name, check] of entries) {
      const value = check(given[name], prefix + name);
      if (value !== undefined) copy[name] = value;
    }
    return copy as T;
  };
}

/** Describes a value without running any of its code, and without the content of objects. */
function shown(value: unknown): string {
  switch (typeof value) {
    case 'string':
      return JSON.stringify(
        value.length > SHOWN_CHARACTERS_MAX ? `${value.slice(0, SHOWN_CHARACTERS_MAX)}…` : value,
      );
    case 'bigint':
      return `${value}n`;
    case 'function':
    case 'symbol':
      return `a ${typeof value}`;
    case 'object':
      if (value === null) return 'null';
      return Array.isArray(value) ? 'an array' : 'an object';
    default:
      return String(value);
  }
}
