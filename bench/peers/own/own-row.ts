/** Rows without a peer. Each has clusters of its own, and gives several figures in a turn. */
import { writeFileSync } from 'node:fs';
import { type Build, inOrderOf, progress, type SharedOptions } from '../command.ts';
import type { Disk } from '../disk.ts';
import { type Line, OTHER, OWN, shown, table } from '../report.ts';
import type { Sandbox } from '../sandbox.ts';

export interface Run extends SharedOptions {
  readonly sandbox: Sandbox;
  readonly disk: Disk;
  /** Where filled data stays for later runs. */
  readonly keep?: string | undefined;
  /** The file of `--json`. */
  readonly json?: string | undefined;
  /** The time of a turn of calls, in place of the load's own. */
  readonly callSeconds?: number | undefined;
  /** Where CPU profiles go. */
  readonly profile?: string | undefined;
}

/** What a row needs to measure one build. */
export interface Setting extends Run {
  readonly build: Build;
  /** The row's number of topics, timers or groups, after `--scale`. */
  readonly items: number;
}

/** The figures of a turn, by their names. */
export type Sample = Readonly<Record<string, number>>;

/** Says which figure a line shows, and with which other one it compares that. */
type LinePlan = readonly [title: string, figure: string, against?: string];

export interface OwnRow {
  /** For `--rows`. */
  readonly name: string;
  /** The number of topics, timers or groups at the scale 1. */
  readonly items?: number;
  /** The row's ratio needs no other build. So `peers` measures one only if `--rows` asks for it. */
  readonly isOwnYardstick?: boolean;
  /** `count` writes a number of items, or a part of it. */
  lines(count: (part?: number) => string): {
    readonly results: readonly LinePlan[];
    readonly perItem?: readonly LinePlan[];
  };
  /** Prepares a build for its turns. */
  open(setting: Setting): Promise<Trial>;
}

export interface Trial {
  turn(): Promise<Sample>;
  close?(): Promise<void>;
}

export type OwnLines = Readonly<Record<'results' | 'perItem', readonly Line[]>>;

/** Lets the builds take turns. */
export async function measureOwnRow(row: OwnRow, run: Run): Promise<OwnLines> {
  const items = Math.round((row.items ?? 0) * run.scale);
  const contestants: { name: string; trial: Trial; samples: Sample[] }[] = [];
  for (const build of run.builds) {
    progress(`Preparing: ${row.name}: ${build.name}`);
    contestants.push({ name: build.name, trial: await row.open({ ...run, build, items }), samples: [] });
  }
  for (let round = 0; round < run.rounds; round++) {
    for (const { name, trial, samples } of inOrderOf(round, contestants)) {
      await run.disk.settle();
      const sample = await trial.turn();
      samples.push(sample);
      const figures = Object.entries(sample).map(([figure, value]) => `${figure} ${shown(value)}`);
      progress(`Round ${round + 1}: ${row.name}: ${name}: ${figures.join('; ')}`);
    }
  }
  for (const { trial } of contestants) await trial.close?.();

  const valuesOf = (build: string, figure: string): number[] =>
    contestants.find(({ name }) => name === build)?.samples.flatMap((sample) => sample[figure] ?? []) ?? [];
  const lineOf = ([title, figure, against]: LinePlan): Line => ({
    title,
    own: valuesOf(OWN, figure),
    against: against === undefined ? undefined : { name: against, values: valuesOf(OWN, against) },
    other: valuesOf(OTHER, figure),
  });
  const { results, perItem = [] } = row.lines((part = 1) => Math.round(items * part).toLocaleString('en-US'));
  return { results: results.map(lineOf), perItem: perItem.map(lineOf) };
}

/** A failure ends the process. The earlier rows took long, so their `tables` are printed then. */
export async function keepingOnFailure<T>(
  tables: () => string[],
  row: string,
  measure: () => Promise<T>,
): Promise<T> {
  const print = (): void =>
    writeFileSync(
      process.stdout.fd,
      `${tables().filter(Boolean).join('\n\n')}\n\nThe run ended in the row ${row}.\n`,
    );
  process.once('exit', print);
  const result = await measure();
  process.off('exit', print);
  return result;
}

export const itemTable = (rows: readonly OwnLines[]): string =>
  table(
    'For each item',
    rows.flatMap(({ perItem }) => perItem),
  );
