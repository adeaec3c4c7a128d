import type { Buffer } from 'node:buffer';
import { markAsUntransferable } from 'node:worker_threads';
import {
  type DecodedFetchResponse,
  decodeFetchResponse,
  type FetchRequest,
  missedBetween,
  parsePosition,
  positionText,
  RefusalError,
} from '@seriatim/protocol';
import type { ClusterConnection } from '../connection/cluster-connection.ts';
import type { NodeLink } from '../connection/node-link.ts';
import {
  isRetryable,
  replacedCluster,
  SeriatimError,
  toSeriatimError,
  UnreachableError,
} from '../contracts/error.ts';
import type { IncomingStream } from '../contracts/ports.ts';
import { messagesOf, type StoredMessage } from '../contracts/record.ts';
import { Backoff } from '../runtime/backoff.ts';
import { beginsAtStored, type PositionedStart, type ReadStart, startAt, startFields } from './read-start.ts';

/** What to read of one partition. */
export interface PartitionRead extends PositionedStart {
  readonly topic: string;
  /** Undefined: all messages of `group`, from one partition after the other. */
  readonly partition: number | undefined;
  /** Empty: all groups. */
  readonly group: string;
  /** Asks the node for positions and resets. */
  readonly notices: boolean;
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
  /** Set if the response is a notice. Its batch is then empty. */
  readonly position?: string | undefined;
  readonly resetReason?: string | undefined;
}

type Sink = (progress: ReadProgress) => Promise<void>;

/**
 * How long OFFSET_OUT_OF_RANGE is retried. A new leader knows the end of its log only after its
 * first commit, so it may refuse an offset that is valid a moment later.
 */
