import { Client, credentials } from '@grpc/grpc-js';
import {
  type Cluster,
  type ConsumedMessage,
  type ConsumerStatus,
  Postpone,
  RejectMessage,
  type Step,
  type TypedMessage,
} from 'seriatim';
import type { Finish, Success, Work } from '../driver-protocol.ts';
import { awaitFinish, type Findings } from '../serve-driver.ts';
import { COUNT, countIn, timerOf } from './values.ts';

/** A consumer that runs. */
export interface Worker {
  readonly consumer: { readonly status: ConsumerStatus };
  readonly ended: Promise<Findings | undefined>;
}

/** It ends when `signal` aborts. */
export function startWorker(cluster: Cluster, work: Work, signal: AbortSignal): Worker {
  const { topic, subscription, concurrency, messagesPerTask, taskTimeoutMs, stopTimeoutMs } = work;
  const options = {
    concurrency,
    messagesPerTask,
    handlerTimeout: taskTimeoutMs,
    close: stopTimeoutMs,
    signal,
  };
  const nothing = (): undefined => undefined;
  if (work.json) {
    const consumer = cluster
      .topic(topic, { schema: COUNT })
      .consumer({ subscription, state: COUNT, reply: COUNT });
    const running = consumer.run(async (messages, step) => {
      const finish = await report(work, messages.map(encoded), JSON.stringify(step.state));
      if (finish.state !== undefined) step[finish.replaces ? 'replace' : 'set'](countIn(finish.state));
      if (finish.reply !== undefined) step.reply(countIn(finish.reply));
      await end(finish, messages);
    }, options);
    return { consumer, ended: running.then(nothing) };
  }
  if (work.steps) {
    const consumer = cluster.consumer({ topic, subscription, steps: true });
    const running = consumer.run(async (messages, step) => {
      const finish = await report(work, messages, step.state?.toString());
      if (finish.callGroup !== undefined) {
        await using producer = cluster.producer();
        await producer.call(topic, subscription, { group: finish.callGroup, value: 'inner' });
      }
      fill(step, finish);
      await end(finish, messages);
    }, options);
    return { consumer, ended: running.then(nothing) };
  }
  const consumer = cluster.consumer({ topic, subscription });
  if (work.batch !== undefined) {
    const calls: (readonly ConsumedMessage[])[] = [];
    const running = consumer.run(
      (messages) => {
        calls.push(messages);
        if (messages.some(({ value }) => value.toString() === 'bad')) throw new Error('a bad message');
      },
      { batch: work.batch, concurrency, signal },
    );
    const describe = ({ group, value, sequence, attempt, messageId }: ConsumedMessage) => ({
      group,
      value: value.toString(),
      sequence,
      attempt,
      messageId,
    });
    return { consumer, ended: running.then(() => ({ batches: calls.map((call) => call.map(describe)) })) };
  }
  if (work.fast) {
    const handled: NonNullable<Success['handled']> = [];
    const running = consumer.run(([{ group, value, sequence, attempt }]) => {
      handled.push({ group, value: value.toString(), sequence, attempt });
      if (value.toString().startsWith('fail') && attempt === 1) throw new Error('the first attempt fails');
    }, options);
    return { consumer, ended: running.then(() => ({ handled })) };
  }
  const running = consumer.run(async (messages) => end(await report(work, messages), messages), options);
  return { consumer, ended: running.then(nothing) };
}

type Reported = Pick<
  ConsumedMessage,
  'group' | 'attempt' | 'token' | 'signal' | 'value' | 'sequence' | 'headers' | 'timer' | 'messageId'
>;

function encoded(message: TypedMessage<unknown>): Reported {
  const { group, attempt, token, signal, value, sequence, headers, messageId } = message;
  return {
    group,
    attempt,
    token,
    signal,
    sequence,
    headers,
    messageId,
    value: Buffer.from(JSON.stringify(value)),
  };
}

function report({ ignoresCancel }: Work, messages: readonly Reported[], state?: string): Promise<Finish> {
  const [{ group, attempt, token, signal }] = messages as [Reported];
  const { generation, routeEpoch, epoch, counter } = token;
  const facts = { group, attempt, state, token: [generation, routeEpoch, epoch, counter] as const };
  return awaitFinish(facts, messages, signal, ignoresCancel);
}

function fill(step: Step, { state, emits = [], timers = [], reply }: Finish): void {
  if (state === '') step.clear();
  else if (state !== undefined) step.set(state);
  if (reply !== undefined) step.reply(reply);
  for (const { topic, ...message } of emits) step.emit(topic, message);
  for (const change of timers) {
    const timer = timerOf(change);
    if (timer) step.setTimer(change.name, { ...timer, shared: change.shared });
    else step.cancelTimer(change.name);
  }
}

/** Returns or throws, as the handler must. */
async function end(finish: Finish, messages: readonly Pick<ConsumedMessage, 'ack'>[]): Promise<void> {
  const { outcome, reason = '', doneMessages = 0, postponeMs = 0, callAddress, wrapped } = finish;
  if (callAddress !== undefined) await checkHealth(callAddress);
  if (outcome === 'done') return;
  messages[doneMessages - 1]?.ack();
  if (outcome === 'fail') throw new Error(reason);
  const cause = outcome === 'reject' ? new RejectMessage(reason) : new Postpone(postponeMs, reason);
  throw wrapped
    ? new AggregateError([new Error('the inner wrapper', { cause })], 'the outer wrapper')
    : cause;
}

async function checkHealth(address: string): Promise<void> {
  const client = new Client(address, credentials.createInsecure(), { 'grpc.enable_http_proxy': 0 });
  const same = (bytes: Buffer): Buffer => bytes;
  await new Promise((resolve) =>
    client.makeUnaryRequest('/grpc.health.v1.Health/Check', same, same, Buffer.alloc(0), resolve),
  );
  client.close();
}
