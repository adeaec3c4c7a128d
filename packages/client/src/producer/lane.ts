/**
 * A lane holds the messages of one group of one topic: one run in flight, and the others waiting
 * behind it. The content of a run never changes until it is settled, because the broker recognises
 * a retry only if it is an exact repetition. Only the broker's verdicts make a shared run shorter.
 */

import { Buffer } from 'node:buffer';
import type { FirstReceipt, OrderedProduceResponse, ReachedLimit } from '@seriatim/protocol';
import type { GroupHaltedError, SeriatimError } from '../contracts/error.ts';
import type { ClientClock } from '../contracts/ports.ts';
import { Backoff, type BackoffConfig } from '../runtime/backoff.ts';
import { type EncodedGroup, encodeGroup } from './encoded-messages.ts';
import { type Segment, SegmentQueue } from './segment-queue.ts';
import type { SendCall } from './send-call.ts';

/** Refusals that an election causes. */
const ELECTION_CODES: ReadonlySet<string> = new Set(['NO_LEADER', 'NOT_LEADER', 'PEER_UNREACHABLE']);
/** A queue that never becomes empty drops the lanes that it has given when they are this many. */
const TAKEN_LANES_MAX = 1_024;
/** A killed leader is replaced within this time. Until then, the pauses stay short. */
const ELECTION_MILLISECONDS = 300;
/** A queue with more lanes than this has a backlog. */
const BACKLOG_LANES = 32;

/** From InitProducer or OpenWriter. Sequences count per identity and group, from 1. */
export interface ProducerIdentity {
  readonly producerId: number;
  readonly epoch: number;
  /** The client's cluster generation when it asked. The identity means nothing in another one. */
  readonly generation: number;
}

/** Messages of a lane that were put into a request together. */
export interface Run {
  readonly lane: Lane;
  readonly identity: ProducerIdentity;
  readonly firstSequence: number;
  /** Number of messages in its bytes. */
  count: number;
  /** Number of timer changes in its bytes. */
  readonly timerChanges: number;
  /** True if its messages are placeholders. */
  readonly timersOnly: boolean;
  /**
   * The first of its segments. Some of their calls may have been given up; the run continues until
   * its outcome is known.
   */
  readonly first: Segment;
  /** Where the run lies in the bytes of its first request. */
  start: number;
  end: number;
  /** A copy of its bytes, once it has to be sent again. */
  bytes: Buffer | null;
  /**
   * True if an attempt may have stored the run. It stays true, because a later refusal says nothing
   * about an earlier attempt.
   */
  unknown: boolean;
  attempts: number;
  /** Number of attempts that ran out of time. */
  timeouts: number;
  /** Monotonic milliseconds of the first attempt that may have stored the run. */
  firstSentAt: number;
  /** True if the last attempt could not store the run; see `late-retry.ts`. */
  probing: boolean;
  /**
   * The error of a call in this run that was given up while later messages waited. They fail too,
   * unless the run is stored.
   */
  givenUp: SeriatimError | null;
  /** Group sequence that its first message must get; 0: any. */
  readonly expected: number;
  /** The id of its send. A run with an id holds that whole send, and no other one. */
  readonly id: string | undefined;
  /** Only for a shared run: one part for each segment. Such a run has no `id`. */
  readonly parts: readonly Part[] | null;
  /** The run shares no larger request, so that a failure affects fewer runs. 0: it goes alone. */
  requestBytesMax: number;
  /** Number of attempts that no node answered; see `request-exchange.ts`. */
  losses: number;
  /** Number of such attempts in a row that only this run can have caused. */
  futileAttempts: number;
  inFlight: boolean;
  /** Why the last attempt failed. */
  refusal: RunRefusal | null;
}

/** One send in a shared run; see `shared-run.ts`. */
export interface Part {
  readonly segment: Segment;
  readonly id: string | undefined;
  /** The size of its messages in a request. */
  readonly bytes: number;
  /** Null while its messages are in the run's bytes. */
  verdict: PartVerdict | null;
}

export type PartVerdict =
  | { readonly type: 'receipt'; readonly response: OrderedProduceResponse; readonly row: number }
  | { readonly type: 'refused'; readonly refusal: RunRefusal }
  /** It waits while the run tries another part alone. */
  | { readonly type: 'deferred'; readonly bytes: Buffer }
  /** An earlier part of an ordered run is refused. */
  | { readonly type: 'behind' };

