import { RejectMessage } from '@seriatim/client';
import type { Answer, Call, CallReceipt } from '../driver-protocol.ts';
import { DONE, Handlers, SUBSCRIPTION } from '../runner/handlers.ts';
import { runSteps } from '../runner/own-consumer.ts';
import type { PlainScenario } from '../runner/scenario.ts';
import { expectEqual, expectError, expectOk, type Trial } from '../runner/trial.ts';
import { FIRST_ATTEMPT_MILLISECONDS, heldValue } from './producer.ts';
import { storedValues } from './sending.ts';

export const CALL_SCENARIOS: readonly PlainScenario[] = [
  { name: 'calls/reply', play: reply },
  { name: 'calls/refusal', play: refusal },
  { name: 'calls/blocked-group', play: blockedGroup },
  { name: 'calls/lost-reply', play: lostReply },
  { name: 'calls/replying-step', play: replyingStep },
];

export const REJECTION = 'the bank refused card 17';

export const beginCalls = (trial: Trial) =>
  Promise.all([Handlers.create(trial, { steps: true }), trial.driver()]);

export const callOf = (trial: Trial, group: string, value: string): Call => ({
  op: 'call',
  topic: trial.topic,
  subscription: SUBSCRIPTION,
  group,
  value,
  timeoutMs: trial.longMilliseconds,
});

/**
 * Replies with the value and the sequence. It refuses `unwelcome`, and does not reply to `silent`.
 * It rejects if `rejects` says so.
 */
export function serve(trial: Trial, rejects: () => boolean = () => false): void {
  runSteps(trial, ({ value, sequence }, step) => {
    if (rejects()) throw new RejectMessage(REJECTION);
    if (`${value}` !== 'silent') step.reply(`${value} #${sequence}`, { refused: `${value}` === 'unwelcome' });
  });
}

export function receiptOf(answer: Answer): CallReceipt {
  if (answer.ok || !answer.receipt) throw new Error('the error of a stored call has no receipt');
  return answer.receipt;
}

async function reply(trial: Trial): Promise<void> {
  const [, driver] = await beginCalls(trial);
  serve(trial);
  // The second send waits in the producer, and the call must not overtake it.
  const { value, wire } = heldValue(trial);
  const sends = [value, 'waiting'].map((one) =>
    driver.ask({ op: 'send', topic: trial.topic, group: 'a', values: [one] }),
  );
  const order = { ...callOf(trial, 'a', 'grüß'), sendId: 'order-1' };
  const calling = driver.ask(order);
  await trial.until('the event queued', () => sends.every(({ queued }) => queued));
  wire.release();
  const answer = await trial.answer('call', calling);
  expectOk('call', answer);
  expectEqual('the reply', answer.reply, 'grüß #3');
  expectEqual('the reply to a repeat', (await trial.succeed(driver, order)).reply, 'grüß #3');
  const silent = await trial.answer('call', driver.ask(callOf(trial, 'a', 'silent')));
  expectError('a call whose step does not reply', silent, 'NO_REPLY');
  expectEqual('the sequence in its receipt', receiptOf(silent).sequence, 4);
  expectEqual('what is stored', await storedValues(trial), [value, 'waiting', 'grüß', 'silent']);
}

async function refusal(trial: Trial): Promise<void> {
  const [, driver] = await beginCalls(trial);
  serve(trial);
  const call = callOf(trial, 'a', 'unwelcome');
  const refused = await trial.answer('call', driver.ask(call));
  expectError('a call that its step refuses', refused, 'REFUSED');
  const { topic, subscription, timeoutMs } = call;
  const receipt = receiptOf(refused);
  await trial.refuse(driver, { op: 'reply', topic, subscription, receipt, timeoutMs }, 'REFUSED');
  const next = await trial.succeed(driver, callOf(trial, 'a', 'welcome'));
  expectEqual('the reply to the next call', next.reply, 'welcome #2');
}

async function blockedGroup(trial: Trial): Promise<void> {
  const [handlers, driver] = await beginCalls(trial);
  let rejects = true;
  serve(trial, () => rejects);
  const call = callOf(trial, 'a', 'order');
  const blocked = await trial.answer('call', driver.ask(call));
  expectError('a call whose group is parked', blocked, 'GROUP_BLOCKED');
  await handlers.untilState('a', 'parked');
  rejects = false;
  await handlers.operate('a', 'retry', 1);
  await handlers.untilState('a', 'drained');
  const { topic, subscription, timeoutMs } = call;
  const again = await trial.succeed(driver, {
    op: 'reply',
    topic,
    subscription,
    receipt: receiptOf(blocked),
    timeoutMs,
  });
  expectEqual('the reply for the receipt', again.reply, 'order #1');
  expectEqual('what is stored', await storedValues(trial), ['order']);
}

async function lostReply(trial: Trial): Promise<void> {
  const [, driver] = await beginCalls(trial);
  serve(trial);
  let tries = 0;
  // A first attempt can store nothing, and a client may wait for its answer to try again.
  await trial.until('a call that is stored while its answer waits', async () => {
    const { value, wire } = heldValue(trial, `lost-${++tries}`);
    const calling = driver.ask(callOf(trial, `group-${tries}`, value));
    const copies = async (): Promise<number> =>
      (await storedValues(trial)).filter((one) => one === value).length;
    const deadline = performance.now() + FIRST_ATTEMPT_MILLISECONDS;
    await trial.until(
      'the call to be stored',
      async () => (await copies()) > 0 || performance.now() > deadline,
    );
    const wasStored = (await copies()) > 0;
    wire.cut();
    const answer = await trial.answer('call', calling);
    expectOk('a call whose connection broke', answer);
    expectEqual('its reply', answer.reply, `${value} #1`);
    expectEqual('the number of its stored messages', await copies(), 1);
    return wasStored;
  });
}

async function replyingStep(trial: Trial): Promise<void> {
  const [handlers, driver] = await beginCalls(trial);
  handlers.rule = ({ attempt, messages }) =>
    attempt === 1
      ? { outcome: 'fail', reason: 'no luck', reply: 'wrong' }
      : { ...DONE, reply: `re: ${messages[0]?.value}` };
  handlers.work(driver, { steps: true });
  const calling = trial.producer.call(trial.topic, SUBSCRIPTION, { group: 'a', value: 'grüß' });
  expectEqual('the reply', (await calling).toString(), 're: grüß');
  await handlers.complete();
}
