/** Lists of states on three whole nodes in virtual time, while nodes die and groups move. */
import { Cluster } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { clientPorts } from '../../../src/nodes/cut-transport.ts';
import { SimulatedCluster } from '../../../src/nodes/simulated-cluster.ts';
import { Random } from '../../../src/simulation/random.ts';

const IDS = [1, 2, 3] as NodeId[];
const GROUPS = Array.from({ length: 60 }, (_, at) => `g${at}`);

/** Runs `work` on a cluster in which each group has its name as its state. */
async function withStates(seed: string, work: (scene: ReturnType<typeof sceneOf>) => Promise<void>) {
  const scene = sceneOf(new Random(seed));
  const { world, cluster } = scene;
  const run = async (): Promise<void> => {
    await world.scheduler.sleep(5_000);
    await cluster.admin.topics.create({ name: 't', partitions: 3 });
    await cluster.admin.subscriptions.create({ topic: 't', name: 's', steps: true });
    const consumer = cluster.consumer({ topic: 't', subscription: 's', steps: true });
    for (const name of ['connected', 'disconnected'] as const) consumer.events.on(name, () => {});
    consumer.run(({ group }, step) => step.set(group)).catch(() => {});
    await scene.send(GROUPS);
    while ((await scene.list(1_000)).length < GROUPS.length) await world.scheduler.sleep(100);
    await work(scene);
    consumer.abort();
  };
  await world.scheduler.finish(run(), 900_000);
  expect(world.faults).toEqual([]);
}

function sceneOf(random: Random) {
  const world = new SimulatedCluster(random.fork('world'));
  for (const id of IDS) world.start(id, IDS);
  const cluster = new Cluster({ ...clientPorts(world, IDS, random.fork('client')), quiet: true });
  const producer = cluster.producer();
  const send = (groups: readonly string[]) =>
    Promise.all(groups.map((group) => producer.send('t', { group, value: 'x' })));
  const list = async (limit: number, between = async (_page: number): Promise<unknown> => null) => {
    const found: string[] = [];
    for (let cursor = '', page = 0; ; page++) {
      const request = { topic: 't', name: 's', prefix: '', cursor, limit };
      const { states, nextCursor } = await cluster.retrying('ListStates', {}, (attempt) =>
        attempt.connection.call('ListStates', request, attempt.timeoutMilliseconds),
      );
      for (const { group, state } of states) {
        expect(Buffer.from(state).toString()).toBe(group);
        found.push(group);
      }
      if (nextCursor === '') return found.sort();
      cursor = nextCursor;
      await between(page);
    }
  };
  return { world, cluster, random, send, list };
}

test('each group comes once while nodes die, and groups sleep and wake', () =>
  withStates('kills', async ({ world, cluster, send, list }) => {
    const { routes, topics } = cluster.admin;
    await routes.move('t', GROUPS.slice(0, 20), 1);
    await topics.alter('t', { groupTtl: '1s', cleanupInterval: '5s' });
    while (!(await routes.get('t', 'g59')).asleep) await world.scheduler.sleep(1_000);
    const found = await list(10, async (page) => {
      const node = IDS[page % 3] as NodeId;
      await send(GROUPS.filter((_, at) => at % 6 === page));
      await world.scheduler.sleep(3_000);
      world.kill(node);
      void world.scheduler.sleep(2_000).then(() => world.start(node, IDS));
    });
    expect(found).toEqual(GROUPS.toSorted());
  }));

test.each(['a', 'b', 'c'])('a list beside moves is whole, or fails (seed %s)', (seed) =>
  withStates(seed, async ({ cluster, random, list }) => {
    const move = () => cluster.admin.routes.move('t', GROUPS.slice(0, 10), random.pick([0, 1, 2]));
    let moving: Promise<unknown> = Promise.resolve();
    const found = list(2, async (page) => {
      if (page === 10) moving = move();
    });
    await expect(found).rejects.toMatchObject({ code: 'READ_RESET' });
    await moving;
    // A list of one page waits for the move.
    const [, whole] = await Promise.all([move(), list(1_000)]);
    expect(whole).toEqual(GROUPS.toSorted());
    expect(await list(7)).toEqual(GROUPS.toSorted());
  }),
);
