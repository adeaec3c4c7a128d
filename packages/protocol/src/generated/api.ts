// Generated from proto/seriatim/v1 by packages/protocol/scripts/generate.mjs. Do not edit.
/** The API as the proto files describe it. Messages are plain objects; 64-bit fields are safe integers. */
import type { Buffer } from 'node:buffer';
import type { MethodDefinition, ServiceDefinition } from '@grpc/grpc-js';
import { bytesAnsweredMethod, opaqueMethod, smallMethod } from '../method-definition.ts';

/** Fully qualified name of the service, as health checks ask for it. */
export const BROKER_SERVICE_NAME = 'seriatim.v1.Broker';

/**
 * The broker's public API. Any node answers any call. If another node leads the partition, the
 * request is forwarded once. proto/README.md is the guide for authors of clients.
 *
 * Errors. docs/reference/errors.md gives the gRPC status of each code. A refused call also has
 * these trailers:
 * - `seriatim-code`: the stable name of the error, which clients switch on;
 * - `seriatim-outcome`: `not-applied` (certainly nothing changed) or `unknown` (something may have
 *   changed);
 * - `seriatim-leader`: host:port of the node to ask instead, where known;
 * - `seriatim-retry`: `yes` if the same request may succeed after a pause, otherwise `no`;
 * - `seriatim-run`: if one run has made the node refuse a whole produce request, its index from 0.
 *   The other runs can be sent again at once;
 * - `seriatim-first-receipt`: with ID_REUSED, the FirstReceipt of that run or of the only one, as
 *   `partition:offset:sequence:route_epoch`.
 *
 * errors.proto lists the codes.
 *
 * Every call may end with INVALID_ARGUMENT (INVALID_REQUEST: unknown field, field given twice,
 * wrong wire type, bytes that stop in the middle, text that is not UTF-8, a number out of range),
 * UNAVAILABLE (NOT_READY, SHUTTING_DOWN, PEER_UNREACHABLE), DEADLINE_EXCEEDED (DEADLINE) and
 * INTERNAL; the comments below name what else it may end with. A secured cluster also checks
 * credentials, rights and limits: see the service Access.
 *
 * Etags. Some responses have an `etag`, an opaque text that stands for what they show. A request
 * with the field `etag` says from which call to take it, and then applies only to what was shown.
 * Otherwise it fails with FAILED_PRECONDITION: HEAD_CHANGED, and changes nothing. Only a deletion
 * or a discard of a group that has moved can stop halfway, with the outcome unknown. Etags are
 * empty until an upgrade from 0.2.0 is finished.
 *
 * 64-bit numbers are at most 2^53 - 1 on this API. Only `producer_timestamp_ms` of a Message may be
 * any 64-bit value. Times are milliseconds since 1970-01-01 UTC, sizes are bytes.
 */
export interface BrokerService extends ServiceDefinition {
  /**
   * Gives the request types that this server knows, and its limits. The node itself answers, even
   * if the cluster has no leader.
   */
  readonly GetCapabilities: MethodDefinition<GetCapabilitiesRequest, GetCapabilitiesResponse>;
  /**
   * Gives the nodes, the leader of the meta shard, and every partition with its leader, as the
   * answering node knows them. It also works without a leader.
   */
  readonly DescribeCluster: MethodDefinition<DescribeClusterRequest, DescribeClusterResponse>;
  /**
   * Creates a topic, and answers when each of its partitions has a leader. If the topic exists, the
   * call compares the named settings with it, and reports the differences. A repeat is harmless.
   * - Without `ensure`, it changes nothing. It fails with TOPIC_EXISTS if the topic has a shorter
   *   retention or id window, a smaller size limit, or another number of replicas.
   * - With `ensure`, it raises `retention_ms`, `retention_bytes`, `id_window_ms`, `group_ttl_ms`,
   *   `groups_max` and `partitions`, and lowers none. With nothing to change, any right on the
   *   topic is enough.
   *
   * INVALID_ARGUMENT: INVALID_TOPIC_NAME, INVALID_PARTITION_COUNT, INVALID_REPLICA_COUNT,
   * INVALID_REQUEST. ALREADY_EXISTS: TOPIC_EXISTS. UNAVAILABLE: NOT_READY, NO_META_LEADER;
   * NOT_COMMITTED with outcome unknown.
   */
  readonly DeclareTopic: MethodDefinition<DeclareTopicRequest, DeclareTopicResponse>;
  /**
   * For clients of 0.2.0; use DeclareTopic. This call accepts an existing topic with any settings
   * but another number of replicas, and only names the differences in `hint`.
   */
  readonly CreateTopic: MethodDefinition<CreateTopicRequest, CreateTopicResponse>;
  /** All topics, as the answering node knows them. */
  readonly ListTopics: MethodDefinition<ListTopicsRequest, ListTopicsResponse>;
  /** A topic, its partitions, and how far each replica is. NOT_FOUND: UNKNOWN_TOPIC. */
  readonly DescribeTopic: MethodDefinition<DescribeTopicRequest, DescribeTopicResponse>;
  /**
   * Changes settings of a topic, and adds partitions. It answers when new groups go to the new
   * partitions. Repeat the call after outcome unknown. INVALID_ARGUMENT: INVALID_REQUEST,
   * INVALID_PARTITION_COUNT. NOT_FOUND: UNKNOWN_TOPIC. UNAVAILABLE: NO_META_LEADER; NOT_COMMITTED
   * with outcome unknown. DEADLINE_EXCEEDED: DEADLINE with outcome unknown, the new partitions will
   * come.
   */
  readonly AlterTopic: MethodDefinition<AlterTopicRequest, AlterTopicResponse>;
  /**
   * Deletes a topic with its messages and routes; its name may be used again. NOT_FOUND:
   * UNKNOWN_TOPIC. UNAVAILABLE: NO_META_LEADER; NOT_COMMITTED with outcome unknown.
   * INVALID_ARGUMENT: INVALID_REQUEST (a subscription of another topic has it in `emits_to`). The
   * topic's unsent emits are still sent. Unsent emits to it go with it.
   */
  readonly DeleteTopic: MethodDefinition<DeleteTopicRequest, DeleteTopicResponse>;
  /**
   * Gives up the unsent emits of the deleted topics of a name. It does not touch a topic that
   * exists. NOT_FOUND: UNKNOWN_TOPIC (no such topic has any). UNAVAILABLE: as for DeleteTopic.
   */
  readonly DiscardEmits: MethodDefinition<DiscardEmitsRequest, DiscardEmitsResponse>;
  /**
   * Gives a new producer id. An idempotent producer needs one: see OrderedProduceRequest.
   * UNAVAILABLE: NO_META_LEADER, NOT_COMMITTED. A repeated call only uses up another id.
   */
  readonly InitProducer: MethodDefinition<InitProducerRequest, InitProducerResponse>;
  /**
   * Opens a named producer in a topic, or asks for more groups as that producer: see
   * OpenWriterRequest. It answers when every partition asked has answered. The response lists what
   * single partitions refused. INVALID_ARGUMENT: INVALID_PRODUCER_NAME, INVALID_GROUP,
   * BATCH_TOO_LARGE. NOT_FOUND: UNKNOWN_TOPIC. FAILED_PRECONDITION: PRODUCER_FENCED. UNAVAILABLE:
   * TOPIC_NOT_READY, NO_META_LEADER; NOT_COMMITTED with outcome unknown: repeat the call.
   */
  readonly OpenWriter: MethodDefinition<OpenWriterRequest, OpenWriterResponse>;
  /**
   * Routes each message by its group, assigns new groups to partitions, and writes to the
   * partitions in parallel. Answers when every message is settled. Partial success is a normal
   * answer with status OK. If all messages fail with the same code and outcome, the call fails with
   * these (never with SEQUENCE_CONFLICT). The request as a whole is refused for the following
   * errors, and then nothing is stored. INVALID_ARGUMENT: INVALID_REQUEST, INVALID_MESSAGE,
   * INVALID_GROUP, MESSAGE_TOO_LARGE, BATCH_TOO_LARGE (each names the message, the value and the
   * limit). NOT_FOUND: UNKNOWN_TOPIC. UNAVAILABLE: TOPIC_NOT_READY. RESOURCE_EXHAUSTED: OVERLOADED.
   */
  readonly OrderedProduce: MethodDefinition<Buffer, Buffer>;
  /**
   * Does the same as OrderedProduce, for many small requests. They share one stream, so each costs
   * much less than a call of its own. Answers come in any order, each with the number of its call.
   * The stream itself may end with INVALID_ARGUMENT: INVALID_REQUEST (the frame around a request is
   * wrong). It ends with UNAVAILABLE: SHUTTING_DOWN after the node has answered all calls that it
   * accepted. The outcome of a call without an answer is unknown.
   */
  readonly OrderedProduceStream: MethodDefinition<Buffer, Buffer>;
  /**
   * Appends messages without a group to a named partition, in request order, all or none. It does
   * not detect duplicates: after outcome `unknown`, a retry may store the messages twice.
   * INVALID_ARGUMENT: as OrderedProduce, and GROUP_NOT_ALLOWED. NOT_FOUND: UNKNOWN_TOPIC,
   * UNKNOWN_PARTITION. UNAVAILABLE: NOT_LEADER, NO_LEADER, TOPIC_NOT_READY; NOT_COMMITTED with
   * outcome unknown. RESOURCE_EXHAUSTED: OVERLOADED, DISK_FULL.
   */
  readonly Produce: MethodDefinition<Buffer, Buffer>;
  /**
   * Streams the records of one partition from an offset on, or with `follow_group` those of one
   * group wherever they are. At the end it waits for more records, or ends if `until_end` is set.
   * INVALID_ARGUMENT: INVALID_REQUEST, INVALID_GROUP. NOT_FOUND: UNKNOWN_TOPIC, UNKNOWN_PARTITION.
   * OUT_OF_RANGE: OFFSET_OUT_OF_RANGE (below the low watermark, or above the high one).
   * UNAVAILABLE: NO_LEADER, NOT_LEADER, NOT_READY: open it again at the leader, after the last
   * record received.
   */
  readonly Fetch: MethodDefinition<FetchRequest, Buffer>;
  /**
   * The route of a group, awake or asleep. The call does not wake the group. NOT_FOUND:
   * UNKNOWN_TOPIC, UNKNOWN_GROUP (the group has no route).
   */
  readonly GetRoute: MethodDefinition<GetRouteRequest, GetRouteResponse>;
  /**
   * The routes of a topic, filtered, in no particular order, in pages of up to 1,000. Routes that
   * are created or deleted meanwhile may be missing. The call includes sleeping groups, and does
   * not wake them. A search through millions of them can take tens of seconds, so use GetRoute for
   * an exact name. NOT_FOUND: UNKNOWN_TOPIC, UNKNOWN_PARTITION.
   */
  readonly ListRoutes: MethodDefinition<ListRoutesRequest, ListRoutesResponse>;
  /**
   * Finds groups by a part of their name, and wakes none. One call looks at up to 50,000 names.
   * Call it with each `next_cursor`, at any node, until that is empty. Any page can be empty. A
   * group that is created or moved meanwhile can be missing, or come twice. NOT_FOUND:
   * UNKNOWN_TOPIC. INVALID_ARGUMENT: INVALID_GROUP, INVALID_REQUEST (a wrong cursor).
   */
  readonly SearchGroups: MethodDefinition<SearchGroupsRequest, SearchGroupsResponse>;
  /**
   * Moves groups to another partition of their topic, and answers when they are there. Producers
   * and consumers go on, and each group keeps its order and its sequences. NOT_FOUND:
   * UNKNOWN_TOPIC, UNKNOWN_PARTITION, UNKNOWN_GROUP. INVALID_ARGUMENT: INVALID_REQUEST.
   * UNAVAILABLE: NO_META_LEADER, NOT_COMMITTED with outcome unknown. RESOURCE_EXHAUSTED: OVERLOADED
   * (16 moves of the topic run). DEADLINE_EXCEEDED: DEADLINE with outcome unknown; the move goes
   * on.
   */
  readonly MoveGroups: MethodDefinition<MoveGroupsRequest, MoveGroupsResponse>;
  /**
   * Keeps a group in a partition, and answers when it is there. Balancing leaves the group out, and
   * if it ends and begins again, it begins there. NOT_FOUND: UNKNOWN_TOPIC, UNKNOWN_PARTITION.
   * INVALID_ARGUMENT: INVALID_GROUP, INVALID_REQUEST (1,000 groups of the topic are pinned).
   * Otherwise as MoveGroups.
   */
  readonly PinGroup: MethodDefinition<PinGroupRequest, PinGroupResponse>;
  /**
   * What the partitions of a topic receive, which groups send most, and which of them would have to
   * move to balance the load. The rates are smoothed over about 10 seconds. NOT_FOUND:
   * UNKNOWN_TOPIC. INVALID_ARGUMENT: INVALID_REQUEST.
   */
  readonly DescribeTraffic: MethodDefinition<DescribeTrafficRequest, DescribeTrafficResponse>;
  /**
   * Operations that concern several partitions or nodes: those that run, and the last ones that
   * ended.
   */
  readonly ListOperations: MethodDefinition<ListOperationsRequest, ListOperationsResponse>;
  /**
   * The pending timers of a topic or of one group, the earliest first. A group that does not exist
   * has none. A topic's list may lack the groups that move at this moment. NOT_FOUND:
   * UNKNOWN_TOPIC. UNAVAILABLE: NO_LEADER, NOT_LEADER, STALE_ROUTE (the group moves).
   */
  readonly ListTimers: MethodDefinition<ListTimersRequest, ListTimersResponse>;
  /**
   * The pending timers of one group with their messages, the earliest first. It wakes no group.
   * Errors as ListTimers.
   */
  readonly GetTimerMessages: MethodDefinition<GetTimerMessagesRequest, GetTimerMessagesResponse>;
  /**
   * Cancels one timer, and says whether it was pending. This call is for operators: it has no order
   * with the sends of a producer, as a TimerChange has. Errors as ListTimers, and also DISK_FULL,
   * OVERLOADED, and NOT_COMMITTED with outcome unknown.
   */
  readonly CancelTimer: MethodDefinition<CancelTimerRequest, CancelTimerResponse>;
  /**
   * Makes the messages, states, timers, failure reasons and replacements of a group unreadable, in
   * all partitions and subscriptions. Its leases end. Its next message continues its sequence. The
   * bytes stay on disk until retention removes them. After an error with outcome unknown, the group
   * may be deleted in part: repeat the call. A repeat without an etag also deletes what was sent
   * meanwhile. The ids of the group's sends stay for their window, so a repeat of such a send
   * stores nothing. NOT_FOUND: UNKNOWN_TOPIC. INVALID_ARGUMENT: INVALID_GROUP. UNAVAILABLE:
   * NO_LEADER, NOT_LEADER, NOT_READY.
   */
  readonly DeleteGroup: MethodDefinition<DeleteGroupRequest, DeleteGroupResponse>;
  /**
   * Gives up the sleeping groups of log entries that no replica can read, with their states and
   * timers, so that retention can go on. The groups fail with RECORDS_DAMAGED until retention has
   * removed their entry. Then they begin again at sequence 1 without a state. It is safe to repeat.
   * INVALID_ARGUMENT: INVALID_REQUEST (the entry is readable, or has no such groups). NOT_FOUND:
   * UNKNOWN_TOPIC, UNKNOWN_PARTITION. UNAVAILABLE: NOT_LEADER, NOT_READY (a replica that may have
   * the entry is silent).
   */
  readonly DiscardDamagedGroups: MethodDefinition<DiscardDamagedGroupsRequest, DiscardDamagedGroupsResponse>;
}

/** Any RPC of Broker. */
export type BrokerMethod = 'GetCapabilities' | 'DescribeCluster' | 'DeclareTopic' | 'CreateTopic' | 'ListTopics' | 'DescribeTopic' | 'AlterTopic' | 'DeleteTopic' | 'DiscardEmits' | 'InitProducer' | 'OpenWriter' | 'OrderedProduce' | 'OrderedProduceStream' | 'Produce' | 'Fetch' | 'GetRoute' | 'ListRoutes' | 'SearchGroups' | 'MoveGroups' | 'PinGroup' | 'DescribeTraffic' | 'ListOperations' | 'ListTimers' | 'GetTimerMessages' | 'CancelTimer' | 'DeleteGroup' | 'DiscardDamagedGroups';

/** For clients, and for `server.addService`. */
export const brokerService: BrokerService = {
  GetCapabilities: smallMethod(BROKER_SERVICE_NAME, 'GetCapabilities'),
  DescribeCluster: smallMethod(BROKER_SERVICE_NAME, 'DescribeCluster'),
  DeclareTopic: smallMethod(BROKER_SERVICE_NAME, 'DeclareTopic'),
  CreateTopic: smallMethod(BROKER_SERVICE_NAME, 'CreateTopic'),
  ListTopics: smallMethod(BROKER_SERVICE_NAME, 'ListTopics'),
  DescribeTopic: smallMethod(BROKER_SERVICE_NAME, 'DescribeTopic'),
  AlterTopic: smallMethod(BROKER_SERVICE_NAME, 'AlterTopic'),
  DeleteTopic: smallMethod(BROKER_SERVICE_NAME, 'DeleteTopic'),
  DiscardEmits: smallMethod(BROKER_SERVICE_NAME, 'DiscardEmits'),
  InitProducer: smallMethod(BROKER_SERVICE_NAME, 'InitProducer'),
  OpenWriter: smallMethod(BROKER_SERVICE_NAME, 'OpenWriter'),
  OrderedProduce: opaqueMethod(BROKER_SERVICE_NAME, 'OrderedProduce'),
  OrderedProduceStream: opaqueMethod(BROKER_SERVICE_NAME, 'OrderedProduceStream'),
  Produce: opaqueMethod(BROKER_SERVICE_NAME, 'Produce'),
  Fetch: bytesAnsweredMethod(BROKER_SERVICE_NAME, 'Fetch'),
  GetRoute: smallMethod(BROKER_SERVICE_NAME, 'GetRoute'),
  ListRoutes: smallMethod(BROKER_SERVICE_NAME, 'ListRoutes'),
  SearchGroups: smallMethod(BROKER_SERVICE_NAME, 'SearchGroups'),
  MoveGroups: smallMethod(BROKER_SERVICE_NAME, 'MoveGroups'),
  PinGroup: smallMethod(BROKER_SERVICE_NAME, 'PinGroup'),
  DescribeTraffic: smallMethod(BROKER_SERVICE_NAME, 'DescribeTraffic'),
  ListOperations: smallMethod(BROKER_SERVICE_NAME, 'ListOperations'),
  ListTimers: smallMethod(BROKER_SERVICE_NAME, 'ListTimers'),
  GetTimerMessages: smallMethod(BROKER_SERVICE_NAME, 'GetTimerMessages'),
  CancelTimer: smallMethod(BROKER_SERVICE_NAME, 'CancelTimer'),
  DeleteGroup: smallMethod(BROKER_SERVICE_NAME, 'DeleteGroup'),
  DiscardDamagedGroups: smallMethod(BROKER_SERVICE_NAME, 'DiscardDamagedGroups'),
};

/** Fully qualified name of the service, as health checks ask for it. */
export const SUBSCRIPTIONS_SERVICE_NAME = 'seriatim.v1.Subscriptions';

/**
 * Lets consumers take messages in order, group by group. It has the same port as Broker, and the
 * same rules for errors, trailers and numbers (see the service Broker).
 *
 * - A *lease* is the right of one consumer to one group.
 * - The *token* of a lease rises with every new lease, also after a fail-over, a move or a reset.
 *   To compare two tokens of a group, compare the subscription's generations first, then the epochs
 *   of the group's route, then the tokens' epochs, then their counters.
 * - The *head* of a group is its first message that is not settled.
 *
 * A client sends Consume to the node that leads the partitions. Any node answers every other call,
 * and asks the partitions' leaders.
 *
 * In each partition, messages without a group (plain Produce) form one group with an empty name and
 * route epoch 0. Its sequence is the offset plus 1, so it has gaps.
 *
 * Each call on a subscription may end with NOT_FOUND: UNKNOWN_TOPIC, UNKNOWN_SUBSCRIPTION. A call
 * that changes something may also end with UNAVAILABLE: NO_META_LEADER, NO_LEADER, or NOT_COMMITTED
 * with outcome unknown. Create, reset and delete are operations over all partitions. After
 * DEADLINE_EXCEEDED: DEADLINE with outcome unknown, the operation continues. UNAVAILABLE:
 * SUBSCRIPTION_NOT_READY means that another operation is running.
 */
