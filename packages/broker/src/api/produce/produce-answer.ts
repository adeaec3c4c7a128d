/** Merges what the partitions answered into one response with a row for each message. */
import {
  CANCEL_RESULT_CANCELLED,
  CANCEL_RESULT_NOT_PENDING,
  CANCEL_RESULT_UNKNOWN,
  ERRORS,
  type ErrorCode,
  encodeOrderedProduceResponse,
  type FirstReceipt,
  MESSAGE_STATUS_DUPLICATE,
  MESSAGE_STATUS_NOT_APPLIED,
  MESSAGE_STATUS_REPEAT,
  MESSAGE_STATUS_STORED,
  MESSAGE_STATUS_UNKNOWN,
  NO_PARTITION,
  type PartitionError,
  type PartitionResponse,
  RefusalError,
} from '@seriatim/protocol';
import {
  type AppendReceipt,
  type CancellingRun,
  type PartVerdict,
  RUN_DUPLICATE,
  RUN_REFUSED,
  RUN_REPEAT,
  RUN_STORED,
  type StoredElsewhere,
} from '../../contracts/cluster.ts';
import type { WantedChange } from '../../contracts/timers.ts';
import type { Appended } from '../../partition-calls/partition-appender.ts';
import type { PlannedBatch } from './batch-builder.ts';
import type { ProbeMiss } from './late-retries.ts';
import type { RequestRuns } from './request-runs.ts';

/** The status of a message, by that of a run which has a receipt. */
const STORED_STATUSES: Readonly<Record<number, number>> = {
  [RUN_STORED]: MESSAGE_STATUS_STORED,
  [RUN_DUPLICATE]: MESSAGE_STATUS_DUPLICATE,
  [RUN_REPEAT]: MESSAGE_STATUS_REPEAT,
};

/**
 * A status has the first receipt of only one run, and clients send the other runs again. A larger
 * request gets no receipt, because it would come back once for each run.
 */
const NAMED_AMONG_RUNS_MAX = 64;

interface OpenError extends PartitionError {
  readonly code: ErrorCode;
  readonly messageIndexes: number[];
  /** The first run that has this error. */
  readonly run: number;
}

/** Collects answers as they come; {@link ProduceAnswer.encode} at the end. */
export class ProduceAnswer {
  readonly #runs: RequestRuns;
  readonly #leaderAddress: (node: number) => string;
  /** By partition. `baseOffset` is infinite while no message has an offset. */
  readonly #responses = new Map<number, PartitionResponse>();
  readonly #errors = new Map<string, OpenError>();
  readonly #statuses: Uint8Array;
  readonly #partitions: Uint32Array;
  readonly #offsets: Float64Array;
  readonly #sequences: Float64Array;
  readonly #routeEpochs: Float64Array;
  /** The CancelResult of each cancel that has one. */
  #cancelResults: Map<WantedChange, number> | null = null;
  #successful = 0;
  /** A status has no room for the verdicts of parts. */
  #hasVerdicts = false;

  constructor(messages: number, runs: RequestRuns, leaderAddress: (node: number) => string) {
    this.#runs = runs;
    this.#leaderAddress = leaderAddress;
    this.#statuses = new Uint8Array(messages).fill(MESSAGE_STATUS_NOT_APPLIED);
    this.#partitions = new Uint32Array(messages).fill(NO_PARTITION);
    this.#offsets = new Float64Array(messages);
    this.#sequences = new Float64Array(messages);
    this.#routeEpochs = new Float64Array(messages);
  }

  /** Adds the answer to one partition's batch. `probes` are the runs that this node made probes. */
  add(planned: PlannedBatch, { answer, leader }: Appended, probes?: ReadonlyMap<number, ProbeMiss>): void {
    const partition = planned.partition.partition;
    for (const run of planned.runs) this.#partitionOf(run, partition);
    if (answer.type === 'refusal') {
      const { code, message, notApplied } = answer;
      for (const run of planned.runs)
        this.#fail(run, this.#error(run, partition, code, message, notApplied, leader));
      return;
    }
    this.#addReceipt(planned, answer, leader, probes);
    if (answer.cancels !== undefined) this.#addCancels(planned, answer.cancels);
    for (const verdict of answer.verdicts ?? []) this.#addVerdict(planned, verdict, leader);
  }

  /** Adds runs that got no route, and why. */
  unrouted(runs: readonly number[], error: unknown): void {
    const refusal =
      error instanceof RefusalError ? error : new RefusalError('INTERNAL', String(error), { cause: error });
    for (const run of runs)
      this.#fail(run, this.#error(run, NO_PARTITION, refusal.code, refusal.message, true, 0));
  }

