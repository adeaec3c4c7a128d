/** What the other folders may ask of a partition's replica on their node. */

import type { Shard, ShardId } from '@seriatim/multiraft';
import type { Changes, ChangesQuestion } from './changes.ts';
import type { AppendAnswer, AppendBatch, Offset, TopicId, WriterOpening, WriterPosition } from './cluster.ts';
import type { PartitionDispatch } from './consume.ts';
import type { PartitionTimers, TimerFigures } from './partition-timers.ts';
import type { ReplyQuestion, ReplySink } from './replies.ts';
import type { FoundGroups, GroupPage } from './sleep.ts';
import type { SleepDamage } from './sleep-damage.ts';
import type { PartitionAdministration, SubscriptionId } from './subscription.ts';
import type { AppliedLoad } from './traffic.ts';

/** A partition's replica on this node. */
export interface Partition {
  readonly shard: Shard;
  readonly topic: TopicId;
  readonly partition: number;
  readonly dispatch: PartitionDispatch;
  readonly administration: PartitionAdministration;
  /** Never rejects; answers by `deadline` (monotonic milliseconds). */
  append(batch: AppendBatch, deadline: number): Promise<AppendAnswer>;
  /**
   * Like {@link append}, for new groups whose route is proposed but not committed. The batch is
   * committed only if that route is. Null: this replica has done nothing, so wait for the route.
   */
  appendAhead(batch: AppendBatch, routeEpoch: number, deadline: number): Promise<AppendAnswer> | null;
  /**
   * Fences lower epochs with a command in the log. Resolves with the producer's position in each
   * group, in the order asked. Rejects with a RefusalError by `deadline`: PRODUCER_FENCED,
   * STALE_ROUTE, NOT_LEADER, OVERLOADED; NOT_COMMITTED with outcome unknown.
   */
  openWriter(opening: WriterOpening, deadline: number): Promise<readonly WriterPosition[]>;
  /** Bytes of records that this replica appended as the leader, since it was opened. */
  readonly appendedBytes: number;
  readonly appliedLoad: AppliedLoad;
  /** Bytes of this replica's segments. */
  readonly storedBytes: number;
  /** First offset not yet readable here (everything below is committed and applied here). */
  readonly highWatermark: Offset;
  /** First offset still stored. */
  readonly lowWatermark: Offset;
  /** True if this replica knows of unsent emits or timer changes. */
  readonly hasOutbox: boolean;
  /**
   * Resolves with a high watermark that a quorum has confirmed since this call. Refuses if this
   * replica does not lead.
   */
  confirmedHighWatermark(deadline: number): Promise<Offset>;
  /**
   * Reads records from `offset` on: about `bytesMax` bytes of body, but at least one record. The
   * result is empty when `offset` is the high watermark. With `group`, it has only the runs of that
   * group; with `routeEpoch`, only those in this epoch of its route. Refuses with
   * OFFSET_OUT_OF_RANGE below the low or above the high watermark. The work is bounded, so the
   * result for a group may have only a `nextOffset` to go on from.
   */
  read(offset: Offset, bytesMax: number, group: string | null, routeEpoch?: number): Promise<RecordRange>;
  /** Like {@link read} for all groups. It also names those that have moved here. */
  readWithArrivals(offset: Offset, bytesMax: number): Promise<RangeWithArrivals>;
  /**
   * Continues a search in a stay, with a bounded amount of work. Null: the partition has no record
   * of the stay, or can't read an entry that the search needs.
   */
  search(group: string, routeEpoch: number, search: SequenceSearch): Promise<SequenceSearch | null>;
  /** Says where a group was before its route led here, in this epoch, and whether it has left. */
  stay(group: string, routeEpoch: number): Promise<StayStatus>;
  /**
   * The positions of the names that {@link findGroups} might find now. It reads nothing. Null: this
   * replica has not applied the index `applied`. The list of names must not change afterwards.
   */
  screenGroups(names: readonly Uint8Array[], applied: number): readonly number[] | null;
  /**
   * Finds those of these groups that the partition has, in memory or asleep. Refuses if this
   * replica has neither applied the index `applied` nor leads, or while it builds its index.
   */
  findGroups(names: readonly Uint8Array[], applied: number): Promise<FoundGroups>;
  /** A page of the groups with a prefix. The first is `from` 0. Refuses like {@link findGroups}. */
  listGroups(from: number, prefix: string, applied: number): Promise<GroupPage>;
  /** The partition's groups that have no route. */
  sleepingCount(): number;
  /** The sleep commands that this replica has found damaged on all replicas; null: none. */
  sleepDamage(): SleepDamage | null;
  /**
   * Resolves when the high watermark passes `offset`, or groups leave, or the partition closes, or
   * `signal` aborts.
   */
  waitFor(offset: Offset, signal: AbortSignal): Promise<void>;
  /**
   * Gives the groups that changed after a log index. Without one, it waits. The wait ends early if
   * the leader changes. Refuses with NOT_LEADER if the partition is closed.
   */
  changes(question: ChangesQuestion): Promise<Changes>;
  /**
   * Waits for the replies to messages, and wakes no group. `sink` can be called before it returns.
   * The returned function ends the wait.
   */
  awaitReplies(question: ReplyQuestion, sink: ReplySink): () => void;
  /** The replies that this replica keeps, and the memory that it needs for them. */
  readonly replies: { readonly count: number; readonly memoryBytes: number };
  /** The last append to a group, as applied here; null if the group is not in memory. */
  group(name: string): GroupStatus | null;
  /** Groups that have a record here, without those that moved away. */
  groupCount(): number;
  /**
   * Counts what retention would remove now after a change, and changes nothing. Refuses if this
   * replica does not lead. While the node lacks a subscription's definition, the count for a
   * deletion can be too high, and all other previews are refused with NOT_READY.
   */
  previewRetention(change: RetentionChange): Promise<RetentionPreview>;
  readonly timers: PartitionTimers;
  timerFigures(): TimerFigures;
  /** The ids of sends that this replica remembers, and the memory that they take. */
  idFigures(): { readonly count: number; readonly bytes: number };
  idHolders(): readonly IdHolder[];
}