export interface SubscriptionsService extends ServiceDefinition {
  /**
   * A consumer's stream to one node. It carries messages of all partitions that this node leads,
   * now or later. A consumer opens one stream to every node that leads a partition of the topic,
   * with the same name and session. Ends with NOT_FOUND: UNKNOWN_TOPIC, UNKNOWN_SUBSCRIPTION (also
   * when it is deleted). UNAVAILABLE: SUBSCRIPTION_NOT_READY, SHUTTING_DOWN. RESOURCE_EXHAUSTED:
   * TOO_MANY_CONSUMERS, OVERLOADED. INVALID_ARGUMENT: INVALID_REQUEST. ABORTED: SESSION_REPLACED
   * (the consumer opened a newer stream with this session).
   */
  readonly Consume: MethodDefinition<Buffer, Buffer>;
  /**
   * Creates a subscription, and answers when every partition has stored its start. If it exists,
   * the call compares the named settings with it, and reports the differences. It adds the topics
   * of `emits_to` that the subscription lacks, and removes none. A repeat is harmless.
   * - Without `ensure`, it changes nothing else. It fails with SUBSCRIPTION_EXISTS if the
   *   subscription has another start or other `steps`, also if these are not named; if it gives up
   *   messages earlier than the request says; if it lacks `timers_in_order`; or if it skips where
   *   the request parks or retries.
   * - With `ensure`, it raises `max_deliveries`, `retry_for_ms`, `lease_ms` and `expire_after_ms`,
   *   turns on `retain_unread` and `timers_in_order`, and changes SKIP to PARK. It ignores the
   *   start, and fails for other named `steps`. With nothing to change, any right on the topic is
   *   enough.
   *
   * INVALID_ARGUMENT: INVALID_SUBSCRIPTION (name or a setting), INVALID_REQUEST. ALREADY_EXISTS:
   * SUBSCRIPTION_EXISTS. RESOURCE_EXHAUSTED: OVERLOADED (the topic has 256 subscriptions).
   * UNAVAILABLE: NOT_READY. UNIMPLEMENTED: UNSUPPORTED (`expire_after_ms` at feature level 10).
   */
  readonly DeclareSubscription: MethodDefinition<DeclareSubscriptionRequest, DeclareSubscriptionResponse>;
  /**
   * For clients of 0.2.0; use DeclareSubscription. This call accepts an existing subscription with
   * any settings but another start or other `steps`, and only names the differences in `hint`.
   */
  readonly CreateSubscription: MethodDefinition<CreateSubscriptionRequest, CreateSubscriptionResponse>;
  /**
   * Changes settings of a subscription; consumers go on. INVALID_ARGUMENT: INVALID_SUBSCRIPTION (a
   * setting), INVALID_REQUEST (a name in `changed`).
   */
  readonly AlterSubscription: MethodDefinition<AlterSubscriptionRequest, AlterSubscriptionResponse>;
  /**
   * Lists the subscriptions of one topic or of all topics, sorted by topic and name, as the
   * answering node knows them.
   */
  readonly ListSubscriptions: MethodDefinition<ListSubscriptionsRequest, ListSubscriptionsResponse>;
  /** Gives the settings, the lag of each partition, and the groups that lag most. */
  readonly DescribeSubscription: MethodDefinition<DescribeSubscriptionRequest, DescribeSubscriptionResponse>;
  /**
   * Deletes it with its progress in every partition; open streams end with UNKNOWN_SUBSCRIPTION.
   * The name may be used again.
   */
  readonly DeleteSubscription: MethodDefinition<DeleteSubscriptionRequest, DeleteSubscriptionResponse>;
  /**
   * Moves the whole subscription to another start, and begins a new generation. It ends all leases
   * and forgets cursors, failures, and parked and paused groups. With `dry_run` it changes nothing,
   * and says which messages would be delivered again or skipped. INVALID_ARGUMENT:
   * INVALID_SUBSCRIPTION.
   */
  readonly ResetSubscription: MethodDefinition<ResetSubscriptionRequest, ResetSubscriptionResponse>;
  /**
   * Stops delivery of the whole subscription or of one group. Consumers may still settle messages
   * that they hold. It also recalls the messages whose handling has not begun, and waits up to 2.5
   * seconds until the consumers have confirmed that. A repeated call changes nothing, but waits
   * again. NOT_FOUND: UNKNOWN_GROUP.
   */
  readonly PauseSubscription: MethodDefinition<PauseSubscriptionRequest, PauseSubscriptionResponse>;
  /**
   * Ends the pause of the whole subscription or of one group. A repeated call changes nothing.
   * NOT_FOUND: UNKNOWN_GROUP.
   */
  readonly ResumeSubscription: MethodDefinition<ResumeSubscriptionRequest, ResumeSubscriptionResponse>;
  /**
   * Makes `sequence` the head of a group again. The group's lease ends, and its failures are
   * forgotten. NOT_FOUND: UNKNOWN_GROUP. OUT_OF_RANGE: SEQUENCE_OUT_OF_RANGE (no longer stored, or
   * after the head). FAILED_PRECONDITION: GROUP_PARKED (resolve it first).
   */
  readonly RewindGroup: MethodDefinition<RewindGroupRequest, RewindGroupResponse>;
  /**
   * Explains the state of one group in a subscription, and what happens next. NOT_FOUND:
   * UNKNOWN_GROUP. INVALID_ARGUMENT: INVALID_GROUP (the name is empty). Every partition has a group
   * with the empty name; only the two lists, ResolveGroup and DiscardSends work with it.
   */
  readonly ExplainGroup: MethodDefinition<ExplainGroupRequest, ExplainGroupResponse>;
  /**
   * Lists the parked groups, in no particular order, in pages of up to 1,000. With `limit`, it
   * gives one page that is sorted by name. It fails if a partition can't be asked.
   * INVALID_ARGUMENT: INVALID_REQUEST (the limit is too high). UNAVAILABLE: NO_LEADER, NOT_LEADER.
   */
  readonly ListParkedGroups: MethodDefinition<ListParkedGroupsRequest, ListParkedGroupsResponse>;
  /**
   * Gives one page of the groups that are parked, paused by name, postponed or blocked, sorted by
   * name. Errors as ListParkedGroups.
   */
  readonly ListWaitingGroups: MethodDefinition<ListWaitingGroupsRequest, ListWaitingGroupsResponse>;
  /**
   * Acts on the head of a parked group; with `any_waiting`, also of a paused, postponed or blocked
   * one. The group's lease and its delay end, but a pause and a stuck send stay. NOT_FOUND:
   * UNKNOWN_GROUP. FAILED_PRECONDITION: GROUP_NOT_PARKED, HEAD_CHANGED. INVALID_ARGUMENT:
   * INVALID_MESSAGE, INVALID_GROUP, MESSAGE_TOO_LARGE (all about the replacement).
   * RESOURCE_EXHAUSTED: OVERLOADED (this partition has too many replacements).
   */
  readonly ResolveGroup: MethodDefinition<ResolveGroupRequest, ResolveGroupResponse>;
  /**
   * Cancels a group's messages up to a sequence, in this subscription only. They count as settled,
   * without a failure or a dead letter. The subscription never starts them again, and stores no
   * step of theirs. A handler that has one loses its lease, and waiting calls get CANCELLED. A
   * parked group continues, and a pause stays. With `up_to`, a repeat is harmless. NOT_FOUND:
   * UNKNOWN_GROUP (only with `up_to`). OUT_OF_RANGE: SEQUENCE_OUT_OF_RANGE (after the group's last
   * message). INVALID_ARGUMENT: INVALID_GROUP, INVALID_REQUEST. UNIMPLEMENTED: UNSUPPORTED (at
   * feature level 10).
   */
  readonly CancelMessages: MethodDefinition<CancelMessagesRequest, CancelMessagesResponse>;
  /**
   * Drops the stuck sends of a blocked group for good, and records that as an action. NOT_FOUND:
   * UNKNOWN_GROUP. FAILED_PRECONDITION: GROUP_NOT_PARKED (it has no stuck send).
   */
  readonly DiscardSends: MethodDefinition<DiscardSendsRequest, DiscardSendsResponse>;
  /**
   * Lists who did what to a subscription and its groups, and why; newest first. The broker keeps
   * 1,000 actions of each partition, and of the whole subscription. Its own actions never displace
   * the newest 500 of operators.
   */
  readonly ListSubscriptionActions: MethodDefinition<ListSubscriptionActionsRequest, ListSubscriptionActionsResponse>;
  /**
   * Gives the committed state of a group in a subscription with `steps`. An unknown group has none.
   * INVALID_ARGUMENT: INVALID_SUBSCRIPTION (it has no steps), INVALID_GROUP. Also RECORDS_DAMAGED,
   * and the retryable errors of ExplainGroup.
   */
  readonly GetState: MethodDefinition<GetStateRequest, GetStateResponse>;
  /**
   * Gives a page of the committed states of a subscription with `steps`, and wakes no group. Call
   * it with each `next_cursor`, at any node, until that is empty. Any page can be empty. The list
   * has no order and is no snapshot. A group that has a state all the time comes exactly once. If
   * groups of the topic move meanwhile, the call fails: the first page with STALE_ROUTE, and a
   * later one with READ_RESET. Then drop what you have, and begin again. Errors as GetState, and
   * INVALID_REQUEST for a wrong cursor or limit.
   */
  readonly ListStates: MethodDefinition<ListStatesRequest, ListStatesResponse>;
  /**
   * Corrects the state of a group, and records that as an action. A step that began with the old
   * state has no effect, and runs again. A parked group stays parked. Errors as GetState and
   * ResolveGroup.
   */
  readonly SetState: MethodDefinition<SetStateRequest, SetStateResponse>;
  /**
   * Applies a client's change to a stored JSON state, so that the fields which its type does not
   * know stay. Any node answers, from the request alone. A client needs it only if its type writes
   * the stored state with other bytes. It then repeats these steps: 1. Make this call. If the
   * result has a `problem`, fail with it. 2. Read the result's `state` with the type. The verdict
   * is true if that gives the same value as the client's own `state` does, and false if it gives
   * another value or an error. 3. If the verdict is true and the result is `last`, store that
   * state. Otherwise add the verdict to `verdicts`.
   */
  readonly MergeStates: MethodDefinition<MergeStatesRequest, MergeStatesResponse>;
  /**
   * Stores a message under an id, and waits for the reply of its step. Once the message is stored,
   * the call ends with OK, and `answer` says why there is no reply. It waits until `timeout_ms` or
   * its deadline, whichever comes first. Errors as OrderedProduce, and these, which store nothing.
   * NOT_FOUND: UNKNOWN_SUBSCRIPTION. INVALID_ARGUMENT: INVALID_SUBSCRIPTION (it has no steps).
   */
  readonly Call: MethodDefinition<CallRequest, CallResponse>;
  /**
   * Waits for the replies to stored messages, and never sends. It answers each receipt once, as
   * soon as it can, and then ends. Any node serves it, and the partition's leader is quickest. A
   * receipt that names no stored message of its group gets the `code` INVALID_REQUEST. Errors as
   * Call.
   */
  readonly AwaitReplies: MethodDefinition<AwaitRepliesRequest, AwaitRepliesResponse>;
  /**
   * Like AwaitReplies, but serves many requests, one at a time. So a quick call needs no new
   * stream. Send the next request only when all receipts of the last one have their answers. A
   * request without receipts gets no response. The first error ends the stream.
   */
  readonly AwaitRepliesStream: MethodDefinition<AwaitRepliesRequest, AwaitRepliesResponse>;
}

/** Any RPC of Subscriptions. */
export type SubscriptionsMethod = 'Consume' | 'DeclareSubscription' | 'CreateSubscription' | 'AlterSubscription' | 'ListSubscriptions' | 'DescribeSubscription' | 'DeleteSubscription' | 'ResetSubscription' | 'PauseSubscription' | 'ResumeSubscription' | 'RewindGroup' | 'ExplainGroup' | 'ListParkedGroups' | 'ListWaitingGroups' | 'ResolveGroup' | 'CancelMessages' | 'DiscardSends' | 'ListSubscriptionActions' | 'GetState' | 'ListStates' | 'SetState' | 'MergeStates' | 'Call' | 'AwaitReplies' | 'AwaitRepliesStream';

/** For clients, and for `server.addService`. */
export const subscriptionsService: SubscriptionsService = {
  Consume: opaqueMethod(SUBSCRIPTIONS_SERVICE_NAME, 'Consume'),
  DeclareSubscription: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'DeclareSubscription'),
  CreateSubscription: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'CreateSubscription'),
  AlterSubscription: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'AlterSubscription'),
  ListSubscriptions: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'ListSubscriptions'),
  DescribeSubscription: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'DescribeSubscription'),
  DeleteSubscription: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'DeleteSubscription'),
  ResetSubscription: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'ResetSubscription'),
  PauseSubscription: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'PauseSubscription'),
  ResumeSubscription: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'ResumeSubscription'),
  RewindGroup: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'RewindGroup'),
  ExplainGroup: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'ExplainGroup'),
  ListParkedGroups: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'ListParkedGroups'),
  ListWaitingGroups: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'ListWaitingGroups'),
  ResolveGroup: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'ResolveGroup'),
  CancelMessages: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'CancelMessages'),
  DiscardSends: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'DiscardSends'),
  ListSubscriptionActions: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'ListSubscriptionActions'),
  GetState: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'GetState'),
  ListStates: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'ListStates'),
  SetState: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'SetState'),
  MergeStates: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'MergeStates'),
  Call: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'Call'),
  AwaitReplies: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'AwaitReplies'),
  AwaitRepliesStream: smallMethod(SUBSCRIPTIONS_SERVICE_NAME, 'AwaitRepliesStream'),
};

/** Fully qualified name of the service, as health checks ask for it. */
export const ACCESS_SERVICE_NAME = 'seriatim.v1.Access';

/**
 * Says who may do what. It has the same port as Broker, and the same rules for errors, trailers and
 * numbers. All calls except DescribeCaller need the grant `admin:*`.
 *
 * An *identity* is an application or a person. It proves itself with a token, in the header
 * `authorization: Bearer TOKEN`, or with a client certificate. In a secured cluster, every call of
 * every service may end with:
 * - UNAUTHENTICATED: UNAUTHENTICATED (no credentials, or invalid ones);
 * - PERMISSION_DENIED: PERMISSION_DENIED (a right is missing);
 * - RESOURCE_EXHAUSTED: LIMIT_EXCEEDED. The trailer `seriatim-limit` names the field of
 *   IdentityLimits, and `seriatim-retry-after-ms` says how long to wait.
 */
export interface AccessService extends ServiceDefinition {
  /**
   * Creates an identity. Repeat the call after outcome unknown. ALREADY_EXISTS: IDENTITY_EXISTS.
   * INVALID_ARGUMENT: INVALID_REQUEST (also if the cluster has 10,000 identities). UNAVAILABLE:
   * NO_META_LEADER, NOT_COMMITTED.
   */
  readonly CreateIdentity: MethodDefinition<CreateIdentityRequest, CreateIdentityResponse>;
  /** All identities, sorted by name. */
  readonly ListIdentities: MethodDefinition<ListIdentitiesRequest, ListIdentitiesResponse>;
  /**
   * Removes an identity. The nodes close its connections. NOT_FOUND: UNKNOWN_IDENTITY. UNAVAILABLE:
   * as CreateIdentity.
   */
  readonly RevokeIdentity: MethodDefinition<RevokeIdentityRequest, RevokeIdentityResponse>;
  /** The identity of the caller. */
  readonly DescribeCaller: MethodDefinition<DescribeCallerRequest, DescribeCallerResponse>;
  /**
   * Administrative actions and refused access of all nodes, newest first. The cluster keeps the
   * newest 2,000 of each kind.
   */
  readonly ListAuditEvents: MethodDefinition<ListAuditEventsRequest, ListAuditEventsResponse>;
}

/** Any RPC of Access. */
export type AccessMethod = 'CreateIdentity' | 'ListIdentities' | 'RevokeIdentity' | 'DescribeCaller' | 'ListAuditEvents';

/** For clients, and for `server.addService`. */
export const accessService: AccessService = {
  CreateIdentity: smallMethod(ACCESS_SERVICE_NAME, 'CreateIdentity'),
  ListIdentities: smallMethod(ACCESS_SERVICE_NAME, 'ListIdentities'),
  RevokeIdentity: smallMethod(ACCESS_SERVICE_NAME, 'RevokeIdentity'),
  DescribeCaller: smallMethod(ACCESS_SERVICE_NAME, 'DescribeCaller'),
  ListAuditEvents: smallMethod(ACCESS_SERVICE_NAME, 'ListAuditEvents'),
};

/** Fully qualified name of the service, as health checks ask for it. */
export const DESK_SERVICE_NAME = 'seriatim.v1.Desk';

/**
 * Shows operators what is wrong, and repairs many parked groups at once. It has the same port as
 * Broker, and the same rules for errors, trailers and numbers.
 *
 * - A *cause* is the reason of a failure without its ids, numbers and stack lines.
 * - A *repair* resolves the groups of one cause: first a few as a trial, then the others at a rate.
 *   The cluster runs it, so it goes on without its caller and after a change of leaders.
 */
export interface DeskService extends ServiceDefinition {
  /**
   * The state of the cluster, as it was up to a few seconds ago. It also works without a quorum.
   * NOT_FOUND: UNKNOWN_TOPIC, UNKNOWN_SUBSCRIPTION.
   */
  readonly GetOverview: MethodDefinition<GetOverviewRequest, GetOverviewResponse>;
  /** The same, at once and then every two seconds. While a repair runs, every second. */
  readonly WatchOverview: MethodDefinition<WatchOverviewRequest, WatchOverviewResponse>;
  /**
   * The last hour of one subscription, or the sum of all, for charts. Each node keeps in memory
   * what it has seen as a leader. It also works without a quorum. Errors as GetOverview.
   */
  readonly GetTrend: MethodDefinition<GetTrendRequest, GetTrendResponse>;
  /**
   * Finds the groups that a repair would take now, and changes nothing. NOT_FOUND: UNKNOWN_TOPIC,
   * UNKNOWN_SUBSCRIPTION. INVALID_ARGUMENT: INVALID_REQUEST. UNAVAILABLE: NO_LEADER.
   */
  readonly PreviewRepair: MethodDefinition<PreviewRepairRequest, PreviewRepairResponse>;
  /**
   * Starts a repair of groups that are parked now, those that have waited longest first. It
   * resolves each of them at most once. After outcome unknown, look for it in ListRepairs.
   * NOT_FOUND: UNKNOWN_TOPIC, UNKNOWN_SUBSCRIPTION. FAILED_PRECONDITION: GROUP_NOT_PARKED (no group
   * has this cause), REPAIR_CONFLICT (a repair of this cause is open, or too many are).
   * INVALID_ARGUMENT: INVALID_REQUEST, MESSAGE_TOO_LARGE. UNAVAILABLE: NO_LEADER, NO_META_LEADER,
   * NOT_COMMITTED.
   */
  readonly StartRepair: MethodDefinition<StartRepairRequest, StartRepairResponse>;
  /**
   * Pauses, continues or cancels a repair. Groups that it has resolved stay resolved. NOT_FOUND:
   * UNKNOWN_REPAIR. FAILED_PRECONDITION: REPAIR_CONFLICT (it has ended).
   */
  readonly ControlRepair: MethodDefinition<ControlRepairRequest, ControlRepairResponse>;
  /**
   * The open repairs and the last 32 that ended, newest first, as the answering node knows them.
   */
  readonly ListRepairs: MethodDefinition<ListRepairsRequest, ListRepairsResponse>;
  /**
   * The first offset of a partition with this time stamp or a later one, else its high watermark.
   * NOT_FOUND: UNKNOWN_TOPIC, UNKNOWN_PARTITION. UNAVAILABLE: NO_LEADER, NOT_LEADER.
   */
  readonly FindOffset: MethodDefinition<FindOffsetRequest, FindOffsetResponse>;
  /**
   * Counts the messages that retention would remove at once after a change. It changes nothing.
   * NOT_FOUND: UNKNOWN_TOPIC, UNKNOWN_SUBSCRIPTION. UNAVAILABLE: NO_LEADER, NOT_LEADER.
   */
  readonly PreviewRetention: MethodDefinition<PreviewRetentionRequest, PreviewRetentionResponse>;
  /**
   * Searches the log for what steps and operators did with some messages of a group. Call it with
   * each `next_cursor`, at any node, until that is empty. Any page can be empty. It wakes no group.
   * Errors as GetState, and INVALID_REQUEST for a wrong range or cursor.
   */
  readonly ListSteps: MethodDefinition<ListStepsRequest, ListStepsResponse>;
}

/** Any RPC of Desk. */
export type DeskMethod = 'GetOverview' | 'WatchOverview' | 'GetTrend' | 'PreviewRepair' | 'StartRepair' | 'ControlRepair' | 'ListRepairs' | 'FindOffset' | 'PreviewRetention' | 'ListSteps';

/** For clients, and for `server.addService`. */
export const deskService: DeskService = {
  GetOverview: smallMethod(DESK_SERVICE_NAME, 'GetOverview'),
  WatchOverview: smallMethod(DESK_SERVICE_NAME, 'WatchOverview'),
  GetTrend: smallMethod(DESK_SERVICE_NAME, 'GetTrend'),
  PreviewRepair: smallMethod(DESK_SERVICE_NAME, 'PreviewRepair'),
  StartRepair: smallMethod(DESK_SERVICE_NAME, 'StartRepair'),
  ControlRepair: smallMethod(DESK_SERVICE_NAME, 'ControlRepair'),
  ListRepairs: smallMethod(DESK_SERVICE_NAME, 'ListRepairs'),
  FindOffset: smallMethod(DESK_SERVICE_NAME, 'FindOffset'),
  PreviewRetention: smallMethod(DESK_SERVICE_NAME, 'PreviewRetention'),
  ListSteps: smallMethod(DESK_SERVICE_NAME, 'ListSteps'),
};

/** Fully qualified name of the service, as health checks ask for it. */
export const OUTBOXWATCH_SERVICE_NAME = 'seriatim.v1.OutboxWatch';

/**
 * The cluster remembers the outboxes that applications keep in PostgreSQL, so that it can warn when
 * their messages are late. Below feature level 11, both calls succeed and change nothing.
 */
export interface OutboxWatchService extends ServiceDefinition {
  /**
   * A relay calls this every 10 s. It needs `produce` on any topic. Refuses with INVALID_REQUEST
   * beyond 64 outboxes of one identity, or 512 in all.
   */
  readonly ReportOutbox: MethodDefinition<ReportOutboxRequest, ReportOutboxResponse>;
  /** Ends the watch on an outbox until its next report. It needs `admin:*`. */
  readonly ForgetOutbox: MethodDefinition<ForgetOutboxRequest, ForgetOutboxResponse>;
}

/** Any RPC of OutboxWatch. */
export type OutboxWatchMethod = 'ReportOutbox' | 'ForgetOutbox';

/** For clients, and for `server.addService`. */
export const outboxWatchService: OutboxWatchService = {
  ReportOutbox: smallMethod(OUTBOXWATCH_SERVICE_NAME, 'ReportOutbox'),
  ForgetOutbox: smallMethod(OUTBOXWATCH_SERVICE_NAME, 'ForgetOutbox'),
};

/** Fully qualified name of the service, as health checks ask for it. */
export const NODES_SERVICE_NAME = 'seriatim.v1.Nodes';

/**
 * Changes the nodes of a running cluster. It has the same port as Broker, and the same rules for
 * errors, trailers and numbers. Each call may be repeated.
 *
 * Calls that change something fail with FAILED_PRECONDITION: NODE_CONFLICT if the change is not
 * safe now; the message says why. UNAVAILABLE: NO_META_LEADER, NOT_COMMITTED, NOT_READY.
 */
export interface NodesService extends ServiceDefinition {
  /** The nodes, and the progress of their relocations. It also works without a quorum. */
  readonly ListNodes: MethodDefinition<ListNodesRequest, ListNodesResponse>;
  /** Lets a node join. It gets replicas once it runs. INVALID_ARGUMENT: INVALID_REQUEST. */
  readonly AddNode: MethodDefinition<AddNodeRequest, AddNodeResponse>;
  /** Begins to relocate all replicas of a node. NOT_FOUND: UNKNOWN_NODE. */
  readonly DrainNode: MethodDefinition<DrainNodeRequest, DrainNodeResponse>;
  /**
   * Begins to drain a node. The cluster removes it when it is empty. The node may be down.
   * NOT_FOUND: UNKNOWN_NODE.
   */
  readonly RemoveNode: MethodDefinition<RemoveNodeRequest, RemoveNodeResponse>;
  /**
   * Raises the cluster's feature level. After this, nodes can't return to an earlier version. Level
   * 11 turns on `retain_unread` for all subscriptions but those of SQS queues. FAILED_PRECONDITION:
   * NODE_CONFLICT, CONFIRMATION_NEEDED (see `accept_backlogs`).
   */
  readonly FinishUpgrade: MethodDefinition<FinishUpgradeRequest, FinishUpgradeResponse>;
  /**
   * Continues each shard that has lost its majority from its best surviving replica, and removes
   * the lost nodes. THIS CAN LOSE ACKNOWLEDGED MESSAGES. All other nodes must answer.
   */
  readonly RecoverCluster: MethodDefinition<RecoverClusterRequest, RecoverClusterResponse>;
}

/** Any RPC of Nodes. */
export type NodesMethod = 'ListNodes' | 'AddNode' | 'DrainNode' | 'RemoveNode' | 'FinishUpgrade' | 'RecoverCluster';

/** For clients, and for `server.addService`. */
export const nodesService: NodesService = {
  ListNodes: smallMethod(NODES_SERVICE_NAME, 'ListNodes'),
  AddNode: smallMethod(NODES_SERVICE_NAME, 'AddNode'),
  DrainNode: smallMethod(NODES_SERVICE_NAME, 'DrainNode'),
  RemoveNode: smallMethod(NODES_SERVICE_NAME, 'RemoveNode'),
  FinishUpgrade: smallMethod(NODES_SERVICE_NAME, 'FinishUpgrade'),
  RecoverCluster: smallMethod(NODES_SERVICE_NAME, 'RecoverCluster'),
};

/** Fully qualified name of the service, as health checks ask for it. */
export const BACKUP_SERVICE_NAME = 'seriatim.v1.Backup';

/**
 * What `seriatim backup create` reads from a running cluster. Entries and images have the broker's
 * own formats, which may change with its version. Any node answers. All calls need `backup:*` or
 * `admin:*`.
 */
export interface BackupService extends ServiceDefinition {
  /**
   * The commit index of every shard at one and the same moment. The nodes delay their writes
   * meanwhile, for 250 ms at most. Refuses with NO_LEADER while a shard has no leader.
   */
  readonly TakeCut: MethodDefinition<TakeCutRequest, TakeCutResponse>;
  /**
   * Committed entries of a shard, about 1 MiB of them. Refuses with UNKNOWN_PARTITION if the shard
   * was deleted, and with RECORDS_DAMAGED if no replica can read the entries.
   */
  readonly ReadShardLog: MethodDefinition<ReadShardLogRequest, ReadShardLogResponse>;
  /** The state of a shard, page by page. */
  readonly ReadShardImage: MethodDefinition<ReadShardImageRequest, ReadShardImageResponse>;
}

/** Any RPC of Backup. */
export type BackupMethod = 'TakeCut' | 'ReadShardLog' | 'ReadShardImage';

/** For clients, and for `server.addService`. */
export const backupService: BackupService = {
  TakeCut: smallMethod(BACKUP_SERVICE_NAME, 'TakeCut'),
  ReadShardLog: smallMethod(BACKUP_SERVICE_NAME, 'ReadShardLog'),
  ReadShardImage: smallMethod(BACKUP_SERVICE_NAME, 'ReadShardImage'),
};

/** Fully qualified name of the service, as health checks ask for it. */
export const BACKUPWATCH_SERVICE_NAME = 'seriatim.v1.BackupWatch';

/**
 * The cluster remembers its backups, so that it can warn when they stop. Both calls refuse with
 * INVALID_REQUEST beyond 16 expected locations.
 */
export interface BackupWatchService extends ServiceDefinition {
  /**
   * `seriatim backup create` says that a run begins, or has succeeded. It needs `backup:*` or
   * `admin:*`.
   */
  readonly ReportBackup: MethodDefinition<ReportBackupRequest, ReportBackupResponse>;
  /** Sets or ends the interval at which the cluster expects backups. It needs `admin:*`. */
  readonly ExpectBackups: MethodDefinition<ExpectBackupsRequest, ExpectBackupsResponse>;
}

