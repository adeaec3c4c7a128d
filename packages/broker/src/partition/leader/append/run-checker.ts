import type { ErrorCode } from '@seriatim/protocol';
import type { AppendBatch, ForwardedRuns, PartVerdict, RunParts } from '../../../contracts/cluster.ts';
import { hasId, ID_CHECKSUM, REUSED_ID_ADVICE, RUN_ID_WORDS } from '../../../contracts/ids.ts';
import { lastFormerEpoch, nameKey } from '../../state/former-groups.ts';
import { type GroupNumber, NO_GROUP } from '../../state/group-key.ts';
import type { Stay } from '../../state/group-records.ts';
import { hasEqualIds, type IdRow, lastOffsetIn, lastSequenceIn } from '../../state/ids/id-row.ts';
import type { PartitionState } from '../../state/partition-state.ts';
import type { WriterFences } from '../../state/writer-fences.ts';
import {
  WRITER_CHECKSUM,
  WRITER_COUNT,
  WRITER_EPOCH,
  WRITER_FIRST_OFFSET,
  WRITER_FIRST_SEQUENCE,
  WRITER_SEQUENCE,
  WRITER_TIMESTAMP,
} from '../../state/writer-rows.ts';
import type { IdLimits } from './id-limits.ts';
import type { IdSharing } from './id-sharing.ts';
import type { PendingIds } from './pending-ids.ts';
import type { PendingRuns } from './pending-runs.ts';

/** The run is stored. */
export const VERDICT_TAKE = 0;
/** The run was stored before: the original receipt is in the checker's fields. */
export const VERDICT_DUPLICATE = 1;
/** The run is refused: code and message are in the checker's fields. */
export const VERDICT_REFUSE = 2;
/** Another run with its id was stored before: that receipt is in the checker's fields. */
export const VERDICT_REPEAT = 3;
/** Like VERDICT_REFUSE, and the fields have the receipt of the last message with the run's id. */
export const VERDICT_REUSED = 4;
/** The run is refused because of some of its parts: their verdicts are in the checker's field. */
export const VERDICT_PARTS = 5;

const CURRENT = 0;
const NO_ORIGINAL = { offset: 0, sequence: 0, earlierStay: null };

/**
 * Decides whether a run is stored, is a duplicate, or is refused. It looks at the applied state and
 * at the runs in flight, and changes neither. The details are in its fields until the next call.
 * This saves an object for each run.
 *
 * It checks the writer, then the id, and then the expected sequence. So a producer's retry is a
 * duplicate, and a repeat gets its receipt although the group's sequence has moved on.
 */
export class RunChecker {
  /** Group number to use; {@link NO_GROUP} for a run without group. */
  group: GroupNumber = NO_GROUP;
  /** True if the entry must add the group. Its number is then the `nextGroup` that was passed. */
  isNew = false;
  /** The group's name as a key for the pending runs. Valid only with {@link isNew}. */
  nameKey = '';
  /** The group's last sequence before the run. Valid only for VERDICT_TAKE. */
  lastSequence = 0;
  /** The original receipt. Valid only for VERDICT_DUPLICATE, and without the time for a repeat. */
  offset = 0;
  sequence = 0;
  timestamp = 0;
  /** The stay that has the original, if the group moved here since. */
  earlierStay: Stay | undefined;
  /** The original is not committed yet. */
  inFlight = false;
  code: ErrorCode = 'INTERNAL';
  message = '';
  /** The group's last sequence; only for SEQUENCE_CONFLICT. */
  currentSequence: number | null = null;
  /** Valid only for VERDICT_PARTS. */
  verdicts: PartVerdict[] = [];

