import {
  type MessagePosition,
  type ReadReset,
  SeriatimError,
  type StartOptions,
  type SubscriptionStart,
} from '@seriatim/client';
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
  readonly withId?: boolean;
  readonly notices?: boolean;
  readonly untilEnd: boolean;
  readonly limit?: number;
}

const GO_ON = 'with --notices, the read reports this in a line and goes on';

/** `read`: prints stored messages as NDJSON, one per line. */
export async function read(terminal: Terminal, options: ReadCommandOptions): Promise<void> {
  const { topic, group, partition, notices, untilEnd, limit = Number.POSITIVE_INFINITY } = options;
  const start = startOf(options);
  /** True while the read takes the oldest stored message from some point on, whichever it is. */
  let beginsAtStored = isBeginning(start.after) && start.last !== 0 && start.from !== 'latest';
  const writeLine = async (notice: object): Promise<void> =>
    write(terminal.stdout, `${JSON.stringify(notice)}\n`);
  const onRemoved = async (removed: number): Promise<void> => {
    const text = `${count(removed, 'message')} that the topic no longer stores`;
    if (beginsAtStored) note(terminal, `left out ${text}`);
    else if (notices) await writeLine({ removed });
    else throw new SeriatimError('OFFSET_OUT_OF_RANGE', `the read would miss ${text}; ${GO_ON}`);
  };
  const onReset = async ({ reason, ...place }: ReadReset): Promise<void> => {
    const problem = `the stored messages don't continue those that were read (${reason})`;
    if (!notices) throw new SeriatimError('READ_RESET', `${problem}; ${GO_ON}`);
    beginsAtStored = true;
    await writeLine({ reset: reason, ...place });
  };
  await readingCluster(terminal, options, async (cluster, call) => {
    const batches = cluster.reader().readBatches({
      topic,
      partition,
      ...(group !== undefined && { group }),
      ...(group !== undefined && partition === undefined && { onRemoved }),
      // The reader itself says that an offset is beyond the end.
      ...((notices || typeof start.from !== 'number') && { onReset }),
      untilEnd,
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
              ...(options.withId && { messageId: message.messageId }),
              ...(notices && { position: message.position }),
            }),
          )
          .join(''),
      );
      isEmpty = false;
      beginsAtStored = false;
      left -= batch.length;
      if (left <= 0) break;
    }
    if (isEmpty) note(terminal, group === undefined ? 'no messages' : `no messages of group ${group}`);
  });
}

const isBeginning = (after: StartOptions['after']): boolean =>
  typeof after === 'object' ? after.sequence === 0 : /^0(?:$|:0:)/.test(`${after ?? 0}`);

function startOf({ from, after, last, group, partition }: ReadCommandOptions): StartOptions {
  if (typeof after === 'string' && partition !== undefined) {
    if (after.startsWith(`p${partition}:`) || after.startsWith('0:0:')) return { after };
    throw new UsageError(`--after is no position of partition ${partition}`);
  }
  if (typeof after === 'string' && after.startsWith('p'))
    throw new UsageError('this --after needs --partition');
  if (after !== undefined || last !== undefined) {
    if (group !== undefined && partition === undefined) return { after, last };
    throw new UsageError(`--${last === undefined ? 'after' : 'last'} needs --group, and no --partition`);
  }
  if (typeof from === 'string') return { from };
  if ('time' in from) return { from: { time: Math.max(0, Number(from.time)) } };
  if (partition === undefined) throw new UsageError('--from with an offset needs --partition');
  return { from: from.offset };
}
