import type { Clock } from '@seriatim/multiraft';
import { pause, Waiters } from './deadline.ts';
import { WHOLE_TIME_PER_SECOND } from './timer-pace.ts';

/** Groups in one part of a request. A request with no more timer changes never gives way. */
export const PART_GROUPS = 128;
/** The pause after each part. It lets a send through the event loops of all its nodes. */
const REST_MILLISECONDS = 4;
/** The next part does not wait longer than this for a part that is not stored yet. */
const PART_MILLISECONDS_MAX = 20;
/** A request gives way for at most one of this many parts of the time until its deadline. */
const DEADLINE_PARTS = 4;
/** A replica that stores no more than this many messages at once has light traffic. */
const LIGHT_MESSAGES_MAX = 16;
/** Light traffic counts for this time after its last message. */
const TRAFFIC_MILLISECONDS = 250;
/** A longer burst is a steady load, with which the node must keep up. */
const BURST_MILLISECONDS_MAX = 30_000;
/** A burst has ended after this time without a request. */
const BURST_GAP_MILLISECONDS = 5_000;

/**
 * Lets a burst of timer changes give way to the light traffic of other topics. A large request
 * holds the event loops for tens of milliseconds at each of its steps. So beside such traffic, the
 * node stores one small part at a time, and rests after each. See decision 038.
 */
export class TimerIntake {
  readonly #clock: Clock;
  readonly #isOn: boolean;
  readonly #waiters = new Waiters();
  #isTaken = false;
  /** The topic with the latest light traffic, its time, and the latest time of any other topic. */
  #topic: string | null = null;
  #trafficAt = Number.NEGATIVE_INFINITY;
  #otherTrafficAt = Number.NEGATIVE_INFINITY;
  #burstBegunAt = 0;
  #requestAt = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, timersPerSecondMax: number) {
    this.#clock = clock;
    this.#isOn = timersPerSecondMax < WHOLE_TIME_PER_SECOND;
  }

  /** Call it when a replica of this topic has stored messages. */
  noteStored(topic: string, messages: number): void {
    if (messages > LIGHT_MESSAGES_MAX) return;
    if (topic !== this.#topic) this.#otherTrafficAt = this.#trafficAt;
    this.#topic = topic;
    this.#trafficAt = this.#clock.now();
  }

  /**
   * Counts a request. Returns the time until which it gives way, or null if it goes at full speed.
   * Both times are monotonic.
   */
  admit(topic: string, groups: number, changes: number, deadline: number): number | null {
    // A few timers must not slow down a bulk load of plain messages.
    if (!this.#isOn || changes <= PART_GROUPS || 2 * changes < groups) return null;
    const now = this.#clock.now();
    if (now - this.#requestAt >= BURST_GAP_MILLISECONDS) this.#burstBegunAt = now;
    this.#requestAt = now;
    const trafficAt = topic === this.#topic ? this.#otherTrafficAt : this.#trafficAt;
    if (now - trafficAt >= TRAFFIC_MILLISECONDS) return null;
    if (now - this.#burstBegunAt >= BURST_MILLISECONDS_MAX) return null;
    return now + (deadline - now) / DEADLINE_PARTS;
  }

  /** Resolves when the earlier requests are stored, or at the time `until`. */
  waitInLine(until: number): Promise<void> {
    return this.inParts([null], 1, until, async () => {});
  }

  /**
   * Calls `store` for each part of `items`, after the parts of earlier calls. At the time `until`,
   * all that is left becomes one part. Resolves when all parts are stored.
   */
  async inParts<T>(
    items: readonly T[],
    partItems: number,
    until: number,
    store: (part: readonly T[]) => Promise<void>,
  ): Promise<void> {
    if (items.length === 0) return;
    const clock = this.#clock;
    while (this.#isTaken && clock.now() < until) await this.#waiters.wait(clock, until - clock.now());
    if (this.#isTaken) return store(items);
    this.#isTaken = true;
    const parts: Promise<void>[] = [];
    try {
      for (let from = 0; from < items.length; ) {
        const to = clock.now() < until ? from + partItems : items.length;
        const stored = store(items.slice(from, to));
        parts.push(stored);
        from = to;
        await pause(clock, PART_MILLISECONDS_MAX, (wake) => void stored.then(wake, wake));
        await pause(clock, REST_MILLISECONDS);
      }
    } finally {
      this.#isTaken = false;
      // The same request may go on first. It then frees its memory before the next one takes some.
      clock.soon(() => this.#waiters.wake());
    }
    await Promise.all(parts);
  }
}
