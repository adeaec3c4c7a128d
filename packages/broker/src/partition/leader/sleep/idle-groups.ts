import { GROUP_IDLE_MILLISECONDS_MIN, type TopicSettings } from '@seriatim/protocol';
import { SIZES } from '../../../runtime/sizes.ts';
import { Round } from '../../../runtime/tasks/round.ts';
import type { GroupNumber } from '../../state/group-key.ts';
import type { Appender } from '../append/appender.ts';
import type { RouteRemover } from '../routes/route-remover.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { succeeds } from '../term/refusals.ts';
import { Walk } from '../term/walk.ts';
import { COMMAND_GROUPS_MAX, type GroupSleep } from './group-sleep.ts';
import { leaderKeepReasons, readTest } from './leader-keep-reasons.ts';
import { type SleepReasonsOptions, sleepReasons } from './sleep-reasons.ts';

/** From this part of the topic's `groupsMax` on, groups sleep or end before their time. */
export const NEARLY_FULL = 0.9;
/** Groups then go to sleep until the topic is down to this part. */
const TARGET_PART = 0.75;
/** Even then, a group that was used within this time stays awake. */
const EARLY_MILLISECONDS = 2_000;
/** Rows that show how long the groups of a nearly full topic have been idle. */
const SAMPLES = 2_048;
/** The shortest pause between two early rounds. It doubles while they find nothing. */
const PAUSE_MILLISECONDS_MIN = 50;
const PAUSE_MILLISECONDS_MAX = 800;
/** Committing a command and removing its routes cost a replica this many times its making. */
const APPLY_FACTOR = 3;
/** A node usually has the replicas of up to this many nodes' leaders. */
const LEADING_NODES_MAX = 3;
/** The woken groups are looked at again when there are at least this many more. */
const WOKEN_GROUPS_GROWTH = 8_192;
/** A topic's background work stops while this many groups that it woke can't sleep again. */
const UNASKED_GROUPS_MAX = 500_000;
/** Woken groups with unread messages can fill this part of a partition's share of `groupsMax`. */
const WOKEN_PART_MAX = 0.25;

type Shared = 'acrossTerms' | 'term' | 'clock' | 'clockTrusted' | 'settings' | 'state';
type Routing = 'ledCount' | 'memory' | 'partitionCount' | 'routeCount' | 'routeEpochOf' | 'routes';
type GroupTest = (group: GroupNumber) => boolean;

export interface IdleGroupsOptions extends Pick<LeaderContext, Shared | Routing>, SleepReasonsOptions {
  readonly appender: Pick<Appender, 'isClosing' | 'timers'>;
  readonly sleep: GroupSleep;
  readonly remover: Pick<RouteRemover, 'remove'>;
}

/**
 * Chooses the groups that go to sleep. A group first leaves the memory of the partition, and then
 * loses its route. A group that has moved here and can't sleep only loses its route.
 */
export class IdleGroups {
  readonly #options: IdleGroupsOptions;
  readonly #earlyRounds: Round;
  #wokenMax = WOKEN_GROUPS_GROWTH;

  constructor(options: IdleGroupsOptions) {
    this.#options = options;
    this.#earlyRounds = new Round(options.term, () => this.#makeRoom());
  }

  /** The slices for a clean-up. It never rests while groups wait for a place in memory. */
  get slices(): Walk {
    return new Walk(this.#options, this.#needsRoom ? 'lists' : 'background');
  }

  /** Call it when the term is confirmed. */
  start(): void {
    const { sleep, term } = this.#options;
    term.listen({ advanced: () => this.check() });
    sleep.groupsWoke.add(() => this.check());
    this.check();
  }

  /** Puts groups to sleep that are unused for `groupTtl`, and that all subscriptions have read. */
  async round(): Promise<void> {
    const isIdle = this.#idleTest(this.#options.settings().groupTtlMs);
    const isRead = readTest(this.#options.state);
    await this.#putToSleep(await this.#all((group) => isIdle(group) && isRead(group)), isIdle);
    await this.#returnWoken();
  }

  /** Call it when groups have come into memory. If there are too many, some go to sleep early. */
  check(): void {
    if (!this.#earlyRounds.isRunning && this.#needsRoom) this.#earlyRounds.request();
  }

  /** Background work waits here before it wakes groups, so that those before can sleep again. */
  async untilFewWoken(): Promise<void> {
    while (this.#hasManyWoken) {
      this.check();
      await this.#options.term.pause(PAUSE_MILLISECONDS_MIN);
    }
  }

  get #hasManyWoken(): boolean {
    const { partitionCount, sleep } = this.#options;
    if (sleep.woken.size < WOKEN_GROUPS_GROWTH) return false;
    const unaskedMax = Math.max(UNASKED_GROUPS_MAX / partitionCount(), 2 * WOKEN_GROUPS_GROWTH);
    return sleep.woken.size >= this.#wokenMax || sleep.unasked.size >= unaskedMax;
  }

  /** About how many nodes lead the topic. This node applies the commands of all of them. */
  get #leadingNodes(): number {
    const { partitionCount, ledCount = partitionCount } = this.#options;
    return Math.min(partitionCount() / Math.max(1, ledCount()), LEADING_NODES_MAX);
  }

  get #isNearlyFull(): boolean {
    return this.#options.routeCount() > NEARLY_FULL * this.#groupsMax;
  }

