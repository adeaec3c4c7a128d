/** A process with {@link OwnLoads}: `own-main ENDPOINTS CLONE`. */
import { OwnLoads } from './own-loads.ts';
import { serveMethods } from './remote-methods.ts';
import { libraryOf } from './seriatim-topics.ts';

const [addresses = '', clone = ''] = process.argv.slice(2);
await serveMethods(new OwnLoads(await libraryOf(clone), addresses.split(',')));