/** Any RPC of BackupWatch. */
export type BackupWatchMethod = 'ReportBackup' | 'ExpectBackups';

/** For clients, and for `server.addService`. */
export const backupWatchService: BackupWatchService = {
  ReportBackup: smallMethod(BACKUPWATCH_SERVICE_NAME, 'ReportBackup'),
  ExpectBackups: smallMethod(BACKUPWATCH_SERVICE_NAME, 'ExpectBackups'),
};

/** Fully qualified name of the service, as health checks ask for it. */
export const WORKERS_SERVICE_NAME = 'seriatim.v1.Workers';

/**
 * The simple way to consume a subscription: the node sends tasks, and the worker sends results. The
 * service has the same port as Broker, and the same rules for errors, trailers and numbers.
 */
export interface WorkersService extends ServiceDefinition {
  /**
   * A worker's stream to any one node. That node gets the messages of all partitions, and keeps the
   * leases of their groups. A worker has three rules:
   * - Answer each task with one result.
   * - When the stream ends, stop working on its tasks. Then open a new stream, to any node.
   * - Expect that a message comes again, even after its result was sent.
   *
   * A new stream does not help after these errors. NOT_FOUND: UNKNOWN_TOPIC, UNKNOWN_SUBSCRIPTION
   * (also when it is deleted). INVALID_ARGUMENT: INVALID_REQUEST. UNAUTHENTICATED and
   * PERMISSION_DENIED. If a token is revoked, the node might close the connection first. The next
   * stream then gets UNAUTHENTICATED.
   *
   * A new stream can help after these errors. UNAVAILABLE: SHUTTING_DOWN, SUBSCRIPTION_NOT_READY,
   * NOT_READY. RESOURCE_EXHAUSTED: TOO_MANY_CONSUMERS, OVERLOADED, LIMIT_EXCEEDED. It also helps
   * after DEADLINE (the worker was silent) and NOT_COMMITTED (a result may be lost during a stop).
   *
   * If a stream ends while tasks have no result, and the worker has not sent `stop`, the worker
   * counts as crashed. The first message of each such task comes again, alone and with a higher
   * attempt. So the poison policy applies in the end to a message that kills its workers. The node
   * also ends the stream if it can't write to the worker for the lease time. A node that stops in
   * order sends no more tasks, waits for the results (up to 4 s by default), and counts no failure.
   *
   * A worker can send the header `seriatim-worker-slots` with the number of tasks that it can start
   * now, from 0 to `concurrency`. The node then puts `status` into each heartbeat, and the first
   * heartbeat comes before any task. A worker may use the parts that say "after a status" only when
   * it has got a status on this stream.
   */
  readonly Work: MethodDefinition<Buffer, Buffer>;
}

/** Any RPC of Workers. */
export type WorkersMethod = 'Work';

/** For clients, and for `server.addService`. */
export const workersService: WorkersService = {
  Work: opaqueMethod(WORKERS_SERVICE_NAME, 'Work'),
};

/** Fully qualified name of the service, as health checks ask for it. */
export const TESTING_SERVICE_NAME = 'seriatim.v1.Testing';

/**
 * For the tests of applications. Only `seriatim dev --test-clock` has this service. Every other
 * node answers UNIMPLEMENTED.
 *
 * Start the node with a pipe as its stdin, and read its address from the first line of its stdout.
 * When you close the pipe, the node ends, and deletes its data.
 *
 * Before you call Drain or AdvanceClock, await your sends, and wait until your workers are
 * connected. Don't make either call inside a handler. Without a deadline, they wait for 30 s.
 */
export interface TestingService extends ServiceDefinition {
  /**
   * Moves the node's clock forward. The clock stops at each timer and each retry that becomes due,
   * and waits as Drain does. So handlers see the same events as in real time. Leases, heartbeats,
   * task timeouts and the deadlines of calls use real time. Outside this call, the clock runs at
   * normal speed.
   */
  readonly AdvanceClock: MethodDefinition<AdvanceClockRequest, AdvanceClockResponse>;
  /**
   * Answers when the connected workers have handled all that they can get, and their emits are
   * stored. DEADLINE_EXCEEDED: DEADLINE, whose text says what is still open. It does not wait for
   * groups that are parked, paused, postponed or in a back-off.
   */
  readonly Drain: MethodDefinition<DrainRequest, DrainResponse>;
  /**
   * Stops the node and starts it again, with the same data, clock and address. Afterwards, Drain
   * and AdvanceClock wait up to 5 s for the workers to reconnect.
   */
  readonly Restart: MethodDefinition<RestartRequest, RestartResponse>;
}

/** Any RPC of Testing. */
export type TestingMethod = 'AdvanceClock' | 'Drain' | 'Restart';

/** For clients, and for `server.addService`. */
export const testingService: TestingService = {
  AdvanceClock: smallMethod(TESTING_SERVICE_NAME, 'AdvanceClock'),
  Drain: smallMethod(TESTING_SERVICE_NAME, 'Drain'),
  Restart: smallMethod(TESTING_SERVICE_NAME, 'Restart'),
};

/** The definition of every RPC, by its name. */
export type Methods = Pick<BrokerService, BrokerMethod> & Pick<SubscriptionsService, SubscriptionsMethod> & Pick<AccessService, AccessMethod> & Pick<DeskService, DeskMethod> & Pick<OutboxWatchService, OutboxWatchMethod> & Pick<NodesService, NodesMethod> & Pick<BackupService, BackupMethod> & Pick<BackupWatchService, BackupWatchMethod> & Pick<WorkersService, WorkersMethod>;
export type MethodName = keyof Methods;
export const METHODS: Methods = { ...brokerService, ...subscriptionsService, ...accessService, ...deskService, ...outboxWatchService, ...nodesService, ...backupService, ...backupWatchService, ...workersService };

/** Request and response of each call that is neither a stream nor kept as bytes. */
export interface SmallCalls {
  readonly GetCapabilities: [GetCapabilitiesRequest, GetCapabilitiesResponse];
  readonly DescribeCluster: [DescribeClusterRequest, DescribeClusterResponse];
  readonly DeclareTopic: [DeclareTopicRequest, DeclareTopicResponse];
  readonly CreateTopic: [CreateTopicRequest, CreateTopicResponse];
  readonly ListTopics: [ListTopicsRequest, ListTopicsResponse];
  readonly DescribeTopic: [DescribeTopicRequest, DescribeTopicResponse];
  readonly AlterTopic: [AlterTopicRequest, AlterTopicResponse];
  readonly DeleteTopic: [DeleteTopicRequest, DeleteTopicResponse];
  readonly DiscardEmits: [DiscardEmitsRequest, DiscardEmitsResponse];
  readonly InitProducer: [InitProducerRequest, InitProducerResponse];
  readonly OpenWriter: [OpenWriterRequest, OpenWriterResponse];
  readonly GetRoute: [GetRouteRequest, GetRouteResponse];
  readonly SearchGroups: [SearchGroupsRequest, SearchGroupsResponse];
  readonly MoveGroups: [MoveGroupsRequest, MoveGroupsResponse];
  readonly PinGroup: [PinGroupRequest, PinGroupResponse];
  readonly DescribeTraffic: [DescribeTrafficRequest, DescribeTrafficResponse];
  readonly ListOperations: [ListOperationsRequest, ListOperationsResponse];
  readonly ListTimers: [ListTimersRequest, ListTimersResponse];
  readonly GetTimerMessages: [GetTimerMessagesRequest, GetTimerMessagesResponse];
  readonly CancelTimer: [CancelTimerRequest, CancelTimerResponse];
  readonly DeleteGroup: [DeleteGroupRequest, DeleteGroupResponse];
  readonly DiscardDamagedGroups: [DiscardDamagedGroupsRequest, DiscardDamagedGroupsResponse];
  readonly DeclareSubscription: [DeclareSubscriptionRequest, DeclareSubscriptionResponse];
  readonly CreateSubscription: [CreateSubscriptionRequest, CreateSubscriptionResponse];
  readonly AlterSubscription: [AlterSubscriptionRequest, AlterSubscriptionResponse];
  readonly ListSubscriptions: [ListSubscriptionsRequest, ListSubscriptionsResponse];
  readonly DescribeSubscription: [DescribeSubscriptionRequest, DescribeSubscriptionResponse];
  readonly DeleteSubscription: [DeleteSubscriptionRequest, DeleteSubscriptionResponse];
  readonly ResetSubscription: [ResetSubscriptionRequest, ResetSubscriptionResponse];
  readonly PauseSubscription: [PauseSubscriptionRequest, PauseSubscriptionResponse];
  readonly ResumeSubscription: [ResumeSubscriptionRequest, ResumeSubscriptionResponse];
  readonly RewindGroup: [RewindGroupRequest, RewindGroupResponse];
  readonly ExplainGroup: [ExplainGroupRequest, ExplainGroupResponse];
  readonly ListWaitingGroups: [ListWaitingGroupsRequest, ListWaitingGroupsResponse];
  readonly ResolveGroup: [ResolveGroupRequest, ResolveGroupResponse];
  readonly CancelMessages: [CancelMessagesRequest, CancelMessagesResponse];
  readonly DiscardSends: [DiscardSendsRequest, DiscardSendsResponse];
  readonly ListSubscriptionActions: [ListSubscriptionActionsRequest, ListSubscriptionActionsResponse];
  readonly GetState: [GetStateRequest, GetStateResponse];
  readonly ListStates: [ListStatesRequest, ListStatesResponse];
  readonly SetState: [SetStateRequest, SetStateResponse];
  readonly MergeStates: [MergeStatesRequest, MergeStatesResponse];
  readonly Call: [CallRequest, CallResponse];
  readonly CreateIdentity: [CreateIdentityRequest, CreateIdentityResponse];
  readonly ListIdentities: [ListIdentitiesRequest, ListIdentitiesResponse];
  readonly RevokeIdentity: [RevokeIdentityRequest, RevokeIdentityResponse];
  readonly DescribeCaller: [DescribeCallerRequest, DescribeCallerResponse];
  readonly ListAuditEvents: [ListAuditEventsRequest, ListAuditEventsResponse];
  readonly GetOverview: [GetOverviewRequest, GetOverviewResponse];
  readonly GetTrend: [GetTrendRequest, GetTrendResponse];
  readonly PreviewRepair: [PreviewRepairRequest, PreviewRepairResponse];
  readonly StartRepair: [StartRepairRequest, StartRepairResponse];
  readonly ControlRepair: [ControlRepairRequest, ControlRepairResponse];
  readonly ListRepairs: [ListRepairsRequest, ListRepairsResponse];
  readonly FindOffset: [FindOffsetRequest, FindOffsetResponse];
  readonly PreviewRetention: [PreviewRetentionRequest, PreviewRetentionResponse];
  readonly ListSteps: [ListStepsRequest, ListStepsResponse];
  readonly ReportOutbox: [ReportOutboxRequest, ReportOutboxResponse];
  readonly ForgetOutbox: [ForgetOutboxRequest, ForgetOutboxResponse];
  readonly ListNodes: [ListNodesRequest, ListNodesResponse];
  readonly AddNode: [AddNodeRequest, AddNodeResponse];
  readonly DrainNode: [DrainNodeRequest, DrainNodeResponse];
  readonly RemoveNode: [RemoveNodeRequest, RemoveNodeResponse];
  readonly FinishUpgrade: [FinishUpgradeRequest, FinishUpgradeResponse];
  readonly RecoverCluster: [RecoverClusterRequest, RecoverClusterResponse];
  readonly TakeCut: [TakeCutRequest, TakeCutResponse];
  readonly ReadShardLog: [ReadShardLogRequest, ReadShardLogResponse];
  readonly ReadShardImage: [ReadShardImageRequest, ReadShardImageResponse];
  readonly ReportBackup: [ReportBackupRequest, ReportBackupResponse];
  readonly ExpectBackups: [ExpectBackupsRequest, ExpectBackupsResponse];
}

/**
 * The calls that a server may support. GetCapabilities answers with these numbers, so that a client
 * knows which calls the server supports. A number never changes its meaning.
 */
export const REQUEST_TYPES = {
  PRODUCE: 1,
  FETCH: 2,
  LIST_TOPICS: 3,
  CREATE_TOPIC: 4,
  DELETE_TOPIC: 5,
  DESCRIBE_TOPIC: 6,
  DESCRIBE_CLUSTER: 7,
  GET_ROUTE: 8,
  LIST_ROUTES: 9,
  INIT_PRODUCER: 10,
  GET_CAPABILITIES: 11,
  CONSUME: 12,
  CREATE_SUBSCRIPTION: 13,
  LIST_SUBSCRIPTIONS: 14,
  DESCRIBE_SUBSCRIPTION: 15,
  DELETE_SUBSCRIPTION: 16,
  RESET_SUBSCRIPTION: 17,
  PAUSE_SUBSCRIPTION: 18,
  RESUME_SUBSCRIPTION: 19,
  REWIND_GROUP: 20,
  EXPLAIN_GROUP: 21,
  ORDERED_PRODUCE: 22,
  LIST_PARKED_GROUPS: 23,
  RESOLVE_GROUP: 24,
  LIST_SUBSCRIPTION_ACTIONS: 25,
  OPEN_WRITER: 26,
  ALTER_TOPIC: 27,
  MOVE_GROUPS: 28,
  LIST_OPERATIONS: 29,
  DESCRIBE_TRAFFIC: 30,
  PIN_GROUP: 31,
  ALTER_SUBSCRIPTION: 32,
  CREATE_IDENTITY: 33,
  LIST_IDENTITIES: 34,
  REVOKE_IDENTITY: 35,
  DESCRIBE_CALLER: 36,
  LIST_AUDIT_EVENTS: 37,
  RELAY: 38,
  WORK: 39,
  ORDERED_PRODUCE_STREAM: 40,
  GET_OVERVIEW: 41,
  WATCH_OVERVIEW: 42,
  START_REPAIR: 43,
  CONTROL_REPAIR: 44,
  LIST_REPAIRS: 45,
  FIND_OFFSET: 46,
  PREVIEW_RETENTION: 47,
  LIST_TIMERS: 48,
  CANCEL_TIMER: 49,
  LIST_NODES: 50,
  ADD_NODE: 51,
  DRAIN_NODE: 52,
  REMOVE_NODE: 53,
  FINISH_UPGRADE: 54,
  RECOVER_CLUSTER: 55,
  GET_STATE: 56,
  SET_STATE: 57,
  LIST_WAITING_GROUPS: 58,
  DISCARD_SENDS: 59,
  TAKE_CUT: 60,
  READ_SHARD_LOG: 61,
  READ_SHARD_IMAGE: 62,
  DISCARD_EMITS: 63,
  LIST_STATES: 65,
  DELETE_GROUP: 66,
  DISCARD_DAMAGED_GROUPS: 67,
  CALL: 68,
  AWAIT_REPLIES: 69,
  AWAIT_REPLIES_STREAM: 70,
  LIST_STEPS: 71,
  GET_TIMER_MESSAGES: 72,
  DECLARE_TOPIC: 73,
  DECLARE_SUBSCRIPTION: 74,
  MERGE_STATES: 75,
  SEARCH_GROUPS: 76,
  PREVIEW_REPAIR: 77,
  CANCEL_MESSAGES: 78,
} as const;

// MessageStatus

/** Stored by this request. */
export const MESSAGE_STATUS_STORED = 0;
/** Stored by an earlier attempt; the receipt is the original one. */
export const MESSAGE_STATUS_DUPLICATE = 1;
/** Not stored; see the partition error that names its index. */
export const MESSAGE_STATUS_NOT_APPLIED = 2;
/**
 * May or may not be stored; see the partition error that names its index. Repeat the run to find
 * out.
 */
export const MESSAGE_STATUS_UNKNOWN = 3;
/**
 * Only for a run or part with an id: another send with that id is stored, and the receipt is that
 * send's. The run has used none of its producer's sequences, and has changed no timer.
 */
export const MESSAGE_STATUS_REPEAT = 4;

// CancelResult

/** The change is no such cancel, or this request has not stored it. */
export const CANCEL_RESULT_UNKNOWN = 0;
/** It has removed a pending timer. */
export const CANCEL_RESULT_CANCELLED = 1;
/**
 * No such timer was pending, so nothing was cancelled. A step that runs later can still set one.
 */
export const CANCEL_RESULT_NOT_PENDING = 2;

// FetchFrom

/** At `offset`. */
export const FETCH_FROM_OFFSET = 0;
/** At the first record that is still stored. */
export const FETCH_FROM_EARLIEST = 1;
/** After the last record that is readable when the call begins. */
export const FETCH_FROM_LATEST = 2;
/** At the first stored record whose time stamp is at least `time_ms`; without one, at the end. */
export const FETCH_FROM_TIME = 3;
/**
 * Only with `follow_group`: after the message with `after_sequence` and `route_epoch`. If the group
 * has ended and begun again since that epoch, at its first message. Without an epoch, a sequence
 * beyond the group's last one means the same. With one, it gets OFFSET_OUT_OF_RANGE. So does an
 * epoch above the group's.
 */
export const FETCH_FROM_AFTER_SEQUENCE = 4;
/** Only with `follow_group`: with the group's newest `last_messages` messages. */
export const FETCH_FROM_LAST_MESSAGES = 5;

// SettlementKind

/**
 * This message and every earlier one of its group are done. The lease time of the group starts
 * again, but an extended lease never gets shorter.
 */
export const SETTLEMENT_KIND_ACK = 0;
/**
 * The head failed, and the lease ends. After the delay, the head and the messages after it are
 * delivered again.
 */
export const SETTLEMENT_KIND_NACK = 1;
/** The head can never be handled. The poison policy applies at once, and the lease ends. */
export const SETTLEMENT_KIND_REJECT = 2;
/** Keep the lease for longer. */
export const SETTLEMENT_KIND_EXTEND = 3;
/**
 * The consumer is about to handle a suspect (see `suspect_runs`). The event BEGUN answers it. Only
 * a consumer that set `announces` sends this.
 */
export const SETTLEMENT_KIND_BEGIN = 4;
/**
 * The consumer gives the group back. The lease ends, nothing counts as a failure, and other
 * consumers get the unsettled messages at once.
 */
export const SETTLEMENT_KIND_RELEASE = 5;
/**
 * As NACK with a delay, but the head's failures are forgotten, and it is no longer a suspect. With
 * `steps`, the next `task_messages` messages then come one by one.
 */
export const SETTLEMENT_KIND_POSTPONE = 6;
/**
 * The head is not to blame, but the group can't go on, for example because its state can't be
 * decoded. The group is parked whatever the poison policy is, and no failure is counted.
 */
export const SETTLEMENT_KIND_PARK = 7;
/** As POSTPONE, but the head's failures stay as they are. A suspect stays one only before BEGIN. */
export const SETTLEMENT_KIND_POSTPONE_KEEPING_FAILURES = 8;
/**
 * As POSTPONE, but with `steps` the messages can fill a task after the delay, and need not come one
 * by one.
 */
export const SETTLEMENT_KIND_POSTPONE_WHOLE = 9;
/** As POSTPONE_WHOLE, but the head's failures stay as they are. */
export const SETTLEMENT_KIND_POSTPONE_WHOLE_KEEPING_FAILURES = 10;

// TimerKeeping

/** The default value. No response with runs of a stream with `steps` has it. */
export const TIMER_KEEPING_CONSUMER = 0;
/** The broker delivers no stale timer. The message of a handler's timer has a lease of its own. */
export const TIMER_KEEPING_BROKER = 1;
/**
 * The same, with `timers_in_order`. After a step has set a timer, release the lease before the
 * first message with a time stamp at or after its due time. The broker would refuse that step.
 */
export const TIMER_KEEPING_IN_ORDER = 2;

// ConsumeEventKind

export const CONSUME_EVENT_KIND_UNSPECIFIED = 0;
/** A lease that was named in `open` continues with this token. */
export const CONSUME_EVENT_KIND_HELD = 1;
/** Stop work on this group: its settlements are refused. */
export const CONSUME_EVENT_KIND_LEASE_LOST = 2;
/**
 * Retention removed messages before this subscription delivered them. The first consumer after a
 * creation or a reset also gets it for `removed_before_start` of PartitionLag.
 */
export const CONSUME_EVENT_KIND_FELL_BEHIND = 3;
/**
 * The node shuts down and sends no more messages. Settle, then open streams to the new leaders. The
 * event can come again just before the stream ends, with the code ALL_ANSWERED.
 */
export const CONSUME_EVENT_KIND_DRAINING = 4;
/**
 * Another node leads the partition, see `leader_address`. If this stream was attached to it, name
 * its leases at the new leader within 2 seconds. Otherwise the topic has got this partition: open a
 * stream to that node, unless there is one. `decided_rows` and the code HANDED_OVER tell what has
 * become of the partition's unanswered rows.
 */
export const CONSUME_EVENT_KIND_LEADER_CHANGED = 5;
/** This node leads the partition and serves this consumer from now on. */
export const CONSUME_EVENT_KIND_ATTACHED = 6;
/** The node has noted that the handling of a suspect begins: handle it now. */
export const CONSUME_EVENT_KIND_BEGUN = 7;
/**
 * An operator has paused the group or the subscription. Begin no further message of this lease, and
 * count the event in `recalls_obeyed`, even if the lease is unknown. Settle what has begun, then
 * send RELEASE. A consumer that ignores the event keeps its lease, and the pause waits for its
 * settlements.
 */
export const CONSUME_EVENT_KIND_RECALLED = 8;

// SubscriptionStart

/** At the first record that is still stored. */
export const SUBSCRIPTION_START_EARLIEST = 0;
/** After the last record that is stored when the subscription is created or reset. */
export const SUBSCRIPTION_START_LATEST = 1;
/** At an offset. It is moved into the range from the low to the high watermark. */
export const SUBSCRIPTION_START_OFFSET = 2;
/** At the first record with this time stamp or a later one. */
export const SUBSCRIPTION_START_TIME = 3;

// PoisonPolicy

/** The group keeps its order and waits until an operator resolves it. */
export const POISON_POLICY_PARK = 0;
/**
 * The message goes to the dead-letter topic, and the group continues after it. If that topic
 * refuses the message for ever, the group is parked.
 */
export const POISON_POLICY_SKIP = 1;

// GroupState

/** Every message is settled. */
export const GROUP_STATE_DRAINED = 0;
/** The next consumer with credit gets it. */
export const GROUP_STATE_READY = 1;
/** A consumer has it. */
export const GROUP_STATE_HELD = 2;
/** Waits after a failure, or because a consumer postponed it. */
export const GROUP_STATE_DELAYED = 3;
/** Waits for an operator. */
export const GROUP_STATE_PARKED = 4;
/** The group or the whole subscription is paused. */
export const GROUP_STATE_PAUSED = 5;
/** Its head is on its way to the dead-letter topic. */
export const GROUP_STATE_DEAD_LETTERING = 6;
/**
 * The group's consumer may resume its lease for up to 2 seconds after a broken stream or a leader
 * change.
 */
export const GROUP_STATE_WAITING_FOR_HOLDER = 7;
/**
 * The group has moved, and its earlier partition still has unsettled messages or unsent emits. They
 * come first.
 */
export const GROUP_STATE_MOVING = 8;

// WaitKind

export const WAIT_KIND_UNSPECIFIED = 0;
export const WAIT_KIND_PARKED = 1;
/** An operator has paused it by name. */
export const WAIT_KIND_PAUSED = 2;
/** A consumer has postponed its head, and no consumer got it since. */
export const WAIT_KIND_POSTPONED = 3;
/** One of its steps has committed a send that the target does not store. */
export const WAIT_KIND_BLOCKED = 4;
/** Its head has failed, and gets another attempt without an operator. Listed only on request. */
export const WAIT_KIND_RETRYING = 5;

// GroupResolution

export const GROUP_RESOLUTION_UNSPECIFIED = 0;
/** Deliver the head again, with its failures forgotten. */
export const GROUP_RESOLUTION_RETRY = 1;
/** Settle the head, and continue after it. */
export const GROUP_RESOLUTION_SKIP = 2;
/** Deliver `replacement` in place of the head, in this subscription only. */
export const GROUP_RESOLUTION_REPLACE = 3;
/** Settle all messages of the group that are stored now. */
export const GROUP_RESOLUTION_DISCARD = 4;

// StateChoice

export const STATE_CHOICE_UNSPECIFIED = 0;
export const STATE_CHOICE_KEEP = 1;
export const STATE_CHOICE_CLEAR = 2;

// TaskOutcome

