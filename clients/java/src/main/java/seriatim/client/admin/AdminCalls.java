// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.
package seriatim.client.admin;

import com.google.protobuf.ByteString;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import seriatim.client.internal.Transport;
import seriatim.proto.v1.AccessGrpc;
import seriatim.proto.v1.BrokerGrpc;
import seriatim.proto.v1.DeskGrpc;
import seriatim.proto.v1.NodesGrpc;
import seriatim.proto.v1.SubscriptionsGrpc;

/** The calls of {@link Admin} that follow directly from the protocol. */
public abstract class AdminCalls {
  final Transport transport;

  AdminCalls(Transport transport) {
    this.transport = transport;
  }

  /**
   * Creates an identity. Repeat the call after outcome unknown. ALREADY_EXISTS: IDENTITY_EXISTS.
   * INVALID_ARGUMENT: INVALID_REQUEST (also if the cluster has 10,000 identities). UNAVAILABLE:
   * NO_META_LEADER, NOT_COMMITTED.
   */
  public void createIdentity(String name) {
    var options = new CreateIdentityOptions();
    createIdentity(name, options);
  }

  /**
   * Creates an identity. Repeat the call after outcome unknown. ALREADY_EXISTS: IDENTITY_EXISTS.
   * INVALID_ARGUMENT: INVALID_REQUEST (also if the cluster has 10,000 identities). UNAVAILABLE:
   * NO_META_LEADER, NOT_COMMITTED.
   */
  public void createIdentity(String name, CreateIdentityOptions options) {
    var request = options.toWire();
    request.setName(WireValues.name(name));
    var method = AccessGrpc.getCreateIdentityMethod();
    transport.call(method, request.build(), false);
  }

  /** All identities, sorted by name. */
  public ListIdentitiesResult listIdentities() {
    var request = seriatim.proto.v1.ListIdentitiesRequest.newBuilder();
    var method = AccessGrpc.getListIdentitiesMethod();
    return new ListIdentitiesResult(transport.call(method, request.build(), true));
  }

  /**
   * Removes an identity. The nodes close its connections. NOT_FOUND: UNKNOWN_IDENTITY. UNAVAILABLE:
   * as CreateIdentity.
   */
  public void revokeIdentity(String name) {
    var request = seriatim.proto.v1.RevokeIdentityRequest.newBuilder();
    request.setName(WireValues.name(name));
    var method = AccessGrpc.getRevokeIdentityMethod();
    transport.call(method, request.build(), false);
  }

  /** The identity of the caller. */
  public DescribeCallerResult describeCaller() {
    var request = seriatim.proto.v1.DescribeCallerRequest.newBuilder();
    var method = AccessGrpc.getDescribeCallerMethod();
    return new DescribeCallerResult(transport.call(method, request.build(), true));
  }

  /**
   * Administrative actions and refused access of all nodes, newest first. The cluster keeps the
   * newest 2,000 of each kind.
   */
  public ListAuditEventsResult listAuditEvents() {
    var options = new ListAuditEventsOptions();
    return listAuditEvents(options);
  }

  /**
   * Administrative actions and refused access of all nodes, newest first. The cluster keeps the
   * newest 2,000 of each kind.
   */
  public ListAuditEventsResult listAuditEvents(ListAuditEventsOptions options) {
    var request = options.toWire();
    var method = AccessGrpc.getListAuditEventsMethod();
    return new ListAuditEventsResult(transport.call(method, request.build(), true));
  }

  /**
   * Gives the request types that this server knows, and its limits. The node itself answers, even
   * if the cluster has no leader.
   */
  public GetCapabilitiesResult getCapabilities() {
    var request = seriatim.proto.v1.GetCapabilitiesRequest.newBuilder();
    var method = BrokerGrpc.getGetCapabilitiesMethod();
    return new GetCapabilitiesResult(transport.call(method, request.build(), true));
  }

  /**
   * Gives the nodes, the leader of the meta shard, and every partition with its leader, as the
   * answering node knows them. It also works without a leader.
   */
  public DescribeClusterResult describeCluster() {
    var options = new DescribeClusterOptions();
    return describeCluster(options);
  }

  /**
   * Gives the nodes, the leader of the meta shard, and every partition with its leader, as the
   * answering node knows them. It also works without a leader.
   */
  public DescribeClusterResult describeCluster(DescribeClusterOptions options) {
    var request = options.toWire();
    var method = BrokerGrpc.getDescribeClusterMethod();
    return new DescribeClusterResult(transport.call(method, request.build(), true));
  }

  /** All topics, as the answering node knows them. */
  public ListTopicsResult listTopics() {
    var request = seriatim.proto.v1.ListTopicsRequest.newBuilder();
    var method = BrokerGrpc.getListTopicsMethod();
    return new ListTopicsResult(transport.call(method, request.build(), true));
  }

  /** A topic, its partitions, and how far each replica is. NOT_FOUND: UNKNOWN_TOPIC. */
  public DescribeTopicResult describeTopic(String name) {
    var request = seriatim.proto.v1.DescribeTopicRequest.newBuilder();
    request.setName(WireValues.name(name));
    var method = BrokerGrpc.getDescribeTopicMethod();
    return new DescribeTopicResult(transport.call(method, request.build(), true));
  }

  /**
   * Deletes a topic with its messages and routes; its name may be used again. NOT_FOUND:
   * UNKNOWN_TOPIC. UNAVAILABLE: NO_META_LEADER; NOT_COMMITTED with outcome unknown.
   * INVALID_ARGUMENT: INVALID_REQUEST (a subscription of another topic has it in {@code emitsTo}).
   * The topic's unsent emits are still sent. Unsent emits to it go with it.
   */
  public DeleteTopicResult deleteTopic(String name) {
    var options = new DeleteTopicOptions();
    return deleteTopic(name, options);
  }

