/** The conformance driver of the TypeScript SDK. */
import { Cluster, type ConsumedMessage, RejectMessage } from 'seriatim';
import type { Send, Work } from './driver-protocol.ts';
import { awaitFinish, serveDriver } from './serve-driver.ts';

async function handle(messages: readonly ConsumedMessage[]): Promise<void> {
  const [{ group, attempt, token, signal }] = messages as [ConsumedMessage];
  const { generation, routeEpoch, epoch, counter } = token;
  const facts = { group, attempt, token: [generation, routeEpoch, epoch, counter] as const };
  const { outcome, reason, doneMessages = 0 } = await awaitFinish(facts, messages, signal);
  if (outcome === 'done') return;
  messages[doneMessages - 1]?.ack();
  throw outcome === 'reject' ? new RejectMessage(reason ?? '') : new Error(reason);
}

await serveDriver(({ endpoints, token, caFile, sendTimeoutMs = 30_000 }) => {
  const tls = caFile === undefined ? undefined : { authorityFile: caFile };
  const cluster = new Cluster({ endpoints, token, tls });
  const producer = cluster.producer({ timeoutMilliseconds: sendTimeoutMs });
  let stopping = new AbortController();

  const send = ({ topic, group, values, expectedSequence, traceparent, ...command }: Send) => {
    const named = { ...command.headers, ...(traceparent === undefined ? {} : { traceparent }) };
    const headers = Object.entries(named).map(([name, value]) => ({ name, value }));
    const messages = values.map((value) => ({ value, headers }));
    return producer.sendMessageGroupBatch(topic, group, messages, { expectedSequence });
  };

  const work = ({ topic, subscription, concurrency, messagesPerTask, taskTimeoutMs }: Work) => {
    stopping = new AbortController();
    const options = { concurrency, messagesPerTask, handlerTimeoutMilliseconds: taskTimeoutMs };
    return cluster.consumer({ topic, subscription }).run(handle, { ...options, signal: stopping.signal });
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
