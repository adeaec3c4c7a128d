import {
  type AppendBatch,
  type OldRoute,
  RUN_DUPLICATE,
  RUN_REPEAT,
  type RunParts,
  type RunTimers,
} from '../../../contracts/cluster.ts';
import { hasAnyId, hasId } from '../../../contracts/ids.ts';
import { nameKey } from '../../state/former-groups.ts';
import { FIRST_GROUP, type GroupNumber, NO_GROUP, numberAfter } from '../../state/group-key.ts';
import type { PartitionState } from '../../state/partition-state.ts';
import { WriterFences } from '../../state/writer-fences.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { AppendBuilder } from './append-builder.ts';
import { IdLimits } from './id-limits.ts';
import { IdSharing, type IdSharingOptions } from './id-sharing.ts';
import type { PendingBatch } from './pending-batch.ts';
import { PendingIds } from './pending-ids.ts';
import { PendingRuns } from './pending-runs.ts';
import type { PendingTimers } from './pending-timers.ts';
import {
  RunChecker,
  VERDICT_DUPLICATE,
  VERDICT_PARTS,
  VERDICT_REPEAT,
  VERDICT_REUSED,
  VERDICT_TAKE,
} from './run-checker.ts';

/** Why a partition that a subscription holds back takes no new run. */
export interface BacklogRefusal {
  readonly code: 'BACKLOG_FULL' | 'DISK_FULL';
  readonly message: string;
}

/**
 * What an entry added to the planner's overlay. It is removed when the entry's outcome is known.
 */
export interface PlannedEntry {
  /** When this entry is applied, all pending runs with an id below this one are applied too. */
  readonly nextRun: number;
  /** The same for the pending ids. */
  readonly nextId: number;
  /** Keys of the group names that the entry adds. */
  readonly names: readonly string[];
  /** The fence that it raises. */
  readonly fence: { readonly producerId: number; readonly epoch: number } | null;
}

/** Groups that a command in flight ends, seals or installs. */
export interface GroupChange {
  /** They take no more appends here. */
  readonly closing: readonly GroupNumber[];
  /** Names that may have no number here. No append gives them one while this is in flight. */
  readonly closingNames: readonly string[];
  /** Numbers for groups that arrive, see {@link EntryPlanner.takeNumbers}. */
  readonly arriving: readonly GroupNumber[];
  /** The fences that arriving groups bring along. They hold for all groups of the partition. */
  readonly fences?: readonly (readonly [producerId: number, epoch: number])[];
}

/**
 * Combines batches into one log entry: checks each run, and assigns offsets and sequences. Accepted
 * runs go into an overlay on the applied state, so that the next batch can be checked before this
 * entry is applied.
 *
 * Handles one entry at a time: call `begin`, `plan` for each batch, then `finish`. If Raft refuses
 * the entry, {@link EntryPlanner.rollBack} undoes all of it.
 */
export class EntryPlanner {
  readonly #state: PartitionState;
  readonly #pending = new PendingRuns();
  readonly #ids = new PendingIds();
  readonly #fences = new WriterFences();
  readonly #timers: PendingTimers;
  readonly #memory: LeaderContext['memory'];
  readonly #checker: RunChecker;
  readonly #builder = new AppendBuilder();
  #nextOffset = 0;
  /** The lowest number that no group has, applied or in flight. */
  #nextGroup = FIRST_GROUP;
  /** Numbers of groups that arrive from another partition. */
  readonly #arriving = new Set<GroupNumber>();
  /** Values at the last {@link begin}, for {@link rollBack}. */
  #firstRun = 0;
  #firstId = 0;
  #firstOffset = 0;
  #firstGroup = FIRST_GROUP;
  #timestamp = 0;
  #names: string[] = [];

  readonly #forgotten: OldRoute[] = [];

  constructor(state: PartitionState, timers: PendingTimers, options: Omit<IdSharingOptions, 'state'>) {
    this.#timers = timers;
    this.#memory = options.memory;
    this.#state = state;
    this.#checker = new RunChecker(
      state,
      this.#pending,
      this.#fences,
      this.#ids,
      new IdLimits({ ...options, state }),
      new IdSharing({ ...options, state }, this.#ids),
    );
  }

  /**
   * Starts from the applied state. Call it when the new leader has applied its no-op: no older
   * entry is in flight then.
   */
  start(): void {
    this.#nextOffset = this.#state.nextOffset;
    this.#nextGroup = this.#freeNumber(FIRST_GROUP);
  }