  /** A topic whose groups fill a node's memory is full with the groups that it has. */
  get #groupsMax(): number {
    const { memory, routeCount, settings } = this.#options;
    const { groupsMax } = settings();
    return memory?.isHeavy('tight', 'groups') ? Math.min(groupsMax, routeCount()) : groupsMax;
  }

  get #needsRoom(): boolean {
    return this.#isNearlyFull || this.#hasManyWoken;
  }

  async #makeRoom(): Promise<void> {
    const { clock, term } = this.#options;
    for (let wait = PAUSE_MILLISECONDS_MIN; this.#needsRoom; ) {
      await term.pause(wait);
      clock.work?.begin('sleep');
      const returned = this.#hasManyWoken ? await this.#returnWoken() : 0;
      const slept = this.#isNearlyFull ? await this.#sleepEarly() : 0;
      wait = returned + slept > 0 ? PAUSE_MILLISECONDS_MIN : Math.min(2 * wait, PAUSE_MILLISECONDS_MAX);
    }
  }

  /** Puts this partition's part of the surplus to sleep, the longest idle groups first. */
  async #sleepEarly(): Promise<number> {
    const { routeCount, routes, state } = this.#options;
    const groupsMax = this.#groupsMax;
    const isIdle = this.#earlyIdleTest();
    const isFree = this.#freeTest();
    const stride = Math.ceil(state.records.end / SAMPLES);
    const offsets: number[] = [];
    for (let row = 0; row < state.records.end; row += stride) {
      const group = state.names.groupIn(row);
      if (isIdle(group) && isFree(group) && this.#hasRoute(group))
        offsets.push(state.records.lastOffset(group));
    }
    const surplus = routes.count() * (1 - (TARGET_PART * groupsMax) / routeCount());
    const last = offsets
      .sort((a, b) => a - b)
      .slice(0, Math.ceil(surplus / stride))
      .at(-1);
    if (last === undefined) return 0;
    const isDue: GroupTest = (group) => state.records.lastOffset(group) <= last && isIdle(group);
    return this.#putToSleep(await this.#all(isDue), isDue);
  }

  /** Lets the groups sleep again that were woken for a subscription, an operator or a timer. */
  async #returnWoken(): Promise<number> {
    const { partitionCount, settings, sleep } = this.#options;
    const woken = [...sleep.woken.keys()];
    const areTooMany = woken.length > (WOKEN_PART_MAX * settings().groupsMax) / partitionCount();
    const isRead = readTest(this.#options.state);
    const isIdle = this.#earlyIdleTest();
    // A group that has a route again counts for `groupsMax`, and sleeps like any other.
    const isInUse: GroupTest = (group) => !sleep.isUnchanged(group) && this.#hasRoute(group);
    const isDue: GroupTest = (group) =>
      sleep.isUnchanged(group) || (sleep.woken.has(group) && isIdle(group) && !isInUse(group));
    const groups: GroupNumber[] = [];
    await this.slices.each(
      () => woken.length,
      (at) => {
        const group = woken[at] as GroupNumber;
        if (!sleep.woken.has(group)) return;
        if (isInUse(group)) sleep.forgetWoken(group);
        else if (areTooMany || isRead(group)) groups.push(group);
      },
    );
    const slept = await this.#putToSleep(groups, isDue);
    const left = Math.min(sleep.woken.size, woken.length - slept);
    this.#wokenMax = left + Math.max(WOKEN_GROUPS_GROWTH, left / 4);
    return slept;
  }

  /** The groups in memory that pass a test. A group may come twice. */
  async #all(passes: GroupTest): Promise<GroupNumber[]> {
    const { clock, state } = this.#options;
    clock.work?.begin('sleep');
    const groups: GroupNumber[] = [];
    await this.slices.each(
      () => state.records.end,
      (row) => {
        const group = state.names.groupIn(row);
        if (group >= 0 && passes(group)) groups.push(group);
      },
    );
    return groups;
  }

  /** Returns how many groups went. `isDue` is asked again at the moment of each proposal. */
  async #putToSleep(groups: GroupNumber[], isDue: GroupTest): Promise<number> {
    const { clock, term } = this.#options;
    let count = 0;
    while (groups.length > 0) {
      clock.work?.begin('sleep');
      const commands: Promise<number>[] = [];
      while (groups.length > 0 && commands.length < SIZES.sleepCommands / this.#options.partitionCount()) {
        const { slices } = this;
        if (slices.over) await slices.next();
        const begun = clock.now();
        const some = groups.splice(slices.isPaced ? -SIZES.pacedSleepGroups : -COMMAND_GROUPS_MAX);
        commands.push(this.#propose(some.filter(isDue).filter(this.#freeTest())));
        slices.charge(APPLY_FACTOR * this.#leadingNodes * (clock.now() - begun));
      }
      clock.work?.begin('other');
      for (const slept of await term.wait(Promise.all(commands))) count += slept;
    }
    return count;
  }

  /** The routes go even if the command is applied after the term. */
  async #propose(groups: readonly GroupNumber[]): Promise<number> {
    const { remover, sleep, state } = this.#options;
    if (groups.length === 0) return 0;
    const routes = groups
      .filter((group) => this.#hasRoute(group) || !(sleep.woken.has(group) || state.former.has(group)))
      .map((group) => ({
        group,
        name: state.names.view(group).slice(),
        epoch: state.records.routeEpoch(group),
      }));
    const whyAwake = sleepReasons(this.#options);
    const staying = new Set(groups.filter((group) => this.#hasMovedHere(group) && whyAwake(group) !== null));
    if (!(await succeeds(sleep.sleep(groups.filter((group) => !staying.has(group)))))) return 0;
    // A group that failed to sleep keeps its route. Timers that a move has brought need it to fire.
    await remover.remove(routes.filter(({ group }) => !state.names.has(group) || staying.has(group)));
    return groups.filter((group) => !state.names.has(group) || staying.has(group)).length;
  }

  /** Whether a group may go to sleep now, apart from its age. */
  #freeTest(): GroupTest {
    const { appender, state } = this.#options;
    const whyAwake = sleepReasons(this.#options);
    const whyRouted = leaderKeepReasons(this.#options, 'end');
    return (group) => {
      if (!state.names.has(group) || appender.isClosing(group)) return false;
      if (whyAwake(group) === null) return true;
      return this.#hasMovedHere(group) && this.#hasRoute(group) && whyRouted(group) === null;
    };
  }

  #hasMovedHere(group: GroupNumber): boolean {
    const { former, records } = this.#options.state;
    return records.stays(group).length > 0 && !former.has(group);
  }

  #hasRoute(group: GroupNumber): boolean {
    const { routeEpochOf, state } = this.#options;
    return routeEpochOf(state.names.view(group)) === state.records.routeEpoch(group);
  }

  /** Whether a group is idle for long enough to sleep before its time. */
  #earlyIdleTest(): GroupTest {
    const settings = this.#options.settings();
    return this.#idleTest(
      Math.max(Math.min(EARLY_MILLISECONDS, settings.groupTtlMs), protectedAge(settings)),
    );
  }

  #idleTest(milliseconds: number): GroupTest {
    const { acrossTerms, clockTrusted, state } = this.#options;
    return clockTrusted() ? acrossTerms.futureStamps.sleep.idleGroups(state, milliseconds) : () => false;
  }
}

/**
 * A group must know its writers for a while, because producers can retry. But a sleeping group ends
 * with its last message. Returns that while if retention could be quicker, and otherwise 0.
 */
export function protectedAge({ groupTtlMs, retentionBytes, retentionMs }: TopicSettings): number {
  const age = Math.min(groupTtlMs, GROUP_IDLE_MILLISECONDS_MIN);
  return retentionBytes > 0 || (retentionMs > 0 && retentionMs < age) ? age : 0;
}
