import type { ByteReader, ByteWriter } from '@seriatim/bytes';
import { isAutomatic } from '../../contracts/action-filter.ts';
import type { ActionRecord, SubscriptionId } from '../../contracts/subscription.ts';
import { CancelledRanges } from './cancelled-ranges.ts';
import { ENDED, type GroupKey } from './group-key.ts';
import { readStreak, writeStreak } from './subscription-command.ts';
import { FLAG_BEHIND, type Row, SubscriptionRows } from './subscription-rows.ts';

/** Actions kept of a subscription. Part of the replicated state, so the same on all replicas. */
export const ACTIONS_KEPT = 1000;
const OPERATORS_SHARE = 500;
/** The first image version that has `tokenEpochMin` and `start` of {@link SubscriptionProgress}. */
export const GENERATION_START_SINCE = 4;
/** The first image version that has the names of ended groups in the actions. */
export const ENDED_NAMES_SINCE = 6;
/** The first image version that has the streaks of rows. */
export const STREAKS_SINCE = 16;
/** The first image version that has the postponed time of streaks. */
export const POSTPONED_TIME_SINCE = 17;
/** The first image version that has `removedBeforeStart` and `historyEnd`. */
export const HISTORY_SINCE = 18;
/** The first image version that has the cancels. */
export const CANCELS_SINCE = 19;

/** What was done to a group; `key` as in {@link SubscriptionRows}, `sequence` its head before. */
export interface KeptAction extends Omit<ActionRecord, 'group'> {
  readonly key: GroupKey;
  /** The group's name, if it has ended. No group has `key` then. */
  readonly ended?: string;
}

/** How far one subscription has come in a partition, and what was done to its groups. */
export class SubscriptionProgress {
  readonly id: SubscriptionId;
  generation = 0;
  /**
   * Lowest token epoch of this generation's leases. Leases of earlier generations have lower ones.
   */
  tokenEpochMin = 0;
  /** Offset at which this generation began. */
  start = 0;
  /** Messages that its start asked for, but that retention had removed. They don't count as lost. */
  removedBeforeStart = 0;
  /** The end of the stored messages that its start has added to the backlog; 0: none. */
  historyEnd = 0;
  /** Everything below is settled, except in groups that are behind. */
  floor = 0;
  /** Number of records that are settled, were lost, or were stored before the start. */
  done = 0;
  /** Records that retention removed before they were settled, in this generation. */
  lost = 0;
  rows: SubscriptionRows = new SubscriptionRows();
  readonly sessions: Set<string> = new Set();
  actions: KeptAction[] = [];
  cancels: CancelledRanges = new CancelledRanges();
  /** The rewinds that this replica has applied. Images don't have it, so replicas may differ. */
  rewinds = 0;

  constructor(id: number) {
    this.id = id as SubscriptionId;
  }

  /** Call it when the group has the row that the action has given it. */
  note(action: KeptAction): void {
    const { key, sequence } = action;
    const row = (): Row => this.rows.row(this.rows.find(key));
    // Applications cancel routinely, and that must not displace what operators did.
    if (action.action === 'cancel') this.cancels.add(key, sequence, row());
    else this.actions.push(action);
    if (action.action !== 'rewind') return;
    this.rewinds++;
    if (!this.cancels.isEmpty) this.cancels.rewind(key, row());
  }

  /**
   * Removes the oldest actions beyond the limit. With `sparesOperators`, the broker's own actions go
   * first, unless operators have more than their share.
   */
  trimActions(sparesOperators: boolean): void {
    while (this.actions.length > ACTIONS_KEPT) {
      const at = sparesOperators ? this.actions.findIndex(isAutomatic) : -1;
      this.actions.splice(at < 0 || at > OPERATORS_SHARE ? 0 : at, 1);
    }
  }

  copy(): SubscriptionProgress {
    const copy = new SubscriptionProgress(this.id);
    copy.generation = this.generation;
    copy.tokenEpochMin = this.tokenEpochMin;
    copy.start = this.start;
    copy.removedBeforeStart = this.removedBeforeStart;
    copy.historyEnd = this.historyEnd;
    copy.floor = this.floor;
    copy.done = this.done;
    copy.lost = this.lost;
    copy.rows = this.rows.copy();
    for (const session of this.sessions) copy.sessions.add(session);
    copy.actions = [...this.actions];
    copy.cancels = this.cancels.copy();
    return copy;
  }
}

