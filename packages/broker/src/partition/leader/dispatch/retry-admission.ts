import { FLAG_SUSPECT } from '../../state/subscription-rows.ts';
import type { ActiveGroup } from './active-group.ts';
import type { DispatchContext } from './dispatch-context.ts';
import type { GroupQueues } from './group-queues.ts';
import type { StateLoader } from './state-loader.ts';
import type { UncommittedProgress } from './uncommitted-progress.ts';

/** Admitted groups that have no holder yet. Other busy groups wait behind at most so many. */
const WAITING_MAX = 64;
/** Retries of a whole subscription under load. */
const LOADED_RETRIES_PER_SECOND = 100;
/** A subscription that settles so many messages is under load, even if none of them waits. */
const LOAD_MESSAGES_PER_SECOND_MIN = 2_000;
/** The rate is measured over this time, and load counts for twice as long. */
const SAMPLE_MILLISECONDS = 100;
/** A higher rate counts for up to so many times longer, because large batches leave gaps. */
const LOAD_FACTOR_MAX = 10;
/** Under load, retries wait to start so many together. One alone costs a whole commit. */
const TOGETHER = 6;
/** After so many unused turns, they start one by one. */
const SAVED_TURNS_MAX = 10;
/** Under load, retries get one in so many leases, because a failing call is often a slow one. */
const LEASES_PER_RETRY = 16;
/** A partition admits one retry in this time, even if the earlier ones hang. */
const STALL_MILLISECONDS = 5_000;
/** More than 1, so that the retries speed up when the outage is over. */
const EARNED_BY_SUCCESS = 2;

export interface RetryAdmissionOptions
  extends Pick<DispatchContext, 'clock' | 'limits' | 'partitionCount' | 'state' | 'term' | 'window'> {
  readonly groups: GroupQueues;
  readonly progress: UncommittedProgress;
  readonly states: Pick<StateLoader, 'isReading'> | null;
  /** Makes the dispatcher look for work. */
  readonly wake: () => void;
}

/**
 * Keeps a mass of retrying groups from using the reads, the read-ahead and the handlers that other
 * groups need. Without load, due retries start as fast as consumers take them. Under load, only a
 * few start, and each one that succeeds lets more of them start.
 */
export class RetryAdmission {
  readonly #options: RetryAdmissionOptions;
  /** The attempts in progress, each with the sequence that was settled before it. */
  readonly #admitted = new Map<ActiveGroup, number>();
  /** Attempts that may start despite the load. */
  #earned = 0;
  // These times are monotonic milliseconds.
  #admittedAt = Number.NEGATIVE_INFINITY;
  #loadedUntil = Number.NEGATIVE_INFINITY;
  #sample = { at: Number.NEGATIVE_INFINITY, done: 0 };
  #turns = { at: Number.NEGATIVE_INFINITY, saved: 0 };
  #hasTimer = false;

  constructor(options: RetryAdmissionOptions) {
    this.#options = options;
  }