/** A subscription whose outstanding steps keep ids beyond their window. Figures are estimates. */
export interface IdHolder {
  readonly subscription: SubscriptionId;
  readonly count: number;
  /** Their part of the limit of the partition, or of one group if that part is higher. */
  readonly ratio: number;
}

/** The topic's limits after a change; 0: none. */
export interface RetentionChange {
  readonly retentionMs: number;
  readonly retentionBytes: number;
  /** A subscription that gets an expiry, or is deleted; 0: none. */
  readonly subscription: number;
  /** The expiry that it gets. Missing or 0: the topic's retention. */
  readonly expireAfterMs?: number | undefined;
  /** That subscription is deleted. */
  readonly deleted: boolean;
}

/** The messages that retention would remove, and how many of them are not settled. */
export interface RetentionPreview {
  readonly messages: number;
  readonly unsettled: readonly { readonly subscription: SubscriptionId; readonly messages: number }[];
  /** Those for which the partition would refuse producers. A node of 0.2.0 leaves it out. */
  readonly fullBacklogs?: readonly SubscriptionId[];
}

/** A group's time in one partition, from one move to the next. */
export interface GroupStay {
  readonly partition: number;
  readonly routeEpoch: number;
}

/** A stay that its group has left, and that had messages. */
export interface EarlierStay extends GroupStay {
  readonly lastSequence: number;
}

/** The first run that a range has of a group which has moved to this partition. */
export interface ArrivedGroup {
  readonly offset: number;
  readonly group: string;
  /** The group's number in this partition. With `routeEpoch`, it identifies the stay. */
  readonly number: number;
  readonly routeEpoch: number;
  /** The oldest first. */
  readonly earlier: readonly EarlierStay[];
}

export interface RangeWithArrivals {
  readonly range: RecordRange;
  /** In the order of their offsets. */
  readonly arrivals: readonly ArrivedGroup[];
}

/** What a replica knows of a group's stay in its partition. */
export interface StayStatus {
  /** True if the group has moved away or ended: nothing is added to this stay. */
  readonly isOver: boolean;
  /** The stays before this one, the oldest first. A stay without messages may be missing. */
  readonly earlier: readonly GroupStay[];
  /** Missing if the partition has no record of the stay. */
  readonly lastSequence?: number;
}

/** How far the search for a sequence in a stay has come. Any replica can continue it. */
export interface SequenceSearch {
  readonly sequence: number;
  /** Unless it is `open`, the read begins at `low`. `none`: no wanted message is stored. */
  readonly outcome: 'open' | 'found' | 'none';
  /** The stay's stored messages below this offset have a lower sequence. */
  readonly low: number;
  /**
   * Those from this offset on have `sequence` or a higher one. With `none`, it is the offset after
   * the stay's last message, also if that is removed. A leader of 0.2.0 leaves it as asked then.
   */
  readonly high: number;
  /** The last probe began here, and has found no message below `probeNext`. */
  readonly probeFrom: number;
  /** The probe is over if this lies outside of `[low, high)`. */
  readonly probeNext: number;
}

/** A search that knows nothing yet. */
export function newSearch(sequence: number): SequenceSearch {
  const high = Number.MAX_SAFE_INTEGER;
  return { sequence, outcome: 'open', low: 0, high, probeFrom: high, probeNext: high };
}

/** The last append to a group and its route's epoch, as this replica knows them. */
export interface GroupStatus {
  readonly routeEpoch: number;
  readonly lastSequence: number;
  readonly lastOffset: number;
  readonly lastTimestamp: number;
}

/** Records in the order of their offsets, in columns, one row per run. */
export interface RecordRange {
  readonly baseOffset: Offset;
  /**
   * Where to read on: the first offset after this range and after runs that the filter left out.
   */
  readonly nextOffset: Offset;
  readonly runLengths: number[];
  readonly runSequences: number[];
  readonly runRouteEpochs: number[];
  readonly runTimestampsMs: number[];
  readonly runOffsets: number[];
  /** The messages as they are stored, each as protobuf field 15, run after run. */
  readonly body: readonly Uint8Array[];
  /** Only in the read of a stay: its newest deletion when the read ended. */
  readonly deletion?: KnownDeletion | undefined;
}

/** What a replica knows of a deletion. At least one of the numbers is not 0. */
interface KnownDeletion {
  /** The offset after the last deleted record; 0: the partition stores none of them. */
  readonly end: number;
  /** The last deleted sequence; 0: the replica does not remember it. */
  readonly sequence: number;
}

/** The partitions that have a replica on this node. */
export interface LocalPartitions {
  get(shard: ShardId): Partition | undefined;
  all(): Iterable<Partition>;
}