const BEHIND_MILLISECONDS = 5000;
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
  /** Where the read begins while {@link #next} is not known. */
  #from: ReadStart;
  /** The partition that is read now; undefined until it is known. */
  #partition: number | undefined;
  /** Epoch of the group's route to that partition; 0 if no group is followed. */
  #routeEpoch = 0;
  /** The next offset to read; undefined until it is known. */
  #next: number | undefined;
  /** The last sequence that the read has given or passed over. It must report each later gap. */
  #lastSequence: number | undefined;
  /** True from a node's refusal of `afterSequence` until the next response. */
  #omitsSequence = false;
  /** True from the first message on that is not before the read's start time. */
  #hasReachedTime = false;
  /** The cluster's generation at the first response. Offsets mean nothing in another cluster. */
  #generation: number | undefined;
  /** Where a stream with notices continues. */
  #position: string | undefined;
  /** The node that has just refused notices. It gets the next request, which does without them. */
  #olderNode: NodeLink | null = null;

  constructor(cluster: ClusterConnection, read: PartitionRead) {
    this.#cluster = cluster;
    this.#read = read;
    this.#from = read.from;
    this.#position = read.position;
    this.#partition = read.partition;
    this.#next = typeof read.from === 'number' ? read.from : undefined;
  }

  /**
   * Gives batches to `sink`, one after the other, until the end or `close`. Rejects with a
   * SeriatimError.
   */
  async run(sink: Sink): Promise<void> {
    const { clock, view, identity, backoff: config } = this.#cluster;
    const { topic, timeoutMilliseconds } = this.#read;
    const backoff = new Backoff(config, clock);
    let progressAt = clock.now();
    while (!this.#closed) {
      if (this.#cluster.closed) throw new SeriatimError('CLOSED', 'the client is closed');
      const { generation } = identity;
      // With notices, the new cluster says whether the position holds.
      if (!this.#asksForNotices && generation !== (this.#generation ?? generation))
        throw replacedCluster('not-applied');
      const partition = this.#partition;
      const link =
        this.#olderNode ??
        this.#cluster.pick(partition === undefined ? undefined : view.leader(topic, partition));
      const before = this.#next;
      try {
        const left = progressAt + timeoutMilliseconds - clock.now();
        const isOver = await this.#drain(link.connection.fetch(this.#request()), left, sink, () => {
          this.#generation = generation;
          link.succeeded();
          backoff.succeeded();
          progressAt = clock.now();
        });
        if (isOver) return;
      } catch (error) {
        if (this.#closed) return;
        if (!(error instanceof RefusalError)) throw toSeriatimError(error, { topic, partition });
        if (error instanceof UnreachableError) link.failed(error);
        // A stream may have waited at the end for a long time. That time does not count as a
        // failure.
        if (backoff.failures === 0) progressAt = clock.now();
        const pause = backoff.failed();
        if (error.code === 'INVALID_REQUEST' && this.#avoidNewStart(error, link)) continue;
        this.#olderNode = null;
        const isOutOfRange = error.code === 'OFFSET_OUT_OF_RANGE';
        // Retention has removed the start of the log. The read begins at the new start.
        const beginsAgain = isOutOfRange && beginsAtStored(this.#from) && this.#lastSequence === undefined;
        if (beginsAgain) this.#next = undefined;
        // For a group, progress in the broken stream is enough for a retry, because a new stream
        // passes over removed messages.
        const reached = this.#read.partition === undefined ? this.#next : before;
        const patience =
          beginsAgain || (isOutOfRange && reached !== undefined && reached !== this.#read.from);
        const limit = patience ? BEHIND_MILLISECONDS : timeoutMilliseconds;
        const over = clock.now() + pause - progressAt > limit;
        if (over || !(patience || isRetryable(error.code))) throw this.#failed(error);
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

  /** With notices, a group can't continue at the offset that an older node has given. */
  get #asksForNotices(): boolean {
    const { notices, partition } = this.#read;
    if (!notices || this.#olderNode !== null) return false;
    return partition !== undefined || this.#position !== undefined || this.#next === undefined;
  }

  /**
   * Reads a stream. `leftMilliseconds` is what remains of the read's timeout. Returns false if a
   * stream with notices can now replace this one.
   */
  async #drain(
    stream: IncomingStream<Buffer>,
    leftMilliseconds: number,
    sink: Sink,
    onResponse: () => void,
  ): Promise<boolean> {
    const hasNotices = this.#asksForNotices;
    this.#stream = stream;
    try {
      for (let isFirst = true; ; isFirst = false) {
        const bytes = await (isFirst && !this.#read.untilEnd
          ? this.#firstResponse(stream, leftMilliseconds)
          : this.#inTime(stream));
        if (bytes === null || this.#closed) return true;
        onResponse();
        // All values are views of these bytes. A transfer to a thread would empty them.
        markAsUntransferable(bytes.buffer);
        const response = decodeFetchResponse(bytes);
        const progress = response.position ? this.#passNotice(response) : this.#passMessages(response);
        if (progress.batch.length > 0 || progress.removed > 0 || response.position) await sink(progress);
        if (!hasNotices && this.#asksForNotices) return false;
      }
    } finally {
      stream.cancel();
      this.#stream = null;
    }
  }

  #passMessages(response: DecodedFetchResponse): ReadProgress {
    const batch = messagesOf(this.#read.topic, response);
    const last = batch.at(-1);
    this.#partition = response.partition;
    this.#routeEpoch = response.routeEpoch;
    // The first response of a stream from `latest` has no messages. It tells where the stream
    // begins.
    this.#next = last === undefined ? response.baseOffset : last.offset + 1;
    const removed = Math.max(response.removedMessages, this.#missedBefore(batch));
    this.#lastSequence = last?.sequence ?? (response.passedSequence || this.#lastSequence);
    this.#omitsSequence = false;
    if (this.#read.notices) this.#notePositions(batch, response);
    return { batch: this.#fromStartTime(batch), removed };
  }

  #notePositions(batch: readonly StoredMessage[], response: DecodedFetchResponse): void {
    const { partition } = this.#read;
    const { history, passedSequence } = response;
    // Only a node without notices reports a gap or a start in this way.
    if (passedSequence > 0 && (response.removedMessages > 0 || this.#position === undefined))
      this.#position = positionText({ routeEpoch: response.routeEpoch, passed: passedSequence });
    for (const message of batch) {
      const { routeEpoch, timestamp } = message;
      const passed = partition === undefined ? message.sequence : message.offset + 1;
      this.#position = positionText({ partition, routeEpoch, passed, timestamp, history });
      Object.assign(message, { position: this.#position });
    }
  }

  /** Also moves the plain start, because the next node may be of an earlier release. */
  #passNotice({ position = '', removedMessages, resetReason }: DecodedFetchResponse): ReadProgress {
    const parsed = parsePosition(position);
    if (parsed === null) throw new RangeError(`the node sent the unknown position "${position}"`);
    this.#position = position;
    this.#from = startAt(parsed);
    this.#next = typeof this.#from === 'number' ? this.#from : undefined;
    this.#routeEpoch = 0;
    this.#lastSequence = undefined;
    return { batch: [], removed: removedMessages, position, resetReason };
  }

  /** A node of an earlier release counts no gaps, so the reader counts too. */
  #missedBefore([first]: readonly StoredMessage[]): number {
    const isFollowed = this.#read.partition === undefined;
    if (!isFollowed || first === undefined || this.#lastSequence === undefined) return 0;
    return missedBetween(this.#lastSequence, first.sequence);
  }

  /** A node gives earlier messages too if the start time is in the future, or the node is old. */
  #fromStartTime(batch: readonly StoredMessage[]): readonly StoredMessage[] {
    const { from } = this.#read;
    if (typeof from !== 'object' || !('time' in from) || this.#hasReachedTime) return batch;
    const first = batch.findIndex(({ timestamp }) => timestamp >= from.time);
    this.#hasReachedTime = first >= 0;
    return first < 0 ? [] : batch.slice(first);
  }

  /**
   * Handles a node of an earlier release, which knows only offsets, `earliest` and `latest`.
   * Returns true if the read can do without the start that the node has refused.
   */
  #avoidNewStart(error: RefusalError, link: NodeLink): boolean {
    if (this.#asksForNotices) {
      this.#olderNode = link;
      return true;
    }
    if (this.#next !== undefined && this.#request().afterSequence !== 0) {
      this.#omitsSequence = true;
      return true;
    }
    if (this.#next !== undefined || typeof this.#from !== 'object') return false;
    if ('time' in this.#from) {
      this.#from = 'earliest';
      return true;
    }
    const message = `the node does not know "after" and "last"; upgrade all nodes (${error.message})`;
    throw this.#failed(new RefusalError('UNSUPPORTED', message));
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
    const { topic, group, untilEnd, responseBytes } = this.#read;
    const followGroup = this.#read.partition === undefined;
    const partition = this.#partition ?? 0;
    const start = startFields(this.#next ?? this.#from, this.#routeEpoch);
    const continues = followGroup && this.#next !== undefined && !this.#omitsSequence;
    const position = continues ? { ...start, afterSequence: this.#lastSequence ?? 0 } : start;
    const request = { topic, partition, group, untilEnd, responseBytes, followGroup, ...position };
    return this.#asksForNotices ? { ...request, notices: true, position: this.#position ?? '' } : request;
  }

  #failed(error: RefusalError): SeriatimError {
    const { topic, group } = this.#read;
    const partition = this.#partition;
    return new SeriatimError(error.code, `read of ${topic}/${partition ?? group}: ${error.message}`, {
      outcome: error.outcome,
      details: { topic, partition, offset: this.#next },
      cause: error,
    });
  }
}
