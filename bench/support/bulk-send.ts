import type { OrderedMessage, OrderedProducer, Receipt } from '@seriatim/client';

const MESSAGES_PER_CALL = 1_000;
const CALLS_AT_ONCE = 8;

export interface BulkSend {
  readonly topic: string;
  /** The messages have the numbers from `from` to before `to`. */
  readonly from: number;
  readonly to: number;
  readonly messageOf: (number: number) => OrderedMessage;
  /** The next call waits for this. */
  readonly pace?: () => Promise<void>;
  readonly onReceipt?: (number: number, receipt: Receipt) => void;
}

/** Sends many messages in large calls, and returns messages a second. Throws if a call fails. */
export async function bulkSend(producer: OrderedProducer, send: BulkSend): Promise<number> {
  const { topic, from, to, messageOf, pace, onReceipt } = send;
  const start = performance.now();
  let next = from;
  const sendCalls = async (): Promise<void> => {
    while (next < to) {
      const first = next;
      const length = Math.min(MESSAGES_PER_CALL, to - first);
      next += length;
      await pace?.();
      const messages = Array.from({ length }, (_, at) => messageOf(first + at));
      const receipts = await producer.send(topic, messages);
      if (onReceipt) for (const [at, receipt] of receipts.entries()) onReceipt(first + at, receipt);
    }
  };
  await Promise.all(Array.from({ length: CALLS_AT_ONCE }, sendCalls));
  return Math.round((to - from) / secondsSince(start));
}

/** `start` comes from `performance.now()`. */
export const secondsSince = (start: number): number => (performance.now() - start) / 1_000;
