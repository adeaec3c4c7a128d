import type { ByteReader, ByteWriter } from '@seriatim/bytes';
import type { NamedCause } from '../../contracts/causes.ts';
import {
  ENDED,
  type GroupKey,
  type GroupNumber,
  groupOfKey,
  keyOfGroup,
  UNGROUPED_KEY,
} from './group-key.ts';
import { mustHold } from './shard-fault.ts';
import {
  ACTION_NAMES,
  type CommandHead,
  FLAGS_OF_COMMAND,
  POSTPONED_FOLLOWS,
  type Position,
  readStreak,
  type Sessions,
  STREAK_FOLLOWS,
  type Standing,
} from './subscription-command.ts';
import {
  CANCELS_SINCE,
  ENDED_NAMES_SINCE,
  GENERATION_START_SINCE,
  HISTORY_SINCE,
  type KeptAction,
  POSTPONED_TIME_SINCE,
  readSubscription,
  STREAKS_SINCE,
  SubscriptionProgress,
  writeSubscription,
} from './subscription-progress.ts';
import {
  FLAG_BEHIND,
  FLAG_PARKED,
  FLAG_POSTPONED,
  FLAG_REPLACED,
  FLAGS_BLOCKING,
  FLAGS_FAILED,
  type SubscriptionRows,
} from './subscription-rows.ts';

/** What a standing needs to know about the partition's groups. */
interface KnownGroups {
  has(group: GroupNumber): boolean;
  /** Undefined if the group has no name in memory. */
  causeOf(key: GroupKey, reason: string): NamedCause | undefined;
}

/**
 * The replicated progress of a partition's subscriptions: floor, totals, rows, sessions, actions,
 * and the token epoch. It is deterministic, because commands have absolute values. Progress,
 * actions and sessions of another generation, or of an unknown subscription, change nothing.
 */
export class SubscriptionsState {
  #subscriptions = new Map<number, SubscriptionProgress>();
  /** Added to the term. Each reset raises it, so that older leases have a lower token epoch. */
  #epochBase = 0;
  #lastTerm = 0;

  /** Epoch of the next dispatcher's tokens. It rises with each term and each reset. */
  get tokenEpoch(): number {
    return this.#epochBase + this.#lastTerm;
  }

  get hasCountedResets(): boolean {
    return this.#epochBase > 0;
  }

  get(id: number): SubscriptionProgress | undefined {
    return this.#subscriptions.get(id);
  }

  all(): Iterable<SubscriptionProgress> {
    return this.#subscriptions.values();
  }

