/** Limits of one partition's replica. They suit tens of partitions on 2 GiB of memory. */
export const defaultPartitionConfig = {
  /**
   * Size of a log entry, bytes. The leader combines waiting batches up to about this size. A larger
   * batch gets an entry of its own.
   */
  entryBytesMax: 524_288,
  /**
   * Proposed entries whose outcome is not known yet. At this limit batches wait and are combined,
   * so entries grow under load.
   */
  entriesInFlightMax: 16,
  /** Openings of named producers in flight. More are refused with OVERLOADED. */
  openingsInFlightMax: 64,
  /** Bytes of batches that wait for an answer. More are refused with OVERLOADED. */
  unansweredBytesMax: 67_108_864,
  /**
   * Longest time that a batch waits for a newly elected leader to apply its no-op, milliseconds.
   */
  unconfirmedWaitMilliseconds: 80,
  /**
   * Milliseconds before the leader repeats a proposal that Raft refused with `tooMuchUncommitted`.
   */
  proposeRetryMilliseconds: 5,
  /** A shorter entry stays plain. */
  compressedBytesMin: 4_096,
  /** So do messages that would keep more than this part of their size. */
  compressedPercentMax: 70,
  /** About the plain bytes of a compressed block. The read of one message unpacks a whole block. */
  blockBytes: 32_768,
  /** Applied entries kept in memory for readers, bytes. */
  tailBytesMax: 2_097_152,
  /** Bytes of entries that one read of a single group may examine. */
  scanBytesMax: 4_194_304,
  /** Readers that wait for new records at the same time. More are refused with OVERLOADED. */
  waitersMax: 100_000,
  /** Receipts that wait for a reply at the same time. More get OVERLOADED. */
  callersMax: 100_000,
  /**
   * Replies that a partition keeps for all subscriptions. Above this limit, the oldest replies
   * expire early until a sixteenth of it is free. The other 15/16 must be more than `idsMax`.
   * Each id beyond `idsMax` raises the limit by one.
   */
  repliesMax: 2_500_000,
  /**
   * Bytes that a partition's replies take in the log, on top of `retentionBytes`. Above this
   * limit, the oldest replies expire early until a sixteenth of it is free.
   */
  replyBytesMax: 1_073_741_824,
  /** Sleep commands in one table of the index. A restart reads up to this many from the log. */
  indexTableCommandsMax: 256,
  /** Pending timers, and the bytes of their names and messages. Beyond: TOO_MANY_TIMERS. */
  timersMax: 1_000_000,
  timerBytesMax: 268_435_456,
  /**
   * Ids that a partition and a group remember. IdLimits has the rules. Moved ids count only for
   * their group.
   */
  idsMax: 2_000_000,
  groupIdsMax: 360_000,
  /** The allowance for shared runs, on top of both limits. IdSharing has the rules. */
  sharedIdsMax: 2_000_000,
  /** Ids that a seal takes, unless its first group has more. That bounds the time to apply it. */
  sealIdsMax: 20_000,
  /** Copies of the ids of groups that have moved away. Beyond, further groups with ids wait. */
  formerIdsMax: 2_000_000,
  /**
   * Unsent emits of a subscription, and their bytes. Beyond, the groups with delayed sends wait. If
   * the other sends alone reach a limit, all groups wait.
   */
  outboxSendsMax: 65_536,
  outboxBytesMax: 33_554_432,
  /** Milliseconds between two retention checks. */
  retentionIntervalMilliseconds: 10_000,
} as const;

/** See {@link defaultPartitionConfig}; whole numbers. */
export type PartitionConfig = { readonly [limit in keyof typeof defaultPartitionConfig]: number };

/** The limits that say which entries are compressed, and how. */
export type CompressionConfig = Pick<
  PartitionConfig,
  'blockBytes' | 'compressedBytesMin' | 'compressedPercentMax'
>;
