import { DONE, type Handler, Handlers } from '../runner/handlers.ts';
import type { PlainScenario } from '../runner/scenario.ts';
import { expectEqual, expectOk, type Trial } from '../runner/trial.ts';
import { numbered } from './samples.ts';
import { expectReason } from './worker.ts';

const TASK_TIMEOUT_MILLISECONDS = 2_000;
/** In this time, a task that waits for the hung handler reaches its time limit twice. */
const HANG_MILLISECONDS = 2.5 * TASK_TIMEOUT_MILLISECONDS;
const HOUR_MILLISECONDS = 3_600_000;
/** The messages of each group for a fast handler, and the sequences that fail once. */
const FAST = { messages: 200, failing: [90, 91, 150] };

export const HANDLER_SCENARIOS: readonly PlainScenario[] = [
  { name: 'handlers/hung-handler', play: hungHandler },
  { name: 'handlers/wrapped-signals', play: wrappedSignals },
  { name: 'handlers/fast-handler', play: fastHandler },
];

async function hungHandler(trial: Trial): Promise<void> {
  const [handlers, driver] = await Promise.all([Handlers.create(trial), trial.driver()]);
  const wire = trial.watch(trial.topic);
  handlers.rule = () => (handlers.begun.length === 1 ? 'wait' : DONE);
  await handlers.send(['hangs']);
  handlers.work(driver, { concurrency: 1, taskTimeoutMs: TASK_TIMEOUT_MILLISECONDS, ignoresCancel: true });
  const hung = await trial.until('a task', () => handlers.begun[0]);
  wire.cut();
  await trial.until('the handler to be cancelled', () => hung.state === 'cancelled');
  const healthy = numbered('healthy', 3);
  await handlers.send(healthy);
  const firstOf = (name: string): Handler | undefined => handlers.begun.find(({ group }) => group === name);
  // A client may give the place of the hung handler to others, or keep it.
  const end = performance.now() + HANG_MILLISECONDS;
  await trial.until('the end of the hang', () => healthy.every(firstOf) || performance.now() > end);
  for (const group of healthy) {
    const { failures } = await handlers.explain(group);
    if (firstOf(group) === undefined)
      expectEqual(`the failures of ${group}, which no handler saw,`, failures, 0);
  }
  handlers.release(hung);
  await handlers.complete();
  for (const group of healthy) expectEqual(`the first attempt of ${group}`, firstOf(group)?.attempt, 1);
}

async function wrappedSignals(trial: Trial): Promise<void> {
  const [handlers, driver] = await Promise.all([Handlers.create(trial), trial.driver()]);
  handlers.rule = ({ group, attempt }) => {
    if (attempt > 10) trial.fail(`the wrapped signal of the group ${group} counts as a plain failure`);
    if (group === 'rejected') return { outcome: 'reject', reason: 'no way', wrapped: true };
    return { outcome: 'postpone', reason: 'not now', postponeMs: HOUR_MILLISECONDS, wrapped: true };
  };
  await handlers.send(['rejected', 'postponed']);
  handlers.work(driver);
  expectReason((await handlers.untilState('rejected', 'parked')).why, 'no way');
  await trial.until('the group to be postponed without a failure', async () => {
    const { state, failures, why } = await handlers.explain('postponed');
    return state === 'delayed' && failures === 0 && why.includes('not now');
  });
  await handlers.endWorker();
}

async function fastHandler(trial: Trial): Promise<void> {
  const [handlers, driver] = await Promise.all([Handlers.create(trial), trial.driver()]);
  const groups = numbered('group', 4);
  const values = numbered('good', FAST.messages).map((value, at) =>
    FAST.failing.includes(at + 1) ? `fail-${at + 1}` : value,
  );
  await trial.producer.send(
    trial.topic,
    groups.flatMap((group) => values.map((value) => ({ group, value }))),
  );
  const term = await trial.term();
  handlers.work(driver, { fast: true });
  await handlers.untilSettled();
  const answer = await handlers.endWorker();
  expectOk('the worker', answer);
  // A new leader can deliver done messages again, and counts attempts anew.
  const hasOneLeader = (await trial.term()) === term;
  for (const group of groups) {
    let done = 0;
    const failed = new Set<number>();
    for (const { sequence, value, attempt } of answer.handled?.filter((call) => call.group === group) ?? []) {
      expectEqual(`the value of ${group} #${sequence}`, value, values[sequence - 1]);
      if (sequence > done + 1) throw new Error(`${group} #${sequence} came before #${done + 1} was done`);
      if (sequence <= done && hasOneLeader)
        throw new Error(`${group} #${sequence} came again after it was done`);
      if (value.startsWith('fail') && attempt === 1) failed.add(sequence);
      else done = Math.max(done, sequence);
    }
    expectEqual(`the done messages of ${group}`, done, FAST.messages);
    if (hasOneLeader) expectEqual(`the failed messages of ${group}`, [...failed], FAST.failing);
  }
}
