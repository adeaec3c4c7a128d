/** An explanation says what keeps a group in memory, and the group then does as it says. */
import type { NewTopic } from '@seriatim/client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../../src/index.ts';

const LONG_ENOUGH = '3m';

/** The topic `t`, whose subscription `s` has settled one message of the group `g`. */
async function setUp(topic: Partial<NewTopic> = {}) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  const { admin } = cluster;
  const producer = cluster.producer();
  await admin.topics.create({ name: 't', partitions: 2, ...topic });
  await admin.subscriptions.create({ topic: 't', name: 's', steps: true });
  const consumer = cluster.consumer({ topic: 't', subscription: 's', steps: true });
  consumer.run(() => {}).catch(() => {});
  await producer.send('t', { group: 'g', value: '1' });
  await broker.advance('5s');
  return {
    broker,
    admin,
    producer,
    memory: async () => (await admin.groups.get('t', 's', 'g')).memory,
    /** Lets idle groups sleep or end soon, and waits for that. */
    cleanUp: async (): Promise<void> => {
      await admin.topics.alter('t', { groupTtl: '1s', cleanupInterval: '5s' });
      await broker.advance(LONG_ENOUGH);
    },
    isAsleep: async () => (await admin.routes.get('t', 'g')).asleep,
  };
}

type Scene = Awaited<ReturnType<typeof setUp>>;

const withTimer = ({ producer }: Scene, after: string) =>
  producer.send('t', { group: 'g', value: '2', timers: { later: { after, value: 'x' } } });

const move = async ({ admin }: Scene) =>
  admin.routes.move('t', ['g'], 1 - (await admin.routes.get('t', 'g')).partition);

const SLEEPERS: Readonly<Record<string, (scene: Scene) => Promise<unknown>>> = {
  'a message': async () => {},
  'a distant timer': (scene) => withTimer(scene, '1d'),
  'a state': ({ admin }) => admin.subscriptions.setState('t', 's', 'g', 'kept'),
  'an earlier stay': move,
};

describe('the explanation of a group', () => {
  it.each(Object.entries(SLEEPERS))(
    'says that %s keeps nothing, before and after the sleep',
    async (_, give) => {
      const scene = await setUp();
      const free = { keptBy: '', why: expect.stringContaining('It can sleep') };
      await give(scene);
      await scene.broker.advance('1s');
      expect(await scene.memory()).toEqual(free);
      await scene.cleanUp();
      expect(await scene.isAsleep()).toBe(true);
      expect(await scene.memory()).toEqual(free);
    },
  );

  it('names the reason "progress", for which it stays awake', async () => {
    const { admin, cleanUp, isAsleep, memory } = await setUp();
    await admin.subscriptions.pause('t', 's', { group: 'g' });
    await cleanUp();
    expect([await isAsleep(), (await memory())?.keptBy]).toEqual([false, 'progress']);
  });

  it('names the reason "timers" while a timer is near', async () => {
    const scene = await setUp({ groupTtl: '1s', cleanupInterval: '5s' });
    await withTimer(scene, '50s');
    await scene.broker.advance('30s');
    expect([await scene.isAsleep(), (await scene.memory())?.keptBy]).toEqual([false, 'timers']);
  });

  it('names the reason "moved" while a subscription has not passed the messages after a move', async () => {
    const scene = await setUp();
    await scene.admin.subscriptions.create({ topic: 't', name: 'behind' });
    await move(scene);
    await scene.producer.send('t', { group: 'g', value: '2' });
    await scene.cleanUp();
    expect((await scene.memory())?.keptBy).toBe('moved');
  });

  it('says that it can end when retention has removed its messages', async () => {
    const { broker, cleanUp, memory } = await setUp({ retention: '1s' });
    await broker.advance(LONG_ENOUGH);
    expect(await memory()).toEqual({ keptBy: '', why: expect.stringContaining('It can end') });
    await cleanUp();
    await expect(memory()).rejects.toMatchObject({ code: 'UNKNOWN_GROUP' });
  });
});
