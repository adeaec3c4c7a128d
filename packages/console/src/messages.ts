import type { Message } from '@seriatim/protocol';
import { call, type Json, type Response, stream } from './api.ts';

export const PAGE_MESSAGES = 25;
/** The search for a partition's newest messages passes at most this many offsets. */
const SEARCHED_OFFSETS_MAX = 10_000;
/** Numbers of FetchFrom. */
const [FROM_OFFSET, FROM_EARLIEST] = [0, 1];

/** Where a page of messages begins. */
export type Start =
  | { readonly type: 'newest'; readonly partition: number }
  | { readonly type: 'time'; readonly partition: number; readonly timeMs: number }
  | {
      readonly type: 'offset';
      readonly partition: number;
      readonly offset: number;
      readonly group?: string;
      readonly routeEpoch?: number;
    }
  | { readonly type: 'group'; readonly group: string };

export interface StoredMessage extends Json<Message> {
  readonly partition: number;
  readonly offset: number;
  readonly sequence: number;
  readonly routeEpoch: number;
  readonly timeMs: number;
}

/** Reads a page. `next` is null at the end. */
export async function readPage(
  topic: string,
  start: Start,
  signal: AbortSignal,
): Promise<{ messages: StoredMessage[]; next: Start | null }> {
  if (start.type === 'newest') {
    const { partition } = start;
    const { lowWatermark = 0, highWatermark = 0 } =
      (await call('DescribeTopic', { name: topic }, signal)).partitions[partition] ?? {};
    return { messages: await readLast(topic, partition, lowWatermark, highWatermark, signal), next: null };
  }
  const group = ('group' in start && start.group) || '';
  const request = {
    topic,
    ...(group !== '' && { group }),
    followGroup: group !== '',
    untilEnd: true,
    ...(await placeOf(topic, start, signal)),
  };
  const messages: StoredMessage[] = [];
  for await (const response of stream('Fetch', request, signal)) {
    for (const message of messagesOf(response)) {
      const { partition, offset, routeEpoch } = message;
      if (messages.length === PAGE_MESSAGES)
        return { messages, next: { type: 'offset', partition, offset, group, routeEpoch } };
      messages.push(message);
    }
  }
  return { messages, next: null };
}

/**
 * Reads the last page of the offsets `[first, end)`. Deleted messages leave gaps, so it reads ever
 * longer ranges backwards until the page is full.
 */
export async function readLast(
  topic: string,
  partition: number,
  first: number,
  end: number,
  signal: AbortSignal,
): Promise<StoredMessage[]> {
  const lowest = Math.max(first, end - SEARCHED_OFFSETS_MAX);
  let messages: StoredMessage[] = [];
  let to = end;
  // It reads even an empty range, so that the node refuses an unknown partition.
  for (let length = PAGE_MESSAGES; ; length *= 2) {
    const offset = Math.max(lowest, to - length);
    const request = { topic, partition, from: FROM_OFFSET, offset, untilEnd: true };
    let found: StoredMessage[] = [];
    for await (const response of stream('Fetch', request, signal)) {
      const all = [...messagesOf(response)];
      found = [...found, ...all.filter((message) => message.offset < to)].slice(-PAGE_MESSAGES);
      if ((all.at(-1)?.offset ?? response.baseOffset - 1) + 1 >= to) break;
    }
    messages = [...found, ...messages].slice(-PAGE_MESSAGES);
    if (messages.length === PAGE_MESSAGES || offset === lowest) return messages;
    to = offset;
  }
}

async function placeOf(topic: string, start: Exclude<Start, { type: 'newest' }>, signal: AbortSignal) {
  if (start.type === 'group') return { from: FROM_EARLIEST };
  const { partition } = start;
  switch (start.type) {
    case 'offset':
      return { from: FROM_OFFSET, partition, offset: start.offset, routeEpoch: start.routeEpoch ?? 0 };
    case 'time':
      return {
        from: FROM_OFFSET,
        partition,
        ...(await call('FindOffset', { topic, partition, timeMs: start.timeMs }, signal)),
      };
  }
}

export function* messagesOf(response: Response<'Fetch'>): Generator<StoredMessage> {
  const { partition, routeEpoch, baseOffset, runOffsets, runSequences, runTimestampsMs } = response;
  let first = 0;
  for (const [run, length] of response.runLengths.entries()) {
    for (const [at, message] of response.messages.slice(first, first + length).entries()) {
      const offset = (runOffsets[run] ?? baseOffset + first) + at;
      yield {
        ...message,
        partition,
        routeEpoch,
        offset,
        sequence: (runSequences[run] ?? 0) + at,
        timeMs: runTimestampsMs[run] ?? 0,
      };
    }
    first += length;
  }
}
