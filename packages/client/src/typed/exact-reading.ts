/**
 * Reads a value with fields that JavaScript can change: long numbers, and what a Date can't hold.
 * Each such field is in the schema's output as it was, or has no effect on it, or does not fit.
 */
import { NUMBER_MARK, offersFor, Placeholder, significantDigits } from './long-numbers.ts';
import { DEPTH_MAX, isSameOutput, type Path, Place } from './schema-output.ts';
import type { SchemaIssue, SchemaResult, StandardSchema } from './standard-schema.ts';

/** The end of a time with digits below the millisecond. */
export const FINE_TIME: RegExp = /:\d\d\.\d{3}0*[1-9]/;

/** A schema that reports one issue at a time would otherwise run once for each number. */
const ROUNDS_MAX = 12;

const PROBLEMS = {
  number:
    "a JavaScript number can't hold its digits; declare the field as a bigint or a string, such as z.coerce.bigint() or z.string()",
  time: "a Date can't hold its digits below the millisecond; declare the field as a string, such as z.iso.datetime({ offset: true })",
  null: 'the schema turns null into a Date of 1970; declare the field as nullable, or send a time',
} as const;

interface Field {
  readonly type: keyof typeof PROBLEMS;
  readonly path: Path;
  /** The digits of a number, the text of a time, or null. */
  readonly source: string | null;
  /** The schema gets the first of these. Never empty. */
  offers: unknown[];
}

type Result = SchemaResult<unknown>;
/** Yields each input for the schema, and gets its result or its error. */
type Runs<End> = Generator<unknown, End, Result>;
/** Makes a new input, because a schema may change it. */
type Build = (valueFor: (field: Field) => unknown) => unknown;

/** `parse` gives a new copy of the value, with marked numbers. A synchronous schema costs no promise. */
export function readExactly(schema: StandardSchema, parse: () => unknown): Result | Promise<Result> {
  const runs = search(parse);
  const follow = (next: IteratorResult<unknown, Result>): Result | Promise<Result> => {
    if (next.done) return next.value;
    const onResult = (result: Result): Result | Promise<Result> => follow(runs.next(result));
    const onError = (error: unknown): Result | Promise<Result> => follow(runs.throw(error));
    let result: Result | Promise<Result>;
    try {
      result = schema['~standard'].validate(next.value);
    } catch (error) {
      return onError(error);
    }
    return 'then' in result ? Promise.resolve(result).then(onResult, onError) : onResult(result);
  };
  return follow(runs.next());
}

/** True if this file has made the issue, and not the schema. */
export const isChange = ({ message }: SchemaIssue): boolean =>
  Object.values<string>(PROBLEMS).includes(message);

/** Makes the next offer for each field that the schema has refused or changed, until none is left. */
function* search(parse: () => unknown): Runs<Result> {
  const fields: Field[] = [];
  const isComplete = replaceFields(parse(), (type, path, source) => {
    const offers = type === 'number' ? offersFor(source as string) : [source];
    return fields.push({ type, path: [...path], source, offers });
  }).isComplete;
  const numbers = fields.filter(({ type }) => type === 'number');
  if (!isComplete)
    return { issues: [{ message: `it has long numbers below level ${DEPTH_MAX}; nest it less` }] };
  const build: Build = (valueFor) => {
    let at = 0;
    return replaceFields(parse(), () => valueFor(fields[at++] as Field)).value;
  };
  for (let round = 1; ; round++) {
    const retry = (unfit: readonly Field[]): boolean => round < ROUNDS_MAX && makeNextOffers(unfit);
    let result: Result;
    try {
      result = yield build(offered);
    } catch (error) {
      if (retry(numbers)) continue;
      throw error;
    }
    if (result.issues === undefined) {
      const changed = yield* changedFields(fields, result.value, build);
      if (changed.length === 0) return result;
      if (!retry(changed)) return { issues: changed.map(issueOf) };
      continue;
    }
    const issues = [...result.issues];
    const keys = new Set(issues.map(keyOfIssue));
    const refused = numbers.filter(({ path }) => keys.has(keyOf(path)));
    // A union reports only its own path.
    const inside = numbers.filter(({ path }) => path.some((_, end) => keys.has(keyOf(path.slice(0, end)))));
    const suspects = [refused, inside].find(({ length }) => length > 0) ?? numbers;
    if (retry(suspects)) continue;
    if (refused.length === 0 && (suspects.length === 0 || (yield* outputOf(build(parsed))) === null))
      return result;
    const own = new Set(suspects.map(({ path }) => keyOf(path)));
    const others = refused.length === 0 ? [] : issues.filter((issue) => !own.has(keyOfIssue(issue)));
    return { issues: [...suspects.map(issueOf), ...others] };
  }
}