/** Refused with INVALID_REQUEST, so that a forgotten field acknowledges nothing. */
export const TASK_OUTCOME_UNSPECIFIED = 0;
/** All messages of the task are done. */
export const TASK_OUTCOME_DONE = 1;
/**
 * The message comes again after the subscription's back-off. The later messages of its group wait.
 */
export const TASK_OUTCOME_FAILED = 2;
/** The message can never be handled. The subscription's poison policy applies at once. */
export const TASK_OUTCOME_REJECTED = 3;
/**
 * The message comes again after `postpone_ms`, and its failures are forgotten. The later messages
 * of its group wait.
 */
export const TASK_OUTCOME_POSTPONED = 4;
/**
 * The message is not to blame, but the group can't go on, for example because its state can't be
 * decoded. The group is parked whatever the poison policy is, and no failure is counted. Send it
 * only for a task with `can_park`; otherwise send REJECTED.
 */
export const TASK_OUTCOME_PARKED = 5;
/**
 * After a status. No handler has seen the message after `done_messages`. The node gives the group
 * back, and counts no failure. Send it for a task that waits for a slot, or for its group's handler
 * of an earlier stream: after 1 s, or after half of `task_timeout_ms` if that is shorter. Also send
 * it for a lost task that has not started.
 */
export const TASK_OUTCOME_NOT_STARTED = 6;

export type GetCapabilitiesRequest = Record<never, never>;

export interface GetCapabilitiesResponse {
  /** Values of RequestType that this server knows, ascending. */
  readonly requestTypes: readonly number[];
  /** The server's version, for people. */
  readonly version: string;
  /** The cluster's feature level. It rises only when all nodes support the new level. */
  readonly featureLevel: number;
  /** Maximum bytes of one encoded Message. Default 1,048,576. */
  readonly messageBytesMax: number;
  /** Maximum bytes of one OrderedProduceRequest or ProduceRequest. Default 4,194,304. */
  readonly requestBytesMax: number;
  /** Maximum number of messages in one request. Default 65,536. */
  readonly requestMessagesMax: number;
  /** Maximum bytes of a message group. Default 256. */
  readonly groupBytesMax: number;
}

export interface DescribeClusterRequest {
  /**
   * True: leave the partitions out. The node then answers from its memory and asks no other node.
   */
  readonly nodesOnly: boolean;
  /**
   * With `nodes_only`: gives the partitions of these topics all the same, and skips unknown names.
   * Nobody asks their leaders, so they are `silent` and their watermarks are 0.
   */
  readonly leadersOf?: readonly string[];
}

export interface DescribeClusterResponse {
  /** Given when the cluster was formed; never changes. */
  readonly clusterId: string;
  /** Sorted by id. */
  readonly nodes: readonly NodeInfo[];
  readonly meta: MetaInfo | null;
  /** The partitions of all topics, sorted by topic and number. */
  readonly partitions: readonly PartitionInfo[];
  /**
   * How much of the meta shard's log the answering node has applied. Of two lists of nodes, the one
   * with the higher index is newer.
   */
  readonly metaIndex: number;
  /**
   * Why the answering node refuses most calls, such as the nodes that an upgrade waits for. Empty
   * if it serves.
   */
  readonly notServing: string;
}

export interface NodeInfo {
  /** From 1. */
  readonly id: number;
  /** Advertised address for clients, host:port. */
  readonly address: string;
  /** True if the node is connected to the answering node, or is that node. */
  readonly alive: boolean;
  /** Process id, as the node registered it at its last start. */
  readonly pid: number;
  /** Version of the node's program at its last start. Empty if it is unknown. */
  readonly version?: string;
  /** The commit that this program was built from. Empty if it is unknown. */
  readonly commit?: string;
}

export interface MetaInfo {
  /** Node id; 0: no leader known. */
  readonly leader: number;
  /** Raft term of that leader. */
  readonly term: number;
}

export interface PartitionInfo {
  readonly topic: string;
  /** From 0. */
  readonly partition: number;
  /** Node id of the leader; 0: none known. */
  readonly leader: number;
  /** Raft term of that leader; a higher one is newer. */
  readonly term: number;
  /** Node ids of its replicas. */
  readonly replicas: readonly number[];
  /**
   * First offset that is not yet readable. The leader gives it or, if it can't, the answering node.
   */
  readonly highWatermark: number;
  /** First offset that is still stored. It equals `high_watermark` if no record is stored. */
  readonly lowWatermark: number;
  /** Only in DescribeTopic: how far each replica is. */
  readonly replicaStates: readonly ReplicaInfo[];
  /** Groups that are awake, and whose route points here. */
  readonly groups: number;
  /**
   * True: no leader answered. The watermarks are then those of the answering node's replica, which
   * can be behind. They are 0 if that node has no replica.
   */
  readonly silent: boolean;
  /**
   * Groups that sleep in this partition; unknown if `silent`. The number may include up to 1,024
   * groups that retention has just ended.
   */
  readonly sleepingGroups: number;
}

export interface ReplicaInfo {
  /** Node id. */
  readonly node: number;
  /** Number of log entries that the leader has and this replica lacks. */
  readonly behind: number;
  /**
   * The reason, for people. Empty if the replica is in sync: at most 64 entries are on their way to
   * it. Otherwise for example "unreachable", "probing", "snapshot", "catching up", "unknown".
   */
  readonly reason: string;
}

export interface CreateTopicRequest {
  /** 1 to 128 of [A-Za-z0-9._-]: INVALID_TOPIC_NAME. */
  readonly name: string;
  /** 1 to 1,024: INVALID_PARTITION_COUNT. 0: 8. */
  readonly partitions: number;
  /**
   * Copies of each partition, 1 to the number of nodes: INVALID_REPLICA_COUNT. 0: 3, or fewer if
   * the cluster has fewer nodes. A message is acknowledged when a majority of them has it.
   */
  readonly replicas: number;
  /** Milliseconds after which records are removed; 0: never. */
  readonly retentionMs: number;
  /** Bytes kept per partition. Above this size the oldest segments are removed; 0: no limit. */
  readonly retentionBytes: number;
  /**
   * Maximum number of message groups that are awake; 0: 2,000,000. Further groups are refused with
   * TOO_MANY_GROUPS. From 90 % of this number on, the groups that are idle longest go to sleep
   * early, after at least 2 s. In a topic with a size limit or a retention under 10 minutes, they
   * wait at least 10 minutes, or `group_ttl_ms` if that is shorter.
   */
  readonly groupsMax: number;
  /**
   * Milliseconds without a new message after which a group leaves memory, unless a subscription
   * needs it; 0: 24 hours.
   * - While any of its messages is stored, the group sleeps. Its next message wakes it and
   *   continues its sequence, in the same partition and route epoch.
   * - When retention has removed its messages, the group ends. Its next message starts again at
   *   sequence 1, in a higher route epoch.
   */
  readonly groupTtlMs: number;
  /** Milliseconds between two searches for such groups; 0: 30 minutes. */
  readonly cleanupIntervalMs: number;
  /**
   * 1: hot groups move by themselves, and new groups go to the partitions with the least traffic.
   * So all partitions get about the same load. 0: groups stay where they are.
   */
  readonly autoBalance: number;
  /** 1: timers do not fire. They can still be set and cancelled. 0: they fire when they are due. */
  readonly holdTimers?: number;
  /**
   * Milliseconds for which the topic remembers the id of a send, and the reply to a call; 0: 10
   * minutes.
   */
  readonly idWindowMs?: number;
  /**
   * 1: the nodes compress new batches where that saves space. 0: messages are stored as they are.
   */
  readonly compress?: number;
}

export interface CreateTopicResponse {
  readonly topic: TopicInfo | null;
  /**
   * Set if the topic existed and differs from what the request names: says how to change it. A
   * setting that is 0 in the request names nothing.
   */
  readonly hint: string;
}

export interface DeclareTopicRequest {
  readonly topic: CreateTopicRequest | null;
  /**
   * The settings that the caller has given, by the names of their fields, such as `retention_ms`.
   * The call compares these, also if they are 0, and each other setting that is not 0.
   */
  readonly named: readonly string[];
  /** False: a topic that exists stays as it is. True: its settings rise in the safe direction. */
  readonly ensure: boolean;
}

export interface DeclareTopicResponse {
  readonly topic: TopicInfo | null;
  readonly report: DeclarationReport | null;
}

/** What a declaration has done. */
export interface DeclarationReport {
  /** It was missing. Calls at the same moment can all get true, and a repeated call gets false. */
  readonly created: boolean;
  /** The settings that have changed. */
  readonly changed: readonly SettingDifference[];
  /** The settings that differ from the request, and stay as they are. */
  readonly kept: readonly SettingDifference[];
  /**
   * Only for a subscription that was created: up to this many messages that its start asks for are
   * missing, because retention had removed them.
   */
  readonly removedMessages?: number;
}

/** A setting whose value was not the wanted one. */
export interface SettingDifference {
  /** The name of its field, such as `retention_ms`. */
  readonly setting: string;
  /**
   * Both as the command line takes them: `30d`, `forever`, `0`, `8`, `true`, `park`, `mail,audit`.
   * The wanted `emits_to` includes the topics that were found.
   */
  readonly found: string;
  readonly wanted: string;
}

export interface TopicInfo {
  readonly name: string;
  /** The id is never reused, even if the name is. */
  readonly id: number;
  readonly partitions: number;
  readonly replicas: number;
  /** Milliseconds; 0: for ever. */
  readonly retentionMs: number;
  /** Bytes per partition; 0: no limit. */
  readonly retentionBytes: number;
  /** Maximum number of message groups that are awake. */
  readonly groupsMax: number;
  /** Milliseconds without a new message after which a group may go to sleep or end. */
  readonly groupTtlMs: number;
  /** Milliseconds between two searches for such groups. */
  readonly cleanupIntervalMs: number;
  /** 1: groups move by themselves to balance the load. */
  readonly autoBalance: number;
  /** 1: timers do not fire. */
  readonly holdTimers: number;
  /** Milliseconds for which the topic remembers ids and replies. */
  readonly idWindowMs: number;
  /** 1: the nodes compress new batches where that saves space. */
  readonly compress?: number;
}

export type ListTopicsRequest = Record<never, never>;

export interface ListTopicsResponse {
  readonly topics: readonly TopicInfo[];
}

export interface DescribeTopicRequest {
  readonly name: string;
}

export interface DescribeTopicResponse {
  readonly topic: TopicInfo | null;
  /** Sorted by number. */
  readonly partitions: readonly PartitionInfo[];
  /**
   * It covers which topic this is, its settings, and which subscriptions it has. It does not cover
   * messages or the number of partitions.
   */
  readonly etag?: string;
}

export interface TopicSetting {
  /** The name of its field in CreateTopicRequest, for example `retention_ms`. */
  readonly name: string;
  /** As in CreateTopicRequest: 0 is the default. */
  readonly value: number;
}

export interface AlterTopicRequest {
  readonly name: string;
  /** The settings to change. The others stay as they are. */
  readonly settings: readonly TopicSetting[];
  /**
   * How many partitions the topic shall have: not fewer than now, at most 1,024. 0: as many as now.
   * Groups that have a partition stay there.
   */
  readonly partitions: number;
  /**
   * Optional: the etag of DescribeTopic. After a change, the call fails with HEAD_CHANGED, unless
   * the same topic already has all that the call asks for.
   */
  readonly etag?: string;
}

export interface AlterTopicResponse {
  readonly topic: TopicInfo | null;
}

export interface DeleteTopicRequest {
  readonly name: string;
  /** Also does what DiscardEmits does. The topic may then be deleted already. */
  readonly discardEmits?: boolean;
  /**
   * Optional: the etag of DescribeTopic. After a change, the call fails with HEAD_CHANGED. A new
   * message is no change.
   */
  readonly etag?: string;
}

export interface DeleteTopicResponse {
  /** The topic's emits to other topics that were unsent just before the deletion. */
  readonly unsentEmits: number;
  /** Partitions that did not answer in time, and may have more. */
  readonly uncountedPartitions: number;
}

export interface DiscardEmitsRequest {
  readonly name: string;
}

export type DiscardEmitsResponse = Record<never, never>;

export interface DiscardDamagedGroupsRequest {
  readonly topic: string;
  readonly partition: number;
  /**
   * The log index that a finding of the overview names. The call also gives up the earlier entries
   * that the partition's leader has found damaged.
   */
  readonly entry: number;
}

/** What is given up in the entries up to `entry`, by this call or an earlier one. */
export interface DiscardDamagedGroupsResponse {
  readonly groups: number;
  readonly timers: number;
}

export type InitProducerRequest = Record<never, never>;

export interface InitProducerResponse {
  /**
   * From 1; higher than all that were given before, by any node. So a group that refused an older
   * id with WRITER_UNKNOWN accepts this one.
   */
  readonly producerId: number;
  /** Always 1. */
  readonly epoch: number;
  /** The cluster's feature level. */
  readonly featureLevel?: number;
}

/**
 * A named producer continues where an earlier process with that name stopped.
 *
 * A process first opens the name (`epoch` 0). The answer gives the name's producer id, which never
 * changes, and the next epoch. The request must name the previous epoch. If another process has
 * opened the name meanwhile, the request comes too late and opens nothing.
 *
 * Each partition that answers refuses lower epochs from then on (PRODUCER_FENCED). It reads the
 * last sequences only after that, so no older process can change them.
 *
 * Before its first message to a group, the producer asks for that group with its epoch. It
 * continues after `last_producer_sequences`.
 */
export interface OpenWriterRequest {
  readonly topic: string;
  /**
   * 1 to 256 bytes of UTF-8: INVALID_PRODUCER_NAME. A cluster holds at most 100,000 names, and
   * never forgets one.
   */
  readonly producerName: string;
  /**
   * 0: open the name, which takes the next epoch and fences all partitions of `topic`. Otherwise:
   * the epoch that the opening returned. The request then asks for more groups. To use a second
   * topic, first send a request for that topic without groups: it fences the topic's partitions.
   */
  readonly epoch: number;
  /** The id that the opening returned; only with `epoch`. */
  readonly producerId: number;
  /** Up to 4,096 groups, each 1 to 256 bytes. A group without a route gets one. */
  readonly groups: readonly string[];
  /**
   * Only to open: 1 to 64 bytes that are unique to this process, for example 32 random hexadecimal
   * digits. A retry with the same `instance` gets the epoch that the first attempt took.
   */
  readonly instance: string;
  /**
   * Only to open: the name's newest epoch. Use 0 for a new name, or if the epoch is not known. If
   * the newest epoch is another one, nothing is opened and the answer gives the newest epoch.
   */
  readonly previousEpoch: number;
}

/**
 * `partitions`, `last_producer_sequences` and `last_group_sequences` are packed and parallel: one
 * value per group, in the order of the request.
 */
export interface OpenWriterResponse {
  readonly producerId: number;
  readonly epoch: number;
  /**
   * What partitions refused. `message_indexes` are indexes of groups; they are empty if only the
   * fence failed there. Nothing is known of these groups, so ask for them again. WRITER_UNKNOWN:
   * the group no longer remembers this producer, and can't say what it stored: read the group to
   * find out, and send only the rest under a new name. TOO_MANY_GROUPS: the group is new, and the
   * topic has reached its limit of groups.
   */
  readonly partitionErrors: readonly PartitionError[];
  readonly partitions: readonly number[];
  /** The producer's last sequence in each group; 0: none. */
  readonly lastProducerSequences: readonly number[];
  /** The last sequence of each group, whoever sent it; 0: none. */
  readonly lastGroupSequences: readonly number[];
  /**
   * False: nothing was opened, because `previous_epoch` was not the newest epoch. `epoch` is the
   * newest one, and belongs to another process. To take over, open again with it as
   * `previous_epoch`.
   */
  readonly opened: boolean;
  /** As in InitProducerResponse. */
  readonly featureLevel?: number;
}

/**
 * Idempotent producers (`producer_id` not 0) send their messages as runs. A run is a series of
 * adjacent messages of one group. The producer follows these rules:
 * - It counts its messages in each group, from 1.
 * - It has at most one run of a group in flight.
 * - It repeats a run, with the same messages and the same sequence, until the run is settled. The
 *   other runs in the request may differ.
 *
 * The broker then stores each run once, and answers a retry with the original receipt.
 *
 * A group that has ended takes the retry of a run with sequence 1 for a first attempt. So a retry
 * gives the run's age in `run_ages_ms`. To ask for a receipt without storing anything, repeat the
 * run with 2^53 - 1 in `run_expected_sequences`.
 */
export interface OrderedProduceRequest {
  readonly topic: string;
  /** From InitProducer or OpenWriter; 0: not idempotent, and the request has no runs. */
  readonly producerId: number;
  /** The epoch that came with `producer_id`, from 1. */
  readonly producerEpoch: number;
  /**
   * Number of messages in each run, at least 1. Their sum is the number of messages. A group has at
   * most one run in a request.
   */
  readonly runLengths: readonly number[];
  /**
   * The producer's sequence of each run's first message. It counts the producer's messages in the
   * group, from 1, without gaps. A run may be refused with SEQUENCE_GAP (an earlier run is
   * missing), PRODUCER_FENCED or WRITER_UNKNOWN (the group no longer knows this producer). After
   * WRITER_UNKNOWN, this attempt stored nothing, but an earlier one may have.
   */
  readonly runSequences: readonly number[];
  /**
   * Left out, or one value per run: the group sequence that the run's first message must get. That
   * is the group's last sequence plus 1; 0: any. If several writers expect the same sequence, one
   * run is stored. The others are refused with SEQUENCE_CONFLICT, and
   * `PartitionError.current_sequence` gives the group's last sequence. A retry of a stored run
   * still counts as a duplicate. The run needs a `producer_id` or an id.
   */
  readonly runExpectedSequences: readonly number[];
  /**
   * Up to `request_messages_max` changes. A group's changes apply in this order, in one commit with
   * all its messages in this request. A retry repeats them unchanged.
   */
  readonly timers?: readonly TimerChange[];
  /**
   * Left out, or one value per run: the run's id, up to 256 bytes; empty: none. An id names one run
   * of one group for the topic's `id_window_ms`, and for as long as a step for it is outstanding. A
   * repeat from any process gets MESSAGE_STATUS_REPEAT and the first receipt. Other values under
   * that id are refused with ID_REUSED, and an id beyond a limit with TOO_MANY_IDS. Ids need no
   * `producer_id`: give `run_lengths` without `run_sequences` then.
   *
   * To compare two runs, the broker looks at the values of the messages, and at the names, values
   * and `cancel` of the timer changes. It ignores keys, headers, time stamps and due times, and
   * does not check a repeat's expected sequence.
   */
  readonly runIds?: readonly string[];
  /**
   * Left out, or one value per run. If an attempt of the run had an unknown outcome: milliseconds
   * since its first attempt began, at least 1. Otherwise 0. A stored run gets its receipt at any
   * age. If the group may have stored the run and ended since, the node stores nothing, and refuses
   * the run with WRITER_UNKNOWN.
   */
  readonly runAgesMs?: readonly number[];
  /**
   * Left out, or one value per run: the number of its parts, up to 1,024; 0: it has none. A part is
   * one send, so sends with ids can share a run. A run with parts needs a `producer_id`, and has no
   * value in `run_ids` and no timer changes.
   *
   * The broker stores all parts of a run or none. It stores none if a part gets
   * MESSAGE_STATUS_REPEAT, ID_REUSED or TOO_MANY_IDS. The response then names every such part, and
   * the others have MESSAGE_STATUS_NOT_APPLIED without an error. Send those again as one run, with
   * the same sequence and age. Any other error is about the whole run.
   */
  readonly runParts?: readonly number[];
  /** Number of messages in each part, at least 1, run after run. The parts of a run cover it. */
  readonly partLengths?: readonly number[];
  /**
   * One value per part: its id, as in `run_ids`; empty: none. A run with two equal ids is refused
   * with INVALID_REQUEST.
   */
  readonly partIds?: readonly string[];
  /**
   * The node may hold a large request back for this many milliseconds, to give way to a quiet
   * topic. With 0 the request starts at once, and so do the producer's earlier ones to this topic.
   */
  readonly waitMs?: number;
  /**
   * Withdraws the `wait_ms` of the producer's requests to this topic, on all nodes, and also of
   * those that are still on their way. Such a request has a `producer_id` and its epoch, and no
   * messages. Its response is empty.
   */
  readonly stopWaiting?: boolean;
  /**
   * The id of a named producer, which need not be the sender; 0: none. A run gets PRODUCER_FENCED
   * if its partition has fenced `guard_epoch`, or if the node knows a higher epoch. The node always
   * knows an epoch that is older than the partition. An id that belongs to no name gets that error
   * too. An earlier attempt of a refused run may be stored.
   */
  readonly guardProducerId?: number;
  /** The epoch that OpenWriter gave with `guard_producer_id`. */
  readonly guardEpoch?: number;
}

export interface ListTimersRequest {
  readonly topic: string;
  /** Empty: all groups. */
  readonly group: string;
  /** Maximum number of timers in the answer, up to 1,000; 0: 256, the limit of a group. */
  readonly limit: number;
}

export interface ListTimersResponse {
  readonly timers: readonly PendingTimer[];
  /** The number of all pending timers of the group or the topic. */
  readonly total: number;
  /** The topic has the setting `hold_timers`, so none of them fires. */
  readonly held: boolean;
}

export interface GetTimerMessagesRequest {
  readonly topic: string;
  /** It must not be empty. */
  readonly group: string;
}

export interface GetTimerMessagesResponse {
  readonly timers: readonly TimerMessage[];
}

/** A pending timer, and the message that it will send. */
export interface TimerMessage {
  /** The name of the timer. */
  readonly name: string;
  /** Milliseconds since 1970-01-01 UTC. */
  readonly dueMs: number;
  /** The subscription whose handler has set it, as in PendingTimer. */
  readonly subscription: string;
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** Without the two headers that the broker adds when the timer fires. */
  readonly headers: readonly Header[];
}

export interface DeleteGroupRequest {
  readonly topic: string;
  /** It must not be empty. */
  readonly group: string;
  /** For the audit log and the subscriptions' lists of actions; each up to 256 bytes. */
  readonly who: string;
  readonly why: string;
  /**
   * Optional: the etag of GetRoute. If the group has got a message, has moved or began anew since,
   * the call fails with HEAD_CHANGED. Timers and states are not compared.
   */
  readonly etag?: string;
  /** With `etag`: messages that the group has got since are no change, and are deleted too. */
  readonly withNewMessages?: boolean;
}

export interface DeleteGroupResponse {
  /**
   * False: the topic has no such group, so nothing was deleted. A deleted group keeps its name
   * until it ends, so a repeated call gives true too.
   */
  readonly existed: boolean;
  /** The messages up to this sequence are deleted. */
  readonly lastSequence: number;
}

export interface CancelTimerRequest {
  readonly topic: string;
  readonly group: string;
  readonly name: string;
  /**
   * Cancels only the timer that has this due time and this `subscription`, as ListTimers gave them.
   * 0: all pending timers of this name, whoever has set them. INVALID_REQUEST if several timers
   * fit: those of deleted subscriptions look like a producer's.
   */
  readonly dueMs?: number;
  /**
   * Only with `due_ms`: the subscription whose handler has set the timer; empty for a producer's.
   */
  readonly subscription?: string;
  /**
   * Optional: the etag of the PendingTimer. If that timer is gone, the call fails with
   * HEAD_CHANGED.
   */
  readonly etag?: string;
  /** For the audit log and for `listed`; each up to 256 bytes. */
  readonly who?: string;
  readonly why?: string;
  /**
   * Also lists the cancel as an action of each subscription, from feature level 11 on. It is for a
   * person's cancel: a subscription that is behind then keeps the group awake until it catches up.
   */
  readonly listed?: boolean;
}

export interface CancelTimerResponse {
  /**
   * False: the group had no such timer. It may have fired, or an earlier call cancelled it. A step
   * that has not run yet can still set it.
   */
  readonly cancelled: boolean;
}

/**
 * `statuses`, `partitions`, `offsets` and `sequences` are packed and parallel: one value per
 * message, in the order of the request.
 */
