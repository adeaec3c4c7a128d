import { decodeOrderedProduceResponse, type OrderedProduceResponse, RefusalError } from '@seriatim/protocol';
import { TIMER_MILLISECONDS_MAX } from '../contracts/arguments.ts';
import { UnreachableError } from '../contracts/error.ts';
import type { ClientClock } from '../contracts/ports.ts';
import { answerChannel, requestChannel } from './producer-events.ts';
import type { BuiltRequest } from './request-builder.ts';

/** A call that is about to time out must not spoil the attempt for the others in its request. */
const ATTEMPT_MILLISECONDS_MIN = 250;
/** A larger request gets the time of one attempt for each of these parts. */
const ATTEMPT_BYTES: number = 512 * 1024;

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
  if (answer instanceof UnreachableError) link.failed();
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
