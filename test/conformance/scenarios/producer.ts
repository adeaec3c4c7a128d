import type { Send } from '../driver-protocol.ts';
import type { Wire } from '../runner/network.ts';
import type { PlainScenario } from '../runner/scenario.ts';
import { Sender } from '../runner/sender.ts';
import { expectEqual, expectError, type Trial } from '../runner/trial.ts';
import { HEADERS, LARGE_BYTES, MESSAGE_BYTES_MAX, numbered, TRACEPARENT } from './samples.ts';

const SHORT_TIMEOUT_MILLISECONDS = 2_000;
export const FIRST_ATTEMPT_MILLISECONDS = 10_000;
const EARLIER_FAILED = 'EARLIER_FAILED (not-applied)';
const CONFLICT = 'SEQUENCE_CONFLICT (not-applied)';

export const PRODUCER_SCENARIOS: readonly PlainScenario[] = [
  { name: 'producer/unknown-outcome', play: unknownOutcome },
  { name: 'producer/create', play: create },
  { name: 'producer/receipts', play: receipts },
  { name: 'producer/headers', play: headers },
  { name: 'producer/large-messages', play: largeMessages },
  { name: 'producer/expected-sequence', play: expectedSequence },
  { name: 'producer/lost-answer', play: lostAnswer },
  { name: 'producer/order-after-failure', play: orderAfterFailure },
  { name: 'producer/halted-group', play: haltedGroup },
  { name: 'producer/revoked-token', play: revokedToken },
  { name: 'producer/close', play: close },
];

export async function begin(trial: Trial, partitions = 1): Promise<Sender> {
  const [driver] = await Promise.all([trial.driver(), trial.createTopic(partitions)]);
  return new Sender(trial, driver);
}

/** A value whose answer waits, on whichever connection the driver sends it. */
export function heldValue(trial: Trial, name = 'held'): { value: string; wire: Wire } {
  const value = `${name}-in-${trial.topic}`;
  const wire = trial.watch(value);
  wire.holdAnswers();
  return { value, wire };
}

async function create(trial: Trial): Promise<void> {
  const { topic, cluster } = trial;
  const driver = await trial.driver();
  const subscribe = { op: 'createSubscription', topic, subscription: 'created' } as const;
  const early = await trial.answer(subscribe.op, driver.ask(subscribe));
  expectError('a subscription of a missing topic', early, 'UNKNOWN_TOPIC (not-applied)');
  await trial.succeed(driver, { op: 'createTopic', topic, partitions: 2 });
  await trial.succeed(driver, subscribe);
  const { subscription, partitions } = await cluster.admin.subscriptions.get(topic, 'created');
  expectEqual('the number of partitions', partitions.length, 2);
  expectEqual('the start of the subscription', subscription.start, 'earliest');
}

async function receipts(trial: Trial): Promise<void> {
  const sender = await begin(trial, 3);
  for (const [at, round] of numbered('round', 10).entries()) {
    for (const group of numbered('grüppe', 12)) sender.send(group, numbered(round, 1 + (at % 3)));
  }
  await sender.succeed();
  await sender.check();
}

async function headers(trial: Trial): Promise<void> {
  const sender = await begin(trial);
  sender.send('a', ['first', 'second'], { headers: HEADERS, traceparent: TRACEPARENT });
  sender.send('a', ['bare']);
  await sender.succeed();
  await sender.check();
  const stored = (await trial.stored()).map((message) =>
    message.headers.map(({ name, value }) => [name, Buffer.from(value).toString()]).sort(),
  );
  const all = Object.entries({ ...HEADERS, traceparent: TRACEPARENT });
  expectEqual('the stored headers', stored, [all, all, []]);
}

async function largeMessages(trial: Trial): Promise<void> {
  const sender = await begin(trial);
  // While the first answer is held, the waiting sends grow beyond the limit of one request.
  const { value, wire } = heldValue(trial);
  const good = [value, ...numbered('large', 5).map((id) => id.padEnd(LARGE_BYTES))].map((one) =>
    sender.send('a', [one]),
  );
  const tooLarge = sender.send('b', ['too-large'.padEnd(MESSAGE_BYTES_MAX + 1)]);
  good.push(sender.send('c', ['small']));
  await sender.untilQueued();
  wire.release();
  expectError('a message over 1 MiB', await sender.answer(tooLarge), 'MESSAGE_TOO_LARGE (not-applied)');
  await sender.succeed(good);
  await sender.check();
}

async function expectedSequence(trial: Trial): Promise<void> {
  const sender = await begin(trial);
  await sender.succeed([sender.send('a', ['first', 'second'], { expectedSequence: 0 })]);
  for (const wrong of [0, 1, 3]) {
    const answer = await sender.answer(
      sender.send('a', numbered(`expects-${wrong}`, 2), { expectedSequence: wrong }),
    );
    expectError(`a send that expects ${wrong} of 2 messages`, answer, CONFLICT);
  }
  await sender.succeed([
    sender.send('a', ['third'], { expectedSequence: 2 }),
    sender.send('a', ['fourth']),
    sender.send('a', ['fifth'], { expectedSequence: 4 }),
  ]);
  await sender.check();
}

