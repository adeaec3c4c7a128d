import type { Buffer } from 'node:buffer';
import { PROBE_SEQUENCE, writeOrderedProduceRequest } from '@seriatim/protocol';
import type { NodeLink } from '../connection/node-link.ts';
import { type EncodedMessages, type EncodedTimers, idBytes, type MessageWriter } from './encoded-messages.ts';
import type { Guard } from './guarded-sends.ts';
import type { Lane, LaneQueue, Part, ProducerIdentity, Run, TopicLanes } from './lane.ts';
import { ageOf, needsProbe } from './late-retry.ts';
import type { ProducerConfig } from './producer-config.ts';
import { idOf, type Segment, type SegmentQueue } from './segment-queue.ts';
import type { SendOrder } from './send-call.ts';
import { openParts, partBytes, partFields, sharingSends } from './shared-run.ts';

/** An encoded OrderedProduce request. */
export interface BuiltRequest {
  readonly topic: TopicLanes;
  readonly link: NodeLink;
  /** The queues from which its lanes came. */
  readonly queues: ReadonlySet<LaneQueue>;
  readonly runs: readonly Run[];
  /** Messages in it. */
  readonly messages: number;
  readonly bytes: Buffer;
  /** The earliest deadline of its calls that has not passed, monotonic milliseconds. */
  readonly deadline: number;
  /** Time for this attempt, unless the deadline comes first. */
  readonly attemptMilliseconds: number;
  /** True if it has `wait_ms`. */
  readonly allowsWait: boolean;
  /** Owns the memory of `bytes`, and can be reused after the request has ended. */
  readonly writer: MessageWriter;
}

const NO_IDS: readonly string[] = [];
const NO_AGES: readonly number[] = [];

const expectedOf = ({ probing, expected }: Run): number => (probing ? PROBE_SEQUENCE : expected);

/** True if the messages that a call has for one group must go into one run. */
const isWhole = ({ expectedSequence, id }: SendOrder): boolean => (expectedSequence ?? id) !== undefined;

/** True if the send that a segment begins with can share a run only as a part. */
const goesAlone = (segment: Segment): boolean =>
  segment.call.independent || isWhole(segment.call.order) || idOf(segment) !== undefined;

/**
 * Tells whether a message may join a run, by its timers and those of the run's first message. The
 * broker refuses a run as a whole, so the message must bring no new reason for a refusal: a full
 * group refuses new timers. One call may fail as a whole.
 */
function mayJoin(
  first: EncodedTimers | undefined,
  next: EncodedTimers | undefined,
  isSameCall: boolean,
): boolean {
  if (next === undefined) return first?.timersOnly !== true;
  return first?.timersOnly === next.timersOnly && (!next.sets || (first.sets && isSameCall));
}

/** About the fewest bytes that the next run of a ready lane adds to a request. */
export function leastBytes({ run, nextQueue, encodedGroup }: Lane): number {
  if (run !== null) return run.bytes?.length ?? 0;
  const { call, head } = nextQueue.first as Segment;
  const messages = call.order.messages as EncodedMessages;
  if (isWhole(call.order)) return call.order.bytes;
  return messages.size(head, encodedGroup) + (messages.timers?.get(head)?.bytes.length ?? 0);
}

/** Combines runs of many lanes into one request of about `requestBytesTarget` bytes. */
export class RequestBuilder {
  readonly #config: ProducerConfig;
  readonly #writer: MessageWriter;
  readonly #now: number;
  readonly #runs: Run[] = [];
  #messages = 0;
  #timerChanges = 0;
  /** Bytes of the runs' ids, which are written after all messages. */
  #idBytes = 0;
  /** The same for the fields of their parts. */
  #partBytes = 0;
  #hasAges = false;
  /** The target size, or less if one of its runs demands that. */
  #bytesMax: number;
  #attemptMilliseconds: number;
  #deadline = Number.POSITIVE_INFINITY;

  /** `now`: monotonic milliseconds. `bytesMax` may lower the target size. */
  constructor(config: ProducerConfig, writer: MessageWriter, now: number, bytesMax: number) {
    this.#config = config;
    this.#writer = writer;
    this.#now = now;
    this.#attemptMilliseconds = config.attemptTimeout;
    this.#bytesMax = Math.min(config.requestBytesTarget, bytesMax);
    writer.reset();
  }

  get bytes(): number {
    return this.#writer.length + this.#idBytes + this.#partBytes;
  }

  get empty(): boolean {
    return this.#runs.length === 0;
  }

  /** True if no more messages fit into the request. */
  get full(): boolean {
    return this.bytes >= this.#bytesMax || this.#messages >= this.#config.requestMessagesMax;
  }

