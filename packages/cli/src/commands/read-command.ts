import type { MessagePosition, ReadOptions, StartOptions, SubscriptionStart } from '@seriatim/client';
import { count } from '@seriatim/protocol/words';
import { type TopicOptions, UsageError } from '../options/usage.ts';
import { lineOf } from '../output/message-line.ts';
import { note, type Terminal, write } from '../output/terminal.ts';
import { readingCluster } from './outage.ts';

/** Options of `read`. */
export interface ReadCommandOptions extends TopicOptions {
  readonly partition?: number;
  readonly group?: string;
  readonly from: SubscriptionStart;
  readonly after?: number | string | MessagePosition;
  readonly last?: number;
  readonly withEpoch?: boolean;
  readonly notices?: boolean;
  readonly untilEnd: boolean;
  readonly limit?: number;
}

/** `read`: prints stored messages as NDJSON, one per line. */
export async function read(terminal: Terminal, options: ReadCommandOptions): Promise<void> {
  const { topic, partition, untilEnd, limit = Number.POSITIVE_INFINITY } = options;
  const group = options.group || undefined;
  const start = startOf(options);
  if (options.group === '') note(terminal, '--group is empty, so this reads the messages of all groups');
  const onRemoved = (removed: number): void =>
    note(terminal, `left out ${count(removed, 'message')} that the topic no longer stores`);
  const onReset: ReadOptions['onReset'] = options.notices
    ? ({ reason, ...place }) => write(terminal.stdout, `${JSON.stringify({ reset: reason, ...place })}\n`)
    : undefined;
  await readingCluster(terminal, options, async (cluster, call) => {
    const reader = cluster.reader();
    const batches = reader.readBatches({
      topic,
      partition,
      group,
      untilEnd,
      onRemoved,
      onReset,
      ...start,
      ...call,
    });
    let left = limit;
    let isEmpty = true;
    for await (const batch of batches) {
      await write(
        terminal.stdout,
        batch
          .slice(0, left)
          .map((message) =>
            lineOf(message, {
              ...(options.withEpoch && { routeEpoch: message.routeEpoch }),
              ...(options.notices && { position: message.position }),
            }),
          )
          .join(''),
      );
      isEmpty = false;
      left -= batch.length;
      if (left <= 0) break;
    }
    if (isEmpty) note(terminal, group === undefined ? 'no messages' : `no messages of group ${group}`);
  });
}

function startOf({ from, after, last, group, partition }: ReadCommandOptions): StartOptions {
  if (typeof after === 'string' && partition !== undefined) {
    if (after.startsWith(`p${partition}:`) || after.startsWith('0:0:')) return { after };
    throw new UsageError(`--after is no position of partition ${partition}`);
  }
  if (typeof after === 'string' && after.startsWith('p'))
    throw new UsageError('this --after needs --partition');
  if (after !== undefined || last !== undefined) {
    if (group === '') throw new UsageError('--group is empty; give the name of a group');
    if (group !== undefined && partition === undefined) return { after, last };
    throw new UsageError(`--${last === undefined ? 'after' : 'last'} needs --group, and no --partition`);
  }
  if (typeof from === 'string') return { from };
  if ('time' in from) return { from: { time: Math.max(0, Number(from.time)) } };
  if (partition === undefined) throw new UsageError('--from with an offset needs --partition');
  return { from: from.offset };
}
