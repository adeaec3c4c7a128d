/** Creates the keys of both counters, and calls them: `caller-main ENDPOINTS CLONE KEYS`. */
import { serveMethods } from '../clients/remote-methods.ts';
import { type Add, CounterLoads } from '../counters/counter-loads.ts';
import { countersAt, Total } from './counters.ts';

const [addresses = '', , keys] = process.argv.slice(2);
const counters = countersAt(addresses);
const value = { amount: 1 };
const entity: Add = (key, id) => counters.entity.of(key).add(value, { id });
const typed =
  (independent: boolean): Add =>
  (group, id) =>
    counters.typed.call('counter', { group, value }, { id, schema: Total, independent });

for (const add of [entity, typed(false)])
  await Promise.all(Array.from({ length: Number(keys) }, (_, number) => add(`g${number}`, 'first')));
await serveMethods(new CounterLoads({ entity, typed: typed(false), independent: typed(true) }));
