import { Buffer } from 'node:buffer';
import {
  ERRORS,
  NO_PARTITION,
  OPEN_WRITER_GROUPS_MAX,
  type OpenWriterRequest,
  type OpenWriterResponse,
  type PartitionError,
  PRODUCER_NAME_BYTES_MAX,
  RefusalError,
  toRefusal,
  WRITER_INSTANCE_BYTES_MAX,
} from '@seriatim/protocol';
import type { OpenedWriter, PartitionView, TopicView, WriterPosition } from '../../contracts/cluster.ts';
import { askLeader } from '../../partition-calls/leader-call.ts';
import { OPEN_WRITER } from '../../partition-calls/open-writer.ts';
import type { ApiContext } from '../context.ts';
import { leaderAddress, readyTopic, requireProducer, withoutRoute } from '../look-up.ts';
import { assignRoutes } from './assign-routes.ts';

/** Matches no epoch. The answer then gives the newest one, and the client asks again. */
const NO_EPOCH = -1;
const NOTHING = { partitionErrors: [], partitions: [], lastProducerSequences: [], lastGroupSequences: [] };

/** Groups of one partition, with their indexes in the request. */
interface Asked {
  readonly partition: PartitionView;
  readonly groups: { readonly index: number; readonly name: Uint8Array; readonly routeEpoch: number }[];
}

/**
 * The OpenWriter RPC. Takes the producer's next epoch from meta. Then asks the partitions, all in
 * parallel, to fence lower epochs and to return the last sequences.
 *
 * Throws if the whole request is wrong. The answer lists what single partitions refuse.
 */
export async function openWriter(
  context: ApiContext,
  request: OpenWriterRequest,
  deadline: number,
): Promise<OpenWriterResponse> {
  const topic = readyTopic(context.state, request.topic);
  const names = checked(context, request);
  const { opened, ...writer } = await instance(context, request, deadline);
  const { featureLevel } = context.state;
  if (!opened) return { ...NOTHING, ...writer, opened, featureLevel };
  const { asked, unrouted } = await askedOf(context, topic, names, deadline);
  // A producer that opens, or comes to another topic, fences lower epochs in every partition. A
  // question about groups goes only to their partitions.
  const everywhere = request.epoch === 0 || names.length === 0;
  const targets = asked.filter(({ groups }) => everywhere || groups.length > 0);
  const zeros = (): number[] => names.map(() => 0);
  const answer = {
    ...writer,
    opened,
    featureLevel,
    partitionErrors:
      unrouted.length === 0 ? [] : [errorOf(NO_PARTITION, withoutRoute(context, topic), unrouted, '')],
    partitions: zeros(),
    lastProducerSequences: zeros(),
    lastGroupSequences: zeros(),
  };
  await Promise.all(
    targets.map(async (target) => {
      const { partition, groups } = target;
      const opening = { shard: partition.shard, ...writer, groups };
      try {
        const positions = await askLeader(context, OPEN_WRITER, opening, deadline);
        if (positions.length !== groups.length) {
          throw new RefusalError('INTERNAL', `${positions.length} positions for ${groups.length} groups`);
        }
        answer.partitionErrors.push(...fill(answer, target, positions));
      } catch (error) {
        answer.partitionErrors.push(failureOf(context, target, error));
      }
    }),
  );
  throwIfFenced(answer.partitionErrors);
  return answer;
}

function checked(context: ApiContext, request: OpenWriterRequest): readonly Buffer[] {
  const { producerName, epoch, producerId, groups, instance: word } = request;
  const nameBytes = Buffer.byteLength(producerName);
  if (nameBytes === 0 || nameBytes > PRODUCER_NAME_BYTES_MAX) {
    throw new RefusalError(
      'INVALID_PRODUCER_NAME',
      `the producer's name has ${nameBytes} bytes; allowed are 1 to ${PRODUCER_NAME_BYTES_MAX}`,
    );
  }
  if ((epoch === 0) !== (producerId === 0)) {
    const message = `epoch ${epoch} with producer_id ${producerId}: send 0 for both to open, then the values of the answer`;
    throw new RefusalError('INVALID_REQUEST', message);
  }
  const wordBytes = Buffer.byteLength(word);
  if (epoch === 0 && (wordBytes === 0 || wordBytes > WRITER_INSTANCE_BYTES_MAX)) {
    const message = `instance has ${wordBytes} bytes; an opening needs 1 to ${WRITER_INSTANCE_BYTES_MAX}`;
    throw new RefusalError('INVALID_REQUEST', message);
  }
  if (groups.length > OPEN_WRITER_GROUPS_MAX) {
    const message = `${groups.length} groups, the limit is ${OPEN_WRITER_GROUPS_MAX}; ask for the others in another request`;
    throw new RefusalError('BATCH_TOO_LARGE', message);
  }
  const limit = context.limits.groupBytesMax;
  return groups.map((group, index) => {
    const bytes = Buffer.from(group, 'utf8');
    if (bytes.length > 0 && bytes.length <= limit) return bytes;
    const message = `group ${index} has ${bytes.length} bytes; allowed are 1 to ${limit}`;
    throw new RefusalError('INVALID_GROUP', message);
  });
}

