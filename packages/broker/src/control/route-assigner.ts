import { RefusalError } from '@seriatim/protocol';
import type { TopicId } from '../contracts/cluster.ts';
import { groupColumns } from '../meta/command-codec.ts';
import { TOGETHER_LEVEL } from '../meta/model.ts';
import { before } from '../runtime/deadline.ts';
import type { ControlContext } from './context.ts';

/** What the assigner needs. */
export interface RouteAssignerOptions extends Pick<ControlContext, 'clock' | 'state' | 'submit'> {
  /** True if this node leads all partitions of a topic. No other node then waits for its routes. */
  readonly leadsAll?: (topic: TopicId) => boolean;
  /** Groups in one command (5,000: about 6 ms to apply). */
  readonly commandGroupsMax?: number;
  /** Bytes of names in one command (512 KiB). */
  readonly commandBytesMax?: number;
  /** Groups that wait; above it a request is refused as OVERLOADED (200,000). */
  readonly waitingGroupsMax?: number;
}

/** Groups that share one command. */
class Gathering {
  readonly topics: Map<TopicId, Uint8Array[]> = new Map();
  readonly settled: Promise<void>;
  groups = 0;
  bytes = 0;
  /** The latest deadline of the requests that wait for it. */
  deadline = 0;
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
   * Resolves when the local meta state has the routes. A new group of a full topic gets none, so
   * look up each group afterwards. Rejects with a {@link RefusalError} (nothing applied) by
   * `deadline`.
   */
  async assign(topic: TopicId, groups: readonly Uint8Array[], deadline: number): Promise<void> {
    const { clock, state } = this.#options;
    const gatherings = this.#gather(topic, groups, deadline);
    for (const gathering of gatherings) {
      await before(clock, deadline, gathering.settled, () => {
        return new RefusalError('DEADLINE', 'new message groups got no route in time; nothing was stored');
      });
    }
    if (state.topicById(topic) === undefined)
      throw new RefusalError('UNKNOWN_TOPIC', 'the topic was deleted');
  }

  /** Adds the groups that have no route to gatherings, and returns these gatherings. */
  #gather(topic: TopicId, groups: readonly Uint8Array[], deadline: number): Set<Gathering> {
    const gatherings = new Set<Gathering>();
    try {
      for (const name of groups) {
        if (this.#options.state.findRoute(topic, name, 0, name.length) >= 0) continue;
        const gathering = this.#join(topic, name);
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

  #join(topic: TopicId, name: Uint8Array): Gathering {
    const key = keyOf(name);
    const known = this.#travelling.get(topic)?.get(key);
    if (known !== undefined) return known;
    const gathering = this.#openGathering(name.length);
    const travelling = this.#travelling.get(topic) ?? new Map<string, Gathering>();
    this.#travelling.set(topic, travelling);
    travelling.set(key, gathering);
    const names = gathering.topics.get(topic);
    if (names === undefined) gathering.topics.set(topic, [name]);
    else names.push(name);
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
    const topics = [...gathering.topics].map(([topic, names]) => groupColumns(topic, names));
    const { leadsAll = () => false, state } = this.#options;
    const isLocal = topics.every(({ topic }) => leadsAll(topic));
    const together = isLocal && gathering.groups > 1 && state.featureLevel >= TOGETHER_LEVEL;
    let failure: Error | null = null;
    let deadline: number;
    do {
      ({ deadline } = gathering);
      failure = await this.#options
        .submit({ type: 'assignRoutes', topics, together }, deadline, isLocal ? 'quorum' : 'all')
        .then(() => null, notStored);
      // A request that joined meanwhile may have more time.
    } while (failure !== null && gathering.deadline > deadline);
    this.#forget(gathering);
    gathering.settle(failure);
  }

  #forget(gathering: Gathering): void {
    this.#waiting -= gathering.groups;
    for (const [topic, names] of gathering.topics) {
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
