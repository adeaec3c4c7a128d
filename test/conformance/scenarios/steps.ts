/** A handler can run twice, so the checks read only what is committed. */
import { DONE, Handlers, type Result, type Rule, SUBSCRIPTION } from '../runner/handlers.ts';
import type { PlainScenario } from '../runner/scenario.ts';
import { expectEqual, type Trial } from '../runner/trial.ts';
import { inDays, pending } from './timers.ts';

export const STEP_SCENARIOS: readonly PlainScenario[] = [
  { name: 'worker/killed-step', play: killedStep },
  { name: 'worker/failed-step', play: failedStep },
  { name: 'worker/step-timers', play: stepTimers },
  { name: 'worker/late-step', play: lateStep },
  { name: 'worker/invalid-effects', play: invalidEffects },
  { name: 'worker/large-effects', play: largeEffects },
];

/** The group of the trial's own topic that gets all emits. */
const TARGET = 'target';

const emit = ({ topic }: Trial, value: string) => ({ topic, group: TARGET, value });

async function begin(trial: Trial, rule: Rule, maxDeliveries = 1_000): Promise<Handlers> {
  const settings = { steps: true, emitsTo: [trial.topic], maxDeliveries };
  const [handlers, driver] = await Promise.all([Handlers.create(trial, settings), trial.driver()]);
  handlers.rule = (handler) => (handler.group === TARGET ? DONE : rule(handler));
  handlers.work(driver, { steps: true, concurrency: 8 });
  return handlers;
}

export async function stateOf({ cluster, topic }: Trial, group: string): Promise<string | undefined> {
  return (await cluster.admin.subscriptions.state(topic, SUBSCRIPTION, group))?.toString();
}

export const untilState = (trial: Trial, group: string, state: string | undefined) =>
  trial.until(`the state of ${group} to be ${state}`, async () => (await stateOf(trial, group)) === state);

const untilEmitted = (trial: Trial, count: number) =>
  trial.until(`${count} emits`, async () => {
    const emitted = (await trial.stored()).filter(({ group }) => group === TARGET);
    return emitted.length >= count && emitted.map(({ value }) => value.toString());
  });

async function killedStep(trial: Trial): Promise<void> {
  let isKilled = false;
  const handlers = await begin(trial, ({ groupState, messages: [message] }) => {
    const state = `${groupState}${message?.sequence}`;
    if (message?.sequence === 4 && !isKilled) {
      // The steps before this one might not be committed yet.
      isKilled = true;
      handlers.killWorker();
    }
    return { ...DONE, state, emits: [emit(trial, state)] };
  });
  await handlers.send(['a'], 6);
  await trial.until('the fourth step', () => isKilled);
  handlers.work(await trial.driver(), { steps: true });
  await untilState(trial, 'a', '123456');
  expectEqual('the emits', await untilEmitted(trial, 6), ['1', '12', '123', '1234', '12345', '123456']);
  await handlers.complete();
}

/** Gives each result to a group's first message, skips that message, and looks for its effects. */
async function expectNoEffects(trial: Trial, results: Record<string, [Result, RegExp]>): Promise<void> {
  const wrong = { state: 'wrong', emits: [emit(trial, 'wrong')], timers: [inDays('wrong', 1)] };
  let postponements = 0;
  const rule: Rule = ({ group, groupState, messages }) => {
    if (messages[0]?.sequence !== 1)
      return {
        ...DONE,
        state: `${groupState}right`,
        emits: [emit(trial, group)],
        timers: [inDays('right', 1)],
      };
    const result = { ...DONE, ...wrong, ...results[group]?.[0] };
    // Only a parked message can be skipped.
    return result.outcome === 'postpone' && postponements++ > 0 ? { ...result, outcome: 'reject' } : result;
  };
  const handlers = await begin(trial, rule, 2);
  for (const [group, [, reason]] of Object.entries(results)) {
    await handlers.send([group], 2);
    await trial.until(`the group ${group} to stop with the reason ${reason}`, async () => {
      const { state, why } = await handlers.explain(group);
      if (state !== 'parked') return false;
      if (reason.test(why)) return true;
      // A lost lease can park the group too.
      await handlers.operate(group, 'retry', 1);
      return false;
    });
    await handlers.operate(group, 'skip', 1);
    await untilState(trial, group, 'right');
    await untilTimers(trial, group, 'right 1');
  }
  const names = Object.keys(results).sort();
  expectEqual('the emits', (await untilEmitted(trial, names.length)).sort(), names);
  await handlers.endWorker();
}