  /**
   * Groups that take no more appends, with the number of commands in flight that end or move them.
   */
  readonly closing: Map<GroupNumber, number> = new Map();
  /** The same for names that may have no number yet: no append may begin such a group. */
  readonly closingNames: Map<string, number> = new Map();
  /** The run's route may belong to a group that ended or sleeps here. It must be removed. */
  isForgotten = false;
  /** See {@link writerOf}. */
  readonly sources: Map<string, number> = new Map();
  readonly #state: PartitionState;
  readonly #pending: PendingRuns;
  readonly #fences: WriterFences;
  readonly #pendingIds: PendingIds;
  readonly #limits: IdLimits;
  readonly #sharing: IdSharing;

  /** `fences`: those proposed and not applied yet. */
  constructor(
    state: PartitionState,
    pending: PendingRuns,
    fences: WriterFences,
    ids: PendingIds,
    limits: IdLimits,
    sharing: IdSharing,
  ) {
    this.#state = state;
    this.#pending = pending;
    this.#fences = fences;
    this.#pendingIds = ids;
    this.#limits = limits;
    this.#sharing = sharing;
  }

  /** Returns one of the VERDICT_ values. `nextGroup` is the number that a new group would get. */
  check(batch: AppendBatch, run: number, nextGroup: GroupNumber): number {
    const start = batch.groupStart[run] as number;
    const end = batch.groupEnd[run] as number;
    this.isNew = false;
    this.isForgotten = false;
    this.lastSequence = 0;
    if (start === end) {
      this.group = NO_GROUP;
      if (batch.producerId === 0) return VERDICT_TAKE;
      return this.refuse(
        'INVALID_REQUEST',
        `producer ${batch.producerId} sent messages without group: only messages with a group can be idempotent, send them with producer 0`,
      );
    }
    const fence = this.#fence(batch.producerId);
    if (batch.producerEpoch < fence) return this.#fenced(batch, fence);
    const { guard } = batch;
    if (guard !== undefined && guard.epoch < this.#fence(guard.producerId))
      return this.refuse(
        'PRODUCER_FENCED',
        `another instance of producer ${guard.producerId}, the request's guard, took over`,
      );
    const routeEpoch = batch.routeEpoch[run] as number;
    let group = this.#state.names.find(batch.body, start, end);
    if (group < 0) {
      this.nameKey = nameKey(batch.body, start, end);
      group = this.#pending.name(this.nameKey) ?? NO_GROUP;
    }
    if (group < 0) return this.#checkNew(batch, run, routeEpoch, nextGroup);
    this.group = group;
    if (this.closing.has(group)) return this.#stale(routeEpoch, 'the group ends, moves or goes to sleep');
    const newest = this.#pending.newest(group);
    const current = newest >= 0 ? this.#pending.routeEpoch(newest) : this.#state.records.routeEpoch(group);
    if (routeEpoch !== current) {
      if (routeEpoch < current) return this.#stale(routeEpoch, `the group has epoch ${current} here`);
      return this.#checkFirst(batch, run);
    }
    this.lastSequence =
      newest >= 0 ? this.#pending.lastSequence(newest) : this.#state.records.lastSequence(group);
    const verdict = batch.producerId === 0 ? VERDICT_TAKE : this.#checkWriter(batch, run, newest, routeEpoch);
    if (verdict !== VERDICT_TAKE) return verdict;
    const parts = batch.parts?.[run];
    if (parts) return this.#checkParts(batch, run, parts, routeEpoch);
    const original = hasId(batch.ids, run) ? this.#findId(batch.ids, run, routeEpoch) : null;
    return original === null ? this.#checkUnseen(batch, run) : this.#checkRepeat(batch, run, original);
  }

  #checkNew(batch: AppendBatch, run: number, routeEpoch: number, nextGroup: GroupNumber): number {
    const { former, highestForgotten, sleep } = this.#state;
    const hasMoved = former.size > 0 && routeEpoch <= lastFormerEpoch(this.#state, this.nameKey);
    // A replica that was behind may have brought this route back. Meta keeps it during a move.
    this.isForgotten = hasMoved && sleep.hasBegun;
    if (hasMoved || this.closingNames.has(this.nameKey)) return this.#stale(routeEpoch, 'the group moved');
    this.isForgotten = routeEpoch <= highestForgotten;
    if (this.isForgotten)
      return this.#stale(routeEpoch, `groups up to epoch ${highestForgotten} were forgotten here`);
    this.group = nextGroup;
    this.isNew = true;
    return this.#checkFirst(batch, run);
  }

  /** Checks the first run of a route epoch. */
  #checkFirst(batch: AppendBatch, run: number): number {
    const verdict = this.#checkUnknownWriter(batch, run, 0);
    if (verdict === VERDICT_REFUSE) return verdict;
    const parts = batch.parts?.[run];
    return parts ? this.#checkParts(batch, run, parts, null) : this.#checkUnseen(batch, run);
  }

