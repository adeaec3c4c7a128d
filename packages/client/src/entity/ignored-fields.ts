/**
 * A sender names in a header the fields of an input that its own schema drops. If a worker drops
 * any other field, the sender's schema is newer than the worker's.
 */
import type { MessageContent } from '@seriatim/protocol';
import type { StoredMessage } from '../contracts/record.ts';
import { type Fields, isObject } from '../typed/dropped-fields.ts';
import { parseValue } from '../typed/json-value.ts';

/** The broker does not compare headers, so a repeat with an id can have another one. */
const IGNORED_FIELDS_HEADER = 'seriatim-ignored-fields';

/** The headers of a message whose sender's schema drops these fields. */
export const headersFor = (dropped: Fields | undefined): MessageContent['headers'] =>
  dropped && [{ name: IGNORED_FIELDS_HEADER, value: JSON.stringify(dropped) }];

/** The path of a field that the worker drops, although the sender has not named it. */
export function missedField(dropped: Fields | undefined, { headers }: StoredMessage): string[] | undefined {
  if (dropped === undefined) return undefined;
  const header = parseValue(headers.find(({ name }) => name === IGNORED_FIELDS_HEADER)?.value ?? '');
  return firstOutside(dropped, header.issues === undefined ? header.value.value : undefined);
}

/** The path of the first of `fields` that `ignored` does not cover. */
export function firstOutside(fields: Fields | true, ignored?: unknown): string[] | undefined {
  if (ignored === true) return undefined;
  if (fields === true) return [];
  for (const [key, inner] of Object.entries(fields)) {
    const path = firstOutside(inner, isObject(ignored) ? ignored[key] : undefined);
    if (path !== undefined) return [key, ...path];
  }
  return undefined;
}
