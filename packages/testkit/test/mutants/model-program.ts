import { parseArgs } from 'node:util';

/** Parameters of fast-check that select some runs of one fixed series, and shrink no failure. */
export interface ModelRuns {
  readonly seed: number;
  readonly path: string;
  readonly numRuns: number;
  readonly endOnFailure: true;
}

/**
 * Runs a fast-check model as a checker of mutants. `--seed` is the number of the first run, from 0,
 * and `--count` says how many runs there are.
 */
export async function runModelProgram(model: (runs: ModelRuns) => Promise<unknown>): Promise<void> {
  const { values } = parseArgs({
    options: { seed: { type: 'string', default: '0' }, count: { type: 'string', default: '1000' } },
  });
  try {
    await model({ seed: 1, path: values.seed, numRuns: Number(values.count), endOnFailure: true });
  } catch (error) {
    const run = /path: "(\d+)/.exec(String(error))?.[1];
    if (run === undefined) throw error;
    console.log(`noticed in run ${run}: ${error}`);
    process.exitCode = 1;
  }
}
