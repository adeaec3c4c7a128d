import { expect, it } from 'vitest';
import { ClusterConnection } from '../../../src/connection/cluster-connection.ts';
import { type ProducerSettings, producerOptionsOf } from '../../../src/producer/producer-config.ts';
import { ProducerCore, receiptsOf } from '../../../src/producer/producer-core.ts';
import { QUIET_TOPICS_MAX } from '../../../src/producer/producer-lanes.ts';
import { failure } from '../../producer/producer-setup.ts';
import { FakeBroker } from '../../support/fake-broker.ts';
import { FakeTransport, type Fate } from '../../support/fake-transport.ts';
import { TestClock } from '../../support/test-clock.ts';

const MANY = 100_000;

function setUp(settings: ProducerSettings = {}) {
  const clock = new TestClock();
  const broker = new FakeBroker(['n:1']);
  broker.createTopic('t', 1);
  const transport = new FakeTransport(broker, clock);
  const options = { endpoints: ['n:1'], transport, clock, quiet: true, ...settings };
  const { config, connection } = producerOptionsOf(options);
  const cluster = new ClusterConnection(connection);
  Object.assign(clock, { background: clock.schedule });
  const producer = new ProducerCore(cluster, config, false);
  const topic = producer.loop.lanes.topic('t');
  const send = (group: string, limit = {}, to = 't') =>
    clock.until(producer.send({ topic: to, messages: [{ group, value: 'x' }], options: limit }, receiptsOf));
  const addLanes = (count: number, prefix = 'g') => {
    for (let index = 0; index < count; index++) topic.lane(`${prefix}${index}`);
  };
  const passMinutes = async (minutes: number) => {
    for (let minute = 0; minute < minutes; minute++) await clock.pass(60_000);
  };
  return { broker, transport, producer, lanes: topic.lanes, send, addLanes, passMinutes };
}

it.each([
  ['without a name', {}, MANY, 2],
  ['with a name', { producerName: 'p' }, 1, 0],
  ['that is not idempotent', { idempotent: false }, 1, 0],
])('a producer %s forgets idle groups, and can continue them', async (_name, settings, count, ids) => {
  const { broker, lanes, send, addLanes, passMinutes } = setUp(settings);
  await send('idle');
  await send('active');
  addLanes(count);
  await passMinutes(15);
  expect(lanes.size).toBe(count + 2);
  await send('active');
  await passMinutes(6);
  expect(lanes.size).toBe(1);
  // The same bytes as the first message: with its id and sequence they would count as a retry.
  expect(await send('idle')).toMatchObject([{ sequence: 2, duplicate: false }]);
  expect(await send('active')).toMatchObject([{ sequence: 3, duplicate: false }]);
  expect(broker.initProducerCalls).toBe(ids);
});

it.each([
  ['few groups are idle', MANY - 2, 0],
  ['most groups are active', MANY, MANY + 2],
])('keeps its id and its groups if %s', async (_name, idle, active) => {
  const { broker, lanes, send, addLanes, passMinutes } = setUp();
  await send('a');
  addLanes(idle);
  await passMinutes(15);
  addLanes(active, 'active');
  await passMinutes(6);
  expect([broker.initProducerCalls, lanes.size]).toEqual([1, idle + active + 1]);
});

it('keeps its groups and goes on sending until it gets a new id', async () => {
  const { broker, lanes, send, addLanes, passMinutes } = setUp();
  await send('a');
  addLanes(MANY);
  const { initProducer } = broker;
  broker.initProducer = () => {
    throw new Error('no id');
  };
  await passMinutes(21);
  expect(await send('a')).toMatchObject([{ sequence: 2, duplicate: false }]);
  broker.initProducer = initProducer;
  await passMinutes(10);
  expect(lanes.size).toBe(1);
});

it('keeps the id of a group if its failed message can still arrive', async () => {
  const { broker, transport, lanes, send, addLanes, passMinutes } = setUp();
  const fates: Fate[] = ['late'];
  transport.fate = () => fates.shift() ?? 'ok';
  await failure(send('a', { timeout: 5_000 }));
  addLanes(MANY);
  await passMinutes(21);
  expect([broker.initProducerCalls, lanes.size]).toEqual([2, 1]);
  expect(lanes.get('a')?.identity?.producerId).toBe(1);
});

it('keeps a halted group until it is resumed', async () => {
  const { broker, producer, lanes, send, passMinutes } = setUp({ producerName: 'p' });
  broker.groupsMax = 0;
  await failure(send('a'));
  await passMinutes(21);
  expect(producer.resumeGroup('t', 'a')).toBe(true);
  await passMinutes(21);
  expect(lanes.size).toBe(0);
});

it('asks for no id after it is closed', async () => {
  const { broker, producer, send, addLanes, passMinutes } = setUp();
  await send('a');
  addLanes(MANY);
  producer.abort();
  await passMinutes(21);
  expect(broker.initProducerCalls).toBe(1);
});

it('neither visits nor keeps all topics that it has used, and can continue them', async () => {
  const { broker, producer, send, passMinutes } = setUp({ producerName: 'p' });
  const { active, topics } = producer.loop.lanes;
  await send('a');
  for (let index = 0; index < 3 * QUIET_TOPICS_MAX; index++) {
    broker.createTopic(`t${index}`, 1);
    await send('a', {}, `t${index}`);
  }
  expect(active.size).toBeLessThanOrEqual(QUIET_TOPICS_MAX);
  expect(await send('a')).toMatchObject([{ sequence: 2, duplicate: false }]);
  await passMinutes(21);
  expect([topics.size, topics.has('t')]).toEqual([QUIET_TOPICS_MAX, false]);
  expect(await send('a')).toMatchObject([{ sequence: 3, duplicate: false }]);
});

it('a topic that was quiet does not wait for the whole backlog of another one', async () => {
  const { broker, producer, send } = setUp({ requestsPerNodeMax: 1, requestBytesTarget: 1024 });
  await send('a');
  for (let index = 0; index < QUIET_TOPICS_MAX; index++) {
    broker.createTopic(`t${index}`, 1);
    await send('a', {}, `t${index}`);
  }
  const stored: string[] = [];
  const store = (topic: string, group: string) =>
    producer
      .send({ topic, messages: [{ group, value: 'x'.repeat(1024) }], options: {} }, receiptsOf)
      .then(() => stored.push(topic));
  const sends = [...Array.from({ length: 50 }, (_, index) => store('t0', `g${index}`)), store('t', 'a')];
  await send('last', {}, 't0');
  await send('a');
  await Promise.all(sends);
  expect(stored.indexOf('t')).toBeLessThan(5);
});
