/** Calls the virtual object: `restate-caller-main INGRESS_PORT…`. */
import { until } from '../../../scripts/lib/node-process.mjs';
import { serveMethods } from '../clients/remote-methods.ts';
import { CounterLoads } from './counter-loads.ts';
import { httpAdd } from './http-add.ts';

/** Enough to reach each node and each partition, which become ready one after another. */
const FIRST_CALLS = 64;

const add = httpAdd(process.argv.slice(2).map(Number), (key) => `/counter/${key}/add`);
await until('the first calls to Restate', 60_000, async () => {
  const totals = await Promise.all(
    Array.from({ length: FIRST_CALLS }, (_, key) => add(`first-${key}`, 'first')),
  );
  return totals.every((total) => total === 1);
});
await serveMethods(new CounterLoads({ HTTP: add }));
