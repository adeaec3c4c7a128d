/**
 * Decides whether a run can continue after a failure, and ends those that can't: it fails their
 * messages, or returns them to the lane for a new identity.
 */
import {
  GroupHaltedError,
  isRetryable,
  limitDetails,
  SeriatimError,
  type SeriatimErrorCode,
} from '../contracts/error.ts';
import { type Lane, type Run, type RunRefusal, segmentsOf } from './lane.ts';
import type { Segment } from './segment-queue.ts';
import type { SendCall } from './send-call.ts';

/** What kept a message from being stored. */
export type FailureReason = Pick<RunRefusal, 'code' | 'message' | 'reached'>;

/** What to do with a run whose attempt failed. */
type Verdict =
  /** Send the same bytes with the same sequence again. */
  | 'retry'
  /**
   * Send the messages under a new identity. The broker no longer knows the old one, and certainly
   * has not stored them.
   */
  | 'renew'
  | 'fail';

/** With these codes, the broker's record of this producer in the group is missing or different. */
const IDENTITY_LOST: ReadonlySet<string> = new Set(['WRITER_UNKNOWN', 'SEQUENCE_GAP']);

/**
 * Refusals of a run's expected sequence or id. The broker looks for an earlier attempt first, so
 * they show that the group does not have the run yet.
 */
const CONDITION_FAILED: ReadonlySet<string> = new Set(['SEQUENCE_CONFLICT', 'ID_REUSED', 'TOO_MANY_IDS']);

/**
 * True if a run that failed for good halts its group. A refused condition concerns only its own
 * send, so later calls go on: a producer that serves many web requests must not stop for one.
 */
export function haltsGroup({ first, parts }: Run, { code }: RunRefusal): boolean {
  const mayHalt = ({ call }: Segment): boolean => !call.independent && call.order.neverHalts !== true;
  if (!mayHalt(first) && !parts?.some(({ segment }) => mayHalt(segment))) return false;
  return !CONDITION_FAILED.has(code);
}

/**
 * Decides what to do after a refusal. `run.unknown` must still describe only the earlier attempts.
 */
export function verdictOf(run: Run, refusal: RunRefusal, idempotent: boolean): Verdict {
  const { code, notApplied } = refusal;
  if (IDENTITY_LOST.has(code) && run.lane.pinned) return 'fail';
  if (IDENTITY_LOST.has(code)) return run.unknown || run.lane.renewed ? 'fail' : 'renew';
  // Without a sequence a second attempt could store the messages twice.
  if (!(notApplied || idempotent)) return 'fail';
  // With a sequence, a retry shows whether the first attempt was stored.
  return isRetryable(code) || !notApplied ? 'retry' : 'fail';
}

/**
 * Fails a run that was refused for good, and the messages that wait behind it. Those would
 * otherwise overtake a message that the caller may send again. An independent run takes only the
 * rest of its own call along. Returns the run's error.
 */
export function failRun(run: Run, refusal: RunRefusal, now: number): SeriatimError {
  const { lane } = run;
  const { group, partition } = lane;
  const { currentSequence, firstReceipt } = refusal;
  const error = new SeriatimError(refusal.code as SeriatimErrorCode, refusal.message, {
    outcome: run.unknown ? 'unknown' : 'not-applied',
    details: {
      group,
      partition,
      attempts: run.attempts,
      ...(currentSequence !== undefined && { currentSequence }),
      ...(firstReceipt && { receipt: { group, ...firstReceipt } }),
    },
  });
  for (const segment of segmentsOf(run)) failSegment(segment, error);
  if (run.first.call.independent) {
    failRestOfCall(run, error);
    // The next run needs a renewal of its own if a delayed attempt takes its sequence.
    lane.renewed = false;
  } else failWaiting(lane, new GroupHaltedError(error));
  lane.run = null;
  // After a refused condition, only a delayed attempt may still store the run.
  const mayBeStored = run.unknown && !CONDITION_FAILED.has(refusal.code);
  if (mayBeStored || IDENTITY_LOST.has(refusal.code) || refusal.code === 'PRODUCER_FENCED') {
    // The client no longer knows the identity's sequence in this group.
    lane.spoiledIdentity = run.identity;
    lane.identity = null;
  } else {
    lane.nextSequence = run.firstSequence;
    if (run.unknown) lane.keepsIdentitySince = now;
  }
  return error;
}

/** Messages of the run's call that did not fit into the run are at the head of their queue. */
function failRestOfCall({ lane, first: { call } }: Run, cause: SeriatimError): void {
  // In an order with waiters, each message is a send of its own.
  if (call.order.waiters !== undefined) return;
  const queue = lane.queueOf(call);
  while (queue.first?.call === call) failSegment(queue.take(queue.first.count), new GroupHaltedError(cause));
}

/** Fails all independent sends that wait in a lane. `error` must concern each of them. */
export function failIndependent({ independent }: Lane, error: SeriatimError): void {
  for (const segment of independent?.takeFrom(() => true) ?? []) failSegment(segment, error);
}

/** Fails an independent call that was given up before it entered its lanes. */
export function failHeld(call: SendCall, abandoned: SeriatimError): void {
  for (const [index, group] of call.order.groups.entries())
    call.failed(
      index,
      call.refusal ?? lateError(abandoned, null, false, { group, partition: -1, run: null }),
    );
}

