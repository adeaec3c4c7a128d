/** Converts values of a typed topic to JSON and back. */
import { isMap, isSet, isUint8Array } from 'node:util/types';
import { reasonOf } from '../consumer/settlement-input.ts';
import type { SchemaIssue, SchemaResult, StandardSchema } from './standard-schema.ts';

/** A text names this many issues, and counts the others. */
const ISSUES_MAX = 5;

/** Wrong bytes are an error. By default they would silently become U+FFFD. */
const UTF8 = new TextDecoder('utf-8', { fatal: true });

/** Parses JSON and validates it. The result is a promise only if the schema is asynchronous. */
export function readValue<Output>(
  schema: StandardSchema<unknown, Output>,
  json: string | Uint8Array,
): SchemaResult<Output> | Promise<SchemaResult<Output>> {
  let value: unknown;
  try {
    value = JSON.parse(typeof json === 'string' ? json : UTF8.decode(json));
  } catch {
    // The parser's text quotes the content, so each parked group would have its own cause.
    return { issues: [{ message: 'it is not JSON' }] };
  }
  return schema['~standard'].validate(value);
}

/** Writes a value as JSON, or says why that is not possible. */
export function writeValue(value: unknown): SchemaResult<string> {
  try {
    const json: string | undefined = JSON.stringify(value, refuseLoss);
    if (json === undefined) throw new TypeError(`JSON has no ${typeof value}`);
    return { value: json };
  } catch (error) {
    return { issues: [{ message: `it can't be written as JSON: ${reasonOf(error)}` }] };
  }
}

/** JSON.stringify would silently write these as plain objects or `null`. */
function refuseLoss(this: Record<string, unknown>, key: string, value: unknown): unknown {
  // `value` is the result of `toJSON`, which a Buffer has.
  const given = this[key];
  if (typeof given === 'object' && (isMap(given) || isSet(given) || isUint8Array(given))) {
    throw new TypeError(`JSON has no ${given.constructor.name}`);
  }
  if (typeof value === 'number' && !Number.isFinite(value)) throw new TypeError(`JSON has no ${value}`);
  return value;
}

/** Describes issues for people: `the value does not fit the schema: items.0.price: Required`. */
export function describeIssues(issues: readonly SchemaIssue[]): string {
  // Some libraries have their own array classes, whose methods behave differently.
  const texts = [...issues].slice(0, ISSUES_MAX).map(({ path = [], message }) => {
    const keys = [...path].map((step) => String(typeof step === 'object' ? step.key : step));
    return keys.length === 0 ? message : `${keys.join('.')}: ${message}`;
  });
  if (issues.length > ISSUES_MAX) texts.push(`and ${issues.length - ISSUES_MAX} more`);
  return `the value does not fit the schema: ${texts.join('; ')}`;
}
