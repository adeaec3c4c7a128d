import { Server, ServerCredentials } from '@grpc/grpc-js';
import {
  brokerService,
  deskService,
  type FinishUpgradeRequest,
  nodesService,
  type PreviewRetentionRequest,
  type PreviewRetentionResponse,
  RefusalError,
  subscriptionsService,
  unaryHandler,
} from '@seriatim/protocol';
import { describe, expect, it, onTestFinished } from 'vitest';
import { run } from '../../../src/program.ts';
import { Sink } from '../../sink.ts';

const DAY = 86_400_000;
const REMOVES: PreviewRetentionResponse = {
  messages: 1_200,
  unsettled: [{ subscription: 's', messages: 1_000 }],
};
const REMOVAL =
  'Retention removes about 1,200 messages at once.\nSubscription s has not settled 1,000 of them.\n';
/** What a question adds at a terminal. */
const SEEN = [
  [/--cause/, 'It takes 2 groups: a, b.\n'],
  [/^group delete/, 'Its last message is number 4.\n'],
  [/^group/, 'The group has settled 1 of 4 messages.\n'],
] as const;
const LOWERS = 'This lowers the retention of topic t, which has 1,500 messages.\n';

/**
 * Runs a command against a topic with 1,500 messages and a day of retention. With an `answer` it
 * runs on a terminal. Without a `preview` that call fails. The topic `empty` has no messages.
 */
async function seriatim(
  line: string,
  preview: PreviewRetentionResponse | null = REMOVES,
  answer?: string,
  variables: Record<string, string> = {},
) {
  const changes: string[] = [];
  const previews: PreviewRetentionRequest[] = [];
  const topic = { name: 't', retentionMs: DAY };
  const change = (name: string, response: object = {}) =>
    unaryHandler(async ({ dryRun }: { dryRun?: boolean }) => {
      if (dryRun !== true) changes.push(name);
      return response;
    });
  const server = new Server();
  onTestFinished(() => server.forceShutdown());
  server.addService(brokerService, {
    DescribeCluster: unaryHandler(async () => ({ clusterId: 'fake' })),
    DescribeTopic: unaryHandler(async ({ name }: { name: string }) => ({
      topic,
      etag: 'seen',
      partitions: [{ leader: 1, highWatermark: name === 'empty' ? 0 : 1_500 }],
    })),
    GetRoute: unaryHandler(async () => ({ route: { lastSequence: 4, etag: 'seen' } })),
    ListTimers: unaryHandler(async () => ({ timers: [] })),
    AlterTopic: change('alter', { topic }),
    DeleteTopic: change('delete'),
    DiscardEmits: change('discard'),
    DiscardDamagedGroups: unaryHandler(async ({ partition, entry }: { partition: number; entry: number }) => {
      if (partition === 2 && entry === 40) changes.push('discard');
      return { groups: 3, timers: 1 };
    }),
    DeleteGroup: unaryHandler(async ({ group }: { group: string }) => {
      if (group !== 'typo') changes.push('delete');
      return { existed: group !== 'typo' };
    }),
  });
  const subscription = { topic: 't', name: 's', retainUnread: true };
  server.addService(subscriptionsService, {
    DescribeSubscription: unaryHandler(async (request: { topic: string }) => ({
      subscription: { ...subscription, steps: request.topic === 'ledger' },
      etag: 'seen',
    })),
    ListSubscriptions: unaryHandler(async (request: { topic: string }) => ({
      subscriptions: [
        { ...subscription, steps: request.topic === 'ledger' },
        { topic: 't', name: 'loose' },
        { topic: 't', name: 'week', expireAfterMs: 7 * DAY },
      ],
    })),
    AlterSubscription: change('alter', { subscription }),
    DeleteSubscription: change('delete'),
    ResetSubscription: unaryHandler(async ({ dryRun, start }: { dryRun: boolean; start: number }) => {
      if (!dryRun) changes.push('reset');
      return { partitions: [{ skippedMessages: start === 0 ? 0 : 3 }] };
    }),
    ExplainGroup: unaryHandler(async () => ({ settledSequence: 1, lastSequence: 4, etag: 'seen' })),
    ResolveGroup: change('resolve'),
    RewindGroup: change('rewind'),
    SetState: change('set'),
    DiscardSends: change('discard'),
    CancelMessages: unaryHandler(async ({ all, upTo }: { all: boolean; upTo: number }) => {
      changes.push(`cancel ${all ? 'all' : upTo}`);
      return { cancelled: 1 };
    }),
  });
  server.addService(nodesService, {
    ListNodes: unaryHandler(async () => ({ nodes: [{ id: 1, alive: true, featureLevel: 11 }] })),
    FinishUpgrade: unaryHandler(async ({ acceptBacklogs }: FinishUpgradeRequest) => {
      if (!acceptBacklogs)
        throw new RefusalError('CONFIRMATION_NEEDED', 'Subscription s of t holds its topic back.');
      changes.push('finish');
      return { featureLevel: 11 };
    }),
  });
  server.addService(deskService, {
    PreviewRepair: unaryHandler(async () => ({ groups: 2, examples: ['a', 'b'], etag: 'seen' })),
    StartRepair: change('repair', { repair: { id: 1 } }),
    PreviewRetention: unaryHandler(async (request: PreviewRetentionRequest) => {
      previews.push(request);
      if (preview === null) throw new RefusalError('INTERNAL', 'no count');
      return preview;
    }),
  });
  const port = await new Promise<number>((resolve) =>
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_error, bound) => resolve(bound)),
  );
  const [stdout, stderr] = [new Sink(), new Sink()];
  const ask = async (question: string): Promise<string> => {
    stderr.write(question);
    return answer ?? '';
  };
  const env = { SERIATIM_ENDPOINTS: `127.0.0.1:${port}`, ...variables };
  const code = await run(line.split(' '), {
    stdout,
    stderr,
    env,
    ask: answer === undefined ? undefined : ask,
  });
  return { code, err: stderr.text, changes, previews };
}

