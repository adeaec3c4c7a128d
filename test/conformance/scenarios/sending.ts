import { setTimeout as sleep } from 'node:timers/promises';
import { SeriatimError } from '@seriatim/client';
import type { Send } from '../driver-protocol.ts';
import type { PlainScenario } from '../runner/scenario.ts';
import { Sender } from '../runner/sender.ts';
import { NODE_MESSAGE_BYTES_MAX } from '../runner/testbed.ts';
import { expectEqual, expectError, expectOk, type Trial } from '../runner/trial.ts';
import { begin, FIRST_ATTEMPT_MILLISECONDS, heldValue } from './producer.ts';
import { numbered } from './samples.ts';
import { inDays, pending } from './timers.ts';

/** A client that does not wait shows it within this time. */
const LOOK_MILLISECONDS = 500;
const SHORT_TIMEOUT_MILLISECONDS = 2_000;
const BUFFER_BYTES = 64 * 1024;

export const SENDING_SCENARIOS: readonly PlainScenario[] = [
  { name: 'sending/late-retry', play: lateRetry },
  { name: 'sending/lossy-close', play: lossyClose },
  { name: 'sending/clean-close', play: cleanClose },
  { name: 'sending/flush', play: flush },
  { name: 'sending/full-buffer', play: fullBuffer },
  { name: 'sending/ids', play: ids },
  { name: 'sending/cancel-results', play: cancelResults },
  { name: 'sending/named-producer', play: namedProducer },
  { name: 'sending/refused-run', play: refusedRun },
  { name: 'sending/full-backlog', play: fullBacklog },
];

export const storedValues = async (trial: Trial): Promise<string[]> =>
  (await trial.stored()).map(({ value }) => value.toString());

async function lossyClose(trial: Trial): Promise<void> {
  const [[gateway, settings]] = await Promise.all([trial.gateway(), trial.createTopic()]);
  const driver = await trial.client({ ...settings, sendTimeoutMs: SHORT_TIMEOUT_MILLISECONDS });
  const sender = new Sender(trial, driver);
  // `connect` need not wait for a node, but some clients need one to create their producer.
  await trial.succeed(driver, { op: 'flush' });
  gateway.beginOutage();
  for (const group of numbered('group', 5)) sender.send(group, ['lost']);
  const { lost } = await trial.succeed(driver, { op: 'close' });
  expectEqual('what is stored', await storedValues(trial), []);
  expectEqual('`lost` after a close that stored nothing', lost, true);
  await sender.check();
}

async function cleanClose(trial: Trial): Promise<void> {
  const [driver] = await Promise.all([trial.client({}), trial.createTopic()]);
  const sender = new Sender(trial, driver);
  const conflict = await sender.answer(sender.send('b', ['conflict'], { expectedSequence: 7 }));
  expectError('a send with a wrong expected sequence', conflict, 'SEQUENCE_CONFLICT');
  const { value, wire } = heldValue(trial);
  const values = [value, ...numbered('pending', 3)];
  const sends = values.map((one) => sender.send('a', [one]));
  const closing = driver.ask({ op: 'close' });
  await sender.untilQueued();
  wire.release();
  const answer = await trial.answer('close', closing);
  expectOk('close', answer);
  expectEqual('what is stored after the close', await storedValues(trial), values);
  expectEqual('`lost` after a close that stored all', answer.lost ?? false, false);
  await sender.succeed(sends);
}

async function flush(trial: Trial): Promise<void> {
  const [driver] = await Promise.all([trial.driver(), trial.createTopic()]);
  const sender = new Sender(trial, driver);
  const { value, wire } = heldValue(trial);
  const values = [value, ...numbered('pending', 3)];
  for (const one of values) sender.send('a', [one]);
  const flushing = driver.ask({ op: 'flush' });
  await sender.untilQueued();
  await sleep(LOOK_MILLISECONDS);
  if (flushing.answer !== undefined) throw new Error('flush returned while a send had no answer');
  wire.release();
  expectOk('flush', await trial.answer('flush', flushing));
  expectEqual('what is stored after the flush', await storedValues(trial), values);
  await sender.succeed();
  await sender.check();
}

async function fullBuffer(trial: Trial): Promise<void> {
  const [driver] = await Promise.all([trial.client({ bufferBytes: BUFFER_BYTES }), trial.createTopic()]);
  const sender = new Sender(trial, driver);
  const { value, wire } = heldValue(trial);
  const sends = [value, ...numbered('waiting', 30)].map((id) =>
    sender.send('a', [id.padEnd(BUFFER_BYTES / 6)], { wait: true }),
  );
  await trial.until('the first send to be accepted', () => sends[0]?.queued);
  await sleep(LOOK_MILLISECONDS);
  if (sends.every(({ queued }) => queued))
    throw new Error('the producer took five times its buffer, and did not wait');
  wire.release();
  await sender.succeed();
  const huge = await sender.answer(sender.send('b', ['huge'.padEnd(2 * BUFFER_BYTES)], { wait: true }));
  if (!huge.ok)
    expectEqual('the outcome of a send that is larger than the buffer', huge.outcome, 'not-applied');
  await sender.check();
}