  /** Starts due retries. Call it after delivering: what still waits then shows the load. */
  admit(): void {
    const { clock, groups, limits } = this.#options;
    if (groups.dueRetries.length === 0 && this.#admitted.size === 0) return;
    const now = clock.now();
    const waiting = this.#review();
    const isLoaded = this.#noteLoad(now, waiting);
    let free = Math.min(WAITING_MAX - waiting, limits.retriesAtOnceMax - this.#admitted.size);
    if (isLoaded) free = Math.min(free, Math.max(this.#earned, this.#turnsUnderLoad(now)));
    if (waiting < WAITING_MAX && now - this.#admittedAt >= STALL_MILLISECONDS) free = Math.max(free, 1);
    while (free > 0 && groups.dueRetries.length > 0) if (this.#startNext(now)) free--;
    // With a full queue, the next delivery brings the next look.
    if (groups.dueRetries.length > 0 && waiting < WAITING_MAX) this.#lookLater();
  }

  /**
   * When to end a delay that is due at `time`. Under load, most groups whose delays end only join a
   * long queue, so they share one wake-up.
   */
  wakeTime(time: number): number {
    const isCrowded = time < this.#loadedUntil && this.#options.groups.dueRetries.length > WAITING_MAX;
    return isCrowded ? Math.ceil(time / SAMPLE_MILLISECONDS) * SAMPLE_MILLISECONDS : time;
  }

  /** Forgets the attempts that are over. Returns how many of the others have no holder yet. */
  #review(): number {
    let waiting = 0;
    for (const [group, settled] of this.#admitted) {
      if (group.settled > settled) {
        this.#earned = Math.min(WAITING_MAX, this.#earned + EARNED_BY_SUCCESS);
        this.#admitted.delete(group);
      } else if (group.lease === null) {
        if (this.#isQueued(group)) waiting++;
        else this.#admitted.delete(group);
      }
    }
    return waiting;
  }

  /** A group that a gate holds back is in no queue, and must not keep its place. */
  #isQueued(group: ActiveGroup): boolean {
    const { groups, states } = this.#options;
    if (groups.active.get(group.key) !== group) return false;
    return group.queued || group.phase === 'reading' || states?.isReading(group.key) === true;
  }

  /** Returns true while the other groups have much work. */
  #noteLoad(now: number, waitingRetries: number): boolean {
    const { groups, partitionCount, progress, state, window } = this.#options;
    const { declined, ready, retries, retriesToRead, toRead } = groups;
    const queued = [ready, toRead, retries, retriesToRead].reduce(
      (sum, { length }) => sum + length,
      declined.size,
    );
    const othersWait = window.end < state.nextOffset || queued > waitingRetries;
    let perSecond = 0;
    if (now - this.#sample.at >= SAMPLE_MILLISECONDS) {
      perSecond = (1_000 * partitionCount() * (progress.done - this.#sample.done)) / (now - this.#sample.at);
      this.#sample = { at: now, done: progress.done };
    }
    const factor = Math.min(
      LOAD_FACTOR_MAX,
      Math.max(Number(othersWait), perSecond / LOAD_MESSAGES_PER_SECOND_MIN),
    );
    if (factor >= 1) this.#loadedUntil = Math.max(this.#loadedUntil, now + factor * 2 * SAMPLE_MILLISECONDS);
    return now < this.#loadedUntil;
  }

  #turnsUnderLoad(now: number): number {
    const { groups, partitionCount } = this.#options;
    const gained = ((now - this.#turns.at) * LOADED_RETRIES_PER_SECOND) / (1_000 * partitionCount());
    const saved = Math.min(SAVED_TURNS_MAX, this.#turns.saved + gained);
    const places = 1 + Math.floor(groups.leases.size / LEASES_PER_RETRY) - this.#admitted.size;
    const possible = Math.max(0, Math.min(places, Math.floor(saved)));
    const turns = possible >= TOGETHER || saved === SAVED_TURNS_MAX ? possible : 0;
    this.#turns = { at: now, saved: saved - turns };
    return turns;
  }

  /** Returns false if the next group no longer waits, as after an operator's action. */
  #startNext(now: number): boolean {
    const { groups, progress, wake } = this.#options;
    const key = groups.dueRetries.shift();
    const isSuspect = (progress.rows.flagsOf(key) & FLAG_SUSPECT) !== 0;
    const group = isSuspect ? null : groups.createFromRow(key);
    if (group === null) return false;
    // It waits among the busy groups, and so can't use the credit that consumers keep for quiet ones.
    group.isRetry = false;
    group.hadTurn = true;
    groups.readOn(group);
    this.#admitted.set(group, group.settled);
    this.#admittedAt = now;
    this.#earned = Math.max(0, this.#earned - 1);
    wake();
    return true;
  }

  #lookLater(): void {
    if (this.#hasTimer) return;
    this.#hasTimer = true;
    this.#options.term.after(SAMPLE_MILLISECONDS, () => {
      this.#hasTimer = false;
      this.#options.wake();
    });
  }
}