  /**
   * Deletes a topic with its messages and routes; its name may be used again. NOT_FOUND:
   * UNKNOWN_TOPIC. UNAVAILABLE: NO_META_LEADER; NOT_COMMITTED with outcome unknown.
   * INVALID_ARGUMENT: INVALID_REQUEST (a subscription of another topic has it in {@code emitsTo}).
   * The topic's unsent emits are still sent. Unsent emits to it go with it.
   */
  public DeleteTopicResult deleteTopic(String name, DeleteTopicOptions options) {
    var request = options.toWire();
    request.setName(WireValues.name(name));
    var method = BrokerGrpc.getDeleteTopicMethod();
    return new DeleteTopicResult(transport.call(method, request.build(), false));
  }

  /**
   * Gives up the unsent emits of the deleted topics of a name. It does not touch a topic that
   * exists. NOT_FOUND: UNKNOWN_TOPIC (no such topic has any). UNAVAILABLE: as for DeleteTopic.
   */
  public void discardEmits(String name) {
    var request = seriatim.proto.v1.DiscardEmitsRequest.newBuilder();
    request.setName(WireValues.name(name));
    var method = BrokerGrpc.getDiscardEmitsMethod();
    transport.call(method, request.build(), false);
  }

  /**
   * The route of a group, awake or asleep. The call does not wake the group. NOT_FOUND:
   * UNKNOWN_TOPIC, UNKNOWN_GROUP (the group has no route).
   */
  public GetRouteResult getRoute(String topic, String group) {
    var request = seriatim.proto.v1.GetRouteRequest.newBuilder();
    request.setTopic(WireValues.name(topic));
    request.setGroup(WireValues.name(group));
    var method = BrokerGrpc.getGetRouteMethod();
    return new GetRouteResult(transport.call(method, request.build(), true));
  }

  /**
   * The routes of a topic, filtered, in no particular order, in pages of up to 1,000. Routes that
   * are created or deleted meanwhile may be missing. The call includes sleeping groups, and does
   * not wake them. A search through millions of them can take tens of seconds, so use GetRoute for
   * an exact name. NOT_FOUND: UNKNOWN_TOPIC, UNKNOWN_PARTITION. Close the stream when you are done.
   */
  public Stream<ListRoutesResult> listRoutes(String topic) {
    var options = new ListRoutesOptions();
    return listRoutes(topic, options);
  }

  /**
   * The routes of a topic, filtered, in no particular order, in pages of up to 1,000. Routes that
   * are created or deleted meanwhile may be missing. The call includes sleeping groups, and does
   * not wake them. A search through millions of them can take tens of seconds, so use GetRoute for
   * an exact name. NOT_FOUND: UNKNOWN_TOPIC, UNKNOWN_PARTITION. Close the stream when you are done.
   */
  public Stream<ListRoutesResult> listRoutes(String topic, ListRoutesOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    var method = BrokerGrpc.getListRoutesMethod();
    return transport.stream(method, request.build()).map(ListRoutesResult::new);
  }

  /**
   * Moves groups to another partition of their topic, and answers when they are there. Producers
   * and consumers go on, and each group keeps its order and its sequences. NOT_FOUND:
   * UNKNOWN_TOPIC, UNKNOWN_PARTITION, UNKNOWN_GROUP. INVALID_ARGUMENT: INVALID_REQUEST.
   * UNAVAILABLE: NO_META_LEADER, NOT_COMMITTED with outcome unknown. RESOURCE_EXHAUSTED: OVERLOADED
   * (16 moves of the topic run). DEADLINE_EXCEEDED: DEADLINE with outcome unknown; the move goes
   * on.
   */
  public MoveGroupsResult moveGroups(String topic, int toPartition, List<String> groups) {
    var request = seriatim.proto.v1.MoveGroupsRequest.newBuilder();
    request.setTopic(WireValues.name(topic));
    request.setToPartition(WireValues.number(toPartition));
    request.addAllGroups(WireValues.list(groups, WireValues::name));
    var method = BrokerGrpc.getMoveGroupsMethod();
    return new MoveGroupsResult(transport.call(method, request.build(), false));
  }

  /**
   * Keeps a group in a partition, and answers when it is there. Balancing leaves the group out, and
   * if it ends and begins again, it begins there. NOT_FOUND: UNKNOWN_TOPIC, UNKNOWN_PARTITION.
   * INVALID_ARGUMENT: INVALID_GROUP, INVALID_REQUEST (1,000 groups of the topic are pinned).
   * Otherwise as MoveGroups.
   */
  public void pinGroup(String topic, String group, int partition) {
    var options = new PinGroupOptions();
    pinGroup(topic, group, partition, options);
  }

  /**
   * Keeps a group in a partition, and answers when it is there. Balancing leaves the group out, and
   * if it ends and begins again, it begins there. NOT_FOUND: UNKNOWN_TOPIC, UNKNOWN_PARTITION.
   * INVALID_ARGUMENT: INVALID_GROUP, INVALID_REQUEST (1,000 groups of the topic are pinned).
   * Otherwise as MoveGroups.
   */
  public void pinGroup(String topic, String group, int partition, PinGroupOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    request.setGroup(WireValues.name(group));
    request.setPartition(WireValues.number(partition));
    var method = BrokerGrpc.getPinGroupMethod();
    transport.call(method, request.build(), false);
  }

  /**
   * What the partitions of a topic receive, which groups send most, and which of them would have to
   * move to balance the load. The rates are smoothed over about 10 seconds. NOT_FOUND:
   * UNKNOWN_TOPIC. INVALID_ARGUMENT: INVALID_REQUEST.
   */
  public DescribeTrafficResult describeTraffic(String topic) {
    var options = new DescribeTrafficOptions();
    return describeTraffic(topic, options);
  }

  /**
   * What the partitions of a topic receive, which groups send most, and which of them would have to
   * move to balance the load. The rates are smoothed over about 10 seconds. NOT_FOUND:
   * UNKNOWN_TOPIC. INVALID_ARGUMENT: INVALID_REQUEST.
   */
  public DescribeTrafficResult describeTraffic(String topic, DescribeTrafficOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    var method = BrokerGrpc.getDescribeTrafficMethod();
    return new DescribeTrafficResult(transport.call(method, request.build(), true));
  }

