/** Encodes tasks. Their messages are copied as bytes. */
import type { DeliveredMessage, OpenStep, StepChain } from '@seriatim/client/internal';
import { lengthTag, messageField, type WireWriter, writeTask } from '@seriatim/protocol';

/** Field numbers of `Task.messages` and `Task.parts`. */
const MESSAGES_FIELD = 3;
const PARTS_FIELD = 17;

interface TaskContent {
  readonly id: number;
  readonly messages: readonly DeliveredMessage[];
  readonly step: OpenStep | null;
  readonly chain: StepChain | null;
}

export function writeBatch(writer: WireWriter, { id, messages }: TaskContent): void {
  writeTask(writer, { id });
  for (let from = 0, to = 1; from < messages.length; to++) {
    if (messages[to]?.lease === messages[from]?.lease) continue;
    const part = { id: 0, messages: messages.slice(from, to), step: null, chain: null };
    messageField(writer, PARTS_FIELD, part, writeGroupTask);
    from = to;
  }
}

export function writeGroupTask(writer: WireWriter, { id, messages, step, chain }: TaskContent): void {
  const first = messages[0] as DeliveredMessage;
  const { group, partition, attempt, token } = first;
  const sequences = [first.sequence];
  const offsets = [first.offset];
  const timestampsMs = [first.timestamp];
  for (let at = 1; at < messages.length; at++) {
    const message = messages[at] as DeliveredMessage;
    sequences.push(message.sequence);
    offsets.push(message.offset);
    timestampsMs.push(message.timestamp);
  }
  writeTask(writer, {
    id,
    group,
    sequences,
    offsets,
    timestampsMs,
    partition,
    attempt,
    token,
    state: step?.sharedState,
    canPark: step !== null,
    canReply: step !== null,
    canKeepFailures: true,
    canPostponeWhole: step !== null,
    canShareTimers: step !== null,
    timerHorizonMs: chain?.timerHorizon,
  });
  for (const message of messages) {
    writer.varint(lengthTag(MESSAGES_FIELD));
    message.writeTo(writer);
  }
}
