import { RefusalError } from '@seriatim/protocol';
import { FirstItems } from '../../../runtime/first-items.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import { type GroupKey, keyOfGroup } from '../../state/group-key.ts';
import { letsContinue } from '../../state/subscription-progress.ts';
import { FLAG_BEHIND, FLAGS_WAITING, type SubscriptionRows } from '../../state/subscription-rows.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { askEarlierStays, isPassed } from '../moves/ask-partitions.ts';
import { hasContinued, hasRetriedLong, isSettled } from '../moves/remainders.ts';
import type { GroupRef } from '../term/group-ref.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { orElse } from '../term/refusals.ts';

/** Heads that a preview reads before it gives up. */
const PREVIEW_HEADS_MAX = 1_000;

/** What the search needs of its partition. */
export type WaitingGroupsOptions = Pick<
  LeaderContext,
  'clock' | 'definitions' | 'movesOf' | 'settings' | 'state'
>;
type Subscription = Pick<SubscriptionDispatcher, 'applied' | 'log' | 'progress' | 'settings'>;

/** A group whose unsettled messages lie at `from` or later. */
interface Waiting {
  readonly key: GroupKey;
  readonly from: number;
}

/** The first offset to keep; Infinity: none. Unless it is exact, the true one may be higher. */
export interface FirstWaiting {
  readonly offset: number;
  readonly isExact: boolean;
}

/**
 * Finds the messages of one subscription that retention by age must keep, because they wait:
 * - those of a group that is parked or paused, or whose head is on its way to the dead-letter topic
 * - those of a retrying group, also during its attempts
 * - those of a postponed group, also for a time after its delay
 * - those of a group that moved here and waits for such a part in an earlier partition
 * - all unsettled ones while the subscription is paused, and for a time after an operator let the
 *   subscription or a group continue, after a late dead letter was stored, or after long retries
 *   of a group that has further messages
 *
 * A group with a stuck send needs no search, because steps retain all unsettled messages.
 *
 * A new leader gives the same answer, but an image holds no time after a late letter or a delay.
 * {@link refresh} only narrows it: what is not known yet counts as waiting.
 */
export class WaitingGroups {
  readonly #options: Omit<WaitingGroupsOptions, 'settings'> & Subscription;
  readonly #topicSettings: WaitingGroupsOptions['settings'];
  /** Offsets of heads by key. A row has only the end of what is settled, which may be older. */
  #heads = new Map<GroupKey, { readonly from: number; readonly offset: number }>();
  /** Moved groups that no earlier partition holds up for an operator. */
  #free = new Map<GroupKey | null, GroupRef>();
  /** The last action that let the whole subscription continue. */
  #whole = { stamp: Number.NEGATIVE_INFINITY, continuedAt: Number.NEGATIVE_INFINITY };

  constructor(options: WaitingGroupsOptions, { applied, log, progress, settings }: Subscription) {
    this.#options = { ...options, applied, log, progress, settings };
    this.#topicSettings = options.settings;
  }

