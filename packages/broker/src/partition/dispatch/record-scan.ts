import type { Entry } from '@seriatim/raft';
import { EVERY_GROUP } from '../read/log-reader.ts';
import { cutBefore, type RecordRun, RunCursor } from '../read/run-cursor.ts';
import type { EntriesFound } from '../state/memory-tail.ts';
import { FLAG_SUSPECT } from '../state/subscription-rows.ts';
import type { ActiveGroup } from './active-group.ts';
import type { DispatchContext } from './dispatch-context.ts';
import type { GroupIntake } from './group-intake.ts';
import type { GroupPositions } from './group-positions.ts';
import type { GroupQueues } from './group-queues.ts';
import type { LeaseHolder } from './lease-holder.ts';
import { countRemoved } from './removed-records.ts';
import type { UncommittedProgress } from './uncommitted-progress.ts';

/**
 * Milliseconds before a failed read is repeated. This replica may lack a segment that it is
 * fetching.
 */
const RETRY_MILLISECONDS = 100;
/** Bytes of the memory tail that one step looks at. */
const STEP_BYTES = 256 * 1024;
/** Each read from disk opens and closes a file, so the scan reads for several deliveries. */
const DELIVERIES_PER_SCAN_READ = 4;
/** Reads for turns stop at 1/TURNS_PART of `searchBytesMax`. The rest is for quiet groups. */
const TURNS_PART = 2;

/** What reading needs. */
export interface RecordScanOptions
  extends Pick<DispatchContext, 'clock' | 'countRead' | 'limits' | 'log' | 'pool' | 'state' | 'window'> {
  readonly groups: GroupQueues;
  readonly positions: GroupPositions;
  readonly progress: UncommittedProgress;
  readonly intake: GroupIntake;
  /** Something was read that may be delivered. */
  readonly onRead: () => void;
  /** Retention removed the records in `[from, to)` before they were looked at. */
  readonly onLost: (from: number, to: number) => void;
}

/**
 * Reads records for one subscription. The scan reads all groups, from the floor to the high
 * watermark. Groups that are behind read through their index. What a read has found is taken in one
 * synchronous step.
 */
export class RecordScan {
  readonly #options: RecordScanOptions;
  readonly #runs = new RunCursor();
  #seeksQuiet = false;
  #takesTurns = false;
  /** So many of the groups that wait to be read belong to the current round of turns. */
  #roundGroups = 0;
  /** The round ends when the ready groups have had this many turns. */
  #roundEnd = 0;
  /** No message below this offset is read ahead. */
  #droppedTo = 0;
  #scanReading = false;
  #groupsReading = 0;
  #ended = false;

  constructor(options: RecordScanOptions) {
    this.#options = options;
  }

  /** Ignores the results of all reads from now on. */
  end(): void {
    this.#ended = true;
  }

