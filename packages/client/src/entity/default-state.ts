import type { SchemaResult, StandardSchema } from '../typed/standard-schema.ts';
import { andThen, type Eventually, orElse } from './eventually.ts';
import { plainCopy } from './plain-copy.ts';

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

/** A schema can give the same default object to all keys, and handlers change states in place. */
export function unshared(state: unknown): unknown {
  try {
    return plainCopy(state, 'as given');
  } catch {
    // A stored state must stay usable, however deep it is.
    return state;
  }
}
