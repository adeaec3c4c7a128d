/** Handlers that run for minutes: they meet deploys, crashes, backlogs and cancels. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Driver } from '../runner/driver.ts';
import { type Handler, Handlers, SUBSCRIPTION } from '../runner/handlers.ts';
import type { Load, Scenario } from '../runner/scenario.ts';
import { expectEqual, expectError, type Trial } from '../runner/trial.ts';
import { callOf } from './calls.ts';
import { KILLED_NODE } from './faults.ts';
import { numbered } from './samples.ts';
import { DEATHS_MAX } from './worker.ts';

const CONCURRENCY = 16;
const DEPLOYS = 10;
const POSTPONE_MILLISECONDS = 500;

export const JOB_SCENARIOS: readonly Scenario[] = [
  { name: 'jobs/closes-that-time-out', play: closesThatTimeOut },
  { name: 'jobs/deadly-job', play: deadlyJob },
  { name: 'jobs/killed-while-closing', play: killedWhileClosing },
  { name: 'jobs/due-retry', play: dueRetry },
  { name: 'jobs/cancel', play: cancelledJob },
  { name: 'jobs/cancelled-call', play: cancelledCall },
  { name: 'jobs/cancel-and-killed-node', fault: KILLED_NODE, start: cancelling },
];

/** Each handler runs until the scenario ends it. */
async function begin(trial: Trial, groups: readonly string[], steps = false): Promise<Handlers> {
  const handlers = await Handlers.create(trial, { steps });
  handlers.rule = () => 'wait';
  if (groups.length > 0) await handlers.send(groups);
  return handlers;
}

const sequenceOf = ({ messages }: Handler): number => messages[0]?.sequence ?? 0;

const untilRunning = (trial: Trial, handlers: Handlers, count: number, when: string): Promise<unknown> =>
  trial.until(`${count} jobs to run together ${when}`, () => handlers.running.length === count);

/** A change of leader can count an attempt too. */
async function expectNoBlame(trial: Trial, handlers: Handlers, term: number | undefined): Promise<void> {
  if ((await trial.term()) !== term) return;
  expectEqual('the highest attempt', Math.max(...handlers.begun.map(({ attempt }) => attempt)), 1);
}

async function closesThatTimeOut(trial: Trial): Promise<void> {
  const groups = numbered('job', 12);
  const [handlers, driver] = await Promise.all([begin(trial, groups), trial.driver()]);
  const term = await trial.term();
  for (let closes = 0; ; closes++) {
    handlers.work(driver, { concurrency: CONCURRENCY, ...(closes < DEPLOYS && { stopTimeoutMs: 1 }) });
    await untilRunning(trial, handlers, groups.length, `after ${closes} closes`);
    if (closes === DEPLOYS) break;
    await handlers.abandonWorker();
    await trial.until('the close to cancel its handlers', () => handlers.running.length === 0);
  }
  await expectNoBlame(trial, handlers, term);
  await handlers.complete();
}

async function killedWhileClosing(trial: Trial): Promise<void> {
  const groups = numbered('job', 12);
  const [handlers, driver] = await Promise.all([begin(trial, [...groups, 'short']), trial.driver()]);
  const term = await trial.term();
  handlers.work(driver, { concurrency: groups.length + 1 });
  await untilRunning(trial, handlers, groups.length + 1, 'at first');
  driver.tell({ op: 'stop' });
  // This result follows the stop on the stream, so it shows that the stop has arrived.
  handlers.finish(await handlers.handlerOf('short'));
  await handlers.untilState('short', 'drained');
  handlers.killWorker();
  handlers.rule = ({ group }) => (group === 'short' ? { outcome: 'done' } : 'wait');
  handlers.work(await trial.driver(), { concurrency: CONCURRENCY });
  await untilRunning(trial, handlers, groups.length, 'after the kill');
  await expectNoBlame(trial, handlers, term);
  await handlers.complete();
}

async function deadlyJob(trial: Trial): Promise<void> {
  const others = numbered('job', CONCURRENCY - 1);
  const handlers = await begin(trial, ['deadly', ...others]);
  const term = await trial.term();
  let deaths = 0;
  for (; ; deaths++) {
    handlers.work(await trial.driver(), { concurrency: CONCURRENCY });
    if (deaths <= 2) await untilRunning(trial, handlers, CONCURRENCY, `after ${deaths} kills`);
    // Another job ends only if it runs apart from the deadly one.
    const next = await trial.until('the deadly job to run, or its group to be parked', async () => {
      if ((await handlers.explain('deadly')).state === 'parked') return 'parked';
      if (handlers.running.some(({ group }) => group === 'deadly')) return 'runs';
      for (const handler of handlers.running) handlers.finish(handler);
      return false;
    });
    if (next === 'parked') break;
    if (deaths === 2 * DEATHS_MAX) throw new Error(`a job killed ${deaths} workers, and was not parked`);
    handlers.killWorker();
  }
  if ((await trial.term()) === term) expectEqual('the deaths before the job was parked', deaths, DEATHS_MAX);
  handlers.finishAll();
  for (const group of others)
    expectEqual(
      `the group ${group}`,
      (await handlers.untilState(group, 'drained', 'parked')).state,
      'drained',
    );
  await handlers.operate('deadly', 'retry', 1);
  await handlers.complete();
}

