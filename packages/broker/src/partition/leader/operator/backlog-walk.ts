import type { BacklogState, BacklogSurvey, OldestMessages } from '../../../contracts/backlog-survey.ts';
import { delayTime } from '../../../contracts/node-time.ts';
import { FirstItems } from '../../../runtime/first-items.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import type { RecordRun } from '../../read/run-cursor.ts';
import { plainLength } from '../../state/compressed-append.ts';
import { EVERY_GROUP, type GroupKey, groupOfKey, keyOfGroup } from '../../state/group-key.ts';
import type { EntriesFound } from '../../state/memory-tail.ts';
import {
  FLAG_BEHIND,
  FLAG_DEAD_LETTERING,
  FLAG_PARKED,
  FLAG_PAUSED,
  FLAG_POSTPONED,
} from '../../state/subscription-rows.ts';
import { NO_RUN } from '../dispatch/collections/run-pool.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { orElse } from '../term/refusals.ts';
import { Walk } from '../term/walk.ts';

/** The search beyond the scan position ends when it has found this many groups. */
const UNSCANNED_GROUPS_MAX = 10_000;
/** Bytes of the log that the search reads at a time, and in all. */
const READ_BYTES = 64 * 1024;
const READ_BYTES_MAX: number = 4 * 1024 * 1024;
/** A record of the log costs about as much as this many rows of the table of groups. */
const ROWS_PER_RECORD = 8;
/** Heads that are read for each state. */
const HEADS_MAX = 4;

/** A group whose head is not in memory, and lies at `from` or later. */
interface Unread {
  readonly key: GroupKey;
  readonly from: number;
}

/** The first known message of one state, and the groups that may have an older one. */
interface Oldest {
  offset: number;
  timestamp: number;
  readonly unread: FirstItems<Unread>;
}

/**
 * Makes one {@link BacklogSurvey}. The dispatcher knows only the groups that its scan has met, and
 * the scan stands still without a consumer. So the walk also searches the log and the table of
 * groups. It wakes no group, and keeps no message.
 */
export class BacklogWalk {
  readonly #dispatcher: SubscriptionDispatcher;
  readonly #isBlocked: (key: GroupKey) => boolean;
  readonly #slices: Walk;
  readonly #now: number;
  readonly #oldest = new Map<BacklogState, Oldest>();
  /** The groups that were active at the start, and those that the search has found. */
  readonly #active: ReadonlySet<GroupKey>;
  readonly #unscanned = new Set<GroupKey>();
  #ready = 0;

  /** `isBlocked`: true if the outbox keeps the group from getting messages. */
  constructor(dispatcher: SubscriptionDispatcher, isBlocked: (key: GroupKey) => boolean) {
    this.#dispatcher = dispatcher;
    this.#isBlocked = isBlocked;
    this.#slices = new Walk(dispatcher, 'surveys');
    this.#now = delayTime(dispatcher.clock);
    this.#active = new Set(dispatcher.groups.active.keys());
  }

