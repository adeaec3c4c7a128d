/** Converts values of a typed topic to JSON and back. */
import {
  isBoxedPrimitive,
  isDate,
  isMap,
  isNativeError,
  isNumberObject,
  isSet,
  isTypedArray,
  isUint8Array,
  isUint8ClampedArray,
} from 'node:util/types';
import { SeriatimError } from '../contracts/error.ts';
import { reasonOf } from '../contracts/reason.ts';
import type { SchemaIssue, SchemaResult, StandardSchema } from './standard-schema.ts';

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
}

/** The first half of {@link readValue}. It takes any bytes. */
export function parseValue(json: string | Uint8Array): SchemaResult<ParsedValue> {
  try {
    return { value: { value: JSON.parse(jsonText(json)) } };
  } catch {
    // The parser's text quotes the content, so each parked group would have its own cause.
    return { issues: [{ message: 'it is not JSON' }] };
  }
}

/** A field of a parsed object. Its value is undefined if there is no such field. */
export const fieldOf = ({ value }: ParsedValue, key: string): ParsedValue => ({ value: Object(value)[key] });

/** The second half of {@link readValue}, for a whole text or for one of its fields. */
export function validateValue<Output>(
  schema: StandardSchema<unknown, Output>,
  { value }: ParsedValue,
): SchemaResult<Output> | Promise<SchemaResult<Output>> {
  return schema['~standard'].validate(value);
}

/** Writes a value as JSON, or says why that is not possible. */
export function writeValue(value: unknown): SchemaResult<string> {
  function refuseLoss(this: Record<string, unknown>, key: string, part: unknown): unknown {
    const loss = lossOf(this[key], part);
    if (loss !== null) throw new TypeError(`JSON has no ${loss}`);
    return part;
  }
  try {
    const json: string | undefined = JSON.stringify(value, refuseLoss);
    if (json === undefined) throw new TypeError(`JSON has no ${typeof value}`);
    return { value: json };
  } catch (error) {
    return { issues: [{ message: `it can't be written as JSON: ${reasonOf(error)}` }] };
  }
}

/**
 * Names a value that JSON.stringify would silently write as a plain object or `null`; else null.
 * `value` is the result of the `toJSON` of `given`, which a Buffer has, or else `given` itself.
 */
export function lossOf(given: unknown, value: unknown): string | null {
  if (typeof given === 'object' && given !== null) {
    if (given === value && Object.getPrototypeOf(given) === Object.prototype) return null;
    if (isCollection(given)) return given.constructor.name;
    if (value === null && isDate(given)) return 'invalid Date';
  }
  if (typeof value === 'object' && value !== null && hidesContent(value)) return tagOf(value);
  const isNumber = typeof value === 'number' || (typeof value === 'object' && isNumberObject(value));
  return isNumber && !Number.isFinite(Number(value)) ? `${value}` : null;
}

export function hasToJson(value: unknown): value is { toJSON(key: string): unknown } {
  if (typeof value !== 'object' && typeof value !== 'bigint') return false;
  return typeof (value as { toJSON?: unknown } | null)?.toJSON === 'function';
}

/** False for arrays and plain objects, also those of another realm. */
export function isInstance(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === Object.prototype || prototype === null || Array.isArray(value)) return false;
  return Object.getPrototypeOf(prototype) !== null;
}

const isCollection = (value: object): boolean =>
  isMap(value) || isSet(value) || isUint8Array(value) || isUint8ClampedArray(value);

const tagOf = (value: object): string => Object.prototype.toString.call(value).slice('[object '.length, -1);

/** True for an Error, and for built-in objects without fields: a Blob, a Promise, a RegExp. */
function hidesContent(value: object): boolean {
  if (Object.getPrototypeOf(value) === Object.prototype || Array.isArray(value)) return false;
  if (isNativeError(value)) return !Object.keys(value).includes('message');
  if (tagOf(value) === 'Object' || isBoxedPrimitive(value) || isTypedArray(value)) return false;
  return Object.keys(value).length === 0;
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
