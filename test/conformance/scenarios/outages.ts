import type { RetryFor } from '../driver-protocol.ts';
import { DONE, Handlers, type Result, SUBSCRIPTION } from '../runner/handlers.ts';
import type { PlainScenario } from '../runner/scenario.ts';
import { expectEqual, expectOk, type Trial } from '../runner/trial.ts';

const HOUR_MILLISECONDS = 3_600_000;
const FAIL: Result = { outcome: 'fail', reason: 'the partner is down' };

export const OUTAGE_SCENARIOS: readonly PlainScenario[] = [
  { name: 'outages/retry-for', play: retryFor },
  { name: 'outages/retrying-groups', play: retryingGroups },
  { name: 'outages/keep-failures', play: keepFailures },
  { name: 'outages/message-ids', play: messageIds },
];

async function retryFor(trial: Trial): Promise<void> {
  const { topic, cluster } = trial;
  const [driver] = await Promise.all([trial.driver(), trial.createTopic(1)]);
  const place = { topic, subscription: SUBSCRIPTION };
  // A description can come from a node that is a moment behind.
  const untilSetting = async (limit: RetryFor): Promise<void> => {
    await trial.until(`the cluster to have a retryFor of ${limit}`, async () => {
      const { retryForMilliseconds = 0 } = (await cluster.admin.subscriptions.get(topic, SUBSCRIPTION))
        .subscription;
      return retryForMilliseconds === (limit === 'forever' ? Number.MAX_SAFE_INTEGER : limit);
    });
    await trial.until(`the client to show a retryFor of ${limit}`, async () => {
      const answer = await trial.succeed(driver, { op: 'describeSubscription', ...place });
      return answer.retryFor === limit;
    });
  };
  const create = { op: 'createSubscription', ...place, retryFor: 'forever' } as const;
  await trial.succeed(driver, create);
  await trial.succeed(driver, create);
  await untilSetting('forever');
  for (const limit of [2 ** 32 + 1, 'forever', 0] as const) {
    await trial.succeed(driver, { op: 'alterSubscription', ...place, retryFor: limit });
    await untilSetting(limit);
  }
}

async function retryingGroups(trial: Trial): Promise<void> {
  const pauses = { backoff: HOUR_MILLISECONDS, backoffMax: HOUR_MILLISECONDS };
  const [handlers, driver] = await Promise.all([Handlers.create(trial, pauses), trial.driver()]);
  const place = { topic: trial.topic, subscription: SUBSCRIPTION };
  const list = async (op: 'listWaiting' | 'listParked') =>
    (await trial.succeed(driver, { op, ...place })).names?.toSorted() ?? [];
  handlers.rule = ({ group }) => (group === 'parked' ? { ...FAIL, outcome: 'reject' } : FAIL);
  await handlers.send(['parked', 'retrying']);
  handlers.work(driver);
  await handlers.untilState('parked', 'parked');
  await trial.until(
    'both groups in the list of waiting groups',
    async () => (await list('listWaiting')).join() === 'parked,retrying',
  );
  expectEqual('the parked groups', await list('listParked'), ['parked']);

  handlers.finishAll();
  await trial.succeed(driver, { op: 'resolve', ...place, group: 'retrying', resolution: 'retry' });
  await handlers.untilHandled(['retrying']);
  await handlers.endWorker();
}

async function keepFailures(trial: Trial): Promise<void> {
  const [handlers, driver] = await Promise.all([Handlers.create(trial), trial.driver()]);
  const later: Result = { outcome: 'postpone', reason: 'rate limit', postponeMs: HOUR_MILLISECONDS };
  const postponements: Record<string, Result> = { plain: later, wrapped: { ...later, wrapped: true } };
  handlers.rule = ({ group, attempt }) => (attempt === 1 ? FAIL : (postponements[group] ?? DONE));
  await handlers.send(Object.keys(postponements));
  handlers.work(driver);
  for (const group of Object.keys(postponements)) {
    const { failures } = await trial.until(`the group ${group} to be postponed`, async () => {
      const explanation = await handlers.explain(group);
      return explanation.untilMs > Date.now() + HOUR_MILLISECONDS / 2 && explanation;
    });
    expectEqual(`whether the group ${group} has failures`, failures > 0, true);
  }
  await handlers.endWorker();
}

async function messageIds(trial: Trial): Promise<void> {
  const { topic } = trial;
  const [handlers, driver] = await Promise.all([Handlers.create(trial, { partitions: 2 }), trial.driver()]);
  await handlers.send(['a', 'grüppe'], 3);
  const timers = [{ name: 'wëcker', afterMs: 1, value: 'rings' }];
  await trial.succeed(driver, { op: 'send', topic, group: 'timed', values: [], timers });
  const stored = await trial.until('the timer to fire', async () => {
    const messages = await trial.stored();
    return messages.some(({ group }) => group === 'timed') && messages;
  });

  handlers.rule = ({ attempt }) => (attempt === 1 ? FAIL : DONE);
  handlers.work(driver, { messagesPerTask: 2 });
  await handlers.untilSettled();
  await handlers.endWorker();
  const handled = handlers.begun.flatMap(({ messages }) => messages);
  expectEqual('the ids at all deliveries', idsOf(handled), idsOf(stored));

  const read = driver.ask({ op: 'read', topic });
  expectOk('the read', await trial.answer('the read', read));
  expectEqual('the ids in a read', idsOf(read.messages), idsOf(stored));
}

interface Identified {
  readonly value: { toString(): string };
  readonly messageId?: string | null | undefined;
}

const idsOf = (messages: readonly Identified[]): string[] =>
  [...new Set(messages.map(({ value, messageId }) => `${value}: ${messageId}`))].sort();
