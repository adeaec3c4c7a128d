/**
 * What the broker's parts need of each other to define and administer subscriptions. See consume.ts
 * for deliveries and settlements, and docs/internals/dispatcher.md for how it works.
 */

import type { ShardId } from '@seriatim/multiraft';
import type {
  ExplainGroupResponse,
  GroupLag,
  ListParkedGroupsRequest,
  ListWaitingGroupsRequest,
  ParkedGroup,
  PartitionLag,
  PartitionReset,
  WaitingGroup,
} from '@seriatim/protocol';
import type { ActionFilter } from './action-filter.ts';
import type { AwakeCount } from './awake-count.ts';
import type { Offset, TopicId } from './cluster.ts';
import type { PartitionDeletion } from './deletion.ts';
import type { Condition } from './etag.ts';
import type { PartitionMoves } from './move.ts';
import type { GroupResult, PartitionPlan, PlannedGroup } from './repair.ts';
import type { SleepLoss } from './sleep-damage.ts';
import type { PartitionSteps, UnsentToGroup } from './steps.ts';
import type { PartitionTraffic } from './traffic.ts';

/** Assigned by the meta shard and never reused. */
export type SubscriptionId = number & { readonly brand: 'SubscriptionId' };
/** Most subscriptions of one topic. One more is refused with OVERLOADED. */
export const SUBSCRIPTIONS_MAX = 256;
/** Most parked groups in one answer. */
export const PARKED_PAGE_MAX = 1_000;

/** Where a subscription begins. Values as in the API: EARLIEST 0, LATEST 1, OFFSET 2, TIME 3. */
export interface StartPosition {
  readonly kind: number;
  /** Used only with OFFSET; clamped to the watermarks. */
  readonly offset: number;
  /** Used only with TIME; milliseconds since 1970. */
  readonly time: number;
  /** Only for a reset of a subscription with steps: all groups lose their state. */
  readonly clearsState?: boolean;
}

/**
 * Settings that a subscription's creator chose, checked and with defaults filled in. See
 * CreateSubscriptionRequest for the ranges.
 */
export interface SubscriptionSettings {
  readonly start: StartPosition;
  readonly maxDeliveries: number;
  /** PARK 0, SKIP 1. */
  readonly poisonPolicy: number;
  /** Null with PARK. */
  readonly deadLetterTopic: TopicId | null;
  readonly leaseMilliseconds: number;
  /** False: retention waits only for unsettled messages that are younger than {@link expiryOf}. */
  readonly retainUnread: boolean;
  /** Only without `retainUnread`. Missing or 0: the topic's retention. */
  readonly expireAfterMilliseconds?: number;
  readonly backoffMilliseconds: number;
  readonly backoffMaxMilliseconds: number;
  /** Missing: false. With steps, `retainUnread` is always true. */
  readonly steps?: boolean;
  readonly emitsTo?: readonly TopicId[];
  /** Missing: false. */
  readonly timersInOrder?: boolean;
  /** Missing or 0: `maxDeliveries` limits the failures. */
  readonly retryForMilliseconds?: number;
}

/** The subscription of an SQS queue. It gives up messages at the queue's retention. */
export const SQS_SUBSCRIPTION = 'sqs';

/** The `retryForMilliseconds` that never ends. */
export const RETRY_FOREVER: number = Number.MAX_SAFE_INTEGER;

/** The age in milliseconds at which a subscription gives up a message. Infinity: it never does. */
export function expiryOf(
  { retainUnread, expireAfterMilliseconds }: SubscriptionSettings,
  retentionMs: number,
): number {
  return (!retainUnread && (expireAfterMilliseconds || retentionMs)) || Number.POSITIVE_INFINITY;
}

/** Settings that get another value. The start stays: only a reset changes it. */
export type SubscriptionChanges = Partial<Omit<SubscriptionSettings, 'start'>>;

/** A subscription as the meta state has it. */
export interface SubscriptionView extends SubscriptionSettings {
  readonly id: SubscriptionId;
  readonly topic: TopicId;
  readonly name: string;
  /**
   * Starts at 1; each reset raises it. Progress, leases and settlements of lower generations are
   * void.
   */
  readonly generation: number;
  /** The generation that the last reset with `clearsState` began. */
  readonly clearedIn?: number;
  /** True if the whole subscription is paused. */
  readonly paused: boolean;
  /**
   * False while an operation pins, resets or deletes it: consumers are refused with
   * SUBSCRIPTION_NOT_READY.
   */
  readonly ready: boolean;
  /** Producer id for its dead letters, assigned at its creation. The epoch is always 1. */
  readonly deadLetterProducer: number;
}

/** A subscription, and its {@link SubscriptionView.clearedIn}. */
export interface TimerClearing {
  readonly id: SubscriptionId;
  readonly clearedIn: number;
}

/**
 * Definitions of subscriptions in the local replica of the meta state. The class that implements
 * {@link MetaView} implements this too.
 */
