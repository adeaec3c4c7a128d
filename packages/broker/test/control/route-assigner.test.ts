import { RefusalError } from '@seriatim/protocol';
import { beforeEach, describe, expect, test } from 'vitest';
import { ManualClock, REAL_TURNS, settle } from '../../../testkit/test/support/manual-clock.ts';
import { routeOf, type TopicId } from '../../src/contracts/cluster.ts';
import { Fitness } from '../../src/contracts/fitness.ts';
import type { FindSleeping, PlacedGroup } from '../../src/contracts/sleep.ts';
import { MetaClient } from '../../src/control/client.ts';
import { MetaLeader } from '../../src/control/meta-leader.ts';
import { RouteAssigner, type RouteAssignerOptions } from '../../src/control/route-assigner.ts';
import { decodeCommand, groupColumns } from '../../src/meta/command-codec.ts';
import { FEATURE_LEVEL } from '../../src/meta/levels.ts';
import { FakeLeaders, FakeMetaShard, FakeNetwork, registerNodes, topicCommand, utf8 } from '../meta/fakes.ts';

let clock: ManualClock;
let meta: FakeMetaShard;
let topic: TopicId;
let assigner: RouteAssigner;
let sent: number[];

function newAssigner(limits: Partial<RouteAssignerOptions> = {}): RouteAssigner {
  const client = new MetaClient({
    processToken: crypto.randomUUID(),
    node: 1 as never,
    clock,
    fitness: new Fitness(clock),
    leader: new MetaLeader(meta.state(1), new FakeLeaders()),
    state: meta.state(1),
    shard: () => meta.shard(1),
    calls: new FakeNetwork().callsOf(1),
  });
  return new RouteAssigner({
    clock,
    state: meta.state(1),
    awakeGroups: {
      prepareRefusal: async () => {},
      refusal: () => new RefusalError('TOO_MANY_GROUPS', 'the topic is full'),
    },
    findSleeping: () => Promise.reject(new Error('no group sleeps')),
    submit: (command, deadline, proposing) => {
      if (command.type === 'assignRoutes') {
        sent.push(command.topics.reduce((sum, { ends }) => sum + ends.length, 0));
      }
      return client.submit(command, deadline, proposing);
    },
    ...limits,
  });
}

beforeEach(() => {
  clock = new ManualClock(REAL_TURNS);
  meta = new FakeMetaShard(1);
  registerNodes(meta, 3);
  meta.apply(topicCommand('orders', 4, 3, 100));
  topic = meta.state(1).topic('orders')?.id as TopicId;
  meta.lead(1);
  sent = [];
  assigner = newAssigner();
});

const names = (from: number, to: number): Uint8Array[] =>
  Array.from({ length: to - from }, (_, at) => utf8(`g${from + at}`));
const assign = (groups: readonly Uint8Array[], milliseconds = 1_000): Promise<unknown> =>
  assigner.assign(topic, groups, clock.now() + milliseconds).catch((error: unknown) => error);

describe('a route that is only proposed', () => {
  let told: string[];
  const listen = (group: string, milliseconds = 1_000): Promise<unknown> =>
    assigner
      .assign(topic, [utf8(group)], clock.now() + milliseconds, ({ epoch }) => told.push(`${group} ${epoch}`))
      .catch((error: unknown) => error);

  beforeEach(() => {
    registerNodes(meta, 3, FEATURE_LEVEL);
    meta.apply({ type: 'raiseFeatureLevel', level: FEATURE_LEVEL });
    assigner = newAssigner({ leadsAll: () => true });
    told = [];
  });

  test('is told before its commit, and only once if the command is repeated', async () => {
    const epoch = meta.log.length + 1;
    meta.held = true;
    const assigned = listen('a');
    await settle();
    expect(told).toEqual([`a ${epoch}`]);
    meta.lead(1);
    await clock.pass(100);
    await assigned;
    expect([told.length, meta.state(1).routeCount(topic)]).toEqual([1, 1]);
  });

  test('is not told to calls that share a command, so that neither overtakes the other', async () => {
    await Promise.all([listen('a'), listen('a')]);
    expect([told, meta.state(1).routeCount(topic)]).toEqual([[], 1]);
  });

  test('is not told by a node that leads only a part of the topic', async () => {
    assigner = newAssigner();
    await listen('a');
    expect([told, meta.state(1).routeCount(topic)]).toEqual([[], 1]);
  });
});