  /**
   * Operations that concern several partitions or nodes: those that run, and the last ones that
   * ended.
   */
  public ListOperationsResult listOperations() {
    var request = seriatim.proto.v1.ListOperationsRequest.newBuilder();
    var method = BrokerGrpc.getListOperationsMethod();
    return new ListOperationsResult(transport.call(method, request.build(), true));
  }

  /**
   * The pending timers of a topic or of one group, the earliest first. A group that does not exist
   * has none. A topic's list may lack the groups that move at this moment. NOT_FOUND:
   * UNKNOWN_TOPIC. UNAVAILABLE: NO_LEADER, NOT_LEADER, STALE_ROUTE (the group moves).
   */
  public ListTimersResult listTimers(String topic) {
    var options = new ListTimersOptions();
    return listTimers(topic, options);
  }

  /**
   * The pending timers of a topic or of one group, the earliest first. A group that does not exist
   * has none. A topic's list may lack the groups that move at this moment. NOT_FOUND:
   * UNKNOWN_TOPIC. UNAVAILABLE: NO_LEADER, NOT_LEADER, STALE_ROUTE (the group moves).
   */
  public ListTimersResult listTimers(String topic, ListTimersOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    var method = BrokerGrpc.getListTimersMethod();
    return new ListTimersResult(transport.call(method, request.build(), true));
  }

  /**
   * The pending timers of one group with their messages, the earliest first. It wakes no group.
   * Errors as ListTimers.
   */
  public GetTimerMessagesResult getTimerMessages(String topic, String group) {
    var request = seriatim.proto.v1.GetTimerMessagesRequest.newBuilder();
    request.setTopic(WireValues.name(topic));
    request.setGroup(WireValues.name(group));
    var method = BrokerGrpc.getGetTimerMessagesMethod();
    return new GetTimerMessagesResult(transport.call(method, request.build(), true));
  }

  /**
   * Cancels one timer, and says whether it was pending. This call is for operators: it has no order
   * with the sends of a producer, as a TimerChange has. Errors as ListTimers, and also DISK_FULL,
   * OVERLOADED, and NOT_COMMITTED with outcome unknown.
   */
  public CancelTimerResult cancelTimer(String topic, String group, String name) {
    var options = new CancelTimerOptions();
    return cancelTimer(topic, group, name, options);
  }

  /**
   * Cancels one timer, and says whether it was pending. This call is for operators: it has no order
   * with the sends of a producer, as a TimerChange has. Errors as ListTimers, and also DISK_FULL,
   * OVERLOADED, and NOT_COMMITTED with outcome unknown.
   */
  public CancelTimerResult cancelTimer(
      String topic, String group, String name, CancelTimerOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    request.setGroup(WireValues.name(group));
    request.setName(WireValues.name(name));
    Requests.check(request);
    var method = BrokerGrpc.getCancelTimerMethod();
    return new CancelTimerResult(transport.call(method, request.build(), false));
  }

  /**
   * Makes the messages, states, timers, failure reasons and replacements of a group unreadable, in
   * all partitions and subscriptions. Its leases end. Its next message continues its sequence. The
   * bytes stay on disk until retention removes them. After an error with outcome unknown, the group
   * may be deleted in part: repeat the call. A repeat without an etag also deletes what was sent
   * meanwhile. The ids of the group's sends stay for their window, so a repeat of such a send
   * stores nothing. NOT_FOUND: UNKNOWN_TOPIC. INVALID_ARGUMENT: INVALID_GROUP. UNAVAILABLE:
   * NO_LEADER, NOT_LEADER, NOT_READY.
   */
  public DeleteGroupResult deleteGroup(String topic, String group) {
    var options = new DeleteGroupOptions();
    return deleteGroup(topic, group, options);
  }

  /**
   * Makes the messages, states, timers, failure reasons and replacements of a group unreadable, in
   * all partitions and subscriptions. Its leases end. Its next message continues its sequence. The
   * bytes stay on disk until retention removes them. After an error with outcome unknown, the group
   * may be deleted in part: repeat the call. A repeat without an etag also deletes what was sent
   * meanwhile. The ids of the group's sends stay for their window, so a repeat of such a send
   * stores nothing. NOT_FOUND: UNKNOWN_TOPIC. INVALID_ARGUMENT: INVALID_GROUP. UNAVAILABLE:
   * NO_LEADER, NOT_LEADER, NOT_READY.
   */
  public DeleteGroupResult deleteGroup(String topic, String group, DeleteGroupOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    request.setGroup(WireValues.name(group));
    var method = BrokerGrpc.getDeleteGroupMethod();
    return new DeleteGroupResult(transport.call(method, request.build(), false));
  }

  /**
   * Gives up the sleeping groups of log entries that no replica can read, with their states and
   * timers, so that retention can go on. The groups fail with RECORDS_DAMAGED until retention has
   * removed their entry. Then they begin again at sequence 1 without a state. It is safe to repeat.
   * INVALID_ARGUMENT: INVALID_REQUEST (the entry is readable, or has no such groups). NOT_FOUND:
   * UNKNOWN_TOPIC, UNKNOWN_PARTITION. UNAVAILABLE: NOT_LEADER, NOT_READY (a replica that may have
   * the entry is silent).
   */
  public DiscardDamagedGroupsResult discardDamagedGroups(String topic, int partition, long entry) {
    var request = seriatim.proto.v1.DiscardDamagedGroupsRequest.newBuilder();
    request.setTopic(WireValues.name(topic));
    request.setPartition(WireValues.number(partition));
    request.setEntry(WireValues.number(entry));
    var method = BrokerGrpc.getDiscardDamagedGroupsMethod();
    return new DiscardDamagedGroupsResult(transport.call(method, request.build(), false));
  }