  /** Call it when numbers of sleeping groups have become free, with the lowest one. */
  freed(from: GroupNumber): void {
    if (from < this.#nextGroup) this.#nextGroup = this.#freeNumber(from);
  }

  isClosing(group: GroupNumber): boolean {
    return this.#checker.closing.has(group);
  }

  /** See Appender.isQuiet. */
  isQuiet(group: GroupNumber): boolean {
    return this.#checker.closing.get(group) === 1 && this.#pending.newest(group) < 0;
  }

  /** The ids in flight of the group with this name. */
  pendingIdsOf(name: Uint8Array): number {
    const [group] = this.leaving([name]).closing;
    return group === undefined ? 0 : this.#ids.countOf(group);
  }

  /** The change that these names' groups leave, as far as they are known here. */
  leaving(names: readonly Uint8Array[]): GroupChange {
    const closingNames = names.map((name) => nameKey(name));
    const numbers = names.map((name, at) => {
      const known = this.#state.names.find(name, 0, name.length);
      return known >= 0 ? known : (this.#pending.name(closingNames[at] ?? '') ?? NO_GROUP);
    });
    return { closing: numbers.filter((number) => number >= 0), closingNames, arriving: [] };
  }

  /**
   * Reserves numbers for groups that arrive, until {@link changed} or {@link changeRefused}.
   */
  takeNumbers(count: number): readonly GroupNumber[] {
    return Array.from({ length: count }, () => {
      const number = this.#nextGroup;
      this.#arriving.add(number);
      this.#nextGroup = this.#freeNumber(numberAfter(number));
      return number;
    });
  }

  /** A command is proposed: nothing more is planned for the groups that it closes. */
  change({ closing, closingNames, fences = [] }: GroupChange): void {
    for (const [producerId, epoch] of fences) this.#fences.raise(producerId, epoch);
    count(this.#checker.closing, closing, 1);
    count(this.#checker.closingNames, closingNames, 1);
  }

  /** The command is applied. Numbers that are free now can be given again. */
  changed({ closing, closingNames, arriving, fences = [] }: GroupChange): void {
    for (const [producerId, epoch] of fences) this.#fences.release(producerId, epoch);
    count(this.#checker.closing, closing, -1);
    count(this.#checker.closingNames, closingNames, -1);
    this.#release(closing);
    this.changeRefused({ arriving });
  }

  /** Raft refused the command, so {@link change} was not called for it. */
  changeRefused({ arriving }: Pick<GroupChange, 'arriving'>): void {
    for (const group of arriving) this.#arriving.delete(group);
    this.#release(arriving);
  }

  #release(numbers: readonly GroupNumber[]): void {
    for (const group of numbers) {
      if (this.#isFree(group) && group < this.#nextGroup) this.#nextGroup = group;
    }
  }

  /** False also for the number of a group that is new or arrives in an entry in flight. */
  #isFree(group: GroupNumber): boolean {
    const { names, sleep } = this.#state;
    return (
      !sleep.reserves(group) &&
      !names.has(group) &&
      this.#pending.newest(group) < 0 &&
      !this.#arriving.has(group)
    );
  }

  begin(timestamp: number): void {
    this.#timestamp = timestamp;
    this.#firstRun = this.#pending.next;
    this.#firstId = this.#ids.next;
    this.#firstOffset = this.#nextOffset;
    this.#firstGroup = this.#nextGroup;
    this.#names = [];
    this.#timers.begin();
    this.#builder.begin(timestamp, this.#nextOffset);
  }

  /** True if no run was accepted since {@link begin}. */
  get empty(): boolean {
    return this.#builder.runs === 0;
  }

  /** Returns the command, and what it added to the overlay. */
  finish(): { readonly data: Uint8Array; readonly entry: PlannedEntry } {
    const { next: nextRun } = this.#pending;
    const entry = { nextRun, nextId: this.#ids.next, names: this.#names, fence: null };
    return { data: this.#builder.finish(), entry };
  }

  /**
   * Adds a fence to the overlay. Call it after Raft accepted the fence's command: everything
   * planned from now on follows the fence in the log.
   */
  fence(producerId: number, epoch: number): PlannedEntry {
    this.#fences.raise(producerId, epoch);
    const { next: nextRun } = this.#pending;
    return { nextRun, nextId: this.#ids.next, names: [], fence: { producerId, epoch } };
  }

  /** True if the producer has a fence, applied or in flight. */
  hasFence(producerId: number): boolean {
    return this.#state.fences.epoch(producerId) > 0 || this.#fences.epoch(producerId) > 0;
  }

  /** Undoes everything since {@link begin}. */
  rollBack(): void {
    this.#pending.rollBack(this.#firstRun);
    this.#ids.rollBack(this.#firstId);
    this.#timers.rollBack(this.#firstRun);
    this.#pending.dropNames(this.#names);
    this.#nextOffset = this.#firstOffset;
    this.#nextGroup = this.#firstGroup;
  }

  /** Removes an applied entry from the overlay, because the state contains it now. */
  applied(entry: PlannedEntry): void {
    this.#pending.release(entry.nextRun);
    this.#ids.release(entry.nextId);
    this.#timers.release(entry.nextRun);
    this.#pending.dropNames(entry.names);
    // Only runs in flight refer to the sources, which come and go with their subscriptions.
    if (this.#pending.count === 0 && this.#checker.sources.size > 0) this.#checker.sources.clear();
    if (entry.fence !== null) this.#fences.release(entry.fence.producerId, entry.fence.epoch);
  }

  /** Routes that were refused since the last call, because their groups ended. */
  takeForgotten(): readonly OldRoute[] {
    return this.#forgotten.splice(0);
  }

  /** True if each run of a batch would be stored now, and would begin its group here. */
  beginsAll(batch: AppendBatch): boolean {
    const checker = this.#checker;
    for (let run = 0; run < batch.runs; run++) {
      if (checker.check(batch, run, this.#nextGroup) !== VERDICT_TAKE || !checker.isNew) return false;
    }
    return batch.timers === undefined && this.#idComplaint(batch) === null;
  }

  /** Why the replicas have no memory for the ids of a batch, or for the replies that they get. */
  #idComplaint({ ids, parts }: AppendBatch): string | null {
    if ((ids ?? parts) === undefined || this.#memory === undefined) return null;
    return this.#memory.complaint('ids', 'producer') ?? this.#memory.complaint('replies', 'producer');
  }

  /**
   * Adds a batch to the entry; what becomes of each run is noted in `pending`. With
   * `backlogFull`, it refuses each new run but cancels of timers, which would otherwise fire. A run
   * that is stored already still gets its receipt.
   */
  plan(pending: PendingBatch, backlogFull: BacklogRefusal | null = null): void {
    const batch = pending.batch;
    const checker = this.#checker;
    pending.begin(this.#timestamp);
    const idComplaint = this.#idComplaint(batch);
    const adder = batch.forwarded === undefined ? 'producer' : 'step';
    const timerComplaint = (batch.timers && this.#memory?.complaint('timers', adder)) ?? null;
    let place = 0;
    let start = 0;
    // Start of the accepted bytes that the builder does not have yet.
    let taken = 0;
    for (let run = 0; run < batch.runs; run++) {
      const end = batch.bodyEnd[run] as number;
      const timers = batch.timers?.[run] ?? null;
      const timersOnly = timers?.timersOnly === true;
      let verdict = checker.check(batch, run, this.#nextGroup);
      if (verdict === VERDICT_TAKE && batch.forwarded !== undefined)
        verdict = checker.checkMark(batch, batch.forwarded, run);
      if (verdict === VERDICT_TAKE && backlogFull !== null && !onlyCancels(timers))
        verdict = checker.refuse(backlogFull.code, backlogFull.message);
      if (verdict === VERDICT_TAKE && idComplaint !== null && bringsIds(batch, run))
        verdict = checker.refuse('OVERLOADED', idComplaint);
      if (verdict === VERDICT_TAKE && timers !== null)
        verdict = this.#takeTimers(pending, timers, batch.count[run] as number, timerComplaint);
      if (verdict !== VERDICT_TAKE || timersOnly) {
        if (start > taken) this.#builder.body(batch.body.subarray(taken, start));
        taken = end;
      }
      if (verdict === VERDICT_TAKE) {
        if (place === 0 && batch.producerId !== 0) {
          place = this.#builder.producer(batch.producerId, batch.producerEpoch);
        }
        this.#take(pending, run, place, timersOnly ? 0 : end - start);
      } else if (verdict === VERDICT_DUPLICATE) {
        this.#answerAgain(pending, RUN_DUPLICATE, timersOnly);
        pending.timestamp = checker.timestamp;
      } else if (verdict === VERDICT_REPEAT) {
        this.#answerAgain(pending, RUN_REPEAT, false);
      } else if (verdict === VERDICT_PARTS) {
        pending.refuseParts(checker.verdicts);
      } else if (verdict === VERDICT_REUSED) {
        this.#noteEarlierStay(pending);
        pending.refuseReused(checker.message, checker.offset, checker.sequence);
      } else {
        if (checker.isForgotten) this.#noteForgotten(batch, run);
        pending.refuse(checker.code, checker.message, checker.currentSequence ?? undefined);
      }
      start = end;
    }
    if (start > taken) this.#builder.body(taken === 0 ? batch.body : batch.body.subarray(taken, start));
    if (pending.stored > 0) pending.timestamp = this.#timestamp;
  }

  /** Gives a run the receipt of the original that the checker has found. */
  #answerAgain(pending: PendingBatch, status: number, arePlaceholders: boolean): void {
    const { inFlight, offset, sequence } = this.#checker;
    if (arePlaceholders) {
      pending.duplicate(status, 0, 0, inFlight);
      return;
    }
    this.#noteEarlierStay(pending);
    pending.duplicate(status, offset, sequence, inFlight);
  }

  #noteEarlierStay(pending: PendingBatch): void {
    const { earlierStay } = this.#checker;
    if (earlierStay !== undefined) pending.noteElsewhere(earlierStay.partition, earlierStay.routeEpoch);
  }

  #noteForgotten({ groupStart, groupEnd, routeEpoch, body }: AppendBatch, run: number): void {
    const name = body.slice(groupStart[run], groupEnd[run]);
    this.#forgotten.push({ name, epoch: routeEpoch[run] as number });
  }

  /** Adds the timer changes of a run that the checker has accepted. Returns the final verdict. */
  #takeTimers(pending: PendingBatch, timers: RunTimers, count: number, complaint: string | null): number {
    const { group, lastSequence } = this.#checker;
    const place = { sequence: lastSequence + 1, offset: this.#nextOffset, timestamp: this.#timestamp };
    const added = this.#timers.add(this.#pending.next, group, timers, place, complaint);
    if ('code' in added) return this.#checker.refuse(added.code, added.message);
    this.#builder.timers(timers.timersOnly ? count : 0, added.changes);
    if (added.cancelled !== null) pending.noteCancels(added.cancelled);
    return VERDICT_TAKE;
  }

  /** A run with 0 `bodyBytes` consists of placeholders. */
  #take(pending: PendingBatch, run: number, place: number, bodyBytes: number): void {
    const batch = pending.batch;
    const checker = this.#checker;
    const group = checker.group;
    const sent = batch.count[run] as number;
    const count = bodyBytes === 0 ? 0 : sent;
    const checksum = batch.checksum[run] as number;
    const offset = this.#nextOffset;
    this.#nextOffset = offset + count;
    if (group < 0) {
      pending.store(offset, 0);
      this.#builder.run(group, 0, count, 0, 0, 0, checksum, bodyBytes);
      return;
    }
    if (checker.isNew) this.#declare(pending, run);
    const routeEpoch = batch.routeEpoch[run] as number;
    const { forwarded } = batch;
    const sequence = (forwarded?.last ?? batch.producerSequence)[run] as number;
    if (forwarded !== undefined) this.#builder.mark(forwarded.source, sequence);
    const first = checker.lastSequence + 1;
    if (count === 0) pending.store(0, 0);
    else pending.store(offset, first);
    if (hasId(batch.ids, run)) {
      this.#builder.id(batch.ids, run);
      if (count === 0) this.#ids.add(group, batch.ids, run, 0, 0);
      else this.#ids.add(group, batch.ids, run, offset + count - 1, first + count - 1);
    }
    const parts = batch.parts?.[run];
    if (parts) this.#takeIds(parts, count, offset, first);
    this.#builder.run(group, place, count, routeEpoch, first, sequence, checksum, bodyBytes);
    this.#pending.push(
      group,
      routeEpoch,
      checker.lastSequence + count,
      forwarded === undefined ? batch.producerId : checker.writerOf(forwarded.source),
      batch.producerEpoch,
      sequence,
      sent,
      checksum,
      offset,
      this.#timestamp,
    );
  }

  /** Adds the ids of a run of `messages` that begins at `offset` and `sequence`. */
  #takeIds({ count, ids }: RunParts, messages: number, offset: number, sequence: number): void {
    let end = 0;
    for (let part = 0; part < count.length; part++) {
      end += count[part] as number;
      if (!hasId(ids, part)) continue;
      this.#builder.id(ids, part, messages - end);
      this.#ids.add(this.#checker.group, ids, part, offset + end - 1, sequence + end - 1);
    }
  }

  #declare({ batch }: PendingBatch, run: number): void {
    const { group, nameKey } = this.#checker;
    this.#nextGroup = this.#freeNumber(numberAfter(group));
    this.#pending.addName(nameKey, group);
    this.#names.push(nameKey);
    const start = batch.groupStart[run] as number;
    this.#builder.newGroup(group, batch.body, start, batch.groupEnd[run] as number);
  }

  #freeNumber(from: GroupNumber): GroupNumber {
    let number = from;
    while (!this.#isFree(number)) number = this.#state.sleep.firstUnreserved(numberAfter(number));
    return number;
  }
}

const bringsIds = ({ ids, parts }: AppendBatch, run: number): boolean =>
  hasId(ids, run) || hasAnyId(parts?.[run]?.ids);

/** Adds `change` to the count of each key, and removes keys whose count is 0. */
function count<Key>(counts: Map<Key, number>, keys: readonly Key[], change: 1 | -1): void {
  for (const key of keys) {
    const next = (counts.get(key) ?? 0) + change;
    if (next > 0) counts.set(key, next);
    else counts.delete(key);
  }
}

const onlyCancels = (timers: RunTimers | null): boolean =>
  timers?.timersOnly === true && timers.changes.every(({ cancel }) => cancel);
