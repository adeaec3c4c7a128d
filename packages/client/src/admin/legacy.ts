/** The administrative classes of earlier releases. Each method calls `cluster.admin`. */

import type { Buffer } from 'node:buffer';
import type {
  AuditEvent,
  DescribeCallerResponse,
  DescribeClusterResponse,
  DescribeTopicResponse,
  DescribeTrafficResponse,
  GetCapabilitiesResponse,
  IdentityInfo,
  ListAuditEventsRequest,
  ListNodesResponse,
  ListTimersResponse,
  OperationInfo,
  Overview,
  ParkedGroup,
  PreviewRetentionResponse,
  REQUEST_TYPES,
  RecoverClusterRequest,
  RecoveredShardInfo,
  RepairInfo,
  Route,
  SmallCalls,
  SubscriptionAction,
  TopicInfo,
} from '@seriatim/protocol';
import { ClusterClient, type CreateOptions } from '../connection/cluster-client.ts';
import type { CallOptions } from '../connection/cluster-connection.ts';
import type { RequestSender } from '../connection/request-sender.ts';
import type { ActorOptions, ResolveOptions, RewindOptions } from './action-options.ts';
import { adminCalls, type ClusterAdmin } from './cluster-admin.ts';
import { supportsRequest } from './cluster-calls.ts';
import type { ParkedGroupsOptions } from './group-calls.ts';
import type { GroupResolution } from './group-resolution.ts';
import type { NewIdentity } from './identity-calls.ts';
import type { NewRepair } from './repair-calls.ts';
import type { RouteFilter } from './route-calls.ts';
import type { SubscriptionDescription, SubscriptionReset } from './subscription-calls.ts';
import type {
  GroupExplanation,
  NewSubscription,
  Subscription,
  SubscriptionChanges,
  SubscriptionStart,
} from './subscription-info.ts';
import type { TimerListOptions } from './timer-calls.ts';
import type { NewTopic, RetentionChange, TopicChanges } from './topic-calls.ts';
import { UpgradeSender } from './upgrade-sender.ts';

/** @deprecated Use `cluster.admin`. */
export class Admin extends ClusterClient {
  /** See `cluster.admin.topics.create`. */
  createTopic(topic: NewTopic | (NewTopic & TopicChanges), options: CreateOptions = {}): Promise<TopicInfo> {
    return adminOf(this).topics.create(topic, options);
  }

  /** See `cluster.admin.topics.list`. */
  listTopics(options: CallOptions = {}): Promise<readonly TopicInfo[]> {
    return adminOf(this).topics.list(options);
  }

  /** See `cluster.admin.topics.get`. */
  describeTopic(name: string, options: CallOptions = {}): Promise<DescribeTopicResponse> {
    return adminOf(this).topics.get(name, options);
  }

  /** See `cluster.admin.topics.alter`. */
  alterTopic(name: string, changes: TopicChanges, options: CallOptions = {}): Promise<TopicInfo> {
    return adminOf(this).topics.alter(name, changes, options);
  }

  /** See `cluster.admin.topics.delete`. */
  deleteTopic(name: string, options: CallOptions = {}): Promise<void> {
    return adminOf(this).topics.delete(name, options);
  }

  /** See `cluster.admin.routes.get`. */
  getRoute(topic: string, group: string, options: CallOptions = {}): Promise<Route> {
    return adminOf(this).routes.get(topic, group, options);
  }

  /** See `cluster.admin.routes.list`. */
  listRoutes(filter: RouteFilter): AsyncGenerator<Route, void, void> {
    return adminOf(this).routes.list(filter);
  }

  /** See `cluster.admin.routes.move`. */
  moveGroups(
    topic: string,
    groups: readonly string[],
    toPartition: number,
    options: CallOptions = {},
  ): Promise<number> {
    return adminOf(this).routes.move(topic, groups, toPartition, options);
  }

  /** See `cluster.admin.topics.traffic`. */
  describeTraffic(
    topic: string,
    topGroups: number,
    options: CallOptions = {},
  ): Promise<DescribeTrafficResponse> {
    return adminOf(this).topics.traffic(topic, topGroups, options);
  }

  /** See `cluster.admin.routes.pin`. */
  pinGroup(topic: string, group: string, partition: number | null, options: CallOptions = {}): Promise<void> {
    return adminOf(this).routes.pin(topic, group, partition, options);
  }

  /** See `cluster.admin.timers.list`. */
  listTimers(topic: string, options: TimerListOptions = {}): Promise<ListTimersResponse> {
    return adminOf(this).timers.list(topic, options);
  }

  /** See `cluster.admin.timers.cancel`. */
  cancelTimer(topic: string, group: string, name: string, options: CallOptions = {}): Promise<boolean> {
    return adminOf(this).timers.cancel(topic, group, name, options);
  }

  /** See `cluster.admin.operations.list`. */
  listOperations(options: CallOptions = {}): Promise<readonly OperationInfo[]> {
    return adminOf(this).operations.list(options);
  }

