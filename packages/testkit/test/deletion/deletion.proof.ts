import { test } from 'vitest';
import { seeds } from '../support/seeds.ts';
import { checkDeletions } from './deletion-scenario.ts';

// With the first seed, a search missed a group that moved. With the second, an index was slow.
// With the third, a repeat must wait for a lost deletion that is still waking the group.
test.each([496_716_235, 496_716_278, 1_014_593_558, ...seeds(1, 200)])(
  'seed %d: nobody gets the data of a deleted group',
  (seed) => checkDeletions(seed),
);
