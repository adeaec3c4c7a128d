import type { ClientClock } from '../contracts/ports.ts';
import { Backoff, type BackoffConfig } from '../runtime/backoff.ts';
import { Lane, type RunRefusal } from './lane.ts';

/** Refusals that an election causes. */
const ELECTION_CODES: ReadonlySet<string> = new Set(['NO_LEADER', 'NOT_LEADER', 'PEER_UNREACHABLE']);
/** A killed leader is replaced within this time. Until then, the pauses stay short. */
const ELECTION_MILLISECONDS = 300;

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
  refusal: RunRefusal | null = null;

  constructor(partition: number, backoff: BackoffConfig, clock: ClientClock) {
    this.partition = partition;
    this.#clock = clock;
    this.#backoff = new Backoff(backoff, clock);
  }

  get empty(): boolean {
    return this.#head === this.#lanes.length;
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

  constructor(name: string, backoff: BackoffConfig, clock: ClientClock) {
    this.name = name;
    this.#backoff = backoff;
    this.#clock = clock;
  }

  lane(group: string): Lane {
    let lane = this.lanes.get(group);
    if (lane === undefined) {
      lane = new Lane(this, group);
      this.lanes.set(group, lane);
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
