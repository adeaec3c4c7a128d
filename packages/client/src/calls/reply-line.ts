import { Buffer } from 'node:buffer';
import {
  AWAITED_RECEIPTS_MAX,
  type AwaitRepliesResponse,
  CALL_MILLISECONDS_MAX,
  type CallAnswer,
  RefusalError,
} from '@seriatim/protocol';
import type { ClusterConnection } from '../connection/cluster-connection.ts';
import type { NodeLink } from '../connection/node-link.ts';
import {
  isRetryable,
  type SeriatimErrorCode,
  toSeriatimError,
  UnreachableError,
} from '../contracts/error.ts';
import type { IncomingStream } from '../contracts/ports.ts';
import { Backoff } from '../runtime/backoff.ts';
import { type CallProblem, refusedWith } from './call-error.ts';
import type { ReplyWait } from './reply-wait.ts';

/** A line with this many streams is crowded. */
export const FREE_STREAMS_MAX = 16;
/** Each stream of a crowded line adds this much to the least time between two new streams. */
const SPACING_MILLISECONDS = 1;
/** A stream that a crowded line opens ends after this time. Its waits then join those of others. */
const CROWDED_WAIT_MILLISECONDS_MAX = 5_000;
/** A crowded line collects the waits of streams that have ended for this long. */
const CROWDED_PAUSE_MILLISECONDS = 250;
/** Deadlines that are this near to the first one of a request count as equal. */
const SAME_DEADLINE_MILLISECONDS = 50;
/** These refusals say nothing about who leads a partition. */
const BUSY_CODES: ReadonlySet<string> = new Set(['LIMIT_EXCEEDED', 'OVERLOADED']);
/** These answers show that the subscription works. */
const MESSAGE_CODES: ReadonlySet<string> = new Set(['GROUP_BLOCKED', 'NO_REPLY', 'CANCELLED']);

/** Where a line asks. Without a known leader, any node will do. */
export interface LinePlace {
  readonly topic: string;
  readonly subscription: string;
  readonly leader: string | undefined;
}

/** What a line tells its owner. */
export interface LineListener {
  /** A wait needs a new request, perhaps to another node. */
  again(wait: ReplyWait): void;
  /** A node has refused a wait for good, for a reason other than its message. */
  refused(): void;
  /** The line has no wait and no stream. */
  idle(): void;
}

/**
 * Asks one node for the replies of one subscription. The receipts of one turn of the event loop
 * share a request, which takes a stream until the node has answered each of them.
 *
 * Slow replies keep their streams open. The line can't cancel streams to merge them, because HTTP/2
 * servers drop a client that cancels many. Instead, a crowded line opens fewer streams, with more
 * receipts and a shorter time. So it has about 100 streams at most, and one more for each 1,024
 * waits.
 */
export class ReplyLine {
  readonly #cluster: ClusterConnection;
  readonly #place: LinePlace;
  readonly #listener: LineListener;
  readonly #backoff: Backoff;
  readonly #streams = new Set<IncomingStream<AwaitRepliesResponse>>();
  /** Waits for the next request. While there are any, a flush is scheduled. */
  #queued: ReplyWait[] = [];
  /** Waits whose request gave no reply. While there are any, the pause's end is scheduled. */
  #paused: ReplyWait[] = [];
  #cancelFlush: () => void = () => {};
  #cancelPause: () => void = () => {};
  /** When the newest stream was opened, in monotonic milliseconds. */
  #openedAt = Number.NEGATIVE_INFINITY;

  constructor(cluster: ClusterConnection, place: LinePlace, listener: LineListener) {
    this.#cluster = cluster;
    this.#place = place;
    this.#listener = listener;
    this.#backoff = new Backoff(cluster.backoff, cluster.clock);
  }

