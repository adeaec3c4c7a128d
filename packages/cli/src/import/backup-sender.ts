/** Sends the messages of a backup. One batch is in flight, so none can overtake a failed one. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { BackedUpMessage } from '@seriatim/broker';
import type { Cluster, OrderedProducer } from '@seriatim/client';
import type { DecodedMessage, GetCapabilitiesResponse } from '@seriatim/protocol';

const BATCH_MESSAGES_MAX = 8_192;
const BATCH_BYTES_MAX = 2 * 1024 * 1024;
/** More than the bytes of a message's tag and length. */
const FRAMING_BYTES = 8;
/** Groups that the producer remembers. */
const LANES_MAX = 50_000;
/** A full topic puts idle groups to sleep. The sender tries again after this time. */
const FULL_PAUSE_MILLISECONDS = 500;

/** Where the messages go. */
export interface SendTarget {
  readonly topic: string;
  readonly limits: GetCapabilitiesResponse;
  /** The longest time without progress. */
  readonly timeout: number;
  readonly signal: AbortSignal;
}

/** Yields the number of messages in each stored batch. Throws at the first failure. */
export async function* sendBackup(
  cluster: Cluster,
  messages: AsyncIterable<readonly BackedUpMessage[]>,
  target: SendTarget,
): AsyncGenerator<number> {
  const { topic, limits, timeout, signal } = target;
  // The other half is for the fields that describe the runs.
  const bytesMax = Math.min(BATCH_BYTES_MAX, Math.ceil(limits.requestBytesMax / 2));
  const messagesMax = Math.min(BATCH_MESSAGES_MAX, limits.requestMessagesMax);
  const partitionProducer = cluster.partitionProducer();
  const producer = cluster.producer({
    timeout,
    lanesMax: LANES_MAX,
    messageBytesMax: limits.messageBytesMax,
    groupBytesMax: limits.groupBytesMax,
  });
  try {
    for await (const { partition, batch } of batchesOf(messages, messagesMax, bytesMax)) {
      signal.throwIfAborted();
      const grouped = batch.filter(({ group }) => group !== '');
      const ungrouped = batch.filter(({ group }) => group === '').map(({ group: _, ...content }) => content);
      await sendGrouped(producer, grouped, target);
      if (ungrouped.length > 0)
        await partitionProducer.send(topic, partition, ungrouped, { timeout, signal });
      yield batch.length;
    }
  } finally {
    producer.abort();
  }
}

/** The messages of a batch come from one partition. */
async function* batchesOf(
  messages: AsyncIterable<readonly BackedUpMessage[]>,
  messagesMax: number,
  bytesMax: number,
): AsyncGenerator<{ readonly partition: number; readonly batch: readonly DecodedMessage[] }> {
  const batch: DecodedMessage[] = [];
  let partition = 0;
  let bytes = 0;
  for await (const some of messages) {
    for (const message of some) {
      const isFull = batch.length === messagesMax || bytes + message.bytes > bytesMax;
      if (batch.length > 0 && (isFull || message.partition !== partition)) {
        yield { partition, batch: batch.splice(0) };
        bytes = 0;
      }
      batch.push(message.content);
      partition = message.partition;
      bytes += message.bytes + FRAMING_BYTES;
    }
  }
  if (batch.length > 0) yield { partition, batch };
}

async function sendGrouped(
  producer: OrderedProducer,
  messages: readonly DecodedMessage[],
  { topic, timeout, signal }: SendTarget,
): Promise<void> {
  let waited = 0;
  for (let unsent = messages; unsent.length > 0; ) {
    const { failures, stored } = await producer.sendSettled(topic, unsent, { signal });
    if (failures.length === 0) return;
    const errors = failures.map(({ error }) => error);
    const lasting = errors.find(
      ({ code, outcome }) =>
        outcome === 'unknown' || (code !== 'TOO_MANY_GROUPS' && code !== 'EARLIER_FAILED'),
    );
    waited = stored > 0 ? 0 : waited + FULL_PAUSE_MILLISECONDS;
    if (lasting !== undefined || waited > timeout) throw lasting ?? errors[0];
    const failed = new Set(failures.map(({ index }) => index));
    unsent = unsent.filter((_, index) => failed.has(index));
    await sleep(FULL_PAUSE_MILLISECONDS, undefined, { signal });
    for (const { group } of unsent) producer.resumeGroup(topic, group);
  }
}
