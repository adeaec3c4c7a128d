import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { afterAll, expect, test } from 'vitest';
import { Bundler } from '../mutants/build.ts';
import { seeds } from '../support/seeds.ts';

const SEEDS_PER_PROCESS = 5;
/** As in the simulations that have a test for each seed. */
const SEED_MILLISECONDS = 60_000;

const bundler = new Bundler('testkit/src/bin/simulate-interruptions.ts');
afterAll(() => bundler.close());

/** Returns the counts. The simulation needs its own process, because it watches rejections. */
async function play(seed: number, count: number): Promise<Record<string, number>> {
  const { stdout } = await bundler
    .withFile([], (file) =>
      promisify(execFile)(process.execPath, [file, `--seed=${seed}`, `--count=${count}`]),
    )
    .catch((error) => expect.fail(`${error.stdout}${error.message}`));
  return JSON.parse(stdout);
}

test('interrupted walks break no rule, at the newest level and at the previous one', {
  timeout: 4 * SEED_MILLISECONDS,
}, async () => {
  const counts = await play(2, 4);
  expect(counts).toMatchObject({ seeds: 4, failed: 0, level10: 1 });
  for (const name of ['longRests', 'stepDowns', 'sleep', 'listParked', 'previewReset'])
    expect(counts[name], name).toBeGreaterThan(0);
});

// In this seed, each round merges one sleep command, and the commands never become fewer.
test('a moved group ends although merges wake it again and again', {
  timeout: SEED_MILLISECONDS,
}, async () => {
  expect(await play(545_431_115, 1)).toMatchObject({ seeds: 1, failed: 0 });
});

for (const seed of seeds(0, 100).filter((_, at) => at % SEEDS_PER_PROCESS === 0)) {
  test(`the seeds from ${seed} on break no rule`, {
    timeout: SEEDS_PER_PROCESS * SEED_MILLISECONDS,
  }, async () => {
    expect(await play(seed, SEEDS_PER_PROCESS)).toMatchObject({ seeds: SEEDS_PER_PROCESS, failed: 0 });
  });
}
