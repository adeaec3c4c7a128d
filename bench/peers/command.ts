/** What the commands `peers`, `cliffs` and `stalls` share: options, progress, heading and exit. */
import { availableParallelism, cpus } from 'node:os';
import { resolve } from 'node:path';
import { repository } from '../../test/support/source-files.ts';
import { nodeProgramOf } from './clusters.ts';
import { OTHER, OWN } from './report.ts';

/** For `parseArgs`. */
export const SHARED_OPTIONS = {
  rounds: { type: 'string', default: '5' },
  rows: { type: 'string' },
  compare: { type: 'string' },
  scale: { type: 'string', default: '1' },
  'warm-up': { type: 'string', default: '1' },
} as const;

export const sharedUsage = (rows: readonly { readonly name: string }[]): string => `
  --rounds N       how many rounds to measure (5)
  --rows A,B       only these rows; a part of a name selects all rows with it:
                   ${rows.map(({ name }) => name).join(' ')}
  --compare CLONE  also measure this built clone of Seriatim
  --scale X        multiply the numbers of topics, timers and groups by X (1)
  --warm-up X      multiply the time of the warm-up by X (1)`;

/** A clone of Seriatim that is measured. */
export interface Build {
  /** The heading of its column. */
  readonly name: string;
  /** For its files. */
  readonly folder: string;
  readonly clone: string;
}

export interface SharedOptions {
  readonly rounds: number;
  /** This clone, and then the one of `--compare`. */
  readonly builds: readonly Build[];
  readonly scale: number;
  readonly warmUpFactor: number;
}

/** Throws an error that names the wrong argument. */
export function sharedOptions(
  values: Readonly<Record<'rounds' | 'scale' | 'warm-up', string>> & { readonly compare?: string },
): SharedOptions {
  const isNumber = (text: string): boolean => /^\d*\.?\d+$/.test(text);
  if (!/^[1-9]\d*$/.test(values.rounds)) {
    throw new Error(`--rounds must be a whole number from 1, not "${values.rounds}".`);
  }
  if (!isNumber(values['warm-up'])) {
    throw new Error(`--warm-up must be a number from 0, not "${values['warm-up']}".`);
  }
  if (!isNumber(values.scale) || Number(values.scale) < 0.01) {
    throw new Error(`--scale must be a number from 0.01, not "${values.scale}".`);
  }
  const builds = [{ name: OWN, folder: 'seriatim', clone: repository }];
  if (values.compare !== undefined) {
    const clone = callersPath(values.compare);
    nodeProgramOf(clone);
    builds.push({ name: OTHER, folder: 'other', clone });
  }
  const [rounds, scale] = [Number(values.rounds), Number(values.scale)];
  return { rounds, builds, scale, warmUpFactor: Number(values['warm-up']) };
}

/** npm runs a script at the top of the clone, and names the caller's directory in INIT_CWD. */
export const callersPath = (path: string): string => resolve(process.env['INIT_CWD'] ?? '', path);

/** The rows that `--rows` names, in their own order. */
export function rowsNamed<Row extends { readonly name: string }>(
  all: readonly Row[],
  words: string | undefined,
): Row[] {
  const named = words?.split(',').flatMap((word) => {
    const rows = all.filter(({ name }) => name === word || name.split('-').includes(word));
    if (rows.length === 0) throw new Error(`--rows: there is no row "${word}".`);
    return rows;
  });
  return all.filter((row) => named?.includes(row) ?? true);
}

/**
 * Prints the paragraphs of `benchmark`, and exits. The exit stops the clusters and removes their
 * data, so every path must end in it.
 */
export async function runCommand<Options>(
  usage: string,
  parse: (args: readonly string[]) => Options,
  benchmark: (options: Options) => Promise<readonly string[]>,
): Promise<void> {
  const args = process.argv.slice(2);
  if (args.includes('--help')) {
    console.log(usage);
    process.exit(0);
  }
  let options: Options | undefined;
  try {
    options = parse(args);
    if (process.platform !== 'linux') throw new Error('This benchmark needs Linux, because it reads /proc.');
    const paragraphs = (await benchmark(options)).filter((text) => text !== '');
    process.stdout.write(`${paragraphs.join('\n\n')}\n`, () => process.exit(0));
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    if (options === undefined) console.error(`\n${usage}`);
    process.exit(options === undefined ? 2 : 1);
  }
}

export function heading({ rounds, builds }: SharedOptions, versions: readonly string[] = []): string {
  const machine = [`${availableParallelism()} cores`, cpus()[0]?.model, `Node ${process.version}`];
  return [
    `${[...machine, ...versions].join(', ')}.`,
    ...builds.slice(1).map(({ clone }) => `The other clone is ${clone}.`),
    `Medians of ${rounds} ${rounds === 1 ? 'round' : 'rounds'}, with their range in brackets.`,
    "A ratio is Seriatim's figure divided by the one to the left of the ratio.",
  ].join('\n');
}

/** Each round starts with another one. */
export function inOrderOf<T>(round: number, items: readonly T[]): T[] {
  const first = round % items.length;
  return [...items.slice(first), ...items.slice(0, first)];
}

export function progress(text: string): void {
  console.error(`${process.uptime().toFixed(0).padStart(4)} s  ${text}`);
}
