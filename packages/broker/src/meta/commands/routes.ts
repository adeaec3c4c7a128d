/** Giving groups their routes, and taking them away. */
import { PINNED_GROUPS_MAX } from '@seriatim/protocol';
import type { Index } from '@seriatim/raft';
import { pinOf, type TopicId } from '../../contracts/cluster.ts';
import type { MetaTables } from '../meta-tables.ts';
import { DONE, type Done, type GroupColumns, type Refused, refused } from '../model.ts';

/**
 * Gives a route to each group that has none. Its epoch is the log index of this command, so it
 * rises with each new assignment. With `together`, a few groups may share the least loaded
 * partition, so that their first messages share a log entry.
 *
 * @returns `assigned`: new routes. `full`: groups left out because their topic is at `groupsMax`.
 */
export function assignRoutes(
  tables: MetaTables,
  { topics, together }: { readonly topics: readonly GroupColumns[]; readonly together?: boolean },
  index: Index,
): { readonly type: 'routes'; readonly assigned: number; readonly full: number } {
  let assigned = 0;
  let full = 0;
  for (const { topic, ends, bytes } of topics) {
    const table = tables.routes.get(topic);
    if (table === undefined) continue;
    const record = tables.topics.get(topic);
    const shared = together ? table.partitionForAll(ends.length) : undefined;
    let start = 0;
    for (const end of ends) {
      const place =
        record?.pinned === undefined
          ? undefined
          : pinOf(record, Buffer.from(bytes.subarray(start, end)).toString('utf8'));
      const outcome = table.assign(bytes, start, end, index, place ?? shared);
      if (outcome === 'assigned') assigned += 1;
      else if (outcome === 'full') full += 1;
      start = end;
    }
  }
  return { type: 'routes', assigned, full };
}

/**
 * Lets the next groups go to the partitions with the lowest loads. See {@link TrafficLoads} for
 * their unit. Groups that get a route from now on count on top, so that many of them are spread
 * evenly.
 */
export function weighPartitions(
  tables: MetaTables,
  { topic, loads }: { readonly topic: TopicId; readonly loads: readonly number[] },
  index: Index,
): Done {
  const record = tables.topics.get(topic);
  if (record === undefined) return DONE;
  const traffic = { loads, epoch: index };
  tables.putTopic({ ...record, traffic });
  tables.routes.get(topic)?.weigh(traffic);
  return DONE;
}

/**
 * Keeps a group in a partition: it is moved only there, and begins there. Null: it may be anywhere.
 * Its present route stays as it is.
 */
export function pinGroup(
  tables: MetaTables,
  command: { readonly topic: TopicId; readonly group: string; readonly partition: number | null },
): Done | Refused {
  const { group, partition } = command;
  const topic = tables.topics.get(command.topic);
  if (topic === undefined) return refused('UNKNOWN_TOPIC', `topic ${command.topic} does not exist`);
  const others = Object.entries(topic.pinned ?? {}).filter(([name]) => name !== group);
  if (partition !== null && others.length >= PINNED_GROUPS_MAX) {
    const message = `${others.length} groups of topic "${topic.name}" are pinned, its limit; unpin one first`;
    return refused('INVALID_REQUEST', message);
  }
  const pinned = partition === null ? others : [...others, [group, partition] as const];
  tables.putTopic({ ...topic, pinned: Object.fromEntries(pinned) });
  return DONE;
}

/** Removes routes, each only if it still has its epoch: the group may have a new route by now. */
export function removeRoutes(
  tables: MetaTables,
  command: {
    readonly topic: TopicId;
    readonly groups: readonly string[];
    readonly epochs: readonly number[];
  },
): Done {
  const { topic, groups, epochs } = command;
  const table = tables.routes.get(topic);
  if (table === undefined) return DONE;
  groups.forEach((group, at) => {
    const row = table.named(group);
    if (row >= 0 && table.epoch(row) === epochs[at]) table.remove(row);
  });
  return DONE;
}
