/**
 * Sends requests, and counts those that end without a node's answer, for example because a proxy
 * refuses their size. A request that is lost again and again is split, until the run that causes it
 * is alone. That run is ended when nobody waits for it.
 */
import { decodeOrderedProduceResponse, type OrderedProduceResponse, RefusalError } from '@seriatim/protocol';
import { TIMER_MILLISECONDS_MAX } from '../contracts/arguments.ts';
import { UnreachableError } from '../contracts/error.ts';
import type { ClientClock } from '../contracts/ports.ts';
import { isAwaited, type Run } from './lane.ts';
import { answerChannel, requestChannel } from './producer-events.ts';
import type { BuiltRequest } from './request-builder.ts';

/** A call that is about to time out must not spoil the attempt for the others in its request. */
const ATTEMPT_MILLISECONDS_MIN = 250;
/** A larger request gets the time of one attempt for each of these parts. */
const ATTEMPT_BYTES: number = 512 * 1024;
/** A fail-over loses one attempt, so the first loss splits nothing. */
const LOSSES_BEFORE_SPLIT = 2;
/** After this many futile attempts in a row, the producer ends a run. */
export const FUTILE_ATTEMPTS_MAX = 3;
/** Timeout of the call that shows whether the node answers. */
const CHECK_MILLISECONDS = 1000;

/**
 * Sends a request. Resolves with the response, which has a status for each message, or with the
 * error. Never rejects.
 */
export async function exchange(
  request: BuiltRequest,
  clock: ClientClock,
): Promise<OrderedProduceResponse | RefusalError> {
  const { link, messages, bytes, runs } = request;
  const { address } = link;
  const topic = request.topic.name;
  const start = clock.now();
  if (requestChannel.hasSubscribers) {
    requestChannel.publish({ topic, address, runs: runs.length, messages, bytes: bytes.length });
  }
  const timeout = Math.min(
    Math.max(ATTEMPT_MILLISECONDS_MIN, request.deadline - start),
    request.attemptMilliseconds * Math.max(1, Math.round(bytes.length / ATTEMPT_BYTES)),
    TIMER_MILLISECONDS_MAX,
  );
  const answer = await link.connection.orderedProduce(bytes, timeout).catch(refusalOf);
  const error = answer instanceof RefusalError ? answer : null;
  if (answerChannel.hasSubscribers) {
    answerChannel.publish({ topic, address, messages, milliseconds: clock.now() - start, error });
  }
  if (answer instanceof UnreachableError) link.failed(answer);
  if (answer instanceof RefusalError) return answer;
  link.succeeded();
  try {
    const response = decodeOrderedProduceResponse(answer);
    if (response.statuses.length === messages && response.sequences.length === messages) return response;
    throw new RangeError(`${response.statuses.length} statuses for ${messages} messages`);
  } catch (unreadable) {
    return refusalOf(unreadable);
  }
}

function refusalOf(error: unknown): RefusalError {
  if (error instanceof RefusalError) return error;
  return new RefusalError('INTERNAL', String(error), { outcome: 'unknown', cause: error });
}

/**
 * Counts the lost attempts of a request's runs. Halving the size keeps requests large in an outage:
 * each loss adds only about one request.
 */
export function countLosses({ runs, bytes }: BuiltRequest, error: RefusalError): void {
  if (!isLoss(error)) return;
  for (const run of runs) {
    if (++run.losses < LOSSES_BEFORE_SPLIT) continue;
    run.requestBytesMax = Math.min(run.requestBytesMax, bytes.length / 2);
  }
}

/** True if the request has only one run, and nobody waits for it. */
export const isAbandoned = ({ runs }: BuiltRequest): boolean => runs.length === 1 && !runs.some(isAwaited);

/**
 * Counts the lost attempts of an abandoned request while its node answers another call. A timeout
 * does not count, because a partition without a quorum causes those too.
 */
export async function countFutileAttempt({ runs, link }: BuiltRequest, error: RefusalError): Promise<void> {
  const run = runs[0] as Run;
  const futile =
    isLoss(error) &&
    error.code !== 'DEADLINE' &&
    (await link.connection.call('GetCapabilities', {}, CHECK_MILLISECONDS).then(Boolean, () => false));
  run.futileAttempts = futile ? run.futileAttempts + 1 : 0;
}

/** True if the request was sent, and no node answered it. */
const isLoss = (error: RefusalError): boolean =>
  error instanceof UnreachableError && error.outcome === 'unknown';