/** False: none of the fields has another offer. */
function makeNextOffers(fields: readonly Field[]): boolean {
  const open = fields.filter(({ offers }) => offers.length > 1);
  for (const { offers } of open) offers.shift();
  return open.length > 0;
}

/** The fields that affect the output, and are not in it as they were. */
function* changedFields(fields: readonly Field[], output: unknown, build: Build): Runs<Field[]> {
  const root = new Place([output]);
  const missing = missingFields(fields, root);
  if (missing.length === 0) return missing;
  const passedOn = missing.filter(({ path, source }) =>
    root.find(path).content.placeholders.has(`${source}`),
  );
  // A schema that takes anything gets no text.
  for (const field of passedOn) field.offers = field.offers.filter((offer) => typeof offer !== 'string');
  if (passedOn.length > 0) return passedOn;

  // The schema drops these fields if its output is the same with nonsense in their place.
  const probed = new Set(missing);
  const inputWith = (valueFor: (field: Field) => unknown): unknown =>
    build((field) => (probed.has(field) ? valueFor(field) : offered(field)));
  const usual = yield* outputOf(inputWith(parsed));
  const other = usual && (yield* outputOf(inputWith(() => new Placeholder('?'))));
  if (usual !== null && other !== null) {
    if (isSameOutput(usual.value, other.value, usual.value)) return [];
    const again = yield* outputOf(inputWith(parsed));
    if (again !== null && isSameOutput(usual.value, other.value, again.value)) return [];
  }
  const inPlace = missing.filter(({ path }) => root.find(path).isInPlace);
  return inPlace.length > 0 ? inPlace : missing;
}

function missingFields(fields: readonly Field[], root: Place): Field[] {
  /** Each null or time in the output is evidence for only one field. */
  const used = new Map<object, Map<unknown, number>>();
  return fields.filter((field) => {
    const { type, path, source } = field;
    const { content, isInPlace } = root.find(path);
    if (type === 'number') {
      const double = Number(source);
      if (typeof offered(field) !== 'number')
        return content.values.has(double) || !content.digits.has(significantDigits(`${source}`));
      // BigInt() shows the digits that a double does not print.
      return Number.isInteger(double) && `${BigInt(double)}` !== source && content.values.has(BigInt(double));
    }
    if (!content.times.has(source === null ? 0 : Date.parse(source))) return false;
    const counts = used.get(content) ?? new Map<unknown, number>();
    const count = (counts.get(source) ?? 0) + 1;
    used.set(content, counts.set(source, count));
    return !isInPlace || count > (content.values.get(source) ?? 0);
  });
}

/** Null: the schema refuses the input, or throws. */
function* outputOf(input: unknown): Runs<{ readonly value: unknown } | null> {
  try {
    const result = yield input;
    return result.issues === undefined ? result : null;
  } catch {
    return null;
  }
}

/** Visits the fields in a fixed order. `isComplete` is false if a long number is too deep for that. */
function replaceFields(
  root: unknown,
  replace: (type: Field['type'], path: Path, source: string | null) => unknown,
): { readonly value: unknown; readonly isComplete: boolean } {
  const path: (string | number)[] = [];
  let isComplete = true;
  const visit = (value: unknown): unknown => {
    if (value === null) return replace('null', path, null);
    if (typeof value === 'string') {
      if (value.startsWith(NUMBER_MARK)) return replace('number', path, value.slice(NUMBER_MARK.length));
      return FINE_TIME.test(value) ? replace('time', path, value) : value;
    }
    if (typeof value !== 'object') return value;
    if (path.length === DEPTH_MAX) {
      isComplete &&= !hasMark(value);
      return value;
    }
    const holder = value as Record<string | number, unknown>;
    for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) {
      path.push(key);
      holder[key] = visit(holder[key]);
      path.pop();
    }
    return value;
  };
  return { value: visit(root), isComplete };
}

function hasMark(root: object): boolean {
  for (const pending: unknown[] = [root]; pending.length > 0; ) {
    const value = pending.pop();
    if (typeof value === 'string' && value.startsWith(NUMBER_MARK)) return true;
    if (typeof value === 'object') for (const part of Object.values(value ?? {})) pending.push(part);
  }
  return false;
}

const offered = ({ offers }: Field): unknown => offers[0];

/** What JSON.parse gives for the field. */
const parsed = ({ type, source }: Field): unknown => (type === 'number' ? Number(source) : source);

const issueOf = ({ type, path }: Field): SchemaIssue => ({ message: PROBLEMS[type], path });

const keyOf = (path: readonly unknown[]): string => JSON.stringify(path.map(String));

const keyOfIssue = ({ path = [] }: SchemaIssue): string =>
  keyOf([...path].map((step) => (typeof step === 'object' ? step.key : step)));