  /**
   * Checks all parts, so that the producer needs only one more attempt. `routeEpoch` is null for
   * the first run of an epoch, which repeats nothing.
   */
  #checkParts(batch: AppendBatch, run: number, parts: RunParts, routeEpoch: number | null): number {
    const { count, ids } = parts;
    if (hasEqualIds(ids))
      return this.refuse('INVALID_REQUEST', 'two parts of a run have the same id; send them in two runs');
    const ofRun = this.#checkExpectation(batch, run);
    this.verdicts = [];
    const newIdsMax = this.#sharing.newIdsMax(this.group);
    let newIds = 0;
    for (let part = 0, first = 0; part < count.length; first += count[part++] as number) {
      if (!hasId(ids, part)) continue;
      const original = routeEpoch === null ? null : this.#findId(ids, part, routeEpoch);
      if (original === null && ofRun !== VERDICT_TAKE) continue;
      if (original === null && newIds === newIdsMax)
        return this.refuse(
          'BATCH_TOO_LARGE',
          'space for ids is short; send the parts of this run one by one',
        );
      const verdict = original ? this.#checkRepeat(parts, part, original) : this.#checkRoomForId(newIds);
      if (verdict === VERDICT_TAKE) newIds++;
      else this.#noteVerdict(verdict, run, first, count[part] as number);
    }
    return this.verdicts.length > 0 ? VERDICT_PARTS : ofRun;
  }

  #noteVerdict(verdict: number, run: number, first: number, count: number): void {
    const refusal = verdict === VERDICT_REPEAT ? null : { code: this.code, message: this.message };
    const { offset, sequence, earlierStay = null } = verdict === VERDICT_REFUSE ? NO_ORIGINAL : this;
    this.verdicts.push({ run, first, count, refusal, offset, sequence, earlierStay });
  }

  /** The row of the group's run with the same id, in flight or applied. */
  #findId(ids: Int32Array, run: number, routeEpoch: number): IdRow | null {
    const { ids: applied, records } = this.#state;
    const pending = this.#pendingIds.find(this.group, ids, run);
    this.inFlight = pending !== null;
    if (pending !== null) return pending;
    const row = applied.find(this.group, ids, run * RUN_ID_WORDS);
    // A run in flight has begun a new epoch, and the ids of the old one go with its sequences.
    return row !== null && records.routeEpoch(this.group) === routeEpoch ? row : null;
  }

  /** `sends` are the runs of a batch, or the parts of a run. */
  #checkRepeat(sends: AppendBatch | RunParts, at: number, original: IdRow): number {
    const last = lastSequenceIn(original);
    this.offset = lastOffsetIn(original);
    this.sequence = last;
    this.earlierStay =
      last === 0 || this.inFlight ? undefined : this.#state.records.earlierStay(this.group, last);
    if (original.rows[original.at + ID_CHECKSUM] !== sends.ids?.[at * RUN_ID_WORDS + ID_CHECKSUM]) {
      const message = `an earlier send to this group has the same id, but other values or timers (its last sequence is ${last}). ${REUSED_ID_ADVICE}`;
      this.refuse('ID_REUSED', message);
      return VERDICT_REUSED;
    }
    // Placeholders have no offset and no sequence.
    const before = last === 0 ? 0 : (sends.count[at] as number) - 1;
    this.offset -= before;
    this.sequence -= before;
    return VERDICT_REPEAT;
  }

  /** Checks a run that repeats no other. */
  #checkUnseen(batch: AppendBatch, run: number): number {
    const verdict = this.#checkExpectation(batch, run);
    return verdict === VERDICT_TAKE && hasId(batch.ids, run) ? this.#checkRoomForId(0) : verdict;
  }

  /** `earlier`: the new ids in the earlier parts of the run. */
  #checkRoomForId(earlier: number): number {
    const { groupIdsMax } = this.#limits;
    const { ids } = this.#state;
    const size = ids.size + this.#pendingIds.size + earlier;
    // Moves have a limit of their own, so they take nothing from the other groups.
    const refusal = this.#limits.partitionRefusal(size - ids.movedSize);
    if (refusal !== null) return this.refuse('TOO_MANY_IDS', refusal);
    if (size < groupIdsMax) return VERDICT_TAKE;
    const pending = earlier + this.#pendingIds.countOf(this.group);
    if (ids.countOf(this.group) + pending < groupIdsMax || this.#limits.mayExceed(this.group, pending))
      return VERDICT_TAKE;
    return this.refuse('TOO_MANY_IDS', this.#limits.groupRefusal(this.group));
  }

  /**
   * Compare-and-append: if several writers expect the same sequence, only the first one succeeds.
   */
  #checkExpectation(batch: AppendBatch, run: number): number {
    const expected = batch.expectedSequence?.[run] ?? 0;
    const next = this.lastSequence + 1;
    if (expected === 0 || expected === next) return VERDICT_TAKE;
    const message = `the group's last sequence is ${this.lastSequence}, the run expects ${expected - 1}: read what came between and decide again`;
    this.refuse('SEQUENCE_CONFLICT', message);
    this.currentSequence = this.lastSequence;
    return VERDICT_REFUSE;
  }

  #fence(producer: number): number {
    if (producer === 0) return 0;
    return Math.max(this.#state.fences.epoch(producer), this.#fences.epoch(producer));
  }

  #checkWriter(batch: AppendBatch, run: number, newest: number, routeEpoch: number): number {
    const producer = batch.producerId;
    const pending = this.#pending;
    const id = newest < 0 ? -1 : pending.ofProducer(newest, producer);
    if (id >= 0) {
      this.inFlight = true;
      this.earlierStay = undefined;
      this.offset = pending.firstOffset(id);
      this.sequence = pending.lastSequence(id) - pending.runLength(id) + 1;
      this.timestamp = pending.timestamp(id);
      return this.#checkLastRun(
        batch,
        run,
        pending.epoch(id),
        pending.sequence(id),
        pending.runLength(id),
        pending.checksum(id),
      );
    }
    const records = this.#state.records;
    // The group has no record yet, or its record is from an older epoch. So it has no writer of
    // this epoch.
    if (!this.#state.names.has(this.group) || records.routeEpoch(this.group) !== routeEpoch) {
      return this.#checkUnknownWriter(batch, run, 0);
    }
    const place = records.writer(this.group, producer);
    if (place === null) {
      const displaced = records.displacedProducer(this.group, batch.isAlwaysFenced);
      return this.#checkUnknownWriter(batch, run, displaced);
    }
    const { rows, at } = place;
    this.inFlight = false;
    this.offset = rows[at + WRITER_FIRST_OFFSET] as number;
    this.sequence = rows[at + WRITER_FIRST_SEQUENCE] as number;
    this.timestamp = rows[at + WRITER_TIMESTAMP] as number;
    this.earlierStay = records.earlierStay(this.group, this.sequence);
    return this.#checkLastRun(
      batch,
      run,
      rows[at + WRITER_EPOCH] as number,
      rows[at + WRITER_SEQUENCE] as number,
      rows[at + WRITER_COUNT] as number,
      rows[at + WRITER_CHECKSUM] as number,
    );
  }

  /** Compares a run with its writer's last one. */
  #checkLastRun(
    batch: AppendBatch,
    run: number,
    epoch: number,
    first: number,
    count: number,
    checksum: number,
  ): number {
    const sequence = batch.producerSequence[run] as number;
    const order = Math.sign(batch.producerEpoch - epoch);
    if (order < CURRENT) {
      return this.#fenced(batch, epoch);
    }
    // A newer instance of a named producer continues after the last run of the previous instance.
    const expected = first + count;
    if (sequence === expected) return VERDICT_TAKE;
    if (sequence > expected) {
      return this.refuse(
        'SEQUENCE_GAP',
        `producer ${batch.producerId} sent sequence ${sequence}, expected ${expected}: send the missing messages first`,
      );
    }
    const same =
      order === CURRENT &&
      sequence === first &&
      batch.count[run] === count &&
      batch.checksum[run] === checksum;
    if (same) return VERDICT_DUPLICATE;
    return this.refuse(
      'WRITER_UNKNOWN',
      `producer ${batch.producerId} sent sequence ${sequence} (${batch.count[run]} messages), which does not exactly repeat its last run here, sequence ${first} (${count} messages): ` +
        'the messages may have been stored before, and are not stored now',
    );
  }

  /**
   * Checks a writer without a row. A new writer begins at sequence 1. Any other sequence may be a
   * retry of a run that the group has forgotten.
   */
  #checkUnknownWriter(batch: AppendBatch, run: number, displaced: number): number {
    const producer = batch.producerId;
    const sequence = batch.producerSequence[run] as number;
    if (producer === 0 || (sequence === 1 && producer > displaced)) return VERDICT_TAKE;
    return this.refuse(
      'WRITER_UNKNOWN',
      `producer ${producer} (epoch ${batch.producerEpoch}) is not known to the group and sent sequence ${sequence}: a new writer begins at 1` +
        (displaced > 0 ? `, and writers up to producer ${displaced} were displaced by later ones` : '') +
        '; continue with a new producer id',
    );
  }

  #stale(routeEpoch: number, why: string): number {
    return this.refuse(
      'STALE_ROUTE',
      `the route's epoch ${routeEpoch} is not valid: ${why}; look the route up again`,
    );
  }

  #fenced(batch: AppendBatch, epoch: number): number {
    return this.refuse(
      'PRODUCER_FENCED',
      `producer ${batch.producerId} has epoch ${epoch} here, the request's is ${batch.producerEpoch}: another instance took over`,
    );
  }

  /** Checks a run from an outbox against its group's mark, after {@link check} has accepted it. */
  checkMark(batch: AppendBatch, { source, first }: ForwardedRuns, run: number): number {
    const name = batch.body.subarray(batch.groupStart[run], batch.groupEnd[run]);
    const id = this.#pending.ofProducer(this.#pending.newest(this.group), this.writerOf(source));
    const mark = id >= 0 ? this.#pending.sequence(id) : this.#state.steps.marks.of(source, this.group, name);
    if ((first[run] as number) > mark) return VERDICT_TAKE;
    this.refuse('SEQUENCE_CONFLICT', 'already stored');
    this.currentSequence = mark;
    return VERDICT_REFUSE;
  }

  /** A source's runs in flight have this negative producer id, and their mark as the sequence. */
  writerOf(source: string): number {
    if (!this.sources.has(source)) this.sources.set(source, -1 - this.sources.size);
    return this.sources.get(source) as number;
  }

  refuse(code: ErrorCode, message: string): number {
    this.code = code;
    this.message = message;
    this.currentSequence = null;
    return VERDICT_REFUSE;
  }
}
