import { isFuture, timeAgo } from '../../../contracts/node-time.ts';
import type { RetentionChange, RetentionPreview } from '../../../contracts/partition.ts';
import type { KeptMessages } from '../../../contracts/repair.ts';
import type { SubscriptionDefinitions } from '../../../contracts/subscription.ts';
import { Round } from '../../../runtime/tasks/round.ts';
import type { RecordSource, SegmentView } from '../../read/record-source.ts';
import { encodeRemoveBefore } from '../../state/command.ts';
import type { SubscriptionProgress } from '../../state/subscription-progress.ts';
import { FLAG_BEHIND } from '../../state/subscription-rows.ts';
import type { SubscriptionsState } from '../../state/subscription-state.ts';
import type { PartitionSubscriptions } from '../dispatch/partition-subscriptions.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { positionPreview } from '../operator/position-preview.ts';
import { protectedAge } from '../sleep/idle-groups.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { succeeds } from '../term/refusals.ts';
import { DeletedRuns, type DeletedRunsOptions } from './deleted-runs.ts';
import { OlderRecords } from './older-records.ts';
import {
  decideRetention,
  keptMessages,
  type RetentionCut,
  type RetentionLimits,
  yieldToDisk,
} from './retention.ts';
import type { StateCarrier } from './state-carrier.ts';
import { WaitingGroups, type WaitingGroupsOptions } from './waiting-groups.ts';

/** After an operator's action, consumers have one retention period, and at least this long. */
const GRACE_MILLISECONDS_MIN = 60_000;
const CATCH_UP_MILLISECONDS = 2_000;
/** Waiting messages yield to disks that have been full for this long, not to a short peak. */
const FULL_MILLISECONDS_MIN = 5_000;

type Shared = 'acrossTerms' | 'catchUp' | 'clock' | 'clockTrusted' | 'majorityHasRoom' | 'settings' | 'term';

/** What retention works with. */
export interface RetentionCheckOptions extends Pick<LeaderContext, Shared>, WaitingGroupsOptions {
  readonly log: DeletedRunsOptions['log'];
  readonly source: Pick<RecordSource, 'offsetAtTime' | 'segments'>;
  readonly subscriptions: PartitionSubscriptions;
  readonly carrier: StateCarrier;
  /** `goesBack` is true while a rewind or a new start is pending. It needs older records. */
  readonly administration: { readonly goesBack: boolean };
}

interface CutOptions {
  /** The change that a preview asks about. */
  readonly change?: RetentionChange;
  /** The subscriptions whose `retainUnread` does not count. */
  readonly except?: readonly number[];
  /** The records from this offset on stay. */
  readonly end?: number | undefined;
  /** A preview makes a search of its own. */
  readonly older?: OlderRecords;
}

/** Applies the topic's retention and says what other limits would do. */
export class RetentionCheck {
  readonly #options: RetentionCheckOptions;
  readonly #waiting = new WeakMap<SubscriptionDispatcher, WaitingGroups>();
  readonly #kept = new Map<number, KeptMessages>();
  readonly #older: OlderRecords;
  readonly #round: Round;
  /** Monotonic milliseconds since which each check has found the disk full. */
  #fullSince = Number.POSITIVE_INFINITY;

  constructor(options: RetentionCheckOptions) {
    this.#options = options;
    this.#round = new Round(options.term, () => this.#check());
    this.#older = new OlderRecords(options.source);
  }

  /** What the last run kept for a subscription that waits for an operator. */
  keptFor(subscription: number): KeptMessages | undefined {
    return this.#kept.get(subscription);
  }

  /** Proposes to remove what retention no longer keeps. If Raft refuses, a later run does. */
  run(): Promise<void> {
    const { clock, majorityHasRoom } = this.#options;
    const isFull = !majorityHasRoom();
    this.#fullSince = isFull ? Math.min(this.#fullSince, clock.now()) : Number.POSITIVE_INFINITY;
    return this.#round.runIfIdle();
  }

