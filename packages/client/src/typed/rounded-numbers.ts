/** Finds the numbers of a JSON text that JavaScript rounds. Node 20's parser does not tell. */

/** A double holds any other number. It can also match inside a string, which only costs time. */
const LONG_NUMBER = /(?:^|[:,[\s])(-?(?:[\d.]{16}|[\d.]{1,15}[eE][+-]?\d{3})[\d.eE+-]*)/g;
const ESCAPE_QUOTE_OR_NUMBER = /\\.|"|-?\d[\d.eE+-]*/g;
/** A path names this many keys, so that the walk can't overflow the stack. */
const PATH_KEYS_MAX = 200;

/** True if JavaScript writes this JSON number back with another value. `1.50` keeps its value. */
export function isRounded(number: string): boolean {
  const written = `${Number(number)}`;
  // Rounding never changes only the exponent.
  return written !== number && significantDigits(written) !== significantDigits(number);
}

/** A quick test. It can say true for digits in a string. */
export function mayHaveRoundedNumber(json: string): boolean {
  LONG_NUMBER.lastIndex = 0;
  for (let match = LONG_NUMBER.exec(json); match !== null; match = LONG_NUMBER.exec(json))
    if (isRounded(match[1] as string)) return true;
  return false;
}

/**
 * Reports the path of each rounded number of valid JSON, unless the schema has left its field out
 * of `output`.
 */
export function findRoundedNumbers(json: string, output: unknown, report: (path: string[]) => void): void {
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
      path.push(key);
      visit(Reflect.get(value, key), isInPlace ? Object.getOwnPropertyDescriptor(read, key)?.value : null);
      path.pop();
    }
  };
  visit(JSON.parse(roundedAsInfinity(json)), output);
}

/** A pattern for a whole string could overflow the stack, so it follows the quotes. */
function roundedAsInfinity(json: string): string {
  let isInString = false;
  return json.replace(ESCAPE_QUOTE_OR_NUMBER, (token) => {
    if (token === '"') isInString = !isInString;
    else if (!isInString && isRounded(token)) return '1e999';
    return token;
  });
}

const isPlain = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;

const significantDigits = (number: string): string =>
  /^[-0.]*([\d.]*[1-9])?/.exec(number)?.[1]?.replace('.', '') ?? '';