export interface OrderedProduceResponse {
  /** One for each partition where messages were stored, by partition. */
  readonly partitionResponses: readonly PartitionResponse[];
  /** One for each partition and reason, if messages were not stored or may not be stored. */
  readonly partitionErrors: readonly PartitionError[];
  /** Number of messages in the request. */
  readonly totalMessages: number;
  /** Number of messages with status stored or duplicate. */
  readonly successfulMessages: number;
  readonly statuses: readonly number[];
  /** 0 where not stored: see `statuses`. */
  readonly partitions: readonly number[];
  /** Offset in its partition, from 0; 0 where not stored. */
  readonly offsets: readonly number[];
  /** Sequence in its group, from 1; 0 where not stored. */
  readonly sequences: readonly number[];
  /** One for each of the request's `timers`, in their order; empty if all are unknown. */
  readonly cancelResults: readonly number[];
  /**
   * One for each message: the route epoch that its sequence belongs to; 0 where not stored, or not
   * known.
   */
  readonly routeEpochs: readonly number[];
}

export interface OrderedProduceCall {
  /**
   * A number that the client chooses. It is unique among the stream's calls that have no answer
   * yet.
   */
  readonly call: number;
  /** Timeout of this request in milliseconds, at most 60,000; 0: 30,000. */
  readonly timeoutMs: number;
  readonly request: Buffer | null;
}

export interface OrderedProduceReply {
  readonly call: number;
  /** What OrderedProduce answers; not given with `error`. */
  readonly response: Buffer | null;
  /** Why the request was refused as a whole. */
  readonly error: CallError | null;
}

/** What the trailers of a refused call say. */
export interface CallError {
  /** `seriatim-code`. */
  readonly code: string;
  /** For people. */
  readonly message: string;
  /** True: nothing was changed, for certain. False: unknown. */
  readonly notApplied: boolean;
  /** host:port of the node to ask instead, where known. */
  readonly leaderAddress: string;
  /** With LIMIT_EXCEEDED: `seriatim-limit` and `seriatim-retry-after-ms`. */
  readonly limit: string;
  readonly retryAfterMs: number;
  /** `seriatim-retry`. */
  readonly retryable?: boolean;
  /** `seriatim-run`, if the refusal has it: one value. */
  readonly refusedRuns?: readonly number[];
  /** `seriatim-first-receipt`, if the refusal has it. */
  readonly firstReceipt?: FirstReceipt | null;
}

/**
 * Comes with ID_REUSED, and says where the last message of the first send with that id is stored.
 * AwaitReplies takes it together with the group. It is missing if that send had only timers, or if
 * a status refuses more than 64 runs.
 */
export interface FirstReceipt {
  readonly partition: number;
  readonly offset: number;
  readonly sequence: number;
  readonly routeEpoch: number;
}

export interface PartitionResponse {
  readonly partition: number;
  /** Number of this request's messages that the partition has stored, duplicates included. */
  readonly messages: number;
  /** Smallest offset given to one of them. */
  readonly baseOffset: number;
  /** The broker's time, milliseconds since 1970-01-01 UTC. */
  readonly timestampMs: number;
  /** Node id of the leader that took them. */
  readonly leader: number;
}

export interface PartitionError {
  /** The partition, or 4294967295 if the group has no route yet. */
  readonly partition: number;
  /**
   * Stable name, as in the trailer `seriatim-code`: NOT_LEADER, NO_LEADER, NO_META_LEADER,
   * NOT_COMMITTED, PEER_UNREACHABLE, STALE_ROUTE, TOO_MANY_GROUPS, OVERLOADED, DISK_FULL, DEADLINE,
   * SEQUENCE_GAP, SEQUENCE_CONFLICT, WRITER_UNKNOWN, PRODUCER_FENCED, …
   */
  readonly code: string;
  /** For people. */
  readonly message: string;
  /** True: not stored by this request, for certain. False: unknown. */
  readonly notApplied: boolean;
  /** Indexes of the request's messages that have this error, from 0, ascending. */
  readonly messageIndexes: readonly number[];
  /** host:port of the leader, where known. */
  readonly leaderAddress: string;
  /** With SEQUENCE_CONFLICT: the group's last sequence. Else 0. */
  readonly currentSequence: number;
  /** As the trailer `seriatim-retry`. */
  readonly retryable?: boolean;
  /** Only with ID_REUSED. An error that has it is about one run, or one part. */
  readonly firstReceipt?: FirstReceipt | null;
}

export interface ProduceRequest {
  readonly topic: string;
  /** From 0. */
  readonly partition: number;
}

export interface ProduceResponse {
  readonly partition: number;
  /** Offset of the first message; the others follow without gaps. */
  readonly baseOffset: number;
  /** Number of messages in the request. */
  readonly messages: number;
  /** The broker's time, milliseconds since 1970-01-01 UTC. */
  readonly timestampMs: number;
}

export interface FetchRequest {
  readonly topic: string;
  /** From 0. With `follow_group` only FETCH_FROM_OFFSET uses it. */
  readonly partition: number;
  /**
   * Where to start, between the low and the high watermark. Only with FETCH_FROM_OFFSET. A lower
   * offset is accepted if all messages up to the low watermark were of deleted groups.
   */
  readonly offset: number;
  readonly from: number;
  /** End the stream at the high watermark that the leader confirmed when the call began. */
  readonly untilEnd: boolean;
  /** Only records of this group, up to 256 bytes; empty: all. */
  readonly group: string;
  /**
   * Approximate bytes of messages in one response, at most 4,194,304; 0: 262,144. A response with
   * messages holds at least one, whatever its size.
   */
  readonly responseBytes: number;
  /**
   * Read all messages of `group` in their order, from each partition that has stored some. The
   * stream goes on in the next partition when the group moves. False: only those in `partition`.
   */
  readonly followGroup: boolean;
  /**
   * Only with `follow_group`. FETCH_FROM_OFFSET: to continue a broken stream, send `partition` and
   * `route_epoch` of its last response, and the offset after its last message. If that response had
   * no messages, send its `base_offset`. Records that retention has removed are passed over. With
   * FETCH_FROM_AFTER_SEQUENCE: the route epoch of the message with `after_sequence`, or 0.
   */
  readonly routeEpoch: number;
  /** Only with FETCH_FROM_TIME: milliseconds since 1970-01-01 UTC. */
  readonly timeMs?: number;
  /**
   * For FETCH_FROM_AFTER_SEQUENCE. With FETCH_FROM_OFFSET and `follow_group`, it lets a new stream
   * count removed messages where a broken one stopped. Send the sequence of your last message, or a
   * later `passed_sequence` that is not 0.
   */
  readonly afterSequence?: number;
  /** Only with FETCH_FROM_LAST_MESSAGES. */
  readonly lastMessages?: number;
  /**
   * Report positions, and a reset if the reader's position does not continue the stored history.
   * Each response then has either messages or a `position`, and the first one has a `position`.
   */
  readonly notices?: boolean;
  /**
   * Only with `notices`: continue after this position, whatever `from` says. A stream with
   * `notices` and `follow_group` can't begin at an offset.
   */
  readonly position?: string;
  /**
   * The reader merges this stream with those of the topic's other partitions, and needs each group
   * in order: see `FetchResponse.after_partitions`. Only without `group`. The stream then always
   * says how far it is: its first response comes at once, and it reports offsets that it has passed
   * without a message before it waits or ends.
   */
  readonly wholeTopic?: boolean;
}

/**
 * Records of one partition, in order of their offsets. Adjacent messages of one group form a run.
 * The `run_` arrays are packed and parallel, one value per run. A response may have no messages;
 * its `base_offset` then says how far the stream is. Unless `until_end` is set, the first response
 * comes at once, also when there is nothing to read. If the stream breaks before the first message,
 * the client continues from its `base_offset`. Deleted messages leave gaps between responses.
 */
export interface FetchResponse {
  readonly partition: number;
  /** Offset of the first message; the others follow without gaps, unless `run_offsets` is given. */
  readonly baseOffset: number;
  /** First offset that was not yet readable when this was sent. */
  readonly highWatermark: number;
  /** Number of messages in each run, at least 1. Their sum is the number of messages. */
  readonly runLengths: readonly number[];
  /**
   * Group sequence of each run's first message, from 1; the sequences in a run have no gaps. 0:
   * messages without a group.
   */
  readonly runSequences: readonly number[];
  /** Epoch of the route of each run's group; 0: messages without group. */
  readonly runRouteEpochs: readonly number[];
  /** The broker's time stamp of each run, milliseconds since 1970-01-01 UTC. */
  readonly runTimestampsMs: readonly number[];
  /**
   * Only with a group filter: the offset of each run's first message; the offsets in a run have no
   * gaps.
   */
  readonly runOffsets: readonly number[];
  /**
   * Only with `follow_group`: the epoch of the group's route to this partition. 0: the group has no
   * messages yet.
   */
  readonly routeEpoch: number;
  /**
   * Only with `group` and without `follow_group`: the partition that has the group now, and the
   * epoch of that route. If the epoch is 0, the node knows of no such partition. A stream with
   * `until_end` that finds no messages still has one response if the group is in another partition.
   */
  readonly groupPartition: number;
  readonly groupRouteEpoch: number;
  /**
   * Only with `follow_group`: how many messages of the group the stream has left out just before
   * this response, because they are not stored any more. After a start at an offset, at a time or
   * at the end, the stream counts from its first message on, or from `after_sequence`. If the group
   * ends and begins again, the stream counts from the new sequence 1. If the group's last messages
   * are removed, a response without messages reports them, once.
   */
  readonly removedMessages: number;
  /**
   * Only with `follow_group`, in a response without messages: a read after this sequence and
   * `route_epoch` continues here. 0: the stream is at the group's beginning, or does not know.
   */
  readonly passedSequence: number;
  /**
   * Only with `notices`. If it is not empty, drop what you have read: the stream continues with the
   * oldest stored message. The reasons are "deleted", "ended" and "replaced"; more may be added.
   */
  readonly resetReason?: string;
  /** Only with `notices`, in each response without messages: where a new stream can continue. */
  readonly position?: string;
  /**
   * Only with `notices`, in each response with messages: the last part of their positions. With
   * `follow_group`, a message's position is "ROUTE_EPOCH:SEQUENCE:TIMESTAMP:HISTORY". Otherwise it
   * is "pPARTITION:NEXT_OFFSET:TIMESTAMP:HISTORY", where NEXT_OFFSET is its offset plus 1.
   */
  readonly history?: string;
  /**
   * Only with `whole_topic`; parallel. Groups of this response have earlier messages in these
   * partitions, below these offsets. Hold this stream until you have handed out each of those
   * partitions up to its offset. If a read with `until_end` can't get that far there, end this
   * stream too, without this response: its messages were stored after the read began.
   */
  readonly afterPartitions?: readonly number[];
  readonly afterOffsets?: readonly number[];
}

export interface GetRouteRequest {
  readonly topic: string;
  /** 1 to 256 bytes: INVALID_GROUP. */
  readonly group: string;
}

export interface GetRouteResponse {
  readonly route: Route | null;
}

export interface Route {
  readonly topic: string;
  readonly group: string;
  readonly partition: number;
  /** Rises with each assignment or move of the group. */
  readonly epoch: number;
  /** Node id of the partition's leader; 0: none known. */
  readonly leader: number;
  /**
   * The group's last sequence; 0 when nothing was stored, or the partition has no leader to ask.
   */
  readonly lastSequence: number;
  /** Time of the last append, milliseconds since 1970-01-01 UTC; 0: unknown. */
  readonly lastAccessMs: number;
  /** See PinGroup. */
  readonly pinned: boolean;
  /** True: no leader answered, so `last_sequence` and `last_access_ms` are unknown. */
  readonly silent: boolean;
  /** True: the group sleeps, so its route is not in memory. Its next message wakes it. */
  readonly asleep: boolean;
  /**
   * For DeleteGroup. It changes with each new message. Only GetRoute gives it, unless it is
   * `silent`.
   */
  readonly etag?: string;
}

export interface ListRoutesRequest {
  readonly topic: string;
  /** Only routes to this partition; ignored with `any_partition`. */
  readonly partition: number;
  readonly anyPartition: boolean;
  /** Only groups whose names begin with this text; empty: all. */
  readonly prefix: string;
  /** Leaves out sleeping groups. */
  readonly awakeOnly?: boolean;
}

export interface SearchGroupsRequest {
  /** 1 to 256 bytes. The search ignores its case, and white space at its ends. */
  readonly text: string;
  /** Empty: all topics on which the caller has a right. */
  readonly topic: string;
  /** Empty for the first page. */
  readonly cursor: string;
}

export interface SearchGroupsResponse {
  /**
   * The first page begins with the groups that have exactly this name, however many a topic has.
   */
  readonly routes: readonly Route[];
  /** Empty: the search is complete. */
  readonly nextCursor: string;
  /** Groups of these topics can be missing in this page, because a partition did not answer. */
  readonly silentTopics: readonly string[];
  /**
   * The caller may not list the groups of these topics, so only the exact name is looked up there.
   */
  readonly unlistedTopics: readonly string[];
}

export interface MoveGroupsRequest {
  readonly topic: string;
  readonly toPartition: number;
  /** 1 to 1,000 groups. */
  readonly groups: readonly string[];
}

export interface PinGroupRequest {
  readonly topic: string;
  readonly group: string;
  readonly partition: number;
  /** Lets the group move again, in place of pinning it. `partition` is ignored. */
  readonly unpin: boolean;
}

export type PinGroupResponse = Record<never, never>;

export interface MoveGroupsResponse {
  /**
   * How many of the groups are in the partition now. The others expired, or another request moved
   * them elsewhere.
   */
  readonly movedGroups: number;
}

export interface DescribeTrafficRequest {
  readonly topic: string;
  /** How many groups to answer, at most 1,000. */
  readonly topGroups: number;
}

export interface DescribeTrafficResponse {
  /** Sorted by number. */
  readonly partitions: readonly PartitionTraffic[];
  /** The groups with the highest load first. */
  readonly groups: readonly GroupTraffic[];
  /**
   * Moves that bring the partitions close to the mean, the most useful first, at most 1,000. Empty
   * if each partition is within 5 % of it, or if one could not be asked.
   */
  readonly moves: readonly PlannedMove[];
}

export interface PartitionTraffic {
  readonly partition: number;
  readonly bytesPerSecond: number;
  readonly messagesPerSecond: number;
  /**
   * The partition's load, in percent of the mean of all partitions. A message counts as much as 100
   * bytes. Groups that alone exceed the mean are left out. 0 if a partition could not be asked.
   */
  readonly percentOfMean: number;
  /**
   * Stable name of the error if the partition's leader could not be asked: NOT_READY in the first
   * 30 seconds after its start. The numbers are then 0.
   */
  readonly code: string;
}

export interface GroupTraffic {
  readonly group: string;
  readonly partition: number;
  readonly bytesPerSecond: number;
  readonly messagesPerSecond: number;
}

export interface PlannedMove {
  readonly group: string;
  readonly fromPartition: number;
  readonly toPartition: number;
}

export type ListOperationsRequest = Record<never, never>;

export interface ListOperationsResponse {
  /** The newest first. */
  readonly operations: readonly OperationInfo[];
}

export interface OperationInfo {
  readonly id: number;
  /** What it does, for people: for example `createTopic` or `moveGroups`. */
  readonly kind: string;
  /** The topic, subscription or node that it is about. */
  readonly about: string;
  /** Milliseconds since 1970-01-01 UTC. */
  readonly startedMs: number;
  /** 0 while it runs. */
  readonly endedMs: number;
  /** How many groups have moved, or replicas are replaced. 0 of 0: the operation does not say. */
  readonly done: number;
  readonly total: number;
  /** What keeps it from going on, a sentence each: for example a partition without a leader. */
  readonly waitsFor: readonly string[];
}

export interface ListRoutesResponse {
  /** Up to 1,000. A page can be empty while the node searches sleeping groups: keep reading. */
  readonly routes: readonly Route[];
}

/**
 * One message, as a producer writes it and a consumer gets it. The broker checks its bytes once and
 * stores them as they are.
 *
 * The check is strict, because clients in every language read the stored bytes. The broker refuses
 * the following with INVALID_ARGUMENT (`seriatim-code` INVALID_MESSAGE, or INVALID_GROUP for the
 * group):
 * - a field that is not named here, or a field given twice (except `headers`);
 * - a wrong wire type;
 * - a length that runs past the end of its message;
 * - a tag or length that is not in its shortest form;
 * - text that is not UTF-8.
 */
export interface Message {
  /**
   * Any bytes, for the application; may be empty. The key affects neither the order nor the
   * partition.
   */
  readonly key: Uint8Array;
  /**
   * Any bytes; may be empty. The whole encoded Message is at most `message_bytes_max` (default 1
   * MiB): MESSAGE_TOO_LARGE.
   */
  readonly value: Uint8Array;
  /**
   * The ordering key: 1 to 256 bytes of UTF-8, compared byte by byte. Required in OrderedProduce
   * (INVALID_GROUP), refused in Produce (GROUP_NOT_ALLOWED).
   */
  readonly messageGroup: string;
  /**
   * The producer's time stamp, milliseconds since 1970-01-01 UTC, any 64-bit value; 0: not given.
   * The broker does not use it: consumers also get the broker's own time stamp.
   */
  readonly producerTimestampMs: number;
  /** For the application; at most 64. Their order is kept, and names may repeat. */
  readonly headers: readonly Header[];
}

export interface Header {
  /** 1 to 256 bytes of UTF-8. */
  readonly name: string;
  /** Any bytes; may be empty. */
  readonly value: Uint8Array;
}

/** A timer that has not fired yet. */
export interface PendingTimer {
  readonly group: string;
  readonly name: string;
  /** Milliseconds since 1970-01-01 UTC. */
  readonly dueMs: number;
  /** The size of its encoded Message. */
  readonly messageBytes: number;
  /**
   * The subscription whose handler has set it. Empty for a producer's timer, and for some timers
   * that earlier releases have stored.
   */
  readonly subscription: string;
  /** For CancelTimer. A replacement of the timer has another one. */
  readonly etag?: string;
}

/**
 * Sets, replaces or cancels a named timer of a group. When a timer is due, the broker appends its
 * message to the group, once. It adds two headers at the end: `seriatim-timer` with the name, and
 * `seriatim-timer-due` with the due time in decimal milliseconds since 1970-01-01 UTC.
 *
 * A group has at most 256 timers with 128 KiB. A partition has at most 1,000,000 with 256 MiB. A
 * change beyond that is refused with TOO_MANY_TIMERS, together with the group's messages and other
 * changes in the request. A wrong change makes the whole request fail with INVALID_TIMER.
 *
 * A producer's change also removes the pending timers of that name that handlers have set. Unless
 * it has `timers_only`, it removes those for earlier messages however late their handlers run. It
 * belongs to the last message of its group that precedes it in the encoded request, or else to the
 * first one.
 */
export interface TimerChange {
  /** The request must have a message of this group. */
  readonly group: string;
  /** 1 to 128 bytes of UTF-8. */
  readonly name: string;
  /**
   * The timer is due this many milliseconds after the leader has accepted it; at most 3,660 days.
   * In a TaskResult, it counts from the time stamp of the step's last message. On a Consume stream,
   * add that time stamp yourself, and send `at_ms`.
   */
  readonly afterMs: number;
  /**
   * In place of `after_ms`: the due time, milliseconds since 1970-01-01 UTC, at most 3,660 days
   * ahead. A timer in the past fires at once. A value below 10^12 looks like seconds, and is
   * refused.
   */
  readonly atMs: number;
  /** Removes the timer, if there is one. The change then has no time and no message. */
  readonly cancel: boolean;
  /**
   * The group's messages in this request are only placeholders, and are not stored. They must have
   * no field but the group, and all changes of the group must agree on this. A placeholder counts
   * in the producer's sequence, and gets a status with offset 0 and sequence 0.
   */
  readonly timersOnly: boolean;
  /**
   * For a timer that a step sets: the other subscriptions with steps also get its message, and
   * their changes of this name remove it while it is pending. A cancel ignores it, and a producer
   * must leave it out.
   */
  readonly shared?: boolean;
  /**
   * The timer's message, without `message_group`. It has at most 16 KiB (MESSAGE_TOO_LARGE) and 62
   * headers.
   */
  readonly message: Buffer | null;
}

/**
 * What a handler of a subscription with `steps` does besides acknowledging. The broker records all
 * of it in one commit with the acknowledgement, or none of it. Invalid effects count as a failure
 * of the message. Messages without a group have no state and no timers.
 */
export interface Effects {
  /** The group's new state, up to 64 KiB. Empty: the state stays as it is. */
  readonly state: Uint8Array;
  /** Removes the group's state. `state` must be empty then. */
  readonly clearsState: boolean;
  /**
   * The broker stores each of these messages once. Messages from one group to one target group keep
   * their order. A step has at most 1,024 emits and timer changes, with 2 MiB.
   */
  readonly emits: readonly Emit[];
  /**
   * Changes of the own group's timers; `group` and `timers_only` are ignored. Each subscription has
   * its own names, but a change also removes a producer's or a `shared` timer of that name. A
   * message has up to 2 KiB. The timers count for the limits of their group.
   */
  readonly timers: readonly TimerChange[];
  /**
   * The answers for callers, at most one for each message of the step. They count for the 2 MiB.
   */
  readonly replies?: readonly Reply[];
}

export interface Reply {
  /** The sequence of the message that it answers; 0: the step's last message. */
  readonly sequence: number;
  /** Up to 64 KiB. It may be empty. */
  readonly value: Uint8Array;
  /**
   * The step refuses the call, so its caller gets an error that carries `value`. On a Consume
   * stream, send it only if the delivery has `can_refuse`.
   */
  readonly refused?: boolean;
}

export interface Emit {
  /** One of the subscription's `emits_to`. */
  readonly topic: string;
  /** It must have a `message_group`. */
  readonly message: Buffer | null;
}

/**
 * A request from the consumer. Only the first request of a stream has `open`. The `settle_*` arrays
 * are packed and parallel: one row per settlement. The broker handles the rows in order, and
 * numbers them from 1 over the whole stream. A request with more than 65,536 rows or leases is
 * refused with INVALID_REQUEST. If 1,048,576 rows wait for an answer, the stream ends: OVERLOADED.
 */
export interface ConsumeRequest {
  readonly open: ConsumeOpen | null;
  /**
   * How many more messages the broker may send; 0: none. The unused credit is at most 1,000,000.
   */
  readonly creditMessages: number;
  /**
   * How many more bytes of messages the broker may send. The unused credit is at most 268,435,456.
   * As long as any credit is left, the broker sends the next message, even if it is larger. The
   * credit then becomes negative, and later grants repay it first. A message uses its encoded size,
   * 1 byte for its tag, and its length prefix: 100 bytes use 102, and 200 use 203.
   */
  readonly creditBytes: number;
  readonly settleKinds: readonly number[];
  readonly settlePartitions: readonly number[];
  /** Tokens of the leases. */
  readonly settleTokenEpochs: readonly number[];
  readonly settleTokenCounters: readonly number[];
  /**
   * Sequence in the group; 0 for EXTEND and BEGIN. RELEASE: 0, or the last sequence of a task that
   * failed as a whole. If the stream has `task_messages`, those messages then come one by one.
   */
  readonly settleSequences: readonly number[];
  /**
   * NACK: milliseconds until the next delivery, 0 to 86,400,000; 4294967295: the subscription's
   * back-off. EXTEND: the lease lasts at least this many milliseconds from now, up to 3,600,000; 0:
   * the subscription's lease time. POSTPONE: the delay, 1 to 86,400,000. Otherwise 0.
   */
  readonly settleMilliseconds: readonly number[];
  /**
   * The reason of each NACK, REJECT, POSTPONE and PARK row, in order, for people. Reasons over
   * 1,024 bytes are cut.
   */
  readonly settleReasons: readonly string[];
  /**
   * The consumer leaves. The broker makes its settlements durable, frees its leases on this node at
   * once, and ends the stream. After LEADER_CHANGED, also attach to the new leader and leave it.
   * Otherwise it waits for this session, and holds groups back meanwhile.
   */
  readonly leave: boolean;
  /**
   * How many fewer messages the broker may send. The credit may become negative, because messages
   * may be on their way.
   */
  readonly withdrawMessages: number;
  /**
   * The fields from here on keep busy groups from delaying others. Each request states them anew.
   *
   * Maximum number of unsettled messages of a group that no row has set a limit for. 0: none, and
   * the limits of rows do not count either.
   */
  readonly groupMessages: number;
  /**
   * The last so many messages of the credit are only for quiet groups (see `quiet_runs`), one each,
   * and only when no consumer has other credit. They may take the byte credit to 4 MiB below zero.
   */
  readonly reservedMessages: number;
  /**
   * Maximum number of unsettled messages of the row's group from now on; 0: no change. It may be
   * left out for all rows.
   */
  readonly settleGroupMessages: readonly number[];
  /**
   * The broker reads past the backlog of busy groups to find quiet ones. It then needs more time to
   * read that backlog.
   */
  readonly seeksQuiet: boolean;
  /**
   * The consumer handles up to this many messages of a group together, at most 1,024. The node
   * rounds what a group gets up to a multiple of it, even if the credit of messages becomes
   * negative. From a suspect on, this many messages of its group come one by one. 0: 1.
   */
  readonly taskMessages: number;
  /**
   * Asks for a response, which may be empty. A proxy that answers HTTP/2 pings itself might keep a
   * stream open after its node has failed.
   */
  readonly ping: boolean;
  /** On a stream with `steps`: one for each ACK row, in order. */
  readonly steps: readonly Step[];
  /** How many RECALLED events the consumer has obeyed since its last request. */
  readonly recallsObeyed?: number;
  /**
   * Keeps retries that hang from taking all handlers. A retry is a run with an attempt above 1 that
   * is no suspect. Both sides number a stream's retries from 1, and the node leases no group whose
   * retry would get this number or a higher one. 0: no limit. Each request states it anew. It
   * counts only for a subscription with `retry_for_ms`.
   */
  readonly retriesBelow?: number;
  /**
   * The consumer has begun to close. From now on, neither the end of this stream nor an expired
   * lease makes a suspect or counts a crash. Send it at once on each stream, and with the `open` of
   * each later one. A node of 0.2.0 ignores it.
   */
  readonly closing?: boolean;
}