  /**
   * Notes what the consumers need, and drops what retention removed since it was read. Call it
   * before the steps and any delivery.
   */
  serve(consumers: readonly LeaseHolder[]): void {
    const { groups, positions, state } = this.#options;
    const { lowWatermark } = state;
    positions.witness = consumers.find(({ left }) => !left) ?? null;
    if (this.#droppedTo < lowWatermark) groups.dropRemoved();
    this.#droppedTo = lowWatermark;
    this.#seeksQuiet = consumers.some((consumer) => consumer.seeksQuiet);
    this.#takesTurns = consumers.some((consumer) => consumer.takesTurns);
  }

  /** Makes one step of the scan. Returns true if it moved and may move again at once. */
  step(): boolean {
    const { log, state, window } = this.#options;
    if (this.#scanReading || (this.#isFull && !this.#searches)) return false;
    if (window.end < state.lowWatermark) {
      this.#scanReading = true;
      void this.#passRemoved();
      return false;
    }
    if (window.end >= state.nextOffset) return false;
    const found = log.readMemory(window.end, STEP_BYTES);
    if (found === null) {
      this.#scanReading = true;
      void this.#scanSegments(window.end);
      return false;
    }
    for (const entry of found.entries) {
      this.#scanEntry(entry);
      if (this.#isFull && !this.#searches) return false;
    }
    return true;
  }

  get #isFull(): boolean {
    const { groups, limits } = this.#options;
    return groups.readAheadBytes >= limits.readAheadBytesMax;
  }

  /** True while reading goes on with a full read-ahead, because no quiet group is ready. */
  get #searches(): boolean {
    if (!this.#seeksQuiet) return false;
    const { ready, toRead, readAheadBytes } = this.#options.groups;
    const { searchBytesMax, searchGroupsMax } = this.#options.limits;
    return ready.quietLength === 0 && readAheadBytes < searchBytesMax && toRead.length < searchGroupsMax;
  }

  /** True if a group waits to be read, and the limits allow it. */
  get canReadGroups(): boolean {
    const { toRead, ready, readAheadBytes } = this.#options.groups;
    const { catchUpReadsMax, searchBytesMax } = this.#options.limits;
    if (toRead.length === 0 || this.#groupsReading >= catchUpReadsMax) return false;
    // A group that was given back must not wait for the younger messages that fill the read-ahead.
    const isDue =
      toRead.hasUrgent && ready.returnedLength < catchUpReadsMax && readAheadBytes < searchBytesMax;
    return isDue || !this.#isFull || (this.#roundGroups > 0 && this.#readsTurns);
  }

  /** True if a full read-ahead may grow by one turn of a group. */
  get #readsTurns(): boolean {
    const { groups, limits } = this.#options;
    return this.#takesTurns && groups.readAheadBytes * TURNS_PART < limits.searchBytesMax;
  }

  /**
   * Slow handlers may keep the read-ahead full for hours. So each time that the busy groups in it
   * have had a turn, those that wait to be read get one too. They come together, to share reads.
   */
  #beginRound(): void {
    const { ready, toRead } = this.#options.groups;
    if (this.#roundGroups > 0 || toRead.length === 0 || ready.turns < this.#roundEnd) return;
    this.#roundGroups = toRead.length;
    this.#roundEnd = ready.turns + Math.max(1, ready.busyLength);
  }

  /** How many messages a group may read ahead through its index now. */
  #messagesMax({ located, turnMessages }: ActiveGroup): number {
    if (!this.#takesTurns || !this.#isFull || !located) return Number.POSITIVE_INFINITY;
    return Math.max(turnMessages, this.#options.limits.quietMessagesMax);
  }

  /**
   * Starts to read groups that are behind, as many as the limits allow. Returns true if one of them
   * was read from memory.
   */
  readGroups(): boolean {
    const { groups, limits, log } = this.#options;
    let gave = false;
    this.#beginRound();
    while (this.canReadGroups) {
      if (this.#roundGroups > 0) this.#roundGroups--;
      const group = this.#begin(groups.toRead.shift());
      if (group === null) continue;
      const found = log.readMemory(group.readFrom, limits.deliveryBytesMax, group.key);
      if (found === null) void this.#readSegments(group);
      else this.#take(group, found);
      gave ||= found !== null;
    }
    return gave;
  }

  /**
   * Moves the scan position over records that retention removed. Groups with messages in memory
   * continue as groups that are behind.
   */
  async #passRemoved(): Promise<void> {
    const { groups, positions, onLost, onRead, state, window, progress } = this.#options;
    const { lowWatermark } = state;
    for (const group of groups.active.values()) if (!group.empty) positions.markBehind(group);
    const lost = await countRemoved(this.#options).catch(() => null);
    if (lost === null) await this.#pause();
    this.#scanReading = false;
    if (this.#ended) return;
    // If retention has removed more meanwhile, the next step counts again.
    if (lost !== null && lowWatermark === state.lowWatermark) {
      if (lost > 0) onLost(window.end, lowWatermark);
      window.pass(lowWatermark);
      progress.lose(lost);
      for (const group of groups.active.values()) groups.retire(group);
    }
    onRead();
  }

  async #scanSegments(offset: number): Promise<void> {
    const found = await this.#read(offset, EVERY_GROUP);
    if (found === null) await this.#pause();
    this.#scanReading = false;
    if (this.#ended) return;
    // Retention may have removed these records meanwhile. Then their groups may have ended, and
    // other groups may have their numbers. The next step counts the records as lost.
    const isStored = offset >= this.#options.state.lowWatermark;
    if (isStored) for (const entry of found?.entries ?? []) this.#scanEntry(entry);
    this.#options.onRead();
  }

  #scanEntry(entry: Entry): void {
    const { intake, countRead, window, state, pool } = this.#options;
    const run = this.#runs;
    pool.passed(entry.data);
    for (run.open(entry); run.next(); ) {
      if (run.offset + run.count <= window.end || run.offset >= state.nextOffset) continue;
      countRead(run.count);
      cutBefore(run, window.end);
      intake.scanned(run, this.#seeksQuiet && this.#isFull);
    }
  }

  /** Returns null if the records can't be read now. */
  #read(offset: number, key: number): Promise<EntriesFound | null> {
    const { limits, log } = this.#options;
    const deliveries = key === EVERY_GROUP ? DELIVERIES_PER_SCAN_READ : 1;
    return log.read(offset, deliveries * limits.deliveryBytesMax, key).catch(() => null);
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => this.#options.clock.after(RETRY_MILLISECONDS, resolve));
  }

  /** Takes a group from the queue to read it. Returns null if there is nothing to read any more. */
  #begin(key: number): ActiveGroup | null {
    const group = this.#waiting(key);
    if (group === null || group.readAheadMessages > 0) {
      this.#options.groups.active.get(key)?.cancelRead();
      return null;
    }
    group.beginRead();
    return group;
  }

  /** Returns a group if it still has to be read through its index, or null. */
  #waiting(key: number): ActiveGroup | null {
    const { groups, progress } = this.#options;
    const known = groups.active.get(key);
    if (known !== undefined) return known.catchUp && !groups.isBlocked(key) ? known : null;
    // The group became a suspect while it waited. Now a consumer has to take it before it is read.
    if ((progress.rows.flagsOf(key) & FLAG_SUSPECT) !== 0) return null;
    return groups.createFromRow(key);
  }

  async #readSegments(group: ActiveGroup): Promise<void> {
    const { groups, onRead } = this.#options;
    const { readTurn } = group;
    this.#groupsReading++;
    const found = await this.#read(Math.max(group.readFrom, this.#options.state.lowWatermark), group.key);
    this.#groupsReading--;
    if (found === null) await this.#pause();
    if (this.#ended) return;
    if (groups.active.get(group.key) === group) {
      if (found !== null && group.readTurn === readTurn) {
        this.#take(group, found);
      } else {
        group.cancelRead();
        groups.readOn(group);
      }
    }
    onRead();
  }

  /** Takes what was found of a group, up to one delivery. */
  #take(group: ActiveGroup, { entries, nextOffset }: EntriesFound): void {
    const { groups, window, limits } = this.#options;
    const bytesMax = groups.readAheadBytes + limits.deliveryBytesMax;
    let reached = group.readFrom;
    for (const entry of entries) {
      if (groups.readAheadBytes >= bytesMax || reached >= window.end) {
        this.#readDone(group, reached, true);
        return;
      }
      if (!this.#takeOf(group, entry)) {
        this.#readDone(group, reached, false);
        return;
      }
      reached = this.#runs.entryEnd;
    }
    this.#readDone(group, nextOffset, true);
  }

  /**
   * Takes the group's runs from an entry, and the runs of other groups that wait to be read. An
   * entry has messages of hundreds of groups: reading it once for each of them would take minutes.
   * Returns false like GroupIntake.readByIndex.
   */
  #takeOf(group: ActiveGroup, entry: Entry): boolean {
    const { groups, intake, countRead, window, pool } = this.#options;
    const run = this.#runs;
    const sharing = new Set<ActiveGroup>();
    let whole = true;
    pool.passed(entry.data);
    for (run.open(entry); run.next(); ) {
      if (run.offset >= window.end) break;
      if (run.key !== group.key && !groups.toRead.has(run.key)) continue;
      countRead(run.count);
      if (run.key !== group.key) this.#share(run, sharing);
      else whole &&= intake.readByIndex(group, run, this.#messagesMax(group));
    }
    for (const other of sharing) other.readFrom = Math.min(run.entryEnd, window.end);
    return whole;
  }

  /**
   * Gives a run to a group that waits to be read, if the group can use it now. `sharing` has the
   * groups that took everything that the entry holds for them.
   */
  #share(run: RecordRun, sharing: Set<ActiveGroup>): void {
    const { groups, intake } = this.#options;
    const group = this.#waiting(run.key);
    if (group === null) return;
    const { searchBytesMax, readAheadBytesMax } = this.#options.limits;
    const bytesMax = group.returned && group.readAheadMessages === 0 ? searchBytesMax : readAheadBytesMax;
    const hasBytes = groups.readAheadBytes < bytesMax || this.#readsTurns;
    const isFull = !hasBytes || groups.allowanceOf(group) <= group.readAheadMessages;
    if (isFull || !intake.continues(group, run)) {
      sharing.delete(group);
      return;
    }
    if (intake.readByIndex(group, run, this.#messagesMax(group))) sharing.add(group);
    else sharing.delete(group);
    groups.offer(group);
  }

  /**
   * Ends a read of a group. If the group has reached the scan position, the scan brings its next
   * messages. `whole` is false if the read stopped at a gap, or after a turn.
   */
  #readDone(group: ActiveGroup, reached: number, whole: boolean): void {
    const { groups, window } = this.#options;
    group.endRead(reached, window.end);
    if (group.readAheadMessages > 0) groups.offer(group);
    // The holder waited for messages that retention has removed.
    else if (!group.catchUp && group.lease !== null && group.empty && group.located) groups.free(group);
    else if (!group.catchUp) groups.retire(group);
    else if (whole) groups.readOn(group);
  }
}
