import type { Buffer } from 'node:buffer';
import {
  NACK_DELAY_MILLISECONDS_MAX,
  readWorkRequest,
  strictDecoder,
  TASK_MESSAGES_MAX,
  TASK_OUTCOME_DONE,
  TASK_OUTCOME_POSTPONED,
  TOPIC_NAME,
  WireReader,
  type WorkRequest,
} from '@seriatim/protocol';

const CONCURRENCY_MAX = 1_024;

/** Reads a WorkRequest strictly. Throws a RefusalError INVALID_REQUEST that names the field. */
export const decodeWorkRequest: (bytes: Buffer) => WorkRequest = strictDecoder('WorkRequest', (bytes) => {
  // Count first: 8 MiB of empty results would become millions of objects.
  const fields = new WireReader(bytes);
  for (let count = 0; !fields.done; count++) {
    if (count > CONCURRENCY_MAX) throw new RangeError(`it has more than ${CONCURRENCY_MAX} results`);
    fields.skip(fields.varint() & 7);
  }
  const request = readWorkRequest(new WireReader(bytes));
  const { open, results } = request;
  if (open !== null) {
    within('open.concurrency', open.concurrency, 0, CONCURRENCY_MAX);
    within('open.messages_per_task', open.messagesPerTask, 0, TASK_MESSAGES_MAX);
    if (open.worker !== '' && !TOPIC_NAME.test(open.worker))
      throw new RangeError('open.worker is not up to 128 of [A-Za-z0-9._-]');
  }
  for (const { outcome, postponeMs } of results) {
    within('outcome', outcome, TASK_OUTCOME_DONE, TASK_OUTCOME_POSTPONED);
    if (outcome === TASK_OUTCOME_POSTPONED) within('postpone_ms', postponeMs, 1, NACK_DELAY_MILLISECONDS_MAX);
  }
  return request;
});

function within(field: string, value: number, least: number, most: number): void {
  if (value < least || value > most) throw new RangeError(`${field} is ${value}, not ${least} to ${most}`);
}