function failedStep(trial: Trial): Promise<void> {
  return expectNoEffects(trial, {
    fail: [{ outcome: 'fail', reason: 'no luck' }, /no luck/],
    reject: [{ outcome: 'reject', reason: 'no way' }, /no way/],
    postpone: [{ outcome: 'postpone', reason: 'not now', postponeMs: 1 }, /not now/],
  });
}

function invalidEffects(trial: Trial): Promise<void> {
  return expectNoEffects(trial, {
    a: [{ ...DONE, state: 'x'.repeat(70_000) }, /state/],
    b: [{ ...DONE, emits: [{ ...emit(trial, ''), topic: 'not-listed' }] }, /not-listed/],
    // A node can't read a request with one of these two.
    c: [{ ...DONE, emits: [emit(trial, 'x'.repeat(9_000_000))] }, /effects|bytes/],
    d: [{ ...DONE, timers: [{ name: 'far', value: '', afterMs: 2 ** 54 }] }, /time|days/],
  });
}

const untilTimers = (trial: Trial, group: string, timers: string) =>
  trial.until(`the timers ${timers}`, async () => (await pending(trial, group)).join() === timers);

async function stepTimers(trial: Trial): Promise<void> {
  const handlers = await begin(trial, ({ messages: [message] }) => {
    if (message?.timer) return { ...DONE, state: `${message.timer.name} ${message.value}` };
    if (message?.sequence === 1)
      return {
        ...DONE,
        timers: [inDays('unpaid', 1), inDays('kept', 2), { name: 'soon', afterMs: 1, value: 'fired' }],
      };
    return { ...DONE, state: '', timers: [{ name: 'unpaid', cancel: true }] };
  });
  await handlers.send(['a']);
  await untilState(trial, 'a', 'soon fired');
  await untilTimers(trial, 'a', 'unpaid 1,kept 2');
  await handlers.send(['a']);
  await untilState(trial, 'a', undefined);
  await untilTimers(trial, 'a', 'kept 2');
  await handlers.complete();
}

/** One payment is in time, and one is not. Both come first as a backlog, and then live. */
async function lateStep(trial: Trial): Promise<void> {
  const deadlines: Record<string, number> = { punctual: 86_400_000, overdue: 50 };
  const [handlers, driver] = await Promise.all([Handlers.create(trial, { steps: true }), trial.driver()]);
  handlers.rule = ({ group, groupState, messages: [message] }) => {
    const afterMs = deadlines[group.split('-')[1] ?? ''] ?? 0;
    const change = message?.value === 'placed' ? { afterMs, value: 'expired' } : { cancel: true as const };
    return { ...DONE, state: `${groupState}${message?.value};`, timers: [{ name: 'unpaid', ...change }] };
  };
  const placeAndPay = async (when: string): Promise<void> => {
    const groups = [`${when}-punctual`, `${when}-overdue`];
    await handlers.send(groups, 1, { value: 'placed' });
    const placedAt = Date.now();
    await trial.until('the short deadline to pass', () => Date.now() > placedAt + 100);
    await handlers.send(groups, 1, { value: 'paid' });
  };
  const expectStates = async (when: string): Promise<void> => {
    await untilState(trial, `${when}-punctual`, 'placed;paid;');
    await untilState(trial, `${when}-overdue`, 'placed;expired;paid;');
  };
  await placeAndPay('backlog');
  handlers.work(driver, { steps: true });
  await expectStates('backlog');
  await placeAndPay('live');
  await expectStates('live');
  await handlers.endWorker();
}

async function largeEffects(trial: Trial): Promise<void> {
  const groups = ['a', 'b', 'c', 'd', 'e'];
  const large = emit(trial, 'x'.repeat(900_000));
  const result = { ...DONE, state: 'sent', emits: [large, large] };
  let waits = true;
  const handlers = await begin(trial, () => (waits ? 'wait' : result));
  await handlers.send(groups);
  await trial.until('a task of each group', () => handlers.running.length === groups.length);
  waits = false;
  for (const handler of handlers.running) handlers.finish(handler, result);
  for (const group of groups) await untilState(trial, group, 'sent');
  const sizes = (await untilEmitted(trial, 10)).map(({ length }) => length);
  expectEqual('the sizes of the emits', sizes, Array(10).fill(large.value.length));
  await handlers.endWorker();
}
