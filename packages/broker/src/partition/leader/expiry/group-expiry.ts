/**
 * Ends groups that nobody uses any more. None of their messages is stored, none came for the
 * topic's `groupTtlMs`, and no subscription needs them. Also removes what is left of groups that
 * moved away.
 */

import { DEFAULT_TOPIC_SETTINGS, GROUP_IDLE_MILLISECONDS_MIN } from '@seriatim/protocol';
import type { OldRoute } from '../../../contracts/cluster.ts';
import type { Remainder } from '../../../contracts/move.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import { Round } from '../../../runtime/tasks/round.ts';
import { COMMAND_DROP_TIMERS, COMMAND_END, encodeForget, type GroupEnd } from '../../state/command.ts';
import { type GroupNumber, groupOfKey, keyOfGroup } from '../../state/group-key.ts';
import type { Appender } from '../append/appender.ts';
import { ANSWER_MILLISECONDS, askEarlierStays } from '../moves/ask-partitions.ts';
import type { RouteRemover } from '../routes/route-remover.ts';
import type { UnusedRoutes } from '../routes/unused-routes.ts';
import { type IdleGroups, NEARLY_FULL } from '../sleep/idle-groups.ts';
import { type LeaderKeepReasonsOptions, leaderKeepReasons } from '../sleep/leader-keep-reasons.ts';
import { GroupRef } from '../term/group-ref.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { succeeds } from '../term/refusals.ts';
import { Walk } from '../term/walk.ts';

/** Longest time until changed settings take effect, milliseconds. */
const LOOK_MILLISECONDS_MAX = 10_000;

/** A nearly full topic sorts its groups by their idle times into this many buckets. */
const IDLE_BUCKETS = 64;

type Shared = 'acrossTerms' | 'clock' | 'clockTrusted' | 'onCleanup' | 'settings' | 'term' | 'state';
type Routing = 'catchUp' | 'movesOf' | 'routeCount' | 'routeEpochOf';

/** What expiry needs of its partition. */
export interface GroupExpiryOptions extends Pick<LeaderContext, Shared | Routing>, LeaderKeepReasonsOptions {
  readonly appender: Pick<Appender, 'commitChange' | 'timers'>;
  readonly remover: RouteRemover;
  readonly idleGroups: Pick<IdleGroups, 'check' | 'round' | 'slices'>;
  readonly unusedRoutes: Pick<UnusedRoutes, 'search'>;
}

/**
 * Ends unused groups in two steps. First the partition forgets the group and refuses its old route
 * for ever. Then the route is removed. Each step may run twice. If a leader dies between them, the
 * next leader's round finds the route, see {@link UnusedRoutes}. Each round also lets idle groups
 * go to sleep.
 */
export class GroupExpiry {
  readonly #options: GroupExpiryOptions;
  readonly #rounds: Round;

  constructor(options: GroupExpiryOptions) {
    this.#options = options;
    this.#rounds = new Round(options.term, () => this.#round());
  }

  /** Call it when the term is confirmed. */
  start(): void {
    const { acrossTerms, clock, settings } = this.#options;
    // The rounds keep their rhythm, so that short terms do not put them off.
    const now = clock.now();
    acrossTerms.expiryRoundAt = now - ((now - acrossTerms.expiryRoundAt) % settings().cleanupIntervalMs);
    this.#options.term.spawn(() => this.#watch());
  }

  async #watch(): Promise<void> {
    const { acrossTerms, clock, idleGroups, settings, term } = this.#options;
    const left = (): number => acrossTerms.expiryRoundAt + settings().cleanupIntervalMs - clock.now();
    for (;;) {
      await term.pause(Math.min(Math.max(left(), 1), LOOK_MILLISECONDS_MAX));
      idleGroups.check();
      if (this.#excess > 0 || left() <= 0) await this.runRound();
    }
  }

  /** Runs a round now, after the one that is under way. */
  runRound(): Promise<void> {
    this.#rounds.request();
    return this.#options.term.wait(this.#rounds.finished);
  }

