import { setTimeout as sleep } from 'node:timers/promises';
import type { Read } from '../driver-protocol.ts';
import type { Call } from '../runner/driver.ts';
import type { Wire } from '../runner/network.ts';
import type { PlainScenario } from '../runner/scenario.ts';
import { expectEqual, expectError, expectOk, type Trial } from '../runner/trial.ts';
import { numbered } from './samples.ts';

export const READING_SCENARIOS: readonly PlainScenario[] = [
  { name: 'reading/silent-stream', play: (trial) => interrupted(trial, silence) },
  { name: 'reading/broken-stream', play: (trial) => interrupted(trial, (wire) => wire.cut()) },
  { name: 'reading/starts', play: starts },
  { name: 'reading/from-latest', play: fromLatest },
  { name: 'reading/empty-group', play: emptyGroup },
  { name: 'reading/moved-group', play: movedGroup },
  { name: 'reading/deleted-group', play: deletedGroup },
  { name: 'reading/removed-messages', play: removedMessages },
];

interface Placed {
  readonly group: string;
  readonly value: { toString(): string };
  readonly sequence: number;
  readonly routeEpoch: number;
}

/** The messages as texts, by group. Within a group, they keep their order. */
const listed = (messages: readonly Placed[]): string[] =>
  messages
    .toSorted((one, other) => one.group.localeCompare(other.group))
    .map(({ group, value, routeEpoch, sequence }) => `${group} ${routeEpoch}:${sequence} ${value}`);

const store = (trial: Trial, groups: readonly string[], values: readonly string[]) =>
  trial.producer.send(
    trial.topic,
    values.flatMap((value) => groups.map((group) => ({ group, value }))),
  );

async function expectRead(
  trial: Trial,
  what: string,
  call: Call,
  expected: readonly Placed[],
): Promise<void> {
  expectOk(what, await trial.answer(what, call));
  expectEqual(`the messages of ${what}`, listed(call.messages), listed(expected));
}

/** Expects that the read gives these values, and then fails with one of the codes. */
async function expectBreak(
  trial: Trial,
  what: string,
  call: Call,
  values: readonly string[],
  ...codes: readonly string[]
): Promise<void> {
  expectError(what, await trial.answer(what, call), ...codes);
  expectEqual(
    `the messages of ${what}`,
    call.messages.map(({ value }) => value),
    values,
  );
}

async function starts(trial: Trial): Promise<void> {
  const { topic } = trial;
  const [driver] = await Promise.all([trial.driver(), trial.createTopic(2)]);
  const groups = ['a', 'b', 'grüppe'];
  await store(trial, groups, numbered('early', 3));
  // The later messages get a higher time stamp.
  await sleep(5);
  await store(trial, groups, numbered('late', 2));
  const all = await trial.stored();
  const own = all.filter(({ group }) => group === 'a');
  const { routeEpoch = 0, timestamp: fromMs = 0 } = own[3] ?? {};
  const reads: readonly (readonly [Partial<Read>, readonly Placed[]])[] = [
    [{}, all],
    [{ fromMs }, all.filter(({ timestamp }) => timestamp >= fromMs)],
    [{ from: 'latest' }, []],
    [{ group: 'a' }, own],
    [{ group: 'a', fromMs }, own.slice(3)],
    [{ group: 'a', after: { routeEpoch, sequence: 2 } }, own.slice(2)],
    [{ group: 'a', after: { routeEpoch, sequence: 5 } }, []],
    [{ group: 'a', last: 1 }, own.slice(4)],
    [{ group: 'a', last: 9 }, own],
  ];
  for (const [start, expected] of reads) {
    await expectRead(
      trial,
      `the read ${JSON.stringify(start)}`,
      driver.ask({ op: 'read', topic, ...start }),
      expected,
    );
  }
  await trial.refuse(driver, { op: 'read', topic: `${topic}-typo` }, 'UNKNOWN_TOPIC');
}

async function fromLatest(trial: Trial): Promise<void> {
  const [driver] = await Promise.all([trial.driver(), trial.createTopic()]);
  await store(trial, ['a'], ['old']);
  const call = driver.ask({ op: 'read', topic: trial.topic, group: 'a', from: 'latest', follow: 2 });
  // The runner can't know when the read begins, so it sends until the read has enough.
  let sends = 0;
  await trial.until('two new messages', async () => {
    await store(trial, ['a', 'b'], [`new-${++sends}`]);
    return call.answer;
  });
  const own = (await trial.stored()).filter(({ group }) => group === 'a');
  const skipped = Math.max(1, (call.messages[0]?.sequence ?? 0) - 1);
  await expectRead(trial, 'the read from the end', call, own.slice(skipped, skipped + 2));
}

