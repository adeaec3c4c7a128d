/**
 * `npm run soak -- crowd`: the crowd at its full size. Exit 0 only if the good producer's p99 at
 * most doubled and all else held.
 */
import { besideCrowd, MEMORY_MEBIBYTES_MAX } from './crowd.ts';

/** Longer than any time limit for idle connections, which the crowd opens again at once. */
const SECONDS = 90;
const { alone, beside, ended } = await besideCrowd(
  { readers: 100, idle: 1_000, floods: 4, garbage: 4 },
  SECONDS,
);
console.log('alone ', JSON.stringify(alone));
console.log('beside', JSON.stringify(beside));
for (const node of ended) console.error(node);
const wrong = [...ended, ...beside.failed, ...beside.livezFailed];
const held =
  wrong.length === 0 && beside.p99 <= 2 * alone.p99 && beside.memory - alone.memory <= MEMORY_MEBIBYTES_MAX;
console.log(held ? 'held' : 'DID NOT HOLD');
process.exitCode = held ? 0 : 1;