/** Why an attempt failed. `code` comes from the broker, and may be unknown to this version. */
export interface RunRefusal {
  readonly code: string;
  readonly message: string;
  /** True if this attempt certainly stored nothing. */
  readonly notApplied: boolean;
  /** With LIMIT_EXCEEDED. */
  readonly reached?: ReachedLimit | undefined;
  /** With SEQUENCE_CONFLICT: the group's last sequence. */
  readonly currentSequence?: number | undefined;
  /** With ID_REUSED: where the first send with the id is stored. */
  readonly firstReceipt?: FirstReceipt | null | undefined;
}

/** Gives a run's segments as an array, for code where speed does not matter. */
export function segmentsOf(run: Run): Segment[] {
  const segments: Segment[] = [];
  for (let segment: Segment | null = run.first; segment !== null; segment = segment.behind)
    segments.push(segment);
  return segments;
}

/** Copies the run's bytes out of its first request. */
export const copyOf = (bytes: Buffer, run: Run): Buffer => Buffer.from(bytes.subarray(run.start, run.end));

/** True if a caller still waits for a message of the run. */
export function isAwaited(run: Run): boolean {
  return segmentsOf(run).some(({ answered }) => !answered);
}

/**
 * The messages of one group that are not settled yet. The lane itself queues the ordered sends.
 * Independent sends use the same sequences, but wait in a second queue, so no failure reaches them.
 */
export class Lane extends SegmentQueue {
  readonly topic: TopicLanes;
  readonly group: string;
  readonly encodedGroup: EncodedGroup;
  /** The group's partition, from an answer; -1: not known yet. */
  partition = -1;
  identity: ProducerIdentity | null = null;
  /**
   * An identity that must not be used for this group again, because the client no longer knows its
   * sequence at the broker.
   */
  spoiledIdentity: ProducerIdentity | null = null;
  /**
   * True if the lane has got a new identity since it last stored something. Another new identity
   * would not help.
   */
  renewed = false;
  nextSequence = 1;
  /** True if the caller chooses the sequences; see `pinned-sequence.ts`. */
  pinned = false;
  /**
   * When a run ended whose delayed attempt may still arrive; monotonic milliseconds. The next
   * run must take its identity and sequence, so that the broker refuses that attempt afterwards.
   * Null: there is no such run.
   */
  keepsIdentitySince: number | null = null;
  /** The run that is in flight or waits for its retry. */
  run: Run | null = null;
  /** Set after a message failed for good. Ordered sends fail with it until `resumeGroup`. */
  halted: GroupHaltedError | null = null;
  /** True if the lane is in a {@link LaneQueue}. */
  queued = false;
  /** True if the lane got a message or an answer since the last sweep; see `lane-sweeper.ts`. */
  used = true;
  /** Null until the group's first independent send. None of its calls is held. */
  independent: SegmentQueue | null = null;

  constructor(topic: TopicLanes, group: string) {
    super();
    this.topic = topic;
    this.group = group;
    this.encodedGroup = encodeGroup(group);
  }

  /** True if the lane has something to send now. */
  get ready(): boolean {
    return this.run === null ? this.nextQueue.first?.call.held === false : !this.run.inFlight;
  }

  get idle(): boolean {
    return this.run === null && this.nextQueue.first === null;
  }

  /** The queue that gives the next run: the one with the older call, unless that call is held. */
  get nextQueue(): SegmentQueue {
    const { first, independent } = this;
    if (independent === null || independent.first === null) return this;
    if (first === null || first.call.held) return independent;
    return first.call.number < independent.first.call.number ? this : independent;
  }

  /** Continues under `identity`. */
  begin(identity: ProducerIdentity, nextSequence: number): void {
    this.identity = identity;
    this.spoiledIdentity = null;
    this.keepsIdentitySince = null;
    this.nextSequence = nextSequence;
  }

  /** The queue in which the messages of `call` wait. */
  queueOf(call: SendCall): SegmentQueue {
    if (!call.independent) return this;
    this.independent ??= new SegmentQueue();
    return this.independent;
  }
}

/**
 * The lanes of one partition that have something to send. After a failure of the partition they all
 * wait.
 */
