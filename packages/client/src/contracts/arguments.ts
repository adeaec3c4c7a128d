/**
 * Checks and copies what a caller passes. A public method runs its checks before its first `await`,
 * and then uses only their results, so later changes of the caller's objects have no effect.
 */
import { isSet } from 'node:util/types';
import { nearestName, readTimeOption } from '@seriatim/protocol';
import { SeriatimError } from './error.ts';
import { emitWarning } from './standard-error.ts';

/** Returns the value or a copy of it. Throws INVALID_ARGUMENT, with `field` in its details. */
export type Check<T> = (value: unknown, field: string) => T;

/** A check for each field of `T`, except short names. The compiler complains if one is missing. */
export type Checks<T> = {
  readonly [Name in keyof Required<T> as Exclude<Name, ShortName<keyof T>>]: Check<T[Name]>;
};

/**
 * Milliseconds, or a whole number with a unit: `'500ms'`, `'30s'`, `'15m'`, `'24h'` or `'7d'`.
 *
 * Each option for a duration has a short name, such as `timeout`, and a long name, such as
 * `timeoutMilliseconds`. Under the long name, an option takes only a number of milliseconds. If
 * both names are given, the short name wins only if its value is a text with a unit.
 */
export type Duration = number | string;

/** The short names of options in milliseconds. Each takes a {@link Duration}. */
export type Durations<Names> = { readonly [Name in ShortName<Names>]?: Duration | undefined };

type OldNames = Readonly<Record<string, string>>;
/** The largest number of milliseconds for each short name that programs also use themselves. */
type SharedNames = Readonly<Record<string, number>>;
type ShortName<Name> = Name extends `${infer Short}${'Milliseconds' | 'Ms'}` ? Short : never;

/** The longest time that a timer can wait: almost 25 days. */
export const TIMER_MILLISECONDS_MAX = 2_147_483_647;
/** Unknown names that one table warns about. It ignores further ones silently. */
const WARNINGS_MAX = 32;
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
const withUnit = (value: unknown): number | undefined =>
  typeof value === 'string' && !/\d$/.test(value) ? readTimeOption(value) : undefined;

/** Turns the text of a {@link Duration} into milliseconds. Other values stay. */
export function fromDuration(value: unknown, field: string): unknown {
  const milliseconds = withUnit(value) ?? value;
  if (typeof milliseconds !== 'string') return milliseconds;
  throw invalidArgument(field, `${shown(value)} is not a whole number with a unit: ms, s, m, h or d`);
}

export const shortName = (name: string): string => name.replace(/(Milliseconds|Ms)$/, '');

const shownWarnings = new Set<string>();

/** Warns once for each field and reason. */
export function warnIgnored(field: string, reason: string, detail: string): void {
  const warning = `the option "${field}" is ignored, because ${reason}`;
  if (shownWarnings.has(warning)) return;
  shownWarnings.add(warning);
  emitWarning(warning + detail, 'SeriatimWarning');
}

/**
 * Reads a duration that has two names. If the long name is given, the short name counts only with a
 * unit. Any other value might be the program's own field, from which it computed the milliseconds.
 */
export function durationIn<T>(given: object, short: string, long: string, check: Check<T>, prefix = ''): T {
  const value: unknown = Reflect.get(given, short);
  const longValue: unknown = Reflect.get(given, long);
  const field = prefix + short;
  if (withUnit(value) !== undefined || (longValue === undefined && value !== undefined)) {
    // Only the settings of a topic end in Ms. There, a forgotten unit would remove messages.
    if (long.endsWith('Ms') && ['number', 'bigint'].includes(typeof value) && Number(value) > 0)
      throw invalidArgument(field, `${shown(value)} has no unit; give a text such as "7d", or use ${long}`);
    return check(fromDuration(value, field), field);
  }
  if (value !== undefined && value !== null) warnIgnored(field, 'it has no unit', ` and "${long}" is given`);
  if (withUnit(longValue) === undefined) return check(longValue, prefix + long);
  const advice = `the option "${field}" takes a text with a unit`;
  throw invalidArgument(prefix + long, `${shown(longValue)} is not a number; ${advice}`);
}

/**
 * Like {@link durationIn}, for a short name that might be the program's own field. It ignores a
 * value that is no duration of at most `most` milliseconds.
 */
function sharedDurationIn<T>(given: object, short: string, long: string, check: Check<T>, most: number): T {
  const value: unknown = Reflect.get(given, short);
  const longOnly = { [long]: Reflect.get(given, long) };
  const isRead = withUnit(value) !== undefined || (longOnly[long] === undefined && value !== undefined);
  if (!isRead) return durationIn({ ...longOnly, [short]: value }, short, long, check);
  try {
    const duration = durationIn({ [short]: value }, short, long, check);
    if (Number(duration ?? 0) <= most) return duration;
  } catch (error) {
    if (!(error instanceof SeriatimError)) throw error;
  }
  warnIgnored(
    short,
    'it is no valid duration',
    `; give a whole number with a unit, such as "500ms" or "1h", or use "${long}"`,
  );
  return durationIn(longOnly, short, long, check);
}

