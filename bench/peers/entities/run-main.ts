/**
 * `npm run bench -- entities`: an entity and typed calls do the same work in turns, on the same
 * three nodes. Typed calls run independent, as an entity's do, and in order.
 */
import { parseArgs } from 'node:util';
import { SPREAD_LEADERS } from '../../../test/long/ledger/steps/step-cluster.ts';
import { nodePorts } from '../clusters.ts';
import { heading, inOrderOf, runCommand, SHARED_OPTIONS, sharedOptions } from '../command.ts';
import { type CounterLoads, HOT_KEY, MANY_KEYS } from '../counters/counter-loads.ts';
import { Disk } from '../disk.ts';
import { Deployment } from '../own/deployment.ts';
import { measureOwnRow, type OwnRow, type Sample } from '../own/own-row.ts';
import { table } from '../report.ts';
import { Sandbox } from '../sandbox.ts';

const USAGE = `Usage: npm run bench -- entities [OPTIONS]
  --rounds N   how many rounds to measure (9)
  --warm-up X  multiply the time of the warm-up by X (1)`;
const WAYS = ['entity', 'typed', 'independent'] as const;
const LOADS = [
  { name: 'many keys', ...MANY_KEYS },
  { name: 'one key', ...HOT_KEY },
];
const TURN_SECONDS = 1;
const WARM_UP_SECONDS = 3;

const row: OwnRow = {
  name: 'entities',
  lines: () => ({
    results: LOADS.flatMap(({ name, callers }) =>
      WAYS.slice(1).map(
        (way) => [`${callers} callers, ${name}`, `entity, ${name}`, `${way}, ${name}`] as const,
      ),
    ),
  }),
  async open(setting) {
    const deployment = new Deployment(setting, await nodePorts(), { settings: () => SPREAD_LEADERS });
    await deployment.start();
    await deployment.remote('entities/worker-main.ts');
    const caller = await deployment.remote<CounterLoads<(typeof WAYS)[number]>>(
      'entities/caller-main.ts',
      MANY_KEYS.keys,
    );
    let rounds = 0;
    const round = async (seconds: number): Promise<Sample> => {
      const ways = inOrderOf(rounds++, WAYS);
      const rates: Record<string, number> = {};
      for (const { name, ...load } of LOADS)
        for (const way of ways) rates[`${way}, ${name}`] = await caller('call', way, { ...load, seconds });
      return rates;
    };
    for (const way of WAYS) await caller('check', way);
    await round(WARM_UP_SECONDS * setting.warmUpFactor);
    return { turn: () => round(TURN_SECONDS), close: () => deployment.destroy() };
  },
};

await runCommand(USAGE, parseOptions, async (options) => {
  const sandbox = new Sandbox();
  const { results } = await measureOwnRow(row, { ...options, sandbox, disk: new Disk(sandbox.directory) });
  return [heading(options), table("An entity's calls per second", results)];
});

function parseOptions(args: readonly string[]) {
  const { values } = parseArgs({
    args: [...args],
    options: { rounds: { type: 'string', default: '9' }, 'warm-up': SHARED_OPTIONS['warm-up'] },
  });
  return sharedOptions({ ...values, scale: '1' });
}
