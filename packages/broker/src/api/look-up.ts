/** Finds what a request names, or refuses it with the name in the message. */
import type { NodeId } from '@seriatim/multiraft';
import { type ErrorCode, type ProduceLimits, RefusalError } from '@seriatim/protocol';
import type { Guard, MetaView, PartitionView, TopicView } from '../contracts/cluster.ts';
import type { AwakeGroups } from '../control/awake-groups.ts';

/**
 * This node's copy of the meta state does not have what a request names. The copy may be behind, so
 * the answer is final only after {@link confirmAbsence}.
 */
export class AbsentError extends RefusalError {
  constructor(code: ErrorCode, message: string) {
    super(code, message);
    this.name = 'AbsentError';
  }
}

/**
 * Runs `answer`. If something is absent, `catchUp` brings the meta state up to date and `answer`
 * runs once more. What is still absent does not exist. If `catchUp` rejects (NOT_READY), the caller
 * gets that error instead.
 *
 * A copy that is behind can also have an earlier subscription of the same name, which a partition
 * then refuses. A call that `followsName` runs again for that too.
 */
export async function confirmAbsence<Result>(
  answer: () => Promise<Result>,
  catchUp: () => Promise<void>,
  { followsName = false }: { readonly followsName?: boolean } = {},
): Promise<Result> {
  try {
    return await answer();
  } catch (error) {
    const mayBeReplaced =
      followsName &&
      error instanceof RefusalError &&
      error.code === 'UNKNOWN_SUBSCRIPTION' &&
      error.outcome === 'not-applied';
    if (!(error instanceof AbsentError || mayBeReplaced)) throw error;
  }
  await catchUp();
  return answer();
}

/** The same for a stream, which can start again as long as it has yielded nothing. */
export async function* confirmAbsenceInStream<Response>(
  open: () => AsyncGenerator<Response, void, undefined>,
  catchUp: () => Promise<void>,
): AsyncGenerator<Response, void, undefined> {
  const begin = async () => {
    const stream = open();
    return { stream, first: await stream.next() };
  };
  const { stream, first } = await confirmAbsence(begin, catchUp, { followsName: true });
  if (first.done === true) return;
  try {
    yield first.value;
    yield* stream;
  } finally {
    await stream.return();
  }
}

/**
 * For the `catch` of a look-up before a change. A look-up changes nothing, so the client may repeat
 * the call even if the answer was lost.
 */
export function throwNotApplied(error: unknown): never {
  if (!(error instanceof RefusalError) || error.outcome !== 'unknown') throw error;
  throw new RefusalError(error.code, error.message, { leaderAddress: error.leaderAddress, cause: error });
}

/** Finds a topic by its name. Throws UNKNOWN_TOPIC if there is none. */
export function requireTopic(state: MetaView, name: string): TopicView {
  const topic = state.topic(name);
  if (topic !== undefined) return topic;
  throw new AbsentError('UNKNOWN_TOPIC', `topic ${JSON.stringify(name.slice(0, 300))} does not exist`);
}

/**
 * Like {@link requireTopic}, but throws TOPIC_NOT_READY while the topic is being created or
 * deleted.
 */
export function readyTopic(state: MetaView, name: string): TopicView {
  const topic = requireTopic(state, name);
  if (topic.ready) return topic;
  throw new RefusalError('TOPIC_NOT_READY', `topic "${name}" is being created or deleted; try again`);
}

/** Finds a partition by its number. Throws UNKNOWN_PARTITION if the topic has none. */
export function requirePartition(topic: TopicView, partition: number): PartitionView {
  const found = topic.partitions[partition];
  if (found !== undefined) return found;
  throw new AbsentError(
    'UNKNOWN_PARTITION',
    `partition ${partition} of topic "${topic.name}" does not exist; it has 0 to ${topic.partitions.length - 1}`,
  );
}

/** Throws INVALID_GROUP for a name that no group can have. */
export function requireGroupName({ groupBytesMax }: ProduceLimits, group: string): void {
  const bytes = Buffer.byteLength(group);
  if (bytes > 0 && bytes <= groupBytesMax) return;
  throw new RefusalError('INVALID_GROUP', `the group has ${bytes} bytes, allowed are 1 to ${groupBytesMax}`);
}

/** Why a group still has no route after one was requested. */
export function withoutRoute(
  { awakeGroups, state }: { readonly awakeGroups: Pick<AwakeGroups, 'refusal'>; readonly state: MetaView },
  topic: TopicView,
): RefusalError {
  if (state.routeCount(topic.id) >= topic.groupsMax) return awakeGroups.refusal(topic);
  return new RefusalError('STALE_ROUTE', 'the new route was removed again; try again');
}

/** Throws INVALID_REQUEST for a producer id that was never given out. 0 means no producer. */
export function requireProducer(state: MetaView, producerId: number): void {
  if (producerId < state.producersEnd) return;
  throw new AbsentError(
    'INVALID_REQUEST',
    `producer_id ${producerId} was never given out; InitProducer and OpenWriter give one; nothing was applied`,
  );
}

/** An unknown guard may be from a replaced cluster. Like a fenced one, it must open again. */
export function requireNamedGuard(state: MetaView, { producerId }: Guard): void {
  if (state.writerById(producerId) !== undefined) return;
  throw new AbsentError(
    'PRODUCER_FENCED',
    `guard_producer_id ${producerId} is no named producer of this cluster`,
  );
}

/** Null unless this node knows a newer instance of the guard. */
export function guardRefusal(state: MetaView, { producerId, epoch }: Guard): RefusalError | null {
  const newest = state.writerById(producerId)?.epoch ?? 0;
  if (newest <= epoch) return null;
  const message = `producer ${producerId} was opened with epoch ${newest}, the guard's is ${epoch}: another instance took over`;
  return new RefusalError('PRODUCER_FENCED', message);
}

/** Where clients reach a node, or the empty string. */
export function leaderAddress(state: MetaView, node: number): string {
  return node === 0 ? '' : (state.node(node as NodeId)?.clientAddress ?? '');
}
