// For users of the client.

export type { PoisonPolicy } from '@seriatim/protocol';
export { AccessAdmin, type NewIdentity } from './access-admin.ts';
export { Admin, type NewTopic, type RouteFilter, type TopicChanges } from './admin.ts';
export { type BackoffConfig, DEFAULT_BACKOFF } from './backoff.ts';
export { Cluster } from './cluster.ts';
export type { CreateOptions } from './cluster-client.ts';
export { type CallOptions, type ClusterOptions, DEFAULT_TIMEOUT_MILLISECONDS } from './cluster-connection.ts';
export type { ConsumedMessage, LeaseToken, NackOptions } from './consumer/consumed-message.ts';
export { Consumer } from './consumer/consumer.ts';
export { type ConsumerConfig, DEFAULT_CONSUMER_CONFIG } from './consumer/consumer-config.ts';
export type {
  ConsumerEvents,
  FailedEvent,
  FellBehindEvent,
  LeaseLostEvent,
  ParkedEvent,
  RefusedEvent,
  SlowEvent,
} from './consumer/consumer-events.ts';
export type { ConsumerOptions, RunOptions } from './consumer/consumer-options.ts';
export { type FakeMessage, fakeMessage } from './consumer/fake-message.ts';
export { type MessageHandler, RejectMessage } from './consumer/handler-pool.ts';
export type { ConsumedBatch } from './consumer/message-iterator.ts';
export type { SecurityOptions, TlsFiles } from './credentials.ts';
export { type ErrorDetails, GroupHaltedError, SeriatimError, type SeriatimErrorCode } from './error.ts';
export type { GroupPosition } from './lane-opener.ts';
export type { HoldLostEvent, HoldToken } from './legacy.ts';
export type { OrderedMessage, Receipt } from './message.ts';
export { PartitionProducer, type PartitionReceipt } from './partition-producer.ts';
export type { ReadFrom } from './partition-reader.ts';
export {
  type GroupSendOptions,
  OrderedProducer,
  type ProducerOptions,
  type SendOptions,
} from './producer.ts';
export { DEFAULT_PRODUCER_CONFIG, type ProducerConfig } from './producer-config.ts';
export type { ProducerEvents, RetryEvent } from './producer-events.ts';
export { Reader, type ReadOptions } from './reader.ts';
export type { StoredMessage } from './record.ts';
export { type NewRepair, RepairDesk, type RetentionChange } from './repair-desk.ts';
export type { SendFailure, SendResult } from './send-call.ts';
export {
  type ActorOptions,
  type GroupResolution,
  type ResolveOptions,
  SubscriptionAdmin,
  type SubscriptionDescription,
  type SubscriptionReset,
} from './subscription-admin.ts';
export type {
  GroupExplanation,
  GroupState,
  LaggingGroup,
  NewSubscription,
  Subscription,
  SubscriptionChanges,
  SubscriptionStart,
} from './subscription-info.ts';
export type {
  ConsumeStep,
  ProcessStart,
  SendOutcome,
  SendStart,
  SettleStart,
  TracingEvents,
} from './tracing.ts';
export type { SchemaIssue, StandardSchema } from './typed/standard-schema.ts';
export type { TypedConsumer, TypedMessage } from './typed/typed-consumer.ts';
export type { TypedOrderedMessage, TypedProducer } from './typed/typed-producer.ts';
export type { TypedStoredMessage, TypedTopic } from './typed/typed-topic.ts';

// For the other packages of this repository: the interfaces that a simulation implements.

export * as argumentChecks from './arguments.ts';
export { UnreachableError } from './error.ts';
export { NodeAdmin } from './node-admin.ts';
export type {
  BrokerConnection,
  BrokerTransport,
  ClientClock,
  ConsumeCall,
  ConsumeListener,
  IncomingStream,
  TimerKind,
} from './ports.ts';
