import { RefusalError } from '@seriatim/protocol';
import type { Index } from '@seriatim/raft';
import type { SleepProgress, TopicId } from '../contracts/cluster.ts';
import type { FindSleeping, PlacedGroup } from '../contracts/sleep.ts';
import { groupColumns } from '../meta/command-codec.ts';
import type { NextRoute } from '../meta/next-route.ts';
import { before, pause } from '../runtime/deadline.ts';
import { type AwakeGroups, REFUSAL_WAIT_MILLISECONDS } from './awake-groups.ts';
import type { ControlContext } from './context.ts';

/** In a full topic whose groups can sleep, new groups wait this long for room. */
const ROOM_MILLISECONDS = 3_000;
const ROOM_LOOK_MILLISECONDS = 20;
/** The longest search for sleeping groups. The request's other groups wait for its answer. */
const SEARCH_MILLISECONDS = 3_000;

/** What the assigner needs. */
export interface RouteAssignerOptions extends Pick<ControlContext, 'clock' | 'state' | 'submit'> {
  readonly findSleeping: FindSleeping;
  readonly awakeGroups: Pick<AwakeGroups, 'prepareRefusal' | 'refusal'>;
  /** True if this node leads all partitions of a topic. No other node then waits for its routes. */
  readonly leadsAll?: (topic: TopicId) => boolean;
  /** Groups in one command (5,000: about 6 ms to apply). */
  readonly commandGroupsMax?: number;
  /** Bytes of names in one command (512 KiB). */
  readonly commandBytesMax?: number;
  /** Groups that wait; above it a request is refused as OVERLOADED (200,000). */
  readonly waitingGroupsMax?: number;
}

/** Gets the route that all groups of a call will have if their command is committed. */
type OnProposed = (route: NextRoute) => void;

/** The groups of one topic in a command, and their SleepSearch. */
interface TopicGroups {
  readonly names: Uint8Array[];
  since: number;
  readonly found: Record<number, readonly [partition: number, epoch: number]>;
}

/** The sleeping groups among some names, by their positions. `since`: see SleepSearch. */
interface Search {
  readonly since: number;
  readonly found: ReadonlyMap<number, PlacedGroup>;
}
const NO_SEARCH: Search = { since: 0, found: new Map() };

/** Groups that share one command. */
class Gathering {
  readonly topics: Map<TopicId, TopicGroups> = new Map();
  readonly settled: Promise<void>;
  groups = 0;
  bytes = 0;
  /** The latest deadline of the requests that wait for it. */
  deadline = 0;
  /** Only set while the gathering has all groups of one call, and serves no other call. */
  onProposed: OnProposed | undefined;
  /** Ends the wait of all callers; with an error when the command failed. */
  settle: (error: Error | null) => void = () => {};

  constructor() {
    this.settled = new Promise((resolve, reject) => {
      this.settle = (error) => (error === null ? resolve() : reject(error));
    });
    // If all callers have given up at their own deadlines, nobody else handles a failure.
    this.settled.catch(() => {});
  }
}

/**
 * Assigns routes to groups that have none. One command to the meta leader carries the groups of
 * many requests and topics. At most one is in flight; the next gathers what comes meanwhile.
 */
export class RouteAssigner {
  readonly #options: RouteAssignerOptions;
  readonly #groupsMax: number;
  readonly #bytesMax: number;
  readonly #waitingMax: number;
  /** The gathering that each waiting group belongs to, by topic and name. */
  readonly #travelling = new Map<TopicId, Map<string, Gathering>>();
  /** When a caller first found a topic full. Each sleep replaces the topic's progress object. */
  readonly #fullSince = new WeakMap<SleepProgress, number>();
  readonly #queue: Gathering[] = [];
  #waiting = 0;
  #flushing = false;

  constructor(options: RouteAssignerOptions) {
    this.#options = options;
    this.#groupsMax = options.commandGroupsMax ?? 5_000;
    this.#bytesMax = options.commandBytesMax ?? 512 * 1024;
    this.#waitingMax = options.waitingGroupsMax ?? 200_000;
  }

