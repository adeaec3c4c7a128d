/**
 * `npm run simulate -- interruptions [--seed N] [--count N] [--actions A,B] [--first] [--verbose]
 * [--places]`
 */
import { simulateInterruptions } from '../interruptions/interruption-simulation.ts';
import { Places } from '../interruptions/places.ts';
import { ACTION_FLAGS, readFlags, runActionSeeds } from '../seed-program.ts';

const flags = readFlags({ ...ACTION_FLAGS, places: { type: 'boolean', default: false } });
const places = flags.places ? new Places() : undefined;
await runActionSeeds('interruptions', (seed, actions) => simulateInterruptions(seed, actions, places), flags);
if (places !== undefined) console.log(places.report());
