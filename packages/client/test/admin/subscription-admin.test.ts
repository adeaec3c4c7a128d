import type { SmallCalls } from '@seriatim/protocol';
import { RefusalError } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { Cluster } from '../../src/cluster.ts';
import { UnreachableError } from '../../src/contracts/error.ts';
import type { BrokerConnection } from '../../src/contracts/ports.ts';
import { TestClock } from '../support/test-clock.ts';

const INFO = {
  topic: 't',
  name: 's',
  id: 7,
  generation: 2,
  start: 3,
  startOffset: 0,
  startTimeMs: 1_000,
  maxDeliveries: 5,
  poisonPolicy: 1,
  deadLetterTopic: 'dead',
  leaseMs: 30_000,
  retainUnread: true,
  backoffMs: 100,
  backoffMaxMs: 30_000,
  paused: true,
  ready: false,
};

const report = { created: true, changed: [], kept: [] };

type Answers = {
  readonly [Name in keyof SmallCalls]?: (request: SmallCalls[Name][0]) => SmallCalls[Name][1];
};

/** An admin at a broker that answers what a test says, and what it was asked. */
function setUp(answers: Answers, pages: readonly (readonly string[])[] = []) {
  const clock = new TestClock(5);
  const asked: { readonly name: string; readonly request: unknown }[] = [];
  const connection = {
    ready: () => true,
    close: () => {},
    call: async (name: keyof SmallCalls, request: unknown) => {
      asked.push({ name, request });
      const answer = answers[name] as ((request: unknown) => unknown) | undefined;
      if (answer === undefined) throw new RefusalError('UNSUPPORTED', name);
      return answer(request);
    },
    listParkedGroups: (request: unknown) => {
      asked.push({ name: 'ListParkedGroups', request });
      const left = pages.map((groups) => ({ groups: groups.map((group) => ({ group })) }));
      return { next: async () => left.shift() ?? null, cancel: () => {} };
    },
  } as unknown as BrokerConnection;
  const cluster = new Cluster({ endpoints: ['n:1'], transport: { connect: () => connection }, clock });
  return { clock, asked, admin: cluster.admin };
}

const failure = (work: Promise<unknown>): Promise<unknown> =>
  work.then(
    () => 'done',
    (error: unknown) => error,
  );

/** Fails so many times, then answers. */
function failing<T>(times: number, error: RefusalError, answer: T): () => T {
  const left = { times };
  return () => {
    if (left.times-- > 0) throw error;
    return answer;
  };
}

const LOST = new UnreachableError('PEER_UNREACHABLE', 'the answer was lost', { outcome: 'unknown' });
const BUSY = new RefusalError('NO_LEADER', 'no leader', { outcome: 'not-applied' });

