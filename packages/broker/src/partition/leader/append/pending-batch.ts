import type { ErrorCode } from '@seriatim/protocol';
import {
  type AppendAnswer,
  type AppendBatch,
  type AppendReceipt,
  type CancellingRun,
  type PartVerdict,
  RUN_DUPLICATE,
  RUN_REFUSED,
  RUN_REPEAT,
  RUN_STORED,
  RUN_UNKNOWN,
  type RunError,
  type StoredElsewhere,
} from '../../../contracts/cluster.ts';
import { timerBytes } from '../../state/timers/timer-list.ts';

/**
 * Added to the status of a duplicate or repeat whose original is not committed yet. It is taken
 * away before the answer is sent.
 */
const IN_FLIGHT = 8;
/** Memory that a batch needs besides its body, bytes: a fixed part, and a part per run. */
const BATCH_BYTES = 256;
const RUN_BYTES = 64;

/** Outcomes of what a batch depends on, from best to worst. This one: it is confirmed. */
export const OUTCOME_CONFIRMED = 0;
/** Certainly never applied. */
export const OUTCOME_VOID = 1;
/** Applied or not: this node can't tell. */
export const OUTCOME_UNKNOWN = 2;

/** An answer for a whole batch. */
export function appendRefusal(code: ErrorCode, message: string, notApplied = true): AppendAnswer {
  return { type: 'refusal', code, message, notApplied };
}

/**
 * One batch from its arrival to its answer. It collects the result of each run and builds the
 * answer.
 */
export class PendingBatch {
  readonly batch: AppendBatch;
  /** Monotonic milliseconds. */
  readonly deadline: number;
  /** About what it adds to an entry. */
  readonly bytes: number;
  readonly charge: number;
  /** True if a full backlog does not stop it: the leader's own timers, or a batch checked before. */
  passesBacklog = false;
  answered = false;
  /** True once the batch is part of a proposal. Until it is answered, its outcome is unknown. */
  proposed = false;
  /** Number of outcomes that the answer still waits for, see {@link settle}. */
  waits = 0;
  timestamp = 0;
  stored = 0;
  /** These two count the repeats too. */
  duplicates = 0;
  duplicatesInFlight = 0;
  refused = 0;
  #status: number[] = [];
  #offsets: number[] = [];
  #sequences: number[] = [];
  #errors: RunError[] = [];
  #elsewhere: StoredElsewhere[] = [];
  #cancels: CancellingRun[] | null = null;
  #verdicts: PartVerdict[] | null = null;
  #outcome = OUTCOME_CONFIRMED;
  readonly #answer: (answer: AppendAnswer) => void;

  constructor(batch: AppendBatch, deadline: number, answer: (answer: AppendAnswer) => void) {
    this.batch = batch;
    this.deadline = deadline;
    const ofTimers = batch.timers?.reduce((sum, run) => sum + timerBytes(run?.changes ?? []), 0) ?? 0;
    const ofParts = batch.parts?.reduce((sum, run) => sum + (run?.ids.byteLength ?? 0), 0) ?? 0;
    this.bytes = batch.body.length + ofTimers + ofParts;
    this.charge = BATCH_BYTES + RUN_BYTES * batch.runs + this.bytes;
    this.#answer = answer;
  }

  /** Clears the results. Call it before each attempt to plan the batch. */
  begin(timestamp: number): void {
    this.timestamp = timestamp;
    this.stored = 0;
    this.duplicates = 0;
    this.duplicatesInFlight = 0;
    this.refused = 0;
    this.waits = 0;
    this.#status = [];
    this.#offsets = [];
    this.#sequences = [];
    this.#errors = [];
    this.#elsewhere = [];
    this.#cancels = null;
    this.#verdicts = null;
  }

  /** Call it before {@link store} for the same run. */
  noteCancels(cancelled: readonly boolean[]): void {
    this.#cancels ??= [];
    this.#cancels.push({ run: this.#status.length, cancelled });
  }

  store(offset: number, sequence: number): void {
    this.stored++;
    this.#status.push(RUN_STORED);
    this.#offsets.push(offset);
    this.#sequences.push(sequence);
  }

  /** Call it before the result of the same run, if another partition has the original. */
  noteElsewhere(partition: number, routeEpoch: number): void {
    this.#elsewhere.push({ run: this.#status.length, partition, routeEpoch });
  }

