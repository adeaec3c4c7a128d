/** Limits of subscriptions in one partition. They suit tens of partitions on 2 GiB of memory. */
export const defaultSubscriptionLimits = {
  /** Sessions that are attached or can still resume. More are refused with TOO_MANY_CONSUMERS. */
  consumersMax: 1_000,
  /**
   * Bytes that are read ahead (read but not delivered). At this limit the scan waits. Due retries
   * may have as many bytes again.
   */
  readAheadBytesMax: 2_097_152,
  /**
   * A higher limit for the bytes that are read ahead. It applies while the scan searches for quiet
   * groups, and to the reads of groups that a consumer gave back. At this limit both wait.
   */
  searchBytesMax: 16_777_216,
  /** The search for quiet groups also waits when this many groups are queued for a read. */
  searchGroupsMax: 16_384,
  /** A group that has more than this many unsettled messages is busy. */
  quietMessagesMax: 4,
  /**
   * Messages that the scan reads ahead for one group. At this limit the group falls behind, and its
   * later messages are read through its index.
   */
  groupReadAheadMax: 1_024,
  /**
   * Records between the floor and the scan position. At this limit, the group that the floor waits
   * for is marked as behind. This limits how much a new leader has to scan again.
   */
  floorDistanceMax: 262_144,
  /**
   * Groups that are behind, such as parked ones. They stay in memory. At this limit the scan waits
   * before the next sleeping group, unless the memory and the topic's `groupsMax` allow more.
   */
  behindToWakeMax: 250_000,
  /**
   * With `retryFor`: retries in progress. If more groups than this are retrying, their attempts
   * also give way to the other groups. See RetryAdmission.
   */
  retriesAtOnceMax: 256,
  /** Unsettled messages that a holder can have of one group. At this limit it gets no more. */
  groupInFlightMax: 1_024,
  /** Bytes of one delivery, and of one read of a group that is behind. */
  deliveryBytesMax: 262_144,
  /** Reads from disk through group indexes at the same time. Other groups wait in a queue. */
  catchUpReadsMax: 4,
  /**
   * Bytes that reads from disk keep for groups that are behind. At this limit the messages of some
   * groups are dropped, and read again when these groups need them.
   */
  keptBytesMax: 8_388_608,
  /**
   * Rows in one progress command. A command is proposed as soon as this many rows have changed. If
   * every row has a reason of `reasonBytesMax`, the command has 4.5 MiB, which is well below what
   * nodes can send to each other in one piece.
   */
  progressRowsMax: 4_096,
  /**
   * The longest time from the change of a row to its progress command. All partitions of a node
   * propose at the same moments, so that one flush of the journal stores all their commands.
   */
  progressMilliseconds: 10,
  /** With this many emits, a command is proposed earlier: as soon as no other is in flight. */
  urgentEmitsMin: 1,
  /**
   * Progress commands that are proposed but not applied. At this limit the changed rows are
   * collected, at most one per group, until a command has been applied.
   */
  progressInFlightMax: 4,
  /**
   * Bytes of effects that are not proposed yet. At this limit all are proposed. If Raft refuses
   * them, further steps lose their leases, and nothing is delivered.
   */
  effectBytesMax: 2_097_152,
  /** Settlements of one consumer that wait for an answer. More are refused with OVERLOADED. */
  unansweredRowsMax: 65_536,
  /** How long holders can resume their leases after a leader change or a broken stream. */
  resumeMilliseconds: 2_000,
  /** Bytes of the replacements that a subscription keeps. More are refused with OVERLOADED. */
  replacementBytesMax: 16_777_216,
  /** Bytes that are stored of the reason for a failure. A longer reason is truncated. */
  reasonBytesMax: 1_024,
} as const;

/** The limits of {@link defaultSubscriptionLimits}. All values are whole numbers. */
export type SubscriptionLimits = { readonly [limit in keyof typeof defaultSubscriptionLimits]: number };
