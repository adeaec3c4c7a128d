import type { Buffer } from 'node:buffer';
import { markAsUntransferable } from 'node:worker_threads';
import {
  type DecodedFetchResponse,
  decodeFetchResponse,
  type FetchRequest,
  parsePosition,
  RefusalError,
} from '@seriatim/protocol';
import type { ClusterConnection } from '../connection/cluster-connection.ts';
import { isRetryable, SeriatimError, toSeriatimError, UnreachableError } from '../contracts/error.ts';
import type { IncomingStream } from '../contracts/ports.ts';
import { messagesOf, type StoredMessage } from '../contracts/record.ts';
import { Backoff } from '../runtime/backoff.ts';
import { beginsAtStored, type PositionedStart, startFields } from './read-start.ts';
import type { TopicProgress } from './topic-progress.ts';

/** What to read of one partition. */
export interface PartitionRead extends PositionedStart {
  readonly topic: string;
  /** Undefined: all messages of `group`, from one partition after the other. */
  readonly partition: number | undefined;
  /** Empty: all groups. */
  readonly group: string;
  /** Set if the partition is read as a part of its whole topic. */
  readonly topicProgress: TopicProgress | null;
  readonly untilEnd: boolean;
  readonly responseBytes: number;
  /** The read fails if retries bring no response for this long. */
  readonly timeoutMilliseconds: number;
}

/** What one response brings. */
export interface ReadProgress {
  readonly batch: readonly StoredMessage[];
  /** So many messages of a followed group are missing before the batch. */
  readonly removed: number;
  /** True if the read has not asked for these: it takes whatever is still stored. */
  readonly wereRemovedEarlier: boolean;
  /** Set if the response is a notice. Its batch is then empty. */
  readonly position?: string | undefined;
  readonly resetReason?: string | undefined;
}

type Sink = (progress: ReadProgress) => Promise<void>;

/** How long a read tries again if retention overtakes it, and it can go on. */
const OVERTAKEN_MILLISECONDS = 5000;
/** The pause before a held stream asks again. */
const REPEAT_MILLISECONDS = 1000;
/**
 * A read that follows new messages waits at least this long for its stream to open. A thousand
 * reads whose node is slow to answer need 4 s to pass the line of their connection.
 */
const OPEN_MILLISECONDS_MIN = 6000;

/**
 * Reads one partition from its leader, or follows one group over the partitions. After each break
 * it continues after the last message.
 */
export class PartitionReader {
  readonly #cluster: ClusterConnection;
  readonly #read: PartitionRead;
  #stream: IncomingStream<unknown> | null = null;
  #closed = false;
  /** The partition that is read now; undefined until it is known. */
  #partition: number | undefined;
  /** Where a new stream continues; undefined: at the start of the read. */
  #position: string | undefined;
  /** True while the read takes the oldest stored message from some point on, whichever it is. */
  #beginsAtStored: boolean;
  /** Earlier messages are left out. It is 0 from the first later message on. */
  #startTime: number;

  constructor(cluster: ClusterConnection, read: PartitionRead) {
    const { from } = read;
    this.#cluster = cluster;
    this.#read = read;
    this.#position = read.position;
    this.#partition = read.partition;
    this.#beginsAtStored = beginsAtStored(from);
    this.#startTime = typeof from === 'object' && 'time' in from ? from.time : 0;
  }

