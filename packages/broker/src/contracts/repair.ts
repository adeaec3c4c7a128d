/** What a repair needs of partitions. */
import type { Cause, SubscriptionSummary } from '@seriatim/protocol';
import type { BacklogState, OldestMessages } from './backlog-survey.ts';
import type { StuckSend } from './steps.ts';

/** Stands for every cause. */
export const ALL_CAUSES = 'all';

/** A cause within one subscription. */
export type CauseFigures = Omit<Cause, 'topic' | 'subscription'>;

/** A subscription in one partition, or in several together. */
export interface SubscriptionFigures
  extends Omit<
    SubscriptionSummary,
    'topic' | 'name' | 'paused' | 'ratesUnknown' | 'groupsRunning' | 'consumersFrozen'
  > {
  readonly id: number;
  readonly ratesUnknown: boolean;
  /** Absent while the leader lacks the subscription's definition. */
  readonly groupsRunning?: number;
  /** As in BacklogSurvey. Absent without a survey. */
  readonly oldest?: OldestMessages | undefined;
  /** The most failures of a retrying group's head. */
  readonly failuresMax: number;
  /** The cause of a recent dead letter. Absent without one. */
  readonly deadLetterCause?: string | undefined;
  readonly retryingCauses: readonly CauseFigures[];
  readonly causes: readonly CauseFigures[];
  /** Absent if no group is stuck. */
  readonly stuck?: StuckGroups | undefined;
  /** Absent unless consumers keep dying. A node of 0.2.0 never reports it. */
  readonly deaths?: RepeatedDeaths | undefined;
  /** Absent if retention waits for no message of the subscription. */
  readonly kept?: KeptMessages | undefined;
  /** True if a leader has not looked for those messages yet. */
  readonly keptUnknown?: boolean | undefined;
  readonly stuckSend?: StuckSend | undefined;
}

/** How near a partition's limits are to the oldest message for which retention waits. */
export interface KeptMessages {
  /** Messages from that one on that are older than the topic's retention. */
  readonly overdue: number;
  /** The bytes from that message on, as a part of the size limit. From 1 on, sends are refused. */
  readonly sizeRatio: number;
  /** That message's group. Absent if it is not known, as in the figures of a node of 0.2.0. */
  readonly group?: string | undefined;
  /** That group's state. It is also `ready` while it runs, or waits for an emit or after a move. */
  readonly state?: BacklogState | undefined;
  /** True while the partition refuses producers with BACKLOG_FULL because of that message. */
  readonly refuses?: boolean | undefined;
}

/** Groups whose consumers keep extending their leases, and settle nothing. */
export interface StuckGroups {
  readonly groups: number;
  /** The one that has been stuck longest, its consumer, and for how long. */
  readonly group: string;
  readonly consumer: string;
  readonly milliseconds: number;
}

/** The recent deaths of consumers. A consumer that hung counts too. */
export interface RepeatedDeaths {
  /** There may have been more. */
  readonly count: number;
  /** A group that was held at the most of them, and at how many. */
  readonly group: string;
  readonly held: number;
  /** The groups that were held that often. */
  readonly groups: number;
}

/** A parked or retrying group, as a repair found it at its start. */
export interface PlannedGroup {
  readonly group: string;
  readonly partition: number;
  readonly routeEpoch: number;
  /** Tells this parking from a later one, so that the repair resolves the group only once. */
  readonly parkedAt: number;
  /**
   * Only for a retrying group: when its head first failed. That time stays until a resolution. If
   * it is 0 for unknown, `parkedAt` counts, which is the last failure.
   */
  readonly failingSince?: number;
  /** Only for a retrying group that was chosen by its cause: the id of that cause. */
  readonly cause?: string;
  readonly headSequence: number;
  /** Its dead letters so far. One more is a failure. */
  readonly deadLetters: number;
  /** The group has succeeded when this sequence is settled. */
  readonly goalSequence: number;
}

/** The groups of a cause in one partition, and the text of the cause. */
export interface PartitionPlan {
  readonly text: string;
  readonly groups: readonly PlannedGroup[];
}

/** What became of a planned group. `failing`: it has failed again, and is not parked yet. */
export interface GroupResult {
  readonly type: 'pending' | 'succeeded' | 'failing' | 'failed';
  /** Why it failed, or what hinders it; may be empty. */
  readonly reason: string;
}
