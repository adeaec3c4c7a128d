import type { SubscriptionStart } from '@seriatim/client';
import { type TopicOptions, UsageError } from '../options/usage.ts';
import { lineOf } from '../output/message-line.ts';
import { note, type Terminal, write } from '../output/terminal.ts';
import { readingCluster } from './outage.ts';

/** Options of `read`. */
export interface ReadCommandOptions extends TopicOptions {
  readonly partition?: number;
  readonly group?: string;
  readonly from: SubscriptionStart;
  readonly untilEnd: boolean;
  readonly limit?: number;
}

/** `read`: prints stored messages as NDJSON, one per line. */
export async function read(terminal: Terminal, options: ReadCommandOptions): Promise<void> {
  const { topic, partition, group, from: place, untilEnd, limit = Number.POSITIVE_INFINITY } = options;
  if (typeof place === 'object' && 'offset' in place && partition === undefined) {
    throw new UsageError('--from with an offset needs --partition');
  }
  const since = typeof place === 'object' && 'time' in place ? Number(place.time) : 0;
  const from = typeof place === 'string' ? place : 'offset' in place ? place.offset : 'earliest';
  await readingCluster(terminal, options, async (cluster, call) => {
    const reader = cluster.reader();
    const batches = reader.readBatches({ topic, partition, group, from, untilEnd, ...call });
    let left = limit;
    let isEmpty = true;
    for await (const batch of batches) {
      const wanted = since === 0 ? batch : batch.filter(({ timestamp }) => timestamp >= since);
      await write(
        terminal.stdout,
        wanted
          .slice(0, left)
          .map((message) => lineOf(message))
          .join(''),
      );
      isEmpty &&= wanted.length === 0;
      left -= wanted.length;
      if (left <= 0) break;
    }
    if (isEmpty) note(terminal, group === undefined ? 'no messages' : `no messages of group ${group}`);
  });
}
