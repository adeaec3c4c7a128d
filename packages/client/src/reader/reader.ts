import { count } from '@seriatim/protocol/words';
import { beginNow, CALL_OPTIONS, ClusterClient } from '../connection/cluster-client.ts';
import { timeoutIn } from '../connection/cluster-connection.ts';
import { refreshWithin } from '../connection/request-sender.ts';
import { callback, type Duration, fields, flag, invalidArgument, optional } from '../contracts/arguments.ts';
import { SeriatimError, type SeriatimErrorCode } from '../contracts/error.ts';
import type { StoredMessage } from '../contracts/record.ts';
import { nameText, partitionNumber } from '../contracts/request-checks.ts';
import { interruptible } from '../runtime/interruptible.ts';
import { MergeQueue } from './merge-queue.ts';
import { PartitionLookups } from './partition-lookups.ts';
import { type PartitionRead, PartitionReader, type ReadProgress } from './partition-reader.ts';
import { type PositionedStart, START_CHECKS, type StartOptions, startOf } from './read-start.ts';
import { TopicProgress } from './topic-progress.ts';

/** Says that the messages which a reader has are not the stored history any more. */
export interface ReadReset {
  /**
   * Later releases may add reasons.
   * - `deleted`: somebody has deleted the group.
   * - `ended`: the group has ended, and begins at sequence 1 again.
   * - `replaced`: the position is of another history, for example of the time before a restore.
   */
  readonly reason: 'deleted' | 'ended' | 'replaced' | (string & {});
  /** A read with this `after` continues here, without a second reset. */
  readonly position: string;
  /** The partition whose messages are meant. Undefined if the read follows a group. */
  readonly partition: number | undefined;
}

/** What to read. */
export interface ReadOptions extends StartOptions {
  readonly topic: string;
  /**
   * Only this partition. A read of all partitions gives each group in its order, also if it has
   * moved. Unless `untilEnd` is set, it finds an added partition within about 5 s, and reads it
   * from its first message.
   * @defaultValue all partitions, merged as their messages arrive
   */
  readonly partition?: number | undefined;
  /**
   * Only messages of this group, in the order of their sequences. Without `partition`, the read
   * follows the group to each partition that it moves to. To read all groups, leave the key out:
   * `''`, `null` and `undefined` fail with INVALID_ARGUMENT.
   *
   * If the group does not exist, the read waits for it. With `untilEnd`, it ends without a message.
   * @defaultValue messages of all groups
   */
  readonly group?: string;
  /**
   * Lets the read of a group go on without messages that are not stored any more, and gets their
   * number first. It needs `group`, and no `partition`. The read waits for a promise that it
   * returns. If it throws or rejects, the read fails.
   *
   * A read does not report the removal of messages that it has already returned, or that the group
   * had before it ended. If a read begins at a time or at `'latest'`, it counts from its first
   * message on, or from sequence 1 if the group has no route yet.
   * @defaultValue the read fails with OFFSET_OUT_OF_RANGE, except for the messages before its first
   * one if it begins with the oldest message, with `last` or at a time
   */
  readonly onRemoved?: ((count: number) => unknown) | undefined;
  /**
   * Called when the read's position stops being valid. Drop the messages that you have: the read
   * continues with the oldest stored one. A read of partitions gets only the reason `replaced`.
   * The read waits for a promise that it returns. If it throws or rejects, the read fails.
   * @defaultValue the read fails with READ_RESET
   */
  readonly onReset?: ((reset: ReadReset) => unknown) | undefined;
  /**
   * Called with each position that comes without a message. That happens when the read begins or
   * reconnects, and after `onReset` and `onRemoved`. The read waits for a promise.
   * @defaultValue none
   */
  readonly onPosition?: ((position: string) => unknown) | undefined;
  /**
   * End where each partition ended when the read began, instead of waiting for more messages.
   * @defaultValue false
   */
  readonly untilEnd?: boolean | undefined;
  /**
   * Ends the read with CANCELLED.
   * @defaultValue none
   */
  readonly signal?: AbortSignal | undefined;
  /**
   * How long a partition may be unreachable before the read fails with the error of the last
   * attempt. Without `untilEnd`, waiting for new messages causes no timeout.
   * @defaultValue 30,000
   */
  readonly timeout?: Duration | undefined;
}

/**
 * Approximate bytes of messages in one response. gRPC reads up to 16 responses ahead per partition.
 * With 8 partitions, a slow reader holds about 16 MiB; further responses stay at the broker.
 */
const RESPONSE_BYTES = 128 * 1024;
/** Pause between two looks for added partitions. */
const POLL_MILLISECONDS = 5_000;

