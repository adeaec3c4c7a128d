import {
  decodeMessage,
  type ExplainGroupRequest,
  type ExplainGroupResponse,
  type ListParkedGroupsRequest,
  type ListParkedGroupsResponse,
  type PauseSubscriptionRequest,
  RefusalError,
  type ResolveGroupRequest,
  type ResolveGroupResponse,
  type RewindGroupRequest,
  type RewindGroupResponse,
} from '@seriatim/protocol';
import { type PartitionView, routeOf, type TopicView } from '../../contracts/cluster.ts';
import type { GroupAction, GroupActionResult, SubscriptionView } from '../../contracts/subscription.ts';
import type { ApiContext } from '../context.ts';
import { AbsentError, requireGroupName } from '../look-up.ts';
import { actorOf, requireSubscription, resolutionOf } from './subscription-requests.ts';

/** Weight of a refusal that decides the whole answer, whatever the other partitions said. */
const OF_ALL = 2;
/** Bytes of a failed message's value that an explanation has. */
const HEAD_BYTES_SHOWN = 1_024;

interface Named {
  readonly topic: string;
  readonly name: string;
  readonly group: string;
}

/**
 * The RPCs on one group of a subscription. The leader of the group's partition answers them.
 * Messages without a group form one nameless group in each partition. Only
 * {@link GroupCalls.parked} and {@link GroupCalls.resolve} handle these, in all partitions.
 */
export class GroupCalls {
  readonly #context: ApiContext;

  constructor(context: ApiContext) {
    this.#context = context;
  }

  async pause(
    request: PauseSubscriptionRequest,
    paused: boolean,
    deadline: number,
  ): Promise<Record<never, never>> {
    await this.#act(request, { type: paused ? 'pause' : 'resume', ...actorOf(request) }, deadline);
    return {};
  }

  async rewind(request: RewindGroupRequest, deadline: number): Promise<RewindGroupResponse> {
    const { sequence } = request;
    if (sequence === 0) throw new RefusalError('SEQUENCE_OUT_OF_RANGE', 'sequence is 0; the first one is 1');
    const { waiting } = await this.#act(request, { type: 'rewind', sequence, ...actorOf(request) }, deadline);
    return { repeatedMessages: waiting };
  }

  async explain(request: ExplainGroupRequest, deadline: number): Promise<ExplainGroupResponse> {
    const { subscription, partition } = await this.#place(request, deadline);
    const { shard, partition: number } = partition;
    const { administration } = this.#context;
    // Nodes before feature level 4 don't tell the head.
    const { headMessage = new Uint8Array(0), ...explanation } = await administration
      .at(shard)
      .explain(subscription.id, request.group, deadline);
    const headValue = beginningOf(headMessage);
    return { ...explanation, headValue, group: request.group, partition: number };
  }

  /**
   * Pages of parked groups, partition after partition. A short page need not be the last, since
   * groups that are resolved meanwhile are left out. Only an empty page ends a partition.
   */
  async *parked(
    request: ListParkedGroupsRequest,
    signal: AbortSignal,
    deadline: () => number,
  ): AsyncGenerator<ListParkedGroupsResponse> {
    const { view, definitions, administration } = this.#context;
    const { topic, subscription } = requireSubscription(view, definitions, request.topic, request.name);
    for (const { partition, shard } of topic.partitions) {
      for (let after: string | null = null, more = true; more && !signal.aborted; ) {
        const page = await administration.at(shard).parked(subscription.id, after, deadline());
        const groups = page.map((group) => ({ ...group, partition }));
        if (groups.length > 0) yield { groups };
        more = page.length > 0;
        after = page.at(-1)?.group ?? null;
      }
    }
  }

