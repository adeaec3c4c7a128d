import { decodeMessage, type ListParkedGroupsResponse, RefusalError } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { parkedGroups } from '../../../src/api/admin/groups.ts';
import { causeOf } from '../../../src/contracts/causes.ts';
import type { TopicId } from '../../../src/contracts/cluster.ts';
import { definition } from '../../partition/fake-definitions.ts';
import { ACTOR, type FakeAdministration, NO_LEADER, NO_SETTINGS, PLACE } from '../fake-administration.ts';
import { FakeCluster } from '../fakes.ts';

const ALL_PARKED = { ...PLACE, cause: '', prefix: '', after: '', limit: 0 };
const NEW = { ...PLACE, ...NO_SETTINGS };

function setUp() {
  const cluster = new FakeCluster(2, 1);
  cluster.definitions.set(definition(1));
  cluster.addRoute('a', 1);
  const partition = (number: number): FakeAdministration => {
    const shard = cluster.topic.partitions[number]?.shard;
    if (shard === undefined) throw new Error(`no partition ${number}`);
    return cluster.administration.at(shard);
  };
  return { cluster, call: cluster.client.call, partition };
}

const refusal = (work: Promise<unknown>): Promise<unknown> =>
  work.then(
    () => 'done',
    (error: unknown) => (error instanceof RefusalError ? error.code : error),
  );

