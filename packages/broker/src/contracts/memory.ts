/** What the parts of a node know of its memory budget. See decision 054. */
import type { NodeId, ShardId } from '@seriatim/multiraft';
import { size } from '@seriatim/protocol/words';
import type { TopicId } from './cluster.ts';

/**
 * How near a node is to its budget. Each step adds to the one before:
 * - `tight`: caches shrink. Heavy topics are slowed down, and their groups sleep early.
 * - `short`: producers can't add to a heavy use. No partitions or further streams are added.
 * - `critical`: producers can't add to any use, and steps can't add to a heavy one.
 */
export const PRESSURES = ['calm', 'tight', 'short', 'critical'] as const;
export type Pressure = (typeof PRESSURES)[number];

/** What a topic keeps in memory. States and writers count with their groups. */
export const TABLE_USES = ['timers', 'ids', 'replies', 'groups'] as const;
export type TableUse = (typeof TABLE_USES)[number];

export interface TopicUse {
  readonly topic: TopicId;
  readonly use: TableUse;
  readonly bytes: number;
}

/** What a node tells of its memory. */
export interface MemoryReport {
  readonly pressure: Pressure;
  readonly usedBytes: number;
  readonly bytesMax: number;
  /** The uses that take a large part, the largest first. Empty while the node is calm. */
  readonly heavy: readonly TopicUse[];
}

/**
 * A step belongs to a message that is accepted already, so it is refused later than a producer.
 * A dead letter counts as a step.
 */
export type Adder = 'producer' | 'step';

/** The memory of a topic, on the node with the least to spare. */
export interface TopicMemory {
  /** True if a node is under pressure, whatever the cause. */
  isTight(): boolean;
  /** True if this use, or without it any use, is heavy on a node with at least this pressure. */
  isHeavy(pressure: Pressure, use?: TableUse): boolean;
  /** Why nothing may be added to a use now; null: it may. */
  complaint(use: TableUse, adder: Adder): string | null;
}

/** Decides what may take more memory. */
export interface MemoryAdmission {
  /** With a shard, only its replicas count, except for groups: all nodes keep their routes. */
  of(topic: TopicId, shard?: ShardId): TopicMemory;
  /** Why one of these nodes takes no more of `what`; null: all do. */
  complaintOf(nodes: readonly NodeId[], what: string): string | null;
  /** Throws OVERLOADED unless a request fits beside the `heldBytes` of others of its kind. */
  requireSpace(heldBytes: number, bytes: number): void;
}

export const reaches = (pressure: Pressure, least: Pressure): boolean =>
  PRESSURES.indexOf(pressure) >= PRESSURES.indexOf(least);

export const MORE_MEMORY = 'give the node more memory (memoryBytesMax)';

const REMEDIES: Readonly<Record<TableUse, string>> = {
  timers: 'cancel timers, wait until some have fired',
  ids: "shorten that topic's idWindow, let any subscriptions with steps catch up",
  replies: "shorten that topic's idWindow",
  groups: "wait until idle groups sleep, let that topic's subscriptions catch up",
};

/** Says what takes a node's memory, and what helps. `cause` continues "node 1 ". */
export function explainMemory(
  { bytesMax, heavy, usedBytes }: MemoryReport,
  nameOf: (topic: TopicId) => string | undefined,
  blamed: TopicUse | undefined = heavy[0],
): { readonly cause: string; readonly remedy: string } {
  const used = `uses ${size(usedBytes)} of its ${size(bytesMax)} of memory`;
  if (blamed === undefined) {
    return {
      cause: used,
      remedy: `${MORE_MEMORY}, or use fewer partitions, subscriptions, streams and requests`,
    };
  }
  const name = nameOf(blamed.topic);
  const topic = name === undefined ? 'another topic' : `topic "${name}"`;
  return {
    cause: `${used}, ${size(blamed.bytes)} of it for the ${blamed.use} of ${topic}`,
    remedy: `${REMEDIES[blamed.use]}, or ${MORE_MEMORY}`,
  };
}
