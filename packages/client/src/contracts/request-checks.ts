/**
 * Checks for the values that go into a request. Protobuf's encoder converts whatever it gets:
 * `'7d'` becomes 7, and 2^32 becomes 0. So these checks accept only values that arrive unchanged.
 * The broker checks its own limits.
 */
import { isUint8Array } from 'node:util/types';
import { accepting, type Check, fromDigits, text, wholeNumber } from './arguments.ts';
import { SeriatimError, type SeriatimErrorCode } from './error.ts';

const UINT32_MAX = 0xffff_ffff;

/** If `applies` to the wrong value, the error gets the code that the broker has for it. */
function refusedAs<T>(
  code: SeriatimErrorCode,
  applies: (value: unknown) => boolean,
  check: Check<T>,
): Check<T> {
  return (value, field) => {
    try {
      return check(value, field);
    } catch (error) {
      if (!(error instanceof SeriatimError && applies(value))) throw error;
      throw new SeriatimError(code, error.message, { details: error.details });
    }
  };
}

/** A wrong string is INVALID_REQUEST, as at the broker. Another type is INVALID_ARGUMENT. */
export function word<T>(check: Check<T>): Check<T> {
  return refusedAs('INVALID_REQUEST', (value) => typeof value === 'string', check);
}

const wellFormed = word(accepting<string>('valid Unicode', (value) => (value as string).isWellFormed()));

const isId = (value: unknown): boolean => Number.isSafeInteger(value) || typeof value === 'bigint';

/**
 * A name; a whole number stands for its digits. Half of a surrogate pair has no UTF-8 form, so it
 * would turn into another name.
 */
export const nameText: Check<string> = (value, field) =>
  isId(value) ? `${value}` : wellFormed(text(value, field), field);

/** A text for people. It may be given as an id or as an error. */
export const remark: Check<string> = (value, field) =>
  isId(value) || value instanceof Error ? `${value}` : text(value, field);

/**
 * A 64-bit field. It also takes a bigint, or digits from an environment variable. `code` is the
 * broker's code for a number that is out of range.
 */
export function uint64(
  code: SeriatimErrorCode = 'INVALID_REQUEST',
  most: number = Number.MAX_SAFE_INTEGER,
): Check<number> {
  const isWhole = (value: unknown): boolean => typeof value === 'number' && Math.trunc(value) === value;
  const check = refusedAs(code, isWhole, wholeNumber(0, most));
  return (value, field) => {
    return check(typeof value === 'bigint' ? Number(value) : fromDigits(value), field);
  };
}

/** A 32-bit field; see {@link uint64}. */
export const uint32 = (code?: SeriatimErrorCode): Check<number> => uint64(code, UINT32_MAX);

/** Rounds a computed time or size down, but never to 0, which means "default" or "no limit". */
export function rounded(check: Check<number>): Check<number> {
  return (value, field) => check(typeof value === 'number' && value > 1 ? Math.floor(value) : value, field);
}

export const textOrBytes: Check<string | Uint8Array> = accepting(
  'a string or a Uint8Array',
  (value) => typeof value === 'string' || isUint8Array(value),
);

export const partitionNumber: Check<number> = uint32('UNKNOWN_PARTITION');
