import type { Entry } from '@seriatim/raft';
import { SIZES } from '../../../runtime/sizes.ts';
import { Round } from '../../../runtime/tasks/round.ts';
import { ONE_ENTRY } from '../../read/log-reader.ts';
import { cutBefore, type RecordRun, RunCursor } from '../../read/run-cursor.ts';
import { type GroupKey, type GroupNumber, groupOfKey, UNGROUPED_KEY } from '../../state/group-key.ts';
import type { EntriesFound } from '../../state/memory-tail.ts';
import { FLAG_SUSPECT } from '../../state/subscription-rows.ts';
import { orElse, succeeds } from '../term/refusals.ts';
import { Walk } from '../term/walk.ts';
import type { ActiveGroup } from './active-group.ts';
import type { DispatchContext } from './dispatch-context.ts';
import type { GroupIntake } from './group-intake.ts';
import type { GroupPositions } from './group-positions.ts';
import type { GroupQueues } from './group-queues.ts';
import type { KeptRuns } from './kept-runs.ts';
import type { LeaseHolder } from './lease-holder.ts';
import type { ReadLimits } from './read-limits.ts';
import { countRemoved } from './removed-records.ts';
import type { UncommittedProgress } from './uncommitted-progress.ts';

/** Pause before a failed read is repeated. The replica might still be fetching the segment. */
const RETRY_MILLISECONDS = 100;
/** Bytes that one step of the scan reads from the entries in memory. */
const STEP_BYTES = 256 * 1024;
/**
 * No group is read for a turn once the read-ahead has `searchBytesMax / TURNS_PART` bytes. The rest
 * is kept for quiet groups.
 */
const TURNS_PART = 2;
/**
 * A group reads entry by entry if at most this many of its messages precede a kept run, or are
 * missing from a resumed lease.
 */
const NEAR_MESSAGES = 8;
/** Pauses between two attempts while too many groups are behind. */
const LIMIT_PAUSES = 20;

export interface RecordScanOptions
  extends Pick<
    DispatchContext,
    | 'behindMax'
    | 'clock'
    | 'acrossTerms'
    | 'term'
    | 'limits'
    | 'log'
    | 'pool'
    | 'settings'
    | 'sleep'
    | 'state'
    | 'window'
  > {
  readonly groups: GroupQueues;
  readonly positions: GroupPositions;
  readonly progress: UncommittedProgress;
  readonly intake: GroupIntake;
  readonly kept: KeptRuns;
  readonly readLimits: ReadLimits;
  /** Called when an asynchronous read has ended, so that the dispatcher looks for work. */
  readonly onRead: () => void;
  /** Called if messages were lost because retention removed `[from, to)` ahead of the scan. */
  readonly onLost: (from: number, to: number) => void;
}

/**
 * Reads records for one subscription. The scan reads for all groups, from the floor to the high
 * watermark. A group that the scan has skipped is read separately, through the group's index. The
 * result of each read is processed in one synchronous step.
 */
export class RecordScan {
  readonly #options: RecordScanOptions;
  /** It keeps its last entry in memory. */
  #cursor: RunCursor | null = null;
  #seeksQuiet = false;
  #takesTurns = false;
  /** How many groups in `toRead` still get a read in the current round. See `#beginRound`. */
  #roundGroups = 0;
  /** The next round can begin when `ready.turns` has reached this value. */
  #roundEnd = 0;
  /** The low watermark at the last `serve`. The read-ahead has no messages below it. */
  #droppedTo = 0;
  /** A step of the scan that has to wait. */
  readonly #slowStep: Round;
  #groupsReading = 0;
  /** Due retries and other groups are read in turns. */
  #isRetryNext = true;

  constructor(options: RecordScanOptions) {
    this.#options = options;
    const { onRead, state, term, window } = options;
    const slowStep = (): Promise<void> =>
      window.end < state.lowWatermark ? this.#passRemoved() : this.#scanLater(window.end);
    this.#slowStep = new Round(term, slowStep, onRead);
  }