  /** True if a run was sent to a partition that does not take its group any more. */
  get hasStaleRoute(): boolean {
    return [...this.#errors.values()].some(({ code }) => code === 'STALE_ROUTE');
  }

  /**
   * Encodes the response. Throws if no message was stored, and all errors have the same code and
   * outcome. The thrown error has the text of the first one and counts the others. `unfitReason`
   * is null unless this node is unfit. `timers` are the changes of the request.
   */
  encode(unfitReason: string | null, timers: readonly WantedChange[] = []): Buffer {
    const errors = [...this.#errors.values()];
    const mayThrow = this.#successful === 0 && !this.#hasVerdicts;
    if (mayThrow && unfitReason !== null) throwIfAllRetryable(errors, unfitReason);
    if (mayThrow) throwIfAlike(errors, this.#runs);
    if (this.#hasVerdicts) for (const { messageIndexes } of errors) messageIndexes.sort((a, b) => a - b);
    const results = this.#cancelResults;
    return encodeOrderedProduceResponse({
      partitionResponses: [...this.#responses.values()].map((one) =>
        Number.isFinite(one.baseOffset) ? one : { ...one, baseOffset: 0 },
      ),
      partitionErrors: errors,
      totalMessages: this.#statuses.length,
      successfulMessages: this.#successful,
      statuses: this.#statuses,
      partitions: this.#partitions,
      offsets: this.#offsets,
      sequences: this.#sequences,
      routeEpochs: this.#routeEpochs,
      cancelResults: results === null ? [] : timers.map((one) => results.get(one) ?? CANCEL_RESULT_UNKNOWN),
    });
  }

  #addCancels({ batch }: PlannedBatch, cancels: readonly CancellingRun[]): void {
    this.#cancelResults ??= new Map();
    for (const { run, cancelled } of cancels) {
      for (const [at, change] of batch.timers?.[run]?.changes.entries() ?? []) {
        const result = cancelled[at] ? CANCEL_RESULT_CANCELLED : CANCEL_RESULT_NOT_PENDING;
        if (change.cancel) this.#cancelResults.set(change, result);
      }
    }
  }

  #addReceipt(
    planned: PlannedBatch,
    receipt: AppendReceipt,
    leader: number,
    probes: ReadonlyMap<number, ProbeMiss> | undefined,
  ): void {
    const partition = planned.partition.partition;
    const { start, order } = this.#runs;
    const elsewhere = receipt.elsewhere && new Map(receipt.elsewhere.map((one) => [one.run, one]));
    let messages = 0;
    let baseOffset = Number.POSITIVE_INFINITY;
    planned.runs.forEach((run, row) => {
      const status = STORED_STATUSES[receipt.status[row] ?? RUN_REFUSED];
      if (status === undefined) return;
      const earlier = elsewhere?.get(row);
      if (earlier !== undefined) this.#partitionOf(run, earlier.partition);
      const routeEpoch = (earlier === undefined ? planned.batch.routeEpoch[row] : earlier.routeEpoch) ?? 0;
      const first = start[run] ?? 0;
      const end = start[run + 1] ?? 0;
      const offset = receipt.firstOffset[row] ?? 0;
      const sequence = receipt.firstSequence[row] ?? 0;
      for (let at = first; at < end; at++) {
        const message = order[at] ?? 0;
        this.#statuses[message] = status;
        // Placeholders have no offset and no sequence.
        if (sequence === 0) continue;
        this.#offsets[message] = offset + at - first;
        this.#sequences[message] = sequence + at - first;
        this.#routeEpochs[message] = routeEpoch;
      }
      this.#successful += end - first;
      if (earlier !== undefined) return;
      messages += end - first;
      if (sequence > 0) baseOffset = Math.min(baseOffset, offset);
    });
    for (const error of receipt.errors) {
      const run = planned.runs[error.run];
      if (run === undefined) continue;
      const notApplied = receipt.status[error.run] === RUN_REFUSED;
      const miss = error.code === 'SEQUENCE_CONFLICT' ? probes?.get(run) : undefined;
      const { code, message, currentSequence } = miss === undefined ? error : { ...miss, currentSequence: 0 };
      const first =
        code === 'ID_REUSED' ? firstReceiptOf(planned, receipt, error.run, elsewhere?.get(error.run)) : null;
      this.#fail(run, this.#error(run, partition, code, message, notApplied, leader, currentSequence, first));
    }
    if (messages === 0) return;
    const before = this.#responses.get(partition);
    messages += before?.messages ?? 0;
    baseOffset = Math.min(baseOffset, before?.baseOffset ?? baseOffset);
    this.#responses.set(partition, {
      partition,
      messages,
      baseOffset,
      timestampMs: receipt.timestamp,
      leader,
    });
  }

