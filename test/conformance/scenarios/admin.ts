import { listOf } from '../list-of.ts';
import { DONE, Handlers, SUBSCRIPTION } from '../runner/handlers.ts';
import { runSteps } from '../runner/own-consumer.ts';
import type { PlainScenario } from '../runner/scenario.ts';
import { expectEqual, type Trial } from '../runner/trial.ts';
import { numbered } from './samples.ts';
import { expectReason } from './worker.ts';

/** A page of states ends at 1 MiB, so these need two pages. */
const STATES = { groups: 20, bytes: 60_000 };
const DAY_MILLISECONDS = 86_400_000;

export const ADMIN_SCENARIOS: readonly PlainScenario[] = [
  { name: 'admin/topics', play: topics },
  { name: 'admin/existing-topic', play: existingTopic },
  { name: 'admin/groups', play: groups },
  { name: 'admin/states', play: states },
];

async function topics(trial: Trial): Promise<void> {
  const { topic, cluster } = trial;
  const [driver] = await Promise.all([trial.driver(), trial.createTopic(2)]);
  await Promise.all(['kept', 'dropped'].map((name) => cluster.admin.subscriptions.create({ topic, name })));
  // A list can come from a node that is a moment behind.
  const untilSubscriptions = (names: string) =>
    trial.until(`the list of subscriptions to be ${names}`, async () => {
      const answer = await trial.succeed(driver, { op: 'listSubscriptions', topic });
      return answer.names?.toSorted().join() === names;
    });
  await trial.until('the topic in the list', async () =>
    (await trial.succeed(driver, { op: 'listTopics' })).names?.includes(topic),
  );
  expectEqual(
    'the number of partitions',
    (await trial.succeed(driver, { op: 'describeTopic', topic })).count,
    2,
  );
  await untilSubscriptions('dropped,kept');
  const drop = { op: 'deleteSubscription', topic, subscription: 'dropped' } as const;
  await trial.succeed(driver, drop);
  await untilSubscriptions('kept');
  await trial.refuse(driver, drop, 'UNKNOWN_SUBSCRIPTION (not-applied)');
  await trial.succeed(driver, { op: 'deleteTopic', topic });
  await trial.until('the topic to be gone', async () =>
    (await cluster.admin.topics.list()).every(({ name }) => name !== topic),
  );
  await trial.refuse(driver, { op: 'describeTopic', topic }, 'UNKNOWN_TOPIC');
}

async function existingTopic(trial: Trial): Promise<void> {
  const { topic, cluster } = trial;
  const driver = await trial.driver();
  const create = (days: number) =>
    ({ op: 'createTopic', topic, partitions: 1, retentionMs: days * DAY_MILLISECONDS }) as const;
  await trial.succeed(driver, create(2));
  await trial.succeed(driver, create(2));
  await trial.refuse(driver, create(30), 'TOPIC_EXISTS');
  // An operator may have raised the retention, and that must not stop the program's next start.
  await trial.succeed(driver, create(1));
  expectEqual(
    'the retention',
    (await cluster.admin.topics.get(topic)).topic?.retentionMs,
    2 * DAY_MILLISECONDS,
  );
}

async function groups(trial: Trial): Promise<void> {
  const [handlers, driver] = await Promise.all([Handlers.create(trial), trial.driver()]);
  const place = { topic: trial.topic, subscription: SUBSCRIPTION };
  const bad = ['retried', 'skipped'];
  handlers.rule = ({ group }) => (bad.includes(group) ? { outcome: 'reject', reason: 'no way' } : DONE);
  await handlers.send([...bad, 'rewound'], 3);
  handlers.work(driver);
  for (const group of bad) await handlers.untilState(group, 'parked');
  await handlers.untilState('rewound', 'drained');
  await handlers.endWorker();

  expectEqual(
    'the parked groups',
    (await trial.succeed(driver, { op: 'listParked', ...place })).names?.toSorted(),
    bad,
  );
  const { state, why } = await trial.succeed(driver, { op: 'explain', ...place, group: 'retried' });
  expectEqual('the state of a rejected group', state, 'parked');
  expectReason(why ?? '', 'no way');
  await trial.refuse(driver, { op: 'explain', ...place, group: 'typo' }, 'UNKNOWN_GROUP');

  await trial.succeed(driver, { op: 'resolve', ...place, group: 'retried', resolution: 'retry' });
  await trial.succeed(driver, { op: 'resolve', ...place, group: 'skipped', resolution: 'skip' });
  const { count } = await trial.succeed(driver, { op: 'rewind', ...place, group: 'rewound', sequence: 2 });
  expectEqual('the number of messages that come again', count, 2);
  for (const [group, settled] of Object.entries({ retried: 0, skipped: 1, rewound: 1 })) {
    const { settledSequence } = await handlers.untilState(group, 'ready');
    expectEqual(`the settled sequence of the group ${group}`, settledSequence, settled);
  }

  await trial.succeed(driver, { op: 'deleteGroup', topic: trial.topic, group: 'rewound' });
  const left = new Set((await trial.stored()).map(({ group }) => group));
  expectEqual('the groups that still have messages', [...left].sort(), bad);
}

async function states(trial: Trial): Promise<void> {
  const [handlers, driver] = await Promise.all([Handlers.create(trial, { steps: true }), trial.driver()]);
  const place = { topic: trial.topic, subscription: SUBSCRIPTION };
  const large = numbered('large', STATES.groups).sort();
  const stateOf = (group: string): string => `ü ${group}`.padEnd(large.includes(group) ? STATES.bytes : 0);
  runSteps(trial, ({ group }, step) => {
    if (group !== 'none') step.set(stateOf(group));
  });
  await handlers.send([...large, 'small', 'none']);
  await handlers.untilSettled();
  await trial.until('the states to be committed', async () => {
    const stored = await listOf(trial.cluster.admin.subscriptions.listStates(trial.topic, SUBSCRIPTION));
    return stored.length === large.length + 1;
  });
  const read = async (group: string) =>
    (await trial.succeed(driver, { op: 'state', ...place, group })).state ?? '';
  expectEqual('the states', [await read('small'), await read('none')], [stateOf('small'), '']);
  const listed = (await trial.succeed(driver, { op: 'listStates', ...place, prefix: 'large-' })).states ?? [];
  expectEqual('the groups in the list', listed.map(({ group }) => group).sort(), large);
  const wrong = listed.filter(({ group, state }) => state !== stateOf(group)).map(({ group }) => group);
  expectEqual('the groups with a wrong state in the list', wrong, []);
}
