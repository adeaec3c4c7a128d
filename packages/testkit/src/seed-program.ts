/** What the programs in bin/ share: their flags, and the loop over seeds. */
import { type ParseArgsConfig, parseArgs } from 'node:util';
import type { ClusterResult } from './nodes/faulty-cluster.ts';
import type { OperationResult } from './operations/operation-simulation.ts';

/** Options for {@link readFlags}. `--first` ends the program at the first seed that fails. */
export const SEED_FLAGS = {
  seed: { type: 'string', default: '1' },
  count: { type: 'string', default: '100' },
  first: { type: 'boolean', default: false },
  verbose: { type: 'boolean', default: false },
} as const;

/** The flags with a value that is no number. */
const TEXT_FLAGS = ['actions'];

/** Reads the program's flags. Exits with code 2 if one is unknown, or lacks its whole number. */
export function readFlags<Options extends NonNullable<ParseArgsConfig['options']>>(
  options: Options,
): ReturnType<typeof parseArgs<{ options: Options }>>['values'] {
  try {
    const { values } = parseArgs({ options });
    for (const [name, value] of Object.entries(values)) {
      if (typeof value === 'string' && !TEXT_FLAGS.includes(name) && !/^\d+$/.test(value))
        throw new RangeError(`--${name} needs a whole number, but got "${value}"`);
    }
    return values;
  } catch (error) {
    const flags = Object.keys(options).map((name) => `--${name}`);
    console.error(`${error instanceof Error ? error.message : error}\nThe flags are: ${flags.join(', ')}.`);
    process.exit(2);
  }
}

/** What one seed came to. */
interface SeedOutcome {
  readonly counts?: Readonly<Record<string, number>>;
  /** What `--verbose` prints. */
  readonly details: string;
  /** The rest of the line that names a failed seed; null: the seed passed. */
  readonly failure: string | null;
  /** The command that runs this seed again. */
  readonly replay: string;
}

/** Runs the seeds, prints those that fail, and sets the exit code. Returns the sums. */
export async function runSeeds(
  flags: { seed: string; count: string; first: boolean; verbose: boolean },
  run: (seed: number) => Promise<SeedOutcome>,
): Promise<{ seeds: number; failed: number; counts: Record<string, number>; cpu: string }> {
  const started = process.cpuUsage();
  const counts: Record<string, number> = {};
  let [seeds, failed] = [0, 0];
  for (; seeds < Number(flags.count) && !(flags.first && failed > 0); seeds++) {
    const seed = Number(flags.seed) + seeds;
    const outcome = await run(seed);
    for (const [name, count] of Object.entries(outcome.counts ?? {}))
      counts[name] = (counts[name] ?? 0) + count;
    if (flags.verbose) console.log(outcome.details);
    if (outcome.failure === null) continue;
    failed++;
    console.log(`seed ${seed}${outcome.failure}\nreplay: ${outcome.replay}`);
  }
  process.exitCode = failed === 0 ? 0 : 1;
  const { user, system } = process.cpuUsage(started);
  return { seeds, failed, counts, cpu: `${((user + system) / 1e6).toFixed(1)} s of CPU` };
}

/** Options for {@link readFlags} in a simulation that takes `--actions`. */
export const ACTION_FLAGS: typeof SEED_FLAGS & { readonly actions: { readonly type: 'string' } } = {
  ...SEED_FLAGS,
  actions: { type: 'string' },
};

/** The whole program of such a simulation. One with further flags passes their `values`. */
export async function runActionSeeds(
  name: string,
  simulate: (seed: number, actions?: readonly string[]) => Promise<OperationResult>,
  values: ReturnType<typeof readFlags<typeof ACTION_FLAGS>> = readFlags(ACTION_FLAGS),
): Promise<void> {
  const actions = values.actions === undefined ? '' : ` --actions ${values.actions}`;
  const { seeds, failed, counts } = await runSeeds(values, async (seed) => {
    const { counts, events, violations } = await simulate(seed, values.actions?.split(','));
    return {
      counts,
      details: events.join('\n'),
      failure: violations.length === 0 ? null : `: ${violations[0]}`,
      replay: `npm run simulate -- ${name} --seed ${seed} --count 1${actions} --verbose`,
    };
  });
  console.log(JSON.stringify({ seeds, failed, ...counts }));
}

/** The outcome of a simulation of producers or consumers. */
export function outcomeOf(seed: number, result: ClusterResult, replay: string): SeedOutcome {
  const { violations, trace, ...counts } = result;
  const failure = ` at ${counts.simulatedMilliseconds} ms: ${violations.slice(0, 8).join('\n  ')}`;
  const details = JSON.stringify({ seed, trace, ...counts });
  return { counts, details, failure: violations.length === 0 ? null : failure, replay };
}