  async resolve(request: ResolveGroupRequest, deadline: number): Promise<ResolveGroupResponse> {
    const action = { ...resolutionOf(this.#context.limits, request), headSequence: request.headSequence };
    const result =
      request.group === ''
        ? await this.#actWithoutGroup(request, action, deadline)
        : await this.#act(request, action, deadline);
    return { settledMessages: result.settled, waitingMessages: result.waiting };
  }

  async #act(request: Named, action: GroupAction, deadline: number): Promise<GroupActionResult> {
    const { subscription, partition } = await this.#place(request, deadline);
    return this.#context.administration
      .at(partition.shard)
      .act(subscription.id, request.group, action, deadline);
  }

  /**
   * Messages without a group form one group in each partition. Resolves all of these that are
   * parked, or only those with the given head. Refuses if there is none, or if a partition could
   * not be asked. The outcome is then unknown if other partitions have resolved theirs.
   */
  async #actWithoutGroup(request: Named, action: GroupAction, deadline: number): Promise<GroupActionResult> {
    if ((action.type === 'replace' || action.type === 'discard') && action.headSequence === 0) {
      throw new RefusalError(
        'INVALID_REQUEST',
        `messages without a group form one group in each partition: to ${action.type} one of them, give its head_sequence`,
      );
    }
    const { topic, subscription } = this.#subscription(request);
    const sum = { settled: 0, waiting: 0, done: 0 };
    let refusal: unknown = null;
    for (const { shard } of topic.partitions) {
      try {
        const result = await this.#context.administration
          .at(shard)
          .act(subscription.id, '', action, deadline);
        sum.settled += result.settled;
        sum.waiting += result.waiting;
        sum.done++;
      } catch (error) {
        if (refusal === null || weight(error) > weight(refusal)) refusal = error;
      }
    }
    if (refusal === null || (sum.done > 0 && weight(refusal) < OF_ALL)) return sum;
    if (sum.done === 0 || !(refusal instanceof RefusalError)) throw refusal;
    const message = `${refusal.message}; done in ${sum.done} of ${topic.partitions.length} partitions`;
    throw new RefusalError(refusal.code, message, { outcome: 'unknown' });
  }

  #subscription({ topic, name }: Named): {
    readonly topic: TopicView;
    readonly subscription: SubscriptionView;
  } {
    return requireSubscription(this.#context.view, this.#context.definitions, topic, name);
  }

  /**
   * The partition where the subscription works on the group. After a move this is the earlier one,
   * until its messages are settled.
   */
  async #place(
    request: Named,
    deadline: number,
  ): Promise<{ readonly subscription: SubscriptionView; readonly partition: PartitionView }> {
    const { administration, view, limits } = this.#context;
    const { topic, subscription } = this.#subscription(request);
    requireGroupName(limits, request.group);
    const route = routeOf(view, topic.id, request.group);
    const partition = route === undefined ? undefined : topic.partitions[route.partition];
    if (partition === undefined) {
      const message = `topic "${topic.name}" stores no messages of group ${JSON.stringify(request.group)}`;
      throw new AbsentError('UNKNOWN_GROUP', message);
    }
    const earlier = await administration
      .at(partition.shard)
      .waitsFor(subscription.id, request.group, deadline);
    return { subscription, partition: topic.partitions[earlier ?? partition.partition] ?? partition };
  }
}

/**
 * The client gets the refusal with the highest weight. GROUP_NOT_PARKED says less than
 * HEAD_CHANGED, because that partition may not be meant at all. An unknown outcome says most: the
 * answer must not be "not applied".
 */
function weight(error: unknown): number {
  if (!(error instanceof RefusalError) || error.outcome === 'unknown') return OF_ALL + 1;
  if (error.code === 'GROUP_NOT_PARKED') return 0;
  return error.code === 'HEAD_CHANGED' ? 1 : OF_ALL;
}

/** The beginning of a message's value. */
function beginningOf(message: Uint8Array): Uint8Array {
  const bytes = Buffer.from(message.buffer, message.byteOffset, message.length);
  return decodeMessage(bytes, 0, bytes.length).value.subarray(0, HEAD_BYTES_SHOWN);
}
