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
 * A slow group goes down this list. It goes up again when it has caught up.
 */
export type GroupPhase = 'ordinary' | 'behind' | 'catchUp' | 'reading';

/**
 * A group that a consumer holds, or that has messages read ahead. Only active groups have such an
 * object. Other groups have a row, or nothing.
 */
export class ActiveGroup {
  readonly key: number;
  phase: GroupPhase;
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

  constructor(key: number, phase: GroupPhase, routeEpoch: number, settled: number, next: number) {
    this.key = key;
    this.phase = phase;
    this.routeEpoch = routeEpoch;
    this.settled = settled;
    this.next = next;
    this.readFrom = next;
  }

  /** True if the scan skips the group, because it reads through its index. */
  get catchUp(): boolean {
    return this.phase === 'catchUp' || this.phase === 'reading';
  }

  /** Makes the group read again through its index, from `offset` on. */
  readAgainFrom(offset: number): void {
    if (this.phase !== 'reading') this.phase = 'catchUp';
    this.readFrom = offset;
    this.readTurn++;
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
}