  /** See `cluster.admin.cluster.get`. */
  describeCluster(options: CallOptions = {}): Promise<DescribeClusterResponse> {
    return adminOf(this).cluster.get(options);
  }

  /** See `cluster.admin.cluster.capabilities`. */
  capabilities(options: CallOptions = {}): Promise<GetCapabilitiesResponse> {
    return adminOf(this).cluster.capabilities(options);
  }

  /** See `cluster.admin.cluster.supports`. */
  supports(request: keyof typeof REQUEST_TYPES, options: CallOptions = {}): Promise<boolean> {
    return supportsRequest(request, () => this.capabilities(options));
  }
}

/** @deprecated Use `cluster.admin.subscriptions` and `cluster.admin.groups`. */
export class SubscriptionAdmin extends ClusterClient {
  /** See `cluster.admin.subscriptions.create`. */
  create(subscription: NewSubscription, options: CreateOptions = {}): Promise<Subscription> {
    return adminOf(this).subscriptions.create(subscription, options);
  }

  /** See `cluster.admin.subscriptions.alter`. */
  alter(
    topic: string,
    name: string,
    changes: SubscriptionChanges,
    options: ActorOptions = {},
  ): Promise<Subscription> {
    return adminOf(this).subscriptions.alter(topic, name, changes, options);
  }

  /** See `cluster.admin.subscriptions.list`. */
  list(topic = '', options: CallOptions = {}): Promise<readonly Subscription[]> {
    return adminOf(this).subscriptions.list(topic, options);
  }

  /** See `cluster.admin.subscriptions.get`. */
  describe(
    topic: string,
    name: string,
    options: CallOptions & { readonly topGroups?: number | undefined } = {},
  ): Promise<SubscriptionDescription> {
    return adminOf(this).subscriptions.get(topic, name, options);
  }

  /** See `cluster.admin.subscriptions.delete`. */
  delete(topic: string, name: string, options: CallOptions = {}): Promise<void> {
    return adminOf(this).subscriptions.delete(topic, name, options);
  }

  /** See `cluster.admin.subscriptions.reset`. */
  reset(
    topic: string,
    name: string,
    start: SubscriptionStart,
    options: RewindOptions & { readonly dryRun?: boolean | undefined } = {},
  ): Promise<SubscriptionReset> {
    return adminOf(this).subscriptions.reset(topic, name, start, options);
  }

  /** See `cluster.admin.subscriptions.pause`. */
  pause(
    topic: string,
    name: string,
    options: ActorOptions & { readonly group?: string | undefined } = {},
  ): Promise<void> {
    return adminOf(this).subscriptions.pause(topic, name, options);
  }

  /** See `cluster.admin.subscriptions.resume`. */
  resume(
    topic: string,
    name: string,
    options: ActorOptions & { readonly group?: string | undefined } = {},
  ): Promise<void> {
    return adminOf(this).subscriptions.resume(topic, name, options);
  }

  /** See `cluster.admin.groups.rewind`. */
  rewindGroup(
    topic: string,
    name: string,
    group: string,
    sequence: number,
    options: RewindOptions = {},
  ): Promise<number> {
    return adminOf(this).groups.rewind(topic, name, group, sequence, options);
  }

  /** See `cluster.admin.subscriptions.state`. */
  state(topic: string, name: string, group: string, options: CallOptions = {}): Promise<Buffer | undefined> {
    return adminOf(this).subscriptions.state(topic, name, group, options);
  }

  /** See `cluster.admin.subscriptions.setState`. */
  setState(
    topic: string,
    name: string,
    group: string,
    value: string | Uint8Array | null,
    options: ResolveOptions = {},
  ): Promise<void> {
    return adminOf(this).subscriptions.setState(topic, name, group, value, options);
  }

  /** See `cluster.admin.groups.get`. */
  explainGroup(
    topic: string,
    name: string,
    group: string,
    options: CallOptions = {},
  ): Promise<GroupExplanation> {
    return adminOf(this).groups.get(topic, name, group, options);
  }

  /** See `cluster.admin.groups.listParked`. */
  parkedGroups(
    topic: string,
    name: string,
    options: ParkedGroupsOptions = {},
  ): AsyncGenerator<ParkedGroup, void, void> {
    return adminOf(this).groups.listParked(topic, name, options);
  }

  /** See `cluster.admin.groups.resolve`. */
  resolveGroup(
    topic: string,
    name: string,
    group: string,
    resolution: GroupResolution,
    options: ResolveOptions = {},
  ): Promise<{ readonly settled: number; readonly waiting: number }> {
    return adminOf(this).groups.resolve(topic, name, group, resolution, options);
  }

  /** See `cluster.admin.subscriptions.listActions`. */
  actions(
    topic: string,
    name: string,
    options: CallOptions & { readonly group?: string | undefined; readonly limit?: number | undefined } = {},
  ): Promise<readonly SubscriptionAction[]> {
    return adminOf(this).subscriptions.listActions(topic, name, options);
  }
}