  /** Leaves out what the log can't give now. Rejects only if the term ends. */
  async run(): Promise<Omit<BacklogSurvey, 'stuck'>> {
    await this.#visitActive();
    await this.#visitBehind();
    const isComplete = await this.#searchLog().catch(orElse(false));
    if (!isComplete) await this.#searchTable();
    const oldest: OldestMessages = {};
    for (const [state, first] of this.#oldest) {
      await this.#readHeads(first);
      oldest[state] = Math.max(0, Math.round(this.#dispatcher.clock.wallTime() - first.timestamp));
    }
    return { ready: this.#ready, oldest };
  }

  async #visitActive(): Promise<void> {
    const { groups, pool } = this.#dispatcher;
    let visited = 0;
    for (const key of this.#active) {
      if (visited++ % SIZES.walkRows === 0 && this.#slices.over) await this.#slices.next();
      const group = groups.active.get(key);
      const run = (group?.inFlightMessages === 0 ? group.readAhead : group?.inFlight)?.first ?? NO_RUN;
      if (run !== NO_RUN) note(this.#count(key), pool.offset[run] as number, pool.timestamp[run] as number);
      else if (this.#hasMessages(key)) this.#countUnread(key);
    }
  }

  async #visitBehind(): Promise<void> {
    const { progress } = this.#dispatcher;
    if (progress.rows.behind === 0) return;
    // A sweep would move rows during the walk, and a group would count twice.
    const rows = progress.rows.copy();
    await this.#slices.each(
      () => rows.count,
      (row) => {
        const key = rows.key(row);
        if ((rows.flags(row) & FLAG_BEHIND) === 0 || this.#active.has(key)) return;
        if (this.#hasMessages(key)) this.#countUnread(key);
      },
    );
  }

  /** Only the log has the groups that sleep. Resolves with true if the search got to its end. */
  async #searchLog(): Promise<boolean> {
    const { log, state, window } = this.#dispatcher;
    const isTableCheaper = (state.nextOffset - window.end) * ROWS_PER_RECORD > state.records.end;
    let bytes = 0;
    const read = async (offset: number): Promise<EntriesFound> => {
      if (bytes >= READ_BYTES_MAX) return { entries: [], nextOffset: state.nextOffset };
      if (this.#slices.over) await this.#slices.next();
      const found = await log.read(offset, READ_BYTES);
      for (const { data } of found.entries) bytes += plainLength(data);
      return found;
    };
    const take = ({ count, key, offset, timestamp }: RecordRun): true | undefined => {
      if (!this.#isCounted(key) && offset + count > this.#positionOf(key)) {
        this.#unscanned.add(key);
        note(this.#count(key), offset, timestamp);
      }
      const maySleep = state.sleep.count > 0 && timestamp <= state.sleep.newestTimestamp;
      const wanted = isTableCheaper && !maySleep ? 1 : UNSCANNED_GROUPS_MAX;
      return this.#unscanned.size >= wanted ? true : undefined;
    };
    const hasStopped = await log.findRun(EVERY_GROUP, window.end, state.nextOffset, take, read);
    return hasStopped === null && bytes < READ_BYTES_MAX;
  }

  /** Finds the groups that are awake, however many messages of other groups come before theirs. */
  async #searchTable(): Promise<void> {
    const { state, window } = this.#dispatcher;
    for (let row = 0; row < state.records.end && this.#unscanned.size < UNSCANNED_GROUPS_MAX; row++) {
      if (row % SIZES.walkRows === 0 && this.#slices.over) await this.#slices.next();
      const group = state.names.groupIn(row);
      if (group < 0 || state.records.lastOffset(group) < window.end) continue;
      const key = keyOfGroup(group);
      if (this.#isCounted(key) || !this.#hasMessages(key)) continue;
      this.#unscanned.add(key);
      this.#countUnread(key);
    }
  }

  async #readHeads(oldest: Oldest): Promise<void> {
    for (const { key, from } of oldest.unread.take()) {
      if (from >= oldest.offset) return;
      const head = await this.#dispatcher.log.head(key, from).catch(orElse(null));
      if (head !== null) note(oldest, head.offset, head.timestamp);
    }
  }

  #isCounted(key: GroupKey): boolean {
    const isBehind = (this.#dispatcher.progress.rows.flagsOf(key) & FLAG_BEHIND) !== 0;
    return isBehind || this.#active.has(key) || this.#unscanned.has(key);
  }

  #hasMessages(key: GroupKey): boolean {
    return this.#dispatcher.state.lastOffsetOf(key) >= this.#positionOf(key);
  }

  /** The group's messages below this offset are settled, removed or deleted. */
  #positionOf(key: GroupKey): number {
    const { progress, state, window } = this.#dispatcher;
    const { rows } = progress;
    const row = rows.find(key);
    const floor = row >= 0 && (rows.flags(row) & FLAG_BEHIND) !== 0 ? 0 : window.floor;
    return Math.max(floor, row < 0 ? 0 : rows.next(row), state.lowWatermark, state.deleted.endOf(key));
  }

  #countUnread(key: GroupKey): void {
    const { names, records } = this.#dispatcher.state;
    const oldest = this.#count(key);
    oldest.unread.add({ key, from: this.#positionOf(key) });
    // The head is at least as old as the last message, whose time needs no read.
    const group = groupOfKey(key);
    if (names.has(group)) oldest.timestamp = Math.min(oldest.timestamp, records.lastTimestamp(group));
  }

  /** Counts a group that has unsettled messages. */
  #count(key: GroupKey): Oldest {
    const { groups, progress } = this.#dispatcher;
    const row = progress.rows.find(key);
    const isHeld = (groups.active.get(key)?.lease ?? null) !== null;
    const state = this.#stateOf(key, row, isHeld);
    const mayBeDelayed = state === 'retrying' || state === 'postponed';
    const isDue = mayBeDelayed && !isHeld && (groups.delays.get(key) ?? this.#now) <= this.#now;
    if (state === 'ready' || isDue) this.#ready++;
    const oldest = this.#oldest.get(state) ?? {
      offset: Number.POSITIVE_INFINITY,
      timestamp: Number.POSITIVE_INFINITY,
      unread: new FirstItems<Unread>(HEADS_MAX, (a, b) => a.from - b.from),
    };
    this.#oldest.set(state, oldest);
    return oldest;
  }

  #stateOf(key: GroupKey, row: number, isHeld: boolean): BacklogState {
    const { earlier, progress, settings } = this.#dispatcher;
    const flags = row < 0 ? 0 : progress.rows.flags(row);
    if ((flags & FLAG_PARKED) !== 0) return 'parked';
    if ((flags & FLAG_PAUSED) !== 0 || settings().paused) return 'paused';
    if ((flags & FLAG_DEAD_LETTERING) !== 0 || earlier.waits(key) || this.#isBlocked(key)) return 'blocked';
    if (row >= 0 && progress.rows.isRetrying(row)) return 'retrying';
    if ((flags & FLAG_POSTPONED) !== 0) return 'postponed';
    return isHeld ? 'running' : 'ready';
  }
}

function note(oldest: Oldest, offset: number, timestamp: number): void {
  oldest.offset = Math.min(oldest.offset, offset);
  oldest.timestamp = Math.min(oldest.timestamp, timestamp);
}
