/** Foretells what `assignRoutes` does, so that messages can be proposed beside their route. */
import type { Index } from '@seriatim/raft';
import { pinOf } from '../contracts/cluster.ts';
import type { assignRoutes } from './commands/routes.ts';
import type { MetaTables } from './meta-tables.ts';

/** The route that all groups of a command get, if the command is committed at `index`. */
export interface NextRoute {
  readonly partition: number;
  readonly epoch: number;
  readonly index: Index;
}

/**
 * The result of `command` on these tables. Null unless all its groups are new, and go to the same
 * partition. It must agree with {@link assignRoutes}: a wrong answer would split a group.
 */
export function nextRoute(
  tables: MetaTables,
  { topics, together, searches }: Parameters<typeof assignRoutes>[1],
  index: Index,
): NextRoute | null {
  const [columns] = topics;
  const table = columns && tables.routes.get(columns.topic);
  if (columns === undefined || table === undefined || topics.length > 1) return null;
  const { since = 0, found = {} } = searches?.[0] ?? {};
  if ((table.sleepProgress?.epoch ?? 0) > since || Object.keys(found).length > 0) return null;
  const { topic, ends, bytes } = columns;
  const shared = together ? table.partitionForAll(ends.length) : undefined;
  const partition = shared ?? (ends.length === 1 ? table.partitionFor(bytes) : undefined);
  if (partition === undefined) return null;
  const names = Array.from(ends, (end, at) => bytes.subarray(ends[at - 1] ?? 0, end));
  const record = tables.topics.get(topic);
  const isPinned = (name: Uint8Array): boolean =>
    record?.pinned !== undefined && pinOf(record, Buffer.from(name).toString('utf8')) !== undefined;
  if (!table.takesAll(names) || names.some(isPinned)) return null;
  return { partition, epoch: index + tables.next.epochOffset, index };
}
