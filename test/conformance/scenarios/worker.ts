import { setTimeout as sleep } from 'node:timers/promises';
import { DONE, type Handler, Handlers, type Rule, SUBSCRIPTION } from '../runner/handlers.ts';
import type { PlainScenario } from '../runner/scenario.ts';
import { expectEqual, type Trial } from '../runner/trial.ts';
import { HEADERS, LARGE_BYTES, numbered, TRACEPARENT } from './samples.ts';

const SHORT_LEASE_MILLISECONDS = 4_000;
/** So many deaths of its worker in a row park a message. */
export const DEATHS_MAX = 6;

export const WORKER_SCENARIOS: readonly PlainScenario[] = [
  { name: 'worker/silent-connection', play: silentConnection },
  { name: 'worker/killed-worker', play: killedWorker },
  { name: 'worker/long-task', play: longTask },
  { name: 'worker/slow-link', play: slowLink },
  { name: 'worker/broken-connection', play: brokenConnection },
  { name: 'worker/tasks', play: tasks },
  { name: 'worker/several-messages', play: severalMessages },
  { name: 'worker/large-tasks', play: largeTasks },
  { name: 'worker/poisoned-message', play: poisonedMessage },
  { name: 'worker/reject', play: reject },
  { name: 'worker/lost-task', play: lostTask },
  { name: 'worker/task-timeout', play: taskTimeout },
  { name: 'worker/graceful-stop', play: gracefulStop },
  { name: 'worker/deleted-subscription', play: deletedSubscription },
  { name: 'worker/revoked-token', play: revokedToken },
];

const begin = (trial: Trial, settings?: Parameters<typeof Handlers.create>[1]) =>
  Promise.all([Handlers.create(trial, settings), trial.driver()]);

const WAIT: Rule = () => 'wait';
const waitIn =
  (name: string): Rule =>
  ({ group }) =>
    group === name ? 'wait' : DONE;

const firstSequence = ({ messages }: Handler): number => messages[0]?.sequence ?? 0;

async function untilCancelled(trial: Trial, handler: Handler, why: string): Promise<void> {
  await trial.until(`the handler to be cancelled ${why}`, () => handler.state === 'cancelled');
}

export function expectReason(why: string, reason: string): void {
  if (!why.includes(reason))
    throw new Error(`the group's reason should contain "${reason}", but is "${why}"`);
}

async function tasks(trial: Trial): Promise<void> {
  const [handlers, driver] = await begin(trial, { partitions: 3 });
  const headers = Object.entries({ ...HEADERS, traceparent: TRACEPARENT }).map(([name, value]) => ({
    name,
    value,
  }));
  await handlers.send(numbered('grüppe', 12), 4, { headers });
  handlers.rule = WAIT;
  handlers.work(driver, { concurrency: 3 });
  await trial.until('3 handlers to run at once', () => handlers.running.length === 3);
  await handlers.complete();
  expectEqual('the lowest attempt', Math.min(...handlers.begun.map(({ attempt }) => attempt)), 1);
  for (const message of handlers.begun.flatMap(({ messages }) => messages)) {
    const { colour, empty, traceparent } = message.headers ?? {};
    expectEqual('the headers', { colour, empty }, HEADERS);
    expectEqual('traceparent', message.traceparent ?? traceparent, TRACEPARENT);
  }
}

async function severalMessages(trial: Trial): Promise<void> {
  const [handlers, driver] = await begin(trial);
  // The node does not wait to fill a task, so the first tasks can be short.
  handlers.rule = ({ messages }) => (messages.length > 2 ? 'wait' : DONE);
  await handlers.send(['a'], 40);
  handlers.work(driver, { messagesPerTask: 5 });
  const long = await trial.until('a task with 3 to 5 messages', async () => {
    if (handlers.running.length === 0 && (await handlers.explain('a')).state === 'drained') {
      await handlers.send(['a'], 40);
    }
    return handlers.running[0];
  });
  handlers.rule = WAIT;
  handlers.finish(long, { outcome: 'fail', reason: 'the third', doneMessages: 2 });
  const next = await handlers.handlerOf('a');
  expectEqual('the first sequence after 2 done messages', firstSequence(next), firstSequence(long) + 2);
  if (next.attempt < 2) throw new Error(`the failed message came again with attempt ${next.attempt}`);
  await handlers.complete();
}

