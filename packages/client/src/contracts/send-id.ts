/** The id of a send: what a caller may pass, and the names that a caller may mistake for it. */
import { Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import { SEND_ID_BYTES_MAX } from '@seriatim/protocol';
import { accepting, invalidArgument } from './arguments.ts';

/**
 * 1 to 256 bytes of UTF-8. A whole number counts as its digits. `undefined` and `null` mean no id,
 * so you can pass an HTTP header that may be missing. Node's type for a header includes arrays; an
 * array must have exactly one item.
 */
export type SendId = string | number | bigint | readonly string[] | null | undefined;

/** What other brokers and web frameworks call an id, in lower case and without separators. */
const OTHER_NAMES =
  /^(idempoten(cy|ce|t)(key|id)|(message)?dedup(lication|e)?(key|id)|(message|msg|job|request)?id)$/;

const idText = accepting<string | number | bigint>(
  'a string or a whole number',
  (value) => typeof value === 'string' || typeof value === 'bigint' || Number.isSafeInteger(value),
);

/** Gives undefined for no id. Throws INVALID_ARGUMENT. */
export function sendId(given: unknown, field: string): string | undefined {
  if (given === undefined || given === null) return undefined;
  const isSoleHeader = Array.isArray(given) && given.length === 1 && typeof given[0] === 'string';
  const id = String(isSoleHeader ? given[0] : idText(given, field));
  if (id === '') throw invalidArgument(field, 'it is empty; pass undefined for a send without an id');
  // A UTF-16 code unit takes at most three bytes, so most ids need no counting.
  const bytes = id.length * 3 > SEND_ID_BYTES_MAX ? Buffer.byteLength(id) : 0;
  if (bytes > SEND_ID_BYTES_MAX)
    throw invalidArgument(field, `it has ${bytes} bytes (limit ${SEND_ID_BYTES_MAX})`);
  // UTF-8 replaces half a surrogate pair. Two different ids could then become the same.
  if (!id.isWellFormed()) throw invalidArgument(field, 'it is not well-formed Unicode');
  return id;
}

/** True if an unknown option with this name is probably meant as the id. */
export const meansId = (name: string): boolean => OTHER_NAMES.test(name.toLowerCase().replace(/[-_]/g, ''));

/** The name of a timer that has none. A repeat must name the timer that the first call has set. */
export const timerNameOf = (id: string): string => createHash('sha256').update(id).digest('hex').slice(0, 32);
