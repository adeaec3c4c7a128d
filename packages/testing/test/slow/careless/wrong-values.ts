/** Finds the places in a call's arguments, puts wrong values there, and changes them afterwards. */
import fc from 'fast-check';
import type { Arguments } from './public-calls.ts';

/** The keys that lead from the arguments to a value. */
export type Path = readonly string[];

/** Fills the buffers of a caller after the call. */
const POISON = 0x23;

const VALUES = {
  // Digits count as a number in administrative calls.
  string: fc.oneof(
    fc.constantFrom('7d', 'false', ''),
    fc.string().filter((text) => !/^\d+$/.test(text)),
  ),
  number: fc.oneof(fc.integer(), fc.double()),
  nan: fc.constant(Number.NaN),
  boolean: fc.boolean(),
  symbol: fc.constant(Symbol('wrong')),
  function: fc.constant(() => {}),
  bytes: fc.uint8Array({ minLength: 1 }),
  array: fc.constantFrom(['x', 'y'], [1], [[]]),
  object: fc.constantFrom({}, Object.create(null), { length: 2 }, new Map(), Promise.resolve()),
};
type Kind = keyof typeof VALUES | 'instance';

/** The kinds that may be right in a place, beside that of its correct value. */
const ALSO_RIGHT: Partial<Record<Kind, readonly Kind[]>> = { bytes: ['string'], object: ['bytes'] };

const DURATIONS =
  /^(after|timeout|attemptTimeout|groupTtl|linger|takeWithin|poll|close|lease|backoff|backoffMax|first|max)$/;
const TOPIC_DURATIONS = /^(retention|groupTtl|cleanupInterval|idWindow)$/;

/** Values that a call may take or refuse. */
export const DOUBTFUL: readonly unknown[] = [
  undefined,
  null,
  -1,
  0,
  0.5,
  2 ** 31,
  2 ** 53,
  1 / 0,
  1n,
  '',
  '1',
];

export function kindOf(value: unknown): Kind {
  if (typeof value !== 'object') return typeof value as Kind;
  if (Array.isArray(value)) return 'array';
  if (value instanceof Uint8Array) return 'bytes';
  return Object.getPrototypeOf(value) === Object.prototype ? 'object' : 'instance';
}

const entriesOf = (value: unknown): [string, unknown][] =>
  ['array', 'object'].includes(kindOf(value)) ? Object.entries(value as object) : [];

/** Every argument, and every field and item in them. */
export function pathsIn(value: unknown): Path[] {
  return entriesOf(value).flatMap(([key, inner]) => [[key], ...pathsIn(inner).map((path) => [key, ...path])]);
}

export const valueAt = (given: unknown, path: Path): unknown =>
  path.reduce((outer, key) => Reflect.get(outer as object, key), given);

/** Values whose type is wrong at this place. */
export function wrongAt(
  given: Arguments,
  path: Path,
  alsoRight: readonly Kind[],
  takesIds: boolean,
): fc.Arbitrary<unknown> {
  const kind = kindOf(valueAt(given, path));
  const right = [kind, ...(ALSO_RIGHT[kind] ?? []), ...alsoRight];
  // A function supplies a token.
  if (path.at(-1) === 'token') right.push('function');
  const wrong = Object.entries(VALUES).filter(([name]) => !right.includes(name as Kind));
  // A flag may be 0 or 1, and in some calls a whole number stands for a name or an id.
  const isRight = (value: unknown): boolean =>
    kind === 'boolean'
      ? value === 0 || value === 1
      : kind === 'string' && (takesIds || path.at(-1) === 'id') && Number.isSafeInteger(value);
  // A duration is a number or a text with a unit. Those of a topic take only 0 and -1 as numbers.
  const isDuration = (value: unknown): boolean =>
    kind === 'string'
      ? TOPIC_DURATIONS.test(path.at(-1) as string) && (value === 0 || value === -1)
      : DURATIONS.test(path.at(-1) as string) && typeof value === 'string' && /^\d+(ms|[smhd])$/.test(value);
  return fc
    .oneof(...wrong.map(([, values]): fc.Arbitrary<unknown> => values))
    .filter((value) => !isRight(value) && !isDuration(value));
}

export function replaced(given: Arguments, path: Path, value: unknown): Arguments {
  Reflect.set(valueAt(given, path.slice(0, -1)) as object, path.at(-1) as string, value);
  return given;
}

/** Overwrites all buffers, and empties all arrays. Each later read of a field calls `onRead`. */
export function spoil(value: unknown, onRead: (key: string) => void): void {
  if (value instanceof Uint8Array) value.fill(POISON);
  for (const [key, inner] of entriesOf(value)) {
    spoil(inner, onRead);
    Object.defineProperty(value, key, { get: () => onRead(key) });
  }
  if (Array.isArray(value)) value.length = 0;
}