/**
 * Opens a stream. The `resume_*` arrays are parallel: they name the leases that this consumer wants
 * to keep after a broken stream or a leader change. The broker answers each lease with HELD or
 * LEASE_LOST. For 2 seconds it gives these groups to nobody else.
 *
 * If a node becomes leader while a stream to it is open, the broker attaches the stream, but knows
 * none of its leases. The consumer should then open the stream again with its leases, even if the
 * list is empty. Otherwise the node waits for them.
 *
 * If the node does not lead a lease's partition, it answers LEASE_LOST with NOT_LEADER in `code`.
 * Name that lease at the leader.
 */
export interface ConsumeOpen {
  readonly topic: string;
  readonly subscription: string;
  /** For people: 1 to 128 of [A-Za-z0-9._-]. */
  readonly consumer: string;
  /**
   * A random text with at least 64 bits, unique to this consumer and the same on all its streams. 8
   * to 64 of [A-Za-z0-9-].
   */
  readonly session: string;
  readonly resumeGroups: readonly string[];
  readonly resumePartitions: readonly number[];
  readonly resumeRouteEpochs: readonly number[];
  readonly resumeTokenEpochs: readonly number[];
  readonly resumeTokenCounters: readonly number[];
  /**
   * Last sequence of the group that the consumer has received; delivery continues after it. The
   * consumer sends settlements without an answer again, with the new token.
   */
  readonly resumeSequences: readonly number[];
  /**
   * The first message that the consumer received and did not acknowledge: its offset plus 1, and
   * its attempt. Both are 0 if everything is acknowledged. If that message was settled or failed
   * meanwhile, another consumer held the group, and the lease is lost.
   */
  readonly resumeHeadOffsets: readonly number[];
  readonly resumeHeadAttempts: readonly number[];
  /**
   * Last sequence whose acknowledgement was answered; 0: none. If the group's head is not after it,
   * the group was rewound, and the lease is lost.
   */
  readonly resumeSettledSequences: readonly number[];
  /**
   * This consumer sends BEGIN before it handles a suspect. If it dies, that counts only against the
   * suspects that it has announced. It keeps to `suspect_weights` over all its streams.
   */
  readonly announces: boolean;
  /**
   * This consumer counts `credit_bytes` exactly. For others the broker restores all bytes whenever
   * the credit of messages is back at its highest value.
   */
  readonly exactBytes: boolean;
  /**
   * Maximum number of unsettled messages of one group for this consumer. The node's own limit
   * always applies. 0: only that limit.
   */
  readonly groupMessagesMax: number;
  /**
   * Id of the node that must serve this stream; 0: the node that receives it. If the ids differ,
   * the receiving node relays the stream, so a consumer needs only one address. The stream ends
   * with UNAVAILABLE: PEER_UNREACHABLE if the relay can't reach the node, or loses it.
   */
  readonly node: number;
  /**
   * Partitions in which the consumer may have leases that `resume_*` does not name, because it
   * expects their leaders on other nodes. If this node leads one, it keeps waiting for those
   * leases.
   */
  readonly unlistedPartitions: readonly number[];
  /**
   * The consumer sends a Step with each ACK. If the subscription's setting `steps` differs, the
   * stream ends with INVALID_SUBSCRIPTION.
   */
  readonly steps: boolean;
  /**
   * Rises with each stream that the session opens. If the node has seen a higher one of this
   * session, this stream is late, and ends with SESSION_REPLACED. Once a session has set it, each
   * of its streams needs it.
   */
  readonly streamNumber?: number;
}

/**
 * A response to the consumer: messages of one partition, answers to settlements, and events. Each
 * part may be absent. Adjacent messages of one group form a run. The `run_*` arrays are packed and
 * parallel, one value per run. Offsets and sequences in a run have no gaps.
 */
export interface ConsumeResponse {
  readonly partition: number;
  /** Number of messages in each run, at least 1. Their sum is the number of messages. */
  readonly runLengths: readonly number[];
  /** Offset of each run's first message. */
  readonly runOffsets: readonly number[];
  /** Sequence of each run's first message in its group, from 1. */
  readonly runSequences: readonly number[];
  /** Epoch of the route of each run's group. */
  readonly runRouteEpochs: readonly number[];
  /** The broker's time stamp of each run, milliseconds since 1970-01-01 UTC. */
  readonly runTimestampsMs: readonly number[];
  /**
   * Attempt of each run's first message: 1 plus its failures and the deaths of its consumers. The
   * attempt of the other messages is 1.
   */
  readonly runAttempts: readonly number[];
  /** Token counter of each run's lease. The epoch of all these tokens is `token_epoch`. */
  readonly runTokenCounters: readonly number[];
  readonly tokenEpoch: number;
  /**
   * Milliseconds that a lease lasts, from the response that first names it. Settling or extending
   * renews the lease; more messages do not.
   */
  readonly leaseMilliseconds: number;
  /**
   * Settlement rows of this stream up to this number are decided: they are durable, or named in
   * `refused_rows`. 0: no news.
   */
  readonly settledRows: number;
  /**
   * Refused rows, ascending; packed, parallel to `refused_codes`. Each is named once, at the latest
   * when `settled_rows` reaches it.
   */
  readonly refusedRows: readonly number[];
  /**
   * LEASE_LOST (the token is no longer valid: another may have the group), SETTLEMENT_OUT_OF_ORDER
   * (a row with a reason is not of the head, or a sequence did not come with this lease),
   * NOT_LEADER (resume at the leader; the outcome is unknown, unless the partition's LEADER_CHANGED
   * has the code HANDED_OVER), OVERLOADED (too many rows without an answer: send it again),
   * INVALID_REQUEST.
   */
  readonly refusedCodes: readonly string[];
  readonly events: readonly ConsumeEvent[];
  /**
   * Indexes of the runs that are suspects, from 0, ascending. A suspect is one message that an
   * earlier consumer had when it died or hung.
   */
  readonly suspectRuns: readonly number[];
  /**
   * The first part of all tokens. It rises with each reset of the subscription, and with each
   * recovery or restore of the cluster. These raise it by a large number, so keep all 64 bits.
   */
  readonly generation: number;
  /**
   * The first so many runs are of quiet groups: they have at most 4 unsettled messages, and have
   * had no lease since they were last empty. Due retries count as quiet.
   */
  readonly quietRuns: number;
  /**
   * Indexes of the runs that begin a due retry, ascending: their first message had failed or was
   * postponed. They should take turns with the other messages that wait in the consumer.
   */
  readonly dueRuns?: readonly number[];
  /**
   * On a stream with `steps`: the indexes of the runs whose group had no message in flight,
   * ascending. The first run of each new lease is among them.
   */
  readonly stateRuns: readonly number[];
  /**
   * For each of these runs, the encoded StoredState before its first message. States do not count
   * for `credit_bytes`.
   */
  readonly states: readonly Uint8Array[];
  /** On a stream with `steps`: how timers are ordered among the response's runs. */
  readonly timerKeeping: number;
  /** True for runs with `steps`. Only clients of 0.2.0 read it. */
  readonly canReply: boolean;
  /** True for runs with `steps`. Only clients of 0.2.0 read it. */
  readonly canShareTimers: boolean;
  /**
   * On a stream with `steps`: the steps of the response's runs may have `Reply.refused`, as from
   * feature level 11 on.
   */
  readonly canRefuse?: boolean;
  /** With runs: `SubscriptionInfo.id` of their subscription. A node of 0.2.0 leaves it out. */
  readonly subscriptionId?: number;
  /**
   * Parallel to `suspect_runs`. The suspects that a consumer handles at a time may weigh 64
   * together, and the lightest go first. A missing weight counts as 64.
   */
  readonly suspectWeights?: readonly number[];
}

export interface ConsumeEvent {
  readonly kind: number;
  /** Set for all kinds except DRAINING. */
  readonly partition: number;
  /** Set for HELD, LEASE_LOST, FELL_BEHIND, BEGUN and RECALLED. */
  readonly group: string;
  readonly routeEpoch: number;
  /** HELD: the new token. LEASE_LOST: the lost one. BEGUN and RECALLED: the lease's token. */
  readonly tokenEpoch: number;
  readonly tokenCounter: number;
  /**
   * FELL_BEHIND: first and last sequence that retention removed before delivery. With an empty
   * group and route epoch 0 these are offsets plus 1, and the messages may be of any group.
   */
  readonly firstSequence: number;
  readonly lastSequence: number;
  /** LEADER_CHANGED, LEASE_LOST with NOT_LEADER: host:port of the leader, where known. */
  readonly leaderAddress: string;
  /**
   * Depends on the kind. Treat an unknown code of LEADER_CHANGED or DRAINING as an empty one.
   * - LEASE_LOST: the reason. LEASE_EXPIRED, LEASE_TAKEN (another holds it), NOT_LEADER,
   *   GROUP_PARKED, GENERATION_CHANGED (a reset), GROUP_REWOUND (a rewind or a resolution),
   *   CANCELLED (the messages up to `last_sequence` are cancelled, and later ones come again).
   * - LEADER_CHANGED: empty, or HANDED_OVER after a planned hand-over. Then the partition's rows
   *   that were refused with NOT_LEADER, and its rows after `decided_rows`, have had no effect.
   * - DRAINING: empty, or ALL_ANSWERED just before the stream ends. Then the node has answered all
   *   rows that it took, and the rows without an answer have had no effect.
   */
  readonly code: string;
  /**
   * ATTACHED: this stream was opened before the node led the partition, and the node still waits
   * for the consumer to name its leases. Open the stream again, even if there is nothing to name.
   */
  readonly awaitsResume: boolean;
  /** True with ATTACHED. Only clients of 0.2.0 read it. */
  readonly takesTurns: boolean;
  /**
   * Id of the node at `leader_address`; 0: not known. Several nodes might advertise one address.
   */
  readonly leaderNode: number;
  /** True with ATTACHED. Only clients of 0.2.0 read it. */
  readonly fillsTasks: boolean;
  /**
   * LEASE_LOST: set if the node has refused the effects of a step, and says why. That counts as a
   * failure of the step's first message, which `first_sequence` names.
   */
  readonly stepProblem: string;
  /**
   * LEADER_CHANGED: this partition's rows up to this number are decided. They are durable, unless
   * `refused_rows` names them in this response or an earlier one. `settled_rows` can be lower,
   * because it also waits for the stream's other partitions. 0: no news.
   */
  readonly decidedRows: number;
  /** True with ATTACHED. Only clients of 0.2.0 read it. */
  readonly parks: boolean;
  /** True with ATTACHED. Only clients of 0.2.0 read it. */
  readonly keepsFailures: boolean;
  /** True with ATTACHED. Only clients of 0.2.0 read it. */
  readonly knowsSharedTimers: boolean;
  /** True with ATTACHED. Only clients of 0.2.0 read it. */
  readonly postponesWhole: boolean;
  /** True with ATTACHED. Only clients of 0.2.0 read it. */
  readonly limitsRetries?: boolean;
}

export interface CreateSubscriptionRequest {
  readonly topic: string;
  /** 1 to 128 of [A-Za-z0-9._-]. */
  readonly name: string;
  readonly start: number;
  /** Only with SUBSCRIPTION_START_OFFSET. */
  readonly startOffset: number;
  /** Only with SUBSCRIPTION_START_TIME; milliseconds since 1970-01-01 UTC. */
  readonly startTimeMs: number;
  /**
   * Failures of a message after which the policy applies, 1 to 1,000; 0: 5. A request that names
   * this field without `retry_for_ms` turns that off, so that the number is in force.
   */
  readonly maxDeliveries: number;
  readonly poisonPolicy: number;
  /** An existing topic other than this one; required with POISON_POLICY_SKIP, else empty. */
  readonly deadLetterTopic: string;
  /**
   * A lease ends after this time if the consumer neither extends nor settles it. Milliseconds,
   * 1,000 to 3,600,000; 0: 30,000.
   */
  readonly leaseMs: number;
  /**
   * Retention keeps what this subscription has not settled. That is the default, so false counts
   * only if the request names this field. It is then short for an `expire_after_ms` that equals the
   * topic's retention.
   */
  readonly retainUnread: boolean;
  /**
   * Back-off after the first failure; it doubles with each failure. Milliseconds, 1 to 86,400,000;
   * 0: 1,000.
   */
  readonly backoffMs: number;
  /** Longest back-off, milliseconds, at least `backoff_ms`, up to 86,400,000; 0: 30,000. */
  readonly backoffMaxMs: number;
  /**
   * Handlers keep state, emit messages and set timers in one commit with the acknowledgement, see
   * Effects. It implies `retain_unread`, and can't be changed.
   */
  readonly steps?: boolean;
  /**
   * Only with `steps`: up to 64 existing topics that handlers can emit to. The creator and each
   * consumer need the right to produce to them. A topic can't be deleted while it is named here.
   */
  readonly emitsTo?: readonly string[];
  /**
   * Only with `steps`: a handler gets its timer before each message of the group that was stored at
   * or after the due time, also in a backlog. So the timer's message can come ahead of its place,
   * with a higher sequence than the next message has. Its time stamp is its due time. Without the
   * setting, that happens only while a group has about 768 fired and pending timers. It is the
   * default, so false counts only if the request names this field.
   */
  readonly timersInOrder?: boolean;
  /**
   * The policy applies when a message has failed for this many milliseconds, and no longer after
   * `max_deliveries` failures. The pauses are spread at random. 0: off; 2^53 - 1: for ever. A new
   * subscription gets an hour, unless the request names this field or `max_deliveries`.
   */
  readonly retryForMs?: number;
  /**
   * Retention does not wait for unsettled messages that are older than this, even if their group is
   * parked. Those that it removes count as lost. At least a second; 0: it waits for ever. Not with
   * `steps` or `retain_unread`.
   */
  readonly expireAfterMs?: number;
}

export interface CreateSubscriptionResponse {
  readonly subscription: SubscriptionInfo | null;
  /**
   * Set if the subscription existed and differs from what the request names: says how to change it.
   * A setting that is 0, false or empty in the request names nothing.
   */
  readonly hint: string;
}

export interface DeclareSubscriptionRequest {
  readonly subscription: CreateSubscriptionRequest | null;
  /** As in DeclareTopicRequest. It can also have `steps` and the fields of the start. */
  readonly named: readonly string[];
  readonly ensure: boolean;
  /**
   * If the subscription is missing, and a subscription with steps was ever deleted from the topic,
   * fail with UNKNOWN_SUBSCRIPTION. A new one would run that one's steps again.
   */
  readonly firstOnly: boolean;
}

export interface DeclareSubscriptionResponse {
  readonly subscription: SubscriptionInfo | null;
  readonly report: DeclarationReport | null;
}

export interface AlterSubscriptionRequest {
  /** Topic and name of the subscription, and the new values. */
  readonly subscription: CreateSubscriptionRequest | null;
  /**
   * The settings to change, by the names of their fields, such as `lease_ms`. All but the start and
   * `steps` can be changed. The others stay as they are, with three exceptions. The policy PARK
   * removes the dead-letter topic. `max_deliveries` alone turns `retry_for_ms` off. Each of
   * `retain_unread` and `expire_after_ms` replaces the other.
   */
  readonly changed: readonly string[];
  /** Who asks and why, each up to 256 bytes. The broker stores them with the action. */
  readonly who: string;
  readonly why: string;
  /** Further settings to change. They get the values that a new subscription would get. */
  readonly defaults?: readonly string[];
  /**
   * Optional: the etag of DescribeSubscription. After a change, the call fails with HEAD_CHANGED.
   */
  readonly etag?: string;
}

export interface AlterSubscriptionResponse {
  readonly subscription: SubscriptionInfo | null;
}

export interface SubscriptionInfo {
  readonly topic: string;
  readonly name: string;
  /** The id is never reused, even if the name is. */
  readonly id: number;
  /** From 1; rises with each reset. */
  readonly generation: number;
  /** As in CreateSubscriptionRequest, or in the last reset. */
  readonly start: number;
  readonly startOffset: number;
  readonly startTimeMs: number;
  readonly maxDeliveries: number;
  readonly poisonPolicy: number;
  readonly deadLetterTopic: string;
  readonly leaseMs: number;
  readonly retainUnread: boolean;
  readonly backoffMs: number;
  readonly backoffMaxMs: number;
  /** The whole subscription is paused. */
  readonly paused: boolean;
  /** False while the subscription is being created, reset or deleted. */
  readonly ready: boolean;
  readonly steps: boolean;
  readonly emitsTo: readonly string[];
  readonly timersInOrder: boolean;
  readonly retryForMs: number;
  /** Only without `retain_unread`. 0 then stands for the topic's retention. */
  readonly expireAfterMs?: number;
}

export interface ListSubscriptionsRequest {
  /** Empty: of all topics. */
  readonly topic: string;
}

export interface ListSubscriptionsResponse {
  readonly subscriptions: readonly SubscriptionInfo[];
}

export interface DescribeSubscriptionRequest {
  readonly topic: string;
  readonly name: string;
  /** How many of the groups that lag most to return, 0 to 1,000. */
  readonly topGroups: number;
  /**
   * Look for these groups among the next 4,096 undelivered messages of each partition, instead of
   * the next 262,144. This is faster with a large backlog.
   */
  readonly quick: boolean;
}

export interface DescribeSubscriptionResponse {
  readonly subscription: SubscriptionInfo | null;
  /** Sorted by number. */
  readonly partitions: readonly PartitionLag[];
  /** Sorted by lag, largest first. */
  readonly groups: readonly GroupLag[];
  /** Changes when the subscription is altered, reset, paused, resumed, or created again. */
  readonly etag?: string;
}

export interface PartitionLag {
  readonly partition: number;
  /** Stored messages that are not settled. */
  readonly unsettled: number;
  /** Everything below this offset is settled, except in the groups that are behind. */
  readonly floor: number;
  readonly highWatermark: number;
  /** Groups with unsettled messages below the floor. */
  readonly groupsBehind: number;
  readonly groupsParked: number;
  readonly groupsHeld: number;
  readonly consumers: number;
  /** Age of the oldest message that is not settled, milliseconds; 0: there is none. */
  readonly oldestUnsettledMs: number;
  /** Messages that retention removed before they were settled; counted since the last reset. */
  readonly lost: number;
  /**
   * Stable name of the error if the partition's leader could not be asked. The numbers are then 0.
   */
  readonly code: string;
  /** Names of the consumers, sorted; several may have the same. */
  readonly consumerNames: readonly string[];
  /** Committed emits and timer changes that are not known to be stored at their targets. */
  readonly unsent: number;
  /** Groups that get no lease, because one of their sends is stuck. */
  readonly groupsBlocked: number;
  /** Groups whose head has failed, and gets another attempt without an operator. */
  readonly groupsRetrying: number;
  /**
   * The `removed_messages` of the subscription's creation or last reset. They are not part of
   * `lost`.
   */
  readonly removedBeforeStart?: number;
}

export interface GroupLag {
  readonly group: string;
  readonly partition: number;
  /** Messages that are not settled. */
  readonly unsettled: number;
  readonly state: number;
}

export interface DeleteSubscriptionRequest {
  readonly topic: string;
  readonly name: string;
  /**
   * Optional: the etag of DescribeSubscription. After a change, the call fails with HEAD_CHANGED.
   */
  readonly etag?: string;
}

export type DeleteSubscriptionResponse = Record<never, never>;

export interface ResetSubscriptionRequest {
  readonly topic: string;
  readonly name: string;
  readonly start: number;
  readonly startOffset: number;
  readonly startTimeMs: number;
  /** Only answer what a reset would do; change nothing. */
  readonly dryRun: boolean;
  /** Who asks and why, each up to 256 bytes. The broker stores them with the action. */
  readonly who: string;
  readonly why: string;
  /** Messages that are handled again also emit again. */
  readonly state?: number;
  /**
   * Optional: the etag of DescribeSubscription. After a change, the call fails with HEAD_CHANGED.
   */
  readonly etag?: string;
}

export interface ResetSubscriptionResponse {
  /** The new generation; with `dry_run` the current one. */
  readonly generation: number;
  /** Sorted by number. */
  readonly partitions: readonly PartitionReset[];
}

export interface PartitionReset {
  readonly partition: number;
  /** The floor before and after. */
  readonly fromOffset: number;
  readonly toOffset: number;
  /** Settled messages after the new start, which are delivered again. */
  readonly repeatedMessages: number;
  /** Unsettled messages before the new start, which are skipped. */
  readonly skippedMessages: number;
  /**
   * Messages that the start asks for, but that retention has removed already. It is an upper bound:
   * the groups and the times of removed messages are no longer known.
   */
  readonly removedMessages?: number;
}

export interface PauseSubscriptionRequest {
  readonly topic: string;
  readonly name: string;
  /** One group, up to 256 bytes; empty: all. */
  readonly group: string;
  readonly who: string;
  readonly why: string;
  /**
   * Optional: the etag of DescribeSubscription, or with `group` that of ExplainGroup. After a
   * change, the call fails with HEAD_CHANGED.
   */
  readonly etag?: string;
}

export interface PauseSubscriptionResponse {
  /**
   * Set if consumers or partitions have not confirmed the pause in time: names them, for people.
   */
  readonly hint: string;
}

export interface ResumeSubscriptionRequest {
  readonly topic: string;
  readonly name: string;
  /** One group, up to 256 bytes; empty: the subscription (groups paused by name stay paused). */
  readonly group: string;
  readonly who: string;
  readonly why: string;
  /**
   * Optional: the etag of DescribeSubscription, or with `group` that of ExplainGroup. After a
   * change, the call fails with HEAD_CHANGED.
   */
  readonly etag?: string;
}

export type ResumeSubscriptionResponse = Record<never, never>;

export interface RewindGroupRequest {
  readonly topic: string;
  readonly name: string;
  readonly group: string;
  /** A sequence of the group's current route epoch, from 1, up to the head. */
  readonly sequence: number;
  readonly who: string;
  readonly why: string;
  /** Messages that are handled again also emit again. */
  readonly state?: number;
  /**
   * Optional: the etag of ExplainGroup. If the group has changed since, the call fails with
   * HEAD_CHANGED.
   */
  readonly etag?: string;
}

export interface RewindGroupResponse {
  /** Number of messages that are delivered again. */
  readonly repeatedMessages: number;
}

export interface ExplainGroupRequest {
  readonly topic: string;
  readonly name: string;
  readonly group: string;
  /** `head_value` has the whole value. It also needs the right `read`. */
  readonly wholeHead?: boolean;
}

