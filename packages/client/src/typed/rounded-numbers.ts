/** Finds the numbers of a JSON text that JavaScript rounds. Node 20's parser does not tell. */

/** A double holds any other number. */
const LONG_NUMBER = /(?:^|[:,[\s])(-?(?:[\d.]{16}|[\d.]{1,15}[eE][+-]?\d{3})[\d.eE+-]*)/g;
/** JavaScript writes no number with more digits. */
const DIGITS_MAX = 17;
/** A path names this many keys, so that the walk can't overflow the stack. */
const PATH_KEYS_MAX = 200;

/** True if JavaScript writes this JSON number back with another value. `1.50` keeps its value. */
export function isRounded(number: string): boolean {
  if (number.length > DIGITS_MAX && significantDigits(number).length > DIGITS_MAX) return true;
  const written = `${Number(number)}`;
  // Rounding never changes only the exponent.
  return written !== number && significantDigits(written) !== significantDigits(number);
}

/**
 * Valid JSON with each rounded number written as infinity. Null: it has none. It can also change
 * digits in a string, which stays a string.
 */
export function markRoundedNumbers(json: string): string | null {
  let marked = '';
  let end = 0;
  LONG_NUMBER.lastIndex = 0;
  for (let match = LONG_NUMBER.exec(json); match !== null; match = LONG_NUMBER.exec(json)) {
    const number = match[1] as string;
    if (!isRounded(number)) continue;
    marked += `${json.slice(end, LONG_NUMBER.lastIndex - number.length)}1e999`;
    end = LONG_NUMBER.lastIndex;
  }
  return end === 0 ? null : marked + json.slice(end);
}

/** Reports the path of each marked number, unless the schema has left its field out of `output`. */
export function findRoundedNumbers(marked: string, output: unknown, report: (path: string[]) => void): void {
  const path: string[] = [];
  const visit = (value: unknown, read: unknown): void => {
    if (value === Number.POSITIVE_INFINITY || path.length === PATH_KEYS_MAX) {
      report(path);
      return;
    }
    if (typeof value !== 'object' || value === null) return;
    // With a further field, the schema may have renamed one.
    const isSubset = isPlain(read) && Object.keys(read).every((key) => Object.hasOwn(value, key));
    const isInPlace = isSubset || (Array.isArray(read) && read.length === (value as unknown[]).length);
    for (const key of Object.keys(isSubset ? read : value)) {
      const part: unknown = (value as Record<string, unknown>)[key];
      if (typeof part !== 'object' && part !== Number.POSITIVE_INFINITY) continue;
      path.push(key);
      visit(part, isInPlace ? Object.getOwnPropertyDescriptor(read, key)?.value : null);
      path.pop();
    }
  };
  visit(JSON.parse(marked), output);
}

const isPlain = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;

const significantDigits = (number: string): string =>
  /^[-0.]*([\d.]*[1-9])?/.exec(number)?.[1]?.replace('.', '') ?? '';