describe('route assigner', () => {
  test('puts the groups of one turn into one command, each once', async () => {
    await Promise.all([assign(names(0, 5)), assign(names(3, 8)), assign([utf8('g4'), utf8('g4')])]);
    expect(sent).toEqual([8]);
    expect(meta.state(1).routeCount(topic)).toBe(8);
  });

  test('gathers what comes while a command is in flight for the next one', async () => {
    meta.held = true;
    const first = assign(names(0, 1));
    await settle();
    const more = [assign(names(1, 3)), assign(names(2, 6)), assign(names(0, 1))];
    await settle();
    expect(sent).toEqual([1]);
    meta.held = false;
    meta.commit();
    await Promise.all([first, ...more]);
    expect(sent).toEqual([1, 5]);
  });

  test('asks nothing for groups that have a route', async () => {
    await assign(names(0, 3));
    await assign(names(0, 3));
    expect(sent).toEqual([3]);
  });

  test('carries several topics in one command', async () => {
    meta.apply(topicCommand('other', 1, 1));
    const other = meta.state(1).topic('other')?.id as TopicId;
    await Promise.all([assign(names(0, 2)), assigner.assign(other, names(0, 3), clock.now() + 100)]);
    expect(sent).toEqual([5]);
    expect(meta.state(1).routeCount(other)).toBe(3);
  });

  test('cuts commands at their limits', async () => {
    assigner = newAssigner({ commandGroupsMax: 4 });
    await assign(names(0, 10));
    expect(sent).toEqual([4, 4, 2]);
    assigner = newAssigner({ commandBytesMax: 9 });
    await assign(names(20, 24));
    expect(sent.slice(3)).toEqual([3, 1]);
  });

  test('answers OVERLOADED above its own limit, and others go on', async () => {
    assigner = newAssigner({ waitingGroupsMax: 4 });
    const [taken, refused] = await Promise.all([assign(names(0, 3)), assign(names(3, 6))]);
    expect(taken).toBeUndefined();
    expect(refused).toMatchObject({ code: 'OVERLOADED', outcome: 'not-applied' });
    expect(await assign(names(3, 6))).toBeUndefined();
  });

  test('gives no route to a new group of a full topic', async () => {
    expect(await assign(names(0, 99))).toBeUndefined();
    expect(await assign(names(98, 102))).toBeUndefined();
    const view = meta.state(1);
    const hasRoute = (name: Uint8Array): boolean => view.findRoute(topic, name, 0, name.length) >= 0;
    expect(names(98, 102).map(hasRoute)).toEqual([true, true, false, false]);
  });

  test('answers UNKNOWN_TOPIC when the topic is gone', async () => {
    meta.apply({ type: 'deleteTopic', name: 'orders', token: 'd', time: 1 });
    expect(await assign(names(5, 10))).toMatchObject({ code: 'UNKNOWN_TOPIC' });
  });

  test('without a meta leader each caller is answered by its own deadline: nothing was applied', async () => {
    meta.lead(0);
    const short = assign(names(0, 1), 100);
    const long = assign(names(1, 2), 400);
    await clock.pass(100);
    expect(await short).toBeInstanceOf(RefusalError);
    expect(await short).toMatchObject({ outcome: 'not-applied' });
    meta.lead(1);
    await clock.pass(100);
    expect(await long).toBeUndefined();
    expect(meta.state(1).routeCount(topic)).toBe(2);
  });

  test('a request that joins a command under way has its own time', async () => {
    meta.lead(0);
    const first = assign(names(0, 1), 100);
    await clock.pass(50);
    const joined = assign(names(0, 1), 400);
    await clock.pass(100);
    expect(await first).toMatchObject({ outcome: 'not-applied' });
    meta.lead(1);
    await clock.pass(100);
    expect(await joined).toBeUndefined();
    expect(meta.state(1).routeCount(topic)).toBe(1);
  });

  test('after a failed command the same groups can be assigned', async () => {
    meta.lead(0);
    const failed = assign(names(0, 2), 100);
    await clock.pass(120);
    expect(await failed).toMatchObject({ outcome: 'not-applied' });
    meta.lead(1);
    expect(await assign(names(0, 2))).toBeUndefined();
  });

  test('never gives a group two epochs, whatever is asked at once', async () => {
    const asked = Array.from({ length: 30 }, (_, at) => assign(names(at, at + 10)));
    await Promise.all(asked);
    const assigned = meta.log
      .map(({ data }) => decodeCommand(data))
      .flatMap((command) => (command.type === 'assignRoutes' ? command.topics : []));
    expect(assigned.reduce((sum, { ends }) => sum + ends.length, 0)).toBe(39);
    expect(meta.state(1).routeCount(topic)).toBe(39);
  });
});