/** The subscription has committed the settlement of the group's messages below this offset. */
export function firstUnsettled({ floor, rows }: SubscriptionProgress, key: GroupKey): number {
  const row = rows.find(key);
  if (row < 0) return floor;
  // The row of a group that is not behind may be out of date, because the floor is ahead of it.
  return (rows.flags(row) & FLAG_BEHIND) !== 0 ? rows.next(row) : Math.max(floor, rows.next(row));
}

/** Writes a subscription into an image of this version, and yields between its items. */
export function* writeSubscription(
  writer: ByteWriter,
  subscription: SubscriptionProgress,
  version: number,
): Generator<void> {
  writer.varint(subscription.id);
  writer.varint(subscription.generation);
  writer.varint(subscription.tokenEpochMin);
  writer.varint(subscription.start);
  if (version >= HISTORY_SINCE)
    writer.varint(subscription.removedBeforeStart).varint(subscription.historyEnd);
  writer.varint(subscription.floor);
  writer.varint(subscription.done);
  writer.varint(subscription.lost);
  writer.varint(subscription.sessions.size);
  for (const session of subscription.sessions) writer.string(session);
  yield;
  if (version >= CANCELS_SINCE) subscription.cancels.write(writer);
  yield* subscription.rows.write(writer);
  writer.varint(subscription.actions.length);
  for (const action of subscription.actions) {
    writer.varint(action.time);
    if (version >= ENDED_NAMES_SINCE) writer.string(action.ended ?? '');
    if (action.ended === undefined) writer.varint(action.key);
    writer.varint(action.sequence);
    for (const text of [action.action, action.who, action.why]) writer.string(text);
    yield;
  }
  if (version < STREAKS_SINCE) return;
  const { rows } = subscription;
  // The format has a list of pairs here, which is no longer used.
  writer.varint(0);
  writer.varint(rows.streaks.size);
  for (const [key, streak] of rows.streaks.entries()) {
    writeStreak(writer.varint(key), streak, version >= POSTPONED_TIME_SINCE);
    yield;
  }
}

/** Reads what {@link writeSubscription} wrote, and yields between its items. */
export function* readSubscription(
  reader: ByteReader,
  version: number,
): Generator<void, SubscriptionProgress> {
  const subscription = new SubscriptionProgress(reader.varint());
  subscription.generation = reader.varint();
  if (version >= GENERATION_START_SINCE) {
    subscription.tokenEpochMin = reader.varint();
    subscription.start = reader.varint();
  }
  if (version >= HISTORY_SINCE) {
    subscription.removedBeforeStart = reader.varint();
    subscription.historyEnd = reader.varint();
  }
  subscription.floor = reader.varint();
  subscription.done = reader.varint();
  subscription.lost = reader.varint();
  for (let left = reader.varint(); left > 0; left--) subscription.sessions.add(reader.string());
  if (version >= CANCELS_SINCE) subscription.cancels = CancelledRanges.read(reader);
  subscription.rows = yield* SubscriptionRows.read(reader);
  for (let left = reader.varint(); left > 0; left--) {
    const time = reader.varint();
    const ended = version >= ENDED_NAMES_SINCE ? reader.string() : '';
    const group = ended === '' ? { key: reader.varint() as GroupKey } : { key: ENDED, ended };
    const sequence = reader.varint();
    const action = reader.string();
    const who = reader.string();
    subscription.actions.push({ time, ...group, sequence, action, who, why: reader.string() });
  }
  if (version < STREAKS_SINCE) return subscription;
  for (let unused = 2 * reader.varint(); unused > 0; unused--) reader.varint();
  for (let left = reader.varint(); left > 0; left--) {
    const key = reader.varint() as GroupKey;
    subscription.rows.streaks.set(key, readStreak(reader, version >= POSTPONED_TIME_SINCE));
    yield;
  }
  return subscription;
}
