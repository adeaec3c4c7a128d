/**
 * `npm run bench -- ids [--only rate,memory]`: measures what ids cost on three nodes. It needs
 * Linux.
 *
 * - `--seconds N`: the time of one round
 * - `--ids N`: the ids of `memory`
 * - `--profile DIRECTORY`: `rate` writes a CPU profile of each process
 */
import { parseArgs } from 'node:util';
import { installProbe } from '../support/probe.ts';
import { measureIdMemory } from './id-memory.ts';
import { measureIds } from './send-speed.ts';

const PARTS = ['rate', 'memory'];

const text = { type: 'string' } as const;
const { values } = parseArgs({
  options: { only: text, seconds: text, ids: text, profile: text },
});
const parts = values.only?.split(',') ?? PARTS;
const [seconds, ids] = [Number(values.seconds ?? 1.5), Number(values.ids ?? 400_000)];
if (parts.some((name) => !PARTS.includes(name))) throw new Error(`--only needs some of ${PARTS}`);
if (!(seconds > 0)) throw new Error('--seconds needs a number above 0');
if (!Number.isInteger(ids) || ids < 1) throw new Error('--ids needs a whole number above 0');

await installProbe();
if (parts.includes('rate')) await measureIds(seconds, values.profile);
if (parts.includes('memory')) await measureIdMemory(ids);
