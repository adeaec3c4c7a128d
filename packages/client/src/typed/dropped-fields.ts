/** Finds the fields of a value that its schema drops. */
import { andThen, type Eventually, orElse } from './eventually.ts';
import { isInstance, type ParsedValue, validateValue } from './json-value.ts';
import type { StandardSchema } from './standard-schema.ts';

/** Such as `{ lines: { 0: { note: true } } }`. It is never empty. */
export type Fields = { readonly [key: string]: Fields | true };

/** The fields of one object that were read, each with those that were read inside it. */
type Reads = Map<string, Reads>;

/**
 * `output` is what the schema has made of the input. If it lacks a field, the schema might have
 * renamed that. So the schema runs again, and a field counts only if nothing reads it.
 */
export function droppedFields(
  schema: StandardSchema,
  input: ParsedValue,
  output: unknown,
): Eventually<Fields | undefined> {
  const reads: Reads = new Map();
  const validate = (value: unknown) => schema['~standard'].validate(watched(value, reads));
  const find = (): Eventually<Fields | undefined> => {
    if (hasAllFields(output, input.value)) return undefined;
    return andThen(validateValue({ '~standard': { version: 1, validate } }, input), (result) => {
      if (result.issues !== undefined) return undefined;
      readAll(result.value);
      return unreadFields(input.value, reads);
    });
  };
  return orElse(find, () => undefined);
}

/** False if the schema may have dropped a field. It is much cheaper than {@link droppedFields}. */
export function hasAllFields(output: unknown, input: unknown): boolean {
  if (!isObject(input) || output === input) return true;
  if (!isObject(output)) return false;
  return Object.keys(input).every(
    (key) => Object.hasOwn(output, key) && hasAllFields(output[key], input[key]),
  );
}

/** A copy that notes each field that is read. */
function watched(value: unknown, reads: Reads): unknown {
  if (!isObject(value) || isInstance(value)) return value;
  const copy = Array.isArray(value) ? [] : {};
  for (const key of Object.keys(value)) {
    let field: { readonly value: unknown } | undefined;
    const get = (): unknown => {
      const inner: Reads = reads.get(key) ?? new Map();
      reads.set(key, inner);
      field ??= { value: watched(value[key], inner) };
      return field.value;
    };
    const set = (assigned: unknown): void => {
      field = { value: assigned };
    };
    Object.defineProperty(copy, key, { get, set, enumerable: true, configurable: true });
  }
  return copy;
}

/** A schema such as `z.unknown()` passes an object on without reading it. */
function readAll(output: unknown): void {
  const parts = new Set([output]);
  for (const part of parts) {
    if (!isObject(part) || ArrayBuffer.isView(part)) continue;
    const values = part instanceof Map || part instanceof Set ? part.values() : Object.values(part);
    for (const value of values) parts.add(value);
  }
}

function unreadFields(value: unknown, reads: Reads): Fields | undefined {
  if (!isObject(value)) return undefined;
  const entries = Object.keys(value).flatMap((key) => {
    const inner = reads.get(key);
    const unread = inner === undefined ? true : unreadFields(value[key], inner);
    return unread === undefined ? [] : [[key, unread] as const];
  });
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

export const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null;
