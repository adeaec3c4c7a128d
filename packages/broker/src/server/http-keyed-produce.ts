/** `/api/OrderedProduce` with the header `Idempotency-Key`. */
import { createHash } from 'node:crypto';
import { status } from '@grpc/grpc-js';
import {
  decodeOrderedProduceResponse,
  ERRORS,
  encodeOrderedProduceResponse,
  MESSAGE_STATUS_DUPLICATE,
  MESSAGE_STATUS_REPEAT,
  type OrderedProduceResponse,
  RefusalError,
  requestFromJson,
} from '@seriatim/protocol';

/** The fields of the request's JSON that matter here. Bytes are Base64. */
interface GivenRequest {
  readonly producerId?: number | null;
  readonly runLengths?: readonly number[] | null;
  readonly runIds?: readonly string[] | null;
  readonly timers?: readonly GivenTimer[] | null;
  readonly messages?: readonly GivenMessage[] | null;
}

interface GivenMessage {
  readonly messageGroup?: string | null;
  readonly key?: string | null;
  readonly value?: string | null;
}

interface GivenTimer {
  readonly group?: string | null;
  readonly name?: string | null;
  readonly cancel?: boolean | null;
  readonly message?: GivenMessage | null;
}

/** The messages of one group. */
interface Run {
  /** Their indexes in the given request. */
  readonly indexes: number[];
  /** What a repeat must have too. It has no times and no headers, because a retry may change them. */
  readonly content: unknown[];
}

/**
 * Gives each group of a request an id, and resolves with the encoded response. `json` must be a
 * valid request. Null: nothing is stored, and the caller must send the request as it is.
 *
 * Programs have sent this header to nodes that ignored it, and their requests must keep working.
 * So any key is accepted, and the id also covers the content: other values are no repeat.
 */
export async function produceWithKey(
  key: string,
  json: string,
  produce: (request: Buffer) => Promise<Buffer>,
): Promise<Buffer | null> {
  const given = JSON.parse(json) as GivenRequest;
  const hasOwnRuns = Boolean(given.producerId || given.runLengths?.length || given.runIds?.length);
  if (hasOwnRuns) return null;
  const runs = runsOf(given);
  const order = runs.flatMap(({ indexes }) => indexes);
  const keyed = {
    ...given,
    runLengths: runs.map(({ indexes }) => indexes.length),
    runIds: runs.map(({ content }) => idOf(key, content)),
    messages: order.map((index) => given.messages?.[index]),
  };
  try {
    const answer = await produce(requestFromJson('OrderedProduce', JSON.stringify(keyed)) as Buffer);
    return encodeOrderedProduceResponse(asGiven(decodeOrderedProduceResponse(answer), order));
  } catch (error) {
    // The refusal must name a message by the index that the caller knows.
    if (isInvalid(error)) return null;
    throw error;
  }
}

function runsOf({ messages, timers }: GivenRequest): Run[] {
  const runs = new Map<string, Run>();
  for (const [index, { messageGroup, key, value }] of (messages ?? []).entries()) {
    const run = runs.get(messageGroup ?? '') ?? { indexes: [], content: [] };
    runs.set(messageGroup ?? '', run);
    run.indexes.push(index);
    run.content.push([key ?? '', value ?? '']);
  }
  for (const { group, name, cancel, message } of timers ?? [])
    runs.get(group ?? '')?.content.push([name, cancel ?? false, message?.value ?? '']);
  return [...runs.values()];
}

const idOf = (key: string, content: readonly unknown[]): string =>
  createHash('sha256')
    .update(JSON.stringify([key, content]))
    .digest('base64url')
    .slice(0, 22);

/** Puts the rows back into the caller's order. Message `at` of the sent request was its `order[at]`. */
function asGiven(answer: OrderedProduceResponse, order: readonly number[]): OrderedProduceResponse {
  const restored = (column: readonly number[]): number[] => {
    const rows = [...column];
    for (const [at, value] of column.entries()) rows[order[at] ?? 0] = value;
    return rows;
  };
  // The caller has given no `run_ids`, so it may not know the status of a repeat.
  const statuses = answer.statuses.map((one) =>
    one === MESSAGE_STATUS_REPEAT ? MESSAGE_STATUS_DUPLICATE : one,
  );
  return {
    ...answer,
    statuses: restored(statuses),
    partitions: restored(answer.partitions),
    offsets: restored(answer.offsets),
    sequences: restored(answer.sequences),
    routeEpochs: restored(answer.routeEpochs),
    partitionErrors: answer.partitionErrors.map((error) => ({
      ...error,
      messageIndexes: error.messageIndexes.map((at) => order[at] ?? 0).sort((a, b) => a - b),
    })),
  };
}

const isInvalid = (error: unknown): boolean =>
  error instanceof RefusalError &&
  error.outcome === 'not-applied' &&
  ERRORS[error.code].status === status.INVALID_ARGUMENT;