  /** A request with parts gives its runs, so its messages are in the order of the runs. */
  #addVerdict(planned: PlannedBatch, verdict: PartVerdict, leader: number): void {
    const { count, refusal, offset, sequence } = verdict;
    const run = planned.runs[verdict.run] as number;
    const first = (this.#runs.start[run] as number) + verdict.first;
    const here = planned.partition.partition;
    const partition = verdict.earlierStay?.partition ?? here;
    const routeEpoch = verdict.earlierStay?.routeEpoch ?? (planned.batch.routeEpoch[verdict.run] as number);
    this.#hasVerdicts = true;
    if (refusal !== null) {
      const receipt = sequence === 0 ? null : { partition, offset, sequence, routeEpoch };
      const error = this.#error(run, here, refusal.code, refusal.message, true, leader, 0, receipt);
      for (let at = 0; at < count; at++) error.messageIndexes.push(first + at);
      return;
    }
    this.#successful += count;
    for (let at = 0; at < count; at++) {
      this.#statuses[first + at] = MESSAGE_STATUS_REPEAT;
      this.#partitions[first + at] = partition;
      this.#offsets[first + at] = offset + at;
      this.#sequences[first + at] = sequence + at;
      this.#routeEpochs[first + at] = routeEpoch;
    }
  }

  #partitionOf(run: number, partition: number): void {
    const end = this.#runs.start[run + 1] ?? 0;
    for (let at = this.#runs.start[run] ?? 0; at < end; at++) {
      this.#partitions[this.#runs.order[at] ?? 0] = partition;
    }
  }

  /** Finds or adds an error. One with a first receipt is never shared. */
  #error(
    run: number,
    partition: number,
    code: ErrorCode,
    message: string,
    notApplied: boolean,
    leader: number,
    currentSequence = 0,
    firstReceipt: FirstReceipt | null = null,
  ): OpenError {
    const key =
      firstReceipt === null ? `${partition} ${code} ${notApplied} ${message}` : `${this.#errors.size}`;
    let error = this.#errors.get(key);
    if (error === undefined) {
      const leaderAddress = this.#leaderAddress(leader);
      const rest = { messageIndexes: [], leaderAddress, currentSequence, retryable: ERRORS[code].retryable };
      error = { partition, code, message, notApplied, firstReceipt, run, ...rest };
      this.#errors.set(key, error);
    }
    return error;
  }

  #fail(run: number, error: OpenError): void {
    const end = this.#runs.start[run + 1] ?? 0;
    for (let at = this.#runs.start[run] ?? 0; at < end; at++) {
      const index = this.#runs.order[at] ?? 0;
      this.#statuses[index] = error.notApplied ? MESSAGE_STATUS_NOT_APPLIED : MESSAGE_STATUS_UNKNOWN;
      error.messageIndexes.push(index);
    }
  }
}

function firstReceiptOf(
  { batch, partition }: PlannedBatch,
  { firstOffset, firstSequence }: AppendReceipt,
  row: number,
  earlier: StoredElsewhere | undefined,
): FirstReceipt | null {
  const sequence = firstSequence[row] ?? 0;
  if (sequence === 0) return null;
  const stay = earlier ?? { partition: partition.partition, routeEpoch: batch.routeEpoch[row] };
  return {
    partition: stay.partition,
    offset: firstOffset[row] ?? 0,
    sequence,
    routeEpoch: stay.routeEpoch ?? 0,
  };
}

/**
 * Refuses the whole request if another node may store all of it, whatever the codes are. The
 * TypeScript SDK changes its node only after such a refusal.
 */
function throwIfAllRetryable(errors: readonly OpenError[], unfitReason: string): void {
  const [first] = errors;
  if (first === undefined) return;
  if (errors.some(({ code, notApplied }) => !ERRORS[code].retryable || notApplied !== first.notApplied))
    return;
  const message = first.message.includes(unfitReason) ? first.message : `${first.message}: ${unfitReason}`;
  throw new RefusalError(first.code, message, { outcome: first.notApplied ? 'not-applied' : 'unknown' });
}

function throwIfAlike(errors: readonly OpenError[], runs: RequestRuns): void {
  const [first] = errors;
  if (first === undefined) return;
  // Answer a conflict with a response. A status has no room for the group's current sequence.
  if (errors.some(({ code }) => code === 'SEQUENCE_CONFLICT')) return;
  if (errors.some(({ code, notApplied }) => code !== first.code || notApplied !== first.notApplied)) return;
  const namesRun = runs.count > 1 && runs.count <= NAMED_AMONG_RUNS_MAX && first.notApplied;
  const firstReceipt = (runs.count === 1 || namesRun ? first.firstReceipt : null) ?? undefined;
  const others = errors.length === 1 ? '' : ` (and ${errors.length - 1} more errors)`;
  // The text of BACKLOG_FULL names its partition.
  const where =
    first.partition === NO_PARTITION || first.code === 'BACKLOG_FULL' ? '' : `partition ${first.partition}: `;
  throw new RefusalError(first.code, `${where}${first.message}${others}`, {
    outcome: first.notApplied ? 'not-applied' : 'unknown',
    leaderAddress: first.leaderAddress === '' ? undefined : first.leaderAddress,
    firstReceipt,
    refusedRun: firstReceipt && namesRun ? first.run : undefined,
  });
}
