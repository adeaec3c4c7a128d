/** A process with {@link RateLoads}: `rate-main ENDPOINTS CLONE`. */
import { RateLoads } from './rate-loads.ts';
import { serveMethods } from './remote-methods.ts';
import { libraryOf } from './seriatim-topics.ts';

const [addresses = '', clone = ''] = process.argv.slice(2);
await serveMethods(new RateLoads(await libraryOf(clone), addresses.split(',')));
