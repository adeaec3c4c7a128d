/** The JSON numbers that a `number` may not hold. On Node 20, JSON can't read or write their digits. */
import { randomUUID } from 'node:crypto';

/** A string that begins with this stands for the number that follows. No sender knows it. */
export const NUMBER_MARK: string = randomUUID();

/** A double holds any other number. */
const CANDIDATE = /(?:^|[:,[\s])(-?(?:[\d.]{16}|[\d.]{1,15}[eE][+-]?\d{3})[\d.eE+-]*)/g;
/** Each candidate has one of these. Spelled out, they let the search skip most of a text. */
const MANY_DIGITS = new RegExp('[\\d.]'.repeat(16));
const LARGE_EXPONENT = /[eE][+-]?\d\d\d+(?![^\s,\]}])/;
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
/** A longer integer counts as a decimal, because a bigint of it takes too long to convert. */
const INTEGER = /^-?\d{1,1000}$/;
/** A double keeps any number with this many digits. */
const EXACT_DIGITS_MAX = 15;
/** This many digits tell all doubles apart. */
const DOUBLE_DIGITS = 17;

/** Valid JSON with each long number as a marked string. Null: it has none. */
export function markLongNumbers(json: string): string | null {
  if (!MANY_DIGITS.test(json) && !LARGE_EXPONENT.test(json)) return null;
  CANDIDATE.lastIndex = 0;
  for (let match = CANDIDATE.exec(json); match !== null; match = CANDIDATE.exec(json)) {
    if (!isLong(match[1] as string)) continue;
    // The match may be in a string.
    const marked = json.replace(STRING_OR_NUMBER, (token) =>
      token.startsWith('"') || !isLong(token) ? token : `"${NUMBER_MARK}${token}"`,
    );
    return marked.length === json.length ? null : marked;
  }
  return null;
}

/**
 * Stands for a decimal until the schema shows that it wants a text. A schema that takes anything
 * would pass a text on, and so turn a JSON number into a JSON string. `writeValue` writes it as a number.
 */
export class Placeholder {
  readonly digits: string;

  constructor(digits: string) {
    this.digits = digits;
  }

  toString(): string {
    return this.digits;
  }
}

/** The values that a schema may get for a long number, the best one first. */
export function offersFor(digits: string): unknown[] {
  const double = Number(digits);
  if (!INTEGER.test(digits))
    return [new Placeholder(digits), digits, ...(printsDouble(digits) ? [double] : [])];
  const exact = [BigInt(digits), digits];
  if (isRounded(digits)) return exact;
  return mayBeRounded(double) ? [...exact, double] : [double, ...exact];
}

/** True for a `number` that looks like a 64-bit integer that has lost digits. 1e18 does not. */
export function mayBeRounded(value: number): boolean {
  const size = Math.abs(value);
  return size >= 2 ** 53 && size <= 2 ** 64 && significantDigits(`${size}`).length > EXACT_DIGITS_MAX;
}

export const significantDigits = (number: string): string =>
  /^[-0.]*([\d.]*[1-9])?/.exec(number)?.[1]?.replace('.', '') ?? '';

const isLong = (digits: string): boolean =>
  INTEGER.test(digits) ? !Number.isSafeInteger(Number(digits)) : isRounded(digits);

/** True if JavaScript writes this JSON number back with another value. `1.50` keeps its value. */
function isRounded(digits: string): boolean {
  const written = `${Number(digits)}`;
  // Rounding never changes only the exponent.
  return written !== digits && significantDigits(written) !== significantDigits(digits);
}

/**
 * True for a double with more digits than it needs, as C prints 0.1: `0.10000000000000001`. Java
 * before 19 does that with an exponent. A number with few decimal places may be an amount of money.
 */
function printsDouble(digits: string): boolean {
  const given = significantDigits(digits);
  const isPrintWith = (count: number): boolean =>
    significantDigits(Number(digits).toPrecision(count)) === given;
  if (/e/i.test(digits)) return isPrintWith(Math.min(given.length, DOUBLE_DIGITS + 1));
  return /\.\d{5}/.test(digits) && isPrintWith(DOUBLE_DIGITS);
}
