import { invalidArgument } from '../contracts/arguments.ts';
import type { StandardSchema } from './standard-schema.ts';

/** The schema of values for which the application gives none. */
export const ANY_JSON: StandardSchema = { '~standard': { version: 1, validate: (value) => ({ value }) } };

/** Throws INVALID_ARGUMENT unless `schema` is one. */
export function checkSchema(schema: StandardSchema, field: string): void {
  if (schema?.['~standard']?.version !== 1 || typeof schema['~standard'].validate !== 'function') {
    const problem = 'it does not implement Standard Schema; use zod (3.24 or newer), valibot or arktype';
    throw invalidArgument(field, problem);
  }
}
