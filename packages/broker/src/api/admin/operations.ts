/** MoveGroups, PinGroup and DescribeTraffic. */
import {
  type DescribeTrafficRequest,
  type DescribeTrafficResponse,
  MOVED_GROUPS_MAX,
  type MoveGroupsRequest,
  type MoveGroupsResponse,
  type PinGroupRequest,
  RefusalError,
  toRefusal,
} from '@seriatim/protocol';
import { pinOf, routeOf } from '../../contracts/cluster.ts';
import { byLoad, compareLoads, groupsToAsk, planMoves, type Traffic } from '../../contracts/traffic.ts';
import type { ApiContext } from '../context.ts';
import { AbsentError, requireGroupName, requirePartition, requireTopic } from '../look-up.ts';

/** Resolves when the groups have moved. */
export async function moveGroups(
  { operations, view }: ApiContext,
  request: MoveGroupsRequest,
  deadline: number,
): Promise<MoveGroupsResponse> {
  const { groups, toPartition } = request;
  if (groups.length === 0 || groups.length > MOVED_GROUPS_MAX) {
    const message = `${groups.length} groups; one request moves 1 to ${MOVED_GROUPS_MAX}`;
    throw new RefusalError('INVALID_REQUEST', message);
  }
  const topic = requireTopic(view, request.topic);
  requirePartition(topic, toPartition);
  for (const group of groups) {
    const pinned = pinOf(topic, group) ?? toPartition;
    if (pinned !== toPartition) {
      const message = `group ${JSON.stringify(group)} is pinned to partition ${pinned}; unpin it first`;
      throw new RefusalError('INVALID_REQUEST', message);
    }
    if (routeOf(view, topic.id, group) !== undefined) continue;
    const message = `group ${JSON.stringify(group)} of topic "${topic.name}" has no route`;
    throw new AbsentError('UNKNOWN_GROUP', message);
  }
  return { movedGroups: await operations.moveGroups(topic.id, groups, toPartition, deadline) };
}

/** Resolves when the group is in its partition. */
export async function pinGroup(
  { limits, operations, view }: ApiContext,
  { group, partition, topic: name, unpin }: PinGroupRequest,
  deadline: number,
): Promise<Record<never, never>> {
  const topic = requireTopic(view, name);
  requireGroupName(limits, group);
  if (!unpin) requirePartition(topic, partition);
  await operations.pinGroup(topic.id, group, unpin ? null : partition, deadline);
  return {};
}

/** Asks the leaders of all partitions, and plans moves if each of them answers. */
export async function describeTraffic(
  { administration, view }: ApiContext,
  { topGroups, ...request }: DescribeTrafficRequest,
  deadline: number,
): Promise<DescribeTrafficResponse> {
  if (topGroups > MOVED_GROUPS_MAX) {
    const message = `top_groups is ${topGroups}, the limit is ${MOVED_GROUPS_MAX}`;
    throw new RefusalError('INVALID_REQUEST', message);
  }
  const topic = requireTopic(view, request.topic);
  const groupsMax = groupsToAsk(topic.partitions.length);
  const answers = await Promise.all(
    topic.partitions.map(async ({ partition, shard }) => {
      try {
        const traffic = await administration.at(shard).traffic(groupsMax, deadline);
        return { ...traffic, partition, code: '' };
      } catch (error) {
        const { code } = toRefusal(error);
        return { partition, code, bytesPerSecond: 0, messagesPerSecond: 0, groups: [] };
      }
    }),
  );
  const compared = answers.every(({ code }) => code === '') ? compareLoads(answers) : null;
  const percentOf = (partition: number): number => {
    if (compared === null) return 0;
    return compared.mean === 0 ? 100 : Math.round((100 * (compared.loads[partition] ?? 0)) / compared.mean);
  };
  const moves =
    compared === null
      ? []
      : planMoves(compared, MOVED_GROUPS_MAX, (group) => pinOf(topic, group) === undefined);
  return {
    partitions: answers.map(({ groups: _, ...one }) => ({
      ...rounded(one),
      percentOfMean: percentOf(one.partition),
    })),
    groups: answers
      .flatMap(({ groups, partition }) => groups.map((group) => ({ ...group, partition })))
      .sort(byLoad)
      .slice(0, topGroups)
      .map(rounded),
    moves: moves.map(({ group, from, to }) => ({ group, fromPartition: from, toPartition: to })),
  };
}

const rounded = <Rates extends Traffic>(rates: Rates): Rates => ({
  ...rates,
  bytesPerSecond: Math.round(rates.bytesPerSecond),
  messagesPerSecond: Math.round(rates.messagesPerSecond),
});
