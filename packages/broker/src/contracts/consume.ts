/**
 * How partitions and the API work together to consume. Deliveries and settlements are columns,
 * without an object per message. See subscription.ts for definitions and administration, and
 * docs/internals/dispatcher.md for how it works.
 */

import type { ErrorCode, RefusalError } from '@seriatim/protocol';
import type { BacklogSurvey } from './backlog-survey.ts';
import type { TopicId } from './cluster.ts';
import type { KeptMessages, SubscriptionFigures } from './repair.ts';
import type { CheckedStep, OutboxFigures, StepFigures } from './steps.ts';
import type { SubscriptionId } from './subscription.ts';

/**
 * Runs of one partition for one consumer, one row per run. The offsets and sequences of a run have
 * no gaps. The receiver owns the arrays.
 */
export interface Delivery {
  readonly runLengths: number[];
  readonly runOffsets: number[];
  readonly runSequences: number[];
  readonly runRouteEpochs: number[];
  readonly runTimestamps: number[];
  /** Attempt number of the run's first message: 1 plus its counted failures. */
  readonly runAttempts: number[];
  readonly runTokenCounters: number[];
  /**
   * Rows of the runs that are suspects, ascending; usually none. A suspect is one message that may
   * have made an earlier consumer die or hang.
   */
  readonly suspectRuns: number[];
  /** How much of the consumer's room each of them takes. */
  readonly suspectWeights: number[];
  /** The first so many runs are of quiet groups. */
  readonly quietRuns: number;
  /** As in ConsumeResponse; empty without steps. */
  readonly stateRuns: number[];
  /** Indexes of the runs that begin a due retry. */
  readonly dueRuns: number[];
  readonly states: Uint8Array[];
  readonly timerKeeping: number;
  readonly generation: number;
  readonly tokenEpoch: number;
  readonly leaseMilliseconds: number;
  readonly messages: number;
  readonly bodyBytes: number;
  /**
   * The messages as they are stored, each as protobuf field 15, run after run. Do not change them.
   */
  readonly body: readonly Uint8Array[];
}

/**
 * Settlements of one consumer for one partition, one per row, in the order in which it sent them.
 * Valid only during the call.
 */
export interface SettlementColumns {
  readonly rows: number;
  /** The row's number in the consumer's stream, from 1, ascending. */
  readonly numbers: number[];
  readonly kinds: number[];
  readonly tokenEpochs: number[];
  readonly tokenCounters: number[];
  readonly sequences: number[];
  readonly milliseconds: number[];
  /** The group's new limit of unsettled messages; 0 or missing: no change. */
  readonly groupMessages?: number[];
  /** One for each NACK, REJECT, POSTPONE and PARK, in order. */
  readonly reasons: readonly string[];
  /** With steps: one for each ACK, in order. */
  readonly steps?: readonly CheckedStep[];
}

/** Why a consumer lost a lease. */
export type LeaseLossReason =
  | 'LEASE_EXPIRED'
  | 'LEASE_TAKEN'
  | 'NOT_LEADER'
  | 'GROUP_PARKED'
  | 'GENERATION_CHANGED'
  | 'GROUP_REWOUND'
  | 'CANCELLED';

/** A consumer's exclusive right to a group. */
export interface Lease {
  readonly group: string;
  readonly routeEpoch: number;
  readonly tokenEpoch: number;
  readonly tokenCounter: number;
}

/** A step with invalid effects, as in ConsumeEvent. */
export interface RefusedStep {
  readonly stepProblem: string;
  readonly firstSequence: number;
}

/** An event that a consumer receives besides its deliveries. */
export type ConsumerEvent =
  | ({ readonly type: 'held' } & Lease)
  | ({
      readonly type: 'lease-lost';
      readonly reason: LeaseLossReason;
      readonly refused?: RefusedStep;
      /** With CANCELLED: the last cancelled message. */
      readonly lastSequence?: number;
    } & Lease)
  /** The partition has recorded that the consumer begins to handle a suspect. */
  | ({ readonly type: 'begun' } & Lease)
  /**
   * Retention removed messages before they were delivered. An empty `group` means messages of any
   * group; the sequences are then offsets plus 1.
   */
  | {
      readonly type: 'fell-behind';
      readonly group: string;
      readonly routeEpoch: number;
      readonly firstSequence: number;
      readonly lastSequence: number;
    }
  /**
   * This node no longer leads the partition. The attachment is over and makes no more calls. Rows
   * without an answer have an unknown outcome. With `isHandedOver`, they have had no effect.
   */
  | { readonly type: 'leadership-ended'; readonly isHandedOver?: boolean };

/**
 * The API's side of an attachment. The partition never calls it during a call of an
 * {@link Attachment} method.
 */