describe('administration of subscriptions', () => {
  it('creates one with the defaults that are said', async () => {
    const { call } = setUp();
    const { subscription } = await call('CreateSubscription', { ...NEW, name: 'fresh' });
    expect(subscription).toMatchObject({
      topic: 'orders',
      name: 'fresh',
      maxDeliveries: 5,
      leaseMs: 30_000,
      backoffMs: 1_000,
      backoffMaxMs: 30_000,
      poisonPolicy: 0,
    });
    const slow = await call('CreateSubscription', { ...NEW, name: 'slow', backoffMs: 60_000 });
    expect(slow.subscription).toMatchObject({ backoffMs: 60_000, backoffMaxMs: 60_000 });
  });

  it('lets the queue of an SQS endpoint of 0.2.0 give up its messages', async () => {
    const { call } = setUp();
    const retains = async (name: string) =>
      (await call('CreateSubscription', { ...NEW, name })).subscription?.retainUnread;
    expect([await retains('sqs'), await retains('other')]).toEqual([false, true]);
  });

  it.each([
    [{ start: 1, startOffset: 5 }, 'INVALID_SUBSCRIPTION'],
    [{ start: 2, startTimeMs: 5 }, 'INVALID_SUBSCRIPTION'],
    [{ start: 4 }, 'INVALID_SUBSCRIPTION'],
    [{ poisonPolicy: 1 }, 'INVALID_SUBSCRIPTION'],
    [{ poisonPolicy: 1, deadLetterTopic: 'nope' }, 'INVALID_SUBSCRIPTION'],
    [{ poisonPolicy: 1, deadLetterTopic: 'orders' }, 'INVALID_SUBSCRIPTION'],
    [{ topic: 'nope' }, 'UNKNOWN_TOPIC'],
  ])('refuses %j as %s', async (wrong, code) => {
    const { call } = setUp();
    expect(await refusal(call('CreateSubscription', { ...NEW, ...wrong }))).toBe(code);
  });

  it('says how to change one that exists with other settings than are named', async () => {
    const { cluster, call } = setUp();
    const create = async (named: Partial<typeof NEW>) =>
      (await call('CreateSubscription', { ...NEW, ...named })).hint;
    expect(await create({ leaseMs: 60_000 })).toBe('');
    cluster.subscriptions.create = async () => definition(1, { leaseMilliseconds: 90_000 });
    expect(await create({})).toBe('');
    expect(await create({ leaseMs: 60_000, maxDeliveries: 5, retainUnread: true })).toMatch(
      /stays as it is.* seriatim subscription alter orders s1 --lease 1m --retain-unread$/,
    );
  });

  it('changes the settings that are named, and no others', async () => {
    const { cluster, call } = setUp();
    cluster.definitions.change(1, { poisonPolicy: 1, deadLetterTopic: 9 as TopicId, maxDeliveries: 8 });
    const alter = (changed: readonly string[], values: Partial<typeof NEW>) =>
      call('AlterSubscription', { subscription: { ...NEW, ...values }, changed, ...ACTOR });
    const altered = await alter(['lease_ms', 'poison_policy'], { leaseMs: 5_000, backoffMs: 7 });
    expect(altered.subscription).toMatchObject({
      leaseMs: 5_000,
      backoffMs: 100,
      maxDeliveries: 8,
      poisonPolicy: 0,
      deadLetterTopic: '',
    });
    expect((await alter(['max_deliveries'], {})).subscription).toMatchObject({ maxDeliveries: 5 });
    expect(await refusal(alter(['start'], {}))).toBe('INVALID_REQUEST');
    expect(await refusal(alter(['poison_policy'], { poisonPolicy: 1 }))).toBe('INVALID_SUBSCRIPTION');
    expect(await refusal(alter([], { name: 'nope' }))).toBe('UNKNOWN_SUBSCRIPTION');
  });

  it('sets a value that this node still had, although another node has changed it since', async () => {
    const { cluster, call } = setUp();
    const hear = () => cluster.definitions.change(1, { leaseMilliseconds: 90_000 });
    const alter = cluster.subscriptions.alter.bind(cluster.subscriptions);
    cluster.catchUp = async () => hear();
    cluster.subscriptions.alter = async (...change) => {
      hear();
      await alter(...change);
    };
    const request = { subscription: { ...NEW, leaseMs: 30_000 }, changed: ['lease_ms'], ...ACTOR };
    expect((await call('AlterSubscription', request)).subscription).toMatchObject({ leaseMs: 30_000 });
  });

  it('lists those of a topic or of all, by name', async () => {
    const { cluster, call } = setUp();
    cluster.definitions.set({ ...definition(2), name: 'a-first' });
    const { subscriptions: all } = await call('ListSubscriptions', { topic: '' });
    expect(all.map(({ name }) => name)).toEqual(['a-first', 's1']);
    expect(await refusal(call('ListSubscriptions', { topic: 'nope' }))).toBe('UNKNOWN_TOPIC');
  });

  it('describes it partition by partition, with what could not be asked, and the groups that lag most', async () => {
    const { call, partition } = setUp();
    partition(0).lagStatus = {
      ...partition(0).lagStatus,
      top: [
        { group: 'x', unsettled: 3, state: 1 },
        { group: 'y', unsettled: 9, state: 2 },
      ],
    };
    partition(1).refusal = NO_LEADER;
    const described = await call('DescribeSubscription', { ...PLACE, quick: false, topGroups: 1 });
    expect(described.partitions).toMatchObject([
      { partition: 0, unsettled: 7, oldestUnsettledMs: 900, code: '' },
      { partition: 1, unsettled: 0, code: 'NO_LEADER' },
    ]);
    expect(described.groups).toEqual([{ group: 'y', partition: 0, unsettled: 9, state: 2 }]);
    expect(await refusal(call('DescribeSubscription', { ...PLACE, quick: false, topGroups: 1_001 }))).toBe(
      'INVALID_REQUEST',
    );
  });

  it('resets after it has said what that means, and changes nothing in a dry run', async () => {
    const { cluster, call } = setUp();
    const request = { ...PLACE, start: 2, startOffset: 2, startTimeMs: 0, ...ACTOR };
    const dry = await call('ResetSubscription', { ...request, dryRun: true });
    expect(dry).toMatchObject({ generation: 1 });
    expect(cluster.subscriptions.calls).toEqual([]);
    const reset = await call('ResetSubscription', { ...request, dryRun: false });
    expect(reset).toEqual({ ...dry, generation: 2 });
    expect(reset.partitions[1]).toEqual({
      partition: 1,
      fromOffset: 5,
      toOffset: 2,
      repeatedMessages: 3,
      skippedMessages: 1,
    });
    expect(cluster.subscriptions.calls).toMatchObject([{ type: 'reset', actor: ACTOR }]);
  });

  it('answers where the subscription begins, although messages came after they were counted', async () => {
    const { cluster, call, partition } = setUp();
    const led = partition(0);
    led.start = 9;
    // The leader changes as soon as the subscription is reset.
    const pin = led.changePosition.bind(led);
    led.changePosition = async () => {
      led.changePosition = pin;
      throw NO_LEADER;
    };
    const request = { ...PLACE, start: 1, startOffset: 0, startTimeMs: 0, ...ACTOR, dryRun: false };
    const { partitions } = await call('ResetSubscription', request);
    expect(partitions).toEqual([
      { partition: 0, fromOffset: 5, toOffset: 9, repeatedMessages: 0, skippedMessages: 5 },
      { partition: 1, fromOffset: 5, toOffset: 2, repeatedMessages: 3, skippedMessages: 1 },
    ]);
    expect(cluster.subscriptions.calls).toHaveLength(1);
  });

  it.each([
    [{ start: 4 }, 'INVALID_SUBSCRIPTION'],
    [{ start: 1, startOffset: 2 }, 'INVALID_SUBSCRIPTION'],
    [{ why: 'w'.repeat(257) }, 'INVALID_REQUEST'],
  ])('refuses reset %# as %s, in a dry run as well, and asks no partition', async (wrong, code) => {
    const { cluster, call, partition } = setUp();
    partition(0).refusal = NO_LEADER;
    const request = { ...PLACE, start: 0, startOffset: 0, startTimeMs: 0, ...ACTOR, ...wrong };
    for (const dryRun of [true, false]) {
      expect(await refusal(call('ResetSubscription', { ...request, dryRun }))).toBe(code);
    }
    expect(cluster.subscriptions.calls).toEqual([]);
  });

  it('pauses and deletes the whole, and lists who did what, newest first', async () => {
    const { cluster, call } = setUp();
    await call('PauseSubscription', { ...PLACE, group: '', ...ACTOR });
    expect(cluster.definitions.subscription(cluster.topic.id, 's1')?.paused).toBe(true);
    const { actions } = await call('ListSubscriptionActions', { ...PLACE, group: '', limit: 0 });
    expect(actions.map(({ timeMs, action }) => [timeMs, action])).toEqual([
      [60, 'pause'],
      [60, 'pause'],
      [50, 'create'],
    ]);
    await call('DeleteSubscription', PLACE);
    expect(await refusal(call('DeleteSubscription', PLACE))).toBe('UNKNOWN_SUBSCRIPTION');
  });
});

