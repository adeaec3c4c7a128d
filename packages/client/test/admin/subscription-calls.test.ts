import { type ParkedGroup, RefusalError } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import type { ClusterAdmin } from '../../src/admin/cluster-admin.ts';
import type { NewSubscription, SubscriptionStart } from '../../src/admin/subscription-info.ts';
import { UnreachableError } from '../../src/contracts/error.ts';
import { answerLost, failure, INFO, type Name, setUp } from './subscription-setup.ts';

const ACTOR = { who: 'me', why: 'because' };

const parkedGroup = (group: string): ParkedGroup => ({
  group,
  partition: 0,
  routeEpoch: 1,
  headSequence: 2,
  headOffset: 7,
  waiting: 3,
  failures: 5,
  reason: 'bad',
  sinceMs: 9,
});

const report = { created: true, changed: [], kept: [] };

describe('requests for subscriptions and groups', () => {
  it('says all that is chosen, and shows it in words', async () => {
    const { clock, admin, requests } = setUp({
      DeclareSubscription: ({ subscription }) => ({ subscription: { ...INFO, ...subscription }, report }),
    });
    const chosen: NewSubscription = {
      topic: 't',
      name: 's',
      start: { time: 1_700_000_000_000 },
      maxDeliveries: 2,
      poisonPolicy: 'skip',
      deadLetterTopic: 'dead',
      lease: 1_000,
      retainUnread: true,
      backoff: 5,
      backoffMax: 50,
    };
    const { lease, backoff, backoffMax, ...others } = chosen;
    expect(await clock.until(admin.subscriptions.create(chosen))).toMatchObject({
      ...others,
      leaseMilliseconds: lease,
      backoffMilliseconds: backoff,
      backoffMaxMilliseconds: backoffMax,
    });
    expect(requests('DeclareSubscription')).toMatchObject([
      {
        subscription: {
          start: 3,
          startTimeMs: 1_700_000_000_000,
          poisonPolicy: 1,
          deadLetterTopic: 'dead',
          leaseMs: 1_000,
        },
      },
    ]);
  });

  it('changes the settings that are given, also back to their defaults', async () => {
    const { clock, admin, requests } = setUp({ AlterSubscription: () => ({ subscription: INFO }) });
    const changes = { lease: 5_000, maxDeliveries: 0, retainUnread: undefined };
    expect(await clock.until(admin.subscriptions.alter('t', 's', changes, { who: 'ada' }))).toMatchObject({
      name: 's',
    });
    expect(requests('AlterSubscription')).toMatchObject([
      {
        subscription: { topic: 't', name: 's', leaseMs: 5_000, maxDeliveries: 0 },
        changed: ['max_deliveries', 'lease_ms'],
        who: 'ada',
      },
    ]);
  });

  it.each<SubscriptionStart>([{ offset: -1 }, { offset: 1.5 }, { time: new Date('nonsense') }, { time: -5 }])(
    'asks nobody to begin at %j',
    async (start) => {
      const { clock, admin, asked } = setUp();
      const error = await clock.until(failure(admin.subscriptions.create({ topic: 't', name: 's', start })));
      expect(error).toMatchObject({ code: 'INVALID_ARGUMENT', outcome: 'not-applied' });
      expect(asked).toEqual([]);
    },
  );

  it('lists those of a topic or of all', async () => {
    const { clock, admin, requests } = setUp({ ListSubscriptions: () => ({ subscriptions: [INFO] }) });
    expect((await clock.until(admin.subscriptions.list())).map(({ name }) => name)).toEqual(['s']);
    await clock.until(admin.subscriptions.list('t'));
    expect(requests('ListSubscriptions')).toEqual([{ topic: '' }, { topic: 't' }]);
  });

  it('describes lag, with the states of groups in words', async () => {
    const partition = {
      partition: 0,
      unsettled: 7,
      floor: 3,
      highWatermark: 10,
      groupsBehind: 1,
      groupsParked: 1,
      groupsHeld: 0,
      consumers: 2,
      consumerNames: ['a', 'b'],
      oldestUnsettledMs: 900,
      lost: 0,
      code: '',
    };
    const { clock, admin, requests } = setUp({
      DescribeSubscription: () => ({
        subscription: INFO,
        partitions: [partition],
        groups: [
          { group: 'a', partition: 0, unsettled: 4, state: 4 },
          { group: 'b', partition: 0, unsettled: 3, state: 7 },
        ],
      }),
    });
    const described = await clock.until(admin.subscriptions.get('t', 's'));
    expect(described.partitions).toEqual([partition]);
    expect(described.groups.map(({ state }) => state)).toEqual(['parked', 'waiting-for-holder']);
    await clock.until(admin.subscriptions.get('t', 's', { topGroups: 0 }));
    expect(requests('DescribeSubscription')).toMatchObject([{ topGroups: 10 }, { topGroups: 0 }]);
  });

  it('pauses, resumes, explains and lists actions', async () => {
    const explained = {
      group: 'g',
      partition: 1,
      routeEpoch: 1,
      state: 2,
      sinceMs: 5,
      settledSequence: 3,
      headSequence: 4,
      lastSequence: 9,
      failures: 0,
      consumer: 'c',
      tokenEpoch: 4,
      tokenCounter: 6,
      deliveredSequence: 7,
      untilMs: 99,
      why: '',
      headValue: new Uint8Array(0),
      headReplaced: false,
      next: 'Its holder settles what it has.',
    };
    const action = { timeMs: 5, action: 'pause', group: 'g', sequence: 4, ...ACTOR };
    const { clock, admin, asked } = setUp({
      PauseSubscription: () => ({ hint: '' }),
      ResumeSubscription: () => ({}),
      ExplainGroup: () => explained,
      ListSubscriptionActions: () => ({ actions: [action] }),
    });
    await clock.until(admin.subscriptions.pause('t', 's', { group: 'g', ...ACTOR }));
    await clock.until(admin.subscriptions.resume('t', 's'));
    expect(await clock.until(admin.groups.get('t', 's', 'g'))).toEqual({
      ...explained,
      state: 'held',
    });
    expect(await clock.until(admin.subscriptions.listActions('t', 's'))).toEqual([action]);
    await clock.until(admin.subscriptions.listActions('t', 's', { group: 'g', limit: 3 }));
    const place = { topic: 't', name: 's' };
    expect(asked.map(({ name, request }) => [name, request])).toEqual([
      ['PauseSubscription', { ...place, group: 'g', ...ACTOR }],
      ['ResumeSubscription', { ...place, group: '', who: '', why: '' }],
      ['ExplainGroup', { ...place, group: 'g' }],
      ['ListSubscriptionActions', { ...place, group: '', limit: 100 }],
      ['ListSubscriptionActions', { ...place, group: 'g', limit: 3 }],
    ]);
  });

  it('resolves in each way, with bytes for texts', async () => {
    const { clock, admin, requests } = setUp({
      ResolveGroup: () => ({ settledMessages: 1, waitingMessages: 4 }),
    });
    for (const type of ['retry', 'skip', 'discard'] as const) {
      expect(await clock.until(admin.groups.resolve('t', 's', 'g', { type }))).toEqual({
        settled: 1,
        waiting: 4,
      });
    }
    const headers = [{ name: 'h', value: 'v' }];
    const replacement = { type: 'replace', value: 'ü', headers } as const;
    await clock.until(admin.groups.resolve('t', 's', 'g', replacement, { ...ACTOR, headSequence: 8 }));
    const common = {
      topic: 't',
      name: 's',
      group: 'g',
      headSequence: 0,
      anyWaiting: true,
      withRetrying: true,
      who: '',
      why: '',
      replacement: null,
    };
    expect(requests('ResolveGroup')).toEqual([
      { ...common, resolution: 1 },
      { ...common, resolution: 2 },
      { ...common, resolution: 4 },
      {
        ...common,
        ...ACTOR,
        headSequence: 8,
        resolution: 3,
        replacement: {
          key: Buffer.alloc(0),
          value: Buffer.from('ü'),
          messageGroup: 'g',
          producerTimestampMs: 0,
          headers: [{ name: 'h', value: Buffer.from('v') }],
        },
      },
    ]);
  });
});

