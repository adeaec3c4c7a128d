/** What a web server needs, whose visitors share one client and one group. */
import type { Answer, Question } from '../driver-protocol.ts';
import type { Call, Driver } from '../runner/driver.ts';
import { DONE } from '../runner/handlers.ts';
import type { PlainScenario } from '../runner/scenario.ts';
import { Sender } from '../runner/sender.ts';
import { expectEqual, expectError, expectOk, type Trial } from '../runner/trial.ts';
import { beginCalls, callOf, REJECTION, receiptOf, serve } from './calls.ts';
import { heldValue } from './producer.ts';

export const STRANGER_SCENARIOS: readonly PlainScenario[] = [
  { name: 'strangers/independent-sends', play: independentSends },
  { name: 'strangers/reused-id', play: reusedId },
  { name: 'strangers/overlapping-ids', play: overlappingIds },
  { name: 'strangers/missing-replies', play: missingReplies },
  { name: 'strangers/call-in-step', play: callInStep },
  { name: 'strangers/reset', play: reset },
];

const INDEPENDENT = { independent: true } as const;

type Failure = Extract<Answer, { ok: false }>;

async function failureOf(trial: Trial, driver: Driver, question: Question, code: string): Promise<Failure> {
  const answer = await trial.answer(question.op, driver.ask(question));
  expectError(question.op, answer, code);
  return answer as Failure;
}

async function independentSends(trial: Trial): Promise<void> {
  const sender = new Sender(trial, await trial.client({}));
  // Only the second of these failures halts its group.
  for (const sent of [sender.send('a', ['early'], INDEPENDENT), sender.send('halted', ['early'])])
    expectError('a send to a missing topic', await sender.answer(sent), 'UNKNOWN_TOPIC');
  await trial.createTopic();
  await sender.succeed([sender.send('halted', ['independent'], INDEPENDENT)]);
  const halted = await sender.answer(sender.send('halted', ['ordered']));
  expectError('an ordered send to a halted group', halted, 'EARLIER_FAILED');

  const { value, wire } = heldValue(trial);
  const first = sender.send('a', [value]);
  const badIndependent = sender.send('a', ['bad-independent'], { ...INDEPENDENT, expectedSequence: 7 });
  const ordered = sender.send('a', ['ordered']);
  const badOrdered = sender.send('a', ['bad-ordered'], { expectedSequence: 7 });
  const independent = sender.send('a', ['independent'], INDEPENDENT);
  const behind = sender.send('a', ['behind']);
  await sender.untilQueued();
  wire.release();
  for (const sent of [badIndependent, badOrdered])
    expectError('a send with a wrong expected sequence', await sender.answer(sent), 'SEQUENCE_CONFLICT');
  expectError('an ordered send behind a failed one', await sender.answer(behind), 'EARLIER_FAILED');
  await sender.succeed([first, ordered, independent]);
  const stored = (await trial.stored()).map((message) => `${message.group} ${message.value}`);
  expectEqual('what is stored', stored.sort(), [
    `a ${value}`,
    'a independent',
    'a ordered',
    'halted independent',
  ]);
}

async function reusedId(trial: Trial): Promise<void> {
  const [, driver] = await beginCalls(trial);
  serve(trial);
  const call = { ...callOf(trial, 'a', 'first'), sendId: 'key' };
  await trial.succeed(driver, call);
  const reusing = failureOf(trial, driver, { ...call, value: 'other' }, 'ID_REUSED');
  const [{ firstReceipt: receipt }, valid] = await Promise.all([
    reusing,
    trial.succeed(driver, { ...call, value: 'valid', sendId: 'own-key' }),
  ]);
  expectEqual('the reply to the call behind a reused id', valid.reply, 'valid #2');
  if (!receipt) throw new Error('ID_REUSED has no first receipt');
  const { topic, subscription, timeoutMs } = call;
  const { reply } = await trial.succeed(driver, { op: 'reply', topic, subscription, receipt, timeoutMs });
  expectEqual('the reply for the first receipt', reply, 'first #1');
}

