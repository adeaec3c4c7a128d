import { Server, ServerCredentials } from '@grpc/grpc-js';
import {
  brokerService,
  deskService,
  type PreviewRetentionRequest,
  type PreviewRetentionResponse,
  REQUEST_TYPES,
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
  'Warning: this change removes 1,200 messages of topic t at once.\nSubscription s has not settled 1,000 of them.\n';

/**
 * Runs a command against a topic with 1,500 messages and a day of retention. With an `answer` it
 * runs on a terminal. Without a `preview` the node is too old to know that call.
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
    GetCapabilities: unaryHandler(async () => ({ requestTypes: Object.values(REQUEST_TYPES) })),
    DescribeCluster: unaryHandler(async () => ({ clusterId: 'fake' })),
    DescribeTopic: unaryHandler(async () => ({ topic, partitions: [{ leader: 1, highWatermark: 1_500 }] })),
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
  const subscription = { topic: 't', name: 's' };
  server.addService(subscriptionsService, {
    DescribeSubscription: unaryHandler(async () => ({ subscription })),
    ListSubscriptions: unaryHandler(async (request: { topic: string }) => ({
      subscriptions:
        request.topic === 'unread' ? [] : [{ ...subscription, steps: request.topic === 'ledger' }],
    })),
    AlterSubscription: change('alter', { subscription }),
    DeleteSubscription: change('delete'),
    ResetSubscription: change('reset', { partitions: [{ skippedMessages: 3 }] }),
    ResolveGroup: change('resolve'),
  });
  if (preview !== null) {
    const PreviewRetention = unaryHandler(async (request: PreviewRetentionRequest) => {
      previews.push(request);
      if (request.topic === 'crowded' && !request.deleted) throw new RefusalError('INTERNAL', 'no count');
      return request.topic === 'kept' && !request.deleted ? { messages: 2, unsettled: [] } : preview;
    });
    server.addService(deskService, { PreviewRetention });
  }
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

describe('in a script', () => {
  it('a forgotten unit draws a warning and the count, and the change is made', async () => {
    expect(await seriatim('topic alter t --retention 7')).toMatchObject({
      code: 0,
      err: `Warning: --retention 7 means 7 ms. Add a unit: 7ms, 7s, 7m, 7h or 7d.\n${REMOVAL}`,
      changes: ['alter'],
      previews: [{ topic: 't', retentionMs: 7, retentionBytes: 0 }],
    });
  });

  it.each(['7ms', '60000', '0'])('the time %s draws no warning', async (time) => {
    const none = { messages: 0, unsettled: [] };
    expect(await seriatim(`topic alter t --retention ${time}`, none)).toMatchObject({ code: 0, err: '' });
  });

  it('an old node makes the change too, and the command says what is at stake', async () => {
    const { code, err, changes } = await seriatim('topic alter t --retention-bytes 1MB', null);
    expect([code, changes]).toEqual([0, ['alter']]);
    expect(err).toMatch(/may remove messages of topic t at once.*It has 1,500 messages.*before its upgrade/);
  });

  it('the end of --retain-unread is counted with the limits that the topic has', async () => {
    expect(await seriatim('subscription alter t s --no-retain-unread')).toMatchObject({
      err: REMOVAL,
      previews: [{ retentionMs: DAY, subscription: 's', deleted: false }],
    });
  });
});

describe('on a terminal', () => {
  it.each([
    ['topic alter t --retention 1h', REMOVAL],
    ['topic delete t', 'This deletes topic t with 1,500 messages and all its subscriptions.\n'],
    [
      'topic delete ledger',
      'This deletes topic ledger with 1,500 messages and all its subscriptions. Their states and unsent emits are lost too.\n',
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
    ['subscription alter t s --no-retain-unread', REMOVAL],
    ['subscription delete t s', REMOVAL],
    [
      'group delete t g',
      'This deletes the messages, states and timers of group "g" in topic t, for all subscriptions.\n',
    ],
  ])('%s asks first, unless --yes or --json is given', async (line, effect) => {
    expect(await seriatim(line, REMOVES, '')).toMatchObject({
      code: 1,
      err: `${effect}Continue? [y/n] error: nothing was changed\n`,
      changes: [],
    });
    for (const done of [
      await seriatim(line, REMOVES, 'y'),
      await seriatim(line, REMOVES, 'Yes'),
      await seriatim(`${line} --yes`, REMOVES, 'n'),
      await seriatim(`${line} --json`, REMOVES, 'n'),
    ])
      expect([done.code, done.changes.length]).toEqual([0, 1]);
  });

  it.each([
    ['topic delete t', { SERIATIM_YES: '1' }, 'topic t deleted\n'],
    ['topic alter t --retention 1h', { SERIATIM_YES: '1' }, REMOVAL],
  ])('%s with %o does not ask', async (line, variables, err) => {
    expect(await seriatim(line, REMOVES, 'n', variables)).toMatchObject({ code: 0, err });
  });

  it.each([
    ['topic alter t --retention 1h', 'removes 5 messages of topic t'],
    ['subscription reset t s --from latest', '3 are left out'],
  ])('%s removes nothing unsettled, so it only says what it does', async (line, notice) => {
    const { code, err } = await seriatim(line, { messages: 5, unsettled: [] }, 'n');
    expect([code, err]).toEqual([0, expect.stringContaining(notice)]);
  });

  it('SERIATIM_YES=no does not agree', async () => {
    const done = await seriatim('topic delete t', REMOVES, 'n', { SERIATIM_YES: 'no' });
    expect(done).toMatchObject({ code: 1, changes: [] });
  });

  it('the deletion of the subscription that alone kept messages asks first', async () => {
    const due = { messages: 5, unsettled: [] };
    expect(await seriatim('subscription delete kept s', due, 'n')).toMatchObject({ code: 1, changes: [] });
    expect((await seriatim('subscription delete crowded s', due, 'n')).changes).toEqual([]);
    expect((await seriatim('subscription delete t s', due, 'n')).code).toBe(0);
  });

  it('the messages of a topic without subscriptions are not settled', async () => {
    const done = await seriatim('topic alter unread --retention 1h', { messages: 5, unsettled: [] }, 'n');
    expect(done).toMatchObject({ code: 1, changes: [] });
  });

  it('the deletion of a subscription warns if the count fails, and goes on', async () => {
    const { code, err } = await seriatim('subscription delete t s', null, 'n');
    expect([code, err]).toEqual([0, expect.stringContaining('It has 1,500 messages')]);
  });

  it('a longer retention asks nothing', async () => {
    expect(await seriatim('topic alter t --retention 7d', REMOVES, 'n')).toMatchObject({
      code: 0,
      err: '',
      previews: [],
    });
  });
});

it('fails to delete a group that does not exist, unless --if-exists is given', async () => {
  const err = expect.stringContaining('topic t has no group "typo", so nothing was deleted');
  expect(await seriatim('group delete t typo')).toMatchObject({ code: 1, err });
  expect(await seriatim('group delete t typo --if-exists')).toMatchObject({ code: 0 });
});