describe('a command that destroys data', () => {
  it.each([
    ['topic alter t --retention 1h', LOWERS + REMOVAL],
    ['topic alter t --retention-bytes 1MB', LOWERS + REMOVAL],
    ['topic alter t --id-window 1m', 'Topic t forgets the ids and replies that are older than 1 minute.\n'],
    ['topic delete t', 'This deletes topic t with 1,500 messages and all its subscriptions.\n'],
    [
      'topic delete ledger',
      'This deletes topic ledger with 1,500 messages and all its subscriptions. Their states are lost too. Their unsent emits are still sent.\n',
    ],
    [
      'topic delete t --discard-emits',
      'This deletes topic t with 1,500 messages and all its subscriptions. Its unsent emits are dropped.\n',
    ],
    ['topic discard-emits t', 'This drops the unsent emits of the deleted topic t.\n'],
    [
      'topic discard-damaged t 2 40',
      'This gives up the unreadable sleeping groups in partition 2 of topic t, with their states and timers. When retention has removed entry 40, they begin again at sequence 1 without a state.\n',
    ],
    [
      'subscription alter t s --no-retain-unread',
      `This lets retention remove messages that subscription s has not settled after 1 day.\n${REMOVAL}`,
    ],
    [
      'subscription alter t s --expire-after 3d',
      `This lets retention remove messages that subscription s has not settled after 3 days.\n${REMOVAL}`,
    ],
    [
      'subscription alter t loose --expire-after 1h',
      `This lets retention remove messages that subscription loose has not settled after 1 hour.\n${REMOVAL}`,
    ],
    [
      'subscription alter t week --no-retain-unread',
      `This lets retention remove messages that subscription week has not settled after 1 day.\n${REMOVAL}`,
    ],
    ['cluster upgrade --finish', 'Subscription s of t holds its topic back.\n'],
    ['subscription delete t s', `This deletes subscription s of t with its progress.\n${REMOVAL}`],
    [
      'subscription delete ledger s',
      `This deletes subscription s of ledger with its progress and the states of all its groups.\n${REMOVAL}`,
    ],
    [
      'subscription reset t s --from latest',
      'This reset of s of t skips 3 messages. It also skips the messages that arrive before you answer.\n',
    ],
    [
      'subscription reset t s --from earliest --state clear',
      'This reset of s of t removes the states of all groups.\n',
    ],
    ['group rewind t s g 1 --state clear', 'This removes the state of group g in subscription s of t.\n'],
    ['group set-state t s g --clear', 'This removes the state of group g in subscription s of t.\n'],
    [
      'group discard-sends t s g',
      'This drops the stuck emits and timer changes of group g. Their targets never get them.\n',
    ],
    [
      'group resolve t s g --discard',
      'This leaves out all waiting messages of group g in subscription s of t.\n',
    ],
    [
      'group resolve t s --cause all --discard --detach',
      'This leaves out all waiting messages of each parked group in subscription s of t. It also leaves out the messages that reach a group before its turn.\n',
    ],
    [
      'group resolve t s --cause 47 --skip --detach',
      'This leaves out the failed message of each parked group with the cause 47 in subscription s of t.\n',
    ],
    [
      'group delete t g',
      'This deletes the messages, states and timers of group "g" in topic t, for all subscriptions.\n',
    ],
  ])('%s waits for a yes', async (line, effect) => {
    const seen = SEEN.find(([command]) => command.test(line))?.[1] ?? '';
    const declined = {
      code: 1,
      err: `${effect}${seen}Continue? [y/n] error: nothing was changed\n`,
      changes: [],
    };
    expect(await seriatim(line, REMOVES, '')).toMatchObject(declined);
    expect(await seriatim(line, REMOVES, 'n', { SERIATIM_YES: 'no' })).toMatchObject(declined);
    const err = `${effect}error: nothing was changed. To agree, give --yes, or set SERIATIM_YES=1.\n`;
    expect(await seriatim(line)).toMatchObject({ code: 1, err, changes: [] });
    expect(await seriatim(`${line} --json`, REMOVES, 'y')).toMatchObject({ code: 1, err, changes: [] });
    for (const done of [
      await seriatim(line, REMOVES, 'Yes'),
      await seriatim(`${line} --yes --json`),
      await seriatim(line, REMOVES, 'n', { SERIATIM_YES: '1' }),
    ])
      expect([done.code, done.changes.length], done.err).toEqual([0, 1]);
  });

  it.each([
    [{ messages: 0, unsettled: [] }, 'removes about 0 messages at once'],
    [null, "can't count the messages"],
  ])('asks before a lower retention, also if the count is %j', async (preview, text) => {
    expect(await seriatim('topic alter t --retention 1h', preview)).toMatchObject({
      code: 1,
      err: expect.stringContaining(text),
      changes: [],
    });
  });

  it('counts the end of --retain-unread with the limits that the topic has', async () => {
    const { previews } = await seriatim('subscription alter t s --no-retain-unread');
    expect(previews).toMatchObject([{ retentionMs: DAY, subscription: 's', deleted: false }]);
  });

  it('cancels only what its question has counted', async () => {
    const question =
      'This cancels 3 messages of group g, up to number 4. Subscription s of t never handles them.\n';
    const refused = { code: 1, err: expect.stringContaining(question), changes: [] };
    expect(await seriatim('group cancel t s g --all')).toMatchObject(refused);
    expect(await seriatim('group cancel t s g --all', REMOVES, 'n')).toMatchObject(refused);
    expect((await seriatim('group cancel t s g --all', REMOVES, 'y')).changes).toEqual(['cancel 4']);
    expect((await seriatim('group cancel t s g --all --yes')).changes).toEqual(['cancel all']);
    expect((await seriatim('group cancel t s g --up-to 2 --yes')).changes).toEqual(['cancel 2']);
    for (const limit of ['', ' --up-to 0', ' --up-to 2 --all'])
      expect(await seriatim(`group cancel t s g --yes${limit}`)).toMatchObject({ code: 2, changes: [] });
  });

  it('counts with the new expiry', async () => {
    const { previews } = await seriatim('subscription alter t s --expire-after 3d');
    expect(previews).toMatchObject([{ retentionMs: DAY, subscription: 's', expireAfterMs: 3 * DAY }]);
  });

  it('says that a size limit would stop the producers', async () => {
    const preview = { messages: 0, unsettled: [], fullBacklogs: ['s'] };
    expect(await seriatim('topic alter t --retention-bytes 1MB', preview)).toMatchObject({
      err: expect.stringContaining('subscription s fill the size limit, so the topic refuses producers'),
      changes: [],
    });
  });
});