const READ = fields<ReadOptions>({
  ...CALL_OPTIONS,
  topic: nameText,
  partition: optional(partitionNumber),
  group: optional(nameText),
  ...START_CHECKS,
  onRemoved: optional(callback()),
  onReset: optional(callback()),
  onPosition: optional(callback()),
  untilEnd: optional(flag),
});

/** Checks and copies the options of a read. */
function readOptions(given: unknown): ReadOptions {
  const options = READ(given, 'options');
  // An empty group is often a missing id, and the read shows the data of all other groups.
  if (!options.group && 'group' in (given as object))
    throw invalidArgument('group', 'it is empty; leave the option out to read all groups');
  if (options.onRemoved !== undefined && (options.group === undefined || options.partition !== undefined))
    throw invalidArgument('onRemoved', 'it needs a group, and no partition');
  startOf(options);
  return options;
}

type Item =
  | { readonly type: 'batch'; readonly progress: ReadProgress; readonly partition: number | undefined }
  | { readonly type: 'end' }
  | { readonly type: 'stop' }
  | { readonly type: 'described'; readonly partitions: number }
  | { readonly type: 'error'; readonly error: unknown };

/**
 * Reads stored messages. After a fail-over it continues after the last message.
 *
 * It needs the `read` right. A read does not wake a sleeping group. If retention removes messages
 * before the read reaches them, it fails with OFFSET_OUT_OF_RANGE, unless it has `onRemoved`. After
 * a deletion or a restore, it fails with READ_RESET, unless it has `onReset`.
 *
 * @example
 * ```ts
 * const messages = cluster.reader().read({ topic: 'orders', group: 'order-17', untilEnd: true });
 * for await (const { sequence, value } of messages) console.log(sequence, value.toString());
 * ```
 */
export class Reader extends ClusterClient {
  /**
   * Gives one message after another: `for await (const message of reader.read({ topic }))`. Throws
   * a {@link SeriatimError}. The iterator's `return` ends the read, also while it waits.
   */
  read(options: ReadOptions): AsyncGenerator<StoredMessage, void, void> {
    const batches = this.readBatches(options);
    return interruptible(oneByOne(batches), () => batches.return());
  }

  /**
   * Gives messages in batches, as they come from the broker. Each batch is from one partition. This
   * is faster than single messages.
   */
  readBatches(options: ReadOptions): AsyncGenerator<readonly StoredMessage[], void, void> {
    const queue = new MergeQueue<Item>();
    const stop = new AbortController();
    const batches = beginNow(() => this.#batches(readOptions(options), queue, stop.signal));
    return interruptible(batches, () => {
      stop.abort();
      void queue.put({ type: 'stop' });
    });
  }

  async *#batches(
    options: ReadOptions,
    queue: MergeQueue<Item>,
    stopped: AbortSignal,
  ): AsyncGenerator<readonly StoredMessage[], void, void> {
    const { signal, partition, group = '' } = options;
    const isWholeTopic = partition === undefined && group === '';
    const places = await this.#places(options, isWholeTopic, stopped);
    if (stopped.aborted) return;
    const partitionsEnd = options.untilEnd ? places.length : Number.POSITIVE_INFINITY;
    const topicProgress = isWholeTopic ? new TopicProgress(partitionsEnd) : null;
    const open = (place: number | undefined, start: PositionedStart): PartitionReader =>
      this.#open(options, { ...start, partition: place, topicProgress }, queue);
    const start = startOf(options);
    const readers = places.map((place) => open(place, start));
    /** An offset says nothing of messages that the caller has, until the node has accepted it. */
    let isAtOffset = typeof options.from === 'number';
    const stopWatching = isWholeTopic && options.untilEnd !== true ? this.#watch(options, queue) : undefined;
    const abort = (): void => {
      const error = new SeriatimError('CANCELLED', 'cancelled by its signal', { cause: signal?.reason });
      void queue.put({ type: 'error', error });
    };
    if (signal?.aborted === true) abort();
    else signal?.addEventListener('abort', abort, { once: true });
    try {
      for (let ended = 0; ended < readers.length; ) {
        const item = await queue.take();
        if (item.type === 'error') throw item.error;
        if (item.type === 'stop') return;
        if (item.type === 'end') ended++;
        else if (item.type === 'batch') {
          const { batch, position } = item.progress;
          if (position !== undefined) await report(options, item.partition, item.progress, isAtOffset);
          isAtOffset = false;
          if (batch.length > 0) yield batch;
        } else {
          // All messages of an added partition are later than the start of this read.
          const from = typeof start.from === 'object' ? start.from : 'earliest';
          while (readers.length < item.partitions) readers.push(open(readers.length, { from }));
        }
      }
    } finally {
      signal?.removeEventListener('abort', abort);
      stopWatching?.();
      queue.close();
      topicProgress?.close();
      for (const reader of readers) reader.close();
    }
  }

