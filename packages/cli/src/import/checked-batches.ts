import { Buffer } from 'node:buffer';
import { DEFAULT_LIMITS, encodeGroupField, type MessageContent, messageSize } from '@seriatim/protocol';
import type { Input, InputRecord } from '../input/records.ts';

/** A record with the headers of its message. */
export interface Line extends InputRecord, Pick<MessageContent, 'headers'> {}

/** A message with a smaller value is within the limit, whatever its group and header. */
const SMALL_VALUE_BYTES = DEFAULT_LIMITS.messageBytesMax / 2;

/**
 * Gives the records of `input`, and closes it. Like the reader, it throws after the good records:
 * also at a record that the producer would refuse if it had these `headers`. It throws as soon as
 * `signal` aborts, even if the input is silent.
 */
export async function* checkedBatches(
  input: Input,
  headers: Line['headers'],
  signal: AbortSignal,
): AsyncGenerator<readonly InputRecord[], void, void> {
  const batches = input.batches()[Symbol.asyncIterator]();
  try {
    for (;;) {
      const next = await unlessAborted(() => batches.next(), signal);
      if (next.done === true) return;
      for (const [index, record] of next.value.entries()) {
        const problem = problemOf(record, headers);
        if (problem === null) continue;
        yield next.value.slice(0, index);
        throw new Error(problem);
      }
      yield next.value;
    }
  } finally {
    input.close();
  }
}

/** Waits for `task`, or throws the reason of `signal`. The task itself is not cancelled. */
export function unlessAborted<Result>(task: () => Promise<Result>, signal: AbortSignal): Promise<Result> {
  // `Promise.race` with one long-lived promise would keep every result in memory.
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const abort = (): void => reject(signal.reason);
    signal.addEventListener('abort', abort, { once: true });
    task()
      .finally(() => signal.removeEventListener('abort', abort))
      .then(resolve, reject);
  });
}

function problemOf({ line, group, value }: InputRecord, headers: Line['headers']): string | null {
  const { groupBytesMax, messageBytesMax } = DEFAULT_LIMITS;
  const groupBytes = Buffer.byteLength(group);
  if (groupBytes > groupBytesMax) {
    return `INVALID_GROUP: line ${line}: the group has ${groupBytes} bytes (limit ${groupBytesMax})`;
  }
  if (value.length < SMALL_VALUE_BYTES) return null;
  const bytes = messageSize({ value, headers }, encodeGroupField(group).length);
  if (bytes <= messageBytesMax) return null;
  return `MESSAGE_TOO_LARGE: line ${line}: the message has ${bytes} bytes (limit ${messageBytesMax})`;
}
