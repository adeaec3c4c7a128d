/**
 * Asks the broker whether a group might have forgotten a producer's first send. Only the broker
 * knows the topic's former settings. The probe has the age of that send, and can never be stored.
 */
import type { Buffer } from 'node:buffer';
import { SeriatimError } from '@seriatim/client';
import {
  decodeOrderedProduceResponse,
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

/** Encodes an OrderedProduceRequest with the present age of the batch's mark. */
export function ageProbe(batch: Batch, producerId: number, producerEpoch: number): Buffer {
  const writer = new WireWriter(256);
  writeOrderedProduceRequest(writer, {
    topic: batch.topic,
    producerId,
    producerEpoch,
    runLengths: [1],
    runSequences: [1],
    runExpectedSequences: [IMPOSSIBLE_SEQUENCE],
    runAgesMs: [Math.max(1, Math.ceil(performance.now() - batch.markedAt))],
  });
  const message = { value: '' };
  const groupField = encodeGroupField(batch.group);
  encodeMessage(writer, message, groupField, messageSize(message, groupField.length));
  return writer.take();
}

/** A conflict means that the probe was in time. One that is too old fails with WRITER_UNKNOWN. */
export function requireConflict(response: Buffer): void {
  const [refusal] = decodeOrderedProduceResponse(response).partitionErrors;
  if (refusal === undefined) throw new SeriatimError('INTERNAL', 'the broker did not refuse a probe');
  if (refusal.code !== 'SEQUENCE_CONFLICT')
    throw new SeriatimError(refusal.code as SeriatimError['code'], refusal.message);
}
