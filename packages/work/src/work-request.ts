import type { Buffer } from 'node:buffer';
import {
  BATCH_MESSAGES_MAX,
  NACK_DELAY_MILLISECONDS_MAX,
  REQUEST_VALUES_MAX,
  readWorkRequest,
  STEP_SENDS_MAX,
  strictDecoder,
  TASK_MESSAGES_MAX,
  TASK_OUTCOME_DONE,
  TASK_OUTCOME_NOT_STARTED,
  TASK_OUTCOME_POSTPONED,
  TOPIC_NAME,
  WireReader,
  type WorkRequest,
} from '@seriatim/protocol';

const CONCURRENCY_MAX = 1_024;
/** A result and a report of progress for each task, and the single fields. */
const REQUEST_FIELDS_MAX: number = 2 * CONCURRENCY_MAX + 5;
const EFFECT_FIELDS_MAX: number = CONCURRENCY_MAX * (STEP_SENDS_MAX + 4);
/** The tags of `WorkRequest.results` and `TaskResult.effects`. */
const EFFECTS_PATH = [0x12, 0x32];

/** Reads a WorkRequest strictly. Throws a RefusalError INVALID_REQUEST that names the field. */
export const decodeWorkRequest: (bytes: Buffer) => WorkRequest = strictDecoder(
  'WorkRequest',
  read,
  EFFECT_FIELDS_MAX + REQUEST_VALUES_MAX,
);

function read(bytes: Buffer): WorkRequest {
  // Count first: 8 MiB of empty results would become millions of objects.
  if (countFields(bytes, [], REQUEST_FIELDS_MAX) > REQUEST_FIELDS_MAX)
    throw new RangeError(`it has more than ${CONCURRENCY_MAX} results or reports of progress`);
  if (bytes.length > EFFECT_FIELDS_MAX)
    within(
      'the number of effects',
      countFields(bytes, EFFECTS_PATH, EFFECT_FIELDS_MAX),
      0,
      EFFECT_FIELDS_MAX,
    );
  const request = readWorkRequest(new WireReader(bytes));
  const { open, results } = request;
  if (results.length > CONCURRENCY_MAX) throw new RangeError(`it has more than ${CONCURRENCY_MAX} results`);
  if (open !== null) {
    within('open.concurrency', open.concurrency, 0, CONCURRENCY_MAX);
    within('open.messages_per_task', open.messagesPerTask, 0, TASK_MESSAGES_MAX);
    within('open.batch', open.batch ?? 0, 0, BATCH_MESSAGES_MAX);
    if (open.batch && open.messagesPerTask > 1)
      throw new RangeError('open has both batch and messages_per_task');
    if (open.worker !== '' && !TOPIC_NAME.test(open.worker))
      throw new RangeError('open.worker is not up to 128 of [A-Za-z0-9._-]');
  }
  for (const { outcome, postponeMs } of results) {
    within('outcome', outcome, TASK_OUTCOME_DONE, TASK_OUTCOME_NOT_STARTED);
    if (outcome === TASK_OUTCOME_POSTPONED) within('postpone_ms', postponeMs, 1, NACK_DELAY_MILLISECONDS_MAX);
  }
  return request;
}

/** Counts the fields of the messages that the tags of `path` lead to. It stops above `most`. */
function countFields(bytes: Buffer, path: readonly number[], most: number, depth = 0): number {
  let count = 0;
  for (const fields = new WireReader(bytes); !fields.done && count <= most; ) {
    const tag = fields.varint();
    if (tag === path[depth]) count += countFields(fields.delimited(), path, most - count, depth + 1);
    else fields.skip(tag & 7);
    if (depth === path.length) count++;
  }
  return count;
}

function within(field: string, value: number, least: number, most: number): void {
  if (value < least || value > most) throw new RangeError(`${field} is ${value}, not ${least} to ${most}`);
}
