/** Which parts of the cluster an overview knows. A node answers 0 for what it does not know. */
import type { ErrorCode, NodeSummary, Overview, TopicSummary } from '@seriatim/protocol';

/** How many partitions a figure is about, and how many of these it leaves out. */
export type Coverage = Pick<TopicSummary, 'partitions' | 'silentPartitions'>;

const UNAVAILABLE: readonly ErrorCode[] = [
  'NO_LEADER',
  'NOT_LEADER',
  'NO_META_LEADER',
  'NOT_READY',
  'PEER_UNREACHABLE',
  'SHUTTING_DOWN',
  'DEADLINE',
];

/** True if a call has failed because a node or a leader did not answer. */
export const isUnavailable = ({ code }: { readonly code: ErrorCode }): boolean => UNAVAILABLE.includes(code);

export const coverageOf = (topics: readonly Coverage[]): Coverage => ({
  partitions: topics.reduce((sum, { partitions }) => sum + partitions, 0),
  silentPartitions: topics.reduce((sum, { silentPartitions }) => sum + silentPartitions, 0),
});

/** True if the figures of a topic leave out a partition. */
export const isPartial = ({ topics }: Overview, topic: string): boolean =>
  topics.some(({ name, silentPartitions }) => name === topic && silentPartitions > 0);

export const silentNodes = ({ nodes }: Overview): NodeSummary[] => nodes.filter(({ answers }) => !answers);

/** Without a leader, the lists of an overview come from a copy that can be behind. */
export const hasLeader = ({ nodes }: Overview): boolean => nodes.some(({ leadsMeta }) => leadsMeta);

/** True if the cluster or a partition has no leader. */
export const isOutage = (overview: Overview): boolean =>
  !hasLeader(overview) || overview.topics.some(({ silentPartitions }) => silentPartitions > 0);