  /**
   * Adds the lane's run that must be sent again. If there is none, it makes a new run with as many
   * waiting messages as fit. Returns false if nothing was added.
   */
  add(lane: Lane): boolean {
    const identity = lane.run?.identity ?? lane.identity;
    if (identity === null || (this.#runs[0]?.identity ?? identity) !== identity) return false;
    if (lane.run === null && !this.empty && !this.#fitsWhole(lane.nextQueue)) return false;
    const run = lane.run ?? this.#newRun(lane);
    const ofParts = run.parts === null ? 0 : openParts(run).reduce((sum, { id }) => sum + partBytes(id), 0);
    if (run.bytes !== null) {
      const bytesMax = Math.min(this.#bytesMax, run.requestBytesMax);
      if (this.bytes + run.bytes.length + ofParts > bytesMax && !this.empty) return false;
      if (!this.#fitsChanges(run.timerChanges) && !this.empty) return false;
      this.#timerChanges += run.timerChanges;
      this.#bytesMax = bytesMax;
      this.#writer.raw(run.bytes);
      this.#messages += run.count;
    }
    this.#runs.push(run);
    this.#idBytes += idBytes(run.id);
    this.#partBytes += ofParts;
    for (let segment: Segment | null = run.first; segment !== null; segment = segment.behind) {
      // A run is sent until its outcome is known, also after its call was given up.
      const { deadline } = segment.call.order;
      if (deadline < this.#deadline && deadline > this.#now) this.#deadline = deadline;
    }
    if (run.timeouts > 0) {
      // A slow link may need more time than one attempt has.
      const doubled = this.#config.attemptTimeout * 2 ** run.timeouts;
      const allowed = Math.min(doubled, run.first.call.order.timeoutMilliseconds);
      this.#attemptMilliseconds = Math.max(this.#attemptMilliseconds, allowed);
    }
    run.inFlight = true;
    run.attempts++;
    if (!run.unknown) run.firstSentAt = this.#now;
    else if (this.#config.idempotent) this.#hasAges = true;
    run.probing = needsProbe(run);
    lane.run = run;
    return true;
  }

  /**
   * Tells whether the lane's next call fits, if it expects a sequence or has an id. Such a call
   * can't be split, and neither can the timers of the next message.
   */
  #fitsWhole({ first }: SegmentQueue): boolean {
    if (first === null) return true;
    const { messages, bytes } = first.call.order;
    if (!isWhole(first.call.order)) return this.#fitsChanges(messages?.timers?.get(first.head)?.count ?? 0);
    let changes = 0;
    for (const { count } of messages?.timers?.values() ?? []) changes += count;
    return this.bytes + bytes <= this.#bytesMax && this.#fitsChanges(changes);
  }

  #fitsChanges(count: number): boolean {
    return this.#timerChanges + count <= this.#config.requestMessagesMax;
  }

  /** Makes a run of the lane's waiting messages, of which there is at least one. */
  #newRun(lane: Lane): Run {
    const start = this.#writer.length;
    const queue = lane.nextQueue;
    const expectation = queue.first?.call.order.expectedSequence;
    const id = queue.first === null ? undefined : idOf(queue.first);
    const firstTimers = queue.first?.call.order.messages?.timers?.get(queue.first.head);
    const changesBefore = this.#timerChanges;
    const messagesBefore = this.#messages;
    const messagesLeft = this.#config.requestMessagesMax - messagesBefore;
    const lengths = sharingSends(lane, this.#bytesMax - this.bytes, messagesLeft);
    const parts = lengths === null ? null : this.#takeParts(lane, queue, lengths);
    const first = parts?.[0]?.segment ?? this.#takeSegments(lane, queue, firstTimers);
    const count = this.#messages - messagesBefore;
    if (first === null) throw new Error(`lane ${lane.group} is queued, but has nothing to send`);
    const firstSequence = lane.nextSequence;
    lane.nextSequence += count;
    return {
      lane,
      identity: lane.identity as ProducerIdentity,
      firstSequence,
      expected: expectation === undefined ? 0 : expectation + 1,
      id: parts === null ? id : undefined,
      parts,
      firstSentAt: 0,
      probing: false,
      givenUp: null,
      count,
      timerChanges: this.#timerChanges - changesBefore,
      timersOnly: firstTimers?.timersOnly === true,
      first,
      start,
      end: this.#writer.length,
      bytes: null,
      unknown: false,
      attempts: 0,
      timeouts: 0,
      requestBytesMax: this.#config.requestBytesTarget,
      losses: 0,
      futileAttempts: 0,
      inFlight: false,
      refusal: null,
    };
  }

  /** Encodes the messages of a run without parts. Returns the first of its linked segments. */
  #takeSegments(lane: Lane, queue: SegmentQueue, firstTimers: EncodedTimers | undefined): Segment | null {
    let first: Segment | null = null;
    let last: Segment | null = null;
    while (queue.first !== null && !queue.first.call.held) {
      if (first !== null && (goesAlone(first) || goesAlone(queue.first))) break;
      const taken = this.#encode(lane, queue.first, first === null, firstTimers);
      if (taken === 0) break;
      const whole = taken === queue.first.count;
      const segment = queue.take(taken);
      if (last === null) first = segment;
      else last.behind = segment;
      last = segment;
      if (!whole) break;
    }
    return first;
  }

  /** Encodes the next sends, which have these `lengths`, and links their segments. */
  #takeParts({ encodedGroup }: Lane, queue: SegmentQueue, lengths: readonly number[]): Part[] {
    const writer = this.#writer;
    let last: Segment | null = null;
    return lengths.map((length) => {
      const segment = queue.take(length);
      if (last !== null) last.behind = segment;
      last = segment;
      const messages = segment.call.order.messages as EncodedMessages;
      const start = writer.length;
      for (let at = 0, index = segment.head; at < length; at++, index = segment.call.next(index)) {
        messages.copy(index, encodedGroup, writer);
      }
      this.#messages += length;
      return { segment, id: idOf(segment), bytes: writer.length - start, verdict: null };
    });
  }

  /**
   * Encodes messages of a segment until the request is full, but at least one if `force` is set.
   * Returns their number.
   */
  #encode(lane: Lane, segment: Segment, force: boolean, firstTimers: EncodedTimers | undefined): number {
    const { order } = segment.call;
    const messages = order.messages as EncodedMessages;
    const whole = isWhole(order);
    const { ids } = order;
    // An order with waiters combines single messages of many calls.
    const isOneCall = force && order.waiters === undefined;
    const writer = this.#writer;
    const { encodedGroup } = lane;
    let index = segment.head;
    let taken = 0;
    while (taken < segment.count) {
      const must = whole || (force && taken === 0);
      if (this.full && !must) break;
      // A gathered message with an id shares a run only as a part.
      if (ids !== undefined && taken > 0 && (ids[segment.head] ?? ids[index]) !== undefined) break;
      const timers = messages.timers?.get(index);
      if (timers !== firstTimers && !must) {
        if (!mayJoin(firstTimers, timers, isOneCall) || !this.#fitsChanges(timers?.count ?? 0)) break;
      }
      const size = messages.size(index, encodedGroup) + (timers?.bytes.length ?? 0);
      if (this.bytes + size > this.#bytesMax && writer.length > 0 && !must) break;
      messages.copy(index, encodedGroup, writer);
      if (timers !== undefined) {
        writer.raw(timers.bytes);
        this.#timerChanges += timers.count;
      }
      this.#messages++;
      if (++taken < segment.count) index = segment.call.next(index);
    }
    return taken;
  }

  /** Ends the request, which has at least one run. */
  build(
    topic: TopicLanes,
    link: NodeLink,
    queues: ReadonlySet<LaneQueue>,
    waitMilliseconds: number,
    guard: Guard | null,
  ): BuiltRequest {
    const runs = this.#runs;
    const { idempotent } = this.#config;
    const hasIds = this.#idBytes > 0;
    const { producerId, epoch: producerEpoch } = (runs[0] as Run).identity;
    // A run that fills a request alone may leave no room for the field.
    const hasRoom = runs.length > 1 || this.bytes <= this.#bytesMax;
    // Only a producer with an id can end its waits early.
    const mayWait = idempotent && hasRoom && runs.every(({ attempts }) => attempts <= 1);
    writeOrderedProduceRequest(this.#writer, {
      topic: topic.name,
      producerId,
      producerEpoch,
      runLengths: idempotent || hasIds ? runs.map((run) => run.count) : [],
      runSequences: idempotent ? runs.map((run) => run.firstSequence) : [],
      runExpectedSequences: runs.some((run) => expectedOf(run) > 0) ? runs.map(expectedOf) : [],
      runIds: hasIds ? runs.map(({ id = '' }) => id) : NO_IDS,
      runAgesMs: this.#hasAges ? runs.map((run) => ageOf(run, this.#now)) : NO_AGES,
      waitMs: mayWait ? waitMilliseconds : 0,
    });
    if (this.#partBytes > 0) writeOrderedProduceRequest(this.#writer, partFields(runs));
    if (guard !== null)
      writeOrderedProduceRequest(this.#writer, {
        guardProducerId: guard.producerId,
        guardEpoch: guard.epoch,
      });
    // Without retries, an attempt that ends at one call's deadline fails all calls in it.
    const mayEndEarly = idempotent || !runs.some(({ first }) => first.call.independent);
    return {
      topic,
      link,
      queues,
      runs,
      messages: this.#messages,
      bytes: this.#writer.take(),
      deadline: mayEndEarly ? this.#deadline : Number.POSITIVE_INFINITY,
      attemptMilliseconds: this.#attemptMilliseconds,
      allowsWait: mayWait && waitMilliseconds > 0,
      writer: this.#writer,
    };
  }
}
