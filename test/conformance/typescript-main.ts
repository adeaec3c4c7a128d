/** The conformance driver of the TypeScript SDK. */
import { Cluster, type ConsumedMessage, Postpone, RejectMessage, type Step } from 'seriatim';
import type { Finish, Send, TimerChange, Work } from './driver-protocol.ts';
import { awaitFinish, serveDriver } from './serve-driver.ts';

const listed = (headers: Send['headers'] = {}) =>
  Object.entries(headers).map(([name, value]) => ({ name, value }));

const timerOf = ({ cancel, afterMs, atMs, value = '', headers }: TimerChange) =>
  cancel ? null : { after: afterMs, at: atMs, value, headers: listed(headers) };

function fill(step: Step, { state, emits = [], timers = [] }: Finish): void {
  if (state === '') step.clear();
  else if (state !== undefined) step.set(state);
  for (const { topic, ...message } of emits) step.emit(topic, message);
  for (const change of timers) {
    const timer = timerOf(change);
    if (timer) step.setTimer(change.name, timer);
    else step.cancelTimer(change.name);
  }
}

async function handle(messages: readonly ConsumedMessage[], step?: Step): Promise<void> {
  const [{ group, attempt, token, signal }] = messages as [ConsumedMessage];
  const { generation, routeEpoch, epoch, counter } = token;
  const facts = { group, attempt, token: [generation, routeEpoch, epoch, counter] as const };
  const finish = await awaitFinish({ ...facts, state: step?.state?.toString() }, messages, signal);
  const { outcome, reason, doneMessages = 0, postponeMs = 0 } = finish;
  if (step) fill(step, finish);
  if (outcome === 'done') return;
  messages[doneMessages - 1]?.ack();
  if (outcome === 'postpone') throw new Postpone(postponeMs, reason);
  throw outcome === 'reject' ? new RejectMessage(reason ?? '') : new Error(reason);
}

await serveDriver(({ endpoints, token, caFile, sendTimeoutMs = 30_000 }) => {
  const tls = caFile === undefined ? undefined : { authorityFile: caFile };
  const cluster = new Cluster({ endpoints, token, tls });
  const producer = cluster.producer({ timeoutMilliseconds: sendTimeoutMs });
  let stopping = new AbortController();

  const changeTimer = async (topic: string, group: string, change: TimerChange) => {
    const [key, timer] = [{ group, name: change.name }, timerOf(change)];
    return [
      await (timer ? producer.schedule(topic, { ...key, ...timer }) : producer.cancelTimer(topic, key)),
    ];
  };

  const send = ({ topic, group, values, expectedSequence, traceparent, ...command }: Send) => {
    const { timers: changes = [] } = command;
    if (values.length === 0 && changes[0]) return changeTimer(topic, group, changes[0]);
    const named = { ...command.headers, ...(traceparent === undefined ? {} : { traceparent }) };
    const timers = Object.fromEntries(changes.map((change) => [change.name, timerOf(change)]));
    const messages = values.map((value, at) => ({
      value,
      headers: listed(named),
      ...(at === 0 && { timers }),
    }));
    return producer.sendMessageGroupBatch(topic, group, messages, { expectedSequence });
  };

  const work = ({ topic, subscription, concurrency, messagesPerTask, taskTimeoutMs, steps }: Work) => {
    stopping = new AbortController();
    const { signal } = stopping;
    const options = { concurrency, messagesPerTask, handlerTimeoutMilliseconds: taskTimeoutMs, signal };
    if (steps) return cluster.consumer({ topic, subscription, steps }).run(handle, options);
    return cluster.consumer({ topic, subscription }).run((messages) => handle(messages), options);
  };

  return {
    async run(command) {
      const { op, topic } = command;
      if (op === 'send') return send(command);
      if (op === 'work') await work(command);
      if (op === 'resumeGroup') producer.resumeGroup(topic, command.group);
      if (op === 'createTopic')
        await cluster.admin.topics.create({ name: topic, partitions: command.partitions });
      if (op === 'createSubscription')
        await cluster.admin.subscriptions.create({ topic, name: command.subscription });
      return undefined;
    },
    stop: () => stopping.abort(),
    async close() {
      stopping.abort();
      await producer.close();
      cluster.close();
    },
  };
});