describe('calls on their way to a node', () => {
  it('follows the hint to another node, and tries again what was certainly not done', async () => {
    const { clock, admin, asked, world } = setUp({
      ResetSubscription: () => ({ generation: 2, partitions: [] }),
    });
    const refusals = [
      new RefusalError('NO_META_LEADER', 'elsewhere', { leaderAddress: 'n:2' }),
      new UnreachableError('PEER_UNREACHABLE', 'refused'),
    ];
    world.after = () => {
      const refusal = refusals.shift();
      if (refusal !== undefined) throw refusal;
    };
    expect(await clock.until(admin.subscriptions.reset('t', 's', 'earliest'))).toMatchObject({
      generation: 2,
    });
    expect(asked).toHaveLength(3);
    expect(asked[1]?.address).toBe('n:2');
  });

  it.each<[Name, (admin: ClusterAdmin) => Promise<unknown>]>([
    ['ResetSubscription', (admin) => admin.subscriptions.reset('t', 's', 'earliest')],
    ['RewindGroup', (admin) => admin.groups.rewind('t', 's', 'g', 3)],
    ['ResolveGroup', (admin) => admin.groups.resolve('t', 's', 'g', { type: 'skip' })],
  ])(
    'does not repeat %s when its answer was lost: it would undo or settle more than was meant',
    async (name, call) => {
      const { clock, admin, requests, world } = setUp({
        ResetSubscription: () => ({ generation: 2, partitions: [] }),
        RewindGroup: () => ({ repeatedMessages: 2 }),
        ResolveGroup: () => ({ settledMessages: 1, waitingMessages: 0 }),
      });
      world.after = answerLost;
      expect(await clock.until(failure(call(admin)))).toMatchObject({
        code: 'PEER_UNREACHABLE',
        outcome: 'unknown',
      });
      expect(requests(name)).toHaveLength(1);
    },
  );

  it('repeats what may be repeated: a dry run, a pause, a creation', async () => {
    const { clock, admin, asked, world } = setUp({
      ResetSubscription: () => ({ generation: 1, partitions: [] }),
      PauseSubscription: () => ({ hint: '' }),
      DeclareSubscription: () => ({ subscription: INFO, report }),
    });
    const lost = new Set<Name>();
    world.after = (name) => {
      if (lost.has(name)) return;
      lost.add(name);
      answerLost();
    };
    await clock.until(admin.subscriptions.reset('t', 's', 'earliest', { dryRun: true }));
    await clock.until(admin.subscriptions.pause('t', 's'));
    await clock.until(admin.subscriptions.create({ topic: 't', name: 's' }));
    expect(asked).toHaveLength(6);
  });

  it('gives a refusal for good at once, with its code', async () => {
    const { clock, admin, asked } = setUp({
      ResolveGroup: () => {
        throw new RefusalError('HEAD_CHANGED', 'the head is 9 now');
      },
    });
    expect(
      await clock.until(failure(admin.groups.resolve('t', 's', 'g', { type: 'retry' }, { headSequence: 7 }))),
    ).toMatchObject({ name: 'SeriatimError', code: 'HEAD_CHANGED', outcome: 'not-applied' });
    expect(asked).toHaveLength(1);
  });
});

