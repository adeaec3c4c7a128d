/**
 * `npm run bench -- steps [--only rate|hot|memory|disk]`: see rate.ts and space.ts. It needs Linux,
 * and Postgres for `rate`.
 *
 * - `--seconds N`: the time of one round of `rate` and `hot`, or of all changes of `disk`
 * - `--groups N`: the groups of `memory` and `disk`
 * - `--connections N`: the connections to Postgres
 * - `--profile DIRECTORY`: `rate` and `hot` write CPU profiles of the nodes and the worker there
 */
import { parseArgs } from 'node:util';
import { installProbe } from '../support/probe.ts';
import { measureHot, measureRate } from './rate.ts';
import { measureDisk, measureMemory } from './space.ts';

const text = { type: 'string' } as const;
const { values } = parseArgs({
  options: { only: text, seconds: text, groups: text, connections: text, profile: text },
});

function count(name: keyof typeof values, byDefault: number): number {
  const value = Number(values[name] ?? byDefault);
  if (!Number.isInteger(value) || value < 1) throw new Error(`--${name} needs a whole number above 0`);
  return value;
}

const rate = {
  seconds: count('seconds', 10),
  connections: count('connections', 32),
  profile: values.profile,
};
const parts = {
  rate: () => measureRate(rate),
  hot: () => measureHot(rate),
  memory: () => measureMemory(count('groups', 1_000_000)),
  disk: () => measureDisk(count('groups', 5_000), count('seconds', 90)),
};
const chosen = Object.entries(parts).filter(([name]) => name === (values.only ?? name));
if (chosen.length === 0) throw new Error(`--only needs one of ${Object.keys(parts).join(', ')}`);
await installProbe();
for (const [, measure] of chosen) await measure();
