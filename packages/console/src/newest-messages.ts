import type { PartitionInfo } from '@seriatim/protocol';
import { type CallError, call, type Json } from './api.ts';
import { isUnavailable } from './coverage.ts';
import { PAGE_MESSAGES, readLast, type StoredMessage } from './messages.ts';

/** A browser has six connections to a node, and the rest of the page needs some of them. */
const READS_AT_ONCE_MAX = 3;

export interface NewestMessages {
  /** The oldest first. */
  readonly messages: readonly StoredMessage[];
  /** The partitions that did not answer. They might have newer messages. */
  readonly silent: readonly number[];
}

/** Reads one page with the newest messages of all partitions of a topic. */
export async function newestMessages(topic: string, signal: AbortSignal): Promise<NewestMessages> {
  const { partitions } = await call('DescribeTopic', { name: topic }, signal);
  const silent = partitions.filter((one) => one.silent).map(({ partition }) => partition);
  const unread = partitions.filter((one) => !one.silent && one.highWatermark > one.lowWatermark);
  let messages: StoredMessage[] = [];
  const readOn = async (): Promise<void> => {
    for (let next = unread.pop(); next !== undefined && !signal.aborted; next = unread.pop()) {
      try {
        const found = await lastMessages(next, messages.at(-PAGE_MESSAGES)?.timeMs, signal);
        messages = [...messages, ...found].sort(byAge).slice(-PAGE_MESSAGES);
      } catch (error) {
        if (!isUnavailable(error as CallError)) throw error;
        silent.push(next.partition);
      }
    }
  };
  await Promise.all(Array.from({ length: READS_AT_ONCE_MAX }, readOn));
  return { messages, silent: silent.sort((a, b) => a - b) };
}

const byAge = (a: StoredMessage, b: StoredMessage): number =>
  a.timeMs - b.timeMs || a.partition - b.partition || a.offset - b.offset;

/** Messages before `timeMs` can't get on the page any more, so they are not read. */
async function lastMessages(
  { topic, partition, lowWatermark, highWatermark }: Json<PartitionInfo>,
  timeMs: number | undefined,
  signal: AbortSignal,
): Promise<StoredMessage[]> {
  const first =
    timeMs === undefined ? 0 : (await call('FindOffset', { topic, partition, timeMs }, signal)).offset;
  if (first >= highWatermark) return [];
  // All partitions are shown as they were at one moment, even while producers send.
  return readLast(topic, partition, Math.max(first, lowWatermark), highWatermark, signal);
}
