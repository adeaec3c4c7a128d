/** No scenario depends on when a timer fires: each is overdue, or at least an hour ahead. */
import type { TimerChange } from '../driver-protocol.ts';
import { DONE, Handlers } from '../runner/handlers.ts';
import type { PlainScenario } from '../runner/scenario.ts';
import { expectEqual, expectError, type Trial } from '../runner/trial.ts';
import { begin, FIRST_ATTEMPT_MILLISECONDS, heldValue } from './producer.ts';
import { HEADERS } from './samples.ts';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const PAST = 1_600_000_000_123;

export const TIMER_SCENARIOS: readonly PlainScenario[] = [
  { name: 'producer/timers', play: timers },
  { name: 'producer/timer-lost-answer', play: lostAnswer },
  { name: 'producer/invalid-timer', play: invalidTimer },
  { name: 'worker/fired-timer', play: firedTimer },
  { name: 'worker/postpone', play: postpone },
];

export const inDays = (name: string, days: number): TimerChange => ({ name, value: '', afterMs: days * DAY });

/** The name of each pending timer, and the days until it is due. */
export async function pending({ cluster, topic }: Trial, group: string): Promise<string[]> {
  const { timers } = await cluster.admin.timers.list(topic, { group });
  return timers.map(({ name, dueMs }) => `${name} ${Math.round((dueMs - Date.now()) / DAY)}`);
}

async function timers(trial: Trial): Promise<void> {
  const sender = await begin(trial);
  // While the first answer is held, messages and placeholders wait next to each other.
  const { value, wire } = heldValue(trial);
  sender.send('a', [value]);
  const first = ['kept', 'replaced', 'paid', 'dropped'].map((name) => inDays(name, 1));
  sender.send('a', ['first', 'second'], { timers: first });
  sender.send('a', [], { timers: [inDays('später', 100)] });
  sender.send('a', ['third']);
  sender.send('a', [], { timers: [{ name: 'dropped', cancel: true }] });
  sender.send('a', ['fourth'], { timers: [inDays('replaced', 2), { name: 'paid', cancel: true }] });
  sender.send('b', [], { timers: [{ name: 'missing', cancel: true }] });
  await sender.untilQueued();
  wire.release();
  await sender.succeed();
  const conflict = sender.send('a', ['conflict'], { expectedSequence: 1, timers: [inDays('refused', 1)] });
  expectError('a send with a wrong expected sequence', await sender.answer(conflict), 'SEQUENCE_CONFLICT');
  await sender.check();
  expectEqual('the timers and their days', await pending(trial, 'a'), ['kept 1', 'replaced 2', 'später 100']);

  const overdue = { name: 'overdue', atMs: PAST, value: 'fired', headers: HEADERS };
  await sender.succeed([sender.send('b', [], { timers: [overdue] })]);
  const fired = await trial.until('the timer to fire', async () =>
    (await trial.stored()).find(({ group }) => group === 'b'),
  );
  const headers = fired.headers.slice(0, -2).map(({ name, value }) => [name, Buffer.from(value).toString()]);
  expectEqual(
    'the fired message',
    [fired.sequence, fired.value.toString(), fired.timer, headers.sort()],
    [1, 'fired', { name: 'overdue', due: PAST }, Object.entries(HEADERS)],
  );
}

async function lostAnswer(trial: Trial): Promise<void> {
  const sender = await begin(trial);
  /** False if the first attempt set nothing. A client may wait for an answer to try again. */
  const loseAnswer = async (group: string, values: readonly string[]): Promise<boolean> => {
    const { value, wire } = heldValue(trial, `lost-${group}-${values.length}`);
    sender.send(group, values, { timers: [{ ...inDays('once', 1), value, headers: HEADERS }] });
    const deadline = performance.now() + FIRST_ATTEMPT_MILLISECONDS;
    const { isSet } = await trial.until('the timer to be set', async () => {
      const isSet = (await pending(trial, group)).length > 0;
      return (isSet || performance.now() > deadline) && { isSet };
    });
    // A retry that is no duplicate would bring the timer back.
    await trial.producer.cancelTimer(trial.topic, { group, name: 'once' });
    wire.cut();
    await sender.succeed();
    if (isSet) expectEqual('the timers after the retry', await pending(trial, group), []);
    return isSet;
  };
  let tries = 0;
  await trial.until('timers that are set while their answers wait', async () => {
    const group = `group-${++tries}`;
    return (await loseAnswer(group, [])) && loseAnswer(group, ['stored']);
  });
  await sender.check();
}