  /**
   * The state of the cluster, as it was up to a few seconds ago. It also works without a quorum.
   * NOT_FOUND: UNKNOWN_TOPIC, UNKNOWN_SUBSCRIPTION.
   */
  public GetOverviewResult getOverview() {
    var options = new GetOverviewOptions();
    return getOverview(options);
  }

  /**
   * The state of the cluster, as it was up to a few seconds ago. It also works without a quorum.
   * NOT_FOUND: UNKNOWN_TOPIC, UNKNOWN_SUBSCRIPTION.
   */
  public GetOverviewResult getOverview(GetOverviewOptions options) {
    var request = options.toWire();
    Requests.check(request);
    var method = DeskGrpc.getGetOverviewMethod();
    return new GetOverviewResult(transport.call(method, request.build(), true));
  }

  /**
   * The same, at once and then every two seconds. While a repair runs, every second. Close the
   * stream when you are done.
   */
  public Stream<WatchOverviewResult> watchOverview() {
    var request = seriatim.proto.v1.WatchOverviewRequest.newBuilder();
    var method = DeskGrpc.getWatchOverviewMethod();
    return transport.stream(method, request.build()).map(WatchOverviewResult::new);
  }

  /**
   * Finds the groups that a repair would take now, and changes nothing. NOT_FOUND: UNKNOWN_TOPIC,
   * UNKNOWN_SUBSCRIPTION. INVALID_ARGUMENT: INVALID_REQUEST. UNAVAILABLE: NO_LEADER.
   */
  public PreviewRepairResult previewRepair(
      String topic, String subscription, String cause, GroupResolution resolution) {
    var options = new PreviewRepairOptions();
    return previewRepair(topic, subscription, cause, resolution, options);
  }

  /**
   * Finds the groups that a repair would take now, and changes nothing. NOT_FOUND: UNKNOWN_TOPIC,
   * UNKNOWN_SUBSCRIPTION. INVALID_ARGUMENT: INVALID_REQUEST. UNAVAILABLE: NO_LEADER.
   */
  public PreviewRepairResult previewRepair(
      String topic,
      String subscription,
      String cause,
      GroupResolution resolution,
      PreviewRepairOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    request.setName(WireValues.name(subscription));
    request.setCause(WireValues.name(cause));
    request.setResolutionValue(resolution.toWire());
    var method = DeskGrpc.getPreviewRepairMethod();
    return new PreviewRepairResult(transport.call(method, request.build(), true));
  }

  /**
   * Starts a repair of groups that are parked now, those that have waited longest first. It
   * resolves each of them at most once. After outcome unknown, look for it in ListRepairs.
   * NOT_FOUND: UNKNOWN_TOPIC, UNKNOWN_SUBSCRIPTION. FAILED_PRECONDITION: GROUP_NOT_PARKED (no group
   * has this cause), REPAIR_CONFLICT (a repair of this cause is open, or too many are).
   * INVALID_ARGUMENT: INVALID_REQUEST, MESSAGE_TOO_LARGE. UNAVAILABLE: NO_LEADER, NO_META_LEADER,
   * NOT_COMMITTED.
   */
  public StartRepairResult startRepair(
      String topic, String subscription, String cause, GroupResolution resolution) {
    var options = new StartRepairOptions();
    return startRepair(topic, subscription, cause, resolution, options);
  }

  /**
   * Starts a repair of groups that are parked now, those that have waited longest first. It
   * resolves each of them at most once. After outcome unknown, look for it in ListRepairs.
   * NOT_FOUND: UNKNOWN_TOPIC, UNKNOWN_SUBSCRIPTION. FAILED_PRECONDITION: GROUP_NOT_PARKED (no group
   * has this cause), REPAIR_CONFLICT (a repair of this cause is open, or too many are).
   * INVALID_ARGUMENT: INVALID_REQUEST, MESSAGE_TOO_LARGE. UNAVAILABLE: NO_LEADER, NO_META_LEADER,
   * NOT_COMMITTED.
   */
  public StartRepairResult startRepair(
      String topic,
      String subscription,
      String cause,
      GroupResolution resolution,
      StartRepairOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    request.setName(WireValues.name(subscription));
    request.setCause(WireValues.name(cause));
    request.setResolutionValue(resolution.toWire());
    Requests.check(request);
    var method = DeskGrpc.getStartRepairMethod();
    return new StartRepairResult(transport.call(method, request.build(), false));
  }

  /**
   * Pauses, continues or cancels a repair. Groups that it has resolved stay resolved. NOT_FOUND:
   * UNKNOWN_REPAIR. FAILED_PRECONDITION: REPAIR_CONFLICT (it has ended).
   */
  public void controlRepair(String topic, long id, String state) {
    var options = new ControlRepairOptions();
    controlRepair(topic, id, state, options);
  }

  /**
   * Pauses, continues or cancels a repair. Groups that it has resolved stay resolved. NOT_FOUND:
   * UNKNOWN_REPAIR. FAILED_PRECONDITION: REPAIR_CONFLICT (it has ended).
   */
  public void controlRepair(String topic, long id, String state, ControlRepairOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    request.setId(WireValues.number(id));
    request.setState(WireValues.name(state));
    var method = DeskGrpc.getControlRepairMethod();
    transport.call(method, request.build(), false);
  }

  /**
   * The open repairs and the last 32 that ended, newest first, as the answering node knows them.
   */
  public ListRepairsResult listRepairs() {
    var request = seriatim.proto.v1.ListRepairsRequest.newBuilder();
    var method = DeskGrpc.getListRepairsMethod();
    return new ListRepairsResult(transport.call(method, request.build(), true));
  }

