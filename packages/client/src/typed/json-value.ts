/** Converts values of a typed topic to JSON and back. A value stays as it was, or does not fit. */
import { SeriatimError } from '../contracts/error.ts';
import { FINE_TIME, readExactly } from './exact-reading.ts';
import { markLongNumbers } from './long-numbers.ts';
import { mayHaveDate } from './schema-output.ts';
import type { SchemaIssue, SchemaResult, StandardSchema } from './standard-schema.ts';

export { isInstance, writeValue } from './json-writer.ts';

/** A text names this many issues, and counts the others. */
const ISSUES_MAX = 5;

/** Wrong bytes are an error. By default they would silently become U+FFFD. */
const UTF8 = new TextDecoder('utf-8', { fatal: true });

/** Throws if the bytes are not UTF-8. */
export const jsonText = (json: string | Uint8Array): string =>
  typeof json === 'string' ? json : UTF8.decode(json);

/** Parses JSON and validates it. The result is a promise only if the schema is asynchronous. */
export function readValue<Output>(
  schema: StandardSchema<unknown, Output>,
  json: string | Uint8Array,
): SchemaResult<Output> | Promise<SchemaResult<Output>> {
  const parsed = parseValue(json);
  return parsed.issues === undefined ? validateValue(schema, parsed.value) : parsed;
}

/** Parsed JSON that no schema has seen yet. */
export interface ParsedValue {
  /** The result of `JSON.parse`. Its numbers may be rounded, so a handler must not get it. */
  readonly value: unknown;
  /** The whole JSON, and the keys that lead from there to the value. */
  readonly text: string;
  readonly keys: readonly string[];
}

const NO_KEYS: readonly string[] = [];

/** The first half of {@link readValue}. It takes any bytes. */
export function parseValue(json: string | Uint8Array): SchemaResult<ParsedValue> {
  try {
    const text = jsonText(json);
    return { value: { value: JSON.parse(text), text, keys: NO_KEYS } };
  } catch {
    // The parser's text quotes the content, so each parked group would have its own cause.
    return { issues: [{ message: 'it is not JSON' }] };
  }
}

/** A field of a parsed object. Its value is undefined if there is no such field. */
export function fieldOf({ value, text, keys }: ParsedValue, key: string): ParsedValue {
  return { value: Object(value)[key], text, keys: [...keys, key] };
}

/**
 * The second half of {@link readValue}, for a whole text or for one of its fields. The schema runs
 * once, unless the value has a long number, or a Date in the output may be wrong.
 */
export function validateValue<Output>(
  schema: StandardSchema<unknown, Output>,
  { value, text, keys }: ParsedValue,
): SchemaResult<Output> | Promise<SchemaResult<Output>> {
  const marked = markLongNumbers(text);
  if (marked !== null) return readPart(schema, marked, keys);
  const result = schema['~standard'].validate(value);
  const hasFineTime = FINE_TIME.test(text);
  if (!hasFineTime && !text.includes('null')) return result;
  const checked = (read: SchemaResult<Output>): SchemaResult<Output> | Promise<SchemaResult<Output>> =>
    read.issues === undefined && mayHaveDate(read.value, !hasFineTime) ? readPart(schema, text, keys) : read;
  return 'then' in result ? Promise.resolve(result).then(checked) : checked(result);
}

function readPart<Output>(
  schema: StandardSchema<unknown, Output>,
  json: string,
  keys: readonly string[],
): SchemaResult<Output> | Promise<SchemaResult<Output>> {
  const parse = (): unknown => keys.reduce((value, key) => Object(value)[key], JSON.parse(json));
  return readExactly(schema, parse) as SchemaResult<Output> | Promise<SchemaResult<Output>>;
}

/** Describes issues for people: `the value does not fit the schema: items.0.price: Required`. */
export function describeIssues(issues: readonly SchemaIssue[], subject = 'the value'): string {
  // Some libraries have their own array classes, whose methods behave differently.
  const texts = [...issues].slice(0, ISSUES_MAX).map(({ path = [], message }) => {
    const keys = [...path].map((step) => String(typeof step === 'object' ? step.key : step));
    return keys.length === 0 ? message : `${keys.join('.')}: ${message}`;
  });
  if (issues.length > ISSUES_MAX) texts.push(`and ${issues.length - ISSUES_MAX} more`);
  return `${subject} does not fit the schema: ${texts.join('; ')}`;
}

/** Gives the value, or throws INVALID_MESSAGE. */
export function fitting<Value>(result: SchemaResult<Value>, subject: string): Value {
  if (result.issues === undefined) return result.value;
  const { issues } = result;
  throw new SeriatimError('INVALID_MESSAGE', describeIssues(issues, subject), { details: { issues } });
}
