/** Values that differ from run to run on every page: dates, and numbers that the broker chooses. */
export const ALWAYS_VARIES: readonly RegExp[] = [
  /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?Z?/g,
  /"(?:timestamp|partition|routeEpoch)":\d+/g,
];

/**
 * The first line of `shown` that is not in `printed`, or undefined. A page may leave lines out, but
 * must keep their order. Spaces don't count, and `…` stands for any part of a line.
 */
export function missingLine(
  shown: readonly string[],
  printed: string,
  varies: readonly RegExp[],
): string | undefined {
  const plain = (line: string): string =>
    varies.reduce((text, pattern) => text.replace(pattern, '~'), line).replace(/\s+/g, '');
  const lines = printed.split('\n').map(plain);
  let next = 0;
  for (const line of shown.filter((one) => !/^[\s…]*$/.test(one))) {
    const parts = plain(line).split('…');
    const pattern = new RegExp(`^${parts.map(literal).join('.*')}$`);
    const found = lines.findIndex((one, at) => at >= next && pattern.test(one));
    if (found < 0) return line;
    next = found + 1;
  }
  return undefined;
}

const literal = (text: string): string => text.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&');