  /**
   * The first offset of a partition with this time stamp or a later one, else its high watermark.
   * NOT_FOUND: UNKNOWN_TOPIC, UNKNOWN_PARTITION. UNAVAILABLE: NO_LEADER, NOT_LEADER.
   */
  public FindOffsetResult findOffset(String topic, int partition, Instant time) {
    var request = seriatim.proto.v1.FindOffsetRequest.newBuilder();
    request.setTopic(WireValues.name(topic));
    request.setPartition(WireValues.number(partition));
    request.setTimeMs(WireValues.millis(time));
    var method = DeskGrpc.getFindOffsetMethod();
    return new FindOffsetResult(transport.call(method, request.build(), true));
  }

  /**
   * Counts the messages that retention would remove at once after a change. It changes nothing.
   * NOT_FOUND: UNKNOWN_TOPIC, UNKNOWN_SUBSCRIPTION. UNAVAILABLE: NO_LEADER, NOT_LEADER.
   */
  public PreviewRetentionResult previewRetention(String topic) {
    var options = new PreviewRetentionOptions();
    return previewRetention(topic, options);
  }

  /**
   * Counts the messages that retention would remove at once after a change. It changes nothing.
   * NOT_FOUND: UNKNOWN_TOPIC, UNKNOWN_SUBSCRIPTION. UNAVAILABLE: NO_LEADER, NOT_LEADER.
   */
  public PreviewRetentionResult previewRetention(String topic, PreviewRetentionOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    var method = DeskGrpc.getPreviewRetentionMethod();
    return new PreviewRetentionResult(transport.call(method, request.build(), true));
  }

  /**
   * Lists the subscriptions of one topic or of all topics, sorted by topic and name, as the
   * answering node knows them.
   */
  public ListSubscriptionsResult listSubscriptions() {
    var options = new ListSubscriptionsOptions();
    return listSubscriptions(options);
  }

  /**
   * Lists the subscriptions of one topic or of all topics, sorted by topic and name, as the
   * answering node knows them.
   */
  public ListSubscriptionsResult listSubscriptions(ListSubscriptionsOptions options) {
    var request = options.toWire();
    var method = SubscriptionsGrpc.getListSubscriptionsMethod();
    return new ListSubscriptionsResult(transport.call(method, request.build(), true));
  }

  /** Gives the settings, the lag of each partition, and the groups that lag most. */
  public DescribeSubscriptionResult describeSubscription(String topic, String subscription) {
    var options = new DescribeSubscriptionOptions();
    return describeSubscription(topic, subscription, options);
  }

  /** Gives the settings, the lag of each partition, and the groups that lag most. */
  public DescribeSubscriptionResult describeSubscription(
      String topic, String subscription, DescribeSubscriptionOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    request.setName(WireValues.name(subscription));
    var method = SubscriptionsGrpc.getDescribeSubscriptionMethod();
    return new DescribeSubscriptionResult(transport.call(method, request.build(), true));
  }

  /**
   * Deletes it with its progress in every partition; open streams end with UNKNOWN_SUBSCRIPTION.
   * The name may be used again.
   */
  public void deleteSubscription(String topic, String subscription) {
    var options = new DeleteSubscriptionOptions();
    deleteSubscription(topic, subscription, options);
  }

  /**
   * Deletes it with its progress in every partition; open streams end with UNKNOWN_SUBSCRIPTION.
   * The name may be used again.
   */
  public void deleteSubscription(
      String topic, String subscription, DeleteSubscriptionOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    request.setName(WireValues.name(subscription));
    var method = SubscriptionsGrpc.getDeleteSubscriptionMethod();
    transport.call(method, request.build(), false);
  }

  /**
   * Moves the whole subscription to another start, and begins a new generation. It ends all leases
   * and forgets cursors, failures, and parked and paused groups. With {@code dryRun} it changes
   * nothing, and says which messages would be delivered again or skipped. INVALID_ARGUMENT:
   * INVALID_SUBSCRIPTION.
   */
  public ResetSubscriptionResult resetSubscription(
      String topic, String subscription, SubscriptionStart start) {
    var options = new ResetSubscriptionOptions();
    return resetSubscription(topic, subscription, start, options);
  }

  /**
   * Moves the whole subscription to another start, and begins a new generation. It ends all leases
   * and forgets cursors, failures, and parked and paused groups. With {@code dryRun} it changes
   * nothing, and says which messages would be delivered again or skipped. INVALID_ARGUMENT:
   * INVALID_SUBSCRIPTION.
   */
  public ResetSubscriptionResult resetSubscription(
      String topic,
      String subscription,
      SubscriptionStart start,
      ResetSubscriptionOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    request.setName(WireValues.name(subscription));
    request.setStartValue(start.toWire());
    Requests.check(request);
    var method = SubscriptionsGrpc.getResetSubscriptionMethod();
    return new ResetSubscriptionResult(transport.call(method, request.build(), false));
  }

  /**
   * Stops delivery of the whole subscription or of one group. Consumers may still settle messages
   * that they hold. It also recalls the messages whose handling has not begun, and waits up to 2.5
   * seconds until the consumers have confirmed that. A repeated call changes nothing, but waits
   * again. NOT_FOUND: UNKNOWN_GROUP.
   */
  public PauseSubscriptionResult pauseSubscription(String topic, String subscription) {
    var options = new PauseSubscriptionOptions();
    return pauseSubscription(topic, subscription, options);
  }

  /**
   * Stops delivery of the whole subscription or of one group. Consumers may still settle messages
   * that they hold. It also recalls the messages whose handling has not begun, and waits up to 2.5
   * seconds until the consumers have confirmed that. A repeated call changes nothing, but waits
   * again. NOT_FOUND: UNKNOWN_GROUP.
   */
  public PauseSubscriptionResult pauseSubscription(
      String topic, String subscription, PauseSubscriptionOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    request.setName(WireValues.name(subscription));
    var method = SubscriptionsGrpc.getPauseSubscriptionMethod();
    return new PauseSubscriptionResult(transport.call(method, request.build(), false));
  }

