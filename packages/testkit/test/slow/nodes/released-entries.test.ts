import * as broker from '@seriatim/broker/internal';
import { Cluster } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import { expect, onTestFinished, test, vi } from 'vitest';
import { clientPorts } from '../../../src/nodes/cut-transport.ts';
import { SimulatedCluster } from '../../../src/nodes/simulated-cluster.ts';
import { Random } from '../../../src/simulation/random.ts';

const NODE = 1 as NodeId;

test('a running node does not keep the entries that its start has replayed', async () => {
  const recovered = vi.spyOn(broker.NodeStorage.prototype, 'recovered', 'get');
  onTestFinished(() => recovered.mockRestore());
  const random = new Random('released entries');
  const world = new SimulatedCluster(random.fork('world'));
  world.start(NODE, [NODE]);
  const work = async (): Promise<void> => {
    await world.scheduler.sleep(5_000);
    const cluster = new Cluster({ ...clientPorts(world, [NODE], random.fork('client')), quiet: true });
    await cluster.admin.topics.create({ name: 't', partitions: 1 });
    const send = () => cluster.producer().send('t', { group: 'g', value: 'x' });
    await send();
    world.kill(NODE);
    world.start(NODE, [NODE]);
    await world.scheduler.sleep(5_000);
    expect(await send()).toMatchObject({ sequence: 2 });
  };
  await world.scheduler.finish(work(), 120_000);
  expect(recovered.mock.results.at(-1)?.value).toMatchObject([{ entries: [] }, { entries: [] }]);
  expect(world.faults).toEqual([]);
});