async function ids(trial: Trial): Promise<void> {
  const [driver] = await Promise.all([trial.driver(), trial.createTopic()]);
  const send = (values: readonly string[], more: Partial<Send> = {}): Send => ({
    op: 'send',
    topic: trial.topic,
    group: 'a',
    values,
    ...more,
  });
  const order = send(['first', 'second'], { sendId: 'bestellung-ü' });
  // The send behind the repeat fails if the client lets a repeat use a producer sequence.
  const calls = [order, order, send(['third'])].map((one) => driver.ask(one));
  const receipts: unknown[] = [];
  for (const call of calls) {
    const answer = await trial.answer('a send', call);
    expectOk('a send', answer);
    receipts.push(answer.receipts?.map(({ sequence }) => sequence));
  }
  expectEqual('the sequences of a send, its repeat and the next send', receipts, [[1, 2], [1, 2], [3]]);
  const repeat = await trial.succeed(driver, order);
  expectEqual(
    '`duplicate` of a repeat',
    repeat.receipts?.map(({ duplicate }) => duplicate),
    [true, true],
  );
  await trial.refuse(driver, { ...order, values: ['other'] }, 'ID_REUSED (not-applied)');
  await trial.succeed(driver, send(['fourth'], { sendId: 'next' }));
  expectEqual('what is stored', await storedValues(trial), ['first', 'second', 'third', 'fourth']);
}

async function cancelResults(trial: Trial): Promise<void> {
  const sender = await begin(trial);
  const cancel = async (group: string, name: string): Promise<unknown> => {
    const answer = await sender.answer(sender.send(group, [], { timers: [{ name, cancel: true }] }));
    expectOk('a cancel', answer);
    return answer.cancelled ?? null;
  };
  // A retry does not learn the result, so a broken connection costs another round.
  let rounds = 0;
  const { group, results } = await trial.until('the results of three cancels', async () => {
    const group = `group-${++rounds}`;
    await sender.succeed(
      ['kept', 'paid'].map((name) => sender.send(group, [], { timers: [inDays(name, 1)] })),
    );
    const results = await Promise.all(['missing', 'paid', 'paid'].map((name) => cancel(group, name)));
    return (!results.includes(null) || rounds === 3) && { group, results };
  });
  expectEqual('the results of the cancels', results, [false, true, false]);
  expectEqual('the timers', await pending(trial, group), ['kept 1']);
}

async function namedProducer(trial: Trial): Promise<void> {
  const { topic, cluster } = trial;
  const rival = async (values: readonly string[]): Promise<void> => {
    const producer = cluster.producer({ producerName: topic, timeout: trial.longMilliseconds });
    trial.onEnd(() => producer.abort());
    await producer.send(
      topic,
      values.map((value) => ({ group: 'a', value })),
    );
  };
  await trial.createTopic();
  await trial.producer.send(topic, { group: 'a', value: 'stranger' });
  await rival(['first', 'second']);
  const driver = await trial.client({ producerName: topic });
  const position = async (group: string): Promise<number> =>
    (await trial.succeed(driver, { op: 'position', topic, group })).count ?? 0;
  expectEqual('the positions in a used and a new group', [await position('a'), await position('b')], [2, 0]);
  await trial.succeed(driver, { op: 'send', topic, group: 'a', values: ['third'] });
  await rival(['fourth']);
  await trial.refuse(driver, { op: 'send', topic, group: 'a', values: ['fenced'] }, 'PRODUCER_FENCED');
  await trial.client({ producerName: topic }, driver);
  await trial.succeed(driver, { op: 'send', topic, group: 'a', values: ['fifth'] });
  expectEqual('the position after a take-over', await position('a'), 5);
  expectEqual('what is stored', await storedValues(trial), [
    'stranger',
    'first',
    'second',
    'third',
    'fourth',
    'fifth',
  ]);
}

async function refusedRun(trial: Trial): Promise<void> {
  const sender = await begin(trial);
  const groups = numbered('good', 8);
  // While the first answer is held, the other sends gather, so that they share a request.
  const { value, wire } = heldValue(trial);
  const good = groups.map((group) => sender.send(group, [value]));
  good.push(...groups.slice(0, 4).map((group) => sender.send(group, ['before'])));
  const bad = sender.send('bad', ['too-large'.padEnd(NODE_MESSAGE_BYTES_MAX + 1)]);
  // A client that has asked for the node's limit refuses the call itself, so nothing is behind it.
  let isRefusedAtOnce = false;
  bad.onAnswer = () => {
    isRefusedAtOnce = !bad.queued;
  };
  const behind = sender.send('bad', ['behind']);
  good.push(...groups.map((group) => sender.send(group, ['after'])));
  await sender.untilQueued();
  wire.release();
  expectError(
    "a message above the node's limit",
    await sender.answer(bad),
    'MESSAGE_TOO_LARGE (not-applied)',
  );
  const next = await sender.answer(behind);
  if (!(isRefusedAtOnce && next.ok))
    expectError('a send behind it', next, 'EARLIER_FAILED (not-applied)', 'MESSAGE_TOO_LARGE (not-applied)');
  await sender.succeed(good);
  await sender.check();
}

