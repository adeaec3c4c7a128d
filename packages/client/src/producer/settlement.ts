import {
  CANCEL_RESULT_CANCELLED,
  CANCEL_RESULT_NOT_PENDING,
  MESSAGE_STATUS_REPEAT,
  NO_PARTITION,
  type OrderedProduceResponse,
  type PartitionError,
  RefusalError,
} from '@seriatim/protocol';
import type { ClusterConnection } from '../connection/cluster-connection.ts';
import { UnreachableError } from '../contracts/error.ts';
import { copyOf, type Run, type RunRefusal, segmentsOf } from './lane.ts';
import { abandonLane, dropRun, returnRun, verdictOf } from './lane-failure.ts';
import { PartSettlement } from './part-settlement.ts';
import type { ProducerLanes } from './producer-lanes.ts';
import type { BuiltRequest } from './request-builder.ts';
import { countLosses, FUTILE_ATTEMPTS_MAX } from './request-exchange.ts';
import { report, type Segment } from './segment-queue.ts';
import { isStored, verdictsIn } from './shared-run.ts';

/** Refusals that concern the caller, not a message. */
const ACCESS_CODES: ReadonlySet<string> = new Set(['UNAUTHENTICATED', 'PERMISSION_DENIED']);

const NO_REASON: RunRefusal = {
  code: 'INTERNAL',
  message: 'the answer gives no reason',
  notApplied: false,
};

/**
 * Applies the answer of a request to its runs. Each run is stored, fails, or can be sent again.
 *
 * A run stays in flight until its part of the answer is applied. The events of an earlier run may
 * make the user give up calls, and until then the outcome of this run is unknown.
 */
export class Settlement {
  readonly #cluster: ClusterConnection;
  readonly #lanes: ProducerLanes;
  readonly #parts: PartSettlement;
  readonly #idempotent: boolean;

  constructor(cluster: ClusterConnection, lanes: ProducerLanes, idempotent: boolean) {
    this.#cluster = cluster;
    this.#lanes = lanes;
    this.#parts = new PartSettlement(lanes, cluster.clock);
    this.#idempotent = idempotent;
  }

  settle(request: BuiltRequest, answer: OrderedProduceResponse | RefusalError): void {
    if (answer instanceof RefusalError) this.#failed(request, answer);
    else this.#answered(request, answer);
    for (const { lane } of request.runs) this.#lanes.ready(lane);
  }

  #answered(request: BuiltRequest, response: OrderedProduceResponse): void {
    const { topic, queues, runs } = request;
    const { view } = this.#cluster;
    for (const { partition, leader } of response.partitionResponses) {
      view.learnLeader(topic.name, partition, leader);
      topic.queue(partition).succeeded();
    }
    if (response.partitionErrors.length === 0) for (const queue of queues) queue.succeeded();
    const errors = errorsByMessage(response.partitionErrors);
    if (response.cancelResults.length > 0) noteCancels(runs, response.cancelResults);
    let first = 0;
    for (const run of runs) {
      run.inFlight = false;
      run.futileAttempts = 0;
      const status = response.statuses[first];
      const error = errors.get(first);
      const { count } = run;
      const verdicts = run.parts === null ? null : verdictsIn(run, response, errors, first);
      if (verdicts !== null && isStored(status))
        this.#parts.store(run, verdicts, response.partitions[first] as number);
      else if (verdicts?.some((one) => one !== null)) this.#parts.shrink(request, run, verdicts);
      else if (isStored(status)) store(run, response, first);
      else if (status === MESSAGE_STATUS_REPEAT) repeat(run, response, first, this.#cluster.clock.now());
      else {
        if (error !== undefined) {
          if (error.partition !== NO_PARTITION) run.lane.partition = error.partition;
          view.learnLeader(topic.name, error.partition, error.leaderAddress);
          if (error.leaderAddress === '') void this.#cluster.refresh(topic.name);
        }
        if (run.probing && error?.code === 'SEQUENCE_CONFLICT') this.#missing(request, run);
        else this.#refused(request, run, error ?? NO_REASON);
      }
      first += count;
    }
  }