  /**
   * Ends the pause of the whole subscription or of one group. A repeated call changes nothing.
   * NOT_FOUND: UNKNOWN_GROUP.
   */
  public void resumeSubscription(String topic, String subscription) {
    var options = new ResumeSubscriptionOptions();
    resumeSubscription(topic, subscription, options);
  }

  /**
   * Ends the pause of the whole subscription or of one group. A repeated call changes nothing.
   * NOT_FOUND: UNKNOWN_GROUP.
   */
  public void resumeSubscription(
      String topic, String subscription, ResumeSubscriptionOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    request.setName(WireValues.name(subscription));
    var method = SubscriptionsGrpc.getResumeSubscriptionMethod();
    transport.call(method, request.build(), false);
  }

  /**
   * Makes {@code sequence} the head of a group again. The group's lease ends, and its failures are
   * forgotten. NOT_FOUND: UNKNOWN_GROUP. OUT_OF_RANGE: SEQUENCE_OUT_OF_RANGE (no longer stored, or
   * after the head). FAILED_PRECONDITION: GROUP_PARKED (resolve it first).
   */
  public RewindGroupResult rewindGroup(
      String topic, String subscription, String group, long sequence) {
    var options = new RewindGroupOptions();
    return rewindGroup(topic, subscription, group, sequence, options);
  }

  /**
   * Makes {@code sequence} the head of a group again. The group's lease ends, and its failures are
   * forgotten. NOT_FOUND: UNKNOWN_GROUP. OUT_OF_RANGE: SEQUENCE_OUT_OF_RANGE (no longer stored, or
   * after the head). FAILED_PRECONDITION: GROUP_PARKED (resolve it first).
   */
  public RewindGroupResult rewindGroup(
      String topic, String subscription, String group, long sequence, RewindGroupOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    request.setName(WireValues.name(subscription));
    request.setGroup(WireValues.text(group));
    request.setSequence(WireValues.number(sequence));
    var method = SubscriptionsGrpc.getRewindGroupMethod();
    return new RewindGroupResult(transport.call(method, request.build(), false));
  }

  /**
   * Explains the state of one group in a subscription, and what happens next. NOT_FOUND:
   * UNKNOWN_GROUP. INVALID_ARGUMENT: INVALID_GROUP (the name is empty). Every partition has a group
   * with the empty name; only the two lists, ResolveGroup and DiscardSends work with it.
   */
  public ExplainGroupResult explainGroup(String topic, String subscription, String group) {
    var options = new ExplainGroupOptions();
    return explainGroup(topic, subscription, group, options);
  }

  /**
   * Explains the state of one group in a subscription, and what happens next. NOT_FOUND:
   * UNKNOWN_GROUP. INVALID_ARGUMENT: INVALID_GROUP (the name is empty). Every partition has a group
   * with the empty name; only the two lists, ResolveGroup and DiscardSends work with it.
   */
  public ExplainGroupResult explainGroup(
      String topic, String subscription, String group, ExplainGroupOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    request.setName(WireValues.name(subscription));
    request.setGroup(WireValues.text(group));
    var method = SubscriptionsGrpc.getExplainGroupMethod();
    return new ExplainGroupResult(transport.call(method, request.build(), true));
  }

  /**
   * Lists the parked groups, in no particular order, in pages of up to 1,000. With {@code limit},
   * it gives one page that is sorted by name. It fails if a partition can't be asked.
   * INVALID_ARGUMENT: INVALID_REQUEST (the limit is too high). UNAVAILABLE: NO_LEADER, NOT_LEADER.
   * Close the stream when you are done.
   */
  public Stream<ListParkedGroupsResult> listParkedGroups(String topic, String subscription) {
    var options = new ListParkedGroupsOptions();
    return listParkedGroups(topic, subscription, options);
  }

  /**
   * Lists the parked groups, in no particular order, in pages of up to 1,000. With {@code limit},
   * it gives one page that is sorted by name. It fails if a partition can't be asked.
   * INVALID_ARGUMENT: INVALID_REQUEST (the limit is too high). UNAVAILABLE: NO_LEADER, NOT_LEADER.
   * Close the stream when you are done.
   */
  public Stream<ListParkedGroupsResult> listParkedGroups(
      String topic, String subscription, ListParkedGroupsOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    request.setName(WireValues.name(subscription));
    var method = SubscriptionsGrpc.getListParkedGroupsMethod();
    return transport.stream(method, request.build()).map(ListParkedGroupsResult::new);
  }

  /**
   * Gives one page of the groups that are parked, paused by name, postponed or blocked, sorted by
   * name. Errors as ListParkedGroups.
   */
  public ListWaitingGroupsResult listWaitingGroups(String topic, String subscription) {
    var options = new ListWaitingGroupsOptions();
    return listWaitingGroups(topic, subscription, options);
  }

  /**
   * Gives one page of the groups that are parked, paused by name, postponed or blocked, sorted by
   * name. Errors as ListParkedGroups.
   */
  public ListWaitingGroupsResult listWaitingGroups(
      String topic, String subscription, ListWaitingGroupsOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    request.setName(WireValues.name(subscription));
    var method = SubscriptionsGrpc.getListWaitingGroupsMethod();
    return new ListWaitingGroupsResult(transport.call(method, request.build(), true));
  }

  /**
   * Acts on the head of a parked group; with {@code anyWaiting}, also of a paused, postponed or
   * blocked one. The group's lease and its delay end, but a pause and a stuck send stay. NOT_FOUND:
   * UNKNOWN_GROUP. FAILED_PRECONDITION: GROUP_NOT_PARKED, HEAD_CHANGED. INVALID_ARGUMENT:
   * INVALID_MESSAGE, INVALID_GROUP, MESSAGE_TOO_LARGE (all about the replacement).
   * RESOURCE_EXHAUSTED: OVERLOADED (this partition has too many replacements).
   */
  public ResolveGroupResult resolveGroup(
      String topic, String subscription, String group, GroupResolution resolution) {
    var options = new ResolveGroupOptions();
    return resolveGroup(topic, subscription, group, resolution, options);
  }