  /**
   * Gives batches to `sink`, one after the other, until the end or `close`. `sink` must fix a
   * batch's place among those of other partitions before it returns. Rejects with a SeriatimError.
   */
  async run(sink: Sink): Promise<void> {
    const { clock, view, backoff: config } = this.#cluster;
    const { topic, timeoutMilliseconds } = this.#read;
    const backoff = new Backoff(config, clock);
    let progressAt = clock.now();
    while (!this.#closed) {
      if (this.#cluster.closed) throw new SeriatimError('CLOSED', 'the client is closed');
      const partition = this.#partition;
      const link = this.#cluster.pick(partition === undefined ? undefined : view.leader(topic, partition));
      let hasResponded = false;
      try {
        const left = progressAt + timeoutMilliseconds - clock.now();
        const outcome = await this.#drain(link.connection.fetch(this.#request()), left, sink, () => {
          hasResponded = true;
          link.succeeded();
          backoff.succeeded();
          progressAt = clock.now();
        });
        if (outcome === 'end') return;
        await this.#cluster.sleep(REPEAT_MILLISECONDS);
        progressAt = clock.now();
      } catch (error) {
        if (this.#closed) return;
        if (!(error instanceof RefusalError)) throw toSeriatimError(error, { topic, partition });
        if (error instanceof UnreachableError) link.failed(error);
        // A stream may have waited at the end for a long time. That time does not count as a
        // failure.
        if (backoff.failures === 0) progressAt = clock.now();
        const pause = backoff.failed();
        // A new stream checks the position. For a group, it passes over removed messages.
        const mayPass = hasResponded || this.#beginsAtStored || this.#read.partition === undefined;
        const isOvertaken = error.code === 'OFFSET_OUT_OF_RANGE' && mayPass;
        if (isOvertaken && this.#startTime > 0) this.#position = undefined;
        const limit = isOvertaken ? OVERTAKEN_MILLISECONDS : timeoutMilliseconds;
        const over = clock.now() + pause - progressAt > limit;
        if (over || !(isOvertaken || isRetryable(error.code))) throw this.#failed(this.#explained(error));
        if (error.leaderAddress === undefined || partition === undefined) void this.#cluster.refresh(topic);
        else view.learnLeader(topic, partition, error.leaderAddress);
        if (error instanceof UnreachableError && partition !== undefined)
          view.forgetLeader(topic, partition, link.address);
        await this.#cluster.sleep(pause);
      }
    }
  }

  close(): void {
    this.#closed = true;
    this.#stream?.cancel();
  }

  /** Reads a stream. `leftMilliseconds` is what remains of the read's timeout. */
  async #drain(
    stream: IncomingStream<Buffer>,
    leftMilliseconds: number,
    sink: Sink,
    onResponse: () => void,
  ): Promise<'end' | 'repeat'> {
    const { partition, topicProgress, untilEnd } = this.#read;
    this.#stream = stream;
    try {
      for (let isFirst = true; ; isFirst = false) {
        const bytes = await (isFirst && !untilEnd
          ? this.#firstResponse(stream, leftMilliseconds)
          : this.#inTime(stream));
        if (bytes === null || this.#closed) return 'end';
        onResponse();
        // All values are views of these bytes. A transfer to a thread would empty them.
        markAsUntransferable(bytes.buffer);
        const response = decodeFetchResponse(bytes);
        if (topicProgress !== null && response.afterPartitions?.length) {
          const outcome = await topicProgress.hold(response);
          if (outcome === 'fail')
            throw new SeriatimError('READ_RESET', 'the cluster was restored or recovered during the read');
          if (outcome !== 'pass') return outcome;
        }
        const taken = sink(response.position ? this.#passNotice(response) : this.#passMessages(response));
        topicProgress?.advance(partition as number, {
          offset: response.baseOffset + response.messageStarts.length,
          history: response.history || parsePosition(response.position ?? '')?.history,
        });
        await taken;
      }
    } finally {
      stream.cancel();
      this.#stream = null;
    }
  }

  #passMessages(response: DecodedFetchResponse): ReadProgress {
    const all = messagesOf(this.#read.topic, response);
    addPositions(all, this.#read.partition, response.history ?? '');
    this.#partition = response.partition;
    this.#position = all.at(-1)?.position ?? this.#position;
    const batch = this.#fromStartTime(all);
    if (batch.length > 0) this.#beginsAtStored = false;
    return { batch, removed: 0, wereRemovedEarlier: false };
  }

  #passNotice({ position, removedMessages: removed, resetReason }: DecodedFetchResponse): ReadProgress {
    this.#position = position;
    if (resetReason) this.#beginsAtStored = true;
    return { batch: [], removed, wereRemovedEarlier: this.#beginsAtStored, position, resetReason };
  }

  /** A node gives earlier messages too if the start time is in the future. */
  #fromStartTime(batch: readonly StoredMessage[]): readonly StoredMessage[] {
    if (this.#startTime === 0) return batch;
    const first = batch.findIndex(({ timestamp }) => timestamp >= this.#startTime);
    if (first < 0) return [];
    this.#startTime = 0;
    return batch.slice(first);
  }

  /** The reader has checked its request, so only a node that lacks a field finds it invalid. */
  #explained(error: RefusalError): RefusalError {
    if (error.code !== 'INVALID_REQUEST') return error;
    const message = `the node does not know this kind of read; upgrade the nodes first (${error.message})`;
    return new RefusalError('UNSUPPORTED', message);
  }

  /**
   * Waits for the first response, and fails if the stream can't be opened in time. An open stream
   * may be silent for long: a node slows down a reader that is above its rate.
   */
  async #firstResponse(stream: IncomingStream<Buffer>, leftMilliseconds: number): Promise<Buffer | null> {
    const milliseconds = Math.ceil(Math.max(leftMilliseconds, OPEN_MILLISECONDS_MIN));
    let cancelTimer = (): void => {};
    const silence = new Promise<never>((_, reject) => {
      cancelTimer = this.#cluster.clock.schedule(milliseconds, () => {
        if (stream.isQueued?.() !== true) return;
        // This is no RefusalError, so the read ends: its time is over.
        const message = `the stream could not be opened within ${milliseconds} ms`;
        reject(this.#failed(new RefusalError('DEADLINE', message)));
      });
    });
    try {
      return await Promise.race([stream.next(), silence]);
    } finally {
      cancelTimer();
    }
  }

  /**
   * Gives the next response. Only a stream with `untilEnd` has a timeout, because other streams may
   * wait at the end forever.
   */
  async #inTime(stream: IncomingStream<Buffer>): Promise<Buffer | null> {
    if (!this.#read.untilEnd) return stream.next();
    const { timeoutMilliseconds } = this.#read;
    let cancelTimer = (): void => {};
    const silence = new Promise<never>((_, reject) => {
      cancelTimer = this.#cluster.clock.schedule(timeoutMilliseconds, () => {
        reject(new UnreachableError('DEADLINE', `nothing came within ${timeoutMilliseconds} ms`));
        stream.cancel();
      });
    });
    try {
      return await Promise.race([stream.next(), silence]);
    } finally {
      cancelTimer();
    }
  }

