import type { NodeId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import type { Random } from '../../src/simulation/random.ts';
import { checkDeadlines } from '../../src/steps/deadline-scenario.ts';
import { onThreeNodes } from '../support/node-scenario.ts';
import { seeds } from '../support/seeds.ts';

test.each(seeds(12, 100))('seed %d: late is the same as live, with moves and kills', (seed) =>
  onThreeNodes(async (simulation, connect) => {
    const { world } = simulation;
    const pass = (milliseconds: number) => world.scheduler.sleep(milliseconds);
    let kills = 0;
    const disturb = async (random: Random) => {
      if (!random.chance(0.04) || ++kills > 6) return;
      const node = random.pick([1, 2, 3]) as NodeId;
      world.kill(node);
      await pass(random.below(3_000));
      simulation.start(node);
      await simulation.settle();
    };
    const moves = seed % 2 === 0;
    expect(await checkDeadlines({ cluster: connect(), pass, disturb, moves }, seed)).toBeGreaterThan(0);
  }),
);