/** Fails all ordered sends that wait in a lane. */
export function failWaiting(lane: Lane, error: SeriatimError): void {
  for (const segment of lane.takeFrom(() => true)) failSegment(segment, error);
}

/** True if a message waits whose own failure halts the group. */
export function hasHaltingMessage(lane: Lane): boolean {
  for (let segment = lane.first; segment !== null; segment = segment.behind)
    if (segment.call.order.neverHalts !== true) return true;
  return false;
}

/** Fails the first waiting message with `error`, and those behind it with EARLIER_FAILED. */
export function failFromFirst(lane: Lane, error: SeriatimError): void {
  if (lane.first !== null) failSegment(lane.take(1), error);
  failWaiting(lane, new GroupHaltedError(error));
}

/**
 * Fails the lane's messages whose calls were given up. A run that may be stored stays in the lane,
 * and is sent again until its outcome is known, so that no later message overtakes it. `reason` is
 * the last error, if any.
 */
export function abandonLane(lane: Lane, reason: FailureReason | null): void {
  const { run } = lane;
  let dropped: SeriatimError | null = null;
  let ended: Run | null = null;
  if (run !== null) {
    const uncertain = run.unknown || run.inFlight;
    const segments = segmentsOf(run);
    // The run is sent again as it is while one of its calls waits, with all of its messages.
    // A shared run ends with the first send that is given up, so that this send is never stored.
    const waits = ({ call }: Segment): boolean => call.abandoned === null;
    const continues = uncertain || (run.parts === null ? segments.some(waits) : segments.every(waits));
    for (const segment of segments) {
      const { abandoned } = segment.call;
      if (abandoned === null || segment.answered) continue;
      const error = lateError(abandoned, reason, continues, lane);
      failSegment(segment, error);
      if (segment.call.independent) continue;
      if ((segment.behind ?? lane.first)?.call.abandoned === null) run.givenUp ??= error;
    }
    if (!continues) {
      ended = run;
      dropped = run.givenUp;
      lane.run = null;
      lane.nextSequence = run.firstSequence;
    }
  }
  for (const segment of lane.independent?.takeAbandoned() ?? [])
    failSegment(segment, lateError(segment.call.abandoned as SeriatimError, reason, false, lane));
  const all = dropped !== null;
  const behind = lane.takeFrom((segment) => all || segment.call.abandoned !== null);
  for (const segment of behind) {
    const { abandoned, refusal, held } = segment.call;
    if (abandoned === null) continue;
    const error = refusal ?? lateError(abandoned, held ? null : reason, false, lane);
    failSegment(segment, error);
    dropped ??= error;
  }
  if (ended !== null) returnSends(ended);
  if (dropped === null) return;
  const earlier = new GroupHaltedError(dropped);
  for (const segment of behind) failSegment(segment, earlier);
}

/**
 * Returns the messages of a run to the head of its lane, to be sent under a new identity. The run
 * is certainly not stored.
 */
export function returnRun(run: Run): void {
  const { lane } = run;
  lane.run = null;
  lane.identity = null;
  lane.spoiledIdentity = run.identity;
  lane.renewed = true;
  returnSends(run);
}

/** Returns the messages of a run that is certainly not stored to the head of their queue. */
export function returnSends(run: Run): void {
  const { lane } = run;
  const segments = segmentsOf(run);
  if (run.givenUp !== null) {
    const error = new GroupHaltedError(run.givenUp);
    for (const segment of segments.slice(segments.findIndex(({ answered }) => answered)))
      failSegment(segment, error);
    failWaiting(lane, error);
  }
  for (const segment of segments.reverse()) {
    if (!segment.answered) lane.queueOf(segment.call).putFirst(segment);
  }
}

/** Ends a run whose calls were all given up, and that the group does not have. */
export function dropRun(run: Run, now: number): void {
  const { lane, givenUp } = run;
  lane.run = null;
  lane.keepsIdentitySince = now;
  lane.nextSequence = run.firstSequence;
  if (givenUp !== null) failWaiting(lane, new GroupHaltedError(givenUp));
}

/**
 * Fails a part that stood behind a refused one. It was sent with that one, so it has the same
 * outcome.
 */
export function failBehind(segment: Segment, cause: SeriatimError): void {
  failSegment(segment, Object.assign(new GroupHaltedError(cause), { outcome: cause.outcome }));
}

function failSegment(segment: Segment, error: SeriatimError): void {
  if (segment.answered) return;
  segment.answered = true;
  const { call, count } = segment;
  let index = segment.head;
  for (let i = 0; i < count; i++) {
    const next = call.next(index);
    call.failed(index, error);
    index = next;
  }
}

/** Makes the error of a call that was given up. After a deadline it names the last known reason. */
function lateError(
  given: SeriatimError,
  reason: FailureReason | null,
  uncertain: boolean,
  lane: Pick<Lane, 'group' | 'partition' | 'run'>,
): SeriatimError {
  const late = given.code === 'DEADLINE' && reason !== null;
  const code = late ? (reason.code as SeriatimErrorCode) : given.code;
  const message = late ? `${reason.message} (${given.message})` : given.message;
  return new SeriatimError(code, message, {
    outcome: uncertain ? 'unknown' : 'not-applied',
    details: {
      group: lane.group,
      partition: lane.partition,
      attempts: lane.run?.attempts ?? 0,
      ...limitDetails(reason ?? {}),
    },
    cause: given.cause,
  });
}
