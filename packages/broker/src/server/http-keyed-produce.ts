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
  type PartitionError,
  RefusalError,
  requestFromJson,
} from '@seriatim/protocol';
import { type ResentPart, refusalAsResponse, withResent } from './http-resent-runs.ts';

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
  /** What a repeat must have too. It has no times or headers, which a retry may change. */
  readonly content: unknown[];
}

/** The response to a request with a key. */
export interface KeyedAnswer {
  readonly bytes: Buffer;
  /** False if the node has sent some group's messages without an id. */
  readonly hasAllIds: boolean;
}

/**
 * Gives each group of a request an id, and resolves with the encoded response. `json` must be a
 * valid request. Null: nothing is stored, and the caller must send the request as it is.
 *
 * Programs have sent this header to nodes that ignored it, and their requests must keep working.
 * So any key is accepted, and the id also covers the content: other values are no repeat.
 * A group that has no room for the id is stored without it.
 */
export async function produceWithKey(
  key: string,
  json: string,
  produce: (request: Buffer) => Promise<Buffer>,
): Promise<KeyedAnswer | null> {
  const given = JSON.parse(json) as GivenRequest;
  const hasOwnRuns = Boolean(given.producerId || given.runLengths?.length || given.runIds?.length);
  if (hasOwnRuns) return null;
  const runs = runsOf(given);
  const order = runs.flatMap(({ indexes }) => indexes);
  const keyed = {
    ...given,
    runLengths: runs.map(({ indexes }) => indexes.length),
    runIds: runs.map(({ content }) => idOf(key, content)),
    messages: order.map((index) => given.messages?.[index] ?? {}),
  };
  const send = async (request: GivenRequest): Promise<OrderedProduceResponse> =>
    decodeOrderedProduceResponse(
      await produce(requestFromJson('OrderedProduce', JSON.stringify(request)) as Buffer),
    );
  let answer: OrderedProduceResponse;
  try {
    answer = asGiven(await send(keyed), order);
  } catch (error) {
    if (needsPlainRequest(error)) return null;
    throw error;
  }
  const { request, ...part } = partWithoutRoom(given, answer);
  if (part.messages.length === 0) return { bytes: encodeOrderedProduceResponse(answer), hasAllIds: true };
  // Other groups may be stored, so a refusal of this part must not refuse the whole request.
  const resent = await send(request).catch((error: unknown) => refusalAsResponse(error, part, answer));
  const partitionErrors = answer.partitionErrors.filter((error) => !lacksRoom(error));
  const whole = withResent({ ...answer, partitionErrors }, part, resent);
  return { bytes: encodeOrderedProduceResponse(whole), hasAllIds: false };
}

/** The messages and timers of the groups that had no room for an id, and a request with them. */
function partWithoutRoom(
  given: GivenRequest,
  { partitionErrors }: OrderedProduceResponse,
): ResentPart & { readonly request: GivenRequest } {
  const indexes = partitionErrors.filter(lacksRoom).flatMap(({ messageIndexes }) => messageIndexes);
  const messages = indexes.map((index) => given.messages?.[index] ?? {});
  const groups = new Set(messages.map(({ messageGroup }) => messageGroup));
  const allTimers = given.timers ?? [];
  const timers = [...allTimers.entries()].filter(([, { group }]) => groups.has(group));
  return {
    request: { ...given, messages, timers: timers.map(([, timer]) => timer) },
    messages: indexes,
    timers: timers.map(([index]) => index),
    timerCount: allTimers.length,
  };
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

/** Restores the caller's order of rows. Message `at` of the sent request was its `order[at]`. */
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

const lacksRoom = ({ code, notApplied }: PartitionError): boolean => code === 'TOO_MANY_IDS' && notApplied;

/** The refusal of an invalid request must name a message by the index that the caller knows. */
const needsPlainRequest = (error: unknown): boolean =>
  error instanceof RefusalError &&
  error.outcome === 'not-applied' &&
  (error.code === 'TOO_MANY_IDS' || ERRORS[error.code].status === status.INVALID_ARGUMENT);
