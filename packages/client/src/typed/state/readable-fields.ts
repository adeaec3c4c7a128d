import { droppedFields, hasAllFields, isObject } from '../dropped-fields.ts';
import { andThen, type Eventually } from '../eventually.ts';
import { fitting, parseValue } from '../json-value.ts';
import type { StandardSchema } from '../standard-schema.ts';
import type { Checked } from './read-back.ts';

/**
 * Throws or rejects with INVALID_MESSAGE if the handler's `state` has a field that the schema never
 * reads. That field would be stored, and no step could see it.
 */
export function checkReadable(schema: StandardSchema, state: unknown, checked: Checked): Eventually<Checked> {
  const { json, output } = checked;
  if (hasAllFields(output, state)) return checked;
  return andThen(droppedFields(schema, fitting(parseValue(json), 'the state'), output), (dropped) => {
    const path = firstGiven(dropped, state, output);
    const message = 'the schema lacks this field, so the next step would not see it';
    return path === undefined ? checked : fitting({ issues: [{ path, message }] }, 'the state');
  });
}

/** Leaves out the stored fields of newer workers, and those that the schema computes. */
function firstGiven(dropped: unknown, given: unknown, output: unknown): string[] | undefined {
  if (output === undefined && given !== undefined)
    return dropped === true || typeof given === 'function' ? [] : undefined;
  for (const [key, part] of isObject(given) && isObject(output) ? Object.entries(given) : []) {
    const path = firstGiven(fieldOf(dropped, key), part, fieldOf(output, key));
    if (path !== undefined) return [key, ...path];
  }
  return undefined;
}

const fieldOf = (value: unknown, key: string): unknown =>
  isObject(value) && Object.hasOwn(value, key) ? value[key] : undefined;