  async #check(): Promise<void> {
    const { catchUp, clock, settings, state, subscriptions } = this.#options;
    const isFull = Number.isFinite(this.#fullSince);
    const { retentionMs } = settings();
    const keptSince = this.#ageTime() - retentionMs;
    // A full disk needs whole segments, and can't wait for a read.
    if (!isFull && this.#older.needsSearch(keptSince, retentionMs))
      await succeeds(this.#older.search(keptSince));
    subscriptions.dropDeleted();
    // Retention and the end of groups go by the stored floor.
    for (const { progress } of this.#staying()) progress.reviewFloor();
    // The warning before a size limit needs the waiting messages before anything is due.
    if (settings().retentionBytes === 0 && !this.#isDue([])) {
      this.#kept.clear();
      return;
    }
    const waiting = await this.#refresh();
    const isDue = this.#isDue(waiting.values());
    // A full disk can't wait for the search.
    const searches = isDue && !isFull && !state.deleted.isEmpty;
    const deleted = searches ? await this.#findDeleted(waiting.values()) : null;
    // A node that may have missed a pause or a longer retention removes nothing by age.
    const isCurrent = isDue && (await succeeds(catchUp(clock.now() + CATCH_UP_MILLISECONDS)));
    this.#noteKept(waiting);
    if (isDue) await this.#apply(isCurrent, deleted);
  }

  /** See Partition.previewRetention. */
  async preview(change: RetentionChange): Promise<RetentionPreview> {
    const { clock, settings, state, term } = this.#options;
    const { retentionMs, retentionBytes, subscription } = change;
    await term.confirm();
    // Answer a deletion's preview anyway: after a refusal, `subscription delete` would not ask
    // for confirmation.
    if (!change.deleted) this.#requireDefinitions();
    const keepsLimits =
      retentionMs === settings().retentionMs && retentionBytes === settings().retentionBytes;
    // Without a change, the preview counts what retention removes anyway. `subscription delete`
    // asks only if the deletion removes more, so this count must not be too high.
    const bound = keepsLimits && subscription === 0 ? 'lower' : 'upper';
    const older = await this.#older.forPreview(clock.wallTime() - retentionMs, retentionMs, bound);
    const waiting = await Promise.all(
      this.#staying(change).map((one) => WaitingGroups.preview(this.#options, one)),
    );
    // Assume the worst of a subscription without a definition: it does not hold back retention,
    // and it has settled nothing after its oldest unsettled message.
    const unknown = change.deleted ? this.#withoutDefinition().filter(({ id }) => id !== subscription) : [];
    const except = [subscription, ...unknown.map(({ id }) => id)];
    const { lowWatermark } = this.#cut(change, clock.wallTime(), waiting, { change, except, older });
    const messages = Math.max(0, lowWatermark - state.lowWatermark);
    const unsettled = unknown.map((progress) => ({
      subscription: progress.id,
      messages: Math.min(messages, Math.max(0, lowWatermark - oldestUnsettledOfAll(progress))),
    }));
    for (const dispatcher of this.#staying(change)) {
      const { skippedMessages } = await positionPreview(dispatcher, lowWatermark);
      unsettled.push({ subscription: dispatcher.applied.id, messages: skippedMessages });
    }
    // Another leader may have settled or stored messages meanwhile.
    await term.confirm();
    return { messages, unsettled };
  }

  /** True if retention would remove something although messages wait from these offsets on. */
  #isDue(waiting: Iterable<number>): boolean {
    const limits = this.#options.settings();
    if (limits.retentionMs === 0 && limits.retentionBytes === 0) return false;
    return this.#removes(this.#cut(limits, this.#ageTime(), waiting));
  }

  #findDeleted(waiting: Iterable<number>): Promise<DeletedRuns> {
    const { clockTrusted, settings, state } = this.#options;
    const { lowWatermark } = this.#cut(settings(), clockTrusted() ? this.#ageTime() : null, waiting);
    const from = Math.min(...this.#staying().map(({ window }) => window.end));
    return DeletedRuns.find(this.#options, from, Math.max(lowWatermark, state.lowWatermark));
  }

  #noteKept(waiting: ReadonlyMap<number, number>): void {
    const { definitions, settings, state } = this.#options;
    const segments = this.#older.segments();
    const needed = neededFrom(definitions, state.subscriptions);
    this.#kept.clear();
    for (const [id, from] of waiting) {
      if (from < needed) this.#kept.set(id, keptMessages(segments, settings(), this.#ageTime(), from));
    }
  }

  /** Decides and proposes in one step, so that no group is parked or paused in between. */
  async #apply(isCurrent: boolean, deleted: DeletedRuns | null): Promise<void> {
    const { carrier, clock, clockTrusted, administration, settings, term, source } = this.#options;
    const timestamp = clock.wallTime();
    const limits = settings();
    const since = this.#graceStart(limits);
    const waiting = this.#staying().map((one) => this.#waitingOf(one).firstOffset(since));
    const wallTime = isCurrent && clockTrusted() ? this.#ageTime() : null;
    const due = this.#cut(limits, wallTime, waiting, { end: deleted?.end });
    const cut = { ...due, firstIndex: carrier.firstKept(source.segments(), due.firstIndex) };
    if (cut.firstIndex < due.firstIndex) carrier.carry(source.segments(), due.firstIndex);
    if (administration.goesBack || !this.#removes(cut)) return;
    const deletedAtEnd = deleted?.countBefore(cut.lowWatermark) ?? 0;
    const command = encodeRemoveBefore({ timestamp, ...cut, deletedAtEnd });
    const removed = (): void => {
      if (deleted !== null) for (const dispatcher of this.#staying()) deleted.settleIn(dispatcher);
    };
    await succeeds(term.commit(command, removed));
  }

  #cut(
    limits: RetentionLimits,
    wallTime: number | null,
    waitingFrom: Iterable<number>,
    { change, except, end = Number.POSITIVE_INFINITY, older = this.#older }: CutOptions = {},
  ): RetentionCut {
    const { acrossTerms, clock, definitions, state } = this.#options;
    const segments = acrossTerms.futureStamps.retention.correct(
      older.segments(),
      limits.retentionMs,
      change !== undefined,
    );
    let waiting = Math.min(...waitingFrom);
    if (clock.now() - this.#fullSince >= FULL_MILLISECONDS_MIN)
      waiting = yieldToDisk(segments, limits, wallTime, waiting);
    const needed = neededFrom(definitions, state.subscriptions, except);
    // A preview must also count the messages that go a few minutes later.
    const young = change === undefined ? this.#youngFrom(segments) : Number.POSITIVE_INFINITY;
    // Otherwise the copies of live states would push out messages that have just arrived.
    const liveBytes = state.steps.stateBytes + state.replies.bytes + state.sleep.lasting.sums.copyBytes;
    const retentionBytes = limits.retentionBytes && limits.retentionBytes + liveBytes;
    return decideRetention(
      segments,
      { ...limits, retentionBytes },
      wallTime,
      Math.min(needed, young, end),
      waiting,
    );
  }

  /**
   * If retention was shortened just after young groups went to sleep, their messages must stay for
   * their `protectedAge`. Returns the first offset that may be theirs, or infinity.
   */
  #youngFrom(segments: readonly SegmentView[]): number {
    const { clock, settings, state } = this.#options;
    const { count, newestTimestamp } = state.sleep;
    const age = protectedAge(settings());
    if (count === 0 || age === 0 || isFuture(clock, newestTimestamp)) return Number.POSITIVE_INFINITY;
    const since = timeAgo(clock, age);
    if (newestTimestamp < since) return Number.POSITIVE_INFINITY;
    const nowWithoutJumps = since + age;
    return decideRetention(segments, { retentionMs: age, retentionBytes: 0 }, nowWithoutJumps).lowWatermark;
  }

  #removes({ lowWatermark, firstIndex }: RetentionCut): boolean {
    const { state } = this.#options;
    return lowWatermark > state.lowWatermark || firstIndex > state.firstIndex;
  }

  /** Refuses while this node lacks a definition, because a preview would count too few messages. */
  #requireDefinitions(): void {
    const { definitions, state, subscriptions } = this.#options;
    for (const { id } of state.subscriptions.all()) {
      if (!definitions.wasDeleted(id)) subscriptions.requireDispatcher(id);
    }
  }

  /** The partition's subscriptions whose definition has not reached this node. */
  #withoutDefinition(): SubscriptionProgress[] {
    const { definitions, state, subscriptions } = this.#options;
    return [...state.subscriptions.all()].filter(
      ({ id }) => !subscriptions.isDefined(id) && !definitions.wasDeleted(id),
    );
  }