  /** Finds what to read. If the cluster is down, that takes until the timeout or a signal. */
  async #places(
    options: ReadOptions,
    isWholeTopic: boolean,
    stopped: AbortSignal,
  ): Promise<readonly (number | undefined)[]> {
    const either = new AbortController();
    const { signal } = either;
    const abort = (): void => either.abort(options.signal?.reason);
    const causes = options.signal === undefined ? [stopped] : [stopped, options.signal];
    for (const cause of causes) cause.addEventListener('abort', abort, { once: true });
    if (causes.some(({ aborted }) => aborted)) abort();
    const lookups = PartitionLookups.of(this.cluster);
    const { begun } = lookups;
    try {
      const milliseconds = timeoutIn(options);
      await refreshWithin(this.cluster, milliseconds, signal, options.topic);
      return isWholeTopic ? await lookups.find({ ...options, signal }, begun) : [options.partition];
    } catch (error) {
      if (stopped.aborted) return [];
      throw error;
    } finally {
      for (const cause of causes) cause.removeEventListener('abort', abort);
    }
  }

  #open(
    options: ReadOptions,
    place: Pick<PartitionRead, 'from' | 'position' | 'partition' | 'topicProgress'>,
    queue: MergeQueue<Item>,
  ): PartitionReader {
    const { partition, topicProgress } = place;
    const reader = new PartitionReader(this.cluster, {
      topic: options.topic,
      group: options.group ?? '',
      ...place,
      untilEnd: options.untilEnd ?? false,
      responseBytes: RESPONSE_BYTES,
      timeoutMilliseconds: timeoutIn(options),
    });
    reader
      .run((progress) => queue.put({ type: 'batch', progress, partition }))
      .then(
        () => {
          topicProgress?.end(partition as number);
          return queue.put({ type: 'end' });
        },
        (error: unknown) => queue.put({ type: 'error', error }),
      );
    return reader;
  }

  /**
   * Reports the topic's number of partitions again and again, until the returned function is
   * called. It leaves failures to the streams, which know whether the read can go on.
   */
  #watch({ topic }: ReadOptions, queue: MergeQueue<Item>): () => void {
    const { clock } = this.cluster;
    const lookups = PartitionLookups.of(this.cluster);
    const stopped = new AbortController();
    const { signal } = stopped;
    const later = (): (() => void) =>
      clock.background?.(POLL_MILLISECONDS, look) ?? clock.schedule(POLL_MILLISECONDS, look);
    const look = async (): Promise<void> => {
      const found = await lookups.find({ topic, signal }).catch(() => []);
      await queue.put({ type: 'described', partitions: found.length });
      if (!(signal.aborted || this.cluster.closed)) cancel = later();
    };
    let cancel = later();
    return () => {
      stopped.abort();
      cancel();
    };
  }
}

/** Gives a notice to the caller's listeners. Throws if it reports a break that has no listener. */
async function report(
  { from, group, onPosition, onRemoved, onReset, topic }: ReadOptions,
  partition: number | undefined,
  { position = '', removed, resetReason: reason, wereRemovedEarlier }: ReadProgress,
  isAtOffset: boolean,
): Promise<void> {
  const failure = (code: SeriatimErrorCode, problem: string, facts: object): SeriatimError =>
    new SeriatimError(code, `read of ${topic}/${partition ?? group}: ${problem}`, {
      details: { topic, group, partition, ...facts },
    });
  if (reason) {
    if (onReset !== undefined) await onReset({ reason, position, partition });
    else if (isAtOffset) throw failure('OFFSET_OUT_OF_RANGE', `offset ${from} is beyond the end`, {});
    else {
      const problem = `the stored messages don't continue those that you have (${reason})`;
      throw failure('READ_RESET', `${problem}; drop them and read again, or pass onReset`, {
        reason,
        position,
      });
    }
  }
  if (removed > 0) {
    if (onRemoved !== undefined) await onRemoved(removed);
    else if (!wereRemovedEarlier) {
      const problem = `the topic no longer stores ${count(removed, 'unread message')}`;
      throw failure('OFFSET_OUT_OF_RANGE', `${problem}; pass onRemoved to go on`, { removed, position });
    }
  }
  await onPosition?.(position);
}

async function* oneByOne<T>(batches: AsyncIterable<readonly T[]>): AsyncGenerator<T, void, void> {
  // `yield*` would make further promises for each item.
  for await (const batch of batches) for (const item of batch) yield item;
}
