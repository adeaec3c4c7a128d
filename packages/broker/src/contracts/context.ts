import type { Clock, NodeId } from '@seriatim/multiraft';
import type { LeaderDirectory, PeerCalls } from './cluster.ts';
import type { Fitness } from './fitness.ts';
import type { LocalPartitions } from './partition.ts';
import type { AdministrationCaller } from './subscription.ts';

/**
 * What the parts of a node share. The wiring creates it once, and `control` and `api` extend it. A
 * part picks the fields that it uses.
 */
export interface NodeContext {
  readonly node: NodeId;
  /** Deadlines are monotonic milliseconds of this clock. */
  readonly clock: Clock;
  readonly calls: PeerCalls;
  readonly leaders: LeaderDirectory;
  /** The replicas of partitions on this node. */
  readonly partitions: LocalPartitions;
  /** Asks partitions, wherever their leaders are. */
  readonly administration: AdministrationCaller;
  /** True while a node's process answers; always true for this node. */
  readonly alive: (node: NodeId) => boolean;
  readonly fitness: Fitness;
  /** Draws a random word. */
  readonly token: () => string;
  /** Differs for each start of each node. The ids of its attempts begin with it. */
  readonly processToken: string;
}