  /** The dispatchers of all subscriptions, except one that `change` deletes. */
  #staying(change?: RetentionChange): SubscriptionDispatcher[] {
    const deleted = change?.deleted === true ? change.subscription : 0;
    const { state, subscriptions } = this.#options;
    return [...state.subscriptions.all()].flatMap(({ id }) =>
      id === deleted ? [] : (subscriptions.dispatcher(id) ?? []),
    );
  }

  #waitingOf(dispatcher: SubscriptionDispatcher): WaitingGroups {
    const waiting = this.#waiting.get(dispatcher) ?? new WaitingGroups(this.#options, dispatcher);
    this.#waiting.set(dispatcher, waiting);
    return waiting;
  }

  /** The present, less the jumps of the clock within the topic's retention. */
  #ageTime(): number {
    const { retentionMs } = this.#options.settings();
    return timeAgo(this.#options.clock, retentionMs) + retentionMs;
  }

  #graceStart({ retentionMs }: RetentionLimits): number {
    return timeAgo(this.#options.clock, Math.max(retentionMs, GRACE_MILLISECONDS_MIN));
  }

  /** The first waiting offset of each subscription, by its id. */
  async #refresh(): Promise<Map<number, number>> {
    const since = this.#graceStart(this.#options.settings());
    const firsts = this.#staying().map(async (one) => {
      const { offset } = await this.#waitingOf(one).refresh(since);
      return [one.applied.id, offset] as const;
    });
    return new Map(await Promise.all(firsts));
  }
}

/**
 * Returns the first offset that a subscription with `retainUnread` has not settled, as far as its
 * progress is replicated. Infinity: there is none. If this node does not know the definition of a
 * subscription yet, it assumes `retainUnread`. The subscriptions in `except` don't count.
 */
export function neededFrom(
  definitions: SubscriptionDefinitions,
  state: SubscriptionsState,
  except: readonly number[] = [],
): number {
  let needed = Number.POSITIVE_INFINITY;
  for (const progress of state.all()) {
    const { id } = progress;
    const retains = definitions.subscriptionById(id)?.retainUnread ?? !definitions.wasDeleted(id);
    if (retains && !except.includes(id)) needed = Math.min(needed, oldestUnsettledOfAll(progress));
  }
  return needed;
}

/** The floor, or where the group that is furthest behind goes on. */
function oldestUnsettledOfAll({ floor, rows }: SubscriptionProgress): number {
  let first = floor;
  for (let row = 0; row < rows.count; row++) {
    if ((rows.flags(row) & FLAG_BEHIND) !== 0) first = Math.min(first, rows.next(row));
  }
  return first;
}
