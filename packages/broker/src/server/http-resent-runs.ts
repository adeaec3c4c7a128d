/** Joins the responses to a produce request and to a part of it that the node has sent again. */
import {
  CANCEL_RESULT_UNKNOWN,
  ERRORS,
  MESSAGE_STATUS_NOT_APPLIED,
  MESSAGE_STATUS_UNKNOWN,
  NO_PARTITION,
  type OrderedProduceResponse,
  type PartitionResponse,
  toRefusal,
} from '@seriatim/protocol';

/** The messages and timers of the second request, as their indexes in the first one. */
export interface ResentPart {
  readonly messages: readonly number[];
  readonly timers: readonly number[];
  /** Of the first request. */
  readonly timerCount: number;
}

/** `first` has stored no message of `part`, and its errors name none. */
export function withResent(
  first: OrderedProduceResponse,
  part: ResentPart,
  second: OrderedProduceResponse,
): OrderedProduceResponse {
  const column = (name: 'statuses' | 'partitions' | 'offsets' | 'sequences' | 'routeEpochs'): number[] =>
    overwritten(first[name], part.messages, second[name]);
  const errors = second.partitionErrors.map((error) => ({
    ...error,
    messageIndexes: error.messageIndexes.map((at) => part.messages[at] ?? 0).sort((a, b) => a - b),
  }));
  // The list is empty if all results are unknown.
  const timers = first.cancelResults.length + second.cancelResults.length > 0 ? part.timerCount : 0;
  const cancels = Array.from({ length: timers }, (_, at) => first.cancelResults[at] ?? CANCEL_RESULT_UNKNOWN);
  return {
    partitionResponses: byPartition([...first.partitionResponses, ...second.partitionResponses]),
    partitionErrors: [...first.partitionErrors, ...errors],
    totalMessages: first.totalMessages,
    successfulMessages: first.successfulMessages + second.successfulMessages,
    statuses: column('statuses'),
    partitions: column('partitions'),
    offsets: column('offsets'),
    sequences: column('sequences'),
    routeEpochs: column('routeEpochs'),
    cancelResults: overwritten(cancels, part.timers, second.cancelResults),
  };
}

/** Stands for the second response, if the second request was refused as a whole. */
export function refusalAsResponse(
  error: unknown,
  { messages }: ResentPart,
  first: OrderedProduceResponse,
): OrderedProduceResponse {
  const { code, message, outcome, leaderAddress = '' } = toRefusal(error);
  const notApplied = outcome === 'not-applied';
  const indexesOf = new Map<number, number[]>();
  for (const [at, index] of messages.entries()) {
    const partition = first.partitions[index] ?? NO_PARTITION;
    if (indexesOf.get(partition)?.push(at) === undefined) indexesOf.set(partition, [at]);
  }
  const { retryable } = ERRORS[code];
  const reason = { code, message, notApplied, leaderAddress, currentSequence: 0, retryable };
  return {
    partitionResponses: [],
    partitionErrors: [...indexesOf].map(([partition, messageIndexes]) => ({
      ...reason,
      partition,
      messageIndexes,
    })),
    totalMessages: messages.length,
    successfulMessages: 0,
    statuses: messages.map(() => (notApplied ? MESSAGE_STATUS_NOT_APPLIED : MESSAGE_STATUS_UNKNOWN)),
    partitions: [],
    offsets: [],
    sequences: [],
    routeEpochs: [],
    cancelResults: [],
  };
}

/** A copy of `rows` in which row `indexes[at]` has `values[at]`. */
function overwritten(
  rows: readonly number[],
  indexes: readonly number[],
  values: readonly number[],
): number[] {
  const result = [...rows];
  for (const [at, value] of values.entries()) result[indexes[at] ?? 0] = value;
  return result;
}

/** Gives each partition one response. The earlier one has the smaller offset. */
function byPartition(responses: readonly PartitionResponse[]): PartitionResponse[] {
  const joined = new Map<number, PartitionResponse>();
  for (const one of responses) {
    const earlier = joined.get(one.partition);
    joined.set(one.partition, earlier ? { ...earlier, messages: earlier.messages + one.messages } : one);
  }
  return [...joined.values()].sort((a, b) => a.partition - b.partition);
}