describe('the calls for subscriptions and groups', () => {
  it('says words where the wire has numbers, and 0 where nothing is chosen', async () => {
    const { clock, asked, admin } = setUp({ DeclareSubscription: () => ({ subscription: INFO, report }) });
    const made = await clock.until(
      admin.subscriptions.create({ topic: 't', name: 's', start: { offset: 9 } }),
    );
    const subscription = {
      topic: 't',
      name: 's',
      steps: false,
      timersInOrder: false,
      emitsTo: [],
      start: 2,
      startOffset: 9,
      startTimeMs: 0,
      maxDeliveries: 0,
      poisonPolicy: 0,
      deadLetterTopic: '',
      leaseMs: 0,
      retainUnread: false,
      backoffMs: 0,
      backoffMaxMs: 0,
    };
    expect(asked[0]?.request).toEqual({ subscription, named: [], ensure: false, firstOnly: false });
    expect(made).toEqual({
      kept: [],
      topic: 't',
      name: 's',
      id: 7,
      generation: 2,
      start: { time: 1_000 },
      maxDeliveries: 5,
      poisonPolicy: 'skip',
      deadLetterTopic: 'dead',
      leaseMilliseconds: 30_000,
      retainUnread: true,
      backoffMilliseconds: 100,
      backoffMaxMilliseconds: 30_000,
      paused: true,
      ready: false,
    });
    expect(
      await failure(
        clock.until(admin.subscriptions.create({ topic: 't', name: 's', start: { offset: -1 } })),
      ),
    ).toMatchObject({
      code: 'INVALID_ARGUMENT',
    });
  });

  it.each([
    ['earliest', { start: 0, startOffset: 0, startTimeMs: 0 }],
    ['latest', { start: 1, startOffset: 0, startTimeMs: 0 }],
    [{ time: new Date(5_000) }, { start: 3, startOffset: 0, startTimeMs: 5_000 }],
  ] as const)('sends the start %j', async (start, fields) => {
    const { clock, asked, admin } = setUp({ ResetSubscription: () => ({ generation: 3, partitions: [] }) });
    await clock.until(admin.subscriptions.reset('t', 's', start, { dryRun: true, who: 'me' }));
    expect(asked[0]?.request).toEqual({
      topic: 't',
      name: 's',
      ...fields,
      state: 0,
      dryRun: true,
      who: 'me',
      why: '',
    });
  });

  it('repeats what may be repeated, and not what could be done twice', async () => {
    const resolved = { settledMessages: 1, waitingMessages: 2 };
    const retry = { type: 'retry' } as const;
    const busy = setUp({ ResolveGroup: failing(2, BUSY, resolved) });
    expect(await busy.clock.until(busy.admin.groups.resolve('t', 's', 'g', retry))).toEqual({
      settled: 1,
      waiting: 2,
    });
    expect(busy.asked).toHaveLength(3);

    const lost = setUp({ ResolveGroup: failing(1, LOST, resolved) });
    expect(await failure(lost.clock.until(lost.admin.groups.resolve('t', 's', 'g', retry)))).toMatchObject({
      outcome: 'unknown',
    });
    expect(lost.asked).toHaveLength(1);

    const paused = setUp({ PauseSubscription: failing(1, LOST, { hint: '' }) });
    await paused.clock.until(paused.admin.subscriptions.pause('t', 's', { group: 'g', why: 'look' }));
    expect(paused.asked.at(-1)?.request).toEqual({ topic: 't', name: 's', group: 'g', who: '', why: 'look' });
  });

  it.each(['', null, undefined])('does not take the name %j for all', async (name) => {
    const { clock, asked, admin } = setUp({});
    const empty = name as string;
    const calls = [
      () => admin.subscriptions.pause('t', 's', { group: empty }),
      () => admin.subscriptions.resume('t', 's', { group: empty }),
      () => admin.subscriptions.listActions('t', 's', { group: empty }),
      () => admin.timers.list('t', { group: empty }),
      () => admin.groups.listParked('t', 's', { cause: empty }).next(),
      () => admin.groups.listWaiting('t', 's', { cause: empty }).next(),
      () => admin.audit.list({ who: empty }),
      () => admin.cluster.overview({ topic: empty, subscription: 's' }),
      () => admin.cluster.overview({ topic: 't', subscription: empty }),
    ];
    const change = { topic: 't', retention: '1h', retentionBytes: 0, subscription: empty };
    const ofValues = [() => admin.subscriptions.list(empty), () => admin.topics.previewRetention(change)];
    for (const call of name === undefined ? calls : [...calls, ...ofValues])
      expect(await failure(clock.until<unknown>(call())), `${call}`).toMatchObject({
        code: 'INVALID_ARGUMENT',
      });
    expect(asked).toEqual([]);
  });

  it('refuses fields that a start or a resolution does not have', async () => {
    const { clock, admin } = setUp({});
    const calls = [
      () => admin.subscriptions.reset('t', 's', { offset: 1, time: 2 }),
      () => admin.groups.resolve('t', 's', 'g', { type: 'skip', value: 'new' } as never),
    ];
    for (const call of calls)
      expect(await failure(clock.until<unknown>(call()))).toMatchObject({ code: 'INVALID_ARGUMENT' });
  });

  it('fails a pause that is not confirmed, unless the caller takes the hint', async () => {
    const { clock, admin } = setUp({ PauseSubscription: () => ({ hint: 'nothing from w1' }) });
    await expect(clock.until(admin.subscriptions.pause('t', 's'))).rejects.toMatchObject({
      code: 'DEADLINE',
      outcome: 'unknown',
      message: 'nothing from w1',
    });
    const hints: string[] = [];
    await clock.until(admin.subscriptions.pause('t', 's', { onHint: (hint) => hints.push(hint) }));
    expect(hints).toEqual(['nothing from w1']);
  });

  it('takes a subscription for deleted when the answer was lost and it is gone', async () => {
    const gone = new RefusalError('UNKNOWN_SUBSCRIPTION', 'gone');
    const answers = [LOST, gone];
    const { clock, admin } = setUp({
      DeleteSubscription: () => {
        throw answers.shift() ?? gone;
      },
    });
    await clock.until(admin.subscriptions.delete('t', 's'));
    expect(await failure(clock.until(admin.subscriptions.delete('t', 's')))).toMatchObject({
      code: 'UNKNOWN_SUBSCRIPTION',
    });
  });

  it('sends a replacement as bytes, and nothing with the other resolutions', async () => {
    const { clock, asked, admin } = setUp({
      ResolveGroup: () => ({ settledMessages: 0, waitingMessages: 3 }),
    });
    const replacement = { type: 'replace', value: 'new', headers: [{ name: 'h', value: 'v' }] } as const;
    await clock.until(admin.groups.resolve('t', 's', 'g', replacement, { headSequence: 4 }));
    await clock.until(admin.groups.resolve('t', 's', 'g', { type: 'discard' }));
    expect(asked.map(({ request }) => request)).toMatchObject([
      {
        resolution: 3,
        headSequence: 4,
        replacement: {
          value: Buffer.from('new'),
          messageGroup: 'g',
          headers: [{ name: 'h', value: Buffer.from('v') }],
        },
      },
      { resolution: 4, headSequence: 0, replacement: null },
    ]);
  });

  it('walks through the pages of parked groups, and names the states of groups', async () => {
    const { clock, admin } = setUp(
      {
        ExplainGroup: () => ({ group: 'g', state: 4 }) as unknown as SmallCalls['ExplainGroup'][1],
      },
      [['a', 'b'], ['c']],
    );
    const found: string[] = [];
    const walked = (async () => {
      for await (const { group } of admin.groups.listParked('t', 's')) found.push(group);
    })();
    await clock.until(walked);
    expect(found).toEqual(['a', 'b', 'c']);
    expect((await clock.until(admin.groups.get('t', 's', 'g'))).state).toBe('parked');
  });
});

it.each([
  ['60d', 5_184_000_000],
  ['forever', Number.MAX_SAFE_INTEGER],
  [Number.POSITIVE_INFINITY, Number.MAX_SAFE_INTEGER],
])('creates and alters with retryFor %s', async (retryFor, retryForMs) => {
  const answer = () => ({ subscription: { ...INFO, retryForMs }, report });
  const { clock, asked, admin } = setUp({ DeclareSubscription: answer, AlterSubscription: answer });
  await clock.until(admin.subscriptions.create({ topic: 't', name: 's', retryFor }));
  await clock.until(admin.subscriptions.alter('t', 's', { retryFor }));
  expect(asked.map(({ request }) => request)).toMatchObject([
    { subscription: { retryForMs }, named: ['retry_for_ms'] },
    { subscription: { retryForMs }, changed: ['retry_for_ms'] },
  ]);
});
