import type { Cluster, OrderedProducer } from 'seriatim';
import type { Send, TimerChange } from '../driver-protocol.ts';
import type { Findings } from '../serve-driver.ts';
import { COUNT, countIn, listed, timerOf } from './values.ts';

/** It gives the messages to the producer before it returns. */
export async function send(producer: OrderedProducer, command: Send): Promise<Findings> {
  const { topic, group, values, expectedSequence, traceparent, sendId, timers: changes = [] } = command;
  if (values.length === 0 && changes[0]) return changeTimer(producer, command, changes[0]);
  const named = { ...command.headers, ...(traceparent === undefined ? {} : { traceparent }) };
  const timers = Object.fromEntries(changes.map((change) => [change.name, timerOf(change)]));
  const messages = values.map((value, at) => ({
    value,
    headers: listed(named),
    ...(at === 0 && { timers }),
  }));
  return {
    receipts: await producer.sendMessageGroupBatch(topic, group, messages, {
      expectedSequence,
      id: sendId,
      independent: command.independent,
    }),
  };
}

/** A typed topic has producers of its own. */
export async function sendJson(cluster: Cluster, { topic, group, values }: Send): Promise<Findings> {
  await using producer = cluster.topic(topic, { schema: COUNT }).producer();
  return { receipts: await producer.send(values.map((json) => ({ group, value: countIn(json) }))) };
}

async function changeTimer(
  producer: OrderedProducer,
  { topic, group }: Send,
  change: TimerChange,
): Promise<Findings> {
  const [key, timer] = [{ group, name: change.name }, timerOf(change)];
  const receipt = await (timer
    ? producer.schedule(topic, { ...key, ...timer })
    : producer.cancelTimer(topic, key));
  return { receipts: [receipt], cancelled: receipt.cancelled };
}
