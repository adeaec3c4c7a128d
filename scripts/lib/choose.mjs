/**
 * Finds the row that the first word of a command names. Exits with code 2 if there is none.
 * @template Row
 * @param {string} what a row is, for the message
 * @param {Readonly<Record<string, Row>>} table
 * @param {readonly string[]} words
 * @param {string} [fallback] the name to use if the words begin with a flag, or if there are none
 * @returns {[row: Row, args: string[]]} the row, and the words behind its name
 */
export function choose(what, table, words, fallback) {
  const isNamed = words[0] !== undefined && !words[0].startsWith('-');
  const name = isNamed ? words[0] : fallback;
  const row = name !== undefined && Object.hasOwn(table, name) ? table[name] : undefined;
  if (row !== undefined) return [row, words.slice(isNamed ? 1 : 0)];
  const problem = name === undefined ? `The name of a ${what} is missing.` : `There is no ${what} "${name}".`;
  console.error(`${problem} Name one of: ${Object.keys(table).sort().join(', ')}.`);
  process.exit(2);
}
