// Generated from proto/seriatim/v1 by packages/protocol/scripts/generate.mjs. Do not edit.

/** Every code that a node answers, its gRPC status, and whether it is retryable. */
export const CODES = {
  /**
   * The request can't be read: it is cut off, or has an unknown field, a repeated field or a wrong
   * wire type. With steps: a rewind or reset lacks `state`, or a subscription emits to the topic to
   * delete.
   */
  INVALID_REQUEST: ['INVALID_ARGUMENT', false],
  /** A message in the request can't be read, or holds text that is not UTF-8. */
  INVALID_MESSAGE: ['INVALID_ARGUMENT', false],
  /** The message group is empty, over 256 bytes, or not UTF-8. */
  INVALID_GROUP: ['INVALID_ARGUMENT', false],
  /** A timer has a wrong name, time or message, or its group has no message in the request. */
  INVALID_TIMER: ['INVALID_ARGUMENT', false],
  /** `Produce` was given a message with a group. */
  GROUP_NOT_ALLOWED: ['INVALID_ARGUMENT', false],
  /** A producer's name does not have 1 to 256 bytes, or the cluster already has 100,000 names. */
  INVALID_PRODUCER_NAME: ['INVALID_ARGUMENT', false],
  /** The name is not 1 to 128 characters of `[A-Za-z0-9._-]`. */
  INVALID_TOPIC_NAME: ['INVALID_ARGUMENT', false],
  /**
   * The number of partitions is not between 1 and 1,024, or is lower than the topic's current
   * number.
   */
  INVALID_PARTITION_COUNT: ['INVALID_ARGUMENT', false],
  /** Zero replicas, or more replicas than nodes. */
  INVALID_REPLICA_COUNT: ['INVALID_ARGUMENT', false],
  /** The message exceeds the size limit (default 1 MiB). */
  MESSAGE_TOO_LARGE: ['INVALID_ARGUMENT', false],
  /** The request has too many bytes or too many messages. */
  BATCH_TOO_LARGE: ['INVALID_ARGUMENT', false],
  /** No such topic; the node has confirmed this with the cluster. */
  UNKNOWN_TOPIC: ['NOT_FOUND', false],
  /** The topic has no partition with this number. */
  UNKNOWN_PARTITION: ['NOT_FOUND', false],
  /** The group has no route, and does not sleep. */
  UNKNOWN_GROUP: ['NOT_FOUND', false],
  /** A topic of that name exists, with settings that don't fit the request. */
  TOPIC_EXISTS: ['ALREADY_EXISTS', false],
  /** The offset is below the first stored offset, or above the high watermark. */
  OFFSET_OUT_OF_RANGE: ['OUT_OF_RANGE', false],
  /** The topic is being created or deleted. */
  TOPIC_NOT_READY: ['UNAVAILABLE', true],
  /** Another node leads the partition now. */
  NOT_LEADER: ['UNAVAILABLE', true],
  /** The partition has no leader at the moment. */
  NO_LEADER: ['UNAVAILABLE', true],
  /**
   * The meta shard has no leader, or this node lacks a quorum or a working disk: new groups, new
   * producers and administration need another node, or have to wait.
   */
  NO_META_LEADER: ['UNAVAILABLE', true],
  /**
   * The leader proposed the request, but no majority confirmed it in time: the outcome is unknown.
   */
  NOT_COMMITTED: ['UNAVAILABLE', true],
  /** This node can't reach the leader. */
  PEER_UNREACHABLE: ['UNAVAILABLE', true],
  /**
   * The node is starting, lacks a quorum or a working disk, could not confirm in time that it is up
   * to date, or could not search the sleeping groups.
   */
  NOT_READY: ['UNAVAILABLE', true],
  /** The node is stopping. */
  SHUTTING_DOWN: ['UNAVAILABLE', true],
  /** The request used an outdated route of the group. */
  STALE_ROUTE: ['UNAVAILABLE', true],
  /** The node is not in the cluster that the header `seriatim-cluster` names; ask another node. */
  WRONG_CLUSTER: ['UNAVAILABLE', true],
  /**
   * Like `WRONG_CLUSTER`, and the node has not restarted since its cluster was formed or restored.
   */
  NEW_CLUSTER: ['UNAVAILABLE', true],
  /** One of the node's limits on work in progress is reached. */
  OVERLOADED: ['RESOURCE_EXHAUSTED', true],
  /**
   * The partition's leader has too little free space, or the replicas that run and have enough
   * space are not a majority.
   */
  DISK_FULL: ['RESOURCE_EXHAUSTED', true],
  /**
   * The topic has as many message groups awake as its `groups_max` allows; only those groups still
   * accept messages; the text counts them by reason.
   */
  TOO_MANY_GROUPS: ['RESOURCE_EXHAUSTED', false],
  /** The group or its partition has reached a limit for timers; nothing of that send is stored. */
  TOO_MANY_TIMERS: ['RESOURCE_EXHAUSTED', false],
  /** The group or its partition has reached a limit for ids; nothing of that send is stored. */
  TOO_MANY_IDS: ['RESOURCE_EXHAUSTED', false],
  /**
   * An earlier send to the group has the same id, but other values or timers; nothing of this send
   * is stored, and the error has the receipt of the earlier one.
   */
  ID_REUSED: ['ALREADY_EXISTS', false],
  /** The caller's deadline passed. */
  DEADLINE: ['DEADLINE_EXCEEDED', true],
  /** The producer's sequence is ahead of what is stored: an earlier batch is missing. */
  SEQUENCE_GAP: ['FAILED_PRECONDITION', false],
  /**
   * The group's last sequence is not the one that the run expects;
   * `PartitionError.current_sequence` has the group's last sequence.
   */
  SEQUENCE_CONFLICT: ['FAILED_PRECONDITION', false],
  /**
   * The group has forgotten this producer, or has other content under this sequence. This attempt
   * stored nothing, but an earlier attempt might have stored the messages.
   */
  WRITER_UNKNOWN: ['FAILED_PRECONDITION', false],
  /** A newer instance of this named producer was opened. */
  PRODUCER_FENCED: ['FAILED_PRECONDITION', false],
  /**
   * A name, start, policy or time of a subscription is outside its range, or the call does not fit
   * its setting `steps`.
   */
  INVALID_SUBSCRIPTION: ['INVALID_ARGUMENT', false],
  /** No such subscription of the topic. */
  UNKNOWN_SUBSCRIPTION: ['NOT_FOUND', false],
  /** A subscription of that name exists, with settings that don't fit the request. */
  SUBSCRIPTION_EXISTS: ['ALREADY_EXISTS', false],
  /** The subscription is being created, reset or deleted. */
  SUBSCRIPTION_NOT_READY: ['UNAVAILABLE', true],
  /** A partition has reached its limit of consumers for the subscription. */
  TOO_MANY_CONSUMERS: ['RESOURCE_EXHAUSTED', true],
  /** A newer stream of the same consumer session has replaced this one. */
  SESSION_REPLACED: ['ABORTED', false],
  /** The token is no longer valid: the lease ended, and another consumer might have the group. */
  LEASE_LOST: ['FAILED_PRECONDITION', false],
  /**
   * The failed or rejected message is not the head of its group, or the sequence was not delivered
   * with this lease.
   */
  SETTLEMENT_OUT_OF_ORDER: ['FAILED_PRECONDITION', false],
  /** The group is parked: resolve it first. */
  GROUP_PARKED: ['FAILED_PRECONDITION', false],
  /** The group does not wait in a way that this action can change. */
  GROUP_NOT_PARKED: ['FAILED_PRECONDITION', false],
  /**
   * The message of a call is stored, but its group is parked or paused; it is handled when the
   * group continues.
   */
  GROUP_BLOCKED: ['FAILED_PRECONDITION', false],
  /**
   * The message of a call is settled, deleted or removed, and has no reply; `step_outcome` says
   * whether its step was committed.
   */
  NO_REPLY: ['FAILED_PRECONDITION', false],
  /**
   * What the caller saw has changed, as its `etag` or `head_sequence` shows. Or a timer comes
   * before the message to replace.
   */
  HEAD_CHANGED: ['FAILED_PRECONDITION', false],
  /** The sequence is no longer stored, or comes after the head of the group. */
  SEQUENCE_OUT_OF_RANGE: ['OUT_OF_RANGE', false],
  /** The token or client certificate is missing or not valid. */
  UNAUTHENTICATED: ['UNAUTHENTICATED', false],
  /** The caller lacks a right; the message names it. */
  PERMISSION_DENIED: ['PERMISSION_DENIED', false],
  /**
   * The caller has reached the limit in the trailer `seriatim-limit`; wait for the time in
   * `seriatim-retry-after-ms`.
   */
  LIMIT_EXCEEDED: ['RESOURCE_EXHAUSTED', true],
  /** Another identity has this name or token. */
  IDENTITY_EXISTS: ['ALREADY_EXISTS', false],
  /** No identity has this name. */
  UNKNOWN_IDENTITY: ['NOT_FOUND', false],
  /** The topic has no repair with this id. */
  UNKNOWN_REPAIR: ['NOT_FOUND', false],
  /** Another repair conflicts with this one, or this repair has ended. */
  REPAIR_CONFLICT: ['FAILED_PRECONDITION', false],
  /** The cluster has no node with this id. */
  UNKNOWN_NODE: ['NOT_FOUND', false],
  /** This change of the nodes is not safe now; the message says why. */
  NODE_CONFLICT: ['FAILED_PRECONDITION', false],
  /** The records are damaged on disk, and no replica has an intact copy. */
  RECORDS_DAMAGED: ['DATA_LOSS', false],
  /** This server does not know the request. */
  UNSUPPORTED: ['UNIMPLEMENTED', false],
  /** A bug; the node's log has the details. */
  INTERNAL: ['INTERNAL', false],
  /** The step has refused the call. Its reply says why. */
  REFUSED: ['FAILED_PRECONDITION', false],
  /**
   * The messages that a reader has are no longer the stored history, for example after a deletion
   * or a restore. Drop them, and read again from the oldest message.
   */
  READ_RESET: ['FAILED_PRECONDITION', false],
  /**
   * Unsettled messages keep the partition at its size limit, or beyond its retention while disk
   * space is low. The message names the subscription and the group.
   */
  BACKLOG_FULL: ['RESOURCE_EXHAUSTED', true],
  /** The change has a consequence that the request has not accepted. The message says which. */
  CONFIRMATION_NEEDED: ['FAILED_PRECONDITION', false],
  /**
   * The message was cancelled for this subscription, so no step of it is stored. Clients also give
   * this code when the caller itself ends a call.
   */
  CANCELLED: ['FAILED_PRECONDITION', false],
} as const;