/** @deprecated Use `cluster.admin.nodes` and `cluster.admin.cluster`. */
export class NodeAdmin extends ClusterClient {
  /** See `cluster.admin.nodes.list`. */
  listNodes(options: CallOptions = {}): Promise<ListNodesResponse> {
    return adminOf(this).nodes.list(options);
  }

  /** See `cluster.admin.nodes.add`. */
  addNode(id: number, peerAddress: string, options: CallOptions = {}): Promise<void> {
    return adminOf(this).nodes.add(id, peerAddress, options);
  }

  /** See `cluster.admin.nodes.drain`. */
  drainNode(id: number, options: CallOptions = {}): Promise<void> {
    return adminOf(this).nodes.drain(id, options);
  }

  /** See `cluster.admin.nodes.cancelDrain`. */
  cancelDrain(id: number, options: CallOptions = {}): Promise<void> {
    return adminOf(this).nodes.cancelDrain(id, options);
  }

  /** See `cluster.admin.nodes.remove`. */
  removeNode(id: number, options: CallOptions = {}): Promise<void> {
    return adminOf(this).nodes.remove(id, options);
  }

  /** See `cluster.admin.cluster.finishUpgrade`. */
  finishUpgrade(options: CallOptions = {}): Promise<number> {
    return adminOf(this).cluster.finishUpgrade(options);
  }

  /** See `cluster.admin.cluster.recover`. */
  recover(request: RecoverClusterRequest, options: CallOptions = {}): Promise<readonly RecoveredShardInfo[]> {
    return adminOf(this).cluster.recover(request, options);
  }

  protected override call<Name extends keyof SmallCalls>(
    name: Name,
    request: SmallCalls[Name][0],
    options: CallOptions,
  ): Promise<SmallCalls[Name][1]> {
    return new UpgradeSender(this.cluster).call(name, request, options);
  }
}

/** @deprecated Use `cluster.admin.identities` and `cluster.admin.audit`. */
export class AccessAdmin extends ClusterClient {
  /** See `cluster.admin.identities.create`. */
  createToken(identity: NewIdentity, options: CallOptions = {}): Promise<string> {
    return adminOf(this).identities.create(identity, options);
  }

  /** See `cluster.admin.identities.createForCertificate`. */
  allowCertificate(identity: NewIdentity, options: CallOptions = {}): Promise<void> {
    return adminOf(this).identities.createForCertificate(identity, options);
  }

  /** See `cluster.admin.identities.list`. */
  list(options: CallOptions = {}): Promise<readonly IdentityInfo[]> {
    return adminOf(this).identities.list(options);
  }

  /** See `cluster.admin.identities.delete`. */
  revoke(name: string, options: CallOptions = {}): Promise<void> {
    return adminOf(this).identities.delete(name, options);
  }

  /** See `cluster.admin.identities.caller`. */
  caller(options: CallOptions = {}): Promise<DescribeCallerResponse> {
    return adminOf(this).identities.caller(options);
  }

  /** See `cluster.admin.audit.list`. */
  audit(
    filter: Partial<ListAuditEventsRequest> = {},
    options: CallOptions = {},
  ): Promise<readonly AuditEvent[]> {
    return adminOf(this).audit.list(filter, options);
  }
}

/** @deprecated Use `cluster.admin.repairs` and `cluster.admin.cluster.overview`. */
export class RepairDesk extends ClusterClient {
  /** See `cluster.admin.cluster.overview`. */
  overview(only?: Pick<NewRepair, 'topic' | 'subscription'>, options: CallOptions = {}): Promise<Overview> {
    return adminOf(this).cluster.overview(only, options);
  }

  /** See `cluster.admin.repairs.create`. */
  start(repair: NewRepair, options: ActorOptions = {}): Promise<RepairInfo> {
    return adminOf(this).repairs.create(repair, options);
  }

  /** See `cluster.admin.repairs.alter`. */
  control(
    repair: Pick<RepairInfo, 'topic' | 'id'>,
    state: 'running' | 'paused' | 'cancelled',
    options: ActorOptions = {},
  ): Promise<void> {
    return adminOf(this).repairs.alter(repair, state, options);
  }

  /** See `cluster.admin.topics.previewRetention`. */
  previewRetention(
    change: RetentionChange | (Omit<RetentionChange, 'retentionMs'> & { readonly retention: string | 0 }),
    options: CallOptions = {},
  ): Promise<PreviewRetentionResponse> {
    return adminOf(this).topics.previewRetention(change, options);
  }

  /** See `cluster.admin.repairs.list`. */
  repairs(options: CallOptions = {}): Promise<readonly RepairInfo[]> {
    return adminOf(this).repairs.list(options);
  }
}

/** The calls go through the client's protected methods, because a subclass may override them. */
function adminOf(client: ClusterClient): ClusterAdmin {
  const sender: RequestSender = {
    cluster: client['cluster'],
    call: (...values) => client['call'](...values),
    once: (...values) => client['once'](...values),
    remove: (...values) => client['remove'](...values),
    majorityView: (...values) => client['majorityView'](...values),
    items: (...values) => client['items'](...values),
  };
  return adminCalls(sender, sender);
}
