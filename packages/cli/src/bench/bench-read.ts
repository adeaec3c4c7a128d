import type { Reader } from '@seriatim/client';
import type { Progress } from '../output/terminal.ts';
import { StoredOrder } from './bench-check.ts';
import type { Load } from './bench-load.ts';

/** The results of reading back. */
export interface ReadResult {
  readonly messages: number;
  readonly seconds: number;
  /** Number of messages that are out of order, missing or stored twice. */
  readonly orderViolations: number;
}

/**
 * Reads a topic's partitions from `starts` to their ends, and checks that every group of the load
 * is complete and in order.
 */
export async function readBack(
  reader: Reader,
  load: Load,
  starts: readonly number[],
  complete: boolean,
  progress: Progress,
): Promise<ReadResult> {
  const { shape, counts } = load;
  const order = new StoredOrder(shape.groups, complete);
  let messages = 0;
  const started = performance.now();
  const readPartition = async (partition: number, from: number): Promise<void> => {
    for await (const batch of reader.readBatches({ topic: shape.topic, partition, from, untilEnd: true })) {
      for (const { value, sequence } of batch) {
        if (!load.owns(value)) continue;
        order.take(value.readUInt32LE(4), value.readUInt32LE(8), sequence);
        messages++;
      }
      progress.bar(messages, shape.messages + shape.groups, 'messages read back');
    }
  };
  await Promise.all(starts.map((from, partition) => readPartition(partition, from)));
  const seconds = (performance.now() - started) / 1000;
  return { messages, seconds, orderViolations: order.violations(counts) };
}
