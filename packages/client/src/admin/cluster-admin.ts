import type { ClusterConnection } from '../connection/cluster-connection.ts';
import { RequestSender } from '../connection/request-sender.ts';
import { type AuditCalls, auditCalls } from './audit-calls.ts';
import { type ClusterCalls, clusterCalls } from './cluster-calls.ts';
import { type GroupCalls, groupCalls } from './group-calls.ts';
import { type IdentityCalls, identityCalls } from './identity-calls.ts';
import { type NodeCalls, nodeCalls } from './node-calls.ts';
import { type OperationCalls, operationCalls } from './operation-calls.ts';
import { type RepairCalls, repairCalls } from './repair-calls.ts';
import { type RouteCalls, routeCalls } from './route-calls.ts';
import { type SubscriptionCalls, subscriptionCalls } from './subscription-calls.ts';
import { type TimerCalls, timerCalls } from './timer-calls.ts';
import { type TopicCalls, topicCalls } from './topic-calls.ts';

/**
 * The administrative calls, by what they act on. They retry until their deadline, and throw a
 * `SeriatimError`. They also work when a caller destructures them.
 *
 * A request that must not take effect twice is retried only if all earlier attempts certainly had
 * no effect. To list the groups of a topic, use {@link RouteCalls.list}.
 *
 * @example
 * ```ts
 * const { topics, subscriptions } = cluster.admin;
 * await topics.create({ name: 'orders', partitions: 8, retention: '7d' });
 * await subscriptions.create({ topic: 'orders', name: 'billing', lease: '1m' });
 * await subscriptions.alter('orders', 'billing', { maxDeliveries: 10 }, { why: 'slow bank' });
 * ```
 */
export type ClusterAdmin = {
  /** Creates, describes and changes topics. */
  readonly topics: TopicCalls;
  /** Creates, describes and changes subscriptions. */
  readonly subscriptions: SubscriptionCalls;
  /** The groups of one subscription. */
  readonly groups: GroupCalls;
  /** Shows and changes which partition has which group. */
  readonly routes: RouteCalls;
  /** Lists and cancels the pending timers of a topic. */
  readonly timers: TimerCalls;
  /** A repair resolves the parked groups of one cause. */
  readonly repairs: RepairCalls;
  /** Changes the nodes of a running cluster. */
  readonly nodes: NodeCalls;
  /** Manages who may do what. */
  readonly identities: IdentityCalls;
  /** Reads the audit log. */
  readonly audit: AuditCalls;
  /** Shows the operations that concern several partitions or nodes. */
  readonly operations: OperationCalls;
  /** Describes, upgrades and recovers the cluster as a whole. */
  readonly cluster: ClusterCalls;
};

/** Makes `cluster.admin`. */
export function clusterAdmin(cluster: ClusterConnection): ClusterAdmin {
  const sender = new RequestSender(cluster);
  return {
    topics: topicCalls(sender),
    subscriptions: subscriptionCalls(sender),
    groups: groupCalls(sender),
    routes: routeCalls(sender),
    timers: timerCalls(sender),
    repairs: repairCalls(sender),
    nodes: nodeCalls(sender),
    identities: identityCalls(sender),
    audit: auditCalls(sender),
    operations: operationCalls(sender),
    cluster: clusterCalls(sender),
  };
}