/** Copies changes. It checks each duration, and gives it in milliseconds under its long name. */
export function withLongNames(
  changes: unknown,
  checks: Readonly<Record<string, Check<unknown>>>,
): Record<string, unknown> {
  const copy = { ...object(changes, 'changes') };
  for (const [name, check] of Object.entries(checks)) {
    const short = shortName(name);
    if (short === name || (copy[short] === undefined && copy[name] === undefined)) continue;
    copy[name] = durationIn(copy, short, name, check) ?? null;
    delete copy[short];
  }
  return copy;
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

/** For a name that programs also use themselves: it ignores a wrong value with a warning. */
export function orIgnored<T>(check: Check<T>): Check<T | undefined> {
  return (value, field) => {
    try {
      return optional(check)(value, field);
    } catch (error) {
      if (!(error instanceof SeriatimError)) throw error;
      warnIgnored(field, 'its value is not valid', ` (${error.message})`);
      return undefined;
    }
  };
}

const array = accepting<readonly unknown[]>('an array', Array.isArray);

/** Copies an array or a set. Errors name an item as `field[index]`. */
export function list<T>(item: Check<T>): Check<T[]> {
  return (value, field) =>
    Array.from(isSet(value) ? value : array(value, field), (one, index) => item(one, `${field}[${index}]`));
}

/** Accepts any object except an array, and does not copy it. */
export const object: Check<Readonly<Record<string, unknown>>> = accepting(
  'an object',
  (value) => typeof value === 'object' && value !== null && !Array.isArray(value),
);

/**
 * Copies an object that is nested in an argument. Errors name its fields as `field.name`. The copy
 * leaves out absent fields, so it can be spread over defaults. An unknown field causes one warning,
 * unless `ignored` lists it.
 */
export function nested<T>(checks: Checks<T>, ignored: readonly string[] = []): Check<T> {
  const copy = copier(checks, ignored);
  return (value, field) => copy(object(value, field), `${field}.`);
}

/**
 * Like {@link nested}, for an object that is an argument itself: errors name its fields alone.
 * `oldNames` gives the deprecated name of a duration, which wins against the long name.
 * `sharedNames` lists the short names whose wrong values are ignored with a warning.
 */
export function fields<T>(
  checks: Checks<T>,
  ignored: readonly string[] = [],
  oldNames: OldNames = {},
  sharedNames: SharedNames = {},
): Check<T> {
  const copy = copier(checks, ignored, oldNames, sharedNames);
  return (value, field) => copy(object(value, field), '');
}

/**
 * Like {@link fields}, for an argument that the caller may leave out. The name of a signal counts
 * as left out: `process.on` passes it to a bound `close`.
 */
export function options<T>(checks: Checks<T>, ignored: readonly string[] = []): Check<T> {
  const check = fields(checks, ignored);
  const isSignal = (value: unknown): boolean => typeof value === 'string' && /^SIG[A-Z\d]+$/.test(value);
  return (value, field) => check(isSignal(value) ? {} : (value ?? {}), field);
}

/** True for an object that has all these methods. */
export function hasMethods(value: unknown, ...names: readonly string[]): value is object {
  if (typeof value !== 'object' || value === null) return false;
  return names.every((name) => typeof Reflect.get(value, name) === 'function');
}

function copier<T>(
  checks: Checks<T>,
  ignored: readonly string[],
  oldNames: OldNames = {},
  sharedNames: SharedNames = {},
): (given: Readonly<Record<string, unknown>>, prefix: string) => T {
  const entries = Object.entries(checks).map(
    ([name, check]) => [name, shortName(name), oldNames[name] ?? name, check as Check<unknown>] as const,
  );
  const known = entries.map(([, short]) => short);
  const quiet = new Set([...Object.keys(checks), ...known, ...ignored, ...Object.values(oldNames)]);
  const quietMax = quiet.size + WARNINGS_MAX;
  return (given, prefix) => {
    for (const name of Object.keys(given)) {
      if (quiet.has(name) || quiet.size >= quietMax || given[name] === undefined) continue;
      quiet.add(name);
      emitWarning(
        `the unknown option "${prefix}${name}" is ignored; the nearest known one is "${prefix}${nearestName(name, known)}"`,
        'SeriatimWarning',
      );
    }
    const copy: Record<string, unknown> = {};
    for (const [name, short, old, check] of entries) {
      const long = old === name || (given[old] ?? null) === null ? name : old;
      const most = sharedNames[short];
      let value: unknown;
      if (short === name) value = check(given[name], prefix + name);
      else if (most === undefined) value = durationIn(given, short, long, check, prefix);
      else value = sharedDurationIn(given, short, long, check, most);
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
