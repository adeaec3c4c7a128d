import * as broker from '@seriatim/broker/internal';
import { expect, onTestFinished, test, vi } from 'vitest';
import { NodeSimulation } from '../../../src/nodes/node-simulation.ts';
import { Random } from '../../../src/simulation/random.ts';

test.each([1, 2, 3])(
  'nodes that apply their journals in pieces survive power losses: seed %i',
  async (seed) => {
    const recovered = vi.spyOn(broker.NodeStorage.prototype, 'recovered', 'get');
    onTestFinished(() => recovered.mockRestore());
    const simulation = new NodeSimulation(seed, 0, { replayBytesMax: 1, checkpointBytes: 2_048 });
    const { clients, world } = simulation;
    const random = new Random(`power losses ${seed}`);
    const nodes = [...world.processes.keys()];
    const faults = await simulation.run(async () => {
      await world.scheduler.sleep(100);
      const hasAll = await clients.consume('first');
      for (let round = 0; round < 6; round++) {
        await world.scheduler.sleep(random.between(2_000, 4_000));
        const victims = random.shuffled(nodes).slice(round % nodes.length);
        // The later losses hit nodes that are starting.
        for (let loss = 0; loss < 3; loss++) {
          for (const node of victims) world.kill(node);
          for (const node of victims) simulation.start(node);
          await world.scheduler.sleep(random.exponential(100));
        }
      }
      await simulation.settle();
      await simulation.check();
      await simulation.until('the first consumer gets everything', hasAll);
    });
    expect(faults).toEqual([]);
    const starts = recovered.mock.results.flatMap(({ value }) => value as broker.NodeStorage['recovered']);
    const inPieces = starts.filter(({ unread }) => unread !== undefined);
    // The meta shard and three partitions, with and without an image.
    expect(new Set(inPieces.map(({ shard }) => shard)).size).toBe(4);
    expect(new Set(inPieces.map(({ image }) => image === null)).size).toBe(2);
  },
);