  get #runs(): RunCursor {
    this.#cursor ??= new RunCursor(this.#options.settings().steps);
    return this.#cursor;
  }

  /** About the bytes that the reads in progress will bring. */
  get readingBytes(): number {
    const { groupBytesMax, scanBytesMax } = this.#options.readLimits;
    return (this.#slowStep.isRunning ? scanBytesMax : 0) + this.#groupsReading * groupBytesMax;
  }

  /** Lets go of the entry that was read last. */
  leaveEntry(): void {
    this.#cursor = null;
  }

  /**
   * Drops all active groups, and goes back to the floor, where a new leader would begin too. No row
   * changes. Returns false, and does nothing, while there is a lease or the scan waits.
   */
  restart(): boolean {
    const { groups, kept, positions, progress, window } = this.#options;
    if (groups.leases.size > 0 || this.#slowStep.isRunning) return false;
    // Kept runs must lie below the scan position.
    if (groups.active.size > 0) kept.clear();
    progress.scansAgain(window.end);
    groups.deactivateAll();
    window.rewind();
    positions.witness = null;
    this.#roundEnd = 0;
    return true;
  }

  /**
   * Notes what the consumers ask for, and drops messages from the read-ahead if retention has
   * removed them. Call it before {@link step} and before any delivery.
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

  /** Makes one step of the scan. Returns true if the scan advanced and can continue at once. */
  step(): boolean {
    const { log, state, window } = this.#options;
    if (this.#slowStep.isRunning || (this.#isFull && !this.#searches)) return false;
    if (window.end >= state.nextOffset) return false;
    const found = window.end < state.lowWatermark ? null : log.readMemory(window.end, STEP_BYTES);
    if (found === null) {
      this.#slowStep.request();
      return false;
    }
    for (const entry of found.entries) {
      if (!this.#scanEntry(entry)) {
        this.#slowStep.request();
        return false;
      }
      if (this.#isFull && !this.#searches) return false;
    }
    return true;
  }

  /** Due retries and other groups each have their own limit, so neither keeps the other unread. */
  get #otherBytes(): number {
    const { groups } = this.#options;
    return groups.readAheadBytes - groups.retryBytes;
  }

  get #isFull(): boolean {
    return this.#otherBytes >= this.#options.readLimits.readAheadBytesMax;
  }

  get #hasRoomForRetries(): boolean {
    const { groups, readLimits } = this.#options;
    return (
      groups.retryBytes < readLimits.readAheadBytesMax && groups.readAheadBytes < readLimits.searchBytesMax
    );
  }

  /** True if the scan searches for a quiet group, and so continues despite a full read-ahead. */
  get #searches(): boolean {
    if (!this.#seeksQuiet) return false;
    const { ready, toRead, readAheadBytes } = this.#options.groups;
    const { searchBytesMax } = this.#options.readLimits;
    const { searchGroupsMax } = this.#options.limits;
    return ready.quietLength === 0 && readAheadBytes < searchBytesMax && toRead.length < searchGroupsMax;
  }

  /** True if a group is queued for a read, and the limits allow that read now. */
  get canReadGroups(): boolean {
    const { kept, limits } = this.#options;
    if (this.#groupsReading >= limits.catchUpReadsMax || kept.mustWait) return false;
    return this.#canReadRetry || this.#canReadOther;
  }

  get #canReadRetry(): boolean {
    return this.#options.groups.retriesToRead.length > 0 && this.#hasRoomForRetries;
  }

  get #canReadOther(): boolean {
    const { toRead, ready, readAheadBytes } = this.#options.groups;
    const { searchBytesMax } = this.#options.readLimits;
    const { catchUpReadsMax } = this.#options.limits;
    if (toRead.length === 0) return false;
    // A group that was given back is read even if newer messages have filled the read-ahead.
    const isDue =
      toRead.hasUrgent && ready.returnedLength < catchUpReadsMax && readAheadBytes < searchBytesMax;
    return isDue || !this.#isFull || (this.#roundGroups > 0 && this.#readsTurns);
  }

  /** True if a group can be read for one turn although the read-ahead is full. */
  get #readsTurns(): boolean {
    return this.#takesTurns && this.#otherBytes * TURNS_PART < this.#options.readLimits.searchBytesMax;
  }

  /**
   * Begins a round, in which every group in `toRead` is read for one turn. Without rounds, these
   * groups could wait for hours while slow handlers keep the read-ahead full. A round begins when
   * each ready busy group has had a turn. The groups are read together, so they can share reads.
   */
  #beginRound(): void {
    const { ready, toRead } = this.#options.groups;
    if (this.#roundGroups > 0 || toRead.length === 0 || ready.turns < this.#roundEnd) return;
    this.#roundGroups = toRead.length;
    this.#roundEnd = ready.turns + Math.max(1, ready.busyLength);
  }

  /** The most messages that the group can have read ahead after a read through its index. */
  #messagesMax({ isRetry, located, turnMessages }: ActiveGroup): number {
    if (isRetry || !this.#takesTurns || !this.#isFull || !located) return Number.POSITIVE_INFINITY;
    return Math.max(turnMessages, this.#options.limits.quietMessagesMax);
  }

  /** Starts the queued reads that the limits allow. Returns true if any was served from memory. */
  readGroups(): boolean {
    const { groups, log, readLimits } = this.#options;
    let gave = false;
    this.#beginRound();
    while (this.canReadGroups) {
      const isRetry: boolean = this.#canReadRetry && (this.#isRetryNext || !this.#canReadOther);
      this.#isRetryNext = !isRetry;
      if (!isRetry && this.#roundGroups > 0) this.#roundGroups--;
      const group = this.#begin((isRetry ? groups.retriesToRead : groups.toRead).shift(), isRetry);
      if (group === null) continue;
      const found = log.readMemory(group.readFrom, readLimits.groupBytesMax, group.key);
      if (found !== null) this.#take(group, found);
      if (found !== null || this.#takeKept(group)) gave = true;
      else this.#options.term.spawn(() => this.#readSegments(group));
    }
    return gave;
  }

  /**
   * Advances the scan position over records that retention has removed, and counts the lost
   * messages. Groups that have messages in memory are first marked as behind.
   */
  async #passRemoved(): Promise<void> {
    const { groups, positions, onLost, state, window, progress } = this.#options;
    const { lowWatermark } = state;
    for (const group of groups.active.values()) if (!group.empty) positions.markBehind(group);
    const lost = await this.#readOrNull(countRemoved(this.#options));
    if (lost === null) await this.#pause();
    // If retention has removed more meanwhile, the next step counts again.
    if (lost !== null && lowWatermark === state.lowWatermark) {
      if (lost > 0) onLost(window.end, lowWatermark);
      window.pass(lowWatermark);
      progress.lose(lost);
      for (const group of groups.active.values()) groups.retire(group);
    }
  }

  /** Makes a step of the scan that has to wait: for the disk, or for groups that sleep. */
  async #scanLater(offset: number): Promise<void> {
    const { log, readLimits } = this.#options;
    const found = await this.#readOrNull(log.read(offset, readLimits.scanBytesMax));
    const left = [...(found?.entries ?? [])];
    let canGoOn = found !== null;
    // If retention has removed these records meanwhile, their groups might have ended, and new
    // groups might have the same keys. So ignore the records: the next step counts them as lost.
    const isStored = (): boolean => offset >= this.#options.state.lowWatermark;
    // Unpacking and scanning is most of a backlog's work, so it shares the turns of BacklogRest.
    const turns = readLimits.givesWay ? new Walk(this.#options, 'backlogs') : null;
    while (canGoOn && left[0] !== undefined) {
      if (turns?.over) await turns.next();
      if (!isStored()) break;
      const isScanned = this.#scanEntry(left[0]);
      turns?.endStep();
      if (isScanned) left.shift();
      else canGoOn = await this.#wake(left);
    }
    if (!canGoOn) await this.#pause();
  }

  /** Wakes the next sleeping groups in these entries. Returns false if the first still sleeps. */
  async #wake(entries: readonly Entry[]): Promise<boolean> {
    const { behindMax, onRead, progress, sleep, window } = this.#options;
    // The runs that were scanned so far can be delivered meanwhile.
    onRead();
    if (progress.rows.behind >= behindMax()) {
      // Each new attempt reads the entries again, so wait longer than usual.
      for (let left = LIMIT_PAUSES; left > 0 && progress.rows.behind >= behindMax(); left--)
        await this.#pause();
      return false;
    }
    const run = this.#runs;
    const sleepers = new Set<GroupNumber>();
    for (const entry of entries) {
      if (sleepers.size >= SIZES.scanWokenGroups) break;
      for (run.open(entry); run.next(); ) {
        const isAhead = run.key > UNGROUPED_KEY && run.offset + run.count > window.end;
        if (isAhead && !sleep.isAwake(groupOfKey(run.key))) sleepers.add(groupOfKey(run.key));
      }
    }
    const groups = [...sleepers];
    await succeeds(this.#options.term.wait(sleep.wake(groups)));
    return sleep.isAwake(groups[0] as GroupNumber);
  }

  /** Returns false if it has stopped before the run of a sleeping group. */
  #scanEntry(entry: Entry): boolean {
    const { acrossTerms, intake, window, sleep, state, pool } = this.#options;
    const run = this.#runs;
    pool.passed(entry.data);
    for (run.open(entry); run.next(); ) {
      if (run.offset + run.count <= window.end || run.offset >= state.nextOffset) continue;
      if (run.key > UNGROUPED_KEY && !sleep.isAwake(groupOfKey(run.key))) return false;
      acrossTerms.recordsRead += run.count;
      cutBefore(run, window.end);
      intake.scanned(run, this.#seeksQuiet && this.#isFull);
    }
    return true;
  }

  #readOrNull<Result>(read: Promise<Result>): Promise<Result | null> {
    return this.#options.term.wait(read).catch(orElse(null));
  }

  #pause(): Promise<void> {
    return this.#options.term.pause(RETRY_MILLISECONDS);
  }

  /** Starts the read of a group from one of the two queues. Returns null if it needs none. */
  #begin(key: GroupKey, isRetry: boolean): ActiveGroup | null {
    const group = this.#waiting(key);
    if (group !== null && group.isRetry !== isRetry) {
      // By now, the group belongs in the other queue.
      this.#options.groups.readOn(group);
      return null;
    }
    if (group === null || group.readAheadMessages > 0) {
      this.#options.groups.active.get(key)?.cancelRead();
      return null;
    }
    group.beginRead();
    return group;
  }

  /** Returns a group if it still has to be read through its index, or null. */
  #waiting(key: GroupKey): ActiveGroup | null {
    const { groups, progress } = this.#options;
    const known = groups.active.get(key);
    if (known !== undefined) return known.catchUp && !groups.isBlocked(key) ? known : null;
    // The head became a suspect while the group was queued. A suspect is read only once leased.
    if ((progress.rows.flagsOf(key) & FLAG_SUSPECT) !== 0) return null;
    return groups.createFromRow(key);
  }

  async #readSegments(group: ActiveGroup): Promise<void> {
    const { groups, intake, kept, onRead, readLimits, state } = this.#options;
    const { readRestarts } = group;
    this.#groupsReading++;
    const from = Math.max(group.readFrom, state.lowWatermark);
    // A longer read would fetch the entries of the kept runs again.
    const ahead = kept.after(group.key, from);
    const isNear = ahead !== undefined && intake.unreadBefore(group, ahead) <= NEAR_MESSAGES;
    // Settlements wait for the messages of a resumed lease. The backlog must not delay them.
    const isAwaited = group.missingMessages > 0 && group.missingMessages <= NEAR_MESSAGES;
    const bytesMax = isNear || isAwaited ? ONE_ENTRY : readLimits.groupBytesMax;
    const found = await this.#readOrNull(kept.read(group.key, from, bytesMax));
    this.#groupsReading--;
    if (found === null) await this.#pause();
    if (groups.active.get(group.key) === group) {
      if (found !== null && group.readRestarts === readRestarts) {
        this.#take(group, found);
      } else {
        group.cancelRead();
        groups.readOn(group);
      }
    }
    onRead();
  }

  /** Like `#take`, but with kept runs. Returns false if the group's next run is not kept. */
  #takeKept(group: ActiveGroup): boolean {
    const { acrossTerms, groups, intake, kept, readLimits } = this.#options;
    const bytesMax = groups.readAheadBytes + readLimits.groupBytesMax;
    let run = kept.after(group.key, group.readFrom);
    if (run === undefined || !intake.continues(group, run)) return false;
    for (;;) {
      acrossTerms.recordsRead += run.count;
      const whole = intake.readByIndex(group, { ...run }, this.#messagesMax(group));
      if (!whole || groups.readAheadBytes >= bytesMax) {
        this.#readDone(group, group.readFrom, whole);
        return true;
      }
      const next = kept.after(group.key, group.readFrom);
      if (next === undefined || !intake.continues(group, next)) {
        // The group's next read must not bring this entry again.
        this.#readDone(group, Math.min(run.entryEnd, next?.offset ?? run.entryEnd), true);
        return true;
      }
      run = next;
    }
  }

  /** Adds the result of a read to the group's read-ahead, up to about the size of one delivery. */
  #take(group: ActiveGroup, { entries, nextOffset }: EntriesFound): void {
    const { groups, window, readLimits } = this.#options;
    const bytesMax = groups.readAheadBytes + readLimits.groupBytesMax;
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
   * Takes the group's runs from an entry, and also the runs of other queued groups. An entry
   * can hold hundreds of groups, and a separate read for each group would take minutes. Returns
   * false if GroupIntake.readByIndex has returned false for `group`.
   */
  #takeOf(group: ActiveGroup, entry: Entry): boolean {
    const { groups, intake, acrossTerms, window, pool } = this.#options;
    const run = this.#runs;
    const sharing = new Set<ActiveGroup>();
    const { readFrom } = group;
    let whole = true;
    pool.passed(entry.data);
    for (run.open(entry); run.next(); ) {
      if (run.offset >= window.end) break;
      // Retries share only the read of an older retry, so that they keep the order of their round.
      const isRetry = group.isRetry && run.offset >= readFrom && this.#sharesAsRetry(run.key);
      if (run.key !== group.key && !isRetry && !groups.toRead.has(run.key)) continue;
      acrossTerms.recordsRead += run.count;
      if (run.key !== group.key) this.#share(run, sharing, isRetry);
      else whole &&= intake.readByIndex(group, run, this.#messagesMax(group));
    }
    for (const other of sharing) other.readFrom = Math.min(run.entryEnd, window.end);
    return whole;
  }

  /** An active group might have taken an earlier run of the entry, so it must see the later ones. */
  #sharesAsRetry(key: GroupKey): boolean {
    const { active, retriesToRead } = this.#options.groups;
    return retriesToRead.length > 0 && retriesToRead.has(key) && (this.#hasRoomForRetries || active.has(key));
  }

  /**
   * Gives a run to its queued group, if the group can use the run now. `sharing` collects the
   * groups that have taken all their runs of this entry, and so do not need to read it again.
   */
  #share(run: RecordRun, sharing: Set<ActiveGroup>, isRetry: boolean): void {
    const { groups, intake } = this.#options;
    const group = this.#waiting(run.key);
    if (group === null) return;
    const { searchBytesMax } = this.#options.readLimits;
    const isUrgent = group.returned && group.readAheadMessages === 0;
    const hasBytes = group.isRetry
      ? isRetry && this.#hasRoomForRetries
      : (isUrgent ? groups.readAheadBytes < searchBytesMax : !this.#isFull) || this.#readsTurns;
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
   * Ends a group's read. If the read has reached the scan position, the scan reads the group's
   * later messages. `whole` is false if the read stopped at a gap, or at the length of a turn.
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
