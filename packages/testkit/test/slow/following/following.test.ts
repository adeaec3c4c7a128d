import { describe, it } from 'vitest';
import { followIdly, followLives, followThroughFaults } from '../../following/scenarios.ts';

describe('followers of single groups', () => {
  it.each([1, 2, 3, 4])('miss and repeat nothing over kills, moves and sleep (seed %i)', followThroughFaults);

  it.each([1, 2])('are not woken by the sends of other groups (seed %i)', followIdly);

  it.each([1, 2])('go on when a group wakes, or ends and begins again (seed %i)', followLives);
});