  #request(): FetchRequest {
    const { from, group, partition, responseBytes, topic, topicProgress, untilEnd } = this.#read;
    return {
      topic,
      partition: partition ?? 0,
      group,
      followGroup: partition === undefined,
      wholeTopic: topicProgress !== null,
      untilEnd,
      responseBytes,
      notices: true,
      position: this.#position ?? '',
      ...startFields(from),
    };
  }

  #failed(error: RefusalError): SeriatimError {
    const { topic, group } = this.#read;
    const partition = this.#partition;
    return new SeriatimError(error.code, `read of ${topic}/${partition ?? group}: ${error.message}`, {
      outcome: error.outcome,
      details: { topic, partition, position: this.#position },
      cause: error,
    });
  }
}

/** Builds each position as `FetchResponse.history` says. Most neighbours share all but a number. */
function addPositions(batch: readonly StoredMessage[], partition: number | undefined, history: string): void {
  let [timestamp, routeEpoch, head, tail] = [Number.NaN, Number.NaN, `p${partition}:`, ''];
  for (const message of batch) {
    if (message.timestamp !== timestamp) {
      ({ timestamp } = message);
      tail = `:${timestamp}:${history}`;
    }
    if (partition === undefined && message.routeEpoch !== routeEpoch) {
      ({ routeEpoch } = message);
      head = `${routeEpoch}:`;
    }
    const passed = partition === undefined ? message.sequence : message.offset + 1;
    (message as { position?: string }).position = `${head}${passed}${tail}`;
  }
}
