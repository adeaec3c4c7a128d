import type { BacklogState } from '../../../contracts/backlog-survey.ts';
import type { KeptMessages } from '../../../contracts/repair.ts';
import { expiryOf, SQS_SUBSCRIPTION } from '../../../contracts/subscription.ts';
import { Round } from '../../../runtime/tasks/round.ts';
import type { LogReader } from '../../read/log-reader.ts';
import type { GroupKey } from '../../state/group-key.ts';
import type { SubscriptionProgress } from '../../state/subscription-progress.ts';
import {
  FLAG_DEAD_LETTERING,
  FLAG_PARKED,
  FLAG_PAUSED,
  FLAG_POSTPONED,
} from '../../state/subscription-rows.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { FirstUnsettled, type Unsettled } from './first-unsettled.ts';
import { RecordAges, type RecordAgesOptions } from './record-ages.ts';
import { heldBytes, sizeLimitOf } from './retention.ts';

type Shared = 'clockTrusted' | 'definitions' | 'hasExpiryLevel' | 'isSpaceLow' | 'state' | 'term';

export interface HoldsOptions extends Pick<LeaderContext, Shared>, RecordAgesOptions {
  readonly log: LogReader;
}

/** The first message for which retention waits because of one subscription. */
export interface Hold extends Unsettled, Pick<KeptMessages, 'overdue' | 'sizeRatio'> {
  readonly progress: SubscriptionProgress;
  /** The limit for which the partition refuses producers because of this message. */
  readonly refusesFor: 'size' | 'space' | null;
}

/**
 * Knows where each subscription holds retention back: at its first unsettled message that it has
 * not given up. What is not known yet counts as unsettled.
 */
export class Holds {
  readonly ages: RecordAges;
  readonly #options: HoldsOptions;
  readonly #firsts = new WeakMap<SubscriptionProgress, FirstUnsettled>();
  readonly #round: Round;
  #kept = new Map<number, KeptMessages>();
  #searched = new Set<number>();

  constructor(options: HoldsOptions) {
    this.#options = options;
    this.ages = new RecordAges(options);
    this.#round = new Round(options.term, () => this.#search());
  }

  /** What the last search has found for a subscription. */
  keptFor(subscription: number): KeptMessages | undefined {
    return this.#kept.get(subscription);
  }

  /** False if {@link keptFor} says nothing: no search with exact ages has covered it yet. */
  knows(subscription: number): boolean {
    return this.#searched.has(subscription);
  }

  /** Retention must keep the records from this offset on. Only with `byAge` does anything expire. */
  neededFrom(byAge: boolean): number {
    const firsts = waitedFor(this.#options).map((one) => this.#firstOf(one).from(this.#startOf(one, byAge)));
    return Math.min(...firsts.map((first) => first?.offset ?? Number.POSITIVE_INFINITY));
  }

  /**
   * The holds, the largest or else the oldest first; none while no limit is near. It reads nothing.
   * `addedBytes` are on their way into the log.
   */
  list(addedBytes = 0): Hold[] {
    const { clockTrusted, hasExpiryLevel, isSpaceLow, settings, source, state } = this.#options;
    const { retentionBytes, retentionMs } = settings();
    const byAge = clockTrusted();
    const tooOld = byAge ? this.ages.endOfOlder(retentionMs) : 0;
    if (retentionBytes === 0 && tooOld <= state.lowWatermark) return [];
    const limit = sizeLimitOf(retentionBytes, state);
    const segments = source.segments();
    const holds = waitedFor(this.#options).flatMap((progress): Hold | [] => {
      const first = this.#firstOf(progress).from(this.#startOf(progress, byAge));
      if (first === null) return [];
      const overdue = Math.max(0, tooOld - first.offset);
      const sizeRatio = limit && (heldBytes(segments, progress, first.offset) + addedBytes) / limit;
      const hold = { ...first, progress, overdue, sizeRatio };
      if (sizeRatio >= 1 && hasExpiryLevel()) return { ...hold, refusesFor: 'size' };
      return { ...hold, refusesFor: (sizeRatio >= 1 || overdue > 0) && isSpaceLow() ? 'space' : null };
    });
    return holds.sort((a, b) => b.sizeRatio - a.sizeRatio || a.offset - b.offset);
  }