  /**
   * Acts on the head of a parked group; with {@code anyWaiting}, also of a paused, postponed or
   * blocked one. The group's lease and its delay end, but a pause and a stuck send stay. NOT_FOUND:
   * UNKNOWN_GROUP. FAILED_PRECONDITION: GROUP_NOT_PARKED, HEAD_CHANGED. INVALID_ARGUMENT:
   * INVALID_MESSAGE, INVALID_GROUP, MESSAGE_TOO_LARGE (all about the replacement).
   * RESOURCE_EXHAUSTED: OVERLOADED (this partition has too many replacements).
   */
  public ResolveGroupResult resolveGroup(
      String topic,
      String subscription,
      String group,
      GroupResolution resolution,
      ResolveGroupOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    request.setName(WireValues.name(subscription));
    request.setGroup(WireValues.text(group));
    request.setResolutionValue(resolution.toWire());
    Requests.check(request);
    var method = SubscriptionsGrpc.getResolveGroupMethod();
    return new ResolveGroupResult(transport.call(method, request.build(), false));
  }

  /**
   * Cancels a group's messages up to a sequence, in this subscription only. They count as settled,
   * without a failure or a dead letter. The subscription never starts them again, and stores no
   * step of theirs. A handler that has one loses its lease, and waiting calls get CANCELLED. A
   * parked group continues, and a pause stays. With {@code upTo}, a repeat is harmless. NOT_FOUND:
   * UNKNOWN_GROUP (only with {@code upTo}). OUT_OF_RANGE: SEQUENCE_OUT_OF_RANGE (after the group's
   * last message). INVALID_ARGUMENT: INVALID_GROUP, INVALID_REQUEST. UNIMPLEMENTED: UNSUPPORTED (at
   * feature level 10).
   */
  public CancelMessagesResult cancelMessages(String topic, String subscription, String group) {
    var options = new CancelMessagesOptions();
    return cancelMessages(topic, subscription, group, options);
  }

  /**
   * Cancels a group's messages up to a sequence, in this subscription only. They count as settled,
   * without a failure or a dead letter. The subscription never starts them again, and stores no
   * step of theirs. A handler that has one loses its lease, and waiting calls get CANCELLED. A
   * parked group continues, and a pause stays. With {@code upTo}, a repeat is harmless. NOT_FOUND:
   * UNKNOWN_GROUP (only with {@code upTo}). OUT_OF_RANGE: SEQUENCE_OUT_OF_RANGE (after the group's
   * last message). INVALID_ARGUMENT: INVALID_GROUP, INVALID_REQUEST. UNIMPLEMENTED: UNSUPPORTED (at
   * feature level 10).
   */
  public CancelMessagesResult cancelMessages(
      String topic, String subscription, String group, CancelMessagesOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    request.setName(WireValues.name(subscription));
    request.setGroup(WireValues.name(group));
    var method = SubscriptionsGrpc.getCancelMessagesMethod();
    return new CancelMessagesResult(transport.call(method, request.build(), false));
  }

  /**
   * Drops the stuck sends of a blocked group for good, and records that as an action. NOT_FOUND:
   * UNKNOWN_GROUP. FAILED_PRECONDITION: GROUP_NOT_PARKED (it has no stuck send).
   */
  public DiscardSendsResult discardSends(String topic, String subscription, String group) {
    var options = new DiscardSendsOptions();
    return discardSends(topic, subscription, group, options);
  }

  /**
   * Drops the stuck sends of a blocked group for good, and records that as an action. NOT_FOUND:
   * UNKNOWN_GROUP. FAILED_PRECONDITION: GROUP_NOT_PARKED (it has no stuck send).
   */
  public DiscardSendsResult discardSends(
      String topic, String subscription, String group, DiscardSendsOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    request.setName(WireValues.name(subscription));
    request.setGroup(WireValues.text(group));
    var method = SubscriptionsGrpc.getDiscardSendsMethod();
    return new DiscardSendsResult(transport.call(method, request.build(), false));
  }

  /**
   * Lists who did what to a subscription and its groups, and why; newest first. The broker keeps
   * 1,000 actions of each partition, and of the whole subscription. Its own actions never displace
   * the newest 500 of operators.
   */
  public ListSubscriptionActionsResult listSubscriptionActions(String topic, String subscription) {
    var options = new ListSubscriptionActionsOptions();
    return listSubscriptionActions(topic, subscription, options);
  }

  /**
   * Lists who did what to a subscription and its groups, and why; newest first. The broker keeps
   * 1,000 actions of each partition, and of the whole subscription. Its own actions never displace
   * the newest 500 of operators.
   */
  public ListSubscriptionActionsResult listSubscriptionActions(
      String topic, String subscription, ListSubscriptionActionsOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    request.setName(WireValues.name(subscription));
    var method = SubscriptionsGrpc.getListSubscriptionActionsMethod();
    return new ListSubscriptionActionsResult(transport.call(method, request.build(), true));
  }

  /**
   * Gives the committed state of a group in a subscription with {@code steps}. An unknown group has
   * none. INVALID_ARGUMENT: INVALID_SUBSCRIPTION (it has no steps), INVALID_GROUP. Also
   * RECORDS_DAMAGED, and the retryable errors of ExplainGroup.
   */
  public GetStateResult getState(String topic, String subscription, String group) {
    var request = seriatim.proto.v1.GetStateRequest.newBuilder();
    request.setTopic(WireValues.name(topic));
    request.setName(WireValues.name(subscription));
    request.setGroup(WireValues.text(group));
    var method = SubscriptionsGrpc.getGetStateMethod();
    return new GetStateResult(transport.call(method, request.build(), true));
  }