export interface ConsumerSink {
  /**
   * Remaining credit, shared by all attachments of this stream. The partition reads it before it
   * builds a delivery, and uses it in the same synchronous step. At zero messages or bytes it
   * builds nothing until {@link Attachment.creditGranted}.
   */
  readonly creditMessages: number;
  readonly creditBytes: number;
  /** How many more groups it takes whose head had an earlier attempt. Missing: any number. */
  readonly creditRetries?: number;
  /** True if the scan is to read past the backlog of busy groups to find quiet ones. */
  readonly seeksQuiet?: boolean;
  /** True if a quiet group may have one message, even without other credit. */
  readonly hasReserve?: boolean;
  /**
   * Limit of unsettled messages for a group that has none of its own. 0 or missing: the consumer
   * takes no turns, and no such limit counts.
   */
  readonly groupMessages?: number;
  /** A group gets a multiple of this many messages, even beyond the credit. 0 or missing: 1. */
  readonly taskMessages?: number;
  /** How long it goes without credit: this time or last time, whichever is longer. Missing: 0. */
  readonly busyMilliseconds?: number;
  /** False while the stream's write buffer is full. The partition treats that as no credit. */
  readonly writable: boolean;
  /** True once the consumer has said that it closes. Its end then blames no message. */
  readonly isClosing?: boolean;
  /** Sends a delivery and subtracts its messages and bytes from the credit. */
  deliver(delivery: Delivery): void;
  /**
   * Rows of the last {@link Attachment.settle} calls up to `row` are durable or refused. `refused`
   * lists the refused rows in ascending order, `codes` the reason of each.
   */
  settled(row: number, refused: readonly number[], codes: readonly ErrorCode[]): void;
  event(event: ConsumerEvent): void;
  /** The time of a lease has run out while the consumer had unsettled messages of it. */
  expired?(): void;
  /**
   * Asks the consumer to begin no further message of a lease. The returned function says whether
   * the consumer has confirmed that.
   */
  recall?(lease: Lease): () => boolean;
}

/** A lease that a consumer resumes. */
export interface ResumedLease extends Lease {
  /** Last sequence that the consumer has received. */
  readonly lastSequence: number;
  /**
   * Offset and attempt of the first message that the consumer has received but not acknowledged; -1
   * and 0 if there is none.
   */
  readonly headOffset: number;
  readonly headAttempt: number;
  /** Last sequence whose acknowledgement was confirmed to the consumer; 0 if none. */
  readonly settledSequence: number;
}

/** Outcome of the rows that had no answer yet when a consumer left. */
export interface LastAnswers {
  /**
   * True: every row that was not refused is durable. False: leadership ended, so their outcome is
   * unknown.
   */
  readonly durable: boolean;
  readonly refused: readonly number[];
  readonly codes: readonly ErrorCode[];
}

/** One consumer at one partition's leader. */
export interface Attachment {
  /** True while a new leader waits for this consumer to name its leases. */
  readonly awaitsResume: boolean;
  /** True if a due retry waits that this consumer would take. */
  readonly hasDueRetry?: boolean;
  /** Credit was granted or the stream's write buffer has emptied: look for work again. */
  creditGranted(): void;
  /**
   * Handles rows in order; each is answered by {@link ConsumerSink.settled} exactly once, unless
   * leadership ends. Never throws.
   */
  settle(columns: SettlementColumns): void;
  /**
   * `clean`: resolves when all settlements are durable and the consumer's leases are free.
   * Otherwise it resolves at once. The consumer can then attach again with the same session within
   * `resumeMilliseconds` and resume its leases. The partition makes no more calls to the sink
   * afterwards.
   */
  detach(how: Departure): Promise<LastAnswers>;
}

/**
 * How a stream ends. If the consumer does not come back after `broken`, its messages are suspects,
 * unless it was closing. `interrupted`: a node that stops has ended the stream, so no message is to
 * blame.
 */
export type Departure = 'clean' | 'broken' | 'interrupted';

export interface ConsumerIdentity {
  readonly subscription: SubscriptionId;
  readonly consumer: string;
  /**
   * Identifies the consumer process; the same on all of its streams. Of two streams of one session,
   * the newer one stays attached, and the older one gets SESSION_REPLACED.
   */
  readonly session: string;
  /** A stream that was opened later on this node has a higher number. */
  readonly stream: number;
  /** True if the consumer announces when it begins to handle a suspect (SETTLEMENT_KIND_BEGIN). */
  readonly announces: boolean;
  /** Most unsettled messages of one group that it takes. 0 or missing: the node's limit. */
  readonly groupMessagesMax?: number;
}