async function lateRetry(trial: Trial): Promise<void> {
  const { topic, cluster } = trial;
  const brief = {
    name: topic,
    partitions: 1,
    retention: '1s',
    groupTtl: '1s',
    cleanupInterval: '1s',
  };
  const [[gateway, settings]] = await Promise.all([trial.gateway(), cluster.admin.topics.create(brief)]);
  const sender = new Sender(trial, await trial.client(settings));
  const end = async (): Promise<number> =>
    (await cluster.admin.topics.get(topic)).partitions[0]?.highWatermark ?? 0;
  let tries = 0;
  // A first attempt can store nothing, and a client may wait for its answer to try again.
  const { sent, storedEnd } = await trial.until(
    'a message that is stored while its answer waits',
    async () => {
      const before = await end();
      const { value, wire } = heldValue(trial, `late-${++tries}`);
      const sent = sender.send(`group-${tries}`, [value]);
      const deadline = performance.now() + FIRST_ATTEMPT_MILLISECONDS;
      await trial.until(
        'the message to be stored',
        async () => (await end()) > before || performance.now() > deadline,
      );
      const storedEnd = await end();
      if (storedEnd > before) gateway.beginOutage();
      wire.cut();
      if (storedEnd > before) return { sent, storedEnd };
      await sender.answer(sent);
      return false;
    },
  );
  await trial.until('the group to end', () =>
    cluster.admin.routes.get(topic, sent.group).then(
      () => false,
      (error) => error instanceof SeriatimError && error.code === 'UNKNOWN_GROUP',
    ),
  );
  gateway.endOutage();
  const answer = await sender.answer(sent);
  expectEqual('the end of the partition after a late retry', await end(), storedEnd);
  expectEqual('the outcome of a late retry', answer.ok ? 'success' : answer.outcome, 'unknown');
}

/** A partition that refuses for a long time stops no other topic, and halts no group. */
async function fullBacklog(trial: Trial): Promise<void> {
  const { topic, cluster } = trial;
  const { subscriptions, topics } = cluster.admin;
  const other = `${topic}-other`;
  trial.onEnd(() => topics.delete(other));
  await Promise.all([trial.createTopic(), topics.create({ name: other, partitions: 1 })]);
  await subscriptions.create({ topic, name: 'forgotten' });
  const [driver, hasty] = await Promise.all([
    trial.driver(),
    trial.client({ sendTimeoutMs: SHORT_TIMEOUT_MILLISECONDS }),
  ]);
  const sender = new Sender(trial, driver);
  await sender.succeed([sender.send('old', ['unread'.padEnd(BUFFER_BYTES)])]);
  await topics.alter(topic, { retentionBytes: 1_024 });
  let tries = 0;
  // A retry that is on its way at the deadline has an unknown outcome.
  const refused = await trial.until('a certain refusal that names the subscription', async () => {
    const send = { op: 'send', topic, group: `hasty-${++tries}`, values: ['refused'] } as const;
    const answer = await trial.answer('a send to a full partition', hasty.ask(send));
    return !answer.ok && answer.outcome === 'not-applied' && answer.message.includes('"forgotten"') && answer;
  });
  expectError('a send to a full partition', refused, 'BACKLOG_FULL', 'DEADLINE');
  const waiting = numbered('waiting', 3).map((value) => sender.send('a', [value]));
  await trial.succeed(driver, { op: 'send', topic: other, group: 'a', values: ['other topic'] });
  expectEqual('the sends that wait for space', sender.unanswered, waiting.length);
  await topics.alter(topic, { retentionBytes: 0 });
  await sender.succeed(waiting);
  await trial.until('a later send of the refused group', async () => {
    const send = { op: 'send', topic, group: `hasty-${tries}`, values: ['later'] } as const;
    const answer = await trial.answer('a later send', hasty.ask(send));
    return answer.ok;
  });
  const stored = await trial.stored();
  const valuesOf = (name: string): string[] =>
    stored.flatMap(({ group, value }) => (group === name ? value.toString() : []));
  expectEqual('what is stored after the refusals', valuesOf('a'), numbered('waiting', 3));
  expectEqual('the refused send is stored', valuesOf(`hasty-${tries}`).includes('refused'), false);
}
