/** Limits of subscriptions in one partition. They suit tens of partitions on 2 GiB of memory. */
export const defaultSubscriptionLimits = {
  /**
   * Sessions of a subscription that are attached or may still resume. More are refused with
   * TOO_MANY_CONSUMERS.
   */
  consumersMax: 1_000,
  /**
   * Bytes that a subscription has read but not delivered. At this limit the scan waits for credit.
   */
  readAheadBytesMax: 2_097_152,
  /**
   * The same bytes while the scan passes busy groups to find a quiet one, or a group that was given
   * back is read again. At this limit both wait.
   */
  searchBytesMax: 16_777_216,
  /** Groups that wait to be read through their index. At this limit the search waits too. */
  searchGroupsMax: 16_384,
  /** A group with more unsettled messages is busy. */
  quietMessagesMax: 4,
  /**
   * Messages that are read ahead for one group. At this limit the group is behind, and reads the
   * others later through its index.
   */
  groupReadAheadMax: 1_024,
  /**
   * Records between the floor and the scan position. If a group's head is further back, its row
   * marks it as behind, and the floor passes it. This limits what a new leader has to scan again.
   */
  floorDistanceMax: 262_144,
  /**
   * Messages of one group that its holder has not settled. At this limit the holder gets no more of
   * the group.
   */
  groupInFlightMax: 1_024,
  /** Bytes of one delivery, and of one read of a group that is behind. */
  deliveryBytesMax: 262_144,
  /** Groups that read through their index at the same time. Others wait in a queue. */
  catchUpReadsMax: 4,
  /**
   * A progress command is proposed as soon as this many rows have changed. No command has more
   * rows. With reasons of `reasonBytesMax` it has 4.5 MiB, well below the limit of a frame between
   * nodes.
   */
  progressRowsMax: 4_096,
  /**
   * A progress command is proposed at the latest this many milliseconds after the first row has
   * changed. All partitions of a node use the same moments, so that their commands share a flush.
   */
  progressMilliseconds: 10,
  /** Progress commands in flight. At this limit rows are collected, at most one per group. */
  progressInFlightMax: 4,
  /** Settlement rows of one consumer that wait for an answer. More are refused with OVERLOADED. */
  unansweredRowsMax: 65_536,
  /**
   * Milliseconds in which holders may resume their leases after a leader change or a broken stream.
   */
  resumeMilliseconds: 2_000,
  /** Bytes of the replacements that a subscription keeps. More are refused with OVERLOADED. */
  replacementBytesMax: 16_777_216,
  /** Bytes of a failure's reason; longer ones are cut. Kept only for groups with failures. */
  reasonBytesMax: 1_024,
} as const;

/** See {@link defaultSubscriptionLimits}; whole numbers. */
export type SubscriptionLimits = { readonly [limit in keyof typeof defaultSubscriptionLimits]: number };