describe('new groups of one command', () => {
  /** Gives how many of `groups` each of four partitions gets. The partitions have `load` each. */
  async function place({ groups = 8, load = 400, leadsAll = true, before = () => {} }) {
    meta = new FakeMetaShard(1);
    registerNodes(meta, 3);
    meta.apply({ type: 'raiseFeatureLevel', level: FEATURE_LEVEL });
    meta.apply(topicCommand('orders', 4, 3));
    topic = meta.state(1).topic('orders')?.id as TopicId;
    meta.apply({ type: 'assignRoutes', topics: [groupColumns(topic, names(1_000, 1_000 + 4 * load))] });
    before();
    meta.lead(1);
    assigner = newAssigner({ leadsAll: () => leadsAll });
    await assign(names(0, groups));
    return meta
      .state(1)
      .loads(topic)
      .map((now) => now - load);
  }

  test('share the least loaded partition if this node leads the whole topic', async () => {
    expect(await place({})).toEqual([8, 0, 0, 0]);
    for (const from of [10, 20, 30]) await assign(names(from, from + 5));
    await assign(names(40, 44));
    expect(meta.state(1).loads(topic)).toEqual([408, 409, 405, 405]);
  });

  test('leave a pinned group in its partition', async () => {
    const before = () => void meta.apply({ type: 'pinGroup', topic, group: 'g3', partition: 2 });
    expect(await place({ before })).toEqual([7, 0, 1, 0]);
  });

  test.each([
    ['they would add more than 2 percent', { load: 399 }, 2],
    ['they are more than 32', { groups: 36, load: 2_000 }, 9],
    ['other nodes lead partitions', { leadsAll: false }, 2],
  ])('are spread if %s', async (_name, options, each) => {
    expect(await place(options)).toEqual([each, each, each, each]);
  });
});

describe('route assigner with sleeping groups', () => {
  const sleepers = new Map<string, Omit<PlacedGroup, 'at'>>();
  const route = (group: string) => routeOf(meta.state(1), topic, group);
  const findSleeping: FindSleeping = async (_topic, asked) =>
    asked.flatMap((name, at) => {
      const found = sleepers.get(`${Buffer.from(name)}`);
      return found === undefined ? [] : { ...found, at };
    });

  /** Returns the route that the group had. */
  function sleep(group: string): unknown {
    const { partition, epoch } = route(group) ?? expect.fail(`${group} has no route`);
    sleepers.set(group, {
      partition,
      routeEpoch: epoch,
      index: 9,
      lastSequence: 1,
      lastOffset: 0,
      lastTimestamp: 1,
    });
    const topics = [groupColumns(topic, [utf8(group)])];
    meta.apply({ type: 'sleepRoutes', topics, epochs: [epoch], partition, sleepIndex: 9 });
    return { partition, epoch };
  }

  beforeEach(async () => {
    sleepers.clear();
    assigner = newAssigner({ findSleeping });
    await assign(names(0, 4));
  });

  test('gives old routes back in a command that several requests share', async () => {
    const old = ['g2', 'g3'].map(sleep);
    await Promise.all([assign(names(3, 6)), assign(names(0, 3))]);
    expect(['g2', 'g3'].map(route)).toEqual(old);
    expect(sent).toEqual([4, 4]);
  });

  test('wakes only groups that exist', async () => {
    const old = sleep('g1');
    await assigner.wake(topic, ['g0', 'nobody', 'g1'], clock.now() + 1_000);
    expect(['nobody', 'g1'].map(route)).toEqual([undefined, old]);
  });

  test('searches again if a group began and went to sleep during the search', async () => {
    sleep('g0');
    let old: unknown;
    const slow = newAssigner({
      findSleeping: async (...question) => {
        if (old !== undefined) return findSleeping(...question);
        await assign(names(9, 10));
        old = sleep('g9');
        return [];
      },
    });
    await slow.assign(topic, names(9, 10), clock.now() + 1_000);
    expect(route('g9')).toEqual(old);
  });

  test('assigns nothing if the search fails', async () => {
    sleep('g0');
    assigner = newAssigner({
      findSleeping: () => Promise.reject(new RefusalError('NOT_READY', 'no replica')),
    });
    expect(await assign(names(0, 1))).toMatchObject({ code: 'NOT_READY' });
    expect(route('g0')).toBeUndefined();
  });

  test('waits a limited time for room in a full topic', async () => {
    const old = sleep('g0');
    await assign(names(4, 101));
    const refused = assigner.wake(topic, ['g0'], clock.now() + 200).catch((error: unknown) => error);
    await clock.pass(200);
    expect(await refused).toMatchObject({ code: 'TOO_MANY_GROUPS' });
    sleep('g2');
    await assign(names(101, 102));
    const waiting = assign(names(0, 1));
    await clock.pass(100);
    sleep('g1');
    await clock.pass(50);
    await waiting;
    expect(route('g0')).toEqual(old);
  });
});
