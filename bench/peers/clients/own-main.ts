/**
 * A process with {@link OwnLoads}: `own-main ENDPOINTS CLONE`. Each line of standard input has a
 * method's name and arguments, and gets the result as its answer. Any failure ends the process.
 */
import { createInterface } from 'node:readline';
import { OwnLoads } from './own-loads.ts';
import { libraryOf } from './seriatim-topics.ts';

const [addresses = '', clone = ''] = process.argv.slice(2);
const loads = new OwnLoads(await libraryOf(clone), addresses.split(','));

for await (const line of createInterface(process.stdin)) {
  const [method, ...args]: [keyof OwnLoads, ...unknown[]] = JSON.parse(line);
  console.log(JSON.stringify((await Reflect.apply(loads[method], loads, args)) ?? null));
}
process.exit();