export interface SubscriptionDefinitions {
  subscriptions(topic: TopicId): readonly SubscriptionView[];
  subscription(topic: TopicId, name: string): SubscriptionView | undefined;
  subscriptionById(id: SubscriptionId): SubscriptionView | undefined;
  /** True if the subscription was deleted. False if this replica has not heard of it yet. */
  wasDeleted(id: SubscriptionId): boolean;
  /** The topic's subscriptions whose timers a reset has cleared, with the deleted ones. */
  timerClearings(topic: TopicId): readonly TimerClearing[];
  /**
   * Calls `listener` after a topic's subscription was created, made ready, altered, paused, reset
   * or deleted.
   */
  onSubscriptionChange(listener: (topic: TopicId) => void): void;
}

/**
 * Who asked for an action and why; stored with the action. Up to 256 bytes each. Both are empty for
 * the broker's own actions.
 */
export interface Actor {
  readonly who: string;
  readonly why: string;
}

/**
 * One job of an operation, sent to a partition's leader. `pin` sets where the subscription begins,
 * unless the partition already has this generation or a later one. `drop` forgets the subscription.
 */
export interface PositionChange {
  readonly type: 'pin' | 'drop';
  readonly operation: number;
  readonly subscription: SubscriptionId;
  readonly generation: number;
  /** Ignored by `drop`. */
  readonly start: StartPosition;
}

/**
 * Answer to a change: the offset at which the generation began. A repeated change gets the same
 * answer.
 */
export interface PinnedStart {
  readonly generation: number;
  readonly floor: Offset;
}

/** A subscription's lag in one partition. `top` lists the groups with the most lag first. */
export interface PartitionLagStatus extends Omit<PartitionLag, 'partition' | 'code'> {
  readonly top: readonly Omit<GroupLag, 'partition'>[];
}
export interface GroupExplanation
  extends Omit<
    ExplainGroupResponse,
    'group' | 'partition' | 'headValue' | 'timers' | 'timersUnknown' | 'steps'
  > {
  /** The head, without tag and length, if it has failed; otherwise empty. */
  readonly headMessage: Uint8Array;
}
export type ParkedGroupStatus = Omit<ParkedGroup, 'partition'>;
/** Which parked groups are wanted, as in ListParkedGroupsRequest. */
export type ParkedFilter = Pick<ListParkedGroupsRequest, 'cause' | 'prefix' | 'after'>;
export type WaitingGroupStatus = Omit<WaitingGroup, 'partition' | 'stuckSend'> & {
  readonly stuckSend: UnsentToGroup | null;
};
/** Which waiting groups are wanted, as in ListWaitingGroupsRequest. */
export type WaitingFilter = Omit<ListWaitingGroupsRequest, 'topic' | 'name' | 'limit'>;
export type PositionPreview = Omit<PartitionReset, 'partition'>;

/** How a waiting group continues. `replacement` is a checked Message without tag and length. */
export type Resolution = Actor &
  (
    | { readonly type: 'retry' | 'skip' | 'discard' }
    | { readonly type: 'replace'; readonly replacement: Uint8Array }
  );

/** What an operator does to one group, as a command in the partition's log. */
export type GroupAction = Condition &
  (
    | (Actor & { readonly type: 'pause' | 'resume' })
    | (Actor & { readonly type: 'rewind'; readonly sequence: number; readonly clearsState?: boolean })
    /** `stored` is the application's state; the leader keeps the rest. */
    | (Actor & { readonly type: 'correct-state'; readonly stored: Uint8Array; readonly headSequence: number })
    | (Actor & { readonly type: 'discard-sends' })
    /** Only records that a timer was cancelled. Needs feature level 11. */
    | (Actor & { readonly type: 'cancel-timer' })
    /** Settles the messages up to this sequence; see `cancelStay`. Needs feature level 11. */
    | (Actor & { readonly type: 'cancel'; readonly upTo: number })
    /** Without `anyWaiting` or `withRetrying`, the group must be parked. */
    | (Resolution & {
        readonly headSequence: number;
        readonly anyWaiting?: boolean;
        readonly withRetrying?: boolean;
        /** A discard also takes the messages that came after its etag. */
        readonly withNewMessages?: boolean;
      })
  );

export interface GroupActionResult {
  /** Messages that were settled without delivery. After `discard-sends`, the dropped sends. */
  readonly settled: number;
  /** Messages that wait for their delivery. After a rewind, only those that are delivered again. */
  readonly waiting: number;
}

export interface ActionRecord extends Actor {
  readonly time: number;
  /** As in SubscriptionAction of the API. */
  readonly action: string;
  readonly group: string;
  readonly sequence: number;
}

/**
 * Administration at a partition's leader. Every method first lets a quorum confirm the leader's
 * term. It rejects with a RefusalError: NOT_LEADER, NOT_READY, UNKNOWN_SUBSCRIPTION, UNKNOWN_GROUP,
 * DEADLINE, or another code that the API names for the call. Deadlines are monotonic milliseconds.
 */
