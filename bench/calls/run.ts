/**
 * `npm run bench -- calls [--only lone,rate,ids,against,memory]`: measures ids and calls on three
 * nodes. It needs Linux.
 *
 * - `--seconds N`: the time of one round
 * - `--against DIRECTORY`: a built clone, whose nodes and client the part `against` compares
 * - `--ids N`: the ids of `memory`
 * - `--profile DIRECTORY`: `rate` and `ids` write a CPU profile of each process
 */
import { parseArgs } from 'node:util';
import { installProbe } from '../support/probe.ts';
import { measureCalls } from './call-speed.ts';
import { measureIdMemory } from './id-memory.ts';
import { measureAgainst, measureIds } from './send-speed.ts';

const PARTS = ['lone', 'rate', 'ids', 'against', 'memory'];

const text = { type: 'string' } as const;
const { values } = parseArgs({
  options: { only: text, seconds: text, against: text, ids: text, profile: text },
});
const { against, profile } = values;
const parts = values.only?.split(',') ?? PARTS.filter((name) => name !== 'against' || against !== undefined);
const [seconds, ids] = [Number(values.seconds ?? 1.5), Number(values.ids ?? 400_000)];
if (parts.some((name) => !PARTS.includes(name))) throw new Error(`--only needs some of ${PARTS}`);
if (parts.includes('against') && against === undefined)
  throw new Error('"against" needs --against DIRECTORY');
if (!(seconds > 0)) throw new Error('--seconds needs a number above 0');
if (!Number.isInteger(ids) || ids < 1) throw new Error('--ids needs a whole number above 0');

await installProbe();
const [lone, rate] = [parts.includes('lone'), parts.includes('rate')];
if (lone || rate) await measureCalls({ lone, rate, seconds, profile });
if (parts.includes('ids')) await measureIds(seconds, profile);
if (parts.includes('against') && against !== undefined) await measureAgainst(against, seconds);
if (parts.includes('memory')) await measureIdMemory(ids);
