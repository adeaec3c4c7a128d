/** What the settings of topics and subscriptions have in common. */

/** A setting as the command line offers it. */
export interface Setting {
  /**
   * The option of `seriatim … create` and `alter`. With `<time>` it takes values such as `30m`,
   * with `<n>` a number, with `<size>` bytes, with `<policy>` a word, with `<topic>` a name, with
   * `<topics>` a list of names, and without any it is a switch.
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

/** The name of a field in the proto file: `retentionMs` is `retention_ms`. */
export const protoName = (field: string): string =>
  field.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);

/** The name of a setting in the SDK: `retentionMs` is `retention`. */
export const optionName = (field: string): string => field.replace(/Ms$/, '');

/** Gives settings of the API as the SDK takes them: `retentionMs: 60_000` is `retention: '1m'`. */
export function asOptions(settings: object): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(settings).map(([name, value]) => [
      optionName(name),
      name.endsWith('Ms') && value > 0 ? timeOption(value) : value,
    ]),
  );
}