async function emptyGroup(trial: Trial): Promise<void> {
  const [driver] = await Promise.all([trial.driver(), trial.createTopic()]);
  await store(trial, ['a'], ['private']);
  const call = driver.ask({ op: 'read', topic: trial.topic, group: '' });
  await expectBreak(trial, 'a read of the empty group', call, [], 'INVALID_ARGUMENT', 'INVALID_GROUP');
}

/** The groups move in opposite directions, so no order of the partitions is right by luck. */
async function movedGroup(trial: Trial): Promise<void> {
  const { topic, cluster } = trial;
  const [driver] = await Promise.all([trial.driver(), trial.createTopic(2)]);
  const groups = ['a', 'b'];
  const values = ['created', 'paid', 'shipped', 'refunded'];
  await store(trial, groups, values.slice(0, 1));
  const live = driver.ask({ op: 'read', topic, follow: groups.length * values.length });
  for (const [round, value] of values.slice(1).entries()) {
    for (const [at, group] of groups.entries())
      await cluster.admin.routes.move(topic, [group], (round + at) % 2);
    await store(trial, groups, [value]);
  }
  const reads = { 'the live read': live, 'the later read': driver.ask({ op: 'read', topic }) };
  for (const [what, call] of Object.entries(reads)) {
    expectOk(what, await trial.answer(what, call));
    for (const group of groups) {
      const own = call.messages.filter((message) => message.group === group).map(({ value }) => value);
      expectEqual(`the group ${group} in ${what}`, own, values);
    }
  }
}

async function deletedGroup(trial: Trial): Promise<void> {
  const { topic, cluster } = trial;
  const [driver] = await Promise.all([trial.driver(), trial.createTopic()]);
  const read = { op: 'read', topic, group: 'a' } as const;
  await store(trial, ['a'], ['old']);
  const live = driver.ask({ ...read, follow: 2 });
  const { routeEpoch, sequence } = await trial.until('the first message', () => live.messages[0]);
  await cluster.admin.groups.delete(topic, 'a');
  await store(trial, ['a'], ['new']);
  await expectBreak(trial, 'a live read of a deleted group', live, ['old'], 'READ_RESET');
  const resumed = driver.ask({ ...read, after: { routeEpoch, sequence } });
  await expectBreak(trial, 'a read after a deleted message', resumed, [], 'READ_RESET');
  await expectRead(trial, 'a read from the oldest message', driver.ask(read), await trial.stored());
}

async function removedMessages(trial: Trial): Promise<void> {
  const { topic, cluster } = trial;
  const { topics } = cluster.admin;
  const [driver] = await Promise.all([trial.driver(), trial.createTopic()]);
  await store(trial, ['a'], numbered('old', 3));
  const [{ routeEpoch = 0 } = {}] = await trial.stored();
  await topics.alter(topic, { retention: '1s' });
  await trial.until('retention to remove the messages', async () => (await trial.stored()).length === 0);
  await topics.alter(topic, { retention: '1h' });
  await store(trial, ['a'], ['new']);
  const read = { op: 'read', topic, group: 'a' } as const;
  const resumed = driver.ask({ ...read, after: { routeEpoch, sequence: 1 } });
  await expectBreak(trial, 'a read that would skip messages', resumed, [], 'OFFSET_OUT_OF_RANGE');
  const left = await trial.stored();
  await expectRead(trial, 'a read of the group from its oldest message', driver.ask(read), left);
  await expectRead(trial, 'a read of the topic', driver.ask({ op: 'read', topic }), left);
}

function silence(wire: Wire): void {
  wire.silence();
  wire.admitNew();
}

/** Follows a group and the topic, while `interrupt` strikes their connections. */
async function interrupted(trial: Trial, interrupt: (wire: Wire) => void): Promise<void> {
  const { topic } = trial;
  const [driver] = await Promise.all([trial.client({}), trial.createTopic(2)]);
  const wire = trial.watch(topic);
  const groups = ['a', 'b', 'c'];
  await store(trial, groups, numbered('before', 3));
  const ofGroup = driver.ask({ op: 'read', topic, group: 'a', last: 2, follow: 5 });
  const ofTopic = driver.ask({ op: 'read', topic, follow: 18 });
  await trial.until(
    'the stored messages',
    () => ofGroup.messages.length >= 2 && ofTopic.messages.length >= 9,
  );
  interrupt(wire);
  await store(trial, groups, numbered('after', 3));
  const all = await trial.stored();
  await expectRead(
    trial,
    'the read of the group',
    ofGroup,
    all.filter(({ group }) => group === 'a').slice(1),
  );
  await expectRead(trial, 'the read of the topic', ofTopic, all);
}