async function dueRetry(trial: Trial): Promise<void> {
  const concurrency = 8;
  const [handlers, driver] = await Promise.all([begin(trial, numbered('job', 121)), trial.driver()]);
  handlers.work(driver, { concurrency });
  await untilRunning(trial, handlers, concurrency, 'at first');
  const [postponed] = handlers.begun as [Handler];
  handlers.finish(postponed, { outcome: 'postpone', postponeMs: POSTPONE_MILLISECONDS, reason: 'busy' });
  await untilRunning(trial, handlers, concurrency, 'after the postponement');
  await sleep(POSTPONE_MILLISECONDS);
  await trial.until(
    'the retry to be due',
    async () => (await handlers.explain(postponed.group)).state !== 'postponed',
  );
  const isBack = (): boolean => handlers.running.some(({ group }) => group === postponed.group);
  for (let passed = 0; !isBack(); passed++) {
    if (passed > 2 * concurrency) throw new Error(`${passed} first attempts passed a due retry`);
    handlers.finish(handlers.running[0] as Handler);
    await untilRunning(trial, handlers, concurrency, 'in the backlog');
  }
  await handlers.complete();
}

async function cancel(trial: Trial, driver: Driver, group: string, upTo: number): Promise<unknown> {
  const place = { topic: trial.topic, subscription: SUBSCRIPTION, group };
  return (await trial.succeed(driver, { op: 'cancel', ...place, upTo })).count;
}

async function finishRest(handlers: Handlers): Promise<void> {
  handlers.finishAll();
  await handlers.untilSettled();
  await handlers.endWorker();
}

async function cancelledJob(trial: Trial): Promise<void> {
  // A new process has no log lines of other scenarios.
  const [handlers, driver] = await Promise.all([begin(trial, ['other']), trial.driver({})]);
  const term = await trial.term();
  await handlers.send(['job'], 3);
  handlers.work(driver);
  const [job, other] = [await handlers.handlerOf('job'), await handlers.handlerOf('other')];
  const logLines = driver.logLines;
  expectEqual('the number of cancelled messages', await cancel(trial, driver, 'job', 2), 2);
  await trial.until('the handler to be cancelled', () => job.state === 'cancelled');
  expectEqual('the sequence after the cancel', sequenceOf(await handlers.handlerOf('job')), 3);
  expectEqual('the result of a repeat', await cancel(trial, driver, 'job', 2), 0);
  const states = { other: other.state, running: handlers.running.length };
  await finishRest(handlers);
  // A change of leader takes leases too.
  if ((await trial.term()) !== term) return;
  expectEqual('whether the handler saw a cancel as the cause', job.isMessageCancelled, true);
  expectEqual('the other handlers', states, { other: 'running', running: 2 });
  expectEqual('the new lines in the log', driver.logLines - logLines, 0);
  await expectNoBlame(trial, handlers, term);
}

async function cancelledCall(trial: Trial): Promise<void> {
  const [handlers, driver] = await Promise.all([begin(trial, [], true), trial.driver()]);
  handlers.work(driver, { steps: true });
  const call = driver.ask(callOf(trial, 'job', 'export'));
  await handlers.handlerOf('job');
  await cancel(trial, driver, 'job', 1);
  const answer = await trial.answer('the call', call);
  expectError('the call', answer, 'CANCELLED');
  expectEqual('the outcome of its step', !answer.ok && answer.stepOutcome, 'not-committed');
  await finishRest(handlers);
}

/** Each progress cancels the running job, so each node dies right after a cancel. */
async function cancelling(trial: Trial): Promise<Load> {
  const [handlers, driver] = await Promise.all([begin(trial, ['job']), trial.driver()]);
  let [sent, highest] = [1, 0];
  handlers.rule = (handler) => {
    if (sequenceOf(handler) < highest) trial.fail(`the cancelled job ${sequenceOf(handler)} began again`);
    highest = Math.max(highest, sequenceOf(handler));
    return 'wait';
  };
  handlers.work(driver);
  const untilLastRuns = (): Promise<unknown> =>
    trial.until(`job ${sent} to run`, () => handlers.running.some((one) => sequenceOf(one) === sent));
  return {
    step: () => {},
    progress: async () => {
      await untilLastRuns();
      await handlers.send(['job']);
      await cancel(trial, driver, 'job', sent++);
      await untilLastRuns();
    },
    check: async () => {
      await untilLastRuns();
      await finishRest(handlers);
    },
  };
}
