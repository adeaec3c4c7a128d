/** What the settings of topics, subscriptions, clients and nodes have in common. */

/** A setting as the command line offers it. */
export interface Setting {
  /**
   * The option of `seriatim … create` and `alter`. With `<time>` it takes values such as `30m`,
   * with `<n>` a number, with `<size>` bytes, with `<policy>` a word, with `<topic>` a name, and
   * without any it is a switch.
   */
  readonly option: string;
  readonly help: string;
  /** Bounds of a number. */
  readonly min?: number;
  readonly max?: number;
  /** The words that `<policy>` stands for. The API has their places in this list. */
  readonly words?: readonly string[];
}

const UNITS = [
  [24 * 60 * 60_000, 'd'],
  [60 * 60_000, 'h'],
  [60_000, 'm'],
  [1_000, 's'],
  [1, 'ms'],
] as const;

/** Writes milliseconds as an option takes them, in the largest unit that divides them: `30m`. */
export function timeOption(milliseconds: number): string {
  if (milliseconds === 0) return '0';
  const [length, unit] = UNITS.find(([one]) => milliseconds % one === 0) ?? [1, 'ms'];
  return `${milliseconds / length}${unit}`;
}

/** Reads a time such as `500ms`, `2s`, `1m`, `24h` or `7d`. A number alone is in milliseconds. */
export function readTimeOption(text: string): number | undefined {
  const [, number, unit = 'ms'] = /^(\d+)(ms|s|m|h|d)?$/.exec(text) ?? [];
  const length = UNITS.find(([, name]) => name === unit)?.[0] ?? 1;
  const milliseconds = Number(number) * length;
  return Number.isSafeInteger(milliseconds) ? milliseconds : undefined;
}

/** Reads a size such as `500MB` or `2GiB`. A number alone is in bytes. */
export function readSizeOption(text: string): number | undefined {
  const [, digits, prefix = ' ', binary] = /^(\d+) ?(?:([KMGT])(I)?B)?$/.exec(text.toUpperCase()) ?? [];
  const bytes = Number(digits) * (binary === undefined ? 1000 : 1024) ** ' KMGT'.indexOf(prefix);
  return Number.isSafeInteger(bytes) ? bytes : undefined;
}

/**
 * Says how to give an existing thing what `wanted` names, with a command to paste. Empty: it has
 * all of that. Values that are 0, false or empty name nothing. `what` is as in `topic orders`.
 */
export function alterHint<Name extends string>(
  what: string,
  settings: Readonly<Record<Name, Setting>>,
  wanted: Readonly<Record<NoInfer<Name>, unknown>>,
  found: Readonly<Record<NoInfer<Name>, unknown>>,
): string {
  const names = Object.keys(settings) as Name[];
  const options = names
    .filter((name) => Boolean(wanted[name]) && wanted[name] !== found[name])
    .map((name) => ` ${optionWith(settings[name], wanted[name])}`);
  if (options.length === 0) return '';
  const [kind = '', ...place] = what.split(' ');
  const command = `npx seriatim ${kind} alter ${place.join(' ')}${options.join('')}`;
  return `${what} exists and stays as it is. To change it: ${command}`;
}

function optionWith({ option, words }: Setting, value: unknown): string {
  const [flag = '', argument] = option.split(' ');
  if (argument === undefined) return flag;
  return `${flag} ${argument === '<time>' ? timeOption(Number(value)) : (words?.[Number(value)] ?? value)}`;
}

/** The name of a field in the proto file: `retentionMs` is `retention_ms`. */
export const protoName = (field: string): string =>
  field.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);

/** A longer name is cut before it is compared, because the work grows with its length. */
const COMPARED_CHARACTERS_MAX = 60;

/** The known name that is most like `name`. A name that begins like it wins. */
export function nearestName(name: string, known: readonly string[]): string | undefined {
  const given = name.slice(0, COMPARED_CHARACTERS_MAX).toLowerCase();
  const score = (candidate: string): number => {
    const lower = candidate.toLowerCase();
    return distance(given, lower.slice(0, given.length)) + distance(given, lower) / 4;
  };
  return known.toSorted((a, b) => score(a) - score(b))[0];
}

/** How many characters must be inserted, removed or replaced to turn one text into the other. */
function distance(from: string, to: string): number {
  let row = Array.from({ length: to.length + 1 }, (_, index) => index);
  for (let line = 0; line < from.length; line++) {
    const above = row;
    let left = line + 1;
    row = above.map((cost, index) => {
      if (index === 0) return left;
      const replaced = (above[index - 1] as number) + (from[line] === to[index - 1] ? 0 : 1);
      left = Math.min(replaced, cost + 1, left + 1);
      return left;
    });
  }
  return row[to.length] as number;
}
