/** The first half of Call: one message with an id, as an OrderedProduceRequest. */
import {
  type CallReceipt,
  decodeOrderedProduceResponse,
  encodeGroupField,
  encodeMessage,
  MESSAGE_STATUS_REPEAT,
  type Message,
  type MessageContent,
  messageSize,
  RefusalError,
  WireWriter,
  writeOrderedProduceRequest,
} from '@seriatim/protocol';
import { TIMESTAMP_MAX } from '../admin/subscription-requests.ts';

/** The produce handler checks the result, like any other request. */
export function encodeSend(topic: string, id: string, message: Message): Buffer {
  const { headers, key, messageGroup, producerTimestampMs, value } = message;
  const producerTimestamp = Math.min(producerTimestampMs, TIMESTAMP_MAX);
  const content: MessageContent = { key, value, producerTimestamp, headers };
  const groupField = encodeGroupField(messageGroup);
  const size = messageSize(content, groupField.length);
  const writer = new WireWriter(size + 512);
  writeOrderedProduceRequest(writer, { topic, runLengths: [1], runIds: [id] });
  encodeMessage(writer, content, groupField, size);
  return writer.take();
}

/** Reads the response to {@link encodeSend}. Throws unless the message is stored. */
export function receiptOf(group: string, bytes: Buffer): { receipt: CallReceipt; duplicate: boolean } {
  const { offsets, partitions, routeEpochs, sequences, statuses } = decodeOrderedProduceResponse(bytes);
  const [sequence = 0] = sequences;
  // The produce handler throws for a request of which it has stored nothing.
  if (sequence === 0) throw new RefusalError('INTERNAL', 'the send gave no receipt', { outcome: 'unknown' });
  const place = { partition: partitions[0] ?? 0, offset: offsets[0] ?? 0, routeEpoch: routeEpochs[0] ?? 0 };
  const duplicate = statuses[0] === MESSAGE_STATUS_REPEAT;
  return { receipt: { group, sequence, ...place }, duplicate };
}
