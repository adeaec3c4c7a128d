/** What a partition's log holds in the end, read by a replica that did nothing but apply it. */

import {
  defaultPartitionConfig,
  type Offset,
  openPartition,
  type TopicView,
} from '@seriatim/broker/internal';
import { ByteReader } from '@seriatim/bytes';
import type { Clock, Shard } from '@seriatim/multiraft';
import { decodeMessage } from '@seriatim/protocol';
import type { ReplicatedLog } from './replicated-log.ts';

/** Tag of field 15 with wire type 2. */
const MESSAGE_TAG = 0x7a;

/** A message as stored. */
export interface StoredMessage {
  readonly partition: number;
  readonly offset: number;
  readonly group: string;
  readonly sequence: number;
  readonly value: string;
}

const STILL: Clock = { now: () => 0, wallTime: () => 0, after: () => () => {}, soon: () => {} };
const EVERYTHING = 1024 * 1024 * 1024;

/** The messages by offset, and the CRC-32 of the state that the log makes. */
export async function readLog(
  log: ReplicatedLog,
  topic: TopicView,
  partition: number,
): Promise<{ readonly messages: readonly StoredMessage[]; readonly hash: number }> {
  const reader = await openPartition({
    partition,
    shard: log.shard,
    topic: topic.id,
    clock: STILL,
    source: {
      read: async (offset) => ({ entries: [], nextOffset: offset }),
      offsetAtTime: async () => -1,
      segments: () => [],
      removeBefore: () => {},
      expect: () => {},
    },
    settings: () => topic,
    clockTrusted: () => true,
    diskHasRoom: () => true,
    openShard: async (machine) => {
      machine.apply(log.entries.slice(0, log.committed));
      return {} as Shard;
    },
    config: { ...defaultPartitionConfig, tailBytesMax: EVERYTHING },
  });
  const messages: StoredMessage[] = [];
  const end = reader.highWatermark;
  for (let offset = 0 as Offset; offset < end; ) {
    const range = await reader.read(offset, EVERYTHING, null);
    const body = new ByteReader(Buffer.concat(range.body));
    range.runLengths.forEach((count, run) => {
      for (let step = 0; step < count; step += 1) {
        if (body.u8() !== MESSAGE_TAG) throw new Error(`no message before byte ${body.position}`);
        const bytes = body.delimited();
        const { group, value } = decodeMessage(bytes, 0, bytes.length);
        messages.push({
          partition,
          group,
          offset: (range.runOffsets[run] ?? 0) + step,
          sequence: (range.runSequences[run] ?? 0) + step,
          value: value.toString(),
        });
      }
    });
    offset = range.nextOffset;
  }
  return { messages, hash: reader.state.hash() };
}