  async #round(): Promise<void> {
    const { acrossTerms, clock, onCleanup, state } = this.#options;
    clock.work?.begin('sleep');
    const began = clock.now();
    acrossTerms.expiryRoundAt = began;
    // Routes that wait for their removal would be found again.
    if (this.#options.remover.isIdle) await this.#options.unusedRoutes.search();
    await this.#dropMovedTimers();
    const unused: GroupNumber[] = [];
    const idle = await this.#idleLimit();
    const isUnused = this.#unused(idle);
    await this.#options.idleGroups.slices.each(
      () => state.records.end,
      (row) => {
        const group = state.names.groupIn(row);
        if (isUnused(group)) unused.push(group);
      },
    );
    await this.#endAll(unused, idle);
    await this.#options.idleGroups.round();
    onCleanup(clock.now() - began);
  }

  /** Ends those of these groups that are unused for `groupTtl`, without waiting for a round. */
  endAmong(groups: readonly GroupNumber[]): Promise<void> {
    const { groupTtlMs } = this.#options.settings();
    return this.#endAll(groups.filter(this.#unused(groupTtlMs)), groupTtlMs);
  }

  async #endAll(unused: GroupNumber[], idleMilliseconds: number): Promise<void> {
    const { state, term } = this.#options;
    while (unused.length > 0) {
      const groups = await this.#storedNowhere(unused.splice(-SIZES.endedGroups));
      if (state.sleep.hasBegun && !(await this.#knowsRoutes(inMemory(groups)))) return;
      if (!(await term.wait(this.#end(inMemory(groups), idleMilliseconds)))) return;
    }
  }

  /** Frees the timers of groups whose move is over. The next round repeats what gets lost. */
  async #dropMovedTimers(): Promise<void> {
    const { term, state } = this.#options;
    const left = state.former.numbers().filter((group) => state.timers.has(group));
    while (left.length > 0) {
      const ends = left
        .splice(-SIZES.endedGroups)
        .map((group) => ({ group, ...state.records.status(group) }));
      if (!(await this.#knowsRoutes(ends.map(({ group }) => group)))) return;
      const moved = ends.filter(({ group }) => state.former.has(group) && this.#hasMoved(group));
      if (moved.length > 0) term.propose(encodeForget(moved, COMMAND_DROP_TIMERS));
    }
  }

  /** The part of the groups that should end, because the topic is nearly full. */
  get #excess(): number {
    const { routeCount, settings } = this.#options;
    return 1 - (NEARLY_FULL * settings().groupsMax) / Math.max(1, routeCount());
  }

  /** Returns for how long a group has to be unused, in milliseconds, before it may end. */
  async #idleLimit(): Promise<number> {
    const { clock, settings, state } = this.#options;
    const { groupTtlMs } = settings();
    let surplus = state.names.size * this.#excess;
    if (surplus <= 0 || groupTtlMs <= GROUP_IDLE_MILLISECONDS_MIN) return groupTtlMs;
    const now = clock.wallTime();
    const isUnused = this.#unused(GROUP_IDLE_MILLISECONDS_MIN);
    // The buckets of a very long time to live would be too wide to tell the groups apart.
    let longest = DEFAULT_TOPIC_SETTINGS.groupTtlMs;
    await new Walk(this.#options).each(
      () => (groupTtlMs > longest ? state.records.end : 0),
      (row) => {
        const group = state.names.groupIn(row);
        if (isUnused(group)) longest = Math.max(longest, now - state.records.lastTimestamp(group) + 1);
      },
    );
    const width = (Math.min(groupTtlMs, longest) - GROUP_IDLE_MILLISECONDS_MIN) / IDLE_BUCKETS;
    /** How many groups are unused for each time. */
    const counts = new Array<number>(IDLE_BUCKETS + 1).fill(0);
    await new Walk(this.#options).each(
      () => state.records.end,
      (row) => {
        const group = state.names.groupIn(row);
        if (!isUnused(group)) return;
        const idle = now - state.records.lastTimestamp(group) - GROUP_IDLE_MILLISECONDS_MIN;
        const at = Math.min(IDLE_BUCKETS, Math.max(0, Math.floor(idle / width)));
        counts[at] = (counts[at] ?? 0) + 1;
      },
    );
    let at = IDLE_BUCKETS;
    for (surplus -= counts[at] ?? 0; surplus > 0 && at > 0; surplus -= counts[at] ?? 0) at--;
    return GROUP_IDLE_MILLISECONDS_MIN + at * width;
  }

  /** Whether a group may end now, if nobody has used it for so many milliseconds. */
  #unused(idleMilliseconds: number): (group: GroupNumber) => boolean {
    const { acrossTerms, clockTrusted, state } = this.#options;
    if (!clockTrusted()) return () => false;
    const isIdle = acrossTerms.futureStamps.expiry.idleGroups(state, idleMilliseconds);
    const whyKept = leaderKeepReasons(this.#options, 'end');
    return (group) =>
      state.names.has(group) &&
      state.records.lastOffset(group) < state.lowWatermark &&
      (state.former.has(group) ? this.#hasMoved(group) : isIdle(group)) &&
      whyKept(group) === null;
  }

  /**
   * True if the group's move is over. Before that, the new partition may ask for its record again.
   */
  #hasMoved(group: GroupNumber): boolean {
    const { routeEpochOf, state } = this.#options;
    const epoch = routeEpochOf(state.names.view(group));
    // A lower one means that this node's routes are behind.
    return epoch === 0 || epoch > state.records.routeEpoch(group);
  }

  /** A sleeping group gets its route back for a move. `#hasMoved` must not miss that route. */
  async #knowsRoutes(groups: readonly GroupNumber[]): Promise<boolean> {
    const { catchUp, clock, state } = this.#options;
    if (!groups.some((group) => state.former.has(group))) return true;
    return succeeds(catchUp(clock.now() + ANSWER_MILLISECONDS));
  }

  /**
   * Leaves out groups that moved here, while an earlier partition has data of them. Otherwise a
   * deletion would miss that data, and sequences would begin at 1 while others can still be read.
   */
  async #storedNowhere(groups: readonly GroupNumber[]): Promise<readonly GroupRef[]> {
    const { state } = this.#options;
    const keys = groups.filter((group) => state.names.has(group)).map((group) => keyOfGroup(group));
    const all = keys.map((key) => new GroupRef(state, key));
    const present = keys.filter((key) => !state.former.has(groupOfKey(key)));
    const asked = await askEarlierStays(this.#options, null, present);
    const isGone = (answer: Remainder | undefined): boolean => answer === 'nothing';
    const stored = new Set(asked.flatMap(({ group, answers }) => (answers.every(isGone) ? [] : group.key)));
    return all.filter(({ key }) => key !== null && !stored.has(key));
  }

  /** Returns false if this replica may not lead any more. The routes go even after the term. */
  async #end(groups: readonly GroupNumber[], idleMilliseconds: number): Promise<boolean> {
    const { appender, state } = this.#options;
    const { names, records } = state;
    const ends: GroupEnd[] = [];
    const routes: OldRoute[] = [];
    for (const group of groups.filter(this.#unused(idleMilliseconds))) {
      const routeEpoch = records.routeEpoch(group);
      ends.push({ group, routeEpoch, lastSequence: records.lastSequence(group) });
      routes.push({ name: names.view(group).slice(), epoch: routeEpoch });
    }
    if (ends.length === 0) return true;
    const change = { closing: ends.map(({ group }) => group), closingNames: [], arriving: [] };
    const command = encodeForget(ends, COMMAND_END);
    const isApplied = await succeeds(appender.commitChange(command, change));
    if (isApplied)
      void this.#options.remover.remove(routes.filter(({ name }) => names.find(name, 0, name.length) < 0));
    return isApplied;
  }
}

const inMemory = (groups: readonly GroupRef[]): GroupNumber[] =>
  groups.flatMap(({ key }) => (key === null ? [] : groupOfKey(key)));
