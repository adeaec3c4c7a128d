/**
 * Limits of one produce request. A node's configuration may change them; clients learn them from
 * GetCapabilities.
 */
export interface ProduceLimits {
  /** Bytes of one encoded Message, without the tag and length before it. */
  readonly messageBytesMax: number;
  /** Bytes of a whole OrderedProduceRequest or ProduceRequest. */
  readonly requestBytesMax: number;
  /** Messages in one request. */
  readonly requestMessagesMax: number;
  /** UTF-8 bytes of a message group. The minimum is 1. */
  readonly groupBytesMax: number;
  /** Headers of one message. */
  readonly headersMax: number;
  /** UTF-8 bytes of a header's name. The minimum is 1. */
  readonly headerNameBytesMax: number;
}

/** The limits of a node without other configuration. */
export const DEFAULT_LIMITS: ProduceLimits = Object.freeze({
  messageBytesMax: 1024 * 1024,
  requestBytesMax: 4 * 1024 * 1024,
  requestMessagesMax: 65_536,
  groupBytesMax: 256,
  headersMax: 64,
  headerNameBytesMax: 256,
});

/**
 * Largest gRPC message in bytes, in both directions. It is twice the default of
 * {@link ProduceLimits.requestBytesMax}. So the message walker, not the transport, refuses a
 * request that is a little too long, and the client gets a typed error.
 */
export const GRPC_MESSAGE_BYTES_MAX: number = 8 * 1024 * 1024;
/** Most values in a request that a node decodes. An empty one takes 2 bytes, and 100 once decoded. */
export const REQUEST_VALUES_MAX = 500_000;

/** Maximum UTF-8 bytes of the id of a send. */
export const SEND_ID_BYTES_MAX = 256;
/** Maximum number of parts in one run. */
export const RUN_PARTS_MAX = 1024;
/** Maximum UTF-8 bytes of a producer's name. The minimum is 1. */
export const PRODUCER_NAME_BYTES_MAX = 256;
/** Maximum bytes of `OpenWriterRequest.instance`. */
export const WRITER_INSTANCE_BYTES_MAX = 64;
/** Maximum number of groups in one OpenWriterRequest. */
export const OPEN_WRITER_GROUPS_MAX = 4096;

/**
 * A topic that is nearly full ends groups before their time to live, but only after this many
 * milliseconds without a message. Producers rely on it when they retry.
 */
export const GROUP_IDLE_MILLISECONDS_MIN: number = 10 * 60_000;

/** Longest topic name, in characters of {@link TOPIC_NAME}. */
export const TOPIC_NAME_LENGTH_MAX = 128;
/** Pattern of a topic name. Names of subscriptions and consumers have the same pattern. */
export const TOPIC_NAME: RegExp = /^[A-Za-z0-9._-]{1,128}$/;
/** Maximum number of partitions of a topic. */
export const PARTITIONS_MAX = 1024;
/** Bytes of messages in one FetchResponse if the request sets no size. */
export const FETCH_RESPONSE_BYTES_DEFAULT: number = 256 * 1024;
/** Maximum number of routes in one ListRoutesResponse. */
export const ROUTES_PAGE_MAX = 1000;
/** Most states in one ListStatesResponse. */
export const STATES_PAGE_MAX = 1000;
/** A ListStatesResponse takes no further state when its states have this many bytes. */
export const STATES_PAGE_BYTES_MAX: number = 1024 * 1024;
/** Most groups in one MoveGroups request. */
export const MOVED_GROUPS_MAX = 1000;
/** Most groups of a topic that may be pinned to a partition. */
export const PINNED_GROUPS_MAX = 1000;
/** Value of PartitionError.partition if the group has no route yet. */
export const NO_PARTITION = 0xffff_ffff;

/** Maximum number of settlement rows, or of named leases, in one ConsumeRequest. */
export const CONSUME_ROWS_MAX = 65_536;
/** Maximum credit in one ConsumeRequest, in messages and in bytes. */
export const CONSUME_CREDIT_MESSAGES_MAX = 1_000_000;
export const CONSUME_CREDIT_BYTES_MAX: number = 256 * 1024 * 1024;
/** Maximum number of messages of one group that a consumer handles together. */
export const TASK_MESSAGES_MAX = 1024;
/** The most messages in one call of a batch handler. */
export const BATCH_MESSAGES_MAX = 10_000;
/**
 * Maximum bytes of the messages in a task, unless it has only one. It leaves room for the other
 * fields of a `Task` in 4 MiB, which is what gRPC libraries accept by default.
 */
export const TASK_BYTES_MAX: number = 4 * 1024 * 1024 - 64 * 1024;
/** Largest delay of a NACK, milliseconds. */
export const NACK_DELAY_MILLISECONDS_MAX = 86_400_000;
/** The delay of a NACK that asks for the subscription's back-off. */
export const NACK_BACKOFF = 0xffff_ffff;
/** Longest lease that an EXTEND may ask for, milliseconds. */
export const LEASE_MILLISECONDS_MAX = 3_600_000;
