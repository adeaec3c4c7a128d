/** Giving groups their routes, and taking them away. */
import { PINNED_GROUPS_MAX } from '@seriatim/protocol';
import type { Index } from '@seriatim/raft';
import { pinOf, type TopicId } from '../../contracts/cluster.ts';
import type { MetaTables } from '../meta-tables.ts';
import { DONE, type Done, type GroupColumns, type Refused, refused, type SleepSearch } from '../model.ts';

/**
 * Gives a route to each group that has none. Its epoch is the log index of this command, so it
 * rises with each new assignment. With `together`, a few groups may share the least loaded
 * partition, so that their first messages share a log entry.
 *
 * `searches` has one item for each topic. A group that was found asleep gets its old route back.
 *
 * @returns `assigned`: new routes. `full`: groups left out because their topic is at `groupsMax`.
 */
export function assignRoutes(
  tables: MetaTables,
  command: {
    readonly topics: readonly GroupColumns[];
    readonly together?: boolean;
    readonly searches?: readonly SleepSearch[];
  },
  index: Index,
): { readonly type: 'routes'; readonly assigned: number; readonly full: number } {
  const { topics, together, searches } = command;
  let assigned = 0;
  let full = 0;
  for (const [at, { topic, ends, bytes }] of topics.entries()) {
    const table = tables.routes.get(topic);
    const search = searches?.[at];
    if (table === undefined) continue;
    // The search may have missed a group that began or moved after it, and sleeps by now.
    if ((table.sleepProgress?.epoch ?? 0) > (search?.since ?? 0)) continue;
    const record = tables.topics.get(topic);
    const shared = together ? table.partitionForAll(ends.length) : undefined;
    let start = 0;
    for (let row = 0; row < ends.length; row++) {
      const end = ends[row] as number;
      const old = search?.found[row];
      const place =
        record?.pinned === undefined
          ? undefined
          : pinOf(record, Buffer.from(bytes.subarray(start, end)).toString('utf8'));
      const outcome = table.assign(bytes, start, end, old?.[1] ?? index, old?.[0] ?? place ?? shared);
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

/**
 * Like {@link removeRoutes}, but the groups may still exist. The replicas of `partition` find them
 * once they have applied `sleepIndex`. A group that is being moved keeps its route, because it can
 * be between two partitions. `topics` has one item.
 */
export function sleepRoutes(
  tables: MetaTables,
  command: {
    readonly topics: readonly GroupColumns[];
    readonly epochs: readonly number[];
    readonly partition: number;
    readonly sleepIndex: number;
  },
): Done {
  const {
    topics: [columns],
    epochs,
    partition,
    sleepIndex,
  } = command;
  const table = columns && tables.routes.get(columns.topic);
  if (columns === undefined || table === undefined) return DONE;
  const { topic, ends, bytes } = columns;
  const moving = new Set(
    tables.moves(topic).flatMap(({ groups }) => groups.map((group) => table.named(group))),
  );
  let highest = 0;
  for (let at = 0; at < ends.length; at++) {
    const row = table.find(bytes, at === 0 ? 0 : (ends[at - 1] as number), ends[at] as number);
    if (row < 0 || table.epoch(row) !== epochs[at] || moving.has(row)) continue;
    highest = Math.max(highest, table.epoch(row));
    table.remove(row);
  }
  if (highest === 0) return DONE;
  const { epoch = 0, indexes = [] } = table.sleepProgress ?? {};
  table.sleepProgress = {
    epoch: Math.max(epoch, highest),
    indexes: table.loads.map((_, at) => Math.max(indexes[at] ?? 0, at === partition ? sleepIndex : 0)),
  };
  return DONE;
}

/**
 * Notes that the proposer has applied the log up to `epoch`. Only this proves that a no-op has
 * overwritten a route: a recovery also commits the no-ops that no majority had. The command's own
 * index would not prove it, because a leader may accept it before its no-op is committed.
 */
export function confirmTerms(tables: MetaTables, { epoch }: { readonly epoch: number }): Done {
  tables.confirmedEpoch = Math.max(tables.confirmedEpoch, epoch);
  return DONE;
}