  /** To be called with each entry's term. */
  noteTerm(term: number): void {
    if (term > this.#lastTerm) this.#lastTerm = term;
  }

  /**
   * Returns a function that is true for each group that must stay, because a subscription has work
   * left with it. With `byPast`, a count of dead letters or a kept action keeps a group too.
   */
  needed(byPast: boolean): (group: GroupNumber) => boolean {
    const subscriptions = [...this.#subscriptions.values()];
    const acted = new Set(
      byPast ? subscriptions.flatMap(({ actions }) => actions.map(({ key }) => key)) : [],
    );
    return (group) => {
      const key = keyOfGroup(group);
      // A scan calls this for millions of groups, so it makes no closure.
      for (const subscription of subscriptions) {
        if (isInUse(subscription, key, byPast)) return true;
      }
      return acted.has(key);
    };
  }

  /** Forgets where groups stood that end or sleep. Their actions stay, with their names. */
  forget(groups: readonly GroupNumber[], nameOf: (key: GroupKey) => string): void {
    for (const subscription of this.#subscriptions.values()) {
      for (const group of groups) subscription.rows.clear(keyOfGroup(group));
      subscription.actions = subscription.actions.map((action) =>
        action.key !== ENDED && groups.includes(groupOfKey(action.key))
          ? { ...action, key: ENDED, ended: nameOf(action.key) }
          : action,
      );
    }
  }

  /** Empties the reasons in a group's actions, except those of its deletions. */
  forgetReasons(keys: readonly GroupKey[], name: string): void {
    for (const subscription of this.#subscriptions.values()) {
      subscription.actions = subscription.actions.map((one) =>
        hasReasonOf(one, keys, name) ? { ...one, why: '' } : one,
      );
    }
  }

  /** True if {@link forgetReasons} would change something. */
  hasReasons(keys: readonly GroupKey[], name: string): boolean {
    return [...this.all()].some(({ actions }) => actions.some((one) => hasReasonOf(one, keys, name)));
  }

  /** True if any subscription has sent dead letters of the group. */
  hasLetters(group: GroupNumber): boolean {
    for (const { rows } of this.all()) if (rows.deadLettersOf(keyOfGroup(group)) > 0) return true;
    return false;
  }

  /** Writes v subscription and v dead letters, for each subscription that has any of the group. */
  writeLetters(group: GroupNumber, writer: ByteWriter): void {
    for (const { id, rows } of this.all()) {
      const letters = rows.deadLettersOf(keyOfGroup(group));
      if (letters > 0) writer.varint(id).varint(letters);
    }
  }

  /** Reads what {@link writeLetters} wrote, up to the reader's end. */
  readLetters(group: GroupNumber, reader: ByteReader): void {
    while (!reader.done) {
      const subscription = this.get(reader.varint());
      const letters = reader.varint();
      subscription?.rows.restoreDeadLetters(keyOfGroup(group), letters);
    }
  }

  /** The lowest image version that can hold the subscriptions; 0: any. */
  get versionMin(): number {
    const all = [...this.all()];
    if (all.some(({ cancels }) => !cancels.isEmpty)) return CANCELS_SINCE;
    if (all.some(({ historyEnd, removedBeforeStart }) => historyEnd > 0 || removedBeforeStart > 0))
      return HISTORY_SINCE;
    if (all.some(({ rows }) => rows.streaks.some(({ postponed }) => postponed > 0)))
      return POSTPONED_TIME_SINCE;
    if (all.some(({ rows }) => rows.streaks.size > 0)) return STREAKS_SINCE;
    return all.some(({ actions }) => actions.some(({ key }) => key === ENDED)) ? ENDED_NAMES_SINCE : 0;
  }

  copy(): SubscriptionsState {
    const copy = new SubscriptionsState();
    for (const [id, subscription] of this.#subscriptions) copy.#subscriptions.set(id, subscription.copy());
    copy.#epochBase = this.#epochBase;
    copy.#lastTerm = this.#lastTerm;
    return copy;
  }

  /** `version`: of the image. */
  *write(writer: ByteWriter, version: number): Generator<void> {
    writer.varint(this.#epochBase);
    writer.varint(this.#lastTerm);
    writer.varint(this.#subscriptions.size);
    for (const id of [...this.#subscriptions.keys()].sort((a, b) => a - b)) {
      const subscription = this.#subscriptions.get(id);
      if (subscription !== undefined) yield* writeSubscription(writer, subscription, version);
    }
  }

  /** Reads what {@link write} wrote, and yields between its items. `version`: of the image. */
  static *read(reader: ByteReader, version: number): Generator<void, SubscriptionsState> {
    const state = new SubscriptionsState();
    state.#epochBase = reader.varint();
    state.#lastTerm = reader.varint();
    for (let left = reader.varint(); left > 0; left--) {
      const subscription = yield* readSubscription(reader, version);
      state.#subscriptions.set(subscription.id, subscription);
      // Such an image has not counted the resets, but a replica that applies the log does.
      if (version < GENERATION_START_SINCE) state.#epochBase += subscription.generation - 1;
    }
    return state;
  }

  /** Creates, resets or deletes a subscription. Returns false if the command changes nothing. */
  applyPosition(position: Position): boolean {
    const { subscription: id, generation } = position;
    const before = this.#subscriptions.get(id);
    if (position.type === 'drop') {
      return this.#subscriptions.delete(id);
    }
    if (before !== undefined && before.generation >= generation) return false;
    const subscription = new SubscriptionProgress(id);
    subscription.generation = generation;
    subscription.start = position.floor;
    subscription.removedBeforeStart = position.removed ?? 0;
    subscription.historyEnd = position.historyEnd ?? 0;
    subscription.floor = position.floor;
    subscription.done = position.done;
    if (before !== undefined) {
      carryOver(before, subscription);
      this.#epochBase++;
    }
    subscription.tokenEpochMin = this.tokenEpoch;
    this.#subscriptions.set(id, subscription);
    return true;
  }

  /** `now` is in milliseconds of `delayTime`, see {@link SubscriptionRows.delayedAt}. */
  applyStanding(standing: Standing, now: number, groups: KnownGroups): void {
    const { head, action, totals, rows: reader } = standing;
    const subscription = this.#subscriptions.get(head.subscription);
    if (subscription === undefined || subscription.generation !== head.generation) return;
    for (let left = reader.varint(); left > 0; left--) {
      const key = applyRow(reader, subscription, head, action === null, now, groups);
      // Its end was proposed just before this command.
      if (key > UNGROUPED_KEY && !groups.has(groupOfKey(key))) {
        subscription.rows.clear(key);
        continue;
      }
      if (action === null) continue;
      const { who, why, headBefore, time } = action;
      subscription.note({
        time,
        action: ACTION_NAMES[action.action] ?? '',
        key,
        sequence: headBefore,
        who,
        why,
      });
      if (action.replacement.length > 0) subscription.rows.replacements.set(key, action.replacement);
    }
    const sparesOperators = !reader.done;
    const isWhole = (!sparesOperators || reader.u8() === 1) && reader.remaining === 0;
    mustHold(isWhole, 'subscription command: unexpected bytes after its end');
    subscription.trimActions(sparesOperators);
    subscription.floor = Math.max(subscription.floor, totals.floor);
    subscription.done = totals.done;
    subscription.lost = totals.lost;
    subscription.rows.sweepIfDue(subscription.floor);
  }

  applySessions(command: Sessions): void {
    this.#epochBase = Math.max(this.#epochBase, command.tokenEpoch - this.#lastTerm);
    const subscription = this.#subscriptions.get(command.subscription);
    // After a reset the leader waits anew for each session, which may have come back already.
    if (subscription?.generation !== command.generation) return;
    for (const session of command.attached) subscription.sessions.add(session);
    for (const session of command.gone) subscription.sessions.delete(session);
  }
}

/** True if the subscription or an operator has something left to do with the group of a row. */
export function hasWork(rows: SubscriptionRows, row: number, floor: number): boolean {
  return rows.next(row) > floor || (rows.flags(row) & (FLAG_BEHIND | FLAGS_BLOCKING)) !== 0;
}

function hasReasonOf(
  { action, ended, key, why }: KeptAction,
  keys: readonly GroupKey[],
  name: string,
): boolean {
  return (ended === name || keys.includes(key)) && action !== 'delete' && why !== '';
}

function isInUse({ rows, floor }: SubscriptionProgress, key: GroupKey, byPast: boolean): boolean {
  const row = rows.find(key);
  return row >= 0 && (byPast ? !rows.saysNothing(row, floor) : hasWork(rows, row, floor));
}

/**
 * A new generation keeps the attached sessions, the list of actions, and each group's count of dead
 * letters. The sequence of dead letters continues.
 */
function carryOver(before: SubscriptionProgress, after: SubscriptionProgress): void {
  for (const session of before.sessions) after.sessions.add(session);
  after.actions = before.actions;
  for (let row = 0; row < before.rows.count; row++) {
    const deadLetters = before.rows.deadLetters(row);
    if (deadLetters > 0) after.rows.setDeadLetters(after.rows.add(before.rows.key(row)), deadLetters);
  }
}

/** Reads one row of a standing into the subscription; returns its key. */
function applyRow(
  reader: ByteReader,
  subscription: SubscriptionProgress,
  head: CommandHead,
  byItself: boolean,
  now: number,
  groups: KnownGroups,
): GroupKey {
  const { rows } = subscription;
  const key = reader.varint() as GroupKey;
  const found = rows.find(key);
  const row = found < 0 ? rows.add(key) : found;
  const flagsBefore = rows.flags(row);
  const failuresBefore = rows.failures(row);
  const routeEpoch = reader.varint();
  const settled = reader.varint();
  const sameHead = settled === rows.settled(row) && routeEpoch === rows.routeEpoch(row);
  rows.setPosition(row, routeEpoch, settled, reader.varint());
  const packed = reader.varint();
  const written = Math.floor(packed / 2);
  const flags = written & ~FLAGS_OF_COMMAND;
  const hasStreak = (written & STREAK_FOLLOWS) !== 0;
  rows.setFlags(row, flags);
  let reason = '';
  if (packed % 2 === 1) {
    rows.setFailures(row, reader.varint(), reader.varint());
    rows.setDeadLetters(row, reader.varint());
    reason = reader.string();
    if (hasStreak) rows.streaks.set(key, readStreak(reader, (written & POSTPONED_FOLLOWS) !== 0));
    else rows.streaks.delete(key);
  } else {
    rows.setFailures(row, 0, 0);
    rows.setDeadLetters(row, 0);
  }
  const isNewAttempt = !sameHead || rows.failures(row) !== failuresBefore;
  // Two postponements can give equal rows, so each such row of the dispatcher starts the delay.
  const isPostponed = byItself && (flags & FLAG_POSTPONED) !== 0;
  if (rows.delay(row) === 0) rows.delayedAt.delete(key);
  else if (isPostponed || isNewAttempt) rows.delayedAt.set(key, now);
  // Without a streak, the time stays: earlier releases wrote such rows, and applied them so.
  if (isPostponed || (hasStreak && isNewAttempt)) {
    // Otherwise a new leader's first list would need seconds for the causes of 100,000 groups.
    const cause = hasStreak ? groups.causeOf(key, reason) : undefined;
    rows.details.set(key, { reason, time: head.time, cause });
  } else if (reason === '' && (flags & FLAGS_BLOCKING) === 0) {
    rows.details.delete(key);
  } else {
    // Keep the reason and its time if only the position has changed, or if the group had failed
    // before and still has.
    const same = flagsBefore === flags || (flagsBefore & flags & FLAGS_FAILED) !== 0;
    const detail = same ? rows.details.get(key) : undefined;
    if (detail === undefined || (reason !== '' && reason !== detail.reason))
      rows.details.set(key, { reason, time: detail?.time ?? head.time });
  }
  if ((flags & FLAG_REPLACED) === 0) rows.replacements.delete(key);
  // A new flag shows an action of the broker itself.
  const added = flags & ~flagsBefore;
  if (byItself && (added & FLAGS_FAILED) !== 0) {
    const action = (added & FLAG_PARKED) !== 0 ? 'park' : 'dead-letter';
    subscription.note({ time: head.time, action, key, sequence: settled + 1, who: '', why: reason });
  }
  return key;
}
