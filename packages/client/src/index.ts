/**
 * The client for TypeScript and JavaScript. Begin with {@link Cluster}, which creates the rest.
 *
 * - {@link Entity} keeps a state for each key, and has typed methods that change it.
 * - {@link OrderedProducer} sends messages, sets timers and makes calls.
 * - {@link Consumer} handles messages. With steps, its handler also gets a {@link Step}.
 * - {@link Reader} reads and follows stored messages.
 * - {@link TypedTopic} does all this with JSON values that fit a schema.
 * - {@link serveEvents} sends a group's messages to a browser.
 * - {@link nodeHandler} and {@link fetchHandler} offer an entity over HTTP.
 * - {@link ClusterAdmin} manages topics, subscriptions, groups and nodes.
 *
 * Options for times take a {@link Duration}. Errors are of the class {@link SeriatimError}. In
 * `tsconfig.json`, you need `"module": "nodenext"` or `"moduleResolution": "bundler"`.
 *
 * @module seriatim
 */

// For users of the client.

export type {
  AuditEvent,
  DeleteGroupResponse,
  DescribeCallerResponse,
  DescribeClusterResponse,
  DescribeTopicResponse,
  DescribeTrafficResponse,
  DiscardDamagedGroupsResponse,
  GetCapabilitiesResponse,
  IdentityInfo,
  ListNodesResponse,
  ListTimersResponse,
  OperationInfo,
  Overview,
  ParkedGroup,
  PendingTimer,
  PoisonPolicy,
  PreviewRepairResponse,
  PreviewRetentionResponse,
  RecoveredShardInfo,
  RepairInfo,
  Route,
  SubscriptionAction,
  TopicInfo,
} from '@seriatim/protocol';
export type {
  ActionOptions,
  ActorOptions,
  EtagOption,
  GroupDeleteOptions,
  GroupResolveOptions,
  ResolveOptions,
  RewindOptions,
} from './admin/action-options.ts';
export type { AuditCalls } from './admin/audit-calls.ts';
export type { ClusterAdmin } from './admin/cluster-admin.ts';
export type { ClusterCalls } from './admin/cluster-calls.ts';
export type { Created, DeclarationReport, SettingDifference } from './admin/declarations.ts';
export type { GroupCalls, ParkedGroupsOptions } from './admin/group-calls.ts';
export type { GroupResolution } from './admin/group-resolution.ts';
export type { IdentityCalls, NewIdentity } from './admin/identity-calls.ts';
export type { NodeCalls } from './admin/node-calls.ts';
export type { OperationCalls } from './admin/operation-calls.ts';
export type { NewRepair, RepairCalls } from './admin/repair-calls.ts';
export type { RouteCalls, RouteFilter } from './admin/route-calls.ts';
export type { ListedState, StateListOptions } from './admin/state-list.ts';
export type {
  SubscriptionCalls,
  SubscriptionDescription,
  SubscriptionReset,
} from './admin/subscription-calls.ts';
export type {
  GroupExplanation,
  GroupState,
  LaggingGroup,
  NewSubscription,
  Subscription,
  SubscriptionChanges,
  SubscriptionStart,
} from './admin/subscription-info.ts';
export type { TimerCalls, TimerListOptions, TimerWithMessage } from './admin/timer-calls.ts';
export type {
  DeleteTopicOptions,
  NewTopic,
  RetentionChange,
  TopicCalls,
  TopicChanges,
} from './admin/topic-calls.ts';
export type {
  WaitingGroup,
  WaitingGroupsOptions,
  WaitKind,
} from './admin/waiting-groups.ts';
export { type AwaitedReceipt, CallError, type CallReceipt } from './calls/call-error.ts';
export type { MessageCallOptions, ReplyOptions } from './calls/call-options.ts';
export { Cluster } from './cluster.ts';
export {
  type CallOptions,
  type ClusterOptions,
  DEFAULT_TIMEOUT_MILLISECONDS,
} from './connection/cluster-connection.ts';
export type { SecurityOptions, TlsFiles } from './connection/credentials.ts';
export type { TokenSupplier } from './connection/token-supplier.ts';
export { Consumer, type StepConsumer } from './consumer/consumer.ts';
export {
  type BatchOptions,
  type ConsumerConfig,
  type ConsumerOptions,
  DEFAULT_CONSUMER_CONFIG,
  type RunOptions,
  type TaskOptions,
} from './consumer/consumer-config.ts';
export type {
  ConsumerEvents,
  FailedEvent,
  FellBehindEvent,
  LeaseLostEvent,
  ParkedEvent,
  PartialEvent,
  RefusedEvent,
  SlowEvent,
} from './consumer/consumer-events.ts';
export { type FakeMessage, fakeMessage } from './consumer/fake-message.ts';
export type { MessageHandler, TaskHandler } from './consumer/handler-pool.ts';
export type { ConsumerStatus } from './consumer/status-watch.ts';
export type { ReplyTarget, RunsSteps, Step } from './consumer/steps/step.ts';
export type { Duration } from './contracts/arguments.ts';
export type { ConsumedMessage, LeaseToken, NackOptions } from './contracts/consumed-message.ts';
export {
  type ErrorDetails,
  GroupHaltedError,
  SeriatimError,
  type SeriatimErrorCode,
} from './contracts/error.ts';
export type { OrderedMessage, Receipt, TimerReceipt } from './contracts/message.ts';
export { Postpone, type PostponeOptions } from './contracts/postpone.ts';
export type { Identified, StoredMessage } from './contracts/record.ts';
export { RejectMessage } from './contracts/reject-message.ts';
export type { SendId } from './contracts/send-id.ts';
export type {
  FiredTimer,
  ScheduledMessage,
  Timer,
  TimerKey,
  TimerSharing,
  Timers,
  WithTimers,
} from './contracts/timer.ts';
export type {
  CallStart,
  ConsumeStep,
  ProcessStart,
  SendOutcome,
  SendStart,
  SettleStart,
  TracingEvents,
} from './contracts/tracing.ts';
export type { Entity } from './entity/entity.ts';
export type {
  EntityCallOptions,
  EntityCalls,
  EntityDefinition,
  EntityHandlers,
  EntityMethod,
  EntitySelf,
  EntitySends,
  EntityState,
} from './entity/entity-types.ts';
export type { EntityWorker } from './entity/entity-worker.ts';
export { Refusal } from './entity/refusal.ts';
export type { GroupPosition } from './producer/lane-opener.ts';
export { PartitionProducer, type PartitionReceipt } from './producer/partition-producer.ts';
export {
  type GroupSendOptions,
  OrderedProducer,
  type ProducerOptions,
  type SendOptions,
} from './producer/producer.ts';
export {
  DEFAULT_PRODUCER_CONFIG,
  type ProducerConfig,
  type ProducerSettings,
} from './producer/producer-config.ts';
export type { ProducerCloseOptions } from './producer/producer-core.ts';
export type { ProducerEvents, RetryEvent } from './producer/producer-events.ts';
export type { SendFailure, SendResult } from './producer/send-call.ts';
export type { MessagePosition, ReadFrom, StartOptions } from './reader/read-start.ts';
export { Reader, type ReadOptions, type ReadReset } from './reader/reader.ts';
export { type BackoffConfig, DEFAULT_BACKOFF } from './runtime/backoff.ts';
export type { SchemaIssue, StandardSchema } from './typed/standard-schema.ts';
export type { TypedConsumer, TypedMessage, TypedStepConsumer } from './typed/typed-consumer.ts';
export type { TypedOrderedMessage, TypedProducer } from './typed/typed-producer.ts';
export type { TypedCallOptions, TypedReplyOptions } from './typed/typed-reply.ts';
export type { TypedStateListOptions } from './typed/typed-states.ts';
export type { TypedStep } from './typed/typed-step.ts';
export type { TypedStoredMessage, TypedTopic } from './typed/typed-topic.ts';
export type { HttpHandlerOptions } from './web/http-handler-options.ts';
export { fetchHandler, nodeHandler } from './web/http-handlers.ts';
export { type ServeEventsOptions, serveEvents } from './web/serve-events.ts';

// For the other packages of this repository. `./internal` has these names too.

export {
  argumentChecks,
  type BrokerConnection,
  type BrokerTransport,
  type ClientClock,
  type ConsumeCall,
  type ConsumeListener,
  type IncomingStream,
  type TimerKind,
  UnreachableError,
} from './internal.ts';
