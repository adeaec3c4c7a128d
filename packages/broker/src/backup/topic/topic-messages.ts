/** Reads the messages of one topic from a backup, in the order of each group. */
import { type DecodedMessage, decodeMessage, timerHeadersOf, WireReader } from '@seriatim/protocol';
import type { RecordRun } from '../../partition/read/run-cursor.ts';
import { type OffsetRange, readingOrder } from './reading-order.ts';
import { StayList } from './stay-list.ts';
import type { StoredPartition } from './stored-partition.ts';

/** So many partitions keep their segment in memory while they wait for another partition. */
const SEGMENTS_IN_MEMORY_MAX = 8;

/** A message in a backup. */
export interface BackedUpMessage {
  readonly partition: number;
  readonly content: DecodedMessage;
  /** The size of the encoded message. */
  readonly bytes: number;
}

/** The messages of a topic whose files have all been checked. */
export interface TopicMessages {
  readonly count: number;
  /** How many of them have the headers of a timer. */
  readonly firedTimers: number;
  readonly pendingTimers: number;
  /** The largest message, and the longest name of a group. */
  readonly messageBytesMax: number;
  readonly groupBytesMax: number;
  /** Reads the files again, and gives the messages of one entry at a time. Call it once. */
  read(): AsyncIterable<readonly BackedUpMessage[]>;
}

/** Gets the number of checked messages, and of all with the deleted ones. It may throw. */
export type CheckProgress = (done: number, total: number) => void;

/** Reads all messages, to find damage and the groups that were in several partitions. */
export async function checkMessages(
  partitions: readonly StoredPartition[],
  onProgress: CheckProgress,
): Promise<TopicMessages> {
  const total = partitions.reduce((sum, { start, end }) => sum + end - start, 0);
  const found = { count: 0, firedTimers: 0, pendingTimers: 0, messageBytesMax: 0, groupBytesMax: 0 };
  const stays = new StayList();
  const note = (partition: number, run: RecordRun): void => {
    const messages = messagesOf(partition, run);
    const group = messages[0]?.content.group ?? '';
    if (group !== '') stays.add(group, [run.routeEpoch, partition, run.offset, run.offset + run.count]);
    found.count += run.count;
    found.groupBytesMax = Math.max(found.groupBytesMax, Buffer.byteLength(group));
    for (const { content, bytes } of messages) {
      found.messageBytesMax = Math.max(found.messageBytesMax, bytes);
      if (timerHeadersOf(content.headers) !== undefined) found.firedTimers++;
    }
  };
  try {
    for (const [partition, stored] of partitions.entries()) {
      found.pendingTimers += stored.pendingTimers;
      for await (const runs of stored.readTo(stored.end)) {
        for (const run of runs) note(partition, run);
        await stays.limitMemory();
        onProgress(found.count, total);
      }
      stored.rewind();
    }
    const ends = partitions.map(({ end }) => end);
    const ranges = await readingOrder(ends, stays.groups());
    return { ...found, read: () => readRanges(partitions, ranges) };
  } finally {
    await stays.close();
  }
}

async function* readRanges(
  partitions: readonly StoredPartition[],
  ranges: readonly OffsetRange[],
): AsyncGenerator<readonly BackedUpMessage[]> {
  const loaded = new Set<StoredPartition>();
  for (const { partition, end } of ranges) {
    const stored = partitions[partition] as StoredPartition;
    loaded.delete(stored);
    for await (const runs of stored.readTo(end)) yield runs.flatMap((run) => messagesOf(partition, run));
    if (end < stored.end && loaded.size < SEGMENTS_IN_MEMORY_MAX) loaded.add(stored);
    else stored.release();
  }
}

function messagesOf(partition: number, { data, start, end }: RecordRun): BackedUpMessage[] {
  // A copy, because few messages between many deleted ones would keep many segments in memory.
  const body = Buffer.from(data.subarray(start, end));
  const messages: BackedUpMessage[] = [];
  for (const reader = new WireReader(body); !reader.done; ) {
    // Each message follows its tag and its length.
    reader.varint();
    const bytes = reader.varint();
    const at = reader.advance(bytes);
    messages.push({ partition, content: decodeMessage(body, at, at + bytes), bytes });
  }
  return messages;
}
