/** An explanation says what keeps a group in memory, and the group then does as it says. */
import type { NewTopic } from '@seriatim/client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../src/index.ts';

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
      await admin.topics.alter('t', { groupTtlMs: 1_000, cleanupIntervalMs: 5_000 });
      await broker.advance(LONG_ENOUGH);
    },
    isAsleep: async () => (await admin.routes.get('t', 'g')).asleep,
  };
}

type Scene = Awaited<ReturnType<typeof setUp>>;

const KEEPERS: Readonly<Record<string, (scene: Scene) => Promise<unknown>>> = {
  progress: ({ admin }) => admin.subscriptions.pause('t', 's', { group: 'g' }),
  timers: ({ producer }) =>
    producer.send('t', { group: 'g', value: '2', timers: { later: { after: '1d', value: 'x' } } }),
  state: ({ admin }) => admin.subscriptions.setState('t', 's', 'g', 'kept'),
};

describe('the explanation of a group', () => {
  it('says that nothing keeps it, before and after it has gone to sleep', async () => {
    const { cleanUp, isAsleep, memory } = await setUp();
    const free = { keptBy: '', why: expect.stringContaining('It can sleep') };
    expect(await memory()).toEqual(free);
    await cleanUp();
    expect(await isAsleep()).toBe(true);
    expect(await memory()).toEqual(free);
  });

  it.each(Object.entries(KEEPERS))(
    'names the reason "%s", for which it stays awake',
    async (keptBy, keep) => {
      const scene = await setUp();
      await keep(scene);
      await scene.cleanUp();
      expect(await scene.isAsleep()).toBe(false);
      expect((await scene.memory())?.keptBy).toBe(keptBy);
    },
  );

  it('says that it has moved', async () => {
    const { admin, memory } = await setUp();
    const { partition } = await admin.routes.get('t', 'g');
    await admin.routes.move('t', ['g'], 1 - partition);
    expect((await memory())?.keptBy).toBe('moved');
  });

  it('says that it can end when retention has removed its messages', async () => {
    const { broker, cleanUp, memory } = await setUp({ retentionMs: 1_000 });
    await broker.advance(LONG_ENOUGH);
    expect(await memory()).toEqual({ keptBy: '', why: expect.stringContaining('It can end') });
    await cleanUp();
    await expect(memory()).rejects.toMatchObject({ code: 'UNKNOWN_GROUP' });
  });
});
