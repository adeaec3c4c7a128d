import type { NodeId } from '@seriatim/multiraft';
import { test } from 'vitest';
import { checkOutage } from '../../src/consumers/outage-scenario.ts';
import type { Random } from '../../src/simulation/random.ts';
import { onThreeNodes } from '../support/node-scenario.ts';
import { seeds } from '../support/seeds.ts';

test.each(seeds(2, 30))(
  'seed %d: an outage beyond the retention loses nothing, with moves and kills',
  (seed) =>
    onThreeNodes(async (simulation, connect) => {
      const { world } = simulation;
      const pass = (milliseconds: number) => world.scheduler.sleep(milliseconds);
      const disturb = async (random: Random) => {
        const nodes = random.pick([[1], [2], [3], [1, 2, 3]]) as NodeId[];
        await pass(random.below(2_000));
        for (const node of nodes) world.kill(node);
        await pass(random.below(1_000));
        for (const node of nodes) simulation.start(node);
        await simulation.settle();
      };
      await checkOutage({ cluster: connect(), customers: 20, dayMilliseconds: 80_000, pass, disturb }, seed);
    }),
);