export class LaneQueue {
  readonly partition: number;
  readonly #clock: ClientClock;
  readonly #backoff: Backoff;
  #lanes: Lane[] = [];
  #head = 0;
  #failingSince = 0;
  /** Nothing is sent before this time; monotonic milliseconds. */
  pausedUntil = 0;
  /** Messages gather until this request has ended, but no longer than `until`. */
  gathering: { readonly request: object; readonly until: number } | null = null;
  /** Number of requests in flight. After a failure, the next request waits until it is 0. */
  inFlight = 0;
  /** The one among them that was kept small because the link was not free. */
  smallRequest: object | null = null;
  refusal: RunRefusal | null = null;
  /** Of several queues with a backlog, the one with the lowest number fills the next request. */
  lastTurn = 0;
  /** True if it took more than an equal share of its last request. */
  exceededShare = false;

  constructor(partition: number, backoff: BackoffConfig, clock: ClientClock) {
    this.partition = partition;
    this.#clock = clock;
    this.#backoff = new Backoff(backoff, clock);
  }

  get empty(): boolean {
    return this.#head === this.#lanes.length;
  }

  /** True if it has many lanes, or lanes with many messages. */
  get hasBacklog(): boolean {
    return this.exceededShare || this.#lanes.length - this.#head > BACKLOG_LANES;
  }

  /** True if its lanes may be sent now. */
  get open(): boolean {
    if (this.refusal !== null && this.inFlight > 0) return false;
    return this.opensAt === 0 || this.opensAt <= this.#clock.now();
  }

  /** When the pause and the gathering are over; monotonic milliseconds. */
  get opensAt(): number {
    return Math.max(this.pausedUntil, this.gathering?.until ?? 0);
  }

  push(lane: Lane): void {
    lane.queued = true;
    this.#lanes.push(lane);
  }

  /** Returns lanes to the head of the queue. */
  putFirst(lanes: readonly Lane[]): void {
    if (lanes.length === 0) return;
    for (const lane of lanes) lane.queued = true;
    this.#lanes = lanes.concat(this.#lanes.slice(this.#head));
    this.#head = 0;
  }

  peek(): Lane | undefined {
    return this.#lanes[this.#head];
  }

  shift(): Lane | undefined {
    const lane = this.#lanes[this.#head];
    if (lane === undefined) return undefined;
    this.#head++;
    lane.queued = false;
    if (this.#head === this.#lanes.length) {
      this.#lanes = [];
      this.#head = 0;
    } else if (this.#head > TAKEN_LANES_MAX && this.#head * 2 > this.#lanes.length) {
      this.#lanes = this.#lanes.slice(this.#head);
      this.#head = 0;
    }
    return lane;
  }

  succeeded(): void {
    if (this.refusal === null) return;
    this.refusal = null;
    this.pausedUntil = 0;
    this.#backoff.succeeded();
  }

  failed(refusal: RunRefusal): void {
    const now = this.#clock.now();
    if (this.refusal === null) this.#failingSince = now;
    this.refusal = refusal;
    // Requests that were in flight together fail together, which counts as one failure.
    if (this.pausedUntil > now) return;
    const isElection = ELECTION_CODES.has(refusal.code) && now - this.#failingSince < ELECTION_MILLISECONDS;
    const pause = isElection ? this.#backoff.pause() : this.#backoff.failed();
    this.pausedUntil = now + pause + (refusal.reached?.retryAfterMs ?? 0);
  }
}

/** The lanes of a topic. */
export class TopicLanes {
  readonly name: string;
  readonly #backoff: BackoffConfig;
  readonly #clock: ClientClock;
  readonly lanes: Map<string, Lane> = new Map();
  readonly queues: Map<number, LaneQueue> = new Map();
  /** How many idle lanes the producer last had to keep. They do not count for `lanesMax`. */
  keptLanes = 0;

  constructor(name: string, backoff: BackoffConfig, clock: ClientClock) {
    this.name = name;
    this.#backoff = backoff;
    this.#clock = clock;
  }

  get hasQueuedLanes(): boolean {
    for (const queue of this.queues.values()) if (!queue.empty) return true;
    return false;
  }

  lane(group: string): Lane {
    let lane = this.lanes.get(group);
    if (lane === undefined) {
      // The name is copied, because a part of a longer string keeps that whole string in memory.
      lane = new Lane(this, Buffer.from(group).toString());
      this.lanes.set(lane.group, lane);
    }
    return lane;
  }

  /** The queue of a partition. Queue -1 has the lanes whose partition is not known yet. */
  queue(partition: number): LaneQueue {
    let queue = this.queues.get(partition);
    if (queue === undefined) {
      queue = new LaneQueue(partition, this.#backoff, this.#clock);
      this.queues.set(partition, queue);
    }
    return queue;
  }
}