async function largeTasks(trial: Trial): Promise<void> {
  const [handlers, driver] = await begin(trial);
  await handlers.send(numbered('large', 3), 2, { value: 'x'.repeat(LARGE_BYTES) });
  handlers.work(driver, { messagesPerTask: 2 });
  await handlers.complete();
}

/** Fails the second message of one group until the group is parked. Returns the last attempt. */
async function park(trial: Trial, outcome: 'fail' | 'reject', maxDeliveries: number): Promise<number> {
  const [handlers, driver] = await begin(trial, { maxDeliveries });
  const reason = 'no such customer';
  const isPoison = (handler: Handler): boolean =>
    handler.group === 'poisoned' && firstSequence(handler) === 2;
  handlers.rule = (handler) => (isPoison(handler) ? { outcome, reason } : DONE);
  await handlers.send(['poisoned', 'healthy'], 3);
  handlers.work(driver);
  const { state, settledSequence, why } = await handlers.untilState('poisoned', 'parked', 'drained');
  expectEqual(
    'the group of the bad message',
    { state, settledSequence },
    { state: 'parked', settledSequence: 1 },
  );
  expectReason(why, reason);
  await handlers.untilState('healthy', 'drained');
  const attempts = handlers.begun.filter(isPoison).map(({ attempt }) => attempt);
  handlers.finishAll();
  await handlers.operate('poisoned', 'retry', 2);
  await handlers.complete();
  return Math.max(...attempts);
}

async function poisonedMessage(trial: Trial): Promise<void> {
  const attempt = await park(trial, 'fail', 3);
  if (attempt < 3) throw new Error(`the group was parked after attempt ${attempt} of 3`);
}

async function reject(trial: Trial): Promise<void> {
  // A lost lease also raises the attempt, so a correct worker might reject a later one than 1.
  const attempt = await park(trial, 'reject', 10);
  if (attempt >= 10) throw new Error(`a rejected message came again until attempt ${attempt}`);
}

async function lostTask(trial: Trial): Promise<void> {
  const [handlers, driver] = await begin(trial);
  handlers.rule = WAIT;
  await handlers.send(['a'], 2);
  // With one place, the next task comes only if the worker has answered the lost one.
  handlers.work(driver, { concurrency: 1 });
  const handler = await handlers.handlerOf('a');
  await handlers.operate('a', 'rewind', 1);
  await untilCancelled(trial, handler, 'after its group was rewound');
  await handlers.complete();
}

async function taskTimeout(trial: Trial): Promise<void> {
  const [handlers, driver] = await begin(trial);
  // On a slow machine, the first attempt can time out before its handler begins.
  handlers.rule = (handler) => (handler === handlers.begun[0] ? 'wait' : DONE);
  await handlers.send(['a']);
  handlers.work(driver, { concurrency: 1, taskTimeoutMs: 1_000 });
  await untilCancelled(trial, await trial.until('a task', () => handlers.begun[0]), 'after its time limit');
  await handlers.complete();
}

async function longTask(trial: Trial): Promise<void> {
  const [handlers, driver] = await begin(trial, { lease: SHORT_LEASE_MILLISECONDS });
  handlers.rule = WAIT;
  await handlers.send(['a']);
  handlers.work(driver);
  // A busy machine can cost a correct worker its lease, so the next handler gets another chance.
  await trial.until('a handler to keep its task for longer than the lease time', async () => {
    const handler = await handlers.handlerOf('a');
    await sleep(1.5 * SHORT_LEASE_MILLISECONDS);
    return handler.state === 'running';
  });
  await handlers.complete();
}