it.each([
  'topic alter t --retention 7d',
  'topic alter t --retention 0',
  'topic alter t --id-window 1h',
  'topic alter empty --retention 1h',
  'subscription alter t loose --no-retain-unread',
  'subscription alter t loose --expire-after 2d',
  'subscription alter t week --expire-after 0',
  'subscription alter t week --retain-unread',
  'subscription reset t s --from earliest --state keep',
  'group rewind t s g 1 --state keep',
  'group resolve t s g --skip',
  'group resolve t s --cause all --retry --detach',
])('%s needs no yes', async (line) => {
  const { code, changes, err } = await seriatim(line);
  expect([code, changes.length], err).toEqual([0, 1]);
});

it.each([
  'topic create t --retention 7',
  'topic alter t --retention 86400 --yes',
  'subscription alter t s --retry-for 60',
  'subscription alter t s --expire-after 7000 --yes',
])('%s fails, because the time has no unit', async (line) => {
  const err = expect.stringContaining('Add a unit');
  expect(await seriatim(line)).toMatchObject({ code: 2, err, changes: [] });
});

it('fails to delete a group that does not exist, unless --if-exists is given', async () => {
  const err = expect.stringContaining('topic t has no group "typo", so nothing was deleted');
  expect(await seriatim('group delete t typo --yes')).toMatchObject({ code: 1, err });
  expect(await seriatim('group delete t typo --if-exists --yes')).toMatchObject({ code: 0 });
});
