import { RefusalError } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { describeNodes } from '../../src/connection/node-discovery.ts';
import type { BrokerConnection } from '../../src/contracts/ports.ts';
import { setUp } from '../consumer/consumer-setup.ts';

type Scene = ReturnType<typeof setUp>;

const TOO_OLD = { code: 'UNSUPPORTED', message: expect.stringContaining('upgrade the nodes first') };

const sendWith =
  (options: object) =>
  ({ cluster }: Scene) =>
    cluster.producer(options).send('t', { group: 'g', value: 'v' });

function consumeOne({ consumer, publish }: Scene): Promise<unknown> {
  publish(1, 1);
  return consumer()[Symbol.asyncIterator]().next();
}

describe.each([
  ['a producer', sendWith({})],
  ['a named producer', sendWith({ producerName: 'p' })],
  ['a producer without sequences', sendWith({ idempotent: false })],
  ['a consumer', consumeOne],
])('%s', (_name, use) => {
  function sceneAt(featureLevel: number): Scene {
    const scene = setUp(1);
    Object.assign(scene.broker, { featureLevel });
    return scene;
  }
  const usesOf = ({ broker, subscriptions }: Scene): number =>
    broker.requests.length + broker.openings.length + subscriptions.opens.length;

  it('fails below level 10, and changes nothing', async () => {
    const scene = sceneAt(9);
    await expect(scene.clock.until(use(scene))).rejects.toMatchObject({ ...TOO_OLD, outcome: 'not-applied' });
    expect(usesOf(scene)).toBe(0);
  });

  it('waits for a node that is starting, and works at level 10', async () => {
    const scene = sceneAt(0);
    const used = use(scene);
    await scene.clock.pass(8_000);
    expect(usesOf(scene)).toBe(0);
    scene.broker.featureLevel = 10;
    await scene.clock.until(used);
    expect(usesOf(scene)).toBeGreaterThan(0);
  });
});

it('lets a refused producer send after the upgrade', async () => {
  const { broker, clock, cluster } = setUp(1);
  Object.assign(broker, { featureLevel: 9 });
  const producer = cluster.producer();
  const send = () => clock.until(producer.send('t', { group: 'g', value: 'v' }));
  await expect(send()).rejects.toMatchObject(TOO_OLD);
  broker.featureLevel = 10;
  expect(await send()).toMatchObject({ sequence: 1 });
});

it('describes a cluster of a lower level to its operator', async () => {
  const { broker, clock, cluster } = setUp(1);
  broker.featureLevel = 9;
  expect(await clock.until(cluster.admin.cluster.capabilities())).toMatchObject({ featureLevel: 9 });
  expect((await clock.until(cluster.admin.cluster.get())).nodes).not.toEqual([]);
});

it('gives the same advice if a node refuses the first question of a connection', async () => {
  const call = () => Promise.reject(new RefusalError('INVALID_REQUEST', 'unknown field 1'));
  await expect(describeNodes({ call } as unknown as BrokerConnection)).rejects.toMatchObject(TOO_OLD);
});