describe('administration of groups', () => {
  it('asks the partition of the route', async () => {
    const { call, partition } = setUp();
    const explained = await call('ExplainGroup', { ...PLACE, group: 'a' });
    expect(explained).toMatchObject({ group: 'a', partition: 1, state: 2, sinceMs: 5, untilMs: 99 });
    expect(explained).toMatchObject({ headSequence: 4, memory: partition(1).explanation.memory });
    await call('PauseSubscription', { ...PLACE, group: 'a', ...ACTOR });
    expect(await call('RewindGroup', { ...PLACE, group: 'a', sequence: 3, ...ACTOR })).toEqual({
      repeatedMessages: 4,
    });
    expect(partition(0).acts).toEqual([]);
    expect(partition(1).acts.map(({ action }) => action.type)).toEqual(['pause', 'rewind']);
  });

  it('asks the earlier partition of a moved group while the subscription still works there', async () => {
    const { call, partition } = setUp();
    partition(1).earlier = 0;
    expect(await call('ExplainGroup', { ...PLACE, group: 'a' })).toMatchObject({ partition: 0 });
    await call('PauseSubscription', { ...PLACE, group: 'a', ...ACTOR });
    expect([partition(0).acts.length, partition(1).acts.length]).toEqual([1, 0]);
  });

  it.each([
    ['explain', 'nobody', 'UNKNOWN_GROUP'],
    ['explain', '', 'INVALID_GROUP'],
    ['explain', 'g'.repeat(257), 'INVALID_GROUP'],
  ])('%s of group %j is refused as %s', async (_call, group, code) => {
    const { call } = setUp();
    expect(await refusal(call('ExplainGroup', { ...PLACE, group }))).toBe(code);
  });

  it('keeps nothing with an action that is longer than said', async () => {
    const { call, partition } = setUp();
    const long = { ...PLACE, group: 'a', ...ACTOR, who: 'ü'.repeat(129) };
    expect(await refusal(call('PauseSubscription', long))).toBe('INVALID_REQUEST');
    expect(await refusal(call('RewindGroup', { ...long, sequence: 3 }))).toBe('INVALID_REQUEST');
    expect(await refusal(call('ResolveGroup', { ...RESOLVE, resolution: 1, why: 'w'.repeat(257) }))).toBe(
      'INVALID_REQUEST',
    );
    expect(partition(1).acts).toEqual([]);
    await call('PauseSubscription', { ...long, who: 'ü'.repeat(128) });
    expect(partition(1).acts).toHaveLength(1);
  });

  const parked = (group: string) => ({
    group,
    routeEpoch: 1,
    headSequence: 2,
    headOffset: 7,
    waiting: 3,
    failures: 5,
    reason: 'bad',
    sinceMs: 9,
  });

  it('goes on behind a page that is short because a group was resolved meanwhile', async () => {
    const { partition, cluster } = setUp();
    partition(0).parkedGroups = Array.from({ length: 1_500 }, (_, number) => parked(`g${number}`));
    partition(0).resolvedMeanwhile.add('g3');
    const names: string[] = [];
    const { signal } = new AbortController();
    for await (const page of parkedGroups(cluster.client.context, ALL_PARKED, signal, () =>
      cluster.deadline(),
    )) {
      names.push(...page.groups.map(({ group }) => group));
    }
    expect(names).toHaveLength(1_499);
    expect(names.at(-1)).toBe('g1499');
  });

  it('pages parked groups through all partitions', async () => {
    const { partition, cluster } = setUp();
    partition(0).parkedGroups = Array.from({ length: 1_500 }, (_, number) => parked(`g${number}`));
    partition(1).parkedGroups = [parked('last')];
    const pages: ListParkedGroupsResponse[] = [];
    const signal = new AbortController().signal;
    for await (const page of parkedGroups(cluster.client.context, ALL_PARKED, signal, () =>
      cluster.deadline(),
    ))
      pages.push(page);
    expect(pages.map((page) => page.groups.length)).toEqual([1_000, 500, 1]);
    expect(pages[2]?.groups[0]).toMatchObject({ group: 'last', partition: 1, sinceMs: 9, waiting: 3 });
  });

  describe('filters parked groups', () => {
    function withGroups() {
      const { partition, cluster } = setUp();
      const { context } = cluster.client;
      for (const number of [0, 1]) {
        const groups = Array.from({ length: 1_200 }, (_, at) => {
          const id = 2 * (1_199 - at) + number;
          const reason = id % 3 === 0 ? `order ${id} is late` : 'bad';
          return { ...parked(`g${String(id).padStart(4, '0')}`), reason };
        });
        partition(number).parkedGroups = [parked(''), ...groups];
      }
      const list = async (filter: Partial<typeof ALL_PARKED>): Promise<string[]> => {
        const { signal } = new AbortController();
        const pages = parkedGroups(context, { ...ALL_PARKED, ...filter }, signal, () => cluster.deadline());
        const names: string[] = [];
        for await (const { groups, filtered } of pages) {
          expect(filtered).toBe(true);
          names.push(...groups.map(({ group }) => group));
        }
        return names;
      };
      return { partition, list };
    }

    it('by cause and by the start of the name', async () => {
      const { list } = withGroups();
      const cause = causeOf('order 1 is late', '').id;
      expect(await list({ cause })).toHaveLength(800);
      expect(await list({ cause: 'all' })).toHaveLength(2_402);
      expect(await list({ prefix: 'g1' })).toHaveLength(1_000);
      expect((await list({ cause, prefix: 'g001' })).sort()).toEqual(['g0012', 'g0015', 'g0018']);
      expect(await list({ cause: '0123456789' })).toEqual([]);
      expect(await list({ prefix: '001' })).toEqual([]);
    });

    it('into pages by name that miss no group', async () => {
      const { list, partition } = withGroups();
      expect(await list({ limit: 1 })).toEqual(['', '', 'g0000']);
      expect(await list({ limit: 3, after: 'g0000' })).toEqual(['g0001', 'g0002', 'g0003']);
      expect(await list({ limit: 3, after: 'g2398' })).toEqual(['g2399']);
      expect((await list({ limit: 1_000 })).at(-1)).toBe('g0999');
      for (const name of ['g0002', 'g0004', 'g0006']) partition(0).resolvedMeanwhile.add(name);
      partition(1).parkedGroups = [parked('z')];
      expect(await list({ limit: 3, after: 'g0000' })).toEqual(['g0008', 'g0010', 'g0012']);
      partition(0).parkedGroups = partition(1).parkedGroups = [parked('')];
      expect(await list({ limit: 3 })).toEqual(['', '']);
    });

    it('and refuses a limit that is too high, or a page that lacks a partition', async () => {
      const { list, partition } = withGroups();
      expect(await refusal(list({ limit: 1_001 }))).toBe('INVALID_REQUEST');
      partition(1).refusal = NO_LEADER;
      expect(await refusal(list({ limit: 3 }))).toBe('NO_LEADER');
    });
  });

  const RESOLVE = { ...PLACE, group: 'a', headSequence: 0, replacement: null, ...ACTOR };
  const MESSAGE = {
    key: new Uint8Array(0),
    value: Buffer.from('new'),
    messageGroup: '',
    headers: [],
    producerTimestampMs: 0,
  };

  it('takes a parked group up in each way', async () => {
    const { call, partition } = setUp();
    for (const resolution of [1, 2, 4]) await call('ResolveGroup', { ...RESOLVE, resolution });
    const replaced = await call('ResolveGroup', { ...RESOLVE, resolution: 3, replacement: MESSAGE });
    expect(replaced).toEqual({ settledMessages: 1, waitingMessages: 4 });
    const actions = partition(1).acts.map(({ action }) => action);
    expect(actions.map(({ type }) => type)).toEqual(['retry', 'skip', 'discard', 'replace']);
    const last = actions[3];
    const bytes = Buffer.from(last?.type === 'replace' ? last.replacement : []);
    expect(decodeMessage(bytes, 0, bytes.length)).toMatchObject({ group: 'a', value: Buffer.from('new') });
  });

  it.each([1.7e12, -1, 2 ** 60, 2 ** 63 - 1_024, -(2 ** 63)])(
    'keeps the time stamp %d of a replacement',
    async (time) => {
      const { call, partition } = setUp();
      const replacement = { ...MESSAGE, producerTimestampMs: time };
      await call('ResolveGroup', { ...RESOLVE, resolution: 3, replacement });
      const action = partition(1).acts[0]?.action;
      const bytes = Buffer.from(action?.type === 'replace' ? action.replacement : []);
      expect(decodeMessage(bytes, 0, bytes.length)).toMatchObject({ group: 'a', producerTimestamp: time });
    },
  );

  it.each([
    [{ resolution: 0 }, 'INVALID_REQUEST'],
    [{ resolution: 3 }, 'INVALID_REQUEST'],
    [{ resolution: 1, replacement: MESSAGE }, 'INVALID_REQUEST'],
    [{ resolution: 3, replacement: { ...MESSAGE, messageGroup: 'b' } }, 'INVALID_GROUP'],
    [{ resolution: 3, replacement: { ...MESSAGE, value: Buffer.alloc(2_000_000) } }, 'MESSAGE_TOO_LARGE'],
  ])('refuses resolution %# as %s', async (wrong, code) => {
    const { call } = setUp();
    expect(await refusal(call('ResolveGroup', { ...RESOLVE, ...wrong }))).toBe(code);
  });

  it('refuses to discard or replace messages without group unless their head is said', async () => {
    const { call, partition } = setUp();
    const request = { ...RESOLVE, group: '' };
    expect(await refusal(call('ResolveGroup', { ...request, resolution: 4 }))).toBe('INVALID_REQUEST');
    const replace = { ...request, resolution: 3, replacement: MESSAGE };
    expect(await refusal(call('ResolveGroup', replace))).toBe('INVALID_REQUEST');
    expect(partition(0).acts).toEqual([]);
    await call('ResolveGroup', { ...request, resolution: 4, headSequence: 5 });
    expect(partition(0).acts).toHaveLength(1);
  });

  it('resolves messages without group in each partition where they are parked', async () => {
    const { call, partition } = setUp();
    partition(0).refusal = new RefusalError('GROUP_NOT_PARKED', 'not parked');
    const request = { ...RESOLVE, group: '', resolution: 1 };
    expect(await call('ResolveGroup', request)).toEqual({ settledMessages: 1, waitingMessages: 4 });
    partition(1).refusal = new RefusalError('GROUP_NOT_PARKED', 'not parked');
    expect(await refusal(call('ResolveGroup', request))).toBe('GROUP_NOT_PARKED');
    partition(1).refusal = NO_LEADER;
    expect(await refusal(call('ResolveGroup', request))).toBe('NO_LEADER');
  });

  it('says that the outcome is unknown if only some partitions resolved their messages', async () => {
    const { call, partition } = setUp();
    const request = { ...RESOLVE, group: '', resolution: 1 };
    partition(1).refusal = NO_LEADER;
    await expect(call('ResolveGroup', request)).rejects.toMatchObject({
      code: 'NO_LEADER',
      outcome: 'unknown',
    });
    partition(0).refusal = NO_LEADER;
    await expect(call('ResolveGroup', request)).rejects.toMatchObject({ outcome: 'not-applied' });
    partition(1).refusal = new RefusalError('NOT_LEADER', 'no answer', { outcome: 'unknown' });
    await expect(call('ResolveGroup', request)).rejects.toMatchObject({ outcome: 'unknown' });
  });

  it.each([
    ['ResolveGroup', { ...RESOLVE, resolution: 2 }],
    ['RewindGroup', { ...RESOLVE, sequence: 1, state: 0 }],
    ['SetState', { ...RESOLVE, state: Buffer.from('new') }],
    ['ResetSubscription', { ...PLACE, ...ACTOR, ...NO_SETTINGS, start: 1, state: 0 }],
  ])('lets the client repeat %s if only a look-up got no answer', async (name, request) => {
    const { cluster, call, partition } = setUp();
    if (name === 'SetState') cluster.definitions.change(1, { steps: true });
    partition(1).refusal = new RefusalError('NOT_LEADER', 'no answer', { outcome: 'unknown' });
    await expect(call(name, request)).rejects.toMatchObject({ code: 'NOT_LEADER', outcome: 'not-applied' });
  });

  it('says that the outcome is unknown if the action got no answer', async () => {
    const { call, partition } = setUp();
    const lost = new RefusalError('NOT_LEADER', 'no answer', { outcome: 'unknown' });
    partition(1).act = () => Promise.reject(lost);
    await expect(call('ResolveGroup', { ...RESOLVE, resolution: 2 })).rejects.toBe(lost);
  });

  it('resolves messages without group only where their head is the one that is named', async () => {
    const { call, partition } = setUp();
    const request = { ...RESOLVE, group: '', resolution: 2, headSequence: 8 };
    partition(0).refusal = new RefusalError('HEAD_CHANGED', 'the head is 5 now');
    expect(await call('ResolveGroup', request)).toEqual({ settledMessages: 1, waitingMessages: 4 });
    partition(1).refusal = new RefusalError('GROUP_NOT_PARKED', 'not parked');
    expect(await refusal(call('ResolveGroup', request))).toBe('HEAD_CHANGED');
  });
});