  /** Handles a request that was refused as a whole, or got no answer. */
  #failed(request: BuiltRequest, error: RefusalError): void {
    const { topic, link, queues, runs } = request;
    const { code, message, reached, firstReceipt } = error;
    const refusal = { code, message, reached, firstReceipt, notApplied: error.outcome === 'not-applied' };
    if (error instanceof UnreachableError) {
      for (const { partition } of queues) {
        this.#cluster.view.forgetLeader(topic.name, partition, link.address);
      }
    }
    countLosses(request, error);
    this.#cluster.refused(link, error);
    if (reached === undefined) void this.#cluster.refresh(topic.name);
    for (const run of runs) {
      run.inFlight = false;
      // A broker refuses the whole request if one message is invalid. So each run is tried alone,
      // and only the run with that message fails.
      const shared = runs.length > 1 && refusal.notApplied && !ACCESS_CODES.has(code);
      if (shared && verdictOf(run, refusal, this.#idempotent) === 'fail') {
        run.requestBytesMax = 0;
        run.bytes ??= copyOf(request.bytes, run);
      } else this.#refused(request, run, refusal);
    }
  }

  /** Handles a probe's answer that the group does not have the run. */
  #missing(request: BuiltRequest, run: Run): void {
    // The partition has answered, so its lanes need no pause.
    for (const queue of request.queues) queue.succeeded();
    if (run.givenUp !== null) this.#lanes.beforeFailure();
    dropRun(run, this.#cluster.clock.now());
  }

  #refused(request: BuiltRequest, run: Run, refusal: RunRefusal): void {
    if (run.givenUp !== null) this.#lanes.beforeFailure();
    const { lane } = run;
    const verdict = verdictOf(run, refusal, this.#idempotent);
    run.unknown ||= !refusal.notApplied;
    run.refusal = refusal;
    if (refusal.code === 'DEADLINE') run.timeouts++;
    if (verdict === 'fail' || run.futileAttempts >= FUTILE_ATTEMPTS_MAX)
      this.#parts.fail(request, run, refusal);
    else if (verdict === 'renew') returnRun(run);
    else {
      // The request's memory is reused, so a run that is sent again needs its own copy.
      run.bytes ??= copyOf(request.bytes, run);
      lane.topic.queue(lane.partition).failed(refusal);
      this.#lanes.reportRetry(run, refusal);
      // If nobody waits for the run any more and it is certainly not stored, this drops it.
      abandonLane(lane, refusal);
    }
  }
}

/** Tells the calls what their cancels have found. Each placeholder has one timer change. */
function noteCancels(runs: readonly Run[], results: readonly number[]): void {
  let first = 0;
  for (const run of runs) {
    let change = first;
    first += run.timerChanges;
    if (!run.timersOnly) continue;
    for (const { call, head, count } of segmentsOf(run)) {
      for (let left = count, index = head; left > 0; left--, index = call.next(index)) {
        const result = results[change++];
        if (result === CANCEL_RESULT_CANCELLED) call.noteCancel(index, true);
        if (result === CANCEL_RESULT_NOT_PENDING) call.noteCancel(index, false);
      }
    }
  }
}

/**
 * Reports a stored run to its calls, and frees the lane for the next run. `first` is the index of
 * its first message in the response.
 */
function store(run: Run, response: OrderedProduceResponse, first: number): void {
  finish(run, response, first);
  run.lane.keepsIdentitySince = null;
}

/**
 * As {@link store}, for a run that another send with its id has stored. The next run takes this
 * one's sequence. Until then, a delayed attempt could still be stored after the id has expired.
 */
function repeat(run: Run, response: OrderedProduceResponse, first: number, now: number): void {
  finish(run, response, first);
  run.lane.nextSequence = run.firstSequence;
  if (run.unknown) run.lane.keepsIdentitySince = now;
}

function finish(run: Run, response: OrderedProduceResponse, first: number): void {
  const { lane } = run;
  let row = first;
  for (let segment: Segment | null = run.first; segment !== null; segment = segment.behind) {
    report(segment, response, row);
    row += segment.count;
  }
  lane.run = null;
  lane.renewed = false;
  lane.partition = response.partitions[first] as number;
}

const NO_ERRORS: ReadonlyMap<number, PartitionError> = new Map();

/** Maps the index of each failed message to its error. */
export function errorsByMessage(errors: readonly PartitionError[]): ReadonlyMap<number, PartitionError> {
  if (errors.length === 0) return NO_ERRORS;
  const byMessage = new Map<number, PartitionError>();
  for (const error of errors) for (const index of error.messageIndexes) byMessage.set(index, error);
  return byMessage;
}