export interface ExplainGroupResponse {
  readonly group: string;
  readonly partition: number;
  readonly routeEpoch: number;
  readonly state: number;
  /**
   * Since when it has been in this state, milliseconds since 1970-01-01 UTC; 0: not known, because
   * it was before the last leader change.
   */
  readonly sinceMs: number;
  /** Last settled sequence. */
  readonly settledSequence: number;
  readonly lastSequence: number;
  /** Failures of the head. */
  readonly failures: number;
  /** Only for HELD: the consumer, its token, and the last sequence delivered to it. */
  readonly consumer: string;
  readonly tokenEpoch: number;
  readonly tokenCounter: number;
  readonly deliveredSequence: number;
  /**
   * When HELD, DELAYED or WAITING_FOR_HOLDER ends by itself, milliseconds since 1970-01-01 UTC;
   * otherwise 0.
   */
  readonly untilMs: number;
  /** Reason of the last failure, of the postponement, or of the pause. */
  readonly why: string;
  /** What happens next, a sentence for people. */
  readonly next: string;
  /**
   * The first 1,024 bytes of the head's value, if the head has failed, or if the group is parked,
   * paused, postponed or blocked.
   */
  readonly headValue: Uint8Array;
  /** An operator has replaced the head, so `head_value` is the value of the replacement. */
  readonly headReplaced: boolean;
  /** Only for DELAYED: a consumer postponed the group, and `why` is its reason. */
  readonly postponed: boolean;
  /** The group's timers, the earliest first. */
  readonly timers: readonly PendingTimer[];
  /** The partition that has the group's timers did not answer, so `timers` is empty. */
  readonly timersUnknown: boolean;
  /** Only for a subscription with `steps`. */
  readonly steps: GroupSteps | null;
  /**
   * The head, for ResolveGroup and SetState: the message after `settled_sequence`, or a timer that
   * has come ahead of it.
   */
  readonly headSequence: number;
  /** Whether the group may leave the memory of `partition`. */
  readonly memory: GroupMemory | null;
  /**
   * With `retry_for_ms`: when the head first failed, milliseconds since 1970-01-01 UTC; otherwise
   * 0.
   */
  readonly failingSinceMs: number;
  /**
   * Changes when a handler settles a message or changes the state, and with each operator's action
   * on the group. For a discard, a new message changes it too.
   */
  readonly etag?: string;
}

/**
 * Whether a group may sleep or end, apart from its age. It covers all subscriptions of the topic.
 */
export interface GroupMemory {
  /**
   * Stable name of the first reason that keeps the group in memory, for example `timers` or
   * `state`; empty: there is none. A later release can add names.
   */
  readonly keptBy: string;
  /** The answer as a sentence for people. Never empty. */
  readonly why: string;
}

export interface ListParkedGroupsRequest {
  readonly topic: string;
  readonly name: string;
  /** Only groups with this cause: the id of a Cause. Empty or `all`: any cause. */
  readonly cause: string;
  /** Only groups whose names begin with this text; empty: all. */
  readonly prefix: string;
  /**
   * Only groups whose names sort after this one, by UTF-16 code units; empty: all. To get the next
   * page, give the last name of the previous page. A page with fewer than `limit` named groups is
   * the last one.
   */
  readonly after: string;
  /**
   * Only this many groups, the first by name; up to 1,000. 0: no limit. The groups with the empty
   * name come first, and do not count.
   */
  readonly limit: number;
}

export interface ListParkedGroupsResponse {
  readonly groups: readonly ParkedGroup[];
  /** Always true. Only clients of 0.2.0 read it. */
  readonly filtered: boolean;
}

export interface ParkedGroup {
  readonly group: string;
  readonly partition: number;
  readonly routeEpoch: number;
  /** The message that failed. */
  readonly headSequence: number;
  readonly headOffset: number;
  /** Messages that wait, the head included. */
  readonly waiting: number;
  readonly failures: number;
  /** The reason that the last consumer gave, or the error code of the dead-letter topic. */
  readonly reason: string;
  /** Milliseconds since 1970-01-01 UTC. */
  readonly sinceMs: number;
}

export interface ListWaitingGroupsRequest {
  readonly topic: string;
  readonly name: string;
  /** Only groups to which this kind applies, even if another one counts first; UNSPECIFIED: all. */
  readonly kind: number;
  /** As in ListParkedGroupsRequest. */
  readonly prefix: string;
  readonly after: string;
  /** As in ListParkedGroupsRequest, but 0 means 1,000. */
  readonly limit: number;
  /** Without a `kind`: also list the retrying groups. Set it, unless your caller asks not to. */
  readonly withRetrying?: boolean;
  /** Only parked or retrying groups with this cause, as in ListParkedGroupsRequest. */
  readonly cause?: string;
}

export interface ListWaitingGroupsResponse {
  readonly groups: readonly WaitingGroup[];
}

export interface WaitingGroup {
  readonly group: string;
  readonly partition: number;
  readonly kind: number;
  /** Its first message that is not settled, even if that is not stored yet. 0: not known now. */
  readonly headSequence: number;
  /** Messages that wait, the head included. Those without a group count as at most 1. */
  readonly waiting: number;
  /** Failures of the head. */
  readonly failures: number;
  /** Why it waits, for people. */
  readonly reason: string;
  /**
   * Milliseconds since 1970-01-01 UTC; 0: not known. For a retrying group, it is the head's first
   * failure if the broker has recorded it, as with `retry_for_ms`, and otherwise the last one.
   */
  readonly sinceMs: number;
  /** When its delay ends, in the same unit; 0: it has none. */
  readonly untilMs: number;
  /** Set if the group is blocked. */
  readonly stuckSend: UnsentMessages | null;
}

export interface CancelMessagesRequest {
  readonly topic: string;
  /** The subscription. */
  readonly name: string;
  readonly group: string;
  /** The sequence of the last message to cancel, from 1. Give either this or `all`. */
  readonly upTo: number;
  /** Cancels all messages that the group has now. A repeat also cancels those that came since. */
  readonly all: boolean;
  /**
   * Optional, with `up_to`: the route epoch of that message's receipt. A group that has expired
   * begins again at sequence 1, and this keeps the call from cancelling its new messages.
   */
  readonly routeEpoch: number;
  /** Who asks and why, each up to 256 bytes, for the audit log. */
  readonly who: string;
  readonly why: string;
}

export interface CancelMessagesResponse {
  /** Messages that this call has cancelled. Those that were settled before do not count. */
  readonly cancelled: number;
}

export interface DiscardSendsRequest {
  readonly topic: string;
  /** The subscription. */
  readonly name: string;
  /**
   * The group whose steps made the sends. Empty: the messages without a group, in all partitions.
   */
  readonly group: string;
  readonly who: string;
  readonly why: string;
  /**
   * Optional: the etag of ExplainGroup. If the group has changed since, the call fails with
   * HEAD_CHANGED.
   */
  readonly etag?: string;
}

export interface DiscardSendsResponse {
  /** Emits and timer changes that were dropped. */
  readonly discarded: number;
}

export interface ResolveGroupRequest {
  readonly topic: string;
  readonly name: string;
  readonly group: string;
  readonly resolution: number;
  /**
   * The head that the caller saw. If the head is another one, the call fails with HEAD_CHANGED. 0:
   * any, but only in a group that is parked, or that has a name and is postponed. A postponed group
   * needs the head for a skip, a replacement or a discard if its actions list one of that kind, or
   * if it has moved to its partition. Otherwise the call fails with GROUP_NOT_PARKED.
   */
  readonly headSequence: number;
  /** Who asks and why, each up to 256 bytes. The broker stores them with the action. */
  readonly who: string;
  readonly why: string;
  /**
   * The group may also be paused, postponed or blocked. Otherwise it must be parked. For the empty
   * group, parked ones with that head come first, so a repeat of the call can hit another
   * partition.
   */
  readonly anyWaiting?: boolean;
  /** The group may also be retrying. All but RETRY then need `head_sequence`. */
  readonly withRetrying?: boolean;
  /** Only with REPLACE. It has the same group, or no group; the broker then sets it. */
  readonly replacement: Message | null;
  /**
   * Optional: the etag of ExplainGroup. If the group has changed since, the call fails with
   * HEAD_CHANGED. A new message is a change only for DISCARD.
   */
  readonly etag?: string;
  /**
   * For DISCARD with `etag`: messages that the group has got since are no change, and are discarded
   * too.
   */
  readonly withNewMessages?: boolean;
}

export interface ResolveGroupResponse {
  /** Messages that were settled without delivery. */
  readonly settledMessages: number;
  /** Messages that wait now and are delivered in order. */
  readonly waitingMessages: number;
}

export interface ListSubscriptionActionsRequest {
  readonly topic: string;
  readonly name: string;
  /** Only of this group; empty: all. */
  readonly group: string;
  /** 1 to 1,000; 0: 100. */
  readonly limit: number;
  /** Leaves out the broker's own actions: park and dead-letter. */
  readonly operatorsOnly?: boolean;
  /** Empty for the first page, and then the last `next_cursor`. */
  readonly cursor?: string;
}

export interface ListSubscriptionActionsResponse {
  readonly actions: readonly SubscriptionAction[];
  /** Empty: there are no older actions. */
  readonly nextCursor?: string;
}

export interface SubscriptionAction {
  /** Milliseconds since 1970-01-01 UTC. */
  readonly timeMs: number;
  /**
   * create, alter, reset, pause, resume, rewind, park, dead-letter, resolve-retry, resolve-skip,
   * resolve-replace, resolve-discard, repair-started, repair-paused, repair-continued,
   * repair-cancelled, set-state, discard-sends, cancel-timer, delete.
   */
  readonly action: string;
  /** Empty: the whole subscription. */
  readonly group: string;
  /** The group's head before the action; 0: none. */
  readonly sequence: number;
  /** Empty for an action of the broker itself. */
  readonly who: string;
  readonly why: string;
}

/**
 * Belongs to one ACK row of a Consume stream. If the step does not begin at the group's head, or
 * began with another state than the broker has, the lease ends and no failure is counted.
 */
export interface Step {
  /** The first message that this step has handled. The row has the last one. */
  readonly firstSequence: number;
  /** CRC-32 (as in gzip) of the encoded StoredState that the step began with. */
  readonly checksum: number;
  /** Here `state` is an encoded StoredState, and `clears_state` stands for an empty one. */
  readonly effects: Effects | null;
  /** Clients of 0.2.0 set it. It has no effect. */
  readonly listsNoTimers?: boolean;
}

/** What the broker keeps for one group in a subscription with `steps`. */
export interface StoredState {
  /** The application's state; empty: none. */
  readonly state: Uint8Array;
  /**
   * Timers that steps of earlier releases have listed, at most 256. Add none, and carry the list
   * into each new state. Remove a timer when a step handles, cancels or replaces it.
   *
   * The message of such a timer has the header `seriatim-step`. Remove that header from a copy of
   * the message.
   */
  readonly timers: readonly StoredTimer[];
}

export interface StoredTimer {
  readonly name: string;
  /** The first sequence of the step that has set it. */
  readonly sequence: number;
  /** When the consumer expects it to fire, milliseconds since 1970-01-01 UTC. */
  readonly dueMs: number;
}

/** Committed emits or timer changes that their target has not confirmed yet. */
export interface UnsentMessages {
  /** The target. */
  readonly topic: string;
  readonly group: string;
  readonly messages: number;
  /** Stable name of the error of the last attempt; empty: none has failed. */
  readonly code: string;
}

/** The part of an explanation that only a subscription with `steps` has. */
export interface GroupSteps {
  /** The committed state; empty: none. */
  readonly state: Uint8Array;
  /** Stable name of the error if the state could not be read. */
  readonly stateCode: string;
  /** What this group has sent, by target; at most 100 targets. */
  readonly unsent: readonly UnsentMessages[];
  /**
   * Set while the subscription delivers nothing in this partition, because too many messages are
   * unsent: the target that has waited longest. If its group is empty, the cause lies in this
   * partition, for example DISK_FULL.
   */
  readonly blockedBy: UnsentMessages | null;
  /** Set while this group is blocked: the target that does not store its sends. */
  readonly stuckSend: UnsentMessages | null;
}

export interface CallRequest {
  readonly topic: string;
  /** The subscription. */
  readonly name: string;
  /**
   * Up to 256 bytes; see `OrderedProduceRequest.run_ids`. Empty: the node makes one up, so a repeat
   * of this request is a new call.
   */
  readonly id: string;
  /** How long to wait for the reply in milliseconds, at most 60,000; 0: 30,000. */
  readonly timeoutMs: number;
  /** It must have a `message_group`. */
  readonly message: Message | null;
}

export interface CallResponse {
  readonly receipt: CallReceipt | null;
  /** An earlier call with this id has stored the message. */
  readonly duplicate: boolean;
  readonly answer: CallAnswer | null;
}

/** Where a message is stored. */
export interface CallReceipt {
  readonly group: string;
  readonly partition: number;
  readonly offset: number;
  readonly sequence: number;
  readonly routeEpoch: number;
}

/** The reply to a stored message, or the reason why there is none. */
export interface CallAnswer {
  /** Valid if `code` is empty. */
  readonly reply: Uint8Array;
  /**
   * GROUP_BLOCKED: the group is parked or paused. DEADLINE: the time is over. In both cases, the
   * message will still be handled, and AwaitReplies can wait again. NO_REPLY: the message is
   * settled, and has no reply. CANCELLED: CancelMessages has settled it. UNKNOWN_SUBSCRIPTION,
   * UNKNOWN_TOPIC: it was deleted, so no reply will come. Any other code: the node could not find
   * out.
   */
  readonly code: string;
  /** With `code`: why, for people. It has no text of a handler or an operator. */
  readonly message: string;
  /**
   * With GROUP_BLOCKED and DEADLINE: the first line of the reason why the group has failed, was
   * postponed or is paused. It can be about another caller's message, so don't pass it on. Empty
   * unless the caller may call ExplainGroup.
   */
  readonly reason?: string;
  /**
   * With NO_REPLY and CANCELLED: `committed` if a step for the message was committed,
   * `not-committed` if certainly none was, or `unknown`.
   */
  readonly stepOutcome?: string;
  /**
   * The step has marked `reply` as a refusal. `code` is empty; give the caller the error REFUSED.
   */
  readonly refused?: boolean;
}

export interface AwaitRepliesRequest {
  readonly topic: string;
  /** The subscription. */
  readonly name: string;
  /**
   * Up to 1,024. A request with none checks what a call needs before its message is sent: the right
   * `read`, and a subscription with steps whose start is stored (else SUBSCRIPTION_NOT_READY). Its
   * stream has no response.
   */
  readonly receipts: readonly CallReceipt[];
  /** As in CallRequest. */
  readonly timeoutMs: number;
}

export interface AwaitRepliesResponse {
  /** Parallel to `answers`: the place of each one's receipt in the request, from 0. */
  readonly places: readonly number[];
  readonly answers: readonly CallAnswer[];
}

export interface GetStateRequest {
  readonly topic: string;
  /** The subscription. */
  readonly name: string;
  readonly group: string;
}

export interface GetStateResponse {
  /** Empty: the group has none. */
  readonly state: Uint8Array;
}

export interface ListStatesRequest {
  readonly topic: string;
  /** The subscription. */
  readonly name: string;
  /** Only groups whose names begin with this text. Give the same one for each page. */
  readonly prefix: string;
  /** Empty for the first page, and then the last `next_cursor`. It does not expire. */
  readonly cursor: string;
  /** Most states in the page, up to 1,000; 0: 1,000. A page takes no further state at 1 MiB. */
  readonly limit: number;
}

export interface ListStatesResponse {
  readonly states: readonly ListedState[];
  /** Empty: the list has ended. */
  readonly nextCursor: string;
}

export interface ListedState {
  readonly group: string;
  /** It is empty only if `code` is set. */
  readonly state: Uint8Array;
  /** RECORDS_DAMAGED if no replica can read the state; otherwise empty. */
  readonly code: string;
}

export interface SetStateRequest {
  readonly topic: string;
  /** The subscription. */
  readonly name: string;
  readonly group: string;
  /** Up to 64 KiB; empty: none. */
  readonly state: Uint8Array;
  /**
   * As in ResolveGroupRequest. Give it if the new state is derived from the old one, so that it
   * overwrites no later step.
   */
  readonly headSequence: number;
  readonly who: string;
  readonly why: string;
  /**
   * Optional: the etag of ExplainGroup. If the group has changed since, the call fails with
   * HEAD_CHANGED.
   */
  readonly etag?: string;
}

export type SetStateResponse = Record<never, never>;

export interface MergeStatesRequest {
  /** At most 256, with 512 KiB of states together. */
  readonly merges: readonly StateMerge[];
}

/**
 * Each of the three states is JSON in UTF-8. `stored` and `state` have up to 64 KiB, and `read` has
 * up to 256 KiB.
 */
export interface StateMerge {
  readonly stored: Uint8Array;
  /** The stored state as the client's type has read it, encoded before anything could change it. */
  readonly read: Uint8Array;
  /** The new state, as that type writes it. */
  readonly state: Uint8Array;
  /** For the earlier results of this merge, in order. */
  readonly verdicts: readonly boolean[];
}

export interface MergeStatesResponse {
  /** One for each merge, in order. */
  readonly results: readonly MergedState[];
}

export interface MergedState {
  readonly state: Uint8Array;
  /** False: the state is only a trial, which shows whether the type reads a stored field. */
  readonly last: boolean;
  /** Why the states can't be merged, for people. It names the field's path. Empty: they can. */
  readonly problem: string;
}

/** What an identity may use on each node; 0: no limit. Rates allow a burst of one second. */
export interface IdentityLimits {
  readonly connections: number;
  /** Open streaming calls. */
  readonly streams: number;
  /** Requests without an answer yet. */
  readonly requestsInFlight: number;
  readonly requestsPerSecond: number;
  /** Messages produced. */
  readonly messagesPerSecond: number;
  /** Bytes produced. Fetch is slowed down to the same rate, which is counted separately. */
  readonly bytesPerSecond: number;
}

export interface CreateIdentityRequest {
  /** 1 to 128 of [A-Za-z0-9._@-]. */
  readonly name: string;
  /**
   * Up to 64 texts of the form RIGHT:TOPIC. RIGHT is produce, read, consume, resolve or admin.
   * TOPIC is a name, or a prefix with `*` at its end. The grant `backup:*` allows only backups.
   */
  readonly grants: readonly string[];
  readonly limits: IdentityLimits | null;
  /**
   * SHA-256 of the token, as 64 lower-case hexadecimal digits. The caller draws the token from at
   * least 32 random bytes. Empty: the identity uses a certificate whose common name is `name`.
   */
  readonly tokenHash: string;
}

export type CreateIdentityResponse = Record<never, never>;

export interface IdentityInfo {
  readonly name: string;
  readonly grants: readonly string[];
  readonly limits: IdentityLimits | null;
  /** True: it proves itself with a certificate. False: with a token. */
  readonly certificate: boolean;
  /** Milliseconds since 1970-01-01 UTC. */
  readonly createdMs: number;
}

export type ListIdentitiesRequest = Record<never, never>;

export interface ListIdentitiesResponse {
  readonly identities: readonly IdentityInfo[];
}

export interface RevokeIdentityRequest {
  readonly name: string;
}

export type RevokeIdentityResponse = Record<never, never>;

export type DescribeCallerRequest = Record<never, never>;

export interface DescribeCallerResponse {
  /** Empty: the node is not secured, so everybody may do everything. */
  readonly name: string;
  readonly grants: readonly string[];
}

export interface ListAuditEventsRequest {
  /** 0: 100. */
  readonly limit: number;
  /** Only events of this identity; empty: all. */
  readonly who: string;
  readonly withoutActions: boolean;
  readonly withoutRefusals: boolean;
}

export interface ListAuditEventsResponse {
  readonly events: readonly AuditEvent[];
}

export interface AuditEvent {
  /** Milliseconds since 1970-01-01 UTC. */
  readonly timeMs: number;
  /** Id of the node that was asked. */
  readonly node: number;
  /** Name of the identity; empty: not known. */
  readonly who: string;
  /** IP address of the caller. */
  readonly address: string;
  /** Name of the call, or of the port whose connection was refused. */
  readonly action: string;
  /** What was asked, or why access was refused. For people, up to 300 characters. */
  readonly detail: string;
  /**
   * OK, NO_EFFECT if the timer or group to remove was not there, or the stable name of the error.
   */
  readonly code: string;
  /** True: access was refused. False: an administrative action was allowed, and may have failed. */
  readonly refused: boolean;
  /** How often it happened. A node sums up repeated refusals once a minute. */
  readonly count: number;
}

export interface GetOverviewRequest {
  /** Both empty: all subscriptions. Otherwise only this one, with its causes. */
  readonly topic: string;
  readonly name: string;
}

export interface GetOverviewResponse {
  readonly overview: Overview | null;
}

export type WatchOverviewRequest = Record<never, never>;

export interface WatchOverviewResponse {
  readonly overview: Overview | null;
}

/**
 * `topics` has those on which the caller has any right. The other lists have only what concerns the
 * whole cluster, or a topic on which the caller has `consume` or `resolve`.
 */
export interface Overview {
  /** Id and time of the answering node. */
  readonly node: number;
  readonly timeMs: number;
  /** What is wrong, critical findings first; at most 200. */
  readonly findings: readonly Finding[];
  readonly nodes: readonly NodeSummary[];
  readonly topics: readonly TopicSummary[];
  readonly subscriptions: readonly SubscriptionSummary[];
  /** The largest first; at most 200, and from each partition at most 50 of a subscription. */
  readonly causes: readonly Cause[];
  readonly repairs: readonly RepairInfo[];
  /** What is over but worth knowing, such as the stalls of a node; at most 200. */
  readonly notes?: readonly Finding[];
  /**
   * As `causes`, for the retrying groups. `first_ms` is the earliest WaitingGroup.since_ms among
   * them, and `last_ms` is the latest failure.
   */
  readonly retryingCauses: readonly Cause[];
}

export interface Finding {
  /** True: messages are refused now, or can't be read. */
  readonly critical: boolean;
  /** What is wrong and what to do, for people. */
  readonly problem: string;
  readonly advice: string;
  /** Number of the runbook in docs/operating/runbooks.md. */
  readonly runbook: number;
  /** Empty: it concerns the whole cluster. */
  readonly topic: string;
  /** Empty: it concerns no single subscription. */
  readonly subscription: string;
}

export interface NodeSummary {
  readonly id: number;
  /** For clients, host:port. */
  readonly address: string;
  /** False: it did not answer, so the fields below are empty. */
  readonly answers: boolean;
  readonly version: string;
  /** Where it listens for HTTP, host:port. */
  readonly httpAddress: string;
  readonly leadsMeta: boolean;
  readonly ledPartitions: number;
  /** Its replicas that are not in sync. */
  readonly replicasBehind: number;
  /** On the disk of its data directory. */
  readonly freeBytes: number;
}

export interface TopicSummary {
  readonly name: string;
  readonly partitions: number;
  /** Partitions whose leader did not answer. All figures of the topic leave them out. */
  readonly silentPartitions: number;
  readonly messages: number;
  /** Groups that are awake. */
  readonly groups: number;
  /** Groups that sleep, as in PartitionInfo. */
  readonly sleepingGroups: number;
}

/**
 * The figures leave out the `silent_partitions` of the topic. If the topic has such partitions,
 * each figure is only a lower bound, and 0 means unknown.
 */
export interface SubscriptionSummary {
  readonly topic: string;
  readonly name: string;
  readonly paused: boolean;
  readonly unsettled: number;
  /**
   * Age of the oldest unsettled message, measured about every 5 s. 0: none, or not measured yet.
   */
  readonly oldestUnsettledMs: number;
  readonly groupsParked: number;
  /** Unsettled messages of the parked groups. */
  readonly parkedMessages: number;
  /** As in PartitionLag. */
  readonly lost: number;
  readonly consumers: number;
  /** Since the previous overview. */
  readonly storedPerSecond: number;
  readonly settledPerSecond: number;
  /**
   * True: the two rates leave out partitions that have not measured them yet. This happens if the
   * previous overview was more than a minute ago, and after a change of leaders.
   */
  readonly ratesUnknown: boolean;
  /** As in PartitionLag. */
  readonly groupsBlocked: number;
  readonly groupsRetrying: number;
  /** Groups that the next consumer could get now. It is a lower bound. */
  readonly groupsReady: number;
  /** Groups that a consumer has. */
  readonly groupsRunning: number;
  /**
   * Consumers that are still connected, but have owed a node an answer for a lease time. A finding
   * names one. `consumers` leaves out those whose Work stream the node has ended.
   */
  readonly consumersFrozen: number;
  /** As in DescribeSubscriptionResponse. */
  readonly etag?: string;
}

export interface Cause {
  readonly topic: string;
  readonly subscription: string;
  /** A hash of `text`, before that is cut to 300 characters. */
  readonly id: string;
  /** The reason, with `*` in place of each id and number. */
  readonly text: string;
  readonly groups: number;
  /** Messages that wait in these groups. */
  readonly waiting: number;
  /** When the first and the last of them were parked. */
  readonly firstMs: number;
  readonly lastMs: number;
  /** Up to three of the groups. ExplainGroup gives their whole reason and their message. */
  readonly examples: readonly string[];
}

