/**
 * What the front door needs of its node. Everything else it does by itself, so that it runs in a
 * simulation too.
 */
import type { Clock, NodeId, PeerState } from '@seriatim/multiraft';
import type { ProduceLimits } from '@seriatim/protocol';
import type {
  Admin,
  LeaderDirectory,
  MetaView,
  Operations,
  PeerCalls,
  RouteAssigner,
  TopicId,
} from '../contracts/cluster.ts';
import type { LocalPartitions } from '../contracts/partition.ts';
import type {
  AdministrationCaller,
  SubscriptionAdmin,
  SubscriptionDefinitions,
} from '../contracts/subscription.ts';

/**
 * Looks up a group in the route table, and counts hits and misses. Returns -1 for a group without a
 * route.
 */
export interface RouteLookup {
  routeOf(topic: TopicId, bytes: Uint8Array, start: number, end: number): number;
}

/** The parts that the front door is built on. */
export interface FrontPorts {
  readonly node: NodeId;
  readonly clock: Clock;
  readonly view: MetaView;
  /**
   * Brings `view` and `definitions` up to date with the cluster. Rejects with NOT_READY by
   * `deadline`.
   */
  readonly catchUp: (deadline: number) => Promise<void>;
  readonly router: RouteLookup;
  readonly assigner: RouteAssigner;
  readonly admin: Admin;
  readonly operations: Operations;
  readonly leaders: LeaderDirectory;
  readonly partitions: LocalPartitions;
  readonly calls: PeerCalls;
  /** Whether another node can be reached from here. */
  readonly peerState: (node: NodeId) => PeerState;
  readonly limits: ProduceLimits;
  readonly definitions: SubscriptionDefinitions;
  readonly subscriptions: SubscriptionAdmin;
  readonly administration: AdministrationCaller;
  /** Told how long each produce request took that was not refused. */
  readonly onProduced?: (milliseconds: number) => void;
  /** Version of this software, for GetCapabilities. */
  readonly version: string;
}
