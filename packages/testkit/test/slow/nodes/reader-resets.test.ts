import { Cluster } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { clientPorts } from '../../../src/nodes/cut-transport.ts';
import { NodeSimulation } from '../../../src/nodes/node-simulation.ts';
import { Random } from '../../../src/simulation/random.ts';
import { readEvents } from '../../support/read-events.ts';

const NODES = [1, 2, 3] as [NodeId, NodeId, NodeId];

test('a fail-over resets no reader, and a recovery only those whose messages it loses', async () => {
  const simulation = new NodeSimulation(1, 0);
  const { world, clients } = simulation;
  const [survivor, ...lostNodes] = NODES;
  const faults = await simulation.run(async () => {
    await clients.stop();
    const cluster = new Cluster({ ...clientPorts(world, NODES, new Random('readers')), quiet: true });
    const topic = 'pages';
    await cluster.admin.topics.create({ name: topic, partitions: 1 });
    const send = async (group: string, ...values: string[]) => {
      await cluster.producer().send(
        topic,
        values.map((value) => ({ group, value })),
      );
      await world.scheduler.sleep(3_000);
    };
    const follow = (scope: object) => readEvents(cluster, { topic, ...scope });
    const readers = [{ group: 'kept' }, { group: 'cut' }, { partition: 0 }].map(follow);
    // New reads of a group go to any node, so some of these ask a remote leader.
    const ofDeleted = Array.from({ length: 6 }, () => follow({ group: 'gone' }));
    await send('gone', 'x');
    await cluster.admin.groups.delete(topic, 'gone');
    await send('kept', 'a');
    for (const { events } of ofDeleted) expect(events).toEqual(['x', 'reset deleted']);
    await send('cut', 'b');
    for (const node of lostNodes) {
      world.kill(node);
      await world.scheduler.sleep(3_000);
      simulation.start(node);
      await world.scheduler.sleep(3_000);
    }
    world.kill(survivor);
    await send('cut', 'lost');
    const after = readers[1]?.position;
    for (const node of lostNodes) world.kill(node);
    simulation.start(survivor, '--without-majority');
    await world.scheduler.sleep(5_000);
    await world.call(({ meta }, end) => meta.nodes.recover({ lostNodes, acceptDataLoss: true }, end));
    await send('cut', 'c', 'd');
    readers.push(follow({ group: 'cut', after }));
    await send('kept', 'e');
    expect(readers.map(({ events }) => events.join())).toEqual([
      'a,e',
      'b,lost,reset replaced,b,c,d',
      'x,a,b,lost,reset replaced,a,b,c,d,e',
      'reset replaced,b,c,d',
    ]);
    for (const { events } of ofDeleted) expect(events).toEqual(['x', 'reset deleted']);
    cluster.close();
  });
  expect(faults).toEqual([]);
});