/** A client may put these sends into one run. Each must end as if it had gone alone. */
async function overlappingIds(trial: Trial): Promise<void> {
  const [driver] = await Promise.all([trial.driver(), trial.createTopic()]);
  const sender = new Sender(trial, driver);
  const cases = [
    { id: 'a', value: 'a', ordered: 'stored 4' },
    { id: 'old', value: 'old', ordered: 'repeat 1' },
    { id: 'b', value: 'b', ordered: 'stored 5' },
    { id: 'b', value: 'b', ordered: 'repeat 5' },
    { id: 'c', value: 'c', ordered: 'stored 6' },
    { id: 'used', value: 'other', ordered: 'ID_REUSED 2' },
    { id: 'd', value: 'd', ordered: 'EARLIER_FAILED', independent: 'stored 7' },
    { id: 'd', value: 'other', ordered: 'EARLIER_FAILED', independent: 'ID_REUSED 7' },
  ];
  for (const group of ['ordered', 'independent'] as const) {
    const kind = group === 'independent' ? INDEPENDENT : {};
    for (const id of ['old', 'used']) await sender.succeed([sender.send(group, [id], { sendId: id })]);
    const { value: held, wire } = heldValue(trial, group);
    sender.send(group, [held], kind);
    const sends = cases.map(({ id, value }) => sender.send(group, [value], { ...kind, sendId: id }));
    await sender.untilQueued();
    wire.release();
    const answers = await Promise.all(sends.map((sent) => sender.answer(sent)));
    const expected = cases.map((one) => one[group] ?? one.ordered);
    expectEqual(`the results of the ${group} sends`, answers.map(summaryOf), expected);

    await sender.succeed([sender.send(group, ['last'])]);
    const stored = (await trial.stored()).filter((message) => message.group === group);
    const added = cases.filter((_, at) => expected[at]?.startsWith('stored')).map(({ value }) => value);
    expectEqual(
      `the ${group} messages`,
      stored.map(({ value }) => `${value}`),
      ['old', 'used', held, ...added, 'last'],
    );
  }
}

function summaryOf(answer: Answer): string {
  if (!answer.ok) return `${answer.code} ${answer.firstReceipt?.sequence ?? ''}`.trim();
  const [receipt] = answer.receipts ?? [];
  return `${receipt?.duplicate ? 'repeat' : 'stored'} ${receipt?.sequence}`;
}

async function missingReplies(trial: Trial): Promise<void> {
  const [handlers, driver] = await beginCalls(trial);
  let rejects = false;
  serve(trial, () => rejects);
  const silent = await failureOf(trial, driver, callOf(trial, 'a', 'silent'), 'NO_REPLY');
  expectEqual('the outcome of a step that does not reply', silent.stepOutcome, 'committed');

  rejects = true;
  const call = callOf(trial, 'b', 'order');
  const blocked = await failureOf(trial, driver, call, 'GROUP_BLOCKED');
  expectEqual("whether the reason has the handler's error", blocked.reason?.includes(REJECTION), true);
  expectEqual("whether the message has the handler's error", blocked.message.includes(REJECTION), false);

  await handlers.untilState('b', 'parked');
  await handlers.operate('b', 'skip', 1);
  await handlers.untilState('b', 'drained');
  const { topic, subscription, timeoutMs } = call;
  const again = { op: 'reply', topic, subscription, receipt: receiptOf(blocked), timeoutMs } as const;
  const skipped = await failureOf(trial, driver, again, 'NO_REPLY');
  expectEqual('the outcome of a skipped step', skipped.stepOutcome, 'not-committed');
}

async function callInStep(trial: Trial): Promise<void> {
  const [handlers, driver] = await beginCalls(trial);
  handlers.rule = ({ group }) => (group === 'a' ? { ...DONE, callGroup: 'b' } : { ...DONE, reply: 'ok' });
  handlers.work(driver, { steps: true, concurrency: 2 });
  await handlers.send(['a']);
  await trial.until('the step to fail with an error that names emit', async () => {
    const { failures, why } = await handlers.explain('a');
    return failures > 0 && /emit/i.test(why);
  });
  await handlers.endWorker();
  const groups = (await trial.stored()).map(({ group }) => group);
  expectEqual('the groups of the stored messages', groups, ['a']);
}

async function reset(trial: Trial): Promise<void> {
  const { topic, producer, cluster } = trial;
  const [driver] = await Promise.all([trial.driver(), trial.createTopic()]);
  const read = { op: 'read', topic, group: 'a', resets: true } as const;
  await producer.send(topic, { group: 'a', value: 'old' });
  const live = driver.ask({ ...read, follow: 2 });
  await trial.until('the first message', () => live.messages.length > 0);
  await cluster.admin.groups.delete(topic, 'a');
  await trial.until('a reset', () => live.resets.length > 0);
  await producer.send(topic, { group: 'a', value: 'new' });
  await expectRead('the live read', live, ['old', 'new'], [{ reason: 'deleted', after: 1 }]);

  const after = (index: number): Call =>
    driver.ask({ ...read, position: live.messages[index]?.position ?? '' });
  await expectRead('the read after the old message', after(0), ['new'], [{ reason: 'deleted', after: 0 }]);
  await expectRead('the read after the new message', after(1), [], []);

  async function expectRead(
    what: string,
    call: Call,
    values: string[],
    resets: Call['resets'],
  ): Promise<void> {
    expectOk(what, await trial.answer(what, call));
    expectEqual(
      `the messages of ${what}`,
      call.messages.map(({ value }) => value),
      values,
    );
    expectEqual(`the resets of ${what}`, call.resets, resets);
  }
}