async function invalidTimer(trial: Trial): Promise<void> {
  const sender = await begin(trial);
  const wrong = [
    inDays('ü'.repeat(65), 1),
    inDays('far', 3_661),
    { name: 'seconds', value: '', atMs: 2e9 },
    { ...inDays('large', 1), value: 'x'.repeat(17_000) },
  ];
  const codes = ['INVALID_TIMER', 'INVALID_ARGUMENT', 'MESSAGE_TOO_LARGE'];
  for (const [at, timer] of wrong.entries()) {
    const before = sender.send(`bad-${at}`, ['before']);
    const bad = sender.send(`bad-${at}`, ['refused'], { timers: [inDays('valid', 1), timer] });
    await sender.succeed([before, sender.send(`good-${at}`, ['beside'], { timers: [inDays('valid', 1)] })]);
    expectError(`a send with the timer ${timer.name}`, await sender.answer(bad), ...codes);
    expectEqual('the timers of a refused send', await pending(trial, bad.group), []);
  }
  await sender.check();
}

async function firedTimer(trial: Trial): Promise<void> {
  const [handlers, driver] = await Promise.all([Handlers.create(trial), trial.driver()]);
  await handlers.send(['a']);
  // An application that forwards the headers of a fired message repeats their names.
  const headers = [{ name: 'seriatim-timer', value: 'earlier' }];
  await trial.producer.schedule(trial.topic, { group: 'a', name: 'fällig', at: PAST, value: 'due', headers });
  handlers.work(driver);
  const got = (at: number) =>
    handlers.begun.flatMap((one) => one.messages).find((one) => one.sequence === at);
  const { timer } = await trial.until("the timer's message", () => got(2));
  expectEqual('the timer of a fired message', timer, { name: 'fällig', dueMs: PAST });
  expectEqual('the timer of another message', got(1)?.timer ?? null, null);
  await handlers.complete();
}

async function postpone(trial: Trial): Promise<void> {
  // A lost lease counts as a failure, so the limit leaves room for some.
  const maxDeliveries = 10;
  const [handlers, driver] = await Promise.all([Handlers.create(trial, { maxDeliveries }), trial.driver()]);
  const later = { outcome: 'postpone', reason: 'the partner is busy', postponeMs: 1 } as const;
  let times = 0;
  handlers.rule = ({ messages }) => {
    const doneMessages = messages.findIndex(({ sequence }) => sequence === 2);
    return doneMessages >= 0 && times++ <= maxDeliveries ? { ...later, doneMessages } : DONE;
  };
  await handlers.send(['a'], 4);
  handlers.work(driver, { messagesPerTask: 3 });
  const { state } = await handlers.untilState('a', 'parked', 'drained');
  expectEqual('a group that was postponed more often than it may fail', state, 'drained');
  await handlers.complete();

  handlers.rule = ({ group }) => (group === 'waits' ? { ...later, postponeMs: 5 * HOUR } : DONE);
  await handlers.send(['waits', 'other'], 2);
  handlers.work(driver, { concurrency: 1 });
  const { why, settledSequence, untilMs } = await trial.until('the group to be postponed', async () => {
    const explanation = await handlers.explain('waits');
    return explanation.postponed && explanation;
  });
  expectEqual(
    'the postponed group',
    {
      settledSequence,
      hasReason: why.includes(later.reason),
      hours: Math.round((untilMs - Date.now()) / HOUR),
    },
    { settledSequence: 0, hasReason: true, hours: 5 },
  );
  await handlers.untilHandled(['other']);
  await handlers.endWorker();
}