  /**
   * Gives a page of the committed states of a subscription with {@code steps}, and wakes no group.
   * Call it with each {@code nextCursor}, at any node, until that is empty. Any page can be empty.
   * The list has no order and is no snapshot. A group that has a state all the time comes exactly
   * once. If groups of the topic move meanwhile, the call fails: the first page with STALE_ROUTE,
   * and a later one with READ_RESET. Then drop what you have, and begin again. Errors as GetState,
   * and INVALID_REQUEST for a wrong cursor or limit.
   */
  public ListStatesResult listStates(String topic, String subscription) {
    var options = new ListStatesOptions();
    return listStates(topic, subscription, options);
  }

  /**
   * Gives a page of the committed states of a subscription with {@code steps}, and wakes no group.
   * Call it with each {@code nextCursor}, at any node, until that is empty. Any page can be empty.
   * The list has no order and is no snapshot. A group that has a state all the time comes exactly
   * once. If groups of the topic move meanwhile, the call fails: the first page with STALE_ROUTE,
   * and a later one with READ_RESET. Then drop what you have, and begin again. Errors as GetState,
   * and INVALID_REQUEST for a wrong cursor or limit.
   */
  public ListStatesResult listStates(String topic, String subscription, ListStatesOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    request.setName(WireValues.name(subscription));
    var method = SubscriptionsGrpc.getListStatesMethod();
    return new ListStatesResult(transport.call(method, request.build(), true));
  }

  /**
   * Corrects the state of a group, and records that as an action. A step that began with the old
   * state has no effect, and runs again. A parked group stays parked. Errors as GetState and
   * ResolveGroup.
   */
  public void setState(String topic, String subscription, String group, byte[] state) {
    var options = new SetStateOptions();
    setState(topic, subscription, group, state, options);
  }

  /**
   * Corrects the state of a group, and records that as an action. A step that began with the old
   * state has no effect, and runs again. A parked group stays parked. Errors as GetState and
   * ResolveGroup.
   */
  public void setState(
      String topic, String subscription, String group, byte[] state, SetStateOptions options) {
    var request = options.toWire();
    request.setTopic(WireValues.name(topic));
    request.setName(WireValues.name(subscription));
    request.setGroup(WireValues.text(group));
    request.setState(ByteString.copyFrom(state));
    var method = SubscriptionsGrpc.getSetStateMethod();
    transport.call(method, request.build(), false);
  }

  /** The nodes, and the progress of their relocations. It also works without a quorum. */
  public ListNodesResult listNodes() {
    var request = seriatim.proto.v1.ListNodesRequest.newBuilder();
    var method = NodesGrpc.getListNodesMethod();
    return new ListNodesResult(transport.call(method, request.build(), true));
  }

  /** Lets a node join. It gets replicas once it runs. INVALID_ARGUMENT: INVALID_REQUEST. */
  public void addNode(int id, String peerAddress) {
    var request = seriatim.proto.v1.AddNodeRequest.newBuilder();
    request.setId(WireValues.number(id));
    request.setPeerAddress(WireValues.name(peerAddress));
    var method = NodesGrpc.getAddNodeMethod();
    transport.call(method, request.build(), false);
  }

  /** Begins to relocate all replicas of a node. NOT_FOUND: UNKNOWN_NODE. */
  public void drainNode(int id) {
    var options = new DrainNodeOptions();
    drainNode(id, options);
  }

  /** Begins to relocate all replicas of a node. NOT_FOUND: UNKNOWN_NODE. */
  public void drainNode(int id, DrainNodeOptions options) {
    var request = options.toWire();
    request.setId(WireValues.number(id));
    var method = NodesGrpc.getDrainNodeMethod();
    transport.call(method, request.build(), false);
  }

  /**
   * Begins to drain a node. The cluster removes it when it is empty. The node may be down.
   * NOT_FOUND: UNKNOWN_NODE.
   */
  public void removeNode(int id) {
    var request = seriatim.proto.v1.RemoveNodeRequest.newBuilder();
    request.setId(WireValues.number(id));
    var method = NodesGrpc.getRemoveNodeMethod();
    transport.call(method, request.build(), false);
  }

  /**
   * Raises the cluster's feature level. After this, nodes can't return to an earlier version. Level
   * 11 turns on {@code retainUnread} for all subscriptions but those of SQS queues.
   * FAILED_PRECONDITION: NODE_CONFLICT, CONFIRMATION_NEEDED (see {@code acceptBacklogs}).
   */
  public FinishUpgradeResult finishUpgrade() {
    var options = new FinishUpgradeOptions();
    return finishUpgrade(options);
  }

  /**
   * Raises the cluster's feature level. After this, nodes can't return to an earlier version. Level
   * 11 turns on {@code retainUnread} for all subscriptions but those of SQS queues.
   * FAILED_PRECONDITION: NODE_CONFLICT, CONFIRMATION_NEEDED (see {@code acceptBacklogs}).
   */
  public FinishUpgradeResult finishUpgrade(FinishUpgradeOptions options) {
    var request = options.toWire();
    var method = NodesGrpc.getFinishUpgradeMethod();
    return new FinishUpgradeResult(transport.call(method, request.build(), false));
  }

  /**
   * Continues each shard that has lost its majority from its best surviving replica, and removes
   * the lost nodes. THIS CAN LOSE ACKNOWLEDGED MESSAGES. All other nodes must answer.
   */
  public RecoverClusterResult recoverCluster(List<Integer> lostNodes) {
    var options = new RecoverClusterOptions();
    return recoverCluster(lostNodes, options);
  }

  /**
   * Continues each shard that has lost its majority from its best surviving replica, and removes
   * the lost nodes. THIS CAN LOSE ACKNOWLEDGED MESSAGES. All other nodes must answer.
   */
  public RecoverClusterResult recoverCluster(
      List<Integer> lostNodes, RecoverClusterOptions options) {
    var request = options.toWire();
    request.addAllLostNodes(WireValues.list(lostNodes, WireValues::number));
    var method = NodesGrpc.getRecoverClusterMethod();
    return new RecoverClusterResult(transport.call(method, request.build(), false));
  }
}
