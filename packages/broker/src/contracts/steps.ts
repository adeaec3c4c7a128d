/** What the API and partitions need of each other for steps. See docs/internals/steps.md. */
import type { ErrorCode, Reply, UnsentMessages } from '@seriatim/protocol';
import type { TopicId } from './cluster.ts';
import type { StepPage, StepPageQuestion } from './step-list.ts';
import type { WantedChange } from './timers.ts';

/** An emit, or the timer changes of one step. */
export interface Send {
  readonly topic: TopicId;
  /** Empty for timer changes, until the dispatcher fills in the step's group. */
  readonly group: string;
  readonly isTimers: boolean;
  /** A Message without tag and length, or timer changes as nodes send them to each other. */
  readonly bytes: Uint8Array;
}

/** A Step of the API after its validation. */
export interface CheckedStep {
  readonly firstSequence: number;
  readonly checksum: number;
  /** The new encoded StoredState; null: unchanged. */
  readonly stored: Uint8Array | null;
  readonly sends: readonly Send[];
  readonly timers: readonly (WantedChange & { readonly shared?: boolean })[];
  /** By rising sequence. Each names its message; none has the sequence 0. */
  readonly replies?: readonly Reply[];
  /** Why the effects are invalid; empty: they are valid. */
  readonly problem: string;
}

/** Sends of one kind to one target group, in the order of their positions in the outbox. */
export interface EmitRun {
  readonly source: string;
  readonly group: string;
  readonly isTimers: boolean;
  readonly sends: readonly { readonly position: number; readonly bytes: Uint8Array }[];
}

/** Runs of one outbox source to different groups of one topic. */
export interface EmitBatch {
  readonly source: string;
  readonly topic: TopicId;
  readonly runs: readonly EmitRun[];
}

/** The outbox that a batch comes from. */
export interface EmitSender {
  /** Rejects with NOT_LEADER unless the sender still leads its partition. */
  confirm(): Promise<void>;
  /** `result` is the position up to which the target has all sends, or an error. */
  answer(run: EmitRun, result: number | ErrorCode): void;
  /** Answers timer changes that the target certainly lacks and refuses. It would take emits. */
  refuseTimers(run: EmitRun, code: ErrorCode): void;
}

/** The way of emits out of their partition, to the leaders of their target groups. */
export interface EmitWriter {
  /** Makes one attempt to store the batch, and answers each of its runs once. */
  write(batch: EmitBatch, sender: EmitSender): void;
}

export interface StayQuestion {
  readonly subscription: number;
  readonly name: string;
  /** The route epoch of a stay that does not count. */
  readonly exceptEpoch?: number;
  /** Refuse with NOT_READY while the group has unsent messages, so that no step overtakes them. */
  readonly afterSends?: boolean;
}

/** The newest state that a partition has of a group that has moved. */
export interface StayState {
  readonly generation: number;
  readonly routeEpoch: number;
  readonly stored: Uint8Array;
}

/** Asks a partition for the states of the groups from the number `from` on. */
export interface StatePageQuestion {
  readonly subscription: number;
  readonly prefix: string;
  readonly from: number;
  /** A group that has moved here in a higher route epoch is an arrival. */
  readonly routeEpoch: number;
  /** True: only arrivals. False: only the other groups. */
  readonly arrivals: boolean;
  /** The page takes no further state at this count, or at `bytesMax`. Both are at least 1. */
  readonly limit: number;
  readonly bytesMax: number;
}

export interface StatePage {
  /** `stored` is an encoded StoredState. It is empty if no replica can read it. */
  readonly states: readonly {
    readonly group: string;
    readonly stored: Uint8Array;
    readonly isDamaged: boolean;
  }[];
  /** The `from` of the next page; 0: there is none. */
  readonly next: number;
}

export type UnsentToGroup = Omit<UnsentMessages, 'topic'> & { readonly topic: TopicId };

/** A target that has confirmed no send for `milliseconds`. */
export type StuckSend = UnsentToGroup & { readonly milliseconds: number };

/** See GroupSteps in the API. */
export interface GroupOutbox {
  readonly unsent: readonly UnsentToGroup[];
  readonly blockedBy: UnsentToGroup | null;
  /** Set while the group gets no messages, because this target does not take its sends. */
  readonly stuck?: StuckSend;
}

/** How far an outbox is done with the groups of one topic. It never sends these positions again. */
export interface ForwardedPosition {
  readonly position: number;
  /** Groups that may still get an earlier send, each with the position before the first one. */
  readonly exceptions: readonly (readonly [group: string, position: number])[];
}

/** One outbox, for the overview. */
export interface OutboxFigures {
  readonly subscription: number;
  readonly unsent: number;
  readonly stuckSend?: StuckSend | undefined;
}

/** What the deletion of a topic must know of one of its partitions. */
export interface OutboxesStatus {
  /** Emits to other topics that these have not confirmed. */
  readonly unsent: number;
  /** True if the partition has no outbox, and no subscription that could commit a step. */
  readonly isDone: boolean;
}

/** One subscription in one partition, for the metrics page. */
export interface StepFigures {
  readonly states: number;
  readonly stateBytes: number;
  readonly unsent: number;
  /** Groups that get no messages, because a send of them is stuck. */
  readonly stuckGroups: number;
  /** True while nothing is delivered, because the outbox or the disk is full. */
  readonly isBlocked: boolean;
}

/** The part of PartitionAdministration for steps. */
export interface PartitionSteps {
  /**
   * A group's committed, encoded StoredState. Ask the partition of the group's route. Rejects with
   * STALE_ROUTE if the group has left, and with NOT_READY or RECORDS_DAMAGED if a read fails.
   */
  storedState(
    subscription: number,
    group: string,
    deadline: number,
  ): Promise<{ readonly stored: Uint8Array }>;
  stayState(question: StayQuestion, deadline: number): Promise<StayState | null>;
  /** Some committed states, maybe none. It wakes no group. */
  statePage(question: StatePageQuestion, deadline: number): Promise<StatePage>;
  /** What one stay's log says about some messages. It wakes no group. */
  stepPage(question: StepPageQuestion, deadline: number): Promise<StepPage>;
  /** Ask the partition that explains the group. */
  groupOutbox(subscription: number, group: string, deadline: number): Promise<GroupOutbox>;
  /** How far the subscription's outbox is done with one target topic. It passes stuck sends. */
  forwardedPosition(subscription: number, topic: TopicId, deadline: number): Promise<ForwardedPosition>;
  /** It also drops the subscriptions that are deleted. */
  outboxesStatus(deadline: number): Promise<OutboxesStatus>;
}