  /**
   * Where the history of a new generation ends, which does not count for the size limit. It ends at
   * the backlog that the subscription has already, or else at the end of the log.
   */
  historyEndAfter(before: SubscriptionProgress | undefined): number {
    const first = before && this.#firstOf(before).from(this.#startOf(before, this.#options.clockTrusted()));
    return Math.max(first?.offset ?? this.#options.state.nextOffset, before?.historyEnd ?? 0);
  }

  /** The topic's retention and the expiry of each subscription. */
  periods(): number[] {
    const { retentionMs } = this.#options.settings();
    return [
      retentionMs,
      ...waitedFor(this.#options).map(({ id }) => expiryIn(this.#options, id, retentionMs)),
    ];
  }

  /** Reads the log to make the holds exact, and notes them for {@link keptFor}. */
  search(): Promise<void> {
    this.#round.request();
    return this.#options.term.wait(this.#round.finished);
  }

  /** Begins a {@link search}, unless one is running. */
  searchIfIdle(): void {
    void this.#round.runIfIdle();
  }

  async #search(): Promise<void> {
    const { clockTrusted, isSpaceLow, settings } = this.#options;
    // A new leader searches before its first check of retention.
    if (!this.ages.isExact(settings().retentionMs) && !isSpaceLow()) await this.ages.search(this.periods());
    for (const { progress } of this.list().filter(isNearLimit))
      await this.#firstOf(progress).search(this.#startOf(progress, clockTrusted()));
    this.#kept = new Map();
    const isExact = clockTrusted() && this.ages.isExact(settings().retentionMs);
    this.#searched = new Set(isExact ? waitedFor(this.#options).map(({ id }) => id) : []);
    for (const { group, overdue, progress, refusesFor, sizeRatio } of this.list().filter(isNearLimit))
      this.#kept.set(progress.id, {
        overdue,
        sizeRatio,
        group: group?.name,
        state: group && stateOf(progress, group.key),
        refuses: refusesFor !== null,
      });
  }

  /** The subscription has given up the messages below this offset. */
  #startOf({ id }: SubscriptionProgress, byAge: boolean): number {
    return byAge
      ? this.ages.endOfOlder(expiryIn(this.#options, id, this.#options.settings().retentionMs))
      : 0;
  }

  #firstOf(progress: SubscriptionProgress): FirstUnsettled {
    const first = this.#firsts.get(progress) ?? new FirstUnsettled(this.#options.log, progress);
    this.#firsts.set(progress, first);
    return first;
  }
}

/** The partition's subscriptions, without the deleted ones whose progress is still here. */
export function waitedFor({
  definitions,
  state,
}: Pick<LeaderContext, 'definitions' | 'state'>): SubscriptionProgress[] {
  return [...state.subscriptions.all()].filter(({ id }) => !definitions.wasDeleted(id));
}

/**
 * The age at which retention stops waiting for a subscription. It waits for ever while this node
 * lacks the definition. It does so below the feature level too, because there a stored
 * `retainUnread: false` can't be told from the default of 0.2.0.
 */
export function expiryIn(
  { definitions, hasExpiryLevel }: Pick<LeaderContext, 'definitions' | 'hasExpiryLevel'>,
  id: SubscriptionProgress['id'],
  retentionMs: number,
): number {
  const view = definitions.subscriptionById(id);
  const mayExpire = view !== undefined && (hasExpiryLevel() || view.name === SQS_SUBSCRIPTION);
  return mayExpire ? expiryOf(view, retentionMs) : Number.POSITIVE_INFINITY;
}

/** The state that a group's row tells. */
function stateOf({ rows }: SubscriptionProgress, key: GroupKey): BacklogState {
  const flags = rows.flagsOf(key);
  if ((flags & FLAG_PARKED) !== 0) return 'parked';
  if ((flags & FLAG_PAUSED) !== 0) return 'paused';
  if ((flags & FLAG_DEAD_LETTERING) !== 0) return 'blocked';
  if (rows.isRetryingKey(key)) return 'retrying';
  return (flags & FLAG_POSTPONED) !== 0 ? 'postponed' : 'ready';
}

const isNearLimit = ({ overdue, sizeRatio }: Hold): boolean => overdue > 0 || sizeRatio > 0;