  /**
   * Resolves when the local meta state has the routes. A sleeping group gets its old route back. A
   * group of a full topic gets none, so look up each group afterwards. Rejects with a
   * {@link RefusalError} (nothing applied) by `deadline`.
   *
   * It calls `onProposed` at most once, before it settles: in the step in which this node proposes
   * the routes, if it leads the whole topic and can foretell them.
   */
  async assign(
    topic: TopicId,
    groups: readonly Uint8Array[],
    deadline: number,
    onProposed?: OnProposed,
  ): Promise<void> {
    let listener = onProposed;
    const once: OnProposed = (route) => {
      listener?.(route);
      listener = undefined;
    };
    try {
      await this.#route(topic, groups, deadline, 'all', once);
    } finally {
      listener = undefined;
    }
  }

  /**
   * Like {@link assign}, but only for those of the groups that sleep. Rejects with TOO_MANY_GROUPS
   * if the topic has no room for them.
   */
  async wake(topic: TopicId, groups: readonly string[], deadline: number): Promise<void> {
    if (this.#options.state.sleepProgress(topic) === undefined) return;
    await this.#route(
      topic,
      groups.map((group) => Buffer.from(group, 'utf8')),
      deadline,
      'sleeping',
    );
  }

  async #route(
    topic: TopicId,
    groups: readonly Uint8Array[],
    deadline: number,
    which: 'all' | 'sleeping',
    onProposed?: OnProposed,
  ): Promise<void> {
    const { awakeGroups, clock, state } = this.#options;
    const late = (): Error =>
      new RefusalError('DEADLINE', 'new message groups got no route in time; nothing was stored');
    const hasNoRoute = (name: Uint8Array): boolean => state.findRoute(topic, name, 0, name.length) < 0;
    const giveUpAt = clock.now() + Math.min(ROOM_MILLISECONDS, (deadline - clock.now()) / 2);
    for (let left = groups.filter(hasNoRoute); left.length > 0; left = left.filter(hasNoRoute)) {
      let search =
        state.sleepProgress(topic) === undefined ? NO_SEARCH : await this.#search(topic, left, deadline);
      if (which === 'sleeping') {
        const found = [...search.found.values()];
        left = found.map(({ at }) => left[at] as Uint8Array);
        search = { ...search, found: new Map(found.entries()) };
      }
      const isFirst = this.#waiting === 0;
      const gatherings = this.#gather(topic, left, search, deadline);
      const isAlone = isFirst && gatherings.size === 1 && left.length === groups.length;
      for (const gathering of gatherings) gathering.onProposed = isAlone ? onProposed : undefined;
      for (const { settled } of gatherings) await before(clock, deadline, settled, late);
      const view = state.topicById(topic);
      if (view === undefined) throw new RefusalError('UNKNOWN_TOPIC', 'the topic was deleted');
      if (!left.some(hasNoRoute)) return;
      // Meta ignores a search that is out of date, and sleeping groups make room in a full topic.
      if (state.sleepProgress(topic) !== undefined && (await this.#hasRoomBy(topic, giveUpAt))) continue;
      if (deadline - clock.now() > REFUSAL_WAIT_MILLISECONDS) await awakeGroups.prepareRefusal(topic);
      if (which === 'all') return;
      throw awakeGroups.refusal(view);
    }
  }

  /** Call it in the same step that found these groups without a route. */
  async #search(topic: TopicId, names: readonly Uint8Array[], deadline: number): Promise<Search> {
    const { clock, findSleeping, state } = this.#options;
    const since = state.routeEpochMax;
    const found = await findSleeping(topic, names, Math.min(deadline, clock.now() + SEARCH_MILLISECONDS));
    return { since, found: new Map(found.map((group) => [group.at, group])) };
  }

  async #hasRoomBy(topic: TopicId, time: number): Promise<boolean> {
    const { clock, state } = this.#options;
    while (state.routeCount(topic) >= (state.topicById(topic)?.groupsMax ?? 0)) {
      const progress = state.sleepProgress(topic);
      if (progress === undefined) return false;
      const since = this.#fullSince.get(progress) ?? clock.now();
      this.#fullSince.set(progress, since);
      if (clock.now() >= Math.min(time, since + ROOM_MILLISECONDS)) return false;
      await pause(clock, ROOM_LOOK_MILLISECONDS);
    }
    return true;
  }

  /** Adds the groups to gatherings, and returns these gatherings. */
  #gather(topic: TopicId, groups: readonly Uint8Array[], search: Search, deadline: number): Set<Gathering> {
    const gatherings = new Set<Gathering>();
    try {
      for (let at = 0; at < groups.length; at++) {
        const gathering = this.#join(topic, groups[at] as Uint8Array, search.since, search.found.get(at));
        gathering.deadline = Math.max(gathering.deadline, deadline);
        gatherings.add(gathering);
      }
    } finally {
      // Send them even if a later group was refused. Others may already wait for the earlier ones.
      if (!this.#flushing && this.#queue.length > 0) {
        this.#flushing = true;
        this.#options.clock.soon(() => void this.#flush());
      }
    }
    return gatherings;
  }

  #join(topic: TopicId, name: Uint8Array, since: number, asleep: PlacedGroup | undefined): Gathering {
    const key = keyOf(name);
    const known = this.#travelling.get(topic)?.get(key);
    if (known !== undefined) return known;
    const gathering = this.#openGathering(name.length);
    const travelling = this.#travelling.get(topic) ?? new Map<string, Gathering>();
    this.#travelling.set(topic, travelling);
    travelling.set(key, gathering);
    const groups = gathering.topics.get(topic) ?? { names: [], since, found: {} };
    gathering.topics.set(topic, groups);
    groups.since = Math.min(groups.since, since);
    if (asleep !== undefined) groups.found[groups.names.length] = [asleep.partition, asleep.routeEpoch];
    groups.names.push(name);
    gathering.groups += 1;
    gathering.bytes += name.length;
    this.#waiting += 1;
    return gathering;
  }

  /**
   * The gathering that takes the next group: the last one not yet sent, or a new one when it is
   * full.
   */
  #openGathering(bytes: number): Gathering {
    if (this.#waiting >= this.#waitingMax) {
      throw new RefusalError(
        'OVERLOADED',
        `${this.#waiting} new message groups wait for a route, the limit is ${this.#waitingMax}; try again later`,
      );
    }
    const last = this.#queue.at(-1);
    if (last !== undefined && last.groups < this.#groupsMax && last.bytes + bytes <= this.#bytesMax)
      return last;
    const gathering = new Gathering();
    this.#queue.push(gathering);
    return gathering;
  }

  async #flush(): Promise<void> {
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) {
      await this.#send(next);
    }
    this.#flushing = false;
  }

  async #send(gathering: Gathering): Promise<void> {
    const topics = [...gathering.topics].map(([topic, { names }]) => groupColumns(topic, names));
    const searches = [...gathering.topics.values()].map(({ since, found }) => ({ since, found }));
    // Without searches, the command has a shorter form.
    const groups = searches.some(({ since }) => since > 0) ? { topics, searches } : { topics };
    const { leadsAll = () => false, state } = this.#options;
    const isLocal = topics.every(({ topic }) => leadsAll(topic));
    const together = isLocal && gathering.groups > 1;
    const command = { type: 'assignRoutes', ...groups, together } as const;
    const onAccepted = (index: Index): void => {
      const route = gathering.onProposed === undefined ? null : state.nextRoute(command, index);
      if (route !== null) gathering.onProposed?.(route);
    };
    let failure: Error | null = null;
    let deadline: number;
    do {
      ({ deadline } = gathering);
      failure = await this.#options
        .submit(command, deadline, isLocal ? { pace: 'quorum', onAccepted } : {})
        .then(() => null, notStored);
      // A request that joined meanwhile may have more time.
    } while (failure !== null && gathering.deadline > deadline);
    this.#forget(gathering);
    gathering.settle(failure);
  }

  #forget(gathering: Gathering): void {
    this.#waiting -= gathering.groups;
    for (const [topic, { names }] of gathering.topics) {
      const travelling = this.#travelling.get(topic);
      for (const name of names) travelling?.delete(keyOf(name));
      if (travelling?.size === 0) this.#travelling.delete(topic);
    }
  }
}

/**
 * A map key with one character per byte, so that different names stay different whatever their
 * encoding.
 */
function keyOf(name: Uint8Array): string {
  return Buffer.from(name.buffer, name.byteOffset, name.length).toString('latin1');
}

/**
 * The error for callers whose groups got no route: whatever the outcome in meta, no message was
 * stored. If the route does exist, the next request uses it.
 */
function notStored(error: unknown): Error {
  if (!(error instanceof RefusalError)) return error instanceof Error ? error : new Error(String(error));
  return new RefusalError(error.code === 'NOT_COMMITTED' ? 'NO_META_LEADER' : error.code, error.message, {
    cause: error,
  });
}