  /**
   * What {@link firstOffset} comes to when the periods after operators' actions are over, because
   * these end by themselves. It rejects if it can't find that out now.
   */
  static async preview(options: WaitingGroupsOptions, subscription: Subscription): Promise<number> {
    const waiting = new WaitingGroups(options, subscription);
    // Moved groups may wait only for retries, which must not make a preview fail.
    const headsMax = PREVIEW_HEADS_MAX + [...waiting.#moved()].length;
    const { offset, isExact } = await waiting.refresh(Number.MAX_SAFE_INTEGER, headsMax);
    if (isExact) return offset;
    throw new RefusalError(
      'NOT_READY',
      `a partition does not answer, or more than ${PREVIEW_HEADS_MAX} groups wait for an operator`,
    );
  }

  /**
   * The first offset to keep; Infinity: none. An operator's action counts if it is not older than
   * `since`, milliseconds since 1970.
   */
  firstOffset(since: number): number {
    const keepsAll = this.#keepsAll(since);
    let first = Math.min(this.#floor(keepsAll), this.#firstRetrying());
    for (const group of this.#groups(keepsAll, since))
      first = Math.min(first, this.#head(group) ?? group.from);
    return Math.max(first, this.#options.state.lowWatermark);
  }

  /** Asks the earlier partitions of moved groups, and reads where the oldest heads are. */
  async refresh(since: number, headsMax: number = SIZES.retentionHeads): Promise<FirstWaiting> {
    const { log, state } = this.#options;
    const allAnswered = await this.#askEarlier(since);
    const keepsAll = this.#keepsAll(since);
    const froms = new Map<GroupKey, number>();
    for (const { key, from } of this.#groups(keepsAll, since))
      froms.set(key, Math.min(from, froms.get(key) ?? from));
    const heads = new Map<GroupKey, { readonly from: number; readonly offset: number }>();
    // One more than is read: it says where the groups begin that stay unread.
    const unread = new FirstItems<Waiting>(headsMax + 1, (a, b) => a.from - b.from);
    let first = Math.min(this.#floor(keepsAll), this.#firstRetrying());
    for (const [key, from] of froms) {
      const offset = this.#head({ key, from });
      if (offset === undefined) unread.add({ key, from });
      else heads.set(key, { from, offset });
      first = Math.min(first, offset ?? first);
    }
    this.#heads = heads;
    for (const [read, { key, from }] of unread.take().entries()) {
      if (from >= first) break;
      const end = state.nextOffset;
      const head = read < headsMax ? await log.head(key, from).catch(orElse(undefined)) : undefined;
      if (head === undefined) return { offset: from, isExact: false };
      heads.set(key, { from, offset: head?.offset ?? end });
      first = Math.min(first, head?.offset ?? end);
    }
    return { offset: Math.max(first, state.lowWatermark), isExact: allAnswered };
  }

  #floor(keepsAll: boolean): number {
    const { applied, state } = this.#options;
    return keepsAll && applied.floor < state.nextOffset ? applied.floor : Number.POSITIVE_INFINITY;
  }

  /** The row of a failed group points at its head, so any number of them needs no read. */
  #firstRetrying(): number {
    const { applied, progress } = this.#options;
    let first = Number.POSITIVE_INFINITY;
    for (const rows of [applied.rows, progress.rows]) {
      if (rows.retrying === 0) continue;
      for (let row = 0; row < rows.count; row++) {
        if (rows.next(row) >= first || !rows.isRetrying(row)) continue;
        for (const { from } of this.#ifStored(rows, rows.key(row))) first = Math.min(first, from);
      }
    }
    return first;
  }

  #head({ key, from }: Waiting): number | undefined {
    const head = this.#heads.get(key);
    return head?.from === from ? head.offset : undefined;
  }

  #keepsAll(since: number): boolean {
    const { applied, clock, definitions, settings } = this.#options;
    const actions = definitions.subscriptionActions(applied.id);
    const stamp = actions.findLast(letsContinue)?.time ?? Number.NEGATIVE_INFINITY;
    if (stamp !== this.#whole.stamp) this.#whole = { stamp, continuedAt: stamp };
    if (hasRetriedLong(clock, applied, this.#topicSettings().retentionMs, since)) return true;
    return (
      settings().paused || hasContinued(clock, this.#whole, since) || hasContinued(clock, applied, since)
    );
  }

  /** The other waiting groups that have stored messages. A group may come more than once. */
  *#groups(withBehind: boolean, since: number): Generator<Waiting> {
    const { applied, clock, progress } = this.#options;
    const flags = FLAGS_WAITING | (withBehind ? FLAG_BEHIND : 0);
    // The leader's own rows also have what is proposed. A removal would follow that in the log.
    for (const rows of [applied.rows, progress.rows]) {
      for (let row = 0; row < rows.count; row++) {
        if ((rows.flags(row) & flags) !== 0 && !rows.isRetrying(row))
          yield* this.#ifStored(rows, rows.key(row));
      }
    }
    // A handler has such a group now, and might postpone it again.
    for (const [key, postponement] of applied.rows.postponements.entries()) {
      if (applied.rows.isRetryingKey(key)) continue;
      if (hasContinued(clock, postponement, since)) yield* this.#ifStored(applied.rows, key);
    }
    for (const key of this.#moved()) {
      const isFree = this.#free.get(key)?.key === key;
      if (!isFree) yield* this.#ifStored(applied.rows, key);
    }
  }

  #ifStored(rows: SubscriptionRows, key: GroupKey): readonly Waiting[] {
    const { applied, state } = this.#options;
    const row = rows.find(key);
    const next = row < 0 ? 0 : rows.next(row);
    const isBehind = (rows.flagsOf(key) & FLAG_BEHIND) !== 0;
    const from = Math.max(next, isBehind ? 0 : applied.floor, state.lowWatermark);
    return from <= state.lastOffsetOf(key) ? [{ key, from }] : [];
  }

  /** Keys of the groups that came from another partition, and have unsettled messages here. */
  *#moved(): Generator<GroupKey> {
    const { applied, state } = this.#options;
    for (const group of state.records.moved()) {
      const isStored = state.records.lastOffset(group) >= state.lowWatermark;
      if (isStored && !isSettled(state, applied, group)) yield keyOfGroup(group);
    }
  }

  /** Finds the moved groups that are free. False if a partition did not answer. */
  async #askEarlier(waitedSince: number): Promise<boolean> {
    const { id, generation } = this.#options.applied;
    const moved = await askEarlierStays(this.#options, { id, generation, waitedSince }, [...this.#moved()]);
    const free = moved.filter(({ answers }) => answers.every(isPassed));
    this.#free = new Map(free.map(({ group }) => [group.key, group]));
    return moved.every(({ answers }) => !answers.includes(undefined));
  }
}