  /** `status` is RUN_DUPLICATE or RUN_REPEAT. */
  duplicate(status: number, offset: number, sequence: number, inFlight: boolean): void {
    this.duplicates++;
    if (inFlight) this.duplicatesInFlight++;
    this.#status.push(inFlight ? status + IN_FLIGHT : status);
    this.#offsets.push(offset);
    this.#sequences.push(sequence);
  }

  refuse(code: ErrorCode, message: string, currentSequence?: number): void {
    this.#errors.push({ run: this.#status.length, code, message, currentSequence });
    this.#addRefused();
  }

  /** Like any refusal, the verdicts count only when the entries in flight are committed. */
  refuseParts(verdicts: readonly PartVerdict[]): void {
    this.#verdicts ??= [];
    this.#verdicts.push(...verdicts);
    this.#addRefused();
  }

  #addRefused(): void {
    this.refused++;
    this.#status.push(RUN_REFUSED);
    this.#offsets.push(0);
    this.#sequences.push(0);
  }

  /** The row names the last message of the first run with the id. */
  refuseReused(message: string, offset: number, sequence: number): void {
    const run = this.#status.length;
    this.refuse('ID_REUSED', message);
    this.#offsets[run] = offset;
    this.#sequences[run] = sequence;
  }

  /**
   * Takes one outcome that the batch waits for. After the last one, the worst outcome decides the
   * answer.
   */
  settle(outcome: number): void {
    if (outcome > this.#outcome) this.#outcome = outcome;
    this.waits--;
    if (this.waits > 0 || this.answered) return;
    this.answer(this.#outcome === OUTCOME_CONFIRMED ? this.#receipt() : this.#failure(this.#outcome));
  }

  /** Answers early, because the deadline passed or the partition closes. */
  giveUp(code: ErrorCode, message: string): void {
    const touched = this.stored + this.duplicates > 0;
    if (this.proposed && touched) this.answer(appendRefusal('NOT_COMMITTED', message, false));
    else this.answer(appendRefusal(code, message, !touched));
  }

  answer(answer: AppendAnswer): void {
    if (this.answered) return;
    this.answered = true;
    this.#answer(answer);
  }

  #receipt(): AppendAnswer {
    // The long text of a full backlog would otherwise travel once for each run.
    const [first] = this.#errors;
    const isFull = first?.code === 'BACKLOG_FULL' || first?.code === 'DISK_FULL';
    if (
      isFull &&
      this.#errors.length === this.batch.runs &&
      this.#errors.every(({ code }) => code === first.code)
    )
      return appendRefusal(first.code, first.message);
    if (this.duplicatesInFlight > 0) this.#status = this.#status.map((status) => status % IN_FLIGHT);
    const rows = this.#rows(this.#errors);
    const receipt = this.#verdicts === null ? rows : { ...rows, verdicts: this.#verdicts };
    return this.#cancels === null ? receipt : { ...receipt, cancels: this.#cancels };
  }

  /**
   * Builds the answer after leadership was lost. Duplicates of committed runs are still valid. So a
   * batch with duplicates gets one result per run.
   */
  #failure(outcome: number): AppendAnswer {
    const unknown = outcome === OUTCOME_UNKNOWN && this.stored > 0;
    const code: ErrorCode = unknown ? 'NOT_COMMITTED' : 'NOT_LEADER';
    const message = unknown
      ? 'leadership was lost before the entry was known to be committed; send the same messages again'
      : 'leadership was lost and the entry was not stored; send the messages to the new leader';
    if (this.duplicates === 0) return appendRefusal(code, message, !unknown);
    const errors: RunError[] = [];
    for (let run = 0; run < this.#status.length; run++) {
      const status = this.#status[run] as number;
      if (status === RUN_DUPLICATE || status === RUN_REPEAT) continue;
      const rowUnknown = status >= IN_FLIGHT || (status === RUN_STORED && unknown);
      this.#status[run] = rowUnknown ? RUN_UNKNOWN : RUN_REFUSED;
      this.#offsets[run] = 0;
      this.#sequences[run] = 0;
      const code = rowUnknown ? 'NOT_COMMITTED' : 'NOT_LEADER';
      errors.push({ run, code, message });
    }
    return this.#rows(errors);
  }

  #rows(errors: AppendReceipt['errors']): AppendReceipt {
    const rows = { status: this.#status, firstOffset: this.#offsets, firstSequence: this.#sequences };
    const receipt = { type: 'receipt', timestamp: this.timestamp, ...rows, errors } as const;
    return this.#elsewhere.length === 0 ? receipt : { ...receipt, elsewhere: this.#elsewhere };
  }
}
