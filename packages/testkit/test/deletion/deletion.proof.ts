import { test } from 'vitest';
import { seeds } from '../support/seeds.ts';
import { checkDeletions } from './deletion-scenario.ts';

test.each(seeds(10, 200))('seed %d: nobody gets the data of a deleted group', (seed) => checkDeletions(seed));