export interface PartitionAdministration extends PartitionDeletion, PartitionMoves, PartitionSteps {
  /**
   * What the partition receives, with up to `groupsMax` groups. Rejects with NOT_READY until it has
   * been measured for {@link SETTLED_MILLISECONDS}.
   */
  traffic(groupsMax: number, deadline: number): Promise<PartitionTraffic>;
  /** Why the groups stay awake although the topic is nearly full. */
  awakeGroups(deadline: number): Promise<AwakeCount>;
  /**
   * Gives up the sleep command at `entry`, and the earlier ones that the leader has found damaged.
   * It first makes sure that no replica can read them. Returns all that is given up until `entry`.
   * It refuses while another partition may have earlier messages of their groups. It does not ask
   * the `lostPartitions`, which a recovery has given up.
   */
  discardDamaged(entry: number, lostPartitions: readonly number[], deadline: number): Promise<SleepLoss>;
  /**
   * A job of an operation, see {@link PositionChange}. Resolves when it is committed and applied.
   */
  changePosition(change: PositionChange, deadline: number): Promise<PinnedStart>;
  /** What a pin would do. */
  preview(subscription: SubscriptionId, start: StartPosition, deadline: number): Promise<PositionPreview>;
  lag(subscription: SubscriptionId, topGroups: number, deadline: number): Promise<PartitionLagStatus>;
  /** Like {@link lag}, but reads fewer records to find the groups. */
  quickLag(subscription: SubscriptionId, topGroups: number, deadline: number): Promise<PartitionLagStatus>;
  /** Looks the group up by name, without a scan: less than 1 ms here with any number of groups. */
  explain(subscription: SubscriptionId, group: string, deadline: number): Promise<GroupExplanation>;
  /**
   * The earlier partition of a moved group that still has messages for the subscription. Null:
   * there is none, so the subscription goes on with the group here.
   */
  waitsFor(subscription: SubscriptionId, group: string, deadline: number): Promise<number | null>;
  /**
   * Up to 1,000 parked groups after the group named `after` (null: from the start). They are sorted
   * by the number that the partition gave each group, not by name.
   */
  parked(
    subscription: SubscriptionId,
    after: string | null,
    deadline: number,
  ): Promise<readonly ParkedGroupStatus[]>;
  /**
   * The first `limit` parked groups by name that match the filter. Groups that are resolved
   * meanwhile are left out, so only a page without a named group is the last.
   */
  parkedByName(
    subscription: SubscriptionId,
    filter: ParkedFilter,
    limit: number,
    deadline: number,
  ): Promise<readonly ParkedGroupStatus[]>;
  /** The first `limit` waiting groups by name that match the filter. */
  waiting(
    subscription: SubscriptionId,
    filter: WaitingFilter,
    limit: number,
    deadline: number,
  ): Promise<readonly WaitingGroupStatus[]>;
  /**
   * Call it after a pause of the group, or with null of the subscription. It recalls the leases,
   * and waits up to `milliseconds` for their holders. Resolves with the names of those that have
   * not confirmed.
   */
  recall(
    subscription: SubscriptionId,
    group: string | null,
    milliseconds: number,
    deadline: number,
  ): Promise<readonly string[]>;
  act(
    subscription: SubscriptionId,
    group: string,
    action: GroupAction,
    deadline: number,
  ): Promise<GroupActionResult>;
  /** The groups of a cause that have been parked longest. */
  plan(
    subscription: SubscriptionId,
    cause: string,
    groupsMax: number,
    deadline: number,
  ): Promise<PartitionPlan>;
  /** As {@link plan}, for retrying groups. */
  planRetrying(
    subscription: SubscriptionId,
    cause: string,
    groupsMax: number,
    deadline: number,
  ): Promise<PartitionPlan>;
  /**
   * Resolves each group that still waits as planned, and says what became of the others. It may
   * be repeated. Without a resolution it only looks.
   */
  repair(
    subscription: SubscriptionId,
    groups: readonly PlannedGroup[],
    resolution: Resolution | null,
    deadline: number,
  ): Promise<readonly GroupResult[]>;
  /** Newest first. */
  actions(
    subscription: SubscriptionId,
    group: string | null,
    limit: number,
    deadline: number,
  ): Promise<readonly ActionRecord[]>;
  /** As {@link actions}. Needs feature level 11. */
  filteredActions(
    subscription: SubscriptionId,
    filter: ActionFilter,
    limit: number,
    deadline: number,
  ): Promise<readonly ActionRecord[]>;
}

/**
 * Calls the administration of a partition's leader: directly on this node, or with one call to
 * another. Refuses with NO_LEADER at once.
 */
export interface AdministrationCaller {
  at(shard: ShardId): PartitionAdministration;
}