async function lostAnswer(trial: Trial): Promise<void> {
  const sender = await begin(trial);
  /** False if the first attempt stored nothing. A client may wait for an answer to try again. */
  const loseAnswer = async (group: string, at: number, more: Partial<Send>): Promise<boolean> => {
    const { value, wire } = heldValue(trial, `lost-${group}-${at}`);
    const sent = sender.send(group, [value, `with-${at}`], more);
    const deadline = performance.now() + FIRST_ATTEMPT_MILLISECONDS;
    const { isStored } = await trial.until('the message to be stored', async () => {
      const isStored = await sender.isStored(sent);
      return (isStored || performance.now() > deadline) && { isStored };
    });
    sender.send(group, [`behind-${at}`]);
    await sender.untilQueued();
    wire.cut();
    await sender.check();
    await sender.succeed();
    return isStored;
  };
  let tries = 0;
  await trial.until('messages that are stored while their answers wait', async () => {
    const group = `group-${++tries}`;
    // The first run of a group, a later run, and a conditional run.
    for (const [at, more] of [{}, {}, { expectedSequence: 6 }].entries())
      if (!(await loseAnswer(group, at, more))) return false;
    return true;
  });
}

async function orderAfterFailure(trial: Trial): Promise<void> {
  const sender = await begin(trial);
  const { value, wire } = heldValue(trial);
  const first = sender.send('a', [value]);
  const failing = sender.send('a', ['conflict'], { expectedSequence: 7 });
  const behind = numbered('behind', 2).map((id) => sender.send('a', [id]));
  const neighbour = sender.send('b', ['neighbour']);
  await sender.untilQueued();
  wire.release();
  expectError('a send with a wrong expected sequence', await sender.answer(failing), CONFLICT);
  for (const sent of behind)
    expectError('a send behind a failed one', await sender.answer(sent), EARLIER_FAILED);
  await sender.succeed([first, neighbour, sender.send('a', ['afterwards'])]);
  await sender.check();
}

async function haltedGroup(trial: Trial): Promise<void> {
  const driver = await trial.driver();
  const sender = new Sender(trial, driver);
  const refused = await sender.answer(sender.send('a', ['refused']));
  expectError('a send to a missing topic', refused, 'UNKNOWN_TOPIC (not-applied)');
  await trial.createTopic();
  expectError('a send to a halted group', await sender.answer(sender.send('a', ['halted'])), EARLIER_FAILED);
  await trial.succeed(driver, { op: 'resumeGroup', topic: trial.topic, group: 'a' });
  await sender.succeed([sender.send('a', ['resumed'])]);
  await sender.check();
}

async function unknownOutcome(trial: Trial): Promise<void> {
  const [driver] = await Promise.all([
    trial.driver({ sendTimeoutMs: SHORT_TIMEOUT_MILLISECONDS }),
    trial.createTopic(),
  ]);
  const sender = new Sender(trial, driver);
  // On a busy machine any send can time out, even before it leaves. So both steps try again.
  let tries = 0;
  const { group, wire, answer } = await trial.until('a send that is stored before it times out', async () => {
    const { value, wire } = heldValue(trial, `held-${++tries}`);
    const sent = sender.send(`group-${tries}`, [value]);
    const answer = await sender.answer(sent);
    if (await sender.isStored(sent)) return { group: sent.group, wire, answer };
    wire.cut();
    return false;
  });
  const said = answer.ok ? 'success' : answer.outcome;
  expectEqual('the outcome of a stored send whose answer never came', said, 'unknown');
  wire.cut();
  await trial.until('the group to take a send after the timeout', async () => {
    return (await sender.answer(sender.send(group, [`later-${++tries}`]))).ok;
  });
  await sender.check();
}

async function revokedToken(trial: Trial): Promise<void> {
  const [token] = await Promise.all([trial.createToken('produce'), trial.createTopic()]);
  const sender = new Sender(trial, await trial.driver({ token }));
  await sender.succeed([sender.send('a', ['allowed'])]);
  await trial.revokeToken();
  // A node can hear of the revocation a moment later.
  let tries = 0;
  const refused = await trial.until('a send to fail', async () => {
    const answer = await sender.answer(sender.send('a', [`revoked-${++tries}`]));
    return !answer.ok && answer;
  });
  expectError('a send with a revoked token', refused, 'UNAUTHENTICATED');
  await sender.check();
}

async function close(trial: Trial): Promise<void> {
  const [driver] = await Promise.all([trial.driver(), trial.createTopic()]);
  const sender = new Sender(trial, driver);
  const { value, wire } = heldValue(trial);
  const values = [value, ...numbered('pending', 3)];
  for (const one of values) sender.send('a', [one]);
  await sender.untilQueued();
  const closed = trial.close(driver);
  wire.release();
  await closed;
  const stored = (await trial.stored()).map((message) => message.value.toString());
  expectEqual('what is stored after the client has closed', stored, values);
}
