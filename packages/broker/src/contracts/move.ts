/**
 * What the partitions of a topic are asked when groups move from one to another. See
 * docs/decisions/messages/020-moves.md for the whole way.
 */
import type { Actor, SubscriptionId } from './subscription.ts';

/** A group by name, in one epoch of its route. */
export interface GroupRoute {
  readonly group: string;
  readonly routeEpoch: number;
}

export interface StayToDiscard extends GroupRoute {
  /** Refuses with HEAD_CHANGED if the stay has a message after this one. */
  readonly lastSequence?: number | undefined;
}

export interface StayToCancel extends GroupRoute {
  /** The last sequence to cancel. The stay has that message. */
  readonly upTo: number;
}

/** Asks for the ids that a group got in the stay with `routeEpoch`. */
export interface MovedIdsQuestion extends GroupRoute {
  /** The route epoch of the stay that asks. Only later stays count. */
  readonly after: number;
}

/** A subscription between two resets. */
export interface SubscriptionGeneration {
  readonly id: SubscriptionId;
  readonly generation: number;
}

/** One stay of a group in a partition, and how many messages the group got there. */
export interface StaySize {
  readonly partition: number;
  readonly routeEpoch: number;
  readonly messages: number;
}

/** One stay of a group, and its sequences. Without messages, the first is above the last. */
export interface StayRange extends Omit<StaySize, 'messages'> {
  readonly firstSequence: number;
  readonly lastSequence: number;
}

/** What the old partition gives the new one. Only partitions read the bytes. */
export interface SealedGroups {
  /** In the order in which they were asked for. */
  readonly groups: readonly string[];
  readonly records: Uint8Array;
  /** All ids of these groups. The records may have only the first ones. */
  readonly ids: readonly SealedIds[];
}

/** The ids that a sealed group got during one stay. All replicas have them in the same order. */
export interface SealedIds extends GroupRoute {
  /** The route epoch of that stay. */
  readonly origin: number;
  readonly count: number;
}

/** The new partition has only the first `from` of these ids. */
export interface IdGap extends SealedIds {
  readonly from: number;
}

/** The first ids of a gap. Only partitions read the bytes. */
export interface IdPiece extends IdGap {
  readonly records: Uint8Array;
}

/** What a partition still has of a group that moved away. */
export type Remainder =
  /**
   * Unsettled messages. If the question names no subscription: any messages, states, marks, ids or
   * replies.
   */
  | 'unsettled'
  /** Messages, all of them settled. */
  | 'settled'
  | 'nothing';

/** Moving groups, at a partition's leader. See PartitionAdministration for refusals. */
export interface PartitionMoves {
  /**
   * The partition takes no more appends to these groups in these epochs. May be repeated: the
   * record of a group stays the same until its route has changed. The answer may have only some
   * groups; then ask again for the others. Rejects with OVERLOADED if all groups must wait.
   */
  seal(groups: readonly GroupRoute[], deadline: number): Promise<SealedGroups>;
  /**
   * The partition takes appends to these groups from now on, in this route epoch. May be repeated.
   * Rejects with STALE_ROUTE if the epoch is too low by now: then take a higher one.
   *
   * Fill the returned gaps before the routes change.
   */
  install(routeEpoch: number, sealed: SealedGroups, deadline: number): Promise<readonly IdGap[]>;
  /** Reads the next piece for a gap in the old partition. */
  idPiece(gap: IdGap, deadline: number): Promise<IdPiece>;
  /**
   * Adds a piece to a group that was installed in this route epoch, and returns the rest of the
   * gap. May be repeated.
   */
  installIds(routeEpoch: number, piece: IdPiece, deadline: number): Promise<IdGap | null>;
  /**
   * Says what is left here of groups that moved away, in the order asked. `generation` is that of
   * the subscription. With null in place of a subscription, the answer is never `settled`.
   *
   * A leader of 0.2.0 adds `waitedSince` to ask whether its retention must wait for the group. The
   * answer is then always `unsettled`, which keeps the group's unsettled messages there.
   */
  remainders(
    subscription: (SubscriptionGeneration & { readonly waitedSince?: number }) | null,
    groups: readonly GroupRoute[],
    deadline: number,
  ): Promise<readonly Remainder[]>;
  /** The first offset with this time stamp or a later one, else the high watermark. */
  offsetAt(time: number, deadline: number): Promise<number>;
  /** For each question, whether a stay here still has these ids. */
  keepsMovedIds(questions: readonly MovedIdsQuestion[], deadline: number): Promise<readonly boolean[]>;
  /**
   * For each stay, why it is parked or paused; empty: it is neither. It wakes no group.
   */
  blockages(subscription: number, stays: readonly GroupRoute[], deadline: number): Promise<readonly string[]>;
  /**
   * The stays of each group, the present one last. None: the group is not in this partition now.
   */
  stays(groups: readonly string[], deadline: number): Promise<readonly (readonly StaySize[])[]>;
  /**
   * Settles all messages of a stay here without delivery, and returns their number. The group must
   * still wait for an earlier partition. May be repeated.
   */
  discardStay(
    subscription: SubscriptionGeneration,
    stay: StayToDiscard,
    actor: Actor,
    deadline: number,
  ): Promise<number>;
  /**
   * The stays of a group, the present one last. None: the partition does not know the group.
   * Rejects with STALE_ROUTE if the group has left. Needs feature level 11.
   */
  stayRanges(group: string, deadline: number): Promise<readonly StayRange[]>;
  /**
   * Cancels the unsettled messages of a stay here, and returns their number. It resolves when all
   * messages up to `upTo` are durably settled. May be repeated. Needs feature level 11.
   */
  cancelStay(subscription: SubscriptionGeneration, stay: StayToCancel, deadline: number): Promise<number>;
}
