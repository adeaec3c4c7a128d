import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { afterAll, describe, expect, it } from 'vitest';
import { Bundler, editedSources } from './build.ts';
import type { Mutant } from './mutants.ts';

/** Generous: other tests share the machine's cores. */
const MUTANT_MILLISECONDS_MAX = 300_000;
/**
 * The seed that caught each mutant when `RECORD_CATCHES=1` was last set. It only orders the search,
 * so an entry that is stale or missing costs time and nothing else.
 */
const CATCHES = new URL('catches.json', import.meta.url);

/** The seeds within which a checker must notice a mutant. */
export interface Search {
  readonly seed: number;
  readonly count: number;
  readonly args?: readonly string[];
  /** What the checker prints when it has found the mistake. The first group is the seed. */
  readonly found: RegExp;
}

/** A program that checks random histories. It takes `--seed N --count N`. */
export interface Checker<M extends Mutant> {
  /** For the names of the tests, such as "the simulation of producers". */
  readonly name: string;
  /** Its path in `packages`. */
  readonly program: string;
  /** The search must end at its first catch. */
  readonly search: (mutant: M) => Search;
}

/** Makes a test for each mutant: the checker must notice it. */
export function testMutants<M extends Mutant>(
  { name, program, search }: Checker<M>,
  mutants: readonly M[],
): void {
  const bundler = new Bundler(
    program,
    mutants.flatMap(({ edits }) => edits.map(({ file }) => file)),
  );
  afterAll(() => bundler.close());

  it('each mutant fits the source', async () => {
    for (const { edits } of mutants) await expect(editedSources(edits)).resolves.not.toEqual(new Map());
  });

  describe(`${name} notices`, { timeout: MUTANT_MILLISECONDS_MAX }, () => {
    // A program that always fails would notice every mutant.
    it('nothing in the unchanged program', async () => {
      const once = { ...search(mutants[0] as M), count: 1 };
      const { failed, output } = await bundler.withFile([], (file) => run(file, once));
      expect(failed, output).toBe(false);
    });

    it.each(mutants.map((mutant) => [mutant.name, mutant] as const))('that %s', async (_name, mutant) => {
      const whole = search(mutant);
      const output = await bundler.withFile(mutant.edits, (file) =>
        runFrom(file, whole, readCatches()[mutant.name] ?? whole.seed),
      );
      expect(output).toMatch(whole.found);
      if (process.env['RECORD_CATCHES'] === '1')
        recordCatch(mutant.name, Number(whole.found.exec(output)?.[1]));
    });
  });
}

/** Searches from the seed `from` to the end, and then the seeds before it. */
async function runFrom(file: string, search: Search, from: number): Promise<string> {
  const before = from - search.seed;
  if (before <= 0 || before >= search.count) return (await run(file, search)).output;
  const { output } = await run(file, { ...search, seed: from, count: search.count - before });
  return search.found.test(output) ? output : (await run(file, { ...search, count: before })).output;
}

function run(file: string, { seed, count, args = [] }: Search): Promise<{ failed: boolean; output: string }> {
  const all = [file, '--seed', `${seed}`, '--count', `${count}`, ...args];
  return new Promise((resolve) => {
    execFile(process.execPath, all, { timeout: MUTANT_MILLISECONDS_MAX }, (error, stdout, stderr) =>
      resolve({ failed: error !== null, output: error === null ? stdout : stdout + stderr }),
    );
  });
}

const readCatches = (): Record<string, number> => JSON.parse(readFileSync(CATCHES, 'utf8'));

function recordCatch(name: string, seed: number): void {
  const entries = Object.entries({ ...readCatches(), [name]: seed }).sort(([a], [b]) => (a < b ? -1 : 1));
  writeFileSync(CATCHES, `${JSON.stringify(Object.fromEntries(entries), null, 2)}\n`);
}
