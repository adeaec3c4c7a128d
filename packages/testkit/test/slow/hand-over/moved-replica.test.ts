import type { NodeId } from '@seriatim/multiraft';
import { expect, it } from 'vitest';
import { Random } from '../../../src/simulation/random.ts';
import { HandlingRecord, throwUnlessDone } from '../../hand-over/handling-record.ts';
import { NAMES, withWorkScene } from '../work/simulated-worker.ts';

const GROUPS = 100;
const ROUNDS = 20;
/** Lets the cluster keep three nodes. */
const SPARE_NODE = 4 as NodeId;

it('a consumer does not notice that the only replica of its partition moves', () =>
  withWorkScene({}, async ({ cluster, simulation, node, sleep, until }) => {
    const { nodes, subscriptions, topics } = cluster.admin;
    simulation.start(SPARE_NODE);
    await simulation.add(SPARE_NODE);
    await simulation.settle();
    const topic = 'single';
    await topics.create({ name: topic, partitions: 1, replicas: 1 });
    const retries = { maxDeliveries: 100, backoff: 5, backoffMax: 5 };
    await subscriptions.create({ topic, name: NAMES.subscription, ...retries });
    const places = (): string =>
      `${node(1)
        .state.topic(topic)
        ?.partitions[0]?.replicas.map((replica) => replica.node)}`;
    await until(() => node(1).state.topic(topic) !== undefined);
    const home = Number(places());
    const random = new Random('moved replica');
    const record = new HandlingRecord(() => simulation.world.scheduler.now, random, 0.5);
    const producer = cluster.producer();
    const sends = Array.from({ length: GROUPS * ROUNDS }, (_, at) =>
      producer.send(topic, { group: `g${at % GROUPS}`, value: `${1 + Math.floor(at / GROUPS)}` }),
    );
    await Promise.all(sends);
    const consumer = cluster.consumer({ ...NAMES, topic });
    record.watch(consumer);
    const running = consumer.run(
      async ({ group, value, attempt }) => {
        record.begin(group, Number(value), attempt);
        await sleep(random.exponential(50));
        throwUnlessDone(record.end(group, Number(value)));
      },
      { concurrency: GROUPS },
    );
    await nodes.drain(home);
    await until(() => record.counts.done === sends.length);
    await consumer.close();
    await running;
    expect(places().split(',')).not.toContain(`${home}`);
    expect(record.violations).toEqual([]);
  }));