/** Progress of one subscription in one partition. */
export interface SubscriptionStanding {
  readonly subscription: SubscriptionId;
  /** Stored messages that are not settled. */
  readonly unsettled: number;
  /**
   * Messages of this generation that retention removed before they were settled. After a change of
   * leader the number may be too high.
   */
  readonly lost: number;
  /** Groups that wait for an operator. */
  readonly parked: number;
  /** Groups whose head has failed, and gets another attempt without an operator. */
  readonly retrying: number;
  /** Groups that a consumer has. */
  readonly running: number;
  readonly consumers: number;
  /** Failed attempts. The count begins at 0 with each term and each reset. */
  readonly failures: number;
  /** Stored dead letters, counted like `failures`. */
  readonly deadLetters: number;
  /** Deaths of consumers that followed two others within an hour, counted like `failures`. */
  readonly repeatedDeaths: number;
  /** Absent if there is no recent one. See {@link PartitionDispatch.survey}. */
  readonly survey?: BacklogSurvey | undefined;
  /** Absent for a subscription without steps. */
  readonly steps?: StepFigures | undefined;
  /** Absent if retention keeps nothing for an operator. */
  readonly kept?: KeptMessages | undefined;
}

/**
 * Delivers a partition's messages to consumers. Refuses with NOT_LEADER unless this replica leads
 * and its term is confirmed.
 */
export interface PartitionDispatch {
  /**
   * Attaches a consumer. Each lease in `resumed` is answered by an event before any delivery.
   * `resumed` is null if the stream was opened before this node led. The consumer has then not said
   * what it holds, so leases that wait for it go on waiting. With `isPartial`, the leases that
   * `resumed` does not name go on waiting too. `replaced` is called when a newer attachment of the
   * same session arrives. Rejects with {@link RefusalError}: NOT_LEADER, UNKNOWN_SUBSCRIPTION,
   * SUBSCRIPTION_NOT_READY, TOO_MANY_CONSUMERS.
   */
  attach(
    identity: ConsumerIdentity,
    sink: ConsumerSink,
    resumed: readonly ResumedLease[] | null,
    replaced: (reason: RefusalError) => void,
    isPartial?: boolean,
  ): Promise<Attachment>;
  /** True while this replica leads with its term confirmed: consumers may attach. */
  readonly leads: boolean;
  /** Records looked at to find what to deliver, since the replica was opened. */
  readonly recordsRead: number;
  /** Progress of each subscription while this replica leads. Only reads counters. */
  standings(): Iterable<SubscriptionStanding>;
  /** Renews the surveys in {@link standings} and {@link figures}. Null: they are recent. */
  survey(): Promise<void> | null;
  /**
   * The standings with rates and causes, for an overview. Empty if the term ends meanwhile. Until
   * the monotonic time `until`, it waits for other partitions to count messages of moved groups.
   */
  figures(until?: number): Promise<readonly SubscriptionFigures[]>;
  /** Each outbox while this replica leads, also if its subscription is deleted. */
  outboxFigures(): readonly OutboxFigures[];
  /**
   * Calls `listener` when {@link leads} changes, so that streams can attach. The returned function
   * removes the listener.
   */
  onDispatchChange(listener: (leads: boolean) => void): () => void;
}

/**
 * A message that the SKIP policy sends to the dead-letter topic. Everything in it comes from
 * replicated state, so a repeated letter has the same bytes.
 */
export interface DeadLetter {
  readonly topic: TopicId;
  readonly group: string;
  /** {@link SubscriptionView.deadLetterProducer}. */
  readonly producerId: number;
  /** The producer's sequence in the group; it follows that of the previous letter. */
  readonly producerSequence: number;
  /** Store nothing. A letter that would be stored is refused with SEQUENCE_CONFLICT. */
  readonly probe?: boolean;
  /**
   * The original Message, without tag and length. The writer adds the headers
   * `seriatim-dead-letter-…`.
   */
  readonly message: Uint8Array;
  readonly origin: {
    readonly topic: TopicId;
    readonly subscription: SubscriptionId;
    readonly partition: number;
    readonly offset: number;
    readonly routeEpoch: number;
    readonly sequence: number;
  };
  readonly failures: number;
  readonly reason: string;
}

/** Writes dead letters through the node's own produce path. */
export interface DeadLetterWriter {
  /**
   * Never rejects. Resolves with:
   * - `stored`: the letter is stored once, by this attempt or an earlier one;
   * - `refused`: it can't be stored with this sequence (WRITER_UNKNOWN, SEQUENCE_GAP), or never
   *   (unknown topic, too large);
   * - `retry`: it may or may not be stored, so write the same letter again. `code` says why, if
   *   that is known.
   */
  write(letter: DeadLetter, deadline: number): Promise<DeadLetterResult>;
}
export type DeadLetterResult =
  | { readonly type: 'stored' }
  | { readonly type: 'retry'; readonly code?: ErrorCode }
  | { readonly type: 'refused'; readonly code: ErrorCode };
