/** Emits that their target refuses for long, on a whole node with default limits. */
import { expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../../src/index.ts';
import { keepAwake } from './keep-awake.ts';

/** A timer that is due within a minute keeps its group awake. */
const AWAKE = { keep: { after: '55s', value: 'x' } } as const;

/** Each message of the topic `t` lists the emits of its step, as `topic/group`. */
async function setUp(healthy = {}, value: string | Buffer = 'x') {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  const { admin } = cluster;
  const producer = cluster.producer();
  await admin.topics.create({ name: 'full', partitions: 1, groupsMax: 1 });
  await admin.topics.create({ name: 'healthy', partitions: 1, ...healthy });
  await admin.topics.create({ name: 't', partitions: 1 });
  await admin.subscriptions.create({ topic: 't', name: 's', steps: true, emitsTo: ['full', 'healthy', 't'] });
  await producer.send('full', { group: 'only', value: 'x' });
  await keepAwake(cluster, 'full', 'only');
  const handled: string[] = [];
  const consumer = cluster.consumer({ topic: 't', subscription: 's', steps: true });
  const running = consumer.run((message, step) => {
    handled.push(message.group);
    for (const [topic = '', group = ''] of `${message.value}`.split(' ').map((one) => one.split('/')))
      step.emit(topic, { group, value: topic === 'full' ? value : 'x' });
  });
  running.catch(() => {});
  return {
    broker,
    admin,
    producer,
    handled,
    stop: () => consumer.close(),
    send: async (...messages: [group: string, value: string][]) => {
      await producer.send(
        't',
        messages.map(([group, value]) => ({ group, value })),
      );
      await broker.advance('200ms');
    },
    unsent: async () => (await admin.subscriptions.get('t', 's')).partitions[0]?.unsent,
    groupsOf: async (topic: string) => (await broker.messages(topic)).map(({ group }) => group),
    doctor: async () => {
      // The node keeps an overview for a moment.
      await broker.advance('1s');
      const { findings } = await admin.cluster.overview();
      return findings
        .filter(({ runbook }) => runbook === 20)
        .map(({ problem, advice }) => `${problem} ${advice}`);
    },
    makeRoom: () => admin.topics.alter('full', { groupsMax: 100 }).then(() => broker.advance('3s')),
  };
}

const many = (count: number, make: (at: number) => [string, string]) =>
  Array.from({ length: count }, (_, at) => make(at));

it('counts only the stuck emit as unsent, and lets the targets of later ones sleep', async () => {
  const { broker, producer, send, unsent, groupsOf, makeRoom } = await setUp({
    groupsMax: 20,
    groupTtl: '2s',
    cleanupInterval: '1s',
  });
  await send(['bad', 'full/bad']);
  await send(...many(20, (at) => [`good-${at}`, `healthy/good-${at} full/only`]));
  expect([await unsent(), (await groupsOf('healthy')).length]).toEqual([1, 20]);
  await broker.advance('20s');
  await producer.send('healthy', { group: 'new', value: 'x' });
  await broker.restart();
  await broker.advance('20s');
  await makeRoom();
  expect(await groupsOf('full')).toEqual(['bad', ...Array(21).fill('only')]);
  expect([await unsent(), (await groupsOf('healthy')).length]).toEqual([0, 21]);
});

it('holds up only the group that has 36 MB stuck, also in the first seconds', async () => {
  const { send, unsent, handled, groupsOf, makeRoom } = await setUp({}, Buffer.alloc(900_000));
  await send(...many(40, () => ['bad', 'full/another']));
  expect(await unsent()).toBeGreaterThanOrEqual(37);
  const before = handled.length;
  await send(['bad', 'healthy/late'], ...many(20, (at) => [`good-${at % 4}`, 'healthy/good']));
  expect(handled.slice(before)).not.toContain('bad');
  expect(await groupsOf('healthy')).toEqual(Array(20).fill('good'));
  await makeRoom();
  expect([(await groupsOf('full')).length, (await groupsOf('healthy')).at(-1)]).toEqual([41, 'late']);
});

it('finishes a fan-out to more groups than the target keeps awake', async () => {
  const { broker, send, groupsOf } = await setUp({ groupsMax: 100 });
  const users = Array.from({ length: 150 }, (_, at) => `user-${at}`);
  await send(['g', users.map((user) => `healthy/${user}`).join(' ')]);
  await broker.advance('40s');
  expect((await groupsOf('healthy')).sort()).toEqual(users.sort());
});

it('gives a group no message after 15 s with a stuck emit, and says why', async () => {
  const { admin, broker, send, handled, doctor, makeRoom } = await setUp();
  await send(['bad', 'full/bad']);
  await broker.advance('15s');
  await send(['bad', 'healthy/bad'], ['good', 'healthy/good']);
  expect(handled).toEqual(['bad', 'good']);
  expect((await admin.groups.get('t', 's', 'bad')).next).toMatch(
    /no further message until group "bad" of topic "full".*TOO_MANY_GROUPS/,
  );
  expect(await doctor()).toEqual([expect.stringMatching(/s of t has tried .* "bad" of full .* outbox/)]);
  await makeRoom();
  expect([handled, await doctor()]).toEqual([['bad', 'good', 'bad'], []]);
});

it('frees the name of a deleted source at once, reports its emit, and still sends it', async () => {
  const { admin, broker, send, groupsOf, doctor, makeRoom } = await setUp();
  await send(['ann', 'full/bob full/only']);
  const reports: unknown[] = [];
  await admin.topics.delete('t', { onUnsentEmits: (report) => reports.push(report) });
  expect(reports).toEqual([{ unsentEmits: 1, uncountedPartitions: 0 }]);
  expect((await admin.topics.list()).map(({ name }) => name)).toEqual(['full', 'healthy']);
  await admin.topics.create({ name: 't', partitions: 1 });
  await broker.restart();
  await broker.advance('30s');
  expect(await doctor()).toEqual([
    expect.stringMatching(/deleted topic t still has 1 unsent emit.*discard-emits t$/),
  ]);
  await makeRoom();
  expect([await groupsOf('full'), await groupsOf('t'), await doctor()]).toEqual([
    ['bob', 'only', 'only'],
    [],
    [],
  ]);
  expect((await admin.operations.list()).filter(({ endedMs }) => endedMs === 0)).toEqual([]);
});

it('still sends the outbox of a deleted subscription after its topic is deleted', async () => {
  const { admin, broker, send, stop, groupsOf, doctor, makeRoom } = await setUp();
  await send(['ann', 'full/bob']);
  await stop();
  await admin.subscriptions.delete('t', 's');
  await broker.advance('15s');
  expect(await doctor()).toEqual([expect.stringContaining('a deleted subscription of t has tried')]);
  await admin.topics.delete('t');
  await makeRoom();
  expect(await groupsOf('full')).toEqual(['bob', 'only']);
});

it.each(['with the deletion', 'by a second deletion', 'later'])(
  'discards the emits of a source %s',
  async (when) => {
    const { admin, send, groupsOf, doctor, makeRoom } = await setUp();
    await send(['ann', 'full/bob']);
    await admin.topics.delete('t', { discardEmits: when === 'with the deletion' });
    if (when === 'by a second deletion') await admin.topics.delete('t', { discardEmits: true });
    await admin.topics.create({ name: 't', partitions: 1 });
    if (when === 'later') await admin.topics.discardEmits('t');
    expect(await doctor()).toEqual([]);
    await makeRoom();
    expect([await groupsOf('full'), await groupsOf('t')]).toEqual([['only'], []]);
  },
);

it('gives up the emits to a deleted target, so its successor gets only new ones', async () => {
  const { admin, broker, send, unsent, handled, groupsOf, doctor } = await setUp();
  await send(['ann', 'full/bob']);
  await broker.advance('20s');
  await admin.subscriptions.alter('t', 's', { emitsTo: ['healthy'] });
  await admin.topics.delete('full');
  await admin.topics.create({ name: 'full', partitions: 1 });
  await broker.advance('3s');
  await send(['ann', 'healthy/ann']);
  expect([await unsent(), await groupsOf('full'), await doctor()]).toEqual([0, [], []]);
  expect(handled).toEqual(['ann', 'ann']);
});

it('does not wait for the emits of a deleted topic to itself', async () => {
  const { admin, broker, producer, send, unsent, groupsOf } = await setUp();
  await producer.send('t', { group: 'ann', value: 'healthy/x', timers: AWAKE });
  await admin.topics.alter('t', { groupsMax: 1 });
  await send(['ann', 't/bob']);
  expect(await unsent()).toBe(1);
  await admin.topics.delete('t');
  await admin.topics.create({ name: 't', partitions: 1 });
  await broker.advance('3s');
  expect((await admin.operations.list()).filter(({ endedMs }) => endedMs === 0)).toEqual([]);
  expect(await groupsOf('t')).toEqual([]);
});
