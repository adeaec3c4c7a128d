import { NO_RUN, type RunList } from './collections/run-pool.ts';
import type { Lease } from './lease.ts';

/**
 * How the messages of a group come in. The scan reads the log once for all groups. The floor is the
 * offset below which everything is settled, except in groups that are behind.
 *
 * - `ordinary`: The scan brings the messages. The floor waits until they are settled.
 * - `behind`: The scan brings the messages, but the floor does not wait. The group's row has its
 *   position.
 * - `catchUp`: The group reads through its index, and the scan skips it.
 * - `reading`: Such a read is queued or in progress.
 *
 * A slow group goes down this list, and up again when it has caught up:
 *
 * ```
 *           fallBehind           leaveScan             beginRead
 * ordinary ───────────▶ behind ────────────▶ catchUp ───────────▶ reading
 *          ◀───────────   ▲                          ◀───────────    │
 *         becomeOrdinary  │                       cancelRead, endRead│
 *                         └──────── endRead, at the scan position ───┘
 * ```
 */
export type GroupPhase = 'ordinary' | 'behind' | 'catchUp' | 'reading';
/** A group becomes active in `catchUp` if its row says that it is behind. */
export type FirstPhase = 'ordinary' | 'catchUp';

/**
 * A group that a consumer holds, or that has messages read ahead. Only active groups have such an
 * object. Other groups have a row, or nothing.
 *
 * Between two events, for a group whose position is known:
 * - Its settled messages come first, then those in flight, then those read ahead, then `readFrom`.
 * - Its messages in memory are open in the offset window only in phase `ordinary`. In all other
 *   phases its row has FLAG_BEHIND. Only GroupPositions takes a group into or out of
 *   `ordinary`, and it changes the window and the row in the same step.
 * - In phase `reading`, its key is in the queue of groups to read, or one read is in progress.
 */
export class ActiveGroup {
  readonly key: number;
  routeEpoch: number;
  /** Last settled sequence; -1: not known until the scan meets the group. */
  settled: number;
  /** Offset after the last settled message. */
  next: number;
  /**
   * The group reads on from this offset. Everything below it is settled, in flight or read ahead.
   */
  readFrom: number;
  /** Counts how often reading went back. The result of a read that began before is ignored. */
  readTurn = 0;
  /** Read and not delivered. */
  readonly readAhead: RunList = { first: NO_RUN, last: NO_RUN };
  readAheadMessages = 0;
  /** Delivered and not settled. These runs keep no bytes. */
  readonly inFlight: RunList = { first: NO_RUN, last: NO_RUN };
  inFlightMessages = 0;
  lastInFlight = 0;
  /** Null: the group is free. */
  lease: Lease | null = null;
  /** It is in the queue of ready groups, or in its holder's. */
  queued = false;
  /** A lease has ended while more messages waited. */
  hadTurn = false;
  /** Its last holder gave it back, so it keeps its place ahead of the groups that came later. */
  returned = false;
  /** Unsettled messages that a consumer that takes turns gets of it; 0: as of a new group. */
  turnMessages = 0;
  /** Messages that retention removed and that no holder was told about yet. */
  gap: { readonly first: number; readonly last: number } | null = null;
  #phase: GroupPhase;

  constructor(key: number, phase: FirstPhase, routeEpoch: number, settled: number, next: number) {
    this.key = key;
    this.#phase = phase;
    this.routeEpoch = routeEpoch;
    this.settled = settled;
    this.next = next;
    this.readFrom = next;
  }

  get phase(): GroupPhase {
    return this.#phase;
  }

  /** True if the scan skips the group, because it reads through its index. */
  get catchUp(): boolean {
    return this.#phase === 'catchUp' || this.#phase === 'reading';
  }

  /** True if no message is in flight or read ahead. */
  get empty(): boolean {
    return this.inFlightMessages === 0 && this.readAheadMessages === 0;
  }

  /**
   * True if the group's position is known, and all messages that its holder resumed with were
   * found.
   */
  get located(): boolean {
    return this.settled >= 0 && this.lastFound >= (this.lease?.resumedTo ?? 0);
  }

  /** Last sequence in flight or settled. */
  get lastFound(): number {
    return this.inFlightMessages === 0 ? this.settled : this.lastInFlight;
  }

  /** From `ordinary`: the floor stops waiting for the group. */
  fallBehind(): void {
    this.#phase = 'behind';
  }

  /** From `behind`: the floor waits for the group again. */
  becomeOrdinary(): void {
    this.#phase = 'ordinary';
  }

  /** From any phase but `ordinary`: the scan skips the group. A read that has begun continues. */
  leaveScan(): void {
    if (this.#phase !== 'reading') this.#phase = 'catchUp';
  }

  /** Like {@link leaveScan}, but reads from `offset` on. A read in progress is ignored. */
  readAgainFrom(offset: number): void {
    this.leaveScan();
    this.readFrom = offset;
    this.readTurn++;
  }

  /** From `catchUp` or `reading`: a read is queued, or starts. */
  beginRead(): void {
    this.#phase = 'reading';
  }

  /** Gives up the group's read, if it has one. */
  cancelRead(): void {
    if (this.#phase === 'reading') this.#phase = 'catchUp';
  }

  /** From `reading`: the read came to `reached`. At the scan position, the scan takes over. */
  endRead(reached: number, scanPosition: number): void {
    this.readFrom = Math.max(this.readFrom, Math.min(reached, scanPosition));
    this.#phase = this.readFrom >= scanPosition ? 'behind' : 'catchUp';
  }
}