  add(wait: ReplyWait): void {
    if (this.#queued.push(wait) > 1) return;
    const { clock } = this.#cluster;
    const spacing = (this.#streams.size - FREE_STREAMS_MAX) * SPACING_MILLISECONDS;
    const pause = this.#openedAt + spacing - clock.now();
    if (pause > 0) this.#cancelFlush = clock.schedule(pause, () => this.#flush(), 'limit');
    else clock.soon(() => this.#flush());
  }

  /** Call it after all waits have ended. */
  close(): void {
    this.#cancelFlush();
    this.#cancelPause();
    for (const stream of this.#streams) stream.cancel();
  }

  get #isCrowded(): boolean {
    return this.#streams.size >= FREE_STREAMS_MAX;
  }

  #flush(): void {
    const waits = this.#queued.filter(({ isOver }) => !isOver);
    this.#queued = [];
    for (let at = 0; at < waits.length; at += AWAITED_RECEIPTS_MAX)
      void this.#ask(waits.slice(at, at + AWAITED_RECEIPTS_MAX));
    this.#noteIfIdle();
  }

  /** Never rejects. Afterwards each wait has ended, or pauses. */
  async #ask(waits: readonly ReplyWait[]): Promise<void> {
    const link = this.#cluster.pick(this.#place.leader);
    const unanswered: (ReplyWait | undefined)[] = [...waits];
    let stream: IncomingStream<AwaitRepliesResponse> | undefined;
    try {
      stream = this.#open(link, waits);
      for (let response = await stream.next(); response !== null; response = await stream.next()) {
        for (const [at, place] of response.places.entries()) {
          const wait = unanswered[place];
          const answer = response.answers[at];
          if (wait === undefined || answer === undefined) continue;
          unanswered[place] = undefined;
          this.#answered(link, wait, answer);
        }
      }
      link.succeeded();
      if (unanswered.some((wait) => wait !== undefined))
        throw new RefusalError('PEER_UNREACHABLE', `${link.address} ended the wait without an answer`);
    } catch (error) {
      const left = unanswered.filter((wait) => wait !== undefined);
      if (!this.#cluster.closed) this.#failed(link, left, error);
    }
    if (stream !== undefined) this.#streams.delete(stream);
    this.#noteIfIdle();
  }

  #open({ connection }: NodeLink, waits: readonly ReplyWait[]): IncomingStream<AwaitRepliesResponse> {
    const { topic, subscription: name } = this.#place;
    const now = this.#cluster.clock.now();
    const most = this.#isCrowded ? CROWDED_WAIT_MILLISECONDS_MAX : CALL_MILLISECONDS_MAX;
    const timeoutMs = Math.min(most, Math.max(1, Math.ceil(firstDeadline(waits) - now)));
    const receipts = waits.map(({ order }) => order.receipt);
    const stream = connection.awaitReplies?.({ topic, name, receipts, timeoutMs });
    if (stream === undefined) throw new RefusalError('UNSUPPORTED', 'this transport has no awaitReplies');
    this.#streams.add(stream);
    this.#openedAt = now;
    return stream;
  }

  #answered(link: NodeLink, wait: ReplyWait, answer: CallAnswer): void {
    const { reply, code, message, reason, stepOutcome, refused } = answer;
    if (code === '') {
      this.#backoff.succeeded();
      const bytes = Buffer.isBuffer(reply) ? reply : Buffer.from(reply);
      if (refused) wait.fail(refusedWith(bytes));
      else wait.succeed(bytes);
      return;
    }
    const details = code === 'CANCELLED' ? { settled: true } : {};
    const problem = { code: code as SeriatimErrorCode, message, details, reason, stepOutcome };
    if (!isRetryable(code)) this.#refuse(wait, problem);
    else if (code === 'DEADLINE') this.#pause(wait, problem, 0);
    else this.#retry(link, [wait], problem, 0);
  }

  /** Handles a stream that was refused, or broke. */
  #failed(link: NodeLink, waits: readonly ReplyWait[], error: unknown): void {
    const { code, message, details } = toSeriatimError(error);
    const problem = { code, message, details, cause: error };
    const isUnreachable = error instanceof UnreachableError && code !== 'UNSUPPORTED';
    if (isUnreachable) link.failed(error);
    if (error instanceof RefusalError && (isUnreachable || isRetryable(code))) {
      this.#cluster.refused(link, error);
      this.#retry(link, waits, problem, error.reached?.retryAfterMs ?? 0);
    } else for (const wait of waits) this.#refuse(wait, problem);
  }

  #refuse(wait: ReplyWait, problem: CallProblem): void {
    if (!MESSAGE_CODES.has(problem.code)) this.#listener.refused();
    wait.fail(problem);
  }

  #retry({ address }: NodeLink, waits: readonly ReplyWait[], problem: CallProblem, pauseMin: number): void {
    for (const wait of waits) this.#pause(wait, problem, pauseMin);
    if (BUSY_CODES.has(problem.code)) return;
    for (const { order } of waits) {
      this.#cluster.view.forgetLeader(order.topic, order.receipt.partition, address);
      void this.#cluster.refresh(order.topic);
    }
  }

  #pause(wait: ReplyWait, obstacle: CallProblem, pauseMin: number): void {
    const { clock } = this.#cluster;
    wait.obstacle = obstacle;
    if (clock.now() >= wait.order.deadline) wait.expire();
    if (wait.isOver || this.#paused.push(wait) > 1) return;
    const backoff = obstacle.code === 'DEADLINE' ? this.#backoff.pause() : this.#backoff.failed();
    const pause = Math.max(pauseMin, this.#isCrowded ? CROWDED_PAUSE_MILLISECONDS : backoff);
    this.#cancelPause = clock.schedule(pause, () => this.#resume(), 'limit');
  }

  #resume(): void {
    for (const wait of this.#paused.splice(0)) this.#listener.again(wait);
    this.#noteIfIdle();
  }

  #noteIfIdle(): void {
    if (this.#streams.size + this.#queued.length + this.#paused.length === 0) this.#listener.idle();
  }
}

/** The node explains a missing reply only when a request ends, so it must end at this deadline. */
function firstDeadline(waits: readonly ReplyWait[]): number {
  const deadlines = waits.map(({ order }) => order.deadline);
  const near = Math.min(...deadlines) + SAME_DEADLINE_MILLISECONDS;
  return Math.max(...deadlines.filter((deadline) => deadline <= near));
}
