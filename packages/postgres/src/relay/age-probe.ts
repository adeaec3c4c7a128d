/**
 * Asks the broker whether a group might have forgotten a producer's first send. Only the broker
 * knows the topic's former settings. The probe has the age of that send, and can never be stored.
 */
import type { Buffer } from 'node:buffer';
import {
  encodeGroupField,
  encodeMessage,
  messageSize,
  PROBE_SEQUENCE,
  WireWriter,
  writeOrderedProduceRequest,
} from '@seriatim/protocol';
import type { Batch } from './batch.ts';

/** No group reaches it. With PROBE_SEQUENCE itself, the broker would ignore the age. */
const IMPOSSIBLE_SEQUENCE = PROBE_SEQUENCE - 1;

/**
 * Encodes an OrderedProduceRequest with one probe for each marked batch. A probe that is in time
 * gets SEQUENCE_CONFLICT, and one that is too old gets WRITER_UNKNOWN.
 */
export function ageProbes(
  topic: string,
  batches: readonly Batch[],
  producerId: number,
  producerEpoch: number,
): Buffer {
  const writer = new WireWriter(256);
  const now = performance.now();
  writeOrderedProduceRequest(writer, {
    topic,
    producerId,
    producerEpoch,
    runLengths: batches.map(() => 1),
    runSequences: batches.map(() => 1),
    runExpectedSequences: batches.map(() => IMPOSSIBLE_SEQUENCE),
    runAgesMs: batches.map(({ markedAt }) => Math.max(1, Math.ceil(now - markedAt))),
  });
  const message = { value: '' };
  for (const { group } of batches) {
    const groupField = encodeGroupField(group);
    encodeMessage(writer, message, groupField, messageSize(message, groupField.length));
  }
  return writer.take();
}
