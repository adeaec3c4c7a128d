import { reasonOf } from '../contracts/reason.ts';
import { droppedFields, type Fields } from '../typed/dropped-fields.ts';
import { andThen, type Eventually, orElse } from '../typed/eventually.ts';
import { describeIssues, type ParsedValue, validateValue } from '../typed/json-value.ts';
import type { SchemaResult } from '../typed/standard-schema.ts';
import type { CheckedMethod } from './definition.ts';
import { plainCopy } from './plain-copy.ts';
import { Refusal } from './refusal.ts';

/** An input that fits its schema. */
export interface MethodInput {
  readonly value: unknown;
  readonly dropped: Fields | undefined;
}

/** Parses an input that has come from JSON. It neither throws nor rejects. */
export function readInput(method: CheckedMethod, input: ParsedValue): Eventually<MethodInput | Refusal> {
  const accepted = (result: SchemaResult<unknown>): Eventually<MethodInput | Refusal> => {
    if (result.issues !== undefined)
      return invalidInput(describeIssues(result.issues, `the input of ${method.name}`));
    // The copy keeps a handler from changing the schema's own default.
    const value = plainCopy(result.value, 'as given');
    return andThen(droppedFields(method.input, input, result.value), (dropped) => ({ value, dropped }));
  };
  return orElse(
    () => andThen(validateValue(method.input, input), accepted),
    // A transformation such as `new URL(text)` throws for bad input. Its text is not for visitors.
    (cause) => invalidInput(`the schema can't read the input of ${method.name}`, { cause }),
  );
}

/** The broker compares the bytes of a repeated call, so equal inputs must give equal JSON. */
export function sortedInput(method: CheckedMethod, input: unknown): unknown {
  try {
    return plainCopy(input, 'sorted');
  } catch (error) {
    throw invalidInput(`the input of ${method.name} can't be written as JSON: ${reasonOf(error)}`);
  }
}

export const invalidInput = (message: string, options: ErrorOptions = {}): Refusal =>
  new Refusal(message, { ...options, code: 'INVALID_INPUT' });
