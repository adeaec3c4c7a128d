/** Reads what partitions hold. */

import type { OpenPartition } from '@seriatim/broker/internal';
import { ByteReader } from '@seriatim/bytes';
import { decodeMessage } from '@seriatim/protocol';
import type { SimulatedBrokers } from './simulated-brokers.ts';

/** Tag of field 15 with wire type 2. */
const MESSAGE_TAG = 0x7a;

/** A message as stored. */
export interface StoredMessage extends Pick<ReturnType<typeof decodeMessage>, 'group' | 'headers'> {
  readonly partition: number;
  readonly offset: number;
  readonly sequence: number;
  readonly value: string;
}

/** Reads at least one message of a replica, from this offset on. */
export async function readMessages(replica: OpenPartition, from: number): Promise<StoredMessage[]> {
  const range = await replica.read(from as never, 1024 * 1024, null);
  if (range.runLengths.length === 0) throw new Error(`offset ${from} can't be read`);
  const body = new ByteReader(Buffer.concat(range.body));
  return range.runLengths.flatMap((length, run) =>
    Array.from({ length }, (_, step) => {
      if (body.u8() !== MESSAGE_TAG) throw new Error(`no message before byte ${body.position}`);
      const bytes = Buffer.from(body.delimited());
      const { group, value, headers } = decodeMessage(bytes, 0, bytes.length);
      const offset = (range.runOffsets[run] ?? 0) + step;
      const sequence = (range.runSequences[run] ?? 0) + step;
      return { partition: replica.partition, offset, group, sequence, value: `${value}`, headers };
    }),
  );
}

/**
 * Reads all committed messages, by partition and offset, from replicas that did nothing but apply
 * the logs. Each node that has applied as much must have their state, or `violations` gets a line.
 */
export async function readCommitted(
  brokers: SimulatedBrokers,
  violations: string[],
): Promise<StoredMessage[]> {
  const witness = await brokers.witness();
  const stored: StoredMessage[] = [];
  for (const { shard, partition } of brokers.topic.partitions) {
    const replica = witness.partitions.get(shard) as OpenPartition;
    for (let offset = 0; offset < replica.highWatermark; ) {
      const messages = await readMessages(replica, offset);
      stored.push(...messages);
      offset += messages.length;
    }
    for (const { node, partitions } of brokers.nodes.values()) {
      const state = partitions.get(shard)?.state;
      if (state?.appliedIndex === replica.state.appliedIndex && state.hash() !== replica.state.hash())
        violations.push(`node ${node} has another state of partition ${partition}`);
    }
  }
  return stored;
}
