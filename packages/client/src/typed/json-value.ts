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
  if (typeof given === 'object' && given !== null) {
    if (given === value && Object.getPrototypeOf(given) === Object.prototype) return value;
    if (isCollection(given)) throw new TypeError(`JSON has no ${given.constructor.name}`);
    if (value === null && isDate(given)) throw new TypeError('JSON has no invalid Date');
  }
  if (typeof value === 'object' && value !== null && hidesContent(value)) {
    throw new TypeError(`JSON has no ${tagOf(value)}`);
  }
  const isNumber = typeof value === 'number' || (typeof value === 'object' && isNumberObject(value));
  if (isNumber && !Number.isFinite(Number(value))) throw new TypeError(`JSON has no ${value}`);
  return value;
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