describe('parked groups', () => {
  async function collect(groups: AsyncGenerator<ParkedGroup>, most = 100): Promise<string[]> {
    const names: string[] = [];
    for await (const { group } of groups) {
      names.push(group);
      if (names.length === most) break;
    }
    return names;
  }

  it('come page after page, from the next node where the first does not answer', async () => {
    const { clock, admin, world } = setUp();
    world.pages = [
      new UnreachableError('PEER_UNREACHABLE', 'refused'),
      { filtered: false, groups: [parkedGroup('a'), parkedGroup('b')] },
      { filtered: false, groups: [parkedGroup('c')] },
    ];
    expect(await clock.until(collect(admin.groups.listParked('t', 's')))).toEqual(['a', 'b', 'c']);
    expect(world).toMatchObject({ streams: 2, cancelled: 2 });
  });

  it('go on after the stream has broken, and none comes twice', async () => {
    const { clock, admin, world } = setUp();
    const page = (...names: string[]) => ({
      filtered: false,
      groups: names.map((name) => parkedGroup(name)),
    });
    const broken = new RefusalError('NO_LEADER', 'shard 11 has no leader');
    world.pages = [page('a'), broken, page('a'), broken, page('a', 'b'), page('c')];
    expect(await clock.until(collect(admin.groups.listParked('t', 's')))).toEqual(['a', 'b', 'c']);

    world.pages = Array.from({ length: 1_000 }, () => [page('a'), broken]).flat();
    const listing = collect(admin.groups.listParked('t', 's', { timeout: 1_000 }));
    expect(await clock.until(failure(listing))).toMatchObject({ code: 'NO_LEADER' });
  });

  it('fail at a final error, and are let go where nobody wants more', async () => {
    const { clock, admin, world } = setUp();
    world.pages = [
      { filtered: false, groups: [parkedGroup('a')] },
      new RefusalError('UNKNOWN_SUBSCRIPTION', 'it was deleted'),
    ];
    expect(await clock.until(failure(collect(admin.groups.listParked('t', 's'))))).toMatchObject({
      name: 'SeriatimError',
      code: 'UNKNOWN_SUBSCRIPTION',
    });
    world.pages = [{ filtered: false, groups: [parkedGroup('a'), parkedGroup('b')] }];
    expect(await clock.until(collect(admin.groups.listParked('t', 's'), 1))).toEqual(['a']);
    expect(world.cancelled).toBe(2);
  });

  it.each([{ cause: '0123456789' }, { prefix: 'a' }, { after: 'A' }, { limit: 1 }])(
    'are refused if the node has ignored %j',
    async (filter) => {
      const { clock, admin, world } = setUp();
      const list = () => collect(admin.groups.listParked('t', 's', filter));
      world.pages = [{ filtered: true, groups: [parkedGroup('a')] }];
      expect(await clock.until(list())).toEqual(['a']);
      world.pages = [{ filtered: false, groups: [parkedGroup('b')] }];
      expect(await clock.until(failure(list()))).toMatchObject({ code: 'UNSUPPORTED' });
    },
  );

  it('are given up when no node begins within the time given', async () => {
    const { clock, admin, world } = setUp();
    world.pages = Array.from({ length: 10_000 }, () => new RefusalError('NO_META_LEADER', 'none'));
    const started = clock.now();
    const error = await clock.until(failure(collect(admin.groups.listParked('t', 's', { timeout: 1_000 }))));
    expect(error).toMatchObject({ code: 'NO_META_LEADER' });
    expect(clock.now() - started).toBeLessThanOrEqual(1_000);
  });
});

describe('steps', () => {
  it('reads a state through a move and a fail-over', async () => {
    const { clock, admin, world } = setUp({ GetState: () => ({ state: Buffer.from('7') }) });
    const refusals = [new RefusalError('STALE_ROUTE', ''), new RefusalError('NOT_LEADER', '')];
    world.after = () => {
      if (refusals.length > 0) throw refusals.pop();
    };
    expect(await clock.until(admin.subscriptions.state('t', 's', 'g'))).toEqual(Buffer.from('7'));
  });

  it('does not take a missing value for the removal of the state', async () => {
    const refusal = await failure(setUp().admin.subscriptions.setState('t', 's', 'g', undefined as never));
    expect(refusal).toMatchObject({ code: 'INVALID_ARGUMENT' });
  });
});