async function gracefulStop(trial: Trial): Promise<void> {
  const [handlers, driver] = await begin(trial);
  const groups = ['a', 'b'];
  handlers.rule = WAIT;
  await handlers.send(groups, 2);
  handlers.work(driver);
  for (const group of groups) await handlers.handlerOf(group);
  const finish = async (): Promise<void> => {
    // A write takes long enough for a worker that does not wait to show it.
    await handlers.send(['later']);
    handlers.finishAll();
  };
  await Promise.all([handlers.endWorker(), finish()]);
  for (const group of groups) {
    const { settledSequence, failures } = await handlers.explain(group);
    if (settledSequence === 0)
      throw new Error(`the worker stopped without the result of its task of ${group}`);
    expectEqual(`the failures of ${group} after the stop`, failures, 0);
  }
  handlers.work(driver);
  await handlers.complete();
}

async function killedWorker(trial: Trial): Promise<void> {
  const [handlers, driver] = await begin(trial);
  handlers.rule = WAIT;
  await handlers.send(['deadly', 'bystander'], 2);
  handlers.work(driver);
  await handlers.handlerOf('bystander');
  handlers.rule = waitIn('deadly');
  // A new leader does not know which message the worker had begun, so the count starts again.
  for (let crashes = 0, inTerm = 0, term = await trial.term(); ; crashes++, inTerm++) {
    const next = await trial.until('the deadly message to come, or its group to be parked', async () => {
      const { state, settledSequence } = await handlers.explain('deadly');
      if (settledSequence > 0)
        throw new Error('a message was acknowledged although its handler never returned');
      return state === 'parked' ? state : handlers.running.find(({ group }) => group === 'deadly');
    });
    if (next === 'parked') break;
    const termNow = await trial.term();
    if (termNow !== term) [term, inTerm] = [termNow, 0];
    if (inTerm === DEATHS_MAX) throw new Error(`a message killed ${inTerm} workers, and was not blamed`);
    if (crashes > 0) await handlers.untilState('bystander', 'drained');
    handlers.killWorker();
    handlers.work(await trial.driver());
  }
  handlers.finishAll();
  await handlers.operate('deadly', 'retry', 1);
  await handlers.complete();
}

async function brokenConnection(trial: Trial): Promise<void> {
  const [handlers, driver] = await begin(trial);
  const wire = trial.watch(trial.topic);
  handlers.rule = waitIn('running');
  await handlers.send(['running'], 2);
  handlers.work(driver);
  await handlers.handlerOf('running');
  wire.cut();
  await handlers.send(['later']);
  await handlers.untilHandled(['later']);
  await handlers.complete();
}

async function silentConnection(trial: Trial): Promise<void> {
  const [handlers, driver] = await begin(trial, { lease: SHORT_LEASE_MILLISECONDS });
  const wire = trial.watch(trial.topic);
  handlers.rule = WAIT;
  await handlers.send(['a'], 2);
  handlers.work(driver);
  const handler = await handlers.handlerOf('a');
  wire.silence();
  await untilCancelled(trial, handler, 'on a silent connection');
  wire.admitNew();
  await handlers.complete();
}

async function slowLink(trial: Trial): Promise<void> {
  const [handlers, driver] = await begin(trial);
  const wire = trial.watch(trial.topic);
  wire.isSlow = true;
  await handlers.send(['a'], 1, { value: 'x'.repeat(700_000) });
  handlers.work(driver);
  await handlers.complete();
}

async function deletedSubscription(trial: Trial): Promise<void> {
  const [handlers, driver] = await begin(trial);
  await handlers.send(['a']);
  handlers.work(driver);
  await handlers.untilState('a', 'drained');
  const cause = (): Promise<unknown> => trial.cluster.admin.subscriptions.delete(trial.topic, SUBSCRIPTION);
  await handlers.endWorker({ cause, code: 'UNKNOWN_SUBSCRIPTION' });
}

async function revokedToken(trial: Trial): Promise<void> {
  const [handlers, token] = await Promise.all([Handlers.create(trial), trial.createToken('consume')]);
  await handlers.send(['a']);
  handlers.work(await trial.driver({ token }));
  await handlers.untilState('a', 'drained');
  await handlers.endWorker({ cause: () => trial.revokeToken(), code: 'UNAUTHENTICATED' });
}
