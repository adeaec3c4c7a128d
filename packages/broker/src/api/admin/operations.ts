import { MOVED_GROUPS_MAX, RefusalError, toRefusal } from '@seriatim/protocol';
import { pinOf, routeOf } from '../../contracts/cluster.ts';
import { byLoad, compareLoads, groupsToAsk, planMoves, type Traffic } from '../../contracts/traffic.ts';
import { findSleeping } from '../../partition-calls/sleeping-groups.ts';
import type { Handlers } from '../context.ts';
import { AbsentError, requireGroupName, requirePartition, requireTopic } from '../look-up.ts';

/** The RPCs that move groups between partitions, and say which ones should move. */
export const MOVE_HANDLERS: Handlers<'MoveGroups' | 'PinGroup' | 'DescribeTraffic'> = {
  /** Resolves when the groups have moved. */
  async MoveGroups(context, request, deadline) {
    const { operations, state } = context;
    const { groups, toPartition } = request;
    if (groups.length === 0 || groups.length > MOVED_GROUPS_MAX) {
      const message = `${groups.length} groups; one request moves 1 to ${MOVED_GROUPS_MAX}`;
      throw new RefusalError('INVALID_REQUEST', message);
    }
    const topic = requireTopic(state, request.topic);
    requirePartition(topic, toPartition);
    const routeless = groups.filter((group) => routeOf(state, topic.id, group) === undefined);
    const unknown = new Set(routeless);
    const names = routeless.map((group) => Buffer.from(group, 'utf8'));
    for (const { at } of await findSleeping(context, topic.id, names, deadline))
      unknown.delete(routeless[at] as string);
    for (const group of groups) {
      const pinned = pinOf(topic, group) ?? toPartition;
      if (pinned !== toPartition) {
        const message = `group ${JSON.stringify(group)} is pinned to partition ${pinned}; unpin it first`;
        // This node might not have heard yet that the pin is gone.
        throw new AbsentError('INVALID_REQUEST', message);
      }
      if (!unknown.has(group)) continue;
      const message = `group ${JSON.stringify(group)} of topic "${topic.name}" has no route`;
      throw new AbsentError('UNKNOWN_GROUP', message);
    }
    return { movedGroups: await operations.moveGroups(topic.id, groups, toPartition, deadline) };
  },

  /** Resolves when the group is in its partition. */
  async PinGroup({ limits, operations, state }, { group, partition, topic: name, unpin }, deadline) {
    const topic = requireTopic(state, name);
    requireGroupName(limits, group);
    if (!unpin) requirePartition(topic, partition);
    await operations.pinGroup(topic.id, group, unpin ? null : partition, deadline);
    return {};
  },

  /** Asks the leaders of all partitions, and plans moves if each of them answers. */
  async DescribeTraffic({ administration, state }, { topGroups, ...request }, deadline) {
    if (topGroups > MOVED_GROUPS_MAX) {
      const message = `top_groups is ${topGroups}, the limit is ${MOVED_GROUPS_MAX}`;
      throw new RefusalError('INVALID_REQUEST', message);
    }
    const topic = requireTopic(state, request.topic);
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
  },
};

const rounded = <Rates extends Traffic>(rates: Rates): Rates => ({
  ...rates,
  bytesPerSecond: Math.round(rates.bytesPerSecond),
  messagesPerSecond: Math.round(rates.messagesPerSecond),
});
