import type { TimerEvent } from '../../read/timer-events.ts';
import type { GroupKey } from '../../state/group-key.ts';
import { RunList } from './collections/run-pool.ts';
import type { Lease } from './lease.ts';

/**
 * How the dispatcher reads a group's messages. SubscriptionDispatcher explains the terms.
 *
 * - `ordinary`: The scan reads the messages. The floor waits until they are settled.
 * - `behind`: The scan reads the messages, but the floor does not wait for them.
 * - `catchUp`: The scan skips the group. Its messages are read through the group's index.
 * - `reading`: Like `catchUp`, and a read through the index is queued or in progress.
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
 * A group that a consumer holds, or whose messages are being read or have been read ahead. All
 * other groups have at most a row.
 *
 * These rules hold between events, once the group's position is known:
 * - The order by offset is: settled messages, messages in flight, messages read ahead, `readFrom`.
 * - In phase `ordinary`, the group's messages in memory are open in the offset window. In all other
 *   phases they are not open, and the group's row has FLAG_BEHIND. Only GroupPositions takes a
 *   group into or out of `ordinary`, and it changes the window and the row in the same step.
 * - In phase `reading`, the group is in `toRead` or `retriesToRead`, or one read of it is in progress.
 */
export class ActiveGroup {
  readonly key: GroupKey;
  routeEpoch: number;
  /** The last settled sequence. It is -1 (unknown) until the scan finds the group. */
  settled: number;
  /** Offset after the last settled message. */
  next: number;
  /** The next offset to read. The group's earlier messages are settled or in memory. */
  readFrom: number;
  /** Rises when reading restarts, so that the result of an older read can be ignored. */
  readRestarts = 0;
  /** Messages that have been read but not delivered. */
  readonly readAhead: RunList = new RunList();
  readAheadMessages = 0;
  /** Messages that have been delivered but not settled. These runs keep no bytes. */
  readonly inFlight: RunList = new RunList();
  inFlightMessages = 0;
  lastInFlight = 0;
  lease: Lease | null = null;
  /** True if the group is in `ready` or `retries`, or in its holder's queue `more`. */
  queued = false;
  /** True if a holder has settled a whole turn since the group became active. */
  hadTurn = false;
  /** True if the last holder gave the group back. It then goes ahead of other waiting groups. */
  returned = false;
  /** True while it waits as a due retry. Change it only without a read-ahead, which counts by it. */
  isRetry = false;
  /** The length of a turn that a consumer has set for this group. 0: the consumer's default. */
  turnMessages = 0;
  /** How many more messages it delivers one by one, to find the one that made a task fail. */
  singleMessages = 0;
  /** The sequences that retention has removed, until a consumer is told about them. */
  gap: { readonly first: number; readonly last: number } | null = null;
  /** With steps: the timer events of the messages that were read, by sequence. Null: none yet. */
  timerEvents: TimerEvent[] | null = null;
  #phase: GroupPhase;

  constructor(key: GroupKey, phase: FirstPhase, routeEpoch: number, settled: number, next: number) {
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

  /** True if the scan skips the group, because the group is read through its index. */
  get catchUp(): boolean {
    return this.#phase === 'catchUp' || this.#phase === 'reading';
  }

  /** True if no message is in flight or read ahead. */
  get empty(): boolean {
    return this.inFlightMessages === 0 && this.readAheadMessages === 0;
  }

  /** True if the position is known, and all messages of a resumed lease have been found. */
  get located(): boolean {
    return this.settled >= 0 && this.lastFound >= (this.lease?.resumedTo ?? 0);
  }

  /** How many messages of a resumed lease must still be found. Its settlements wait for them. */
  get missingMessages(): number {
    return this.lease === null ? 0 : Math.max(0, this.lease.resumedTo - this.lastFound);
  }

  /** Last sequence in flight or settled. */
  get lastFound(): number {
    return this.inFlightMessages === 0 ? this.settled : this.lastInFlight;
  }

  /** Adds the events of a run's messages. A message can be read more than once. */
  noteTimers(events: readonly TimerEvent[], first: number, count: number): void {
    this.timerEvents ??= [];
    const from = Math.max(first, (this.timerEvents.at(-1)?.sequence ?? 0) + 1);
    for (const event of events) {
      if (event.sequence >= from && event.sequence < first + count) this.timerEvents.push(event);
    }
  }

  fallBehind(): void {
    this.#phase = 'behind';
  }

  becomeOrdinary(): void {
    this.#phase = 'ordinary';
  }

  /** Makes the scan skip the group, which must not be `ordinary`. A started read continues. */
  leaveScan(): void {
    if (this.#phase !== 'reading') this.#phase = 'catchUp';
  }

  /** Like {@link leaveScan}, but reading restarts at `offset`. A read in progress is ignored. */
  readAgainFrom(offset: number): void {
    this.leaveScan();
    this.readFrom = offset;
    this.readRestarts++;
  }

  /** Call it when a read through the index is queued, and when the read starts. */
  beginRead(): void {
    this.#phase = 'reading';
  }

  cancelRead(): void {
    if (this.#phase === 'reading') this.#phase = 'catchUp';
  }

  /** Ends a read at the offset `reached`. If that is the scan position, the scan takes over. */
  endRead(reached: number, scanPosition: number): void {
    this.readFrom = Math.max(this.readFrom, Math.min(reached, scanPosition));
    this.#phase = this.readFrom >= scanPosition ? 'behind' : 'catchUp';
  }
}
