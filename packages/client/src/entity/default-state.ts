import { andThen, type Eventually, orElse } from '../typed/eventually.ts';
import { writeValue } from '../typed/json-value.ts';
import type { SchemaResult, StandardSchema } from '../typed/standard-schema.ts';
import { plainCopy } from './plain-copy.ts';

/** A default that varies among a few values, such as a test group, shows that within these. */
const SAMPLES = 100;
/** A date can stay the same for all samples, but it has a year or a longer number. */
const MAYBE_TIME = /\d{4}/;

/** A schema's issues are expensive, so each schema is asked only once in vain. */
const withoutDefault = new WeakSet<StandardSchema>();

/** The state of a key that has stored none: the schema's default, or else undefined. */
export function defaultState(schema: StandardSchema): Eventually<{ readonly value: unknown }> {
  if (withoutDefault.has(schema)) return { value: undefined };
  const accepted = (result: SchemaResult<unknown>): { readonly value: unknown } => {
    if (result.issues === undefined) return { value: unshared(result.value) };
    withoutDefault.add(schema);
    return { value: undefined };
  };
  return orElse(
    () => andThen(schema['~standard'].validate(undefined), accepted),
    () => ({ value: undefined }),
  );
}

/**
 * The JSON of the default state, if that is a constant. A schema does not tell whether it generates
 * its default, so this takes samples. In doubt it gives null, which only costs a stored state.
 */
export async function constantDefault(schema: StandardSchema): Promise<string | null> {
  const sample = async (): Promise<string | null> => {
    const written = writeValue((await defaultState(schema)).value);
    return written.issues === undefined ? written.value : null;
  };
  const json = await sample();
  if (json === null || MAYBE_TIME.test(json)) return null;
  for (let count = 1; count < SAMPLES; count++) if ((await sample()) !== json) return null;
  return json;
}

/** A schema can give the same default object to all keys, and handlers change states in place. */
export function unshared(state: unknown): unknown {
  try {
    return plainCopy(state, 'as given');
  } catch {
    // A stored state must stay usable, however deep it is.
    return state;
  }
}
