import { Cluster } from '@seriatim/client';
import { expect } from 'vitest';
import { clientPorts } from '../../src/nodes/cut-transport.ts';
import { NodeSimulation } from '../../src/nodes/node-simulation.ts';
import { Random } from '../../src/simulation/random.ts';
import { SimulatedProcess } from '../../src/simulation/simulated-process.ts';

/** Runs a scenario on three whole nodes without other load. `connect` gives it a new client. */
export async function onThreeNodes(
  scenario: (simulation: NodeSimulation, connect: () => Cluster) => Promise<void>,
): Promise<void> {
  const simulation = new NodeSimulation(1, 0);
  const { clients, world } = simulation;
  const random = new Random('client');
  const process = new SimulatedProcess(world.scheduler, 0, 1);
  const connect = () =>
    new Cluster({ ...clientPorts(world, world.processes.keys(), random, process), quiet: true });
  expect(await simulation.run(() => clients.stop().then(() => scenario(simulation, connect)))).toEqual([]);
}
