import { isFuture, timeAgo } from '../../../contracts/node-time.ts';
import { Round } from '../../../runtime/tasks/round.ts';
import type { RecordSource, SegmentView } from '../../read/record-source.ts';
import { encodeRemoveBefore } from '../../state/command.ts';
import type { PartitionSubscriptions } from '../dispatch/partition-subscriptions.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { protectedAge } from '../sleep/idle-groups.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { succeeds } from '../term/refusals.ts';
import { DeletedRuns, type DeletedRunsOptions } from './deleted-runs.ts';
import type { Holds } from './holds.ts';
import { decideRetention, type RetentionCut, sizeLimitOf } from './retention.ts';
import type { StateCarrier } from './state-carrier.ts';

const CATCH_UP_MILLISECONDS = 2_000;

type Shared = 'catchUp' | 'clock' | 'clockTrusted' | 'diskHasRoom' | 'settings' | 'state' | 'term';

/** What retention works with. */
export interface RetentionCheckOptions extends Pick<LeaderContext, Shared> {
  readonly log: DeletedRunsOptions['log'];
  readonly source: Pick<RecordSource, 'segments'>;
  readonly subscriptions: PartitionSubscriptions;
  readonly carrier: StateCarrier;
  readonly holds: Holds;
  readonly administration: { unlessGoingBack(remove: () => Promise<unknown>): Promise<void> };
}

/** Applies the topic's retention, as far as no subscription holds it back. */
export class RetentionCheck {
  readonly #options: RetentionCheckOptions;
  readonly #round: Round;

  constructor(options: RetentionCheckOptions) {
    this.#options = options;
    this.#round = new Round(options.term, () => this.#check());
  }

  /** Proposes to remove what retention no longer keeps. If Raft refuses, a later run does. */
  run(): Promise<void> {
    return this.#round.runIfIdle();
  }

  async #check(): Promise<void> {
    const { catchUp, clock, diskHasRoom, holds, state, subscriptions } = this.#options;
    // A full disk needs whole segments, and can't wait for exact ages or counts.
    const searches = diskHasRoom();
    if (searches) await holds.ages.search(holds.periods());
    subscriptions.dropDeleted();
    // Retention and the end of groups go by the stored floor.
    for (const { progress } of this.#dispatchers()) progress.reviewFloor();
    await holds.search();
    if (!this.#isDue()) return;
    const deleted = searches && !state.deleted.isEmpty ? await this.#findDeleted() : null;
    // A node that may have missed a longer retention or expiry removes nothing by age.
    const isCurrent = await succeeds(catchUp(clock.now() + CATCH_UP_MILLISECONDS));
    await this.#apply(isCurrent, deleted);
  }

  #isDue(): boolean {
    const { clockTrusted, settings } = this.#options;
    const { retentionBytes, retentionMs } = settings();
    return (retentionMs > 0 || retentionBytes > 0) && this.#removes(this.#cut(clockTrusted()));
  }

  #findDeleted(): Promise<DeletedRuns> {
    const { clockTrusted, state } = this.#options;
    const { lowWatermark } = this.#cut(clockTrusted());
    const from = Math.min(...this.#dispatchers().map(({ window }) => window.end));
    return DeletedRuns.find(this.#options, from, Math.max(lowWatermark, state.lowWatermark));
  }

  /** Decides and proposes in one step, so that no group is rewound in between. */
  async #apply(isCurrent: boolean, deleted: DeletedRuns | null): Promise<void> {
    const { carrier, clock, clockTrusted, administration, term, source } = this.#options;
    const timestamp = clock.wallTime();
    const due = this.#cut(isCurrent && clockTrusted(), deleted?.end);
    const cut = { ...due, firstIndex: carrier.firstKept(source.segments(), due.firstIndex) };
    if (cut.firstIndex < due.firstIndex) carrier.carry(source.segments(), due.firstIndex);
    if (!this.#removes(cut)) return;
    const deletedAtEnd = deleted?.countBefore(cut.lowWatermark) ?? 0;
    const command = encodeRemoveBefore({ timestamp, ...cut, deletedAtEnd });
    const removed = (): void => {
      if (deleted !== null) for (const dispatcher of this.#dispatchers()) deleted.settleIn(dispatcher);
    };
    await administration.unlessGoingBack(() => succeeds(term.commit(command, removed)));
  }

  /** The records from `end` on stay. Without `byAge`, no record is too old or has expired. */
  #cut(byAge: boolean, end: number = Number.POSITIVE_INFINITY): RetentionCut {
    const { holds, settings, state } = this.#options;
    const { retentionBytes, retentionMs } = settings();
    const segments = holds.ages.segments(retentionMs);
    const limits = { retentionMs, retentionBytes: sizeLimitOf(retentionBytes, state) };
    const wallTime = byAge ? holds.ages.time(retentionMs) : null;
    const needed = Math.min(this.#youngFrom(segments), end);
    const due = decideRetention(segments, limits, wallTime, needed);
    // The holds may need a visit of many rows.
    if (!this.#removes(due)) return due;
    return decideRetention(segments, limits, wallTime, Math.min(needed, holds.neededFrom(byAge)));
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

  #dispatchers(): SubscriptionDispatcher[] {
    const { state, subscriptions } = this.#options;
    return [...state.subscriptions.all()].flatMap(({ id }) => subscriptions.dispatcher(id) ?? []);
  }
}
