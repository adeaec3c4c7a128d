import { isDeepStrictEqual } from 'node:util';
import { andThen, type Eventually, orElse } from '../typed/eventually.ts';
import { fieldOf, fitting, isInstance, parseValue, validateValue, writeValue } from '../typed/json-value.ts';
import type { StandardSchema } from '../typed/standard-schema.ts';

/**
 * The reply for a handler's output. It includes the defaults that the schema adds, because each
 * caller would otherwise generate its own. Throws or rejects if the output does not fit.
 */
export function replyJson(schema: StandardSchema, output: unknown, subject: string): Eventually<string> {
  const readBack = (given: unknown): Eventually<{ json: string; value: unknown }> => {
    const json = fitting(writeValue({ output: given }), subject);
    const reading = validateValue(schema, fieldOf(fitting(parseValue(json), subject), 'output'));
    return andThen(reading, (result) => ({ json, value: fitting(result, subject) }));
  };
  return andThen(readBack(output), ({ json, value }) => {
    const complete = withAddedFields(output, value);
    if (complete === output) return json;
    // A transformation would apply twice to what it has added.
    return orElse(
      () =>
        andThen(readBack(complete), (again) => (isDeepStrictEqual(again.value, value) ? again.json : json)),
      () => json,
    );
  });
}

/** Gives `given` itself if `read` adds nothing. */
function withAddedFields(given: unknown, read: unknown): unknown {
  if (given === undefined) return read;
  if (!isPlain(given) || !isPlain(read) || Array.isArray(given) !== Array.isArray(read)) return given;
  const added = Object.keys(read)
    .map((key) => [key, withAddedFields(given[key], read[key])] as const)
    .filter(([key, field]) => field !== given[key]);
  if (added.length === 0) return given;
  const fields = Object.fromEntries(added);
  return Array.isArray(given) ? Object.assign([...given], fields) : { ...given, ...fields };
}

const isPlain = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !isInstance(value);
