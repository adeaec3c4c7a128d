/** Batch sizes on which no format depends. The code must be correct with each size from 1 on. */

const DEFAULTS = {
  /** Rows that `TimeSlices.each` handles between two looks at the clock. */
  walkRows: 1_024,
  /** The same for the steps of `TimeSlices.run`. A step takes some microseconds. */
  walkSteps: 32,
  /** The same for a walk over parked groups. */
  walkParkedGroups: 64,
  /** Runs that are copied into batches without a break: a few milliseconds of work. */
  producedRuns: 4_096,
  /** A call for replies takes no further question at this many receipts. */
  askedReceipts: 4_096,
  /** Callers for whom the leader reads a message or a reply at the same time. */
  replyReads: 8,
  /** Replies that one command removes. That takes about a millisecond. */
  expiredReplies: 8_192,
  /** Groups that a repair resolves together. Each reads an entry, which may have megabytes. */
  repairedGroups: 8,
  /** Heads that one search reads. Until the others are read, retention keeps more than it must. */
  retentionHeads: 1_000,
  /** Stays in one question to another partition. */
  askedStays: 1_000,
  /** Groups that one command ends. Applying it takes about 1 ms. */
  endedGroups: 512,
  /** Moved groups whose timers are fetched at the same time. Other groups wait in a queue. */
  timerFetches: 32,
  /** The same for their states. */
  stateFetches: 32,
  /** Entries with states that are read together, and stay in memory until the delivery. */
  stateReads: 16,
  /** A dispatcher's scan wakes about this many groups together. */
  scanWokenGroups: 2_048,
  /** Small sleep commands that one round merges. A partition with no more merges none. */
  mergedSleepCommands: 256,
  /** A topic's sleep commands in flight, at least one a partition. More would block event loops. */
  sleepCommands: 24,
  /** Groups in a paced sleep command. No other topic waits much longer than it takes. */
  pacedSleepGroups: 256,
  /** Sleep commands that one look-up reads at the same time. */
  sleepCommandReads: 8,
  /** Buckets of the index of sleeping groups that are searched together. */
  sleepIndexBuckets: 8,
  /** Queues of an outbox that read from the log at the same time. Others wait in line. */
  outboxReads: 16,
  /** Stays that one clean-up of states asks other partitions about. */
  cleanedStays: 64,
  /** Entries that a page of states reads at the same time. */
  statePageReads: 8,
  /** Group numbers that a page of states looks at. */
  statePageNumbers: 1_000,
  /** An entry takes no further group when its lists of timers have this weight. */
  timerEntryWeight: 256,
  /** Routes that one command removes. Applying it takes about 2 ms. */
  removedRoutes: 4_096,
  /** Routes that one command closes. */
  closedRoutes: 4_096,
  /** Groups with moved ids that one command, and one question to a partition, covers. */
  movedIdGroups: 512,
  /** The work of a request's slice beside a quiet topic, counted in empty runs. */
  sliceRuns: 640,
  /** A dispatcher with more unsettled messages has a backlog, and gives way to quiet topics. */
  liveMessages: 1_024,
  /** Ids of a moving group in one call and one command: 2 MiB. */
  pieceIds: 65_536,
};

/** Read a size where you use it: a copy in a module's constant would not shrink. */
export const SIZES: Readonly<typeof DEFAULTS> = { ...DEFAULTS };

/**
 * For simulations: sets each size for all nodes of this process, so that a few groups need several
 * batches. Call it before the nodes start. The returned function restores the defaults.
 */
export function shrinkSizes(choose: (usual: number) => number): () => void {
  for (const [name, usual] of Object.entries(DEFAULTS)) Object.assign(SIZES, { [name]: choose(usual) });
  return () => void Object.assign(SIZES, DEFAULTS);
}