export interface GetTrendRequest {
  /** Both empty: the sum of the subscriptions that the caller's overview has. */
  readonly topic: string;
  readonly name: string;
}

export interface GetTrendResponse {
  /** Time between two points, in milliseconds. */
  readonly intervalMs: number;
  /** The oldest first. A point is missing if no node that answers has it. */
  readonly points: readonly TrendPoint[];
}

export interface TrendPoint {
  /** The end of its interval, milliseconds since 1970-01-01 UTC. */
  readonly timeMs: number;
  /**
   * True: the figures are lower bounds, and 0 means unknown. A subscription or a leader was new in
   * the interval, or the leader of that time has restarted or does not answer.
   */
  readonly partial: boolean;
  /** Messages at `time_ms`. */
  readonly unsettled: number;
  /** Messages in the interval. A message counts once for each subscription. */
  readonly stored: number;
  readonly settled: number;
  /** Failed attempts in the interval. */
  readonly failures: number;
}

/** The fields are as in StartRepairRequest. */
export interface PreviewRepairRequest {
  readonly topic: string;
  readonly name: string;
  readonly cause: string;
  readonly resolution: number;
  readonly groupsMax: number;
  readonly retrying: boolean;
}

export interface PreviewRepairResponse {
  readonly groups: number;
  /** The names of the first five. */
  readonly examples: readonly string[];
  /** For StartRepair. It stands for all these groups, and has up to 80,000 characters. */
  readonly etag: string;
}

export interface StartRepairRequest {
  readonly topic: string;
  /** The subscription. */
  readonly name: string;
  /** Id of a cause, or `all`. */
  readonly cause: string;
  readonly resolution: number;
  /** Groups that must succeed before the others are resolved, up to 100; 0: no trial. */
  readonly trial: number;
  /** Up to 1,000; 0: 50. */
  readonly groupsPerSecond: number;
  /** Most groups of this repair. 0, or more than 10,000: 10,000. */
  readonly groupsMax: number;
  /** Who asks and why, each up to 256 bytes. The broker stores them with each group's action. */
  readonly who: string;
  readonly why: string;
  /** Repairs the retrying groups of the cause, in place of the parked ones. */
  readonly retrying?: boolean;
  /** Only with REPLACE: the message that all groups get. It has no group, and at most 64 KiB. */
  readonly replacement: Message | null;
  /**
   * Optional: the etag of PreviewRepair. The repair then takes only those groups of the preview
   * that still wait at the same message. If there is none, the call fails with HEAD_CHANGED.
   */
  readonly etag?: string;
}

export interface StartRepairResponse {
  readonly repair: RepairInfo | null;
}

export interface ControlRepairRequest {
  readonly topic: string;
  readonly id: number;
  /** The new state: running, paused or cancelled. */
  readonly state: string;
  readonly who: string;
  readonly why: string;
}

export type ControlRepairResponse = Record<never, never>;

export type ListRepairsRequest = Record<never, never>;

export interface ListRepairsResponse {
  readonly repairs: readonly RepairInfo[];
}

export interface RepairInfo {
  readonly id: number;
  readonly topic: string;
  readonly subscription: string;
  /** Id and text of the cause. */
  readonly cause: string;
  readonly text: string;
  readonly resolution: number;
  /** Open: running, paused. Ended: done, cancelled, stopped (by itself, because groups failed). */
  readonly state: string;
  /** What it waits for, or why it stopped. For people. */
  readonly note: string;
  readonly groups: number;
  /** Groups that have settled what waited in them, or its first 10 messages. */
  readonly succeeded: number;
  /** Groups that were parked again before that. In the trial, one failure is enough. */
  readonly failed: number;
  /** Groups whose turn has come, and whose result is not known. */
  readonly pending: number;
  readonly trial: number;
  readonly groupsPerSecond: number;
  readonly who: string;
  readonly why: string;
  readonly startedMs: number;
  /** As in StartRepairRequest. */
  readonly retrying: boolean;
}

export interface FindOffsetRequest {
  readonly topic: string;
  readonly partition: number;
  readonly timeMs: number;
}

export interface FindOffsetResponse {
  readonly offset: number;
}

export interface PreviewRetentionRequest {
  readonly topic: string;
  /** The topic's limits after the change, as in TopicInfo. 0: no limit. */
  readonly retentionMs: number;
  readonly retentionBytes: number;
  /** A subscription that gives up messages after the change. Empty: none. */
  readonly subscription: string;
  /** The change deletes that subscription, so retention waits for none of its messages. */
  readonly deleted: boolean;
  /** The age at which that subscription gives up a message. 0: the topic's retention. */
  readonly expireAfterMs?: number;
}

export interface PreviewRetentionResponse {
  /** Stored messages that would be removed. */
  readonly messages: number;
  /** The subscriptions that have not settled some of them. */
  readonly unsettled: readonly UnsettledMessages[];
  /**
   * The subscriptions whose unsettled messages would hold back the whole size limit of a partition.
   * That partition would refuse producers with BACKLOG_FULL.
   */
  readonly fullBacklogs?: readonly string[];
}

export interface UnsettledMessages {
  readonly subscription: string;
  readonly messages: number;
}

export interface ListStepsRequest {
  readonly topic: string;
  /** A subscription with `steps`. */
  readonly name: string;
  readonly group: string;
  /** The sequences of the first and the last message: from 1, and at most 100 messages. */
  readonly firstSequence: number;
  readonly lastSequence: number;
  /** Empty, or the `next_cursor` of a response for the same messages. */
  readonly cursor: string;
}

export interface ListStepsResponse {
  /** In the order of their commits. The records of an earlier partition of the group come first. */
  readonly records: readonly StepRecord[];
  /** Empty: the search is complete. */
  readonly nextCursor: string;
  /** With a cursor: the search has passed the first steps of the messages up to this sequence. */
  readonly searchedSequence: number;
}

/**
 * What one commit has stored for a group: the effects of steps, or the action of an operator. Steps
 * that follow each other quickly share a commit, which has only the state of the last one. A step
 * without effects has no record of its own.
 */
export interface StepRecord {
  /** When the leader proposed the commit, milliseconds since 1970-01-01 UTC. */
  readonly timeMs: number;
  /**
   * The last message that the commit has settled, which can be beyond `last_sequence`. If it has
   * settled none: the message that it follows, or the message that an action lets the handler get.
   */
  readonly sequence: number;
  /**
   * How many messages it has settled. With `has_earlier`, this is an upper bound for the messages
   * that were asked for: all but the last one may have been settled before, without effects.
   */
  readonly messages: number;
  /**
   * True: the search does not know where the commit begins, so it may also have settled earlier
   * messages. With `reset` and `rewind`: the action goes back to `sequence`, or further.
   */
  readonly hasEarlier: boolean;
  /** Empty for steps. Otherwise `reset`, or an action as ListSubscriptionActions names it. */
  readonly action: string;
  readonly who: string;
  readonly why: string;
  /** The state that it left. Missing: the state is unchanged. Empty: the group has no state. */
  readonly state: Excerpt | null;
  /** With `resolve-replace`: the value that the handler gets in place of the message. */
  readonly newValue: Excerpt | null;
  /** The first 20 emits, and the number of all. The log does not say which step made which emit. */
  readonly emits: readonly RecordedEmit[];
  readonly emitCount: number;
  /** The first 100 timer changes of the steps that were asked for, and the number of all these. */
  readonly timers: readonly RecordedTimer[];
  readonly timerCount: number;
  /**
   * The replies to the messages that were asked for. If a message was handled again, callers get
   * the reply of its first record.
   */
  readonly replies: readonly RecordedReply[];
}

/** The first 2,048 bytes of a value, and the size of the whole value. */
export interface Excerpt {
  readonly beginning: Uint8Array;
  readonly size: number;
}

export interface RecordedEmit {
  /** Empty: the topic was deleted. */
  readonly topic: string;
  readonly group: string;
  /**
   * Only if the caller may read the topic, and the node has found this value in the target group.
   */
  readonly value: Excerpt | null;
  /**
   * True: the node has read the whole target group, and the message is not there. False without a
   * value: the node has not checked that.
   */
  readonly isMissing: boolean;
}

export interface RecordedTimer {
  /** The last message of the step; 0: the log does not say. */
  readonly sequence: number;
  /** Empty: all timers of the subscription. */
  readonly name: string;
  /**
   * `set` or `cancel`, by the handler. `end`: the handler got the timer, or a producer or an
   * operator has ended it. `ahead`: the handler got the timer ahead of its place.
   */
  readonly change: string;
  /** With `set`: one of the two times, as in TimerChange, and the value of the timer's message. */
  readonly afterMs: number;
  readonly atMs: number;
  readonly value: Excerpt | null;
}

export interface RecordedReply {
  /** The message that it answers. */
  readonly sequence: number;
  readonly value: Excerpt | null;
  /** As in Reply. */
  readonly refused?: boolean;
}

/** Each text in a report can have 256 characters. */
export interface ReportOutboxRequest {
  /** For people. Everybody with valid credentials can see it. */
  readonly name: string;
  /**
   * A secret of the database's users. The outbox's id is a hash of it and the name. Empty: the
   * relay has never reached its database.
   */
  readonly key: string;
  /** Absent: the relay can't use its database. */
  readonly backlog: OutboxBacklog | null;
  /** Without a backlog: the code of the database's error, if it has one. */
  readonly errorCode: string;
}

/** What a relay has found in a sample of the table. */
export interface OutboxBacklog {
  /** The age of the oldest message; 0 if none waits. */
  readonly oldestMs: number;
  /** Up to 3, each of another topic. */
  readonly stops: readonly OutboxStop[];
}

/** The stopped group of a topic that has waited longest. */
export interface OutboxStop {
  readonly topic: string;
  readonly group: string;
  /** The row that stops it, the code of its last error, and its age. */
  readonly messageId: string;
  readonly code: string;
  readonly waitedMs: number;
  /** At least so many groups of the topic are stopped. */
  readonly groups: number;
}

export type ReportOutboxResponse = Record<never, never>;

export interface ForgetOutboxRequest {
  /** As in the outbox's findings and metrics. */
  readonly id: string;
}

export interface ForgetOutboxResponse {
  readonly existed: boolean;
}

export type ListNodesRequest = Record<never, never>;

export interface ListNodesResponse {
  /** Sorted by id. */
  readonly nodes: readonly NodeDetails[];
  /** The formats and commands that the cluster uses. */
  readonly featureLevel: number;
  /** True when no replica is relocated or filled, and none will be while the same nodes are up. */
  readonly settled: boolean;
}

/** One node of the cluster. */
export interface NodeDetails {
  /** From 1 to 999. */
  readonly id: number;
  /** Where clients reach it. Empty until it has started. */
  readonly address: string;
  /** Where other nodes reach it. */
  readonly peerAddress: string;
  /** True if the answering node reaches it. */
  readonly alive: boolean;
  /** "joining" (it has not started yet), "active", "draining", "drained" or "leaving". */
  readonly state: string;
  /** Its role in the meta shard: "leader", "voter" or "learner". */
  readonly role: string;
  /** Version of its program. */
  readonly version: string;
  /** The highest level that its program knows. */
  readonly featureLevel: number;
  /** Its label, or empty. */
  readonly machine: string;
  /** Its label, or empty. */
  readonly zone: string;
  /** Replicas of partitions on it, with those that are arriving or leaving. */
  readonly replicas: number;
  /** Partitions that it leads. */
  readonly ledPartitions: number;
  /** An estimate of the replicas that it will still get or give away. */
  readonly movesLeft: number;
  /** How far its running relocations are. */
  readonly copiedPercent: number;
  /** An estimate from the last relocations; 0: unknown. */
  readonly timeLeftMs: number;
}

export interface AddNodeRequest {
  /** The node's setting nodeId, from 1 to 999. */
  readonly id: number;
  /** Where other nodes reach it, as host:port. */
  readonly peerAddress: string;
}

export type AddNodeResponse = Record<never, never>;

export interface DrainNodeRequest {
  /** The node's id. */
  readonly id: number;
  /** Makes the node active again. This also cancels a removal that has not ended. */
  readonly cancel: boolean;
}

export type DrainNodeResponse = Record<never, never>;

export interface RemoveNodeRequest {
  /** The node's id. */
  readonly id: number;
}

export type RemoveNodeResponse = Record<never, never>;

export interface FinishUpgradeRequest {
  /**
   * Finish even if a subscription holds its topic back, or if that is not known. Otherwise the call
   * fails then, and names those subscriptions.
   */
  readonly acceptBacklogs?: boolean;
}

export interface FinishUpgradeResponse {
  /** The cluster's level now. */
  readonly featureLevel: number;
}

export interface RecoverClusterRequest {
  /** Nodes that are stopped and will never return with their data. */
  readonly lostNodes: readonly number[];
  /** False: only report what would happen. */
  readonly acceptDataLoss: boolean;
}

export interface RecoverClusterResponse {
  /** The shards that had no majority. */
  readonly shards: readonly RecoveredShardInfo[];
}

/** What is left of a shard. */
export interface RecoveredShardInfo {
  /** Empty for the meta shard. */
  readonly topic: string;
  /** Its number in the topic. */
  readonly partition: number;
  /**
   * The node with the best replica. 0: none is left, and all messages of the partition are lost.
   */
  readonly node: number;
  /** Messages below this offset are safe. Later ones may be lost. */
  readonly safeOffset: number;
  /**
   * The nodes have not opened their partitions, so they don't know the offset. Only in a preview.
   */
  readonly offsetUnknown: boolean;
}

export type TakeCutRequest = Record<never, never>;

export interface TakeCutResponse {
  readonly clusterId: string;
  /** Milliseconds since 1970. */
  readonly timeMs: number;
  readonly positions: readonly ShardPosition[];
}

/** The last committed entry of a shard. */
export interface ShardPosition {
  readonly shard: number;
  readonly index: number;
  readonly term: number;
}

export interface ReadShardLogRequest {
  readonly shard: number;
  /** From 1. */
  readonly firstIndex: number;
  readonly lastIndex: number;
}

export interface ReadShardLogResponse {
  /** Entries from `first_index` on. Empty if retention has removed that one. */
  readonly piece: Uint8Array;
}

export interface ReadShardImageRequest {
  readonly shard: number;
  /** A random word of at most 64 characters, the same for all pages of an image. */
  readonly reader: string;
  /** Page 0 takes the image. Ask for each further page once, in order, within 30 s. */
  readonly page: number;
}

export interface ReadShardImageResponse {
  /** Empty if the leader does not have this page: begin again with page 0. */
  readonly page: Uint8Array;
}

export interface ReportBackupRequest {
  /**
   * Where the backups are: 1 to 1024 characters, without control characters. It is only a label.
   */
  readonly location: string;
  /** The interval at which further backups follow. 0 leaves the expectation as it is. */
  readonly everyMs: number;
  readonly succeeded: boolean;
}

export type ReportBackupResponse = Record<never, never>;

export interface ExpectBackupsRequest {
  /** As in ReportBackupRequest. */
  readonly location: string;
  /** 0 ends the expectation. */
  readonly everyMs: number;
}

export interface ExpectBackupsResponse {
  /** All locations at which the cluster now expects backups. */
  readonly locations: readonly string[];
}

/**
 * A request from the worker. Only the first request of a stream has `open`. A later request may be
 * empty. A request ends the stream if it has more than 8 MiB, or more than 1,052,672 protobuf
 * fields in its `effects`.
 */
export interface WorkRequest {
  readonly open: WorkOpen | null;
  /** At most 1,024. */
  readonly results: readonly TaskResult[];
  /**
   * The worker wants to stop. The node sends no more tasks, but some might be on their way. When
   * all tasks have results and these are durable, the node ends the stream with the status OK. Send
   * it before you wait for your handlers: from then on, the worker's end blames no message.
   */
  readonly stop: boolean;
  /** After a status. Send it when the number changes. */
  readonly slots?: WorkSlots | null;
  /**
   * After a status. The worker lets the node put a group's next messages into a task, beyond
   * `messages_per_task`. Send it once. The node does so only for fast handlers, and never with
   * `steps` or `task_timeout_ms`. The worker has these rules for such a task:
   * - Call the handler with `messages_per_task` messages at a time, and fewer only at the end.
   * - At the first call that is not done, answer with its outcome. `done_messages` counts from the
   *   start of the task.
   * - Start no further call after 100 ms since the first one, or after a stop or a loss. Answer
   *   with NOT_STARTED and `done_messages` then.
   * - Put the task into `progress` when you answer a heartbeat.
   */
  readonly takesAhead?: boolean;
  /** After a status. The node applies it before `results`. */
  readonly progress?: readonly TaskProgress[];
  /**
   * After a status with `gives_steps_ahead`. Like `takes_ahead`, but for a subscription with
   * `steps`. Each call is a step of its own, and has its own `task_timeout_ms`. Further rules:
   * - Send a result for each call, in order, without waiting for the next call. The task ends with
   *   the result of its last call, or with the first one that is not DONE. It needs no `progress`.
   * - Give each call the state that the call before it has left.
   * - Start no further call after a timer within `Task.timer_horizon_ms`, after a state above 64
   *   KiB, or after 1 MiB of effects in the task. Answer that call with NOT_STARTED. If a step does
   *   not take effect, the task is lost, and its later results settle nothing.
   */
  readonly takesStepsAhead?: boolean;
}

export interface WorkSlots {
  /**
   * The stream may have this many tasks without a result, up to `concurrency`. It is lower while
   * handlers of an earlier stream still run.
   */
  readonly slots: number;
}

/** The first messages of a task are done, and the handler works on the next one. */
export interface TaskProgress {
  /** The id of a task that has no result yet. */
  readonly task: number;
  /** It counts from the start of the task, and is below the number of its messages. */
  readonly doneMessages: number;
}

export interface WorkOpen {
  readonly topic: string;
  readonly subscription: string;
  /** The worker's name, for people: up to 128 of [A-Za-z0-9._-]. Empty: a random name. */
  readonly worker: string;
  /** Maximum number of tasks without a result, 1 to 1,024; 0: 1. Each is of another group. */
  readonly concurrency: number;
  /**
   * Maximum number of messages in a task, 1 to 1,024; 0: 1. The node does not wait to fill a task.
   */
  readonly messagesPerTask: number;
  /**
   * A task without a result fails after this many milliseconds, and is lost. 0: no limit. If the
   * task has later steps, it is given back instead, and no failure counts.
   */
  readonly taskTimeoutMs: number;
  /**
   * The worker sends a request, which may be empty, after each empty response. If no request comes
   * for the subscription's lease time, the worker counts as crashed. Without this field, the node
   * relies on HTTP/2 pings, which a proxy might answer for a frozen worker.
   */
  readonly answersHeartbeats: boolean;
  /**
   * Above 0: each task is a *batch* of up to this many messages of any groups, at most 10,000. See
   * `Task.parts`. It excludes `messages_per_task` above 1, and a subscription with `steps`.
   */
  readonly batch?: number;
}

/**
 * A response to the worker. A response that is empty, or has only `status`, is a *heartbeat*. The
 * node sends one when it has accepted the stream, and then every second. If no response comes for 5
 * seconds, the node or the network has failed: cancel the stream, and open a new one.
 */
export interface WorkResponse {
  /** Tasks of different groups, which the worker can handle at the same time. */
  readonly tasks: readonly Task[];
  /**
   * Ids of tasks whose lease is lost or whose time is over. Another worker might have their groups,
   * so stop working on them. Each still needs a result, which only lets another task come.
   */
  readonly lostTasks: readonly number[];
  /**
   * Above 0: the next response is large, and heartbeats can't overtake it on a slow link. Wait this
   * many milliseconds for it, in addition to the 5 seconds. The other fields are empty then.
   */
  readonly extraWaitMs: number;
  /** Only in heartbeats, and only with the header `seriatim-worker-slots`. */
  readonly status?: WorkStatus | null;
  /**
   * Those of this response's `lost_tasks` whose first open message was cancelled, or in a batch
   * that of one part. A task with messages ahead counts only if all were. That is no fault, so do
   * not warn of it. Messages that the cancel does not cover come again.
   */
  readonly cancelledTasks?: readonly number[];
}

export interface WorkStatus {
  /** The partitions from which no task can come at the moment, ascending. */
  readonly missingPartitions: readonly number[];
  /** The subscription has `steps`, so the worker may send `WorkRequest.takes_steps_ahead`. */
  readonly givesStepsAhead?: boolean;
}

/**
 * The next messages of one group. The group's next task comes only after the result of this one.
 */
export interface Task {
  /** Unique on this stream, from 1. */
  readonly id: number;
  /** Empty for messages without a group. */
  readonly group: string;
  /**
   * For each message: its sequence in the group, its offset in the partition, and the broker's time
   * stamp in milliseconds since 1970-01-01 UTC.
   */
  readonly sequences: readonly number[];
  readonly offsets: readonly number[];
  readonly timestampsMs: readonly number[];
  readonly partition: number;
  /**
   * 1 for the first delivery; higher after failures. A task with a higher attempt has one message.
   */
  readonly attempt: number;
  readonly token: FencingToken | null;
  /** Only for a subscription with `steps`: the group's state before these messages; empty: none. */
  readonly state: Uint8Array;
  /** The subscription has `steps`, so the result may be TASK_OUTCOME_PARKED. */
  readonly canPark: boolean;
  /** True with `steps`. Only clients of 0.2.0 read it. */
  readonly canReply: boolean;
  /** Always true. Only clients of 0.2.0 read it. */
  readonly canKeepFailures: boolean;
  /** True with `steps`. Only clients of 0.2.0 read it. */
  readonly canPostponeWhole: boolean;
  /** True with `steps`. Only clients of 0.2.0 read it. */
  readonly canShareTimers: boolean;
  /**
   * Only in a task with steps ahead. A timer that is due by this time might have to be handled
   * before the task's next message. For this check, count `after_ms` from the task's first message.
   */
  readonly timerHorizonMs?: number;
  /**
   * Only with `WorkOpen.batch`; this task then has only `id` and `parts`. Each part has the next
   * messages of another group, and no id. Pass all of them to one call of the handler, in this
   * order, and answer once, without `done_messages` or progress. After FAILED, REJECTED or
   * POSTPONED, the node sends each half as a new task, and applies the outcome only to a message
   * that came alone. After NOT_STARTED or a loss, the messages come again without a failure.
   * Without a result one lease time after `task_timeout_ms`, the worker counts as crashed. A node
   * of 0.2.0 sends ordinary tasks instead. Treat each as a batch.
   */
  readonly parts?: readonly Task[];
}

/**
 * Tells a newer lease of a group from an older one. Compare the fields in their order. Another
 * system should refuse a write if it has seen a higher token for the group. Do this check in the
 * same transaction as the write.
 */
export interface FencingToken {
  readonly generation: number;
  readonly routeEpoch: number;
  readonly epoch: number;
  readonly counter: number;
}

export interface TaskResult {
  /** The id of a task that has no result yet. Any other id ends the stream with INVALID_REQUEST. */
  readonly task: number;
  readonly outcome: number;
  /** All but DONE: why, for people. A reason over 1,024 bytes is cut. */
  readonly reason: string;
  /**
   * All but DONE: this many messages at the start of the task are done. The outcome is about the
   * next message, so the number must be below the number of the task's messages. With 0, a task of
   * several messages counts no failure, and its messages come again one by one. A task that reaches
   * `task_timeout_ms` does the same. POSTPONED with 0 postpones the whole task. With `steps`, that
   * needs `postpones_whole`; otherwise several messages come at once, one by one.
   */
  readonly doneMessages: number;
  /** POSTPONED: how long the group waits, 1 to 86,400,000 milliseconds. */
  readonly postponeMs: number;
  /**
   * Only for a subscription with `steps`. They take effect only with DONE. A result is for one
   * step, so `done_messages` counts as 0. Invalid effects fail the task, and so do effects without
   * `steps`. ExplainGroup gives the reason.
   */
  readonly effects: Effects | null;
  /** POSTPONED: the message's failures stay as they are. */
  readonly keepsFailures?: boolean;
  /** POSTPONED with `steps`: all messages of the task wait, and can come again in one task. */
  readonly postponesWhole?: boolean;
}

export interface AdvanceClockRequest {
  /** 0 only asks for the time. */
  readonly byMs: number;
}

export interface AdvanceClockResponse {
  /** The node's time afterwards, milliseconds since 1970-01-01 UTC. */
  readonly nowMs: number;
}

export type DrainRequest = Record<never, never>;

export type DrainResponse = Record<never, never>;

export type RestartRequest = Record<never, never>;

export type RestartResponse = Record<never, never>;