/**
 * Opens a new instance, or confirms the one that asks. Throws if this node knows of a newer one.
 */
async function instance(
  context: ApiContext,
  request: OpenWriterRequest,
  deadline: number,
): Promise<OpenedWriter> {
  const { producerName: name, epoch, producerId, previousEpoch } = request;
  requireProducer(context.state, producerId);
  const newest = context.state.writer(name);
  if (epoch === 0) {
    // This node can't check who owns a name that it does not know yet, so it fences nobody.
    const previous = newest === undefined && previousEpoch > 0 ? NO_EPOCH : previousEpoch;
    return context.admin.openWriter(
      { name, previousEpoch: previous, instance: request.instance, topic: request.topic },
      deadline,
    );
  }
  if (newest !== undefined && newest.producerId !== producerId) {
    const message = `producer "${name}" has id ${newest.producerId}, the request's is ${producerId}`;
    throw new RefusalError('INVALID_REQUEST', message);
  }
  if (newest !== undefined && newest.epoch > epoch) {
    throw new RefusalError(
      'PRODUCER_FENCED',
      `producer "${name}" was opened with epoch ${newest.epoch}, the request's is ${epoch}: another instance took over`,
    );
  }
  return { producerId, epoch, opened: true };
}

/**
 * Sorts the groups by partition. `unrouted` has the indexes of those that got no route because the
 * topic is full. Groups without a route get one first. This node's table may be behind, and only a
 * command to meta shows for certain that a group is new.
 */
async function askedOf(
  context: ApiContext,
  topic: TopicView,
  names: readonly Buffer[],
  deadline: number,
): Promise<{ readonly asked: readonly Asked[]; readonly unrouted: readonly number[] }> {
  const { state } = context;
  const find = (name: Buffer): number => state.findRoute(topic.id, name, 0, name.length);
  const unknown = names.filter((name) => find(name) < 0);
  if (unknown.length > 0)
    await assignRoutes(context, { topic: topic.id, names: unknown, adder: 'producer', deadline });
  const unrouted: number[] = [];
  // A new route may lead to a partition that the topic has got meanwhile.
  const { partitions } = state.topicById(topic.id) ?? topic;
  const asked = partitions.map((partition): Asked => ({ partition, groups: [] }));
  names.forEach((name, index) => {
    const row = find(name);
    if (row < 0) {
      unrouted.push(index);
      return;
    }
    const routeEpoch = state.routeEpoch(topic.id, row);
    asked[state.routePartition(topic.id, row)]?.groups.push({ index, name, routeEpoch });
  });
  return { asked, unrouted };
}

/**
 * Writes a partition's positions into the answer. Returns an error for the groups whose position is
 * unknown.
 */
function fill(
  answer: {
    readonly partitions: number[];
    readonly lastProducerSequences: number[];
    readonly lastGroupSequences: number[];
  },
  { partition, groups }: Asked,
  positions: readonly WriterPosition[],
): PartitionError[] {
  const unknown: number[] = [];
  groups.forEach(({ index }, row) => {
    const position = positions[row];
    if (position === undefined) return;
    answer.partitions[index] = partition.partition;
    answer.lastProducerSequences[index] = position.lastProducerSequence;
    answer.lastGroupSequences[index] = position.lastGroupSequence;
    if (!position.known) unknown.push(index);
  });
  if (unknown.length === 0) return [];
  const message =
    'later producers have displaced this one in the group: what it stored there is not known; read the group to find out, and send only the rest under a new name';
  const refusal = new RefusalError('WRITER_UNKNOWN', message);
  return [errorOf(partition.partition, refusal, unknown, '')];
}

function failureOf(context: ApiContext, { partition, groups }: Asked, error: unknown): PartitionError {
  const refusal = toRefusal(error);
  const indexes = groups.map(({ index }) => index);
  const address = leaderAddress(context.state, context.leaders.leader(partition.shard)?.node ?? 0);
  return errorOf(partition.partition, refusal, indexes, address);
}

function errorOf(
  partition: number,
  { code, message, outcome }: RefusalError,
  messageIndexes: readonly number[],
  address: string,
): PartitionError {
  return {
    partition,
    code,
    message,
    notApplied: outcome === 'not-applied',
    messageIndexes,
    leaderAddress: address,
    currentSequence: 0,
    retryable: ERRORS[code].retryable,
  };
}

/** Throws if even one partition knows of a newer instance: the producer must stop. */
function throwIfFenced(errors: readonly PartitionError[]): void {
  const fenced = errors.find(({ code }) => code === 'PRODUCER_FENCED');
  if (fenced !== undefined) throw new RefusalError('PRODUCER_FENCED', fenced.message);
}
